/* Decides which ledger entries (sales, payments and refunds) to write when an order changes. The
 * store checks that their amounts are valid. */
#include "policy/tx/orders/money/order_money.h"

#include <stdlib.h>

#include "base/payment_methods.h"
#include "base/text.h"
#include "policy/objects/orders/items.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/vm/vm_values.h"
#include "store/ledger/entry_rows.h"

static int64_t smaller(int64_t a, int64_t b) { return a < b ? a : b; }

static bool is_complimentary(struct span method)
{
    return payment_method_of(method)->is_complimentary;
}

static bool is_prepaid(struct span method) { return payment_method_of(method)->is_prepaid; }

void money_check_method(lua_State *L, struct span method)
{
    /* Any other spelling would count as money. */
    if (text_ieq(method, span_of("comp")) && !vm_of(L)->accepts_comps) {
        struct error e = { 0 };
        (void)error_set(&e, ERR_BADARG,
                        "comp is not a payment method; give tickets away with --waive-price");
        error_hint(&e, "for the tickets of an existing order, use the command waive-price");
        vm_reject(L, &e);
    }
}

struct span money_read_method(lua_State *L, int anchor)
{
    struct span method = vm_check_span(L, -1, "method");
    if (method.len == 0) {
        vm_rejectf(L, ERR_BADARG, "the payment method is empty");
    }
    lua_copy(L, -1, anchor);
    return payment_method_recorded(method);
}

uint64_t money_read_date(lua_State *L)
{
    lua_Integer ms = vm_check_integer(L, -1, "booked_at");
    if (ms <= 0) {
        vm_rejectf(L, ERR_BADARG, "the booking time must be after 1970");
    }
    return (uint64_t)ms;
}

void money_check_details(lua_State *L, const struct payment_details *d, bool held)
{
    bool has_payment = d->method.len > 0 || d->reference.len > 0;
    if (d->imported && d->booked_ms == 0) {
        vm_rejectf(L, ERR_BADARG, "an imported booking needs booked_at");
    }
    if (d->owed < 0 || (d->owed > 0 && (!d->imported || d->method.len == 0))) {
        vm_rejectf(L, ERR_BADARG, "owed must be 0 or more, and needs imported and a method");
    }
    if (!has_payment && !d->unpaid && d->booked_ms == 0) {
        return;
    }
    if (held) {
        vm_rejectf(L, ERR_BADARG, "payment details belong to a booking, not to a hold");
    }
    if (has_payment && d->unpaid) {
        vm_rejectf(L, ERR_BADARG, "an unpaid booking cannot have a payment method or reference");
    }
    if (has_payment && d->method.len == 0) {
        vm_rejectf(L, ERR_BADARG, "a payment reference needs a payment method");
    }
    if (!d->is_gift) {
        money_check_method(L, d->method);
    }
    struct error e = { 0 };
    if (ledger_check_details(vm_store(L), d->method, d->reference, d->booked_ms, &e) != 0) {
        vm_reject(L, &e);
    }
}

static bool is_guest(const struct policy *p) { return p->user != NULL && p->user->guest; }

struct effect money_effect(lua_State *L, struct span id, enum ledger_kind kind)
{
    const struct policy *p = vm_of(L);
    bool records_user = p->user != NULL && !p->serves_waiting_list && !is_guest(p);
    return (struct effect){ .kind = EFFECT_LEDGER,
                            .ledger_kind = (int)kind,
                            .id = id,
                            .user = records_user ? p->user->name : SPAN_EMPTY };
}

static void record_with_hooks(lua_State *L, const struct effect *f)
{
    struct store *s = vm_store(L);
    uint32_t serial = ledger_count(s) + 1;
    do_effect(L, f);
    items_follow(L, f->id);
    enum hook hook = f->ledger_kind == LEDGER_PAYMENT ? HOOK_PAY : HOOK_REFUND;
    if (f->ledger_kind == LEDGER_SALE || f->ledger_kind == LEDGER_TRANSFER_OUT ||
        (hook == HOOK_PAY && !hooks_exist(vm_of(L), hook))) {
        return;
    }
    if (store_order(s, f->id) == NULL) { /* Hooks need the order, but money must still go back. */
        if (hook == HOOK_REFUND && hooks_push_built_in(L, "refund_without_order")) {
            vm_push_span(L, f->id);
            money_push_entry(L, serial);
            lua_call(L, 3, 0);
        }
        return;
    }
    int top = lua_gettop(L);
    object_push_order(L, f->id);
    money_push_entry(L, serial);
    /* The hook's arguments are the order at top + 1 and the ledger entry at top + 2. */
    struct job_hold *hold = &vm_of(L)->job_hold;
    uint32_t outer_entry = hold->owed_entry;
    hold->owed_entry = f->ledger_kind == LEDGER_REFUND_OWED ? serial : 0;
    hooks_run(L, hook, top + 1, NULL, top + 2);
    hold->owed_entry = outer_entry;
    lua_settop(L, top);
}

/* Returns whether the effect takes a payment back, or ends a debt without money that anyone counts.
 * A program may collect money itself, but staff have a till. Imports and undos repeat the past. */
static bool is_audited(const struct policy *p, const struct effect *f)
{
    if (f->ledger_kind == LEDGER_REFUND) {
        return f->undoes != 0;
    }
    if (f->ledger_kind != LEDGER_PAYMENT || f->time_ms != 0 || f->undoes != 0) {
        return false;
    }
    const struct payment_method *method = payment_method_of(f->method);
    bool is_outside = f->elsewhere || (method->moves_money && !method->is_counted);
    bool is_staff = p->user != NULL && p->user->staff_role != STAFF_UNSET;
    return method->is_complimentary || (is_outside && is_staff);
}

void money_record(lua_State *L, const struct effect *f)
{
    uint32_t serial = ledger_count(vm_store(L)) + 1;
    bool audits = is_audited(vm_of(L), f);
    record_with_hooks(L, f);
    if (audits) {
        vm_push_builtin_function(L, "features.payments.audited_entries", "record");
        lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
        money_push_entry(L, serial);
        lua_call(L, 2, 0);
    }
}

/* ---- New bookings ---- */

static struct effect booking_effect(lua_State *L, struct span id, enum ledger_kind kind,
                                    const struct payment_details *details)
{
    struct effect f = money_effect(L, id, kind);
    f.time_ms = details->booked_ms;
    f.user = details->imported ? span_of(LEDGER_IMPORT_USER) : f.user;
    return f;
}

void money_begin_booking(lua_State *L, struct span id, const struct payment_details *details)
{
    struct effect f = booking_effect(L, id, LEDGER_SALE, details);
    do_effect(L, &f);
}

/* The entry is normally a LEDGER_PAYMENT for the amount due. It is a LEDGER_SALE, which has no
 * payment, if the booking is unpaid or nothing is due. Bookings by shop guests count as unpaid. Any
 * overpayment is refunded. Does nothing if the order is not booked. */
void money_pay_booking(lua_State *L, struct span id, const struct payment_details *details,
                       bool is_recorded)
{
    struct store *s = vm_store(L);
    const struct order *o = store_order(s, id);
    if (o == NULL || o->status != ORDER_BOOKED) {
        return;
    }
    bool paid = !details->unpaid && !is_guest(vm_of(L));
    int64_t balance = o->price;
    struct ledger_account account = { 0 };
    if (ledger_newest(s, id) != 0) { /* A hook may already have recorded payments. */
        account = order_account(s, o);
        balance = order_balance(o, &account);
    }
    bool has_payment = paid && balance > details->owed;
    struct effect f = booking_effect(L, id, has_payment ? LEDGER_PAYMENT : LEDGER_SALE, details);
    f.set |= is_recorded && account.billed ? SET_BILL : 0u;
    /* Without a payment method, the order counts as paid outside Usher. */
    f.elsewhere = paid && details->method.len == 0;
    if (f.ledger_kind == LEDGER_PAYMENT) {
        f.amount = balance - details->owed;
        f.method = details->method;
        f.text = details->reference;
    }
    money_record(L, &f);
    if (balance < 0) {
        money_refund_surplus(L, id, false);
    }
}

/* ---- Changes ---- */

static const struct order *order_in_ledger(const struct store *s, struct span id)
{
    const struct order *o = store_order(s, id);
    return o != NULL && ledger_newest(s, id) != 0 ? o : NULL;
}

void money_record_sale(lua_State *L, struct span id, int64_t kept)
{
    money_record_kept(L, id, kept, NULL);
}

/* Completes and applies a sale from money_effect(), unless its order has no ledger entries. */
static void record_sale(lua_State *L, struct effect f)
{
    const struct order *o = order_in_ledger(vm_store(L), f.id);
    if (o == NULL) {
        return;
    }
    f.elsewhere = order_account(vm_store(L), o).elsewhere;
    do_effect(L, &f);
    items_follow(L, f.id);
}

void money_record_kept(lua_State *L, struct span id, int64_t kept, const struct kept_lines *lines)
{
    struct effect f = money_effect(L, id, LEDGER_SALE);
    f.kept = kept;
    f.kept_lines = lines;
    record_sale(L, f);
}

void money_undo_kept(lua_State *L, struct span id, int64_t kept, uint64_t until_ms,
                     struct span event, uint32_t sale)
{
    struct effect f = money_effect(L, id, LEDGER_SALE);
    f.undoes = sale;
    f.kept = -kept;
    f.kept_lines = &(struct kept_lines){ .event = event, .undo_until_ms = until_ms };
    record_sale(L, f);
}

static int newest_payment_first(const void *a, const void *b)
{
    const struct numbered_share *x = a, *y = b;
    if (x->is_postponed != y->is_postponed) {
        return x->is_postponed ? 1 : -1;
    }
    if (x->original != y->original) {
        return x->original < y->original ? 1 : -1;
    }
    return (x->payment < y->payment) - (x->payment > y->payment);
}

/* Returns the payment that `payment` repeats after one or more undos, or else `payment` itself. */
static uint32_t original_of(const struct store *s, uint32_t payment)
{
    struct ledger_entry entry;
    for (ledger_read(s, payment, &entry); entry.undoes != 0; ledger_read(s, payment, &entry)) {
        ledger_read(s, entry.undoes, &entry);
        if (entry.payment == 0 || entry.payment >= payment) {
            break;
        }
        payment = entry.payment;
    }
    return payment;
}

/* Returns the amounts in `shares` for the payment whose ledger serial number is `payment`. If the
 * list has no item for that payment, appends a zeroed one. The list must have space for it. */
static struct payment_share *share_of(struct payment_shares *shares, uint32_t payment)
{
    for (uint32_t i = shares->count; i-- > 0;) {
        if (shares->list[i].payment == payment) {
            return &shares->list[i].share;
        }
    }
    shares->list[shares->count] = (struct numbered_share){ .payment = payment };
    return &shares->list[shares->count++].share;
}

enum comp_place money_comp_place(struct span method)
{
    if (method.len == 0) {
        return COMP_BY_AGE;
    }
    return is_complimentary(method) ? COMP_FIRST : COMP_LAST;
}

struct payment_shares *money_shares(lua_State *L, uint32_t newest, enum comp_place comp)
{
    const struct store *s = vm_store(L);
    struct ledger_entry entry;
    /* Count the entries that refer to a payment. This is an upper bound on the number of payments,
     * because several entries can refer to the same one. */
    size_t max_shares = 0;
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        max_shares += entry.payment != 0;
    }
    struct payment_shares *shares =
        lua_newuserdatauv(L, sizeof *shares + max_shares * sizeof shares->list[0], 0);
    shares->count = 0;
    /* Sum the amounts of the ledger entries for each payment, from the newest entry to the oldest.
     * An entry stores only running totals, so its amount is its totals minus the totals of the next
     * older entry. One iteration adds an entry's totals to the sum `newer_share`. The next
     * iteration subtracts the older entry's totals from that sum. */
    struct payment_share *newer_share = NULL;
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        if (newer_share != NULL) {
            newer_share->paid -= entry.account.paid;
            newer_share->owed -= entry.account.owed;
        }
        newer_share = entry.payment != 0 ? share_of(shares, entry.payment) : NULL;
        if (newer_share != NULL) {
            newer_share->paid += entry.account.paid;
            newer_share->owed += entry.account.owed;
        }
    }
    for (uint32_t i = 0; i < shares->count; i++) {
        ledger_read(s, shares->list[i].payment, &entry);
        shares->list[i].is_postponed =
            comp != COMP_BY_AGE && comp != money_comp_place(entry.method);
        shares->list[i].original = original_of(s, shares->list[i].payment);
    }
    qsort(shares->list, shares->count, sizeof shares->list[0], newest_payment_first);
    return shares;
}

int64_t money_balance(const struct store *s, struct span id, struct ledger_account *account)
{
    const struct order *o = store_order(s, id);
    if (o != NULL) {
        *account = order_account(s, o);
        return order_balance(o, account);
    }
    struct ledger_entry newest;
    ledger_read(s, ledger_newest(s, id), &newest);
    *account = newest.account;
    return account->kept - account->paid;
}

/* Returns the amount that was paid for the order beyond its price. It is negative if part of the
 * price is unpaid. Returns 0 if the order has no ledger entries. */
static int64_t surplus_of(const struct store *s, struct span id)
{
    if (ledger_newest(s, id) == 0) {
        return 0;
    }
    struct ledger_account account;
    int64_t balance = money_balance(s, id, &account);
    /* The surplus cannot exceed what was paid, even if the price is negative. */
    return smaller(-balance, account.paid);
}

/* Reads the payment whose ledger serial number is f->payment. Sets f->method to the payment's
 * method, and returns the payment's reference string. Both strings are copied to the Lua stack,
 * because writing to the ledger can move the originals in memory. [-0, +2] */
static struct span copy_method(lua_State *L, struct effect *f)
{
    struct ledger_entry payment;
    ledger_read(vm_store(L), f->payment, &payment);
    vm_push_span(L, payment.method);
    vm_push_span(L, payment.reference);
    f->method = vm_to_span(L, -2);
    return vm_to_span(L, -1);
}

/* Returns whether a refund is owed from the payment `original`, or from one that repeats it. */
static bool owes_from(const struct store *s, struct span id, const struct payment_shares *shares,
                      uint32_t original)
{
    for (uint32_t i = 0; i < shares->count; i++) {
        if (shares->list[i].original == original &&
            ledger_share(s, ledger_newest(s, id), shares->list[i].payment).owed != 0) {
            return true;
        }
    }
    return false;
}

/* Returns how much of the order's complimentary payments has lost what it was given for. */
static int64_t unused_comp(lua_State *L, struct span id)
{
    const struct store *s = vm_store(L);
    struct ledger_entry entry = { .previous = ledger_newest(s, id) };
    while (!is_complimentary(entry.method)) {
        if (entry.previous == 0) {
            return 0;
        }
        ledger_read(s, entry.previous, &entry);
    }
    vm_push_builtin_function(L, "features.payments.comps", "unused");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    vm_push_span(L, id);
    lua_call(L, 2, 1);
    int64_t amount = lua_tointeger(L, -1);
    lua_pop(L, 1);
    return amount;
}

/* Refunds the amount `comp` of complimentary payments or, if that is 0, the order's surplus. */
static void give_back(lua_State *L, struct span id, int64_t comp, bool always_owed)
{
    struct store *s = vm_store(L);
    int top = lua_gettop(L);
    bool is_comp = comp > 0;
    const struct payment_shares *shares =
        money_shares(L, ledger_newest(s, id), is_comp ? COMP_FIRST : COMP_LAST);
    for (uint32_t i = 0; i < shares->count; i++) {
        if (shares->list[i].share.paid == 0) {
            continue;
        }
        struct effect f = money_effect(L, id, LEDGER_REFUND_OWED);
        f.payment = shares->list[i].payment;
        /* Read the payment's amounts from the ledger again. A `refund` hook may have changed the
         * amounts in an earlier iteration. */
        struct payment_share share = ledger_share(s, ledger_newest(s, id), f.payment);
        f.amount = smaller(is_comp ? comp : surplus_of(s, id), share.paid);
        if (f.amount <= 0) {
            continue;
        }
        comp -= f.amount;
        (void)copy_method(L, &f);
        const struct payment_method *method = payment_method_of(f.method);
        bool is_made = method->refunds_at_once && !(always_owed && method->moves_money);
        /* If an earlier refund is still owed, a completed one would settle that debt instead. */
        if (is_made && !owes_from(s, id, shares, shares->list[i].original)) {
            f.ledger_kind = LEDGER_REFUND;
        }
        money_record(L, &f);
        /* Pop the strings that copy_method() pushed, but keep the userdata that owns `shares`. */
        lua_settop(L, top + 1);
    }
    lua_settop(L, top);
}

void money_refund_surplus(lua_State *L, struct span id, bool always_owed)
{
    int64_t comp = unused_comp(L, id);
    if (comp > 0) {
        give_back(L, id, comp, always_owed);
    }
    items_return_card_money(L, id);
    if (surplus_of(vm_store(L), id) > 0) {
        give_back(L, id, /*comp=*/0, always_owed);
    }
}

bool period_has(const struct period *when, const struct ledger_entry *entry)
{
    return entry->recorded_ms >= when->first_ms && entry->recorded_ms <= when->last_ms &&
           entry->serial > when->after && (when->last == 0 || entry->serial <= when->last);
}

static bool is_return_in(const struct ledger_entry *entry, const struct period *when)
{
    return (entry->kind == LEDGER_REFUND_OWED || entry->kind == LEDGER_REFUND ||
            entry->kind == LEDGER_TRANSFER_OUT) &&
           period_has(when, entry);
}

bool money_next_return(const struct store *s, struct span id, struct period *when,
                       struct ledger_entry *entry)
{
    uint32_t newest = ledger_newest(s, id);
    struct ledger_entry other;
    do {
        entry->serial = 0;
        for (uint32_t serial = newest; serial > when->after; serial = other.previous) {
            ledger_read(s, serial, &other);
            if (is_return_in(&other, when)) {
                *entry = other;
            }
        }
        if (entry->serial == 0) {
            return false;
        }
        when->after = entry->serial;
        for (uint32_t serial = newest; serial > when->after; serial = other.previous) {
            ledger_read(s, serial, &other);
            entry->amount -= other.undoes == entry->serial ? other.amount : 0;
        }
    } while (entry->amount <= 0);
    return true;
}

/* Returns whether only staff can pay the refunds of a payment, so that none is on its way. */
static bool is_refunded_by_hand(lua_State *L, uint32_t payment)
{
    vm_push_builtin_function(L, "features.payments.methods", "is_refunded_by_hand");
    money_push_entry(L, payment);
    lua_call(L, 1, 1);
    bool is_by_hand = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return is_by_hand;
}

/* Withdraws up to `most`, whatever the balance. `spared` is a payment to leave out, or 0. */
static void withdraw_refunds(lua_State *L, struct span id, int64_t most, struct period when,
                             bool only_by_hand, uint32_t spared)
{
    struct store *s = vm_store(L);
    int top = lua_gettop(L);
    /* `shares` has one item for each payment. money_shares() pushes the userdata that owns it. */
    const struct payment_shares *shares = money_shares(L, ledger_newest(s, id), COMP_BY_AGE);
    for (uint32_t i = 0; i < shares->count; i++) {
        int64_t left =
            shares->list[i].payment == spared ? 0 : smaller(most, shares->list[i].share.owed);
        if (left > 0 && only_by_hand && !is_refunded_by_hand(L, shares->list[i].payment)) {
            continue;
        }
        struct ledger_entry refund;
        for (struct period rest = when; left > 0 && money_next_return(s, id, &rest, &refund);) {
            if (refund.kind != LEDGER_REFUND_OWED || refund.payment != shares->list[i].payment) {
                continue;
            }
            struct effect f = money_effect(L, id, LEDGER_REFUND_WITHDRAWN);
            f.payment = refund.payment;
            f.undoes = refund.serial;
            f.amount = smaller(left, refund.amount);
            left -= f.amount;
            most -= f.amount;
            (void)copy_method(L, &f);
            do_effect(L, &f);
            /* Pop the strings that copy_method() pushed. The userdata that owns `shares` stays at
             * top + 1. */
            lua_settop(L, top + 1);
        }
    }
    lua_settop(L, top);
}

static int64_t balance_of(lua_State *L, struct span id)
{
    struct ledger_account account;
    return money_balance(vm_store(L), id, &account);
}

void money_withdraw_refunds(lua_State *L, struct span id, int64_t most, struct period when)
{
    withdraw_refunds(L, id, smaller(most, balance_of(L, id)), when, /*only_by_hand=*/false,
                     /*spared=*/0);
}

void money_replace_payment(lua_State *L, struct span id, uint32_t payment, int64_t amount)
{
    int64_t rise = smaller(amount, balance_of(L, id) + amount);
    withdraw_refunds(L, id, rise, ANY_TIME, /*only_by_hand=*/true, payment);
}

void money_settle_lines(lua_State *L, struct span id, int64_t price_before)
{
    if (hooks_is_moving(vm_of(L), id)) {
        money_record_sale(L, id, /*kept=*/0);
    } else {
        money_settle(L, id, price_before);
    }
}

/* Installed plugins take a rise of `paid` in their own change of tickets or lines for a payment
 * outside Usher. */
static bool is_plugins_own_change(lua_State *L)
{
    const struct object *tx = object_test(L, 1, OBJECT_TX);
    return tx != NULL && tx->id_len > 0 && vm_of(L)->rule_state.hook_depth == 0;
}

/* With `may_offset`, a rise first lowers the refunds that staff have not paid yet. */
static void settle(lua_State *L, struct span id, int64_t price_before, bool may_offset)
{
    struct store *s = vm_store(L);
    const struct order *o = order_in_ledger(s, id);
    if (o == NULL || vm_of(L)->defers_settling) {
        return;
    }
    struct ledger_account account = order_account(s, o);
    /* The part of the price increase that is still unpaid. */
    int64_t rise = smaller(o->price - price_before, order_balance(o, &account));
    struct effect f = money_effect(L, id, LEDGER_SALE);
    f.elsewhere = account.elsewhere;
    if (account.elsewhere && o->status == ORDER_BOOKED && rise > 0) {
        f.ledger_kind = LEDGER_PAYMENT; /* Record the increase as paid outside Usher. */
        f.amount = rise;
    }
    /* What a hook adds is left out, because a direct booking would not charge it to a card. */
    bool asks_cards = o->status == ORDER_HELD && rise > 0 && vm_of(L)->rule_state.hook_depth == 0;
    bool offsets =
        o->status == ORDER_BOOKED && f.ledger_kind == LEDGER_SALE && account.owed > 0 && may_offset;
    record_with_hooks(L, &f); /* Nobody has chosen this payment, so it is not audited. */
    if (offsets && rise > 0) {
        withdraw_refunds(L, id, smaller(rise, balance_of(L, id)), ANY_TIME, /*only_by_hand=*/true,
                         /*spared=*/0);
    }
    money_refund_surplus(L, id, false);
    if (asks_cards && hooks_push_built_in(L, "pay_with_cards")) {
        object_push_order(L, id);
        lua_call(L, 2, 0);
    }
}

void money_settle(lua_State *L, struct span id, int64_t price_before)
{
    settle(L, id, price_before, !is_plugins_own_change(L));
}

void money_settle_item(lua_State *L, struct span id, int64_t price_before)
{
    if (hooks_is_moving(vm_of(L), id)) {
        money_record_sale(L, id, /*kept=*/0);
    } else {
        settle(L, id, price_before, /*may_offset=*/true);
    }
}

/* Transfers up to `left`, and returns the rest. With `selects`, only from such payments. */
static int64_t transfer(lua_State *L, struct span id, struct span to, int64_t left,
                        bool (*selects)(struct span method))
{
    struct store *s = vm_store(L);
    int top = lua_gettop(L);
    const struct payment_shares *shares = money_shares(L, ledger_newest(s, id), COMP_LAST);
    for (uint32_t i = 0; i < shares->count && left > 0; i++) {
        struct effect f = money_effect(L, id, LEDGER_TRANSFER_OUT);
        f.id2 = to;
        f.payment = shares->list[i].payment;
        f.amount = smaller(left, shares->list[i].share.paid);
        if (f.amount > 0) {
            f.text = copy_method(L, &f);
            if (selects == NULL || selects(f.method)) {
                do_effect(L, &f);
                items_follow(L, to);
                left -= f.amount;
            }
            /* Pop the strings that copy_method() pushed. The userdata that owns `shares` stays at
             * top + 1. */
            lua_settop(L, top + 1);
        }
    }
    lua_settop(L, top);
    return left;
}

int64_t money_transfer_paid(lua_State *L, struct span id, struct span to, int64_t most)
{
    struct ledger_account account = order_account(vm_store(L), vm_order(L, id));
    int64_t amount = smaller(account.paid - account.kept, most);
    return amount - transfer(L, id, to, amount, NULL);
}

void money_transfer_surplus(lua_State *L, struct span id, struct span to, int64_t most)
{
    int64_t comp = smaller(unused_comp(L, id), most);
    if (comp > 0) {
        most -= comp - transfer(L, id, to, comp, is_complimentary);
        items_follow(L, id); /* Its gift cards have waited for this. */
    }
    const struct order *o = store_order(vm_store(L), id);
    int64_t left = smaller(surplus_of(vm_store(L), id), most);
    /* The money of a gift card leaves with the tickets, because it cannot pay for another card. */
    if (o != NULL && items_total(order_items(o), ITEM_GIFT_CARD) > 0) {
        left = transfer(L, id, to, left, is_prepaid);
    }
    (void)transfer(L, id, to, left, NULL);
}

void money_divide(lua_State *L, struct span id, struct span part)
{
    struct store *s = vm_store(L);
    const struct order *o = order_in_ledger(s, id);
    if (o == NULL) {
        return;
    }
    /* Record each order's new tickets and price in the ledger. If the original order was paid
     * outside Usher (`elsewhere`), so is the new order. */
    struct effect sale = money_effect(L, part, LEDGER_SALE);
    sale.elsewhere = order_account(s, o).elsewhere;
    money_record_sale(L, id, /*kept=*/0);
    do_effect(L, &sale);
    money_transfer_surplus(L, id, part, store_order(s, part)->price);
}
