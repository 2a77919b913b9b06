/* Converts the optional fields of orders to Lua values. */
#include "policy/objects/orders/field_values.h"

#include "policy/vm/vm.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

/* Pushes the value of one column in a stored record. Pushes nil if the column has no value.
 * [-0, +1] */
static void push_column(lua_State *L, enum order_column_type type, int64_t number, struct span text)
{
    /* Only a COLUMN_INT can hold the number 0. In any other column, a `number` of 0 means that the
     * value is in `text`, or is absent if `text` is empty. */
    if (type == COLUMN_INT || number != 0) {
        lua_pushinteger(L, number);
    } else if (text.len == 0) {
        lua_pushnil(L);
    } else if (type == COLUMN_JSON) {
        lua_json_decode(L, text);
    } else {
        vm_push_span(L, text);
    }
}

/* Decodes and pushes the first record in `*value`, and advances `*value` past that record. `*value`
 * holds the encoded records of the order field `tag`. A record with only one column is pushed as a
 * plain value, and any other record as a table. [-0, +1] */
static void push_next_row(lua_State *L, enum order_field tag, struct span *value)
{
    const struct order_column *columns = order_field_def(tag)->columns;
    struct order_row row;
    (void)order_row_next(tag, value, &row);
    if (columns[1].name == NULL) {
        push_column(L, columns[0].type, row.number[0], row.text[0]);
        return;
    }
    lua_newtable(L);
    for (unsigned i = 0; columns[i].name != NULL; i++) {
        push_column(L, columns[i].type, row.number[i], row.text[i]);
        lua_setfield(L, -2, columns[i].name);
    }
}

/* Decodes the order field `tag`, which has separate data for each ticket. `value` is the encoded
 * field. Pushes a list with one element per ticket: the ticket's data, or false. [-0, +1] */
static void push_ticket_rows(lua_State *L, enum order_field tag, struct span value,
                             uint32_t tickets)
{
    struct span rows[ORDER_SEATS_MAX];
    order_tickets_read(value, rows, tickets);
    lua_createtable(L, (int)tickets, 0);
    for (uint32_t i = 0; i < tickets; i++) {
        if (rows[i].len > 0) {
            push_next_row(L, tag, &rows[i]);
        } else {
            lua_pushboolean(L, 0);
        }
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
}

void field_push(lua_State *L, const struct order *o, enum order_field tag)
{
    struct span value = store_order_field(vm_store(L), o, tag);
    enum order_field_shape shape = order_field_def(tag)->shape;
    if (shape == SHAPE_LIST) {
        lua_newtable(L);
        for (lua_Integer i = 1; value.len > 0; i++) {
            push_next_row(L, tag, &value);
            lua_rawseti(L, -2, i);
        }
        lua_json_mark_list(L);
    } else if (value.len == 0) {
        lua_pushnil(L);
    } else if (shape == SHAPE_ROW) {
        push_next_row(L, tag, &value);
    } else { /* The field has one record per ticket. */
        push_ticket_rows(L, tag, value, places_tickets(o->places, o->places_count));
    }
}
