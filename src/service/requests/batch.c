/* How the leader writes: the requests of one turn of the loop become one log entry.
 *
 *   open the entry -> housekeeping -> each request: known id? else evaluate, remember the result,
 *   encode -> propose -> (commit) -> answer
 *
 * A request decided here changes the speculative store at once; its answer waits in the group of
 * the entry. A batch in which nothing was written proposes nothing. Its answers rest on speculation
 * all the same, so they wait until the entries in flight have committed and a round of messages has
 * proved that this node led after the evaluation (GROUP_ROUND).
 *
 * How it fails. The pipeline is full: everything waits, undecided. Leadership is lost before the
 * entry was appended, or the proof fails: the requests are routed again. It is lost afterwards: the
 * outcome is unknown. Then requests with an id are asked again under it, for the new leader
 * evaluates over every entry that can still commit, so the id settles it; the others get UNKNOWN.
 * So do those of another node, which knows their id.
 *
 * Always true: between cluster_batch_open() and propose or abandon no callback of a surface runs.
 * The entry holds a transaction exactly when the store does, in the same order. */
#include "service/requests/batch.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "cluster/core/feature.h"
#include "raftio/stages.h"
#include "service/listeners.h"
#include "service/requests/answer_group.h"
#include "service/requests/resend.h"
#include "service/upkeep/active_policy.h"
#include "service/upkeep/housekeeping.h"
#include "service/upkeep/refusal_recorder.h"

#define LOG_MODULE "service"
#include "base/log.h"

/* Room that the encoding of one transaction needs beside its parts. */
#define TX_OVERHEAD_BYTES 1024
/* Batches of refusals propose nothing and so are not held up by the pipeline. */
#define TURN_TIME_NS      (2 * BATCH_TIME_NS)
/* An entry costs the nodes as much as some twenty bookings in it. Behind one that is about to
 * commit, fewer requests than this wait for it, but no longer than a quick commit takes. */
#define GATHER_REQUESTS   32
#define GATHER_NS         (2ull * 1000 * 1000)

struct batches {
    struct answer_groups flight; /* ENTRY and ROUND, in order of evaluation */
    uint64_t last_open;          /* index of the newest ENTRY in flight, 0: none */
    uint64_t last_open_ns;       /* when it was proposed */
    struct policy_answer answer; /* of the request that is decided */
    struct buf entry;            /* that is being filled */
    size_t entry_bytes;          /* of the last entry */
};

/* The one that is open. */
struct batch {
    uint64_t index, time_ms, stop_ns;
    struct policy_answer *answer; /* of the request that is decided */
    struct buf *entry;
    struct answer_group *decided;
    struct answer_group *malformed; /* answered in any case */
    uint32_t transactions, requests;
};

struct batches *batches_new(void) { return mem_zalloc(sizeof(struct batches)); }

void batches_free(struct batches *b)
{
    if (b != NULL) {
        answer_groups_free(&b->flight);
        policy_answer_free(&b->answer);
        buf_free(&b->entry);
        mem_free(b);
    }
}

static void set_refusal(struct policy_answer *a, int code, const char *message, const char *hint)
{
    a->code = error_set(&a->error, code, "%s", message);
    error_hint(&a->error, "%s", hint);
    buf_clear(&a->fields);
    a->wrote = false;
}

/* What a later duplicate may be told: a decision, not a circumstance. */
static bool is_result(int code)
{
    switch (code) {
    case ERR_BUSY:
    case ERR_NOTREADY:
    case ERR_NOTLEADER:
    case ERR_NOQUORUM:
    case ERR_UNKNOWN:
    case ERR_CANCELED:
    case ERR_NOSPACE:
    case ERR_NOMEM: return false;
    default: return true;
    }
}

static int remember_result(struct service *s, const struct batch *b, const struct pending *p,
                           struct span id, struct error *e)
{
    const struct policy_answer *a = b->answer;
    struct effect f = {
        .kind = EFFECT_RESULT,
        .user = p->user.name,
        .request = id,
        .args_digest = p->call.args_digest,
        .code = a->code,
        .id2 = a->code == 0 ? a->order : (struct span){ "", 0 },
        .id3 = a->code == 0 ? a->order2 : (struct span){ "", 0 },
    };
    struct store *store = cluster_store(s->cluster);
    struct resend r;
    char text[RESEND_ID_BYTES];
    int rc = store_do(store, &f, e);
    if (rc == 0 && a->code == 0 && resend_read(id, &r)) {
        f.request = resend_next(store, f.user, &r, f.args_digest, b->time_ms, text);
        rc = store_do(store, &f, e);
    }
    return rc;
}

/* Of a refusal only the code is remembered. Its reason is found by deciding the request once more,
 * for nothing; where that gives another answer today, the code has to do. */
static void find_reason_again(struct service *s, const struct batch *b, const struct pending *p,
                              const struct result *known)
{
    struct store *store = cluster_store(s->cluster);
    store_tx_begin(store);
    policy_evaluate(s->policy, store, &p->call, &p->user, b->time_ms, b->index, b->answer);
    store_tx_undo(store);
    if (b->answer->code != known->code) {
        policy_answer_again(s->policy, store, &p->call, known, b->index, b->answer);
    }
}

/* The answer of a request whose id is known. False: not known. */
static bool answer_known(struct service *s, const struct batch *b, const struct pending *p,
                         struct span id)
{
    struct store *store = cluster_store(s->cluster);
    struct result known;
    if (id.len == 0 || !store_result(store, p->user.name, id, &known)) {
        return false;
    }
    s->counters.duplicates++;
    if (known.args_digest == p->call.args_digest && known.code != 0) {
        find_reason_again(s, b, p, &known);
    } else if (known.args_digest == p->call.args_digest) {
        policy_answer_again(s->policy, store, &p->call, &known, b->index, b->answer);
    } else {
        set_refusal(b->answer, ERR_CONFLICT,
                    "this request id was used before with other arguments; nothing was done",
                    "use a new id for a new request");
    }
    return true;
}

/* The same for a write that a client's library has sent again, under an id of the node that took
 * it. */
static bool answer_resent(struct service *s, const struct batch *b, const struct pending *p,
                          struct span id)
{
    struct resend r;
    char text[RESEND_ID_BYTES];
    return resend_read(id, &r) &&
           answer_known(s, b, p,
                        resend_of(cluster_store(s->cluster), p->user.name, &r, p->call.args_digest,
                                  b->time_ms, text));
}

/* Puts the open transaction into the entry. False: it must wait for the next one. */
static bool add_transaction(struct service *s, struct batch *b, struct pending *p, struct span id)
{
    struct store *store = cluster_store(s->cluster);
    struct span effects = store_tx_effects(store);
    size_t bytes = effects.len + p->call.argv.len + id.len + p->user.name.len + TX_OVERHEAD_BYTES;
    if (effects.len == 0) {
        store_tx_end(store);
        return true;
    }
    if (b->entry->len + bytes > ENTRY_BYTES_MAX) {
        store_tx_undo(store);
        if (b->transactions > 0) {
            return false;
        }
        set_refusal(b->answer, ERR_TOOBIG, "the request is too large for one log entry",
                    "split it into smaller ones");
        return true;
    }
    struct entry_tx tx = {
        .user = p->user.name,
        .command = span_of(p->call.def->name),
        .args = span_make((const char *)p->call.argv.data, p->call.argv.len),
        .request = id,
        .code = b->answer->code,
        .effects = effects,
    };
    entry_add(b->entry, &tx);
    store_tx_end(store);
    p->wrote = true;
    b->transactions++;
    return true;
}

/* A refusal that leaves no result in the log: kept apart, for rehearsals. */
static void record_refusal(struct service *s, const struct batch *b, const struct pending *p)
{
    if (s->recorder != NULL && !p->call.dry_run && is_result(b->answer->code)) {
        struct refusal r = {
            .index = b->index,
            .position = b->transactions,
            .time_ms = b->time_ms,
            .digest = store_digest(cluster_store(s->cluster)),
            .code = b->answer->code,
            .user = p->user.name,
            .argv = span_make((const char *)p->call.argv.data, p->call.argv.len),
        };
        recorder_note(s->recorder, &r);
    }
}

/* Decides one request inside the open group. False: it must wait for the next one. */
static bool decide_request(struct service *s, struct batch *b, struct pending *p)
{
    struct store *store = cluster_store(s->cluster);
    struct error e;
    error_clear(&e);
    if (pending_parse(p, &e) != 0) {
        answer_group_refuse(b->malformed, p, &e);
        return true;
    }
    struct span id = p->call.request.len > 0 ? p->call.request : p->id;
    if (p->call.dry_run) {
        id = (struct span){ "", 0 }; /* decides nothing: remembers nothing */
    }
    if (!answer_known(s, b, p, id) && !answer_resent(s, b, p, id)) {
        if (active_policy_missing(s) && strcmp(p->call.def->group, "policy") != 0) {
            (void)error_set(&e, ERR_INTERNAL,
                            "policy %u does not load on the leader: its log says why",
                            (unsigned)active_policy_refused(s));
            error_hint(&e, "deploy one that does, or `policy rollback`");
            answer_group_refuse(b->malformed, p, &e);
            return true;
        }
        store_tx_begin(store);
        policy_evaluate(s->policy, store, &p->call, &p->user, b->time_ms, b->index, b->answer);
        if (b->answer->code == ERR_INTERNAL) {
            active_policy_complain(s, &b->answer->error);
        }
        if (b->answer->code != 0 && id.len == 0) {
            record_refusal(s, b, p);
        }
        if (id.len > 0 && is_result(b->answer->code) && remember_result(s, b, p, id, &e) != 0) {
            store_tx_undo(store);
            set_refusal(b->answer, ERR_INTERNAL, e.message, "nothing was done; tell the operator");
        } else if (!add_transaction(s, b, p, id)) {
            return false;
        }
    }
    if (b->answer->code == ERR_INTERNAL) {
        /* A fault of the policy, not a statement about the state: it waits for no proof. Without
         * the proof it would be tried on the next leader, and a policy that loops would stop them
         * all. */
        answer_group_refuse(b->malformed, p, &b->answer->error);
        return true;
    }
    answer_group_add(b->decided, p, b->answer);
    return true;
}

static bool is_full(struct service *s, const struct batch *b)
{
    return b->requests >= BATCH_REQUESTS_MAX || b->entry->len >= BATCH_BYTES_SOFT ||
           s->env->ops->mono_ns(s->env) >= b->stop_ns;
}

static void fill_batch(struct service *s, struct batch *b)
{
    struct pending *p;
    while (!is_full(s, b) && (p = pending_pop(&s->queue)) != NULL) {
        if (p->answered) {
            pending_free(p);
        } else if (p->is_read) {
            pending_move(p, PENDING_READ);
            pending_push(&s->reads, p);
        } else {
            pending_move(p, PENDING_FLIGHT);
            if (stages_measured && p->begun_ns != 0) {
                stage_waited(WAIT_TURN, s->env->ops->mono_ns(s->env) - p->begun_ns, 1);
            }
            if (!decide_request(s, b, p)) {
                pending_move(p, PENDING_QUEUED);
                pending_push_front(&s->queue, p);
                return;
            }
            b->requests++;
        }
    }
}

/* Takes a group's requests back: undecided, in their old order, before what came later. */
static void take_back(struct service *s, struct answer_group *g)
{
    struct pending_list old = g->requests;
    g->requests = (struct pending_list){ 0 };
    struct pending_list later = s->queue;
    s->queue = (struct pending_list){ 0 };
    struct pending *p;
    while ((p = pending_pop(&old)) != NULL) {
        if (p->answered) {
            pending_free(p);
        } else {
            pending_route(p);
        }
    }
    while ((p = pending_pop(&later)) != NULL) {
        pending_push(&s->queue, p);
    }
}

static bool is_settled(const struct service *s, const struct answer_group *g)
{
    /* last_open == 0 says that nothing is in flight any more. */
    const struct answer_group *first = s->batches->flight.head;
    if (g->kind == GROUP_ENTRY || !g->proved) {
        return false;
    }
    for (; first != NULL && first != g; first = first->next) {
        if (first->kind == GROUP_ENTRY && first->index <= g->index) {
            return false;
        }
    }
    return true;
}

/* Rounds whose entries have all committed. */
static void settle_rounds(struct service *s)
{
    struct answer_group *next;
    for (struct answer_group *g = s->batches->flight.head; g != NULL; g = next) {
        next = g->next;
        if (is_settled(s, g)) {
            answer_groups_remove(&s->batches->flight, g);
            answer_groups_push(&s->ready, g);
        }
    }
}

/* A proof that fails leaves its requests undecided, never refused. */
static void on_round_proved(void *group, int status)
{
    struct answer_group *g = group;
    struct service *s = g->service;
    g->proving = false;
    if (g->dead) {
        answer_group_free(g);
        return;
    }
    if (status == 0) {
        g->proved = true;
        settle_rounds(s);
    } else {
        s->doubted = true;
        answer_groups_remove(&s->batches->flight, g);
        take_back(s, g);
        answer_group_free(g);
    }
    service_wake(s);
}

static void start_round(struct service *s, struct answer_group *g)
{
    g->kind = GROUP_ROUND;
    g->index = s->batches->last_open;
    g->proving = true;
    answer_groups_push(&s->batches->flight, g);
    cluster_read(s->cluster, on_round_proved, g);
}

static void refuse_for_memory(struct service *s, struct answer_group *g)
{
    struct error e;
    (void)error_set(&e, ERR_NOMEM, "out of memory; nothing was done");
    struct pending *p;
    struct answer_group *refused = answer_group_new(s, GROUP_ROUND);
    while ((p = pending_pop(&g->requests)) != NULL) {
        p->wrote = false;
        answer_group_refuse(refused, p, &e);
    }
    answer_group_free(g);
    answer_groups_push(&s->ready, refused);
}

static void close_batch(struct service *s, struct batch *b)
{
    struct batches *all = s->batches;
    struct error e;
    error_clear(&e);
    s->counters.batches++;
    s->counters.batched_requests += b->requests;
    answer_groups_push(&s->ready, b->malformed);
    if (b->transactions == 0) {
        cluster_batch_abandon(s->cluster);
        if (b->decided->requests.head != NULL) {
            start_round(s, b->decided);
        } else {
            answer_group_free(b->decided);
        }
        return;
    }
    entry_end(b->entry, b->transactions);
    if (b->entry->failed) {
        cluster_batch_abandon(s->cluster);
        refuse_for_memory(s, b->decided);
        return;
    }
    all->entry_bytes = b->entry->len < BATCH_BYTES_SOFT ? b->entry->len : BATCH_BYTES_SOFT;
    b->decided->index = b->index;
    if (cluster_batch_propose(s->cluster, b->entry, &e) != 0) {
        take_back(s, b->decided);
        answer_group_free(b->decided);
        return;
    }
    all->last_open = b->index;
    all->last_open_ns = b->decided->proposed_ns = s->env->ops->mono_ns(s->env);
    answer_groups_push(&all->flight, b->decided);
}

/* Nothing can be decided for want of disk: say so, reads go on. */
static void refuse_queue(struct service *s, const struct error *e)
{
    struct answer_group *g = answer_group_new(s, GROUP_ROUND);
    struct pending *p;
    while ((p = pending_pop(&s->queue)) != NULL) {
        if (p->is_read) {
            pending_move(p, PENDING_READ);
            pending_push(&s->reads, p);
            continue;
        }
        pending_move(p, PENDING_FLIGHT);
        if (p->maybe) {
            pending_answer_unknown(p, "the disk of the leader is full");
        }
        answer_group_refuse(g, p, e);
    }
    answer_groups_push(&s->ready, g);
}

/* False: no batch can be opened now. */
static bool run_one_batch(struct service *s)
{
    struct batches *all = s->batches;
    struct batch b = { .answer = &all->answer, .entry = &all->entry };
    struct error e;
    error_clear(&e);
    int rc = cluster_batch_open(s->cluster, &b.index, &b.time_ms, &e);
    if (rc != 0) {
        if (rc == ERR_NOSPACE) {
            refuse_queue(s, &e);
        }
        return false; /* `ready` or `role` will call again */
    }
    b.decided = answer_group_new(s, GROUP_ENTRY);
    b.malformed = answer_group_new(s, GROUP_ROUND);
    buf_clear(b.entry);
    (void)buf_reserve(b.entry, all->entry_bytes); /* as the last one: it was given away */
    entry_begin(b.entry, b.time_ms, cluster_batch_digest(s->cluster),
                cluster_feature_level(s->cluster));
    b.transactions = housekeeping_run(s, b.entry, b.index, b.time_ms);
    b.stop_ns = s->env->ops->mono_ns(s->env) + BATCH_TIME_NS; /* slow expiries starve no request */
    enum stage before = stage_enter(STAGE_POLICY);
    fill_batch(s, &b);
    (void)stage_enter(STAGE_ENCODE);
    close_batch(s, &b);
    stage_leave(before);
    housekeeping_schedule(s);
    return true;
}

/* Reads that waited in the queue for a leader need no batch. */
static void move_reads(struct service *s)
{
    while (s->queue.head != NULL && (s->queue.head->is_read || s->queue.head->answered)) {
        struct pending *p = pending_pop(&s->queue);
        if (p->answered) {
            pending_free(p);
        } else {
            pending_move(p, PENDING_READ);
            pending_push(&s->reads, p);
        }
    }
}

static bool is_gathering(const struct service *s)
{
    const struct batches *all = s->batches;
    if (all->last_open == 0 || s->env->ops->mono_ns(s->env) - all->last_open_ns >= GATHER_NS) {
        return false;
    }
    const struct pending *p = s->queue.head;
    for (int i = 1; p != NULL && i < GATHER_REQUESTS; i++) {
        p = p->next;
    }
    return p == NULL;
}

void batch_run(struct service *s)
{
    move_reads(s);
    uint64_t stop_ns = s->env->ops->mono_ns(s->env) + TURN_TIME_NS;
    while (s->queue.head != NULL || housekeeping_is_due(s)) {
        if (is_gathering(s)) {
            service_resume(s);
            break;
        }
        if (!run_one_batch(s)) {
            break;
        }
        if (s->env->ops->mono_ns(s->env) >= stop_ns) {
            service_resume(s);
            break;
        }
    }
}

/* ---- Outcomes ------------------------------------------------------------------ */

void batch_committed(struct service *s, uint64_t index)
{
    struct answer_group *g = s->batches->flight.head;
    while (g != NULL && (g->kind != GROUP_ENTRY || g->index != index)) {
        g = g->next;
    }
    if (g != NULL) {
        uint64_t took_ns = s->env->ops->mono_ns(s->env) - g->proposed_ns;
        stage_waited(WAIT_MAJORITY, took_ns, 1);
        tell_entry_committed(s, took_ns);
        answer_groups_remove(&s->batches->flight, g);
        answer_groups_push(&s->ready, g);
    }
    if (index == s->batches->last_open) {
        s->batches->last_open = 0;
    }
    settle_rounds(s);
}

/* The entry may still commit elsewhere: only an id can settle what became of it. What
 * wrote nothing is simply decided again. */
static void settle_lost(struct pending *p)
{
    if (!p->wrote && !p->answered) {
        pending_route(p);
        return;
    }
    bool has_id = p->id.len > 0 || (p->call.request.len > 0 && !p->call.dry_run);
    if (p->answered || !has_id || p->asker != NULL) {
        pending_answer_unknown(p, "leadership was lost before a majority had it");
        pending_free(p);
    } else {
        p->maybe = true;
        p->wrote = false;
        pending_route(p);
    }
}

static void settle_lost_group(struct answer_group *g)
{
    struct pending_list requests = g->requests;
    struct pending *p;
    g->requests = (struct pending_list){ 0 };
    while ((p = pending_pop(&requests)) != NULL) {
        settle_lost(p);
    }
}

void batch_undone(struct service *s, uint64_t first)
{
    struct answer_groups old = s->batches->flight;
    s->batches->flight = (struct answer_groups){ 0 };
    s->batches->last_open = 0;
    struct answer_group *g;
    while ((g = answer_groups_pop(&old)) != NULL) {
        if (g->kind == GROUP_ENTRY && g->index < first) {
            answer_groups_push(&s->batches->flight,
                               g); /* committed: its event comes, or has come */
            s->batches->last_open = g->index;
            continue;
        }
        if (g->kind == GROUP_ROUND) {
            take_back(s, g);
        } else {
            settle_lost_group(g);
        }
        if (g->proving) {
            g->dead = true;
        } else {
            answer_group_free(g);
        }
    }
}
