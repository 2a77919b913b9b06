/* Reads and saves the terms of an order's tickets, and the order's total. See party_price.h. */
#include "policy/tx/orders/prices/party_price.h"

#include <stdlib.h>

#include "policy/objects/orders/items.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/orders/prices/split_party.h"
#include "policy/vm/vm_values.h"

static struct ticket_terms *push_tickets(lua_State *L, const struct place *places, uint32_t count)
{
    luaL_checkstack(L, LUA_MINSTACK, NULL); /* The callers already have many values there. */
    return lua_newuserdatauv(L, places_tickets(places, count) * sizeof(struct ticket_terms), 0);
}

void terms_push(lua_State *L, struct terms *t, const struct places *places)
{
    check_ticket_count(L, places);
    terms_init(t, push_tickets(L, places->place, places->count), places->place, places->count);
}

void terms_push_order(lua_State *L, struct terms *t, const struct order *o)
{
    terms_load(t, push_tickets(L, o->places, o->places_count), vm_store(L), o);
}

void terms_assign(lua_State *L, struct terms *t, uint32_t ticket,
                  const struct ticket_charges *charges)
{
    if (!terms_set_charges(t, ticket, charges)) {
        vm_rejectf(L, ERR_TOOBIG, "an order can have at most %d charges", ORDER_CHARGES_MAX);
    }
}

void ticket_charges_add(lua_State *L, struct ticket_charges *all, const struct charge *c,
                        int64_t amount)
{
    if (all->count == TICKET_CHARGES_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "a ticket can have at most %d fees, discounts and taxes",
                   TICKET_CHARGES_MAX);
        return;
    }
    all->list[all->count] = *c;
    all->corrections[all->count] = 0;
    all->unused[all->count] = 0;
    all->amounts[all->count++] = amount;
}

void ticket_charges_insert(lua_State *L, struct ticket_charges *all, uint32_t at,
                           const struct charge *c, int64_t amount)
{
    ticket_charges_add(L, all, c, amount);
    for (uint32_t k = all->count - 1; k > at; k--) {
        ticket_charges_copy_entry(all, k, k - 1);
    }
    all->list[at] = *c;
    all->amounts[at] = amount;
    all->corrections[at] = 0;
    all->unused[at] = 0;
}

/* Returns whether a ticket's line would cancel out an amount that is added before it. */
static bool would_absorb(const struct ticket_charges *own, uint32_t k)
{
    return own->list[k].sets_price || own->unused[k] != 0;
}

void terms_add_named(lua_State *L, struct terms *t, uint32_t ticket, const struct charge *line,
                     int64_t amount)
{
    struct ticket_charges own;
    terms_get_charges(t, ticket, &own);
    bool is_usual = charge_is_usual(line);
    uint32_t end = 0;
    while (end < own.count && !(is_usual && charge_is_agreed(&own.list[end]))) {
        end++;
    }
    /* `cost` is what the ticket would cost up to share k - 1 if the amount were added before it. */
    int64_t cost =
        (is_usual ? terms_usual_total(t, ticket) : terms_ticket_total(t, ticket)) + amount;
    uint32_t k = end;
    for (; k > 0 && cost >= 0 && !would_absorb(&own, k - 1) &&
           !charges_are_equal(&own.list[k - 1], line);
         k--) {
        cost -= own.list[k - 1].named ? own.amounts[k - 1] : 0;
    }
    if (k > 0 && cost >= 0 && !would_absorb(&own, k - 1)) {
        own.amounts[k - 1] += amount;
    } else {
        ticket_charges_insert(L, &own, end, line, amount);
    }
    terms_assign(L, t, ticket, &own);
}

void terms_set_price(lua_State *L, struct terms *t, uint32_t ticket, const struct charge *line,
                     int64_t price)
{
    struct ticket_charges own;
    struct charge setting = *line;
    uint32_t left = 0;
    terms_get_charges(t, ticket, &own);
    int64_t total = t->tickets[ticket].price;
    for (uint32_t k = 0; k < own.count; k++) {
        if (!own.list[k].sets_price || charge_is_usual(&own.list[k]) != charge_is_usual(line)) {
            int64_t unused = own.list[k].named && !own.list[k].sets_price ? own.unused[k] : 0;
            total += own.list[k].included ? 0 : own.amounts[k] + unused;
            total = total > 0 ? total : 0;
            ticket_charges_copy_entry(&own, left++, k);
        }
    }
    own.count = left;
    setting.sets_price = true;
    setting.raises = price > total;
    setting.price = setting.raises ? t->tickets[ticket].price : 0;
    ticket_charges_add(L, &own, &setting, price - total);
    own.unused[own.count - 1] = price;
    own.agreed_for = charge_is_agreed(&setting) ? t->tickets[ticket].price : own.agreed_for;
    terms_assign(L, t, ticket, &own);
}

void terms_price_places(const struct terms *t, struct places *places)
{
    for (uint32_t i = 0; i < places->count; i++) {
        places->place[i].price = 0;
    }
    for (uint32_t i = 0; i < t->count; i++) {
        places->place[t->tickets[i].place].price += t->tickets[i].price;
    }
}

void terms_divide_places(lua_State *L, const struct terms *t, struct places *places)
{
    struct places *out = places_new(L, t->count);
    struct span *data = lua_newuserdatauv(L, t->count * sizeof *data, 0);
    const struct ticket_terms *first = NULL;
    out->count = 0;
    for (const struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        if (first == NULL || first->place != ticket->place ||
            llabs(first->price - ticket->price) > 1) {
            first = ticket;
            out->place[out->count] = places->place[ticket->place];
            out->place[out->count].count = 0;
            out->place[out->count].price = 0;
            out->type[out->count] = places->type[ticket->place];
            data[out->count++] = place_data(places, ticket->place);
        }
        out->place[out->count - 1].count++;
        out->place[out->count - 1].price += ticket->price;
    }
    out->typed = places->typed;
    out->data = places->data != NULL ? data : NULL;
    *places = *out;
}

void terms_save(lua_State *L, struct span id, struct terms *t)
{
    struct buf *patch = &vm_of(L)->scratch;
    buf_clear(patch);
    terms_drop_unused(t);
    terms_follow_tickets(t);
    patch_put_charges(patch, t);
    patch_put_shares(patch, t);
    struct span fields = fields_built(L, patch);
    const struct order *o = vm_order(L, id);
    if (!span_eq(order_fields_find(fields, ORDER_CHARGES),
                 store_order_field(vm_store(L), o, ORDER_CHARGES)) ||
        !span_eq(order_fields_find(fields, ORDER_SHARES),
                 store_order_field(vm_store(L), o, ORDER_SHARES))) {
        fields_save(L, id, fields, /*booked_ms=*/0);
    }
}

static int64_t sum_prices(const struct place *places, uint32_t count)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < count; i++) {
        sum += places[i].price < 0 ? 0 : places[i].price; /* As in terms_init(). */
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
    int64_t items = items_total(order_items(o), 0);
    if (store_order_field(vm_store(L), o, ORDER_CHARGES).len == 0) {
        return price_excluding_places(o) - items;
    }
    struct terms t;
    terms_push_order(L, &t, o);
    int64_t adjustment = o->price - terms_total(&t, NULL) - items;
    lua_pop(L, 1);
    return adjustment;
}

int64_t lowest_price(const struct order *o)
{
    int64_t items = items_total(order_items(o), 0);
    return o->price < items ? o->price : items;
}

int64_t price_with_items(const struct order *o, int64_t price)
{
    int64_t lowest = lowest_price(o) > 0 ? lowest_price(o) : 0;
    price += items_total(order_items(o), 0);
    return price < lowest ? lowest : price;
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
        (void)place_take_share(&all, &places->place[i], places->place[i].count);
    }
}
