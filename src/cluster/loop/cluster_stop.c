/* Stops and frees a cluster node, in these steps:
 *
 * 1. A leader transfers leadership, waiting one election timeout but at most TRANSFER_MS_MAX.
 * 2. The node stops exchanging messages and closes the transport.
 * 3. Once all background jobs have finished, the node closes the journal. That completes everything
 *    in the journal's queue, including appends that are waiting for disk space.
 * 4. The cluster is freed and the caller's callback runs. */
#define LOG_MODULE "cluster"

#include "cluster/loop/cluster_stop.h"

#include "base/assert.h"
#include "base/mem.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/log/handover.h"
#include "cluster/log/propose.h"
#include "cluster/loop/loop_room.h"
#include "cluster/loop/rooms.h"
#include "cluster/raft/raft_append.h"
#include "cluster/raft/raft_step.h"
#include "cluster/reads/linearizable_reads.h"
#include "cluster/snapshot/snapshot_receive.h"
#include "cluster/snapshot/snapshot_send.h"
#include "cluster/snapshot/snapshot_take.h"

/* The process must stop within a few seconds (see node/node.c), even if its election timeout is
 * long. */
#define HANDOVER_MS_MAX 2000

static void free_all(struct cluster *c)
{
    struct loop_room *room = c->loop_room;
    void (*cb)(void *arg) = room->stop_cb;
    void *arg = room->stop_arg;
    for (size_t i = 0; i < c->nodes_count; i++) {
        mem_free(room->nodes[i]);
    }
    mem_free(room->nodes);
    mem_free(room->dir);
    mem_free(room->address);
    mem_free(room->secret);
    rooms_close(c);
    peers_free(c);
    log_cache_free(&c->log);
    if (c->store != NULL) {
        store_free(c->store);
    }
    buf_free(&c->conf);
    mem_free(c);
    if (cb != NULL) {
        cb(arg);
    }
}

static void on_journal_closed(void *arg)
{
    struct cluster *c = arg;
    ASSERT(appends_oldest(c) == 0 && c->jobs == 0);
    c->journal = NULL;
    stop_finish(c);
}

void stop_finish(struct cluster *c)
{
    if (!is_stopping(c) || c->transport != NULL || answers_wait(c)) {
        return;
    }
    if (c->journal != NULL) {
        if (c->jobs == 0 && !c->loop_room->journal_closing) {
            c->loop_room->journal_closing = true;
            journal_close(c->journal, on_journal_closed, c);
        }
        return;
    }
    free_all(c);
}

static void on_transport_closed(void *arg)
{
    struct cluster *c = arg;
    c->transport = NULL;
    /* Defer the rest, so that the shutdown never completes inside cluster_stop(). */
    cluster_kick(c);
}

static void stop_now(struct cluster *c)
{
    life_move(c, LIFE_STOPPING);
    reads_cancel(c);
    snapshot_abandon(c);
    snapshot_receive_abort(c);
    snapshot_send_abort_all(c, NULL);
    propose_undo(c);
    cluster_kick(c);
    transport_close(c->transport, on_transport_closed, c);
}

void cluster_stop(struct cluster *c, void (*cb)(void *arg), void *arg)
{
    struct loop_room *room = c->loop_room;
    ASSERT(!is_stopping(c) && room->stop_cb == NULL);
    room->stop_cb = cb;
    room->stop_arg = arg;
    if (cluster_leads(c) && voters_count(c) > 1) {
        struct raft_event event = { .type = RAFT_TRANSFER };
        event.transfer.server_id = handover_choose(c);
        bool asked = raft_transferee(&c->raft) != 0 || driver_step(c, &event) == 0;
        if (asked && !is_dead(c)) {
            life_move(c, LIFE_HANDING_OVER);
            room->stop_deadline_ms =
                now_ms(c) + (c->election_ms < HANDOVER_MS_MAX ? c->election_ms : HANDOVER_MS_MAX);
            cluster_kick(c);
            return;
        }
    }
    stop_now(c);
}

void stop_run(struct cluster *c)
{
    bool waits = c->loop_room->stop_deadline_ms != 0 && !is_stopping(c);
    if (waits && (!cluster_leads(c) || now_ms(c) >= c->loop_room->stop_deadline_ms)) {
        stop_now(c);
    }
}
