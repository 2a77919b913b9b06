/* The `tx` methods that read the store's derived indexes (store/indexes.h). */
#include <lauxlib.h>

#include "base/hash.h"
#include "policy/objects/object.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"
#include "store/feed.h"
#include "store/indexes.h"
#include "store/records/orders/order_slots.h"

#define ITEM_INSTRUCTIONS 4

/* The list on top of the stack. */
struct lua_listing {
    lua_State *L;
    lua_Integer count, limit;
};

static struct lua_listing push_listing(lua_State *L, lua_Integer limit)
{
    lua_newtable(L);
    lua_json_mark_list(L);
    return (struct lua_listing){ L, 0, limit };
}

/* Pops a value into the list, and returns whether there is room for another. */
static bool append(struct lua_listing *l)
{
    lua_rawseti(l->L, -2, ++l->count);
    sandbox_charge(l->L, ITEM_INSTRUCTIONS);
    return l->count < l->limit;
}

static bool append_text(void *arg, struct span text)
{
    struct lua_listing *l = arg;
    vm_push_span(l->L, text);
    return append(l);
}

/* ---- Events ---- */

static bool append_event(void *arg, const struct event *ev)
{
    struct lua_listing *l = arg;
    if (!vm_may_see_event(l->L, ev)) {
        return true;
    }
    object_push_event(l->L, ev);
    return append(l);
}

/* Reads the attribute's name and the list on top of the stack. */
static void read_choice(lua_State *L, struct event_choice *choice)
{
    choice->name = vm_to_span(L, -2);
    choice->count = 0;
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        if (!lua_isinteger(L, -2) || lua_type(L, -1) != LUA_TSTRING ||
            choice->count == EVENT_CHOICES_MAX) {
            luaL_error(L, "a list in `where` must have up to %d strings", EVENT_CHOICES_MAX);
            return;
        }
        choice->values[choice->count++] = vm_to_span(L, -1);
    }
}

/* Reads the table on top of the stack. The table at `anchor` keeps the values' texts alive. */
static void read_conditions(lua_State *L, int anchor, struct event_query *q,
                            struct event_choice *choice)
{
    if (!lua_istable(L, -1)) {
        luaL_error(L, "`where` must be a table of attributes, such as { route = \"r7\" }");
    }
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        if (lua_type(L, -2) == LUA_TSTRING && lua_istable(L, -1) && q->choice == NULL) {
            read_choice(L, choice);
            q->choice = choice;
            continue;
        }
        if (lua_type(L, -2) != LUA_TSTRING || !(lua_isstring(L, -1) || lua_isboolean(L, -1))) {
            luaL_error(L,
                       "`where` must map the names of attributes to strings, numbers or Booleans, "
                       "and at most one to a list");
        }
        if (q->conditions_count == EVENT_CONDITIONS_MAX) {
            vm_rejectf(L, ERR_BADARG, "a filter can have at most %d attributes",
                       EVENT_CONDITIONS_MAX);
            return;
        }
        int is_whole = 0;
        lua_Integer whole = lua_type(L, -1) == LUA_TNUMBER ? lua_tointegerx(L, -1, &is_whole) : 0;
        if (is_whole) {
            lua_pushfstring(L, "%I", whole);
        } else {
            luaL_tolstring(L, -1, NULL);
        }
        q->conditions[q->conditions_count++] =
            (struct event_condition){ vm_to_span(L, -3), vm_to_span(L, -1) };
        lua_rawseti(L, anchor, q->conditions_count);
    }
}

static void read_status(lua_State *L, struct event_query *q)
{
    struct span status = vm_check_span(L, -1, "status");
    q->skip_closed = span_is(status, "open");
    q->skip_open = span_is(status, "closed");
    if (!q->skip_open && !q->skip_closed) {
        vm_rejectf(L, ERR_BADARG, "an event's status is open or closed, not '%.*s'",
                   SPAN_ARG(status));
    }
}

struct bound {
    bool is_given;
    int64_t ms;
};

static void set_period(struct event_query *q, struct bound from, struct bound to)
{
    if (q->backwards && !from.is_given) {
        from = (struct bound){ true, EVENT_UNDATED };
    }
    from.is_given = from.is_given && q->after == NULL;
    struct bound low = q->backwards ? to : from, high = q->backwards ? from : to;
    if (low.is_given) {
        q->earliest_ms = low.ms;
    }
    if (high.is_given) {
        q->latest_ms = high.ms > INT64_MIN ? high.ms - 1 : INT64_MIN;
    }
}

static int tx_events_by_start(lua_State *L)
{
    enum { FROM, TO, AFTER, ENDS_AFTER, LIMIT, BACKWARDS, WHERE, STATUS, CHART };
    static const char *const names[] = { "from",      "to",    "after",  "ends_after", "limit",
                                         "backwards", "where", "status", "chart",      NULL };
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, 2);
    lua_newtable(L);
    struct event_query q = EVENT_QUERY_ALL;
    struct event_choice choice;
    struct bound from = { 0 }, to = { 0 };
    lua_Integer limit = LIST_MAX;
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, 2, names, "tx:events_by_start")) >= 0; lua_pop(L, 1)) {
        switch (i) {
        case FROM: from = (struct bound){ true, vm_check_integer(L, -1, "from") }; break;
        case TO: to = (struct bound){ true, vm_check_integer(L, -1, "to") }; break;
        case AFTER: q.after = vm_check_event(L, -1); break;
        case ENDS_AFTER: q.ends_after_ms = vm_check_integer(L, -1, "ends_after"); break;
        case LIMIT: limit = vm_check_integer(L, -1, "limit"); break;
        case BACKWARDS: q.backwards = lua_toboolean(L, -1); break;
        case WHERE: read_conditions(L, 3, &q, &choice); break;
        case STATUS: read_status(L, &q); break;
        case CHART:
        default:
            q.chart = vm_check_span(L, -1, "chart");
            lua_pushvalue(L, -1);
            lua_setfield(L, 3, "chart");
        }
    }
    set_period(&q, from, to);
    struct lua_listing l = push_listing(L, limit < LIST_MAX ? limit : LIST_MAX);
    if (limit > 0) {
        store_events(vm_store(L), &q, append_event, &l);
    }
    return 1;
}

/* tx:attribute_values(name, limit) returns what store_attribute_values() lists. */
static int tx_attribute_values(lua_State *L)
{
    object_check_tx(L);
    const char *name = luaL_checkstring(L, 2);
    struct lua_listing l = push_listing(L, luaL_checkinteger(L, 3));
    store_attribute_values(vm_store(L), name, append_text, &l);
    return 1;
}

/* ---- IDs and keys ---- */

/* tx:ids("event"|"customer"|"order", prefix, limit) returns IDs as store_ids() lists them. */
static int tx_ids(lua_State *L)
{
    static const char *const kinds[] = {
        [ID_OF_EVENT] = "event", [ID_OF_CUSTOMER] = "customer", [ID_OF_ORDER] = "order", NULL
    };
    object_check_tx(L);
    enum id_kind kind = (enum id_kind)luaL_checkoption(L, 2, NULL, kinds);
    struct span prefix = vm_check_span(L, 3, "the prefix");
    lua_Integer limit = luaL_checkinteger(L, 4);
    luaL_argcheck(L, limit >= 1 && limit <= LIST_MAX, 4, "out of range");
    struct lua_listing l = push_listing(L, limit);
    store_ids(vm_store(L), kind, prefix, append_text, &l);
    return 1;
}

/* tx:keys_about(prefix, subject) returns all keys that store_keys_about() lists. */
static int tx_keys_about(lua_State *L)
{
    object_check_tx(L);
    struct span prefix = vm_check_span(L, 2, "the prefix");
    struct span subject = vm_check_span(L, 3, "the subject");
    struct lua_listing l = push_listing(L, LUA_MAXINTEGER);
    store_keys_about(vm_store(L), prefix, subject, append_text, &l);
    return 1;
}

/* ---- Tallies ---- */

enum { TALLY_EVENT = 2, TALLY_NAME, TALLY_MEASURE, TALLY_AFTER };

static struct event_tally *open_tally(lua_State *L, uint64_t meaning)
{
    struct event_tally *t = store_tally(vm_store(L), vm_check_event(L, TALLY_EVENT), meaning);
    if (t == NULL) {
        vm_rejectf(L, ERR_NOMEM, "out of memory for an event's totals");
    }
    return t;
}

/* Returns false if the caller's function declines. */
static bool measure(lua_State *L, const struct order *o, int64_t values[TALLY_COLUMNS])
{
    sandbox_charge(L, ITEM_INSTRUCTIONS);
    lua_pushvalue(L, TALLY_MEASURE);
    object_push_order(L, order_id(o));
    lua_call(L, 1, TALLY_COLUMNS);
    bool has_values = !lua_isnil(L, -TALLY_COLUMNS);
    for (int i = 0; i < TALLY_COLUMNS; i++) {
        values[i] = lua_tointeger(L, i - TALLY_COLUMNS);
    }
    lua_pop(L, TALLY_COLUMNS);
    return has_values;
}

/* tx:tally(event, name, measure[, after]) returns a list of four sums over the event's booked
 * orders that are newer than the order `after`. `measure(order)` returns an order's four integers,
 * and is called only if the order or its ledger has changed since the last tally of this name. From
 * its second call on, it may return nothing to end the page. The second result is then the next
 * `after`. */
static int tx_tally(lua_State *L)
{
    object_check_tx(L);
    const struct store *s = vm_store(L);
    struct span name = vm_check_span(L, TALLY_NAME, "the name");
    luaL_checktype(L, TALLY_MEASURE, LUA_TFUNCTION);
    struct span cursor =
        lua_isnoneornil(L, TALLY_AFTER) ? SPAN_EMPTY : vm_check_span(L, TALLY_AFTER, "after");
    uint64_t after = cursor.len > 0 ? store_order_serial(s, cursor) : 0;
    after = cursor.len > 0 && after == 0 ? UINT64_MAX : after; /* Nothing follows a lost order. */
    /* An untyped order has fields among the keys, whose changes a tally does not notice. */
    uint64_t meaning =
        hash64_seed(name.data, name.len, store_untyped_orders(s) > 0 ? store_digest(s) : 0);

    int64_t values[TALLY_COLUMNS];
    const struct order *stale;
    while ((stale = tally_next_stale(open_tally(L, meaning), after)) != NULL) {
        uint64_t serial = store_order_serial(s, order_id(stale));
        if (!measure(L, stale, values)) {
            break;
        }
        tally_put(open_tally(L, meaning), serial, values);
    }
    const struct event_tally *t = open_tally(L, meaning);
    const struct order *last = stale != NULL ? tally_last_summed(t, after) : NULL;
    tally_sums(t, after, values);
    lua_createtable(L, TALLY_COLUMNS, 0);
    for (int i = 0; i < TALLY_COLUMNS; i++) {
        lua_pushinteger(L, values[i]);
        lua_rawseti(L, -2, i + 1);
    }
    if (last == NULL) {
        return 1;
    }
    vm_push_span(L, order_id(last));
    return 2;
}

/* ---- The feed ---- */

enum { FEED_CURSOR = 2, FEED_LIMIT, FEED_REMOVED, FEED_EVENTS, FEED_ORDERS };

/* Pops a value into the list at the stack index `list`. */
static void append_to(lua_State *L, int list)
{
    lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
    sandbox_charge(L, ITEM_INSTRUCTIONS);
}

static void feed_removal(void *arg, const struct store_removal *r)
{
    lua_State *L = arg;
    lua_createtable(L, 0, 1);
    vm_push_span(L, r->id);
    lua_setfield(L, -2, r->serial != 0 ? "order" : "event");
    append_to(L, FEED_REMOVED);
}

static void feed_event(void *arg, const struct event *ev)
{
    if (vm_may_see_event(arg, ev)) {
        object_push_event(arg, ev);
        append_to(arg, FEED_EVENTS);
    }
}

static void feed_order(void *arg, const struct order *o)
{
    object_push_order(arg, order_id(o));
    append_to(arg, FEED_ORDERS);
}

static struct feed_cursor check_feed_cursor(lua_State *L)
{
    const struct call *call = vm_of(L)->call;
    struct feed_cursor cursor = { 0 };
    if (!lua_isnil(L, FEED_CURSOR) &&
        !feed_cursor_parse(vm_check_span(L, FEED_CURSOR, "the cursor"), &cursor)) {
        vm_rejectf(L, ERR_BADARG,
                   "this is not a cursor of the feed; pass the last response's `cursor`, or none");
    }
    /* Only a current state can tell that the cursor's entry has been taken back. */
    if (call != NULL && call->any_age && cursor.index > store_index(vm_store(L))) {
        vm_rejectf(L, ERR_NOTREADY, "this node is behind the cursor; leave out --local");
    }
    return cursor;
}

/* tx:feed(cursor, limit) returns the response of the command `feed`. */
static int tx_feed(lua_State *L)
{
    object_check_tx(L);
    const lua_Integer limit = luaL_checkinteger(L, FEED_LIMIT);
    luaL_argcheck(L, limit >= 1 && limit <= LIST_MAX, FEED_LIMIT, "out of range");
    if (store_has_open_tx(vm_store(L))) {
        vm_rejectf(L, ERR_BADARG, "the feed cannot be read within a transaction; send it alone");
    }
    struct feed_cursor cursor = check_feed_cursor(L);
    struct feed_page page = { .removal = feed_removal,
                              .event = feed_event,
                              .order = feed_order,
                              .arg = L,
                              .limit = (uint32_t)limit,
                              .zone = vm_of(L)->venue_zone };
    lua_settop(L, FEED_LIMIT);
    for (int list = FEED_REMOVED; list <= FEED_ORDERS; list++) {
        (void)push_listing(L, limit);
    }
    store_feed(vm_store(L), &cursor, &page);
    char text[FEED_CURSOR_BYTES];
    feed_cursor_put(&cursor, text);
    lua_createtable(L, 0, 6);
    lua_insert(L, FEED_REMOVED);
    lua_setfield(L, FEED_REMOVED, "orders");
    lua_setfield(L, FEED_REMOVED, "events");
    lua_setfield(L, FEED_REMOVED, "removed");
    lua_pushstring(L, text);
    lua_setfield(L, -2, "cursor");
    lua_pushboolean(L, page.more);
    lua_setfield(L, -2, "more");
    lua_pushboolean(L, page.reset);
    lua_setfield(L, -2, "reset");
    return 1;
}

const luaL_Reg tx_index_methods[] = {
    { "attribute_values", tx_attribute_values },
    { "events_by_start", tx_events_by_start },
    { "feed", tx_feed },
    { "ids", tx_ids },
    { "keys_about", tx_keys_about },
    { "tally", tx_tally },
    { NULL, NULL },
};
