/* Performs the logged membership change on the leader, one step at a time.
 *
 * - add: The node is added as a learner, catches up and is promoted to voter.
 * - remove: The node is removed. A leader that is the target first transfers leadership, and its
 *   successor continues.
 * - replace: The new node is added, and then the old one is removed. If both have the same address,
 *   the old identity is removed first, because its disk is gone.
 *
 * The next step is derived only from the record and the committed configuration. A new leader can
 * therefore continue a change, and repeating a step is harmless. After a timeout or a cancellation,
 * a new node that is not yet a voter is removed again, but a completed removal is not undone.
 * Learners that belong to no change are removed too.
 *
 * A learner catches up in rounds. A round ends when the learner has all entries that existed at its
 * start. The learner is promoted if it has the whole log, or after a round that took less than an
 * election timeout. libraft's own rounds are not used, because they give up after 5 seconds
 * (workaround 5 in docs/internals/raft.md).
 *
 * Invariants:
 * MR1: No configuration is submitted before the record that requests it is committed and applied.
 * MR2: Nothing is submitted while a configuration is uncommitted or leadership is being
 *      transferred. */
#define LOG_MODULE "member"

#include "cluster/members/member_operation.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/log/handover.h"
#include "cluster/log/propose.h"
#include "cluster/members/founding.h"
#include "cluster/members/member_configuration.h"
#include "cluster/members/members_room.h"
#include "cluster/snapshot/snapshot_send.h"

uint64_t member_time(const struct cluster *c)
{
    uint64_t wall = c->env->ops->wall_ms(c->env), newest = store_time_ms(c->store);
    return newest > wall ? newest : wall;
}

/* Returns true if the membership change has passed its deadline. Cluster time stops advancing if
 * the wall clocks are set back, so the remaining time is also measured with the monotonic clock,
 * from when this node first saw the record. */
static bool member_is_late(struct cluster *c, const struct member_op *op)
{
    struct members_room *room = c->members_room;
    uint64_t time = member_time(c), now = now_ms(c);
    if (room->timed_id != op->id || room->timed_deadline_ms != op->deadline_ms) {
        room->timed_id = op->id;
        room->timed_deadline_ms = op->deadline_ms;
        room->late_ms = now + (op->deadline_ms > time ? op->deadline_ms - time : 0);
    }
    return time > op->deadline_ms || now > room->late_ms;
}

static bool match_of(const struct cluster *c, uint64_t node_id, uint64_t *match)
{
    raft_index at = 0;
    int rv = raft_match_index(&c->raft, node_id, &at);
    *match = at;
    return rv == 0;
}

/* ---- Recording results ----------------------------------------------------------------------- */

static void save_record(struct cluster *c, const struct member_op *op)
{
    if (member_save(c, op) != 0) {
        c->members_room->due = true; /* The pipeline is full. Try again when it has a free slot. */
    }
}

static void end_operation(struct cluster *c, struct member_op *op, const struct member_result *how)
{
    memmove(op->results + 1, op->results, (MEMBER_RESULTS_KEPT - 1) * sizeof op->results[0]);
    op->results[0] = *how;
    op->results[0].id = op->id;
    op->step = MEMBER_IDLE;
    op->kind = CHANGE_NONE;
    op->id = op->deadline_ms = op->node_id = op->old_id = 0;
    op->address[0] = op->old[0] = '\0';
    memset(&op->now, 0, sizeof op->now);
    save_record(c, op);
}

static void end_well(struct cluster *c, struct member_op *op)
{
    struct member_result how = { .failed = MEMBER_DONE };
    end_operation(c, op, &how);
}

/* Fills `how` with an enum member_failure value and a formatted message. */
static void set_result(struct member_result *how, uint8_t failed, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
static void set_result(struct member_result *how, uint8_t failed, const char *fmt, ...)
{
    va_list args;
    memset(how, 0, sizeof *how);
    how->failed = failed;
    va_start(args, fmt);
    (void)vsnprintf(how->text, sizeof how->text, fmt, args);
    va_end(args);
}

/* Fills `how` with the result for a new node that did not become a voter before the deadline. */
static void fail_to_join(const struct cluster *c, const struct member_op *op,
                         struct member_result *how)
{
    if (op->kind == CHANGE_REPLACE && member_by_id(c, op->old_id) == NULL) {
        set_result(how, MEMBER_HALF,
                   "the old identity was removed, but the new node did not catch up in time; %u "
                   "voters are left: run add-node %.80s",
                   voters_count(c), op->address);
    } else {
        set_result(how, MEMBER_LATE,
                   "%s did not catch up in time and was dropped again; the voters are as they were",
                   op->address);
    }
}

/* Fills `how` with the result for a node that could not be removed before the deadline. */
static void fail_to_leave(const struct cluster *c, const struct member_op *op,
                          struct member_result *how)
{
    const struct raft_server *s = op->kind == CHANGE_REPLACE ? member_by_id(c, op->node_id) : NULL;
    if (s != NULL && s->role == RAFT_VOTER) {
        set_result(how, MEMBER_HALF,
                   "the new node is a voter, but %s could not be removed in time: run remove-node",
                   op->old);
    } else {
        set_result(how, MEMBER_LATE, "%s could not be removed in time; the voters are as they were",
                   op->old);
    }
}

/* ---- Steps --------------------------------------------------------------------------------- */

static bool caught_up(struct cluster *c, const struct member_op *op)
{
    struct members_room *room = c->members_room;
    uint64_t match = 0, last = log_cache_last(&c->log), now = now_ms(c);
    if (!match_of(c, op->node_id, &match)) {
        return false;
    }
    if (room->round_of != op->id) {
        room->round_of = op->id;
        room->round_goal = last;
        room->round_began_ms = now;
    }
    if (match < room->round_goal) {
        return false;
    }
    bool quick = now - room->round_began_ms < c->election_ms;
    room->round_goal = last;
    room->round_began_ms = now;
    return quick || match == last;
}

/* Performs the next step of adding the new node. Returns true once it is a voter. */
static bool step_add(struct cluster *c, struct member_op *op)
{
    const struct raft_server *s = member_by_id(c, op->node_id);
    if (s != NULL && s->role == RAFT_VOTER) {
        return true;
    }
    if (member_is_late(c, op)) {
        op->step = MEMBER_UNDOING;
        fail_to_join(c, op, &op->now);
        save_record(c, op);
    } else if (s == NULL) {
        c->members_room->round_of = 0;
        if (member_by_address(c, op->address) == NULL) {
            (void)conf_submit(c, op->node_id, op->address, RAFT_STANDBY);
            struct cluster_peer *p = peer_find(c, op->address);
            if (p != NULL) {
                /* The hello tells the node that it is now a member, which makes it join. */
                founding_greet(c, p, false);
            }
        }
    } else if (caught_up(c, op)) {
        (void)conf_submit(c, op->node_id, op->address, RAFT_VOTER);
    }
    return false;
}

/* Performs the next step of removing the old node. Returns true once it is no longer a member. */
static bool step_remove(struct cluster *c, struct member_op *op)
{
    const struct raft_server *s = member_by_id(c, op->old_id);
    if (s == NULL) {
        return true;
    }
    struct member_result how;
    if (member_is_late(c, op)) {
        fail_to_leave(c, op, &how);
        end_operation(c, op, &how);
    } else if (s->role == RAFT_VOTER && voters_count(c) == 1) {
        set_result(&how, MEMBER_LATE,
                   "%s is the last voter and can never be removed; nothing was changed", op->old);
        end_operation(c, op, &how);
    } else if (s->id == c->raft.id) {
        if (handover_possible(c)) {
            cluster_transfer(c, "", NULL, NULL);
        }
    } else {
        (void)conf_submit(c, s->id, s->address, -1);
    }
    return false;
}

static void step_undo(struct cluster *c, struct member_op *op)
{
    const struct raft_server *s = op->node_id != 0 ? member_by_id(c, op->node_id) : NULL;
    if (s != NULL && s->role != RAFT_VOTER) {
        (void)conf_submit(c, s->id, s->address, -1);
    } else {
        struct member_result how = op->now;
        end_operation(c, op, &how);
    }
}

static void step_replace(struct cluster *c, struct member_op *op)
{
    bool first = strcmp(op->address, op->old) == 0 && member_by_id(c, op->old_id) != NULL;
    if (first) {
        (void)step_remove(c, op);
    } else if (step_add(c, op) && step_remove(c, op)) {
        end_well(c, op);
    }
}

/* Removes a learner while no change is running. One can be left over if its change has ended or its
 * record was lost with a leader. */
static void drop_learners(struct cluster *c)
{
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        const struct raft_server *s = &c->raft.configuration.servers[i];
        if (s->role != RAFT_VOTER) {
            log_info("%s is a learner that no operation is about: dropped", s->address);
            (void)conf_submit(c, s->id, s->address, -1);
            return;
        }
    }
}

void cluster_drain(struct cluster *c, bool on)
{
    c->members_room->draining = on;
    c->members_room->due = true;
    cluster_kick(c);
}

bool cluster_draining(const struct cluster *c) { return c->members_room->draining; }

/* Transfers leadership if this leader is draining and another voter can take over. Returns true in
 * that case. */
static bool hand_over_drained(struct cluster *c)
{
    uint64_t next = c->members_room->draining ? handover_choose(c) : 0;
    if (next == 0) {
        return false;
    }
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (p->node_id == next && p->vitals.draining != 0) {
            return false; /* The best successor is draining too, so keep leading. */
        }
    }
    if (handover_possible(c)) {
        cluster_transfer(c, "", NULL, NULL);
    }
    return true;
}

void member_look(struct cluster *c) { c->members_room->due = true; }

void member_run(struct cluster *c)
{
    struct members_room *room = c->members_room;
    struct member_op op;
    if (!room->due || !cluster_leads(c) || !c->ready || batch_is_open(c) || room->hands_off ||
        is_handing_over(c)) {
        return;
    }
    if (c->applied < room->record_index || c->raft.configuration_uncommitted_index != 0 ||
        raft_transferee(&c->raft) != 0) {
        return; /* Wait for the previous step to commit (invariants MR1 and MR2). */
    }
    room->due = false;
    if (hand_over_drained(c)) {
        return;
    }
    member_load(c, &op);
    if (op.step == MEMBER_IDLE) {
        drop_learners(c);
    } else if (op.step == MEMBER_UNDOING) {
        step_undo(c, &op);
    } else if (op.kind == CHANGE_ADD) {
        if (step_add(c, &op)) {
            end_well(c, &op);
        }
    } else if (op.kind == CHANGE_REMOVE) {
        if (step_remove(c, &op)) {
            end_well(c, &op);
        }
    } else {
        step_replace(c, &op);
    }
}

/* ---- Reporting progress ---------------------------------------------------------------------- */

void member_progress(struct cluster *c, const struct member_op *op, struct cluster_change_state *st)
{
    const struct raft_server *new = op->node_id != 0 ? member_by_id(c, op->node_id) : NULL;
    const struct cluster_peer *p = op->node_id != 0 ? peer_find(c, op->address) : NULL;
    st->last = log_cache_last(&c->log);
    if (new != NULL) {
        (void)match_of(c, op->node_id, &st->match);
    }
    if (p != NULL && p->send != NULL) {
        snapshot_send_progress(p, &st->sent, &st->total);
    }
    if (c->applied < c->members_room->record_index) {
        st->stage = STAGE_LOGGING;
    } else if (op->step == MEMBER_UNDOING) {
        st->stage = STAGE_UNDOING;
    } else if (op->kind == CHANGE_REMOVE || (new != NULL &&new->role == RAFT_VOTER) ||
               (op->kind == CHANGE_REPLACE && strcmp(op->address, op->old) == 0 &&
                member_by_id(c, op->old_id) != NULL)) {
        st->stage = op->old_id == c->raft.id ? STAGE_HANDING : STAGE_REMOVING;
    } else {
        st->stage = STAGE_LEARNING;
        if (p != NULL && !p->up) {
            (void)snprintf(st->text, sizeof st->text, "%s cannot be reached now", op->address);
        }
    }
    if (op->kind == CHANGE_ADD && new != NULL &&new->role == RAFT_VOTER) {
        st->stage = STAGE_PROMOTING;
    }
}

const char *change_stage_name(int stage)
{
    static const char *const names[] = { "asking",    "reaching", "waiting",  "logging", "learning",
                                         "promoting", "handing",  "removing", "undoing", "done" };
    return stage >= 0 && stage <= STAGE_DONE ? names[stage] : "unknown";
}
