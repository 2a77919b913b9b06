/* Implements tx:codes and tx:with_codes, which handle the presale and discount codes of requests
 * and orders. */
#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>

#include "policy/objects/object.h"
#include "policy/tx/orders/code_effects.h"
#include "policy/tx/orders/field_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

/* The address of this variable is the Lua registry key under which tx:with_codes() stores its
 * codes. */
static const char codes_key;

/* Returns whether the request may have discount or presale codes, either from --code or from
 * tx:with_codes(). */
static bool request_has_codes(const struct policy *p)
{
    const struct call *call = p->call;
    bool any = p->serves_waiting_list;
    for (size_t i = 0; call != NULL && i < call->values_count && !any; i++) {
        any = call_value_is_code(&call->values[i]);
    }
    return any;
}

/* Pops a set of discount and presale codes, {code = true}, and merges it into the table below it.
 * [-1, +0] */
static void add_codes(lua_State *L)
{
    int from = lua_gettop(L);
    lua_pushnil(L);
    while (lua_istable(L, from) && lua_next(L, from)) {
        /* Store the pair, and keep the key on the stack for lua_next(). */
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        lua_rawset(L, from - 1);
    }
    lua_settop(L, from - 1);
}

/* Pushes the request's discount and presale codes as a new table {code = true}. They come from
 * tx:with_codes() if that is active, and otherwise from the option --code. [-0, +1] */
static void push_request_codes(lua_State *L)
{
    const struct call *call = vm_of(L)->call;
    lua_newtable(L);
    if (vm_of(L)->serves_waiting_list) {
        lua_rawgetp(L, LUA_REGISTRYINDEX, &codes_key);
        add_codes(L);
        return;
    }
    for (size_t i = 0; call != NULL && i < call->values_count; i++) {
        const struct call_value *v = &call->values[i];
        if (call_value_is_code(v)) {
            vm_push_span(L, v->text);
            lua_pushboolean(L, 1);
            lua_rawset(L, -3);
        }
    }
}

/* Adds the discount and presale codes that are stored in the order to the set on top of the stack.
 * [-0, +0] */
static void add_stored_codes(lua_State *L, const struct order *o)
{
    struct span codes = store_order_field(vm_store(L), o, ORDER_CODES);
    struct order_row row;
    while (order_row_next(ORDER_CODES, &codes, &row)) {
        vm_push_span(L, row.text[0]);
        lua_pushboolean(L, 1);
        lua_rawset(L, -3);
    }
}

static int compare_codes(const void *a, const void *b)
{
    const struct span *x = a, *y = b;
    int order = memcmp(x->data, y->data, x->len < y->len ? x->len : y->len);
    return order != 0 ? order : (x->len > y->len) - (x->len < y->len);
}

/* Encodes the request's discount and presale codes, merged with those stored in the order `o`, as a
 * sorted list. Returns an empty span if the request has no codes. */
struct span codes_encode(lua_State *L, const struct order *o)
{
    if (!request_has_codes(vm_of(L))) {
        return SPAN_EMPTY;
    }
    push_request_codes(L);
    if (o != NULL) {
        add_stored_codes(L, o);
    }
    int set = lua_gettop(L);
    size_t count = 0;
    for (lua_pushnil(L); lua_next(L, set); lua_pop(L, 1)) {
        count++;
    }
    struct span *codes = lua_newuserdatauv(L, count * sizeof *codes, 0), *next = codes;
    for (lua_pushnil(L); lua_next(L, set); lua_pop(L, 1)) {
        *next++ = vm_to_span(L, -2);
    }
    qsort(codes, count, sizeof *codes, compare_codes);
    struct buf *out = &vm_of(L)->scratch;
    buf_clear(out);
    for (size_t i = 0; i < count; i++) {
        order_row_put(out, ORDER_CODES, &(struct order_row){ .text = { codes[i] } });
    }
    vm_push_span(L, fields_built(L, out));
    return vm_to_span(L, -1);
}

/* tx:codes([order]) returns {code = true} for the request's discount and presale codes and those
 * stored with the order. While the engine tests the effect of codes, it omits the codes being
 * tested. */
static int tx_codes(lua_State *L)
{
    object_check_tx(L);
    lua_settop(L, 2);
    if (code_effects_hiding(vm_of(L)) == HIDE_REQUEST_CODES) {
        lua_newtable(L);
    } else {
        push_request_codes(L);
    }
    const struct order *o = lua_isnil(L, 2) ? NULL : object_order(L, 2);
    if (o != NULL) {
        add_stored_codes(L, o);
    }
    code_effects_hide(L);
    return 1;
}

/* tx:with_codes(list|nil[, since]) replaces the request's discount and presale codes with `list`,
 * until it is called with nil. A command uses this method while it reserves seats for a customer on
 * a waiting list. `since` tells the rules when that customer started waiting. Meanwhile tx.user is
 * anonymous, so that the waiting customer does not get the privileges of the caller, such as a box
 * office. */
static int tx_with_codes(lua_State *L)
{
    struct policy *p = vm_of(L);
    object_check_tx(L);
    lua_settop(L, 3);
    p->waiting_ms = lua_isnil(L, 3) ? -1 : luaL_checkinteger(L, 3);
    lua_settop(L, 2);
    p->serves_waiting_list = !lua_isnil(L, 2);
    tx_invalidate_user(p);
    if (!p->serves_waiting_list) {
        return 0;
    }
    luaL_checktype(L, 2, LUA_TTABLE);
    /* Convert the list to a set at stack index 3, and store that in the registry. */
    lua_newtable(L);
    for (lua_Integer i = 1; lua_rawgeti(L, 2, i) != LUA_TNIL; i++) {
        (void)vm_check_span(L, -1, "a code");
        lua_pushboolean(L, 1);
        lua_rawset(L, 3);
    }
    lua_settop(L, 3);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &codes_key);
    return 0;
}

const luaL_Reg tx_codes_methods[] = {
    { "codes", tx_codes },
    { "with_codes", tx_with_codes },
    { "code_applied", tx_code_applied },
    { NULL, NULL },
};
