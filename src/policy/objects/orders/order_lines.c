/* Breaks an order's price down into lines, as on a receipt. */
#include "policy/objects/orders/order_lines.h"

#include "policy/objects/orders/statement.h"
#include "policy/objects/places.h"
#include "store/ledger/ledger.h"
#include "store/order_fields.h"

struct place_names removed_place_names(const struct store *s, const struct order *o, uint32_t i)
{
    /* Prefer the stored order if it has the same `places_count` as `o`. `o` might be a copy made
     * before the event was removed, for example by a webhook. Such a copy lacks the event ID and
     * the seat labels, which are saved in the order only when the event is removed. */
    const struct order *newest = store_order(s, order_id(o));
    if (newest != NULL && newest->places_count == o->places_count) {
        o = newest;
    }
    struct order_row row;
    /* The order's field ORDER_REMOVED_PLACES has one record per ticket. Read the record of the
     * first ticket in o->places[i]. */
    struct span names = order_ticket_row(store_order_field(s, o, ORDER_REMOVED_PLACES),
                                         places_tickets(o->places, i));
    (void)order_row_next(ORDER_REMOVED_PLACES, &names, &row);
    return (struct place_names){ row.text[REMOVED_EVENT], row.text[REMOVED_SEAT],
                                 row.text[REMOVED_CATEGORY], row.text[REMOVED_CURRENCY] };
}

struct place_names order_place_names(const struct store *s, const struct order *o, uint32_t i)
{
    const struct event *ev = store_event_number(s, o->places[i].event);
    if (ev == NULL) {
        return removed_place_names(s, o, i);
    }
    uint32_t number = o->places[i].number;
    struct place_names names = { .event = ev->id, .currency = ev->currency };
    /* An ended order keeps its numbers when its event gets a smaller chart. */
    if ((number & ~PLACE_AREA) <
        (number & PLACE_AREA ? chart_areas(ev->chart) : chart_seats(ev->chart))) {
        names.seat = place_label(ev, number);
        names.category = chart_category_name(ev->chart, place_category(ev, number));
    }
    return names;
}

static bool same_line(const struct order_line *a, const struct order_line *b)
{
    return a->event == b->event && a->type == b->type && a->each == b->each &&
           span_eq(a->category, b->category);
}

/* If all of the order's tickets are for the same event, returns that event's number. Otherwise
 * returns 0. */
static uint32_t only_event_number(const struct order *o)
{
    uint32_t event = o->places_count > 0 ? o->places[0].event : 0;
    for (uint32_t i = 1; i < o->places_count; i++) {
        if (o->places[i].event != event) {
            return 0;
        }
    }
    return event;
}

/* Merges the price line `line` into a matching line of `out`, or appends it if there is none. */
static void add_ticket_line(struct order_lines *out, const struct order_line *line)
{
    uint32_t k = 0;
    while (k < out->count && !same_line(&out->line[k], line)) {
        k++;
    }
    /* If no line matches and the list is full, merge into the last line. That line then has tickets
     * with different prices, so its unit price is set to 0. */
    if (k == out->count && k == PLACE_LINES_MAX) {
        k--;
        out->line[k].each = 0;
    }
    if (k == out->count) {
        out->line[out->count++] = *line;
    } else {
        out->line[k].count += line->count;
        out->line[k].total += line->total;
    }
}

struct charge_totals {
    const struct store *store;
    const struct charges *charges;
    int64_t *amounts;
};

/* Moves the taxes of a named line or an adjustment to the totals of the order's taxes. An
 * adjustment keeps its added taxes, so that it stays the exact difference that tx:amend has made.
 */
static void move_taxes(void *arg, const struct bill_line *line)
{
    const struct charge_totals *totals = arg;
    const struct charges *c = totals->charges;
    const struct event *ev = store_event(totals->store, line->text[BILL_EVENT]);
    uint32_t named = 0;
    while (named < c->count &&
           !(c->list[named].named && line->text[BILL_PLACE].len > 0 &&
             span_eq(charge_text(&c->list[named]), line->text[BILL_TEXT]) &&
             span_eq(charge_source(&c->list[named]), line->text[BILL_SOURCE]))) {
        named++;
    }
    if (named == c->count && line->text[BILL_PLACE].len > 0) {
        return;
    }
    for (const struct bill_tax *tax = line->taxes; tax < line->taxes + line->taxes_count; tax++) {
        uint32_t best = c->count;
        for (uint32_t i = 0; i < c->count && (tax->included || named < c->count); i++) {
            const struct charge *one = &c->list[i];
            bool is_better = best == c->count || (ev != NULL && one->event == ev->number);
            if (is_better && charge_is_tax(one) && one->rate == tax->rate &&
                one->included == tax->included && span_eq(charge_text(one), tax->name)) {
                best = i;
            }
        }
        if (best < c->count) {
            totals->amounts[best] += tax->amount;
        }
        if (best < c->count && !tax->included) {
            totals->amounts[named] -= tax->amount;
        }
    }
}

/* A named line is stored more than once if tickets got their lines in different sequences. Moves
 * its whole amount to the first copy. */
static void join_named(const struct charges *c, int64_t *amounts)
{
    for (uint32_t i = 0; i < c->count; i++) {
        for (uint32_t k = 0; c->list[i].named && k < i && amounts[i] != 0; k++) {
            const struct charge *a = &c->list[k], *b = &c->list[i];
            if (charges_are_equal(a, b) ||
                (a->sets_price && b->sets_price && span_eq(charge_text(a), charge_text(b)))) {
                amounts[k] += amounts[i];
                amounts[i] = 0;
            }
        }
    }
}

/* Sets `amounts` to the total of each charge, and returns how much the charges add to the price. */
static int64_t sum_charges(const struct store *s, const struct order *o, const struct terms *t,
                           int64_t *amounts)
{
    int64_t total = terms_total(t, amounts), sum = 0;
    struct bill_line items_part;
    int64_t price = o->price - statement_adjust_items(o, o->price, &items_part);
    bool has_later_lines = total != price;
    for (uint32_t i = 0; i < t->charges.count; i++) {
        has_later_lines = has_later_lines || t->charges.list[i].named;
        sum += t->charges.list[i].included ? 0 : amounts[i];
    }
    if (has_later_lines) {
        join_named(&t->charges, amounts);
        statement_visit_tickets(s, o, t, price, move_taxes,
                                &(struct charge_totals){ s, &t->charges, amounts });
    }
    return sum;
}

/* Appends a price line for each charge (fee, tax or discount) with a nonzero amount, and returns
 * the sum that the charges add to the order's price. It is not inlined, because its stack frame is
 * large. */
static __attribute__((noinline)) int64_t add_charges(const struct store *s, const struct order *o,
                                                     struct order_lines *out)
{
    struct ticket_terms *storage = TERMS_ROOM(o->places, o->places_count);
    int64_t amounts[ORDER_CHARGES_MAX];
    struct terms *t = &out->terms;
    terms_load(t, storage, s, o);
    int64_t sum = sum_charges(s, o, t, amounts);
    for (uint32_t i = 0; i < t->charges.count; i++) {
        const struct charge *c = &t->charges.list[i];
        /* A charge that the ticket prices already include, such as VAT, adds nothing to the
         * total. */
        int64_t total = c->included ? 0 : amounts[i];
        uint32_t tickets = c->per_ticket ? terms_charged_tickets(t, i) : 1;
        /* The line's quantity is the number of tickets if that number times the charge's price
         * equals the total. Otherwise the quantity is 1. */
        uint32_t count = tickets > 0 && total == c->price * tickets ? tickets : 1;
        if (amounts[i] != 0) {
            out->line[out->count++] =
                (struct order_line){ .event = c->event != 0 ? c->event : only_event_number(o),
                                     .count = count,
                                     .each = total / (int64_t)count,
                                     .total = total,
                                     .text = charge_text(c),
                                     .included = c->included ? amounts[i] : 0,
                                     .rate = charge_is_tax(c) ? c->rate : 0,
                                     .kept = c->kept };
        }
    }
    t->tickets = NULL;
    t->count = 0;
    return sum;
}

/* Returns the ID of the event with this number, or an empty span. Searches the first `count` price
 * lines, and then the store. A price line keeps the ID even after the event has been removed. */
static struct span find_event_id(const struct store *s, const struct order_lines *lines,
                                 uint32_t count, uint32_t event)
{
    for (uint32_t i = 0; i < count; i++) {
        if (lines->line[i].event == event) {
            return lines->line[i].event_id;
        }
    }
    const struct event *ev = store_event_number(s, event);
    return ev != NULL ? ev->id : SPAN_EMPTY;
}

/* Adds an item to an equal one among the lines from `first` on, or appends a line for it. */
static void add_item_line(struct order_lines *out, uint32_t first, const struct sold_item *item)
{
    struct order_line line = { .event_id = item->event,
                               .each = item->price,
                               .text = item->text,
                               .item = item->id,
                               .kept = (item->flags & ITEM_NOT_REFUNDABLE) != 0 };
    struct order_line *same = &out->line[first], *end = &out->line[out->count];
    while (same < end && (!span_eq(same->item, line.item) || !span_eq(same->text, line.text) ||
                          !span_eq(same->event_id, line.event_id) || same->each != line.each ||
                          same->kept != line.kept)) {
        same++;
    }
    if (same == end) {
        out->line[out->count++] = line;
    }
    same->count += (uint32_t)item->count;
    same->total += item->price * item->count;
}

/* Appends the lines for the order's items and for their taxes, and returns their sum. As for
 * tickets, an adjustment changes only the taxes that are included. */
static __attribute__((noinline)) int64_t add_items(const struct order *o, struct order_lines *out)
{
    struct sold_item item;
    struct bill_line line, sum = { 0 };
    uint32_t first = out->count;
    for (struct span items = order_items(o); sold_item_next(&items, &item);) {
        add_item_line(out, first, &item);
        item_line(&item, &line);
        line_accumulate(&sum, &line, 1);
    }
    int64_t total = sum.amount;
    (void)statement_adjust_items(o, o->price, &line);
    for (uint32_t i = 0; i < sum.taxes_count; i++) {
        const struct bill_tax *tax = &sum.taxes[i];
        int64_t added = tax->included ? 0 : tax->amount;
        int64_t included = tax->amount - added;
        included += tax->included && i < line.taxes_count ? line.taxes[i].amount : 0;
        if (added != 0 || included != 0) {
            out->line[out->count++] = (struct order_line){ .count = 1,
                                                           .each = added,
                                                           .total = added,
                                                           .text = tax->name,
                                                           .included = included,
                                                           .rate = tax->rate };
        }
    }
    return total;
}

static void mark_ambiguous_taxes(struct order_line *first, const struct order_line *end)
{
    for (struct order_line *a = first; a < end; a++) {
        for (struct order_line *b = first; a->rate != 0 && b < a; b++) {
            if (b->rate != 0 && b->rate != a->rate && span_eq(a->text, b->text)) {
                a->shows_rate = b->shows_rate = true;
            }
        }
    }
}

void order_lines(const struct store *s, const struct order *o, struct order_lines *out)
{
    int64_t unexplained = o->price;
    const struct event *ev = NULL;
    out->count = 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        if (ev == NULL || ev->number != p->event) {
            ev = store_event_number(s, p->event);
        }
        /* Treat a count of 0 as 1, so that the division below is safe. */
        uint32_t count = p->count > 0 ? p->count : 1;
        struct order_line line = { .event = p->event,
                                   .type = p->type,
                                   .count = count,
                                   .each = p->price / (int64_t)count,
                                   .total = p->price };
        if (ev != NULL) {
            line.event_id = ev->id;
            line.category = chart_category_name(ev->chart, place_category(ev, p->number));
        } else { /* The event has been removed. */
            struct place_names names = removed_place_names(s, o, i);
            line.event_id = names.event;
            line.category = names.category;
        }
        unexplained -= p->price;
        add_ticket_line(out, &line);
    }
    uint32_t ticket_lines = out->count;
    unexplained -= store_order_field(s, o, ORDER_CHARGES).len > 0 ? add_charges(s, o, out) : 0;
    unexplained -= order_items(o).len > 0 ? add_items(o, out) : 0;
    mark_ambiguous_taxes(&out->line[ticket_lines], &out->line[out->count]);
    /* Any part of the price that the other lines do not account for is shown as a manual
     * adjustment. */
    if (unexplained != 0) {
        out->line[out->count++] = (struct order_line){ .event = only_event_number(o),
                                                       .count = 1,
                                                       .each = unexplained,
                                                       .total = unexplained,
                                                       .text = span_of("adjustment") };
    }
    /* The lines for charges and the adjustment have only an event number so far. Fill in their
     * event IDs. */
    for (uint32_t i = ticket_lines; i < out->count; i++) {
        if (out->line[i].item.len == 0) {
            out->line[i].event_id = find_event_id(s, out, ticket_lines, out->line[i].event);
        }
    }
}

__attribute__((noinline)) int64_t order_refund(const struct store *s, const struct order *o)
{
    struct ticket_terms *tickets = TERMS_ROOM(o->places, o->places_count);
    struct terms terms;
    terms_load(&terms, tickets, s, o);
    int64_t non_refundable =
        statement_not_refundable(&terms) + items_total(order_items(o), ITEM_NOT_REFUNDABLE);
    return o->price > non_refundable ? o->price - non_refundable : 0;
}

struct span order_currency(const struct store *s, const struct order *o)
{
    struct span currency = SPAN_EMPTY;
    for (uint32_t i = 0; i < o->places_count && currency.len == 0; i++) {
        if (i == 0 || o->places[i].event != o->places[i - 1].event) {
            const struct event *ev = store_event_number(s, o->places[i].event);
            currency = ev != NULL ? ev->currency : removed_place_names(s, o, i).currency;
        }
    }
    if (currency.len == 0 && o->fields_len > 0) {
        currency = order_origin(o).text[ORIGIN_CURRENCY];
    }
    uint32_t newest = currency.len == 0 ? ledger_newest(s, order_id(o)) : 0;
    if (newest != 0) {
        struct ledger_entry entry;
        ledger_read(s, newest, &entry);
        currency = entry.currency;
    }
    return currency;
}
