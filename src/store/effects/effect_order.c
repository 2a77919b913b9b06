/* Implements the effects on one existing order (confirm, extend, finish, reseat, amend and drop),
 * and the checks that all order effects share.
 *
 * Each effect validates its input, builds the order's next version and passes it to change_order().
 * Error messages name the order or the seat, but never the customer. A hold that is past its expiry
 * time (expires_ms <= now) cannot be confirmed, extended or reseated. */
#include "store/effects/effects_impl.h"

#include <string.h>

#include "base/text.h"
#include "store/changes.h"
#include "store/order_items.h"

int fail_no_order(struct span id, struct error *e)
{
    return error_set(e, ERR_NOTFOUND, "order %.*s does not exist", SPAN_ARG(id));
}

int mark_event_changed(struct store *s, struct event_object *ev, bool sold, struct error *e)
{
    sold |= ev->sold;
    if (ev->pub.index == s->index && ev->sold == sold) {
        return 0; /* The event is already up to date. */
    }
    if (!undo_reserve(s, 1)) {
        return no_memory(e);
    }
    apply_change(s, (struct undo){ .kind = UNDO_TOUCH,
                                   .flags_old = ev->sold,
                                   .flags_new = sold,
                                   .number = ev->pub.number,
                                   .old.u = ev->pub.index,
                                   .new.u = s->index });
    return 0;
}

/* Marks the order's events as changed, and records that each of these events has had an order. Does
 * nothing if `o` is NULL. */
static int mark_events_changed(struct store *s, const struct order *o, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; o != NULL && i < o->places_count && rc == 0; i++) {
        struct event_object *ev = event_at(s, o->places[i].event);
        bool same_as_previous = i > 0 && o->places[i].event == o->places[i - 1].event;
        if (ev != NULL && !same_as_previous) {
            rc = mark_event_changed(s, ev, /* sold= */ true, e);
        }
    }
    return rc;
}

/* Returns true if replacing one order version with the other may change any seat. Either version
 * may be NULL. */
static bool seats_differ(const struct order *a, const struct order *b)
{
    if (a == NULL || b == NULL) {
        const struct order *o = a != NULL ? a : b;
        return o != NULL && order_live(o);
    }
    return a->status != b->status || a->places_count != b->places_count ||
           memcmp(a->places, b->places, sizeof(struct place) * a->places_count) != 0;
}

/* Enforces the invariants of items for an order's next version, and interns their IDs. */
static int admit_items(struct store *s, const struct order *from, const struct order *to,
                       struct error *e)
{
    struct span items = order_items(to), currency = order_origin(to).text[ORIGIN_CURRENCY];
    if (!items_are_valid(items)) {
        return error_set(e, ERR_BADARG, "the order's items are malformed");
    }
    if (!order_live(to)) {
        return 0;
    }
    if (to->places_count == 0 && items.len == 0) {
        return error_set(e, ERR_BADARG, "an order needs at least one seat or item");
    }
    for (uint32_t i = 0; currency.len > 0 && items.len > 0 && i < to->places_count; i++) {
        const struct event *ev = store_event_number(s, to->places[i].event);
        if (ev->currency.len > 0 && !span_eq(ev->currency, currency)) {
            return error_set(e, ERR_CONFLICT, "the order's items are in %.*s, unlike event %.*s",
                             SPAN_ARG(currency), SPAN_ARG(ev->id));
        }
    }
    int rc = items_check_stock(s, from, to, e);
    struct sold_item item;
    for (uint32_t name; rc == 0 && sold_item_next(&items, &item);) {
        rc = intern_name(s, item.id, &name, e);
    }
    return rc;
}

int change_order(struct store *s, uint32_t slot, struct order *to, struct error *e)
{
    struct order *from = record_at(s, slot)->v;
    int rc = 0;
    if (to != NULL && to->fields_len > ORDER_FIELDS_BYTES_MAX) {
        rc = error_set(e, ERR_TOOBIG, "the order's details exceed the limit of %d bytes",
                       ORDER_FIELDS_BYTES_MAX);
    } else if (to != NULL && (order_items(to).len > 0 || order_items(from).len > 0)) {
        rc = admit_items(s, from, to, e);
    }
    if (rc != 0 || !order_reserve(s, to) || !undo_reserve(s, 1)) {
        order_free(s, to);
        if (from == NULL) {
            pool_put(&s->records, slot); /* The slot was allocated for this new order. */
        }
        return rc != 0 ? rc : no_memory(e);
    }
    apply_change(s,
                 (struct undo){ .kind = UNDO_ORDER, .number = slot, .old.p = from, .new.p = to });
    if (!seats_differ(from, to)) {
        return 0;
    }
    rc = mark_events_changed(s, from, e);
    return rc != 0 ? rc : mark_events_changed(s, to, e);
}

/* Returns a copy of order `o` that has the given metadata, and is marked as changed at the current
 * time and log index. Returns NULL if out of memory. */
static struct order *next_version(struct store *s, const struct order *o, struct span metadata)
{
    struct order *to =
        order_make(s, o, order_id(o), customer_of(o), o->places, o->places_count, metadata);
    if (to != NULL) {
        set_changed_now(s, to);
    }
    return to;
}

/* ---- Checks that several effects share ---- */

int check_id(struct span id, const char *what, struct error *e)
{
    if (!text_is_id(id)) {
        int rc = error_set(e, ERR_BADARG, "%s is not a valid id", what);
        error_hint(e, TEXT_ID_RULE);
        return rc;
    }
    return 0;
}

int check_json(struct span text, const char *what, struct error *e)
{
    if (text.len > JSON_TEXT_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "%s: %zu bytes exceed the limit of %d", what, text.len,
                         JSON_TEXT_BYTES_MAX);
    }
    return 0;
}

int check_price(int64_t price, struct error *e)
{
    if (price > PRICE_MAX || price < -PRICE_MAX) {
        return error_set(e, ERR_BADARG, "the price is out of range");
    }
    return 0;
}

int check_new_order_id(const struct store *s, struct span id, struct error *e)
{
    int rc = check_id(id, "the order's id", e);
    if (rc == 0 && order_find(s, id) != 0) {
        rc = error_set(e, ERR_CONFLICT, "order %.*s already exists", SPAN_ARG(id));
    }
    return rc;
}

int check_live(const struct store *s, const struct order *o, struct error *e)
{
    struct span id = order_id(o);
    if (o->status == ORDER_EXPIRED || (o->status == ORDER_HELD && o->expires_ms <= s->time_ms)) {
        return error_set(e, ERR_EXPIRED, "the hold of order %.*s has expired", SPAN_ARG(id));
    }
    if (!order_live(o)) {
        return error_set(e, ERR_CONFLICT, "order %.*s is %s", SPAN_ARG(id),
                         order_status_name(o->status));
    }
    return 0;
}

int check_contents(struct store *s, uint32_t slot, const struct effect_places *p,
                   struct span fields, bool overbook, struct error *e)
{
    return p->count == 0 && order_fields_find(fields, ORDER_ITEMS).len > 0
               ? 0
               : places_check(s, slot, p->places, p->count, overbook, e);
}

int check_expiry_time(const struct store *s, uint64_t until_ms, struct error *e)
{
    if (until_ms <= s->time_ms) {
        return error_set(e, ERR_BADARG, "the hold's expiry time must be in the future");
    }
    return 0;
}

int check_events(const struct store *s, const struct place *places, uint32_t count,
                 bool must_be_open, struct error *e)
{
    const struct event *with_currency = NULL; /* The last event seen that has a currency. */
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0 && places[i].event == places[i - 1].event) {
            continue;
        }
        const struct event *ev = store_event_number(s, places[i].event);
        if (ev == NULL) {
            return error_set(e, ERR_NOTFOUND, "no event has number %u", places[i].event);
        }
        if (must_be_open && !ev->open) {
            return error_because(e, ERR_DENIED, REASON_EVENT_CLOSED, "event %.*s is closed",
                                 SPAN_ARG(ev->id));
        }
        if (ev->currency.len == 0) {
            continue;
        }
        if (with_currency != NULL && !span_eq(with_currency->currency, ev->currency)) {
            return error_set(e, ERR_CONFLICT, "events %.*s and %.*s have different currencies",
                             SPAN_ARG(with_currency->id), SPAN_ARG(ev->id));
        }
        with_currency = ev;
    }
    return 0;
}

/* ---- Resolving an effect's ticket types to name IDs ---- */

void effect_places_free(struct store *s, struct effect_places *p)
{
    slab_free(&s->slab, p->own, sizeof *p->own * p->count);
    p->own = NULL;
}

int effect_places_init(struct store *s, const struct effect *f, struct effect_places *p,
                       struct error *e)
{
    *p = (struct effect_places){ .places = f->places, .count = f->places_count, .own = NULL };
    if (p->count > ORDER_SEATS_MAX) {
        return error_set(e, ERR_TOOBIG, "the order has %u places, but the limit is %d", p->count,
                         ORDER_SEATS_MAX);
    }
    int rc = 0;
    for (uint32_t i = 0; i < p->count && rc == 0; i++) {
        rc = check_price(f->places[i].price, e);
        if (rc == 0 && f->types == NULL && f->places[i].type >= s->names_len) {
            rc = error_set(e, ERR_BADARG, "no ticket type has number %u", f->places[i].type);
        }
    }
    /* f->places must be copied only if f->types has ticket type names to convert to numbers. */
    if (rc != 0 || f->types == NULL || p->count == 0) {
        return rc;
    }
    p->own = slab_alloc(&s->slab, sizeof *p->own * p->count);
    if (p->own == NULL) {
        return no_memory(e);
    }
    memcpy(p->own, f->places, sizeof *p->own * p->count);
    p->places = p->own;
    for (uint32_t i = 0; i < p->count && rc == 0; i++) {
        rc = intern_name(s, f->types[i], &p->own[i].type, e);
    }
    if (rc != 0) {
        effect_places_free(s, p);
    }
    return rc;
}

/* ---- Effects on one order ---- */

/* Looks up an order that must be an unexpired hold, and sets *slot to its slot. */
static int find_held(struct store *s, struct span id, uint32_t *slot, struct error *e)
{
    *slot = order_find(s, id);
    if (*slot == 0) {
        return fail_no_order(id, e);
    }
    const struct order *o = record_at(s, *slot)->v;
    int rc = check_live(s, o, e);
    if (rc == 0 && o->status == ORDER_BOOKED) {
        rc = error_set(e, ERR_CONFLICT, "order %.*s is already booked", SPAN_ARG(id));
    }
    return rc;
}

int do_confirm(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot;
    int rc = find_held(s, f->id, &slot, e);
    if (rc != 0) {
        return rc;
    }
    const struct order *o = record_at(s, slot)->v;
    struct order *to = next_version(s, o, order_metadata(o));
    if (to == NULL) {
        return no_memory(e);
    }
    to->status = ORDER_BOOKED;
    to->expires_ms = 0;
    /* Only an order with ORDER_TYPED stores its booking time in booked_ms. For an order in the
     * older format, the member stays 0. */
    to->booked_ms = order_typed(to) ? s->time_ms : 0;
    return change_order(s, slot, to, e);
}

int do_extend(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot;
    int rc = find_held(s, f->id, &slot, e);
    if (rc == 0) {
        rc = check_expiry_time(s, f->until_ms, e);
    }
    if (rc != 0) {
        return rc;
    }
    const struct order *o = record_at(s, slot)->v;
    struct order *to = next_version(s, o, order_metadata(o));
    if (to == NULL) {
        return no_memory(e);
    }
    to->expires_ms = f->until_ms;
    return change_order(s, slot, to, e);
}

/* Checks that an order may be ended. `new_status` is the final status that the order would get. */
static int check_finish(const struct order *o, int new_status, struct error *e)
{
    struct span id = order_id(o);
    /* The new status must be released, cancelled or expired. These are consecutive in the enum. */
    if (new_status < ORDER_RELEASED || new_status > ORDER_EXPIRED) {
        return error_set(e, ERR_BADARG, "an order cannot end as %s", order_status_name(new_status));
    }
    if (!order_live(o)) {
        return error_set(e, o->status == ORDER_EXPIRED ? ERR_EXPIRED : ERR_CONFLICT,
                         "order %.*s is already %s", SPAN_ARG(id), order_status_name(o->status));
    }
    if (o->status == ORDER_BOOKED && new_status != ORDER_CANCELLED) {
        return error_set(e, ERR_CONFLICT, "order %.*s is booked, so it can only be cancelled",
                         SPAN_ARG(id));
    }
    return 0;
}

int do_finish(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    int rc = check_finish(o, f->status, e);
    if (rc != 0) {
        return rc;
    }
    struct parts parts = { 0 };
    if (f->places_count > 0) {
        rc = divide_places(s, o, f, &parts, e);
        if (rc != 0) {
            return rc;
        }
    }
    /* If the order keeps a ticket or an item, it stays held or booked. Otherwise it ends. */
    bool stays_live = parts.kept_count > 0 || (f->places_count > 0 && order_items(o).len > 0);
    struct order *to;
    if (stays_live) {
        to = order_make(s, o, order_id(o), customer_of(o), parts.kept, parts.kept_count,
                        order_metadata(o));
        to = draft_follow_tickets(s, to, o, /* keeps_last= */ true);
    } else {
        to = next_version(s, o, order_metadata(o));
    }
    if (to == NULL) {
        rc = no_memory(e);
    } else {
        set_changed_now(s, to);
        to->price = o->price - (stays_live ? parts.taken_price : 0);
        to->status = stays_live ? o->status : (uint8_t)f->status;
        to->expires_ms = stays_live ? o->expires_ms : 0;
        rc = change_order(s, slot, to, e);
    }
    if (rc == 0) {
        store_note_cause(s, f->status);
    }
    parts_free(s, &parts);
    return rc;
}

int do_reseat(struct store *s, const struct effect *f, struct error *e)
{
    if (f->id2.len > 0) {
        return do_exchange(s, f, e);
    }
    struct effect_places p;
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    int rc = check_live(s, o, e);
    if (rc == 0) {
        rc = check_price(f->price, e);
    }
    if (rc == 0) {
        rc = check_patch(f->fields, e);
    }
    if (rc == 0) {
        rc = check_events(s, f->places, f->places_count, /* must_be_open= */ false, e);
    }
    if (rc == 0) {
        rc = places_check(s, slot, f->places, f->places_count, f->overbook, e);
    }
    if (rc == 0) {
        rc = effect_places_init(s, f, &p, e);
    }
    if (rc != 0) {
        return rc;
    }
    struct order *to =
        order_make(s, o, order_id(o), customer_of(o), p.places, p.count, order_metadata(o));
    /* Copy each ticket's data to the order's new version, and then apply the field updates. */
    to = draft_follow_tickets(s, to, o, /* keeps_last= */ false);
    to = draft_patch(s, to, f->fields);
    if (to == NULL) {
        rc = no_memory(e);
    } else {
        set_changed_now(s, to);
        to->price = f->price;
        to->policy = f->version;
        to->unjudged = f->unjudged; /* Whether the policy's rules were skipped. */
        to->overbook |= f->overbook;
        rc = change_order(s, slot, to, e);
    }
    effect_places_free(s, &p);
    return rc;
}

int do_amend(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    bool sets_metadata = (f->set & SET_METADATA) != 0;
    int rc = sets_metadata ? check_json(f->text, "metadata", e) : 0;
    if (rc == 0 && (f->set & SET_PRICE) != 0) {
        rc = check_price(f->price, e);
    }
    if (rc != 0) {
        return rc;
    }
    struct order *to = next_version(s, o, sets_metadata ? f->text : order_metadata(o));
    if (to == NULL) {
        return no_memory(e);
    }
    to->price = f->set & SET_PRICE ? f->price : o->price;
    return change_order(s, slot, to, e);
}

int do_order_drop(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    if (order_live(o)) {
        return error_set(e, ERR_CONFLICT, "order %.*s is %s; only an ended order can be dropped",
                         SPAN_ARG(f->id), order_status_name(o->status));
    }
    return change_order(s, slot, NULL, e);
}
