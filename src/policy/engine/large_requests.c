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

bool engine_must_divide(struct policy *p)
{
    if (engine_of(p)->division != DIVISION_POSSIBLE) {
        return false;
    }
    bool has_most_jobs = p->jobs.epoch == p->epoch && p->jobs.enqueued >= JOBS_PER_TRANSACTION_MAX;
    if (!p->sb.over && !has_most_jobs) {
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
