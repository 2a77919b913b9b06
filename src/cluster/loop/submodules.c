/* Opens and closes the cluster's submodules, and connects the callbacks through which they notify
 * each other. */
#include "cluster/loop/loop_state.h"

#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/health/health.h"
#include "cluster/log/cluster_log.h"
#include "cluster/members/members.h"
#include "cluster/raft/driver.h"
#include "cluster/reads/reads.h"
#include "cluster/recovery/archiver.h"
#include "cluster/snapshot/cluster_snapshot.h"

/* Continues the node's shutdown, if one is in progress. It is called each time the cluster has
 * processed its pending work, and may free the cluster. */
static void on_work_done(struct cluster *c)
{
    stop_run(c);
    stop_finish(c);
}

/* Notifies the submodules of a new Raft role or term. `led` is true if this node was the leader
 * until now, and `new_term` is true if the term has changed. */
static void on_state_changed(struct cluster *c, bool led, bool new_term)
{
    if (new_term) {
        vitals_new_term(c);
    }
    propose_state_changed(c, led);
    if (led) {
        reads_end_round(c);
        snapshot_send_abort_all(c, "this node is no longer the leader");
    }
}

/* Reports which members an applied Raft configuration has added, removed or changed, and checks
 * whether the running membership change can continue. */
static void on_configuration_applied(struct cluster *c, uint64_t index, struct span before,
                                     struct span after)
{
    conf_report_changes(c, index, before, after);
    member_recheck(c);
}

static void on_removed(struct cluster *c) { removed_enter(c, ""); }

/* Stops writing and sending snapshots, because this node's state can no longer be trusted. */
static void on_quarantined(struct cluster *c)
{
    snapshot_abandon(c);
    snapshot_send_abort_all(c, "quarantine");
}

const struct announcements cluster_listeners = {
    .work_pass = work_loop_run,
    .work_done = on_work_done,
    .state_changed = on_state_changed,
    .leader_contact = removed_on_leader_contact,
    .snapshot_wanted = snapshot_send_start,
    .snapshot_accepted = snapshot_install,
    .configuration_applied = on_configuration_applied,
    .record_applied = member_recheck,
    .removed = on_removed,
    .contradicted = quarantine_contradicted,
    .quarantined = on_quarantined,
};

int submodules_open(struct cluster *c)
{
    static int (*const openers[])(struct cluster *) = { core_state_open,     driver_state_open,
                                                        log_state_open,      reads_state_open,
                                                        snapshot_state_open, members_state_open,
                                                        health_state_open,   work_loop_open };
    c->announce = &cluster_listeners;
    c->loop_state = mem_zalloc(sizeof *c->loop_state);
    int rv = c->loop_state != NULL ? 0 : ERR_NOMEM;
    for (size_t i = 0; i < sizeof openers / sizeof *openers && rv == 0; i++) {
        rv = openers[i](c);
    }
    return rv;
}

void submodules_close(struct cluster *c)
{
    archiver_close(c);
    driver_state_close(c);
    quarantine_close(c);
    log_state_close(c);
    reads_state_close(c);
    snapshot_state_close(c);
    members_state_close(c);
    health_state_close(c);
    work_loop_close(c);
    core_state_close(c);
    mem_free(c->loop_state);
}
