/* Maintains the heaps of held orders by expiry time and of ended orders by end time.
 *
 * Heap entries take 8 bytes. The key is the time in units of 1024 ms, so most comparisons do not
 * need to read the order. Times after the year 2109 all get the same key. Ties are resolved by the
 * exact time and then by the order's serial number, so orders expire in the same sequence on every
 * replica.
 *
 * Invariant: for every order in a heap, order_record.pos is the position of its entry. */
#include <string.h>

#include "base/heap.h"
#include "store/records/records.h"

/* Returns the time by which an order is sorted in its heap: the expiry time for a hold, and the
 * time of the last change for any other order. */
static uint64_t exact_time(const struct order *o)
{
    return o->status == ORDER_HELD ? o->expires_ms : o->changed_ms;
}

/* Converts a time to a 32-bit heap key, in units of 1024 ms. */
static uint32_t coarse_time(uint64_t time_ms)
{
    uint64_t units = time_ms >> 10;
    return units > UINT32_MAX ? UINT32_MAX : (uint32_t)units;
}

/* Returns true if heap entry `a` has an earlier time than `b`. If the times are equal, the order
 * that was created first is earlier. `context` is the store. */
static bool entry_is_earlier(const void *context, const void *a, const void *b)
{
    const struct heap_entry *x = a, *y = b;
    /* The keys are rounded times, so the exact times are needed only if the keys are equal. */
    if (x->key != y->key) {
        return x->key < y->key;
    }
    const struct order_record *record_x = record_at(context, x->slot),
                              *record_y = record_at(context, y->slot);
    uint64_t time_x = exact_time(record_x->v), time_y = exact_time(record_y->v);
    return time_x != time_y ? time_x < time_y : record_x->serial < record_y->serial;
}

static void set_position(void *context, const void *item, size_t at)
{
    const struct heap_entry *entry = item;
    record_at(context, entry->slot)->pos = (uint32_t)at;
}

static const struct heap_rules by_time = { sizeof(struct heap_entry), entry_is_earlier,
                                           set_position };

bool heap_reserve(struct store *s, struct heap *h)
{
    if (h->len < h->cap) {
        return true;
    }
    uint32_t cap = h->cap == 0 ? 64 : h->cap + h->cap / 8;
    struct heap_entry *entries = slab_alloc(&s->slab, sizeof *entries * cap);
    if (entries == NULL) {
        return false;
    }
    if (h->len > 0) {
        memcpy(entries, h->entries, sizeof *entries * h->len);
    }
    slab_free(&s->slab, h->entries, sizeof *entries * h->cap);
    h->entries = entries;
    h->cap = cap;
    return true;
}

void heap_insert(struct store *s, struct heap *h, uint32_t slot)
{
    ASSERT(h->len < h->cap);
    const struct heap_entry entry = { coarse_time(exact_time(record_at(s, slot)->v)), slot };
    h->len++;
    heap_put(&by_time, s, h->entries, h->len, h->len - 1, &entry);
}

void heap_remove(struct store *s, struct heap *h, uint32_t slot)
{
    uint32_t at = record_at(s, slot)->pos;
    ASSERT(at < h->len && h->entries[at].slot == slot);
    record_at(s, slot)->pos = 0;
    h->len--;
    /* Fill the gap with the last entry, unless that is the entry being removed. */
    if (at < h->len) {
        const struct heap_entry last = h->entries[h->len];
        heap_put(&by_time, s, h->entries, h->len, at, &last);
    }
}

void heap_close(struct store *s, struct heap *h)
{
    slab_free(&s->slab, h->entries, sizeof *h->entries * h->cap);
}
