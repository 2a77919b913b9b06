/* A sampling profiler for all sandboxes of the calling thread. It adds up time by call stack. While
 * no profile runs, these functions cost one comparison. */
#ifndef USHER_SANDBOX_CPU_PROFILE_H
#define USHER_SANDBOX_CPU_PROFILE_H

#include <lua.h>
#include <stdbool.h>

/* Implements cpu_profile(ms), which starts a profile that ends by itself. It returns nothing if one
 * is running already, and otherwise an iterator to use after the end. The iterator returns each
 * stack, as "WORK;FILE:LINE;..." with the innermost function last, and its nanoseconds. */
int cpu_profile_start(lua_State *L);
/* Returns the instructions until the next cpu_profile_sample(), which are at most `usual`. */
int cpu_profile_quantum(int usual);

/* Names the work that begins. `hook_depth` points to the number of running hooks, or is NULL. All
 * three must stay valid until cpu_profile_end(). */
void cpu_profile_begin(const char *kind, const char *name, const int *hook_depth);
/* Names the hook that is about to run inside `depth` others. `name` must be static. */
void cpu_profile_hook(int depth, const char *name);
/* Attributes the time since the previous sample to the stack of `L`. Never raises an error. */
void cpu_profile_sample(lua_State *L);
void cpu_profile_end(lua_State *L);

#endif
