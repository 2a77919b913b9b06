/* Applies state changes ("effects") to the store, and converts the store's errors into rejections.
 * Every change that Lua makes passes through do_effect(), so only this file enforces read-only
 * contexts and the size of a transaction. It also tracks the events at which the call has released
 * seats, so that those seats can be offered to the events' waiting lists. */
#include <lauxlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/embed.h"
#include "policy/objects/orders/order_bill.h"
#include "policy/objects/places.h"
#include "policy/rules/guest_usage.h"
#include "policy/rules/kept_rules.h"
#include "policy/rules/plugin_quota.h"
#include "policy/rules/rules.h"
#include "policy/rules/ticket_changes.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

/* Remembers that seats were released at an event, so that they are offered to the customers on the
 * event's waiting list. */
static void record_event(struct policy *p, uint32_t event)
{
    struct freed_events *f = &p->freed;
    for (uint32_t i = 0; i < f->count; i++) {
        if (f->event[i] == event) {
            return;
        }
    }
    /* If the array is full, skip the event. The periodic policy_tick() will then offer the released
     * seats to the event's waiting list. */
    if (f->count < FREED_EVENTS_MAX) {
        f->event[f->count++] = event;
    }
}

/* Remembers which events have newly freed seats. `places` lists the freed seats and standing
 * tickets. */
static void record_places(struct policy *p, const struct place *places, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        /* Adjacent entries usually have the same event, which needs to be recorded only once. */
        if (i == 0 || places[i].event != places[i - 1].event) {
            record_event(p, places[i].event);
        }
    }
}

void freed_record_order(struct policy *p, const struct order *o)
{
    record_places(p, o->places, o->places_count);
}

void freed_record_effect(struct policy *p, const struct effect *f)
{
    /* EFFECT_FINISH releases, cancels or expires seats. EFFECT_RESEAT moves an order to other
     * seats. */
    if (f->kind == EFFECT_FINISH || f->kind == EFFECT_RESEAT) {
        const struct order *o = store_order(p->store, f->id);
        if (o != NULL) {
            freed_record_order(p, o);
        }
    } else if (f->kind == EFFECT_UNBLOCK) {
        record_places(p, f->places, f->places_count);
    } else if (f->kind == EFFECT_EVENT_RECHART ||
               (f->kind == EFFECT_EVENT_SET && (f->set & (SET_OPEN | SET_CHART | SET_RULESET)))) {
        /* Reopening an event, or changing its chart or ruleset, may make seats available. */
        const struct event *ev = store_event(p->store, f->id);
        if (ev != NULL) {
            record_event(p, ev->number);
        }
    }
}

static bool is_order(const struct order *o, struct span id)
{
    return o != NULL && span_eq(order_id(o), id);
}

/* Returns the label of the first seat in f->places that is unavailable. A seat is unavailable if it
 * is neither free nor already part of the order f->id. Returns an empty span if there is none. */
static struct span find_taken_seat(struct store *s, const struct effect *f)
{
    for (uint32_t i = 0; i < f->places_count; i++) {
        const struct event *ev = store_event_number(s, f->places[i].event);
        uint32_t n = f->places[i].number;
        bool is_seat = ev != NULL && !(n & PLACE_AREA) && n < chart_seats(ev->chart);
        if (is_seat && store_seat(s, ev, n) != SEAT_FREE &&
            !is_order(store_seat_order(s, ev, n), f->id)) {
            return chart_label(ev->chart, n);
        }
    }
    return span_make(NULL, 0);
}

/* Converts the order with this ID to the storage format of feature level 3, unless it does not
 * exist or is already converted. */
static void migrate_order(lua_State *L, struct span id)
{
    const struct order *o = store_order(vm_store(L), id);
    struct error e;
    error_clear(&e);
    if (o != NULL && !order_typed(o) && store_migrate_order(vm_store(L), o, &e) != 0) {
        vm_reject(L, &e);
    }
}

/* Converts orders to the new storage format before the state change `f` modifies them. The code
 * that applies `f` then sees only the new format. */
static void migrate_changed_orders(lua_State *L, const struct effect *f)
{
    /* These kinds of change modify an existing order. The kinds between CONFIRM and AMEND are
     * EXTEND, FINISH, RESEAT and SPLIT. f->late marks the confirmation of an expired hold. */
    bool changes_order = (f->kind >= EFFECT_CONFIRM && f->kind <= EFFECT_AMEND) || f->late ||
                         f->kind == EFFECT_GIVE || f->kind == EFFECT_ORDER_FIELDS;
    if (changes_order && store_untyped_orders(vm_store(L)) > 0) {
        migrate_order(L, f->id);
        migrate_order(L, f->id2);
    }
}

/* Updates the contact field of a guest's order if the state change `f` alters the contact details
 * in the order's metadata. This is needed because the shop in older versions of Usher, and programs
 * written for those versions, store the contact details only in the metadata. */
static int copy_guest_contact(struct store *s, const struct effect *f, struct error *e)
{
    /* f->late is true if `f` confirms an expired hold. Such a confirmation writes the whole order
     * again, including its metadata. */
    bool sets_metadata = f->late || (f->kind == EFFECT_AMEND && (f->set & SET_METADATA) != 0);
    const struct order *o = sets_metadata ? store_order(s, f->id) : NULL;
    if (o == NULL || !order_typed(o)) { /* An order in the old format has no contact field. */
        return 0;
    }
    /* Encode the contact details from the old metadata and from the new metadata (f->text). If
     * there are no details, encode an empty field, which deletes the contact. */
    struct buf before = BUF_INIT, after = BUF_INIT;
    if (!order_put_guest_contact(&before, order_customer(o), order_metadata(o))) {
        order_field_end(&before, order_field_begin(&before, ORDER_CONTACT));
    }
    if (!order_put_guest_contact(&after, order_customer(o), f->text)) {
        order_field_end(&after, order_field_begin(&after, ORDER_CONTACT));
    }
    int rc = before.failed || after.failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    if (rc == 0 && !span_eq(buf_span(&before), buf_span(&after))) {
        struct effect set = { .kind = EFFECT_ORDER_FIELDS, .id = f->id };
        set.fields = buf_span(&after);
        rc = store_do(s, &set, e);
    }
    buf_free(&before);
    buf_free(&after);
    return rc;
}

static void describe_overflow(lua_State *L, struct error *e)
{
    char where[SANDBOX_WHERE_BYTES];
    sandbox_where(L, where);
    vm_of(L)->wrote_too_much = true;
    (void)error_set(e, ERR_TOOBIG, "%s%sone transaction can write at most %.1f MiB", where,
                    where[0] != 0 ? ": " : "", (double)TRANSACTION_BYTES_MAX / (1 << 20));
    error_hint(e,
               "store a value once instead of in a loop, or split the work into several requests");
}

/* Applies the state change `f` to the store. If that fails, undoes any partial changes and raises a
 * rejection. */
static void apply_effect(lua_State *L, const struct effect *f)
{
    struct policy *p = vm_of(L);
    struct store *s = vm_store(L);
    struct error e;
    error_clear(&e);
    /* Count the estimated work toward the script's instruction budget: a fixed cost, plus one
     * instruction for every 16 bytes of data. */
    sandbox_charge(L, POLICY_INSTRUCTIONS_PER_EFFECT + (f->text.len + f->fields.len) / 16);
    if (f->kind != EFFECT_TAKE) { /* Skip EFFECT_TAKE, which creates an order and frees no seats. */
        freed_record_effect(p, f);
    }
    size_t mark = store_tx_mark(s);
    migrate_changed_orders(L, f);
    if (copy_guest_contact(s, f, &e) == 0 && bill_do_effect(s, f, &e) == 0) {
        if (store_tx_effects(s).len <= TRANSACTION_BYTES_MAX) {
            p->wrote = true;
            return;
        }
        describe_overflow(L, &e);
    }
    struct span seat = e.code == ERR_TAKEN ? find_taken_seat(s, f) : SPAN_EMPTY;
    store_tx_undo_to(s, mark);
    if (seat.len > 0) {
        vm_reject_seat(L, &e, seat);
    }
    vm_reject(L, &e);
}

/* Returns whether the state change `f` would interfere with a payment for the order `o`. An
 * amendment interferes only if it changes the price, and a new expiry time only if it is before
 * `locked_until_ms`. Every other kind of change interferes. */
static bool alters_purchase(const struct effect *f, const struct order *o, uint64_t locked_until_ms)
{
    switch (f->kind) {
    case EFFECT_AMEND: return (f->set & SET_PRICE) != 0 && f->price != o->price;
    case EFFECT_EXTEND: return f->until_ms < locked_until_ms;
    default: return true;
    }
}

/* Raises CONFLICT if a payment is in progress for the order `id` and the state change `f` would
 * interfere with the payment. Every state change passes through this file, so the check also covers
 * the commands that a policy defines. */
static void reject_if_being_paid(lua_State *L, const struct effect *f, struct span id)
{
    const struct order *o = id.len > 0 ? store_order(vm_store(L), id) : NULL;
    /* When a payment starts, a lock is stored in the order. The lock has an expiry time. */
    struct order_row lock;
    if (o == NULL || !order_live(o) ||
        !store_order_row(vm_store(L), o, ORDER_PAYMENT_LOCK, &lock)) {
        return;
    }
    uint64_t until_ms = (uint64_t)lock.number[PAYMENT_LOCK_EXPIRES_AT];
    if (until_ms > vm_of(L)->now_ms && alters_purchase(f, o, until_ms)) {
        struct error e = { 0 };
        /* A hook may change another order than the request's. That can be another guest's. */
        const struct policy *p = vm_of(L);
        bool is_guest = p->user != NULL && p->user->guest;
        struct span name = is_guest ? span_of("") : id;
        (void)error_because(&e, ERR_CONFLICT, REASON_PAYMENT_IN_PROGRESS,
                            "%s%.*s cannot change while a payment for it is in progress",
                            is_guest ? "the order" : "order ", SPAN_ARG(name));
        vm_push_builtin_function(L, "engine.order_features", "hint");
        lua_pushliteral(L, "payment_lock");
        lua_call(L, 1, 1);
        if (lua_isstring(L, -1)) {
            error_hint(&e, "%s", lua_tostring(L, -1));
        }
        vm_reject(L, &e);
    }
}

/* Raises an error if `key` is internal and no feature declares it. */
static void check_declared(lua_State *L, struct span key)
{
    if (key.len == 0 || key.data[0] != POLICY_INTERNAL_PREFIX[0]) {
        return;
    }
    for (const struct embed_key *k = embed_keys; k->text != NULL; k++) {
        size_t len = strlen(k->text);
        if ((k->is_prefix ? key.len >= len : key.len == len) &&
            memcmp(key.data, k->text, len) == 0) {
            return;
        }
    }
    luaL_error(L,
               "undeclared key \\1%s: declare it in lua/features/FEATURE/stored.lua, as "
               "lua/engine/stored_data.lua describes, and take its prefix from there",
               lua_pushlstring(L, key.data + 1, key.len - 1));
}

void do_effect(lua_State *L, const struct effect *f)
{
    const struct policy *p = vm_of(L);
    const struct store *s = vm_store(L);
    if (p->rule_state.depth > 0) { /* A rule, price or score function is running. */
        luaL_error(L, "rules, prices and scores are read-only and cannot change anything");
    }
    if (p->read_only) {
        luaL_error(L, "this command is read-only and cannot change anything");
    }
    if (p->billing.is_running && f->kind != EFFECT_KV_SET && f->kind != EFFECT_JOB &&
        f->kind != EFFECT_EMIT) {
        luaL_error(L, "the hook `bill` can only store data, enqueue jobs and emit messages");
    }
    /* These kinds of change could interfere with a payment for an existing order. The range covers
     * EXTEND, FINISH, RESEAT, SPLIT and AMEND. */
    if ((f->kind >= EFFECT_EXTEND && f->kind <= EFFECT_AMEND) || f->kind == EFFECT_GIVE) {
        reject_if_being_paid(L, f, f->id);
        reject_if_being_paid(L, f, f->id2);
    }
    if (f->kind == EFFECT_TAKE) {
        guest_usage_add_order(vm_of(L), f->id);
    }
    if (f->kind == EFFECT_KV_SET) {
        if (USHER_CHECKS && f->text.len > 0) {
            check_declared(L, f->id);
        }
        plugin_quota_charge(L, f->id, f->text.len);
    }
    kept_rules_report(L, f);
    if (tickets_affected_by(s, f)) {
        tickets_apply_effect(L, f, apply_effect);
    } else {
        apply_effect(L, f);
    }
}
