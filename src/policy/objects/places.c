/* Converts seat arguments and Lua values to `struct place` values (event, seat or area number,
 * ticket count) and back.
 *
 * An argument names a seat of the command's event, a seat of another event (EVENT:A1), a range, or
 * an area with a count, each with an optional ticket type. A plain label is the fast path and needs
 * only one chart lookup. An unknown label raises NOTFOUND and suggests the closest one. */
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "policy/objects/orders/ticket_names.h"
#include "policy/objects/places.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"
#include "store/order_fields.h"

#define TRUNCATED_ARG(s) (int)((s).len < 64 ? (s).len : 64), (s).data != NULL ? (s).data : ""

struct span place_label(const struct event *ev, uint32_t number)
{
    return chart_place_name(ev->chart, number);
}

uint32_t place_category(const struct event *ev, uint32_t number)
{
    return number & PLACE_AREA ? chart_area(ev->chart, number & ~PLACE_AREA).category
                               : chart_seat_category(ev->chart, number);
}

/* ---- Looking up labels ---------------------------------------------------------- */

static int reject_unknown_label(lua_State *L, const struct event *ev, struct span label)
{
    struct error e;
    error_clear(&e);
    (void)error_set(&e, ERR_NOTFOUND, "event %.*s has no seat '%.*s'", TRUNCATED_ARG(ev->id),
                    TRUNCATED_ARG(label));
    struct span near = chart_nearest(ev->chart, label);
    if (near.len > 0) {
        error_hint(&e, "did you mean %.*s?", TRUNCATED_ARG(near));
    }
    return vm_reject_seat(L, &e, label);
}

int vm_reject_category(lua_State *L, const struct event *ev, struct span name)
{
    struct error e;
    /* The comma-separated names. The list is cut off if it does not fit. */
    char list[ERROR_HINT_BYTES / 2] = "";
    size_t n = 0;
    for (uint32_t i = 0; i < chart_categories(ev->chart) && n < sizeof list; i++) {
        struct span one = chart_category_name(ev->chart, i);
        n += (size_t)snprintf(list + n, sizeof list - n, "%s%.*s", i > 0 ? ", " : "",
                              TRUNCATED_ARG(one));
    }
    error_clear(&e);
    (void)error_set(&e, ERR_NOTFOUND, "event %.*s has no category '%.*s'", TRUNCATED_ARG(ev->id),
                    TRUNCATED_ARG(name));
    error_hint(&e, "its categories are: %s", list);
    return vm_reject(L, &e);
}

/* Returns the number of the seat or standing area with this label, or -1 if there is none. The
 * number of an area has the flag PLACE_AREA set. */
static int64_t find_number(const struct event *ev, struct span label)
{
    int64_t n = chart_find(ev->chart, label);
    if (n >= 0) {
        return n;
    }
    n = chart_find_area(ev->chart, label);
    return n < 0 ? -1 : n | PLACE_AREA;
}

/* Finds the seat or standing area with this label among the order's tickets. Sets `*number` to its
 * number and returns its event. Returns NULL if the order has no such ticket. Raises BADARG if the
 * order has tickets with this label at several events. */
static const struct event *find_in_order(lua_State *L, const struct order *o, struct span label,
                                         uint32_t *number)
{
    struct store *s = vm_store(L);
    const struct event *found = NULL, *ev = NULL;
    int64_t n = -1; /* The number of the seat or area with this label in `ev`, or -1 if none. */
    for (uint32_t i = 0; i < o->places_count; i++) {
        if (ev == NULL || ev->number != o->places[i].event) {
            ev = store_event_number(s, o->places[i].event);
            n = ev != NULL ? find_number(ev, label) : -1;
        }
        if (n < 0 || (uint32_t)n != o->places[i].number) {
            continue;
        }
        if (found != NULL && found != ev) {
            vm_rejectf(L, ERR_BADARG,
                       "the order has a seat '%.*s' at several events: specify EVENT:%.*s",
                       TRUNCATED_ARG(label), TRUNCATED_ARG(label));
        }
        found = ev;
        *number = (uint32_t)n;
    }
    return found;
}

/* Returns the event that all of the order's tickets belong to, or NULL if they do not all belong to
 * the same event. */
static const struct event *only_event(lua_State *L, const struct order *o)
{
    for (uint32_t i = 1; i < o->places_count; i++) {
        if (o->places[i].event != o->places[0].event) {
            return NULL;
        }
    }
    return o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL;
}

/* Finds the seat or standing area with this label, sets `*number` and returns its event. Searches
 * the event `ev`. If `ev` is NULL, searches the tickets of the order `o` first. If the order is for
 * a single event, that event is searched next.
 *
 * Raises an error if the label is unknown or if there is no event to search. If `script` is true,
 * the label came from Lua code, and the lack of an event is reported as a bug in that code. */
static const struct event *find_place(lua_State *L, struct span label, const struct event *ev,
                                      const struct order *o, bool script, uint32_t *number)
{
    if (ev == NULL && o != NULL) {
        const struct event *own = find_in_order(L, o, label, number);
        if (own != NULL) {
            return own;
        }
        ev = only_event(L, o);
    }
    if (ev == NULL && script) {
        vm_script_error(L, "seat '%.*s' has no event: pass event = ..., or use a seat object",
                        TRUNCATED_ARG(label));
    }
    if (ev == NULL) {
        vm_rejectf(L, ERR_BADARG, "seat '%.*s' is ambiguous without an event: specify EVENT:%.*s",
                   TRUNCATED_ARG(label), TRUNCATED_ARG(label));
        return NULL;
    }
    int64_t n = find_number(ev, label);
    if (n < 0) {
        reject_unknown_label(L, ev, label);
    }
    *number = (uint32_t)n;
    return ev;
}

/* ---- From seat arguments to place objects ---------------------------------------------------- */

/* Appends a Lua object for the seat or standing tickets in `p` to the Lua list. Updates
 * list->ascending, which stays true while the entries are in strictly ascending order of event and
 * number. */
static void append_place(lua_State *L, struct place_list *list, const struct place *p,
                         struct span type, struct span data)
{
    if (list->n >= ORDER_SEATS_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "a request can have at most %d places", ORDER_SEATS_MAX);
    }
    uint64_t sort_key = (uint64_t)p->event << 32 | p->number;
    list->ascending = list->n == 0 || (list->ascending && sort_key > list->last);
    list->last = sort_key;
    object_push_place(L, p, type, data);
    lua_rawseti(L, list->index, (lua_Integer)++list->n);
}

/* Appends a range of seats such as A1..A5 to `list`. The ends of the range are the seat `first` and
 * the seat with the label w->to. They must be in the same row. The seats are appended in ascending
 * order, even if the range is written backwards. */
static void append_range(lua_State *L, struct place_list *list, const struct event *ev,
                         uint32_t first, const struct seat_word *w)
{
    int64_t last = chart_find(ev->chart, w->to);
    if (last < 0) {
        reject_unknown_label(L, ev, w->to);
    }
    if ((first & PLACE_AREA) ||
        chart_seat_row(ev->chart, first) != chart_seat_row(ev->chart, (uint32_t)last)) {
        vm_rejectf(L, ERR_BADARG, "%.*s..%.*s: a range must be within one row",
                   TRUNCATED_ARG(w->label), TRUNCATED_ARG(w->to));
    }
    uint32_t low = first < (uint32_t)last ? first : (uint32_t)last;
    uint32_t high = first < (uint32_t)last ? (uint32_t)last : first;
    for (uint32_t i = low; i <= high; i++) {
        struct place p = { .event = ev->number, .number = i, .count = 1, .type = 0, .price = 0 };
        append_place(L, list, &p, w->type, w->data);
    }
}

/* Appends to `list` the seats or standing tickets that the parsed seat argument `word` denotes. If
 * the argument names no event, its label is looked up in the event `ev` or, if `ev` is NULL, in the
 * order `o`. */
static void append_seat_argument(lua_State *L, struct place_list *list,
                                 const struct seat_word *word, const struct event *ev,
                                 const struct order *o)
{
    uint32_t number = 0;
    if (word->event.len > 0) {
        ev = vm_find_event(L, word->event);
        if (ev == NULL) {
            vm_reject_because(L, ERR_NOTFOUND, REASON_UNKNOWN_EVENT, "there is no event '%.*s'",
                              TRUNCATED_ARG(word->event));
        }
    }
    ev = find_place(L, word->label, ev, o, list->script, &number);
    if (word->to.len > 0) {
        append_range(L, list, ev, number, word);
        return;
    }
    if (word->count > 1 && !(number & PLACE_AREA)) {
        vm_rejectf(L, ERR_BADARG, "'%.*s' is a seat, and only areas accept a count",
                   TRUNCATED_ARG(word->label));
    }
    struct place p = { .event = ev->number,
                       .number = number,
                       .count = word->count > 0 ? word->count : 1,
                       .type = 0,
                       .price = 0 };
    append_place(L, list, &p, word->type, word->data);
}

void places_resolve(lua_State *L, struct place_list *list, struct span word, bool plain,
                    const struct event *ev, const struct order *o)
{
    if (plain) {
        uint32_t number = 0;
        ev = find_place(L, word, ev, o, list->script, &number);
        struct place place = {
            .event = ev->number, .number = number, .count = 1, .type = 0, .price = 0
        };
        append_place(L, list, &place, span_make(NULL, 0), span_make(NULL, 0));
        return;
    }
    struct policy *p = vm_of(L);
    struct seat_word w;
    struct error e;
    error_clear(&e);
    buf_clear(&p->scratch);
    if (seat_word_parse(word, &p->scratch, &w, &e) != 0) {
        vm_reject(L, &e);
    }
    append_seat_argument(L, list, &w, ev, o);
}

/* ---- From Lua values to places --------------------------------------------------------------- */

static struct places *places_init(struct places *p, uint32_t count, struct place *place,
                                  struct span *type)
{
    *p = (struct places){
        .count = count, .typed = false, .place = place, .type = type, .data = NULL
    };
    memset(place, 0, count * sizeof(*place));
    memset(type, 0, count * sizeof(*type));
    return p;
}

struct places *places_new(lua_State *L, uint32_t count)
{
    /* One allocation holds the struct, then its `place` array, and then its `type` array. */
    size_t bytes = sizeof(struct places) + count * (sizeof(struct place) + sizeof(struct span));
    /* Reserve one Lua user value. It can anchor the memory that the list points to, so that the
     * garbage collector does not free that memory. */
    struct places *p = lua_newuserdatauv(L, bytes, 1);
    struct place *place = (struct place *)(p + 1);
    return places_init(p, count, place, (struct span *)(place + count));
}

/* Creates the table at stack index `anchors` on first use. The table references the strings that
 * a `struct places` points to. This keeps the strings from being garbage-collected if a rule
 * removes an entry from the script's Lua list. */
static void ensure_anchor_table(lua_State *L, int anchors)
{
    if (lua_isnil(L, anchors)) {
        lua_newtable(L);
        lua_replace(L, anchors);
    }
}

/* Pops a string and makes it the ticket type of out->place[i]. The table at stack index `anchors`
 * keeps the string alive. [-1, +0] */
static void set_place_type(lua_State *L, struct places *out, uint32_t i, int anchors)
{
    ensure_anchor_table(L, anchors);
    out->typed = true;
    out->type[i] = vm_to_span(L, -1);
    lua_rawseti(L, anchors, (lua_Integer)i + 1);
}

/* Pops a JSON string and makes it the custom data of out->place[i]. The string is stored in the
 * table at stack index `anchors`, so that it is not garbage-collected. `out->data` is allocated on
 * first use, because few tickets have data. [-1, +0] */
static void set_place_data(lua_State *L, struct places *out, uint32_t i, int anchors)
{
    ensure_anchor_table(L, anchors);
    if (out->data == NULL) {
        out->data = lua_newuserdatauv(L, out->count * sizeof(*out->data), 0);
        memset(out->data, 0, out->count * sizeof(*out->data));
        lua_rawseti(L, anchors, 0);
    }
    /* Store the string in the Lua table at `anchors`, so that it is not garbage collected. Use a
     * negative key, because key 0 and the positive keys hold other values. */
    out->data[i] = vm_to_span(L, -1);
    lua_rawseti(L, anchors, -(lua_Integer)i - 1);
}

/* Sets entry `i` of `out` from the object on top of the stack. The object is a seat, a standing
 * area or a place (an order's tickets for one seat or area). A place's ticket type and data are
 * stored in the table at stack index `anchors`, which protects them from garbage collection. */
static void place_of_object(lua_State *L, struct places *out, uint32_t i, int anchors)
{
    const struct object *o = lua_touserdata(L, -1);
    if (o == NULL ||
        (o->kind != OBJECT_PLACE && o->kind != OBJECT_SEAT && o->kind != OBJECT_AREA)) {
        luaL_error(L, "seat expected, got %s",
                   o != NULL ? object_kind_name(o->kind) : luaL_typename(L, -1));
        return;
    }
    object_check_alive(L, o);
    out->place[i].event = o->event;
    out->place[i].number = o->kind == OBJECT_AREA ? o->number | PLACE_AREA : o->number;
    out->place[i].count = o->count > 0 ? o->count : 1; /* The default is one ticket. */
    out->place[i].price = o->price;
    if (o->kind != OBJECT_PLACE) {
        return;
    }
    int top = lua_gettop(L);
    /* A `Place` object keeps its ticket type in Lua user value 1, and its data in user value 2.
     * Either can be missing. */
    int type = lua_getiuservalue(L, top, 1);
    if (type == LUA_TSTRING) {
        set_place_type(L, out, i, anchors);
    }
    if (type != LUA_TNONE && lua_getiuservalue(L, top, 2) == LUA_TSTRING) {
        set_place_data(L, out, i, anchors);
    }
    lua_settop(L, top);
}

/* Encodes the value on top of the stack as JSON and pushes the string. [-0, +1] */
static struct span push_json_text(lua_State *L)
{
    struct policy *p = vm_of(L);
    buf_clear(&p->scratch);
    lua_json_encode(L, lua_gettop(L), &p->scratch, NULL);
    lua_pushlstring(L, (const char *)p->scratch.data, p->scratch.len);
    return vm_to_span(L, -1);
}

/* A Lua function f(t, key) that returns t[key]. It allows indexing a table under lua_pcall(). */
static int index_table(lua_State *L)
{
    lua_gettable(L, 1);
    return 1;
}

/* Pushes the field `name` of the table at stack index `table`, and returns the field's Lua type.
 * If the table has an __index function, that function runs in read-only mode. Otherwise it could
 * change the store and invalidate the callers' pointers to events and charts. [-0, +1] */
static int push_seat_option(lua_State *L, int table, const char *name)
{
    if (!lua_getmetatable(L, table)) {
        return lua_getfield(L, table, name);
    }
    lua_pop(L, 1);
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    lua_pushcfunction(L, index_table);
    lua_pushvalue(L, table);
    lua_pushstring(L, name);
    struct policy *p = vm_of(L);
    bool read_only = p->read_only;
    p->read_only = true;
    int status = lua_pcall(L, 2, 1, 0);
    p->read_only = read_only;
    if (status != LUA_OK) {
        lua_error(L);
    }
    return lua_type(L, -1);
}

/* Replaces the table on top of the stack with a `Place` object (a seat or standing tickets). The
 * table has the field `seat` or `area`, and optionally `event`, `type`, `count`, `data` and
 * `ticket`. A label is looked up in the table's `event`, or else in `ev`. */
static void place_of_table(lua_State *L, const struct event *ev)
{
    enum { OPTION_SEAT, OPTION_AREA, OPTION_EVENT, OPTION_TYPE, OPTION_COUNT, OPTION_DATA };
    static const char *const names[] = { "seat",  "area", "event",  "type",
                                         "count", "data", "ticket", NULL };
    int table = lua_gettop(L);
    struct place p = { .event = 0, .number = 0, .count = 1, .type = 0, .price = 0 };
    struct span label = { NULL, 0 }, type = { NULL, 0 }, data = { NULL, 0 };
    bool has_object = false;
    if (push_seat_option(L, table, "event") != LUA_TNIL) {
        ev = vm_check_event(L, -1);
    }
    if (push_seat_option(L, table, "data") != LUA_TNIL) {
        data = push_json_text(L);
    }
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, table, names, "a seat")) >= 0; lua_pop(L, 1)) {
        const struct object *o = lua_touserdata(L, -1);
        /* The options `seat` and `area` accept an object or a label. The options `event` and
         * `data` were read above. */
        bool is_seat_or_area = i == OPTION_SEAT || i == OPTION_AREA;
        if (is_seat_or_area && o != NULL && (o->kind == OBJECT_SEAT || o->kind == OBJECT_AREA)) {
            /* Raise an error if the object is no longer valid. */
            (void)object_check(L, -1, (enum object_kind)o->kind);
            p.event = o->event;
            p.number = o->kind == OBJECT_AREA ? o->number | PLACE_AREA : o->number;
            has_object = true;
        } else if (is_seat_or_area && object_test(L, -1, OBJECT_PLACE) != NULL) {
            o = object_check(L, -1, OBJECT_PLACE);
            p.event = o->event;
            p.number = o->number;
            p.count = o->count;
            has_object = true;
        } else if (is_seat_or_area) {
            label = vm_check_span(L, -1, "seat");
        } else if (i == OPTION_TYPE) {
            type = vm_check_span(L, -1, "type");
        } else if (i == OPTION_COUNT) {
            lua_Integer n = vm_check_integer(L, -1, "count");
            if (n < 1 || n > ORDER_SEATS_MAX) {
                vm_rejectf(L, ERR_BADARG, "a count must be between 1 and %d", ORDER_SEATS_MAX);
            }
            p.count = (uint32_t)n;
        }
    }
    if (!has_object) {
        if (label.len == 0) {
            luaL_error(L, "a seat needs 'seat' or 'area'");
        }
        /* find_place() sets p.number, and returns the event of the seat or area. */
        p.event = find_place(L, label, ev, NULL, true, &p.number)->number;
    }
    lua_pushliteral(L, "ticket");
    if (lua_rawget(L, table) != LUA_TNIL) {
        object_push_named_ticket(L, &p, type, data, lua_gettop(L));
    } else {
        object_push_place(L, &p, type, data);
    }
    lua_replace(L, table);
    lua_settop(L, table);
}

/* Replaces the list at `index`, which may contain labels and tables, with a list of objects. */
static void resolve_to_objects(lua_State *L, int index, const struct event *ev)
{
    lua_newtable(L);
    struct place_list list = { .index = lua_gettop(L), .script = true };
    lua_Integer total = (lua_Integer)lua_rawlen(L, index);
    for (lua_Integer i = 1; i <= total; i++) {
        int type = lua_rawgeti(L, index, i);
        /* A string may denote several seats. places_resolve() appends all of them to `list`. */
        if (type == LUA_TSTRING) {
            places_resolve(L, &list, vm_to_span(L, -1), false, ev, NULL);
            lua_pop(L, 1);
            continue;
        }
        if (type == LUA_TTABLE) {
            place_of_table(L, ev); /* Replaces the table on the stack with an object. */
        }
        if (++list.n > ORDER_SEATS_MAX) {
            vm_rejectf(L, ERR_TOOBIG, "a request can have at most %d places", ORDER_SEATS_MAX);
        }
        lua_rawseti(L, list.index, list.n);
    }
    lua_replace(L, index);
}

static bool contains_only_objects(lua_State *L, int index, lua_Integer n)
{
    bool objects = true;
    for (lua_Integer i = 1; i <= n && objects; i++) {
        objects = lua_rawgeti(L, index, i) == LUA_TUSERDATA;
        lua_pop(L, 1);
    }
    return objects;
}

struct places *places_read(lua_State *L, int index, const struct event *ev)
{
    return places_read_into(L, index, ev, NULL);
}

struct places *places_read_into(lua_State *L, int index, const struct event *ev,
                                struct places_storage *storage)
{
    index = lua_absindex(L, index);
    int type = lua_type(L, index);
    if (type == LUA_TUSERDATA || type == LUA_TSTRING) {
        lua_createtable(L, 1, 0); /* Treat a single seat as a list of one. */
        lua_pushvalue(L, index);
        lua_rawseti(L, -2, 1);
        lua_replace(L, index);
    } else if (type != LUA_TTABLE) {
        luaL_error(L, "seats must be a list, not %s", luaL_typename(L, index));
    }
    lua_Integer n = (lua_Integer)lua_rawlen(L, index);
    if (!contains_only_objects(L, index, n)) {
        resolve_to_objects(L, index, ev);
        n = (lua_Integer)lua_rawlen(L, index);
    }
    if (n == 0) {
        vm_rejectf(L, ERR_BADARG, "no seats were given");
    }
    if (n > ORDER_SEATS_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "a request can have at most %d places", ORDER_SEATS_MAX);
    }
    bool allocates = storage == NULL || n > PLACES_INLINE_MAX;
    struct places *p =
        allocates ? places_new(L, (uint32_t)n)
                  : places_init(&storage->places, (uint32_t)n, storage->place, storage->type);
    /* Reserve a stack slot for the table that keeps the ticket type and data strings alive. It is
     * created only when needed. */
    lua_pushnil(L);
    int anchors = lua_gettop(L);
    for (uint32_t i = 0; i < (uint32_t)n; i++) {
        lua_rawgeti(L, index, (lua_Integer)i + 1);
        place_of_object(L, p, i, anchors);
        lua_pop(L, 1);
    }
    if (allocates) {
        /* Move the `anchors` table into the userdata that places_new() pushed. Only that userdata
         * stays on the stack. If `storage` is used, `anchors` stays on the stack instead. */
        lua_setiuservalue(L, -2, 1);
    }
    return p;
}

void places_push(lua_State *L, const struct places *p)
{
    lua_createtable(L, (int)p->count, 0);
    for (uint32_t i = 0; i < p->count; i++) {
        object_push_place(L, &p->place[i], p->type[i], place_data(p, i));
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
}

/* Returns one ticket's JSON from an order field that has a record for each ticket. `tag` identifies
 * the field, `value` is its encoded content, and `ticket` is counted from 0. Returns an empty span
 * if the ticket has no record. */
static struct span ticket_json(enum order_field tag, struct span value, uint32_t ticket)
{
    struct order_row row;
    struct span encoded = value.len > 0 ? order_ticket_row(value, ticket) : SPAN_EMPTY;
    return encoded.len > 0 && order_row_next(tag, &encoded, &row) ? row.text[0] : SPAN_EMPTY;
}

void places_push_order(lua_State *L, const struct order *o)
{
    struct store *s = vm_store(L);
    struct span data = store_order_field(s, o, ORDER_TICKET_DATA);
    struct span answers = store_order_field(s, o, ORDER_TICKET_ANSWERS);
    lua_createtable(L, o->places_count, 0);
    uint32_t ticket = 0; /* The number of tickets in the entries before o->places[i]. */
    for (uint32_t i = 0; i < o->places_count; i++) {
        struct span type = { NULL, 0 };
        if (o->places[i].type != 0) {
            type = store_name(s, o->places[i].type);
        }
        /* Checkout answers are stored per ticket, so an entry with several tickets gets none. */
        struct span ticket_answers = SPAN_EMPTY;
        if (o->places[i].count == 1) {
            ticket_answers = ticket_json(ORDER_TICKET_ANSWERS, answers, ticket);
        }
        object_push_ticket(L, &o->places[i], type, ticket_json(ORDER_TICKET_DATA, data, ticket),
                           ticket_answers);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
        ticket += o->places[i].count;
    }
}

struct places *places_of_order(lua_State *L, const struct order *o)
{
    if (o->places_count == 0) {
        return places_new(L, 0);
    }
    places_push_order(L, o);
    struct places *p = places_read(L, -1, NULL);
    lua_remove(L, -2);
    return p;
}

/* ---- Subtracting lists ----------------------------------------------------------------------- */

/* The functions below subtract one list of tickets from another, to find which tickets a move adds
 * and which it releases.
 *
 * A numbered seat is either in a list or not. A standing area has one entry, with a count, for each
 * ticket type. Entries of the same type are subtracted first, and then the area's remaining entries
 * regardless of type. A request that only changes a ticket type therefore neither adds nor releases
 * a ticket. */

static bool same_place(const struct place *a, const struct place *b)
{
    return a->event == b->event && a->number == b->number;
}

static bool same_type(const struct places *a, uint32_t i, const struct places *b, uint32_t k)
{
    return span_eq(a->type[i], b->type[k]);
}

uint32_t places_equal_before(const struct places *all, uint32_t i)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < i; k++) {
        if (same_place(&all->place[k], &all->place[i]) && same_type(all, k, all, i)) {
            count += all->place[k].count;
        }
    }
    return count;
}

/* Subtracts the matching tickets in `other` from out->place[i], and lowers its price in proportion.
 * Tickets match if they are for the same seat or area. If `typed` is true, their types must match
 * too. unmatched[k] counts the tickets of other->place[k] that have not been subtracted yet. */
static void subtract_matches(struct places *out, uint32_t i, const struct places *other,
                             uint32_t *unmatched, bool typed)
{
    struct place *p = &out->place[i];
    for (uint32_t k = 0; k < other->count && p->count > 0; k++) {
        if (unmatched[k] > 0 && same_place(p, &other->place[k]) &&
            (!typed || same_type(out, i, other, k))) {
            uint32_t n = p->count < unmatched[k] ? p->count : unmatched[k];
            p->price -= p->price / p->count * n;
            p->count -= n;
            unmatched[k] -= n;
        }
    }
}

static void drop_empty(struct places *out)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < out->count; i++) {
        if (out->place[i].count > 0) {
            out->type[n] = out->type[i];
            if (out->data != NULL) {
                out->data[n] = out->data[i];
            }
            out->place[n++] = out->place[i];
        }
    }
    out->count = n;
}

struct places *places_minus(lua_State *L, const struct places *all, const struct places *other)
{
    struct places *out = places_new(L, all->count);
    uint32_t *unmatched = lua_newuserdatauv(L, (other->count + 1) * sizeof(*unmatched), 0);
    memcpy(out->place, all->place, all->count * sizeof(*out->place));
    memcpy(out->type, all->type, all->count * sizeof(*out->type));
    if (all->data != NULL) {
        out->data = lua_newuserdatauv(L, all->count * sizeof(*out->data), 0);
        memcpy(out->data, all->data, all->count * sizeof(*out->data));
        /* The stack ends with: out, unmatched, out->data. Pop out->data and attach it to `out`,
         * so that it is not garbage-collected. */
        lua_setiuservalue(L, -3, 1);
    }
    /* unmatched[k] is the number of tickets of other->place[k] that are still to be subtracted. */
    for (uint32_t k = 0; k < other->count; k++) {
        unmatched[k] = other->place[k].count;
    }
    /* Make two passes. The ticket types must match in the first pass, but not in the second. */
    for (int typed = 1; typed >= 0; typed--) {
        for (uint32_t i = 0; i < out->count; i++) {
            subtract_matches(out, i, other, unmatched, typed != 0);
        }
    }
    lua_pop(L, 1);
    drop_empty(out);
    return out;
}
