/* Notices that two members have committed different entries at one index. Raft rules that out only
 * while no majority forgets its log. Nodes that were put back from a copy can even use a term
 * again, so entries are compared by their times. A damaged state has no effect on the result.
 *
 * The difference shows that this node was put back only if several voters have committed the
 * member's entries. The only voter of an old image commits whatever it likes. */
#include "cluster/health/health.h"

#include "cluster/core/client_changes.h"
#include "cluster/health/health_state.h"
#include "cluster/log/cluster_log.h"
#include "cluster/log/led_alone.h"

/* Reads only the entries that the last search has not, because the log may have no such change. */
static void find_client_change(struct cluster *c, uint64_t last)
{
    struct health_state *state = c->health_state;
    if (last < state->searched_index) {
        state->searched_index = state->change_index = state->change_time_ms = 0;
    }
    for (uint64_t index = last; index > state->searched_index; index--) {
        const struct log_entry *e = log_cache_get(&c->log, index);
        if (e == NULL) { /* The snapshot may have one. */
            state->change_index = state->change_time_ms = 0;
            break;
        }
        if (e->type == RAFT_COMMAND && has_client_change(span_make(e->data, e->len))) {
            state->change_index = index;
            state->change_time_ms = write_time_ms(c, index);
            break;
        }
    }
    state->searched_index = last;
}

void history_report(struct cluster *c, struct cluster_vitals *v)
{
    /* After a restart, a node applies nothing until a leader confirms its log. From then on only
     * applied entries count, because the leader's own may follow those that differ. */
    const uint64_t noted = journal_noted_commit(c->journal);
    const bool is_confirmed = c->commit >= noted;
    const uint64_t last = is_confirmed ? c->applied : noted;
    v->commit = is_confirmed ? c->commit : noted;
    v->write_index = last_write(c, last);
    v->write_time_ms = write_time_ms(c, v->write_index);
    v->wrote_alone = c->has_led_alone || was_written_alone(c, v->write_index);
    find_client_change(c, last);
    v->change_index = c->health_state->change_index;
    v->change_time_ms = c->health_state->change_time_ms;
}

static bool has_applied(const struct cluster *c, uint64_t index)
{
    return index <= c->applied && log_cache_get(&c->log, index) != NULL;
}

void history_compare(const struct cluster *c, struct cluster_member *m)
{
    const struct cluster_vitals *v = &m->vitals;
    const bool may_lack_change =
        !has_applied(c, v->change_index) || write_time_ms(c, v->change_index) != v->change_time_ms;
    if (may_lack_change && v->wrote_alone == 0) {
        m->shared_commit = v->commit;
        m->other_history =
            has_applied(c, v->write_index) && write_time_ms(c, v->write_index) != v->write_time_ms;
    }
}
