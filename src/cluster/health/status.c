/* Implements cluster_status(), which describes this node and its view of the members. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/health/health.h"
#include "cluster/health/health_state.h"
#include "cluster/log/cluster_log.h"
#include "cluster/members/members.h"

/* Fills `m` with a peer's connection state and latest status report. m->heard_ms and m->vitals_ms
 * are ages, whereas the same fields of `p` are timestamps. */
static void fill_from_peer(struct cluster *c, const struct cluster_peer *p,
                           struct cluster_member *m)
{
    uint64_t own_digest = 0;
    m->heard_ms = p->heard_ms != 0 ? now_ms(c) - p->heard_ms : UINT64_MAX;
    m->rtt_us = p->up ? p->rtt_us : 0;
    m->deaf = p->up && peer_misses_pings(p);
    m->flaps = p->flaps;
    m->clock_known = p->clock_ms != 0;
    m->clock_ms = m->clock_known ? clock_offset(c, p) : 0;
    if (!p->up) {
        snprintf(m->why, sizeof m->why, "%.*s", (int)sizeof m->why - 1,
                 p->down_code != 0 ? p->down : "no answer yet");
    } else if (!m->reachable) {
        snprintf(m->why, sizeof m->why, "the node at this address has the data of another node ID");
    }
    if (p->vitals_ms != 0) {
        m->vitals = p->vitals;
        m->vitals_ms = now_ms(c) - p->vitals_ms;
        history_compare(c, m);
        if (digest_known(c, p->vitals.digest_index, &own_digest)) {
            /* 1 means that the two state checksums are equal, and -1 that they differ. */
            m->digest_agrees = own_digest == p->vitals.digest ? 1 : -1;
        }
    }
}

static void fill_member(struct cluster *c, const struct raft_server *s, struct cluster_member *m)
{
    struct cluster_peer *p = peer_get(c, s->address);
    raft_index match = 0;
    memset(m, 0, sizeof *m);
    m->self = s->id == c->raft.id;
    /* `p` is NULL for this node itself, or if the peer could not be created. In both cases, this
     * node's own address is reported. */
    m->address = m->self || p == NULL ? c->o.address : p->address;
    m->node_id = s->id;
    m->voter = s->role == RAFT_VOTER;
    m->leader = strcmp(leader_address(c), s->address) == 0;
    /* A different node may now run at the member's address, so also compare the ID of the connected
     * node (link_id). */
    m->reachable = m->self || (p != NULL && p->up && p->link_id == s->id);
    m->vitals_ms = m->heard_ms = UINT64_MAX; /* These are ages, and UINT64_MAX means never. */
    if (m->self) {
        m->vitals = c->health_state->vitals;
        m->vitals.broken_links = links_broken(c); /* The last report may be a tick old. */
        m->vitals.members_hash = links_members_hash(c);
        m->vitals_ms = m->heard_ms = 0;
        m->clock_known = true;
        m->digest_agrees = 1;
    } else if (p != NULL) {
        fill_from_peer(c, p, m);
    }
    if (m->vitals.mismatch_index != 0) { /* This node may no longer know its own digest there. */
        m->digest_agrees = -1;
    }
    m->broken_links = m->vitals.members_hash == links_members_hash(c) ? m->vitals.broken_links : 0;
    if (cluster_is_leader(c) && raft_match_index(&c->raft, s->id, &match) == 0) {
        m->match = match;
    }
}

/* Lists all members in `out`. The array belongs to the cluster and is valid until the next call. */
static void fill_members(struct cluster *c, struct cluster_status *out)
{
    struct health_state *state = c->health_state;
    unsigned n = has_cluster(c) ? c->raft.configuration.n : 0;
    mem_free(state->members);
    state->members = n > 0 ? mem_alloc(n * sizeof *state->members) : NULL;
    out->members = state->members;
    for (unsigned i = 0; state->members != NULL && i < n; i++) {
        fill_member(c, &c->raft.configuration.servers[i], &state->members[i]);
        out->members_count++;
    }
}

void cluster_status(struct cluster *c, struct cluster_status *out)
{
    struct health_state *state = c->health_state;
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
    out->ready = cluster_is_leader(c) && c->ready;
    /* Build the text that explains why this node cannot serve requests. The text is empty unless
     * the node has no cluster yet, is quarantined or has a mismatch. */
    size_t hint_at = 0;
    buf_clear(&state->waiting);
    if (!has_cluster(c)) {
        hint_at = bootstrap_describe_wait(c, &state->waiting);
    } else if (is_quarantined(c) || c->mismatch_index != 0) {
        buf_put_str(&state->waiting, quarantine_text(c));
    }
    buf_put_u8(&state->waiting, 0);
    out->waiting = state->waiting.failed ? "" : (const char *)state->waiting.data;
    /* The text has the form "CAUSE" or "CAUSE; HINT", where the hint starts at offset hint_at. */
    bool has_hint = hint_at > 0 && !state->waiting.failed;
    out->waiting_cause_len = has_hint ? hint_at - strlen("; ") : strlen(out->waiting);
    out->waiting_hint = has_hint ? out->waiting + hint_at : "";
    out->log_bytes = journal_log_bytes(c->journal);
    out->entries_in_flight = batches_in_flight(c);
    fill_members(c, out);
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

int health_state_open(struct cluster *c)
{
    c->health_state = mem_zalloc(sizeof *c->health_state);
    if (c->health_state == NULL) {
        return ERR_NOMEM;
    }
    c->health_state->started_ms = now_ms(c);
    return 0;
}

void health_state_close(struct cluster *c)
{
    if (c->health_state != NULL) {
        mem_free(c->health_state->members);
        buf_free(&c->health_state->waiting);
        mem_free(c->health_state);
    }
}
