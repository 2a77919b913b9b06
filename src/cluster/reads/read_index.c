/* Obtains a read index: a log index that covers every write acknowledged before the request (see
 * "Processing read-only queries more efficiently" in Ongaro's dissertation).
 *
 * The leader confirms its leadership with a round (linearizable_reads.c) and then uses its applied
 * index. Any other node asks the leader to do so, and then waits until it has applied that index
 * itself.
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

#include "cluster/reads/read_index.h"

#include <string.h>

#include "base/mem.h"
#include "cluster/core/life.h"
#include "cluster/core/role.h"
#include "cluster/core/wake.h"
#include "cluster/raft/pacing.h"
#include "cluster/reads/reads_room.h"

#define ASK_MS       2000
#define ASK_EVERY_MS 400
#define APPLY_MS     10000

struct index_ask {
    struct index_ask *next;
    struct cluster *c;
    cluster_index_cb cb;
    void *arg;
    uint64_t serial, index, deadline_ms, again_ms;
    /* A read or an index wait still points to this request, so it must not be freed. */
    bool waiting;
    int status;
};

/* A follower's read index request, kept by the leader while it confirms its leadership. */
struct index_answer {
    struct cluster *c;
    uint64_t serial;
    char address[ADDRESS_BYTES_MAX + 1];
};

static void unlink_ask(struct index_ask *a)
{
    struct index_ask **at = &a->c->reads_room->index_asks;
    while (*at != a) {
        at = &(*at)->next;
    }
    *at = a->next;
}

static void call_asker(void *arg, int status)
{
    struct index_ask *a = arg;
    a->cb(a->arg, status != 0 ? status : a->status, a->index);
    mem_free(a);
}

static void end_ask(struct index_ask *a, int status)
{
    a->status = status;
    unlink_ask(a);
    cluster_later(a->c, call_asker, a, status);
}

static void on_applied(void *arg, int status)
{
    struct index_ask *a = arg;
    a->waiting = false;
    end_ask(a, status == ERR_UNKNOWN ? ERR_NOQUORUM : status);
}

static void wait_until_applied(struct index_ask *a, uint64_t index)
{
    a->index = index;
    a->waiting = true;
    cluster_wait_index(a->c, index, APPLY_MS, on_applied, a);
}

static void on_own_read(void *arg, int status)
{
    struct index_ask *a = arg;
    a->waiting = false;
    if (status == 0) {
        wait_until_applied(a, a->c->applied);
    } else if (status == ERR_CANCELED || is_dead(a->c)) {
        end_ask(a, ERR_CANCELED);
    } /* After any other error, read_index_tick() retries with the current leader. */
}

static void ask_leader(struct index_ask *a)
{
    struct cluster *c = a->c;
    a->again_ms = now_ms(c) + ASK_EVERY_MS;
    if (cluster_leads(c)) {
        a->waiting = true;
        cluster_read(c, on_own_read, a);
        return;
    }
    const char *leader = leader_address(c);
    struct cluster_peer *p = leader[0] != '\0' ? peer_find(c, leader) : NULL;
    if (p != NULL) {
        struct buf b = BUF_INIT;
        a->serial = ++c->reads_room->index_serial; /* Invariant RI1. */
        wire_put_words(&b, WIRE_INDEX_ASK, 1, a->serial, 0, 0);
        peer_send(c, p, &b);
    }
}

void cluster_read_index(struct cluster *c, cluster_index_cb cb, void *arg)
{
    struct index_ask *a = mem_must_alloc(sizeof *a);
    *a = (struct index_ask){ .c = c, .cb = cb, .arg = arg, .deadline_ms = now_ms(c) + ASK_MS };
    a->next = c->reads_room->index_asks;
    c->reads_room->index_asks = a;
    cluster_kick(c);
    if (!is_serving(c)) {
        end_ask(a, is_dead(c) ? ERR_CANCELED : ERR_NOTREADY);
    } else {
        ask_leader(a);
    }
}

void read_index_tick(struct cluster *c)
{
    uint64_t now = now_ms(c);
    for (struct index_ask *a = c->reads_room->index_asks, *next; a != NULL; a = next) {
        next = a->next;
        if (a->waiting) {
            continue;
        }
        if (now >= a->deadline_ms) {
            end_ask(a, ERR_NOQUORUM);
        } else if (now >= a->again_ms) {
            ask_leader(a);
        }
    }
}

void read_index_cancel(struct cluster *c)
{
    for (struct index_ask *a = c->reads_room->index_asks, *next; a != NULL; a = next) {
        next = a->next;
        if (!a->waiting) {
            end_ask(a, ERR_CANCELED);
        }
    }
}

/* ---- Between nodes ------------------------------------------------------------------------ */

static void on_read_for_peer(void *arg, int status)
{
    struct index_answer *x = arg;
    struct cluster_peer *p = peer_find(x->c, x->address);
    if (status == 0 && p != NULL) {
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_INDEX, 2, x->serial, x->c->applied, 0);
        peer_send(x->c, p, &b);
    }
    mem_free(x);
}

void read_index_on_ask(struct cluster *c, struct cluster_peer *p, uint64_t serial)
{
    struct index_answer *x = cluster_leads(c) && p->member ? mem_zalloc(sizeof *x) : NULL;
    if (x == NULL) {
        return; /* Ignore the request. The follower will retry with the current leader. */
    }
    pacing_on_clients(c, p);
    x->c = c;
    x->serial = serial;
    memcpy(x->address, p->address, sizeof x->address);
    cluster_read(c, on_read_for_peer, x);
}

void read_index_on_answer(struct cluster *c, struct cluster_peer *p, uint64_t serial,
                          uint64_t index)
{
    (void)p;
    for (struct index_ask *a = c->reads_room->index_asks; a != NULL; a = a->next) {
        if (!a->waiting && a->serial == serial && serial != 0) {
            wait_until_applied(a, index);
            return;
        }
    }
}
