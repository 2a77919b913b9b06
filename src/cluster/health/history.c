/* Notices that two members have committed different entries at one index. Raft rules that out only
 * while no majority forgets its log. Nodes that were put back from a copy can even use a term
 * again, so entries are compared by their times. A damaged state has no effect on the result. */
#include "cluster/health/health.h"

#include "store/effects/effect.h"

/* Returns the time of an entry with transactions, or 0 for any other. */
static uint64_t time_of(const struct log_entry *e)
{
    struct reader r;
    struct entry_head head;
    if (e->type != RAFT_COMMAND || entry_open(&r, e->data, e->len, &head, NULL) != 0) {
        return 0;
    }
    return head.time_ms;
}

void history_report(const struct cluster *c, struct cluster_vitals *v)
{
    const struct log_entry *e;
    /* After a restart, a node applies nothing until a leader confirms its log. From then on only
     * applied entries count, because the leader's own may follow those that differ. */
    const uint64_t noted = journal_noted_commit(c->journal);
    const bool is_confirmed = c->commit >= noted;
    v->commit = is_confirmed ? c->commit : noted;
    for (uint64_t index = is_confirmed ? c->applied : noted;
         (e = log_cache_get(&c->log, index)) != NULL; index--) {
        if (e->type == RAFT_COMMAND) {
            v->write_index = index;
            v->write_time_ms = time_of(e);
            return;
        }
    }
}

bool history_differs(const struct cluster *c, const struct cluster_vitals *v)
{
    const struct log_entry *own = log_cache_get(&c->log, v->write_index);
    return own != NULL && v->write_index <= c->applied && time_of(own) != v->write_time_ms;
}
