/* See index_compare.h. */
#include "index_compare.h"

#include "base/event_time.h"
#include "base/hash.h"
#include "base/json_find.h"
#include "model_compare.h"
#include "store/ledger/ledger.h"
#include "store/records/orders/order_slots.h"

/* A set of texts is compared by the sum of their hashes. */
static bool add_text(void *sum, struct span text)
{
    *(uint64_t *)sum += hash64(text.data, text.len);
    return true;
}

static bool starts_with(struct span text, struct span prefix)
{
    return text.len >= prefix.len && memcmp(text.data, prefix.data, prefix.len) == 0;
}

/* ---- Events ---- */

static struct event_time time_of(const struct event *ev)
{
    struct event_time time;
    event_time_read(ev->attributes, NULL, &time);
    return time.known ? time
                      : (struct event_time){ .start_ms = EVENT_UNDATED, .end_ms = EVENT_UNDATED };
}

static bool follows(const struct event_query *q, const struct event *ev)
{
    if (q->after == NULL || q->after == ev) {
        return q->after == NULL;
    }
    int64_t own = time_of(ev).start_ms, other = time_of(q->after).start_ms;
    return (own != other ? own > other : ev->number > q->after->number) != q->backwards;
}

static bool has_value(const struct event *ev, struct span name, struct span value)
{
    struct span raw;
    return json_find(ev->attributes, name.data, &raw) && span_eq(raw, value);
}

static bool is_wanted(const struct event_query *q, const struct event *ev)
{
    bool is_chosen = q->choice == NULL;
    for (unsigned i = 0; !is_chosen && i < q->choice->count; i++) {
        is_chosen = has_value(ev, q->choice->name, q->choice->values[i]);
    }
    for (unsigned i = 0; i < q->conditions_count; i++) {
        if (!has_value(ev, q->conditions[i].name, q->conditions[i].value)) {
            return false;
        }
    }
    struct event_time time = time_of(ev);
    return is_chosen && time.start_ms >= q->earliest_ms && time.start_ms <= q->latest_ms &&
           time.end_ms > q->ends_after_ms && !(ev->open ? q->skip_open : q->skip_closed) &&
           (q->chart.len == 0 || span_eq(q->chart, ev->chart_id)) && follows(q, ev);
}

struct listed_events {
    struct event_query rest;
    uint64_t sum;
};

static bool add_event(void *arg, const struct event *ev)
{
    struct listed_events *l = arg;
    SAME(follows(&l->rest, ev), "the events are not sorted");
    l->rest.after = ev;
    return add_text(&l->sum, ev->id);
}

static bool add_digit(void *set, struct span json)
{
    *(unsigned *)set |= 1u << (json.data[0] & 15);
    return true;
}

static void compare_values(const struct store *s)
{
    unsigned expected = 0, listed = 0;
    struct span raw;
    for (const struct event *ev = NULL; (ev = store_event_next(s, ev)) != NULL;) {
        if (json_find(ev->attributes, "a", &raw)) {
            add_digit(&expected, raw);
        }
    }
    store_attribute_values(s, "a", add_digit, &listed);
    SAME(listed == expected, "store_attribute_values() lists other values");
}

static int64_t time_or(struct rng *r, int64_t otherwise)
{
    return rng_one_in(r, 3) ? ((int64_t)rng_below(r, 200) - 100) * HOUR_MS : otherwise;
}

static void compare_events(const struct store *s, struct rng *r, const struct event *some)
{
    struct event_query q = { .after = rng_one_in(r, 3) ? some : NULL };
    q.earliest_ms = time_or(r, INT64_MIN);
    q.latest_ms = time_or(r, EVENT_UNDATED);
    q.ends_after_ms = time_or(r, INT64_MIN);
    q.backwards = rng_one_in(r, 2);
    q.skip_open = rng_one_in(r, 5);
    q.skip_closed = rng_one_in(r, 5);
    q.chart = rng_one_in(r, 4) ? some->chart_id : SPAN_EMPTY;
    q.conditions_count = rng_below(r, 3);
    q.conditions[0] =
        (struct event_condition){ span_of("a"), span_make(&"012"[rng_below(r, 3)], 1) };
    q.conditions[1] =
        (struct event_condition){ span_of("b"), span_make(&"012"[rng_below(r, 3)], 1) };
    struct event_choice choice = { .name = span_of("b"), .count = rng_below(r, 4) };
    for (unsigned i = 0; i < choice.count; i++) {
        choice.values[i] = span_make(&"012"[rng_below(r, 3)], 1);
    }
    q.choice = rng_one_in(r, 3) ? &choice : NULL;
    struct span prefix = span_make(some->id.data, rng_below(r, (uint32_t)some->id.len + 1));

    uint64_t matching = 0, with_prefix = 0, by_id = 0, seats = 0;
    for (const struct event *ev = NULL; (ev = store_event_next(s, ev)) != NULL;) {
        matching += is_wanted(&q, ev) ? hash64(ev->id.data, ev->id.len) : 0;
        with_prefix += starts_with(ev->id, prefix) ? hash64(ev->id.data, ev->id.len) : 0;
        seats += chart_seats(ev->chart);
    }
    struct listed_events listed = { q, 0 };
    struct store_stats stats;
    store_events(s, &q, add_event, &listed);
    store_ids(s, ID_OF_EVENT, prefix, add_text, &by_id);
    store_stats(s, &stats);
    SAME(listed.sum == matching, "store_events() lists other events");
    SAME(by_id == with_prefix, "store_ids() lists other events");
    SAME(stats.seats == seats, "the total of the seats differs");
    compare_values(s);
}

/* ---- Orders and customers ---- */

static bool keep_first(void *first, const struct order *o)
{
    *(const struct order **)first = o;
    return false;
}

static void compare_ids(const struct store *s, struct rng *r, enum id_kind kind)
{
    struct span (*id_of)(const struct order *) = kind == ID_OF_ORDER ? order_id : order_customer;
    uint64_t serial, expected = 0, listed = 0;
    const struct order *some = store_slot_order(s, rng_below(r, store_slot_end(s)), &serial);
    struct span prefix = some != NULL ? id_of(some) : span_of("c.b");
    prefix.len = rng_below(r, (uint32_t)prefix.len + 1);
    for (uint32_t slot = 1; slot < store_slot_end(s); slot++) {
        const struct order *o = store_slot_order(s, slot, &serial), *first = o;
        if (o != NULL && kind == ID_OF_CUSTOMER) {
            store_orders(s, &(struct order_filter){ .customer = id_of(o), .status = -1 },
                         keep_first, (void *)&first);
        }
        if (o != NULL && o == first && starts_with(id_of(o), prefix)) {
            add_text(&expected, id_of(o));
        }
    }
    store_ids(s, kind, prefix, add_text, &listed);
    SAME(listed == expected, "store_ids() lists other IDs for '%.*s'", SPAN_ARG(prefix));
}

/* ---- Waiting lists ---- */

static bool add_if_anns(void *sum, const struct kv *kv)
{
    struct span customer;
    bool is_entry = starts_with(kv->key, span_of("wait:")) &&
                    json_find(kv->value, "customer", &customer) && span_is(customer, "\"c.ann\"");
    return !(is_entry || span_is(kv->key, "waitc:1:c.ann")) || add_text(sum, kv->key);
}

static void compare_waiting(const struct store *s)
{
    uint64_t expected = 0, listed = 0;
    store_keys(s, span_of("wait"), SPAN_EMPTY, add_if_anns, &expected);
    store_keys_about(s, span_of("wait"), span_of("c.ann"), add_text, &listed);
    SAME(listed == expected, "store_keys_about() lists other keys");
}

/* ---- Tallies ---- */

struct measured {
    const struct store *s;
    int64_t sums[TALLY_COLUMNS];
};

static bool measure(void *arg, const struct order *o)
{
    struct measured *m = arg;
    m->sums[0] += 1;
    m->sums[1] += (uint32_t)hash64(o->places, o->places_count * sizeof *o->places);
    m->sums[2] += o->fields_len;
    m->sums[3] += ledger_newest(m->s, order_id(o));
    return true;
}

/* Adds up a tally in pages of a random length. */
static void compare_tally(struct store *s, struct rng *r, const struct event *ev)
{
    struct measured rest = { .s = s };
    store_orders(s, &(struct order_filter){ .event = ev, .status = ORDER_BOOKED }, measure, &rest);
    struct event_tally *t = store_tally(s, ev, 1);
    const struct order *o;
    uint64_t after = 0;
    do {
        for (uint32_t left = 1 + rng_below(r, 4);
             (o = tally_next_stale(t, after)) != NULL && left > 0; left--) {
            struct measured one = { .s = s };
            measure(&one, o);
            tally_put(t, store_order_serial(s, order_id(o)), one.sums);
        }
        int64_t page[TALLY_COLUMNS];
        tally_sums(t, after, page);
        for (int i = 0; i < TALLY_COLUMNS; i++) {
            rest.sums[i] -= page[i];
            SAME(o != NULL || rest.sums[i] == 0, "column %d of a tally differs", i);
        }
        after = o != NULL ? store_order_serial(s, order_id(tally_last_summed(t, after))) : 0;
    } while (o != NULL);
}

void compare_indexes(struct store *s, struct rng *r)
{
    const struct event *first = store_event_next(s, NULL), *some = first;
    if (first != NULL) {
        for (uint32_t i = rng_below(r, store_event_total(s)); i > 0; i--) {
            some = store_event_next(s, some);
        }
        compare_events(s, r, some);
        compare_tally(s, r, rng_one_in(r, 20) ? some : first); /* Small events share one tally. */
    }
    compare_ids(s, r, ID_OF_ORDER);
    compare_ids(s, r, ID_OF_CUSTOMER);
    compare_waiting(s);
}
