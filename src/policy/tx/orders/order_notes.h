/* Reads and writes an order's note, a JSON object with data that the order record lacks, such as
 * its charges and the codes used to buy it.
 *
 * The note is stored in the policy's key-value data under a key that no command can name, so every
 * release stores and replicates it. It is deleted when the order is dropped. */
#ifndef USHER_POLICY_ORDER_NOTES_H
#define USHER_POLICY_ORDER_NOTES_H

#include "policy/objects/orders/charges.h"
#include "policy/vm/vm.h"

/* Pushes the order's note as a table, or nil if it has none. [-0, +1] */
void notes_push(lua_State *L, struct span id);
/* Pops a table and stores it as the order's note. [-1, +0] */
void notes_write(lua_State *L, struct span id);
/* Copies an order's note, except for the refunds, to an order that was split off it. [-0, +0] */
void notes_copy(lua_State *L, struct span from, struct span to);
/* Deletes the order's note, if it has one. [-0, +0] */
void notes_drop(lua_State *L, struct span id);

/* Replaces the charges in the order's note. [-0, +0] */
void charges_keep(lua_State *L, struct span id, const struct charges *c);
/* Adds the request's codes to the note of the order that it created or changed. [-0, +0] */
void codes_keep(lua_State *L, struct span id);

#endif
