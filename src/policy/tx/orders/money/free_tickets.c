/* Implements tx:waive_price, which gives tickets the line that makes them free (terms_is_free). */
#include "policy/objects/orders/items.h"
#include "policy/objects/orders/ticket_names.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/money/tx_bill.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/vm/vm_values.h"
#include "store/ledger/entry_rows.h"

enum { ORDER_ARG = 2, OPTIONS_ARG };

/* [-0, +1] */
static struct charge push_free_line(lua_State *L)
{
    struct charge line = { .named = true, .rate = -BILL_FULL_RATE };
    const struct policy_user *user = vm_of(L)->user;
    struct span name = user != NULL && !user->guest ? user->name : SPAN_EMPTY;
    lua_pushstring(L, name.len > 0 ? STAFF_SOURCE ":" : STAFF_SOURCE);
    vm_push_span(L, name);
    lua_concat(L, 2);
    charge_set_texts(&line, span_of(FREE_TICKET_TEXT), vm_to_span(L, -1));
    return line;
}

/* Returns the last ticket that has the place and the type of `ticket` and is not free, or else
 * `ticket`. Added standing tickets come last. */
static uint32_t last_paying_like(const struct order *o, const struct terms *t, uint32_t ticket)
{
    const struct place *a = &o->places[t->tickets[ticket].place];
    for (uint32_t i = t->count; (a->number & PLACE_AREA) != 0 && i-- > 0;) {
        const struct place *b = &o->places[t->tickets[i].place];
        if (a->event == b->event && a->number == b->number && a->type == b->type &&
            !terms_is_free(t, &t->tickets[i])) {
            return i;
        }
    }
    return ticket;
}

/* Returns whether the list of seats at stack index `seats` names exactly this ticket. */
static bool is_named(lua_State *L, const struct order *o, int seats, uint32_t ticket)
{
    bool found = false;
    for (uint32_t k = 0; k < lua_rawlen(L, seats) && !found; k++) {
        found = ticket_names_position(L, o, seats, k) == ticket + 1;
    }
    return found;
}

/* Replaces the ticket's named lines with `line`, or with none if that is NULL. */
static void replace_named(lua_State *L, struct terms *t, uint32_t ticket, const struct charge *line)
{
    struct ticket_charges own;
    uint32_t left = 0;
    terms_get_charges(t, ticket, &own);
    for (uint32_t k = 0; k < own.count; k++) {
        if (!own.list[k].named) {
            ticket_charges_copy_entry(&own, left++, k);
        }
    }
    own.count = left;
    if (line != NULL) {
        ticket_charges_add(L, &own, line, 0);
    }
    terms_assign(L, t, ticket, &own);
}

/* An item has no lines but its own, so it gets the price 0. A gift card's price is its value. */
static void waive_items(lua_State *L, struct span id)
{
    struct sold_item item;
    struct buf *out = &vm_of(L)->scratch;
    buf_clear(out);
    for (struct span items = order_items(vm_order(L, id)); sold_item_next(&items, &item);) {
        item.price = item.flags & ITEM_GIFT_CARD ? item.price : 0;
        sold_item_put(out, &item);
    }
    vm_push_span(L, fields_built(L, out));
    items_keep(L, id, vm_to_span(L, -1));
    lua_pop(L, 1);
}

int tx_waive_price(lua_State *L)
{
    static const char *const names[] = { "seats", "newest", "undo", NULL };
    (void)bill_begin_change(L, names, "tx:waive_price");
    struct span id = vm_to_span(L, ORDER_ARG);
    bool newest = vm_flag_member(L, OPTIONS_ARG, "newest");
    bool undo = vm_flag_member(L, OPTIONS_ARG, "undo");
    struct charge line = push_free_line(L);
    bool is_whole = lua_getfield(L, OPTIONS_ARG, "seats") == LUA_TNIL && !undo;
    int seats = lua_gettop(L);
    if (is_whole && order_items(vm_order(L, id)).len > 0) {
        waive_items(L, id);
    }
    struct terms t;
    uint32_t selected[ORDER_SEATS_MAX];
    bool changed[ORDER_SEATS_MAX] = { false }, has_changed = is_whole;
    const struct order *o = vm_order(L, id);
    int64_t adjustment = price_adjustment(L, o);
    terms_push_order(L, &t, o);
    uint32_t count = terms_select(L, o, &t, seats, /*exact=*/false, selected);
    if (newest) { /* A gift changes nothing for the tickets that the order had. */
        terms_extract_rounding(&t, NULL);
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t ticket = selected[i];
        if (!undo && (newest || terms_is_free(&t, &t.tickets[ticket])) &&
            !is_named(L, o, seats, ticket)) {
            ticket = last_paying_like(o, &t, ticket);
        }
        if (terms_is_free(&t, &t.tickets[ticket]) == undo) {
            replace_named(L, &t, ticket, undo ? NULL : &line);
            has_changed = true;
        }
    }
    if (!has_changed) {
        object_push_order(L, id);
        return 1;
    }
    if (newest) {
        terms_compute_with_rounding(&t, NULL);
    } else {
        terms_compute(&t, NULL);
    }
    int64_t total = terms_total(&t, NULL);
    bill_finish_change(L, &t, changed, price_with_items(o, total > 0 ? total + adjustment : 0));
    if (hooks_push_built_in(L, "recount_codes")) {
        object_push_order(L, id);
        lua_call(L, 2, 0);
    }
    return 1;
}
