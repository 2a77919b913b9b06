/* Fails requests that have waited too long, and explains why no leader is available.
 *
 * Requests wait while there is no leader. After LEADERLESS_MS, requests that cannot have reached
 * any node's Raft log get NOQUORUM. All other requests wait until their deadline and then get
 * UNKNOWN. A node that is outside the cluster would never learn their outcome, so they do not wait.
 */
#include <stdio.h>
#include <string.h>

#include "service/requests/pending.h"
#include "service/requests/requests.h"
#include "service/requests/transaction.h"

/* Fails a request that has timed out. If the request may already be in the Raft log, its outcome is
 * reported as unknown. */
static void fail_at_deadline(struct pending *p)
{
    struct service *s = p->service;
    struct error e;
    bool write_sent_to_leader = p->state == PENDING_FORWARDED && p->sent && !p->is_read;
    if (p->state == PENDING_INDEX) {
        reject_index_timeout(p);
    } else if (p->may_be_in_log || write_sent_to_leader ||
               (p->state == PENDING_FLIGHT && p->wrote)) {
        pending_respond_unknown(p, write_sent_to_leader
                                       ? "the leader did not respond in time"
                                       : "the deadline passed before the request was committed");
    } else if (s->leader[0] != 0 && p->state == PENDING_QUEUED) { /* A leader is known. */
        (void)error_set(&e, ERR_BUSY, "the request timed out in the queue; nothing was done");
        error_hint(&e, "slow down and try again");
        pending_reject(p, &e);
    } else {
        (void)error_set(&e, ERR_NOQUORUM,
                        "a majority of the voters did not respond in time; nothing was done");
        error_hint(&e, "run `status` to see which nodes are reachable, then try again");
        pending_reject(p, &e);
    }
}

/* Fails a forwarded request during a one-way partition: this node receives the leader's messages,
 * but the leader does not receive this node's messages, so waiting would not help. A write that may
 * have reached a leader gets UNKNOWN. Any other request gets NOQUORUM. */
static void fail_unheard_by_leader(struct pending *p)
{
    struct service *s = p->service;
    struct error e;
    char why[ADDRESS_BYTES_MAX + 64];
    (void)snprintf(why, sizeof why, "the leader, %s, is not receiving this node's messages",
                   s->leader);
    if (p->may_be_in_log || (p->sent && !p->is_read)) {
        pending_respond_unknown(p, why);
    } else {
        (void)error_set(&e, ERR_NOQUORUM, "%s; nothing was done", why);
        error_hint(&e, "use another node, and check the network from this node to the leader");
        pending_reject(p, &e);
    }
}

/* Rejects a request because there is no leader. A malformed request gets its parse error
 * instead. */
static void reject_without_leader(struct pending *p)
{
    struct error e;
    error_clear(&e);
    /* An encoded transaction (WATCH or EXEC) is not a command, so pending_parse() is skipped. */
    if (pending_is_transaction(p) || pending_parse(p, &e) == 0) {
        error_no_leader(p->service, &e);
    }
    pending_reject(p, &e);
}

struct sweep {
    uint64_t now;
    bool leaderless;         /* There has been no leader for LEADERLESS_MS. */
    bool leader_unreachable; /* The leader does not receive this node's messages. */
    bool outside;            /* This node has been removed or quarantined. */
};

/* Returns true if a request should fail now, because its deadline has passed or because no leader
 * responds. */
static bool is_overdue(const struct sweep *w, const struct pending *p)
{
    /* A command that runs as a script on this node (PENDING_NODE) is never overdue. */
    if (p->responded || p->state == PENDING_NODE) {
        return false;
    }
    /* A request fails before its deadline in three cases:
     * - There is no leader, and the request has certainly not been written to the log.
     * - The request was forwarded to a leader that this node cannot reach.
     * - The request waits to be sent again by a node that no leader listens to any more. */
    bool certainly_not_in_log =
        (p->state == PENDING_QUEUED && !p->may_be_in_log) || p->state == PENDING_INDEX;
    return w->now >= p->deadline_ms || (w->leaderless && certainly_not_in_log) ||
           (w->leader_unreachable && p->state == PENDING_FORWARDED) ||
           (w->outside && p->state == PENDING_QUEUED && p->may_be_in_log);
}

/* Fails a request that is_overdue() has selected, with the error that fits the reason. */
static void fail_overdue(const struct sweep *w, struct pending *p)
{
    if (p->responded) {
        return; /* Failing an earlier request has already caused a response to this one. */
    }
    if (w->now >= p->deadline_ms) {
        fail_at_deadline(p);
    } else if (p->state == PENDING_FORWARDED) {
        fail_unheard_by_leader(p);
    } else if (p->state == PENDING_QUEUED && p->may_be_in_log) {
        pending_respond_unknown(p, "this node has left the cluster, so ask another one");
    } else {
        reject_without_leader(p);
    }
}

/* It collects the overdue requests first, because a response callback may free another request and
 * so change the list of all requests. The collected pointers stay valid: a callback can free only a
 * request that runs as a script on this node, and such a request is never overdue. */
void deadlines_check(struct service *s)
{
    struct sweep w = { .now = service_now(s) };
    struct buf overdue_requests = BUF_INIT;
    w.leaderless = s->leader[0] == 0 && w.now >= s->leaderless_ms + LEADERLESS_MS;
    w.outside = s->role == ROLE_REMOVED || s->role == ROLE_QUARANTINED;
    w.leader_unreachable = s->cluster != NULL && cluster_leader_deaf(s->cluster);
    for (struct pending *p = pending_newest(s); p != NULL; p = p->older) {
        if (is_overdue(&w, p)) {
            buf_put(&overdue_requests, &p, sizeof p);
        }
    }
    for (size_t at = 0; at < overdue_requests.len; at += sizeof(struct pending *)) {
        struct pending *p;
        memcpy(&p, overdue_requests.data + at, sizeof p);
        fail_overdue(&w, p);
    }
    buf_free(&overdue_requests);
}

/* ---- Explaining why there is no leader ------------------------------------------------------- */

bool is_outside_cluster(const struct service *s)
{
    return s->cluster == NULL || s->role == ROLE_FOUNDING || s->role == ROLE_QUARANTINED ||
           s->role == ROLE_REMOVED;
}

/* Sets the error for a node that is not in a cluster yet. Either some bootstrap nodes are missing,
 * or an existing cluster has to add this node. */
static void error_bootstrapping(const struct cluster_status *st, struct error *e)
{
    const char *waiting = st->waiting;
    /* `waiting` explains why the node is waiting, in the form "CAUSE" or "CAUSE; ADVICE".
     * `waiting_hint` is the ADVICE part, or "". Without advice, assume that bootstrap nodes are
     * missing. */
    if (st->waiting_hint[0] != 0) {
        (void)error_set(e, ERR_NOTREADY, "this node has not joined a cluster yet: %.*s",
                        (int)st->waiting_cause_len, waiting);
        error_hint(e, "%s", st->waiting_hint);
    } else {
        (void)error_set(e, ERR_NOTREADY, "the cluster has not been bootstrapped yet%s%s",
                        waiting[0] != 0 ? ": " : "", waiting);
        error_hint(e, "start the missing nodes");
    }
}

/* Sets a hint that lists the unreachable voters. If all voters are reachable, the hint says that an
 * election may be in progress. */
static void hint_unreachable(const struct cluster_status *st, struct error *e)
{
    char names[ERROR_HINT_BYTES / 2];
    size_t used = 0;
    for (size_t i = 0; i < st->members_count; i++) {
        const struct cluster_member *m = &st->members[i];
        if (!m->self && m->voter && !m->reachable && used < sizeof names) {
            int n = snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "",
                             m->address);
            used += n > 0 ? (size_t)n : 0;
        }
    }
    if (used > 0) {
        error_hint(e, "unreachable from this node: %s; start them, then try again", names);
    } else {
        error_hint(e, "an election may be in progress; try again in a moment");
    }
}

void error_no_leader(struct service *s, struct error *e)
{
    struct cluster_status st;
    if (s->cluster == NULL) {
        (void)error_set(e, ERR_NOTREADY, "this node is starting");
        error_hint(e, "try again in a moment");
        return;
    }
    cluster_status(s->cluster, &st);
    if (s->role == ROLE_FOUNDING) {
        error_bootstrapping(&st, e);
        return;
    }
    if (st.waiting[0] != 0 || s->role == ROLE_QUARANTINED || s->role == ROLE_REMOVED) {
        /* If cluster_local_ready() fails, it has already put a more specific reason in `e`. */
        if (cluster_local_ready(s->cluster, e) == 0) {
            (void)error_set(e, ERR_NOTREADY, "this node is %s", cluster_role_name(s->role));
            error_hint(e, "use another node");
        }
        return;
    }
    (void)error_set(e, ERR_NOQUORUM,
                    "no leader: a majority of the voters is unreachable; nothing was done");
    hint_unreachable(&st, e);
}
