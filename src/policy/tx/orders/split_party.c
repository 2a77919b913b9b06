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

int64_t split_party_reprice(lua_State *L, struct span id, const struct places *before)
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
    int64_t rise = 0;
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
        const struct order *o = object_order(L, top + 1);
        if (o->price != price && !span_eq(order_id(o), id)) {
            rise += o->price > price ? o->price - price : 0;
            vm_push_span(L, order_id(o));
            lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
            lua_pushinteger(L, price);
            lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
        }
    }
    lua_settop(L, list);
    return rise;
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
