/* Defines one pass of the cluster's work loop, which core/wake.c runs, and the periodic tick that
 * checks deadlines.
 *
 * The work loop also reports role changes, undone batches and fatal errors to the cluster's
 * owner. */
#define LOG_MODULE "cluster"

#include "cluster/loop/pump.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/core/clock.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/health/leader_disk.h"
#include "cluster/health/vitals.h"
#include "cluster/log/apply.h"
#include "cluster/log/feature_raise.h"
#include "cluster/log/handover.h"
#include "cluster/log/propose.h"
#include "cluster/log/quarantine.h"
#include "cluster/loop/loop_room.h"
#include "cluster/members/founding.h"
#include "cluster/members/member_operation.h"
#include "cluster/members/member_removed.h"
#include "cluster/members/member_request.h"
#include "cluster/reads/linearizable_reads.h"
#include "cluster/snapshot/snapshot_receive.h"
#include "cluster/snapshot/snapshot_send.h"
#include "cluster/snapshot/snapshot_take.h"

static void tell_role(struct cluster *c)
{
    struct loop_room *room = c->loop_room;
    const char *leader = leader_address(c);
    int role = own_role(c);
    uint64_t term = has_cluster(c) ? c->raft.current_term : 0;
    if (role == room->role_told && term == room->term_told &&
        strcmp(leader, room->leader_told) == 0) {
        return;
    }
    room->role_told = role;
    room->term_told = term;
    snprintf(room->leader_told, sizeof room->leader_told, "%s", leader);
    if (c->o.on.role != NULL) {
        c->o.on.role(c->o.arg, role, room->leader_told, term);
    }
    c->again = true;
}

static void tell_user(struct cluster *c)
{
    struct error e;
    bool stop_process;
    propose_tell_undone(c);
    if (!is_stopping(c)) {
        tell_role(c);
    }
    if (failure_take(c, &e, &stop_process)) {
        if (c->o.on.fatal != NULL) {
            c->o.on.fatal(c->o.arg, &e, stop_process);
        }
        c->again = true;
    }
}

void pump_run(struct cluster *c)
{
    tell_user(c);
    if (is_dead(c) || is_quarantined(c) || is_removed(c)) {
        reads_cancel(c);
    } else {
        apply_run(c);
        /* This runs before propose_run(), so that a membership change gets the free pipeline
         * slot. */
        member_run(c);
        propose_run(c);
        feature_raise_run(c);
        reads_run(c);
        snapshot_run(c);
    }
    disk_run(c);
    handover_run(c);
}

static void on_tick(void *arg)
{
    struct cluster *c = arg;
    c->env->ops->timer_start(c->loop_room->tick_timer, c->loop_room->tick_ms);
    if (!is_dead(c)) {
        founding_tick(c);
        clock_tick(c);
        reads_tick(c);
        suspect_tick(c);
        snapshot_send_tick(c);
        snapshot_receive_tick(c);
        member_tick(c);
        removed_tick(c);
        vitals_tick(c);
        peers_forget_strangers(c);
    }
    cluster_wake(c);
}

int pump_open(struct cluster *c)
{
    struct loop_room *room = c->loop_room;
    room->role_told = ROLE_FOUNDING;
    room->tick_timer = c->env->ops->timer_new(c->env, on_tick, c);
    return room->tick_timer != NULL ? 0 : ERR_NOMEM;
}

void pump_start(struct cluster *c)
{
    c->env->ops->timer_start(c->loop_room->tick_timer, c->loop_room->tick_ms);
    cluster_kick(c);
}

void pump_close(struct cluster *c)
{
    if (c->loop_room != NULL && c->loop_room->tick_timer != NULL) {
        c->env->ops->timer_free(c->loop_room->tick_timer);
    }
}
