/* Prices an order whose tickets are moved, added or removed by tx:move. */
#include "policy/tx/orders/prices/party_price.h"

#include <string.h>

#include "policy/rules/rules.h"
#include "policy/tx/orders/prices/hold_fees.h"
#include "policy/tx/orders/prices/split_party.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

#define NO_TICKET UINT32_MAX

/* If a new ticket's event has a price function, the ticket gets the price 0 and is priced later. */
void party_keep_prices(lua_State *L, struct places *after, const struct places *before)
{
    struct places *old_places = places_new(L, before->count);
    /* unmatched[i] counts the tickets in after->place[i] that have not yet been matched with a
     * ticket in `before`. */
    uint32_t *unmatched = lua_newuserdatauv(L, (after->count + 1) * sizeof(*unmatched), 0);
    memcpy(old_places->place, before->place, before->count * sizeof(*old_places->place));
    /* First match the seats that the order has both before and after the move. Then match the
     * remaining old and new tickets in list order. */
    for (int pass = 0; pass < 2; pass++) {
        bool same_seat = pass == 0;
        for (uint32_t i = 0; i < after->count; i++) {
            struct place *to = &after->place[i];
            /* Initialize to->price and unmatched[i] in the first pass. If the event has a price
             * function, that function prices the tickets later, so no old price is copied. */
            if (pass == 0) {
                bool priced = ruleset_of(L, vm_event(L, to->event))->price != LUA_NOREF;
                unmatched[i] = priced ? 0 : to->count;
                to->price = 0;
            }
            for (uint32_t k = 0; k < old_places->count && unmatched[i] > 0; k++) {
                struct place *from = &old_places->place[k];
                if (from->event == to->event && (!same_seat || from->number == to->number)) {
                    unmatched[i] -= place_take_share(from, to, unmatched[i]);
                }
            }
        }
    }
    lua_pop(L, 2);
}

/* Which old ticket each new one comes from. */
struct pairing {
    uint32_t old[ORDER_SEATS_MAX];  /* NO_TICKET for a ticket that is added. */
    bool stays[ORDER_SEATS_MAX];    /* The ticket keeps its place and its type. */
    bool is_equal[ORDER_SEATS_MAX]; /* It keeps its event, its category and its type. */
};

static uint32_t category_of(lua_State *L, const struct place *p)
{
    const struct chart *chart = vm_event(L, p->event)->chart;
    return p->number & PLACE_AREA ? chart_area(chart, p->number & ~PLACE_AREA).category
                                  : chart_seat_category(chart, p->number);
}

/* Returns whether entry `from` of m->before and entry `to` of m->after have equal tickets. */
static bool are_equal(lua_State *L, const struct move *m, uint32_t from, uint32_t to)
{
    const struct place *a = &m->before->place[from], *b = &m->after->place[to];
    return a->event == b->event && span_eq(m->before->type[from], m->after->type[to]) &&
           category_of(L, a) == category_of(L, b);
}

static void pair_tickets(lua_State *L, const struct move *m, const struct terms *old,
                         const struct terms *new, struct pairing *out)
{
    /* A ticket at an event without prices costs what its predecessor did, so it must not be paired
     * with a priced one while another is left. */
    enum { STAYS, EQUAL, SAME_PLACE, UNPRICED_SAME_TYPE, UNPRICED, SAME_TYPE, ANY, PASSES };
    bool paired[ORDER_SEATS_MAX] = { false }, was_unpriced[ORDER_SEATS_MAX];
    for (uint32_t k = 0; k < old->count; k++) {
        was_unpriced[k] = party_lacks_prices(L, old->tickets[k].event);
    }
    for (uint32_t i = 0; i < new->count; i++) {
        out->old[i] = NO_TICKET;
        out->stays[i] = out->is_equal[i] = false;
    }
    /* A correction changes the tickets on their seats, and a hold has no terms to keep. */
    bool seeks_equals = !m->is_correction && object_order(L, m->order)->status == ORDER_BOOKED;
    for (int pass = STAYS; pass < PASSES; pass++) {
        if (pass == EQUAL && !seeks_equals) {
            continue;
        }
        bool same_place = pass == STAYS || pass == SAME_PLACE;
        bool only_unpriced = pass == UNPRICED_SAME_TYPE || pass == UNPRICED;
        bool same_type = pass == STAYS || pass == UNPRICED_SAME_TYPE || pass == SAME_TYPE;
        for (uint32_t i = 0; i < new->count; i++) {
            if (only_unpriced && !party_lacks_prices(L, new->tickets[i].event)) {
                continue;
            }
            for (uint32_t k = 0; k < old->count && out->old[i] == NO_TICKET; k++) {
                uint32_t to = new->tickets[i].place, from = old->tickets[k].place;
                const struct place *a = &m->after->place[to], *b = &m->before->place[from];
                if (paired[k] || (m->origins != NULL && m->origins[i] != k) ||
                    (only_unpriced && !was_unpriced[k]) ||
                    (same_place && (a->event != b->event || a->number != b->number)) ||
                    (pass == EQUAL && !are_equal(L, m, from, to)) ||
                    (same_type && !span_eq(m->after->type[to], m->before->type[from]))) {
                    continue;
                }
                paired[k] = true;
                out->old[i] = k;
                out->stays[i] = pass == STAYS;
                out->is_equal[i] = are_equal(L, m, from, to);
            }
        }
    }
}

/* Loads the order's terms into `old`, and lists the new tickets without any charges in `new`.
 * [-0, +2] */
static void begin_move(lua_State *L, const struct move *m, struct terms *old, struct terms *new,
                       struct pairing *pairs)
{
    terms_push_order(L, old, object_order(L, m->order));
    terms_push(L, new, m->after);
    new->charges.count = 0;
    pair_tickets(L, m, old, new, pairs);
}

/* Lists today's charges for a ticket at `event`. A fixed charge per order that the order already
 * has is the stored one, so that it is charged once and at its old price. If it is for all events
 * today, that is also the one in `assigned`, which the other tickets have at any event. */
static void list_new_charges(lua_State *L, uint32_t event, const struct charges *stored,
                             const struct charges *assigned, const struct quote *old_quote,
                             const struct charges *today, struct ticket_charges *out)
{
    out->count = 0;
    out->agreed_for = 0;
    for (const struct charge *c = today->list; c < today->list + today->count; c++) {
        if (!charge_applies_at(c, event)) {
            continue;
        }
        ticket_charges_add(L, out, c, 0);
        const struct charge *own = charges_find_like(stored->list, stored->count, c, event);
        if (own == NULL && c->event == 0) {
            own = charges_find_like(assigned->list, assigned->count, c, 0);
        }
        if (own != NULL && charge_is_per_order(own) && charge_is_per_order(c)) {
            const struct charges *old = &old_quote->charges;
            const struct charge *before = charges_find_like(old->list, old->count, c, event);
            out->list[out->count - 1] = *own;
            charge_add_difference(&out->list[out->count - 1], before != NULL ? before : c, c);
        }
    }
}

/* Returns the price of a ticket that stays or gets an equal place: its own, changed by what the
 * move does to today's price, for example by ending a group discount. */
static int64_t price_of_staying(lua_State *L, const struct terms *stored, uint32_t ticket,
                                const struct quote *old_quote, const struct place *today)
{
    const struct ticket_terms *old = &stored->tickets[ticket];
    if (old_quote->places == NULL || ruleset_of(L, vm_event(L, old->event))->price == LUA_NOREF) {
        return old->price;
    }
    return party_follow_price(old->price, quote_ticket_price(old_quote, old->place, ticket),
                              today->price / today->count);
}

/* Adds the named lines that the old `ticket` takes along. `moved` is the new ticket, or NULL if it
 * keeps its place. */
static void add_named_lines(lua_State *L, const struct terms *old, uint32_t ticket,
                            const struct ticket_terms *moved, struct ticket_charges *out)
{
    for (uint32_t k = 0; ticket != NO_TICKET && k < old->tickets[ticket].count; k++) {
        const struct ticket_terms *was = &old->tickets[ticket];
        const struct share *share = &was->shares[k];
        const struct charge *c = &old->charges.list[share->charge];
        bool has_changed =
            moved != NULL && (moved->event != was->event || moved->price != was->price);
        if (c->named && !(c->lapses && has_changed)) {
            ticket_charges_add(L, out, &old->charges.list[share->charge], share->amount);
            out->corrections[out->count - 1] = share->correction;
            out->unused[out->count - 1] = share->unused;
            out->agreed_for = was->agreed_for;
        }
    }
}

static __attribute__((noinline)) bool has_named_lines(lua_State *L, const struct move *m)
{
    struct charges stored;
    bool found = false;
    charges_of_order(vm_store(L), object_order(L, m->order), &stored);
    for (uint32_t i = 0; i < stored.count; i++) {
        found = found || stored.list[i].named;
    }
    return found;
}

static void keep_hold_fees(lua_State *L, const struct move *m, struct terms *old, struct terms *t,
                           const struct pairing *pairs)
{
    if (object_order(L, m->order)->status == ORDER_HELD) {
        bool leaves[ORDER_SEATS_MAX];
        memset(leaves, true, sizeof leaves);
        for (uint32_t i = 0; i < t->count; i++) {
            if (pairs->old[i] != NO_TICKET) {
                leaves[pairs->old[i]] = false;
            }
        }
        hold_fees_move(L, old, leaves, t);
    }
}

bool move_unpriced(lua_State *L, const struct move *m, struct terms *t)
{
    struct terms old;
    struct pairing pairs;
    struct ticket_charges own;
    if (store_order_field(vm_store(L), object_order(L, m->order), ORDER_CHARGES).len == 0) {
        return false;
    }
    begin_move(L, m, &old, t, &pairs);
    for (uint32_t i = 0; i < t->count; i++) {
        t->tickets[i].price = 0;
        if (pairs.old[i] != NO_TICKET) {
            t->tickets[i].price = old.tickets[pairs.old[i]].price;
            terms_get_charges(&old, pairs.old[i], &own);
            terms_assign(L, t, i, &own);
        }
    }
    keep_hold_fees(L, m, &old, t, &pairs);
    terms_follow_tickets(t);
    terms_price_places(t, m->after);
    return true;
}

bool move_hold(lua_State *L, const struct move *m, struct terms *t)
{
    struct terms old;
    struct pairing pairs;
    struct charges today;
    struct ticket_charges own;
    if (!has_named_lines(L, m)) {
        return false;
    }
    charges_copy(&today, &t->charges);
    begin_move(L, m, &old, t, &pairs);
    charges_copy(&t->charges, &today);
    terms_apply_by_event(t);
    for (uint32_t i = 0; i < t->count; i++) {
        terms_get_charges(t, i, &own);
        add_named_lines(L, &old, pairs.old[i], pairs.stays[i] ? NULL : &t->tickets[i], &own);
        if (pairs.stays[i]) { /* Today's price of the same ticket is no upgrade. */
            own.agreed_for += t->tickets[i].price - old.tickets[pairs.old[i]].price;
            own.agreed_for = own.agreed_for > 0 ? own.agreed_for : 0;
        }
        terms_assign(L, t, i, &own);
    }
    keep_hold_fees(L, m, &old, t, &pairs);
    terms_compute(t, NULL); /* Only now is it known which tickets are free. */
    return true;
}

static void drop_lapsing_lines(struct ticket_charges *own)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < own->count; k++) {
        if (!own->list[k].lapses) {
            ticket_charges_copy_entry(own, count++, k);
        }
    }
    own->count = count;
}

/* Returns whether `c` is the discount of a code that a ticket cannot get at `place`. A code that
 * has ended still counts for a ticket that `was_entitled`. */
static bool is_code_withheld(lua_State *L, const struct move *m, const struct charge *c,
                             const struct place *place, bool was_entitled)
{
    if (!span_is(charge_source(c), "code") || !hooks_push_built_in(L, "withholds_discount")) {
        return false;
    }
    object_push_order(L, order_id(object_order(L, m->order)));
    vm_push_span(L, charge_text(c));
    object_push_place(L, place, SPAN_EMPTY, SPAN_EMPTY);
    lua_pushboolean(L, was_entitled);
    lua_call(L, 5, 1);
    bool is_withheld = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return is_withheld;
}

/* Removes such discounts from `own`, the charges that the old `ticket` would get at `place`. One
 * that `keeps_terms` is not judged again for those that it has. */
static void drop_withheld_codes(lua_State *L, const struct move *m, const struct terms *old,
                                uint32_t ticket, const struct place *place, bool keeps_terms,
                                struct ticket_charges *own)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < own->count; k++) {
        bool had = false;
        for (uint32_t i = 0; ticket != NO_TICKET && i < old->tickets[ticket].count; i++) {
            const struct charge *c = &old->charges.list[old->tickets[ticket].shares[i].charge];
            had = had || span_eq(charge_text(c), charge_text(&own->list[k]));
        }
        if ((had && keeps_terms) ||
            !is_code_withheld(L, m, &own->list[k], place, had || keeps_terms)) {
            ticket_charges_copy_entry(own, count++, k);
        }
    }
    own->count = count;
}

/* Replaces each of today's fees in `own` by the placeholder that tx:remove_line has left of it with
 * the old `ticket`. list_new_charges() has done that for the fixed fees per order. */
static void keep_waived_fees(const struct terms *old, uint32_t ticket, struct ticket_charges *own)
{
    for (uint32_t i = 0; ticket != NO_TICKET && i < old->tickets[ticket].count; i++) {
        const struct charge *had = &old->charges.list[old->tickets[ticket].shares[i].charge];
        bool is_waived = had->split_off && had->price == 0 && had->rate == 0;
        for (struct charge *c = own->list; is_waived && c < own->list + own->count; c++) {
            bool is_fee = (c->price > 0 || c->rate > 0) && !charge_is_tax(c);
            if (is_fee && !charge_is_per_order(c) && c->per_ticket == had->per_ticket &&
                span_eq(charge_text(c), charge_text(had))) {
                c->price = c->rate = 0;
                c->split_off = true;
            }
        }
    }
}

static int64_t corrected_price(lua_State *L, const struct move *m, uint32_t ticket, int64_t today)
{
    if (m->prices == 0) {
        return today;
    }
    bool is_given = lua_rawgeti(L, m->prices, (lua_Integer)ticket + 1) != LUA_TNIL;
    int64_t price = is_given ? vm_check_integer(L, -1, "a price") : today;
    if (price < 0 || price > PRICE_MAX) {
        vm_rejectf(L, ERR_BADARG, "the price must be between 0 and %lld", PRICE_MAX);
    }
    lua_pop(L, 1);
    return price;
}

/* Returns whether the move only adds tickets, gives them equal places, or corrects them within
 * their events. */
static bool keeps_all_tickets(const struct move *m, const struct terms *old, const struct terms *t,
                              const struct pairing *pairs)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        kept += pairs->is_equal[i] || (m->is_correction && pairs->old[i] != NO_TICKET &&
                                       old->tickets[pairs->old[i]].event == t->tickets[i].event);
    }
    return kept == old->count;
}

/* Lists the new tickets in the order in which they win ties. A correction puts its ticket last in
 * the order, so it goes by the seats instead. */
static void list_for_ties(const struct move *m, const struct terms *t, uint32_t *sequence)
{
    const struct place *places = m->after->place;
    for (uint32_t i = 0; i < t->count; i++) {
        uint32_t number = places[t->tickets[i].place].number, k = i;
        for (;
             m->is_correction && k > 0 && places[t->tickets[sequence[k - 1]].place].number > number;
             k--) {
            sequence[k] = sequence[k - 1];
        }
        sequence[k] = i;
    }
}

static void extract_rounding(struct terms *old, const struct pairing *pairs,
                             const uint32_t *sequence, uint32_t count)
{
    uint32_t old_sequence[ORDER_SEATS_MAX], found = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (pairs->old[sequence[i]] != NO_TICKET) {
            old_sequence[found++] = pairs->old[sequence[i]];
        }
    }
    terms_extract_rounding(old, old_sequence);
}

void move_find_origins(lua_State *L, const struct move *m, uint32_t origins[ORDER_SEATS_MAX])
{
    struct terms old, new;
    struct pairing pairs;
    begin_move(L, m, &old, &new, &pairs);
    memcpy(origins, pairs.old, new.count * sizeof *origins);
    lua_pop(L, 2);
}

bool move_is_between_equals(lua_State *L, const struct move *m)
{
    struct terms old, new;
    struct pairing pairs;
    uint32_t equal = 0;
    begin_move(L, m, &old, &new, &pairs);
    for (uint32_t i = 0; i < new.count; i++) {
        equal += pairs.is_equal[i];
    }
    lua_pop(L, 2);
    return equal == old.count && equal == new.count;
}

void move_price(lua_State *L, const struct move *m, struct terms *t)
{
    uint32_t sequence[ORDER_SEATS_MAX];
    struct terms old;
    struct pairing pairs;
    struct quote old_quote;
    struct charges today;
    struct ticket_charges own;
    if (!split_party_price(L, m->ask, m->after, &today)) {
        charges_copy(&today, &t->charges);
    }
    tax_check_declare(m->taxes, &today);
    begin_move(L, m, &old, t, &pairs);
    if (party_quote_with_own_codes(L, m->order, m->before, /*as_move=*/true, &old_quote) !=
            LUA_OK ||
        old_quote.places == NULL) {
        old_quote.places = NULL;
        charges_copy(&old_quote.charges, &today); /* The tickets that stay do not change. */
    }
    bool keeps_rounding = keeps_all_tickets(m, &old, t, &pairs);
    if (keeps_rounding) {
        list_for_ties(m, t, sequence);
        extract_rounding(&old, &pairs, sequence, t->count);
    }
    for (uint32_t i = 0; i < t->count; i++) {
        struct ticket_terms *ticket = &t->tickets[i];
        if (pairs.old[i] != NO_TICKET && party_lacks_prices(L, ticket->event)) {
            pairs.stays[i] = true;
            ticket->price = old.tickets[pairs.old[i]].price;
            terms_get_charges(&old, pairs.old[i], &own);
            terms_assign(L, t, i, &own);
        } else if (pairs.stays[i] || (pairs.is_equal[i] && !m->is_correction)) {
            ticket->price = price_of_staying(L, &old, pairs.old[i], &old_quote,
                                             &m->after->place[ticket->place]);
            terms_get_charges(&old, pairs.old[i], &own);
            if (!pairs.stays[i] && ticket->price != old.tickets[pairs.old[i]].price) {
                drop_lapsing_lines(&own);
            }
            pairs.stays[i] = true;
            party_change_charges(L, &own, ticket->event, ticket->event, &old_quote, &today, false);
            drop_withheld_codes(L, m, &old, pairs.old[i], &m->after->place[ticket->place],
                                /*keeps_terms=*/true, &own);
            terms_assign(L, t, i, &own);
        } else if (m->is_correction && pairs.old[i] != NO_TICKET &&
                   old.tickets[pairs.old[i]].event == ticket->event) {
            pairs.stays[i] = true;
            if (pairs.is_equal[i]) {
                ticket->price = price_of_staying(L, &old, pairs.old[i], &old_quote,
                                                 &m->after->place[ticket->place]);
            }
            ticket->price = corrected_price(L, m, i, ticket->price);
            terms_get_charges(&old, pairs.old[i], &own);
            drop_lapsing_lines(&own);
            party_change_charges(L, &own, ticket->event, ticket->event, &old_quote, &today, false);
            terms_assign(L, t, i, &own);
        }
    }
    for (uint32_t i = 0; i < t->count; i++) {
        if (pairs.stays[i]) {
            continue;
        }
        list_new_charges(L, t->tickets[i].event, &old.charges, &t->charges, &old_quote, &today,
                         &own);
        drop_withheld_codes(L, m, &old, pairs.old[i], &m->after->place[t->tickets[i].place],
                            /*keeps_terms=*/false, &own);
        keep_waived_fees(&old, pairs.old[i], &own);
        add_named_lines(L, &old, pairs.old[i], &t->tickets[i], &own);
        terms_assign(L, t, i, &own);
    }
    terms_follow_tickets(t);
    if (keeps_rounding) {
        terms_compute_with_rounding(t, sequence);
    } else {
        terms_compute(t, NULL);
    }
    terms_divide_places(L, t, m->after);
}

/* Returns what the tickets are too cheap for of all discounts per order that have the text of `c`,
 * as an amount that is not positive. `*first` gets the first of them, if there is one. */
static __attribute__((noinline)) int64_t unused_discount(struct terms *t, const struct charge *c,
                                                         struct charge **first)
{
    int64_t amounts[ORDER_CHARGES_MAX], unused = 0;
    (void)terms_total(t, amounts);
    for (uint32_t i = t->charges.count; i-- > 0;) {
        struct charge *own = &t->charges.list[i];
        if (charge_is_per_order(own) && own->price < 0 &&
            span_eq(charge_text(own), charge_text(c))) {
            unused += own->price - amounts[i];
            *first = own;
        }
    }
    return unused;
}

/* Saved terms bring only their own part of what a discount has left, and the order keeps all. */
static void keep_unused_discounts(struct terms *old, struct terms *t)
{
    for (const struct charge *c = old->charges.list; c < old->charges.list + old->charges.count;
         c++) {
        struct charge *had = NULL, *has = NULL;
        int64_t lost = unused_discount(old, c, &had) - unused_discount(t, c, &has);
        if (has != NULL && lost < 0) {
            has->price += lost;
        }
    }
}

void move_with_terms(lua_State *L, const struct move *m, int saved, struct terms *t)
{
    struct terms old;
    struct pairing pairs;
    struct ticket_charges own;
    begin_move(L, m, &old, t, &pairs);
    for (uint32_t i = 0; i < t->count; i++) {
        if (pairs.stays[i]) {
            t->tickets[i].price = old.tickets[pairs.old[i]].price;
            terms_get_charges(&old, pairs.old[i], &own);
            terms_assign(L, t, i, &own);
        }
    }
    (void)terms_restore(L, saved, t, pairs.stays);
    keep_unused_discounts(&old, t);
    terms_divide_places(L, t, m->after);
}
