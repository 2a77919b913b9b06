/* Builds the error for a request that no leader can serve, using the cluster's status to explain
 * why. */
#include "service/requests/forwarding/no_leader.h"

#include <stdio.h>

bool is_outside_cluster(const struct service *s)
{
    return s->cluster == NULL || s->role == ROLE_FOUNDING || s->role == ROLE_QUARANTINED ||
           s->role == ROLE_REMOVED;
}

/* Sets the error for a node that is not in a cluster yet. Either some bootstrap nodes are missing,
 * or an existing cluster has to add this node. */
static void say_founding(const struct cluster_status *st, struct error *e)
{
    const char *waiting = st->waiting;
    if (st->waiting_hint[0] != 0) {
        (void)error_set(e, ERR_NOTREADY, "this node is in no cluster yet: %.*s",
                        (int)st->waiting_cause_len, waiting);
        error_hint(e, "%s", st->waiting_hint);
    } else {
        (void)error_set(e, ERR_NOTREADY, "the cluster is not founded yet%s%s",
                        waiting[0] != 0 ? ": " : "", waiting);
        error_hint(e, "start the nodes that are missing");
    }
}

/* Sets a hint that lists the unreachable voters. */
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
        error_hint(e, "not reachable from here: %s; start them, then try again", names);
    } else {
        error_hint(e, "an election may be under way: try again in a moment");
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
        say_founding(&st, e);
        return;
    }
    if (s->role == ROLE_QUARANTINED || s->role == ROLE_REMOVED) {
        if (cluster_local_ready(s->cluster, e) == 0) {
            (void)error_set(e, ERR_NOTREADY, "this node is %s", cluster_role_name(s->role));
            error_hint(e, "ask another node");
        }
        return;
    }
    (void)error_set(e, ERR_NOQUORUM, "no leader: no majority of voters answers; nothing was done");
    hint_unreachable(&st, e);
}
