/* The `tx` methods that change existing orders, and block seats. */
#include <lauxlib.h>
#include <time.h>

#include "policy/objects/orders/order_lines.h"
#include "policy/rules/kept_rules.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/fields/guest_links.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/money/return_fees.h"
#include "policy/tx/orders/money/tx_bill.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/orders/prices/hold_fees.h"
#include "policy/tx/orders/prices/split_party.h"
#include "policy/tx/orders/seats/ticket_choice.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

/* Reads the argument at `index`, which is an order object or an order ID. Sets `*o` to the order
 * and returns its ID. The ID points into the Lua value, so unlike `*o` it stays valid when the
 * store changes. */
static struct span check_id(lua_State *L, int index, const struct order **o)
{
    *o = object_order(L, index);
    if (lua_type(L, index) == LUA_TSTRING) {
        return vm_to_span(L, index);
    }
    const struct object *object = object_check(L, index, OBJECT_ORDER);
    return span_make(object->id, object->id_len);
}

static int push_order(lua_State *L, struct span id)
{
    object_push_order(L, id);
    return 1;
}

/* Checks the policy's "extend" rules for a request to extend the hold `id` to `until_ms`. Raises an
 * error if a rule rejects the request. Does nothing unless the order is an unexpired hold. */
static void enforce_extend_rules(lua_State *L, struct span id, uint64_t until_ms)
{
    const struct order *o = store_order(vm_store(L), id);
    bool has_rules, has_prices;
    if (o->status != ORDER_HELD || o->expires_ms <= vm_of(L)->now_ms) {
        return; /* The store reports the error when the caller tries to extend the order. */
    }
    const struct places *seats = places_of_order(L, o);
    rules_applicable(L, seats, VERB_EXTEND, &has_rules, &has_prices);
    if (!has_rules) {
        return;
    }
    object_push_order(L, id);
    struct ask request = { .verb = VERB_EXTEND,
                           .customer = order_customer(o),
                           .metadata = order_metadata(o),
                           .order = lua_gettop(L),
                           .seats = seats,
                           .until_ms = until_ms };
    request.gains = places_new(L, 0); /* The request adds no seats to the order. */
    rules_push_ask(L, &request);
    rules_enforce(L, -1);
}

/* Rejects a request to extend a hold beyond the maximum total duration, `max_ms`. `end_ms` is the
 * latest expiry time that is allowed. */
static int reject_hold_too_long(lua_State *L, uint64_t max_ms, uint64_t end_ms)
{
    struct error e = { 0 };
    struct tm tm;
    char end[32] = "";
    time_t seconds = (time_t)(end_ms / 1000);
    (void)error_because(&e, ERR_LIMIT, REASON_HOLD_TOO_LONG,
                        "a hold can last at most %llu seconds in total",
                        (unsigned long long)(max_ms / 1000));
    if (gmtime_r(&seconds, &tm) != NULL &&
        strftime(end, sizeof end, "%Y-%m-%dT%H:%M:%SZ", &tm) > 0) {
        error_hint(&e, "this hold can be extended until %s", end);
    }
    return vm_reject(L, &e);
}

/* Returns the boolean option `rules` of tx:extend (whether to evaluate the policy's rules) from the
 * optional table at `index`. The default is true. */
static bool read_extend_options(lua_State *L, int index)
{
    static const char *const names[] = { "rules", NULL };
    bool rules = true;
    if (!lua_isnoneornil(L, index)) {
        luaL_checktype(L, index, LUA_TTABLE);
        /* `rules` is the only valid field. vm_fields_next() raises an error for any other. */
        for (lua_pushnil(L); vm_fields_next(L, index, names, "tx:extend") >= 0; lua_pop(L, 1)) {
            rules = lua_toboolean(L, -1);
        }
    }
    return rules;
}

/* tx:extend(order, until_ms[, {rules=}]) sets a hold's expiry time and returns the order. Unless
 * `rules` is false, the hold must stay within the maximum total duration (`hold_max`) of each of
 * its events, and must pass the policy's "extend" rules. */
static int tx_extend(lua_State *L)
{
    enum { ORDER_ARG = 2, UNTIL_ARG, OPTIONS_ARG };
    object_check_tx(L);
    const struct order *o;
    struct span id = check_id(L, ORDER_ARG, &o);
    lua_Integer until = luaL_checkinteger(L, UNTIL_ARG);
    luaL_argcheck(L, until >= 0, UNTIL_ARG, "a time in milliseconds expected");
    bool rules = read_extend_options(L, OPTIONS_ARG);
    /* An order without tickets has the policy's own limit. */
    for (uint32_t i = 0; rules && (i == 0 || i < o->places_count); i++) {
        uint64_t max = o->places_count > 0
                           ? ruleset_of(L, vm_event(L, o->places[i].event))->hold_max_ms
                           : vm_of(L)->active.sets[0].hold_max_ms;
        if (o->status == ORDER_HELD && (uint64_t)until > o->first_held_ms + max) {
            reject_hold_too_long(L, max, o->first_held_ms + max);
        }
    }
    if (rules) {
        enforce_extend_rules(L, id, (uint64_t)until);
    }
    struct effect f = { .kind = EFFECT_EXTEND, .id = id, .until_ms = (uint64_t)until };
    do_effect(L, &f);
    return push_order(L, id);
}

/* Raises an order's price to `lowest` if removing tickets has pushed the price below it. */
static void clamp_price(lua_State *L, struct span id, int64_t lowest)
{
    const struct order *o = store_order(vm_store(L), id);
    if (o != NULL && o->price < lowest) {
        price_set(L, id, lowest);
    }
}

static enum hook hook_for_status(int status)
{
    switch (status) {
    case ORDER_RELEASED: return HOOK_RELEASE;
    case ORDER_CANCELLED: return HOOK_CANCEL;
    default: return HOOK_EXPIRE;
    }
}

/* Pushes and returns a list of the places (seats or standing tickets) that are in `before` but no
 * longer in the order `id`. The list is needed only for hooks. If there are no hooks, the function
 * pushes nothing and returns NULL. */
static const struct places *lost_places(lua_State *L, struct span id, const struct places *before)
{
    if (!vm_of(L)->active.hooks) {
        return NULL;
    }
    const struct places *after = places_of_order(L, store_order(vm_store(L), id));
    const struct places *lost = places_minus(L, before, after);
    lua_remove(L, -2);
    return lost;
}

struct finish_options {
    bool refund_fees; /* Also refund the charges that are normally non-refundable. */
    bool owed;        /* Record the refund as still owed, even if the order was paid elsewhere. */
    bool force;       /* Do not let a hook reject the change. */
    bool venue;       /* The remaining tickets keep their shares. */
    bool move_fees;   /* Fees per order move to another order of a split booking. */
    bool fee;         /* The policy's `return_fee` applies. */
    int64_t keep;     /* The largest extra fee to withhold from the refund. */
    int items;        /* The stack index of the list of items to remove, or 0. */
};

/* Copies the option `items` to the stack index `items_slot`. */
static struct finish_options read_finish_options(lua_State *L, int index, int items_slot,
                                                 const char *method)
{
    enum {
        OPTION_REFUND_FEES,
        OPTION_OWED,
        OPTION_FORCE,
        OPTION_VENUE,
        OPTION_MOVE_FEES,
        OPTION_FEE,
        OPTION_KEEP,
        OPTION_ITEMS
    };
    static const char *const names[] = { "refund_fees", "owed", "force", "venue", "move_fees",
                                         "fee",         "keep", "items", NULL };
    struct finish_options options = { .fee = true };
    bool *const flags[] = { &options.refund_fees, &options.owed,      &options.force,
                            &options.venue,       &options.move_fees, &options.fee };
    bool is_given[OPTION_ITEMS + 1] = { false };
    if (!lua_isnil(L, index)) {
        luaL_checktype(L, index, LUA_TTABLE);
        lua_pushnil(L);
        for (int i; (i = vm_fields_next(L, index, names, method)) >= 0; lua_pop(L, 1)) {
            is_given[i] = true;
            if (i < OPTION_KEEP) { /* A boolean option. `flags` is indexed by OPTION_*. */
                *flags[i] = lua_toboolean(L, -1);
            } else if (i == OPTION_ITEMS) {
                lua_copy(L, -1, items_slot);
            } else {
                options.keep = vm_check_integer(L, -1, "keep");
            }
        }
    }
    if (!is_given[OPTION_MOVE_FEES]) {
        /* A caller that withholds money, as for a resale, may count on the whole refund. */
        options.move_fees = !is_given[OPTION_KEEP];
    }
    options.items = lua_isnil(L, items_slot) ? 0 : items_slot;
    if (options.keep < 0 || options.keep > PRICE_MAX) {
        vm_rejectf(L, ERR_BADARG, "keep must be between 0 and %lld", PRICE_MAX);
    }
    return options;
}

enum { FINISH_ORDER = 2, FINISH_SEATS, FINISH_OPTIONS, FINISH_ITEMS };

/* Applies the EFFECT_FINISH `f` to the tickets in `selected`, and reprices what remains. Returns
 * the result of lost_places(), or NULL if the order has ended. */
static const struct places *remove_tickets(lua_State *L, struct effect f,
                                           const struct places *selected, bool venue)
{
    const struct order *o = vm_order(L, f.id);
    int64_t adjustment = price_adjustment(L, o), lowest = lowest_price(o);
    bool has_only_total = o->places_count > 0 && adjustment > 0 && adjustment == o->price - lowest;
    bool is_free = o->price == lowest && adjustment == 0;
    int64_t tickets = (int64_t)places_tickets(o->places, o->places_count);
    uint32_t paying = party_count_paying(L, o);
    struct places *before = places_of_order(L, o);
    items_save_origin(L, f.id);
    /* The store removes the first matching tickets. If necessary, move the selected tickets to the
     * front of the order, so that the store removes the right ticket types. */
    (void)parts_move_to_front(L, f.id, selected);
    f.places = selected->place;
    f.places_count = selected->count;
    do_effect(L, &f);
    clamp_price(L, f.id, lowest);
    o = vm_order(L, f.id);
    if (!order_live(o)) {
        return NULL;
    }
    if (o->places_count == 0 || venue) {
        if (has_only_total) { /* Without prices of their own, the tickets have equal shares. */
            int64_t lost = tickets - (int64_t)places_tickets(o->places, o->places_count);
            adjustment -= proportion(adjustment, lost, tickets);
        }
        party_keep_remaining(L, f.id, adjustment);
    } else {
        bool were_free = party_count_paying(L, o) == paying;
        party_reprice_remaining(L, f.id, before, adjustment,
                                were_free ? REPRICE_FREE_LEFT : REPRICE_CHANGE);
        if (is_free && vm_order(L, f.id)->price > lowest) {
            party_keep_free(L, f.id);
        }
        if (is_free) { /* It stays free under any policy. */
            party_forget_refusal(L);
        }
    }
    return lost_places(L, f.id, before);
}

/* Returns whether the list of seats at FINISH_SEATS, which may be nil, has all of the order's
 * tickets. */
static bool selects_all_tickets(lua_State *L, const struct order *o)
{
    struct terms t;
    uint32_t selected[ORDER_SEATS_MAX];
    if (lua_isnil(L, FINISH_SEATS)) {
        return o->places_count == 0;
    }
    terms_push_order(L, &t, o);
    return terms_select(L, o, &t, FINISH_SEATS, /*exact=*/false, selected) == t.count;
}

/* Prepares the cancellation of the booking `id`. If that has a balance, pushes the function for
 * used_value() and returns its stack index. Otherwise returns 0. [-0, +1 or +0] */
static int push_used_value(lua_State *L, struct span id)
{
    const struct order *o = vm_order(L, id);
    struct ledger_account account = order_account(vm_store(L), o);
    if (order_balance(o, &account) <= 0 || !hooks_push_built_in(L, "used_value")) {
        return 0;
    }
    object_push_order(L, id);
    lua_call(L, 2, 1);
    return lua_gettop(L);
}

/* Returns the value of what the buyer has used of the cancelled tickets and passes. [-0, +0] */
static int64_t used_value(lua_State *L, int function)
{
    if (function == 0) {
        return 0;
    }
    lua_pushvalue(L, function);
    lua_call(L, 0, 1);
    int64_t value = lua_tointeger(L, -1);
    lua_pop(L, 1);
    return value;
}

/* Returns by how much the orders in a list from split_party_reprice() have become dearer. */
static int64_t change_of_others(lua_State *L, int list)
{
    int64_t change = 0;
    for (lua_Integer i = 1; i < (lua_Integer)lua_rawlen(L, list); i += 2) {
        lua_rawgeti(L, list, i);
        lua_rawgeti(L, list, i + 1);
        change += vm_order(L, vm_to_span(L, -2))->price - lua_tointeger(L, -1);
        lua_pop(L, 2);
    }
    return change;
}

int finish_try(lua_State *L)
{
    enum { ORDER_ARG = 1, SEATS_ARG };
    struct store *s = vm_store(L);
    size_t mark = store_tx_mark(s);
    tickets_put_first(L, ORDER_ARG, SEATS_ARG);
    const struct order *o;
    struct span id = check_id(L, ORDER_ARG, &o);
    int64_t refund = order_refund(s, o);
    struct refundable value = purchase_value(L, o);
    const struct split_party *party = split_party_remember(L, o, SPAN_EMPTY);
    struct charges *fees = party != NULL ? split_party_push_fees(L, o, /*with_kept=*/false) : NULL;
    struct effect f = { .kind = EFFECT_FINISH, .id = id, .status = ORDER_CANCELLED };
    (void)remove_tickets(L, f, places_read(L, SEATS_ARG, NULL), /*venue=*/false);
    if (party != NULL) {
        split_party_reprice(L, party, id, SPAN_EMPTY, fees, &value);
        refund -= change_of_others(L, lua_gettop(L));
    }
    o = vm_order(L, id);
    refund -= order_live(o) ? order_refund(s, o) : 0;
    store_tx_undo_to(s, mark);
    lua_pushinteger(L, refund);
    return 1;
}

/* Prepares the cancellation of the whole booking `id`, so that it can be taken back. Pushes the
 * function to call afterwards, or nil. [-0, +1] */
static void push_undo_recorder(lua_State *L, struct span id)
{
    vm_push_builtin_function(L, "features.cancellations.cancelled_bookings", "watch");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    object_push_order(L, id);
    lua_pushinteger(L, vm_of(L)->billing.ledger_before);
    lua_pushinteger(L, ledger_newest(vm_store(L), id));
    lua_call(L, 4, 1);
}

/* Ends the order, or removes only some seats and items from it. It then runs the hook for that
 * status, unless only items were removed, and records any refund. */
static int finish(lua_State *L, int final_status, const char *method)
{
    struct finish_options options = read_finish_options(L, FINISH_OPTIONS, FINISH_ITEMS, method);
    const struct order *o;
    struct span id = check_id(L, FINISH_ORDER, &o), items_left = SPAN_EMPTY;
    struct effect f = { .kind = EFFECT_FINISH, .id = id, .status = final_status };
    if (options.force) {
        kept_rules_waive(L, id);
    }
    /* The store rejects the effect for the whole order if the order cannot get this status. */
    bool may_finish =
        o->status == ORDER_HELD || (o->status == ORDER_BOOKED && final_status == ORDER_CANCELLED);
    bool removes_items = options.items != 0 && may_finish, has_seats = !lua_isnil(L, FINISH_SEATS);
    if (removes_items) {
        items_left = items_push_remaining(L, options.items, o);
        if (items_left.len == 0 && selects_all_tickets(L, o)) {
            removes_items = has_seats = false;
        }
    }
    bool is_customers = o->status == ORDER_BOOKED && !options.venue;
    bool loses_tickets = may_finish && (has_seats || !removes_items);
    bool returns_tickets = is_customers && loses_tickets && options.fee && !options.force;
    int undo_recorder = 0;
    if (returns_tickets && (!has_seats || selects_all_tickets(L, o))) {
        push_undo_recorder(L, id);
        undo_recorder = lua_isnil(L, -1) ? 0 : lua_gettop(L);
        o = vm_order(L, id);
    }
    int64_t change_fees = 0;
    int before_fees = 0;
    if (returns_tickets && return_fees_apply(L, o)) {
        if (!has_seats || (order_items(o).len == 0 && selects_all_tickets(L, o))) {
            before_fees = return_fees_remember(L, FINISH_ORDER);
        }
        change_fees = return_fees_cancel(L, FINISH_ORDER, FINISH_SEATS);
        o = vm_order(L, id);
    }
    struct refundable refundable_before = purchase_value(L, o);
    if (is_customers && !options.force) {
        purchase_find_new_fees(L, id, &refundable_before);
        refundable_before.new_fees += change_fees; /* If they are unpaid, they stay owed too. */
    }
    if (before_fees != 0) {
        return_fees_put_back(L, id, before_fees);
        o = vm_order(L, id);
    }
    const struct split_party *before =
        is_customers && (has_seats || !removes_items) && o->places_count > 0
            ? split_party_remember(L, o, SPAN_EMPTY)
            : NULL;
    struct charges *order_fees = NULL;
    if (before != NULL && options.move_fees) {
        /* A non-refundable fee is withheld from the refund, if there is enough to refund. */
        const struct ledger_account *account = &refundable_before.account;
        order_fees = split_party_push_fees(
            L, o, !options.refund_fees && account->paid - account->kept < refundable_before.kept);
    }
    int64_t in_use = is_customers && !options.force ? items_in_use(L, id) : 0;
    int usage = is_customers && !options.force ? push_used_value(L, id) : 0;
    const struct places *selected = NULL; /* The seats that the caller wants to remove. */
    const struct places *removed = NULL;  /* The removed seats, or NULL if the whole order ends. */
    party_forget_refusal(L);
    if (has_seats) {
        tickets_put_first(L, FINISH_ORDER, FINISH_SEATS);
        o = vm_order(L, id);
        const struct event *ev =
            o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL;
        selected = places_read(L, FINISH_SEATS, ev);
        hold_fees_keep(L, FINISH_ORDER, FINISH_SEATS);
        removed = remove_tickets(L, f, selected, options.venue);
    } else if (removes_items) {
        selected = places_new(L, 0);
    } else {
        do_effect(L, &f);
    }
    if (removes_items) {
        items_keep(L, id, items_left);
    }
    if (in_use > 0 && items_in_use(L, id) < in_use) {
        vm_rejectf(
            L, ERR_CONFLICT,
            "the order's pass or voucher has paid for tickets; cancel or release those first");
    }
    int party = 0;
    if (before != NULL) {
        split_party_reprice(L, before, id, SPAN_EMPTY, order_fees, &refundable_before);
        party = lua_gettop(L);
    }
    if (!options.force) {
        party_require_prices(L);
    }
    int64_t spent = items_spent(L, id), used = spent + used_value(L, usage);
    int64_t fees_kept = purchase_save_refund(L, id, &refundable_before, selected,
                                             options.refund_fees, options.keep + used);
    if (options.venue && options.refund_fees) {
        /* `keep` is money that was kept before and is no fee, so it stays even without a refund. */
        int64_t fees = refundable_before.account.kept - options.keep;
        fees_kept = fees >= 0 && fees_kept < -fees ? -fees : fees_kept;
    }
    /* What is spent or used stays on the bill. If it is not paid for, it becomes a debt. */
    int64_t least = used - (options.refund_fees ? refundable_before.account.kept : 0);
    fees_kept = used > 0 && fees_kept < least ? least : fees_kept;
    money_record_kept(L, id, fees_kept, &(struct kept_lines){ .spent = spent });
    if (party != 0) {
        (void)split_party_settle(L, id, party, /*only_surplus=*/true);
    }
    if (removes_items && !options.venue) {
        items_announce(L, id, "items_removed");
    }
    (void)push_order(L, id);
    bool runs_hook = has_seats || !removes_items;
    if (runs_hook && options.force) {
        hooks_run_without_veto(L, hook_for_status(final_status), lua_gettop(L), removed);
    } else if (runs_hook) {
        hooks_run(L, hook_for_status(final_status), lua_gettop(L), removed, 0);
    }
    money_refund_surplus(L, id, options.owed);
    if (returns_tickets && has_seats) {
        items_announce(L, id, "tickets_returned");
    }
    if (undo_recorder != 0) {
        lua_pushvalue(L, undo_recorder);
        lua_pushinteger(L, ledger_newest(vm_store(L), id));
        lua_call(L, 1, 0);
    }
    return 1;
}

/* Implements tx:release and tx:cancel, which take (order[, seats[, options]]). */
static int finish_as(lua_State *L, int final_status, const char *method)
{
    object_check_tx(L);
    lua_settop(L, FINISH_OPTIONS);
    lua_pushnil(L);
    return finish(L, final_status, method);
}

static int tx_release(lua_State *L) { return finish_as(L, ORDER_RELEASED, "tx:release"); }
static int tx_cancel(lua_State *L) { return finish_as(L, ORDER_CANCELLED, "tx:cancel"); }

/* tx:remove_item(order, selection[, options]) is tx:cancel with only the option `items`. */
static int do_remove_item(lua_State *L)
{
    enum { SELECTION_ARG = 3, OPTIONS_ARG };
    object_check_tx(L);
    lua_settop(L, OPTIONS_ARG);
    vm_check_type(L, SELECTION_ARG, LUA_TTABLE, "the selection");
    lua_createtable(L, 1, 0);
    lua_pushvalue(L, SELECTION_ARG);
    lua_rawseti(L, FINISH_ITEMS, 1);
    lua_pushnil(L);
    lua_replace(L, FINISH_SEATS);
    bool is_hold = object_order(L, FINISH_ORDER)->status == ORDER_HELD;
    return finish(L, is_hold ? ORDER_RELEASED : ORDER_CANCELLED, "tx:remove_item");
}

static int tx_remove_item(lua_State *L)
{
    return hooks_ignore_change(L, /*is_item=*/true) ? 1 : do_remove_item(L);
}

/* Checks the policy's "split" rules for `id`, which is one of the two orders that result from a
 * split. If a rule rejects the order, returns true and leaves the error on top of the stack, above
 * some temporary values. Otherwise returns false and leaves the stack unchanged. */
static bool push_split_rejection(lua_State *L, struct span id)
{
    bool has_rules, has_prices;
    int top = lua_gettop(L);
    const struct order *o = store_order(vm_store(L), id);
    const struct places *seats = places_of_order(L, o);
    rules_applicable(L, seats, VERB_SPLIT, &has_rules, &has_prices);
    if (has_rules) {
        object_push_order(L, id);
        struct ask request = { .verb = VERB_SPLIT,
                               .customer = order_customer(o),
                               .metadata = order_metadata(o),
                               .order = lua_gettop(L),
                               .seats = seats };
        request.gains = places_new(L, 0); /* The request adds no seats to the order. */
        rules_push_ask(L, &request);
        rules_try(L, -1, /*traced=*/true); /* Pushes the rejection, or nil. */
        if (!lua_isnil(L, -1)) {
            return true;
        }
    }
    lua_settop(L, top);
    return false;
}

/* Splits the order f->id by moving the places (seats or standing tickets) in `moved` into a new
 * order with the ID f->id2. The price and the payments are divided between the two orders. If the
 * order is a hold, both orders are then repriced for their smaller size. `before` lists all places
 * that the order had before the split. */
static void divide_order(lua_State *L, struct effect *f, const struct places *moved,
                         struct places *before)
{
    items_save_origin(L, f->id);
    const struct order *o = store_order(vm_store(L), f->id);
    bool held = o->status == ORDER_HELD;
    int64_t total = o->price, adjustment = price_adjustment(L, o);
    int64_t price_max = total - lowest_price(o); /* Of the new order. */
    /* Prepare the order's list of tickets for the split, and get the price of the moved tickets. */
    int64_t moved_price = parts_move_to_front(L, f->id, moved);
    f->places = moved->place;
    f->places_count = moved->count;
    f->price = moved_price < price_max ? moved_price : price_max;
    do_effect(L, f);
    party_divide_price(L, f->id, f->id2, total, adjustment);
    /* For a hold, reprice the old order and then the new order. */
    for (int i = 0; held && i < 2; i++) {
        struct span id = i == 0 ? f->id : f->id2;
        party_reprice_remaining(L, id, before, price_adjustment(L, store_order(vm_store(L), id)),
                                REPRICE_CHANGE);
    }
    money_divide(L, f->id, f->id2);
}

/* The effect gives both orders all of the check-ins that name no ticket. [-0, +0] */
static void divide_check_ins(lua_State *L, struct span id, struct span part)
{
    if (store_order_field(vm_store(L), vm_order(L, id), ORDER_CHECK_INS).len > 0) {
        vm_push_builtin_function(L, "engine.admissions", "follow_split");
        lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
        object_push_order(L, id);
        object_push_order(L, part);
        lua_call(L, 3, 0);
    }
}

/* tx:split(order, seats[, {rules=, hook=}]) moves the seats into a new order and returns the new
 * order. Unless `rules` is false, both orders must pass the policy's "split" rules. Unless `hook`
 * is false, the split hook runs. */
static int tx_split(lua_State *L)
{
    enum { ORDER_ARG = 2, SEATS_ARG, OPTIONS_ARG };
    enum { OPTION_RULES, OPTION_HOOK };
    static const char *const names[] = { "rules", "hook", NULL };
    bool enabled[] = { [OPTION_RULES] = true, [OPTION_HOOK] = true };
    object_check_tx(L);
    lua_settop(L, OPTIONS_ARG);
    if (!lua_isnil(L, OPTIONS_ARG)) {
        luaL_checktype(L, OPTIONS_ARG, LUA_TTABLE);
        lua_pushnil(L);
        for (int i; (i = vm_fields_next(L, OPTIONS_ARG, names, "tx:split")) >= 0; lua_pop(L, 1)) {
            enabled[i] = lua_toboolean(L, -1);
        }
        lua_settop(L, OPTIONS_ARG);
    }
    tickets_put_first(L, ORDER_ARG, SEATS_ARG);
    const struct order *o;
    struct span id = check_id(L, ORDER_ARG, &o);
    const struct event *ev =
        o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL;
    const struct places *moved = places_read(L, SEATS_ARG, ev);
    struct places *before = places_of_order(L, store_order(vm_store(L), id));
    char new_id[ORDER_ID_BYTES];
    vm_new_order_id(vm_of(L), new_id);
    struct effect f = { .kind = EFFECT_SPLIT, .id = id, .id2 = span_make(new_id, ORDER_ID_BYTES) };
    /* A split without hooks is a step of another change, such as a partial release. */
    if (!enabled[OPTION_RULES] && enabled[OPTION_HOOK]) {
        kept_rules_waive(L, f.id);
        kept_rules_waive(L, f.id2);
    }
    /* Split the order, and then run the rules on both parts. Undo the split if a rule fails. */
    size_t savepoint = store_tx_mark(vm_store(L));
    hold_fees_keep(L, ORDER_ARG, SEATS_ARG);
    party_forget_refusal(L);
    divide_order(L, &f, moved, before);
    party_require_prices(L);
    if (enabled[OPTION_RULES] && (push_split_rejection(L, id) || push_split_rejection(L, f.id2))) {
        store_tx_undo_to(vm_store(L), savepoint);
        return lua_error(L);
    }
    if (vm_order(L, f.id2)->status == ORDER_BOOKED) {
        split_party_join(L, id, f.id2);
        divide_check_ins(L, id, f.id2);
    }
    const struct places *removed = enabled[OPTION_HOOK] ? lost_places(L, id, before) : NULL;
    (void)push_order(L, f.id2);
    if (enabled[OPTION_HOOK]) {
        (void)push_order(L, id);
        hooks_run(L, HOOK_SPLIT, lua_gettop(L), removed, lua_gettop(L) - 1);
        lua_pop(L, 1);
    } else {
        hooks_skip_split(vm_of(L), id, f.id2);
    }
    money_refund_surplus(L, id, false);
    return 1;
}

/* tx:amend(order, {metadata=, price=}) changes these fields and returns the order. */
static int tx_amend(lua_State *L)
{
    enum { ORDER_ARG = 2, FIELDS_ARG };
    enum { OPTION_METADATA, OPTION_PRICE };
    static const char *const names[] = { "metadata", "price", NULL };
    object_check_tx(L);
    const struct order *o;
    struct effect f = { .kind = EFFECT_AMEND };
    f.id = check_id(L, ORDER_ARG, &o);
    luaL_checktype(L, FIELDS_ARG, LUA_TTABLE);
    lua_settop(L, FIELDS_ARG);
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, FIELDS_ARG, names, "tx:amend")) >= 0; lua_pop(L, 1)) {
        if (i == OPTION_METADATA) {
            f.text = vm_check_json(L, -1, "metadata");
            f.set |= SET_METADATA;
        } else {
            f.price = vm_check_integer(L, -1, "price");
            f.set |= SET_PRICE;
            if (f.price < 0) {
                vm_rejectf(L, ERR_BADARG, "price must be 0 or more, not %lld", (long long)f.price);
            }
        }
    }
    int64_t price_before = o->price;
    if (f.set != 0) {
        struct span address = links_push_address(L, o); /* A guest's follows the metadata. */
        do_effect(L, &f);
        links_check_address(L, f.id, address);
    }
    if (f.set & SET_PRICE) {
        /* Bring the recorded payments and refunds in line with the new price. */
        money_settle(L, f.id, price_before);
    }
    return push_order(L, f.id);
}

/* Implements tx:block(seats [, reason]) or tx:unblock(seats), according to `kind`. */
static int do_block(lua_State *L, enum effect_kind kind)
{
    enum { SEATS_ARG = 2, REASON_ARG };
    object_check_tx(L);
    lua_settop(L, REASON_ARG);
    const struct places *p = places_read(L, SEATS_ARG, NULL);
    struct effect f = { .kind = kind, .places = p->place, .places_count = p->count };
    if (kind == EFFECT_BLOCK && !lua_isnil(L, REASON_ARG)) {
        f.text = vm_check_span(L, REASON_ARG, "the reason");
    }
    do_effect(L, &f);
    return 0;
}

static int tx_block(lua_State *L) { return do_block(L, EFFECT_BLOCK); }
static int tx_unblock(lua_State *L) { return do_block(L, EFFECT_UNBLOCK); }

const luaL_Reg tx_order_methods[] = {
    { "extend", tx_extend },
    { "split", tx_split },
    { "put_last", tx_put_last },
    { "amend", tx_amend },
    { "block", tx_block },
    { "unblock", tx_unblock },
    { "remove_item", tx_remove_item },
    { "release", tx_release },
    { "cancel", tx_cancel },
    { NULL, NULL },
};
