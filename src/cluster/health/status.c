/* Implements cluster_status(), which describes this node and its view of the members. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cluster/core/clock.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/health/health_room.h"
#include "cluster/health/vitals.h"
#include "cluster/log/propose.h"
#include "cluster/log/quarantine.h"
#include "cluster/members/founding_status.h"

/* Fills in the fields of a member that come from its connection and its status reports. */
static void fill_seen(struct cluster *c, const struct cluster_peer *p, struct cluster_member *m)
{
    uint64_t mine = 0;
    m->heard_ms = p->heard_ms != 0 ? now_ms(c) - p->heard_ms : UINT64_MAX;
    m->rtt_us = p->up ? p->rtt_us : 0;
    m->deaf = p->up && peer_is_deaf(p);
    m->clock_known = p->clock_ms != 0;
    m->clock_ms = m->clock_known ? clock_offset(c, p) : 0;
    if (!p->up) {
        snprintf(m->why, sizeof m->why, "%.*s", (int)sizeof m->why - 1,
                 p->down_code != 0 ? p->down : "no answer yet");
    }
    if (p->vitals_ms != 0) {
        m->vitals = p->vitals;
        m->vitals_ms = now_ms(c) - p->vitals_ms;
        if (digest_known(c, p->vitals.digest_index, &mine)) {
            m->digest_agrees = mine == p->vitals.digest ? 1 : -1;
        }
    }
}

static void fill_member(struct cluster *c, const struct raft_server *s, struct cluster_member *m)
{
    struct cluster_peer *p = peer_get(c, s->address);
    raft_index match = 0;
    memset(m, 0, sizeof *m);
    m->self = s->id == c->raft.id;
    m->address = m->self || p == NULL ? c->o.address : p->address;
    m->node_id = s->id;
    m->voter = s->role == RAFT_VOTER;
    m->leader = strcmp(leader_address(c), s->address) == 0;
    m->reachable = m->self || (p != NULL && p->up && p->link_id == s->id);
    m->vitals_ms = m->heard_ms = UINT64_MAX;
    if (m->self) {
        m->vitals = c->health_room->vitals;
        m->vitals_ms = m->heard_ms = 0;
        m->clock_known = true;
        m->digest_agrees = 1;
    } else if (p != NULL) {
        fill_seen(c, p, m);
    }
    if (cluster_leads(c) && raft_match_index(&c->raft, s->id, &match) == 0) {
        m->match = match;
    }
}

static void fill_members(struct cluster *c, struct cluster_status *out)
{
    struct health_room *room = c->health_room;
    unsigned n = has_cluster(c) ? c->raft.configuration.n : 0;
    mem_free(room->members);
    room->members = n > 0 ? mem_alloc(n * sizeof *room->members) : NULL;
    out->members = room->members;
    for (unsigned i = 0; room->members != NULL && i < n; i++) {
        fill_member(c, &c->raft.configuration.servers[i], &room->members[i]);
        out->members_count++;
    }
}

void cluster_status(struct cluster *c, struct cluster_status *out)
{
    struct health_room *room = c->health_room;
    memset(out, 0, sizeof *out);
    out->address = c->o.address;
    out->leader = leader_address(c);
    out->node_id = c->identity.node_id;
    out->cluster_id = c->identity.cluster_id;
    out->term = has_cluster(c) ? raft_current_term(&c->raft) : 0;
    out->commit = c->commit;
    out->applied = c->applied;
    out->last = log_cache_last(&c->log);
    out->digest = store_digest(c->store);
    out->snapshot_index = c->log.snapshot_index;
    out->role = own_role(c);
    out->ready = cluster_leads(c) && c->ready;
    size_t hint_at = 0;
    buf_clear(&room->waiting);
    if (!has_cluster(c)) {
        hint_at = founding_waiting(c, &room->waiting);
    } else if (is_quarantined(c)) {
        buf_put_str(&room->waiting, quarantine_text(c));
    }
    buf_put_u8(&room->waiting, 0);
    out->waiting = room->waiting.failed ? "" : (const char *)room->waiting.data;
    bool has_hint = hint_at > 0 && !room->waiting.failed;
    out->waiting_cause_len = has_hint ? hint_at - strlen("; ") : strlen(out->waiting);
    out->waiting_hint = has_hint ? out->waiting + hint_at : "";
    out->log_bytes = journal_log_bytes(c->journal);
    out->entries_in_flight = groups_in_flight(c);
    fill_members(c, out);
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

int health_room_open(struct cluster *c)
{
    c->health_room = mem_zalloc(sizeof *c->health_room);
    if (c->health_room == NULL) {
        return ERR_NOMEM;
    }
    c->health_room->started_ms = now_ms(c);
    return 0;
}

void health_room_close(struct cluster *c)
{
    if (c->health_room != NULL) {
        mem_free(c->health_room->members);
        buf_free(&c->health_room->waiting);
        mem_free(c->health_room);
    }
}
