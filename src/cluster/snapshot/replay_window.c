/* Keeps older snapshots, and the log entries after them, so that recent requests can still be
 * replayed after a new snapshot has been written. A request stays available for replay_window_ms.
 * That most recent period of time is called the replay window.
 *
 * Besides the newest snapshot, at most two are kept, however often snapshots are taken. The first
 * was taken before the window began, and replays start from it. The second is its successor: once
 * the second is also older than the window, the first is dropped. A snapshot with index 0 stands
 * for the empty state of a new cluster, and has no file. */
#include <raft.h>
#include <stdlib.h>

#include "cluster/snapshot/cluster_snapshot.h"
#include "cluster/snapshot/snapshot_state.h"
#include "store/effects/effect.h"

#define DEFAULT_BYTES (32ull * 1024 * 1024)

uint64_t cluster_replay_bytes(const struct cluster *c)
{
    if (c->o.settings.replay_bytes != 0) {
        return c->o.settings.replay_bytes;
    }
    /* If the operator has set snapshot_bytes, use an eighth of that value. Log compaction keeps
     * that many bytes of old entries anyway. */
    return c->o.settings.snapshot_bytes != 0 ? c->o.settings.snapshot_bytes / 8 : DEFAULT_BYTES;
}

/* Returns true if the in-memory log continues from the snapshot `id` without a gap, so that a
 * replay can start from that snapshot. */
static bool log_follows(const struct cluster *c, struct snapshot_id id)
{
    const struct log_entry *e = log_cache_get(&c->log, id.index);
    /* The log must contain the snapshot's last entry, or start right after it. */
    return e != NULL ? e->term == id.term : id.index + 1 == c->log.first;
}

/* Returns the lowest log index from which a replay may start, given the size limit on old log
 * entries. The entries after the returned index, up to and including `last`, take at most
 * cluster_replay_bytes() bytes. */
static uint64_t lowest_index_that_fits(const struct cluster *c, uint64_t last)
{
    uint64_t bytes = 0, bytes_max = cluster_replay_bytes(c);
    for (const struct log_entry *e; (e = log_cache_get(&c->log, last)) != NULL; last--) {
        bytes += e->len;
        if (bytes > bytes_max) {
            break;
        }
    }
    return last;
}

/* Returns true if every request up to log entry `index` is older than replay_window_ms, and so no
 * longer needs to be available for replay. */
static bool precedes_window(const struct cluster *c, uint64_t index)
{
    /* Search backward from `index` for an entry that has a timestamp. Timestamps never decrease
     * along the log, so the first one found is the time of the newest request. */
    for (const struct log_entry *e; (e = log_cache_get(&c->log, index)) != NULL; index--) {
        struct reader r;
        struct entry_head head;
        struct error ignored;
        if (e->type == RAFT_COMMAND && entry_open(&r, e->data, e->len, &head, &ignored) == 0) {
            return head.time_ms + c->o.settings.replay_window_ms < c->env->ops->wall_ms(c->env);
        }
    }
    return true; /* The search found no entry with a timestamp in the in-memory log. */
}

static int compare_indexes(const void *a, const void *b)
{
    const struct snapshot_id *x = a, *y = b;
    return x->index < y->index ? -1 : x->index > y->index;
}

/* Chooses which older snapshots to keep as starting points for replaying past requests, and
 * protects their files from deletion. `ids` holds the `count` candidates, and may be sorted in
 * place. `newest` is the log index of the newest snapshot, which is always kept.
 *
 * No older snapshot is kept if replay_window_ms is 0, if the disk is nearly full, or if all
 * requests up to `newest` are older than replay_window_ms. */
static void choose_snapshots(struct cluster *c, struct snapshot_id *ids, size_t count,
                             uint64_t newest)
{
    struct snapshot_state *state = c->snapshot_state;
    state->older_count = 0;
    if (c->o.settings.replay_window_ms != 0 && journal_has_space(c->journal) &&
        !precedes_window(c, newest)) {
        uint64_t lowest = lowest_index_that_fits(c, newest);
        qsort(ids, count, sizeof *ids, compare_indexes);
        for (size_t i = 0; i < count && ids[i].index < newest; i++) {
            /* Skip a snapshot in any of these cases:
             * - The log entries that follow it exceed the size limit for replays.
             * - The `purge` command must delete it.
             * - The log entries that directly follow it are gone.
             * - It is listed twice. */
            if (ids[i].index < lowest || ids[i].index < state->purge.boundary ||
                !log_follows(c, ids[i]) || (i > 0 && ids[i].index == ids[i - 1].index)) {
                continue;
            }
            if (precedes_window(c, ids[i].index)) {
                /* This snapshot is old enough for every replay, so no older snapshot is needed.
                 * Empty the list of snapshots to keep. */
                state->older_count = 0;
            }
            if (state->older_count < JOURNAL_OLDER_SNAPSHOTS) {
                state->older[state->older_count++] = ids[i];
            }
        }
    }
    journal_keep_snapshots(c->journal, state->older, state->older_count);
}

/* A replay can also start from the empty state of a new cluster, so ids[0] represents that state as
 * a snapshot with index 0. */
void replay_window_open(struct cluster *c, const struct journal_recovery *rec)
{
    struct snapshot_id ids[JOURNAL_SNAPSHOTS_LISTED + 1] = { { 0, 0 } };
    for (size_t i = 0; i < rec->snapshots_count; i++) {
        ids[i + 1] = rec->snapshots[i];
    }
    choose_snapshots(c, ids, rec->snapshots_count + 1, c->log.snapshot_index);
    c->snapshot_state->began_ms = now_ms(c);
}

void replay_window_advance(struct cluster *c, uint64_t index)
{
    struct snapshot_state *state = c->snapshot_state;
    struct snapshot_id ids[JOURNAL_OLDER_SNAPSHOTS + 1] = { { c->log.snapshot_index,
                                                              c->log.snapshot_term } };
    for (size_t i = 0; i < state->older_count; i++) {
        ids[i + 1] = state->older[i];
    }
    size_t skipped = snapshot_is_damaged(c) ? 1 : 0;
    choose_snapshots(c, ids + skipped, state->older_count + 1 - skipped, index);
    state->began_ms = now_ms(c);
}

bool replay_window_wants_snapshot(const struct cluster *c)
{
    return c->o.settings.replay_window_ms != 0 &&
           now_ms(c) - c->snapshot_state->began_ms >= c->o.settings.replay_window_ms;
}

struct snapshot_id replay_window_find(const struct cluster *c, uint64_t index)
{
    const struct snapshot_state *state = c->snapshot_state;
    struct snapshot_id found = { c->log.snapshot_index, c->log.snapshot_term };
    for (size_t i = state->older_count; i > 0 && found.index > index; i--) {
        if (log_follows(c, state->older[i - 1])) {
            found = state->older[i - 1];
        }
    }
    return found;
}
