/* The policy's scheduled work: the once-a-minute work (policy_tick()), and work that is due at a
 * stored time. Features declare theirs as lua/engine/timed_work.lua describes.
 *
 * Each minute, the `tick` hooks run first, and then the features' work. waiting_sweep() comes last.
 *
 * While a leap of the time has not been accepted, no hook runs, and only work that declares so.
 *
 * All steps depend only on the state, so it is harmless if a new leader repeats them within the
 * same minute. */
#include "base/text.h"
#include "policy/engine/engine.h"
#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"
#include "store/time_back.h"

/* The number of digits of the time in a key that schedules work. */
#define DUE_DIGITS 15

static bool has_tick_hook(const struct policy *p)
{
    return p->plugins.hooks_count[HOOK_TICK] > 0 || p->active.sets[0].hooks[HOOK_TICK] != LUA_NOREF;
}

/* Calls one `tick` hook. The engine's field `hook_turn` selects the hook: 0 means the policy's, and
 * n means the nth plugin's. */
static int run_tick_hook(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (hooks_push_global(L, HOOK_TICK, engine_of(p)->hook_turn)) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_call(L, 1, 0);
    }
    return 0;
}

static int tick_entry(lua_State *L) { return engine_catch_errors(L, run_tick_hook); }

/* ---- The features' work ---- */

void tick_declare_work(lua_State *L)
{
    struct policy_engine *engine = engine_of(vm_of(L));
    vm_push_builtin_function(L, "engine.timed_work", "load");
    lua_newtable(L);
    vm_set_integer(L, "keep_contacts_ms", (int64_t)vm_of(L)->keep_contacts_ms);
    lua_call(L, 1, 1);
    int list = lua_gettop(L);
    if (lua_rawlen(L, list) > TIMED_WORK_MAX) {
        luaL_error(L,
                   "the files features/*/timed_work.lua declare %d pieces of work, but at most %d "
                   "are allowed: let one piece handle several kinds of keys",
                   (int)lua_rawlen(L, list), TIMED_WORK_MAX);
    }
    while (lua_rawgeti(L, list, (lua_Integer)engine->timed_count + 1) == LUA_TTABLE) {
        int declared = lua_gettop(L);
        struct timed_work *work = &engine->timed[engine->timed_count++];
        work->prefix = vm_text_member(L, declared, "prefix");
        work->always = vm_flag_member(L, declared, "always");
        work->at_key_time = vm_flag_member(L, declared, "at_key_time");
        work->despite_leap = vm_flag_member(L, declared, "despite_leap");
        lua_getfield(L, declared, "run");
        work->run = luaL_ref(L, LUA_REGISTRYINDEX);
        lua_settop(L, list);
    }
    lua_settop(L, list);
    (void)luaL_ref(L, LUA_REGISTRYINDEX); /* Keeps the prefixes alive. */
}

static int call_timed_work(lua_State *L)
{
    struct policy_engine *engine = engine_of(vm_of(L));
    lua_rawgeti(L, LUA_REGISTRYINDEX, engine->timed[engine->hook_turn].run);
    lua_rawgeti(L, LUA_REGISTRYINDEX, engine->vm.tx);
    lua_call(L, 1, 0);
    return 0;
}

static int timed_work_entry(lua_State *L) { return engine_catch_errors(L, call_timed_work); }

static bool has_leapt(const struct store *s) { return store_time_leap(s).to_ms != 0; }

static bool may_run(const struct timed_work *work, const struct store *s)
{
    return work->despite_leap || !has_leapt(s);
}

static bool runs_each_minute(const struct timed_work *work, const struct store *s)
{
    return !work->at_key_time && (work->always || store_key_at(s, work->prefix, 0).len > 0) &&
           may_run(work, s);
}

/* Returns the time in the work's first key, which is the earliest, or UINT64_MAX. */
static uint64_t due_ms(const struct timed_work *work, const struct store *s)
{
    struct span key = work->at_key_time ? store_key_at(s, work->prefix, 0) : SPAN_EMPTY;
    int64_t due;
    bool has_time = key.len >= work->prefix.len + DUE_DIGITS &&
                    text_int64(span_make(key.data + work->prefix.len, DUE_DIGITS), &due);
    return has_time && may_run(work, s) ? (uint64_t)due : UINT64_MAX;
}

static bool has_minute_work(const struct policy *p, const struct store *s)
{
    const struct policy_engine *engine = (const struct policy_engine *)p;
    bool any = has_tick_hook(p) && !has_leapt(s);
    for (size_t i = 0; !any && i < engine->timed_count; i++) {
        any = runs_each_minute(&engine->timed[i], s);
    }
    return any;
}

static bool has_time(struct policy *p)
{
    struct tick *t = engine_of(p)->tick;
    return t->cb(t->arg, POLICY_TICK, SPAN_EMPTY);
}

/* Each piece of work runs like a `tick` hook: it has its own budget, and a failure undoes only its
 * own changes. If time runs out, the remaining pieces are left to another transaction. */
static void run_minute_work(struct policy *p)
{
    struct policy_engine *engine = engine_of(p);
    /* Hook number 0 is the policy's hook. The plugins' hooks are numbered from 1. */
    const size_t hooks = 1 + p->plugins.hooks_count[HOOK_TICK], first = engine->minute_step;
    engine->minute_step = 0;
    for (size_t i = first; i < hooks + engine->timed_count; i++) {
        bool is_hook = i < hooks;
        if (is_hook ? has_leapt(p->store)
                    : !runs_each_minute(&engine->timed[i - hooks], p->store)) {
            continue;
        }
        if (i > first && !has_time(p)) {
            engine->minute_step = i;
            break;
        }
        engine_run_hook(p, is_hook ? tick_entry : timed_work_entry, HOOK_TICK,
                        is_hook ? i : i - hooks);
    }
    waiting_serve(p);
}

static void run_due_work(struct policy *p)
{
    struct policy_engine *engine = engine_of(p);
    const size_t first = engine->due_step;
    bool has_run = false;
    engine->due_step = 0;
    for (size_t i = first; i < first + engine->timed_count; i++) {
        const size_t turn = i % engine->timed_count;
        if (due_ms(&engine->timed[turn], p->store) > p->now_ms) {
            continue;
        }
        if (has_run && !has_time(p)) {
            /* Beyond the end, the work that is due has been tried by the previous call. */
            engine->due_step = i < engine->timed_count ? i : 0;
            break;
        }
        engine_run_hook(p, timed_work_entry, HOOK_TICK, turn);
        has_run = true;
    }
    waiting_serve(p);
}

/* ---- Transactions ---- */

bool tick_transaction(struct policy *p, struct tick *t, const char *command,
                      void (*work)(struct policy *p))
{
    struct policy_response out = { 0 };
    store_tx_begin(t->store);
    engine_begin(p, t->store, NULL, NULL, t->now_ms, t->index, &out);
    engine_of(p)->tick = t;
    work(p);
    engine_of(p)->tick = NULL;
    (void)bill_hook_run(p, /*veto_until=*/0, NULL);
    engine_end(p);
    policy_response_free(&out);
    t->has_time = t->cb(t->arg, command, store_tx_effects(t->store));
    if (store_tx_effects(t->store).len == 0) {
        store_tx_undo(t->store);
        return false;
    }
    store_tx_end(t->store);
    return true;
}

bool policy_tick(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index, bool begin,
                 policy_transaction_cb *cb, void *arg)
{
    struct tick t = { s, now_ms, index, cb, arg, .has_time = true };
    struct policy_engine *engine = engine_of(p);
    if (begin) {
        engine->minute_step = 0;
    }
    if (begin ? has_minute_work(p, s) : engine->minute_step != 0) {
        (void)tick_transaction(p, &t, POLICY_TICK, run_minute_work);
    }
    return waiting_sweep(p, &t, begin) && engine->minute_step == 0;
}

bool policy_wants_tick(const struct policy *p, const struct store *s)
{
    return has_minute_work(p, s) || waiting_exists(s);
}

uint64_t policy_work_due_ms(const struct policy *p, const struct store *s)
{
    const struct policy_engine *engine = (const struct policy_engine *)p;
    uint64_t earliest = UINT64_MAX;
    for (size_t i = 0; i < engine->timed_count; i++) {
        uint64_t due = due_ms(&engine->timed[i], s);
        earliest = due < earliest ? due : earliest;
    }
    return earliest;
}

bool policy_run_due_work(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index,
                         policy_transaction_cb *cb, void *arg)
{
    struct tick t = { s, now_ms, index, cb, arg, .has_time = true };
    uint64_t before = store_digest(s);
    (void)tick_transaction(p, &t, POLICY_TICK, run_due_work);
    return store_digest(s) != before || engine_of(p)->due_step != 0;
}
