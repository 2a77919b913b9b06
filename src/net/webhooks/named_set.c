/* A hash table with linear probing, in which 0 marks a free slot. It is at most half full. */
#include "net/webhooks/named_set.h"

#include <string.h>

#include "base/hash.h"
#include "base/mem.h"

#define FIRST_CAPACITY 16

static uint64_t hash_of(struct span id)
{
    const uint64_t hash = hash64(id.data, id.len);
    return hash != 0 ? hash : 1;
}

/* Returns the slot that has the hash, or the free one in which it belongs. */
static uint64_t *slot_of(const struct named_set *set, uint64_t hash)
{
    size_t i = hash % set->capacity;
    while (set->slots[i] != 0 && set->slots[i] != hash) {
        i = (i + 1) % set->capacity;
    }
    return &set->slots[i];
}

static void insert(struct named_set *set, uint64_t hash)
{
    uint64_t *slot = slot_of(set, hash);
    set->count += *slot == 0;
    *slot = hash;
}

static void grow(struct named_set *set)
{
    struct named_set larger = { .capacity =
                                    set->capacity > 0 ? 2 * set->capacity : FIRST_CAPACITY };
    larger.slots = mem_must_alloc(larger.capacity * sizeof *larger.slots);
    memset(larger.slots, 0, larger.capacity * sizeof *larger.slots);
    for (size_t i = 0; i < set->capacity; i++) {
        if (set->slots[i] != 0) {
            insert(&larger, set->slots[i]);
        }
    }
    mem_free(set->slots);
    *set = larger;
}

void named_set_add(struct named_set *set, struct span id)
{
    if (2 * set->count >= set->capacity) {
        grow(set);
    }
    insert(set, hash_of(id));
}

bool named_set_has(const struct named_set *set, struct span id)
{
    return set->count > 0 && *slot_of(set, hash_of(id)) != 0;
}

void named_set_free(struct named_set *set) { mem_free(set->slots); }
