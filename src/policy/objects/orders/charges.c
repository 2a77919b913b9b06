/* Computes, serializes and updates the charges of an order. */
#include "policy/objects/orders/charges.h"

#include <string.h>

#include "store/order_fields.h"

#define FULL_RATE 100000 /* The rate that means 100%. */

uint32_t charge_tickets(const struct charge *c, const struct place *places, uint32_t count)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < count; i++) {
        /* A charge whose `event` is 0 applies to all events. A charge with `skip_free` does not
         * apply to tickets that cost nothing. */
        if ((c->event == 0 || places[i].event == c->event) &&
            !(c->skip_free && places[i].price == 0)) {
            n += places[i].count;
        }
    }
    return n;
}

/* Returns price * rate / whole for a nonnegative price, rounding halves away from zero. */
static int64_t share_of(int64_t price, int64_t rate, int64_t whole)
{
    int64_t magnitude = rate < 0 ? -rate : rate;
    /* To avoid overflow, split the price into a multiple of `whole` and a remainder. The first term
     * is the exact share of the multiple. The second term is the share of the remainder, rounded to
     * the nearest integer. */
    int64_t share =
        price / whole * magnitude + (price % whole * magnitude * 2 + whole) / (whole * 2);
    return rate < 0 ? -share : share;
}

/* Returns the total rate of the group that contains charge `i`. A group is a run of consecutive
 * charges that are included in the price of one event, such as several taxes on one net amount.
 * Charge `i` must be included in the price. */
static int64_t included_rate(const struct charges *c, uint32_t i)
{
    uint32_t event = c->list[i].event;
    int64_t rate = 0;
    /* Move back over the preceding charges that are included in the price of the same event. */
    while (i > 0 && c->list[i - 1].included && c->list[i - 1].event == event) {
        i--;
    }
    for (; i < c->count && c->list[i].included && c->list[i].event == event; i++) {
        rate += c->list[i].rate;
    }
    return rate;
}

int64_t charges_amounts(const struct charges *c, const struct place *places, uint32_t count,
                        int64_t out[ORDER_CHARGES_MAX])
{
    /* `base` is the price of the tickets plus the charges so far. `percent_base` is the amount that
     * the current percentage applies to. */
    int64_t sum = 0, base = 0, percent_base = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct charge *charge = &c->list[i];
        /* The list is grouped by event. For the first charge of each group, reset `base` to the
         * price of that event's tickets. Event 0 stands for all events. */
        if (i == 0 || charge->event != charge[-1].event) {
            base = 0;
            for (uint32_t k = 0; k < count; k++) {
                base +=
                    charge->event == 0 || places[k].event == charge->event ? places[k].price : 0;
            }
            base = base < 0 ? 0 : base; /* Older releases could leave negative prices. */
            percent_base = base;
        }
        percent_base = charge->same_base ? percent_base : base;
        uint32_t tickets = charge_tickets(charge, places, count);
        /* A fixed charge is multiplied by the number of tickets if `per_ticket` is set. Otherwise
         * it is multiplied by 1, or by 0 if it applies to no ticket. */
        int64_t amount = charge->price * (charge->per_ticket ? tickets : tickets > 0);
        if (charge->rate != 0) {
            /* If the price already includes the charge, divide by 100% plus all included rates. For
             * example, an included VAT of 20% is 20/120 of the price. */
            amount = share_of(percent_base, charge->rate,
                              FULL_RATE + (charge->included ? included_rate(c, i) : 0));
        }
        out[i] = amount;
        if (!charge->included) {
            /* A discount cannot make the price negative. */
            out[i] = amount < -base ? -base : amount;
            base += out[i];
            sum += out[i];
        }
    }
    return sum;
}

/* ---- Storage in the field ORDER_CHARGES ------------------------------------------------------ */

enum charge_flag {
    PER_TICKET = 1,
    INCLUDED = 2,
    KEPT = 4,
    SAME_BASE = 8,
    SKIP_FREE = 16,
    SPLIT_OFF = 32
};

void charges_put(struct buf *out, const struct charges *c)
{
    struct order_row row;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct charge *one = &c->list[i];
        row.text[CHARGE_TEXT] = (struct span){ one->text, one->text_len };
        row.number[CHARGE_PRICE] = one->price;
        row.number[CHARGE_RATE] = one->rate;
        row.number[CHARGE_EVENT] = one->event;
        row.number[CHARGE_FLAGS] =
            (one->per_ticket ? PER_TICKET : 0) | (one->included ? INCLUDED : 0) |
            (one->kept ? KEPT : 0) | (one->same_base ? SAME_BASE : 0) |
            (one->skip_free ? SKIP_FREE : 0) | (one->split_off ? SPLIT_OFF : 0);
        order_row_put(out, ORDER_CHARGES, &row);
    }
}

void charges_of_order(const struct store *s, const struct order *o, struct charges *out)
{
    struct span rows = store_order_field(s, o, ORDER_CHARGES);
    struct order_row row;
    out->count = 0;
    /* Each row of the field is one charge. Stop early if `out` is full, or if a row is malformed or
     * its text is too long. */
    while (rows.len > 0 && out->count < ORDER_CHARGES_MAX &&
           order_row_next(ORDER_CHARGES, &rows, &row) &&
           row.text[CHARGE_TEXT].len <= CHARGE_TEXT_BYTES_MAX) {
        struct charge *charge = &out->list[out->count++];
        int64_t flags = row.number[CHARGE_FLAGS];
        charge->text_len = (uint8_t)row.text[CHARGE_TEXT].len;
        if (charge->text_len > 0) {
            memcpy(charge->text, row.text[CHARGE_TEXT].data, charge->text_len);
        }
        charge->price = row.number[CHARGE_PRICE];
        charge->rate = (int32_t)row.number[CHARGE_RATE];
        charge->event = (uint32_t)row.number[CHARGE_EVENT];
        charge->per_ticket = (flags & PER_TICKET) != 0;
        charge->included = (flags & INCLUDED) != 0;
        charge->kept = (flags & KEPT) != 0;
        charge->same_base = (flags & SAME_BASE) != 0;
        charge->skip_free = (flags & SKIP_FREE) != 0;
        charge->split_off = (flags & SPLIT_OFF) != 0;
    }
}

/* ---- Updating charges when the seats change -------------------------------------------------- */

static bool have_same_text(const struct charge *a, const struct charge *b)
{
    return span_eq(span_make(a->text, a->text_len), span_make(b->text, b->text_len));
}

void charges_keep_split_off(struct charges *computed, const struct charges *stored)
{
    for (uint32_t i = 0; i < computed->count; i++) {
        struct charge *charge = &computed->list[i];
        /* Skip percentages and per-ticket charges, because `split_off` applies only to fixed
         * per-order charges. */
        if (charge->rate != 0 || charge->per_ticket) {
            continue;
        }
        for (uint32_t k = 0; k < stored->count; k++) {
            if (stored->list[k].split_off && have_same_text(charge, &stored->list[k])) {
                charge->split_off = true;
                charge->price = 0;
            }
        }
    }
}

/* Returns the index of the charge with the same event and text as `like`, or c->count if there is
 * none. */
static uint32_t find_charge(const struct charges *c, const struct charge *like)
{
    uint32_t i = 0;
    while (i < c->count &&
           (c->list[i].event != like->event || !have_same_text(&c->list[i], like))) {
        i++;
    }
    return i;
}

/* Inserts source->list[i] into the list `stored`. The new charge is placed before the charges that
 * follow it in `source`. The position matters, because a tax applies only to the discounts and fees
 * that precede the tax. */
static void insert_charge(struct charges *stored, const struct charges *source, uint32_t i)
{
    uint32_t at = stored->count;
    /* Find the first charge after source->list[i] that is also in `stored`, and insert before that
     * one. If there is none, append. */
    for (uint32_t k = i + 1; k < source->count && at == stored->count; k++) {
        at = find_charge(stored, &source->list[k]);
    }
    memmove(&stored->list[at + 1], &stored->list[at],
            (stored->count - at) * sizeof stored->list[at]);
    stored->list[at] = source->list[i];
    stored->count++;
}

bool charges_apply_difference(struct charges *stored, const struct charges *previous,
                              const struct charges *after)
{
    bool changed = false;
    /* Remove the charges that no longer apply. find_charge() returns the list's count if the list
     * lacks the charge. */
    for (uint32_t i = 0; i < previous->count; i++) {
        uint32_t k = find_charge(stored, &previous->list[i]);
        if (k < stored->count && find_charge(after, &previous->list[i]) == after->count) {
            changed = true;
            stored->count--;
            memmove(&stored->list[k], &stored->list[k + 1],
                    (stored->count - k) * sizeof stored->list[k]);
        }
    }
    /* Update the stored charges whose price or rate has changed. Also add the charges that apply
     * only to the new seats, unless `stored` already has them or is full. */
    for (uint32_t i = 0; i < after->count; i++) {
        const struct charge *now = &after->list[i];
        uint32_t previous_index = find_charge(previous, now), k = find_charge(stored, now);
        if (previous_index < previous->count && k < stored->count) {
            int64_t price_change = now->price - previous->list[previous_index].price;
            int32_t rate_change = now->rate - previous->list[previous_index].rate;
            stored->list[k].price += price_change;
            stored->list[k].rate += rate_change;
            changed = changed || price_change != 0 || rate_change != 0;
        } else if (previous_index == previous->count && k == stored->count &&
                   k < ORDER_CHARGES_MAX) {
            insert_charge(stored, after, i);
            changed = true;
        }
    }
    return changed;
}
