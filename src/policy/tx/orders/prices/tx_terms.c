/* Implements tx:terms, which returns the terms of an order's tickets as a Lua value, and reads that
 * value for the option `terms` of tx:book and tx:move. lua/usher/types/bills.lua describes it. It
 * does not depend on event numbers, so it can be stored and used after an event is restored. */
#include <lauxlib.h>

#include "base/text.h"
#include "policy/tx/orders/money/return_fees.h"
#include "policy/tx/orders/money/tx_bill.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"
#include "store/ledger/bill.h"

static void push_charge(lua_State *L, const struct charge *c)
{
    lua_createtable(L, 0, 7);
    vm_push_span(L, charge_text(c));
    lua_setfield(L, -2, "text");
    vm_push_span(L, charge_source(c));
    lua_setfield(L, -2, "source");
    vm_set_integer(L, "price", c->price);
    vm_set_integer(L, "rate", c->rate);
    vm_set_integer(L, "flags", charge_flags(c));
    lua_pushboolean(L, !charge_is_per_order(c));
    lua_setfield(L, -2, "per_ticket");
    lua_pushboolean(L, c->event != 0);
    lua_setfield(L, -2, "per_event");
    if (c->sets_price) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "sets_price");
    }
    if (charge_makes_free(c)) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "makes_free");
    }
    if (c->named || c->included) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, c->named ? "named" : "included");
    }
}

/* Sets the list `name` of the table on top of the stack, unless it would have only zeros. It has
 * the `set_price` of the shares, or else their `unused`. */
static void set_share_list(lua_State *L, const struct terms *t, const struct ticket_terms *ticket,
                           const char *name, bool sets_price)
{
    int64_t values[TICKET_CHARGES_MAX];
    uint32_t count = 0;
    for (uint32_t k = 0; k < ticket->count; k++) {
        const struct share *s = &ticket->shares[k];
        values[k] = t->charges.list[s->charge].sets_price == sets_price ? s->unused : 0;
        count = values[k] != 0 ? k + 1 : count;
    }
    if (count > 0) {
        lua_createtable(L, (int)count, 0);
        for (uint32_t k = 0; k < count; k++) {
            lua_pushinteger(L, values[k]);
            lua_rawseti(L, -2, (lua_Integer)k + 1);
        }
        lua_setfield(L, -2, name);
    }
}

static void push_ticket(lua_State *L, const struct terms *t, const struct ticket_terms *ticket)
{
    lua_createtable(L, 0, 2);
    vm_set_integer(L, "price", ticket->price);
    lua_createtable(L, 2 * (int)ticket->count, 0);
    for (uint32_t k = 0; k < ticket->count; k++) {
        lua_pushinteger(L, ticket->shares[k].charge + 1);
        lua_rawseti(L, -2, 2 * (lua_Integer)k + 1);
        lua_pushinteger(L, ticket->shares[k].amount);
        lua_rawseti(L, -2, 2 * (lua_Integer)k + 2);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "shares");
    uint32_t count = ticket->count;
    while (count > 0 && ticket->shares[count - 1].correction == 0) {
        count--;
    }
    if (count > 0) {
        lua_createtable(L, (int)count, 0);
        for (uint32_t k = 0; k < count; k++) {
            lua_pushinteger(L, ticket->shares[k].correction);
            lua_rawseti(L, -2, (lua_Integer)k + 1);
        }
        lua_setfield(L, -2, "corrections");
    }
    set_share_list(L, t, ticket, "unused", /*sets_price=*/false);
    set_share_list(L, t, ticket, "set_prices", /*sets_price=*/true);
    if (terms_has_agreed_price(t, ticket)) {
        vm_set_integer(L, "agreed_for", ticket->agreed_for);
    }
}

/* What the tickets are too cheap for of a discount per order stays with them in equal parts. Not
 * inlined, because its stack frame is large. */
static __attribute__((noinline)) void share_unused(struct terms *t)
{
    int64_t amounts[ORDER_CHARGES_MAX];
    uint32_t holders[ORDER_CHARGES_MAX] = { 0 };
    (void)terms_total(t, amounts);
    for (const struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        for (uint32_t k = 0; k < ticket->count; k++) {
            holders[ticket->shares[k].charge]++;
        }
    }
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        for (struct share *s = ticket->shares; s < ticket->shares + ticket->count; s++) {
            const struct charge *c = &t->charges.list[s->charge];
            if (charge_is_per_order(c) && c->price < 0) {
                s->unused = (c->price - amounts[s->charge]) / holders[s->charge]--;
                amounts[s->charge] += s->unused;
            }
        }
    }
}

/* Lowers the discounts per order of `part` by what the other tickets of `all` have of them. The
 * rest goes with the part, because the tickets that stay keep only their shares. */
static __attribute__((noinline)) void deduct_other_shares(struct terms *part,
                                                          const struct terms *all)
{
    int64_t own[ORDER_CHARGES_MAX], total[ORDER_CHARGES_MAX];
    terms_sum_shares(part, own);
    terms_sum_shares(all, total);
    for (uint32_t i = 0; i < part->charges.count; i++) {
        struct charge *c = &part->charges.list[i];
        c->price -= charge_is_per_order(c) && c->price < 0 ? total[i] - own[i] : 0;
    }
}

int tx_terms(lua_State *L)
{
    enum { ORDER_ARG = 2, SEATS_ARG };
    struct terms all, t;
    uint32_t selected[ORDER_SEATS_MAX];
    object_check_tx(L);
    lua_settop(L, SEATS_ARG);
    const struct order *o = object_order(L, ORDER_ARG);
    terms_push_order(L, &all, o);
    t.count = terms_select(L, o, &all, SEATS_ARG, /*exact=*/false, selected);
    t.tickets = lua_newuserdatauv(L, t.count * sizeof *t.tickets, 0);
    for (uint32_t i = 0; i < t.count; i++) {
        t.tickets[i] = all.tickets[selected[i]];
    }
    charges_copy(&t.charges, &all.charges);
    deduct_other_shares(&t, &all);
    terms_drop_unused(&t);
    share_unused(&t);
    terms_freeze(&t);
    lua_createtable(L, 0, 3);
    vm_set_integer(L, "total", terms_total(&t, NULL));
    vm_set_integer(L, "rest", lua_isnil(L, SEATS_ARG) ? price_adjustment(L, o) : 0);
    lua_createtable(L, (int)t.charges.count, 0);
    for (uint32_t i = 0; i < t.charges.count; i++) {
        push_charge(L, &t.charges.list[i]);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "charges");
    lua_createtable(L, (int)t.count, 0);
    for (uint32_t i = 0; i < t.count; i++) {
        push_ticket(L, &t, &t.tickets[i]);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "tickets");
    return_fees_save(L, ORDER_ARG, selected, t.count);
    return 1;
}

/* ---- Reading saved terms ---- */

static int64_t check_amount(lua_State *L, int64_t amount, int64_t max)
{
    if (amount < -max || amount > max) {
        vm_rejectf(L, ERR_BADARG, "an amount in the terms is out of range");
    }
    return amount;
}

/* A metamethod could change the store while the caller has pointers into it. */
static void check_plain_table(lua_State *L, int index, const char *what)
{
    vm_check_type(L, index, LUA_TTABLE, what);
    if (luaL_getmetafield(L, index, "__index") != LUA_TNIL) {
        vm_rejectf(L, ERR_BADARG, "%s cannot have an __index metamethod", what);
    }
}

/* Pushes element `i` of the list at `list`, which must be a table, and returns its stack index. */
static int push_element(lua_State *L, int list, lua_Integer i)
{
    lua_rawgeti(L, list, i);
    check_plain_table(L, -1, "a part of the terms");
    return lua_gettop(L);
}

static int push_list(lua_State *L, int table, const char *name)
{
    lua_getfield(L, table, name);
    vm_check_type(L, -1, LUA_TTABLE, name);
    return lua_gettop(L);
}

static void read_charge(lua_State *L, int table, uint32_t event, struct charge *c)
{
    c->price = check_amount(L, vm_integer_member(L, table, "price"), PRICE_MAX);
    c->rate = (int32_t)check_amount(L, vm_integer_member(L, table, "rate"), BILL_FULL_RATE);
    c->event = vm_flag_member(L, table, "per_event") ? event : 0;
    charge_set_flags(c, vm_integer_member(L, table, "flags"));
    lua_getfield(L, table, "text");
    lua_getfield(L, table, "source");
    struct span text = vm_check_span(L, -2, "text"), source = vm_check_span(L, -1, "source");
    if (text.len == 0 || !text_is_utf8(text) || !text_is_utf8(source) ||
        (c->rate < 0 && (c->included || charge_is_tax(c)))) {
        vm_rejectf(L, ERR_BADARG, "a charge in the terms is invalid");
    }
    charge_set_texts(c, text, source);
    lua_pop(L, 2);
}

static int64_t read_set_price(lua_State *L, int list, uint32_t share)
{
    bool is_listed = lua_rawgeti(L, list, (lua_Integer)share + 1) != LUA_TNIL;
    int64_t price = is_listed ? vm_check_integer(L, -1, "a set price") : 0;
    lua_pop(L, 1);
    return check_amount(L, price < 0 ? INT64_MAX : price, PRICE_MAX);
}

static void read_ticket(lua_State *L, int table, int charges, struct terms *t, uint32_t i)
{
    struct ticket_charges own;
    struct charge c;
    own.count = 0;
    t->tickets[i].price = (int64_t)vm_unsigned_member(L, table, "price", PRICE_MAX);
    own.agreed_for = lua_getfield(L, table, "agreed_for") == LUA_TNIL
                         ? t->tickets[i].price
                         : (int64_t)vm_unsigned_member(L, table, "agreed_for", PRICE_MAX);
    lua_pop(L, 1);
    int shares = push_list(L, table, "shares");
    for (lua_Integer k = 1; lua_rawgeti(L, shares, k) != LUA_TNIL; k += 2) {
        lua_rawgeti(L, shares, k + 1);
        int64_t amount = check_amount(L, vm_check_integer(L, -1, "a share"), PRICE_MAX);
        read_charge(L, push_element(L, charges, vm_check_integer(L, -2, "a share")),
                    t->tickets[i].event, &c);
        ticket_charges_add(L, &own, &c, amount);
        lua_settop(L, shares);
    }
    if (lua_getfield(L, table, "corrections") != LUA_TNIL) {
        vm_check_type(L, -1, LUA_TTABLE, "corrections");
        for (uint32_t k = 0; k < own.count && lua_rawgeti(L, -1, (lua_Integer)k + 1) != LUA_TNIL;
             k++) {
            own.corrections[k] =
                (uint32_t)check_amount(L, vm_check_integer(L, -1, "a correction"), UINT32_MAX);
            lua_pop(L, 1);
        }
    }
    if (lua_getfield(L, table, "unused") != LUA_TNIL) {
        vm_check_type(L, -1, LUA_TTABLE, "unused");
        for (uint32_t k = 0; k < own.count && lua_rawgeti(L, -1, (lua_Integer)k + 1) != LUA_TNIL;
             k++) {
            own.unused[k] =
                check_amount(L, vm_check_integer(L, -1, "an unused discount"), PRICE_MAX);
            (void)check_amount(L, own.amounts[k] + own.unused[k], PRICE_MAX);
            lua_pop(L, 1);
        }
    }
    int set_prices = lua_getfield(L, table, "set_prices") == LUA_TTABLE ? lua_gettop(L) : 0;
    for (uint32_t k = 0; k < own.count; k++) {
        if (own.list[k].sets_price) {
            own.unused[k] = set_prices != 0 ? read_set_price(L, set_prices, k) : 0;
        }
    }
    terms_assign(L, t, i, &own);
}

int64_t terms_restore(lua_State *L, int saved, struct terms *t, const bool *skipped)
{
    struct terms part;
    struct ticket_charges own;
    int top = lua_gettop(L);
    /* Terms can set any price. Reading the method raises an error in a plugin that lacks it. */
    object_check_tx(L);
    lua_getfield(L, 1, "terms");
    check_plain_table(L, saved, "terms");
    int charges = push_list(L, saved, "charges"), tickets = push_list(L, saved, "tickets");
    part.tickets = lua_newuserdatauv(L, t->count * sizeof *part.tickets, 0);
    part.count = part.charges.count = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        if (skipped == NULL || !skipped[i]) {
            part.tickets[part.count] = t->tickets[i];
            part.tickets[part.count++].place = i;
        }
    }
    if (lua_rawlen(L, tickets) != part.count) {
        vm_rejectf(L, ERR_BADARG, "the terms are for %d tickets, not for %u",
                   (int)lua_rawlen(L, tickets), part.count);
    }
    for (uint32_t i = 0; i < part.count; i++) {
        read_ticket(L, push_element(L, tickets, (lua_Integer)i + 1), charges, &part, i);
        lua_settop(L, tickets + 1);
    }
    bool recompute = vm_flag_member(L, saved, "recompute");
    if (!recompute) { /* The shares of an old price must not cap a named discount. */
        terms_cap(&part);
    }
    terms_freeze(&part);
    if (recompute) {
        terms_compute(&part, NULL);
        share_unused(&part);
    }
    for (uint32_t i = 0; i < part.count; i++) {
        terms_get_charges(&part, i, &own);
        t->tickets[part.tickets[i].place].price = part.tickets[i].price;
        terms_assign(L, t, part.tickets[i].place, &own);
    }
    terms_cap(t);
    terms_freeze(t);
    int64_t rest = check_amount(L, vm_integer_member(L, saved, "rest"), 2 * PRICE_MAX);
    lua_settop(L, top);
    return rest;
}
