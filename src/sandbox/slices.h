/* Lets a long library function, such as table.sort, end a script's time slice and continue in the
 * next one. It pauses between its own steps, so a callback of the script never yields. */
#ifndef USHER_SANDBOX_SLICES_H
#define USHER_SANDBOX_SLICES_H

#include "sandbox/sandbox.h"
#include "sandbox/sandbox_budget.h"

#define SANDBOX_PAUSE          (-1)
#define SLICES_STEPS_PER_CLOCK 256

/* Returns whether the running C function may pause. `L` must belong to a sandbox. */
static inline bool slices_may_pause(lua_State *L)
{
    return sandbox_of(L)->slice != 0 && lua_isyieldable(L);
}

/* Counts one step of a function that may pause, and returns whether it should. MAY_RAISE */
static inline bool slices_pause_is_due(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    if (++sb->unclocked_steps % SLICES_STEPS_PER_CLOCK == 0) {
        sandbox_check(L);
    }
    return sb->slice_is_used;
}

/* Calls `work` until it has results. Use it only as `return slices_run(...)` in a C function that
 * Lua has called. `state` must not point into itself, because it moves. MAY_RAISE */
int slices_run(lua_State *L, sandbox_work work, void *state, size_t state_bytes);

/* These two surround work that cannot pause, to which sb->indivisible.ms_max then applies. Only the
 * outermost such work counts. After an error, the budget hook ends it. The hook also limits Lua
 * code that any other function in C calls, so only a loop in C needs them. */
static inline void slices_begin_indivisible(lua_State *L, const char *name)
{
    struct sandbox *sb = sandbox_of(L);
    if (sb->indivisible.ms_max != 0 && lua_isyieldable(L)) {
        if (sb->indivisible.name == NULL) { /* Otherwise a loop of failures would never add up. */
            sb->indivisible.since_ns = 0;
        }
        sb->indivisible.name = name;
        sb->indivisible.is_exempt = false;
    }
}

static inline void slices_end_indivisible(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    if (sb->indivisible.name != NULL && lua_isyieldable(L)) {
        sb->indivisible.name = NULL;
        sb->indivisible.is_exempt = false;
        /* A loop could repeat the work hundreds of times before the hook is due. */
        if (sb->slice_is_used) {
            sandbox_check_soon(sb);
        }
    }
}

/* These two surround work of the host's own that is bounded and that a script cannot divide, such
 * as loading a built-in module. Pass the result of the first to the second. */
static inline bool slices_begin_exempt(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    const bool was_exempt = sb->indivisible.is_exempt;
    sb->indivisible.is_exempt = true;
    return was_exempt;
}

static inline void slices_end_exempt(lua_State *L, bool was_exempt)
{
    struct sandbox *sb = sandbox_of(L);
    sb->indivisible.is_exempt = was_exempt;
    sb->indivisible.since_ns = 0;
}

#endif
