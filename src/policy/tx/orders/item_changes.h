/* Reads items from Lua and stores them in orders, for the `tx` methods. lua/usher/types/items.lua
 * describes the Lua values. All of these functions may raise. */
#ifndef USHER_POLICY_ITEM_CHANGES_H
#define USHER_POLICY_ITEM_CHANGES_H

#include "policy/objects/orders/items.h"
#include "policy/objects/places.h"

/* Pushes and returns the fields ORDER_ITEMS and ORDER_ORIGIN of an order that gets the list of new
 * items at stack index `list`. `o` is that order, or NULL for a new one with the tickets `places`.
 * The result is empty if the list is. [-0, +1] */
struct span items_push_added(lua_State *L, int list, const struct order *o,
                             const struct place *places, uint32_t count);
/* Pushes and returns the encoded items that `o` keeps without those that the list at stack index
 * `list` selects. Raises NOTFOUND if it lacks any of them. [-0, +1] */
struct span items_push_remaining(lua_State *L, int list, const struct order *o);
/* Replaces the items of the order `id` with fewer, and lowers its price. [-0, +0] */
void items_keep(lua_State *L, struct span id, struct span remaining);
/* Call this before an order may lose its last ticket, so that it keeps the hooks of its event.
 * [-0, +0] */
void items_save_origin(lua_State *L, struct span id);

/* These call Lua, and do nothing if the order `id` has never had an item. [-0, +0] */
/* Lets gift cards follow a change of the order's items or payments. */
void items_follow(lua_State *L, struct span id);
/* Refunds what gift cards have paid towards the gift cards that the order buys. */
void items_return_card_money(lua_State *L, struct span id);
/* Returns how much has been spent of the gift cards that were just taken off the order. */
int64_t items_spent(lua_State *L, struct span id);
/* Returns how many of the order's items have bought a code whose uses forbid their cancellation. */
int64_t items_in_use(lua_State *L, struct span id);
/* Gives plugins the notice `name` about an order, if it has ever had an item. */
void items_announce(lua_State *L, struct span id, const char *name);

/* tx:add_item(order, item) and tx:item_counts(id). */
int tx_add_item(lua_State *L);
int tx_item_counts(lua_State *L);

#endif
