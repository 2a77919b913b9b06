/* Declares the fields and methods that scripts can use on each kind of object. */
#ifndef USHER_POLICY_OBJECT_CLASS_H
#define USHER_POLICY_OBJECT_CLASS_H

#include "policy/objects/object.h"

/* Creates the metatables of all kinds of object except `tx`, which tx_open() creates. Leaves the
 * Lua stack unchanged. */
void object_classes_open(lua_State *L);

/* Creates the metatable for one kind of object. Pops the value on top of the Lua stack, and uses it
 * as the metatable's __index. */
void object_class_open(lua_State *L, enum object_kind kind);
/* Pushes a table that maps each field name of any kind of object to its `enum field` value. */
void object_push_field_numbers(lua_State *L);
/* Adds the NULL-terminated list of methods to the table on top of the Lua stack. The table stays on
 * the stack. */
void object_add_methods(lua_State *L, const luaL_Reg *methods);
/* Raises the error for reading an unknown field of an object. The field's name is at stack index
 * `key`. Never returns. */
int object_no_field(lua_State *L, int kind, int key);

/* All kinds of object (seats, areas, orders and so on) share one list of field names. Reading a
 * field that is in the list but does not apply to the object gives nil. A name that is not in the
 * list raises an error. */
/* Formatting is off because clang-format would indent this macro's lines like a staircase. */
/* clang-format off */
#define FIELD_MAP(X) \
    X(id) X(status) X(attributes) X(attributes_text) X(ruleset) X(currency) X(zone) X(counts) \
    X(chart) X(index) X(seats_total) X(name) X(section) X(event) X(label) X(row) X(position) \
    X(category) X(x) X(y) X(accessible) X(companion) X(restricted) X(order) X(reason) X(alias) \
    X(table) X(seat) X(area) X(count) X(type) X(data) X(price) X(capacity) X(held) X(booked) \
    X(free) X(customer) X(expires_at) X(first_held_at) X(changed_at) X(seats) X(lines) \
    X(metadata) X(policy) X(unjudged) X(now) X(user) X(dry_run) X(overbook) X(start) \
    X(answers) X(tickets) X(feature_level) X(script_run) \
    X(booked_at) X(starts_at) X(time_zone) X(utc_offset_ms) \
    X(paid) X(balance) X(refunded) X(refund_owed) X(items) X(blocked) X(ticket) X(changed_index)
/* clang-format on */
enum field {
    FIELD_NONE,
#define X(n) FIELD_##n,
    FIELD_MAP(X)
#undef X
        FIELD_STORED, /* FIELD_STORED + TAG is an order field that is SHOWN_WITH_ORDER. */
};

/* The field getters for each kind of Lua object. Each function pushes the value and returns true,
 * or returns false if the value is nil. The parameter `field` is a value of `enum field`. */
bool event_field(lua_State *L, const struct object *o, int field);
bool row_field(lua_State *L, const struct object *o, int field);
bool seat_field(lua_State *L, const struct object *o, int field);
bool area_field(lua_State *L, const struct object *o, int field);
/* The field getter for a place (a seat or standing ticket). `index` is the stack index of the
 * object `o`. The getter uses `index` to read the ticket's type and data. */
bool place_field(lua_State *L, int index, const struct object *o, int field);
bool order_field(lua_State *L, const struct object *o, int field);
/* Implements row[i], with the row at stack index 1 and i at index 2. Pushes the result. */
int row_index(lua_State *L);

/* The methods of events and seats. Each list is terminated by a NULL name. */
extern const luaL_Reg event_methods[], seat_methods[];
/* event:table(name) returns the seats at the seating table `name` in chart order, or nil if the
 * chart has no such table. */
int event_table(lua_State *L);
/* event:sections() returns a list of {name=, first=seat, free=, held=, booked=, blocked=} in chart
 * order. Sections without seats are omitted. */
int event_sections(lua_State *L);
/* event:tables{free=, min=} returns a list of seats for each seating table, smallest table first.
 * `free` selects completely free tables, and `min` those with at least that many seats. */
int event_tables(lua_State *L);
/* event:samples() returns one example seat for each seat category, in chart order. The example is
 * the category's first free seat. If no seat is free, the first seat is used. If the category has
 * no seats, a standing area is used. */
int event_samples(lua_State *L);

#endif
