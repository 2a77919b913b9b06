/* What scripts can do with objects of each kind: their fields and methods. */
#ifndef USHER_POLICY_OBJECT_CLASS_H
#define USHER_POLICY_OBJECT_CLASS_H

#include "policy/objects/object.h"

/* Makes the classes of all kinds but `tx`, which the room above opens. [-0, +0] */
void object_classes_open(lua_State *L);

/* Makes the class of a kind; the value on top becomes its __index. [-1, +0] */
void object_class_open(lua_State *L, enum object_kind kind);
/* Pushes {field's name = its number}, with all fields of all kinds. [-0, +1] */
void object_push_field_numbers(lua_State *L);
/* Adds functions to the table on top; the list ends with a name that is NULL. [-0, +0] */
void object_add_methods(lua_State *L, const luaL_Reg *methods);
/* Raises that objects of the kind have no field like the key at `key`. Never returns. */
int object_no_field(lua_State *L, int kind, int key);

/* Names of fields: one list for all kinds, so that asking a seat for an area's field gives nil
 * while a misspelt one raises. */
/* The formatter would push each line further to the right. */
/* clang-format off */
#define FIELD_MAP(X) \
    X(id) X(status) X(attributes) X(attributes_text) X(ruleset) X(currency) X(zone) X(counts) \
    X(chart) X(index) X(seats_total) X(name) X(section) X(event) X(label) X(row) X(position) \
    X(category) X(x) X(y) X(accessible) X(companion) X(restricted) X(order) X(reason) X(alias) \
    X(table) X(seat) X(area) X(count) X(type) X(data) X(price) X(capacity) X(held) X(booked) \
    X(free) X(customer) X(expires_at) X(first_held_at) X(changed_at) X(seats) X(lines) \
    X(metadata) X(policy) X(unjudged) X(now) X(user) X(dry_run) X(overbook) X(start) \
    X(booked_at) X(refunds) X(starts_at) X(time_zone) X(utc_offset_ms)
/* clang-format on */
enum field {
    FIELD_NONE,
#define X(n) FIELD_##n,
    FIELD_MAP(X)
#undef X
};

/* The fields by kind. Each function pushes one value and returns true, or pushes nothing and
 * returns false: the field is nil. `field` is an enum field. */
bool event_field(lua_State *L, const struct object *o, int field);
bool row_field(lua_State *L, const struct object *o, int field);
bool seat_field(lua_State *L, const struct object *o, int field);
bool area_field(lua_State *L, const struct object *o, int field);
/* `index` is where the place stands on the stack: type and data lie with it. */
bool place_field(lua_State *L, int index, const struct object *o, int field);
bool order_field(lua_State *L, const struct object *o, int field);
/* row[i], for the row at 1 and the number at 2. [-0, +1] */
int row_index(lua_State *L);

/* Methods by kind; each list ends with a name that is NULL. */
extern const luaL_Reg event_methods[], seat_methods[];
int event_table(lua_State *L);    /* event:table(name) */
int event_sections(lua_State *L); /* event:sections() */
int event_tables(lua_State *L);   /* event:tables{free=, min=} */
int event_samples(lua_State *L);  /* event:samples() */

#endif
