/* Decides whether a membership can commit. See cluster/quorum.h.
 *
 * It can if a majority of its voters are in action and all reach each other. Links through one
 * member are not enough, because that member wins no election if its log is behind. */
#include "cluster/quorum.h"

#include <stdio.h>
#include <string.h>

#include "cluster/core/core.h"
#include "cluster/core/core_mark.h"
#include "cluster/core/peers.h"

_Static_assert(CLUSTER_MEMBERS_MAX <= 64, "a set of members has one bit for each");
#define BIT(position) (UINT64_C(1) << (position))

/* The voters of the membership in question. Sets have one bit for each of status.members. */
struct voter_sets {
    struct cluster_status status;
    uint64_t voters, able;
    uint64_t outdated; /* The members whose last report is ignored. */
    bool has_newcomer; /* A further voter is no member yet, and is presumed to reach all others. */
    uint64_t cut[CLUSTER_MEMBERS_MAX]; /* The members to or from which each one's link is broken. */
};

static unsigned size_of(uint64_t set) { return (unsigned)__builtin_popcountll(set); }

static bool is_address(const char *address, const struct cluster_member *m)
{
    return address != NULL && strcmp(address, m->address) == 0;
}

static bool replaces_in_place(const struct quorum_question *q)
{
    return q->added != NULL && q->removed != NULL && strcmp(q->added, q->removed) == 0;
}

/* ---- One member ------------------------------------------------------------------------------ */

static const char *state_fault(const struct cluster_member *m)
{
    if (m->vitals.role == ROLE_QUARANTINED) {
        return "it is quarantined";
    }
    return m->vitals.mismatch_index != 0 ? "its state does not match the log" : NULL;
}

static const char *node_fault(const struct cluster_member *m)
{
    const char *fault = state_fault(m);
    /* A missing pong does not show in which direction the link is broken. */
    return fault == NULL && m->deaf ? "it does not respond to this node" : fault;
}

static const char *disk_fault(const struct cluster_member *m)
{
    if ((m->vitals.disk & DISK_FULL) != 0) {
        return "its disk is full";
    }
    return (m->vitals.disk & DISK_HANGS) != 0 ? "its disk is not responding" : NULL;
}

static const char *log_fault(const struct cluster_member *m, uint64_t stored_index)
{
    const bool has_stored = m->match >= stored_index || m->vitals.stored >= stored_index;
    return has_stored ? NULL : "it has not stored the latest entries";
}

/* With `ignores_disks`, a full or slow disk counts once it has stored the entry. */
static const char *member_fault(const struct cluster_member *m, uint64_t stored_index,
                                bool ignores_disks)
{
    const char *fault = node_fault(m);
    if (fault == NULL && !ignores_disks) {
        fault = disk_fault(m);
    }
    if (fault == NULL && m->voter && m->vitals.is_stuck != 0) {
        fault = "it is behind and has stored nothing for a while";
    }
    return fault != NULL ? fault : log_fault(m, stored_index);
}

const char *quorum_member_fault(const struct cluster_member *m, uint64_t stored_index)
{
    return m->reachable ? member_fault(m, stored_index, /*ignores_disks=*/false) : NULL;
}

/* Returns whether the node at `address` is known to run the full program. */
static bool runs_full_program(const struct cluster *c, const char *address)
{
    if (strcmp(address, c->o.address) == 0) {
        return !c->o.is_core_alone;
    }
    const struct cluster_peer *p = peer_find(c, address);
    return p != NULL && p->is_full_program;
}

static const char *voter_fault(const struct cluster *c, const struct quorum_question *q,
                               const struct cluster_member *m, bool ignores_disks)
{
    if (!m->reachable) {
        return "it cannot be reached";
    }
    if (q->added != NULL && core_mark_is_set(c->store) && runs_full_program(c, q->added) &&
        !runs_full_program(c, m->address)) {
        return "it runs usher-core, which stops once a voter runs the full program";
    }
    if (!m->voter && m->vitals_ms == UINT64_MAX) {
        return "it has not reported its status yet";
    }
    return member_fault(m, q->stored_index, ignores_disks);
}

/* ---- A membership ---------------------------------------------------------------------------- */

/* Returns whether `count` of the members in `set` all reach each other. */
static bool has_group(const struct voter_sets *t, uint64_t set, unsigned count)
{
    if (count == 0 || size_of(set) < count) {
        return count == 0;
    }
    const unsigned first = (unsigned)__builtin_ctzll(set);
    const uint64_t rest = set & ~BIT(first), linked = rest & ~t->cut[first];
    if (has_group(t, linked, count - 1)) {
        return true;
    }
    /* A member that lacks at most one link is in some largest group. */
    return size_of(linked) + 1 < size_of(rest) && has_group(t, rest, count);
}

static void find_cuts(struct voter_sets *t)
{
    for (size_t i = 0; i < t->status.members_count; i++) {
        for (size_t k = 0; k < t->status.members_count; k++) {
            if ((t->outdated & BIT(i)) == 0 && (t->status.members[i].broken_links & BIT(k)) != 0) {
                t->cut[i] |= BIT(k);
                t->cut[k] |= BIT(i);
            }
        }
    }
}

/* Describes the first broken link between two voters in action, if there is one. */
static void explain_cut(const struct voter_sets *t, struct quorum_answer *out)
{
    for (size_t i = 0; i < t->status.members_count; i++) {
        const uint64_t others = t->cut[i] & t->able;
        if ((t->able & BIT(i)) != 0 && others != 0) {
            (void)snprintf(out->why, sizeof out->why, "the link between %s and %s is broken",
                           t->status.members[i].address,
                           t->status.members[__builtin_ctzll(others)].address);
            return;
        }
    }
}

static void add_fault(struct quorum_answer *out, const char *address, const char *fault)
{
    const size_t used = strlen(out->why);
    (void)snprintf(out->why + used, sizeof out->why - used, "%s%s: %s", used > 0 ? "; " : "",
                   address, fault);
}

/* Fills in the sets of `t`, out->reachable, and the voters' faults. */
static void count_voters(struct cluster *c, const struct quorum_question *q, bool ignores_disks,
                         struct voter_sets *t, struct quorum_answer *out)
{
    t->has_newcomer = q->added != NULL;
    for (size_t i = 0; i < t->status.members_count; i++) {
        struct cluster_member m = t->status.members[i];
        if (is_address(q->removed, &m) || (!m.voter && !is_address(q->added, &m))) {
            continue;
        }
        if (m.self) {
            cluster_own_vitals(c, &m.vitals);
        }
        t->has_newcomer = t->has_newcomer && !is_address(q->added, &m);
        t->voters |= BIT(i);
        if ((q->stopped & BIT(i)) != 0) {
            continue;
        }
        out->reachable += m.reachable;
        const char *fault = voter_fault(c, q, &m, ignores_disks);
        if (fault == NULL) {
            t->able |= BIT(i);
        } else {
            add_fault(out, m.address, fault);
        }
    }
    out->reachable += t->has_newcomer;
}

static void judge(struct cluster *c, const struct quorum_question *q, bool ignores_disks,
                  struct quorum_answer *out)
{
    struct voter_sets t = { 0 };
    memset(out, 0, sizeof *out);
    cluster_status(c, &t.status);
    find_cuts(&t);
    count_voters(c, q, ignores_disks, &t, out);
    out->voters = size_of(t.voters) + t.has_newcomer;
    out->quorum = out->voters / 2 + 1;
    for (unsigned size = size_of(t.able) + t.has_newcomer; size >= out->quorum; size--) {
        if (has_group(&t, t.able, size - t.has_newcomer)) {
            out->can_commit = true;
            out->failures_left = size - out->quorum;
            out->why[0] = '\0';
            return;
        }
    }
    if (out->why[0] == '\0') {
        explain_cut(&t, out);
    }
}

void quorum_ask(struct cluster *c, const struct quorum_question *q, struct quorum_answer *out)
{
    judge(c, q, /*ignores_disks=*/false, out);
}

/* ---- A successor ----------------------------------------------------------------------------- */

/* After this many intervals without a report, the last one says nothing about a member. */
#define REPORT_VALID_INTERVALS 3u

static bool responds(const struct cluster_member *m) { return m->reachable && !m->deaf; }

/* Returns the members that are cut off from this node. Only the others' reports describe them. */
static uint64_t find_outdated(const struct cluster *c, const struct cluster_status *status)
{
    const uint64_t valid_ms = (uint64_t)REPORT_VALID_INTERVALS * c->report_interval_ms;
    uint64_t outdated = 0;
    for (size_t i = 0; i < status->members_count; i++) {
        const struct cluster_member *m = &status->members[i];
        outdated |= !responds(m) && m->vitals_ms > valid_ms ? BIT(i) : 0;
    }
    return outdated;
}

/* Returns whether a voter would store the entries of a new leader that reaches it. */
static bool would_store(const struct cluster_member *m, uint64_t stored_index)
{
    /* Its disk may hang together with this node's, and its report may not say so yet. */
    const bool is_writing = m->vitals.last >= stored_index && log_fault(m, stored_index) != NULL;
    return state_fault(m) == NULL && disk_fault(m) == NULL && !is_writing;
}

/* Returns whether the member at `position` and others in `set` form a majority of the voters, in
 * which all reach each other. */
static bool is_in_majority(const struct voter_sets *t, size_t position, uint64_t set)
{
    const uint64_t others = set & ~BIT(position) & ~t->cut[position];
    return (set & BIT(position)) != 0 && has_group(t, others, size_of(t->voters) / 2);
}

enum quorum_prospect quorum_prospect_of(struct cluster *c, uint64_t node_id, uint64_t stored_index)
{
    struct voter_sets t = { 0 };
    const struct cluster_member *successor = NULL;
    uint64_t own_list = 0, voting = 0;
    cluster_status(c, &t.status);
    t.outdated = find_outdated(c, &t.status);
    find_cuts(&t);
    for (size_t i = 0; i < t.status.members_count; i++) {
        const struct cluster_member *m = &t.status.members[i];
        successor = m->node_id == node_id ? m : successor;
        own_list = m->self ? m->vitals.members_hash : own_list;
    }
    if (successor == NULL || !responds(successor)) {
        return PROSPECT_LOSES;
    }
    const bool tells_links = successor->vitals.members_hash == own_list;
    for (size_t i = 0; i < t.status.members_count; i++) {
        const struct cluster_member *m = &t.status.members[i];
        t.voters |= m->voter ? BIT(i) : 0;
        if (!m->voter || (!responds(m) && !tells_links)) {
            continue;
        }
        const bool is_outdated = (t.outdated & BIT(i)) != 0;
        if (is_outdated || m->vitals.role != ROLE_QUARANTINED) {
            voting |= BIT(i);
        }
        if (!m->self && (is_outdated || would_store(m, stored_index))) {
            t.able |= BIT(i);
        }
    }
    const size_t position = (size_t)(successor - t.status.members);
    if (log_fault(successor, stored_index) == NULL && is_in_majority(&t, position, t.able)) {
        return PROSPECT_COMMITS;
    }
    return is_in_majority(&t, position, voting) ? PROSPECT_WINS : PROSPECT_LOSES;
}

/* ---- A change -------------------------------------------------------------------------------- */

static bool judge_steps(struct cluster *c, const struct quorum_question *q, bool ignores_disks,
                        struct quorum_answer *out)
{
    if (q->added != NULL && q->removed != NULL) {
        struct quorum_question first = *q;
        if (replaces_in_place(q)) {
            first.added = NULL;
        } else {
            first.removed = NULL;
        }
        judge(c, &first, ignores_disks, out);
        if (!out->can_commit) {
            return false;
        }
    }
    judge(c, q, ignores_disks, out);
    return out->can_commit;
}

bool quorum_permits(struct cluster *c, const struct quorum_question *q, struct quorum_answer *out)
{
    if (judge_steps(c, q, /*ignores_disks=*/false, out)) {
        return true;
    }
    struct quorum_answer other;
    quorum_ask(c, &(struct quorum_question){ 0 }, &other);
    if (other.can_commit) {
        return false;
    }
    if (judge_steps(c, q, /*ignores_disks=*/true, &other)) {
        return true;
    }
    *out = other;
    return false;
}

bool quorum_meet(struct cluster *c, const char *address)
{
    struct cluster_peer *p =
        is_serving(c) && core_mark_is_set(c->store) ? peer_get(c, address) : NULL;
    if (p == NULL) {
        return true;
    }
    p->add_requested_ms = now_ms(c);
    transport_connect(c->transport, p->address);
    return p->up || p->member;
}
