/* Evaluates calls, and rebuilds the responses to repeated requests.
 *
 * policy_evaluate() sets an undo point in the store and runs evaluate_entry() in the Lua coroutine.
 * That function calls run_command() and turns any error into a response. run_command() builds
 * `req`, calls the command's run(tx, req) and writes the response; simple bookings take the fast
 * path in direct_take.c instead. Finally, policy_evaluate() undoes the call's changes to the store
 * if the call failed or was a dry run.
 *
 * Invariants:
 * V1: Whatever a script does, policy_evaluate() returns with a response.
 * V2: After a rejection, an error or a dry run, the store is as it was before the call.
 * V3: No C resource is held across a call into Lua. Buffers belong to the response or the VM. */
#include <lauxlib.h>
#include <string.h>
#include <strings.h>

#include "base/json.h"
#include "base/payment_methods.h"
#include "command/answer_facts.h"
#include "policy/engine/engine.h"
#include "policy/engine/loading/load.h"
#include "policy/objects/orders/order_lines.h"
#include "policy/objects/places.h"
#include "policy/plugins/plugin_access.h"
#include "policy/response/response.h"
#include "policy/response/response_json.h"
#include "policy/response/settlement.h"
#include "policy/rules/kept_rules.h"
#include "policy/rules/rules.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "store/ledger/ledger.h"

/* Raises a rejection from a command's three results, which are on top of the stack: nil, a message,
 * and an error code or nil. Never returns. */
static int raise_returned_rejection(lua_State *L)
{
    struct span code = lua_type(L, -1) == LUA_TSTRING ? vm_to_span(L, -1) : span_of("DENIED");
    if (error_from_wire(code.data, code.len) == 0) {
        return luaL_error(L, "command '%s' returned the unknown error code '%s'",
                          vm_of(L)->call->def->name, code.data);
    }
    lua_createtable(L, 0, 2);
    vm_push_span(L, code);
    lua_setfield(L, -2, "code");
    lua_pushvalue(L, -3); /* Copy the message. The stack ends with: message, code, table. */
    lua_setfield(L, -2, "message");
    return lua_error(L);
}

static int is_order(lua_State *L)
{
    lua_pushboolean(L, object_test(L, 1, OBJECT_ORDER) != NULL);
    return 1;
}

/* Returns the list of the texts in `order.lines`, which costs half as much as the lines. */
static int line_texts(lua_State *L)
{
    struct order_lines lines;
    order_lines(vm_store(L), object_order(L, 1), &lines);
    lua_createtable(L, (int)lines.count, 0);
    for (uint32_t i = 0, count = 0; i < lines.count; i++) {
        if (lines.line[i].text.len > 0) {
            vm_push_span(L, lines.line[i].text);
            lua_rawseti(L, -2, ++count);
        }
    }
    return 1;
}

static bool is_restricted(const struct policy_user *user)
{
    return user != NULL && (user->guest != NULL || user->staff_role == STAFF_DOOR);
}

/* Replaces the response on top of the stack with what the user may see of it. [-1, +1] */
static void restrict_response(lua_State *L)
{
    struct policy *p = vm_of(L);
    const struct policy_user *user = p->user != NULL ? p->user : engine_of(p)->repeating_user;
    if (is_restricted(user)) {
        vm_push_builtin_function(L, "features.orders.order_views", "shown");
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_rotate(L, -3, -1);
        lua_pushcfunction(L, is_order);
        lua_pushboolean(L, user->staff_role == STAFF_DOOR);
        lua_pushcfunction(L, line_texts);
        lua_call(L, 5, 1);
    }
}

/* Rejects the request if the response on top of the stack is not what its sender has confirmed.
 * [-0, +0] */
static void check_quote(lua_State *L, struct span settlement)
{
    const struct call *call = vm_of(L)->call;
    for (const struct call_value *v = call->values; v < call->values + call->values_count; v++) {
        if (v->given && v->def->type == ARG_JSON && strcmp(v->def->name, "as-quoted") == 0) {
            vm_push_builtin_function(L, "engine.quotes", "check");
            vm_push_span(L, v->text);
            vm_push_span(L, settlement);
            lua_pushvalue(L, -4);
            lua_call(L, 3, 0);
        }
    }
}

/* Writes the response for the return value on top of the stack. `fields` is the stack index of the
 * fields that wrappers add to it, or 0. [-1, +1] */
static void respond(lua_State *L, int fields)
{
    struct policy *p = vm_of(L);
    const struct result *repeated = engine_of(p)->repeated_result;
    const struct policy_user *user = p->user != NULL ? p->user : engine_of(p)->repeating_user;
    struct settled_request request = { repeated != NULL ? repeated->entries : p->out->entries,
                                       repeated != NULL ? repeated->index : p->index,
                                       user != NULL ? user->guest : NULL };
    struct span settlement =
        repeated != NULL || p->wrote ? settlement_of_value(L, &request) : SPAN_EMPTY;
    if (repeated == NULL) {
        check_quote(L, settlement);
    }
    restrict_response(L);
    if (fields != 0) {
        vm_push_builtin_function(L, "engine.wrappers", "with_fields");
        lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
        lua_rotate(L, -3, -1);
        lua_pushvalue(L, fields);
        lua_call(L, 3, 1);
    }
    response_put(L, -1, settlement);
}

/* Takes the fields to add or nil, and the response. */
static int respond_entry(lua_State *L)
{
    respond(L, lua_istable(L, 1) ? 1 : 0);
    return 0;
}

/* Like respond(), but an error names the wrapper that has caused it. [-1, +0] */
static void respond_for_wrappers(lua_State *L, int fields)
{
    struct policy *p = vm_of(L);
    lua_pushcfunction(L, respond_entry);
    if (fields != 0) {
        lua_pushvalue(L, fields);
    } else {
        lua_pushnil(L);
    }
    lua_rotate(L, -3, -1);
    int status = diagnostics_pcall(L, 2, 0);
    if (status == LUA_OK) {
        return;
    }
    if (status == LUA_ERRRUN && !p->sb.over && lua_type(L, -1) == LUA_TSTRING) {
        vm_push_builtin_function(L, "engine.wrappers", "blame_response");
        lua_pushstring(L, p->call->def->name);
        lua_pushvalue(L, -3);
        lua_call(L, 2, 0);
    }
    (void)lua_error(L);
}

/* Handles the three results of the command's `run`, which are on top of the stack. run_command()
 * normally calls this function directly. It is also the continuation for lua_callk(), so Lua calls
 * it if a caught error has unwound the C stack. `ledger_before` is the size of the ledger before
 * the command ran. */
static int handle_results(lua_State *L, int status, lua_KContext ledger_before)
{
    (void)status;
    enum { FIRST_RESULT = -3, SECOND_RESULT = -2 };
    if (lua_isnil(L, FIRST_RESULT) && lua_istable(L, SECOND_RESULT)) {
        /* The command returned nil and an error table. Pop its third result to raise the table. */
        lua_pop(L, 1);
        return lua_error(L);
    }
    if (lua_isnil(L, FIRST_RESULT) && lua_type(L, SECOND_RESULT) == LUA_TSTRING) {
        return raise_returned_rejection(L);
    }
    /* The results are malformed, but the command evidently meant to reject the request. Raise an
     * error so that its changes to the store are undone. */
    if (lua_isnil(L, FIRST_RESULT) && !lua_isnil(L, SECOND_RESULT)) {
        return luaL_error(
            L,
            "command '%s' returned nil and a %s; to reject a request, return nil, message[, code]",
            vm_of(L)->call->def->name, luaL_typename(L, SECOND_RESULT));
    }
    if (engine_of(vm_of(L))->prerequisite.state == PREREQUISITE_RUNNING) {
        return 0; /* Nobody reads its response. */
    }
    /* The third result of a wrapped or built-in command has fields to add to its response. */
    bool may_add = vm_of(L)->active.any_wrapper || vm_of(L)->call->def->since != NULL;
    int fields = may_add && lua_istable(L, -1) ? lua_gettop(L) : 0;
    lua_pushvalue(L, FIRST_RESULT);
    uint32_t before = (uint32_t)ledger_before;
    vm_of(L)->out->entries =
        (struct ledger_range){ before + 1, ledger_count(vm_store(L)) - before };
    if (vm_of(L)->active.any_wrapper && (fields != 0 || !lua_isuserdata(L, -1))) {
        respond_for_wrappers(L, fields);
    } else {
        respond(L, fields);
    }
    return 0;
}

/* Runs the current call's command and writes the response. It calls the command's Lua function
 * `run`, or its function `again` if a request with the same ID has already been executed. */
static int run_command(lua_State *L)
{
    struct policy *p = vm_of(L);
    /* Reject a forwarded command that the two nodes define differently. The sender defines it as a
     * transaction, but a script on this node defines it as another kind of command. */
    if (p->call->def->kind != COMMAND_TRANSACTION) {
        return vm_rejectf(L, ERR_CONFLICT, "on the leader, '%s' is defined by a script",
                          p->call->def->name);
    }
    bool guest = guest_request_begin(L);
    /* The most frequent calls have a fast path in C, which needs no Lua function. A booking by a
     * guest (an anonymous buyer in the web shop) cannot use the fast path, because
     * engine/guest_runner.lua has to check that booking. */
    bool is_repeat = engine_of(p)->repeated_result != NULL;
    if (!is_repeat && !guest && direct_take(L)) {
        return 0;
    }
    command_table_push(L, p->call->def->name);
    if (lua_getfield(L, -1, engine_of(p)->repeated_result != NULL ? "again" : "run") !=
        LUA_TFUNCTION) {
        return luaL_error(L, "command '%s' has no run function", p->call->def->name);
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    request_table_push(L, p->call);
    if (guest) {
        /* For an anonymous buyer, call guests.run(tx, req, command, ...) in place of
         * command.run(tx, req). The stack now ends with: command, command.run, tx, req. */
        vm_push_builtin_function(L, "engine.guest_runner", "run");
        lua_replace(L, -4);   /* Replace command.run. */
        lua_pushvalue(L, -4); /* Push the command. */
        lua_pushstring(L, p->user->guest);
        lua_pushstring(L, p->user->guest_share);
        lua_pushcfunction(L, guest_count_records);
    }
    int argument_count = guest ? 6 : 2, result_count = 3;
    lua_KContext ledger_before = ledger_count(p->store);
    lua_callk(L, argument_count, result_count, ledger_before, handle_results);
    return handle_results(L, LUA_OK, ledger_before);
}

static int evaluate_entry(lua_State *L) { return engine_catch_errors(L, run_command); }

static int finish_entry(lua_State *L) { return engine_catch_errors(L, kept_rules_finish); }

/* Ignores the case, so that another spelling does not avoid the check. */
static bool is_moneyless(struct span name)
{
    for (const struct payment_method *m = payment_methods; m->name.len > 0; m++) {
        if (name.len == m->name.len && strncasecmp(name.data, m->name.data, name.len) == 0) {
            return !m->moves_money;
        }
    }
    return false;
}

/* Returns whether a built-in command has got a --method that moves no money. A user's command may
 * give such a method a meaning of its own. */
static bool names_moneyless_method(const struct call *call)
{
    for (const struct call_value *v = call->values; v < call->values + call->values_count; v++) {
        if (v->def->type == ARG_STRING && strcmp(v->def->name, "method") == 0) {
            return call->def->since != NULL && is_moneyless(v->text);
        }
    }
    return false;
}

static int check_method(lua_State *L)
{
    struct ledger_range entries = vm_of(L)->out->entries;
    if (hooks_push_built_in(L, "check_method")) {
        lua_pushinteger(L, entries.first);
        lua_pushinteger(L, entries.count);
        lua_call(L, 3, 0);
    }
    return 0;
}

static int check_method_entry(lua_State *L) { return engine_catch_errors(L, check_method); }

static uint64_t budget_for(struct policy *p, const struct call *call)
{
    return engine_of(p)->budget + call->argv.len * POLICY_INSTRUCTIONS_PER_BYTE;
}

/* Resets a response for reuse without freeing its buffers. */
static void clear_response(struct policy_response *out)
{
    out->code = 0;
    error_clear(&out->error);
    buf_clear(&out->fields);
    buf_clear(&out->json);
    buf_clear(&out->facts);
    out->index = 0;
    out->order = out->order2 = span_make(NULL, 0);
    out->entries = (struct ledger_range){ 0, 0 };
    out->wrote = out->is_overflow = out->is_wrong_call = false;
}

static void evaluate_call(struct policy *p, struct store *s, const struct call *call,
                          const struct policy_user *user, uint64_t now_ms, uint64_t index,
                          struct policy_response *out)
{
    clear_response(out);
    engine_begin(p, s, call, user, now_ms, index, out);
    p->read_only = call->def->read != READ_NONE;
    p->dry_run = call->dry_run;
    size_t undo_point = store_tx_mark(s);
    p->rule_state.request_mark = undo_point;
    struct error e;
    error_clear(&e);
    diagnostics_begin(p, user != NULL && user_is_plugin(user));
    /* A dry run reports the result of each rule, so trace_begin() first creates a list for them. */
    int rc = p->dry_run ? engine_run(p, trace_begin, engine_of(p)->budget, &e) : 0;
    if (rc == 0) {
        rc = engine_run(p, evaluate_entry, budget_for(p, call), &e);
    }
    if (engine_of(p)->prerequisite.state == PREREQUISITE_NAMED ||
        engine_of(p)->computing.needed != NULL) {
        out->code = ERR_CANCELED; /* Also if the command has caught the error that aborts it. */
    }
    if (rc == 0 && out->code == 0 && out->entries.count > 0 && names_moneyless_method(call)) {
        rc = engine_run(p, check_method_entry, engine_of(p)->budget, &e);
    }
    /* It has a budget of its own, because a command may work until its own is nearly used up. */
    if (rc == 0 && out->code == 0 && p->wrote && kept_rules_pending(p)) {
        rc = engine_run(p, finish_entry, engine_of(p)->budget, &e);
    }
    diagnostics_end(p);
    if (rc == 0 && out->code == 0 && p->wrote) {
        rc = engine_finish_request(p, &e);
    }
    if (rc == 0 && out->code == 0) {
        guest_request_end(p);
    }
    /* The caller must get a response even if the Lua code was aborted. */
    if (rc != 0) {
        out->error = e;
        out->code = rc;
        error_prefix(&out->error, "command %s", call->def->name);
    } else if (out->code == 0 && (out->json.failed || out->fields.failed || out->facts.failed)) {
        out->code = error_set(&out->error, ERR_NOMEM, "out of memory for the response");
    }
    if ((out->code == ERR_TOOBIG || policy_response_is_failure(out)) && p->plugins.failed[0] != 0) {
        error_hint(&out->error, "fix the plugin, or turn it off with `plugin disable %s`",
                   p->plugins.failed);
    }
    if (out->code != 0) {
        buf_clear(&out->json);
        out->order = out->order2 = span_make(NULL, 0);
        out->entries.count = 0;
    } else {
        out->index = vm_response_index(p);
    }
    if ((out->code != 0 || p->dry_run) && p->wrote) {
        store_tx_undo_to(s, undo_point);
        p->wrote = false;
    }
    out->wrote = p->wrote;
    out->is_overflow = out->code == ERR_TOOBIG && p->wrote_too_much;
    engine_end(p);
}

void policy_evaluate(struct policy *p, struct store *s, const struct call *call,
                     const struct policy_user *user, uint64_t now_ms, uint64_t index,
                     struct policy_response *out)
{
    struct prerequisite *needed = &engine_of(p)->prerequisite;
    engine_of(p)->division = DIVISION_NONE;
    evaluate_call(p, s, call, user, now_ms, index, out);
    if (out->code != 0 && engine_must_divide(p)) {
        evaluate_call(p, s, call, user, now_ms, index, out);
    }
    if (needed->state == PREREQUISITE_NAMED) {
        needed->state = PREREQUISITE_RUNNING;
        evaluate_call(p, s, &needed->call, user, now_ms, index, out);
        if (out->code == 0) {
            needed->state = PREREQUISITE_MET;
            evaluate_call(p, s, call, user, now_ms, index, out);
        }
    }
    needed->state = PREREQUISITE_NONE;
}

void policy_response_free(struct policy_response *response)
{
    buf_free(&response->fields);
    buf_free(&response->json);
    buf_free(&response->facts);
}

/* ---- Responses to repeated requests ---------------------------------------------------------- */

/* Sets the engine's `has_again_function` to whether the current command defines `again`, the Lua
 * function that rebuilds the response to a repeated request. */
static int find_again(lua_State *L)
{
    struct policy *p = vm_of(L);
    command_table_push(L, p->call->def->name);
    engine_of(p)->has_again_function = lua_getfield(L, -1, "again") == LUA_TFUNCTION;
    return 0;
}

/* Responds with the orders of the stored result as they are now. If they no longer exist, the
 * response has only the first one's ID and the original log index. */
static int put_stored_result(lua_State *L)
{
    struct policy *p = vm_of(L);
    const struct result *r = engine_of(p)->repeated_result;
    if (r->order.len == 0 || store_order(p->store, r->order) == NULL) {
        lua_createtable(L, 0, 2);
        lua_pushinteger(L, (lua_Integer)r->index);
        lua_setfield(L, -2, "index");
        if (r->order.len > 0) {
            vm_push_span(L, r->order);
            lua_setfield(L, -2, "order");
        }
    } else if (r->order2.len == 0 || store_order(p->store, r->order2) == NULL) {
        object_push_order(L, r->order);
    } else {
        lua_createtable(L, 0, 1);
        lua_createtable(L, 2, 0);
        object_push_order(L, r->order);
        lua_rawseti(L, -2, 1);
        object_push_order(L, r->order2);
        lua_rawseti(L, -2, 2);
        lua_setfield(L, -2, "orders");
    }
    respond(L, 0);
    return 0;
}

void policy_repeat_response(struct policy *p, struct store *s, const struct call *call,
                            const struct result *r, uint64_t index, struct policy_response *out)
{
    policy_repeat_response_to(p, s, call, NULL, r, index, out);
}

void policy_repeat_response_to(struct policy *p, struct store *s, const struct call *call,
                               const struct policy_user *user, const struct result *r,
                               uint64_t index, struct policy_response *out)
{
    clear_response(out);
    if (r->code != 0) {
        out->code =
            error_set(&out->error, r->code, "an earlier request with this ID was rejected: %s",
                      error_text(r->code));
        error_hint(&out->error, "use a new ID to try again");
        return;
    }
    struct policy_engine *engine = engine_of(p);
    engine_begin(p, s, call, NULL, store_time_ms(s), index, out);
    p->read_only = true;
    engine->repeated_result = r;
    engine->repeating_user = user;
    engine->has_again_function = false;
    struct error e;
    error_clear(&e);
    bool rebuilt = false;
    /* If `r` has exactly one order ID, that order is the whole response. Otherwise try to rebuild
     * the response with the command's optional Lua function `again`. find_again() looks that
     * function up, and evaluate_entry() calls it. */
    if ((r->order.len == 0 || r->order2.len > 0) &&
        engine_run(p, find_again, engine->budget, &e) == 0 && engine->has_again_function) {
        rebuilt = engine_run(p, evaluate_entry, budget_for(p, call), &e) == 0 && out->code == 0;
    }
    if (!rebuilt) {
        clear_response(out);
        if (engine_run(p, put_stored_result, engine->budget, &e) != 0) {
            clear_response(out);
            out->code = error_set(
                &out->error, ERR_UNKNOWN,
                "the request was executed, but its response cannot be rebuilt: %s", e.message);
        }
    }
    out->index = vm_response_index(p);
    out->order = r->order;
    out->order2 = r->order2;
    engine->repeating_user = NULL;
    engine_end(p);
}
