/* Compares and serializes the charges of an order. */
#include "policy/objects/orders/charges.h"

#include <stddef.h>
#include <string.h>

#include "store/ledger/bill.h"
#include "store/order_fields.h"

static uint8_t copy_text(char *to, size_t room, struct span text)
{
    size_t len = text.len < room ? text.len : room;
    while (len > 0 && len < text.len && (text.data[len] & 0xc0) == 0x80) {
        len--;
    }
    if (len > 0) {
        memcpy(to, text.data, len);
    }
    return (uint8_t)len;
}

void charge_set_texts(struct charge *c, struct span text, struct span source)
{
    c->text_len = copy_text(c->text, sizeof c->text, text);
    c->source_len = copy_text(c->source, sizeof c->source, source);
}

bool charges_are_equal(const struct charge *a, const struct charge *b)
{
    if (a->event != b->event || !span_eq(charge_text(a), charge_text(b))) {
        return false;
    }
    return (charge_is_per_order(a) && charge_is_per_order(b)) ||
           (a->price == b->price && a->rate == b->rate && charge_flags(a) == charge_flags(b) &&
            span_eq(charge_source(a), charge_source(b)));
}

void charges_copy(struct charges *to, const struct charges *from)
{
    to->count = from->count;
    memcpy(to->list, from->list, from->count * sizeof from->list[0]);
}

/* ---- Storage in the field ORDER_CHARGES ------------------------------------------------------ */

/* The members whose values are the bits of the column CHARGE_FLAGS, from the lowest bit. */
static const size_t flag_members[] = {
    offsetof(struct charge, per_ticket), offsetof(struct charge, included),
    offsetof(struct charge, kept),       offsetof(struct charge, same_base),
    offsetof(struct charge, skip_free),  offsetof(struct charge, split_off),
    offsetof(struct charge, marked),     offsetof(struct charge, tax),
    offsetof(struct charge, capped),     offsetof(struct charge, skip_discounted),
    offsetof(struct charge, named),      offsetof(struct charge, whole_order),
    offsetof(struct charge, lapses),     offsetof(struct charge, sets_price),
    offsetof(struct charge, raises),
};

int64_t charge_flags(const struct charge *c)
{
    int64_t flags = 0;
    for (size_t i = 0; i < sizeof flag_members / sizeof *flag_members; i++) {
        flags |= (int64_t)((const bool *)c)[flag_members[i]] << i;
    }
    return flags;
}

void charge_set_flags(struct charge *c, int64_t flags)
{
    for (size_t i = 0; i < sizeof flag_members / sizeof *flag_members; i++) {
        ((bool *)c)[flag_members[i]] = ((uint64_t)flags >> i & 1) != 0;
    }
    c->sets_price = c->sets_price && c->named;
}

void charges_put(struct buf *out, const struct charges *c)
{
    struct order_row row;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct charge *one = &c->list[i];
        row.text[CHARGE_TEXT] = (struct span){ one->text, one->text_len };
        row.number[CHARGE_PRICE] = one->price;
        row.number[CHARGE_RATE] = one->rate;
        row.number[CHARGE_EVENT] = one->event;
        row.number[CHARGE_FLAGS] = charge_flags(one);
        row.text[CHARGE_SOURCE] = charge_source(one);
        order_row_put(out, ORDER_CHARGES, &row);
    }
}

static int64_t clamp(int64_t n, int64_t min, int64_t max)
{
    return n < min ? min : n > max ? max : n;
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
        charge_set_texts(charge, row.text[CHARGE_TEXT], row.text[CHARGE_SOURCE]);
        charge_set_flags(charge, row.number[CHARGE_FLAGS]);
        /* A policy can write any numbers to the field, and the order must still get a valid bill.
         */
        bool may_be_negative = !charge->included && !charge->tax;
        charge->price = clamp(row.number[CHARGE_PRICE], -PRICE_MAX, PRICE_MAX);
        charge->rate = (int32_t)clamp(row.number[CHARGE_RATE],
                                      may_be_negative ? -BILL_FULL_RATE : 0, BILL_FULL_RATE);
        charge->event = (uint32_t)row.number[CHARGE_EVENT];
    }
}

/* Returns the stored charge that stands for `c`: the one for the same events, or else one that is
 * not marked `split_off`. */
static const struct charge *find_stored(const struct charges *stored, const struct charge *c)
{
    const struct charge *found = NULL;
    for (const struct charge *old = stored->list; old < stored->list + stored->count; old++) {
        if (old->named || !span_eq(charge_text(old), charge_text(c))) {
            continue;
        }
        if (old->event == c->event) {
            return old;
        }
        found = found == NULL || !old->split_off ? old : found;
    }
    return found;
}

void charges_keep_split_off(struct charges *computed, const struct charges *stored)
{
    for (struct charge *c = computed->list; c < computed->list + computed->count; c++) {
        const struct charge *old = charge_is_per_order(c) ? find_stored(stored, c) : NULL;
        if (old != NULL && old->split_off) {
            c->split_off = true;
            c->price = old->price;
        }
    }
}
