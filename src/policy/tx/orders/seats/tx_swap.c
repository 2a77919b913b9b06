/* Implements tx:swap(o1, seats1, o2, seats2), which exchanges seats between two orders atomically.
 *
 * The swap is applied first, and the rules then evaluate both orders in the new state. If the rules
 * ran before the swap, they would see the other order's seats as taken, or the order's own seats as
 * becoming free. If a rule rejects the swap, tx:swap undoes the swap and then raises an error.
 *
 * Each order must keep its own ticket types. However, the store moves a seat's ticket type and
 * price together with the seat, and existing logs depend on that. After the swap, tx:swap therefore
 * restores the ticket types and reprices both orders.
 *
 * Standing tickets have no identity but their position. If a swap has any, the tickets that move
 * first become the last entries of their orders, and the store exchanges the places of those. */
#include <lauxlib.h>
#include <string.h>

#include "policy/rules/kept_rules.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/money/return_fees.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/orders/prices/split_party.h"
#include "policy/tx/orders/seats/ticket_choice.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

struct side {
    int order;             /* Stack index of the order. */
    char id[ID_BYTES_MAX]; /* A copy of the ID, because effects can move orders in memory. */
    size_t id_len;
    /* The seats that this order gives up in the swap, with their prices and ticket types. */
    struct places *seats;
    bool at_end; /* `seats` are the order's last entries, each with one ticket. */
    /* The seats that the order receives in the swap. Each new seat gets the ticket type of a seat
     * that the order gives up. */
    struct places *gains;
    /* What the seats that the order had before the swap would cost at current prices. */
    struct quote old_quote;
    int64_t price;       /* The order's price before the swap. */
    int64_t extra_price; /* The order's price minus the prices of its tickets. */
    int64_t adjustment;  /* The part of `extra_price` that was set manually with tx:amend. */
    struct tax_check *taxes;
    const struct split_party *party; /* NULL if there is none, or the first side has the same. */
    int repriced;                    /* The stack index of the list from split_party_reprice(). */
    int fees;                        /* The result of return_fees_begin_move(), or 0. */
};

static struct span side_id(const struct side *s) { return span_make(s->id, s->id_len); }

static struct span type_name(lua_State *L, const struct place *p)
{
    return p->type != 0 ? store_name(vm_store(L), p->type) : span_make(NULL, 0);
}

/* Returns the entry of `own` that gives up a ticket for the seat or area `want`. Of equal standing
 * tickets the last leaves, and without a `type` a standard one if there is any. Raises NOTFOUND if
 * no such ticket is left. */
static struct place *own_place(lua_State *L, struct places *own, const struct place *want,
                               struct span type)
{
    struct place *of_other_type = NULL;
    for (uint32_t i = own->count; i-- > 0;) {
        struct place *p = &own->place[i];
        if (p->event != want->event || p->number != want->number || p->count == 0) {
            continue;
        }
        if (!(p->number & PLACE_AREA) || span_eq(type_name(L, p), type)) {
            return p;
        }
        of_other_type = p;
    }
    if (of_other_type != NULL && type.len == 0) {
        return of_other_type;
    }
    const struct event *ev = vm_event(L, want->event);
    struct span label = place_label(ev, want->number);
    vm_reject_because(L, ERR_NOTFOUND, REASON_SEAT_NOT_IN_ORDER, "%.*s is not a seat of this order",
                      (int)label.len, label.data);
    return NULL;
}

/* Fills `side` (one of the two orders in a swap) from the order and the seats at the given stack
 * indexes. Returns the tickets that the order keeps, where some entries may be empty. [-0, +4] */
static struct places *read_side(lua_State *L, int order, int seats, struct side *side)
{
    const struct order *o = object_order(L, order);
    const struct event *ev =
        o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL;
    side->order = order;
    side->id_len = order_id(o).len;
    memcpy(side->id, order_id(o).data, side->id_len);
    const struct places *wanted = places_read(L, seats, ev);
    o = object_order(L, order); /* Look it up again, in case places_read() invalidated `o`. */
    struct places *kept = places_new(L, o->places_count);
    uint32_t tickets = 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        kept->place[i] = o->places[i];
        tickets += o->places[i].count;
    }
    side->seats = places_new(L, tickets);
    side->seats->count = 0;
    side->seats->typed = wanted->typed;
    side->at_end = false;
    for (uint32_t i = 0; i < wanted->count; i++) {
        side->at_end |= (wanted->place[i].number & PLACE_AREA) != 0;
        for (uint32_t n = 0; n < wanted->place[i].count; n++) {
            /* Use the order's own record, which has the price and the ticket type. */
            struct place *own = own_place(L, kept, &wanted->place[i], wanted->type[i]);
            struct place ticket = { own->event, own->number, 1, own->type, 0 };
            (void)place_take_share(own, &ticket, 1);
            side->seats->type[side->seats->count] = type_name(L, own);
            side->seats->place[side->seats->count++] = ticket;
        }
    }
    side->price = o->price;
    side->extra_price = price_excluding_places(o);
    side->adjustment = price_adjustment(L, o);
    side->taxes = tax_check_begin(L, o);
    return kept;
}

/* Makes the tickets that `side` gives up the last entries of its order. [-0, +0] */
static void put_at_end(lua_State *L, struct side *side, const struct places *kept)
{
    struct places *all = places_new(L, kept->count + side->seats->count);
    all->count = 0;
    for (uint32_t i = 0; i < kept->count; i++) {
        if (kept->place[i].count > 0) {
            all->place[all->count++] = kept->place[i];
        }
    }
    for (uint32_t i = 0; i < side->seats->count; i++) {
        all->place[all->count++] = side->seats->place[i];
    }
    parts_rewrite(L, side_id(side), all, side->price);
    side->at_end = true;
    lua_pop(L, 1);
}

static void move_ticket(struct place *ticket, const struct place *seat)
{
    ticket->event = seat->event;
    ticket->number = seat->number;
}

static uint32_t find_seat(const struct places *list, const struct place *seat)
{
    uint32_t i = 0;
    while (i < list->count &&
           (list->place[i].event != seat->event || list->place[i].number != seat->number)) {
        i++;
    }
    return i;
}

/* Computes current prices for the tickets that the order has before the swap, and stores them in
 * side->old_quote. Where the policy gives no prices, those that were paid are used. [-0, +1] */
static void quote_old_places(lua_State *L, struct side *side)
{
    struct places *old_places = places_of_order(L, object_order(L, side->order));
    int top = lua_gettop(L);
    party_quote(L, side->order, old_places, &side->old_quote);
    /* Copy the tickets' prices to `old_places`, which stays on the Lua stack. party_quote() has put
     * the prices into a temporary list, which lua_settop() pops below. */
    for (uint32_t i = 0; side->old_quote.places != NULL && i < old_places->count; i++) {
        if (!party_lacks_prices(L, old_places->place[i].event)) {
            old_places->place[i] = side->old_quote.places->place[i];
        }
    }
    lua_settop(L, top);
    side->old_quote.places = old_places;
}

/* Returns whether the seats that `side` gives and gains have several rulesets or price lists. */
static bool changes_tariff(lua_State *L, const struct side *side)
{
    uint32_t count = side->seats->count;
    struct places *both = places_new(L, 2 * count);
    memcpy(both->place, side->seats->place, count * sizeof *both->place);
    memcpy(both->place + count, side->gains->place, count * sizeof *both->place);
    struct ask ask = { .verb = VERB_TAKE, .seats = both, .gains = both };
    bool changes = party_is_priced(L, both) && !charges_are_shared(L, &ask);
    lua_pop(L, 1);
    return changes;
}

/* `side` and `from` are the two orders of a seat swap. Sets side->gains to the seats that `side`
 * receives, and side->old_quote to the prices of its old tickets. Pushes two Lua values, which own
 * the memory of these lists. */
static void read_gains(lua_State *L, struct side *side, const struct side *from)
{
    const struct places *gives = side->seats;
    if (gives->count != from->seats->count) {
        vm_rejectf(L, ERR_BADARG, "both orders must swap the same number of seats");
    }
    side->gains = places_new(L, gives->count);
    side->gains->typed = true;
    quote_old_places(L, side);
    /* Each of this order's tickets keeps its type and price, and gets the other order's seat. */
    for (uint32_t i = 0; i < gives->count; i++) {
        const struct place *seat = &from->seats->place[i];
        side->gains->place[i] = gives->place[i];
        side->gains->type[i] = gives->type[i];
        move_ticket(&side->gains->place[i], seat);
    }
    side->old_quote.changes_tariff = changes_tariff(L, side);
}

static bool gives_place(const struct side *side, const struct place *p)
{
    for (uint32_t i = 0; i < side->seats->count; i++) {
        if (side->seats->place[i].event == p->event && side->seats->place[i].number == p->number) {
            return true;
        }
    }
    return false;
}

/* Rejects a swap that would move a seat from the hold `from` into a more recently created hold
 * `to`. The limit hold_max counts from the time at which an order was first held, so repeated swaps
 * could otherwise hold a seat forever. */
static void check_hold_age(lua_State *L, const struct side *to, const struct side *from)
{
    const struct order *receiver = object_order(L, to->order),
                       *giver = object_order(L, from->order);
    if (receiver->status == ORDER_HELD && giver->status == ORDER_HELD &&
        giver->first_held_ms < receiver->first_held_ms) {
        struct span seat =
            place_label(vm_event(L, from->seats->place[0].event), from->seats->place[0].number);
        struct error e;
        error_clear(&e);
        (void)error_set(&e, ERR_LIMIT,
                        "%.*s cannot be swapped into a hold that is newer than its current one",
                        (int)seat.len, seat.data);
        error_hint(&e, "confirm order %.*s first", (int)to->id_len, to->id);
        vm_reject_seat(L, &e, seat);
    }
}

/* If a discount or tx:amend has lowered an order's price below the sum of its seats' prices,
 * temporarily raises the price to that sum. This is needed because the store rejects a swap that
 * would make a price negative. */
static void remove_discount(lua_State *L, const struct side *side)
{
    /* `extra_price` is the order's price minus the prices of its seats. It is negative if there is
     * a discount, so subtracting it raises the price. */
    if (side->extra_price < 0) {
        struct effect f = { .kind = EFFECT_AMEND,
                            .id = side_id(side),
                            .set = SET_PRICE,
                            .price = object_order(L, side->order)->price - side->extra_price };
        do_effect(L, &f);
    }
}

/* Exchanges the seats of the two orders in the store. `unjudged` is true if this swap bypasses the
 * policy's rules. Leaves a temporary userdata on the Lua stack. [-0, +1] */
static void do_exchange(lua_State *L, const struct side *one, const struct side *two, bool unjudged)
{
    remove_discount(L, one);
    remove_discount(L, two);
    /* The effect lists the first order's tickets after the swap: those that it keeps, and then
     * those that it receives. The store derives the second order's tickets from them. */
    const struct order *o = object_order(L, one->order);
    struct places *after = places_new(L, o->places_count + two->seats->count);
    int64_t price = o->price;
    after->count = 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        if (gives_place(one, &o->places[i])) {
            price -= o->places[i].price;
        } else {
            after->place[after->count++] = o->places[i];
        }
    }
    for (uint32_t i = 0; i < two->seats->count; i++) {
        after->place[after->count++] = two->seats->place[i];
        price += two->seats->place[i].price;
    }
    struct effect f = { .kind = EFFECT_RESEAT,
                        .id = side_id(one),
                        .id2 = side_id(two),
                        .places = after->place,
                        .places_count = after->count,
                        .price = price,
                        .version = vm_of(L)->active.version,
                        .unjudged = unjudged };
    do_effect(L, &f);
}

/* Does the same for tickets that put_at_end() has prepared. They keep their types and prices. */
static void exchange_ends(lua_State *L, const struct side *one, const struct side *two,
                          bool unjudged)
{
    struct effect f = { .kind = EFFECT_RESEAT,
                        .id = side_id(one),
                        .id2 = side_id(two),
                        .swapped_count = one->seats->count,
                        .version = vm_of(L)->active.version,
                        .unjudged = unjudged };
    do_effect(L, &f);
}

/* Restores an order's own ticket types and prices after a swap. Each seat that the order received
 * gets the type and price of the seat that it replaces. [-0, +0] */
static void restore_tickets(lua_State *L, const struct side *side)
{
    int top = lua_gettop(L);
    const struct order *o = object_order(L, side->order);
    struct places *all = places_new(L, o->places_count);
    int64_t price = side->extra_price;
    bool differs = false;
    for (uint32_t i = 0; i < o->places_count; i++) {
        struct place *p = &all->place[i];
        *p = o->places[i];
        /* Look for the entry `p` among the seats that the order received. `k` equals the length of
         * that list if `p` is not in it. Standing areas take another path. */
        uint32_t k = p->number & PLACE_AREA ? side->gains->count : find_seat(side->gains, p);
        if (k < side->gains->count) {
            /* This entry already has the type and price of the replaced seat. */
            *p = side->gains->place[k];
            differs = differs || p->type != o->places[i].type || p->price != o->places[i].price;
        }
        price += p->price < 0 ? 0 : p->price; /* As in price_excluding_places(). */
    }
    if (differs || price != o->price) {
        parts_rewrite(L, side_id(side), all, price);
    }
    lua_settop(L, top);
}

/* Adjusts a swapped order's price by the price difference between its new and its old seats. If the
 * price function rejects the new seats, the rejection is raised as a Lua error. [-0, +0] */
static void reprice_swapped(lua_State *L, const struct side *side)
{
    int top = lua_gettop(L);
    struct places *after = places_of_order(L, object_order(L, side->order));
    struct quote now;
    /* Price the order's new seats. This pushes the policy's rejection, or nil if there is none. */
    party_quote_swapped(L, side->order, after, side->old_quote.places, &now);
    if (now.places == NULL && !lua_isnil(L, -1)) {
        lua_error(L);
    }
    /* In `old_quote`, replace each seat that the order gave up with the seat that the order
     * received. Keep the prices. party_reprice() needs the same seats in both quotes, because it
     * compares the prices seat by seat. */
    for (uint32_t i = 0; i < side->seats->count; i++) {
        uint32_t k = side->at_end ? side->old_quote.places->count - side->seats->count + i
                                  : find_seat(side->old_quote.places, &side->seats->place[i]);
        move_ticket(&side->old_quote.places->place[k], &side->gains->place[i]);
    }
    party_reprice(L, side_id(side), &side->old_quote, &now, side->adjustment, REPRICE_SWAP);
    tax_check_declare(side->taxes, &now.charges);
    tax_check_end(L, side->taxes, side_id(side));
    lua_settop(L, top);
}

/* Evaluates the rules for one of the two orders after a swap. If a rule rejects that order, pushes
 * the rejection and returns true. [-0, +1 or 0] */
static bool push_rejection(lua_State *L, const struct side *side)
{
    bool has_rules, has_prices;
    int top = lua_gettop(L);
    places_push_order(L, object_order(L, side->order));
    struct places *seats = places_read(L, -1, NULL);
    const struct order *o = object_order(L, side->order);
    struct ask ask = { .verb = VERB_RESEAT,
                       .customer = order_customer(o),
                       .metadata = order_metadata(o),
                       .order = side->order,
                       .seats = seats,
                       .gains = side->gains,
                       .leaves = side->seats,
                       .exchange = true };
    rules_applicable(L, seats, VERB_RESEAT, &has_rules, &has_prices);
    if (has_rules) {
        rules_push_ask(L, &ask);
        rules_try(L, -1, /* traced: */ true); /* Pushes the rejection, or nil. */
        if (!lua_isnil(L, -1)) {
            return true;
        }
    }
    lua_settop(L, top);
    return false;
}

/* Performs the steps of the swap that can fail. exchange() calls it with lua_pcall(). Arguments 1
 * to 4 are the first four arguments of tx:swap. Arguments 5 and 6 are pointers to the `struct side`
 * of each order. Argument 7 is true if the rules must be evaluated. */
static int exchange_entry(lua_State *L)
{
    struct side *one = lua_touserdata(L, 5), *two = lua_touserdata(L, 6);
    bool rules = lua_toboolean(L, 7);
    bool rules_skipped = !rules;
    if (one->at_end) {
        exchange_ends(L, one, two, rules_skipped);
    } else {
        do_exchange(L, one, two, rules_skipped);
        restore_tickets(L, one);
        restore_tickets(L, two);
    }
    if (rules && (push_rejection(L, one) || push_rejection(L, two))) {
        return lua_error(L);
    }
    reprice_swapped(L, one);
    reprice_swapped(L, two);
    return 0;
}

/* Swaps the seats of two orders. On an error, undoes all changes and raises the error again. The
 * policy's rules are evaluated if `rules` is true. */
static void exchange(lua_State *L, struct side *one, struct side *two, bool rules)
{
    size_t mark = store_tx_mark(vm_store(L));
    lua_pushcfunction(L, exchange_entry);
    /* Pass the first four arguments of tx:swap (tx, order, seats, order) to exchange_entry(). Each
     * argument must keep its position, because `one` and `two` store the orders' stack indexes. */
    for (int i = 1; i <= 4; i++) {
        lua_pushvalue(L, i);
    }
    lua_pushlightuserdata(L, one);
    lua_pushlightuserdata(L, two);
    lua_pushboolean(L, rules);
    if (lua_pcall(L, 7, 0, 0) != LUA_OK) {
        store_tx_undo_to(vm_store(L), mark);
        lua_error(L);
    }
}

/* Sets side->fees for a swap with `from`. Each order then has the tickets that it keeps, followed
 * by those that it receives. [-0, +n] */
static void begin_fees(lua_State *L, struct side *side, const struct side *from,
                       enum return_binding binding)
{
    uint32_t origins[ORDER_SEATS_MAX], given = side->seats->count, count = 0;
    const struct order *o = object_order(L, side->order);
    side->fees = 0;
    if (!return_fees_apply(L, o) || given != from->seats->count) {
        return;
    }
    uint32_t tickets = (uint32_t)places_tickets(o->places, o->places_count), position = 0;
    struct places *after = places_new(L, tickets);
    for (const struct place *p = o->places; p < o->places + o->places_count; p++) {
        for (uint32_t n = 0; n < p->count; n++, position++) {
            uint32_t k = side->at_end ? position - (tickets - given) : find_seat(side->seats, p);
            uint32_t to = k < given ? tickets - given + k : count++;
            after->place[to] = (struct place){ p->event, p->number, 1, p->type, 0 };
            after->type[to] = type_name(L, p);
            origins[to] = position;
            if (k < given) {
                move_ticket(&after->place[to], &from->seats->place[k]);
            }
        }
    }
    side->fees = return_fees_begin_move(L, side->order, after, origins, binding);
}

/* [-0, +1 or 0] */
static void reprice_party(lua_State *L, struct side *side, const struct side *other)
{
    if (side->party != NULL) {
        split_party_reprice(L, side->party, side_id(side), side_id(other), NULL, NULL);
    }
    side->repriced = lua_gettop(L);
}

static void settle(lua_State *L, const struct side *side)
{
    return_fees_charge_move(L, side->fees, side->order);
    int64_t moved = side->party != NULL ? split_party_settle(L, side_id(side), side->repriced,
                                                             /*only_surplus=*/false)
                                        : 0;
    money_settle(L, side_id(side), side->price - moved);
}

/* tx:swap(o1, seats1, o2, seats2[, {rules=, fee=}]) exchanges the seats and returns both orders.
 * `tx` is at stack index 1, the orders are at 2 and 4, their seats are at 3 and 5, and the options
 * are at 6. */
int tx_swap(lua_State *L)
{
    struct side one, two;
    bool rules = true, fee = true;
    object_check_tx(L);
    lua_settop(L, 6);
    if (!lua_isnil(L, 6)) {
        luaL_checktype(L, 6, LUA_TTABLE);
        rules = lua_getfield(L, 6, "rules") == LUA_TNIL || lua_toboolean(L, -1);
        fee = lua_getfield(L, 6, "fee") == LUA_TNIL || lua_toboolean(L, -1);
        lua_settop(L, 6);
    }
    tickets_put_last(L, 2, 3);
    tickets_put_last(L, 4, 5);
    const struct places *one_keeps = read_side(L, 2, 3, &one);
    const struct places *two_keeps = read_side(L, 4, 5, &two);
    if (one.at_end || two.at_end) {
        put_at_end(L, &one, one_keeps);
        put_at_end(L, &two, two_keeps);
    }
    if (rules) {
        /* A seat must not move into a newer hold, because that would extend its time limit. */
        check_hold_age(L, &one, &two);
        check_hold_age(L, &two, &one);
    } else {
        kept_rules_waive(L, side_id(&one));
        kept_rules_waive(L, side_id(&two));
    }
    enum return_binding binding = fee ? RETURN_CHARGED : RETURN_FREE;
    begin_fees(L, &one, &two, rules ? binding : RETURN_EXEMPT);
    begin_fees(L, &two, &one, rules ? binding : RETURN_EXEMPT);
    read_gains(L, &one, &two);
    read_gains(L, &two, &one);
    one.party = split_party_remember(L, object_order(L, one.order), SPAN_EMPTY);
    two.party = split_party_remember(L, object_order(L, two.order), side_id(&one));
    exchange(L, &one, &two, rules);
    reprice_party(L, &one, &two);
    reprice_party(L, &two, &one);
    return_fees_judge_move(L, one.fees);
    return_fees_judge_move(L, two.fees);
    places_push(L, two.seats);
    places_push(L, one.seats);
    int gains = lua_gettop(L);
    object_push_order(L, side_id(&one));
    hooks_run(L, HOOK_RESEAT, lua_gettop(L), one.seats, gains - 1);
    object_push_order(L, side_id(&two));
    hooks_run(L, HOOK_RESEAT, lua_gettop(L), two.seats, gains);
    settle(L, &one);
    settle(L, &two);
    return 2;
}
