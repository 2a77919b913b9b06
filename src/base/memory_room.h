/* Tells whether this process can take more memory without being killed. Linux grants allocations
 * that it cannot back, so a failed malloc() is no protection. The functions read files of /proc and
 * /sys, so call them on a worker thread. */
#ifndef USHER_BASE_MEMORY_ROOM_H
#define USHER_BASE_MEMORY_ROOM_H

#include <stdint.h>

#include "base/error.h"

/* Returns the least of what the machine, the process's control groups and its resource limits have
 * left, or UINT64_MAX if none is known. `root` precedes the paths, and is "" except in tests. */
uint64_t memory_room_bytes(const char *root);

/* Returns 0 if `bytes` fit with a margin, beside all other reservations. The caller then releases
 * them once it has allocated them. Otherwise returns ERR_LIMIT with a message about `what`. */
int memory_room_reserve(uint64_t bytes, const char *what, struct error *e);
void memory_room_release(uint64_t bytes);

#endif
