/* Implements tx:pay, tx:refund, tx:correct_method, tx:waive, tx:waive_refund and tx:reinstate. */
#include <lauxlib.h>
#include <string.h>

#include "base/payment_methods.h"
#include "base/text.h"
#include "policy/response/response_json.h"
#include "policy/rules/rules.h"
#include "policy/rules/ticket_changes.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/money/tx_entries.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"
#include "store/order_fields.h"

void money_push_entry(lua_State *L, uint32_t serial)
{
    struct buf *json = &vm_of(L)->scratch;
    buf_clear(json);
    render_ledger_entry(json, vm_store(L), serial);
    vm_push_span(L, fields_built(L, json)); /* Raises an error if memory ran out. */
    lua_json_decode(L, vm_to_span(L, -1));
    lua_remove(L, -2);
}

/* ---- Paying and refunding ---- */

/* The arguments of tx:pay or tx:refund. The strings are kept alive on the stack. */
struct money_request {
    struct span id, method, reference;
    int64_t amount; /* The amount to pay or refund, or 0 if the caller gave none. */
    uint32_t payment, undoes;
    bool owed, overdraw, mistake;
};

struct span money_check_order_id(lua_State *L)
{
    if (lua_type(L, 2) != LUA_TSTRING) {
        vm_push_span(L, order_id(object_order(L, 2)));
        lua_replace(L, 2);
    } else if (ledger_newest(vm_store(L), vm_to_span(L, 2)) == 0) {
        (void)object_order(L, 2); /* Raises NOTFOUND if the order does not exist. */
    }
    return vm_to_span(L, 2);
}

/* Reads the arguments (order, options) of tx:pay or tx:refund into `r`. `names` lists the allowed
 * options, and `what` is the Lua function's name for error messages. Afterwards the stack holds
 * `tx`, the order's ID, the options, the payment method and the reference. */
static void read_request(lua_State *L, const char *const *names, const char *what,
                         struct money_request *r)
{
    /* The position of each option in `names`. The list for tx:pay shares only the first three. */
    enum { OPTION_AMOUNT, OPTION_METHOD, OPTION_REFERENCE, OPTION_OWED, OPTION_OVERDRAW };
    enum { SLOT_METHOD = 4, SLOT_REFERENCE };
    object_check_tx(L);
    lua_settop(L, 3);
    /* Reserve two stack slots for the strings of the options `method` and `reference`. The garbage
     * collector does not free a string that is on the stack. */
    lua_settop(L, SLOT_REFERENCE);
    *r = (struct money_request){ .id = money_check_order_id(L) };
    if (!lua_isnil(L, 3)) {
        luaL_checktype(L, 3, LUA_TTABLE);
        lua_pushnil(L);
        for (int i; (i = vm_fields_next(L, 3, names, what)) >= 0; lua_pop(L, 1)) {
            if (i == OPTION_AMOUNT) {
                r->amount = vm_check_integer(L, -1, "amount");
                if (r->amount <= 0 || r->amount > PRICE_MAX) {
                    vm_rejectf(L, ERR_BADARG, "the amount must be between 1 and %lld", PRICE_MAX);
                }
            } else if (i == OPTION_METHOD) {
                r->method = payment_method_recorded(vm_check_span(L, -1, names[i]));
                lua_copy(L, -1, SLOT_METHOD);
            } else if (i == OPTION_REFERENCE) {
                r->reference = vm_check_span(L, -1, names[i]);
                lua_copy(L, -1, SLOT_REFERENCE);
            } else if (strcmp(names[i], "undoes") == 0) {
                r->undoes = entries_check_serial(L, -1, names[i]);
            } else if (strcmp(names[i], "mistake") == 0) {
                r->mistake = lua_toboolean(L, -1);
            } else if (i == OPTION_OWED) {
                r->owed = lua_toboolean(L, -1);
            } else if (i == OPTION_OVERDRAW) {
                r->overdraw = lua_toboolean(L, -1);
            } else if ((r->payment = entries_check_serial(L, -1, "payment")) == 0) {
                vm_rejectf(L, ERR_BADARG, "payment must be the number of a ledger entry");
            }
        }
    }
}

/* Prepares a held or booked order for a new ledger entry. Other orders are ignored.
 *
 * Updates the order's modification time, so that watching clients notice the new entry. If the
 * order was booked before the cluster had a ledger, also records the order's original payment. */
static void begin_change(lua_State *L, struct span id)
{
    const struct order *o = store_order(vm_store(L), id);
    if (o != NULL && order_live(o)) {
        /* Apply an empty amendment. If the order is in the old format, do_effect() first converts
         * it, and the conversion adds the order's original payment to the ledger. */
        struct effect touch = { .kind = EFFECT_AMEND, .id = id };
        do_effect(L, &touch);
    }
}

/* A complimentary payment is no money, so its refund is complete at once and is never owed. */
static enum ledger_kind kind_by(struct span method, enum ledger_kind kind)
{
    bool is_complimentary = payment_method_of(method)->is_complimentary;
    return kind == LEDGER_REFUND_OWED && is_complimentary ? LEDGER_REFUND : kind;
}

/* Detects a repeated payment or refund. Returns the serial number of the order's newest ledger
 * entry that has this `kind` and the request's reference, or 0 if there is none. If the request
 * gives a payment method, that must match too, apart from case. For a payment that was transferred
 * from another order, it returns the serial number of the original payment. */
static uint32_t find_reference(lua_State *L, const struct money_request *r, enum ledger_kind kind)
{
    struct ledger_entry entry;
    uint32_t serial = r->reference.len > 0 ? ledger_newest(vm_store(L), r->id) : 0;
    for (; serial != 0; serial = entry.previous) {
        ledger_read(vm_store(L), serial, &entry);
        /* A payment that was transferred into this order counts as a payment. */
        bool kind_matches = entry.kind == kind || entry.kind == kind_by(entry.method, kind) ||
                            (kind == LEDGER_PAYMENT && entry.kind == LEDGER_TRANSFER_IN);
        if (kind_matches && span_eq(entry.reference, r->reference) &&
            (r->method.len == 0 || text_ieq(entry.method, r->method))) {
            return kind == LEDGER_PAYMENT ? entry.payment : serial;
        }
    }
    return 0;
}

/* Pushes the two results of tx:pay and tx:refund. The first is the order, or nil if it was deleted.
 * The second is the ledger entry with the number `serial`. Pass true for `is_repeat` if an earlier
 * request recorded the entry. The entry's Lua table then gets `already = true`. */
static int push_results(lua_State *L, struct span id, uint32_t serial, bool is_repeat)
{
    if (store_order(vm_store(L), id) != NULL) {
        object_push_order(L, id);
    } else {
        lua_pushnil(L);
    }
    money_push_entry(L, serial);
    if (is_repeat) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "already");
    }
    return 2;
}

/* Returns whether the entry `serial` is the order's refund of a complimentary payment. */
static bool is_comp_refund(const struct store *s, struct span id, uint32_t serial)
{
    struct ledger_entry entry = { .previous = ledger_newest(s, id) };
    while (serial != 0 && entry.previous >= serial) {
        ledger_read(s, entry.previous, &entry);
    }
    return serial != 0 && entry.serial == serial && entry.kind == LEDGER_REFUND &&
           payment_method_of(entry.method)->is_complimentary;
}

/* tx:pay(order, {method=, amount=, reference=, undoes=}) records a payment. The default amount is
 * the order's unpaid balance. Any amount beyond that balance is recorded as a refund that the
 * customer is owed. If a payment with the same method and reference exists, nothing is recorded.
 * Returns the order and the payment's ledger entry. */
static int tx_pay(lua_State *L)
{
    static const char *const names[] = { "amount", "method", "reference", "undoes", NULL };
    struct store *s = vm_store(L);
    struct money_request r;
    read_request(L, names, "tx:pay", &r);
    if (r.method.len == 0) {
        vm_rejectf(L, ERR_BADARG, "a payment needs a method, such as cash or card");
    }
    uint32_t serial = find_reference(L, &r, LEDGER_PAYMENT);
    if (serial != 0) { /* The request repeats a payment that is already recorded. */
        struct ledger_entry recorded;
        ledger_read(s, serial, &recorded);
        if (r.amount != 0 && r.amount != recorded.amount) {
            vm_rejectf(L, ERR_CONFLICT, "this reference is already recorded with the amount %lld",
                       (long long)recorded.amount);
        }
        return push_results(L, r.id, serial, true);
    }
    if (!is_comp_refund(s, r.id, r.undoes)) { /* An undo brings a stored comp back. */
        money_check_method(L, r.method);
    }
    struct ledger_account account;
    int64_t balance = money_balance(s, r.id, &account);
    struct effect f = money_effect(L, r.id, LEDGER_PAYMENT);
    f.amount = r.amount != 0 ? r.amount : balance;
    f.method = r.method;
    f.text = r.reference;
    f.undoes = r.undoes;
    /* `elsewhere` marks an order as paid outside Usher. The order keeps that mark only if the
     * method of this payment is "elsewhere" too. */
    f.elsewhere = account.elsewhere && payment_method_of(r.method)->is_external;
    if (f.amount <= 0) {
        vm_reject_because(L, ERR_CONFLICT, REASON_ALREADY_PAID, "order %.*s has no balance to pay",
                          SPAN_ARG(r.id));
    }
    begin_change(L, r.id);
    serial = ledger_count(s) + 1;
    money_record(L, &f);
    money_refund_surplus(L, r.id, true); /* Record any overpayment as owed to the customer. */
    return push_results(L, r.id, serial, false);
}

/* Returns two totals over an order's payments in `shares`: the amount that counts as paid, and the
 * amount that must still be refunded. If `payment` is not 0, only the payment with that serial
 * number is included. */
static struct payment_share sum_shares(const struct payment_shares *shares, uint32_t payment)
{
    struct payment_share sum = { 0 };
    for (uint32_t i = 0; i < shares->count; i++) {
        if (payment == 0 || shares->list[i].payment == payment) {
            sum.paid += shares->list[i].share.paid;
            sum.owed += shares->list[i].share.owed;
        }
    }
    sum.paid = sum.paid > 0 ? sum.paid : 0; /* A payment can be overdrawn. */
    return sum;
}

/* Validates r->amount, the amount to refund. An amount of 0 is replaced by the total of the refunds
 * that the customer is still owed. Rejects the request if there is nothing to refund, or if the
 * amount is more than can be refunded. Returns how much of the amount goes toward refunds that
 * were already owed. */
static int64_t check_refund(lua_State *L, struct money_request *r, struct payment_share sum)
{
    /* A refund normally pays off the existing debt to the customer (sum.owed) first. If the option
     * r->owed is set, the refund only records a new debt, so the existing debt is ignored. */
    int64_t owed = r->owed ? 0 : sum.owed;
    if (r->amount == 0 && owed == 0) {
        struct error e = { 0 };
        (void)error_because(&e, r->owed ? ERR_BADARG : ERR_CONFLICT,
                            r->owed ? REASON_NONE : REASON_NO_REFUND_OWED,
                            r->owed ? "an owed refund needs an amount" : "no refund is owed");
        error_hint(&e, "give the amount to refund, which can be at most %lld", (long long)sum.paid);
        vm_reject(L, &e);
    }
    r->amount = r->amount != 0 ? r->amount : owed;
    if (r->amount > sum.paid + owed && !r->overdraw) {
        vm_reject_because(L, ERR_CONFLICT, REASON_REFUND_TOO_LARGE,
                          "at most %lld can be refunded for %s, not %lld",
                          (long long)(sum.paid + owed),
                          r->payment != 0 ? "this payment" : "this order", (long long)r->amount);
    }
    return r->amount < owed ? r->amount : owed;
}

static int64_t take_amount(int64_t *remaining, int64_t limit)
{
    int64_t amount = *remaining < limit ? *remaining : limit > 0 ? limit : 0;
    *remaining -= amount;
    return amount;
}

static void check_overdraw(lua_State *L, const struct money_request *r)
{
    if (r->payment == 0 || r->owed) {
        vm_rejectf(L, ERR_BADARG, "overdraw needs a payment, and a refund that was made");
    }
}

static void check_mistake(lua_State *L, const struct money_request *r)
{
    if (r->payment == 0 || r->owed || r->method.len > 0) {
        vm_rejectf(L, ERR_BADARG, "mistake needs a payment, and takes neither owed nor a method");
    }
}

/* tx:refund(order, {amount=, method=, reference=, owed=, payment=, ...}) records a refund, by
 * default of the amount that is owed to the customer. The amount is divided among the order's
 * payments of the method's kind (money or `comp`) and then the others, newest first, with one
 * ledger entry for each. `payment` restricts the refund to the
 * payment with that serial number. With `owed`, the refund is recorded as owed instead of paid out.
 * Returns the order and the last entry. */
static int tx_refund(lua_State *L)
{
    static const char *const names[] = { "amount",   "method",  "reference", "owed",
                                         "overdraw", "payment", "mistake",   NULL };
    struct store *s = vm_store(L);
    struct money_request r;
    read_request(L, names, "tx:refund", &r);
    if (r.overdraw) {
        check_overdraw(L, &r);
    }
    if (r.mistake) {
        check_mistake(L, &r);
    }
    enum ledger_kind kind = r.owed ? LEDGER_REFUND_OWED : LEDGER_REFUND;
    uint32_t serial = find_reference(L, &r, kind);
    if (serial != 0) { /* The request repeats a refund that is already recorded. */
        return push_results(L, r.id, serial, true);
    }
    begin_change(L, r.id);
    const struct payment_shares *shares =
        money_shares(L, ledger_newest(s, r.id), money_comp_place(r.method));
    /* The amount first settles refunds that the customer is already owed (`from_owed`). The rest is
     * taken from money that still counts as paid for the order (`from_paid`). */
    int64_t from_owed = check_refund(L, &r, sum_shares(shares, r.payment));
    int64_t from_paid = r.amount - from_owed;
    /* Only a refund that names its payment can leave another one owed. */
    if (kind == LEDGER_REFUND && r.payment != 0 && from_paid > 0) {
        money_replace_payment(L, r.id, r.payment, from_paid);
    }
    for (uint32_t i = 0; i < shares->count; i++) {
        const struct numbered_share *numbered = &shares->list[i];
        if (r.payment != 0 && numbered->payment != r.payment) {
            continue;
        }
        struct effect f = money_effect(L, r.id, kind);
        f.payment = numbered->payment;
        f.undoes = r.mistake ? f.payment : 0;
        f.amount = take_amount(&from_owed, numbered->share.owed) +
                   take_amount(&from_paid, numbered->share.paid);
        if (r.overdraw && from_paid > 0) {
            f.amount += from_paid;
            f.set = SET_OVERDRAW;
        }
        if (f.amount > 0) {
            struct ledger_entry payment;
            ledger_read(s, numbered->payment, &payment);
            /* The refund uses the payment's method by default. Copy the method to the Lua stack, so
             * that the string stays valid while the ledger changes. */
            vm_push_span(L, r.method.len > 0 ? r.method : payment.method);
            f.method = vm_to_span(L, -1);
            f.text = r.reference;
            /* Earlier releases let a comp be owed. A completed refund would settle that instead. */
            f.ledger_kind = (int)(numbered->share.owed == 0 ? kind_by(payment.method, kind) : kind);
            serial = ledger_count(s) + 1;
            money_record(L, &f);
            lua_pop(L, 1);
        }
    }
    if (serial == 0) {
        vm_rejectf(L, ERR_CONFLICT, "entry %u is not a payment of this order", r.payment);
    }
    return push_results(L, r.id, serial, false);
}

/* ---- Correcting ---- */

/* Takes back `refund` with a payment, and makes it again with `method`, as the effect `f`. */
static void correct_refund(lua_State *L, struct effect f, const struct ledger_entry *refund,
                           struct span method)
{
    /* Writing to the ledger can move its texts. */
    vm_push_span(L, refund->user);
    vm_push_span(L, refund->method);
    struct effect back = money_effect(L, f.id, LEDGER_PAYMENT);
    back.user = f.user = vm_to_span(L, -2);
    back.method = vm_to_span(L, -1);
    back.amount = f.amount;
    back.undoes = refund->serial;
    do_effect(L, &back);
    f.method = method;
    f.payment = f.undoes = ledger_count(vm_store(L));
    do_effect(L, &f);
}

/* No money moves, so no hook runs. The entries have the payment's user, whose till they correct. */
static int tx_correct_method(lua_State *L)
{
    enum { PAYMENT_ARG = 3, AMOUNT_ARG, METHOD_ARG };
    struct store *s = vm_store(L);
    object_check_tx(L);
    lua_settop(L, METHOD_ARG);
    struct effect f = money_effect(L, money_check_order_id(L), LEDGER_REFUND);
    f.payment = entries_check_serial(L, PAYMENT_ARG, "the payment");
    f.amount = vm_check_integer(L, AMOUNT_ARG, "the amount");
    struct span method = payment_method_recorded(vm_check_span(L, METHOD_ARG, "the method"));
    money_check_method(L, method);
    begin_change(L, f.id);
    struct ledger_entry payment = { .previous = ledger_newest(s, f.id) };
    while (payment.payment != f.payment && payment.previous != 0) {
        ledger_read(s, payment.previous, &payment);
        if (payment.serial == f.payment && payment.kind == LEDGER_REFUND) {
            correct_refund(L, f, &payment, method);
            return 0;
        }
    }
    if (f.payment == 0 || payment.payment != f.payment) {
        vm_rejectf(L, ERR_NOTFOUND, "entry %u is not a payment of this order", f.payment);
    }
    ledger_read(s, f.payment, &payment);
    struct payment_share share = ledger_share(s, ledger_newest(s, f.id), f.payment);
    if (method.len == 0 || span_eq(method, payment.method)) {
        vm_rejectf(L, ERR_BADARG, "give another method than the payment's");
    }
    /* Writing to the ledger can move its texts. */
    vm_push_span(L, payment.user);
    vm_push_span(L, payment.method);
    vm_push_span(L, payment.reference);
    f.user = vm_to_span(L, -3);
    f.method = vm_to_span(L, -2);
    f.set =
        f.amount > share.paid + share.owed ? SET_OVERDRAW : 0; /* A part has been refunded since. */
    struct effect again = money_effect(L, f.id, LEDGER_PAYMENT);
    again.user = f.user;
    again.amount = f.amount;
    again.method = method;
    again.text = vm_to_span(L, -1);
    /* A refund that is owed from the wrong payment is owed from the right one afterwards. */
    struct effect owed = money_effect(L, f.id, LEDGER_REFUND_WITHDRAWN);
    owed.payment = f.payment;
    owed.amount = share.owed;
    owed.method = f.method;
    if (owed.amount > 0) {
        do_effect(L, &owed);
    }
    do_effect(L, &f);
    again.undoes = ledger_count(s);
    do_effect(L, &again);
    owed.ledger_kind = LEDGER_REFUND_OWED;
    owed.payment = ledger_count(s);
    owed.method = method;
    if (owed.amount > 0) {
        do_effect(L, &owed);
    }
    return 0;
}

/* ---- Waiving ---- */

static int tx_waive(lua_State *L)
{
    struct store *s = vm_store(L);
    object_check_tx(L);
    bool always_owed = lua_isnoneornil(L, 7) || lua_toboolean(L, 7);
    lua_settop(L, 6);
    struct span text = lua_isnil(L, 5) ? SPAN_EMPTY : vm_check_span(L, 5, "the text");
    struct span event = lua_isnil(L, 6) ? SPAN_EMPTY : vm_check_span(L, 6, "the event's ID");
    int64_t kept = order_account(s, object_order(L, 2)).kept;
    int64_t amount = vm_check_integer(L, 3, "the amount");
    if (amount < 0) {
        vm_rejectf(L, ERR_BADARG, "the amount must not be negative");
    }
    struct span id = money_check_order_id(L);
    amount = amount < kept ? amount : kept;
    begin_change(L, id);
    money_record_kept(L, id, -amount, &(struct kept_lines){ .text = text, .event = event });
    if (!lua_isnil(L, 4)) {
        const struct order *to = object_order(L, 4);
        struct ledger_account account = order_account(s, to);
        int64_t balance = order_balance(to, &account);
        /* Keep a copy of the ID on the Lua stack, at index 7. The calls below change the store,
         * which can invalidate the pointer `to`. */
        vm_push_span(L, order_id(to));
        begin_change(L, vm_to_span(L, 7));
        money_transfer_surplus(L, id, vm_to_span(L, 7), balance);
    }
    money_refund_surplus(L, id, always_owed);
    lua_pushinteger(L, amount);
    return 1;
}

static struct span check_line_text(lua_State *L, int index, const char *what, size_t bytes_max)
{
    struct span text = vm_check_span(L, index, what);
    if (text.len == 0 || text.len > bytes_max || !text_is_utf8(text)) {
        vm_rejectf(L, ERR_BADARG, "%s must be UTF-8 text of 1 to %zu bytes", what, bytes_max);
    }
    return text;
}

static int tx_waive_refund(lua_State *L)
{
    enum { ORDER_ARG = 2, AMOUNT_ARG, TEXT_ARG, SOURCE_ARG };
    object_check_tx(L);
    lua_settop(L, SOURCE_ARG);
    int64_t owed = order_account(vm_store(L), object_order(L, ORDER_ARG)).owed;
    int64_t amount = vm_check_integer(L, AMOUNT_ARG, "the amount");
    struct span text = check_line_text(L, TEXT_ARG, "the text", CHARGE_TEXT_BYTES_MAX);
    struct span source = check_line_text(L, SOURCE_ARG, "the source", 2 * NAME_BYTES_MAX);
    if (amount <= 0 || amount > owed) {
        vm_rejectf(L, amount <= 0 ? ERR_BADARG : ERR_CONFLICT,
                   "the refund that is owed is %lld, so %lld cannot be waived", (long long)owed,
                   (long long)amount);
    }
    struct span id = money_check_order_id(L);
    begin_change(L, id);
    money_record_kept(L, id, amount, &(struct kept_lines){ .text = text, .source = source });
    money_withdraw_refunds(L, id, amount, ANY_TIME);
    return 0;
}

/* Runs `hook` for the order `id`, if both exist. Neither it nor the hook `bill` can then reject
 * the request. */
static void notify_hook(lua_State *L, enum hook hook, struct span id)
{
    if (store_order(vm_store(L), id) != NULL) {
        object_push_order(L, id);
        hooks_run_without_veto(L, hook, lua_gettop(L), NULL);
        lua_pop(L, 1);
    }
}

/* Makes the cancelled order `id` held until `held_until_ms`, or booked if that is 0. All of its
 * events still exist. */
static void revive(lua_State *L, struct span id, uint64_t held_until_ms)
{
    const struct order *o = vm_order(L, id);
    if (o->status != ORDER_CANCELLED || (held_until_ms == 0) != (o->booked_ms != 0)) {
        vm_rejectf(L, ERR_CONFLICT, "order %.*s is not a cancelled %s", SPAN_ARG(id),
                   held_until_ms == 0 ? "booking" : "hold");
    }
    const struct effect f = { .kind = EFFECT_ORDER_PUT,
                              .id = id,
                              .customer = order_customer(o),
                              .places = o->places,
                              .places_count = o->places_count,
                              .status = held_until_ms != 0 ? ORDER_HELD : ORDER_BOOKED,
                              .price = o->price,
                              .time_ms = o->booked_ms,
                              .first_held_ms = o->first_held_ms,
                              .until_ms = held_until_ms,
                              .fields = order_fields(o),
                              .text = order_metadata(o),
                              .version = o->policy,
                              .unjudged = o->unjudged,
                              .overbook = o->overbook,
                              .like_new = true };
    do_effect(L, &f);
}

/* Calls the function at `index`, during which price changes cause no payment or refund. */
static void call_without_settling(lua_State *L, int index)
{
    struct policy *p = vm_of(L);
    bool deferred = p->defers_settling;
    lua_pushvalue(L, index);
    p->defers_settling = true;
    int status = lua_pcall(L, 0, 0, 0);
    p->defers_settling = deferred;
    if (status != LUA_OK) {
        lua_error(L);
    }
}

enum { REINSTATE_OPTIONS = 5, REINSTATE_ADD_PLACES, REINSTATE_PAY_AGAIN, REINSTATE_UNDONE };

struct reinstate_options {
    lua_Integer held_until_ms;
    lua_Integer at_ms; /* The time of the cancellation, or 0. */
    uint32_t after;    /* The serial of the order's last ledger entry before it, or 0. */
    uint32_t last;     /* No later entry belongs to it. It is 0 if that is not known. */
    struct span event; /* The ID of its event, if that is known. */
    bool unpaid;
};

/* Reads the optional table of options, and copies its functions and lists to their stack indexes.
 */
static struct reinstate_options read_reinstate_options(lua_State *L)
{
    enum {
        OPTION_HELD_UNTIL,
        OPTION_AT,
        OPTION_AFTER,
        OPTION_LAST,
        OPTION_UNPAID,
        OPTION_ADD_PLACES
    };
    static const char *const names[] = { "held_until", "at",        "after",  "last", "unpaid",
                                         "add_places", "pay_again", "undone", NULL };
    struct reinstate_options options = { 0 };
    lua_settop(L, REINSTATE_OPTIONS);
    lua_settop(L, REINSTATE_UNDONE);
    if (lua_isnil(L, REINSTATE_OPTIONS)) {
        return options;
    }
    luaL_checktype(L, REINSTATE_OPTIONS, LUA_TTABLE);
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, REINSTATE_OPTIONS, names, "tx:reinstate")) >= 0;
         lua_pop(L, 1)) {
        if (i == OPTION_HELD_UNTIL) {
            options.held_until_ms = vm_check_integer(L, -1, names[i]);
        } else if (i == OPTION_AT) {
            options.at_ms = vm_check_integer(L, -1, names[i]);
        } else if (i == OPTION_AFTER || i == OPTION_LAST) {
            *(i == OPTION_AFTER ? &options.after : &options.last) =
                (uint32_t)vm_unsigned_member(L, REINSTATE_OPTIONS, names[i], UINT32_MAX);
        } else if (i == OPTION_UNPAID) {
            options.unpaid = lua_toboolean(L, -1);
        } else {
            lua_copy(L, -1, REINSTATE_ADD_PLACES + i - OPTION_ADD_PLACES);
        }
    }
    luaL_argcheck(L, options.held_until_ms >= 0 && options.at_ms >= 0, REINSTATE_OPTIONS,
                  "a time is out of range");
    return options;
}

/* Credits the fees of the cancellations in the option `undone`, which have just been kept again. */
static void drop_undone_fees(lua_State *L, struct span id)
{
    int top = lua_gettop(L);
    vm_check_type(L, REINSTATE_UNDONE, LUA_TTABLE, "undone");
    for (lua_Integer i = 1; lua_rawgeti(L, REINSTATE_UNDONE, i) != LUA_TNIL; i++) {
        vm_check_type(L, top + 1, LUA_TTABLE, "a cancellation");
        int64_t kept = (int64_t)vm_unsigned_member(L, top + 1, "kept", PRICE_MAX);
        uint64_t at_ms = vm_unsigned_member(L, top + 1, "at", INT64_MAX);
        lua_getfield(L, top + 1, "event");
        money_undo_kept(L, id, kept, at_ms, vm_check_span(L, -1, "event"), /*sale=*/0);
        lua_settop(L, top);
    }
    lua_settop(L, top);
}

/* Returns what a booking's customer owed just before the cancellation that is being undone. */
static int64_t balance_before(const struct store *s, struct span id,
                              const struct reinstate_options *options)
{
    struct ledger_entry entry;
    int64_t balance = 0;
    bool is_before = false;
    for (uint32_t serial = ledger_newest(s, id); serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        if (!is_before &&
            (serial <= options->after || entry.recorded_ms < (uint64_t)options->at_ms)) {
            is_before = true;
            balance = -entry.account.paid;
        }
        balance += is_before ? entry.sold : 0;
    }
    return balance > 0 ? balance : 0;
}

/* Returns how much of the order's balance is due to the cancellation that is being undone, which is
 * neither an older debt nor more than has been given back in the period `since`. */
static int64_t balance_caused(const struct store *s, struct span id, struct period since,
                              const struct reinstate_options *options)
{
    struct ledger_account account;
    int64_t rise = money_balance(s, id, &account) - balance_before(s, id, options), returned = 0;
    if (rise <= 0 || options->at_ms == 0) {
        return rise > 0 ? rise : 0;
    }
    struct ledger_entry entry;
    while (returned < rise && money_next_return(s, id, &since, &entry)) {
        returned += entry.amount;
    }
    return rise < returned ? rise : returned;
}

/* Calls the option `pay_again` with the refunds that were made in `when`, oldest first. Their
 * amounts lack what has been undone. */
static void call_pay_again(lua_State *L, struct span id, struct period when)
{
    struct effect sale = money_effect(L, id, LEDGER_SALE);
    sale.elsewhere = order_account(vm_store(L), vm_order(L, id)).elsewhere;
    lua_pushvalue(L, REINSTATE_PAY_AGAIN);
    lua_newtable(L);
    struct ledger_entry entry;
    for (lua_Integer count = 0; money_next_return(vm_store(L), id, &when, &entry);) {
        if (entry.kind == LEDGER_REFUND) {
            money_push_entry(L, entry.serial);
            lua_pushinteger(L, entry.amount);
            lua_setfield(L, -2, "amount");
            lua_rawseti(L, -2, ++count);
        }
    }
    lua_call(L, 1, 0);
    if (sale.elsewhere) { /* A payment with a gift card has removed this mark. */
        do_effect(L, &sale);
    }
}

/* Returns the serial of the order's last sale in the period `when`, or 0. */
static uint32_t last_sale_in(const struct store *s, struct span id, struct period when)
{
    struct ledger_entry entry;
    for (uint32_t serial = ledger_newest(s, id); serial > when.after; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        if (entry.kind == LEDGER_SALE && period_has(&when, &entry)) {
            return serial;
        }
    }
    return 0;
}

/* Pays for restored tickets with the money that their cancellation gave back, and then with refunds
 * that have become owed since. An older refund stays owed, because it may be on its way. Each entry
 * names the refund that it undoes, so that no other undo counts that refund again. */
static void pay_for_restored(lua_State *L, struct span id, int64_t kept,
                             const struct reinstate_options *options)
{
    uint64_t at_ms = (uint64_t)options->at_ms;
    struct period since = { at_ms, UINT64_MAX, options->after, /*last=*/0 };
    struct period cancelled =
        at_ms != 0 ? (struct period){ at_ms, at_ms, since.after, options->last } : ANY_TIME;
    money_undo_kept(L, id, kept, cancelled.last_ms, options->event,
                    options->event.len > 0 ? last_sale_in(vm_store(L), id, cancelled) : 0);
    if (!lua_isnil(L, REINSTATE_UNDONE)) {
        drop_undone_fees(L, id);
    }
    money_withdraw_refunds(L, id, LEDGER_TOTAL_MAX, cancelled);
    if (!lua_isnil(L, REINSTATE_PAY_AGAIN)) {
        call_pay_again(L, id, cancelled);
    }
    money_withdraw_refunds(L, id, LEDGER_TOTAL_MAX, since);
    /* Refund any overpayment. If the order is paid outside Usher, also record `rise` as paid. */
    int64_t price = vm_order(L, id)->price;
    int64_t rise = options->unpaid ? 0 : balance_caused(vm_store(L), id, since, options);
    money_settle(L, id, rise < price ? price - rise : 0);
}

/* Implements tx:reinstate(order, event, kept[, options]), which undoes the
 * cancellation of an event's tickets. lua/usher/types/tx.lua describes the arguments. */
static int tx_reinstate(lua_State *L)
{
    enum { ORDER_ARG = 2, EVENT_ARG, KEPT_ARG };
    object_check_tx(L);
    struct reinstate_options options = read_reinstate_options(L);
    if (options.at_ms != 0 && !lua_isnil(L, EVENT_ARG) && !lua_isboolean(L, EVENT_ARG)) {
        vm_push_span(L, vm_check_event(L, EVENT_ARG)->id);
        options.event = vm_to_span(L, -1);
    }
    const struct order *o = object_order(L, ORDER_ARG);
    bool cancelled = !order_live(o) && !lua_isnil(L, EVENT_ARG);
    lua_Integer kept = luaL_checkinteger(L, KEPT_ARG);
    luaL_argcheck(L, kept >= -PRICE_MAX && kept <= PRICE_MAX, KEPT_ARG, "out of range");
    /* Copy the IDs to Lua strings, which stay valid if the store changes. */
    vm_push_span(L, order_id(o));
    struct span id = vm_to_span(L, -1);
    hooks_keep_lines(vm_of(L), id);
    if (cancelled && store_order_field(vm_store(L), o, ORDER_REMOVED_PLACES).len > 0) {
        vm_push_span(L, vm_check_event(L, EVENT_ARG)->id);
        const struct effect f = { .kind = EFFECT_REINSTATE, .id = id, .id2 = vm_to_span(L, -1) };
        do_effect(L, &f);
    } else if (cancelled) {
        revive(L, id, (uint64_t)options.held_until_ms);
    }
    if (!lua_isnil(L, REINSTATE_ADD_PLACES)) {
        call_without_settling(L, REINSTATE_ADD_PLACES);
    }
    pay_for_restored(L, id, kept, &options);
    if (cancelled) {
        notify_hook(L, HOOK_TAKE, id);
    }
    if (cancelled && options.held_until_ms == 0) {
        notify_hook(L, HOOK_BOOKED, id);
    }
    return 0;
}

const luaL_Reg tx_ledger_methods[] = {
    { "pin_tickets", tx_pin_tickets },
    { "reinstate", tx_reinstate },
    { "waive", tx_waive },
    { "waive_refund", tx_waive_refund },
    { "correct_method", tx_correct_method },
    { "pay", tx_pay },
    { "refund", tx_refund },
    { NULL, NULL },
};
