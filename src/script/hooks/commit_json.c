/* Builds the payload of the commit hook (docs/guides/scripts.md) from a log entry's transactions
 * and the store's undo records. It runs for every commit while a handler is registered, so it
 * avoids lookups other than event names and seat labels.
 *
 * If memory runs out, out->failed is set. A malformed entry is rejected before it gets here. */
#include <string.h>

#include "base/json.h"
#include "script/hooks/hooks_impl.h"
#include "script/tasks/await.h"

/* Appends JSON text as it is, or null if it is empty. */
static void put_raw(struct buf *b, struct span json)
{
    buf_put(b, json.len > 0 ? json.data : "null", json.len > 0 ? json.len : 4);
}

/* Writes the JSON members "emits" and "policy" of a transaction. The policy version comes from the
 * last EFFECT_TAKE or EFFECT_RESEAT that records a version. It defaults to `active`, the version of
 * the active policy. */
static void put_effects(struct buf *b, struct span effects, uint32_t active, struct buf *scratch)
{
    struct reader r;
    struct effect f;
    struct error e;
    uint32_t policy = active;
    json_put_key(b, "emits");
    buf_put_u8(b, '[');
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, scratch, &e) == 0) {
        if ((f.kind == EFFECT_TAKE || f.kind == EFFECT_RESEAT) && f.version != 0) {
            policy = f.version;
        } else if (f.kind == EFFECT_EMIT) {
            json_put_comma(b);
            buf_put_u8(b, '{');
            json_field_string(b, "name", f.id);
            json_put_key(b, "data");
            put_raw(b, f.text);
            buf_put_u8(b, '}');
        }
    }
    buf_put_u8(b, ']');
    json_field_int(b, "policy", policy);
}

/* Appends one transaction of a log entry as a JSON object, with its effects. */
static void put_transaction(struct buf *b, const struct entry_tx *tx, uint32_t active_policy,
                            struct buf *scratch)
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
    put_effects(b, tx->effects, active_policy, scratch);
    buf_put_u8(b, '}');
}

/* Decodes a log entry's transactions from `r`, and appends them as the JSON member "transactions".
 * `active_policy` is the version of the active policy. */
static void put_transactions(struct buf *b, struct reader *r, const struct entry_head *head,
                             uint32_t active_policy)
{
    struct buf scratch = BUF_INIT;
    struct entry_tx tx;
    struct error e;
    json_put_key(b, "transactions");
    buf_put_u8(b, '[');
    for (uint32_t i = 0; i < head->transactions && entry_next(r, &tx, &e) == 0; i++) {
        put_transaction(b, &tx, active_policy, &scratch);
    }
    buf_put_u8(b, ']');
    buf_free(&scratch);
}

/* Returns why a seat changed, or an empty span if its old and new status already explain it. */
static struct span reason_of(const struct change *c, const struct store *store)
{
    if (c->order == NULL) {
        return c->to == SEAT_BLOCKED ? store_seat_reason(store, c->event, c->number)
                                     : span_make("", 0);
    }
    if (!order_live(c->order)) {
        return span_of(order_status_name(c->order->status));
    }
    /* The order is still live, so a seat that it frees was given up for another one. */
    return c->to == SEAT_FREE ? span_of("moved") : span_make("", 0);
}

struct changes {
    struct buf *b;
    const struct store *store;
};

/* Appends one seat change as a JSON object. */
static void put_change(void *arg, const struct change *c)
{
    const struct changes *x = arg;
    struct buf *b = x->b;
    const struct chart *chart = c->event != NULL ? c->event->chart : NULL;
    bool area = (c->number & PLACE_AREA) != 0;
    uint32_t number = c->number & ~PLACE_AREA;
    if (chart == NULL || number >= (area ? chart_areas(chart) : chart_seats(chart))) {
        return; /* The event has since been removed or has a different seating chart. */
    }
    json_put_comma(b);
    buf_put_u8(b, '{');
    json_field_string(b, "event", c->event->id);
    json_field_string(b, area ? "area" : "seat",
                      area ? chart_area(chart, number).name : chart_label(chart, number));
    json_field_int(b, "count", c->count);
    json_field_string(b, "from", span_of(seat_status_name(c->from)));
    json_field_string(b, "to", span_of(seat_status_name(c->to)));
    if (c->order != NULL) {
        json_field_string(b, "order", order_id(c->order));
        json_field_string(b, "customer", order_customer(c->order));
    }
    struct span reason = reason_of(c, x->store);
    if (reason.len > 0) {
        json_field_string(b, "reason", reason);
    }
    buf_put_u8(b, '}');
}

/* Appends the JSON that on("commit") handlers receive for a committed log entry. */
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
    uint32_t active = store_policy(store, 0, &policy) ? policy.version : 0;
    buf_put_u8(out, '{');
    json_field_int(out, "index", (int64_t)index);
    json_field_int(out, "term", (int64_t)term);
    json_field_int(out, "time", (int64_t)head.time_ms);
    put_transactions(out, &r, &head, active);
    json_put_key(out, "changes");
    buf_put_u8(out, '[');
    struct changes x = { out, store };
    store_changes(store, put_change, &x);
    buf_put_str(out, "]}");
}
