/* Implements tx:move, which moves an order to other seats. */
#include "policy/objects/orders/items.h"
#include "policy/rules/kept_rules.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/money/return_fees.h"
#include "policy/tx/orders/prices/code_effects.h"
#include "policy/tx/orders/prices/split_party.h"
#include "policy/tx/orders/seats/seat_request.h"
#include "policy/tx/orders/seats/ticket_choice.h"
#include "policy/vm/vm_values.h"

/* Returns how many tickets in `list` are for `event`. One element can hold several tickets. */
static uint32_t count_at(const struct place *list, uint32_t n, uint32_t event)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < n; i++) {
        count += list[i].event == event ? list[i].count : 0;
    }
    return count;
}

/* Rejects a move to other seats if it would increase the order's number of tickets for a closed
 * event. People who already have a ticket may still change seats, for example at check-in. The
 * store cannot do this check, because it must still replay logs from earlier releases, which
 * allowed such moves. */
static void reject_growth_at_closed_events(lua_State *L, const struct places *after,
                                           const struct order *o)
{
    for (uint32_t i = 0; i < after->count; i++) {
        const struct place *p = &after->place[i];
        const struct event *ev = vm_event(L, p->event);
        if (!ev->open && count_at(after->place, after->count, p->event) >
                             count_at(o->places, o->places_count, p->event)) {
            vm_reject_because(L, ERR_DENIED, REASON_EVENT_CLOSED, "event %.*s is closed",
                              (int)ev->id.len, ev->id.data);
        }
    }
}

/* Returns the manual price adjustment (tx:amend) that the order `o` keeps after a move. `before`
 * lists the order's old seats and standing tickets. The order must also be at stack index 2.
 *
 * The adjustment is the order's total minus its ticket prices and charges. Some orders store only a
 * total. That total counts as an adjustment only if the policy prices the old tickets at 0. */
static int64_t adjustment_to_keep(lua_State *L, const struct order *o, const struct places *before)
{
    int64_t adjustment = price_adjustment(L, o), quoted_price = 0;
    if (adjustment == 0 || adjustment != o->price - lowest_price(o) ||
        store_order_field(vm_store(L), o, ORDER_SHARES).len > 0) {
        return adjustment;
    }
    /* The order stores only a total, and no ticket prices. Get the ticket prices from the policy.
     * If the tickets cost nothing, the whole total must be a manual adjustment. */
    int top = lua_gettop(L);
    struct quote quote;
    party_quote(L, 2, before, &quote);
    for (uint32_t i = 0; quote.places != NULL && i < quote.places->count; i++) {
        quoted_price += quote.places->place[i].price;
    }
    lua_settop(L, top);
    return quoted_price == 0 ? adjustment : 0;
}

/* Reapplies an order's manual price adjustment (tx:amend), which was lost when the order moved to
 * other seats. Does nothing if a hook has amended the price since the move. The price stays at
 * least `lowest`. */
static void restore_adjustment(lua_State *L, const struct seat_request *t, int64_t adjustment,
                               int64_t lowest)
{
    const struct order *o = store_order(vm_store(L), t->f.id);
    if (o != NULL && order_live(o) && (o->price == t->f.price || price_adjustment(L, o) == 0)) {
        int64_t price = o->price + adjustment;
        struct effect f = { .kind = EFFECT_AMEND,
                            .id = t->f.id,
                            .set = SET_PRICE,
                            .price = price < lowest ? lowest : price };
        do_effect(L, &f);
    }
}

/* Replaces today's prices in `t` for the tickets that do not get them. `adjustment` is the result
 * of adjustment_to_keep(). Returns the part of it that must be restored after the hooks. */
static int64_t keep_terms(lua_State *L, struct seat_request *t, const struct move *move,
                          int64_t adjustment)
{
    const struct order *o = object_order(L, move->order);
    if (t->saved_terms != 0) {
        adjustment = price_adjustment(L, o);
        move_with_terms(L, move, t->saved_terms, &t->terms);
        t->f.price = price_with_items(o, terms_total(&t->terms, NULL) + adjustment);
        t->priced = true;
        hooks_keep_lines(vm_of(L), t->f.id);
        return 0;
    }
    /* A hold is only a quote. An order that stores only a total has no terms to keep, but it keeps
     * that total on equal seats. */
    bool keeps_terms = o->status == ORDER_BOOKED || t->is_correction;
    if (t->priced && keeps_terms && move_is_between_equals(L, move)) {
        adjustment = price_adjustment(L, o);
    }
    if (t->priced && keeps_terms && adjustment == price_adjustment(L, o)) {
        move_price(L, move, &t->terms);
        t->f.price = terms_total(&t->terms, NULL);
    } else if (t->priced && o->status == ORDER_HELD && move_hold(L, move, &t->terms)) {
        t->f.price = terms_total(&t->terms, NULL);
    } else if (!t->priced && move_unpriced(L, move, &t->terms)) {
        adjustment = price_adjustment(L, o);
        t->f.price = terms_total(&t->terms, NULL);
        t->priced = true;
    }
    t->f.price += t->priced ? items_total(order_items(o), 0) : 0;
    return t->priced ? adjustment : 0;
}

static enum return_binding binding_of(const struct seat_request *t)
{
    if (!t->rules || t->is_correction) {
        return RETURN_EXEMPT;
    }
    if (t->skips_fee) {
        return RETURN_FREE;
    }
    return t->saved_terms != 0 ? RETURN_EXEMPT : RETURN_CHARGED;
}

/* Returns the result of return_fees_begin_move(). Not inlined, because its stack frame is large. */
static __attribute__((noinline)) int
begin_fees(lua_State *L, int order, const struct seat_request *t, const uint32_t *given_origins)
{
    uint32_t origins[ORDER_SEATS_MAX];
    struct move move = { .order = order,
                         .before = places_of_order(L, object_order(L, order)),
                         .after = t->places,
                         .is_correction = t->is_correction,
                         .origins = given_origins };
    if (places_tickets(t->places->place, t->places->count) > ORDER_SEATS_MAX) {
        return 0; /* The store rejects the move. */
    }
    move_find_origins(L, &move, origins);
    return return_fees_begin_move(L, order, t->places, origins, binding_of(t));
}

/* tx:move(order, seats[, {rules=, overbook=, terms=}]) replaces all of the order's tickets with
 * `seats` and returns the order. */
int tx_move(lua_State *L)
{
    struct seat_request t;
    request_init(&t, EFFECT_RESEAT);
    enum { ORDER_INDEX = 2, SEATS_INDEX, OPTIONS_INDEX };
    object_check_tx(L);
    lua_settop(L, OPTIONS_INDEX);
    const struct order *o = object_order(L, ORDER_INDEX);
    /* Seat labels that specify no event refer to the order's first event. */
    const struct event *ev =
        o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL;
    request_read_options(L, OPTIONS_INDEX, &t, "tx:move");
    request_set_order(&t, o);
    t.places = places_read(L, SEATS_INDEX, ev);
    int prices = 0;
    if (t.has_prices) {
        luaL_checkstack(L, 2 * LUA_MINSTACK, NULL);
        lua_getfield(L, 1, "terms"); /* Raises an error in a plugin that may not set prices. */
        lua_pushliteral(L, "correction");
        lua_rawget(L, OPTIONS_INDEX);
        prices = lua_istable(L, -1) ? lua_gettop(L) : 0;
    }
    struct ticket_origins origins = { 0 };
    if (t.origins != 0) {
        luaL_checkstack(L, 2 * LUA_MINSTACK, NULL);
        origins = tickets_read_origins(L, ORDER_INDEX, t.origins, t.places);
        o = object_order(L, ORDER_INDEX);
    }
    int fees = 0;
    if (return_fees_apply(L, o)) {
        fees = begin_fees(L, ORDER_INDEX, &t, origins.old);
        o = object_order(L, ORDER_INDEX);
    }
    if (t.rules) {
        reject_growth_at_closed_events(L, t.places, o);
    } else {
        kept_rules_waive(L, t.f.id);
    }
    int64_t price_before = o->price, lowest = lowest_price(o);
    t.f.price = price_before;
    struct tax_check *taxes = tax_check_begin(L, o);
    const struct places *before = places_of_order(L, o);
    /* Remember any manual price adjustment, to apply it again after the order is repriced. */
    int64_t adjustment = adjustment_to_keep(L, o, before);
    party_keep_prices(L, t.places, before);
    places_inherit_data(L, t.places, before);
    /* Describe the request for the rules. The order gets the seats in `gains`, and gives up the
     * seats in `leaves`. */
    const struct places *gains = places_minus(L, t.places, before);
    const struct places *leaves = places_minus(L, before, t.places);
    t.ask = (struct ask){ .verb = VERB_RESEAT,
                          .customer = order_customer(o),
                          .order = ORDER_INDEX,
                          .metadata = order_metadata(o),
                          .seats = t.places,
                          .gains = gains,
                          .leaves = leaves };
    /* Run the rules and compute prices only if the new seats are free. Otherwise the store will
     * reject the request anyway. */
    if (request_seats_free(L, t.places, o)) {
        request_evaluate(L, &t);
        code_effects_find(L, &t.ask, t.rules);
        if (t.priced) {
            tax_check_declare(taxes, &t.terms.charges);
        }
        struct move move = { ORDER_INDEX, before,          t.places, &t.ask,
                             taxes,       t.is_correction, prices,   origins.old };
        adjustment = keep_terms(L, &t, &move, adjustment);
    }
    /* A move on stored terms is the venue's, which leaves other tickets alone. */
    const struct split_party *party =
        t.saved_terms == 0 ? split_party_remember(L, object_order(L, ORDER_INDEX), SPAN_EMPTY)
                           : NULL;
    request_set_places(L, &t);
    request_apply(L, &t);
    if (origins.rows.len > 0) {
        fields_save(L, t.f.id, origins.rows, /*booked_ms=*/0);
    }
    if (t.saved_terms == 0) {
        tax_check_end(L, taxes, t.f.id);
    }
    if (party != NULL) {
        split_party_reprice(L, party, t.f.id, SPAN_EMPTY, NULL, NULL);
    }
    int repriced = lua_gettop(L);
    return_fees_judge_move(L, fees);
    places_push(L, gains);
    object_push_order(L, t.f.id);
    hooks_run(L, HOOK_RESEAT, lua_gettop(L), leaves, lua_gettop(L) - 1);
    if (adjustment != 0) {
        restore_adjustment(L, &t, adjustment, lowest > 0 ? lowest : 0);
    }
    return_fees_charge_move(L, fees, ORDER_INDEX);
    if (party != NULL) {
        price_before -= split_party_settle(L, t.f.id, repriced, /*only_surplus=*/false);
    }
    money_settle(L, t.f.id, price_before);
    return 1;
}
