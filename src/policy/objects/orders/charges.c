/* Computes, serializes and updates the charges of an order. */
#include "policy/objects/orders/charges.h"

#include <string.h>

#include "store/order_fields.h"

#define FULL_RATE 100000 /* The rate that means 100%. */

/* Returns how many of the tickets in `places` the charge `c` applies to. */
uint32_t charge_tickets(const struct charge *c, const struct place *places, uint32_t count)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < count; i++) {
        /* Event 0 means all events, and `skip_free` exempts tickets that cost nothing. */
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
    /* Divide the price first, so that the product cannot overflow. Only the remainder needs
     * rounding. */
    int64_t share =
        price / whole * magnitude + (price % whole * magnitude * 2 + whole) / (whole * 2);
    return rate < 0 ? -share : share;
}

/* Returns the sum of the rates of charge `i`, which is included in the price, and of the adjacent
 * included charges of the same event. An example is several taxes on one net amount. */
static int64_t included_rate(const struct charges *c, uint32_t i)
{
    uint32_t event = c->list[i].event;
    int64_t rate = 0;
    while (i > 0 && c->list[i - 1].included && c->list[i - 1].event == event) {
        i--;
    }
    for (; i < c->count && c->list[i].included && c->list[i].event == event; i++) {
        rate += c->list[i].rate;
    }
    return rate;
}

/* Computes the amount of each charge (fee, tax or discount) for these priced places into `out`.
 * Returns the sum that the charges add to the price. */
int64_t charges_amounts(const struct charges *c, const struct place *places, uint32_t count,
                        int64_t out[ORDER_CHARGES_MAX])
{
    /* `base` is the price of the places plus the charges so far. `percent_base` is the amount that
     * the current percentage applies to. */
    int64_t sum = 0, base = 0, percent_base = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct charge *charge = &c->list[i];
        /* The charges are grouped by event. Each group starts from the price of that event's
         * places. */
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
        /* A fixed charge is due per ticket, or once if it applies to any ticket. */
        int64_t amount = charge->price * (charge->per_ticket ? tickets : tickets > 0);
        if (charge->rate != 0) {
            /* An included percentage, such as VAT, is extracted from an amount that contains it. */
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

/* Appends an order's charges to `out` in their stored encoding. */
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

/* Decodes the charges (fees, taxes and discounts) that are stored in an order into `out`. */
void charges_of_order(const struct store *s, const struct order *o, struct charges *out)
{
    struct span rows = store_order_field(s, o, ORDER_CHARGES);
    struct order_row row;
    out->count = 0;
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

/* Prevents charging a fixed per-order fee again for an order that was split off another order. If a
 * charge has the flag `split_off` in the list `stored`, the matching charge in the list `computed`
 * gets the same flag and a price of 0. */
void charges_keep_split_off(struct charges *computed, const struct charges *stored)
{
    for (uint32_t i = 0; i < computed->count; i++) {
        struct charge *charge = &computed->list[i];
        /* Only a fixed per-order charge can be marked. */
        for (uint32_t k = 0; k < stored->count && charge->rate == 0 && !charge->per_ticket; k++) {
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

/* Inserts charge `i` of the list `after` into the list `stored`, keeping it in front of the charges
 * that follow it in `after`. The position matters, because a tax applies only to the discounts and
 * fees before it. */
static void insert_charge(struct charges *stored, const struct charges *after, uint32_t i)
{
    uint32_t at = stored->count;
    /* Find the first of the following charges that `stored` has. If there is none, append. */
    for (uint32_t k = i + 1; k < after->count && at == stored->count; k++) {
        at = find_charge(stored, &after->list[k]);
    }
    memmove(&stored->list[at + 1], &stored->list[at],
            (stored->count - at) * sizeof stored->list[at]);
    stored->list[at] = after->list[i];
    stored->count++;
}

/* Applies the difference between the charges `previous` and `after` to an order's `stored` charges.
 * Returns whether they changed. */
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
    /* Adjust the charges that are in all three lists, and add those that are only in `after`. */
    for (uint32_t i = 0; i < after->count; i++) {
        const struct charge *now = &after->list[i];
        uint32_t before = find_charge(previous, now), k = find_charge(stored, now);
        if (before < previous->count && k < stored->count) {
            int64_t price = now->price - previous->list[before].price;
            int32_t rate = now->rate - previous->list[before].rate;
            stored->list[k].price += price;
            stored->list[k].rate += rate;
            changed = changed || price != 0 || rate != 0;
        } else if (before == previous->count && k == stored->count && k < ORDER_CHARGES_MAX) {
            insert_charge(stored, after, i);
            changed = true;
        }
    }
    return changed;
}
