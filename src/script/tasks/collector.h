/* Collects the garbage of a script with a large heap between time slices.
 *
 * Lua's collector works in proportion to what was allocated, so one large table makes it go through
 * the whole heap at once, and the event loop would stall. It is therefore stopped, and the VM's
 * tasks spend their turns on one short step each until a cycle is complete. */
#ifndef USHER_SCRIPT_COLLECTOR_H
#define USHER_SCRIPT_COLLECTOR_H

#include "sandbox/sandbox.h"

struct heap_collector {
    size_t next_bytes; /* The heap's size at which a cycle begins. 0 while Lua's collector runs. */
    bool is_in_cycle;
    bool has_begun_last; /* The cycle before closing has begun. */
};

/* Call it before a time slice. Returns true if it has used the turn, so that no task may run. */
bool collector_take_turn(struct heap_collector *c, struct sandbox *sb);
/* Call it until it returns false before closing a sandbox, which frees all that is left at once. */
bool collector_take_last_turn(struct heap_collector *c, struct sandbox *sb);

#endif
