/* Delays requests until a given log index is applied. This implements --min-index, and lets a
 * client read its own writes on any node.
 *
 * The waiting requests are kept in a min-heap ordered by index. A request completes in the event
 * loop iteration that applies its entry. A periodic timer fails the requests whose deadline has
 * passed.
 *
 * Adding a request fails with ERR_NOMEM, or with ERR_BUSY if INDEX_WAITS_MAX requests are already
 * waiting. */
#define LOG_MODULE "cluster"

#include "cluster/reads/reads_state.h"

#include "base/heap.h"
#include "base/limits.h"
#include "base/mem.h"
#include "cluster/core/core.h"

static bool has_lower_index(const void *context, const void *a, const void *b)
{
    (void)context;
    return ((const struct index_wait *)a)->index < ((const struct index_wait *)b)->index;
}

static const struct heap_rules by_index = { sizeof(struct index_wait), has_lower_index, NULL };

/* Adds a request that waits for a log index to the heap. The heap must have room for it. */
static void push_wait(struct index_waits *h, struct index_wait w)
{
    h->count++;
    heap_put(&by_index, NULL, h->wait, h->count, h->count - 1, &w);
}

/* Removes and returns the wait with the lowest index. The heap must not be empty. */
static struct index_wait pop_wait(struct index_waits *h)
{
    struct index_wait first = h->wait[0], last = h->wait[--h->count];
    if (h->count > 0) {
        heap_put(&by_index, NULL, h->wait, h->count, 0, &last);
    }
    return first;
}

void index_waits_run(struct cluster *c)
{
    struct index_waits *h = &c->reads_state->waits;
    while (h->count > 0 && h->wait[0].index <= c->applied) {
        struct index_wait w = pop_wait(h);
        cluster_defer_callback(c, w.cb, w.arg, 0);
    }
}

void index_waits_expire(struct cluster *c, uint64_t now)
{
    struct index_waits *h = &c->reads_state->waits;
    size_t count = h->count;
    /* Rebuild the heap in place from the waits that have not expired. */
    h->count = 0;
    for (size_t i = 0; i < count; i++) {
        if (now >= h->wait[i].deadline_ms) {
            cluster_defer_callback(c, h->wait[i].cb, h->wait[i].arg, ERR_UNKNOWN);
        } else {
            push_wait(h, h->wait[i]);
        }
    }
}

void index_waits_cancel(struct cluster *c)
{
    struct index_waits *h = &c->reads_state->waits;
    while (h->count > 0) {
        const struct index_wait *w = &h->wait[--h->count];
        cluster_defer_callback(c, w->cb, w->arg, ERR_CANCELED);
    }
    mem_free(h->wait);
    *h = (struct index_waits){ 0 };
}

/* Makes space in the heap for one more wait. Returns 0, ERR_BUSY or ERR_NOMEM. */
static int reserve_slot(struct index_waits *h)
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
    struct index_waits *h = &c->reads_state->waits;
    cluster_schedule(c);
    if (c->applied >= index) {
        cluster_defer_callback(c, cb, arg, 0);
        return;
    }
    int status = is_halted(c) ? ERR_CANCELED : reserve_slot(h);
    if (status != 0) {
        cluster_defer_callback(c, cb, arg, status);
        return;
    }
    uint64_t deadline_ms = now_ms(c) + timeout_ms;
    push_wait(h, (struct index_wait){ cb, arg, index, deadline_ms });
}
