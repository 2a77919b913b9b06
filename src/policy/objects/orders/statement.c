/* Turns an order's terms into the lines of a bill, and puts each tax on the lines that it is for.
 */
#include "policy/objects/orders/statement.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "policy/objects/orders/order_lines.h"
#include "policy/objects/places.h"
#include "policy/vm/ruleset.h"

/* A net amount that is large enough for exact proportions of any tax rates. */
#define NOMINAL_NET ((int64_t)BILL_FULL_RATE * 1000)

static void clear_line(struct bill_line *line)
{
    memset(line, 0, offsetof(struct bill_line, taxes));
}

void line_accumulate(struct bill_line *sum, const struct bill_line *line, int sign)
{
    sum->amount += line->amount * sign;
    for (const struct bill_tax *tax = line->taxes; tax < line->taxes + line->taxes_count; tax++) {
        struct bill_tax *own = sum->taxes, *end = sum->taxes + sum->taxes_count;
        while (own < end && (own->rate != tax->rate || own->included != tax->included ||
                             !span_eq(own->name, tax->name))) {
            own++;
        }
        if (own == sum->taxes + BILL_TAXES_MAX) {
            continue;
        }
        if (own == end) {
            *own = (struct bill_tax){ tax->name, tax->rate, tax->included, 0, 0 };
            sum->taxes_count++;
        }
        own->base += tax->base * sign;
        own->amount += tax->amount * sign;
    }
}

void line_scale(struct bill_line *line, int64_t amount)
{
    struct bill_tax *end = line->taxes + line->taxes_count;
    if (line->amount <= 0) {
        line->amount = NOMINAL_NET;
        for (struct bill_tax *tax = line->taxes; tax < end; tax++) {
            tax->base = amount > 0 ? NOMINAL_NET : 0;
            tax->amount = proportion(tax->base, tax->rate, BILL_FULL_RATE);
            line->amount += tax->amount;
        }
    }
    int64_t whole = line->amount, part = amount < -whole ? -whole : amount;
    int64_t old_net = whole - bill_line_tax(line);
    for (struct bill_tax *tax = line->taxes; tax < end; tax++) {
        tax->amount = proportion(tax->amount, part, whole);
    }
    int64_t net = part - bill_line_tax(line);
    for (struct bill_tax *tax = line->taxes; tax < end; tax++) {
        tax->base = tax->base == old_net ? net : proportion(tax->base, part, whole);
    }
    line->amount = amount;
}

/* Sets `out` to the line `whole` at the positive `amount`. Unlike line_scale(), it takes the taxes
 * from their rates, so it does not multiply their rounding errors. */
static void scale_by_rates(const struct bill_line *whole, int64_t amount, struct bill_line *out)
{
    *out = *whole;
    struct bill_tax *end = out->taxes + out->taxes_count;
    int64_t net = whole->amount - bill_line_tax(whole);
    bool is_plausible = net > 0;
    for (const struct bill_tax *tax = out->taxes; tax < end; tax++) {
        is_plausible = is_plausible && tax->amount >= 0 && tax->base >= 0 &&
                       tax->base <= BILL_TAXES_MAX * whole->amount;
    }
    /* With a factor of 0, line_scale() uses the rates alone. */
    int64_t factor = is_plausible ? 100 * NOMINAL_NET / whole->amount + 1 : 0;
    out->amount = net * factor;
    for (struct bill_tax *tax = out->taxes; tax < end; tax++) {
        tax->base *= factor;
        tax->amount = tax->rate != 0 ? proportion(tax->base, tax->rate, BILL_FULL_RATE)
                                     : tax->amount * factor;
        out->amount += tax->amount;
    }
    line_scale(out, amount);
}

/* Like line_scale(), but the rates decide if the proportion would miss them. A discount always
 * stays in proportion, because it must not take back more tax than was charged. */
static void scale_within_rates(struct bill_line *line, int64_t amount)
{
    struct bill_line whole = *line;
    line_scale(line, amount);
    if (amount > 0 && bill_line_misses_rate(line, BILL_ROUNDING_MAX)) {
        scale_by_rates(&whole, amount, line);
    }
}

/* ---- The lines of one ticket ---- */

#define LOST_PARTS 1000

struct ticket_lines {
    uint32_t count;
    struct bill_line list[TICKET_CHARGES_MAX + 1]; /* The first is for the ticket itself. */
    /* The part of each line that the current charge is a percentage of. */
    int64_t percent_base[TICKET_CHARGES_MAX + 1];
    /* For the line of an amount per order, its share. It is NULL for other unnamed lines. */
    const struct share *shared[TICKET_CHARGES_MAX + 1];
    /* What rounding has taken from each tax of such a line, in 1 / LOST_PARTS of a minor unit. */
    int16_t lost[TICKET_CHARGES_MAX + 1][CORRECTED_TAXES_MAX];
    struct bill_line sum;
    /* The number of lines before the named ones, or 0 if the ticket was free before one of those.
     */
    uint32_t unnamed;
};

static void describe_charge(struct bill_line *line, const struct charge *c, int64_t amount)
{
    bool unmarked = c->rate > 0 && !c->included && !c->marked;
    line->kind = amount < 0 ? BILL_DISCOUNT : BILL_FEE;
    unsigned kept = BILL_NOT_REFUNDABLE | (charge_is_per_order(c) ? BILL_PER_ORDER : 0u);
    line->flags =
        (c->kept && !c->included && amount > 0 ? kept : 0u) | (unmarked ? BILL_UNMARKED : 0u);
    line->text[BILL_TEXT] = charge_text(c);
    line->text[BILL_SOURCE] = c->source_len > 0 ? charge_source(c) : span_of("policy");
    line->count = 1;
    line->amount = amount;
}

static void add_charge_line(struct ticket_lines *l, const struct charge *c, const struct share *s)
{
    int64_t amount = s->amount;
    if (c->included) { /* An included fee is a part of the ticket's price. */
        amount = amount < l->list[0].amount ? amount : l->list[0].amount;
        l->list[0].amount -= amount;
    }
    if (amount != 0) {
        l->percent_base[l->count] = 0;
        l->shared[l->count] = charge_is_per_order(c) ? s : NULL;
        memset(l->lost[l->count], 0, sizeof l->lost[0]);
        clear_line(&l->list[l->count]);
        describe_charge(&l->list[l->count++], c, amount);
    }
}

static int64_t magnitude(int64_t n) { return n < 0 ? -n : n; }

/* Divides a ticket's share of a tax among its lines. Each line gets its own rounded tax, except the
 * largest, which gets the rest. A fixed tax belongs to the line of the ticket itself. */
static void add_tax(struct ticket_lines *l, const struct charge *c, int64_t amount, int64_t whole)
{
    uint32_t count = c->rate != 0 ? l->count : 1, largest = 0;
    int64_t parts[TICKET_CHARGES_MAX + 1] = { 0 };
    for (uint32_t i = 0; i < count; i++) {
        parts[i] = proportion(l->percent_base[i], c->rate, whole);
        amount -= parts[i];
        largest = magnitude(l->percent_base[i]) > magnitude(l->percent_base[largest]) ? i : largest;
    }
    uint32_t position = l->list[0].taxes_count;
    for (uint32_t i = 1; i < count && position < CORRECTED_TAXES_MAX; i++) {
        if (l->shared[i] == NULL || i == largest) {
            continue;
        }
        int64_t odd = l->percent_base[i] % whole; /* The rest of the base has an exact tax. */
        int64_t lost = proportion(odd, (int64_t)c->rate * LOST_PARTS, whole) -
                       proportion(odd, c->rate, whole) * LOST_PARTS;
        l->lost[i][position] = (int16_t)lost;
        if ((uint8_t)(l->shared[i]->correction >> (8 * position)) != 0) { /* Round the other way. */
            int64_t cent = (lost > 0) - (lost < 0);
            parts[i] += cent;
            amount -= cent;
        }
    }
    parts[largest] += amount;
    for (uint32_t i = 0; i < count; i++) {
        struct bill_line *line = &l->list[i];
        if ((i == 0 || l->percent_base[i] != 0) && line->taxes_count < BILL_TAXES_MAX) {
            int64_t base = proportion(l->percent_base[i], BILL_FULL_RATE, whole);
            line->taxes[line->taxes_count++] =
                (struct bill_tax){ charge_text(c), c->rate, c->included, base, parts[i] };
        }
        line->amount += c->included ? 0 : parts[i];
    }
}

/* The base of an included tax is the line's net amount. If `keeps_own` is true, a percentage keeps
 * its base if it was taken out of another amount, for example together with an included fee. */
static void set_included_bases(struct bill_line *line, bool keeps_own)
{
    struct bill_tax *end = line->taxes + line->taxes_count;
    int64_t net = line->amount - bill_line_tax(line), price = net, whole = BILL_FULL_RATE;
    for (const struct bill_tax *tax = line->taxes; tax < end; tax++) {
        price += tax->included && tax->rate != 0 ? tax->amount : 0;
        whole += tax->included ? tax->rate : 0;
    }
    for (struct bill_tax *tax = line->taxes; tax < end; tax++) {
        if (tax->included && (!keeps_own || tax->rate == 0 ||
                              tax->base == proportion(price, BILL_FULL_RATE, whole))) {
            tax->base = net;
        }
    }
}

static bool is_part_of(int64_t part, int64_t whole)
{
    return whole < 0 ? whole <= part && part <= 0 : 0 <= part && part <= whole;
}

/* Corrects the taxes of a named line that follows the lines `before`, unless the line or the ticket
 * could not contain the result. A free ticket therefore has no tax. */
static void correct_taxes(struct bill_line *line, const struct bill_line *before,
                          uint32_t correction)
{
    struct bill_line new = *line;
    for (uint32_t i = 0; i < new.taxes_count &&i < CORRECTED_TAXES_MAX; i++) {
        struct bill_tax *tax = &new.taxes[i];
        tax->amount += tax->rate != 0 ? (int8_t)(correction >> (8 * i)) : 0;
        if (!is_part_of(tax->amount, new.amount) || before->taxes[i].amount + tax->amount < 0) {
            return;
        }
    }
    int64_t tax = bill_line_tax(&new), old_net = line->amount - bill_line_tax(line);
    for (uint32_t i = 0; i < new.taxes_count; i++) {
        new.taxes[i].base = new.taxes[i].base == old_net ? new.amount - tax : new.taxes[i].base;
    }
    if (is_part_of(tax, new.amount) && bill_line_tax(before) + tax <= before->amount + new.amount) {
        *line = new;
    }
}

/* Sets the amounts of a named line that follows the lines `before`. It has their taxes in
 * proportion, with the share's correction. What would miss a tax's rate is not used: the ticket may
 * have got another price since the correction, or may be too cheap for a proportion. */
static void scale_named(struct bill_line *line, const struct bill_line *before,
                        const struct share *share)
{
    *line = *before;
    line_scale(line, share->amount);
    if (share->correction != 0) {
        correct_taxes(line, before, share->correction);
    }
    if (bill_line_misses_rate(line, BILL_ROUNDING_MAX)) {
        *line = *before;
        scale_within_rates(line, share->amount);
        struct bill_line corrected = *line;
        correct_taxes(&corrected, before, share->correction);
        *line = bill_line_misses_rate(&corrected, BILL_ROUNDING_MAX) ? *line : corrected;
    }
}

/* Lists a ticket's lines, without its event and its place. */
static void list_ticket_lines(const struct terms *t, const struct ticket_terms *ticket,
                              struct ticket_lines *l)
{
    const struct share *end = ticket->shares + ticket->count;
    clear_line(&l->list[0]);
    l->count = 1;
    l->list[0].count = 1;
    l->list[0].amount = l->percent_base[0] = ticket->price;
    for (const struct share *s = ticket->shares; s < end; s++) {
        const struct charge *c = &t->charges.list[s->charge];
        for (uint32_t i = 0; !c->named && !c->same_base && i < l->count; i++) {
            l->percent_base[i] = l->list[i].amount;
        }
        if (charge_is_tax(c)) {
            uint32_t share = (uint32_t)(s - ticket->shares);
            add_tax(l, c, s->amount,
                    BILL_FULL_RATE + (c->included ? terms_included_rate(t, ticket, share) : 0));
        } else if (!c->named) {
            add_charge_line(l, c, s);
        }
    }
    clear_line(&l->sum);
    for (uint32_t i = 0; i < l->count; i++) {
        set_included_bases(&l->list[i], /*keeps_own=*/true);
        line_accumulate(&l->sum, &l->list[i], 1);
    }
    l->unnamed = l->count;
    for (const struct share *s = ticket->shares; s < end; s++) {
        if (t->charges.list[s->charge].named && s->amount != 0) {
            struct bill_line *line = &l->list[l->count++];
            scale_named(line, &l->sum, s);
            l->unnamed = l->sum.amount > 0 ? l->unnamed : 0;
            describe_charge(line, &t->charges.list[s->charge], s->amount);
            line_accumulate(&l->sum, line, 1);
        }
    }
}

bool statement_meets_rates(const struct terms *t)
{
    struct ticket_lines l;
    for (uint32_t i = 0; t->charges.count > 0 && i < t->count; i++) {
        list_ticket_lines(t, &t->tickets[i], &l);
        if (bill_line_misses_rate(&l.sum, (int64_t)BILL_ROUNDING_MAX * l.count)) {
            return false;
        }
    }
    return true;
}

/* ---- Rounding the taxes of amounts per order ---- */

/* A tax that misses its rate by no more than this is left alone, so that equal tickets of a small
 * order have equal lines. */
#define LOST_TOLERATED LOST_PARTS

/* Adds up in `lost` what rounding takes from each tax of each amount per order. With `corrects`, it
 * instead rounds the first shares the other way, until those sums are used up. Later tickets so
 * keep their lines when one leaves. */
static void visit_lost(struct terms *t, int32_t lost[][CORRECTED_TAXES_MAX], bool corrects)
{
    struct ticket_lines l;
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        memset((void *)l.shared, 0, sizeof l.shared);
        list_ticket_lines(t, ticket, &l);
        for (uint32_t i = 1; i < l.count; i++) {
            for (uint32_t k = 0; l.shared[i] != NULL && k < CORRECTED_TAXES_MAX; k++) {
                struct share *s = &ticket->shares[l.shared[i] - ticket->shares];
                int32_t *sum = &lost[s->charge][k];
                if (!corrects) {
                    *sum += l.lost[i][k];
                } else if (abs(*sum) > LOST_PARTS / 2 && (int64_t)*sum * l.lost[i][k] > 0) {
                    *sum -= *sum > 0 ? LOST_PARTS : -LOST_PARTS;
                    s->correction |= 1u << (8 * k);
                }
            }
        }
    }
}

/* Not inlined, because its callers can be nested and its stack frame is large. */
__attribute__((noinline)) void statement_round_shared(struct terms *t)
{
    int32_t lost[ORDER_CHARGES_MAX][CORRECTED_TAXES_MAX];
    bool any = false;
    uint32_t shares = 0;
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        for (struct share *s = ticket->shares; s < ticket->shares + ticket->count; s++) {
            if (charge_is_per_order(&t->charges.list[s->charge])) {
                s->correction = 0;
                shares++;
            }
        }
    }
    if (shares * (LOST_PARTS / 2) <= LOST_TOLERATED) {
        return;
    }
    memset(lost, 0, t->charges.count * sizeof *lost);
    visit_lost(t, lost, /*corrects=*/false);
    for (uint32_t i = 0; i < t->charges.count; i++) {
        for (uint32_t k = 0; k < CORRECTED_TAXES_MAX; k++) {
            lost[i][k] = abs(lost[i][k]) > LOST_TOLERATED ? lost[i][k] : 0;
            any = any || lost[i][k] != 0;
        }
    }
    if (any) {
        visit_lost(t, lost, /*corrects=*/true);
    }
}

/* ---- Rounding the taxes of named lines ---- */

/* Unrounded taxes are in these parts of a minor unit. */
#define FINE 1000000000

__extension__ typedef __int128 wide_int;

/* One tax of one ticket. */
struct ticket_tax {
    wide_int missing; /* The unrounded tax less the charged one. */
    uint32_t ticket, position;
};

static int64_t round_fine(wide_int n)
{
    n += FINE / 2;
    return (int64_t)(n / FINE - (n % FINE < 0));
}

/* Returns the tax that a ticket's total contains. Its last digit is rounded up, so that a sum never
 * falls just short of a half. */
static wide_int unrounded_tax(const struct ticket_lines *l, uint32_t position)
{
    struct bill_line sold;
    clear_line(&sold);
    for (uint32_t i = 0; i < l->unnamed; i++) {
        line_accumulate(&sold, &l->list[i], 1);
    }
    if (l->unnamed == 0 || sold.amount <= bill_line_tax(&sold)) { /* The rates decide. */
        sold = l->sum;
        sold.amount = 1;
        for (uint32_t i = 0; i < sold.taxes_count; i++) {
            sold.taxes[i].base = 1;
            sold.taxes[i].amount = 0;
        }
    }
    wide_int whole = (wide_int)(sold.amount - bill_line_tax(&sold)) * BILL_FULL_RATE, part = 0;
    for (uint32_t i = 0; i < sold.taxes_count; i++) {
        const struct bill_tax *tax = &sold.taxes[i];
        wide_int own = tax->rate != 0 ? (wide_int)tax->base * tax->rate
                                      : (wide_int)tax->amount * BILL_FULL_RATE;
        own = own < 0 ? 0 : own;
        whole += own;
        part = i == position ? own * l->sum.amount : part;
    }
    return part / whole * FINE + (part % whole * FINE + whole - 1) / whole;
}

static struct share *last_named(struct terms *t, uint32_t ticket)
{
    for (uint32_t k = t->tickets[ticket].count; k > 0; k--) {
        struct share *s = &t->tickets[ticket].shares[k - 1];
        if (t->charges.list[s->charge].named && s->amount != 0) {
            return s;
        }
    }
    return NULL;
}

/* Adds `amount` to the tax if the ticket's last named line can bear it. Returns what it added. */
static int64_t add_correction(struct terms *t, struct ticket_tax *tax, int64_t amount)
{
    struct ticket_lines l;
    struct share *s = last_named(t, tax->ticket);
    if (s == NULL || amount == 0 || tax->position >= CORRECTED_TAXES_MAX) {
        return 0;
    }
    list_ticket_lines(t, &t->tickets[tax->ticket], &l);
    int64_t wanted = l.sum.taxes[tax->position].amount + amount;
    uint32_t old = s->correction, shift = 8 * tax->position;
    uint32_t byte = (uint8_t)((old >> shift) + amount);
    s->correction = (old & ~(0xffu << shift)) | byte << shift;
    list_ticket_lines(t, &t->tickets[tax->ticket], &l);
    if (l.sum.taxes[tax->position].amount != wanted) {
        s->correction = old;
        return 0;
    }
    tax->missing -= (wide_int)amount * FINE;
    return amount;
}

static int most_missing_first(const void *a, const void *b)
{
    const struct ticket_tax *x = a, *y = b;
    return (x->missing != y->missing ? x->missing < y->missing : x->ticket > y->ticket) ? 1 : -1;
}

static bool is_tax(const struct charge *c, struct span name, int32_t rate, bool included)
{
    return charge_is_tax(c) && c->rate == rate && c->included == included &&
           span_eq(charge_text(c), name);
}

static void round_tax(struct terms *t, const struct charge *c, const bool *changed,
                      const bool *leaves)
{
    struct ticket_lines l;
    struct ticket_tax queue[ORDER_SEATS_MAX];
    uint32_t count = 0;
    wide_int missing = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        list_ticket_lines(t, &t->tickets[i], &l);
        for (uint32_t k = 0; k < l.sum.taxes_count && (leaves == NULL || !leaves[i]); k++) {
            const struct bill_tax *tax = &l.sum.taxes[k];
            if (is_tax(c, tax->name, tax->rate, tax->included)) {
                struct ticket_tax own = { unrounded_tax(&l, k) - (wide_int)tax->amount * FINE, i,
                                          k };
                if (changed[i]) {
                    (void)add_correction(t, &own, round_fine(own.missing));
                    queue[count++] = own;
                }
                missing += own.missing;
            }
        }
    }
    qsort(queue, count, sizeof *queue, most_missing_first);
    int64_t left = round_fine(missing);
    for (uint32_t i = 0; i < count && left != 0; i++) {
        left -= add_correction(t, &queue[left > 0 ? i : count - 1 - i], left > 0 ? 1 : -1);
    }
}

void statement_round_named(struct terms *t, const bool *changed, const bool *leaves)
{
    bool any = false;
    for (uint32_t i = 0; i < t->count; i++) {
        struct share *s = changed[i] ? last_named(t, i) : NULL;
        if (s != NULL) {
            s->correction = 0;
            any = true;
        }
    }
    for (uint32_t i = 0; any && i < t->charges.count; i++) {
        const struct charge *c = &t->charges.list[i], *first = t->charges.list;
        while (first < c && !is_tax(first, charge_text(c), c->rate, c->included)) {
            first++;
        }
        if (first == c && charge_is_tax(c) && c->rate != 0) {
            round_tax(t, c, changed, leaves);
        }
    }
}

/* ---- Non-refundable fees ---- */

void fees_add(struct bill_table *fees, struct bill_line line, int sign)
{
    line.flags = (line.flags | BILL_KEPT) & ~(unsigned)BILL_PER_ORDER;
    line.text[BILL_PLACE] = line.text[BILL_CATEGORY] = line.text[BILL_TYPE] = SPAN_EMPTY;
    bill_table_add(fees, &line, sign);
}

/* Computes the taxes of a sum of lines from their bases. An added tax with another base than the
 * one before it is also charged on the earlier taxes. */
static void round_taxes_once(struct bill_line *line)
{
    int64_t whole = BILL_FULL_RATE, price = line->amount, rise = 0, base_rise = 0, last_base = -1;
    struct bill_tax *end = line->taxes + line->taxes_count;
    for (const struct bill_tax *tax = line->taxes; tax < end; tax++) {
        if (tax->included && tax > line->taxes && !tax[-1].included) {
            return; /* The line does not say what such a tax is included in. */
        }
        whole += tax->included ? tax->rate : 0;
        price -= tax->included ? 0 : tax->amount;
    }
    for (struct bill_tax *tax = line->taxes; tax < end; tax++) {
        if (tax->included) {
            tax->amount = proportion(price, tax->rate, whole);
            continue;
        }
        base_rise = tax->base == last_base ? base_rise : rise;
        last_base = tax->base;
        tax->base += base_rise;
        int64_t amount = proportion(tax->base, tax->rate, BILL_FULL_RATE);
        rise += amount - tax->amount;
        tax->amount = amount;
    }
    line->amount += rise;
    set_included_bases(line, /*keeps_own=*/false);
}

void fees_add_rounding(struct bill_table *fees, const struct bill_table *shares, int sign)
{
    for (uint32_t i = 0; i < shares->count; i++) {
        struct bill_line rounded = shares->rows[i];
        round_taxes_once(&rounded);
        bill_table_add(fees, &rounded, sign);
        bill_table_add(fees, &shares->rows[i], -sign);
    }
    fees->failed |= shares->failed;
}

int64_t statement_not_refundable(const struct terms *t)
{
    struct ticket_lines lines;
    struct bill_table shares = { 0 };
    int64_t sum = 0;
    for (uint32_t i = 0; t->charges.count > 0 && i < t->count; i++) {
        list_ticket_lines(t, &t->tickets[i], &lines);
        for (struct bill_line *line = lines.list; line < lines.list + lines.count; line++) {
            sum += line->flags & BILL_NOT_REFUNDABLE ? line->amount : 0;
            if ((line->flags & BILL_PER_ORDER) != 0 && line->taxes_count > 0) {
                line->text[BILL_EVENT] =
                    span_make((const char *)&t->tickets[i].event, sizeof(uint32_t));
                fees_add(&shares, *line, 1);
            }
        }
    }
    for (uint32_t i = 0; i < shares.count; i++) {
        sum -= shares.rows[i].amount;
        round_taxes_once(&shares.rows[i]);
        sum += shares.rows[i].amount;
    }
    bill_table_close(&shares);
    return sum;
}

/* ---- The lines of an order ---- */

static void set_place(struct ticket_lines *l, const struct store *s, const struct order *o,
                      uint32_t place)
{
    const struct event *ev = store_event_number(s, o->places[place].event);
    struct place_names names = order_place_names(s, o, place);
    bool has_list = ev != NULL && span_is(ev->ruleset, PRODUCTIONS_RULESET);
    l->list[0].text[BILL_SOURCE] = span_of(has_list ? BILL_SOURCE_LIST : "policy");
    for (struct bill_line *line = l->list; line < l->list + l->count; line++) {
        line->text[BILL_EVENT] = names.event;
        line->text[BILL_PLACE] = names.seat;
        line->text[BILL_CATEGORY] = names.category;
        line->text[BILL_TYPE] = store_name(s, o->places[place].type);
    }
}

static bool has_amounts(const struct terms *t, int64_t price)
{
    bool any = price != 0;
    for (uint32_t i = 0; i < t->count && !any; i++) {
        any = t->tickets[i].price != 0;
        for (uint32_t k = 0; k < t->tickets[i].count; k++) {
            any = any || t->tickets[i].shares[k].amount != 0;
        }
    }
    return any;
}

static void describe_adjustment(struct bill_line *line)
{
    line->kind = line->amount < 0 ? BILL_DISCOUNT : BILL_FEE;
    line->text[BILL_TEXT] = span_of(ADJUSTMENT_TEXT);
    line->text[BILL_SOURCE] = span_of("policy");
    line->count = 1;
}

void statement_visit_tickets(const struct store *s, const struct order *o, const struct terms *t,
                             int64_t price, void (*visit)(void *, const struct bill_line *),
                             void *arg)
{
    struct ticket_lines lines;
    struct bill_line rest;
    if (!has_amounts(t, price)) {
        return;
    }
    clear_line(&rest);
    for (uint32_t i = 0; i < t->count; i++) {
        list_ticket_lines(t, &t->tickets[i], &lines);
        set_place(&lines, s, o, t->tickets[i].place);
        for (uint32_t k = 0; k < lines.count; k++) {
            visit(arg, &lines.list[k]);
        }
        /* If all tickets are free, the first one alone decides the taxes of an adjustment. */
        if (i == 0 || lines.sum.amount != 0) {
            line_accumulate(&rest, &lines.sum, 1);
        }
        rest.text[BILL_EVENT] = i == 0 ? lines.list[0].text[BILL_EVENT] : rest.text[BILL_EVENT];
    }
    if (price != rest.amount) {
        scale_within_rates(&rest, price - rest.amount);
        describe_adjustment(&rest);
        visit(arg, &rest);
    }
}

int64_t statement_adjust_items(const struct order *o, int64_t price, struct bill_line *out)
{
    struct sold_item item;
    struct bill_line line;
    clear_line(out);
    for (struct span items = order_items(o); sold_item_next(&items, &item);) {
        item_line(&item, &line);
        line_accumulate(out, &line, 1);
    }
    int64_t total = out->amount;
    if (order_items(o).len == 0 || price == total || (price > total && o->places_count > 0)) {
        clear_line(out);
        return total;
    }
    scale_within_rates(out, price - total);
    return price;
}

static void add_to_table(void *table, const struct bill_line *line)
{
    bill_table_add(table, line, 1);
}

void statement_add(struct bill_table *out, const struct store *s, const struct order *o,
                   const struct terms *t, int64_t price)
{
    struct sold_item item;
    struct bill_line line, adjustment;
    statement_visit_tickets(s, o, t, price - statement_adjust_items(o, price, &adjustment),
                            add_to_table, out);
    for (struct span items = order_items(o); sold_item_next(&items, &item);) {
        item_line(&item, &line);
        bill_table_add(out, &line, 1);
    }
    if (adjustment.amount != 0) {
        describe_adjustment(&adjustment);
        bill_table_add(out, &adjustment, 1);
    }
}
