/* Evaluates the candidate blocks of tx:best with the rules, price functions and score function. */
#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>

#include "policy/rules/rules.h"
#include "policy/search/best.h"
#include "policy/vm/vm_values.h"

/* The share of the request's budget that a guest's search may spend on rejected blocks. */
#define GUEST_SEARCH_PERCENT 50
/* A rejected block is tried with up to this many other seatings of its ticket types. That covers
 * six people of three types. The search does so only within this share of the request's budget. */
#define SEATINGS_MAX         120
#define SEATINGS_PERCENT     30
/* best_sample_rows() stops when this share of the request's budget has been used. */
#define SAMPLES_PERCENT      50

/* Pushes and returns a list of the seats in s->block, the block that the search is trying. Each
 * seat is listed once for each requested event. [-0, +1] */
static struct places *push_places(const struct search *s)
{
    struct places *p = places_new(s->L, s->count * s->events);
    for (uint32_t e = 0; e < s->events; e++) {
        for (uint32_t i = 0; i < s->count; i++) {
            struct place *place = &p->place[e * s->count + i];
            place->event = s->event[e]->number;
            place->number = s->block[i];
            place->count = 1;
            if (s->types != NULL) {
                p->type[e * s->count + i] = s->types[i];
                p->typed = true;
            }
        }
    }
    return p;
}

/* Returns a list of the seats that the order keeps, followed by the candidate seats in `block`. The
 * list is pushed onto the Lua stack. If the order keeps no seats, the function returns `block` and
 * pushes nothing. */
static struct places *add_kept_places(const struct search *s, struct places *block)
{
    uint32_t kept = s->kept_places != NULL ? s->kept_places->count : 0;
    if (kept == 0) {
        return block;
    }
    struct places *p = places_new(s->L, kept + block->count);
    memcpy(p->place, s->kept_places->place, kept * sizeof(*p->place));
    memcpy(p->type, s->kept_places->type, kept * sizeof(*p->type));
    memcpy(p->place + kept, block->place, block->count * sizeof(*p->place));
    memcpy(p->type + kept, block->type, block->count * sizeof(*p->type));
    return p;
}

struct ask best_ask(const struct search *s, const struct places *seats, const struct places *gains)
{
    struct ask ask = { .verb = s->verb,
                       .customer = s->customer,
                       .order = s->order_index,
                       .seats = seats,
                       .gains = gains,
                       .leaves = s->leaves };
    if (s->order_index != 0) { /* An existing order is being moved. */
        ask.metadata = order_metadata(object_order(s->L, s->order_index));
    } else {
        ask.after = s->until_ms != 0 ? "held" : "booked"; /* The new order's status. */
        ask.until_ms = s->until_ms;
        ask.metadata = s->metadata;
    }
    return ask;
}

/* If the value on top of the stack is a string, increments its counter in the table at stack index
 * `table`. [-0, +0] */
static void count_name(lua_State *L, int table)
{
    if (lua_type(L, -1) == LUA_TSTRING) {
        lua_pushvalue(L, -1); /* The key for lua_rawset(). */
        lua_pushvalue(L, -1); /* The key for lua_rawget(). */
        lua_rawget(L, table);
        lua_Integer n = lua_tointeger(L, -1);
        lua_pop(L, 1);
        lua_pushinteger(L, n + 1);
        lua_rawset(L, table);
    }
}

void best_count_rejected_seat(const struct search *s) { count_name(s->L, s->seat_rejections); }

/* Pushes rejection[key], where `rejection` is the table on top of the stack. [-0, +1] */
static void push_member(lua_State *L, const char *key)
{
    lua_pushstring(L, key);
    lua_rawget(L, -2);
}

/* Counts the rejection on top of the stack under the name of the rule that raised it. The search's
 * first rejection is also saved at the stack index s->denial. The caller must restore the stack's
 * height afterwards. */
static void count_rejection(struct search *s)
{
    lua_State *L = s->L;
    if (s->rejected++ == 0) {
        lua_pushvalue(L, -1);
        lua_replace(L, s->denial);
    }
    push_member(L, "rule");
    /* A rejection without a rule name came from the price function. */
    if (lua_isnil(L, -1)) {
        lua_pushliteral(L, "price");
    }
    count_name(L, s->block_rejections);
}

/* Returns whether the rejection on top of the stack has the code BADARG, which a price function
 * uses for an invalid ticket type. The search ignores such a rejection if the seats have no ticket
 * types, because the command might assign the types later. */
static bool is_ticket_type_error(lua_State *L)
{
    push_member(L, "code");
    bool is_badarg = lua_type(L, -1) == LUA_TSTRING && span_is(vm_to_span(L, -1), "BADARG");
    lua_pop(L, 1);
    return is_badarg;
}

/* Runs the rules and price functions on the request table on top of the stack, and pushes the
 * rejection or nil. [-0, +1] */
static void push_rejection(const struct search *s, struct places *seats)
{
    lua_State *L = s->L;
    int ask = lua_gettop(L);
    /* Start with nil, which means no rejection. Each check below pushes its own rejection or nil,
     * so the top of the stack always holds the latest outcome. */
    lua_pushnil(L);
    if (s->verb_has_rules) {
        rules_try(L, ask, false);
    }
    if (s->priced && lua_isnil(L, -1)) {
        rules_try_price(L, ask, seats, NULL);
        /* Ignore a complaint about ticket types if the seats have none yet. */
        if (!lua_isnil(L, -1) && s->types == NULL && is_ticket_type_error(L)) {
            lua_pushnil(L);
        }
    }
    /* Move the top value (a rejection or nil) to just above the request table. Pop the rest. */
    lua_replace(L, ask + 1);
    lua_settop(L, ask + 1);
}

/* Returns true if the rules and price functions accept person i on the seat s->block[i]. Otherwise
 * counts the rejection if `counts` is true. */
static bool evaluate_seating(struct search *s, bool counts)
{
    lua_State *L = s->L;
    int top = lua_gettop(L);
    struct places *block = push_places(s);
    /* `seats` is what the order would have: the block plus any tickets that the order keeps. */
    struct places *seats = add_kept_places(s, block);
    struct ask ask = best_ask(s, seats, block);
    /* An existing order has its current seats in s->before. Work out which seats the order would
     * gain and which it would give up. */
    if (s->before != NULL) {
        ask.gains = places_minus(L, seats, s->before);
        ask.leaves = places_minus(L, s->before, seats);
    }
    rules_push_ask(L, &ask);
    push_rejection(s, seats);
    bool ok = lua_isnil(L, -1);
    if (!ok && counts) {
        count_rejection(s);
    }
    lua_settop(L, top);
    return ok;
}

static int compare_types(const void *a, const void *b)
{
    const struct span *one = a, *other = b;
    if (one->len != other->len) {
        return one->len < other->len ? -1 : 1;
    }
    return one->len > 0 ? memcmp(one->data, other->data, one->len) : 0;
}

static void exchange_types(struct span *a, struct span *b)
{
    struct span first = *a;
    *a = *b;
    *b = first;
}

/* Puts the types into their next lexicographic permutation. Returns false after the last. */
static bool next_seating(struct span *types, uint32_t count)
{
    uint32_t tail = count - 1, larger = count - 1;
    while (tail > 0 && compare_types(&types[tail - 1], &types[tail]) >= 0) {
        tail--;
    }
    if (tail == 0) {
        return false;
    }
    while (compare_types(&types[tail - 1], &types[larger]) >= 0) {
        larger--;
    }
    exchange_types(&types[tail - 1], &types[larger]);
    for (uint32_t i = tail, k = count - 1; i < k; i++, k--) {
        exchange_types(&types[i], &types[k]);
    }
    return true;
}

/* Fills s->block so that seats[i] goes to a person with the type seating[i]. Returns whether that
 * differs from the sequence of `seats`. */
static bool seat_people(struct search *s, const uint32_t *seats, const struct span *seating)
{
    bool is_seated[ORDER_SEATS_MAX] = { false }, differs = false;
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t person = 0;
        while (is_seated[person] || !span_eq(s->types[person], seating[i])) {
            person++;
        }
        is_seated[person] = true;
        s->block[person] = seats[i];
        differs = differs || person != i;
    }
    return differs;
}

/* Tries the other ways to seat the party's ticket types in s->block, in a sequence that does not
 * depend on how the request lists them. Leaves s->block as it was unless one is accepted. */
static bool evaluate_other_seatings(struct search *s)
{
    lua_State *L = s->L;
    bool found = false;
    uint32_t *seats = lua_newuserdatauv(L, s->count * sizeof *seats, 0);
    struct span *seating = lua_newuserdatauv(L, s->count * sizeof *seating, 0);
    memcpy(seats, s->block, s->count * sizeof *seats);
    memcpy(seating, s->types, s->count * sizeof *seating);
    qsort(seating, s->count, sizeof *seating, compare_types);
    for (int n = 0; n < SEATINGS_MAX && sandbox_used(sandbox_of(L)) < SEATINGS_PERCENT; n++) {
        sandbox_charge(L, 16 + (uint64_t)s->count * s->count / 16);
        found = seat_people(s, seats, seating) && evaluate_seating(s, /*counts=*/false);
        if (found || !next_seating(seating, s->count)) {
            break;
        }
    }
    if (!found) {
        memcpy(s->block, seats, s->count * sizeof *seats);
    }
    lua_pop(L, 2);
    return found;
}

/* Returns true if the rules and price functions accept the party in the current candidate block of
 * seats, and counts the rejection otherwise. It may reorder s->block. */
static bool evaluate_block(struct search *s)
{
    if (!s->verb_has_rules && !s->priced) {
        return true;
    }
    return evaluate_seating(s, /*counts=*/true) || (s->types != NULL && evaluate_other_seatings(s));
}

void best_push_block(const struct search *s)
{
    lua_State *L = s->L;
    lua_createtable(L, (int)(s->count * s->returned_events), 0);
    for (uint32_t e = 0; e < s->returned_events; e++) {
        for (uint32_t i = 0; i < s->count; i++) {
            object_push_seat(L, s->event[e]->number, s->block[i]);
            lua_rawseti(L, -2, (lua_Integer)(e * s->count + i) + 1);
        }
    }
}

/* Calls the score function and saves the candidate with its score. The seats are saved as a byte
 * string, because the score function may modify the list that it receives. Like a rule, the score
 * function cannot change the state. */
static void score_block(struct search *s)
{
    lua_State *L = s->L;
    lua_createtable(L, 2, 0);
    lua_pushlstring(L, (const char *)s->block, s->count * sizeof(*s->block));
    lua_pushvalue(L, s->score);
    best_push_block(s);
    rules_call(L, 1, 1);
    if (lua_type(L, -1) != LUA_TNUMBER) {
        char where[SANDBOX_WHERE_BYTES];
        vm_where_defined(L, s->score, where);
        lua_pushfstring(L,
                        "tx:best: a score must return a number, but the function at %s returned %s",
                        where, luaL_typename(L, -1));
        /* Unlike luaL_error(), this does not prefix the message with the location of the tx:best
         * call, which is usually in a built-in command. */
        lua_error(L);
    }
    lua_rawseti(L, -3, 1);
    lua_rawseti(L, -2, 2);
    lua_rawseti(L, s->scored, (lua_Integer)lua_rawlen(L, s->scored) + 1);
}

/* Returns true, and notes it, if a guest's search should give up. If the rules reject every block,
 * the guest would otherwise use up the request's budget, which is reported as the policy's fault.
 */
static bool gives_up(struct search *s)
{
    const struct policy_user *user = vm_of(s->L)->user;
    if (s->rejected == 0 || user == NULL || user->guest == NULL ||
        sandbox_used(sandbox_of(s->L)) < GUEST_SEARCH_PERCENT) {
        return false;
    }
    s->limit_reached = true;
    s->tries_max = s->rejected; /* The error states this number. */
    return true;
}

/* Like best_try(), but a rejection rules out the seats in the same row and category. */
static bool try_sample(struct search *s)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (!(s->seat[s->block[i]] & SEAT_OK)) {
            return false; /* A ranking has listed this block before it was ruled out. */
        }
    }
    if (sandbox_used(sandbox_of(s->L)) >= SAMPLES_PERCENT) {
        return true;
    }
    struct chart_row row = chart_row(s->chart, chart_seat_row(s->chart, s->block[0]));
    uint32_t category = chart_seat_category(s->chart, s->block[0]);
    s->tried++;
    sandbox_charge(s->L, 16 + row.count / 8);
    s->found = evaluate_block(s);
    for (uint32_t i = row.first; i < row.first + row.count; i++) {
        if (chart_seat_category(s->chart, i) == category) {
            s->seat[i] &= (uint8_t)~SEAT_OK;
        }
    }
    return s->found;
}

bool best_try(struct search *s)
{
    if (s->is_sampling) {
        return try_sample(s);
    }
    if (s->tried >= s->tries_max || gives_up(s)) {
        s->limit_reached = true;
        return true;
    }
    s->tried++;
    sandbox_charge(s->L, 16);
    if (s->score != 0) {
        score_block(s);
        return false;
    }
    s->found = evaluate_block(s);
    return s->found;
}

/* A Lua comparison function that orders candidates, each {score, block}, by descending score. The
 * sort is stable, so ties stay in search order. */
static int by_score(lua_State *L)
{
    lua_rawgeti(L, 1, 1); /* The first candidate's score. */
    lua_rawgeti(L, 2, 1); /* The second candidate's score. */
    lua_pushboolean(L, lua_compare(L, -1, -2, LUA_OPLT));
    return 1;
}

/* Copies the seats of the scored candidate on top of the stack into s->block. */
static void read_block(const struct search *s)
{
    lua_State *L = s->L;
    lua_rawgeti(L, -1, 2); /* The candidate is {score, seats}. */
    memcpy(s->block, lua_tostring(L, -1), s->count * sizeof(*s->block));
    lua_pop(L, 1);
}

bool best_finish_tier(struct search *s, bool search_over)
{
    lua_State *L = s->L;
    /* `scored` is the stack index of the list of scored blocks, or 0 without a score function. */
    if (s->scored == 0) {
        return search_over;
    }
    int top = lua_gettop(L);
    lua_pushcfunction(L, sandbox_sort);
    lua_pushvalue(L, s->scored);
    lua_pushcfunction(L, by_score);
    lua_call(L, 2, 0);
    for (lua_Integer i = 1; !s->found && !gives_up(s) && lua_rawgeti(L, s->scored, i) == LUA_TTABLE;
         i++) {
        read_block(s);
        s->found = evaluate_block(s);
        lua_pop(L, 1);
    }
    lua_settop(L, top);
    lua_newtable(L); /* Start an empty list for the next tier. */
    lua_replace(L, s->scored);
    return s->found || search_over;
}
