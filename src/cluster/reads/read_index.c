/* Obtains a read index: a log index that covers every write acknowledged before the request (see
 * "Processing read-only queries more efficiently" in Ongaro's dissertation).
 *
 * The leader asks a majority to confirm that it still leads (linearizable_reads.c), and then uses
 * its applied index as the read index. Any other node asks the leader to do so, and then waits
 * until it has applied that index itself.
 *
 * If there is no leader, a frame is lost or the leader is deposed, the request is repeated every
 * RETRY_INTERVAL_MS. It fails with NOQUORUM after REQUEST_TIMEOUT_MS. Once the index is known, a
 * lagging node gets the longer APPLY_TIMEOUT_MS to apply it.
 *
 * Invariants:
 * RI1: Leadership is confirmed after the request was made. A response with an older serial number
 *      is ignored.
 * RI2: Each request's callback runs exactly once, at the latest when the cluster stops. */
#define LOG_MODULE "cluster"

#include "cluster/reads/reads.h"

#include <string.h>

#include "base/list.h"
#include "base/mem.h"
#include "cluster/core/core.h"
#include "cluster/raft/driver.h"
#include "cluster/reads/reads_state.h"

#define REQUEST_TIMEOUT_MS 2000
#define RETRY_INTERVAL_MS  400
#define APPLY_TIMEOUT_MS   10000

struct index_request {
    struct index_request *next, *prev;
    struct cluster *c;
    cluster_index_cb cb;
    void *arg;
    uint64_t serial, index, deadline_ms, retry_ms;
    /* The request is waiting for a leadership check or for an entry to be applied. The callback of
     * that wait points to the request, so the request must not be freed. */
    bool waiting;
    int status;
};

/* A follower's request for the log index that a linearizable read must wait for. The leader keeps
 * the request while it confirms that it is still the leader. */
struct peer_index_request {
    struct cluster *c;
    uint64_t serial;
    char address[ADDRESS_BYTES_MAX + 1];
};

/* Calls a read index request's callback with its result, and frees the request. The result is
 * `status`, or the status that finish_request() stored if `status` is 0. */
static void complete_request(void *arg, int status)
{
    struct index_request *request = arg;
    request->cb(request->arg, status != 0 ? status : request->status, request->index);
    mem_free(request);
}

static void finish_request(struct index_request *request, int status)
{
    request->status = status;
    LIST_UNLINK(&request->c->reads_state->index_requests, request);
    cluster_defer_callback(request->c, complete_request, request, status);
}

static void on_applied(void *arg, int status)
{
    struct index_request *request = arg;
    request->waiting = false;
    /* ERR_UNKNOWN means that the wait timed out, which is reported as ERR_NOQUORUM. */
    finish_request(request, status == ERR_UNKNOWN ? ERR_NOQUORUM : status);
}

static void wait_until_applied(struct index_request *request, uint64_t index)
{
    request->index = index;
    request->waiting = true;
    cluster_wait_index(request->c, index, APPLY_TIMEOUT_MS, on_applied, request);
}

/* Continues a read index request that was made on the leader itself, after the leadership check.
 * `status` is 0 if the check confirmed that this node still leads. If the check failed but the node
 * is still running, the request stays pending, and read_index_tick() retries it with the current
 * leader. */
static void on_own_read(void *arg, int status)
{
    struct index_request *request = arg;
    request->waiting = false;
    if (status == 0) {
        wait_until_applied(request, request->c->applied);
    } else if (status == ERR_CANCELED || is_halted(request->c)) {
        finish_request(request, ERR_CANCELED);
    }
}

/* Makes one attempt to get a read index, which is the log index that a linearizable read must wait
 * for. A leader starts confirming that it still leads. Any other node sends the request to the
 * leader, if it knows one. */
static void request_from_leader(struct index_request *request)
{
    struct cluster *c = request->c;
    request->retry_ms = now_ms(c) + RETRY_INTERVAL_MS;
    if (cluster_is_leader(c)) {
        request->waiting = true;
        cluster_read(c, on_own_read, request);
        return;
    }
    const char *leader = leader_address(c);
    struct cluster_peer *p = leader[0] != '\0' ? peer_find(c, leader) : NULL;
    if (p != NULL) {
        struct buf b = BUF_INIT;
        /* A new serial number makes responses to earlier attempts invalid (invariant RI1). */
        request->serial = ++c->reads_state->index_serial;
        wire_put_words(&b, WIRE_INDEX_REQUEST, /*n=*/1, request->serial, 0, 0);
        peer_send(c, p, &b);
    }
}

void cluster_read_index(struct cluster *c, cluster_index_cb cb, void *arg)
{
    struct index_request *request = mem_must_alloc(sizeof *request);
    *request = (struct index_request){
        .c = c, .cb = cb, .arg = arg, .deadline_ms = now_ms(c) + REQUEST_TIMEOUT_MS
    };
    LIST_PUSH(&c->reads_state->index_requests, request);
    cluster_schedule(c);
    if (!is_serving(c)) {
        finish_request(request, is_halted(c) ? ERR_CANCELED : ERR_NOTREADY);
    } else {
        request_from_leader(request);
    }
}

void read_index_tick(struct cluster *c)
{
    uint64_t now = now_ms(c);
    for (struct index_request *request = c->reads_state->index_requests, *next; request != NULL;
         request = next) {
        next = request->next;
        if (request->waiting) {
            /* A callback continues this request after a leadership check or an applied entry. */
            continue;
        }
        if (now >= request->deadline_ms) {
            finish_request(request, ERR_NOQUORUM);
        } else if (now >= request->retry_ms) {
            request_from_leader(request);
        }
    }
}

void read_index_cancel(struct cluster *c)
{
    for (struct index_request *request = c->reads_state->index_requests, *next; request != NULL;
         request = next) {
        next = request->next;
        if (!request->waiting) {
            finish_request(request, ERR_CANCELED);
        }
    }
}

/* ---- Between nodes ------------------------------------------------------------------------ */

/* Sends the read index to the peer that requested it, if this node's leadership was confirmed. */
static void on_read_for_peer(void *arg, int status)
{
    struct peer_index_request *request = arg;
    struct cluster_peer *p = peer_find(request->c, request->address);
    if (status == 0 && p != NULL) {
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_INDEX, /*n=*/2, request->serial, request->c->applied, 0);
        peer_send(request->c, p, &b);
    }
    mem_free(request);
}

void read_index_on_request(struct cluster *c, struct cluster_peer *p, uint64_t serial)
{
    struct peer_index_request *request =
        cluster_is_leader(c) && p->member ? mem_zalloc(sizeof *request) : NULL;
    if (request == NULL) {
        /* This node is not the leader, the sender is not a member, or memory ran out. The sender
         * will retry with the current leader. */
        return;
    }
    pacing_on_clients(c, p);
    request->c = c;
    request->serial = serial;
    memcpy(request->address, p->address, sizeof request->address);
    cluster_read(c, on_read_for_peer, request);
}

void read_index_on_response(struct cluster *c, struct cluster_peer *p, uint64_t serial,
                            uint64_t index)
{
    (void)p;
    for (struct index_request *request = c->reads_state->index_requests; request != NULL;
         request = request->next) {
        /* A request has the serial number 0 until it has been sent to a leader. */
        if (!request->waiting && request->serial == serial && serial != 0) {
            wait_until_applied(request, index);
            return;
        }
    }
}
