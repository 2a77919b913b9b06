/* Keeps older snapshots, and the log entries after them, so that recent requests can still be
 * replayed after a new snapshot has been written. Requests stay available for the period
 * replay_window_ms, which is called the replay window.
 *
 * Two older snapshots are enough, however often snapshots are taken. Replays start from the older
 * of the two, which was taken before the window began. Once the newer one also precedes the window,
 * it replaces the older one. Index 0 stands for the empty state of a new cluster, which needs no
 * file. */
#include <raft.h>
#include <stdlib.h>

#include "cluster/snapshot/cluster_snapshot.h"
#include "cluster/snapshot/snapshot_state.h"
#include "store/effects/effect.h"

#define DEFAULT_BYTES (32ull * 1024 * 1024)

/* Returns how many bytes of log entries from before the newest snapshot may be kept so that past
 * requests can be replayed. */
uint64_t cluster_replay_bytes(const struct cluster *c)
{
    if (c->o.replay_bytes != 0) {
        return c->o.replay_bytes;
    }
    /* If the operator has set snapshot_bytes, keep only as many bytes of old log entries as log
     * compaction would leave in place anyway. */
    return c->o.snapshot_bytes != 0 ? c->o.snapshot_bytes / 8 : DEFAULT_BYTES;
}

/* Returns true if the in-memory log has the entries that directly follow the snapshot `id`, so that
 * they can be replayed from it. */
static bool log_follows(const struct cluster *c, struct snapshot_id id)
{
    const struct log_entry *e = log_cache_get(&c->log, id.index);
    /* The log must contain the snapshot's last entry, or start right after it. */
    return e != NULL ? e->term == id.term : id.index + 1 == c->log.first;
}

/* Returns the lowest log index for which the entries after that index, up to `last`, take at most
 * cluster_replay_bytes(). That is the size limit of the old entries that are kept for replaying
 * past requests. */
static uint64_t lowest_index_that_fits(const struct cluster *c, uint64_t last)
{
    uint64_t bytes = 0, bytes_max = cluster_replay_bytes(c);
    /* Move `last` backward until the size limit or the start of the log is reached. */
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
    /* Search backward for the newest entry that has a timestamp. Earlier entries are not newer. */
    for (const struct log_entry *e; (e = log_cache_get(&c->log, index)) != NULL; index--) {
        struct reader r;
        struct entry_head head;
        struct error ignored;
        if (e->type == RAFT_COMMAND && entry_open(&r, e->data, e->len, &head, &ignored) == 0) {
            return head.time_ms + c->o.replay_window_ms < c->env->ops->wall_ms(c->env);
        }
    }
    return true;
}

/* Orders snapshots by ascending log index, for qsort(). */
static int compare_indexes(const void *a, const void *b)
{
    const struct snapshot_id *x = a, *y = b;
    return x->index < y->index ? -1 : x->index > y->index;
}

/* Chooses which older snapshots to keep so that past requests can be replayed, and protects their
 * files from deletion. The candidates are the `count` snapshots in `ids`, which this function may
 * sort. `newest` is the index of the newest snapshot, which is kept anyway. No older snapshot is
 * kept if the disk is nearly full. */
static void choose_snapshots(struct cluster *c, struct snapshot_id *ids, size_t count,
                             uint64_t newest)
{
    struct snapshot_state *state = c->snapshot_state;
    state->older_count = 0;
    if (c->o.replay_window_ms != 0 && journal_has_space(c->journal) &&
        !precedes_window(c, newest)) {
        uint64_t lowest = lowest_index_that_fits(c, newest);
        qsort(ids, count, sizeof *ids, compare_indexes);
        for (size_t i = 0; i < count && ids[i].index < newest; i++) {
            /* Skip a snapshot that needs too much log, must be purged, is no longer followed by log
             * entries, or is a duplicate. */
            if (ids[i].index < lowest || ids[i].index < state->purge.boundary ||
                !log_follows(c, ids[i]) || (i > 0 && ids[i].index == ids[i - 1].index)) {
                continue;
            }
            if (precedes_window(c, ids[i].index)) {
                /* This snapshot is old enough for all requests that must stay replayable, so older
                 * snapshots are not needed. */
                state->older_count = 0;
            }
            if (state->older_count < JOURNAL_OLDER_SNAPSHOTS) {
                state->older[state->older_count++] = ids[i];
            }
        }
    }
    journal_keep_snapshots(c->journal, state->older, state->older_count);
}

/* Chooses, at startup, which of the snapshots on disk to keep for replaying past requests. The
 * empty state before entry 1 is a candidate too, with index 0. */
void replay_window_open(struct cluster *c, const struct journal_recovery *rec)
{
    struct snapshot_id ids[JOURNAL_SNAPSHOTS_LISTED + 1] = { { 0, 0 } };
    for (size_t i = 0; i < rec->snapshots_count; i++) {
        ids[i + 1] = rec->snapshots[i];
    }
    choose_snapshots(c, ids, rec->snapshots_count + 1, c->log.snapshot_index);
    c->snapshot_state->began_ms = now_ms(c);
}

/* Chooses which of the existing snapshots to keep for replaying past requests, when a new snapshot
 * of entry `index` begins. */
void replay_window_advance(struct cluster *c, uint64_t index)
{
    struct snapshot_state *state = c->snapshot_state;
    /* The candidates are the newest snapshot in ids[0], followed by the older ones. */
    struct snapshot_id ids[JOURNAL_OLDER_SNAPSHOTS + 1] = { { c->log.snapshot_index,
                                                              c->log.snapshot_term } };
    for (size_t i = 0; i < state->older_count; i++) {
        ids[i + 1] = state->older[i];
    }
    size_t unusable = snapshot_is_damaged(c) ? 1 : 0; /* Skips ids[0] if it is damaged. */
    choose_snapshots(c, ids + unusable, state->older_count + 1 - unusable, index);
    state->began_ms = now_ms(c);
}

/* Returns true if a snapshot is due because replay_window_ms has passed since the last one
 * began. */
bool replay_window_wants_snapshot(const struct cluster *c)
{
    return c->o.replay_window_ms != 0 &&
           now_ms(c) - c->snapshot_state->began_ms >= c->o.replay_window_ms;
}

/* Returns the snapshot from which to replay past requests: the newest usable one at or before
 * `index`, or else the oldest usable one. */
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
