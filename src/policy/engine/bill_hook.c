/* Runs the `bill` hooks at the end of a transaction.
 *
 * The lines come from the ledger entries that the transaction has added, so no code that changes a
 * bill needs to know about the hook. The policy and each plugin get one run with a budget of its
 * own, for all orders: a command that works until its budget is nearly used up leaves them enough,
 * and a hook that loops stalls the node only once. */
#include "policy/engine/engine.h"
#include "policy/objects/object.h"
#include "policy/objects/orders/bill_values.h"
#include "policy/rules/rules.h"
#include "policy/tx/tx.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

/* Pushes a list with one element for each order that has new lines. An element lists the serial
 * numbers of that order's entries. [-0, +1] */
static void push_billed_orders(lua_State *L)
{
    const struct policy *p = vm_of(L);
    struct ledger_entry entry;
    lua_newtable(L);
    lua_newtable(L);
    int by_id = lua_gettop(L), list = by_id - 1;
    for (uint32_t serial = p->billing.ledger_before; serial < ledger_count(p->store);) {
        ledger_read(p->store, ++serial, &entry);
        if (entry.bill.len == 0 || entry.opening) {
            continue;
        }
        vm_push_span(L, entry.order);
        if (lua_rawget(L, by_id) == LUA_TNIL) {
            lua_newtable(L);
            vm_push_span(L, entry.order);
            lua_pushvalue(L, -2);
            lua_rawset(L, by_id);
            lua_pushvalue(L, -1);
            lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
        }
        lua_pushinteger(L, serial);
        lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
        lua_settop(L, by_id);
    }
    lua_pop(L, 1);
}

/* Calls hook(tx, order, lines, id) for the element of push_billed_orders() in argument 1. */
static int call_for_order(lua_State *L)
{
    struct policy *p = vm_of(L);
    struct ledger_entry entry = { 0 };
    (void)hooks_push_global(L, HOOK_BILL, engine_of(p)->hook_turn);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_newtable(L);
    for (lua_Integer i = 1; i <= (lua_Integer)lua_rawlen(L, 1); i++) {
        lua_rawgeti(L, 1, i);
        ledger_read(p->store, (uint32_t)lua_tointeger(L, -1), &entry);
        lua_pop(L, 1);
        bill_append_lines(L, entry.bill, &entry);
    }
    lua_json_mark_list(L);
    if (store_order(p->store, entry.order) != NULL) {
        object_push_order(L, entry.order);
    } else {
        lua_pushnil(L);
    }
    lua_insert(L, -2);
    vm_push_span(L, entry.order);
    lua_call(L, 4, 0);
    return 0;
}

static void report(struct policy *p, const char *message)
{
    (void)error_set(&engine_of(p)->unreported_error, ERR_INTERNAL, "the hook `bill`: %s", message);
}

/* Reports the error on top of the stack, which may be a rejection. */
static void report_raised(lua_State *L)
{
    if (lua_istable(L, -1)) {
        lua_pushliteral(L, "message");
        lua_rawget(L, -2);
    }
    report(vm_of(L), lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "unknown error");
}

static int run_turn(lua_State *L)
{
    struct policy *p = vm_of(L);
    push_billed_orders(L);
    int list = lua_gettop(L);
    for (lua_Integer i = 1; i <= (lua_Integer)lua_rawlen(L, list); i++) {
        size_t mark = store_tx_mark(p->store);
        lua_pushcfunction(L, call_for_order);
        lua_rawgeti(L, list, i);
        lua_rawgeti(L, -1, 1);
        bool has_veto = lua_tointeger(L, -1) <= p->billing.veto_until;
        lua_pop(L, 1);
        if (diagnostics_pcall(L, 1, 0) != LUA_OK) {
            if (has_veto || p->sb.over) {
                return lua_error(L);
            }
            store_tx_undo_to(p->store, mark);
            report_raised(L);
            lua_settop(L, list);
            if (engine_of(p)->hook_turn > 0) {
                lua_pushcfunction(L, call_for_order);
                lua_rawgeti(L, list, i);
                hooks_defer(L, 1);
            }
        }
    }
    return 0;
}

/* Queues the calls for all orders, after the whole turn of a plugin has been undone. */
static int defer_turn(lua_State *L)
{
    push_billed_orders(L);
    int list = lua_gettop(L);
    for (lua_Integer i = 1; i <= (lua_Integer)lua_rawlen(L, list); i++) {
        lua_pushcfunction(L, call_for_order);
        lua_rawgeti(L, list, i);
        hooks_defer(L, 1);
    }
    return 0;
}

static int run_turn_with_veto(lua_State *L) { return engine_catch_errors(L, run_turn); }

int bill_hook_run(struct policy *p, uint32_t veto_until, struct error *e)
{
    struct policy_engine *engine = engine_of(p);
    struct billing *billing = &p->billing;
    size_t first = p->active.sets[0].hooks[HOOK_BILL] != LUA_NOREF ? 0 : 1;
    size_t last = p->plugins.hooks_count[HOOK_BILL];
    if (first > last || ledger_count(p->store) == billing->ledger_before) {
        return 0;
    }
    billing->veto_until = billing->is_forced ? 0 : veto_until;
    bool has_veto = billing->veto_until > billing->ledger_before;
    int rc = 0;
    billing->is_running = true;
    p->job_hold = (struct job_hold){ .until_ms = billing->jobs_held_until_ms };
    for (size_t turn = first; turn <= last && rc == 0 && !(has_veto && p->out->code != 0); turn++) {
        size_t mark = store_tx_mark(p->store);
        struct error ignored = { 0 };
        engine->hook_turn = turn;
        p->jobs.enqueued = 0;
        if (has_veto) {
            rc = engine_run(p, run_turn_with_veto, engine->budget, e);
        } else if (engine_run(p, run_turn, engine->budget, &ignored) != 0) {
            store_tx_undo_to(p->store, mark);
            report(p, ignored.message);
            if (turn > 0 && engine_run(p, defer_turn, engine->budget, &ignored) != 0) {
                report(p, ignored.message);
            }
        }
    }
    p->job_hold.until_ms = 0;
    billing->is_running = false;
    return rc;
}

int engine_finish_request(struct policy *p, struct error *e)
{
    const struct call *call = p->call;
    const struct policy_user *user = p->user;
    uint32_t own_entries_end = ledger_count(p->store);
    if (!p->dry_run && p->freed.count > 0) {
        waiting_serve(p);
        p->call = call;
        p->user = user;
        tx_invalidate_user(p);
    }
    return bill_hook_run(p, own_entries_end, e);
}
