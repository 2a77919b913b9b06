/* Decides which lines a change adds to an order's bill.
 *
 * A cancellation credits all lines of its tickets. What the venue keeps is charged again in lines
 * with the flag BILL_KEPT, which belong to the order and add up to its account's `kept`. */
#include "policy/objects/orders/order_bill.h"

#include "policy/objects/orders/statement.h"
#include "store/order_fields.h"

#include <string.h>

static int64_t smaller(int64_t a, int64_t b) { return a < b ? a : b; }

/* Adds to `out` the part `amount` of a positive line. */
static void add_part(struct bill_table *out, struct bill_line line, int64_t amount, int sign)
{
    if (amount != line.amount) {
        line_scale(&line, amount);
        line.count = 0;
    }
    bill_table_add(out, &line, sign);
}

/* A kept line may be all that is left of a bill, so it must not credit a tax. Its tax is negative
 * if the cancellation has raised that tax on other tickets, or by rounding. */
static struct bill_line without_negative_taxes(struct bill_line line)
{
    for (uint32_t i = 0; i < line.taxes_count; i++) {
        if (line.taxes[i].amount < 0) {
            line.taxes[i].base = line.taxes[i].amount = 0;
        }
    }
    return line;
}

static void add_retained(struct bill_table *out, struct bill_line line, int64_t amount)
{
    line_scale(&line, amount);
    line = without_negative_taxes(line);
    line.kind = BILL_FEE;
    line.flags = BILL_KEPT;
    line.text[BILL_TEXT] = span_of(RETAINED_TEXT);
    line.text[BILL_SOURCE] = span_of("policy");
    line.count = 1;
    bill_table_add(out, &line, 1);
}

/* What the ledger has recorded for an order. */
struct history {
    struct bill_table change; /* The lines to add. At first, the credits of all other lines. */
    struct bill_table kept;
    struct bill_table shares; /* The lines with BILL_PER_ORDER, as fees_add() merges them. */
};

static void read_history(const struct store *s, uint32_t newest, struct history *h)
{
    struct ledger_entry entry;
    struct bill_line line;
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        for (struct bill_reader r = { .bytes = entry.bill }; bill_next_line(&r, &line);) {
            bool kept = (line.flags & BILL_KEPT) != 0;
            bill_table_add(kept ? &h->kept : &h->change, &line, kept ? 1 : -1);
            if (line.flags & BILL_PER_ORDER) {
                fees_add(&h->shares, line, 1);
            }
        }
    }
}

/* Adds up what `change` credits: each non-refundable fee in `fees`, and the rest in `rest`. */
static void sum_credits(const struct bill_table *change, struct bill_table *fees,
                        struct bill_line *rest)
{
    for (uint32_t i = 0; i < change->count; i++) {
        struct bill_line line = change->rows[i];
        if (line.count == 0 && line.amount == 0) {
            continue;
        }
        if (line.flags & BILL_NOT_REFUNDABLE) {
            fees_add(fees, line, -1);
        } else {
            line_accumulate(rest, &line, -1);
        }
        if (line.count < 0 && rest->text[BILL_EVENT].len == 0) {
            rest->text[BILL_EVENT] = line.text[BILL_EVENT];
        }
    }
}

/* Returns how much of row `i` can be kept. A fee that moves to the order's tickets at another event
 * is not cancelled. */
static int64_t cancelled_amount(const struct bill_table *fees, uint32_t i)
{
    const struct bill_line *fee = &fees->rows[i];
    int64_t net = 0;
    for (uint32_t k = 0; k < fees->count; k++) {
        const struct bill_line *other = &fees->rows[k];
        bool counts = k <= i || other->amount < 0;
        net += counts && span_eq(other->text[BILL_TEXT], fee->text[BILL_TEXT]) ? other->amount : 0;
    }
    return smaller(fee->amount, net);
}

/* Adds kept lines for `amount`: the non-refundable fees that the change credits, and then a line
 * with the taxes of its other credits. */
static void keep(struct history *h, int64_t amount)
{
    struct bill_table fees = { 0 };
    struct bill_line rest = { 0 };
    sum_credits(&h->change, &fees, &rest);
    fees_add_rounding(&fees, &h->shares, 1);
    for (uint32_t i = 0; i < h->change.count; i++) {
        if (h->change.rows[i].flags & BILL_PER_ORDER) {
            fees_add(&h->shares, h->change.rows[i], 1);
        }
    }
    fees_add_rounding(&fees, &h->shares, -1);
    for (uint32_t i = 0; i < fees.count; i++) {
        int64_t part = smaller(amount, cancelled_amount(&fees, i));
        if (part > 0) {
            add_part(&h->change, without_negative_taxes(fees.rows[i]), part, 1);
            amount -= part;
        }
    }
    if (amount > 0) {
        add_retained(&h->change, rest, amount);
    }
    h->change.failed |= fees.failed;
    bill_table_close(&fees);
}

/* Keeps up to `amount` of the gift cards that the change credits. That part has paid for other
 * orders, whose revenue it is, so it stays a gift card. Returns the amount that it has kept. */
static int64_t keep_spent(struct history *h, int64_t amount)
{
    int64_t left = amount;
    for (uint32_t i = 0, credits = h->change.count; i < credits && left > 0; i++) {
        struct bill_line card = h->change.rows[i];
        if ((card.flags & BILL_LIABILITY) != 0 && card.amount < 0) {
            card.amount = smaller(left, -card.amount);
            card.count = 0;
            card.flags |= BILL_KEPT;
            bill_table_add(&h->change, &card, 1);
            left -= card.amount;
        }
    }
    return amount - left;
}

static void keep_named(struct history *h, int64_t amount, const struct kept_lines *lines,
                       struct span event)
{
    struct bill_line line = {
        .kind = BILL_FEE,
        .flags = BILL_KEPT,
        .text = { [BILL_EVENT] = event, [BILL_TEXT] = lines->text, [BILL_SOURCE] = lines->source },
        .count = 1,
        .amount = amount
    };
    bill_table_add(&h->change, &line, 1);
}

enum waiver_rank { RANK_EXACT, RANK_FIRST, RANK_SECOND, RANK_LAST, RANKS };

/* A waiver that names no line prefers one of exactly its amount, then the non-refundable fees if
 * they add up to it, and then the other lines. Refunds that the customer gave up come last. */
static enum waiver_rank rank_of(const struct bill_line *line, int64_t amount, bool fees_first)
{
    bool is_fee = (line->flags & BILL_NOT_REFUNDABLE) != 0;
    if (!is_fee && !span_is(line->text[BILL_TEXT], RETAINED_TEXT)) {
        return RANK_LAST;
    }
    if (line->amount == amount) {
        return RANK_EXACT;
    }
    return is_fee == fees_first ? RANK_FIRST : RANK_SECOND;
}

static bool is_at_other_event(const struct bill_line *line, struct span event)
{
    struct span own = line->text[BILL_EVENT];
    return event.len > 0 && own.len > 0 && !span_eq(own, event);
}

/* Returns the event of the first ticket or item that `change` credits, if any. */
static struct span credited_event(const struct bill_table *change)
{
    for (uint32_t i = 0; i < change->count; i++) {
        const struct bill_line *line = &change->rows[i];
        if (line->count < 0 && line->text[BILL_EVENT].len > 0) {
            return line->text[BILL_EVENT];
        }
    }
    return SPAN_EMPTY;
}

/* Credits kept lines for `total`, beginning with those that are called `text`. Those of `event`,
 * which may be empty, come before those of other events. */
static void waive(struct history *h, int64_t total, struct span text, struct span event)
{
    int64_t fees = 0, left = total;
    for (uint32_t i = 0; i < h->kept.count; i++) {
        const struct bill_line *line = &h->kept.rows[i];
        bool counts = (line->flags & BILL_NOT_REFUNDABLE) != 0 && !is_at_other_event(line, event);
        fees += counts ? line->amount : 0;
    }
    for (unsigned pass = 0; pass < 4 * RANKS; pass++) {
        for (uint32_t i = 0; i < h->kept.count && left > 0; i++) {
            const struct bill_line *line = &h->kept.rows[i];
            unsigned rank = rank_of(line, total, fees == total);
            rank += rank == RANK_LAST || is_at_other_event(line, event) ? RANKS : 0u;
            rank += span_eq(line->text[BILL_TEXT], text) ? 0u : 2u * RANKS;
            if (line->amount > 0 && rank == pass) {
                int64_t part = smaller(left, line->amount);
                add_part(&h->change, *line, part, -1);
                left -= part;
            }
        }
    }
}

/* The ledger entries of one change of the kept lines, and the later ones until the next change. */
struct kept_change {
    uint64_t recorded_ms;
    int64_t amount, tax; /* The sums of all of its kept lines. */
    int64_t listed;      /* The sum of the kept lines up to undo_until_ms. */
    bool has_event;
};

/* Reads the change that ends with the entry `serial`, and lists its kept lines up to undo_until_ms.
 * Returns the entry before the change, or 0. */
static uint32_t read_kept_change(const struct store *s, const struct effect *f, uint32_t serial,
                                 struct span event, struct kept_change *c, struct bill_table *out)
{
    struct ledger_entry entry;
    struct bill_line line;
    *c = (struct kept_change){ 0 };
    bill_table_clear(out);
    ledger_read(s, serial, &entry);
    for (int64_t kept = entry.account.kept; entry.account.kept == kept;) {
        bool is_listed = entry.recorded_ms <= f->kept_lines->undo_until_ms;
        struct bill_reader r = { .bytes = entry.bill };
        while (!entry.opening && bill_next_line(&r, &line)) {
            if ((line.flags & BILL_KEPT) == 0) {
                c->has_event |=
                    is_listed && line.count < 0 && span_eq(line.text[BILL_EVENT], event);
                continue;
            }
            c->amount += line.amount;
            for (uint32_t i = 0; i < line.taxes_count; i++) {
                c->tax += line.taxes[i].amount;
            }
            if (is_listed) {
                bill_table_add(out, &line, 1);
                c->listed += line.amount;
            }
        }
        c->recorded_ms = entry.recorded_ms;
        serial = entry.previous;
        if (serial == 0) {
            break;
        }
        ledger_read(s, serial, &entry);
    }
    return serial;
}

/* Removes one `value` from the array of int64_t in `values`, and returns whether it had one. */
static bool take_value(struct buf *values, int64_t value)
{
    for (size_t at = 0; at < values->len; at += sizeof value) {
        if (memcmp(values->data + at, &value, sizeof value) == 0) {
            values->len -= sizeof value;
            memmove(values->data + at, values->data + values->len, sizeof value);
            return true;
        }
    }
    return false;
}

/* Lists the kept lines of the newest change up to undo_until_ms that `f` reverses. Unless `event`
 * is empty, the change must credit something at that event. Returns false if there is none, as for
 * a change from before feature level 4.
 *
 * One transaction can make several changes of the same amount, whose taxes differ by rounding.
 * `only_standing` selects one from exactly undo_until_ms that no later change has reversed. */
static bool find_undone(const struct store *s, const struct effect *f, struct span event,
                        bool only_standing, struct bill_table *out)
{
    struct buf reversed_taxes = BUF_INIT;
    bool found = false;
    for (uint32_t serial = ledger_newest(s, f->id); serial != 0 && !found;) {
        struct kept_change c;
        serial = read_kept_change(s, f, serial, event, &c, out);
        found = serial != 0 && c.listed == -f->kept && (c.has_event || event.len == 0);
        if (only_standing && c.amount == f->kept) {
            buf_put(&reversed_taxes, &c.tax, sizeof c.tax);
        } else if (only_standing && c.amount == -f->kept && take_value(&reversed_taxes, -c.tax)) {
            found = false;
        }
        found = found && (!only_standing || c.recorded_ms == f->kept_lines->undo_until_ms);
    }
    out->failed |= reversed_taxes.failed;
    buf_free(&reversed_taxes);
    return found;
}

/* Mirrors the kept lines of the change that `f` undoes, and returns whether it found them. A fee
 * that has been waived since then is not credited again, and is taken out of f->kept. */
static bool undo_kept(const struct store *s, struct history *h, struct effect *f)
{
    struct bill_table undone = { 0 };
    struct span event = f->kept_lines->event;
    bool found = find_undone(s, f, event, /*only_standing=*/true, &undone) ||
                 find_undone(s, f, event, /*only_standing=*/false, &undone) ||
                 find_undone(s, f, SPAN_EMPTY, /*only_standing=*/false, &undone);
    for (uint32_t i = 0; found && i < undone.count; i++) {
        bill_table_add(&h->change, &undone.rows[i], -1);
        bill_table_add(&h->kept, &undone.rows[i], -1);
    }
    for (uint32_t i = 0; found && i < h->kept.count; i++) {
        if (h->kept.rows[i].amount < 0) {
            bill_table_add(&h->change, &h->kept.rows[i], -1);
            f->kept -= h->kept.rows[i].amount;
        }
    }
    h->change.failed |= undone.failed;
    bill_table_close(&undone);
    return found;
}

static void change_kept(const struct store *s, struct history *h, struct effect *f)
{
    static const struct kept_lines unspecified;
    const struct kept_lines *lines = f->kept_lines != NULL ? f->kept_lines : &unspecified;
    for (uint32_t i = 0; lines->correct != NULL && i < h->kept.count; i++) {
        struct bill_line line = h->kept.rows[i];
        if (line.amount > 0) {
            bill_table_add(&h->change, &line, -1);
            lines->correct(lines->arg, &line);
            bill_table_add(&h->change, &line, 1);
        }
    }
    bool is_undo = f->kept_lines != NULL && lines->undo_until_ms != 0;
    if (f->kept == 0 || (is_undo && undo_kept(s, h, f))) {
        return;
    }
    if (f->kept < 0) {
        struct span event = lines->event.len > 0 ? lines->event : credited_event(&h->change);
        waive(h, -f->kept, lines->text, event);
    } else if (lines->text.len == 0) {
        int64_t rest = f->kept - keep_spent(h, smaller(f->kept, lines->spent));
        if (rest > 0) {
            keep(h, rest);
        }
    } else {
        struct ledger_entry newest;
        ledger_read(s, ledger_newest(s, f->id), &newest);
        keep_named(h, f->kept, lines, newest.event);
    }
}

/* Applies the EFFECT_LEDGER `f` with the lines of `table`. */
static int record_lines(struct store *s, struct effect f, const struct bill_table *table,
                        struct error *e)
{
    struct buf lines = BUF_INIT;
    bill_encode(table->rows, table->count, &lines);
    f.set |= SET_BILL;
    f.bill = buf_span(&lines);
    int rc = table->failed || lines.failed ? error_set(e, ERR_NOMEM, "out of memory for the bill")
                                           : store_do(s, &f, e);
    buf_free(&lines);
    return rc;
}

/* Not inlined, because its stack frame is large. */
static __attribute__((noinline)) int record_sale(struct store *s, const struct effect *f,
                                                 struct error *e)
{
    struct terms terms;
    struct history h = { 0 };
    const struct order *o = store_order(s, f->id);
    read_history(s, ledger_newest(s, f->id), &h);
    if (o != NULL && o->status == ORDER_BOOKED) {
        struct ticket_terms *tickets = TERMS_ROOM(o->places, o->places_count);
        terms_load(&terms, tickets, s, o);
        statement_add(&h.change, s, o, &terms, o->price);
    }
    struct effect sale = *f;
    change_kept(s, &h, &sale);
    h.change.failed |= h.kept.failed;
    int rc = record_lines(s, sale, &h.change, e);
    bill_table_close(&h.change);
    bill_table_close(&h.kept);
    bill_table_close(&h.shares);
    return rc;
}

/* ---- Orders from before feature level 4 ---- */

/* Returns the serial number of the order's newest ledger entry if that has no bill, and else 0. */
static uint32_t newest_without_bill(const struct store *s, struct span id)
{
    struct ledger_entry entry;
    uint32_t newest = ledger_newest(s, id);
    if (newest != 0) {
        ledger_read(s, newest, &entry);
    }
    return newest != 0 && !entry.account.billed ? newest : 0;
}

/* The taxes of fees that were kept before feature level 4 are unknown. */
static void add_earlier_fees(struct bill_table *out, const struct store *s, const struct order *o)
{
    struct ledger_entry entry;
    uint32_t newest = ledger_newest(s, order_id(o));
    if (newest != 0) {
        ledger_read(s, newest, &entry);
    }
    if (newest != 0 && entry.account.kept > 0) {
        add_retained(out, (struct bill_line){ .text[BILL_EVENT] = entry.event },
                     entry.account.kept);
    }
}

void bill_add_unrecorded(struct bill_table *out, const struct store *s, const struct order *o,
                         const struct terms *t)
{
    if (order_live(o)) {
        statement_add(out, s, o, t, o->price);
    }
    if (!order_account(s, o).billed) {
        add_earlier_fees(out, s, o);
    }
}

static int open_bill(struct store *s, const struct order *o, const struct terms *t, uint32_t newest,
                     struct error *e)
{
    struct bill_table lines = { 0 };
    struct ledger_entry entry;
    int64_t price = -order_account(s, o).kept;
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        price += entry.sold;
    }
    if (o->status == ORDER_BOOKED || price != 0) {
        statement_add(&lines, s, o, t, price);
    }
    add_earlier_fees(&lines, s, o);
    struct effect f = {
        .kind = EFFECT_LEDGER, .ledger_kind = LEDGER_SALE, .id = order_id(o), .set = SET_OPENING
    };
    int rc = record_lines(s, f, &lines, e);
    bill_table_close(&lines);
    return rc;
}

static int save_shares(struct store *s, const struct order *o, const struct terms *t,
                       struct error *e)
{
    struct buf patch = BUF_INIT;
    size_t start = order_field_begin(&patch, ORDER_SHARES);
    terms_put_shares(&patch, t);
    order_field_end(&patch, start);
    struct effect f = { .kind = EFFECT_ORDER_FIELDS,
                        .id = order_id(o),
                        .fields = buf_span(&patch) };
    int rc = patch.failed ? error_set(e, ERR_NOMEM, "out of memory") : store_do(s, &f, e);
    buf_free(&patch);
    return rc;
}

static __attribute__((noinline)) int convert_order(struct store *s, const struct order *o,
                                                   bool lacks_shares, uint32_t newest,
                                                   struct error *e)
{
    struct ticket_terms *tickets = TERMS_ROOM(o->places, o->places_count);
    struct terms terms;
    terms_load(&terms, tickets, s, o);
    int rc = newest != 0 ? open_bill(s, o, &terms, newest, e) : 0;
    return rc == 0 && lacks_shares ? save_shares(s, o, &terms, e) : rc;
}

static int prepare_order(struct store *s, struct span id, struct error *e)
{
    const struct order *o = id.len > 0 ? store_order(s, id) : NULL;
    if (o == NULL || !order_typed(o)) {
        return 0;
    }
    bool lacks_shares = store_order_field(s, o, ORDER_CHARGES).len > 0 &&
                        store_order_field(s, o, ORDER_SHARES).len == 0;
    uint32_t newest = newest_without_bill(s, id);
    return lacks_shares || newest != 0 ? convert_order(s, o, lacks_shares, newest, e) : 0;
}

static bool changes_amounts(const struct effect *f)
{
    switch (f->kind) {
    case EFFECT_CONFIRM:
    case EFFECT_FINISH:
    case EFFECT_RESEAT:
    case EFFECT_SPLIT:
    case EFFECT_REINSTATE:
    case EFFECT_ORDER_PUT: return true;
    case EFFECT_TAKE: return f->late;
    case EFFECT_AMEND: return (f->set & SET_PRICE) != 0;
    case EFFECT_ORDER_FIELDS: return order_fields_find(f->fields, ORDER_SHARES).len > 0;
    case EFFECT_LEDGER: return f->kept != 0;
    default: return false;
    }
}

int bill_do_effect(struct store *s, const struct effect *f, struct error *e)
{
    bool is_sale = f->kind == EFFECT_LEDGER &&
                   (f->ledger_kind == LEDGER_SALE || f->ledger_kind == LEDGER_PAYMENT);
    bool needs_lines = is_sale && (f->set & SET_BILL) == 0, changes = changes_amounts(f);
    if (!needs_lines && !changes) {
        return store_do(s, f, e);
    }
    int rc = changes ? prepare_order(s, f->id, e) : 0;
    if (rc == 0 && f->kind == EFFECT_RESEAT) {
        rc = prepare_order(s, f->id2, e);
    }
    if (rc != 0) {
        return rc;
    }
    return needs_lines && newest_without_bill(s, f->id) == 0 ? record_sale(s, f, e)
                                                             : store_do(s, f, e);
}
