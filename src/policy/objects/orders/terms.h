/* The terms on which an order's tickets are sold: each ticket's price, the charges that apply to
 * it, and its share of each of them.
 *
 * From feature level 4, the field ORDER_SHARES stores the shares. "Order fields" in
 * docs/internals/storage-formats.md has the encoding. In an order without that field, a charge
 * applies to all tickets of its event, and the shares are computed.
 *
 * No ticket ever costs less than 0. No function here allocates memory or raises a Lua error. */
#ifndef USHER_POLICY_TERMS_H
#define USHER_POLICY_TERMS_H

#include <alloca.h>

#include "policy/objects/orders/charges.h"
#include "store/order_fields.h"

#define CORRECTED_TAXES_MAX 4
#define MANAGERS_PRICE_TEXT "Manager's price"

struct share {
    int64_t amount;
    uint32_t charge; /* An index into the order's charges. */
    /* Byte i, counted from the lowest, is a signed amount that is added to a named line's tax i. */
    uint32_t correction;
    union {
        /* The part of a named discount or a discount per order that the ticket is too cheap for, as
         * a negative amount. It applies again when the ticket costs more. */
        int64_t unused;
        int64_t set_price; /* Instead, if the charge has `sets_price`. */
    };
};

struct ticket_terms {
    int64_t price;
    /* What `price` was when the ticket got a manager's price. Without one, it has no meaning. */
    int64_t agreed_for;
    uint32_t event;
    uint32_t place; /* An index into the list of places that the ticket comes from. */
    uint32_t count;
    struct share shares[TICKET_CHARGES_MAX]; /* In the order of the charges. */
};

struct terms {
    uint32_t count;
    struct ticket_terms *tickets; /* The caller owns this array. */
    struct charges charges;
};

/* One ticket's charges and its shares of them, apart from any order. */
struct ticket_charges {
    uint32_t count;
    int64_t agreed_for; /* As in `struct ticket_terms`. */
    struct charge list[TICKET_CHARGES_MAX];
    int64_t amounts[TICKET_CHARGES_MAX];
    uint32_t corrections[TICKET_CHARGES_MAX];
    int64_t unused[TICKET_CHARGES_MAX]; /* Or `set_price`. */
};

/* A named line is a percentage only if it makes its tickets free. */
static inline bool charge_makes_free(const struct charge *c) { return c->named && c->rate < 0; }

/* Returns whether a line is a manager's price, or one of a plugin that works like it. */
static inline bool charge_is_agreed(const struct charge *c)
{
    return c->sets_price && !charge_is_usual(c);
}

/* Room for the tickets of `places`, until the calling function returns. An array for the largest
 * order would have 200 pages, and the stack's protection would touch each of them in every call. */
#define TERMS_ROOM(places, count)                                                                  \
    alloca(places_tickets(places, count) * sizeof(struct ticket_terms))

/* Lists the tickets of `places` without any shares, and leaves t->charges as it is. `tickets` must
 * have room for all of them, which are at most ORDER_SEATS_MAX. */
void terms_init(struct terms *t, struct ticket_terms *tickets, const struct place *places,
                uint32_t count);
/* Reads an order's stored terms. `tickets` is as for terms_init(). */
void terms_load(struct terms *t, struct ticket_terms *tickets, const struct store *s,
                const struct order *o);
/* Appends the shares as a value of the field ORDER_SHARES. It is empty if there are no charges. */
void terms_put_shares(struct buf *out, const struct terms *t);

/* Returns a ticket's price with all of its charges. */
int64_t terms_ticket_total(const struct terms *t, uint32_t ticket);
/* Returns what a ticket would cost without a manager's price, and without the lines after that. */
int64_t terms_usual_total(const struct terms *t, uint32_t ticket);
/* Returns whether the ticket has a line that is charge_is_agreed(). */
bool terms_has_agreed_price(const struct terms *t, const struct ticket_terms *ticket);
/* Returns whether the ticket has the line that makes it free. It then has no share of any other fee
 * or discount, and that line takes off its whole price and taxes, whatever they are. */
bool terms_is_free(const struct terms *t, const struct ticket_terms *ticket);
/* Returns the price of all tickets with their charges. Unless it is NULL, `amounts` receives the
 * total of each charge. */
int64_t terms_total(const struct terms *t, int64_t *amounts);
/* Returns how many tickets a charge applies to, without the free ones that it skips. */
uint32_t terms_charged_tickets(const struct terms *t, uint32_t charge);

void terms_get_charges(const struct terms *t, uint32_t ticket, struct ticket_charges *out);
/* Copies entry `from` of a ticket's charges over entry `to`. */
void ticket_charges_copy_entry(struct ticket_charges *all, uint32_t to, uint32_t from);
/* Gives a ticket these charges and shares instead of its own. A charge is added to the order unless
 * it has an equal one. Fixed charges per order are equal whatever their prices, and the order's own
 * price stays. Returns false if the order would have too many charges. */
bool terms_set_charges(struct terms *t, uint32_t ticket, const struct ticket_charges *charges);
/* Removes the charges that apply to no ticket. */
void terms_drop_unused(struct terms *t);
/* Ties each charge that has an event to the event of its tickets, or to none if they have several.
 * Saved terms and added tickets find the charge that way. Call it before you
 * store terms whose tickets may have moved. No amount changes. */
void terms_follow_tickets(struct terms *t);
/* Adds up the shares of each charge, with their unused parts. */
void terms_sum_shares(const struct terms *t, int64_t amounts[ORDER_CHARGES_MAX]);
/* Sets the price of each fixed charge per order to the sum of its shares, so that computing the
 * shares again does not bring back those of tickets that have left. */
void terms_freeze(struct terms *t);

/* ---- Computing the shares (shares.c) ---- */

/* Computes each charge once for all tickets that it applies to, and shares it out among them.
 *
 * The base of a percentage is the price of the tickets plus the preceding charges. The amount is
 * rounded to the nearest minor unit, with halves away from zero. An included charge, such as VAT,
 * is already part of its base and adds nothing. Consecutive included percentages are all computed
 * from the same net amount. A discount is capped at its base. Named lines keep their shares.
 *
 * Unless it is NULL, `percentages` has the total of each charge that is a percentage. A tax gets
 * that total only if it differs from its rate by no more than rounding. */
void terms_compute(struct terms *t, const int64_t *percentages);
/* Like terms_compute(), after a fee was set to 0. So that no ticket costs more than before, the
 * other amounts per order keep their shares, and no share of a positive percentage rises. */
void terms_compute_without_fee(struct terms *t);
/* These two compute a change so that its opposite restores every share exactly, also if a split or
 * an earlier tie has left a minor unit where terms_compute() would not put it.
 *
 * Before the change, terms_extract_rounding() replaces each share, except of named lines, by how
 * much it exceeds the computed one. After it, terms_compute_with_rounding() adds that to the new
 * shares, for each charge where it is still no more than rounding. Unless it is NULL, `sequence`
 * has the index of each ticket, in the order in which they win ties. */
void terms_extract_rounding(struct terms *t, const uint32_t *sequence);
void terms_compute_with_rounding(struct terms *t, const uint32_t *sequence);
/* Makes each charge apply to all tickets of its event, and computes the shares. */
void terms_apply_by_event(struct terms *t);
/* Lowers the discounts that would make a ticket cost less than 0, and applies what was unused if
 * the ticket can now bear it. Gives each line with `sets_price` its amount. */
void terms_cap(struct terms *t);
/* Returns what is added to the `set_price` of a ticket's line `c`: by how much the ticket's price
 * exceeds `agreed_for`, with the percentages on that. It is 0 unless charge_is_agreed(). */
int64_t terms_upgrade(const struct terms *t, const struct ticket_terms *ticket,
                      const struct charge *c);
/* Returns the sum of the rates of the consecutive included charges around a ticket's share number
 * `share`, in thousandths of a percent. */
int64_t terms_included_rate(const struct terms *t, const struct ticket_terms *ticket,
                            uint32_t share);
/* Returns what the charges add to the priced tickets of a new sale, which are at most
 * ORDER_SEATS_MAX. Unless it is NULL, `amounts` receives the total of each charge. */
int64_t charges_amounts(const struct charges *c, const struct place *places, uint32_t count,
                        int64_t *amounts);

/* Returns amount * part / whole, with halves rounded away from zero. `whole` must be positive. */
int64_t proportion(int64_t amount, int64_t part, int64_t whole);
/* Divides `amount` in proportion to `count` weights by largest remainder, and replaces the weights
 * with the results. Ties go to the earlier one. If all weights are 0, they count as equal. There
 * must be 1 to ORDER_SEATS_MAX weights, and none may be negative. */
void share_out(int64_t amount, int64_t *weights, uint32_t count);

#endif
