/* Implements split_party.h. lua/features/purchases/parties.lua knows the orders of a party. */
#include "policy/tx/orders/split_party.h"

#include "policy/objects/object.h"
#include "policy/tx/orders/order_money.h"
#include "policy/tx/orders/party_price.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

/* [-0, +3] */
static void push_call(lua_State *L, const char *function, struct span id)
{
    vm_push_builtin_function(L, "features.purchases.parties", function);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    object_push_order(L, id);
}

void split_party_join(lua_State *L, struct span id, struct span part)
{
    push_call(L, "join", id);
    object_push_order(L, part);
    lua_call(L, 3, 0);
}

/* Returns the tickets of both lists, or NULL if one order could not have that many. [-0, +2] */
static const struct places *joined(lua_State *L, const struct places *a, const struct places *b)
{
    struct places *all = places_new(L, a->count + b->count);
    all->data = lua_newuserdatauv(L, all->count * sizeof *all->data, 0);
    all->typed = a->typed || b->typed;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct places *from = i < a->count ? a : b;
        uint32_t k = i < a->count ? i : i - a->count;
        all->place[i] = from->place[k];
        all->type[i] = from->type[k];
        all->data[i] = place_data(from, k);
    }
    return places_tickets(all->place, all->count) <= ORDER_SEATS_MAX ? all : NULL;
}

static bool charges_differ(const struct charges *a, const struct charges *b)
{
    bool differ = a->count != b->count;
    for (uint32_t i = 0; i < a->count && !differ; i++) {
        differ = a->list[i].price != b->list[i].price || a->list[i].rate != b->list[i].rate;
    }
    return differ;
}

/* Returns the entry of the quote for the place `p` of an order, or NULL. */
static struct place *quoted(lua_State *L, const struct quote *quote, const struct place *p)
{
    struct span type = p->type != 0 ? store_name(vm_store(L), p->type) : SPAN_EMPTY;
    for (uint32_t i = 0; i < quote->places->count; i++) {
        struct place *q = &quote->places->place[i];
        if (q->event == p->event && q->number == p->number &&
            span_eq(quote->places->type[i], type)) {
            return q;
        }
    }
    return NULL;
}

/* Reprices the order at stack index 1 for a party that had the tickets at index 2, and has those
 * at index 3. */
static int reprice_one(lua_State *L)
{
    struct quote old, new;
    party_quote(L, 1, lua_touserdata(L, 2), &old);
    party_quote(L, 1, lua_touserdata(L, 3), &new);
    if (old.places == NULL || new.places == NULL) {
        return 0;
    }
    const struct order *o = object_order(L, 1);
    bool differs = charges_differ(&old.charges, &new.charges);
    for (const struct place *p = o->places; p < o->places + o->places_count; p++) {
        struct place *was = quoted(L, &old, p), *is = quoted(L, &new, p);
        int64_t price = was != NULL && is != NULL ? is->price / is->count : -1;
        if (price >= 0 && p->price / p->count >= price) {
            was->price = price * was->count; /* A change of its own order has ended its discount. */
        }
        differs = differs || (price >= 0 && price != was->price / was->count);
    }
    if (differs) {
        vm_push_span(L, order_id(o));
        party_reprice(L, vm_to_span(L, -1), &old, &new, price_adjustment(L, o), /*is_swap=*/false);
    }
    return 0;
}

struct charges *split_party_push_fees(lua_State *L, const struct order *o, bool with_kept)
{
    if (store_order_field(vm_store(L), o, ORDER_CHARGES).len == 0) {
        lua_pushnil(L);
        return NULL;
    }
    struct terms t;
    int64_t amounts[ORDER_CHARGES_MAX];
    struct charges *fees = lua_newuserdatauv(L, sizeof *fees, 0);
    terms_push_order(L, &t, o);
    (void)terms_total(&t, amounts);
    fees->count = 0;
    int64_t left = o->price; /* A discount may have covered the fees. */
    for (uint32_t i = 0; i < t.charges.count; i++) {
        const struct charge *c = &t.charges.list[i];
        if (charge_is_per_order(c) && !c->included && amounts[i] > 0 && (with_kept || !c->kept)) {
            struct charge *fee = &fees->list[fees->count++];
            *fee = *c;
            fee->price = amounts[i] < left ? amounts[i] : left;
            left -= fee->price;
        }
    }
    lua_pop(L, 1);
    return fees;
}

/* Sets the price of each of `fees` that applies to a ticket of the order `id` to 0. If `charges` is
 * true, the order gets that price. Not inlined, because its stack frame is large. [-0, +0] */
static __attribute__((noinline)) void claim_fees(lua_State *L, struct span id, struct charges *fees,
                                                 bool charges)
{
    struct terms t;
    bool has_changed = false;
    terms_push_order(L, &t, vm_order(L, id));
    for (struct charge *fee = fees->list; fee < fees->list + fees->count; fee++) {
        for (uint32_t i = 0; i < t.charges.count && fee->price > 0; i++) {
            struct charge *own = &t.charges.list[i];
            if (charges_are_equal(own, fee) && terms_charged_tickets(&t, i) > 0) {
                own->price += fee->price;
                fee->price = 0;
                has_changed = charges;
            }
        }
    }
    if (has_changed) {
        int64_t adjustment = price_adjustment(L, vm_order(L, id));
        terms_compute(&t, NULL);
        terms_save(L, id, &t);
        price_set(L, id, price_with_items(vm_order(L, id), terms_total(&t, NULL) + adjustment));
    }
    lua_pop(L, 1);
}

/* Moves `fees` to the order at the top of the stack, and returns how much more of that order's
 * price is not refundable. [-0, +0] */
static int64_t take_over_fees(lua_State *L, struct charges *fees)
{
    const struct order *o = object_order(L, -1);
    int64_t kept = purchase_value(L, o).kept;
    vm_push_span(L, order_id(o));
    claim_fees(L, vm_to_span(L, -1), fees, /*charges=*/true);
    lua_pop(L, 1);
    return purchase_value(L, object_order(L, -1)).kept - kept;
}

void split_party_reprice(lua_State *L, struct span id, const struct places *before,
                         struct charges *fees, struct refundable *refund)
{
    lua_newtable(L); /* The ID and the old price of each other order whose price changes. */
    push_call(L, "bookings", id);
    lua_call(L, 2, 1);
    int bookings = lua_gettop(L), list = bookings - 1, count = (int)lua_rawlen(L, bookings);
    luaL_checkstack(L, 6 * count + LUA_MINSTACK, NULL);
    const struct places *after = places_new(L, 0);
    for (int i = 1; i <= count && before != NULL && after != NULL; i++) {
        lua_rawgeti(L, bookings, i);
        const struct order *o = object_order(L, -1);
        const struct places *own = places_of_order(L, o);
        before = span_eq(order_id(o), id) ? before : joined(L, before, own);
        after = joined(L, after, own);
    }
    if (count > 0 && fees != NULL && order_live(vm_order(L, id))) {
        claim_fees(L, id, fees, /*charges=*/false);
    }
    int top = lua_gettop(L);
    for (int i = 1; i <= count && before != NULL && after != NULL; i++, lua_settop(L, top)) {
        struct places old = *before, new = *after;
        lua_rawgeti(L, bookings, i);
        int64_t price = object_order(L, top + 1)->price;
        size_t mark = store_tx_mark(vm_store(L));
        lua_pushcfunction(L, reprice_one);
        lua_pushvalue(L, top + 1);
        lua_pushlightuserdata(L, &old);
        lua_pushlightuserdata(L, &new);
        if (lua_pcall(L, 3, 0, 0) != LUA_OK) { /* A price function cannot stop a cancellation. */
            store_tx_undo_to(vm_store(L), mark);
        }
        if (fees != NULL) {
            lua_settop(L, top + 1);
            refund->kept -= take_over_fees(L, fees);
        }
        const struct order *o = object_order(L, top + 1);
        if (o->price != price && !span_eq(order_id(o), id)) {
            refund->account.paid -= o->price > price ? o->price - price : 0;
            vm_push_span(L, order_id(o));
            lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
            lua_pushinteger(L, price);
            lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
        }
    }
    lua_settop(L, list);
}

void split_party_settle(lua_State *L, struct span id, int list)
{
    for (lua_Integer i = 1; i < (lua_Integer)lua_rawlen(L, list); i += 2) {
        lua_rawgeti(L, list, i);
        lua_rawgeti(L, list, i + 1);
        struct span other = vm_to_span(L, -2);
        int64_t price = lua_tointeger(L, -1);
        money_record_sale(L, other, /*kept=*/0);
        money_transfer_surplus(L, id, other, vm_order(L, other)->price - price);
        money_settle(L, other, price);
        lua_pop(L, 2);
    }
}
