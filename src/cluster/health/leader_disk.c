/* A leader whose disk fails it hands over.
 *
 * Entries commit without the leader's own disk as long as a majority of the others stores them. So
 * a leader whose disk hangs would go on leading, and refuse every write once UNSTORED_BYTES_MAX
 * wait (propose.c). One whose disk is full refuses them at once, though others have room. As a
 * follower such a node only lags.
 *
 *   well -> the oldest append is out for HANG_ELECTIONS timeouts, or no space for FULL_MS
 *        -> the others can go on without this disk -> leadership is handed over, or that is tried
 *           again after TRY_ELECTIONS election timeouts
 *
 * Invariants
 *   1 it hands over only where a majority without it is connected, reports no trouble with its own
 *     disks and has stored all that is committed, and the append that hangs here, too. So nodes
 *     that share a disk, or that are all full, do not pass leadership around: the next leader
 *     judges itself by the same rule
 *   2 a node that says nothing of its disk (an older program) counts as one that is well */
#define LOG_MODULE "cluster"

#include "cluster/health/leader_disk.h"

#include "base/log.h"
#include "cluster/core/life.h"
#include "cluster/core/peers.h"
#include "cluster/core/role.h"
#include "cluster/health/health_room.h"
#include "cluster/log/handover.h"
#include "cluster/raft/raft_append.h"

#define HANG_ELECTIONS 3u
/* Good disks stand still for some hundred milliseconds now and then, however short the timeout. */
#define HANG_MS_MIN    1000
#define TRY_ELECTIONS  10u
/* The others have told of their own disks by then: they look, and tell, once a second. */
#define FULL_MS        3000

static bool disk_hangs(const struct cluster *c)
{
    uint64_t age = appends_age_ms(c);
    return age > HANG_MS_MIN && age > (uint64_t)HANG_ELECTIONS * c->election_ms;
}

uint64_t disk_state(const struct cluster *c)
{
    return (journal_has_space(c->journal) ? 0 : DISK_FULL) | (disk_hangs(c) ? DISK_HANGS : 0);
}

/* Entries that a leader without this disk must have stored. */
static bool peer_stores(const struct cluster *c, const struct cluster_peer *p, uint64_t up_to)
{
    raft_index match = 0;
    return peer_is_live_voter(c, p) && p->vitals.disk == 0 &&
           raft_match_index(&c->raft, p->node_id, &match) == 0 && match >= up_to;
}

static bool others_go_on(const struct cluster *c)
{
    uint64_t up_to = c->commit, next = handover_choose(c);
    unsigned well = 0;
    bool next_well = false;
    if (disk_hangs(c) && appends_oldest(c) > up_to) {
        up_to = appends_oldest(c);
    }
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (peer_stores(c, p, up_to)) {
            well++;
            next_well = next_well || p->node_id == next;
        }
    }
    return next_well && well > voters_count(c) / 2;
}

static bool full_for_long(struct cluster *c)
{
    struct health_room *room = c->health_room;
    if (journal_has_space(c->journal)) {
        room->full_since_ms = 0;
        return false;
    }
    if (room->full_since_ms == 0) {
        room->full_since_ms = now_ms(c);
    }
    return now_ms(c) - room->full_since_ms >= FULL_MS;
}

static bool may_try(const struct cluster *c)
{
    return handover_possible(c) &&
           (c->health_room->disk_tried_ms == 0 ||
            now_ms(c) - c->health_room->disk_tried_ms >= (uint64_t)TRY_ELECTIONS * c->election_ms);
}

void disk_run(struct cluster *c)
{
    if (!cluster_leads(c) || is_handing_over(c)) {
        c->health_room->full_since_ms = 0;
        return;
    }
    bool full = full_for_long(c);
    if ((!full && !disk_hangs(c)) || !may_try(c) || !others_go_on(c)) {
        return;
    }
    c->health_room->disk_tried_ms = now_ms(c);
    if (disk_hangs(c)) {
        log_warn("this node's disk has not finished a write for %llu ms: it hands over leadership",
                 (unsigned long long)appends_age_ms(c));
    } else {
        log_warn("this node's disk is full and others have room: it hands over leadership");
    }
    cluster_transfer(c, "", NULL, NULL);
}
