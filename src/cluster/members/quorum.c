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

static const char *node_fault(const struct cluster_member *m)
{
    if (m->vitals.role == ROLE_QUARANTINED) {
        return "it is quarantined";
    }
    if (m->vitals.mismatch_index != 0) {
        return "its state does not match the log";
    }
    return m->deaf ? "it does not receive this node's messages" : NULL;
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
    /* Versions before 0.7.0 do not report what they have stored. */
    const bool is_untold = m->vitals_ms != UINT64_MAX && m->vitals.members_hash == 0;
    const bool has_stored = m->match >= stored_index || m->vitals.stored >= stored_index;
    return is_untold || has_stored ? NULL : "it has not stored the latest entries";
}

/* With `ignores_disks`, a full or slow disk counts once it has stored the entry. */
static const char *member_fault(const struct cluster_member *m, uint64_t stored_index,
                                bool ignores_disks)
{
    const char *fault = node_fault(m);
    if (fault == NULL && !ignores_disks) {
        fault = disk_fault(m);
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
            if ((t->status.members[i].broken_links & BIT(k)) != 0) {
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
