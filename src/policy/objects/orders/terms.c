/* Reads, changes and encodes the terms of an order's tickets. */
#include "policy/objects/orders/terms.h"

#include <string.h>

#include "base/assert.h"
#include "store/ledger/entry_rows.h"
#include "store/order_fields.h"

/* In a row of ORDER_SHARES, this is added to the position of a share whose `set_price` follows.
 * Releases before 0.8.0 skip such a pair, and read the share as a plain amount. */
#define SET_PRICE_POSITION  64
/* They also skip this position, which `agreed_for` follows. Without it, that is the price. */
#define AGREED_FOR_POSITION 127

void terms_init(struct terms *t, struct ticket_terms *tickets, const struct place *places,
                uint32_t count)
{
    t->tickets = tickets;
    t->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct place left = places[i];
        left.price = left.price < 0 ? 0 : left.price; /* Older releases could store less. */
        for (; left.count > 0; left.count--) {
            ASSERT(t->count < ORDER_SEATS_MAX);
            struct ticket_terms *ticket = &tickets[t->count++];
            ticket->price = ticket->agreed_for = place_share(&left, 1);
            ticket->event = left.event;
            ticket->place = i;
            ticket->count = 0;
            left.price -= ticket->price;
        }
    }
}

/* A policy can write any bytes to the field, so invalid shares are skipped. */
static void read_shares(struct ticket_terms *ticket, struct span encoded_row,
                        const struct charges *charges)
{
    struct order_row row;
    if (!order_row_next(ORDER_SHARES, &encoded_row, &row) || row.text[0].len == 0) {
        return;
    }
    struct reader r;
    reader_init(&r, row.text[0].data, row.text[0].len);
    uint64_t next = 0;
    for (uint64_t n = reader_varint(&r); n > 0 && !r.failed; n--) {
        uint64_t charge = reader_varint(&r);
        int64_t amount = reader_svarint(&r);
        if (!r.failed && charge >= next && charge < charges->count && amount >= -PRICE_MAX &&
            amount <= PRICE_MAX && ticket->count < TICKET_CHARGES_MAX) {
            ticket->shares[ticket->count++] =
                (struct share){ .amount = amount, .charge = (uint32_t)charge };
            next = charge + 1;
        }
    }
    while (!r.failed && reader_left(&r) > 0) {
        uint64_t share = reader_varint(&r), value = reader_varint(&r);
        uint64_t priced = share - SET_PRICE_POSITION;
        if (!r.failed && share < ticket->count) {
            ticket->shares[share].correction = (uint32_t)value;
        } else if (!r.failed && priced < ticket->count && value <= PRICE_MAX &&
                   charges->list[ticket->shares[priced].charge].sets_price) {
            ticket->shares[priced].set_price = (int64_t)value;
        } else if (!r.failed && share == AGREED_FOR_POSITION && value <= PRICE_MAX) {
            ticket->agreed_for = (int64_t)value;
        }
    }
}

/* Releases before 0.8.0 store a manager's price as a discount. Each ticket's price is what that
 * has left. */
static void upgrade_managers_price(struct terms *t, uint32_t charge)
{
    struct charge *c = &t->charges.list[charge];
    struct span source = charge_source(c);
    source.len = source.len < strlen(STAFF_SOURCE) ? source.len : strlen(STAFF_SOURCE);
    if (!c->named || c->sets_price || !span_is(charge_text(c), MANAGERS_PRICE_TEXT) ||
        !span_is(source, STAFF_SOURCE)) {
        return;
    }
    for (const struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        for (uint32_t k = 0; k < ticket->count; k++) {
            if (ticket->shares[k].charge == charge && ticket->shares[k].amount > 0) {
                return;
            }
        }
    }
    c->sets_price = true;
    for (uint32_t i = 0; i < t->count; i++) {
        int64_t total = terms_ticket_total(t, i);
        for (uint32_t k = t->tickets[i].count; k-- > 0;) {
            struct share *s = &t->tickets[i].shares[k];
            if (s->charge == charge) {
                s->set_price = total;
            }
            total -= t->charges.list[s->charge].named ? s->amount : 0;
        }
    }
}

void terms_load(struct terms *t, struct ticket_terms *tickets, const struct store *s,
                const struct order *o)
{
    terms_init(t, tickets, o->places, o->places_count);
    charges_of_order(s, o, &t->charges);
    if (t->charges.count == 0) {
        return;
    }
    struct span value = store_order_field(s, o, ORDER_SHARES), rows[ORDER_SEATS_MAX];
    if (value.len == 0) {
        terms_apply_by_event(t);
        return;
    }
    order_tickets_read(value, rows, t->count);
    for (uint32_t i = 0; i < t->count; i++) {
        read_shares(&tickets[i], rows[i], &t->charges);
    }
    terms_cap(t);
    for (uint32_t i = 0; i < t->charges.count; i++) {
        upgrade_managers_price(t, i);
    }
}

bool terms_has_agreed_price(const struct terms *t, const struct ticket_terms *ticket)
{
    for (uint32_t k = 0; k < ticket->count; k++) {
        if (charge_is_agreed(&t->charges.list[ticket->shares[k].charge])) {
            return true;
        }
    }
    return false;
}

static bool same_shares(const struct terms *t, const struct ticket_terms *a,
                        const struct ticket_terms *b)
{
    bool same =
        a->count == b->count && (a->agreed_for == b->agreed_for || !terms_has_agreed_price(t, a));
    for (uint32_t k = 0; same && k < a->count; k++) {
        same = a->shares[k].charge == b->shares[k].charge &&
               a->shares[k].amount == b->shares[k].amount &&
               a->shares[k].unused == b->shares[k].unused &&
               a->shares[k].correction == b->shares[k].correction;
    }
    return same;
}

void terms_put_shares(struct buf *out, const struct terms *t)
{
    struct buf shares = BUF_INIT, row = BUF_INIT;
    for (uint32_t first = 0, end = 0; t->charges.count > 0 && first < t->count; first = end) {
        const struct ticket_terms *ticket = &t->tickets[first];
        while (end < t->count && same_shares(t, &t->tickets[end], ticket)) {
            end++;
        }
        buf_clear(&shares);
        buf_clear(&row);
        buf_put_varint(&shares, ticket->count);
        for (uint32_t k = 0; k < ticket->count; k++) {
            const struct share *s = &ticket->shares[k];
            buf_put_varint(&shares, s->charge);
            /* terms_load() divides the sum again. */
            buf_put_svarint(&shares,
                            s->amount + (t->charges.list[s->charge].sets_price ? 0 : s->unused));
        }
        for (uint32_t k = 0; k < ticket->count; k++) {
            if (t->charges.list[ticket->shares[k].charge].sets_price) {
                buf_put_varint(&shares, SET_PRICE_POSITION + k);
                buf_put_varint(&shares, (uint64_t)ticket->shares[k].set_price);
            }
            if (ticket->shares[k].correction != 0) {
                buf_put_varint(&shares, k);
                buf_put_varint(&shares, ticket->shares[k].correction);
            }
        }
        if (terms_has_agreed_price(t, ticket)) {
            buf_put_varint(&shares, AGREED_FOR_POSITION);
            buf_put_varint(&shares, (uint64_t)ticket->agreed_for);
        }
        order_row_put(&row, ORDER_SHARES, &(struct order_row){ .text = { buf_span(&shares) } });
        out->failed |= shares.failed || row.failed;
        buf_put_varint(out, end - first);
        buf_put_span(out, buf_span(&row));
    }
    buf_free(&shares);
    buf_free(&row);
}

int64_t terms_ticket_total(const struct terms *t, uint32_t ticket)
{
    const struct ticket_terms *one = &t->tickets[ticket];
    int64_t total = one->price;
    for (uint32_t k = 0; k < one->count; k++) {
        total += t->charges.list[one->shares[k].charge].included ? 0 : one->shares[k].amount;
    }
    return total;
}

int64_t terms_usual_total(const struct terms *t, uint32_t ticket)
{
    const struct ticket_terms *one = &t->tickets[ticket];
    int64_t total = terms_ticket_total(t, ticket);
    bool is_later = false;
    for (const struct share *s = one->shares; s < one->shares + one->count; s++) {
        const struct charge *c = &t->charges.list[s->charge];
        is_later = is_later || charge_is_agreed(c);
        total -= is_later && c->named ? s->amount : 0;
    }
    return total;
}

int64_t terms_total(const struct terms *t, int64_t *amounts)
{
    int64_t total = 0;
    if (amounts != NULL) {
        memset(amounts, 0, t->charges.count * sizeof *amounts);
    }
    for (uint32_t i = 0; i < t->count; i++) {
        const struct ticket_terms *ticket = &t->tickets[i];
        total += terms_ticket_total(t, i);
        for (uint32_t k = 0; amounts != NULL && k < ticket->count; k++) {
            amounts[ticket->shares[k].charge] += ticket->shares[k].amount;
        }
    }
    return total;
}

uint32_t terms_charged_tickets(const struct terms *t, uint32_t charge)
{
    const struct charge *c = &t->charges.list[charge];
    uint32_t n = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct ticket_terms *ticket = &t->tickets[i];
        for (uint32_t k = 0; k < ticket->count; k++) {
            n += ticket->shares[k].charge == charge && !(c->skip_free && ticket->price == 0) &&
                 !(c->skip_discounted && c->per_ticket && ticket->shares[k].amount == 0);
        }
    }
    return n;
}

/* ---- Changing the charges ---- */

void terms_get_charges(const struct terms *t, uint32_t ticket, struct ticket_charges *out)
{
    const struct ticket_terms *one = &t->tickets[ticket];
    out->count = one->count;
    out->agreed_for = one->agreed_for;
    for (uint32_t k = 0; k < one->count; k++) {
        out->list[k] = t->charges.list[one->shares[k].charge];
        out->amounts[k] = one->shares[k].amount;
        out->corrections[k] = one->shares[k].correction;
        out->unused[k] = one->shares[k].unused;
    }
}

void ticket_charges_copy_entry(struct ticket_charges *all, uint32_t to, uint32_t from)
{
    all->list[to] = all->list[from];
    all->amounts[to] = all->amounts[from];
    all->corrections[to] = all->corrections[from];
    all->unused[to] = all->unused[from];
}

/* Returns the index of a charge that equals `c`, or all->count. The position of a charge decides
 * what it is computed from, so the search starts at `from`. A fixed charge per order is found
 * anywhere, because it must never be charged twice. */
static uint32_t find_equal(const struct charges *all, const struct charge *c, uint32_t from)
{
    uint32_t at = charge_is_per_order(c) ? 0 : from;
    while (at < all->count && !charges_are_equal(&all->list[at], c)) {
        at++;
    }
    return at;
}

static void insert_charge(struct terms *t, uint32_t at, const struct charge *c)
{
    struct charges *all = &t->charges;
    for (uint32_t i = 0; at < all->count && i < t->count; i++) {
        for (uint32_t k = 0; k < t->tickets[i].count; k++) {
            t->tickets[i].shares[k].charge += t->tickets[i].shares[k].charge >= at;
        }
    }
    memmove(&all->list[at + 1], &all->list[at], (all->count - at) * sizeof all->list[0]);
    all->list[at] = *c;
    all->count++;
}

static void add_share(struct ticket_terms *ticket, uint32_t charge,
                      const struct ticket_charges *from, uint32_t entry)
{
    uint32_t k = 0;
    while (k < ticket->count && ticket->shares[k].charge < charge) {
        k++;
    }
    if (k == ticket->count || ticket->shares[k].charge != charge) {
        memmove(&ticket->shares[k + 1], &ticket->shares[k],
                (ticket->count++ - k) * sizeof ticket->shares[0]);
        ticket->shares[k] = (struct share){ .charge = charge };
    }
    ticket->shares[k].amount += from->amounts[entry];
    ticket->shares[k].unused += from->unused[entry];
    ticket->shares[k].correction = from->corrections[entry];
}

bool terms_set_charges(struct terms *t, uint32_t ticket, const struct ticket_charges *charges)
{
    struct charges *all = &t->charges;
    t->tickets[ticket].count = 0;
    t->tickets[ticket].agreed_for = charges->agreed_for;
    for (uint32_t k = 0, from = 0; k < charges->count; k++) {
        uint32_t at = find_equal(all, &charges->list[k], from);
        if (at == all->count) {
            if (all->count == ORDER_CHARGES_MAX) {
                return false;
            }
            /* Insert the charge before the next one of the ticket that the order already has. */
            for (uint32_t next = k + 1; next < charges->count && at == all->count; next++) {
                at = find_equal(all, &charges->list[next], from);
                at = at < from ? all->count : at;
            }
            insert_charge(t, at, &charges->list[k]);
        }
        add_share(&t->tickets[ticket], at, charges, k);
        from = at < from ? from : at + 1;
    }
    return true;
}

void terms_drop_unused(struct terms *t)
{
    uint32_t new_index[ORDER_CHARGES_MAX] = { 0 }, count = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = 0; k < t->tickets[i].count; k++) {
            new_index[t->tickets[i].shares[k].charge] = 1;
        }
    }
    for (uint32_t c = 0; c < t->charges.count; c++) {
        if (new_index[c] != 0) {
            new_index[c] = count;
            memmove(&t->charges.list[count++], &t->charges.list[c], sizeof(struct charge));
        }
    }
    t->charges.count = count;
    for (uint32_t i = 0; i < t->count; i++) {
        for (uint32_t k = 0; k < t->tickets[i].count; k++) {
            t->tickets[i].shares[k].charge = new_index[t->tickets[i].shares[k].charge];
        }
    }
}

/* Returns the event of the tickets that share a charge, or 0 if they have several. */
static uint32_t event_of_holders(const struct terms *t, uint32_t charge)
{
    uint32_t event = 0;
    for (const struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        for (uint32_t k = 0; k < ticket->count; k++) {
            if (ticket->shares[k].charge == charge && ticket->event != event) {
                if (event != 0) {
                    return 0;
                }
                event = ticket->event;
            }
        }
    }
    return event;
}

/* Gives a charge another event, unless it would then equal another. Returns whether it has it. */
static bool set_event(struct charges *all, uint32_t charge, uint32_t event)
{
    struct charge changed = all->list[charge];
    changed.event = event;
    if (find_equal(all, &changed, 0) == all->count) {
        all->list[charge].event = event;
    }
    return all->list[charge].event == event;
}

void terms_follow_tickets(struct terms *t)
{
    for (uint32_t i = 0; i < t->charges.count; i++) {
        const struct charge *c = &t->charges.list[i];
        if (c->event != 0 && !set_event(&t->charges, i, event_of_holders(t, i))) {
            (void)set_event(&t->charges, i, 0);
        }
    }
}

void terms_sum_shares(const struct terms *t, int64_t amounts[ORDER_CHARGES_MAX])
{
    (void)terms_total(t, amounts);
    for (const struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        for (uint32_t k = 0; k < ticket->count; k++) {
            const struct share *s = &ticket->shares[k];
            amounts[s->charge] += t->charges.list[s->charge].sets_price ? 0 : s->unused;
        }
    }
}

void terms_freeze(struct terms *t)
{
    int64_t amounts[ORDER_CHARGES_MAX];
    terms_sum_shares(t, amounts);
    for (uint32_t i = 0; i < t->charges.count; i++) {
        struct charge *c = &t->charges.list[i];
        if (charge_is_per_order(c)) {
            c->price = amounts[i];
        }
    }
}
