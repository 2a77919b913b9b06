/* See slices.h. A sandbox has at most one paused function, so it keeps that function's state. */
#include "sandbox/slices.h"

#include <string.h>

#include "base/mem.h"

static int give_results(lua_State *L, int status, lua_KContext results)
{
    (void)L, (void)status;
    return (int)results;
}

static int resume_work(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    struct sandbox *sb = sandbox_of(L);
    int results = sb->paused_work(L, sb->paused_state);
    sb->sliced = true;
    sb->is_paused = results == SANDBOX_PAUSE;
    /* It also yields at the end. A loop of sorts would otherwise shut out the other coroutines. */
    return lua_yieldk(L, 0, results, sb->is_paused ? resume_work : give_results);
}

int slices_run(lua_State *L, sandbox_work work, void *state, size_t state_bytes)
{
    int results = work(L, state);
    if (results != SANDBOX_PAUSE) {
        return results;
    }
    struct sandbox *sb = sandbox_of(L);
    mem_free(sb->paused_state);
    sb->paused_state = mem_alloc(state_bytes);
    if (sb->paused_state == NULL) {
        return luaL_error(L, "not enough memory");
    }
    memcpy(sb->paused_state, state, state_bytes);
    sb->paused_work = work;
    sb->sliced = sb->is_paused = true;
    return lua_yieldk(L, 0, 0, resume_work);
}
