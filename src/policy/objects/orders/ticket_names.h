/* A `Place` object can name one ticket of an order, by its code or its position. That tells it from
 * the other tickets of its standing area. All of these functions may raise. */
#ifndef USHER_POLICY_TICKET_NAMES_H
#define USHER_POLICY_TICKET_NAMES_H

#include "policy/objects/places.h"

/* The user value of a `Place` object that holds its field `ticket`. */
#define PLACE_TICKET_VALUE 4

/* Like object_push_place(), for the ticket that the value at stack index `name` names. [-0, +1] */
void object_push_named_ticket(lua_State *L, const struct place *p, struct span type,
                              struct span data, int name);

/* If the seat argument `word` is a ticket's code, optionally with "=TYPE", appends that ticket to
 * `list` and returns true. The ticket must be one of the order `o` or, if that is NULL, one at the
 * event `ev`. A seat whose label looks like a code is no code. A ticket of `o` can also have a
 * name from a feature (`ticket_code` in engine/order_features.lua). [-0, +0] */
bool ticket_names_resolve(lua_State *L, struct place_list *list, struct span word,
                          const struct event *ev, const struct order *o);

/* Returns the position in `o`, counted from 1, of the ticket that entry `i` names in the list of
 * objects at stack index `list`. Returns 0 if it names none. [-0, +0] */
uint32_t ticket_names_position(lua_State *L, const struct order *o, int list, uint32_t i);

#endif
