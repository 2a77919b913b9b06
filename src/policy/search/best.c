/* Implements tx:best, which finds the best free seats for a party.
 *
 * Rows are tried from front to back (chart order), and blocks within a row from the middle
 * outwards. There are six tiers, and each is searched in the whole chart before the next:
 *
 * 1. One block of adjacent seats that leaves no single free seat next to it.
 * 2. One block that leaves a single free seat. If there are rules, blocks that leave that seat at
 *    an aisle or row end come first, because a rule may forbid single seats anywhere else.
 * 3. Any seats at one table, first those with no other guest between them, and among these first
 *    those that leave no single free seat.
 * 4. With `split`: groups of at least two people in several rows of one section.
 * 5. With `split`: such groups in several sections.
 * 6. With `split`: such groups in any seats of several tables.
 *
 * `orphans = false` skips tier 2, and `orphans = true` merges tiers 1 and 2. This matches seats.io
 * (see the reference implementation in tests/unit/policy/test_policy_best.c). Wheelchair and
 * companion seats are used only as a last resort.
 *
 * A block never contains a seat that the `seat` rules reject, and it must pass all rules and price
 * functions. After BEST_CANDIDATES_MAX blocks, the search only samples the rows. If it fails, it
 * names the rule that rejected the most blocks. With the option `order` or `leaves`, the rules
 * evaluate the request as a move of an existing order to other seats, and not as a new order.
 *
 * If `score` is a built-in ranking (best_order.c), the blocks of each tier are tried in that order.
 * If it is a function, up to BEST_CANDIDATES_MAX blocks in total are scored, and each tier is tried
 * from the highest score down. Without `score`, the chart decides (best_order_default()).
 *
 * Without `score` and a screen, tables that follow each other in the chart count as one row, in
 * which the smallest table comes first. Unless `orphans` is false, a block at one table is then in
 * tier 1 even if it leaves a single free seat.
 *
 * The search copies one byte per seat from the store and then scans rows until a block passes.
 * `seat` rules run only for seats in a run that is long enough for the party. */
#include "policy/search/best.h"

#include <lauxlib.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "policy/policy.h"
#include "policy/search/search.h"
#include "policy/vm/vm_values.h"

/* The option `tries`, multiplied by this number, is the maximum number of seats that are checked
 * against the per-seat rules. */
#define BEST_SEATS_PER_TRY 32
/* A search keeps about 20 values on the Lua stack, and needs more to evaluate a block. */
#define BEST_STACK_SLOTS   (3 * LUA_MINSTACK)

bool policy_has_screen(const struct store *store, struct span chart_id)
{
    char key[ID_BYTES_MAX + 32];
    struct span front;
    (void)snprintf(key, sizeof key, POLICY_INTERNAL_PREFIX "chart-front:%.*s", SPAN_ARG(chart_id));
    return store_kv(store, span_of(key), &front);
}

/* Adds the event at `index` to the search. All events must have the same chart. */
static void add_event(struct search *s, int index)
{
    lua_State *L = s->L;
    const struct event *ev = vm_check_event(L, index);
    if (s->events == BEST_EVENTS_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "tx:best: at most %d events", BEST_EVENTS_MAX);
    }
    if (s->events > 0 && !span_eq(ev->chart_id, s->event[0]->chart_id)) {
        vm_rejectf(
            L, ERR_BADARG,
            "events %.*s and %.*s have different charts, so they cannot share the same seats",
            (int)s->event[0]->id.len, s->event[0]->id.data, (int)ev->id.len, ev->id.data);
    }
    s->event[s->events++] = ev;
}

static void read_events(struct search *s, int index)
{
    lua_State *L = s->L;
    if (lua_type(L, index) != LUA_TTABLE) {
        add_event(s, index);
    } else {
        for (lua_Integer i = 1; lua_rawgeti(L, index, i) != LUA_TNIL; i++) {
            add_event(s, lua_gettop(L));
            lua_pop(L, 1);
        }
        lua_pop(L, 1); /* Pop the nil that ended the loop. */
    }
    if (s->events == 0) {
        luaL_error(L, "tx:best needs an event");
    }
    ASSERT(s->events > 0);
    s->chart = s->event[0]->chart;
    /* By default, the result of tx:best includes seats for every searched event. */
    s->returned_events = s->events;
}

/* Clears the flags of the seats that are not free. With `restrict` and a mask in place of an `if`,
 * the compiler handles many seats at once. */
static void clear_taken(uint8_t *restrict flags, const uint8_t *restrict status, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t mask = status[i] == SEAT_FREE ? UINT8_MAX : 0;
        flags[i] &= mask;
    }
}

/* Initializes the seat flags in s->seat. A seat gets SEAT_OPEN if it is free at all events of the
 * search. Such a seat also gets SEAT_OK if it is in `category`, or if `category` is -1. [-0, +1] */
static void read_seats(struct search *s, int64_t category)
{
    lua_State *L = s->L;
    struct store *store = vm_store(L);
    uint32_t n = chart_seats(s->chart);
    /* One allocation holds two arrays of n bytes: the flags, and the seat statuses of one event. */
    s->seat = lua_newuserdatauv(L, 2 * (size_t)n + 1, 0);
    uint8_t *status = s->seat + n;
    memset(s->seat, SEAT_OPEN | SEAT_OK, n);
    sandbox_charge(L, (uint64_t)n / 16 * s->events);
    for (uint32_t e = 0; e < s->events; e++) {
        store_seats(store, s->event[e], status);
        /* s->leaves lists the seats that the request releases. Treat those seats as free. Skip
         * standing areas (PLACE_AREA). */
        for (uint32_t i = 0; s->leaves != NULL && i < s->leaves->count; i++) {
            const struct place *p = &s->leaves->place[i];
            if (p->event == s->event[e]->number && !(p->number & PLACE_AREA)) {
                status[p->number] = SEAT_FREE;
            }
        }
        clear_taken(s->seat, status, n);
    }
    for (uint32_t i = 0; category >= 0 && i < n; i++) {
        if (chart_seat_category(s->chart, i) != category) {
            s->seat[i] &= SEAT_OPEN; /* Clears SEAT_OK. */
        }
    }
}

/* Reads the option `avoid` of tx:best, which lists seats that must not be chosen. The check for
 * isolated free seats still treats those seats as free. Standing areas in the list are ignored. */
static void read_avoided(struct search *s)
{
    lua_State *L = s->L;
    int top = lua_gettop(L);
    lua_pushliteral(L, "avoid");
    /* The options table is at stack index 2. Do nothing if `avoid` is missing or an empty list,
     * because places_read() raises an error for both. */
    if (lua_rawget(L, 2) != LUA_TNIL && (!lua_istable(L, -1) || lua_rawlen(L, -1) > 0)) {
        const struct places *avoided = places_read(L, top + 1, s->event[0]);
        for (uint32_t i = 0; i < avoided->count; i++) {
            const struct place *p = &avoided->place[i];
            bool is_seat = !(p->number & PLACE_AREA);
            for (uint32_t e = 0; e < s->events && is_seat; e++) {
                if (p->event == s->event[e]->number) {
                    /* Keep only the flag SEAT_OPEN. A seat without SEAT_OK is never chosen. */
                    s->seat[p->number] &= SEAT_OPEN;
                }
            }
        }
    }
    lua_settop(L, top);
}

/* Records in `s` whether the search's events have rules, price functions and `seat` functions. A
 * rule's `seat` function allows or rejects one seat at a time. If any rule has one, also pushes the
 * booking request as a Lua table (`ask`), for use as that function's argument. */
static void read_rules(struct search *s)
{
    lua_State *L = s->L;
    for (uint32_t e = 0; e < s->events; e++) {
        const struct ruleset *set = ruleset_of(L, s->event[e]);
        s->verb_has_rules = s->verb_has_rules || set->has_rules[s->verb];
        s->priced = s->priced || set->price != LUA_NOREF;
        s->seat_rules = s->seat_rules || (set->has_rules[s->verb] && set->seat_rules);
    }
    if (s->seat_rules) {
        /* No seats are chosen yet, so the request has only a party size. */
        struct places *none = places_new(L, 0);
        struct ask ask = best_ask(s, none, none);
        ask.count = s->count;
        rules_push_ask(L, &ask);
        s->ask = lua_gettop(L);
    }
}

/* The stack indexes to which read_arguments() copies options of tx:best. */
enum {
    SLOT_EVENTS = 3,
    SLOT_LEAVES,
    SLOT_SCORE,
    SLOT_CATEGORY,
    SLOT_ALSO,
    SLOT_CUSTOMER,
    SLOT_METADATA,
    SLOT_ORDER,
    SLOT_TYPES,
    SLOT_LAST = SLOT_TYPES
};

enum best_field {
    BEST_EVENT,
    BEST_CUSTOMER,
    BEST_COUNT,
    BEST_CATEGORY,
    BEST_LEAVES,
    BEST_SCORE,
    BEST_ORPHANS,
    BEST_ALSO,
    BEST_SPLIT,
    BEST_HOLD,
    BEST_ORDER,
    BEST_TRIES,
    BEST_TYPES,
    BEST_AVOID,
    BEST_METADATA
};

/* Applies the option `tries` of tx:best, which limits how many blocks of seats are tried. It bounds
 * the cost of optional searches, such as those for suggestions. */
static void read_tries(struct search *s, lua_Integer tries)
{
    if (tries < 1 || tries > BEST_CANDIDATES_MAX) {
        luaL_error(s->L, "tx:best: tries must be between 1 and %d", BEST_CANDIDATES_MAX);
    }
    s->has_tries = true;
    s->tries_max = (unsigned)tries;
    s->seats_checked_max = s->tries_max * BEST_SEATS_PER_TRY;
}

/* Reads the list of ticket types at stack index SLOT_TYPES, one per person and "" for none.
 * Replaces it with a private copy, because a rule could modify the list. */
static void read_types(struct search *s)
{
    lua_State *L = s->L;
    if (lua_isnil(L, SLOT_TYPES)) {
        return;
    }
    if (lua_rawlen(L, SLOT_TYPES) != s->count) {
        vm_script_error(L, "tx:best: types must have one string per seat; use \"\" for no type");
    }
    /* The spans point into Lua strings. To keep those strings alive, copy them to a new list, and
     * attach that list to the userdata as its user value. */
    struct span *types = lua_newuserdatauv(L, s->count * sizeof(*types), 1);
    lua_createtable(L, (int)s->count, 0);
    for (uint32_t i = 0; i < s->count; i++) {
        lua_rawgeti(L, SLOT_TYPES, (lua_Integer)i + 1);
        types[i] = vm_check_span(L, -1, "a ticket type");
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_setiuservalue(L, -2, 1); /* Pop the new list, and attach it to the userdata. */
    lua_replace(L, SLOT_TYPES);  /* The userdata replaces the original list. */
    s->types = types;
}

/* Reads the options table of tx:best, at stack index 2, into `s`. Some options are copied to fixed
 * stack indexes (SLOT_EVENTS and so on), because Lua code could modify the table during the search.
 * Returns the option `orphans`: 1 if the search is allowed to leave isolated free seats, 0 if it is
 * not, and -1 if the option is not set. */
static int read_arguments(struct search *s)
{
    static const char *const names[] = { "event",  "customer", "count",    "category",
                                         "leaves", "score",    "orphans",  "also",
                                         "split",  "hold",     "order",    "tries",
                                         "types",  "avoid",    "metadata", NULL };
    lua_State *L = s->L;
    lua_Integer count = 0;
    int orphans = -1;
    bool has_count = false;
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, SLOT_LAST);
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, 2, names, "tx:best")) >= 0; lua_pop(L, 1)) {
        switch ((enum best_field)i) {
        case BEST_EVENT: lua_copy(L, -1, SLOT_EVENTS); break;
        case BEST_CUSTOMER:
            s->customer = vm_check_span(L, -1, "customer");
            lua_copy(L, -1, SLOT_CUSTOMER);
            break;
        case BEST_METADATA:
            s->metadata = vm_check_span(L, -1, "metadata");
            lua_copy(L, -1, SLOT_METADATA);
            break;
        case BEST_COUNT:
            count = vm_check_integer(L, -1, "count");
            has_count = true;
            break;
        case BEST_CATEGORY:
            (void)vm_check_span(L, -1, "category");
            lua_copy(L, -1, SLOT_CATEGORY);
            break;
        case BEST_LEAVES: lua_copy(L, -1, SLOT_LEAVES); break;
        case BEST_SCORE:
            s->has_ranking = true;
            if (lua_type(L, -1) == LUA_TTABLE) { /* A table describes how to rank the seats. */
                best_order_read(L, lua_gettop(L), &s->order);
                break;
            }
            vm_check_type(L, -1, LUA_TFUNCTION, "score");
            lua_copy(L, -1, SLOT_SCORE);
            s->score = SLOT_SCORE;
            break;
        case BEST_SPLIT: s->split = lua_toboolean(L, -1); break;
        case BEST_ALSO: lua_copy(L, -1, SLOT_ALSO); break;
        case BEST_HOLD: s->until_ms = vm_of(L)->now_ms + vm_check_duration(L, -1, "hold"); break;
        case BEST_ORDER: lua_copy(L, -1, SLOT_ORDER); break;
        case BEST_TRIES: read_tries(s, vm_check_integer(L, -1, "tries")); break;
        case BEST_AVOID: break; /* See read_avoided(). */
        case BEST_ORPHANS: orphans = lua_toboolean(L, -1); break;
        case BEST_TYPES:
            luaL_checktype(L, -1, LUA_TTABLE);
            lua_copy(L, -1, SLOT_TYPES);
            break;
        }
    }
    if (!has_count) {
        vm_script_error(L, "tx:best: count is missing");
    }
    if (count < 1 || count > ORDER_SEATS_MAX) {
        vm_rejectf(L, ERR_BADARG, "a party must have 1 to %d members", ORDER_SEATS_MAX);
    }
    s->count = (uint32_t)count;
    read_types(s);
    return orphans;
}

/* s->leaves lists the seats that the request releases. Returns the first order that owns one of
 * these seats, or NULL. Standing areas are skipped, because they have no single owner. */
static const struct order *order_of_leaves(const struct search *s)
{
    struct store *store = vm_store(s->L);
    const struct order *o = NULL;
    for (uint32_t i = 0; s->leaves != NULL && o == NULL && i < s->leaves->count; i++) {
        const struct place *p = &s->leaves->place[i];
        if (!(p->number & PLACE_AREA)) {
            o = store_seat_order(store, vm_event(s->L, p->event), p->number);
        }
    }
    return o;
}

/* Determines whether the search is for a new order (VERB_TAKE) or moves an existing one
 * (VERB_RESEAT). For a move, also finds the order's tickets that do not move. The rules evaluate
 * those tickets together with each candidate block of seats. Stores the order and its customer on
 * the Lua stack. */
static void read_order(struct search *s)
{
    lua_State *L = s->L;
    /* If the caller passed no order, use the order that owns the seats that the request releases,
     * if there is one. */
    const struct order *o =
        lua_isnil(L, SLOT_ORDER) ? order_of_leaves(s) : object_order(L, SLOT_ORDER);
    /* The request counts as a seat change if it gives up tickets or has an existing order. */
    s->verb = s->leaves != NULL || o != NULL ? VERB_RESEAT : VERB_TAKE;
    if (o == NULL) {
        return;
    }
    s->order_index = SLOT_ORDER;
    vm_push_span(L, order_customer(o));
    lua_replace(L, SLOT_CUSTOMER);
    s->customer = vm_to_span(L, SLOT_CUSTOMER);
    object_push_order(L, order_id(o));
    lua_replace(L, SLOT_ORDER);
    s->before = places_of_order(L, o);
    s->kept_places = s->leaves != NULL ? places_minus(L, s->before, s->leaves) : s->before;
}

/* Finds the highest count in the table {name = count} at stack index `table`. Pushes the name and
 * returns the count. If the table is empty, pushes "" and returns 0. [-0, +1] */
static lua_Integer push_most_frequent(lua_State *L, int table)
{
    lua_Integer highest = 0;
    lua_pushliteral(L, "");
    int name = lua_gettop(L);
    lua_pushnil(L);
    while (lua_next(L, table)) {
        if (lua_tointeger(L, -1) > highest) {
            highest = lua_tointeger(L, -1);
            lua_copy(L, -2, name);
        }
        lua_pop(L, 1);
    }
    return highest;
}

/* Pushes the name of the rule that rejected the most blocks of seats, and returns how many it
 * rejected. If no block was rejected, rejections of individual seats are counted instead.
 * [-0, +1] */
static lua_Integer push_strictest_rule(const struct search *s)
{
    lua_Integer rejections = push_most_frequent(s->L, s->block_rejections);
    if (rejections == 0) {
        lua_pop(s->L, 1);
        rejections = push_most_frequent(s->L, s->seat_rejections);
    }
    return rejections;
}

/* Pushes nil and an error message for a failed search, and returns the number of pushed values. If
 * rules caused the failure, it also pushes a table with these fields:
 *
 * - `rule` is the name of the rule with the most rejections.
 * - `refused` is the number of rejections by that rule.
 * - `tried` is the number of blocks of seats that were tried.
 * - `denial` is the first rejection. It is set only if all rejected blocks failed the same rule.
 *
 * The parameter `orphans` is 0 if the search was not allowed to leave isolated free seats. */
static int push_failure(const struct search *s, int orphans)
{
    lua_State *L = s->L;
    bool blame_singles = orphans == 0 && s->single_seen;
    lua_pushnil(L);
    /* Push the name of the rule that rejected the most choices, and get its rejection count. */
    lua_Integer rejections = push_strictest_rule(s);
    if (rejections == 0) {
        lua_pushfstring(L, "there are no %d free seats %s%s", (int)s->count,
                        s->split ? "for a party" : "next to each other",
                        blame_singles ? " that leave no single seat" : "");
        lua_remove(L, -2);
        return 2;
    }
    if (s->limit_reached) {
        lua_pushfstring(L,
                        "none of the first %d choices is allowed; the rule %s rejects most of them",
                        (int)s->tries_max, lua_tostring(L, -1));
    } else {
        lua_pushfstring(L, "the rules allow no seats for a party of %d: %s rejects most choices",
                        (int)s->count, lua_tostring(L, -1));
    }
    lua_createtable(L, 0, 4);
    lua_pushvalue(L, -3); /* The rule's name. */
    lua_setfield(L, -2, "rule");
    lua_pushinteger(L, rejections);
    lua_setfield(L, -2, "refused");
    lua_pushinteger(L, s->tried);
    lua_setfield(L, -2, "tried");
    if (s->rejected > 0 && rejections == s->rejected) {
        lua_pushvalue(L, s->denial);
        lua_setfield(L, -2, "denial");
    }
    lua_remove(L, -3);
    return 3;
}

/* Applies the requested ticket types to the list of seats on top of the stack. Each seat for which
 * a type was requested is replaced with a `Place` object that holds the seat and the type.
 * [-0, +0] */
static void add_ticket_types(const struct search *s)
{
    /* The list has s->count seats for the first event, then s->count for the second, and so on. */
    for (uint32_t position = 0; s->types != NULL && position < s->count * s->returned_events;
         position++) {
        uint32_t person = position % s->count;
        if (s->types[person].len > 0) {
            struct place p = { .event = s->event[position / s->count]->number,
                               .number = s->block[person],
                               .count = 1,
                               .type = 0,
                               .price = 0 };
            object_push_place(s->L, &p, s->types[person], SPAN_EMPTY);
            lua_rawseti(s->L, -2, (lua_Integer)position + 1);
        }
    }
}

int tx_best(lua_State *L)
{
    struct search s;
    memset(&s, 0, sizeof(s));
    s.L = L;
    s.tries_max = BEST_CANDIDATES_MAX;
    s.seats_checked_max = UINT_MAX;
    object_check_tx(L);
    luaL_checkstack(L, BEST_STACK_SLOTS, NULL);
    /* `orphans` is 1 to allow isolated free seats, 0 to forbid them, and -1 to avoid them. */
    int orphans = read_arguments(&s);
    read_events(&s, SLOT_EVENTS);
    if (!lua_isnil(L, SLOT_ALSO)) {
        /* The option `also` lists further events at which the same seats must be free. The result
         * does not include seats for these events. */
        uint32_t returned_events = s.returned_events;
        read_events(&s, SLOT_ALSO);
        s.returned_events = returned_events;
    }
    int64_t category = -1;
    if (!lua_isnil(L, SLOT_CATEGORY)) {
        category = chart_find_category(s.chart, vm_to_span(L, SLOT_CATEGORY));
        if (category < 0) {
            return vm_reject_category(L, s.event[0], vm_to_span(L, SLOT_CATEGORY));
        }
    }
    if (!lua_isnil(L, SLOT_LEAVES)) {
        s.leaves = places_read(L, SLOT_LEAVES, s.event[0]);
    }
    if (!s.has_ranking) {
        s.order = best_order_default(s.chart, policy_has_screen(vm_store(L), s.event[0]->chart_id));
        s.by_table_size = s.order.by == BEST_FRONT && chart_tables(s.chart) > 0;
    }
    read_order(&s);
    read_seats(&s, category);
    read_avoided(&s);
    s.block = lua_newuserdatauv(L, s.count * sizeof(*s.block), 0);
    if (s.order.by != BEST_FRONT) {
        s.heap = lua_newuserdatauv(L, (size_t)chart_seats(s.chart) * sizeof(*s.heap), 0);
    }
    /* Reserve stack slots for two tables that count rejections per rule, and for the first
     * rejection. */
    lua_newtable(L);
    s.block_rejections = lua_gettop(L);
    lua_newtable(L);
    s.seat_rejections = lua_gettop(L);
    lua_pushnil(L);
    s.denial = lua_gettop(L);
    read_rules(&s);
    if (s.score != 0) {
        lua_newtable(L);
        s.scored = lua_gettop(L);
    }
    bool done = best_search(&s, orphans);
    /* As a last resort, search again with the wheelchair and companion seats. */
    if (!done && s.accessible_seen) {
        s.use_accessible = true;
        (void)best_search(&s, orphans);
    }
    if (!s.found && s.limit_reached && !s.has_tries) {
        best_sample_rows(&s, orphans);
    }
    if (s.found) {
        best_push_block(&s);
        add_ticket_types(&s);
        return 1;
    }
    return push_failure(&s, orphans);
}
