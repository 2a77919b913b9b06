/* Implements C fast paths ("shortcuts") for the usual cases of built-in rules, price lists and
 * charges. Passing a request to even one Lua function would roughly double the cost of a booking.
 * lua/engine/shortcuts.lua tells this file what the rules and price lists contain.
 *
 * This file also caches decoded, read-only JSON values for Lua code, so that the engine does not
 * decode them again for every booking.
 *
 * A shortcut never rejects a request. If no shortcut applies, the Lua code runs instead.
 *
 * These invariants hold:
 * SC1: Responses and effects equal those of the Lua functions (see test_direct_take.c).
 * SC2: Dry runs, the debugger, profiles and the requests sampled for the metrics use no shortcut,
 *      so they see every rule run. */
#include "policy/rules/rules.h"

#include <lauxlib.h>
#include <math.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

/* ---- Shared JSON values ---- */

#define SHARED_BYTES_MAX (128 * 1024)

/* Decodes the JSON `text` and leaves the result on top of the Lua stack. Temporary values can
 * remain below the result. The result is cached unless the request is profiled or debugged.
 *
 * The cache is upvalue 1 of the running function. It maps the hash of a text to the pair {text,
 * decoded value}, and a lookup compares the text too. Upvalue 2 is the size of its texts, and it
 * starts afresh when that passes SHARED_BYTES_MAX. */
static void push_shared(lua_State *L, struct span text)
{
    if (vm_of(L)->sb.counts_exactly || vm_of(L)->sb.on_line != NULL) {
        lua_json_decode(L, text);
        return;
    }
    lua_Integer key = (lua_Integer)hash64(text.data, text.len);
    if (lua_rawgeti(L, lua_upvalueindex(1), key) == LUA_TTABLE &&
        lua_rawgeti(L, -1, 1) == LUA_TSTRING && span_eq(vm_to_span(L, -1), text)) {
        lua_rawgeti(L, -2, 2); /* A cache hit. The entry is {text, value}, so push element 2. */
        return;
    }
    lua_Integer bytes = lua_tointeger(L, lua_upvalueindex(2));
    if (bytes > SHARED_BYTES_MAX) {
        bytes = 0;
        lua_newtable(L);
        lua_replace(L, lua_upvalueindex(1));
    }
    lua_pushinteger(L, bytes + (lua_Integer)text.len);
    lua_replace(L, lua_upvalueindex(2));
    /* On a cache miss, decode the text and cache {text, value}. The value stays on the stack. */
    lua_json_decode(L, text);
    lua_createtable(L, 2, 0);
    vm_push_span(L, text);
    lua_rawseti(L, -2, 1);
    lua_pushvalue(L, -2);
    lua_rawseti(L, -2, 2);
    lua_rawseti(L, lua_upvalueindex(1), key);
}

/* Implements the Lua function shortcuts.get(tx, key). It works like tx:get, but returns a cached
 * value that all callers share. */
static int shared_get(lua_State *L)
{
    struct span value;
    if (store_kv(vm_store(L), vm_check_span(L, 2, "the key"), &value)) {
        push_shared(L, value);
    } else {
        lua_pushnil(L);
    }
    return 1;
}

/* Implements attributes(event) of engine/shortcuts.lua. It returns the event's attributes as a
 * cached table that all callers share. */
static int shared_attributes(lua_State *L)
{
    const struct object *o = object_test(L, 1, OBJECT_EVENT);
    if (o == NULL) { /* The argument is a plain table instead of an event object. */
        lua_getfield(L, 1, "attributes");
        return 1;
    }
    struct span text = object_event(L, 1)->attributes;
    push_shared(L, text.len > 0 ? text : span_of("{}"));
    return 1;
}

void shortcuts_open(lua_State *L)
{
    static const luaL_Reg functions[] = { { "get", shared_get },
                                          { "attributes", shared_attributes },
                                          { NULL, NULL } };
    lua_newtable(L);
    lua_pushinteger(L, 0);
    luaL_setfuncs(L, functions, 2);
}

/* ---- Loading ---- */

/* Returns an integer field of the table on top of the stack, or `fallback` if it has none. */
static lua_Integer integer_or(lua_State *L, const char *name, lua_Integer fallback)
{
    lua_Integer value = lua_getfield(L, -1, name) == LUA_TNUMBER ? lua_tointeger(L, -1) : fallback;
    lua_pop(L, 1);
    return value;
}

static void lower_to_field(lua_State *L, const char *name, lua_Integer *max)
{
    lua_Integer value = integer_or(L, name, *max);
    *max = value < *max ? value : *max;
}

/* Merges one rule's limits into `bounds`, keeping the stricter value of each limit. The rule's
 * limits are in the table on top of the stack. */
static void add_bounds(lua_State *L, struct take_bounds *bounds)
{
    lua_Integer size_min = integer_or(L, "size_min", 0);
    bounds->size_min = size_min > bounds->size_min ? size_min : bounds->size_min;
    lower_to_field(L, "size_max", &bounds->size_max);
    lower_to_field(L, "customer_max", &bounds->customer_max);
    lower_to_field(L, "held_max", &bounds->held_max);
    bounds->untyped |= lua_getfield(L, -1, "untyped") != LUA_TNIL;
    lua_pop(L, 1);
    bounds->rules++;
}

void shortcuts_read(lua_State *L, int table, struct ruleset *set)
{
    if (!vm_of(L)->rule_state.has_shortcuts) {
        return;
    }
    int bounds_list = lua_gettop(L) + 1;
    vm_push_builtin_function(L, "engine.shortcuts", "of_ruleset");
    lua_pushvalue(L, table);
    /* of_ruleset() returns three values:
     * 1. A list of limits, such as a maximum order size. Element i describes the ruleset's rule i.
     * 2. Whether that list covers all rules for new orders.
     * 3. The price list (set->zones), or nil. */
    lua_call(L, 1, 3);
    set->zones = lua_istable(L, -1) ? luaL_ref(L, LUA_REGISTRYINDEX) : LUA_NOREF;
    set->bounds = (struct take_bounds){ .complete = lua_toboolean(L, bounds_list + 1),
                                        .size_max = LUA_MAXINTEGER,
                                        .customer_max = LUA_MAXINTEGER,
                                        .held_max = LUA_MAXINTEGER };
    for (lua_Integer i = 1; lua_rawgeti(L, bounds_list, i) == LUA_TTABLE; i++) {
        add_bounds(L, &set->bounds);
        lua_pop(L, 1);
    }
    lua_settop(L, bounds_list - 1);
}

/* ---- Rules ---- */

static bool is_within(const struct store *s, const struct take_bounds *bounds,
                      const struct ask *ask, const struct event *ev, lua_Integer size)
{
    /* If bounds->untyped is set, none of the requested seats is allowed to have a ticket type. */
    if (size < bounds->size_min || size > bounds->size_max ||
        (bounds->untyped && ask->seats->typed)) {
        return false;
    }
    /* Without a limit per customer, the customer need not be looked up. */
    if (bounds->customer_max == LUA_MAXINTEGER && bounds->held_max == LUA_MAXINTEGER) {
        return true;
    }
    /* Count the tickets that the customer already has for the event. The argument -1 selects all
     * seat categories. `held_max` applies only to a hold, which has a nonzero `until_ms`. */
    struct customer_use use = store_customer(s, ev, ask->customer, -1);
    return size + use.held + use.booked <= bounds->customer_max &&
           (ask->until_ms == 0 || size + use.held <= bounds->held_max);
}

int shortcuts_passed_rules(lua_State *L, const struct ask *ask)
{
    const struct policy *p = vm_of(L);
    const struct places *seats = ask->seats;
    if (ask->verb != VERB_TAKE || ask->order != 0 || seats->count == 0 || !shortcuts_allowed(p)) {
        return 0;
    }
    const struct event *ev = vm_event(L, seats->place[0].event);
    /* The first bounds->rules rules allow any order that stays within the limits in `bounds`. */
    const struct take_bounds *bounds = &ruleset_of(L, ev)->bounds;
    lua_Integer size = 0;
    for (uint32_t i = 0; i < seats->count; i++) {
        if (seats->place[i].event != ev->number) {
            return 0;
        }
        size += seats->place[i].count;
    }
    if (bounds->rules == 0 || !is_within(p->store, bounds, ask, ev, size)) {
        return 0;
    }
    /* `complete` is true if the check above replaces all of the ruleset's rules for new orders. All
     * rules can then be skipped (ALL_RULES), unless a plugin also has a rule for new orders. */
    return bounds->complete && !p->plugins.rules.verbs[VERB_TAKE] ? ALL_RULES : bounds->rules;
}

/* ---- Prices ---- */

/* Looks up `key` in the table on top of the stack, pushes the value, and returns its type. An empty
 * `key` selects the table's first element. A table with a metatable is not supported. For such a
 * table, this function pushes a value that the caller ignores, and returns LUA_TNONE. [-0, +1] */
static int push_entry(lua_State *L, struct span key)
{
    if (lua_getmetatable(L, -1)) {
        return LUA_TNONE;
    }
    if (key.len == 0) {
        return lua_rawgeti(L, -1, 1);
    }
    vm_push_span(L, key);
    return lua_rawget(L, -2);
}

/* The list maps a category, or "default", to a price or to a table of prices by ticket type. */
int64_t shortcuts_price(lua_State *L, const struct ruleset *set, const struct place *place,
                        struct span type)
{
    if (set->zones == LUA_NOREF || !shortcuts_allowed(vm_of(L))) {
        return -1;
    }
    const struct event *ev = vm_event(L, place->event);
    struct span category = chart_category_name(ev->chart, place_category(ev, place->number));
    int top = lua_gettop(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->zones);
    int found = category.len > 0 ? push_entry(L, category) : LUA_TNONE;
    if (found == LUA_TNIL) {
        lua_pop(L, 1);
        found = lua_getfield(L, -1, "default");
    }
    if (found == LUA_TTABLE) {
        /* The value is a table of prices by ticket type. Index 1 holds the price of a ticket that
         * has no type. */
        found = push_entry(L, type);
    }
    int64_t price = found == LUA_TNUMBER && lua_isinteger(L, -1) ? lua_tointeger(L, -1) : -1;
    lua_settop(L, top);
    return price;
}

/* ---- Charges ---- */

/* CHARGES_MAX and CHARGE_PRICE_MAX repeat the limits in lua/features/prices/charges.lua. PERCENT is
 * the value of a charge's `rate` that means 1%. */
#define CHARGES_MAX      8
#define CHARGE_PRICE_MAX 1000000000000
#define PERCENT          1000

/* Flags that record whether a charge's table has the field `price` or `percent`. */
enum { HAS_PRICE = 1, HAS_PERCENT = 2 };

/* Stores the number on top of the stack in the charge `c`. `key` is the name of the Lua field that
 * holds the number. Returns HAS_PRICE for a valid "price", and HAS_PERCENT for a valid "percent".
 * Returns -1 for anything else, and the caller then leaves the validation to Lua. */
static int read_amount(lua_State *L, struct span key, struct charge *c)
{
    if (span_is(key, "price") && lua_isinteger(L, -1)) {
        c->price = lua_tointeger(L, -1);
        return c->price >= -CHARGE_PRICE_MAX && c->price <= CHARGE_PRICE_MAX ? HAS_PRICE : -1;
    }
    /* A percentage is stored as an integer `rate` in thousandths of a percent. It must be between
     * -100 and 100, must not be 0, and must have at most three decimal places. The tolerance of
     * 1e-7 allows for floating-point error. */
    double percent = lua_tonumber(L, -1), rate = floor(percent * PERCENT + 0.5);
    bool valid = fabs(percent) <= 100 && fabs(rate - percent * PERCENT) < 1e-7 && rate != 0;
    c->rate = valid ? (int32_t)rate : 0;
    /* An unknown key, or a "price" that is not an integer, also gets here and returns -1. */
    return valid && span_is(key, "percent") ? HAS_PERCENT : -1;
}

/* Stores the string on top of the stack in the charge `c`. `key` is the name of the Lua field that
 * holds the string. Returns false for an unknown key, or if the string is invalid. */
static bool read_text(lua_State *L, struct span key, struct charge *c)
{
    struct span text = vm_to_span(L, -1);
    if (span_is(key, "per")) {
        c->per_ticket = span_is(text, "ticket");
        return c->per_ticket || span_is(text, "order");
    }
    if (span_is(key, "source") && text.len <= sizeof c->source && text_is_utf8(text)) {
        c->source_len = (uint8_t)text.len;
        memcpy(c->source, text.data, text.len);
        return text.len > 0;
    }
    if (!span_is(key, "text") || text.len > sizeof c->text || !text_is_utf8(text)) {
        return false;
    }
    c->text_len = (uint8_t)text.len;
    memcpy(c->text, text.data, text.len);
    return true;
}

/* Sets a boolean field of the charge `c`. `key` is the field's name in Lua, and the value is on top
 * of the stack. Returns false for any other key, and Lua code must then validate the charge.
 * "same_base" is left to Lua, because its validity depends on the previous charge. */
static bool read_flag(lua_State *L, struct span key, struct charge *c)
{
    bool value = lua_toboolean(L, -1);
    if (span_is(key, "included")) {
        c->included = value;
    } else if (span_is(key, "refundable")) {
        c->kept = !value;
    } else if (span_is(key, "skip_free")) {
        c->skip_free = value;
    } else if (span_is(key, "tax")) {
        c->marked = true;
        c->tax = value;
    } else {
        return false;
    }
    return true;
}

/* Reads the charge table on top of the stack into `c`. Returns false if the table is invalid or too
 * unusual to check here, and Lua code must then validate it. In that case, extra values may remain
 * on the stack. */
static bool read_charge(lua_State *L, struct charge *c)
{
    int table = lua_gettop(L), amounts = 0;
    if (!lua_istable(L, table) || lua_getmetatable(L, table)) {
        return false;
    }
    for (lua_pushnil(L); lua_next(L, table); lua_pop(L, 1)) {
        struct span key = lua_type(L, -2) == LUA_TSTRING ? vm_to_span(L, -2) : SPAN_EMPTY;
        int type = lua_type(L, -1);
        if (type == LUA_TNUMBER) {
            /* On failure, read_amount() returns -1, which sets all bits of `amounts`. The check
             * after the loop rejects that value. */
            amounts |= read_amount(L, key, c);
        } else if (type == LUA_TSTRING) {
            if (!read_text(L, key, c)) {
                return false;
            }
        } else if (type != LUA_TBOOLEAN || !read_flag(L, key, c)) {
            return false;
        }
    }
    /* A charge is either a fixed amount or a percentage. The options `per_ticket` and `skip_free`
     * are allowed only with a fixed amount. */
    bool amount_is_valid =
        amounts == HAS_PRICE || (amounts == HAS_PERCENT && !c->per_ticket && !c->skip_free);
    /* A charge must have a label (`text`). A tax or an included charge must not be negative. */
    return amount_is_valid && c->text_len > 0 &&
           !((c->included || c->tax) && (c->price < 0 || c->rate < 0)) && !(c->tax && c->kept);
}

static bool repeats_text(const struct charge *list, uint32_t count)
{
    const struct charge *last = &list[count - 1];
    for (const struct charge *c = list; c < last; c++) {
        if (span_eq(span_make(c->text, c->text_len), span_make(last->text, last->text_len))) {
            return true;
        }
    }
    return false;
}

bool shortcuts_charges(lua_State *L, uint32_t event, struct charges *out)
{
    int table = lua_gettop(L);
    if (!lua_istable(L, table)) {
        return lua_isnil(L, table);
    }
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    struct charge *list = out->list + out->count;
    uint32_t count = 0;
    /* A list with a metatable is left to Lua, because reading it could run Lua code. */
    bool valid = !lua_getmetatable(L, table);
    for (lua_pushnil(L); valid && lua_next(L, table); lua_pop(L, 1)) {
        /* Check that the charge fits into `out`, and that the table key is the next list index. */
        valid = count < CHARGES_MAX && out->count + count < ORDER_CHARGES_MAX &&
                lua_isinteger(L, -2) && lua_tointeger(L, -2) == count + 1;
        if (valid) {
            list[count] = (struct charge){ .event = event };
            valid = read_charge(L, &list[count++]) && !repeats_text(list, count);
        }
    }
    lua_settop(L, table);
    out->count += valid ? count : 0;
    return valid;
}
