/* Builds the payload of the commit hook (docs/program/node-scripts.md) from a log entry's
 * transactions and the store's undo records. It runs for every commit while a handler is
 * registered, so it avoids lookups other than event names and seat labels.
 *
 * If memory runs out, out->failed is set. A malformed entry is rejected before it gets here. */
#include <string.h>

#include "base/json.h"
#include "script/hooks/hooks_impl.h"
#include "store/changed_orders.h"
#include "store/changes.h"

/* Appends JSON text as it is, or null if it is empty. */
static void put_raw(struct buf *b, struct span json)
{
    buf_put(b, json.len > 0 ? json.data : "null", json.len > 0 ? json.len : strlen("null"));
}

/* The IDs of what an entry has changed and removed, as JSON strings with commas between them. */
struct id_lists {
    struct buf changed, removed;
};

static void add_id(struct buf *list, struct span id)
{
    if (list->len > 0) {
        buf_put_u8(list, ',');
    }
    json_put_string(list, id);
}

static void put_list(struct buf *b, const char *key, const struct buf *list)
{
    json_put_key(b, key);
    buf_put_u8(b, '[');
    buf_put(b, list->data, list->len);
    buf_put_u8(b, ']');
}

/* Appends the lists as JSON members, the second only if it is not empty, and frees them. */
static void put_lists(struct buf *b, struct id_lists *ids, const char *changed, const char *removed)
{
    put_list(b, changed, &ids->changed);
    if (ids->removed.len > 0) {
        put_list(b, removed, &ids->removed);
    }
    b->failed = b->failed || ids->changed.failed || ids->removed.failed;
    buf_free(&ids->changed);
    buf_free(&ids->removed);
}

static bool sets_event(const struct effect *f)
{
    return f->kind == EFFECT_EVENT_PUT || f->kind == EFFECT_EVENT_SET ||
           f->kind == EFFECT_EVENT_RECHART;
}

/* Writes two JSON members for a transaction, based on its effects (the state changes in the log).
 * "emits" lists the custom events that the transaction emitted. "policy" is the policy version in
 * the last EFFECT_TAKE or EFFECT_RESEAT that has one, or else `active_version`. The events that
 * the effects name are added to `events`. */
static void put_effects(struct buf *b, struct span effects, uint32_t active_version,
                        struct buf *scratch, struct id_lists *events)
{
    struct reader r;
    struct effect effect;
    struct error e;
    uint32_t policy = active_version;
    json_put_key(b, "emits");
    buf_put_u8(b, '[');
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &effect, scratch, &e) == 0) {
        if ((effect.kind == EFFECT_TAKE || effect.kind == EFFECT_RESEAT) && effect.version != 0) {
            policy = effect.version;
        } else if (effect.kind == EFFECT_EVENT_REMOVE) {
            add_id(&events->removed, effect.id);
        } else if (sets_event(&effect)) {
            add_id(&events->changed, effect.id);
        } else if (effect.kind == EFFECT_EMIT) {
            json_put_comma(b);
            buf_put_u8(b, '{');
            json_field_string(b, "name", effect.id);
            json_put_key(b, "data");
            put_raw(b, effect.text);
            buf_put_u8(b, '}');
        }
    }
    buf_put_u8(b, ']');
    json_field_int(b, "policy", policy);
}

static void put_transaction(struct buf *b, const struct entry_tx *tx, uint32_t active_policy,
                            struct buf *scratch, struct id_lists *events)
{
    json_put_comma(b);
    buf_put_u8(b, '{');
    json_field_string(b, "command", tx->command);
    json_field_string(b, "user", tx->user);
    if (tx->request.len > 0) {
        json_field_string(b, "request", tx->request);
    }
    if (tx->code != 0) { /* The request was rejected, and only its result was logged. */
        json_field_string(b, "code", span_of(error_wire(tx->code)));
    }
    put_effects(b, tx->effects, active_policy, scratch, events);
    buf_put_u8(b, '}');
}

/* Decodes a log entry's transactions from `r`, and appends them as the JSON member "transactions",
 * followed by "events" and "removed_events". `active_policy` is the version of the active
 * policy. */
static void put_transactions(struct buf *b, struct reader *r, const struct entry_head *head,
                             uint32_t active_policy)
{
    struct buf scratch = BUF_INIT;
    struct id_lists events = { BUF_INIT, BUF_INIT };
    struct entry_tx tx;
    struct error e;
    json_put_key(b, "transactions");
    buf_put_u8(b, '[');
    for (uint32_t i = 0; i < head->transactions && entry_next(r, &tx, &e) == 0; i++) {
        put_transaction(b, &tx, active_policy, &scratch, &events);
    }
    buf_put_u8(b, ']');
    put_lists(b, &events, "events", "removed_events");
    buf_free(&scratch);
}

/* Returns the reason for a change of a seat's status: the reason given for blocking the seat,
 * "moved" for both ends of a move, or the status with which it has left its order (such as
 * "expired"). Returns an empty span for any other change. */
static struct span reason_of(const struct change *c, const struct store *store)
{
    if (c->order == NULL) {
        bool has_reason = c->to == SEAT_BLOCKED && !(c->number & PLACE_AREA);
        return has_reason ? store_seat_reason(store, c->event, c->number) : SPAN_EMPTY;
    }
    if (c->moved) {
        return span_of("moved");
    }
    return c->to == SEAT_FREE ? span_of(order_status_name(c->ended_as)) : SPAN_EMPTY;
}

struct changes {
    struct buf *b;
    const struct store *store;
};

/* Appends a JSON object for a status change of one seat, or of tickets in a standing area. `arg` is
 * a struct changes. Appends nothing if the event no longer exists. */
static void put_change(void *arg, const struct change *c)
{
    const struct changes *context = arg;
    struct buf *b = context->b;
    if (c->event == NULL) {
        return;
    }
    json_put_comma(b);
    buf_put_u8(b, '{');
    json_field_string(b, "event", c->event->id);
    json_field_string(b, c->number & PLACE_AREA ? "area" : "seat",
                      chart_place_name(c->event->chart, c->number));
    json_field_int(b, "count", c->count);
    json_field_string(b, "from", span_of(seat_status_name(c->from)));
    json_field_string(b, "to", span_of(seat_status_name(c->to)));
    if (c->order != NULL) {
        json_field_string(b, "order", order_id(c->order));
        json_field_string(b, "customer", order_customer(c->order));
    }
    struct span reason = reason_of(c, context->store);
    if (reason.len > 0) {
        json_field_string(b, "reason", reason);
    }
    buf_put_u8(b, '}');
}

static void add_order(void *lists, const struct order *o, bool gone)
{
    struct id_lists *orders = lists;
    add_id(gone ? &orders->removed : &orders->changed, order_id(o));
}

void hook_commit_json(struct store *store, uint64_t index, uint64_t term, struct span entry,
                      struct buf *out)
{
    struct reader r;
    struct entry_head head;
    struct policy_record policy;
    struct error e;
    if (entry_open(&r, entry.data, entry.len, &head, &e) != 0) {
        return;
    }
    /* Version 0 selects the newest policy, which is the active one. */
    uint32_t active_version = store_policy(store, 0, &policy) ? policy.version : 0;
    buf_put_u8(out, '{');
    json_field_int(out, "index", (int64_t)index);
    json_field_int(out, "term", (int64_t)term);
    json_field_int(out, "time", (int64_t)head.time_ms);
    put_transactions(out, &r, &head, active_version);
    /* A node commits its oldest entry. A private store has no term, and may never commit. */
    struct id_lists orders = { BUF_INIT, BUF_INIT };
    (term != 0 ? store_changed_orders : store_newest_changed_orders)(store, add_order, &orders);
    put_lists(out, &orders, "orders", "removed_orders");
    json_put_key(out, "changes");
    buf_put_u8(out, '[');
    struct changes context = { out, store };
    (term != 0 ? store_changes : store_newest_changes)(store, put_change, &context);
    buf_put_str(out, "]}");
}
