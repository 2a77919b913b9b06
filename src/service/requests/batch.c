/* The leader's write path. The requests of one event loop iteration become one log entry: the
 * leader opens the entry, adds any background work that is due, evaluates the requests
 * (batch_fill.c), proposes the entry, and responds when the entry commits.
 *
 * Evaluating a request changes the store immediately, although the change is not committed yet. The
 * response waits for the commit, in a group with the other responses of the same entry.
 *
 * A batch that wrote nothing proposes no entry, but its responses may still depend on uncommitted
 * changes. These responses form a GROUP_ROUND group. They wait until all earlier entries have
 * committed, and a round of messages has confirmed that this node was still the leader after the
 * evaluation.
 *
 * Failures:
 * - If too many entries are uncommitted, requests stay in the queue unevaluated.
 * - If leadership is lost before the entry is appended, or cannot be confirmed, the requests are
 *   routed again.
 * - If leadership is lost after the append, the outcome is unknown. A request with an ID is retried
 *   under that ID. This is safe because the new leader evaluates it on top of every entry that can
 *   still commit. A request without an ID gets the error UNKNOWN. So does a forwarded request,
 *   which the follower then retries.
 *
 * Invariants: no client callback runs between cluster_batch_open() and the call that proposes or
 * abandons the batch. The entry and the store contain the same transactions in the same order. */
#include "base/mem.h"
#include "cluster/core/feature.h"
#include "cluster/time_leap.h"
#include "raftio/stages.h"
#include "service/requests/requests.h"
#include "service/requests/response_group.h"
#include "service/service_impl.h"
#include "service/upkeep/upkeep.h"

#define LOG_MODULE "service"
#include "base/log.h"

/* Limits the time spent on batches in one event loop iteration. The limit on uncommitted log
 * entries is not enough, because a batch that contains only rejections adds no entry. */
#define TURN_TIME_NS    (2 * BATCH_TIME_NS)
/* The fixed cost of a log entry is about as high as the cost of twenty bookings, so larger batches
 * are cheaper. While the previous entry is uncommitted, the leader therefore waits until
 * GATHER_REQUESTS requests are queued, or until GATHER_NS has passed since it proposed that
 * entry. */
#define GATHER_REQUESTS 32
#define GATHER_NS       (2ull * 1000 * 1000)
/* If commits take less than QUICK_COMMIT_NS, the leader polls for I/O instead of sleeping, because
 * waking up would add noticeably to the latency. The leader polls for as long as the previous
 * commit took, plus NEXT_REQUEST_NS. NEXT_REQUEST_NS is the time that a nearby client needs to send
 * its next request. */
#define QUICK_COMMIT_NS (700ull * 1000)
#define NEXT_REQUEST_NS (150ull * 1000)
#define FAILURE_LOG_MS  10000

struct batches {
    /* Responses that wait for a commit or a leadership check, in evaluation order. */
    struct response_groups flight;
    /* Index of the newest proposed but uncommitted log entry, or 0 if there is none. */
    uint64_t newest_in_flight;
    uint64_t newest_proposed_ns; /* Monotonic time at which the newest log entry was proposed. */
    uint64_t commit_ns;          /* Duration of the most recent commit. */
    uint64_t next_log_ms;        /* A failed proposal is not logged before this time. */
    struct policy_response response; /* Response to the request being evaluated. */
    struct buf entry;                /* The log entry being filled. */
};

struct batches *batches_new(void) { return mem_zalloc(sizeof(struct batches)); }

void batches_free(struct batches *b)
{
    if (b != NULL) {
        response_groups_free(&b->flight);
        policy_response_free(&b->response);
        buf_free(&b->entry);
        mem_free(b);
    }
}

/* Queues a group's requests to be evaluated again, in their original order and ahead of newer
 * requests. Requests that have already received a response are freed instead. */
static void requeue_group(struct service *s, struct response_group *g)
{
    struct pending_list old = g->requests;
    g->requests = (struct pending_list){ 0 };
    /* Set the newer requests aside. They are appended to the queue again below. */
    computations_requeue(s);
    struct pending_list later = s->queue;
    s->queue = (struct pending_list){ 0 };
    struct pending *p;
    while ((p = pending_pop(&old)) != NULL) {
        if (p->responded) {
            pending_free(p);
        } else {
            pending_route(p);
        }
    }
    while ((p = pending_pop(&later)) != NULL) {
        pending_push(&s->queue, p);
    }
}

/* Returns true if the responses of a GROUP_ROUND group (requests that wrote nothing) may be sent
 * now. Leadership must be confirmed, and the entries that the responses depend on must have
 * committed. */
static bool is_round_ready(const struct service *s, const struct response_group *g)
{
    const struct response_group *earlier = s->batches->flight.first;
    /* A GROUP_ENTRY group is sent when its own log entry commits, so it is never ready here. */
    if (g->kind == GROUP_ENTRY || !g->confirmed) {
        return false;
    }
    /* The groups are queued in evaluation order. A GROUP_ENTRY group ahead of `g` is still waiting
     * for its log entry to commit. `g` depends on all entries up to g->index. */
    for (; earlier != NULL && earlier != g; earlier = earlier->next) {
        if (earlier->kind == GROUP_ENTRY && earlier->index <= g->index) {
            return false;
        }
    }
    return true;
}

/* Moves each GROUP_ROUND group (requests that wrote nothing) to s->ready if its responses may now
 * be sent. */
static void release_ready_rounds(struct service *s)
{
    struct response_group *next;
    for (struct response_group *g = s->batches->flight.first; g != NULL; g = next) {
        next = g->next;
        if (is_round_ready(s, g)) {
            response_groups_remove(&s->batches->flight, g);
            response_groups_push(&s->ready, g);
        }
    }
}

/* Handles the result of the leadership check for a group of requests that wrote nothing. If the
 * check failed, the requests are queued again. The node then runs no queued requests until its Raft
 * role changes or service_tick() runs. */
static void on_round_confirmed(void *group, int status)
{
    struct response_group *g = group;
    struct service *s = g->service;
    g->confirming = false;
    if (g->dead) {
        /* The group is empty, because its requests were requeued during the leadership check. */
        response_group_free(g);
        return;
    }
    if (status == 0) {
        g->confirmed = true;
        release_ready_rounds(s);
    } else {
        s->leadership_check_failed = true;
        response_groups_remove(&s->batches->flight, g);
        requeue_group(s, g);
        response_group_free(g);
    }
    service_wake(s);
}

/* Starts a "round", which checks that this node is still the leader. `g` holds the responses to
 * requests that wrote nothing. These responses are sent only after the check has succeeded. */
static void start_round(struct service *s, struct response_group *g)
{
    g->kind = GROUP_ROUND;
    /* The responses might depend on uncommitted log entries. They must therefore wait until the
     * newest entry has committed. */
    g->index = s->batches->newest_in_flight;
    g->confirming = true;
    response_groups_push(&s->batches->flight, g);
    cluster_read(s->cluster, on_round_confirmed, g);
}

/* Rejects all requests of a group with ERR_NOMEM, and frees the group. A retried write gets the
 * error UNKNOWN instead if its earlier attempt might be in the Raft log. */
static void reject_out_of_memory(struct service *s, struct response_group *g)
{
    struct error e;
    (void)error_set(&e, ERR_NOMEM, "out of memory; nothing was done");
    struct pending *p;
    /* Collect the rejections in a new group. GROUP_ROUND is for requests that wrote nothing. */
    struct response_group *refused = response_group_new(s, GROUP_ROUND);
    while ((p = pending_pop(&g->requests)) != NULL) {
        p->wrote = false;
        if (p->may_be_in_log) {
            pending_respond_unknown(p, "the leader is out of memory");
        }
        /* The group sends the error `e`, unless the request already got a response above. In both
         * cases, the group frees the request. */
        response_group_reject(refused, p, &e);
    }
    response_group_free(g);
    response_groups_push(&s->ready, refused);
}

/* Makes the event loop busy-poll until shortly after `commit_at_ns`, the expected time of the
 * commit. Does nothing if commits are slow, because polling would then waste too much CPU time. */
static void stay_awake(struct service *s, uint64_t commit_at_ns)
{
    if (s->batches->commit_ns < QUICK_COMMIT_NS) {
        s->env->ops->stay_awake(s->env, commit_at_ns + NEXT_REQUEST_NS);
    }
}

/* The batch is tried again at once, so a lasting failure would flood the log. */
static void log_failed_proposal(struct service *s, const struct batch *b, const struct error *e)
{
    uint64_t now_ms = s->env->ops->mono_ms(s->env);
    if (e->code == ERR_NOTLEADER) {
        log_info("a log entry was not proposed: %s", e->message);
    } else if (now_ms >= s->batches->next_log_ms) {
        s->batches->next_log_ms = now_ms + FAILURE_LOG_MS;
        log_error("cannot propose a log entry with %u transactions, so writes fail or wait: %s",
                  (unsigned)b->transactions, e->message);
    }
}

/* Proposes the batch as a log entry, and keeps its responses until that entry commits. If the batch
 * wrote nothing, no entry is proposed and the responses wait for a leadership check. If memory runs
 * out, the requests are rejected. If the proposal fails, they are queued again. */
static void close_batch(struct service *s, struct batch *b)
{
    struct batches *all = s->batches;
    struct error e;
    error_clear(&e);
    s->counters.batches++;
    s->counters.batched_requests += b->requests;
    /* b->immediate holds the rejections that can be sent without waiting for the entry to
     * commit. */
    response_groups_push(&s->ready, b->immediate);
    if (b->transactions == 0) {
        cluster_batch_abandon(s->cluster);
        if (b->evaluated->requests.first != NULL) {
            start_round(s, b->evaluated); /* Confirm leadership before responding. */
        } else {
            response_group_free(b->evaluated);
        }
        return;
    }
    entry_end(b->entry, b->transactions);
    /* The log keeps the entry for a long time, so give it an exactly sized copy. */
    struct buf entry = buf_copy(b->entry);
    buf_recycle(b->entry, 2 * BATCH_BYTES_SOFT);
    if (entry.failed) {
        (void)error_set(&e, ERR_NOMEM, "out of memory");
        log_failed_proposal(s, b, &e);
        cluster_batch_abandon(s->cluster);
        reject_out_of_memory(s, b->evaluated);
        return;
    }
    b->evaluated->index = b->index;
    if (cluster_batch_propose(s->cluster, &entry, &e) != 0) {
        log_failed_proposal(s, b, &e);
        requeue_group(s, b->evaluated);
        response_group_free(b->evaluated);
        return;
    }
    all->newest_in_flight = b->index;
    all->newest_proposed_ns = b->evaluated->proposed_ns = s->env->ops->mono_ns(s->env);
    response_groups_push(&all->flight, b->evaluated);
    /* Keep the event loop busy polling until the entry's expected commit time. */
    stay_awake(s, all->newest_proposed_ns + all->commit_ns);
}

/* Rejects all queued writes because the disk is full. Queued reads are still served. */
static void reject_queued_writes(struct service *s, const struct error *e)
{
    struct response_group *g = response_group_new(s, GROUP_ROUND);
    struct pending *p;
    while ((p = pending_pop(&s->queue)) != NULL) {
        if (p->is_read) {
            pending_set_state(p, PENDING_READ);
            pending_push(&s->reads, p);
            continue;
        }
        pending_set_state(p, PENDING_FLIGHT); /* The response is waiting to be sent. */
        if (p->may_be_in_log) {
            pending_respond_unknown(p, "the leader's disk is full");
        }
        /* Queue the error response `e`. If the request was already answered above, `e` is not sent,
         * and the request is only freed. */
        response_group_reject(g, p, e);
    }
    response_groups_push(&s->ready, g);
}

/* Opens, fills and closes one batch. Returns false if no batch can be opened now. */
static bool run_one_batch(struct service *s)
{
    struct batches *all = s->batches;
    struct batch b = { .response = &all->response, .entry = &all->entry };
    struct error e;
    error_clear(&e);
    struct time_leap leap = cluster_new_leap(s->cluster);
    int rc = cluster_batch_open(s->cluster, &b.index, &b.time_ms, &e);
    if (rc != 0) {
        if (rc == ERR_NOSPACE) {
            reject_queued_writes(s, &e);
        }
        /* batch_run() is called again when the cluster module reports that this node is ready or
         * has a new Raft role. */
        return false;
    }
    /* b.evaluated collects the responses that must wait until the batch's log entry commits.
     * b.immediate collects the rejections that do not wait for that commit. */
    b.evaluated = response_group_new(s, GROUP_ENTRY);
    b.immediate = response_group_new(s, GROUP_ROUND);
    buf_clear(b.entry);
    entry_begin(b.entry, b.time_ms, cluster_batch_digest(s->cluster),
                cluster_feature_level(s->cluster));
    b.transactions = housekeeping_run(s, b.entry, b.index, b.time_ms, leap);
    /* Requests get their own time budget, so that slow background work, such as expiring holds,
     * cannot starve them. */
    b.stop_ns = s->env->ops->mono_ns(s->env) + BATCH_TIME_NS;
    /* The stage_*() calls only measure where the time goes. */
    enum stage previous_stage = stage_enter(STAGE_POLICY);
    if (!active_policy_is_pending(s)) { /* Requests wait for code that housekeeping has stored. */
        batch_fill(s, &b);
    }
    (void)stage_enter(STAGE_ENCODE);
    close_batch(s, &b);
    stage_leave(previous_stage);
    housekeeping_schedule(s);
    return true;
}

/* Moves the reads at the front of s->queue to s->reads. They were queued only to wait for a leader,
 * and do not need a batch. Also frees the requests at the front that already have a response. */
static void move_reads(struct service *s)
{
    while (s->queue.first != NULL && (s->queue.first->is_read || s->queue.first->responded)) {
        struct pending *p = pending_pop(&s->queue);
        if (p->responded) {
            pending_free(p);
        } else {
            pending_set_state(p, PENDING_READ);
            pending_push(&s->reads, p);
        }
    }
}

/* Returns true if the leader should wait for more requests before it opens the next batch. That is
 * the case if few requests are queued and the leader has just proposed an entry. */
static bool should_wait_for_more(const struct service *s)
{
    const struct batches *all = s->batches;
    if (all->newest_in_flight == 0 ||
        s->env->ops->mono_ns(s->env) - all->newest_proposed_ns >= GATHER_NS) {
        return false;
    }
    /* `p` ends up NULL if fewer than GATHER_REQUESTS requests are queued. */
    const struct pending *p = s->queue.first;
    for (int i = 1; p != NULL && i < GATHER_REQUESTS; i++) {
        p = p->next;
    }
    return p == NULL;
}

void batch_run(struct service *s)
{
    move_reads(s); /* Reads at the front of the queue need no batch, so move them to s->reads. */
    uint64_t stop_ns = s->env->ops->mono_ns(s->env) + TURN_TIME_NS;
    while (s->queue.first != NULL || housekeeping_is_due(s)) {
        if (should_wait_for_more(s)) {
            service_resume(s);
            break;
        }
        if (!run_one_batch(s) || active_policy_is_pending(s)) {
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
    /* Find this log entry's responses in `flight`, the list of responses that must still wait. */
    struct response_group *g = s->batches->flight.first;
    while (g != NULL && (g->kind != GROUP_ENTRY || g->index != index)) {
        g = g->next;
    }
    if (g != NULL) {
        uint64_t took_ns = s->env->ops->mono_ns(s->env) - g->proposed_ns;
        s->batches->commit_ns = took_ns;
        /* Keep polling for a moment, because the clients' next requests are expected soon. */
        stay_awake(s, g->proposed_ns + took_ns);
        stage_waited(WAIT_MAJORITY, took_ns, 1);
        notify_entry_committed(s, took_ns);
        response_groups_remove(&s->batches->flight, g);
        response_groups_push(&s->ready, g);
    }
    if (index == s->batches->newest_in_flight) {
        s->batches->newest_in_flight = 0;
    }
    /* Requests that wrote nothing may also have been waiting for this commit. */
    release_ready_rounds(s);
}

/* Retries or fails a request whose log entry was still uncommitted when leadership was lost. If the
 * request changed nothing, it is simply evaluated again. Otherwise its changes may still commit
 * under another leader, so a retry is safe only if the request has an ID. A request without an ID
 * gets the error UNKNOWN. A request that already has its response is only freed. */
static void retry_or_fail(struct pending *p)
{
    if (!p->wrote && !p->responded) {
        pending_route(p);
        return;
    }
    bool has_id = p->id.len > 0 || (p->call.request.len > 0 && !p->call.dry_run);
    /* If another node (p->peer) forwarded the request, that node retries it on receiving UNKNOWN.
     * If the request already has its response, pending_respond_unknown() sends nothing. */
    if (p->responded || !has_id || p->peer != NULL) {
        pending_respond_unknown(p, "leadership was lost before the request was committed");
        pending_free(p);
    } else {
        p->may_be_in_log = true;
        p->wrote = false;
        pending_route(p);
    }
}

/* Retries or fails each request of an uncommitted log entry after leadership was lost. The group
 * `g` is empty afterwards. */
static void retry_or_fail_group(struct response_group *g)
{
    struct pending_list requests = g->requests;
    struct pending *p;
    g->requests = (struct pending_list){ 0 };
    while ((p = pending_pop(&requests)) != NULL) {
        retry_or_fail(p);
    }
}

void batch_undone(struct service *s, uint64_t first)
{
    struct response_groups old = s->batches->flight;
    s->batches->flight = (struct response_groups){ 0 };
    s->batches->newest_in_flight = 0;
    struct response_group *g;
    while ((g = response_groups_pop(&old)) != NULL) {
        if (g->kind == GROUP_ENTRY && g->index < first) {
            /* This log entry has committed, because only the entries from `first` onward were
             * undone. Keep its responses until batch_committed() sends them. */
            response_groups_push(&s->batches->flight, g);
            s->batches->newest_in_flight = g->index;
            continue;
        }
        if (g->kind == GROUP_ROUND) {
            /* These requests wrote nothing, so they can safely run again. */
            requeue_group(s, g);
        } else {
            retry_or_fail_group(g);
        }
        if (g->confirming) {
            /* on_round_confirmed() frees the group when its leadership check finishes. */
            g->dead = true;
        } else {
            response_group_free(g);
        }
    }
}
