/* Evaluates reads against the committed state.
 *
 * Rewinding the store to the committed state and replaying it afterwards costs as much as the
 * entries in flight. All waiting reads therefore share one rewind per event loop iteration, called
 * a window. Their responses are sent after the window closes.
 *
 * - A local read uses this node's committed state, once cluster_local_ready() allows it. If the
 *   result is NOTFOUND, it is repeated as a linearizable read, unless --local was given.
 * - A read with --min-index first waits for that index. A local read also waits for the newest
 *   index that its session has seen, because a follower relays a response before it learns of the
 *   commit. A session thus reads its own writes and never goes back in time (Terry et al., Session
 *   Guarantees for Weakly Consistent Replicated Data, 1994).
 * - A linearizable read is forwarded to the leader, which confirms its leadership with one
 *   cluster_read() for all reads of an iteration and then evaluates them in a window.
 *
 * Without a leader, a linearizable read waits in the queue until the tick rejects it. If the
 * leadership check fails, the read is routed again. At its deadline a read gets NOQUORUM, or
 * NOTREADY if it was waiting for an index. */
#include "base/mem.h"
#include "service/requests/answer_group.h"
#include "service/requests/requests.h"

/* A window closes once the copies of its responses exceed this size. */
#define WINDOW_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* A client with a connection pool may write on one connection and read on another. A read therefore
 * also waits for indexes returned to other sessions, which normally takes a few milliseconds. After
 * this timeout, a partitioned node serves the read anyway. */
#define OTHERS_WAIT_MS   1000
#define AHEAD_HINT       "ask another node; --local, without --min-index, takes what this one has"

struct read_windows {
    struct answer_groups proving; /* GROUP_READS groups that wait for a leadership check. */
    struct policy_answer answer;  /* Response to the read being evaluated. */
};

/* The state of the current read window. */
struct window {
    struct store *store;
    struct answer_group *answers, *proving;
    struct pending_list waiting; /* Reads that must wait for a log index. */
    bool open;
};

struct read_windows *read_windows_new(void) { return mem_zalloc(sizeof(struct read_windows)); }

void read_windows_free(struct read_windows *w)
{
    if (w != NULL) {
        answer_groups_free(&w->proving);
        policy_answer_free(&w->answer);
        mem_free(w);
    }
}

static void open_window(struct window *w)
{
    if (!w->open) {
        store_rewind(w->store);
        w->open = true;
    }
}

void refuse_late_index(struct pending *p)
{
    struct error e;
    (void)error_set(&e, ERR_NOTREADY, "this node has not reached index %llu in time",
                    (unsigned long long)p->min_index);
    error_hint(&e, AHEAD_HINT);
    pending_refuse(p, &e);
}

static void on_index_reached(void *arg, int status)
{
    struct pending *p = arg;
    struct service *s = p->service;
    struct error e;
    if ((status == 0 || p->waits_for_others) && !p->answered) {
        p->reached = status == 0;
        p->waited_for_others = true;
        pending_move(p, PENDING_READ);
        pending_push(&s->reads, p);
        service_wake(s);
        return;
    }
    if (status == ERR_BUSY) {
        (void)error_set(&e, ERR_BUSY, "too many reads wait for this node to catch up");
        error_hint(&e, AHEAD_HINT);
        pending_refuse(p, &e);
    } else {
        refuse_late_index(p);
    }
    pending_free(p);
}

static void refuse_read(struct window *w, struct pending *p, const struct error *e)
{
    pending_move(p, PENDING_FLIGHT);
    answer_group_refuse(w->answers, p, e);
}

static void read_linearizable(struct service *s, struct window *w, struct pending *p)
{
    if (service_leads(s) && !s->doubted) {
        if (w->proving == NULL) {
            w->proving = answer_group_new(s, GROUP_READS);
        }
        pending_move(p, PENDING_PROVING);
        pending_push(&w->proving->requests, p);
    } else if (pending_give_back(p)) {
        return;
    } else if (s->leader[0] != 0 && !service_leads(s)) {
        forward_send(p);
    } else {
        pending_move(p, PENDING_QUEUED);
        pending_push(&s->queue, p);
    }
}

/* Repeats a local read that gave NOTFOUND as a linearizable read, because the missing object may be
 * newer than this node's state. */
static void confirm_missing(struct service *s, struct window *w, struct pending *p)
{
    struct error e;
    if (cluster_check_current(s->cluster, &e) != 0) {
        refuse_read(w, p, &e);
    } else {
        p->call.read = READ_LINEARIZABLE;
        read_linearizable(s, w, p);
    }
}

static void evaluate_read(struct service *s, struct window *w, struct pending *p)
{
    open_window(w);
    policy_evaluate(s->policy, w->store, &p->call, &p->user, store_time_ms(w->store),
                    store_index(w->store), &s->windows->answer);
    if (s->windows->answer.code == ERR_NOTFOUND && !p->proved && !p->call.any_age) {
        confirm_missing(s, w, p);
        return;
    }
    pending_move(p, PENDING_FLIGHT);
    answer_group_add(w->answers, p, &s->windows->answer);
}

/* Returns the lowest log index that the read may be served from: the greater of --min-index and the
 * session's index. With --local, the session's index is ignored. */
static uint64_t index_wanted(const struct pending *p)
{
    const uint64_t *seen = p->r != NULL ? p->r->seen_index : NULL;
    if (p->proved || p->call.any_age || seen == NULL || p->call.min_index > *seen) {
        return p->call.min_index;
    }
    return *seen;
}

/* Returns the newest index that this node has returned to any client, or 0 if the read need not
 * wait for it. */
static uint64_t index_of_others(const struct service *s, const struct pending *p)
{
    bool session = p->r != NULL && p->r->seen_index != NULL;
    bool any = !session || p->proved || p->call.any_age || p->waited_for_others;
    return any ? 0 : s->answered_index;
}

/* If this node has not reached the index that the read needs, adds the read to w->waiting and
 * returns true. */
static bool waits_for_index(struct service *s, struct window *w, struct pending *p)
{
    uint64_t wanted = index_wanted(p), others = index_of_others(s, p);
    p->waits_for_others = others > wanted;
    wanted = others > wanted ? others : wanted;
    if (wanted == 0 || p->reached) {
        return false;
    }
    open_window(w);
    if (store_index(w->store) >= wanted) {
        return false;
    }
    p->min_index = wanted;
    pending_move(p, PENDING_INDEX);
    pending_push(&w->waiting, p);
    return true;
}

static void run_read(struct service *s, struct window *w, struct pending *p)
{
    struct error e;
    error_clear(&e);
    if (pending_parse(p, &e) != 0) {
        refuse_read(w, p, &e);
        return;
    }
    if (!p->proved && p->call.read == READ_LINEARIZABLE) {
        read_linearizable(s, w, p);
        return;
    }
    if (!p->proved && cluster_local_ready(s->cluster, &e) != 0) {
        if (s->role == ROLE_FOUNDING) {
            error_no_leader(s, &e); /* This error lists the missing nodes. */
        }
        refuse_read(w, p, &e);
        return;
    }
    if (waits_for_index(s, w, p)) {
        return;
    }
    if (p->proved) {
        s->counters.reads_linearizable++;
    } else {
        s->counters.reads_local++;
    }
    evaluate_read(s, w, p);
}

static void on_reads_proved(void *group, int status)
{
    struct answer_group *g = group;
    struct service *s = g->service;
    struct pending *p;
    struct error e;
    g->proving = false;
    answer_groups_remove(&s->windows->proving, g);
    while ((p = pending_pop(&g->requests)) != NULL) {
        if (p->answered) {
            pending_free(p);
        } else if (status == 0) {
            p->proved = true;
            pending_move(p, PENDING_READ);
            pending_push(&s->reads, p);
        } else if (status == ERR_NOQUORUM) {
            error_no_leader(s, &e);
            pending_refuse(p, &e);
            pending_free(p);
        } else {
            /* Leadership is lost but the role event has not arrived yet, or the cluster is shutting
             * down. */
            s->doubted = true;
            pending_move(p, PENDING_QUEUED);
            pending_push(&s->queue, p);
        }
    }
    answer_group_free(g);
    service_wake(s);
}

static void close_window(struct service *s, struct window *w)
{
    struct pending *p;
    if (w->open) {
        store_replay(w->store);
    }
    answer_groups_push(&s->ready, w->answers);
    while ((p = pending_pop(&w->waiting)) != NULL) {
        uint64_t now = service_now(s);
        uint64_t left = p->deadline_ms > now ? p->deadline_ms - now : 1;
        left = p->waits_for_others && left > OTHERS_WAIT_MS ? OTHERS_WAIT_MS : left;
        cluster_wait_index(s->cluster, p->min_index, left, on_index_reached, p);
    }
    if (w->proving != NULL) {
        w->proving->proving = true;
        answer_groups_push(&s->windows->proving, w->proving);
        cluster_read(s->cluster, on_reads_proved, w->proving);
    }
}

void read_window_run(struct service *s)
{
    if (s->reads.first == NULL) {
        return;
    }
    struct window w = { .store = cluster_store(s->cluster),
                        .answers = answer_group_new(s, GROUP_READS) };
    uint64_t stop_ns = s->env->ops->mono_ns(s->env) + READS_TIME_NS;
    struct pending *p;
    while ((p = pending_pop(&s->reads)) != NULL) {
        if (p->answered) {
            pending_free(p);
        } else {
            run_read(s, &w, p);
        }
        if (w.answers->text.len > WINDOW_BYTES_MAX ||
            (s->reads.first != NULL && s->env->ops->mono_ns(s->env) >= stop_ns)) {
            service_resume(s);
            break;
        }
    }
    close_window(s, &w);
}
