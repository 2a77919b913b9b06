/* Processes pending requests at the end of each event loop iteration in which something happened.
 *
 * service_turn() first sends the responses of committed entries. The leader then evaluates its
 * queue in batches. A follower instead packs its queue into one frame for the leader. Finally, all
 * waiting reads are evaluated together and the frames are sent.
 *
 * Client callbacks run only before and after the evaluation. They never run while a batch is open,
 * or while the store's uncommitted changes are temporarily reverted for reads. */
#include "raftio/stages.h"
#include "service/requests/requests.h"
#include "service/requests/response_group.h"
#include "service/service_impl.h"
#include "service/upkeep/upkeep.h"

/* Forwards a follower's queued requests to the leader, or keeps them queued if there is no leader.
 * The queue may also contain requests that other nodes forwarded while this node was the leader.
 * This node asks those nodes to retry, and they then send the requests to the new leader. */
static void forward_queue(struct service *s)
{
    computations_requeue(s);
    struct pending_list all = s->queue;
    struct pending *p;
    s->queue = (struct pending_list){ 0 };
    while ((p = pending_pop(&all)) != NULL) {
        if (p->responded) {
            pending_free(p);
        } else if (pending_reject_if_forwarded(p)) {
            continue;
        } else if (s->leader[0] == 0) {
            pending_push(&s->queue, p);
        } else {
            forward_send(p);
        }
    }
}

static void send_ready_responses(struct service *s)
{
    struct response_group *g;
    enum stage previous_stage = stage_enter(STAGE_ANSWER);
    while ((g = response_groups_pop(&s->ready)) != NULL) {
        response_group_send(g);
    }
    stage_leave(previous_stage);
}

void service_turn(void *arg)
{
    struct service *s = arg;
    if (s->cluster == NULL) {
        return;
    }
    s->in_turn = true;
    send_ready_responses(s);
    if (active_policy_update(s)) {
        notify_policy(s, policy_version(s->policy));
    }
    write_hold_filter(s);
    if (!service_leads(s)) {
        forward_queue(s);
    } else if (!s->leadership_check_failed && !active_policy_is_pending(s)) {
        batch_run(s);
    }
    computations_drop_unused(s);
    read_window_run(s);
    s->in_turn = false;
    /* The response callbacks may submit new requests. A new request schedules another call of this
     * function immediately. */
    send_ready_responses(s);
    forward_flush(s);
    forwarded_flush(s);
}

void service_tick(void *arg)
{
    struct service *s = arg;
    s->ticking = false;
    s->leadership_check_failed = false;
    deadlines_check(s);
    forward_resend(s, service_now(s));
    service_wake(s);
    if (pending_count(s) > 0) {
        service_start_tick(s);
    }
}
