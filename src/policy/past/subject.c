/* Describes and compares the states of subjects. A lack of memory marks the buffer as failed. */
#include "policy/past/subject.h"

#include "base/hash.h"
#include "base/json.h"
#include "store/ledger/ledger.h"
#include "store/order_items.h"

const char *const subject_kind_names[SUBJECT_KINDS + 1] = { "none", "policy", "chart", "event",
                                                            "seat", "order",  "key",   "customer",
                                                            "run",  NULL };

struct place subject_place(const struct store *s, const struct subject *subject)
{
    const struct event *ev = store_event(s, subject->id);
    if (ev == NULL) {
        return (struct place){ 0 };
    }
    int64_t seat = chart_find(ev->chart, subject->seat);
    int64_t area = seat < 0 ? chart_find_area(ev->chart, subject->seat) : -1;
    return (struct place){ .event = ev->number,
                           .number = area >= 0 ? PLACE_AREA | (uint32_t)area : (uint32_t)seat,
                           .count = seat >= 0 || area >= 0 };
}

struct subject subject_of_place(const struct store *s, const struct place *place)
{
    const struct event *ev = store_event_number(s, place->event);
    bool is_area = (place->number & PLACE_AREA) != 0;
    if (ev == NULL || (place->number & ~PLACE_AREA) >=
                          (is_area ? chart_areas(ev->chart) : chart_seats(ev->chart))) {
        return (struct subject){ SUBJECT_NONE, SPAN_EMPTY, SPAN_EMPTY };
    }
    return (struct subject){ SUBJECT_SEAT, ev->id, chart_place_name(ev->chart, place->number) };
}

/* ---- States. Each function appends the members, or returns false if there is no state. ---- */

static void put_text(struct buf *out, const char *name, struct span text)
{
    if (text.len > 0) {
        json_field_string(out, name, text);
    }
}

static void put_hash(struct buf *out, const char *name, struct span bytes)
{
    const uint64_t hash = hash64(bytes.data, bytes.len);
    json_field_hex(out, name, span_make((const char *)&hash, sizeof hash));
}

/* Appends the order's `seats` and `currency`. */
static void put_seats(struct buf *out, const struct store *s, const struct order *o)
{
    struct span currency = order_origin(o).text[ORIGIN_CURRENCY];
    json_put_key(out, "seats");
    buf_put_u8(out, '[');
    for (uint32_t i = 0, ticket = 0; i < o->places_count; ticket += o->places[i++].count) {
        const struct place *place = &o->places[i];
        struct subject named = subject_of_place(s, place);
        struct span removed =
            order_ticket_row(store_order_field(s, o, ORDER_REMOVED_PLACES), ticket);
        struct order_row row;
        if (named.kind == SUBJECT_NONE && order_row_next(ORDER_REMOVED_PLACES, &removed, &row)) {
            named.id = row.text[REMOVED_EVENT];
            named.seat = row.text[REMOVED_SEAT];
            currency = currency.len > 0 ? currency : row.text[REMOVED_CURRENCY];
        } else if (named.kind == SUBJECT_SEAT && currency.len == 0) {
            currency = store_event_number(s, place->event)->currency;
        }
        json_put_comma(out);
        buf_put_u8(out, '{');
        put_text(out, "event", named.id);
        put_text(out, "seat", named.seat);
        if (place->number & PLACE_AREA) {
            json_field_int(out, "count", place->count);
        }
        put_text(out, "type", store_name(s, place->type));
        json_field_int(out, "price", place->price);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
    put_text(out, "currency", currency);
}

/* Appends the order's payments and refunds, newest first. */
static void put_movements(struct buf *out, const struct store *s, struct span id)
{
    const struct span mark = span_of(" chargeback"); /* It ends the reference of such a refund. */
    struct ledger_entry entry;
    json_put_key(out, "movements");
    buf_put_u8(out, '[');
    for (uint32_t serial = ledger_newest(s, id); serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        const struct span text = entry.reference;
        if (entry.kind == LEDGER_PAYMENT || entry.kind == LEDGER_REFUND) {
            const bool is_forced =
                entry.kind == LEDGER_REFUND && text.len > mark.len &&
                span_eq(span_make(text.data + text.len - mark.len, mark.len), mark);
            json_put_comma(out);
            buf_put_u8(out, '{');
            put_text(out, "kind", span_of(is_forced ? "chargeback" : ledger_kind_name(entry.kind)));
            put_text(out, "method", entry.method);
            json_field_int(out, "amount", entry.amount);
            buf_put_u8(out, '}');
        }
    }
    buf_put_u8(out, ']');
}

static bool put_order(struct buf *out, const struct store *s, struct span id)
{
    const struct order *o = store_order(s, id);
    if (o == NULL) {
        return false;
    }
    const struct ledger_account account = order_account(s, o);
    put_text(out, "status", span_of(order_status_name(o->status)));
    put_text(out, "customer", order_customer(o));
    put_seats(out, s, o);
    json_field_int(out, "price", o->price);
    json_field_int(out, "paid", account.paid);
    json_field_int(out, "refunded", account.refunded);
    json_field_int(out, "refund_owed", account.owed);
    put_movements(out, s, id);
    if (o->expires_ms != 0) {
        json_field_int(out, "expires_at", (int64_t)o->expires_ms);
    }
    put_text(out, "metadata", order_metadata(o));
    order_put_shown_fields(out, s, o);
    json_field_int(out, "index", (int64_t)o->index);
    json_put_key(out, "hashes");
    buf_put_u8(out, '{');
    json_field_int(out, "ledger", ledger_newest(s, id));
    for (unsigned tag = 0; (tag = order_field_next(tag, 0)) != 0;) {
        struct span value = store_order_field(s, o, (enum order_field)tag);
        if (value.len > 0) {
            put_hash(out, order_field_def(tag)->name, value);
        }
    }
    buf_put_u8(out, '}');
    return true;
}

static bool put_event(struct buf *out, const struct event *ev)
{
    if (ev != NULL) {
        json_field_bool(out, "open", ev->open);
        put_text(out, "chart", ev->chart_id);
        json_field_int(out, "seats", chart_seats(ev->chart));
        put_text(out, "ruleset", ev->ruleset);
        put_text(out, "currency", ev->currency);
        put_text(out, "attributes", ev->attributes);
    }
    return ev != NULL;
}

static uint32_t blocked_count(const struct store *s, const struct event *ev, uint32_t number)
{
    return number & PLACE_AREA ? store_area(s, ev, number & ~PLACE_AREA).blocked
                               : store_seat(s, ev, number) == SEAT_BLOCKED;
}

/* A seat has a state of its own only while it is blocked. Otherwise its order has it. */
static bool put_block(struct buf *out, const struct store *s, const struct subject *seat)
{
    const struct place place = subject_place(s, seat);
    const struct event *ev = store_event(s, seat->id);
    if (place.count == 0 || blocked_count(s, ev, place.number) == 0) {
        return false;
    }
    json_field_int(out, "blocked", blocked_count(s, ev, place.number));
    if (!(place.number & PLACE_AREA)) {
        put_text(out, "reason", store_seat_reason(s, ev, place.number));
    }
    return true;
}

static bool put_key(struct buf *out, const struct store *s, struct span key)
{
    struct span value;
    if (!store_kv(s, key, &value)) {
        return false;
    }
    if (key_is_internal(key)) {
        put_hash(out, "hash", value);
    } else {
        put_text(out, "value", value);
    }
    return true;
}

static bool put_chart(struct buf *out, const struct chart *chart)
{
    if (chart != NULL) {
        json_field_int(out, "seats", chart_seats(chart));
        put_hash(out, "hash", chart_encoded(chart));
    }
    return chart != NULL;
}

static bool put_members(struct buf *out, const struct store *s, const struct subject *subject)
{
    struct policy_record policy;
    switch (subject->kind) {
    case SUBJECT_POLICY:
        json_field_int(out, "version", store_policy(s, 0, &policy) ? policy.version : 0);
        return true;
    case SUBJECT_CHART: return put_chart(out, store_chart(s, subject->id));
    case SUBJECT_EVENT: return put_event(out, store_event(s, subject->id));
    case SUBJECT_SEAT: return put_block(out, s, subject);
    case SUBJECT_ORDER: return put_order(out, s, subject->id);
    case SUBJECT_KEY: return put_key(out, s, subject->id);
    default: return false;
    }
}

void subject_put_state(struct buf *out, const struct store *s, const struct subject *subject)
{
    const size_t start = out->len;
    buf_put_u8(out, '{');
    if (put_members(out, s, subject)) {
        buf_put_u8(out, '}');
    } else {
        out->len = start;
        buf_put_str(out, "null");
    }
}

void subject_put_change(struct buf *out, const struct subject *subject, struct span before,
                        struct span after)
{
    buf_put_str(out, "{\"line\":\"change\"");
    put_text(out, "kind", span_of(subject_kind_names[subject->kind]));
    put_text(out, "id", subject->id);
    put_text(out, "seat", subject->seat);
    json_put_key(out, "before");
    buf_put(out, before.data, before.len);
    json_put_key(out, "after");
    buf_put(out, after.data, after.len);
    buf_put_str(out, "}\n");
}

/* ---- Comparing two stores ---- */

struct store_comparison {
    const struct store *before, *after;
    const struct store *listed; /* The one whose subjects are being visited. */
    struct buf *out, old_state, new_state;
};

/* Returns true, so that a listing goes on. */
static bool compare(struct store_comparison *c, struct subject subject)
{
    buf_clear(&c->old_state);
    buf_clear(&c->new_state);
    subject_put_state(&c->old_state, c->before, &subject);
    if (c->listed == c->after && !span_is(buf_span(&c->old_state), "null")) {
        return true; /* The listing of the earlier store has had it. */
    }
    subject_put_state(&c->new_state, c->after, &subject);
    c->out->failed |= c->old_state.failed || c->new_state.failed;
    if (!span_eq(buf_span(&c->old_state), buf_span(&c->new_state))) {
        subject_put_change(c->out, &subject, buf_span(&c->old_state), buf_span(&c->new_state));
    }
    return true;
}

static bool compare_chart(void *arg, struct span id)
{
    return compare(arg, (struct subject){ .kind = SUBJECT_CHART, .id = id });
}

static bool compare_order(void *arg, const struct order *o)
{
    return compare(arg, (struct subject){ .kind = SUBJECT_ORDER, .id = order_id(o) });
}

static bool compare_key(void *arg, const struct kv *kv)
{
    return key_is_internal(kv->key) ||
           compare(arg, (struct subject){ .kind = SUBJECT_KEY, .id = kv->key });
}

static void compare_event(struct store_comparison *c, const struct event *ev)
{
    const uint32_t seats = chart_seats(ev->chart);
    compare(c, (struct subject){ .kind = SUBJECT_EVENT, .id = ev->id });
    for (uint32_t i = 0; i < seats + chart_areas(ev->chart); i++) {
        const uint32_t number = i < seats ? i : PLACE_AREA | (i - seats);
        if (blocked_count(c->listed, ev, number) > 0) {
            compare(c,
                    (struct subject){ SUBJECT_SEAT, ev->id, chart_place_name(ev->chart, number) });
        }
    }
}

static void compare_subjects_of(struct store_comparison *c, const struct store *s)
{
    c->listed = s;
    compare(c, (struct subject){ .kind = SUBJECT_POLICY });
    store_charts(s, SPAN_EMPTY, compare_chart, c);
    for (const struct event *ev = NULL; (ev = store_event_next(s, ev)) != NULL;) {
        compare_event(c, ev);
    }
    store_keys(s, SPAN_EMPTY, SPAN_EMPTY, compare_key, c);
    store_orders(s, &(struct order_filter){ .status = -1 }, compare_order, c);
}

void subjects_put_differences(struct buf *out, const struct store *before,
                              const struct store *after)
{
    struct store_comparison c = { .before = before, .after = after, .out = out };
    compare_subjects_of(&c, before);
    compare_subjects_of(&c, after);
    buf_free(&c.old_state);
    buf_free(&c.new_state);
}
