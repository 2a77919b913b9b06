/* Running Lua for one call after the other.
 *
 * All Lua code runs in one coroutine that is used again and again. A call can end in three ways:
 *
 * - The coroutine's C function returns, and the coroutine waits for the next one.
 * - The budget hook suspends the coroutine in the middle of a script. It is never resumed: a new
 * one takes its place.
 * - An error leaves the coroutine, because there is no memory or no C stack. It is dead, and a new
 * one takes its place. */
#include <lauxlib.h>

#include "policy/answer/dry_run_trace.h"
#include "policy/answer/refusal.h"
#include "policy/engine/engine.h"

/* ---- The coroutine ---- */

/* The old coroutine, if any, is left to the collector. */
static int make_coroutine(lua_State *L)
{
    struct policy_engine *engine = engine_of(vm_of(L));
    lua_State *co = lua_newthread(L);
    luaL_unref(L, LUA_REGISTRYINDEX, engine->co_ref);
    engine->co_ref = LUA_NOREF;
    engine->co_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    engine->co = co;
    return 0;
}

static int renew_coroutine(struct policy_engine *engine, struct error *e)
{
    lua_State *L = engine->vm.sb.L;
    engine->co = NULL;
    lua_settop(L, 0);
    lua_pushcfunction(L, make_coroutine);
    if (lua_pcall(L, 0, 0, 0) != LUA_OK) {
        lua_settop(L, 0);
        return error_set(e, ERR_NOMEM, "no memory for a coroutine");
    }
    return 0;
}

/* What clients may ask for must not stop the node for long; operators bring whole houses. */
static uint64_t cpu_ms_max(struct policy *p)
{
    bool operators = p->call != NULL && p->call->def->access > ACCESS_CLIENT;
    return p->store != NULL && !operators ? POLICY_CPU_MS_MAX : engine_of(p)->operator_ms_max;
}

static void say_over_budget(const struct sandbox *sb, uint64_t budget, struct error *e)
{
    const char *where = sb->where[0] != 0 ? sb->where : "its start";
    if (sb->spent <= budget && sb->cpu_ms_max != 0) {
        (void)error_set(e, ERR_INTERNAL, "ran over its budget of %llu ms of computing at %s",
                        (unsigned long long)sb->cpu_ms_max, where);
    } else {
        (void)error_set(e, ERR_INTERNAL, "ran over its budget of %llu instructions at %s",
                        (unsigned long long)budget, where);
    }
    error_hint(e, "the policy or command loops, or does too much at once");
}

int engine_run(struct policy *p, lua_CFunction f, uint64_t budget, struct error *e)
{
    struct policy_engine *engine = engine_of(p);
    if (engine->co == NULL && renew_coroutine(engine, e) != 0) {
        return e->code;
    }
    lua_State *co = engine->co;
    int results = 0;
    lua_settop(co, 0);
    lua_pushcfunction(co, f);
    p->sb.cpu_ms_max = cpu_ms_max(p);
    sandbox_arm(&p->sb, co, budget);
    int status = lua_resume(co, p->sb.L, 0, &results);
    sandbox_disarm(co);
    engine->no_memory = engine->no_memory || p->sb.no_memory;
    if (status == LUA_OK && !p->sb.over) {
        lua_settop(co, 0);
        return 0;
    }
    if (p->sb.over) {
        say_over_budget(&p->sb, budget, e);
    } else {
        const char *why = lua_type(co, -1) == LUA_TSTRING ? lua_tostring(co, -1) : "unknown error";
        (void)error_set(e, ERR_INTERNAL, "%s", why);
    }
    (void)renew_coroutine(engine, NULL);
    return ERR_INTERNAL;
}

/* ---- A call ---- */

void engine_begin(struct policy *p, struct store *s, const struct call *call,
                  const struct policy_user *user, uint64_t now_ms, uint64_t index,
                  struct policy_answer *out)
{
    p->epoch++;
    p->store = s;
    p->call = call;
    p->user = user;
    p->now_ms = now_ms;
    p->index = index;
    p->out = out;
    p->wrote = false;
    p->read_only = false;
    p->dry_run = false;
    p->with_codes = false;
    p->judging.depth = 0;
    p->judging.hook_depth = 0;
    p->freed.count = 0;
}

void engine_end(struct policy *p)
{
    p->store = NULL;
    p->call = NULL;
    p->user = NULL;
    p->out = NULL;
    engine_of(p)->again = NULL;
}

/* The end of engine_answer, with the error value on top if there is one. */
static int take_outcome(lua_State *L, int status, lua_KContext k)
{
    (void)k;
    struct policy *p = vm_of(L);
    struct policy_answer *out = p->out;
    if (status == LUA_OK || status == LUA_YIELD) {
        return 0;
    }
    buf_clear(&out->json);
    out->order = out->order2 = span_make(NULL, 0);
    if (status == LUA_ERRMEM) {
        out->code = error_set(&out->error, ERR_INTERNAL,
                              "ran out of memory%s%s: the policy may use %zu MiB",
                              p->sb.full[0] != 0 ? " at " : "", p->sb.full, p->sb.memory_max >> 20);
        return 0;
    }
    lua_pushcfunction(L, refusal_answer);
    lua_insert(L, -2);
    if (lua_pcall(L, 1, 0, 0) != LUA_OK) {
        out->code = error_set(&out->error, ERR_INTERNAL, "an error that cannot be shown");
        buf_clear(&out->fields);
        buf_clear(&out->facts);
    }
    if (p->dry_run && out->code != 0) {
        trace_put(L, &out->fields);
    }
    return 0;
}

int engine_answer(lua_State *L, lua_CFunction f)
{
    lua_pushcfunction(L, f);
    return take_outcome(L, lua_pcallk(L, 0, 0, 0, 0, take_outcome), 0);
}
