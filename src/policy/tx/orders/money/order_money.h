/* Updates the ledger of payments when a `tx` method changes an order.
 *
 * A method changes the order, runs its hooks, and then calls money_settle(). A hook therefore sees
 * a price change as a positive or negative balance, and may record a payment or refund for that
 * balance. */
#ifndef USHER_POLICY_ORDER_MONEY_H
#define USHER_POLICY_ORDER_MONEY_H

#include "policy/objects/orders/order_bill.h"
#include "policy/vm/vm.h"
#include "store/ledger/ledger.h"

/* How a new booking is paid. If the struct is zeroed, a guest's booking is unpaid, and any other
 * booking counts as paid outside Usher (the method "elsewhere"). */
struct payment_details {
    struct span method, reference;
    uint64_t booked_ms; /* The original booking time of an imported order, or 0. */
    int64_t owed;       /* How much of an imported order's price is still to be paid. */
    bool unpaid;
    bool imported; /* Another system has made the sale and taken the payment. */
    bool is_gift;  /* The method is `comp`, for what tx:confirm_free gives away. */
};

/* Raises BADARG if no new payment may have this method. */
void money_check_method(lua_State *L, struct span method);
/* Reads the payment method from the string on top of the Lua stack. Also stores the string at stack
 * index `anchor`, so that Lua does not garbage-collect it. */
struct span money_read_method(lua_State *L, int anchor);
/* Reads the option `booked_at`, the original booking time of an imported order, from the top of the
 * stack. */
uint64_t money_read_date(lua_State *L);
/* Raises an error if the payment details contradict each other or cannot be recorded. `held` means
 * that the order is a hold, which must not have payment details. */
void money_check_details(lua_State *L, const struct payment_details *details, bool held);

/* Returns an EFFECT_LEDGER of this kind for the order, with the current user's name filled in. The
 * name is left empty if the user is a guest of the shop, or if the command is acting for a customer
 * on a waiting list. */
struct effect money_effect(lua_State *L, struct span id, enum ledger_kind kind);
/* Applies an EFFECT_LEDGER. If it records a payment or a refund, this also runs the `pay` or
 * `refund` hook. The audit trail gets a payment that is taken back or that brings no money. */
void money_record(lua_State *L, const struct effect *f);

/* Call money_pay_booking() for every new booking. It records any payment, and also the sale unless
 * the sale is already recorded. If hooks run before that call, first call money_begin_booking(). It
 * records the sale early, so that the hooks see the order's balance. `is_recorded` says that the
 * store has not changed since that call, so the bill need not be worked out again. */
void money_begin_booking(lua_State *L, struct span id, const struct payment_details *details);
void money_pay_booking(lua_State *L, struct span id, const struct payment_details *details,
                       bool is_recorded);
/* Records in the ledger that the order's tickets or price have changed. `kept` is the amount that
 * the venue retains from a cancellation as fees. A negative value waives fees that earlier
 * cancellations retained. Does nothing if the order has no ledger entries. */
void money_record_sale(lua_State *L, struct span id, int64_t kept);
/* Like money_record_sale(), but describes the kept lines that are added or credited. */
void money_record_kept(lua_State *L, struct span id, int64_t kept, const struct kept_lines *lines);
/* Like money_record_sale(), but reverses the kept lines of the newest change up to `until_ms` that
 * raised the kept fees by `kept`. It prefers a cancellation at `event`, which may be empty.
 * `sale` is the entry of the cancellation whose tickets have come back, or 0. */
void money_undo_kept(lua_State *L, struct span id, int64_t kept, uint64_t until_ms,
                     struct span event, uint32_t sale);
/* If the order `id` is overpaid, transfers the surplus, but at most `most`, to the order `to`. The
 * payments are chosen as in money_refund_surplus(). */
void money_transfer_surplus(lua_State *L, struct span id, struct span to, int64_t most);
/* Like money_transfer_surplus(), but may leave the order `id` with a balance. Returns the amount.
 */
int64_t money_transfer_paid(lua_State *L, struct span id, struct span to, int64_t most);
/* Divides the payments between the order `id` and the order `part` that was split off it. The
 * original order keeps as much of the paid amount as it needs to cover its price. The rest goes to
 * `part`. */
void money_divide(lua_State *L, struct span id, struct span part);

/* Records the order's new price in the ledger. If the customer has paid more than that price, this
 * also records a refund of the difference. The refund counts as completed if the payment was made
 * outside Usher or was complimentary. Otherwise it counts as still owed to the customer.
 *
 * If a booking now costs more than `price_before`, the refunds that staff still have to pay are
 * withdrawn up to that amount, unless a plugin's command has made the change itself.
 *
 * If the order is paid outside Usher and now costs more than `price_before`, the increase is
 * recorded as paid. A hold's gift cards pay for an increase. Pass PRICE_MAX as `price_before` to
 * leave any increase as an unpaid balance. */
void money_settle(lua_State *L, struct span id, int64_t price_before);
/* The same after lines have changed. In a move's hook, it leaves the settling to that move. */
void money_settle_lines(lua_State *L, struct span id, int64_t price_before);
/* The same after an item was added. Even a plugin's item first lowers a refund that is owed. */
void money_settle_item(lua_State *L, struct span id, int64_t price_before);
/* Takes back the complimentary payments of what the order has lost (features/payments/comps.lua),
 * even if that leaves a balance. Then refunds whatever was paid beyond the order's price, newest
 * payment first. A refund is normally recorded as owed to the customer. It is recorded as completed
 * if the payment was complimentary, or was made outside Usher and `always_owed` is false. */
void money_refund_surplus(lua_State *L, struct span id, bool always_owed);

struct period {
    uint64_t first_ms, last_ms;
    uint32_t after; /* It lacks the ledger entries up to this serial, whatever their time. */
    uint32_t last;  /* Unless this is 0, it also lacks those after this serial. */
};
#define ANY_TIME ((struct period){ .last_ms = UINT64_MAX })
bool period_has(const struct period *when, const struct ledger_entry *entry);
/* Reads the order's oldest entry in *when that gave money back or passed it to another order, and
 * advances when->after to it. Sets entry->amount to the part that has not been undone, and skips
 * entries without such a part. Returns false if none is left. */
bool money_next_return(const struct store *s, struct span id, struct period *when,
                       struct ledger_entry *entry);
/* Offsets the outstanding refunds that became owed in the period `when` against the order's unpaid
 * balance, up to the amount `most`. */
void money_withdraw_refunds(lua_State *L, struct span id, int64_t most, struct period when);
/* Call this before a refund takes `amount` of what the entry `payment` has paid. The refunds that
 * staff still have to pay from other payments take its place, so that no hook sees a debt. */
void money_replace_payment(lua_State *L, struct span id, uint32_t payment, int64_t amount);

/* For each payment of an order, newest first: how much of it still counts as paid, and how much is
 * owed back to the customer. A payment that undoes a refund is as old as the refunded payment. */
struct payment_shares {
    uint32_t count;
    struct numbered_share {
        uint32_t payment, original; /* They differ if the payment undoes a refund. */
        bool is_postponed;
        struct payment_share share;
    } list[];
};
/* Where a list of payments has the complimentary ones. */
enum comp_place { COMP_BY_AGE, COMP_FIRST, COMP_LAST };
/* Returns the order in which a refund by `method`, which may be empty, takes from the payments. */
enum comp_place money_comp_place(struct span method);
/* Returns, for each payment of an order, how much still counts as paid and how much is owed back to
 * the customer. `newest` is the serial number of the order's newest ledger entry. Pushes the
 * userdata that owns the result. [-0, +1] */
struct payment_shares *money_shares(lua_State *L, uint32_t newest, enum comp_place comp);

/* Returns the ID of the order at stack index 2, or raises NOTFOUND. The ID of a deleted order is
 * accepted if that order still has ledger entries. If index 2 holds an order object, the ID string
 * replaces that object. The returned span points into the string at index 2. */
struct span money_check_order_id(lua_State *L);
/* Pushes the ledger entry with this serial number as a table. It is defined in tx_ledger.c.
 * [-0, +1] */
void money_push_entry(lua_State *L, uint32_t serial);

/* Returns what the customer still has to pay, and sets *account to the order's totals. The order
 * must exist, or have ledger entries if it has been deleted. */
int64_t money_balance(const struct store *s, struct span id, struct ledger_account *account);

#endif
