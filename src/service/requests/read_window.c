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
 * Without a leader, a linearizable read waits in the queue until service_tick() rejects it. If the
 * leadership check fails, the read is routed again. At its deadline a read gets NOQUORUM, or
 * NOTREADY if it was waiting for an index. */
#include "base/mem.h"
#include "service/requests/requests.h"
#include "service/requests/response_group.h"

/* A pass over the waiting reads ends once their buffered responses exceed this size. */
#define WINDOW_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* A client with a connection pool may write on one connection and read on another. A read therefore
 * waits until this node has applied every write for which it has sent a success response to any
 * client, which normally takes a few milliseconds. After this timeout, the read is served
 * anyway. */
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

/* Creates the state for batching reads. Returns NULL if memory runs out. */
struct read_windows *read_windows_new(void) { return mem_zalloc(sizeof(struct read_windows)); }

/* Frees the state for batching reads, including responses that are still waiting for a leadership
 * check. `w` may be NULL. */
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

/* Called when a read has finished waiting for this node to reach a log index. The read is queued
 * again if the index was reached, or if it waited only for other clients' writes. Otherwise the
 * read is rejected. */
static void on_index_reached(void *arg, int status)
{
    struct pending *p = arg;
    struct service *s = p->service;
    struct error e;
    if ((status == 0 || p->waits_for_others) && !p->responded) {
        p->reached = status == 0;
        p->waited_for_others = true;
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

/* Adds an error response for a read to the responses that are sent after this pass. */
static void reject_read(struct window *w, struct pending *p, const struct error *e)
{
    pending_set_state(p, PENDING_FLIGHT);
    response_group_reject(w->responses, p, e);
}

/* Routes a linearizable read. The leader adds it to the group that waits for a leadership check. A
 * follower forwards the read to the leader. If the read came from another node, the follower tells
 * that node to retry instead. Without a usable leader, the read is queued. */
static void read_linearizable(struct service *s, struct window *w, struct pending *p)
{
    if (service_leads(s) && !s->leadership_check_failed) {
        if (w->confirming == NULL) {
            w->confirming = response_group_new(s, GROUP_READS);
        }
        pending_set_state(p, PENDING_CONFIRMING);
        pending_push(&w->confirming->requests, p);
    } else if (pending_reject_if_forwarded(p)) {
        return;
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

/* Returns the current time for evaluating a read: the later of this node's clock and the time of
 * the newest log entry. The entry's time alone is not enough, because an idle cluster appends no
 * entries, so a scheduled sale would never appear to open. */
static uint64_t read_time_ms(const struct service *s, const struct store *store)
{
    uint64_t wall = s->env->ops->wall_ms(s->env), newest = store_time_ms(store);
    return wall > newest ? wall : newest;
}

/* Runs a read against the committed state. If the read finds nothing, this node may be behind, so
 * confirm_missing() repeats the read on the leader's state. That is skipped for a read that is
 * already linearizable (`confirmed`) or has the option --local (`any_age`). */
static void evaluate_read(struct service *s, struct window *w, struct pending *p)
{
    open_window(w);
    policy_evaluate(s->policy, w->store, &p->call, &p->user, read_time_ms(s, w->store),
                    store_index(w->store), &s->windows->response);
    if (s->windows->response.code == ERR_NOTFOUND && !p->confirmed && !p->call.any_age) {
        confirm_missing(s, w, p);
        return;
    }
    pending_set_state(p, PENDING_FLIGHT);
    response_group_add(w->responses, p, &s->windows->response);
}

/* Returns the lowest log index that the read may be served from: the greater of --min-index and the
 * newest index that the client's session has seen. The session's index is ignored with --local
 * (`any_age`), and for a linearizable read (`confirmed`), which is always new enough. */
static uint64_t required_index(const struct pending *p)
{
    const uint64_t *seen = p->r != NULL ? p->r->seen_index : NULL;
    if (p->confirmed || p->call.any_age || seen == NULL || p->call.min_index > *seen) {
        return p->call.min_index;
    }
    return *seen;
}

/* Returns the log index that a read must wait for in order to see other clients' writes. That is
 * the newest index that this node has sent to any client. Returns 0 if the read does not have to
 * wait for those writes. */
static uint64_t other_sessions_index(const struct service *s, const struct pending *p)
{
    bool has_session = p->r != NULL && p->r->seen_index != NULL;
    /* `confirmed` marks a linearizable read, and `any_age` a read with --local. */
    bool need_not_wait = !has_session || p->confirmed || p->call.any_age || p->waited_for_others;
    return need_not_wait ? 0 : s->responded_index;
}

/* If this node has not reached the log index that the read needs, adds the read to w->waiting and
 * returns true. */
static bool waits_for_index(struct service *s, struct window *w, struct pending *p)
{
    uint64_t wanted = required_index(p), other_clients_index = other_sessions_index(s, p);
    p->waits_for_others = other_clients_index > wanted;
    wanted = other_clients_index > wanted ? other_clients_index : wanted;
    /* There is no index to wait for, or the read has already finished waiting. */
    if (wanted == 0 || p->reached) {
        return false;
    }
    open_window(w);
    if (store_index(w->store) >= wanted) {
        return false;
    }
    p->min_index = wanted;
    pending_set_state(p, PENDING_INDEX);
    pending_push(&w->waiting, p);
    return true;
}

/* Parses a read and evaluates it, unless the read must first wait for a leadership check or for a
 * log index. */
static void run_read(struct service *s, struct window *w, struct pending *p)
{
    struct error e;
    error_clear(&e);
    if (pending_parse(p, &e) != 0) {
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
            /* Leadership is lost but the role event has not arrived yet, or the cluster is shutting
             * down. */
            s->leadership_check_failed = true;
            pending_set_state(p, PENDING_QUEUED);
            pending_push(&s->queue, p);
        }
    }
    response_group_free(g);
    service_wake(s);
}

/* Finishes serving a group of reads. It reapplies the store's uncommitted changes and queues the
 * responses. Each read that was not evaluated then waits for its log index or for a leadership
 * check. */
static void close_window(struct service *s, struct window *w)
{
    struct pending *p;
    if (w->open) {
        store_replay(w->store);
    }
    response_groups_push(&s->ready, w->responses);
    while ((p = pending_pop(&w->waiting)) != NULL) {
        uint64_t now = service_now(s);
        /* Wait until the read's deadline, but at most OTHERS_WAIT_MS for other clients' writes. */
        uint64_t left = p->deadline_ms > now ? p->deadline_ms - now : 1;
        left = p->waits_for_others && left > OTHERS_WAIT_MS ? OTHERS_WAIT_MS : left;
        cluster_wait_index(s->cluster, p->min_index, left, on_index_reached, p);
    }
    if (w->confirming != NULL) {
        w->confirming->confirming = true;
        response_groups_push(&s->windows->confirming, w->confirming);
        cluster_read(s->cluster, on_reads_confirmed, w->confirming);
    }
}

/* Evaluates the waiting reads in one pass, until none is left or the pass reaches its limit of time
 * or response bytes. */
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
