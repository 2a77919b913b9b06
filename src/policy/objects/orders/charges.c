/* Computes, serializes and updates the charges of an order. */
#include "policy/objects/orders/charges.h"

#include <string.h>

#include "base/json.h"
#include "base/json_read.h"
#include "policy/policy.h"

#define FULL_RATE 100000 /* The rate that means 100%. */

uint32_t charge_tickets(const struct charge *c, const struct place *places, uint32_t count)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < count; i++) {
        n += c->event == 0 || places[i].event == c->event ? places[i].count : 0;
    }
    return n;
}

/* Returns price * rate / whole for a nonnegative price, rounding halves away from zero. */
static int64_t share_of(int64_t price, int64_t rate, int64_t whole)
{
    int64_t size = rate < 0 ? -rate : rate;
    int64_t share = price / whole * size + (price % whole * size * 2 + whole) / (whole * 2);
    return rate < 0 ? -share : share;
}

int64_t charges_amounts(const struct charges *c, const struct place *places, uint32_t count,
                        int64_t out[ORDER_CHARGES_MAX])
{
    int64_t sum = 0, base = 0;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct charge *one = &c->list[i];
        if (i == 0 || one->event != one[-1].event) {
            base = 0;
            for (uint32_t k = 0; k < count; k++) {
                base += one->event == 0 || places[k].event == one->event ? places[k].price : 0;
            }
            base = base < 0 ? 0 : base; /* Older releases could leave negative prices. */
        }
        uint32_t tickets = charge_tickets(one, places, count);
        int64_t amount = one->price * (one->per_ticket ? tickets : tickets > 0);
        if (one->rate != 0) {
            amount = share_of(base, one->rate, one->included ? FULL_RATE + one->rate : FULL_RATE);
        }
        out[i] = amount;
        if (!one->included) {
            out[i] = amount < -base ? -base : amount;
            base += out[i];
            sum += out[i];
        }
    }
    return sum;
}

/* ---- Storage format: {"charges":[["Booking fee",150,0,0,1]],...} ----------------------------- */

enum charge_flag { PER_TICKET = 1, INCLUDED = 2, KEPT = 4 };

void charges_put(struct buf *out, const struct charges *c)
{
    buf_put(out, "[", 1);
    for (uint32_t i = 0; i < c->count; i++) {
        const struct charge *one = &c->list[i];
        int64_t flags = (one->per_ticket ? PER_TICKET : 0) | (one->included ? INCLUDED : 0) |
                        (one->kept ? KEPT : 0);
        const int64_t numbers[] = { one->price, one->rate, one->event, flags };
        json_put_comma(out);
        buf_put(out, "[", 1);
        json_put_string(out, span_make(one->text, one->text_len));
        for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++) {
            json_put_comma(out);
            json_put_int(out, numbers[k]);
        }
        buf_put(out, "]", 1);
    }
    buf_put(out, "]", 1);
}

/* Parses one stored charge after its opening bracket. Returns false if it is malformed. */
static bool read_charge(struct json_scan *scan, struct charge *out)
{
    int64_t numbers[4];
    if (json_next(scan) != JSON_STRING || scan->text.len > sizeof out->text) {
        return false;
    }
    out->text_len = (uint8_t)scan->text.len;
    memcpy(out->text, scan->text.data, scan->text.len);
    for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++) {
        if (json_next(scan) != JSON_INT) {
            return false;
        }
        numbers[k] = scan->integer;
    }
    out->price = numbers[0];
    out->rate = (int32_t)numbers[1];
    out->event = (uint32_t)numbers[2];
    out->per_ticket = (numbers[3] & PER_TICKET) != 0;
    out->included = (numbers[3] & INCLUDED) != 0;
    out->kept = (numbers[3] & KEPT) != 0;
    return json_next(scan) == JSON_LIST_END;
}

static void read_note(struct json_scan *scan, struct charges *out)
{
    if (json_next(scan) != JSON_OBJECT) {
        return;
    }
    while (json_next(scan) == JSON_KEY) {
        bool found = span_is(scan->text, "charges");
        const char *from = scan->p;
        enum json_token first = json_next(scan);
        struct span raw;
        if (!found || first != JSON_LIST) {
            if (!json_skip(scan, first, from, &raw)) {
                return;
            }
            continue;
        }
        while (out->count < ORDER_CHARGES_MAX && json_next(scan) == JSON_LIST &&
               read_charge(scan, &out->list[out->count])) {
            out->count++;
        }
        return;
    }
}

void charges_of_order(const struct store *s, const struct order *o, struct charges *out)
{
    char key[POLICY_NOTE_KEY_BYTES];
    struct span note;
    out->count = 0;
    /* The default policy has no charges, so its bookings skip the lookup. */
    if (o->policy != 0 && store_kv(s, policy_note_key(order_id(o), key), &note)) {
        struct json_scan scan;
        json_scan_init(&scan, note);
        read_note(&scan, out);
        json_scan_free(&scan);
    }
}

/* ---- Updating charges when the seats change -------------------------------------------------- */

/* Returns the index of the charge with the same event and text as `like`, or c->count if there is
 * none. */
static uint32_t find_charge(const struct charges *c, const struct charge *like)
{
    uint32_t i = 0;
    while (i < c->count && (c->list[i].event != like->event ||
                            !span_eq(span_make(c->list[i].text, c->list[i].text_len),
                                     span_make(like->text, like->text_len)))) {
        i++;
    }
    return i;
}

bool charges_apply_difference(struct charges *own, const struct charges *previous,
                              const struct charges *after)
{
    bool changed = false;
    for (uint32_t i = 0; i < previous->count; i++) {
        uint32_t k = find_charge(own, &previous->list[i]);
        if (k < own->count && find_charge(after, &previous->list[i]) == after->count) {
            changed = true;
            own->count--;
            memmove(&own->list[k], &own->list[k + 1], (own->count - k) * sizeof own->list[k]);
        }
    }
    for (uint32_t i = 0; i < after->count; i++) {
        const struct charge *now = &after->list[i];
        uint32_t before = find_charge(previous, now), k = find_charge(own, now);
        if (before < previous->count && k < own->count) {
            int64_t price = now->price - previous->list[before].price;
            int32_t rate = now->rate - previous->list[before].rate;
            own->list[k].price += price;
            own->list[k].rate += rate;
            changed = changed || price != 0 || rate != 0;
        } else if (before == previous->count && k == own->count && k < ORDER_CHARGES_MAX) {
            own->list[own->count++] = *now;
            changed = true;
        }
    }
    return changed;
}
