/* Implements tx:give, which transfers an order to another customer. The order keeps its seats,
 * price and expiry time. */
#include <lauxlib.h>

#include "base/text.h"
#include "policy/rules/kept_rules.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

enum { SLOT_ORDER_ARG = 2, SLOT_NEW_CUSTOMER, SLOT_OPTIONS };

/* Evaluates the "give" rules for transferring the order `o`, and raises any rejection. The order
 * object must be at SLOT_ORDER_ARG, and the new customer at SLOT_NEW_CUSTOMER. */
static void enforce_give_rules(lua_State *L, const struct order *o)
{
    bool has_rules, unused_has_prices;
    int top = lua_gettop(L);
    const struct places *seats = places_of_order(L, o);
    rules_applicable(L, seats, VERB_GIVE, &has_rules, &unused_has_prices);
    if (has_rules) {
        /* The new customer gains all of the order's seats. */
        struct ask ask = { .verb = VERB_GIVE,
                           .customer = vm_to_span(L, SLOT_NEW_CUSTOMER),
                           .metadata = order_metadata(o),
                           .order = SLOT_ORDER_ARG,
                           .seats = seats,
                           .gains = seats };
        rules_push_ask(L, &ask);
        rules_try(L, -1, /*traced=*/true); /* Pushes the rejection, or nil. */
        if (!lua_isnil(L, -1)) {
            lua_error(L);
        }
    }
    lua_settop(L, top);
}

/* Implements tx:give(order, customer[, options]), which transfers the order to `customer` and
 * returns the order. The option {rules = false} skips the "give" rules. */
int tx_give(lua_State *L)
{
    bool check_rules = true;
    object_check_tx(L);
    lua_settop(L, SLOT_OPTIONS);
    if (!lua_isnil(L, SLOT_OPTIONS)) {
        luaL_checktype(L, SLOT_OPTIONS, LUA_TTABLE);
        /* The default is true. */
        check_rules = lua_getfield(L, SLOT_OPTIONS, "rules") == LUA_TNIL || lua_toboolean(L, -1);
        lua_settop(L, SLOT_OPTIONS);
    }
    struct span customer = vm_check_span(L, SLOT_NEW_CUSTOMER, "the new customer");
    if (!text_is_id(customer)) {
        vm_rejectf(L, ERR_BADARG, "the new customer must be a valid ID of at most %d bytes",
                   ID_BYTES_MAX);
    }
    const struct order *o = object_order(L, SLOT_ORDER_ARG);
    /* The caller may have passed the order's ID, but rules need the order object. */
    object_push_order(L, order_id(o));
    lua_replace(L, SLOT_ORDER_ARG);
    enum { SLOT_ID = SLOT_OPTIONS + 1, SLOT_OLD_CUSTOMER, SLOT_ORDER };
    /* Copy the strings, because a change to the store can move the order in memory. */
    vm_push_span(L, order_id(o));
    vm_push_span(L, order_customer(o));
    struct effect f = { .kind = EFFECT_GIVE, .id = vm_to_span(L, SLOT_ID), .customer = customer };
    if (check_rules && order_live(o)) {
        enforce_give_rules(L, o);
    } else {
        kept_rules_waive(L, f.id);
    }
    give_apply(L, &f);
    object_push_order(L, f.id); /* The return value, at SLOT_ORDER. */
    hooks_run(L, HOOK_GIVE, SLOT_ORDER, NULL, SLOT_OLD_CUSTOMER);
    return 1;
}
