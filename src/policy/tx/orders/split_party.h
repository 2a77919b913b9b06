/* Keeps a group discount dependent on the whole group after a customer has split its booking, for
 * example to pass a ticket on. All of these functions may raise. */
#ifndef USHER_POLICY_SPLIT_PARTY_H
#define USHER_POLICY_SPLIT_PARTY_H

#include "policy/objects/places.h"

/* Records that the booking `part` was split off the order `id`. [-0, +0] */
void split_party_join(lua_State *L, struct span id, struct span part);
/* Reprices the party of the order `id`, which had the tickets `before` until the customer cancelled
 * some. Pushes a list for split_party_settle(), and returns how much dearer the party's other
 * orders have become. [-0, +1] */
int64_t split_party_reprice(lua_State *L, struct span id, const struct places *before);
/* Pays that rise from the surplus of the order `id`, as far as it goes. `list` is the stack index
 * of the list. [-0, +0] */
void split_party_settle(lua_State *L, struct span id, int list);

#endif
