/* Computes the amounts of an order's charges, and shares them out among its tickets. */
#include "policy/objects/orders/terms.h"

#include <stdlib.h>
#include <string.h>

#include "policy/objects/orders/statement.h"
#include "store/ledger/bill.h"

__extension__ typedef __int128 wide_int; /* Holds the product of two amounts. */

/* Far above any valid price. It keeps the sums of hostile terms from overflowing. */
#define RUNNING_TOTAL_MAX (4 * PRICE_MAX)

int64_t proportion(int64_t amount, int64_t part, int64_t whole)
{
    wide_int product = (wide_int)amount * part, magnitude = product < 0 ? -product : product;
    magnitude = (magnitude * 2 + whole) / ((wide_int)whole * 2);
    return (int64_t)(product < 0 ? -magnitude : magnitude);
}

struct remainder {
    int64_t size;
    uint32_t index;
};

static int largest_first(const void *a, const void *b)
{
    const struct remainder *x = a, *y = b;
    return x->size != y->size ? (x->size < y->size ? 1 : -1) : (x->index > y->index ? 1 : -1);
}

void share_out(int64_t amount, int64_t *weights, uint32_t count)
{
    struct remainder remainders[ORDER_SEATS_MAX];
    int64_t sum = 0, sign = amount < 0 ? -1 : 1, left = amount * sign;
    for (uint32_t i = 0; i < count; i++) {
        sum += weights[i];
    }
    for (uint32_t i = 0; i < count; i++) {
        wide_int product = (wide_int)(amount * sign) * (sum > 0 ? weights[i] : 1);
        int64_t whole = sum > 0 ? sum : count, share = (int64_t)(product / whole);
        remainders[i] = (struct remainder){ (int64_t)(product - (wide_int)share * whole), i };
        weights[i] = share * sign;
        left -= share;
    }
    if (left > 0) {
        qsort(remainders, count, sizeof *remainders, largest_first);
    }
    for (uint32_t i = 0; i < count && i < left; i++) {
        weights[remainders[i].index] += sign;
    }
}

int64_t terms_included_rate(const struct terms *t, const struct ticket_terms *ticket,
                            uint32_t share)
{
    const struct charge *list = t->charges.list;
    int64_t rate = 0;
    while (share > 0 && list[ticket->shares[share - 1].charge].included) {
        share--;
    }
    for (; share < ticket->count && list[ticket->shares[share].charge].included; share++) {
        rate += list[ticket->shares[share].charge].rate;
    }
    return rate > 0 ? rate : 0;
}

bool terms_is_free(const struct terms *t, const struct ticket_terms *ticket)
{
    for (uint32_t k = 0; k < ticket->count; k++) {
        if (charge_makes_free(&t->charges.list[ticket->shares[k].charge])) {
            return true;
        }
    }
    return false;
}

/* The state of one ticket while its charges are computed in turn. */
struct progress {
    struct ticket_terms *ticket;
    uint32_t next;        /* The ticket's next share. */
    int64_t total;        /* The price plus the charges so far. */
    int64_t percent_base; /* What the current charge is a percentage of. */
    bool is_free;
};

/* The tickets that pay the current charge. */
struct payers {
    uint32_t count;
    struct progress *list[ORDER_SEATS_MAX];
    int64_t amounts[ORDER_SEATS_MAX];
};

/* Shares out `amount` in proportion to what the tickets cost so far. A discount is capped. */
static void share_by_totals(struct payers *p, int64_t amount)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        p->amounts[i] = p->list[i]->total;
        sum += p->amounts[i];
    }
    share_out(amount < -sum ? -sum : amount, p->amounts, p->count);
}

static void compute_per_ticket(const struct charge *c, struct payers *p)
{
    bool spills = false;
    for (uint32_t i = 0; i < p->count; i++) {
        bool exceeds = c->price < -p->list[i]->total;
        p->amounts[i] = exceeds ? -p->list[i]->total : c->price;
        spills = spills || (exceeds && !c->capped);
    }
    if (spills) {
        share_by_totals(p, c->price * p->count);
    }
}

/* Returns what a ticket's percentage is divided by. An included VAT of 20% is 20/120 of the price.
 */
static int64_t whole_rate(const struct terms *t, const struct charge *c, const struct progress *p)
{
    return BILL_FULL_RATE + (c->included ? terms_included_rate(t, p->ticket, p->next) : 0);
}

static void compute_percentage(const struct terms *t, const struct charge *c, struct payers *p,
                               const int64_t *given)
{
    int64_t base = 0, whole = whole_rate(t, c, p->list[0]);
    bool uniform = true;
    for (uint32_t i = 0; i < p->count; i++) {
        p->amounts[i] = p->list[i]->percent_base;
        base += p->amounts[i];
        uniform = uniform && whole_rate(t, c, p->list[i]) == whole;
    }
    int64_t amount = proportion(base, c->rate, whole);
    if (given != NULL && (!charge_is_tax(c) || llabs(*given - amount) <= BILL_ROUNDING_MAX)) {
        amount = *given;
    }
    amount = (amount < 0) == (c->rate < 0) ? amount : 0;
    if (amount < 0) {
        share_by_totals(p, amount);
    } else if (uniform) {
        share_out(amount, p->amounts, p->count);
    } else { /* The tickets were sold with different combinations of included taxes. */
        for (uint32_t i = 0; i < p->count; i++) {
            p->amounts[i] = proportion(p->amounts[i], c->rate, whole_rate(t, c, p->list[i]));
        }
    }
}

/* Returns the part of `amount` that can be added to a ticket that costs `total` so far. */
static int64_t capped(int64_t amount, int64_t total)
{
    amount = amount < -total ? -total : amount;
    return amount > RUNNING_TOTAL_MAX - total ? RUNNING_TOTAL_MAX - total : amount;
}

/* A free ticket's tax is rounded on its own, so that it changes nothing for the other tickets. */
static void charge_free_ticket(const struct terms *t, const struct charge *c, struct progress *p)
{
    int64_t tax = charge_is_tax(c) ? proportion(p->percent_base, c->rate, whole_rate(t, c, p)) : 0;
    p->ticket->shares[p->next++].amount = tax;
    p->total += c->included ? 0 : capped(tax, p->total);
}

static void find_payers(const struct terms *t, uint32_t charge, struct progress *all,
                        struct payers *out)
{
    const struct charge *c = &t->charges.list[charge];
    out->count = 0;
    for (struct progress *p = all; p < all + t->count; p++) {
        if (p->next == p->ticket->count || p->ticket->shares[p->next].charge != charge) {
            continue;
        }
        if (c->named) {
            p->next++;
            continue;
        }
        p->ticket->shares[p->next].unused = 0; /* The charge's price includes it. */
        p->percent_base = c->same_base ? p->percent_base : p->total;
        if (p->is_free) {
            charge_free_ticket(t, c, p);
        } else if ((c->skip_free && p->ticket->price == 0) ||
                   (c->skip_discounted && p->total == 0)) {
            p->ticket->shares[p->next++].amount = 0;
        } else {
            out->list[out->count++] = p;
        }
    }
}

/* Applies the limits of terms_compute_without_fee() to the new shares of a charge. */
static void limit_to_old_shares(const struct charge *c, struct payers *p)
{
    for (uint32_t i = 0; i < p->count; i++) {
        int64_t old = p->list[i]->ticket->shares[p->list[i]->next].amount;
        if ((charge_is_per_order(c) && c->price != 0) || (c->rate > 0 && p->amounts[i] > old)) {
            p->amounts[i] = old;
        }
    }
}

static struct share *current_share(const struct progress *p) { return &p->ticket->shares[p->next]; }

/* Exchanges the new shares of a charge for the stored ones, and stores the differences. */
static void extract_rounding(struct payers *p)
{
    for (uint32_t i = 0; i < p->count; i++) {
        struct share *share = current_share(p->list[i]);
        int64_t stored = share->amount;
        share->amount -= p->amounts[i];
        p->amounts[i] = stored;
    }
}

/* Adds those differences to the new shares, unless one exceeds a minor unit, belongs to a share
 * that is nothing or the whole ticket, or they would change a fixed amount. */
static void add_rounding(const struct charge *c, struct payers *p)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        int64_t extra = current_share(p->list[i])->amount;
        bool is_exact = p->amounts[i] == 0 || p->amounts[i] <= -p->list[i]->total;
        if (llabs(extra) > (is_exact ? 0 : 1)) {
            return;
        }
        sum += extra;
    }
    for (uint32_t i = 0; i < p->count && (c->rate != 0 || sum == 0); i++) {
        p->amounts[i] += current_share(p->list[i])->amount;
    }
}

enum computation { PLAIN, WITHOUT_FEE, EXTRACT_ROUNDING, WITH_ROUNDING };

static void compute(struct terms *t, const int64_t *percentages, const uint32_t *sequence,
                    enum computation kind)
{
    struct progress all[ORDER_SEATS_MAX];
    struct payers payers;
    for (uint32_t i = 0; i < t->count; i++) {
        struct ticket_terms *ticket = &t->tickets[sequence != NULL ? sequence[i] : i];
        all[i] =
            (struct progress){ ticket, 0, ticket->price, ticket->price, terms_is_free(t, ticket) };
    }
    for (uint32_t charge = 0; charge < t->charges.count; charge++) {
        const struct charge *c = &t->charges.list[charge];
        find_payers(t, charge, all, &payers);
        if (payers.count == 0) {
            continue;
        }
        if (c->rate != 0) {
            compute_percentage(t, c, &payers, percentages != NULL ? &percentages[charge] : NULL);
        } else if (c->per_ticket) {
            compute_per_ticket(c, &payers);
        } else {
            share_by_totals(&payers, c->price);
        }
        if (kind == WITHOUT_FEE) {
            limit_to_old_shares(c, &payers);
        } else if (kind == EXTRACT_ROUNDING) {
            extract_rounding(&payers);
        } else if (kind == WITH_ROUNDING) {
            add_rounding(c, &payers);
        }
        for (uint32_t i = 0; i < payers.count; i++) {
            struct progress *p = payers.list[i];
            if (kind != EXTRACT_ROUNDING) {
                current_share(p)->amount = payers.amounts[i];
            }
            p->next++;
            p->total += c->included ? 0 : capped(payers.amounts[i], p->total);
        }
    }
    if (kind != EXTRACT_ROUNDING) {
        terms_cap(t);
    }
}

void terms_compute(struct terms *t, const int64_t *percentages)
{
    compute(t, percentages, NULL, PLAIN);
    statement_round_shared(t);
}

void terms_compute_without_fee(struct terms *t) { compute(t, NULL, NULL, WITHOUT_FEE); }

void terms_extract_rounding(struct terms *t, const uint32_t *sequence)
{
    compute(t, NULL, sequence, EXTRACT_ROUNDING);
}

void terms_compute_with_rounding(struct terms *t, const uint32_t *sequence)
{
    compute(t, NULL, sequence, WITH_ROUNDING);
    statement_round_shared(t);
    if (!statement_meets_rates(t)) {
        terms_compute(t, NULL);
    }
}

int64_t terms_upgrade(const struct terms *t, const struct ticket_terms *ticket,
                      const struct charge *c)
{
    int64_t total = ticket->price - ticket->agreed_for, base = total;
    /* Equal standing tickets share their price, so a minor unit can pass from one to another. */
    if (!charge_is_agreed(c) || total <= 1) {
        return 0;
    }
    for (uint32_t k = 0; k < ticket->count; k++) {
        const struct charge *other = &t->charges.list[ticket->shares[k].charge];
        base = other->same_base ? base : total;
        if (!other->named && !other->included) {
            total += capped(proportion(base, other->rate, BILL_FULL_RATE), total);
        }
    }
    return total;
}

void terms_cap(struct terms *t)
{
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        int64_t total = ticket->price;
        bool is_free = terms_is_free(t, ticket);
        for (int named = 0; named < 2; named++) { /* Named lines come after all other charges. */
            for (struct share *s = ticket->shares; s < ticket->shares + ticket->count; s++) {
                const struct charge *c = &t->charges.list[s->charge];
                if (c->named != named) {
                    continue;
                }
                if (c->sets_price && !is_free) {
                    bool may_raise = c->raises && c->price == ticket->price;
                    int64_t most = s->set_price + terms_upgrade(t, ticket, c);
                    s->amount = most < total || may_raise ? most - total : 0;
                    s->amount = capped(s->amount, total);
                    total += s->amount;
                    continue;
                }
                int64_t whole = s->amount + s->unused;
                if (is_free && c->named) {
                    whole = charge_makes_free(c) ? -total : 0;
                }
                whole = whole < 0 && (c->included || charge_is_tax(c)) ? 0 : whole;
                s->amount = c->included ? whole : capped(whole, total);
                s->unused =
                    whole < 0 && (c->named || charge_is_per_order(c)) ? whole - s->amount : 0;
                total += c->included ? 0 : s->amount;
            }
        }
    }
}

void terms_apply_by_event(struct terms *t)
{
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        ticket->count = 0;
        for (uint32_t c = 0; c < t->charges.count && ticket->count < TICKET_CHARGES_MAX; c++) {
            if (charge_applies_at(&t->charges.list[c], ticket->event)) {
                ticket->shares[ticket->count++] = (struct share){ .charge = c };
            }
        }
    }
    compute(t, NULL, NULL, PLAIN); /* An order without stored shares has no corrections. */
}

/* Not inlined, because its callers can be nested and its stack frame is large. */
__attribute__((noinline)) int64_t charges_amounts(const struct charges *c,
                                                  const struct place *places, uint32_t count,
                                                  int64_t *amounts)
{
    struct ticket_terms *tickets = TERMS_ROOM(places, count);
    struct terms t;
    if (c->count == 0) {
        return 0;
    }
    terms_init(&t, tickets, places, count);
    charges_copy(&t.charges, c);
    int64_t before = terms_total(&t, NULL);
    terms_apply_by_event(&t);
    return terms_total(&t, amounts) - before;
}
