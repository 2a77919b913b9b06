/* Evaluates reads against the committed state.
 *
 * To serve a read, the store's uncommitted changes are reverted and later applied again. The cost
 * grows with the number of uncommitted log entries, so this is done only once for all reads of an
 * event loop iteration. The time during which the changes are reverted is called a window. The
 * responses are sent after the window closes.
 *
 * - A local read uses this node's committed state, once cluster_local_ready() allows it. If the
 *   result is NOTFOUND, it is repeated as a linearizable read, unless --local was given.
 * - A read with --min-index first waits for that index. A local read also waits for the newest
 *   index that its session has seen, because a follower relays a response before it learns of the
 *   commit. A session thus reads its own writes and never goes back in time (Terry et al., Session
 *   Guarantees for Weakly Consistent Replicated Data, 1994).
 * - The linearizable reads of an iteration share one cluster_read() on the leader, or one
 *   cluster_follower_read() on a follower, and are then evaluated in a window. A follower uses the
 *   leader's time for them. It forwards them if it is behind, or lacks the leader's policy.
 *
 * Without a leader, a linearizable read waits in the queue until service_tick() rejects it. If the
 * leadership check fails, the read is routed again. At its deadline a read gets NOQUORUM, or
 * NOTREADY if it was waiting for an index. */
#include "base/mem.h"
#include "service/requests/requests.h"
#include "service/requests/response_group.h"
#include "service/upkeep/upkeep.h"

/* A pass over the waiting reads ends once their buffered responses exceed this size. */
#define WINDOW_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* The longest time that a read waits for the writes of other connections. A client with a
 * connection pool may write on one connection and read on another. A read therefore waits until
 * this node has applied all writes that this node has acknowledged to any client. That normally
 * takes a few milliseconds. After this timeout, the read is served anyway. */
#define OTHERS_WAIT_MS   1000
#define AHEAD_HINT                                                                                 \
    "use another node, or read this node's current state with --local and no --min-index"

struct read_windows {
    struct response_groups confirming; /* GROUP_READS groups that wait for a leadership check. */
    struct policy_response response;   /* Response to the read being evaluated. */
};

/* The state of one pass over the waiting reads (a "window"). All reads of a pass share one rewind
 * of the store to its committed state. */
struct window {
    struct store *store;
    struct response_group *responses, *confirming;
    struct pending_list waiting; /* Reads that must wait for a log index. */
    bool open;
};

struct read_windows *read_windows_new(void) { return mem_zalloc(sizeof(struct read_windows)); }

void read_windows_free(struct read_windows *w)
{
    if (w != NULL) {
        response_groups_free(&w->confirming);
        policy_response_free(&w->response);
        mem_free(w);
    }
}

/* Temporarily reverts the store's uncommitted changes, so that reads see only committed data. It
 * does nothing if the changes are already reverted for this group of reads. */
static void open_window(struct window *w)
{
    if (!w->open) {
        store_rewind(w->store);
        w->open = true;
    }
}

void reject_index_timeout(struct pending *p)
{
    struct error e;
    (void)error_set(&e, ERR_NOTREADY, "this node did not reach index %llu in time",
                    (unsigned long long)p->min_index);
    error_hint(&e, AHEAD_HINT);
    pending_reject(p, &e);
}

/* Called when a read has finished waiting for this node to reach a log index. `status` is 0 if the
 * index was reached, and the read is then queued again. If the wait failed, the read is normally
 * rejected. But a read that was only waiting for other clients' writes is always queued again. */
static void on_index_reached(void *arg, int status)
{
    struct pending *p = arg;
    struct service *s = p->service;
    struct error e;
    if ((status == 0 || p->waits_for_others) && !p->responded) {
        p->reached = status == 0;
        p->waited_for_others = true; /* Do not wait for other clients' writes a second time. */
        pending_set_state(p, PENDING_READ);
        pending_push(&s->reads, p);
        service_wake(s);
        return;
    }
    if (status == ERR_BUSY) {
        (void)error_set(&e, ERR_BUSY, "too many reads are waiting for this node to catch up");
        error_hint(&e, AHEAD_HINT);
        pending_reject(p, &e);
    } else {
        reject_index_timeout(p);
    }
    pending_free(p);
}

/* Rejects the read request `p`. The error response is queued in w->responses and sent later. */
static void reject_read(struct window *w, struct pending *p, const struct error *e)
{
    pending_set_state(p, PENDING_FLIGHT); /* The response exists but is not sent yet. */
    response_group_reject(w->responses, p, e);
}

/* Returns whether this node runs exactly the policy and the plugins that its store has. */
static bool has_current_policy(const struct service *s)
{
    const struct error *why;
    return !active_policy_is_blocked(s) && !active_policy_is_pending(s) &&
           policy_broken_plugin(s->policy, &why) == NULL;
}

/* Routes a linearizable read. The first case that applies is used:
 *
 * - On the leader, the read waits for a leadership check, unless such a check has just failed.
 * - So does a read on a follower that can serve it.
 * - If another node has forwarded the read, the reply asks that node to retry.
 * - If another node is the leader, the read is forwarded to it.
 * - Otherwise the read is queued until there is a usable leader. */
static void read_linearizable(struct service *s, struct window *w, struct pending *p)
{
    if (service_leads(s) ? !s->leadership_check_failed
                         : p->peer == NULL && cluster_follower_can_read(s->cluster)) {
        if (w->confirming == NULL) {
            w->confirming = response_group_new(s, GROUP_READS);
        }
        pending_set_state(p, PENDING_CONFIRMING);
        pending_push(&w->confirming->requests, p);
    } else if (pending_reject_if_forwarded(p)) {
        return; /* The read has been rejected and freed. */
    } else if (s->leader[0] != 0 && !service_leads(s)) {
        forward_send(p);
    } else {
        pending_set_state(p, PENDING_QUEUED);
        pending_push(&s->queue, p);
    }
}

/* Repeats a local read that gave NOTFOUND as a linearizable read, because the missing object may be
 * newer than this node's state. */
static void confirm_missing(struct service *s, struct window *w, struct pending *p)
{
    struct error e;
    /* A node that is cut off from the leader fails the read at once. */
    if (cluster_check_current(s->cluster, &e) != 0) {
        reject_read(w, p, &e);
    } else {
        p->call.read = READ_LINEARIZABLE;
        read_linearizable(s, w, p);
    }
}

/* Returns the time for evaluating a read. A follower's clock has no say in a linearizable read,
 * because the result could contradict an earlier or a later one from the leader. */
static uint64_t read_time_ms(const struct service *s, const struct pending *p)
{
    if (p->leader_time_ms == 0) {
        return cluster_read_time_ms(s->cluster);
    }
    uint64_t newest = store_time_ms(cluster_store(s->cluster));
    return p->leader_time_ms > newest ? p->leader_time_ms : newest;
}

/* Runs a read against the committed state. If the result is NOTFOUND, this node may be behind the
 * leader, so confirm_missing() repeats the read as a linearizable read. */
static void evaluate_read(struct service *s, struct window *w, struct pending *p)
{
    open_window(w);
    policy_evaluate(s->policy, w->store, &p->call, &p->user, read_time_ms(s, p),
                    store_index(w->store), &s->windows->response);
    if (policy_response_is_failure(&s->windows->response) && p->user.guest != NULL) {
        /* The guest will not see it. */
        active_policy_report_error(s, &s->windows->response.error, /*is_in_response=*/true);
    }
    /* Do not repeat a read that is already linearizable (p->confirmed), or one whose client has
     * accepted stale data with --local (p->call.any_age). */
    if (s->windows->response.code == ERR_NOTFOUND && !p->confirmed && !p->call.any_age) {
        confirm_missing(s, w, p);
        return;
    }
    pending_set_state(p, PENDING_FLIGHT);
    response_group_add(w->responses, p, &s->windows->response);
}

/* Returns the lowest log index that the read may be served from. That is the greater of --min-index
 * and the newest index that the client's session has seen. */
static uint64_t required_index(const struct pending *p)
{
    const uint64_t *seen = p->r != NULL ? p->r->seen_index : NULL;
    /* `seen` points to the newest log index that the client has seen. A linearizable read
     * (p->confirmed) ignores that index, because the read is always up to date. A read with --local
     * (p->call.any_age) also ignores that index, because the client accepts stale data. */
    if (p->confirmed || p->call.any_age || seen == NULL || p->call.min_index > *seen) {
        return p->call.min_index;
    }
    return *seen;
}

/* Returns the log index that a read must wait for in order to see the writes of other sessions.
 * That is the newest index that this node has sent in a response to any client. Returns 0 if the
 * read does not have to wait for those writes. */
static uint64_t other_sessions_index(const struct service *s, const struct pending *p)
{
    bool has_session = p->r != NULL && p->r->seen_index != NULL;
    /* A linearizable read (`confirmed`) already sees those writes. A read with --local (`any_age`)
     * accepts stale data. No read waits for other sessions twice. */
    bool need_not_wait = !has_session || p->confirmed || p->call.any_age || p->waited_for_others;
    return need_not_wait ? 0 : s->responded_index;
}

/* If this node has not reached the log index that the read needs, adds the read to w->waiting and
 * returns true. */
static bool waits_for_index(struct service *s, struct window *w, struct pending *p)
{
    uint64_t wanted = required_index(p);
    /* The read may also have to wait for writes that this node has confirmed to other clients. */
    uint64_t others_index = other_sessions_index(s, p);
    p->waits_for_others = others_index > wanted;
    wanted = others_index > wanted ? others_index : wanted;
    /* There is no index to wait for, or the read has already finished waiting. */
    if (wanted == 0 || p->reached) {
        return false;
    }
    open_window(w); /* Hide uncommitted changes, so that store_index() is the committed index. */
    if (store_index(w->store) >= wanted) {
        return false;
    }
    p->min_index = wanted;
    pending_set_state(p, PENDING_INDEX);
    pending_push(&w->waiting, p);
    return true;
}

/* Queues a read that this follower cannot serve after all, so that it is forwarded. */
static void leave_to_leader(struct service *s, struct pending *p)
{
    p->confirmed = false;
    p->leader_time_ms = 0;
    pending_set_state(p, PENDING_QUEUED);
    pending_push(&s->queue, p);
    service_resume(s);
}

/* Parses a read and evaluates it, unless the read must first wait for a leadership check or for a
 * log index. */
static void run_read(struct service *s, struct window *w, struct pending *p)
{
    struct error e;
    error_clear(&e);
    int rc = pending_parse(p, &e);
    /* The entries that the read has waited for may have changed its command. */
    if (p->leader_time_ms != 0 &&
        (rc != 0 || p->call.def->read == READ_NONE || !has_current_policy(s))) {
        leave_to_leader(s, p);
        return;
    }
    if (rc != 0) {
        reject_read(w, p, &e);
        return;
    }
    /* `confirmed` is true once a linearizable read has passed its leadership check. */
    if (!p->confirmed && p->call.read == READ_LINEARIZABLE) {
        read_linearizable(s, w, p);
        return;
    }
    if (!p->confirmed && cluster_local_ready(s->cluster, &e) != 0) {
        if (s->role == ROLE_FOUNDING) {
            error_no_leader(s, &e); /* This error lists the missing bootstrap nodes. */
        }
        reject_read(w, p, &e);
        return;
    }
    if (waits_for_index(s, w, p)) {
        return;
    }
    if (p->confirmed) {
        s->counters.reads_linearizable++;
    } else {
        s->counters.reads_local++;
    }
    evaluate_read(s, w, p);
}

/* Continues a group of linearizable reads when the leadership check has finished. They are
 * evaluated if it succeeded, rejected if there is no quorum, and otherwise routed again. */
static void on_reads_confirmed(void *group, int status)
{
    struct response_group *g = group;
    struct service *s = g->service;
    struct pending *p;
    struct error e;
    g->confirming = false;
    response_groups_remove(&s->windows->confirming, g);
    while ((p = pending_pop(&g->requests)) != NULL) {
        if (p->responded) {
            pending_free(p);
        } else if (status == 0) {
            p->confirmed = true;
            pending_set_state(p, PENDING_READ);
            pending_push(&s->reads, p);
        } else if (status == ERR_NOQUORUM) {
            error_no_leader(s, &e);
            pending_reject(p, &e);
            pending_free(p);
        } else {
            /* Either the cluster is shutting down, or this node has lost leadership and the service
             * has not been notified yet. Queue the read, so that it is routed again. */
            s->leadership_check_failed = true;
            pending_set_state(p, PENDING_QUEUED);
            pending_push(&s->queue, p);
        }
    }
    response_group_free(g);
    service_wake(s);
}

/* Continues a group of linearizable reads on a follower. */
static void on_follower_read(void *group, int status, uint64_t time_ms)
{
    struct response_group *g = group;
    struct pending *p;
    while (status != 0 && (p = pending_pop(&g->requests)) != NULL) {
        leave_to_leader(g->service, p);
    }
    for (p = g->requests.first; p != NULL; p = p->next) {
        p->leader_time_ms = time_ms;
    }
    on_reads_confirmed(g, 0);
}

/* Finishes a pass over the queued reads:
 * - Restores the store's uncommitted changes, if they were rolled back for the reads.
 * - Queues the responses that are ready.
 * - Starts a wait for each read that needs a later log index.
 * - Starts a leadership check if any reads need one. */
static void close_window(struct service *s, struct window *w)
{
    struct pending *p;
    if (w->open) {
        store_replay(w->store);
    }
    response_groups_push(&s->ready, w->responses);
    while ((p = pending_pop(&w->waiting)) != NULL) {
        uint64_t now = service_now(s);
        /* Wait until the read's deadline, or for 1 ms if the deadline has passed. A wait for other
         * clients' writes lasts at most OTHERS_WAIT_MS. */
        uint64_t left = p->deadline_ms > now ? p->deadline_ms - now : 1;
        left = p->waits_for_others && left > OTHERS_WAIT_MS ? OTHERS_WAIT_MS : left;
        cluster_wait_index(s->cluster, p->min_index, left, on_index_reached, p);
    }
    if (w->confirming != NULL) {
        w->confirming->confirming = true;
        response_groups_push(&s->windows->confirming, w->confirming);
        if (service_leads(s)) {
            cluster_read(s->cluster, on_reads_confirmed, w->confirming);
        } else {
            cluster_follower_read(s->cluster, on_follower_read, w->confirming);
        }
    }
}

void read_window_run(struct service *s)
{
    if (s->reads.first == NULL) {
        return;
    }
    struct window w = { .store = cluster_store(s->cluster),
                        .responses = response_group_new(s, GROUP_READS) };
    uint64_t stop_ns = s->env->ops->mono_ns(s->env) + READS_TIME_NS;
    struct pending *p;
    while ((p = pending_pop(&s->reads)) != NULL) {
        if (p->responded) {
            pending_free(p);
        } else {
            run_read(s, &w, p);
        }
        if (w.responses->text.len > WINDOW_BYTES_MAX ||
            (s->reads.first != NULL && s->env->ops->mono_ns(s->env) >= stop_ns)) {
            service_resume(s);
            break;
        }
    }
    close_window(s, &w);
}
