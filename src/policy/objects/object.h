/* Objects that scripts see: events, rows, seats, areas, places, orders, and `tx` itself.
 *
 * An object only names something in the store and holds nothing of it: each access looks into the
 * store again. It is dead once the call that made it has ended, and raises on any use then. Every
 * full userdata that a script can get hold of is one of these.
 *
 * All object_push_ functions: [-0, +1]. */
#ifndef USHER_POLICY_OBJECT_H
#define USHER_POLICY_OBJECT_H

#include <lauxlib.h>
#include <lua.h>

#include "policy/vm/vm.h"

struct object {
    uint64_t epoch; /* of the call that made it */
    uint8_t kind;   /* enum object_kind */
    uint8_t id_len;
    uint32_t event;  /* event number */
    uint32_t number; /* seat, row, or PLACE_AREA | area */
    uint32_t count;  /* place */
    int64_t price;   /* place */
    char id[];       /* order */
};

void object_push_event(lua_State *L, const struct event *ev);
void object_push_row(lua_State *L, uint32_t event, uint32_t row);
void object_push_seat(lua_State *L, uint32_t event, uint32_t seat);
void object_push_area(lua_State *L, uint32_t event, uint32_t area);
/* type and data (JSON text) may be empty. */
void object_push_place(lua_State *L, const struct place *p, struct span type, struct span data);
void object_push_order(lua_State *L, struct span id);
/* JSON text that an answer shows as it is. */
void object_push_json(lua_State *L, const struct buf *text);

/* The object at `index`. Another kind of value raises, and so does a dead one. */
struct object *object_check(lua_State *L, int index, enum object_kind kind);
/* Methods of `tx` have it as their first argument. */
static inline void object_check_tx(lua_State *L) { (void)object_check(L, 1, OBJECT_TX); }
/* The object at `index`, which may be dead, or NULL when it is none of this kind. Does not raise.
 */
struct object *object_test(lua_State *L, int index, enum object_kind kind);
/* Raises when the call that the object was made in has ended. */
void object_check_alive(lua_State *L, const struct object *o);
const char *object_kind_name(int kind);

/* What the argument at `index` stands for. Refuses with NOTFOUND what is gone. Events and orders
 * may be given by their ids; object_event() wants the object. Valid until the next effect. */
const struct event *object_event(lua_State *L, int index);
const struct event *vm_check_event(lua_State *L, int index);
const struct order *object_order(lua_State *L, int index);
/* The event of that number, the order of that id. Refuse with NOTFOUND when it is not there. */
const struct event *vm_event(lua_State *L, uint32_t number);
const struct order *vm_order(lua_State *L, struct span id);
/* Event and number of a seat, an area (PLACE_AREA | area) or a place; false for anything else. */
bool object_place(lua_State *L, int index, uint32_t *event, uint32_t *number);
/* The same for a seat, or for the seat of a place. */
bool object_seat(lua_State *L, int index, uint32_t *event, uint32_t *seat);

/* Makes the one object of a kind that has no name, such as `tx`. [-0, +1] */
void object_push_nameless(lua_State *L, enum object_kind kind);

#endif
