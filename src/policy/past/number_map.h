/* A hash table from numbers to numbers. A zeroed one is empty. */
#ifndef USHER_POLICY_PAST_NUMBER_MAP_H
#define USHER_POLICY_PAST_NUMBER_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct number_map {
    struct number_pair *pairs;
    size_t count, capacity;
};

/* Returns 0 if the key is absent. */
uint32_t number_map_get(const struct number_map *m, uint64_t key);
/* Adds a new key, whose value must not be 0. Returns false if out of memory. */
bool number_map_add(struct number_map *m, uint64_t key, uint32_t value);
/* Frees the memory, and leaves the map empty. */
void number_map_clear(struct number_map *m);

#endif
