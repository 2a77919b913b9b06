/* Implements tx:give, which transfers an order to another customer. The order keeps its seats,
 * price and expiry time. */
#include <lauxlib.h>

#include "base/text.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/field_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

#define GIVE_FEATURE_LEVEL 2 /* The lowest feature level at which EFFECT_GIVE may be written. */

/* Evaluates the "give" rules for the order at stack index 2 and the new customer at index 3, and
 * raises any rejection. */
static void enforce_give_rules(lua_State *L, const struct order *o)
{
    bool has_rules, has_prices;
    int top = lua_gettop(L);
    const struct places *seats = places_of_order(L, o);
    rules_applicable(L, seats, VERB_GIVE, &has_rules, &has_prices);
    if (has_rules) {
        struct ask ask = { .verb = VERB_GIVE,
                           .customer = vm_to_span(L, 3),
                           .metadata = order_metadata(o),
                           .order = 2,
                           .seats = seats,
                           .gains = seats };
        rules_push_ask(L, &ask);
        rules_try(L, -1, true);
        if (!lua_isnil(L, -1)) {
            lua_error(L);
        }
    }
    lua_settop(L, top);
}

/* tx:give(order, customer[, {rules=}]) transfers the order and returns it. */
static int do_give(lua_State *L)
{
    bool rules = true;
    object_check_tx(L);
    lua_settop(L, 4);
    if (!lua_isnil(L, 4)) {
        luaL_checktype(L, 4, LUA_TTABLE);
        /* The default is true. */
        rules = lua_getfield(L, 4, "rules") == LUA_TNIL || lua_toboolean(L, -1);
        lua_settop(L, 4);
    }
    if (store_feature_level(vm_store(L)) < GIVE_FEATURE_LEVEL) {
        vm_rejectf(L, ERR_CONFLICT,
                   "an order cannot be transferred while a node runs an older version");
    }
    struct span customer = vm_check_span(L, 3, "the new customer");
    if (!text_is_id(customer)) {
        vm_rejectf(L, ERR_BADARG, "the new customer must be a valid ID of at most %d bytes",
                   ID_BYTES_MAX);
    }
    const struct order *o = object_order(L, 2);
    /* The caller may have passed the order's ID, but rules need the order object. */
    object_push_order(L, order_id(o));
    lua_replace(L, 2);
    enum { SLOT_ID = 5, SLOT_OLD_CUSTOMER, SLOT_ORDER }; /* The values pushed below. */
    /* Copy the strings, because effects can move the order in memory. */
    vm_push_span(L, order_id(o));
    vm_push_span(L, order_customer(o));
    struct effect f = { .kind = EFFECT_GIVE, .id = vm_to_span(L, SLOT_ID), .customer = customer };
    if (rules && order_live(o)) {
        enforce_give_rules(L, o);
    }
    purchase_save_booking_time(L, f.id);
    give_apply(L, &f);
    object_push_order(L, f.id);
    hooks_run(L, HOOK_GIVE, SLOT_ORDER, NULL, SLOT_OLD_CUSTOMER);
    return 1;
}

/* Implements tx:give, which transfers an order to another customer. If an error is raised, all
 * effects of the method are undone. */
int tx_give(lua_State *L) { return hooks_atomic(L, do_give); }
