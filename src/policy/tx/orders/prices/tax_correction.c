/* Implements tx:correct_tax. The three kinds of lines keep their taxes in different places: tickets
 * in the order's terms, items in their rows, and kept fees only in the ledger. */
#include <string.h>

#include "base/text.h"
#include "policy/objects/orders/order_bill.h"
#include "policy/objects/orders/statement.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/prices/order_taxes.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/vm/vm_values.h"

#define ANY_RATE (-1)

enum { ORDER_ARG = 2, NAME_ARG, RATE_ARG, FROM_ARG, EVENTS_ARG, ITEM_ARG };

struct correction {
    lua_State *L;
    struct span name;
    struct span item;   /* Empty for the tickets and their fees. */
    int32_t from, rate; /* 0 stands for a line without the tax. */
    int32_t replaced;   /* The latest rate that was changed, or ANY_RATE. */
    bool is_found, is_ambiguous;
};

/* Does not raise. */
static bool covers(const struct correction *c, struct span event, struct span item)
{
    bool has_event = lua_isnil(c->L, EVENTS_ARG);
    for (size_t i = lua_rawlen(c->L, EVENTS_ARG); !has_event && i > 0; i--) {
        has_event = lua_rawgeti(c->L, EVENTS_ARG, (lua_Integer)i) == LUA_TSTRING &&
                    span_eq(vm_to_span(c->L, -1), event);
        lua_pop(c->L, 1);
    }
    return has_event && span_eq(c->item, item);
}

/* Returns whether a line that has the tax at `rate` must change, and notes that it was found. */
static bool selects(struct correction *c, bool has_tax, int32_t rate)
{
    if (c->from == ANY_RATE ? !has_tax : rate != c->from) {
        return false;
    }
    c->is_found = true;
    if (rate == c->rate) {
        return false;
    }
    c->is_ambiguous |= c->replaced != ANY_RATE && c->replaced != rate;
    c->replaced = rate;
    return true;
}

/* ---- Tickets ---- */

static void remove_charge(struct ticket_charges *own, uint32_t at)
{
    if (at + 1 < own->count && !own->list[at].same_base) {
        own->list[at + 1].same_base = false;
    }
    for (own->count--; at < own->count; at++) {
        ticket_charges_copy_entry(own, at, at + 1);
    }
}

/* Returns whether it has changed a tax that is added to the price. A release before 0.6.0 could
 * lower a rate to 0, and the charge then has no price either. */
static bool correct_ticket(struct correction *c, struct terms *t, uint32_t ticket)
{
    struct ticket_charges own;
    uint32_t at = 0;
    terms_get_charges(t, ticket, &own);
    while (at < own.count &&
           (own.list[at].named || !span_eq(charge_text(&own.list[at]), c->name))) {
        at++;
    }
    bool has_tax = at < own.count;
    struct charge forgotten = { .included = true, .marked = true, .tax = true };
    struct charge *tax = has_tax ? &own.list[at] : &forgotten;
    bool is_percentage_tax = tax->price == 0 && (tax->marked ? tax->tax : tax->included);
    if (!is_percentage_tax || !selects(c, has_tax, tax->rate)) {
        return false;
    }
    bool is_added = !tax->included;
    tax->rate = c->rate;
    if (!has_tax) {
        charge_set_texts(tax, c->name, SPAN_EMPTY);
        ticket_charges_add(c->L, &own, tax, 0);
    } else if (c->rate == 0) {
        remove_charge(&own, at);
    }
    terms_assign(c->L, t, ticket, &own);
    return is_added;
}

/* Returns what a ticket costs before its named lines. If that is nothing, it returns what a nominal
 * net amount would cost, so that two results still have the proportion of their added taxes. */
static int64_t taxed_price(const struct terms *t, uint32_t ticket)
{
    const struct ticket_terms *one = &t->tickets[ticket];
    int64_t total = one->price, nominal = BILL_FULL_RATE;
    for (const struct share *s = one->shares; s < one->shares + one->count; s++) {
        const struct charge *c = &t->charges.list[s->charge];
        total += c->named || c->included ? 0 : s->amount;
        nominal += charge_is_tax(c) && !c->included ? c->rate : 0;
    }
    return total > 0 ? total : nominal;
}

/* Named lines include the added taxes, so they follow them in order to keep their net amounts. */
static void scale_named(struct terms *t, uint32_t ticket, int64_t old_price)
{
    struct ticket_terms *one = &t->tickets[ticket];
    int64_t price = taxed_price(t, ticket), old_sum = 0, sum = 0;
    for (struct share *s = one->shares; s < one->shares + one->count; s++) {
        if (t->charges.list[s->charge].sets_price) {
            *s = (struct share){ .set_price = proportion(s->set_price, price, old_price),
                                 .charge = s->charge };
        } else if (t->charges.list[s->charge].named) {
            old_sum += s->amount + s->unused;
            *s = (struct share){ .amount = proportion(old_sum, price, old_price) - sum,
                                 .charge = s->charge };
            sum += s->amount;
        }
    }
}

/* Returns by how much the order's price changes. */
static int64_t correct_tickets(struct correction *c, struct terms *t, int64_t adjustment)
{
    int64_t old_total = terms_total(t, NULL), old_prices[ORDER_SEATS_MAX] = { 0 };
    bool is_added[ORDER_SEATS_MAX] = { false };
    for (uint32_t i = 0; i < t->count; i++) {
        old_prices[i] = taxed_price(t, i);
        is_added[i] = covers(c, vm_event(c->L, t->tickets[i].event)->id, SPAN_EMPTY) &&
                      correct_ticket(c, t, i);
    }
    if (c->replaced == ANY_RATE) {
        return 0;
    }
    terms_compute(t, NULL);
    for (uint32_t i = 0; i < t->count; i++) {
        if (is_added[i]) {
            scale_named(t, i, old_prices[i]);
        }
    }
    terms_cap(t);
    int64_t rise = terms_total(t, NULL) - old_total;
    return rise + (old_total > 0 ? proportion(adjustment, rise, old_total) : 0);
}

/* Without a name, it only computes the amounts again. */
static void correct_terms(struct correction *c, struct span id)
{
    lua_State *L = c->L;
    struct terms t;
    const struct order *o = vm_order(L, id);
    int64_t price = o->price, adjustment = price_adjustment(L, o);
    terms_push_order(L, &t, o);
    if (!statement_meets_rates(&t)) {
        terms_compute(&t, NULL); /* The total stays, because the adjustment takes the difference. */
    }
    if (c->name.len > 0) {
        price += correct_tickets(c, &t, adjustment);
        price = price < lowest_price(o) ? lowest_price(o) : price;
    }
    terms_save(L, id, &t);
    /* Watchers notice the amendment even if the price stays the same. */
    do_effect(L,
              &(struct effect){ .kind = EFFECT_AMEND, .id = id, .set = SET_PRICE, .price = price });
}

/* ---- Items and kept fees ---- */

/* Changes the list of a line's taxes, which has room for `most`, but not their amounts. Returns
 * whether it has done so. */
static bool correct_rates(struct correction *c, struct bill_line *line, uint32_t most)
{
    struct bill_tax *tax = line->taxes, *end = line->taxes + line->taxes_count;
    while (tax < end && !span_eq(tax->name, c->name)) {
        tax++;
    }
    bool has_tax = tax < end, can_change = has_tax ? tax->rate != 0 : line->taxes_count < most;
    if (!can_change || (line->flags & BILL_LIABILITY) != 0 ||
        !covers(c, line->text[BILL_EVENT], line->text[BILL_ITEM_ID]) ||
        !selects(c, has_tax, has_tax ? tax->rate : 0)) {
        return false;
    }
    if (!has_tax) {
        *tax = (struct bill_tax){ .name = c->name, .included = true };
        line->taxes_count++;
    }
    tax->rate = c->rate;
    if (c->rate == 0) {
        memmove(tax, tax + 1, (size_t)(end - tax - 1) * sizeof *tax);
        line->taxes_count--;
    }
    return true;
}

static void correct_items(struct correction *c, struct span id)
{
    struct sold_item item;
    struct bill_line line;
    struct buf *out = &vm_of(c->L)->scratch;
    buf_clear(out);
    for (struct span items = order_items(vm_order(c->L, id)); sold_item_next(&items, &item);) {
        item_line(&item, &line);
        (void)correct_rates(c, &line, ITEM_TAXES_MAX);
        for (item.taxes_count = 0; item.taxes_count < line.taxes_count; item.taxes_count++) {
            const struct bill_tax *tax = &line.taxes[item.taxes_count];
            item.taxes[item.taxes_count] = (struct item_tax){ tax->name, tax->rate, tax->included };
        }
        sold_item_put(out, &item);
    }
    if (c->is_found) {
        vm_push_span(c->L, fields_built(c->L, out));
        items_keep(c->L, id, vm_to_span(c->L, -1));
    }
}

/* The venue keeps the same amount, and the taxes are taken out of it. A waived refund has no tax.
 * The lines of a removed event stay as they are, because restoring it mirrors them. */
static void correct_kept(void *arg, struct bill_line *line)
{
    struct correction *c = arg;
    struct span event = line->text[BILL_EVENT];
    bool is_fee =
        (line->flags & BILL_NOT_REFUNDABLE) != 0 || span_is(line->text[BILL_TEXT], RETAINED_TEXT);
    bool is_removed = event.len > 0 && store_event(vm_store(c->L), event) == NULL;
    if (is_fee && !is_removed && correct_rates(c, line, BILL_TAXES_MAX)) {
        int64_t amount = line->amount;
        line->amount = 0; /* The rates then decide. */
        line_scale(line, amount);
    }
}

/* ---- The method ---- */

static int32_t check_rate(lua_State *L, int index)
{
    lua_Integer rate = vm_check_integer(L, index, "a tax rate");
    if (rate < 0 || rate > BILL_FULL_RATE) {
        vm_rejectf(L, ERR_BADARG, "a tax rate must be from 0%% to 100%%");
    }
    return (int32_t)rate;
}

static struct correction read_correction(lua_State *L)
{
    struct correction c = { .L = L, .replaced = ANY_RATE };
    if (lua_isnil(L, NAME_ARG)) {
        return c;
    }
    c.name = vm_check_span(L, NAME_ARG, "the tax's name");
    if (c.name.len == 0 || c.name.len > CHARGE_TEXT_BYTES_MAX || !text_is_utf8(c.name)) {
        vm_rejectf(L, ERR_BADARG, "a tax's name must be UTF-8 text of 1 to %d bytes",
                   CHARGE_TEXT_BYTES_MAX);
    }
    c.rate = check_rate(L, RATE_ARG);
    c.from = lua_isnil(L, FROM_ARG) ? ANY_RATE : check_rate(L, FROM_ARG);
    c.item = lua_isnil(L, ITEM_ARG) ? SPAN_EMPTY : vm_check_span(L, ITEM_ARG, "the item's ID");
    if (!lua_isnil(L, EVENTS_ARG)) {
        vm_check_type(L, EVENTS_ARG, LUA_TTABLE, "the events");
    }
    return c;
}

int tx_correct_tax(lua_State *L)
{
    object_check_tx(L);
    lua_settop(L, ITEM_ARG);
    struct span id = money_check_order_id(L);
    struct correction c = read_correction(L);
    const struct order *o = object_order(L, ORDER_ARG);
    int64_t price_before = o->price;
    bool is_booked = o->status == ORDER_BOOKED;
    bool corrects_kept = c.name.len > 0 && order_account(vm_store(L), o).kept > 0;
    if (!is_booked && !(o->status == ORDER_CANCELLED && corrects_kept)) {
        vm_rejectf(L, ERR_CONFLICT, "the order is %s, so it has no tax to correct",
                   order_status_name(o->status));
    }
    if (is_booked) {
        (c.item.len > 0 ? correct_items : correct_terms)(&c, id);
        money_settle(L, id, price_before);
    }
    if (corrects_kept) {
        money_record_kept(L, id, 0, &(struct kept_lines){ .correct = correct_kept, .arg = &c });
    }
    if (c.is_ambiguous) {
        vm_rejectf(L, ERR_BADARG, "the order has '%.*s' at several rates; name one with --from",
                   SPAN_ARG(c.name));
    }
    if (c.name.len > 0 && !c.is_found) {
        vm_rejectf(L, ERR_NOTFOUND, "the order has no such %s with a tax called '%.*s'%s",
                   c.item.len > 0 ? "item" : "ticket or fee", SPAN_ARG(c.name),
                   c.from != ANY_RATE ? " at that rate" : "; to add the tax, give --from 0");
    }
    object_push_order(L, id);
    return 1;
}
