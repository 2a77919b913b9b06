/* Builds the payload of the commit hook (docs/program/node-scripts.md) from a log entry's
 * transactions and the store's undo records. It runs for every commit while a handler is
 * registered, so it avoids lookups other than event names and seat labels.
 *
 * If memory runs out, out->failed is set. A malformed entry is rejected before it gets here. */
#include <string.h>

#include "base/json.h"
#include "script/hooks/hooks_impl.h"
#include "store/changes.h"

/* Appends JSON text as it is, or null if it is empty. */
static void put_raw(struct buf *b, struct span json)
{
    buf_put(b, json.len > 0 ? json.data : "null", json.len > 0 ? json.len : strlen("null"));
}

/* Writes two JSON members for a transaction, based on its effects (the state changes in the log).
 * "emits" lists the custom events that the transaction emitted. "policy" is the policy version in
 * the last EFFECT_TAKE or EFFECT_RESEAT that has one, or else `active_version`. The IDs of
 * removed events are appended to `removed`, as a JSON list without its closing bracket. */
static void put_effects(struct buf *b, struct span effects, uint32_t active_version,
                        struct buf *scratch, struct buf *removed)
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
            buf_put_u8(removed, removed->len == 0 ? '[' : ',');
            json_put_string(removed, effect.id);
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
                            struct buf *scratch, struct buf *removed)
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
    put_effects(b, tx->effects, active_policy, scratch, removed);
    buf_put_u8(b, '}');
}

/* Decodes a log entry's transactions from `r`, and appends them as the JSON member "transactions",
 * followed by "removed_events" if there are any. `active_policy` is the version of the active
 * policy. */
static void put_transactions(struct buf *b, struct reader *r, const struct entry_head *head,
                             uint32_t active_policy)
{
    struct buf scratch = BUF_INIT, removed = BUF_INIT;
    struct entry_tx tx;
    struct error e;
    json_put_key(b, "transactions");
    buf_put_u8(b, '[');
    for (uint32_t i = 0; i < head->transactions && entry_next(r, &tx, &e) == 0; i++) {
        put_transaction(b, &tx, active_policy, &scratch, &removed);
    }
    buf_put_u8(b, ']');
    if (removed.len > 0) {
        json_put_key(b, "removed_events");
        buf_put(b, removed.data, removed.len);
        buf_put_u8(b, ']');
    }
    b->failed = b->failed || removed.failed;
    buf_free(&removed);
    buf_free(&scratch);
}

/* Returns the reason for a change of a seat's status: the reason given for blocking the seat, the
 * status of an order that has ended (such as "expired"), or "moved". Returns an empty span for any
 * other change. */
static struct span reason_of(const struct change *c, const struct store *store)
{
    if (c->order == NULL) {
        bool has_reason = c->to == SEAT_BLOCKED && !(c->number & PLACE_AREA);
        return has_reason ? store_seat_reason(store, c->event, c->number) : span_make("", 0);
    }
    if (!order_live(c->order)) {
        return span_of(order_status_name(c->order->status));
    }
    /* The order is still held or booked. If it frees a seat, it has moved to another seat. */
    return c->to == SEAT_FREE ? span_of("moved") : span_make("", 0);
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
    json_put_key(out, "changes");
    buf_put_u8(out, '[');
    struct changes context = { out, store };
    /* A node commits its oldest entry. A private store has no term, and may never commit. */
    (term != 0 ? store_changes : store_newest_changes)(store, put_change, &context);
    buf_put_str(out, "]}");
}
