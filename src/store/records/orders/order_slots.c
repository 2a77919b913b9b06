/* Reads orders by slot and tracks which slots have changed. See order_slots.h. */
#include "store/records/orders/order_slots.h"

#include <string.h>

#include "store/records/records.h"
#include "store/removals.h"

bool changed_slots_reserve(struct store *s)
{
    if (s->records.next / 64 < s->changed_words) {
        return true;
    }
    uint32_t words = s->changed_words == 0 ? 8 : s->changed_words * 2;
    uint64_t *bits = slab_alloc(&s->slab, sizeof *bits * words);
    if (bits == NULL) {
        return false;
    }
    memset(bits, 0, sizeof *bits * words);
    if (s->changed_words > 0) {
        memcpy(bits, s->changed_slots, sizeof *bits * s->changed_words);
    }
    slab_free(&s->slab, s->changed_slots, sizeof *bits * s->changed_words);
    s->changed_slots = bits;
    s->changed_words = words;
    return true;
}

uint32_t store_slot_end(const struct store *s) { return s->records.next; }

const struct order *store_slot_order(const struct store *s, uint32_t slot, uint64_t *serial)
{
    const struct order *o = slot > 0 && slot < s->records.next ? record_at(s, slot)->v : NULL;
    *serial = o != NULL ? record_at(s, slot)->serial : 0;
    return o;
}

uint64_t store_order_serial(const struct store *s, struct span id)
{
    uint32_t slot = order_find(s, id);
    return slot != 0 ? record_at(s, slot)->serial : store_removed_order_serial(s, id);
}

bool store_claim_changes(struct store *s)
{
    bool first = !s->changes_claimed;
    s->changes_claimed = true;
    return first;
}

uint32_t store_next_changed_slot(const struct store *s, uint32_t from)
{
    /* In the first word of the bitmap, ignore the bits below `from`. */
    uint64_t mask = UINT64_MAX << (from % 64);
    for (uint32_t word = from / 64; word < s->changed_words; word++, mask = UINT64_MAX) {
        uint64_t bits = s->changed_slots[word] & mask;
        if (bits != 0) {
            return word * 64 + (uint32_t)__builtin_ctzll(bits);
        }
    }
    return 0;
}

void store_acknowledge_slot(struct store *s, uint32_t slot)
{
    s->changed_slots[slot / 64] &= ~((uint64_t)1 << (slot % 64));
}
