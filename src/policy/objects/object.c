/* Creates and validates the objects that scripts see.
 *
 * An object stores its kind, an event number, and a seat number or order ID. Its `epoch` identifies
 * the call from C into Lua that created the object.
 *
 * During one such call, each event, row, seat or area has only one object. These objects can be
 * compared with `==` and used as table keys. `Order` and `Place` objects are created on each use.
 * They are compared by value, and cannot be table keys. */
#include "policy/objects/object.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "base/json_find.h"
#include "command/permission.h"
#include "policy/objects/object_charts.h"
#include "policy/objects/orders/ticket_names.h"
#include "policy/objects/places.h"
#include "policy/vm/vm_values.h"
#include "store/event_catalog.h"

/* The methods of `tx` have frames of up to 200 KiB, and metamethods can nest them. Lua's own limit
 * of 200 levels would overflow a C stack of 8 MiB. Hooks at their deepest need about 2 MiB. */
#define STACK_BYTES_MAX ((uintptr_t)4 * 1024 * 1024)

/* The object cache is discarded between calls once it has more entries than this. It is small, so
 * that its objects die young, which is cheap for the garbage collector. */
#define OBJECTS_KEPT 48

static const char *const kind_names[OBJECT_KINDS] = { "tx",   "event", "row",   "seat",
                                                      "area", "place", "order", "json" };

const char *object_kind_name(int kind) { return kind_names[kind]; }

/* ---- Creating objects ------------------------------------------------------------------------ */

/* Pushes a new object with space for `id_len` ID bytes and `values` user values. [-0, +1] */
static struct object *push_object(lua_State *L, enum object_kind kind, size_t id_len, int values)
{
    struct policy *p = vm_of(L);
    struct object *o = lua_newuserdatauv(L, sizeof(*o) + id_len, values);
    memset(o, 0, sizeof(*o));
    o->epoch = p->epoch;
    o->kind = (uint8_t)kind;
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->objects.classes[kind]);
    lua_setmetatable(L, -2);
    return o;
}

/* Pushes the table that caches Lua objects. A cache that has grown too large is replaced with an
 * empty table, unless the current call into the policy has already used the cache. [-0, +1] */
static void push_cache(lua_State *L)
{
    struct policy *p = vm_of(L);
    (void)vm_store(L); /* Raises an error if no call is running. */
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->objects.table);
    /* p->epoch identifies the current call, and p->objects.epoch the last one to use the cache. */
    if (p->objects.count > OBJECTS_KEPT && p->objects.epoch != p->epoch) {
        lua_pop(L, 1);
        lua_createtable(L, 0, OBJECTS_KEPT);
        lua_pushvalue(L, -1);
        lua_rawseti(L, LUA_REGISTRYINDEX, p->objects.table);
        p->objects.count = 0;
    }
    p->objects.epoch = p->epoch;
}

/* Pushes the object for (kind, event, number), creating it if necessary. Within one call, the same
 * three values always give the same object. [-0, +1] */
static void push_interned(lua_State *L, enum object_kind kind, uint32_t event, uint32_t number)
{
    struct policy *p = vm_of(L);
    /* The cache key has 8 bits for the kind, 32 for the event and 24 for the number. */
    lua_Integer key =
        (lua_Integer)((uint64_t)kind << 56 | (uint64_t)event << 24 | (number & 0xffffffu));
    push_cache(L);
    int cached_type = lua_rawgeti(L, -1, key);
    const struct object *cached = lua_touserdata(L, -1);
    /* A cached object is stale if it is from an earlier call or for another seating chart. */
    if (cached != NULL && cached->epoch == p->epoch && object_fits_chart(L, cached)) {
        lua_remove(L, -2);
        return;
    }
    lua_pop(L, 1);
    struct object *o = push_object(L, kind, 0, 0);
    o->event = event;
    o->number = number;
    o->count = 1;
    object_note_chart(L, o);
    /* Count the entry only if its key is new. Overwriting a stale object does not grow the
     * cache. */
    p->objects.count += cached_type == LUA_TNIL;
    lua_pushvalue(L, -1);
    lua_rawseti(L, -3, key);
    lua_remove(L, -2);
}

void object_push_event(lua_State *L, const struct event *ev)
{
    push_interned(L, OBJECT_EVENT, ev->number, 0);
}

void object_push_row(lua_State *L, uint32_t event, uint32_t row)
{
    push_interned(L, OBJECT_ROW, event, row);
}

void object_push_seat(lua_State *L, uint32_t event, uint32_t seat)
{
    push_interned(L, OBJECT_SEAT, event, seat);
}

void object_push_area(lua_State *L, uint32_t event, uint32_t area)
{
    push_interned(L, OBJECT_AREA, event, area);
}

void object_push_place(lua_State *L, const struct place *place, struct span type, struct span data)
{
    object_push_ticket(L, place, type, data, SPAN_EMPTY);
}

static void push_place(lua_State *L, const struct place *place, struct span type, struct span data,
                       struct span answers, bool is_named)
{
    (void)vm_store(L); /* Raises an error if no call is running. */
    /* The ticket type, the custom data and the checkout answers are stored as the userdata's Lua
     * user values 1, 2 and 3. Allocate user values only up to the last one that is not empty. */
    int user_values = type.len > 0 ? 1 : 0;
    if (data.len > 0) {
        user_values = 2;
    }
    if (answers.len > 0) {
        user_values = 3;
    }
    struct object *o = push_object(L, OBJECT_PLACE, 0, is_named ? PLACE_TICKET_VALUE : user_values);
    o->event = place->event;
    o->number = place->number;
    o->count = place->count;
    o->price = place->price;
    object_note_chart(L, o);
    if (type.len > 0) {
        vm_push_span(L, type);
        lua_setiuservalue(L, -2, 1);
    }
    if (data.len > 0) {
        vm_push_span(L, data);
        lua_setiuservalue(L, -2, 2);
    }
    if (answers.len > 0) {
        vm_push_span(L, answers);
        lua_setiuservalue(L, -2, 3);
    }
}

void object_push_ticket(lua_State *L, const struct place *place, struct span type, struct span data,
                        struct span answers)
{
    push_place(L, place, type, data, answers, /*is_named=*/false);
}

void object_push_named_ticket(lua_State *L, const struct place *p, struct span type,
                              struct span data, int name)
{
    push_place(L, p, type, data, SPAN_EMPTY, /*is_named=*/true);
    lua_pushvalue(L, name);
    lua_setiuservalue(L, -2, PLACE_TICKET_VALUE);
}

/* Unlike seats and events, order objects are not cached for reuse, because a booking usually needs
 * only one. */
void object_push_order(lua_State *L, struct span id)
{
    (void)vm_store(L); /* Raises an error if no call is running. */
    struct object *o = push_object(L, OBJECT_ORDER, id.len, 0);
    o->id_len = (uint8_t)id.len;
    memcpy(o->id, id.data, id.len);
}

void object_push_json(lua_State *L, const struct buf *text)
{
    (void)push_object(L, OBJECT_JSON, 0, 1);
    lua_pushlstring(L, text->data != NULL ? (const char *)text->data : "", text->len);
    lua_setiuservalue(L, -2, 1);
}

void object_push_singleton(lua_State *L, enum object_kind kind)
{
    (void)push_object(L, kind, 0, 0);
}

/* ---- Checking arguments ---------------------------------------------------------------------- */

struct object *object_test(lua_State *L, int index, enum object_kind kind)
{
    if (lua_type(L, index) != LUA_TUSERDATA) {
        return NULL;
    }
    struct object *o = lua_touserdata(L, index);
    return o->kind == kind ? o : NULL;
}

void object_check_alive(lua_State *L, const struct object *o)
{
    const struct policy *p = vm_of(L);
    if (p->store == NULL || (o->epoch != p->epoch && o->kind != OBJECT_TX)) {
        luaL_error(L, "this %s cannot be used after the call that created it has ended",
                   kind_names[o->kind]);
    }
    if (o->kind == OBJECT_TX &&
        (uintptr_t)__builtin_frame_address(0) + STACK_BYTES_MAX < p->rule_state.stack_start) {
        luaL_error(L, "calls of tx are nested too deeply");
    }
    if (!object_fits_chart(L, o)) {
        luaL_error(L, "this %s cannot be used after its event's chart has changed",
                   kind_names[o->kind]);
    }
}

struct object *object_check(lua_State *L, int index, enum object_kind kind)
{
    struct object *o = object_test(L, index, kind);
    if (o == NULL) {
        /* Name the actual value in the message: by its kind if it is an object, and otherwise by
         * its Lua type. */
        const char *got = lua_type(L, index) == LUA_TUSERDATA
                              ? kind_names[((struct object *)lua_touserdata(L, index))->kind]
                              : luaL_typename(L, index);
        luaL_error(L, "%s expected, got %s%s", kind_names[kind], got,
                   index == 1 ? "; call a method with a colon, as in tx:get(key)" : "");
        return NULL;
    }
    object_check_alive(L, o);
    return o;
}

const struct event *vm_event(lua_State *L, uint32_t number)
{
    const struct event *ev = store_event_number(vm_store(L), number);
    if (ev == NULL) {
        vm_rejectf(L, ERR_NOTFOUND, "the event has been removed");
    }
    return ev;
}

const struct event *object_event(lua_State *L, int index)
{
    return vm_event(L, object_check(L, index, OBJECT_EVENT)->event);
}

bool vm_may_see_event(lua_State *L, const struct event *ev)
{
    const struct policy_user *user = vm_of(L)->user;
    return user == NULL || user_may_see_drafts(user) || !event_is_draft(ev);
}

const struct event *vm_find_event(lua_State *L, struct span id)
{
    const struct event *ev = store_event(vm_store(L), id);
    return ev != NULL && vm_may_see_event(L, ev) ? ev : NULL;
}

const struct event *vm_check_event(lua_State *L, int index)
{
    if (lua_type(L, index) == LUA_TSTRING) {
        struct span id = vm_to_span(L, index);
        const struct event *ev = vm_find_event(L, id);
        if (ev == NULL) {
            vm_reject_because(L, ERR_NOTFOUND, REASON_UNKNOWN_EVENT, "there is no event '%.*s'",
                              (int)id.len, id.data);
        }
        return ev;
    }
    return object_event(L, index);
}

/* The keys of lua/features/retirement/stored.lua. */
#define RETIREMENT_PREFIX    "\1retirement:"
#define RETIRED_EVENT_PREFIX "\1retired-event:"
/* A hint names the files of this many retirements, the newest first. */
#define FILES_NAMED_MAX      3

static bool note_file(void *arg, const struct kv *retirement)
{
    struct span *files = arg;
    memmove(files + 1, files, FILES_NAMED_MAX * sizeof *files);
    return json_find(retirement->value, "file", &files[0]);
}

/* Raises `e`, which says that an order or event is unknown. If it may have been retired, staff
 * learn where to look. The cluster keeps no list of retired orders, which would grow for ever. */
static int reject_naming_files(lua_State *L, struct error *e, const char *certainty)
{
    const struct policy_user *user = vm_of(L)->user;
    struct span files[FILES_NAMED_MAX + 1] = { 0 };
    if (user != NULL && user->guest == NULL &&
        (user->access > ACCESS_PUBLIC || user->staff_role != STAFF_UNSET)) {
        store_keys(vm_store(L), span_of(RETIREMENT_PREFIX), SPAN_EMPTY, note_file, files);
    }
    if (files[0].len > 0) {
        char names[sizeof e->hint];
        size_t at = 0;
        for (int i = 0; i < FILES_NAMED_MAX && files[i].len > 0 && at < sizeof names; i++) {
            at += (size_t)snprintf(names + at, sizeof names - at, "%s%.*s", i > 0 ? " or " : "",
                                   SPAN_ARG(files[i]));
        }
        error_hint(e, "it %s retired; see `usher sql --from FILE` with %s%s", certainty, names,
                   files[FILES_NAMED_MAX].len > 0 ? ", or an older file in `retirements`" : "");
    }
    return vm_reject(L, e);
}

int vm_reject_unknown_order(lua_State *L, struct span id)
{
    struct error e;
    (void)error_because(&e, ERR_NOTFOUND, REASON_UNKNOWN_ORDER, "there is no order '%.*s'",
                        SPAN_ARG(id));
    return reject_naming_files(L, &e, "may have been");
}

int vm_reject_unknown_event(lua_State *L, struct span id)
{
    struct error e;
    struct span value;
    char key[sizeof RETIRED_EVENT_PREFIX + ID_BYTES_MAX];
    (void)snprintf(key, sizeof key, RETIRED_EVENT_PREFIX "%.*s", SPAN_ARG(id));
    (void)error_because(&e, ERR_NOTFOUND, REASON_UNKNOWN_EVENT, "there is no event '%.*s'",
                        SPAN_ARG(id));
    return store_kv(vm_store(L), span_of(key), &value) ? reject_naming_files(L, &e, "was")
                                                       : vm_reject(L, &e);
}

const struct order *vm_order(lua_State *L, struct span id)
{
    const struct order *order = store_order(vm_store(L), id);
    if (order == NULL) {
        vm_reject_because(L, ERR_NOTFOUND, REASON_UNKNOWN_ORDER, "there is no such order");
    }
    return order;
}

const struct order *object_order(lua_State *L, int index)
{
    if (lua_type(L, index) == LUA_TSTRING) {
        return vm_order(L, vm_to_span(L, index));
    }
    const struct object *o = object_check(L, index, OBJECT_ORDER);
    return vm_order(L, span_make(o->id, o->id_len));
}

bool object_place(lua_State *L, int index, uint32_t *event, uint32_t *number)
{
    static const enum object_kind kinds[] = { OBJECT_SEAT, OBJECT_PLACE, OBJECT_AREA };
    const struct object *o = NULL;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0] && o == NULL; i++) {
        o = object_test(L, index, kinds[i]);
    }
    if (o == NULL) {
        return false;
    }
    object_check_alive(L, o);
    *event = o->event;
    *number = o->kind == OBJECT_AREA ? o->number | PLACE_AREA : o->number;
    return true;
}

bool object_seat(lua_State *L, int index, uint32_t *event, uint32_t *seat)
{
    return object_place(L, index, event, seat) && !(*seat & PLACE_AREA);
}
