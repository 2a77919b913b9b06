/* Reprices an order after its seats change. The log records the new ticket prices as a move to the
 * same seats (EFFECT_RESEAT), because every version of Usher can read that kind of record. */
#include "policy/tx/orders/order_changes.h"

#include <string.h>

#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"

static int64_t sum_prices(const struct place *places, uint32_t count)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < count; i++) {
        sum += places[i].price;
    }
    return sum;
}

void price_set(lua_State *L, struct span id, int64_t price)
{
    struct effect f = { .kind = EFFECT_AMEND, .id = id, .set = SET_PRICE, .price = price };
    if (store_order(vm_store(L), id)->price != price) {
        do_effect(L, &f);
    }
}

int64_t price_excluding_places(const struct order *o)
{
    return o->price - sum_prices(o->places, o->places_count);
}

int64_t price_adjustment(lua_State *L, const struct order *o)
{
    struct charges charges;
    int64_t amounts[ORDER_CHARGES_MAX];
    charges_of_order(vm_store(L), o, &charges);
    return price_excluding_places(o) -
           charges_amounts(&charges, o->places, o->places_count, amounts);
}

/* Returns the event's ruleset, or NULL if the event is gone or the active policy does not define
 * its ruleset. Older versions of Usher could deploy a policy that lacks an event's ruleset, and it
 * must still be possible to release that event's seats. */
static const struct ruleset *known_ruleset(lua_State *L, uint32_t event)
{
    const struct event *ev = store_event_number(vm_store(L), event);
    return ev != NULL && ruleset_exists(&vm_of(L)->active, ev->ruleset) ? ruleset_of(L, ev) : NULL;
}

/* Returns true if the policy can price the seats and standing tickets in `party`. The policy must
 * define the ruleset of each ticket's event. At least one of those rulesets must have a price
 * function or a charges function. */
static bool is_priced(lua_State *L, const struct places *party)
{
    bool any = false;
    for (uint32_t i = 0; i < party->count; i++) {
        if (i == 0 || party->place[i].event != party->place[i - 1].event) {
            const struct ruleset *set = known_ruleset(L, party->place[i].event);
            if (set == NULL) {
                return false;
            }
            any = any || set->price != LUA_NOREF || set->charges_function != LUA_NOREF;
        }
    }
    return any;
}

void party_quote(lua_State *L, int order, const struct places *party, struct quote *quote)
{
    struct places *out = places_new(L, party->count);
    int top = lua_gettop(L);
    memcpy(out->type, party->type, party->count * sizeof(*out->type));
    memcpy(out->place, party->place, party->count * sizeof(*out->place));
    out->typed = party->typed;
    out->data = party->data;
    for (uint32_t i = 0; i < out->count; i++) {
        out->place[i].price = 0;
    }
    quote->places = NULL;
    quote->charges.count = 0;
    if (!is_priced(L, party)) {
        lua_pushnil(L);
        return;
    }
    const struct order *o = object_order(L, order);
    struct ask ask = { .verb = VERB_TAKE, /* Price the tickets as if they were a new sale. */
                       .customer = order_customer(o),
                       .metadata = order_metadata(o),
                       .order = order,
                       .seats = out,
                       .gains = out };
    rules_push_ask(L, &ask);
    rules_try_price(L, -1, out);
    if (lua_isnil(L, -1)) {
        charges_try(L, &ask, &quote->charges);
    }
    /* The result (a rejection or nil) is on top of the stack. Keep the result, and remove the
     * temporary values below it. */
    lua_replace(L, top + 1);
    lua_settop(L, top + 1);
    quote->places = lua_isnil(L, -1) ? out : NULL;
}

/* Returns the quoted price of one ticket of this `type` for the seat or standing area `p`. Returns
 * -1 if the quote has no such ticket. */
static int64_t unit_price(const struct places *quote, const struct place *p, struct span type)
{
    for (uint32_t i = 0; i < quote->count; i++) {
        const struct place *q = &quote->place[i];
        if (q->event == p->event && q->number == p->number && span_eq(quote->type[i], type)) {
            return q->price / q->count;
        }
    }
    return -1;
}

static int reject_negative_price(lua_State *L, struct span id, int64_t price)
{
    return vm_rejectf(
        L, ERR_CONFLICT,
        "order %.*s would cost %lld, because its price was lower than that of its seats",
        (int)id.len, id.data, (long long)price);
}

/* Copies the order's tickets to a new list `*out`, and pushes the userdata that owns it. Adjusts
 * each price in the copy by the difference from `old_quote` to `new_quote`. No price goes below 0.
 * No price changes if either quote is NULL. Returns whether any difference was found. [-0, +1] */
static bool reprice_places(lua_State *L, const struct order *o, const struct places *old_quote,
                           const struct places *new_quote, struct places **out)
{
    struct places *all = *out = places_new(L, o->places_count);
    bool differs = false;
    for (uint32_t i = 0; i < o->places_count; i++) {
        struct place *p = &all->place[i];
        *p = o->places[i];
        struct span type = p->type != 0 ? store_name(vm_store(L), p->type) : span_make(NULL, 0);
        int64_t before = old_quote != NULL ? unit_price(old_quote, p, type) : -1;
        int64_t now = new_quote != NULL ? unit_price(new_quote, p, type) : -1;
        /* Skip this entry if either list of quoted prices lacks it, which is indicated by -1. */
        if (before >= 0 && now >= 0 && before != now) {
            p->price += (now - before) * p->count;
            p->price = p->price < 0 ? 0 : p->price;
            differs = true;
        }
    }
    return differs;
}

/* Compares the charges (fees, taxes and discounts) of `old_quote` and `new_quote`, and applies the
 * difference to the order's stored charges. Returns the sum of the updated charges for the tickets
 * in `all`. */
static int64_t reprice_charges(lua_State *L, const struct order *o, const struct places *all,
                               const struct quote *old_quote, const struct quote *new_quote)
{
    struct charges stored;
    int64_t amounts[ORDER_CHARGES_MAX];
    charges_of_order(vm_store(L), o, &stored);
    /* `places` is NULL in a quote that could not be computed. The stored charges then stay as they
     * are. */
    if (old_quote->places != NULL && new_quote->places != NULL &&
        charges_apply_difference(&stored, &old_quote->charges, &new_quote->charges)) {
        charges_save(L, order_id(o), &stored);
    }
    return charges_amounts(&stored, all->place, all->count, amounts);
}

void party_reprice(lua_State *L, struct span id, const struct quote *old_quote,
                   const struct quote *new_quote, int64_t adjustment, bool strict)
{
    int top = lua_gettop(L);
    struct places *all; /* Receives all tickets of the order, with their new prices. */
    bool place_prices_changed =
        reprice_places(L, store_order(vm_store(L), id), old_quote->places, new_quote->places, &all);
    int64_t price = sum_prices(all->place, all->count) + adjustment +
                    reprice_charges(L, store_order(vm_store(L), id), all, old_quote, new_quote);
    int64_t old_price = store_order(vm_store(L), id)->price, price_min = lowest_price(old_price);
    if (strict && price < price_min) {
        reject_negative_price(L, id, price);
    }
    price = price < price_min ? price_min : price;
    if (place_prices_changed) {
        parts_rewrite(L, id, all, price); /* Store the tickets' prices as well as the total. */
    } else {
        price_set(L, id, price);
    }
    lua_settop(L, top);
}

struct reprice_args {
    const struct places *before;
    int64_t adjustment;
    bool quote; /* Whether to call the policy's price functions. */
};

/* Reprices an order after some of its tickets were removed. Called through lua_pcall() with two
 * arguments: the order, and a pointer to a struct reprice_args. */
static int reprice_remaining_entry(lua_State *L)
{
    const struct reprice_args *args = lua_touserdata(L, 2);
    const struct places *after = places_of_order(L, object_order(L, 1));
    /* If args->quote is false, the price functions are not called. The tickets then keep their
     * prices, and only the total is recomputed. */
    struct quote old_quote = { .places = NULL }, new_quote = { .places = NULL };
    if (args->quote) {
        party_quote(L, 1, args->before, &old_quote);
        party_quote(L, 1, after, &new_quote);
    }
    party_reprice(L, order_id(object_order(L, 1)), &old_quote, &new_quote, args->adjustment,
                  /*strict=*/false);
    return 0;
}

void party_reprice_remaining(lua_State *L, struct span id, struct places *before,
                             int64_t adjustment)
{
    int top = lua_gettop(L);
    const struct order *o = store_order(vm_store(L), id);
    struct charges charges;
    if (o == NULL || !order_live(o)) {
        return;
    }
    charges_of_order(vm_store(L), o, &charges);
    struct reprice_args args = { .before = before,
                                 .adjustment = adjustment,
                                 .quote = is_priced(L, before) };
    /* Recalculate the order's price if the order has charges or the policy has price functions
     * (`args.quote`). The loop runs at most twice. */
    for (bool done = charges.count == 0 && !args.quote; !done;) {
        lua_settop(L, top);
        lua_pushcfunction(L, reprice_remaining_entry);
        object_push_order(L, id);
        lua_pushlightuserdata(L, &args);
        /* If the call fails while using the price functions (`args.quote`), and the order has
         * charges, repeat the call without the price functions. The second call still removes the
         * charges for the released seats. */
        done = lua_pcall(L, 2, 0, 0) == LUA_OK || !args.quote || charges.count == 0;
        args.quote = false;
    }
    lua_settop(L, top);
}

/* Prevents a fixed per-order charge, such as a booking fee, from being paid twice after an order is
 * split. If the original order `id` still pays the charge, the new order `part` does not pay it.
 *
 * Below feature level 3, the charge is removed from `part`. From level 3 on, `part` keeps the
 * charge with a price of 0, so that a later change of seats does not add the charge again. */
static void drop_shared_charges(lua_State *L, struct span id, struct span part)
{
    const struct order *o = store_order(vm_store(L), id);
    struct charges all, for_part = { .count = 0 };
    bool changed = false;
    charges_of_order(vm_store(L), o, &all);
    for (uint32_t i = 0; i < all.count; i++) {
        struct charge c = all.list[i];
        /* A fixed per-order charge must be paid only once. If the original order still pays the
         * charge, the order that was split off must not pay it. */
        if (c.rate == 0 && !c.per_ticket && charge_tickets(&c, o->places, o->places_count) > 0) {
            c.split_off = true;
            c.price = 0;
            changed = true;
        }
        /* Below feature level 3 (LEVEL_ORDERS_AND_PLUGINS), omit the charges marked `split_off`. */
        if (!c.split_off || store_feature_level(vm_store(L)) >= LEVEL_ORDERS_AND_PLUGINS) {
            for_part.list[for_part.count++] = c;
        }
    }
    if (changed) {
        charges_save(L, part, &for_part);
    }
}

void party_divide_price(lua_State *L, struct span id, struct span part, int64_t total,
                        int64_t adjustment)
{
    drop_shared_charges(L, id, part);
    const struct order *o = store_order(vm_store(L), id);
    /* Replace the original order's current manual adjustment with `adjustment`. Clamp the resulting
     * price to the range 0 to `total`. The new order gets the rest of `total`. */
    int64_t price = o->price - price_adjustment(L, o) + adjustment;
    price = price < 0 ? 0 : price;
    price = price < total ? price : total;
    price_set(L, id, price);
    price_set(L, part, total - price);
}

/* Removes up to `count` tickets from `from`, and adds the price of those tickets to to->price.
 * Returns the number of tickets removed. */
static uint32_t take_share(struct place *from, struct place *to, uint32_t count)
{
    count = count < from->count ? count : from->count;
    if (count > 0) {
        int64_t price = place_share(from, count);
        to->price += price;
        from->price -= price;
        from->count -= count;
    }
    return count;
}

void party_spread_price(lua_State *L, struct places *places, int64_t total)
{
    if (total < 0 || total > PRICE_MAX) {
        vm_rejectf(L, ERR_BADARG, "the price must be between 0 and %lld", PRICE_MAX);
    }
    /* Pool all tickets and the whole price in `all`. Each seat or standing area then takes its
     * share from the pool. */
    struct place all = { .price = total };
    for (uint32_t i = 0; i < places->count; i++) {
        all.count += places->place[i].count;
    }
    for (uint32_t i = 0; i < places->count; i++) {
        places->place[i].price = 0;
        (void)take_share(&all, &places->place[i], places->place[i].count);
    }
}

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
                    unmatched[i] -= take_share(from, to, unmatched[i]);
                }
            }
        }
    }
    lua_pop(L, 2);
}
