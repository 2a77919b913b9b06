/* Uses linear probing. The capacity is a power of two, and at most half of it is in use. */
#include "policy/past/number_map.h"

#include "base/hash.h"
#include "base/mem.h"

#define FIRST_CAPACITY 256

struct number_pair {
    uint64_t key;
    uint32_t value;
};

static struct number_pair *pair_for(const struct number_map *m, uint64_t key)
{
    size_t at = hash_mix(key, 1) & (m->capacity - 1);
    while (m->pairs[at].value != 0 && m->pairs[at].key != key) {
        at = (at + 1) & (m->capacity - 1);
    }
    return &m->pairs[at];
}

uint32_t number_map_get(const struct number_map *m, uint64_t key)
{
    return m->count > 0 ? pair_for(m, key)->value : 0;
}

bool number_map_add(struct number_map *m, uint64_t key, uint32_t value)
{
    if (m->count * 2 >= m->capacity) {
        const size_t capacity = m->capacity > 0 ? m->capacity * 2 : FIRST_CAPACITY;
        struct number_map larger = { mem_zalloc(capacity * sizeof *m->pairs), m->count, capacity };
        if (larger.pairs == NULL) {
            return false;
        }
        for (size_t i = 0; i < m->capacity; i++) {
            if (m->pairs[i].value != 0) {
                *pair_for(&larger, m->pairs[i].key) = m->pairs[i];
            }
        }
        mem_free(m->pairs);
        *m = larger;
    }
    *pair_for(m, key) = (struct number_pair){ key, value };
    m->count++;
    return true;
}

void number_map_clear(struct number_map *m)
{
    mem_free(m->pairs);
    *m = (struct number_map){ 0 };
}
