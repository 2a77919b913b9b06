/* Implements tx:take, tx:confirm and tx:reseat.
 *
 * Each method first reads the requested seats and standing tickets. If the seats are all free,
 * it runs the rules of every event involved, and then the price function. Next it applies the
 * change to the store, which may still reject it (TAKEN, EXPIRED and so on). Finally it runs the
 * policy's hooks. The default policy has rules, prices and hooks only for events that belong to a
 * production (a show with several dates), so no Lua code runs here for other events.
 *
 * A taken seat is reported before any rule runs, because "B4 is booked" is more helpful than "B5
 * would be left as a single free seat". */
#include "policy/tx/tx.h"

#include <lauxlib.h>
#include <stddef.h>
#include <string.h>

#include "base/text.h"
#include "policy/rules/request_answers.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/code_effects.h"
#include "policy/tx/orders/field_changes.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/vm/vm_values.h"

/* The stack indexes to which tx:take copies its options. SLOT_LATE is for the option `late`, an
 * expired hold that the caller wants to confirm. */
enum {
    SLOT_SEATS = 3,
    SLOT_EVENT,
    SLOT_LATE,
    SLOT_CUSTOMER,
    SLOT_METADATA,
    SLOT_METHOD,
    SLOT_REFERENCE,
    SLOT_TERMS,
    SLOT_ITEMS,
    SLOT_LAST = SLOT_ITEMS
};

/* The state of one request while it is evaluated, priced and applied. */
struct seat_request {
    struct effect f;
    struct ask ask;
    struct places *places;
    struct payment_details payment;
    bool rules, priced;
    bool has_price; /* The caller supplied the total price, e.g. for an imported order. */
    int64_t price;
    int saved_terms; /* The stack index of the option `terms`, or 0. */
    /* For tx:take: the fields ORDER_ITEMS and ORDER_ORIGIN that the order gets or has. */
    struct span items;
    char id[ORDER_ID_BYTES], old_id[ID_BYTES_MAX];
    struct places_storage storage;
    struct terms terms; /* Valid only if `priced`. */
};

/* Returns whether every numbered seat is free or belongs to the order `own`, which may be NULL. */
static bool are_free(lua_State *L, const struct places *seats, const struct order *own)
{
    struct store *s = vm_store(L);
    const struct event *ev = NULL;
    for (uint32_t i = 0; i < seats->count; i++) {
        const struct place *p = &seats->place[i];
        if (p->number & PLACE_AREA) {
            continue;
        }
        if (ev == NULL || ev->number != p->event) {
            ev = vm_event(L, p->event);
        }
        if (store_seat(s, ev, p->number) != SEAT_FREE &&
            (own == NULL || store_seat_order(s, ev, p->number) != own)) {
            return false;
        }
    }
    return true;
}

/* Evaluates the rules and prices the request, setting t->f.price. Raises any rejection. It may
 * leave the memory of t->terms on the stack. */
static void evaluate_and_price(lua_State *L, struct seat_request *t)
{
    bool has_rules, has_prices;
    int top = lua_gettop(L);
    rules_applicable(L, t->places, t->ask.verb, &has_rules, &has_prices);
    /* t->rules is false if the caller wants to skip the rules. The order records that choice. */
    t->f.unjudged = !t->rules;
    t->f.version = vm_of(L)->active.version;
    t->priced = has_prices && !t->has_price && t->saved_terms == 0 && t->ask.verb != VERB_CONFIRM;
    bool runs_rules = has_rules && t->rules;
    if (!runs_rules && !t->priced) {
        return;
    }
    /* The C fast path checks the first rules in the list. `passed` is the number of rules that it
     * found satisfied, or ALL_RULES if no rule is left to run in Lua. */
    int passed = runs_rules ? shortcuts_passed_rules(L, &t->ask) : ALL_RULES;
    if (passed != ALL_RULES || rules_price_reads_ask(L, t->places)) {
        rules_push_ask(L, &t->ask);
    } else {
        lua_pushnil(L);
    }
    if (passed != ALL_RULES) {
        rules_enforce_after(L, -1, passed);
    }
    if (t->priced) {
        t->f.price = rules_price(L, lua_gettop(L), t->places);
        charges_find(L, &t->ask, &t->terms.charges);
    }
    lua_settop(L, top);
    if (t->priced && t->terms.charges.count > 0) {
        terms_push(L, &t->terms, t->places);
        terms_apply_by_event(&t->terms);
        t->f.price = terms_total(&t->terms, NULL);
    }
}

/* Creates the order in the store, or moves it to other seats. Also stores its charges, its discount
 * codes and the custom data of its tickets. */
static void apply_sale(lua_State *L, struct seat_request *t)
{
    sale_apply(L, &t->f,
               &(struct sale_details){ .terms = t->priced ? &t->terms : NULL,
                                       .places = t->places,
                                       .items = t->f.late ? SPAN_EMPTY : t->items });
}

/* Copies the request's tickets and their types to t->f, the pending change to the store. If the
 * rules allow overbooking, it also lets that change exceed the capacity of standing areas. */
static void set_places(lua_State *L, struct seat_request *t)
{
    struct effect *f = &t->f;
    const struct places *p = t->places;
    f->overbook = f->overbook || (t->rules && rules_overbook(L, p));
    f->places = p->place;
    f->places_count = p->count;
    f->types = p->typed ? p->type : NULL;
}

/* ---- take --------------------------------------------------------------------------- */

/* Sets `*ttl` and `*max` to the default and maximum duration of a hold, in milliseconds. If the
 * tickets span several events, the shortest values apply. */
static void hold_times(lua_State *L, const struct places *seats, uint64_t *ttl, uint64_t *max)
{
    const struct ruleset *main_set = &vm_of(L)->active.sets[0];
    *ttl = seats->count > 0 ? UINT64_MAX : main_set->hold_ttl_ms;
    *max = seats->count > 0 ? UINT64_MAX : main_set->hold_max_ms;
    for (uint32_t i = 0; i < seats->count; i++) {
        if (i == 0 || seats->place[i].event != seats->place[i - 1].event) {
            const struct ruleset *set = ruleset_of(L, vm_event(L, seats->place[i].event));
            *ttl = set->hold_ttl_ms < *ttl ? set->hold_ttl_ms : *ttl;
            *max = set->hold_max_ms < *max ? set->hold_max_ms : *max;
        }
    }
}

/* Returns the duration of a new hold in milliseconds. If `has_duration` is true, validates and
 * returns `requested_ms`. Otherwise returns the default duration for the request's events. The
 * maximum duration is enforced only if the rules are enabled. */
static uint64_t check_hold(lua_State *L, const struct seat_request *t, bool has_duration,
                           uint64_t requested_ms)
{
    uint64_t ttl, max;
    hold_times(L, t->places, &ttl, &max);
    if (!has_duration) {
        return ttl; /* The default duration never exceeds hold_max, so it needs no check. */
    }
    if (requested_ms == 0) {
        vm_rejectf(L, ERR_BADARG, "a hold's duration must be greater than zero");
    }
    if (t->rules && requested_ms > max) {
        vm_rejectf(L, ERR_LIMIT, "a hold can last at most %llu seconds at this event",
                   (unsigned long long)(max / 1000));
    }
    return requested_ms;
}

/* Rejects the confirmation of an expired hold if one of its events is closed, because such a
 * confirmation is a new sale. The store cannot make this check, because it must still replay logs
 * from earlier releases, which allowed such sales. */
static void reject_closed_events(lua_State *L, const struct places *seats, struct span items)
{
    struct sold_item item;
    while (sold_item_next(&items, &item)) {
        const struct event *ev = store_event(vm_store(L), item.event);
        if (item.event.len > 0 && (ev == NULL || !ev->open)) {
            vm_rejectf(L, ERR_DENIED, "event %.*s is closed", SPAN_ARG(item.event));
        }
    }
    for (uint32_t i = 0; i < seats->count; i++) {
        const struct event *ev = vm_event(L, seats->place[i].event);
        if (!ev->open) {
            vm_rejectf(L, ERR_DENIED, "event %.*s is closed", (int)ev->id.len, ev->id.data);
        }
    }
}

/* Prepares `t` to confirm an expired hold, which is at stack index `order`. Such a confirmation
 * books the same seats again under the same order ID. If the deadline has passed but the order
 * still has the status "held", this function expires the order first. The order's seats are stored
 * at stack index SLOT_SEATS. */
static void read_late_order(lua_State *L, struct seat_request *t, int order)
{
    const struct order *o = object_order(L, order);
    if (o->status == ORDER_HELD && o->expires_ms <= vm_of(L)->now_ms) {
        struct effect f = { .kind = EFFECT_FINISH, .id = order_id(o), .code = ORDER_EXPIRED };
        do_effect(L, &f);
        hooks_run(L, HOOK_EXPIRE, order, NULL, 0);
        o = object_order(L, order);
    }
    if (o->status != ORDER_EXPIRED) {
        vm_rejectf(L, ERR_CONFLICT,
                   "the order is %s, and only an expired order can be confirmed late",
                   order_status_name(o->status));
    }
    t->f.late = true;
    memcpy(t->old_id, order_id(o).data, order_id(o).len);
    t->f.id = span_make(t->old_id, order_id(o).len);
    places_push_order(L, o);
    lua_replace(L, SLOT_SEATS);
    if (order_items(o).len > 0) {
        vm_push_span(L, order_fields(o));
        t->items = vm_to_span(L, -1);
    }
    /* Copy the customer ID, because a write to the store can move the order in memory. */
    vm_push_span(L, order_customer(o));
    t->f.customer = vm_to_span(L, -1);
    if (t->f.text.len == 0) {
        vm_push_span(L, order_metadata(o));
        t->f.text = vm_to_span(L, -1);
    }
}

enum take_field {
    TAKE_CUSTOMER,
    TAKE_SEATS,
    TAKE_HOLD,
    TAKE_METADATA,
    TAKE_RULES,
    TAKE_OVERBOOK,
    TAKE_EVENT,
    TAKE_LATE,
    TAKE_METHOD,
    TAKE_REFERENCE,
    TAKE_UNPAID,
    TAKE_PRICE,
    TAKE_BOOKED_AT,
    TAKE_TERMS,
    TAKE_ITEMS
};

/* Reads the argument table of tx:take at stack index 2 into `t` and `hold`. Some options are also
 * copied to reserved stack slots (SLOT_SEATS and so on), either to be parsed later or to protect
 * their strings from garbage collection. [-0, +0] */
static void read_take(lua_State *L, struct seat_request *t, struct hold *hold)
{
    static const char *const names[] = { "customer",  "seats",     "hold",   "metadata",
                                         "rules",     "overbook",  "event",  "late",
                                         "method",    "reference", "unpaid", "price",
                                         "booked_at", "terms",     "items",  NULL };
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, 2, names, "tx:take")) >= 0; lua_pop(L, 1)) {
        switch ((enum take_field)i) {
        case TAKE_CUSTOMER:
            t->f.customer = vm_check_span(L, -1, "customer");
            lua_copy(L, -1, SLOT_CUSTOMER);
            break;
        case TAKE_HOLD:
            /* The option `hold` is a duration, or a boolean where true means the default
             * duration. */
            hold->has_duration = !lua_isboolean(L, -1);
            hold->ms = hold->has_duration ? vm_check_duration(L, -1, "hold") : 0;
            hold->held = hold->has_duration || lua_toboolean(L, -1);
            break;
        case TAKE_METADATA:
            t->f.text = vm_check_json(L, -1, "metadata");
            lua_copy(L, -1, SLOT_METADATA);
            break;
        case TAKE_RULES: t->rules = lua_toboolean(L, -1); break;
        case TAKE_OVERBOOK: t->f.overbook = lua_toboolean(L, -1); break;
        case TAKE_SEATS: lua_copy(L, -1, SLOT_SEATS); break;
        case TAKE_EVENT: lua_copy(L, -1, SLOT_EVENT); break;
        case TAKE_LATE: lua_copy(L, -1, SLOT_LATE); break; /* An expired hold to confirm. */
        case TAKE_METHOD: t->payment.method = money_read_method(L, SLOT_METHOD); break;
        case TAKE_REFERENCE:
            t->payment.reference = vm_check_span(L, -1, "reference");
            lua_copy(L, -1, SLOT_REFERENCE);
            break;
        case TAKE_UNPAID: t->payment.unpaid = lua_toboolean(L, -1); break;
        case TAKE_PRICE:
            t->has_price = true;
            t->price = vm_check_integer(L, -1, "price");
            break;
        case TAKE_BOOKED_AT: t->payment.booked_ms = money_read_date(L); break;
        case TAKE_ITEMS: lua_copy(L, -1, SLOT_ITEMS); break;
        case TAKE_TERMS:
            t->saved_terms = SLOT_TERMS;
            lua_copy(L, -1, SLOT_TERMS);
            break;
        }
    }
}

static void check_customer(lua_State *L, const struct seat_request *t)
{
    if (lua_isnil(L, SLOT_CUSTOMER)) {
        vm_script_error(L, "tx:take: customer is missing");
    }
    if (!text_is_id(t->f.customer)) {
        vm_rejectf(L, ERR_BADARG, "tx:take: customer must be a valid ID of at most %d bytes",
                   ID_BYTES_MAX);
    }
}

static void begin_take(struct seat_request *t)
{
    /* Zero only the fields before the field `id`. The rest are large buffers, which would be slow
     * to clear. */
    memset(t, 0, offsetof(struct seat_request, id));
    t->f.kind = EFFECT_TAKE;
    t->rules = true;
}

static void set_hold(lua_State *L, struct seat_request *t, const struct hold *hold)
{
    if (hold->held) {
        t->f.until_ms = vm_of(L)->now_ms + check_hold(L, t, hold->has_duration, hold->ms);
    }
}

/* Evaluates the rules for a new order, prices it, and creates it in the store. If the request
 * confirms an expired hold (t->f.late), that hold must be at stack index SLOT_LATE. */
static void make_order(lua_State *L, struct seat_request *t)
{
    bool is_hold = t->f.until_ms != 0; /* Only a hold has an expiry time. */
    money_check_details(L, &t->payment, is_hold);
    if (!t->f.late) {
        vm_new_order_id(vm_of(L), t->id);
        t->f.id = span_make(t->id, ORDER_ID_BYTES);
    }
    /* Describe the request for the policy's rules. `after` is the order's resulting status. `gains`
     * lists the seats that the order acquires, which here are all of its seats. */
    t->ask = (struct ask){ .verb = VERB_TAKE,
                           .after = is_hold ? "held" : "booked",
                           .customer = t->f.customer,
                           .metadata = t->f.text,
                           .order = t->f.late ? SLOT_LATE : 0,
                           .seats = t->places,
                           .gains = t->places,
                           .until_ms = t->f.until_ms };
    /* Run the rules and compute prices only if all seats are free. Otherwise the store will reject
     * the order anyway. */
    if (are_free(L, t->places, NULL)) {
        evaluate_and_price(L, t);
        code_effects_find(L, &t->ask, t->rules);
    }
    if (t->has_price) {
        party_spread_price(L, t->places, t->price);
        t->f.price = t->price;
    } else if (t->saved_terms != 0) {
        terms_push(L, &t->terms, t->places);
        t->terms.charges.count = 0;
        int64_t rest = terms_restore(L, t->saved_terms, &t->terms, NULL);
        t->f.price = terms_total(&t->terms, NULL) + rest;
        terms_price_places(&t->terms, t->places);
        t->priced = true;
        hooks_keep_lines(vm_of(L), t->f.id);
    } else if (t->f.late) {
        hooks_keep_items(vm_of(L), t->f.id);
    }
    t->f.price += t->items.len > 0 ? items_total(order_fields_find(t->items, ORDER_ITEMS), 0) : 0;
    t->f.price = t->saved_terms != 0 && t->f.price < 0 ? 0 : t->f.price;
    set_places(L, t);
    apply_sale(L, t);
    if (t->payment.booked_ms != 0) { /* An imported booking keeps its original time. */
        fields_save(L, t->f.id, SPAN_EMPTY, t->payment.booked_ms);
    }
}

/* Runs the hooks of an order that was just created or confirmed, and records the payment of a
 * booking. */
static void complete_order(lua_State *L, const struct seat_request *t, enum hook hook)
{
    bool booked = t->f.until_ms == 0; /* Only a hold has an expiry time. */
    if (hooks_apply(vm_of(L), vm_store(L), hook, store_order(vm_store(L), t->f.id))) {
        if (booked) {
            /* Record the sale first, so that the hooks see the amount due. */
            money_begin_booking(L, t->f.id, &t->payment);
        }
        object_push_order(L, t->f.id);
        hooks_run(L, hook, lua_gettop(L), NULL, 0);
        lua_pop(L, 1);
    }
    if (!booked) {
        /* A hold has no payment to record. tx:confirm records the payment when it is called. */
        return;
    }
    money_pay_booking(L, t->f.id, &t->payment);
    const struct order *o =
        hooks_exist(vm_of(L), HOOK_BOOKED) ? store_order(vm_store(L), t->f.id) : NULL;
    if (o != NULL && o->status == ORDER_BOOKED) {
        object_push_order(L, t->f.id);
        hooks_run(L, HOOK_BOOKED, lua_gettop(L), NULL, 0);
        lua_pop(L, 1);
    }
}

/* Reads the seats argument of tx:take into t->places. Also sets default prices, which apply if the
 * policy has no price function. The default is normally 0. If the request books the seats of an
 * expired hold, the defaults are that hold's prices. */
static void read_places(lua_State *L, struct seat_request *t)
{
    const struct event *ev = lua_isnil(L, SLOT_EVENT) ? NULL : vm_check_event(L, SLOT_EVENT);
    if (!lua_isnil(L, SLOT_LATE)) { /* The option `late` names an expired hold to confirm. */
        read_late_order(L, t, SLOT_LATE);
    }
    bool has_items =
        t->items.len > 0 || (lua_istable(L, SLOT_ITEMS) && lua_rawlen(L, SLOT_ITEMS) > 0);
    bool lacks_seats = has_items && (lua_isnil(L, SLOT_SEATS) || (lua_istable(L, SLOT_SEATS) &&
                                                                  lua_rawlen(L, SLOT_SEATS) == 0));
    t->places = lacks_seats ? places_new(L, 0) : places_read_into(L, SLOT_SEATS, ev, &t->storage);
    for (uint32_t i = 0; i < t->places->count; i++) {
        struct place *p = &t->places->place[i];
        p->price = t->f.late ? p->price : 0;
        t->f.price += p->price;
    }
}

/* Implements tx:take{...}, which creates an order and returns it. read_take() copies the fields of
 * the argument table to the Lua stack. The strings then stay valid if a rule clears that table. */
static int do_take(lua_State *L)
{
    struct seat_request t;
    struct hold hold = { 0 };
    begin_take(&t);
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, SLOT_LAST); /* Reserve the stack slots that read_take() fills. */
    read_take(L, &t, &hold);
    if (t.has_price && t.saved_terms != 0) {
        vm_script_error(L, "tx:take: give either price or terms");
    }
    if (!lua_isnil(L, SLOT_LATE) && !lua_isnil(L, SLOT_ITEMS)) {
        vm_script_error(L, "tx:take: give either late or items");
    }
    read_places(L, &t);
    if (!lua_isnil(L, SLOT_ITEMS)) {
        t.items = items_push_added(L, SLOT_ITEMS, NULL, t.places->place, t.places->count);
    }
    if (t.has_price && t.places->count == 0) {
        vm_script_error(L, "tx:take: price is that of the tickets, and the order has none");
    }
    set_hold(L, &t, &hold);
    if (t.f.late) { /* An expired hold is being confirmed. */
        reject_closed_events(L, t.places, order_fields_find(t.items, ORDER_ITEMS));
    } else {
        check_customer(L, &t);
    }
    make_order(L, &t);
    if (t.items.len > 0 && t.f.until_ms != 0) { /* A booking does this with its sale. */
        items_follow(L, t.f.id);
    }
    object_push_order(L, t.f.id);
    answers_save(L, lua_gettop(L));
    complete_order(L, &t, HOOK_TAKE);
    object_push_order(L, t.f.id);
    return 1;
}

void take_new_order(lua_State *L, const struct new_order *order, char id[ORDER_ID_BYTES])
{
    struct seat_request t;
    int top = lua_gettop(L);
    begin_take(&t);
    t.f.customer = order->customer;
    t.f.text = order->metadata;
    t.places = order->places;
    t.payment = order->payment;
    set_hold(L, &t, &order->hold);
    make_order(L, &t);
    complete_order(L, &t, HOOK_TAKE);
    memcpy(id, t.id, ORDER_ID_BYTES);
    lua_settop(L, top);
}

/* ---- confirm and reseat ------------------------------------------------------------------ */

/* Reads the optional last argument {rules=, metadata=, overbook=}, and for a confirmation also
 * {method=, reference=, unpaid=} and for a move {terms=}. Pushes three values: the metadata, the
 * method or the terms, and the reference, each nil if missing. On the stack, they stay alive even
 * if a rule clears the options table. [-0, +3] */
static void read_options(lua_State *L, int index, struct seat_request *t, const char *what)
{
    enum {
        OPTION_RULES,
        OPTION_METADATA,
        OPTION_OVERBOOK,
        OPTION_METHOD,
        OPTION_REFERENCE,
        OPTION_UNPAID,
        OPTION_TERMS = OPTION_METHOD
    };
    static const char *const reseat_names[] = { "rules", "metadata", "overbook", "terms", NULL };
    static const char *const confirm_names[] = { "rules",     "metadata", "overbook", "method",
                                                 "reference", "unpaid",   NULL };
    const char *const *names = t->f.kind == EFFECT_CONFIRM ? confirm_names : reseat_names;
    t->rules = true;
    int metadata_slot = lua_gettop(L) + 1;
    int method_slot = metadata_slot + 1, reference_slot = metadata_slot + 2;
    lua_settop(L, reference_slot);
    if (lua_isnoneornil(L, index)) {
        return;
    }
    luaL_checktype(L, index, LUA_TTABLE);
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, index, names, what)) >= 0; lua_pop(L, 1)) {
        if (i == OPTION_RULES) {
            t->rules = lua_toboolean(L, -1);
        } else if (i == OPTION_METADATA) {
            t->f.text = vm_check_json(L, -1, "metadata");
            lua_copy(L, -1, metadata_slot);
        } else if (i == OPTION_OVERBOOK) {
            t->f.overbook = lua_toboolean(L, -1);
        } else if (i == OPTION_TERMS && t->f.kind == EFFECT_RESEAT) {
            t->saved_terms = method_slot;
            lua_copy(L, -1, method_slot);
        } else if (i == OPTION_METHOD) {
            t->payment.method = money_read_method(L, method_slot);
        } else if (i == OPTION_REFERENCE) {
            t->payment.reference = vm_check_span(L, -1, "reference");
            lua_copy(L, -1, reference_slot);
        } else {
            t->payment.unpaid = lua_toboolean(L, -1);
        }
    }
}

/* Copies the order's ID into the request, because a write to the store can move the order in
 * memory. */
static void copy_order_id(struct seat_request *t, const struct order *o)
{
    memcpy(t->old_id, order_id(o).data, order_id(o).len);
    t->f.id = span_make(t->old_id, order_id(o).len);
}

/* tx:confirm(order[, options]) turns a hold into a booking and returns it. */
static int do_confirm(lua_State *L)
{
    struct seat_request t;
    /* Zero only the fields before the field `id`. The rest are large buffers, which would be slow
     * to clear. */
    memset(&t, 0, offsetof(struct seat_request, id));
    t.f.kind = EFFECT_CONFIRM;
    enum { ORDER_INDEX = 2, OPTIONS_INDEX };
    lua_settop(L, OPTIONS_INDEX);
    const struct order *o = object_order(L, ORDER_INDEX);
    read_options(L, OPTIONS_INDEX, &t, "tx:confirm");
    money_check_details(L, &t.payment, false); /* false: the result is not a hold. */
    copy_order_id(&t, o);
    /* `t.f` is the state change to apply, and t.f.text is the order's new metadata, if any.
     * `t.rules` is false if the policy's rules must be skipped. */
    code_effects_confirm(L, t.f.id, t.f.text, t.rules);
    /* Look the order up again, because a write to the store may have moved it in memory. */
    o = object_order(L, ORDER_INDEX);
    bool has_rules = false;
    for (uint32_t i = 0; t.rules && i < o->places_count && !has_rules; i++) {
        has_rules = ruleset_of(L, vm_event(L, o->places[i].event))->has_rules[VERB_CONFIRM];
    }
    /* Run the policy's "confirm" rules, but only for a hold that has not expired. */
    if (has_rules && o->status == ORDER_HELD && o->expires_ms > vm_of(L)->now_ms) {
        places_push_order(L, o);
        t.places = places_read(L, -1, NULL);
        struct places *no_places = places_new(L, 0); /* A confirmation adds no seats. */
        t.ask = (struct ask){ .verb = VERB_CONFIRM,
                              .after = "booked",
                              .customer = order_customer(o),
                              .order = ORDER_INDEX,
                              .metadata = t.f.text.len > 0 ? t.f.text : order_metadata(o),
                              .seats = t.places,
                              .gains = no_places };
        evaluate_and_price(L, &t);
    }
    /* Confirm the order without the new metadata, and then store the metadata separately. */
    struct span metadata = t.f.text;
    t.f.text = span_make(NULL, 0);
    do_effect(L, &t.f);
    if (metadata.len > 0) {
        struct effect amend = {
            .kind = EFFECT_AMEND, .id = t.f.id, .set = SET_METADATA, .text = metadata
        };
        do_effect(L, &amend);
    }
    complete_order(L, &t, HOOK_CONFIRM);
    object_push_order(L, t.f.id);
    return 1;
}

/* Returns how many tickets in `list` are for `event`. One element can hold several tickets. */
static uint32_t count_at(const struct place *list, uint32_t n, uint32_t event)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < n; i++) {
        count += list[i].event == event ? list[i].count : 0;
    }
    return count;
}

/* Rejects a move to other seats if it would increase the order's number of tickets for a closed
 * event. People who already have a ticket may still change seats, for example at check-in. The
 * store cannot do this check, because it must still replay logs from earlier releases, which
 * allowed such moves. */
static void reject_growth_at_closed_events(lua_State *L, const struct places *after,
                                           const struct order *o)
{
    for (uint32_t i = 0; i < after->count; i++) {
        const struct place *p = &after->place[i];
        const struct event *ev = vm_event(L, p->event);
        if (!ev->open && count_at(after->place, after->count, p->event) >
                             count_at(o->places, o->places_count, p->event)) {
            vm_rejectf(L, ERR_DENIED, "event %.*s is closed", (int)ev->id.len, ev->id.data);
        }
    }
}

/* Returns the manual price adjustment (tx:amend) that the order `o` keeps after a move. `before`
 * lists the order's old seats and standing tickets. The order must also be at stack index 2.
 *
 * The adjustment is the order's total minus its ticket prices and charges. Some orders store only a
 * total. That total counts as an adjustment only if the policy prices the old tickets at 0. */
static int64_t adjustment_to_keep(lua_State *L, const struct order *o, const struct places *before)
{
    int64_t adjustment = price_adjustment(L, o), quoted_price = 0;
    if (adjustment == 0 || adjustment != o->price - lowest_price(o) ||
        store_order_field(vm_store(L), o, ORDER_SHARES).len > 0) {
        return adjustment;
    }
    /* The order stores only a total, and no ticket prices. Get the ticket prices from the policy.
     * If the tickets cost nothing, the whole total must be a manual adjustment. */
    int top = lua_gettop(L);
    struct quote quote;
    party_quote(L, 2, before, &quote);
    for (uint32_t i = 0; quote.places != NULL && i < quote.places->count; i++) {
        quoted_price += quote.places->place[i].price;
    }
    lua_settop(L, top);
    return quoted_price == 0 ? adjustment : 0;
}

/* Reapplies an order's manual price adjustment (tx:amend), which was lost when the order moved to
 * other seats. Does nothing if a hook has amended the price since the move. The price stays at
 * least `lowest`. */
static void restore_adjustment(lua_State *L, const struct seat_request *t, int64_t adjustment,
                               int64_t lowest)
{
    const struct order *o = store_order(vm_store(L), t->f.id);
    if (o != NULL && order_live(o) && (o->price == t->f.price || price_adjustment(L, o) == 0)) {
        int64_t price = o->price + adjustment;
        struct effect f = { .kind = EFFECT_AMEND,
                            .id = t->f.id,
                            .set = SET_PRICE,
                            .price = price < lowest ? lowest : price };
        do_effect(L, &f);
    }
}

/* Replaces today's prices in `t` for the tickets that do not get them. `adjustment` is the result
 * of adjustment_to_keep(). Returns the part of it that must be restored after the hooks. */
static int64_t keep_terms(lua_State *L, struct seat_request *t, const struct move *move,
                          int64_t adjustment)
{
    const struct order *o = object_order(L, move->order);
    if (t->saved_terms != 0) {
        adjustment = price_adjustment(L, o);
        move_with_terms(L, move, t->saved_terms, &t->terms);
        t->f.price = price_with_items(o, terms_total(&t->terms, NULL) + adjustment);
        t->priced = true;
        hooks_keep_lines(vm_of(L), t->f.id);
        return 0;
    }
    /* A hold is only a quote. An order that stores only a total has no terms to keep. */
    if (t->priced && o->status == ORDER_BOOKED && store_feature_level(vm_store(L)) >= LEVEL_BILL &&
        adjustment == price_adjustment(L, o)) {
        move_price(L, move, &t->terms);
        t->f.price = terms_total(&t->terms, NULL);
    } else if (t->priced && o->status == ORDER_HELD && move_hold(L, move, &t->terms)) {
        t->f.price = terms_total(&t->terms, NULL);
    } else if (!t->priced && move_unpriced(L, move, &t->terms)) {
        adjustment = price_adjustment(L, o);
        t->f.price = terms_total(&t->terms, NULL);
        t->priced = true;
    }
    t->f.price += t->priced ? items_total(order_items(o), 0) : 0;
    return t->priced ? adjustment : 0;
}

/* tx:reseat(order, seats[, {rules=, overbook=, terms=}]) replaces all of the order's tickets with
 * `seats` and returns the order. */
static int do_reseat(lua_State *L)
{
    struct seat_request t;
    /* Zero only the fields before the field `id`. The rest are large buffers, which would be slow
     * to clear. */
    memset(&t, 0, offsetof(struct seat_request, id));
    t.f.kind = EFFECT_RESEAT;
    enum { ORDER_INDEX = 2, SEATS_INDEX, OPTIONS_INDEX };
    object_check_tx(L);
    lua_settop(L, OPTIONS_INDEX);
    const struct order *o = object_order(L, ORDER_INDEX);
    /* Seat labels that specify no event refer to the order's first event. */
    const struct event *ev =
        o->places_count > 0 ? store_event_number(vm_store(L), o->places[0].event) : NULL;
    read_options(L, OPTIONS_INDEX, &t, "tx:reseat");
    copy_order_id(&t, o);
    t.places = places_read(L, SEATS_INDEX, ev);
    if (t.rules) {
        reject_growth_at_closed_events(L, t.places, o);
    }
    int64_t price_before = o->price, lowest = lowest_price(o);
    t.f.price = price_before;
    const struct places *before = places_of_order(L, o);
    /* Remember any manual price adjustment, to apply it again after the order is repriced. */
    int64_t adjustment = adjustment_to_keep(L, o, before);
    party_keep_prices(L, t.places, before);
    places_inherit_data(L, t.places, before);
    /* Describe the request for the rules. The order gets the seats in `gains`, and gives up the
     * seats in `leaves`. */
    const struct places *gains = places_minus(L, t.places, before);
    const struct places *leaves = places_minus(L, before, t.places);
    t.ask = (struct ask){ .verb = VERB_RESEAT,
                          .customer = order_customer(o),
                          .order = ORDER_INDEX,
                          .metadata = order_metadata(o),
                          .seats = t.places,
                          .gains = gains,
                          .leaves = leaves };
    /* Run the rules and compute prices only if the new seats are free. Otherwise the store will
     * reject the request anyway. */
    if (are_free(L, t.places, o)) {
        evaluate_and_price(L, &t);
        code_effects_find(L, &t.ask, t.rules);
        adjustment = keep_terms(L, &t, &(struct move){ ORDER_INDEX, before, t.places }, adjustment);
    }
    set_places(L, &t);
    purchase_save_booking_time(L, t.f.id);
    apply_sale(L, &t);
    object_push_order(L, t.f.id);
    hooks_run(L, HOOK_RESEAT, lua_gettop(L), leaves, 0);
    if (adjustment != 0) {
        restore_adjustment(L, &t, adjustment, lowest > 0 ? lowest : 0);
    }
    money_settle(L, t.f.id, price_before);
    return 1;
}

/* These three functions implement tx:take, tx:confirm and tx:reseat. They run hooks, which can make
 * further changes to the store. If an error is raised, all changes made during the method are
 * undone, even if the script catches the error. */
static int tx_take(lua_State *L) { return hooks_atomic(L, do_take); }
static int tx_confirm(lua_State *L) { return hooks_atomic(L, do_confirm); }
static int tx_reseat(lua_State *L) { return money_atomic(L, do_reseat); }

const luaL_Reg tx_write_methods[] = {
    { "take", tx_take }, { "confirm", tx_confirm }, { "reseat", tx_reseat }, { "swap", tx_swap },
    { "give", tx_give }, { "judge", tx_judge },     { NULL, NULL },
};
