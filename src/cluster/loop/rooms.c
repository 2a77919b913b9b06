/* Opens and closes the cluster's submodules, and connects the callbacks through which lower
 * submodules notify higher ones. */
#include "cluster/loop/rooms.h"

#include "base/mem.h"
#include "cluster/core/announcements.h"
#include "cluster/core/wake.h"
#include "cluster/health/vitals.h"
#include "cluster/log/propose.h"
#include "cluster/loop/cluster_stop.h"
#include "cluster/loop/loop_room.h"
#include "cluster/loop/pump.h"
#include "cluster/members/member_configuration.h"
#include "cluster/members/member_operation.h"
#include "cluster/members/member_removed.h"
#include "cluster/members/member_request.h"
#include "cluster/raft/raft_receive.h"
#include "cluster/raft/raft_start.h"
#include "cluster/reads/linearizable_reads.h"
#include "cluster/snapshot/snapshot_receive.h"
#include "cluster/snapshot/snapshot_send.h"
#include "cluster/snapshot/snapshot_take.h"

static void on_standstill(struct cluster *c)
{
    stop_run(c);
    stop_finish(c);
}

static void on_state_changed(struct cluster *c, bool led, bool new_term)
{
    if (new_term) {
        vitals_new_term(c);
    }
    propose_state_changed(c, led);
    if (led) {
        reads_end_round(c);
        snapshot_send_stop_leading(c);
    }
}

static void on_configuration_applied(struct cluster *c, uint64_t index, struct span before,
                                     struct span after)
{
    conf_tell(c, index, before, after);
    member_look(c);
}

static void on_removed(struct cluster *c) { removed_enter(c, ""); }

static void on_quarantined(struct cluster *c)
{
    snapshot_abandon(c);
    snapshot_send_abort_all(c, "quarantine");
}

const struct announcements cluster_listeners = {
    .pumped = pump_run,
    .standstill = on_standstill,
    .state_changed = on_state_changed,
    .leader_heard = removed_leader_heard,
    .snapshot_wanted = snapshot_send_start,
    .snapshot_accepted = snapshot_install,
    .configuration_applied = on_configuration_applied,
    .record_applied = member_look,
    .removed = on_removed,
    .quarantined = on_quarantined,
};

int rooms_open(struct cluster *c)
{
    static int (*const open[])(struct cluster *) = { core_room_open,     raft_room_open,
                                                     log_room_open,      reads_room_open,
                                                     snapshot_room_open, members_room_open,
                                                     health_room_open,   pump_open };
    c->announce = &cluster_listeners;
    c->loop_room = mem_zalloc(sizeof *c->loop_room);
    int rv = c->loop_room != NULL ? 0 : ERR_NOMEM;
    for (size_t i = 0; i < sizeof open / sizeof *open && rv == 0; i++) {
        rv = open[i](c);
    }
    return rv;
}

void rooms_close(struct cluster *c)
{
    raft_room_close(c);
    log_room_close(c);
    reads_room_close(c);
    snapshot_room_close(c);
    members_room_close(c);
    health_room_close(c);
    pump_close(c);
    core_room_close(c);
    mem_free(c->loop_room);
}
