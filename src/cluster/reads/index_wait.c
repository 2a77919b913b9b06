/* Delays requests until a given log index is applied. This serves --min-index and sessions that
 * read their own writes.
 *
 * The waits are kept in a min-heap ordered by index. Each completes in the event loop iteration
 * that applies its entry, or fails at the first tick after its deadline.
 *
 * Adding a wait fails with ERR_NOMEM, or with ERR_BUSY if there are already INDEX_WAITS_MAX. */
#define LOG_MODULE "cluster"

#include "cluster/reads/index_wait.h"

#include "base/limits.h"
#include "base/mem.h"
#include "cluster/core/life.h"
#include "cluster/core/wake.h"
#include "cluster/reads/reads_room.h"

static void swap_waits(struct index_wait *a, struct index_wait *b)
{
    struct index_wait w = *a;
    *a = *b;
    *b = w;
}

static void sink_wait(struct index_waits *h, size_t i)
{
    for (size_t child; (child = 2 * i + 1) < h->count; i = child) {
        if (child + 1 < h->count && h->wait[child + 1].index < h->wait[child].index) {
            child++;
        }
        if (h->wait[i].index <= h->wait[child].index) {
            return;
        }
        swap_waits(&h->wait[i], &h->wait[child]);
    }
}

static void rise_wait(struct index_waits *h, size_t i)
{
    for (size_t up; i > 0 && h->wait[up = (i - 1) / 2].index > h->wait[i].index; i = up) {
        swap_waits(&h->wait[i], &h->wait[up]);
    }
}

void index_waits_run(struct cluster *c)
{
    struct index_waits *h = &c->reads_room->waits;
    while (h->count > 0 && h->wait[0].index <= c->applied) {
        struct index_wait w = h->wait[0];
        h->wait[0] = h->wait[--h->count];
        sink_wait(h, 0);
        cluster_later(c, w.cb, w.arg, 0);
    }
}

void index_waits_expire(struct cluster *c, uint64_t now)
{
    struct index_waits *h = &c->reads_room->waits;
    size_t left = 0;
    for (size_t i = 0; i < h->count; i++) {
        if (now >= h->wait[i].deadline_ms) {
            cluster_later(c, h->wait[i].cb, h->wait[i].arg, ERR_UNKNOWN);
        } else {
            h->wait[left++] = h->wait[i];
        }
    }
    if (left == h->count) {
        return;
    }
    h->count = left;
    for (size_t i = left / 2; i-- > 0;) {
        sink_wait(h, i);
    }
}

void index_waits_cancel(struct cluster *c)
{
    struct index_waits *h = &c->reads_room->waits;
    while (h->count > 0) {
        const struct index_wait *w = &h->wait[--h->count];
        cluster_later(c, w->cb, w->arg, ERR_CANCELED);
    }
    mem_free(h->wait);
    *h = (struct index_waits){ 0 };
}

static int make_room(struct index_waits *h)
{
    if (h->count >= INDEX_WAITS_MAX) {
        return ERR_BUSY;
    }
    if (h->count == h->cap) {
        size_t cap = h->cap == 0 ? 16 : h->cap * 2;
        struct index_wait *wait = mem_realloc(h->wait, cap * sizeof *wait);
        if (wait == NULL) {
            return ERR_NOMEM;
        }
        h->wait = wait;
        h->cap = cap;
    }
    return 0;
}

void cluster_wait_index(struct cluster *c, uint64_t index, uint64_t timeout_ms, cluster_read_cb cb,
                        void *arg)
{
    struct index_waits *h = &c->reads_room->waits;
    cluster_kick(c);
    if (c->applied >= index) {
        cluster_later(c, cb, arg, 0);
        return;
    }
    int status = is_dead(c) ? ERR_CANCELED : make_room(h);
    if (status != 0) {
        cluster_later(c, cb, arg, status);
        return;
    }
    h->wait[h->count] = (struct index_wait){ cb, arg, index, now_ms(c) + timeout_ms };
    rise_wait(h, h->count++);
}
