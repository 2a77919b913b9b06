/* Implements tx:hold and tx:book, which create an order or confirm an expired hold. */
#include <lauxlib.h>
#include <string.h>

#include "base/text.h"
#include "policy/rules/request_answers.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/tx/orders/money/return_fees.h"
#include "policy/tx/orders/prices/code_effects.h"
#include "policy/tx/orders/seats/seat_request.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

/* The stack indexes to which take() copies its options. SLOT_LATE is for the option `late`, an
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
        vm_reject_because(L, ERR_LIMIT, REASON_HOLD_TOO_LONG,
                          "a hold can last at most %llu seconds at this event",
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
            vm_reject_because(L, ERR_DENIED, REASON_EVENT_CLOSED, "event %.*s is closed",
                              SPAN_ARG(item.event));
        }
    }
    for (uint32_t i = 0; i < seats->count; i++) {
        const struct event *ev = vm_event(L, seats->place[i].event);
        if (!ev->open) {
            vm_reject_because(L, ERR_DENIED, REASON_EVENT_CLOSED, "event %.*s is closed",
                              (int)ev->id.len, ev->id.data);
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
        struct effect f = { .kind = EFFECT_FINISH, .id = order_id(o), .status = ORDER_EXPIRED };
        do_effect(L, &f);
        hooks_run(L, HOOK_EXPIRE, order, NULL, 0);
        o = object_order(L, order);
    }
    if (o->status != ORDER_EXPIRED) {
        vm_rejectf(L, ERR_CONFLICT,
                   "the order is %s, and only an expired order can be confirmed late",
                   order_status_name(o->status));
    }
    if (rechart_took_places(L, order_id(o))) {
        vm_rejectf(L, ERR_EXPIRED,
                   "the hold has expired, and the new chart lacks some of its seats");
    }
    t->f.late = true;
    request_set_order(t, o);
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
    TAKE_TTL,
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
    TAKE_IMPORTED,
    TAKE_OWED,
    TAKE_TERMS,
    TAKE_ITEMS
};

enum take_method { METHOD_HOLD, METHOD_BOOK };
static const char *const method_names[] = { "tx:hold", "tx:book" };

#define TAKE_FIELDS(duration)                                                                      \
    {                                                                                              \
        "customer", "seats", duration, "metadata", "rules", "overbook", "event", "late", "method", \
            "reference", "unpaid", "price", "booked_at", "imported", "owed", "terms", "items",     \
            NULL                                                                                   \
    }
/* tx:book has no duration. Its place holds a name that has already matched. */
static const char *const field_names[][TAKE_ITEMS + 2] = { TAKE_FIELDS("ttl"),
                                                           TAKE_FIELDS("seats") };

/* Reads the argument table at stack index 2 into `t` and `hold`. Some options are also copied to
 * reserved stack slots (SLOT_SEATS and so on), either to be parsed later or to protect their
 * strings from garbage collection. [-0, +0] */
static void read_take(lua_State *L, enum take_method method, struct seat_request *t,
                      struct hold *hold)
{
    const char *const *names = field_names[method];
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, 2, names, method_names[method])) >= 0; lua_pop(L, 1)) {
        switch ((enum take_field)i) {
        case TAKE_CUSTOMER:
            t->f.customer = vm_check_span(L, -1, "customer");
            lua_copy(L, -1, SLOT_CUSTOMER);
            break;
        case TAKE_TTL:
            hold->has_duration = true;
            hold->ms = vm_check_duration(L, -1, "tx:hold: ttl");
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
        case TAKE_IMPORTED: t->payment.imported = lua_toboolean(L, -1); break;
        case TAKE_OWED: t->payment.owed = vm_check_integer(L, -1, "owed"); break;
        case TAKE_ITEMS: lua_copy(L, -1, SLOT_ITEMS); break;
        case TAKE_TERMS:
            t->saved_terms = SLOT_TERMS;
            lua_copy(L, -1, SLOT_TERMS);
            break;
        }
    }
}

static void check_customer(lua_State *L, const struct seat_request *t, const char *name)
{
    if (lua_isnil(L, SLOT_CUSTOMER)) {
        vm_script_error(L, "%s: customer is missing", name);
    }
    if (!text_is_id(t->f.customer)) {
        vm_rejectf(L, ERR_BADARG, "%s: customer must be a valid ID of at most %d bytes", name,
                   ID_BYTES_MAX);
    }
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
    if (request_seats_free(L, t->places, NULL)) {
        request_evaluate(L, t);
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
    request_set_places(L, t);
    request_apply(L, t);
    if (t->payment.booked_ms != 0) { /* An imported booking keeps its original time. */
        fields_save(L, t->f.id, SPAN_EMPTY, t->payment.booked_ms);
    }
    if (t->saved_terms != 0) {
        return_fees_restore(L, t->f.id, t->saved_terms);
    }
}

/* Reads the option `seats` into t->places. Also sets default prices, which apply if the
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

/* Creates an order and returns it. read_take() copies the fields of
 * the argument table to the Lua stack. The strings then stay valid if a rule clears that table. */
static int take(lua_State *L, enum take_method method)
{
    const char *name = method_names[method];
    struct seat_request t;
    struct hold hold = { .held = method == METHOD_HOLD };
    request_init(&t, EFFECT_TAKE);
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, SLOT_LAST); /* Reserve the stack slots that read_take() fills. */
    read_take(L, method, &t, &hold);
    if (t.has_price && t.saved_terms != 0) {
        vm_script_error(L, "%s: give either price or terms", name);
    }
    if (!lua_isnil(L, SLOT_LATE) && !lua_isnil(L, SLOT_ITEMS)) {
        vm_script_error(L, "%s: give either late or items", name);
    }
    read_places(L, &t);
    if (!lua_isnil(L, SLOT_ITEMS)) {
        t.items = items_push_added(L, SLOT_ITEMS, NULL, t.places->place, t.places->count);
    }
    if (t.has_price && t.places->count == 0) {
        vm_script_error(L, "%s: price is that of the tickets, and the order has none", name);
    }
    set_hold(L, &t, &hold);
    if (t.f.late) { /* An expired hold is being confirmed. */
        reject_closed_events(L, t.places, order_fields_find(t.items, ORDER_ITEMS));
    } else {
        check_customer(L, &t, name);
    }
    make_order(L, &t);
    if (t.items.len > 0 && t.f.until_ms != 0) { /* A booking does this with its sale. */
        items_follow(L, t.f.id);
    }
    object_push_order(L, t.f.id);
    answers_save(L, lua_gettop(L));
    request_complete(L, &t, HOOK_TAKE);
    object_push_order(L, t.f.id);
    return 1;
}

void take_new_order(lua_State *L, const struct new_order *order, char id[ORDER_ID_BYTES])
{
    struct seat_request t;
    int top = lua_gettop(L);
    request_init(&t, EFFECT_TAKE);
    t.f.customer = order->customer;
    t.f.text = order->metadata;
    t.places = order->places;
    t.payment = order->payment;
    set_hold(L, &t, &order->hold);
    make_order(L, &t);
    request_complete(L, &t, HOOK_TAKE);
    memcpy(id, t.id, ORDER_ID_BYTES);
    lua_settop(L, top);
}

static int tx_hold(lua_State *L) { return take(L, METHOD_HOLD); }
static int tx_book(lua_State *L) { return take(L, METHOD_BOOK); }

const luaL_Reg tx_write_methods[] = {
    { "confirm", tx_confirm },
    { "swap", tx_swap },
    { "give", tx_give },
    { "judge", tx_judge },
    { "hold", tx_hold },
    { "book", tx_book },
    { "move", tx_move },
    { "confirm_free", tx_confirm_free },
    { NULL, NULL },
};
