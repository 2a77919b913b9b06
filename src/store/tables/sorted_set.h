/* A set of nonzero element numbers below 2^31, sorted bytewise by keys that the owner supplies.
 * It needs 12 bytes for each element, and reads only one element's key in a search. */
#ifndef USHER_STORE_SORTED_SET_H
#define USHER_STORE_SORTED_SET_H

#include "store/tables/tables.h"

#define SORTED_KEY_BYTES 24

/* Returns an element's key, which must not change while the element is in the set. A computed key
 * can be written to `room`. */
typedef struct span sorted_key_fn(const void *arg, uint32_t n, char room[SORTED_KEY_BYTES]);

struct sorted_set {
    struct pool forks;
    uint32_t root;
    sorted_key_fn *key;
    const void *arg;
};

enum sorted_seek { SEEK_FROM, SEEK_AFTER, SEEK_UP_TO };

void sorted_init(struct sorted_set *t, struct slab *memory, sorted_key_fn *key, const void *arg);
/* Ensures that the set can grow by `count` elements. Returns false if out of memory. */
bool sorted_reserve(struct sorted_set *t, uint32_t count);
/* Adds an element. Returns false, and does nothing, if the set already has one with its key. */
bool sorted_insert(struct sorted_set *t, uint32_t n);
/* Removes the element with this key, which must be in the set, and returns it. */
uint32_t sorted_remove(struct sorted_set *t, struct span key);
/* Returns the first element from or after `key`, or the last one up to it. Returns 0 for none. */
uint32_t sorted_seek(const struct sorted_set *t, struct span key, enum sorted_seek how);
void sorted_close(struct sorted_set *t);

#endif
