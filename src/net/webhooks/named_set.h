/* Remembers the orders or events that the messages of one log entry have named. */
#ifndef USHER_NET_NAMED_SET_H
#define USHER_NET_NAMED_SET_H

#include "base/buf.h"

/* It starts zeroed, and keeps only a 64-bit hash of each ID. */
struct named_set {
    uint64_t *slots;
    size_t count, capacity;
};

void named_set_add(struct named_set *set, struct span id); /* Aborts if memory runs out. */
bool named_set_has(const struct named_set *set, struct span id);
void named_set_free(struct named_set *set);

#endif
