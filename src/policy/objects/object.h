/* The objects that scripts see: events, rows, seats, areas, orders, `Place` objects and `tx`
 * itself. A `Place` object is one seat, or several standing tickets, in a request or an order.
 *
 * An object only identifies something in the store, and every access reads the store again. Using
 * an object after the call that created it has ended raises an error. Every full userdata that a
 * script can obtain is one of these objects.
 *
 * Each object_push_ function pushes one object. [-0, +1] */
#ifndef USHER_POLICY_OBJECT_H
#define USHER_POLICY_OBJECT_H

#include <lauxlib.h>
#include <lua.h>

#include "policy/vm/vm.h"

struct object {
    uint64_t epoch; /* Identifies the call that created the object. */
    uint8_t kind;   /* An enum object_kind. */
    uint8_t id_len;
    uint16_t chart; /* Identifies the chart that `number` refers to (see object_charts.c). */
    uint32_t event; /* The event's number. */
    /* The number of the seat, row or standing area. If the object represents an order's tickets for
     * a standing area, the number includes the flag PLACE_AREA. */
    uint32_t number;
    /* The number of tickets, if the object is a place (an order's seat or share of a standing
     * area). */
    uint32_t count;
    int64_t price; /* The total price of the `count` tickets. */
    char id[];     /* For an order, its ID. For a plugin's `tx`, the plugin's name. */
};

void object_push_event(lua_State *L, const struct event *ev);
void object_push_row(lua_State *L, uint32_t event, uint32_t row);
void object_push_seat(lua_State *L, uint32_t event, uint32_t seat);
void object_push_area(lua_State *L, uint32_t event, uint32_t area);
/* Pushes a Lua object for the seat or standing tickets in `p`. The ticket `type` and the JSON
 * `data` may be empty. */
void object_push_place(lua_State *L, const struct place *p, struct span type, struct span data);
void object_push_order(lua_State *L, struct span id);
/* Pushes an object that wraps JSON text, which a response includes verbatim. */
void object_push_json(lua_State *L, const struct buf *text);

/* Returns the object at stack index `index`. Raises an error if the object is not of this `kind`,
 * or if the call that created it has ended. */
struct object *object_check(lua_State *L, int index, enum object_kind kind);
/* Raises an error unless the first Lua argument (`self` in a method call) is a `tx` object. */
static inline void object_check_tx(lua_State *L) { (void)object_check(L, 1, OBJECT_TX); }
/* Returns the name of the plugin that owns the `tx` object in the first argument, or "" if that
 * object is the policy's. */
static inline struct span object_tx_owner(lua_State *L)
{
    const struct object *tx = object_check(L, 1, OBJECT_TX);
    return span_make(tx->id, tx->id_len);
}
/* Returns the object at stack index `index`, or NULL if the value is not an object of this kind.
 * Unlike object_check(), it also accepts an object that an earlier request created. Does not
 * raise. */
struct object *object_test(lua_State *L, int index, enum object_kind kind);
/* Raises an error if the call that created the object has ended. Also raises an error if the
 * seating chart has changed, so that the object no longer refers to the same seat, row or area.
 * `tx` is an exception: it is valid during every call. */
void object_check_alive(lua_State *L, const struct object *o);
const char *object_kind_name(int kind);

/* These functions return the event or order that the argument at `index` refers to, and raise
 * NOTFOUND if it does not exist. The argument may be an object or an ID, except that object_event()
 * requires an object. The pointer is valid until the next write to the store. */
const struct event *object_event(lua_State *L, int index);
const struct event *vm_check_event(lua_State *L, int index);
/* Returns whether the current user may know that the event exists. Only operators see drafts.
 * Internal calls, which have no user, may see drafts. */
bool vm_may_see_event(lua_State *L, const struct event *ev);
/* Returns the event with this ID, or NULL if there is none that the current user may see. */
const struct event *vm_find_event(lua_State *L, struct span id);
const struct order *object_order(lua_State *L, int index);
/* These functions look up an event by number or an order by ID, and raise NOTFOUND if it is
 * missing. */
const struct event *vm_event(lua_State *L, uint32_t number);
const struct order *vm_order(lua_State *L, struct span id);
/* These raise NOTFOUND for an ID that a user has given, and name the files of retired seasons. */
int vm_reject_unknown_order(lua_State *L, struct span id);
int vm_reject_unknown_event(lua_State *L, struct span id);
/* Gets the event and number of a seat, area or `Place` object. An area's number has the bit
 * PLACE_AREA set. Returns false for any other value. */
bool object_place(lua_State *L, int index, uint32_t *event, uint32_t *number);
/* Gets the event and seat number of the Lua object at `index`. Returns false unless the object
 * denotes a numbered seat. */
bool object_seat(lua_State *L, int index, uint32_t *event, uint32_t *seat);

/* Pushes an object that identifies nothing in the store, such as `tx`. [-0, +1] */
void object_push_singleton(lua_State *L, enum object_kind kind);

#endif
