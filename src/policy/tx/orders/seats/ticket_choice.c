/* Implements ticket_choice.h. Rearranging tickets changes neither the bill nor any ticket's code,
 * and uses only effects that every release can apply. */
#include "policy/tx/orders/seats/ticket_choice.h"

#include "policy/objects/orders/order_tickets.h"
#include "policy/objects/orders/ticket_names.h"
#include "policy/rules/ticket_changes.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

/* ---- Choosing ---- */

/* A ticket's rank is a sum of these. A count takes the lowest ranks. */
enum { RANK_IN_SERIES = 1, RANK_SCANNED = 2, RANKS = 4, RANK_TAKEN = RANKS, RANK_NAMED };

struct choice {
    const struct order *o;
    const struct terms *t;
    const struct places *want;
    bool exact;
    uint16_t named[ORDER_SEATS_MAX]; /* For each entry of `want`, a position or 0. */
    uint8_t rank[ORDER_SEATS_MAX];
};

/* [-0, +1] */
static const struct places *read_wanted(lua_State *L, const struct order *o, int seats)
{
    return places_read(
        L, seats, o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL);
}

static bool same_place(const struct place *a, const struct place *b)
{
    return a->event == b->event && a->number == b->number;
}

static bool has_area(const struct places *want)
{
    bool found = false;
    for (uint32_t k = 0; k < want->count; k++) {
        found = found || (want->place[k].number & PLACE_AREA) != 0;
    }
    return found;
}

/* Marks the tickets that share a line of their price with a ticket outside `event`. */
static void rank_series(struct choice *c, uint32_t event)
{
    const struct terms *t = c->t;
    bool is_elsewhere[ORDER_CHARGES_MAX] = { false };
    for (const struct ticket_terms *one = t->tickets; one < t->tickets + t->count; one++) {
        for (uint32_t k = 0; k < one->count && one->event != event; k++) {
            const struct charge *line = &t->charges.list[one->shares[k].charge];
            is_elsewhere[one->shares[k].charge] = charge_is_usual(line);
        }
    }
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = 0; k < t->tickets[i].count; k++) {
            c->rank[i] |= is_elsewhere[t->tickets[i].shares[k].charge] ? RANK_IN_SERIES : 0;
        }
    }
}

static void rank_tickets(lua_State *L, struct choice *c)
{
    bool is_one_event = true;
    for (uint32_t k = 1; k < c->want->count; k++) {
        is_one_event = is_one_event && c->want->place[k].event == c->want->place[0].event;
    }
    if (is_one_event) {
        rank_series(c, c->want->place[0].event);
    }
    if (tickets_enabled(vm_store(L), c->o) &&
        store_order_field(vm_store(L), c->o, ORDER_TICKETS).len > 0) {
        const struct tickets *all = tickets_read(L, c->o);
        for (uint32_t i = 0; i < all->count; i++) {
            c->rank[i] |= all->ticket[i].scanned_ms != 0 ? RANK_SCANNED : 0;
        }
        lua_pop(L, 1);
    }
}

static void find_named(lua_State *L, struct choice *c, int seats)
{
    for (uint32_t k = 0; k < c->want->count; k++) {
        uint32_t position = ticket_names_position(L, c->o, seats, k);
        if (position == 0) {
            continue;
        }
        const struct place *p = &c->want->place[k];
        if (p->count != 1 || !same_place(p, &c->o->places[c->t->tickets[position - 1].place])) {
            vm_rejectf(L, ERR_BADARG, "a place with `ticket` must be that one ticket's place");
        }
        if (c->rank[position - 1] == RANK_NAMED) {
            vm_rejectf(L, ERR_BADARG, "a ticket is given twice");
        }
        c->named[k] = (uint16_t)position;
        c->rank[position - 1] = RANK_NAMED;
    }
}

/* Takes the tickets for entry `k`, and stores their indexes in `out`. */
static void take_count(lua_State *L, struct choice *c, uint32_t k, uint32_t *out)
{
    const struct place *p = &c->want->place[k];
    uint32_t count = 0;
    int passes = c->want->type[k].len == 0 && !c->exact ? 2 * RANKS : RANKS;
    for (int pass = 0; pass < passes; pass++) {
        bool any_type = pass >= RANKS || !(p->number & PLACE_AREA);
        for (uint32_t i = 0; i < c->t->count && count < p->count; i++) {
            const struct place *own = &c->o->places[c->t->tickets[i].place];
            if (c->rank[i] == pass % RANKS && same_place(own, p) &&
                (any_type || span_eq(c->want->type[k], store_name(vm_store(L), own->type)))) {
                c->rank[i] = RANK_TAKEN;
                out[count++] = i;
            }
        }
    }
    if (count < p->count) {
        vm_reject_because(L, ERR_NOTFOUND, REASON_SEAT_NOT_IN_ORDER,
                          "%.*s is not part of this order, or not that often with this type",
                          SPAN_ARG(place_label(vm_event(L, p->event), p->number)));
    }
}

static uint32_t take_all(lua_State *L, struct choice *c, uint32_t *selected)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < c->want->count; k++) {
        if (c->named[k] != 0) {
            selected[count] = c->named[k] - 1u;
        } else {
            take_count(L, c, k, selected + count);
        }
        count += c->want->place[k].count;
    }
    return count;
}

uint32_t terms_select(lua_State *L, const struct order *o, const struct terms *t, int seats,
                      bool exact, uint32_t selected[ORDER_SEATS_MAX])
{
    if (lua_isnoneornil(L, seats)) {
        for (uint32_t i = 0; i < t->count; i++) {
            selected[i] = i;
        }
        return t->count;
    }
    struct choice c = { .o = o, .t = t, .want = read_wanted(L, o, seats), .exact = exact };
    bool has_choice = has_area(c.want);
    if (has_choice) {
        rank_tickets(L, &c);
    }
    find_named(L, &c, seats);
    uint32_t count = take_all(L, &c, selected);
    if (has_choice) { /* The ranks decide which tickets are taken, but not their sequence. */
        for (uint32_t i = 0; i < t->count; i++) {
            c.rank[i] = c.rank[i] == RANK_TAKEN ? 0 : RANK_TAKEN;
        }
        (void)take_all(L, &c, selected);
    }
    lua_pop(L, 1);
    return count;
}

/* ---- Rearranging ---- */

struct arrangement {
    struct terms t;
    uint32_t count, selected[ORDER_SEATS_MAX];
    bool is_selected[ORDER_SEATS_MAX], is_placed[ORDER_SEATS_MAX];
    uint32_t origin[ORDER_SEATS_MAX]; /* For each new position, the old one. */
};

/* [-0, +2] */
static struct arrangement *push_arrangement(lua_State *L, const struct order *o, int seats)
{
    struct arrangement *a = lua_newuserdatauv(L, sizeof *a, 0);
    terms_push_order(L, &a->t, o);
    a->count = terms_select(L, o, &a->t, seats, /*exact=*/false, a->selected);
    for (uint32_t i = 0; i < a->t.count; i++) {
        a->is_selected[i] = a->is_placed[i] = false;
    }
    for (uint32_t i = 0; i < a->count; i++) {
        a->is_selected[a->selected[i]] = true;
    }
    return a;
}

/* Returns the places of `count` tickets. Neighbours from one entry stay one entry. [-0, +1] */
static struct places *push_places(lua_State *L, const struct order *o, const struct terms *t,
                                  const uint32_t *tickets, uint32_t count)
{
    struct places *out = places_new(L, count);
    out->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct ticket_terms *one = &t->tickets[tickets[i]];
        if (i == 0 || one->place != t->tickets[tickets[i - 1]].place) {
            const struct place *own = &o->places[one->place];
            out->type[out->count] = store_name(vm_store(L), own->type);
            out->place[out->count++] = (struct place){ own->event, own->number, 0, own->type, 0 };
        }
        out->place[out->count - 1].count++;
        out->place[out->count - 1].price += one->price;
    }
    return out;
}

/* Returns a patch with the order's per-ticket fields in their new sequence. It leaves out
 * those that a move writes itself if `for_move` is set. [-0, +2] */
static struct span push_rows(lua_State *L, const struct order *o, const struct arrangement *a,
                             bool for_move)
{
    uint32_t count = a->t.count;
    struct span *old = lua_newuserdatauv(L, 2 * sizeof *old * count, 0), *rows = old + count;
    struct buf *patch = &vm_of(L)->scratch;
    buf_clear(patch);
    for (unsigned tag = 0; (tag = order_field_next(tag, 0)) != 0;) {
        struct span value = store_order_field(vm_store(L), o, tag);
        if (order_field_def(tag)->shape == SHAPE_TICKETS && value.len > 0 &&
            (!for_move || tag == ORDER_TICKETS || tag == ORDER_TICKET_ANSWERS)) {
            order_tickets_read(value, old, count);
            for (uint32_t i = 0; i < count; i++) {
                rows[i] = old[a->origin[i]];
            }
            size_t start = order_field_begin(patch, tag);
            order_tickets_put(patch, rows, count);
            order_field_end(patch, start);
        }
    }
    vm_push_span(L, fields_built(L, patch));
    return vm_to_span(L, -1);
}

static bool names_ticket(lua_State *L, const struct order *o, int seats)
{
    bool found = false;
    for (uint32_t k = 0; k < lua_rawlen(L, seats) && !found; k++) {
        found = ticket_names_position(L, o, seats, k) != 0;
    }
    return found;
}

/* A code that is not stored yet depends on its ticket's position. Returns the order's ID. [-0, +1]
 */
static struct span store_codes(lua_State *L, const struct order *o)
{
    vm_push_span(L, order_id(o));
    struct span id = vm_to_span(L, -1);
    tickets_apply_effect(L, &(struct effect){ .kind = EFFECT_RESEAT, .id = id }, NULL);
    return id;
}

/* Stores the sequence a->origin. [-0, +n] */
static void rearrange(lua_State *L, const struct order *o, const struct arrangement *a, int seats)
{
    if (names_ticket(L, o, seats)) {
        places_push(L, push_places(L, o, &a->t, a->selected, a->count));
        lua_replace(L, seats);
    }
    bool moves_tickets = false, moves_places = false;
    for (uint32_t i = 0; i < a->t.count; i++) {
        moves_tickets = moves_tickets || a->origin[i] != i;
        moves_places = moves_places || a->t.tickets[a->origin[i]].place != a->t.tickets[i].place;
    }
    if (!moves_tickets) {
        return;
    }
    struct span id = store_codes(L, o);
    o = vm_order(L, id);
    struct span rows = push_rows(L, o, a, /*for_move=*/false);
    if (moves_places) {
        parts_rewrite(L, id, push_places(L, o, &a->t, a->origin, a->t.count), o->price);
    }
    if (rows.len > 0) {
        fields_save(L, id, rows, /*booked_ms=*/0);
    }
}

/* Returns the first selected ticket like ticket `i` that has no new position, or else any such. */
static uint32_t next_equal(const struct order *o, const struct arrangement *a, uint32_t i)
{
    const struct place *like = &o->places[a->t.tickets[i].place];
    uint32_t found = a->t.count;
    for (uint32_t k = 0; k < a->t.count; k++) {
        const struct place *p = &o->places[a->t.tickets[k].place];
        if (!a->is_placed[k] && same_place(p, like) && p->type == like->type) {
            if (a->is_selected[k]) {
                return k;
            }
            found = k < found ? k : found;
        }
    }
    return found;
}

void tickets_put_first(lua_State *L, int order, int seats)
{
    int top = lua_gettop(L);
    const struct order *o = object_order(L, order);
    if (order_live(o) && has_area(read_wanted(L, o, seats))) {
        struct arrangement *a = push_arrangement(L, o, seats);
        for (uint32_t i = 0; i < a->t.count; i++) {
            a->origin[i] = next_equal(o, a, i);
            a->is_placed[a->origin[i]] = true;
        }
        rearrange(L, o, a, seats);
    }
    lua_settop(L, top);
}

void tickets_put_last(lua_State *L, int order, int seats)
{
    int top = lua_gettop(L);
    const struct order *o = object_order(L, order);
    (void)read_wanted(L, o, seats);
    if (order_live(o) && names_ticket(L, o, seats)) {
        struct arrangement *a = push_arrangement(L, o, seats);
        uint32_t count = 0;
        for (uint32_t i = 0; i < a->t.count; i++) {
            if (!a->is_selected[i]) {
                a->origin[count++] = i;
            }
        }
        for (uint32_t i = 0; i < a->count; i++) {
            a->origin[count++] = a->selected[i];
        }
        rearrange(L, o, a, seats);
    }
    lua_settop(L, top);
}

struct ticket_origins tickets_read_origins(lua_State *L, int order, int list,
                                           const struct places *after)
{
    const struct order *o = object_order(L, order);
    vm_check_type(L, list, LUA_TTABLE, "origins");
    lua_pushnil(L); /* Selects all tickets. */
    struct arrangement *a = push_arrangement(L, o, lua_gettop(L));
    uint64_t count = 0;
    for (uint32_t i = 0; i < after->count; i++) {
        count += after->place[i].count;
    }
    bool is_valid = count == a->count && lua_rawlen(L, list) == count;
    for (uint32_t i = 0; is_valid && i < a->count; i++) {
        lua_rawgeti(L, list, (lua_Integer)i + 1);
        lua_Integer position = lua_tointeger(L, -1);
        lua_pop(L, 1);
        is_valid = position >= 1 && position <= a->count && !a->is_placed[position - 1];
        if (is_valid) {
            a->is_placed[position - 1] = true;
            a->origin[i] = (uint32_t)position - 1;
        }
    }
    if (!is_valid) {
        vm_rejectf(
            L, ERR_BADARG,
            "`origins` must have one old position for each new ticket, and each position once");
    }
    o = vm_order(L, store_codes(L, o));
    return (struct ticket_origins){ a->origin, push_rows(L, o, a, /*for_move=*/true) };
}

int tx_put_last(lua_State *L)
{
    enum { ORDER_ARG = 2, SEATS_ARG };
    object_check_tx(L);
    lua_settop(L, SEATS_ARG);
    tickets_put_last(L, ORDER_ARG, SEATS_ARG);
    return 0;
}
