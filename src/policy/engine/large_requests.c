/* Lets a built-in command do more work than one transaction's budget covers: in steps if it turns
 * out to be too large, or with more instructions if it cannot be divided. */
#include "policy/engine/engine.h"
#include "policy/objects/object.h"

int tx_is_too_large(lua_State *L)
{
    struct policy_engine *engine = engine_of(vm_of(L));
    object_check_tx(L);
    if (engine->division == DIVISION_NONE) {
        engine->division = DIVISION_POSSIBLE;
    }
    lua_pushboolean(L, engine->division == DIVISION_NEEDED);
    return 1;
}

static uint32_t jobs_added(const struct policy *p)
{
    return p->jobs.epoch == p->epoch ? p->jobs.enqueued : 0;
}

int tx_cost_of(lua_State *L)
{
    struct policy *p = vm_of(L);
    object_check_tx(L);
    luaL_argcheck(L, lua_gettop(L) == 2 && !p->read_only, 2, "a function in a write expected");
    const size_t mark = store_tx_mark(vm_store(L));
    const uint64_t budget = p->sb.budget, spent = p->sb.spent;
    const uint32_t jobs = jobs_added(p);
    int status = lua_pcall(L, 0, 0, 0);
    store_tx_undo_to(vm_store(L), mark);
    if (status != LUA_OK && p->sb.over) {
        return lua_error(L);
    }
    double of_budget = (double)(p->sb.spent - spent) / (double)engine_of(p)->budget;
    double of_jobs = ((double)jobs_added(p) - jobs) / JOBS_PER_TRANSACTION_MAX;
    double share = of_budget > of_jobs ? of_budget : of_jobs;
    p->sb.budget = budget + (p->sb.spent - spent);
    p->jobs.enqueued = jobs;
    lua_pushnumber(L, status == LUA_OK ? share : 0);
    return 1;
}

bool engine_must_divide(struct policy *p)
{
    if (engine_of(p)->division != DIVISION_POSSIBLE) {
        return false;
    }
    if (!p->sb.over && jobs_added(p) < JOBS_PER_TRANSACTION_MAX) {
        return false;
    }
    p->plugins.failed[0] = 0; /* The plugin that happened to reach the limit is not at fault. */
    engine_of(p)->division = DIVISION_NEEDED;
    return true;
}

int tx_allow(lua_State *L)
{
    object_check_tx(L);
    lua_Integer instructions = luaL_checkinteger(L, 2);
    luaL_argcheck(L, instructions >= 0 && instructions <= UINT32_MAX, 2, "out of range");
    sandbox_of(L)->budget += (uint64_t)instructions;
    return 0;
}
