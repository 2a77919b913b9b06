/* Runs Lua code for one call at a time.
 *
 * All Lua code runs in a single reusable coroutine. engine_run() starts a C function in that
 * coroutine, and the run can end in three ways:
 *
 * - That function returns, and the coroutine is ready for the next run.
 * - The script exceeds its instruction or CPU budget, and is suspended. The coroutine is replaced,
 *   not resumed.
 * - An error escapes because memory or C stack ran out. The coroutine is dead and is replaced. */
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "policy/engine/engine.h"
#include "policy/response/response.h"
#include "policy/rules/rules.h"
#include "policy/vm/atomic.h"
#include "policy/vm/diagnostics.h"
#include "sandbox/blame.h"
#include "sandbox/cpu_profile.h"
#include "store/ledger/ledger.h"

/* ---- The coroutine ---- */

/* Creates the VM's coroutine. The garbage collector frees the previous one. */
static int make_coroutine(lua_State *L)
{
    struct policy_engine *engine = engine_of(vm_of(L));
    lua_State *co = lua_newthread(L);
    luaL_unref(L, LUA_REGISTRYINDEX, engine->co_ref);
    engine->co_ref = LUA_NOREF; /* In case luaL_ref() raises an out-of-memory error. */
    engine->co_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    engine->co = co;
    return 0;
}

static int replace_coroutine(struct policy_engine *engine, struct error *e)
{
    lua_State *L = engine->vm.sb.L;
    engine->co = NULL;
    lua_settop(L, 0);
    lua_pushcfunction(L, make_coroutine);
    if (lua_pcall(L, 0, 0, 0) != LUA_OK) {
        lua_settop(L, 0);
        return error_set(e, ERR_NOMEM, "out of memory for a coroutine");
    }
    return 0;
}

/* Returns the CPU time limit of the current call. Client requests get a short limit so that they
 * cannot stall the node. Operators get more, because they upload entire seating charts. The
 * operators' limit also applies while a policy is loaded and examined. */
static uint64_t cpu_ms_max(struct policy *p)
{
    bool is_operator_command = p->call != NULL && p->call->def->access > ACCESS_CLIENT;
    bool is_loading = p->store == NULL || engine_of(p)->is_examining;
    return is_loading || is_operator_command ? engine_of(p)->operator_ms_max : POLICY_CPU_MS_MAX;
}

/* Reports that a call exceeded its CPU or instruction budget, with the location and the most
 * expensive rule. */
static void set_budget_error(struct policy *p, uint64_t budget, struct error *e)
{
    const struct sandbox *sb = &p->sb;
    const struct rule_cost *rule = rules_costliest(p);
    char culprit[sizeof rule->name + 64] = "";
    if (rule != NULL) {
        (void)snprintf(culprit, sizeof culprit, "; the rule '%s' ran %u%% of the instructions",
                       rule->name, (unsigned)(rule->instructions * 100 / sb->spent));
    }
    const char *where = sb->where[0] != 0 ? sb->where : "its start";
    /* If the instruction budget is not used up, it was the CPU time limit that stopped the call. */
    if (sb->spent <= budget) {
        (void)error_set(e, ERR_INTERNAL, "ran over its budget of %llu ms of CPU time at %s%s",
                        (unsigned long long)sb->cpu_ms_max, where, culprit);
    } else {
        (void)error_set(e, ERR_INTERNAL, "ran over its budget of %llu instructions at %s%s",
                        (unsigned long long)budget, where, culprit);
    }
    if (rule == NULL && blame_is_ours(where)) {
        error_hint(e, "this happened in Usher's own code; ask for less in one request, or report "
                      "this message as a bug");
    } else {
        error_hint(e,
                   "check the policy or command for an infinite loop, or do less work per request");
    }
}

/* If a plugin ran out of instructions or memory during the current engine_run(), prefixes the
 * message of `e` with that plugin's name. Does nothing if `e` is NULL or is not an ERR_INTERNAL
 * error. */
static void name_exhausting_plugin(struct policy *p, struct error *e)
{
    if (p->plugins.exhausted && e != NULL && e->code == ERR_INTERNAL) {
        error_prefix(e, "plugin %s", p->plugins.failed);
    }
}

int engine_run(struct policy *p, lua_CFunction f, uint64_t budget, struct error *e)
{
    struct policy_engine *engine = engine_of(p);
    if (engine->co == NULL && replace_coroutine(engine, e) != 0) {
        return e->code;
    }
    lua_State *co = engine->co;
    int results = 0;
    lua_settop(co, 0);
    lua_pushcfunction(co, f);
    p->sb.cpu_ms_max = cpu_ms_max(p);
    p->plugins.exhausted = false;
    p->unfinished = ATOMIC_NONE;
    sandbox_arm(&p->sb, co, budget);
    rules_reset_costs(p);
    cpu_profile_begin(p->call != NULL ? "command" : "timed",
                      p->call != NULL ? p->call->def->name : "work", &p->rule_state.hook_depth);
    int status = lua_resume(co, p->sb.L, 0, &results);
    cpu_profile_end(co);
    sandbox_disarm(co);
    engine->no_memory = engine->no_memory || p->sb.no_memory;
    if (status == LUA_OK && !p->sb.over) {
        /* `f` returned normally and within its budget. The response can still hold an error that
         * `f` caught. If a plugin's resource limit caused that error, add the plugin's name. */
        name_exhausting_plugin(p, p->out != NULL ? &p->out->error : NULL);
        lua_settop(co, 0);
        return 0;
    }
    if (p->sb.over) {
        set_budget_error(p, budget, e);
    } else {
        const char *why = lua_type(co, -1) == LUA_TSTRING ? lua_tostring(co, -1) : "unknown error";
        (void)error_set(e, ERR_INTERNAL, "%s", why);
    }
    name_exhausting_plugin(p, e);
    (void)replace_coroutine(engine, NULL);
    return ERR_INTERNAL;
}

/* A rejection has no location, because it is meant for a client. Without one it is a failure. */
static void name_rejecter(struct policy *p, struct error *e)
{
    if (p->rejected.where[0] != 0 && !p->wrote_too_much) { /* That message has its location. */
        error_prefix(e, "%s", p->rejected.where);
    }
    if (p->plugins.failed[0] == 0) {
        memcpy(p->plugins.failed, p->rejected.plugin, sizeof p->rejected.plugin);
    }
}

bool engine_run_hook(struct policy *p, lua_CFunction f, enum hook hook, size_t turn)
{
    struct policy_engine *engine = engine_of(p);
    struct error e;
    error_clear(&e);
    size_t mark = store_tx_mark(p->store);
    uint32_t freed_count_before = p->freed.count;
    /* p->plugins.failed may still name a plugin that failed earlier. Move that name to
     * `earlier_failed`, so that an error in this hook is not blamed on that plugin. The name is
     * restored if this hook succeeds. */
    char earlier_failed[sizeof p->plugins.failed];
    (void)policy_failed_plugin(p, earlier_failed);
    engine->hook_turn = turn;
    p->out->code = 0;
    p->wrote_too_much = false;
    p->rejected.where[0] = p->rejected.plugin[0] = 0;
    int rc = engine_run(p, f, engine->budget, &e);
    if (rc == 0 && p->out->code == 0) {
        memcpy(p->plugins.failed, earlier_failed, sizeof earlier_failed);
        return true;
    }
    engine->unreported_error = rc != 0 ? e : p->out->error;
    if (rc == 0 && p->out->code != ERR_INTERNAL) {
        name_rejecter(p, &engine->unreported_error);
    }
    error_prefix(&engine->unreported_error, "the hook `%s`", hook_names[hook]);
    store_tx_undo_to(p->store, mark);
    p->freed.count = freed_count_before;
    return false;
}

/* ---- Beginning and ending a call ------------------------------------------------------------- */

void engine_begin(struct policy *p, struct store *s, const struct call *call,
                  const struct policy_user *user, uint64_t now_ms, uint64_t index,
                  struct policy_response *out)
{
    p->epoch++;
    p->store = s;
    p->call = call;
    p->user = user;
    p->now_ms = now_ms;
    p->index = index;
    p->out = out;
    p->wrote = p->wrote_too_much = false;
    p->read_only = false;
    p->dry_run = false;
    p->serves_waiting_list = false;
    p->rule_state.depth = 0;
    p->rule_state.hook_depth = 0;
    p->rule_state.defers_hooks = false;
    p->rule_state.hidden.customer = SPAN_EMPTY;
    p->guest_usage.orders_count = 0;
    p->guest_usage.mails = false;
    p->rule_state.stack_start = (uintptr_t)__builtin_frame_address(0);
    p->freed.count = 0;
    p->billing = (struct billing){ .ledger_before = ledger_count(s) };
    /* p->plugins.failed names the plugin that caused the latest error. Clear the name only for a
     * client's request. Background work (`call` is NULL), such as expiring holds, needs the name to
     * survive several calls of this function. */
    if (call != NULL) {
        p->plugins.failed[0] = 0;
    }
}

void engine_end(struct policy *p)
{
    p->store = NULL;
    p->call = NULL;
    p->user = NULL;
    p->out = NULL;
    engine_of(p)->repeated_result = NULL;
}

/* Handles the `status` of the protected call in engine_catch_errors(). If that call failed,
 * converts the error value on top of the stack into the response. For a dry run, it adds each
 * rule's result. If diagnostics are being collected, it adds the traceback. */
static int handle_status(lua_State *L, int status, lua_KContext k)
{
    (void)k;
    struct policy *p = vm_of(L);
    struct policy_response *out = p->out;
    if (status == LUA_OK || status == LUA_YIELD) {
        return 0;
    }
    buf_clear(&out->json);
    out->order = out->order2 = span_make(NULL, 0);
    if (status == LUA_ERRMEM) {
        out->code = error_set(&out->error, ERR_INTERNAL,
                              "ran out of memory%s%s: the policy may use %zu MiB",
                              p->sb.high_memory_at[0] != 0 ? " at " : "", p->sb.high_memory_at,
                              p->sb.memory_max >> 20);
        return 0;
    }
    lua_pushcfunction(L, response_put_error);
    lua_insert(L, -2);
    if (lua_pcall(L, 1, 0, 0) != LUA_OK) {
        out->code = error_set(&out->error, ERR_INTERNAL,
                              "the error value could not be converted to a response");
        buf_clear(&out->fields);
        buf_clear(&out->facts);
    }
    if (p->dry_run && out->code != 0 && engine_of(p)->prerequisite.state != PREREQUISITE_RUNNING) {
        trace_put(L, &out->fields);
    }
    if (out->code != 0 && p->call != NULL && diagnostics_wanted(p)) {
        diagnostics_explain(p, out);
    }
    return 0;
}

int engine_catch_errors(lua_State *L, lua_CFunction f)
{
    lua_pushcfunction(L, diagnostics_on_error);
    int handler = lua_gettop(L);
    lua_pushcfunction(L, f);
    /* If `f` yields, lua_pcallk() does not return, and Lua calls handle_status() later instead. */
    return handle_status(L, lua_pcallk(L, 0, 0, handler, 0, handle_status), 0);
}
