/* Receives the cluster's events and dispatches them to the parts of the service that need them. */

#include <stdio.h>
#include <string.h>

#include "service/requests/requests.h"
#include "service/service_impl.h"
#include "service/upkeep/upkeep.h"
#include "service/watching/seat_watch.h"

#define LOG_MODULE "service"
#include "base/log.h"

/* Records this node's new Raft role and the new leader. If either has changed, forwarded requests
 * are queued again. */
static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    struct service *s = arg;
    bool role_or_leader_changed = strcmp(leader, s->leader) != 0 || role != s->role;
    (void)snprintf(s->leader, sizeof s->leader, "%s", leader);
    s->role = role;
    s->leadership_check_failed = false;
    /* If no leader is known, remember when this node was first without one. */
    if (s->leader[0] != 0) {
        s->leaderless_ms = 0;
    } else if (s->leaderless_ms == 0) {
        s->leaderless_ms = service_now(s);
    }
    if (role_or_leader_changed) {
        forward_requeue_all(s);
        pending_restore_order(s);
        housekeeping_schedule(s);
        *s->sales = (struct sale_outcomes){ 0 };
    }
    notify_role(s, role, leader, term);
    service_wake(s);
}

/* Called when this node, as the leader, becomes ready to evaluate requests. It schedules
 * housekeeping and the queued requests. */
static void on_ready(void *arg)
{
    struct service *s = arg;
    housekeeping_schedule(s);
    service_wake(s);
}

/* Handles a committed log entry. Notifies the seat change subscribers, the commit subscribers and
 * the service_listen() callbacks. `mine` is true if this node proposed the entry. In that case the
 * responses that were waiting for the entry can now be sent. */
static void on_committed(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine)
{
    struct service *s = arg;
    if (entry.len > 0) { /* Only an entry with data can change seats. */
        watch_notify_commit(s, index);
    }
    feed_notify_commit(s, index);
    notify_committed(s, index, term, entry, mine);
    active_policy_note_commit(s);
    if (mine) {
        batch_committed(s, index);
    }
    service_wake(s);
}

/* Called when this node's uncommitted log entries have been undone. `first` is the index of the
 * oldest of them. */
static void on_undone(void *arg, uint64_t first)
{
    struct service *s = arg;
    batch_undone(s, first);
    pending_restore_order(s);
    service_wake(s);
}

/* Runs after a snapshot has replaced the store. Marks the policy for reloading. Notifies the
 * clients that watch seats, because they have missed changes. Then calls the callbacks registered
 * with service_listen(). */
static void on_restored(void *arg, struct store *store)
{
    struct service *s = arg;
    active_policy_mark_stale(s);
    watch_notify_gap(s);
    notify_restored(s, store);
    service_wake(s);
}

static void on_member(void *arg, const struct cluster_member_change *m)
{
    struct service *s = arg;
    notify_member(s, m);
}

/* Dispatches a frame from another node: forwarded requests, their responses, records of rejected
 * requests, or jobs. */
static void on_frame(void *arg, const struct transport_peer *peer, const uint8_t *data, size_t len)
{
    struct service *s = arg;
    bool well_formed = true;
    if (len > 0 && data[0] == FRAME_JOBS) {
        notify_job_frame(s, peer->address, span_make((const char *)data + 1, len - 1));
        return;
    }
    /* The other types from FRAME_REJECTIONS_REQUEST on belong to the recorder of rejected
     * requests. */
    if (len > 0 && data[0] >= FRAME_REJECTIONS_REQUEST) {
        recorder_frame(s->recorder, peer, data, len);
        return;
    }
    if (len > 0 && data[0] == FRAME_REQUESTS) {
        well_formed = forwarded_receive(s, peer->address, data + 1, len - 1);
    } else if (len > 0) {
        well_formed = data[0] == FRAME_RESPONSES && forward_receive_responses(s, data + 1, len - 1);
    }
    if (!well_formed) {
        log_warn("dropped a malformed frame from %s", peer->address);
    }
    service_wake(s);
}

static void on_fatal(void *arg, const struct error *e, bool stop_process)
{
    struct service *s = arg;
    notify_fatal(s, e, stop_process);
}

void service_cluster_events(struct cluster_events *on)
{
    *on = (struct cluster_events){
        .role = on_role,
        .ready = on_ready,
        .committed = on_committed,
        .undone = on_undone,
        .restored = on_restored,
        .member = on_member,
        .frame = on_frame,
        .fatal = on_fatal,
    };
}
