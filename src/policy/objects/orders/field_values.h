/* Converts the optional fields of orders to Lua values.
 *
 * A "row" is one record of an order field, such as one charge. In Lua, a row is a table of its
 * columns or, if the field has only one column, that column's value. A field of SHAPE_LIST is a
 * list of rows. A field of SHAPE_TICKETS is a list with one element per ticket, which is false for
 * a ticket without a row. */
#ifndef USHER_POLICY_FIELD_VALUES_H
#define USHER_POLICY_FIELD_VALUES_H

#include <lua.h>

#include "store/order_fields.h"

/* Pushes the value of an order's field. A missing field is nil, except that it is an empty list for
 * SHAPE_LIST. [-0, +1] */
void field_push(lua_State *L, const struct order *o, enum order_field tag);

#endif
