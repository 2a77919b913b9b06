/* Stores events and charts.
 *
 * An event object exists for the event's whole life. It points to a `struct body`, which is one
 * version of the event's settings and seat states. The `set-event` command replaces the body. A
 * body is immutable except for its seat and area arrays. A new body shares the arrays of the
 * previous body, unless the chart changed. The current seat counts and seat hash are kept in the
 * event object. When the arrays are replaced, both values are computed again.
 *
 * Each chart is held by a reference-counted `struct chart_cell`. The references come from the chart
 * tree (or the undo record that removed the chart), from event bodies and from a snapshot in
 * progress. A separate counter, `used`, is the number of events that currently use the chart. A
 * chart cannot be replaced while it is in use.
 *
 * Invariants
 *   1 An event's counts add up to the number of seats in its chart.
 *   2 seat_sum is the sum of seat_hash() over all seats and area_hash() over all areas. */
#include <string.h>

#include "base/json_find.h"
#include "base/work.h"
#include "store/event_catalog.h"
#include "store/records/records.h"

static uint64_t id_hash(struct span id) { return hash64(id.data, id.len); }

/* Hash table callback that returns the hash of the ID of event number `n`. `arg` is the store. */
static uint64_t event_hash_of(const void *arg, uint32_t n)
{
    return id_hash(event_at(arg, n)->pub.id);
}

static uint32_t *event_chain(const void *arg, uint32_t n) { return &event_at(arg, n)->chain; }

bool events_init(struct store *s)
{
    s->next_event = 1;
    stamps_init(&s->indexes.event_stamps, &s->slab);
    return table_init(&s->event_table, &s->slab, TABLE_LOAD, event_hash_of, event_chain, s);
}

struct event_object *event_at(const struct store *s, uint32_t number)
{
    return number < s->events_cap ? s->events[number] : NULL;
}

struct event_object *event_find(const struct store *s, struct span id)
{
    struct table_search q = table_search(&s->event_table, id_hash(id));
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        if (span_eq(s->events[n]->pub.id, id)) {
            return s->events[n];
        }
    }
    return NULL;
}

/* Grows the event array so that it has an entry for `number`. Returns false if out of memory. */
static bool grow_event_array(struct store *s, uint32_t number)
{
    if (number < s->events_cap) {
        return true;
    }
    uint32_t cap = s->events_cap == 0 ? 16 : s->events_cap;
    while (cap <= number) {
        cap += cap / 2;
    }
    struct event_object **events = slab_alloc(&s->slab, sizeof(void *) * cap);
    if (events == NULL) {
        return false;
    }
    memset(events, 0, sizeof(void *) * cap);
    if (s->events_cap > 0) {
        memcpy(events, s->events, sizeof(void *) * s->events_cap);
    }
    slab_free(&s->slab, s->events, sizeof(void *) * s->events_cap);
    s->events = events;
    s->events_cap = cap;
    return true;
}

/* ---- Charts ---- */

struct chart_cell *chart_cell_find(const struct store *s, struct span id)
{
    return chart_cell_of(tree_find(s->charts, id));
}

struct chart_cell *chart_cell_make(struct store *s, struct span id, struct chart *chart)
{
    struct chart_cell *c = slab_alloc(&s->slab, sizeof *c + id.len);
    if (c == NULL) {
        return NULL;
    }
    memset(c, 0, sizeof *c);
    tree_node_init(&c->node, id);
    c->chart = chart;
    c->refs = 1;
    struct span bytes = chart_encoded(chart);
    c->hash = hash_mix(id_hash(id), hash64_seed(bytes.data, bytes.len, SEED_CHART));
    s->slab.bytes += chart_bytes(chart);
    return c;
}

void chart_cell_link(struct store *s, struct chart_cell *c, bool present)
{
    if (present) {
        tree_insert(&s->charts, &c->node);
        s->sum += c->hash;
        s->charts_total++;
    } else {
        tree_remove(&s->charts, &c->node);
        s->sum -= c->hash;
        s->charts_total--;
    }
}

void chart_cell_unref(struct store *s, struct chart_cell *c)
{
    if (c != NULL && --c->refs == 0) {
        s->slab.bytes -= chart_bytes(c->chart); /* The store's memory total includes charts. */
        chart_free(c->chart);
        slab_free(&s->slab, c, sizeof *c + c->node.key_len);
    }
}

/* ---- Bodies ---- */

/* Returns the allocated size of one version of an event's settings, without its seat array. */
static size_t body_bytes(const struct body *b)
{
    return sizeof *b + b->attributes_len + b->ruleset_len + b->currency_len;
}

struct body *body_make(struct store *s, struct chart_cell *chart, struct span attributes,
                       struct span ruleset, struct span currency, bool open)
{
    struct body *b = slab_alloc(&s->slab, sizeof *b + attributes.len + ruleset.len + currency.len);
    if (b == NULL) {
        return NULL;
    }
    memset(b, 0, sizeof *b);
    b->chart = chart;
    chart->refs++;
    b->open = open;
    b->attributes_len = (uint32_t)attributes.len;
    b->ruleset_len = (uint8_t)ruleset.len;
    b->currency_len = (uint8_t)currency.len;
    struct span parts[] = { attributes, ruleset, currency };
    char *p = b->text;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (parts[i].len > 0) {
            memcpy(p, parts[i].data, parts[i].len);
            p += parts[i].len;
        }
    }
    if (!event_terms_make(s, b)) {
        body_free(s, b, NULL);
        return NULL;
    }
    return b;
}

bool body_alloc_seats(struct store *s, struct body *b)
{
    uint32_t seats = chart_seats(b->chart->chart), areas = chart_areas(b->chart->chart);
    size_t bytes = sizeof(struct area_use) * areas + sizeof(uint32_t) * seats;
    uint8_t *p = slab_alloc(&s->slab, bytes);
    if (p == NULL) {
        return false;
    }
    memset(p, 0, bytes);
    b->areas = (struct area_use *)(void *)p;
    b->seats = (uint32_t *)(void *)(p + sizeof(struct area_use) * areas);
    return true;
}

void body_free(struct store *s, struct body *b, const struct body *keep)
{
    if (b == NULL) {
        return;
    }
    if (b->areas != NULL && (keep == NULL || keep->areas != b->areas)) {
        /* One allocation holds both arrays: the areas, followed by the seats. */
        slab_free(&s->slab, b->areas,
                  sizeof(struct area_use) * chart_areas(b->chart->chart) +
                      sizeof(uint32_t) * chart_seats(b->chart->chart));
    }
    event_terms_free(s, b);
    chart_cell_unref(s, b->chart);
    slab_free(&s->slab, b, body_bytes(b));
}

/* Copies an event's current settings and chart from ev->body to ev->pub, which other modules
 * read. */
static void publish_body(struct event_object *ev)
{
    const struct body *b = ev->body;
    ev->pub.open = b->open;
    ev->pub.chart = b->chart->chart;
    ev->pub.chart_id = tree_key(&b->chart->node);
    ev->pub.attributes = span_make(b->text, b->attributes_len);
    ev->pub.ruleset = span_make(b->text + b->attributes_len, b->ruleset_len);
    ev->pub.currency = span_make(ev->pub.ruleset.data + b->ruleset_len, b->currency_len);
}

/* Returns the digest contribution of an event's ID, chart and settings. */
static uint64_t body_hash(const struct event_object *ev)
{
    const struct body *b = ev->body;
    uint64_t h = hash_mix(id_hash(ev->pub.id), ev->pub.number + ((uint64_t)SEED_EVENT << 56));
    h = hash_mix(h, b->chart->hash);
    /* `text` is the attributes, ruleset and currency, joined together. Their lengths and the `open`
     * flag are packed into one word and hashed too. */
    h = hash_mix(h, hash64(b->text, body_bytes(b) - sizeof *b));
    return hash_mix(h, (uint64_t)b->attributes_len << 32 | (uint64_t)b->ruleset_len << 16 |
                           (uint64_t)b->currency_len << 8 | b->open);
}

uint64_t event_touch_hash(const struct event_object *ev)
{
    /* Pack the log index and the flag `sold` (the event has had an order) into one word. The other
     * word is the event's number, with a seed in the high bits that separates this hash from other
     * kinds of hashes. */
    return hash_mix(ev->pub.index * 2 + ev->sold, ev->pub.number + ((uint64_t)SEED_EVENT << 48));
}

uint64_t event_digest_sum(const struct event_object *ev)
{
    return body_hash(ev) + ev->seat_sum + event_touch_hash(ev);
}

static void count_seats(struct event_object *ev)
{
    const struct body *b = ev->body;
    memset(ev->pub.counts, 0, sizeof ev->pub.counts);
    ev->seat_sum = 0;
    for (uint32_t i = 0, seats = chart_seats(ev->pub.chart); i < seats; i++) {
        ev->pub.counts[word_status(b->seats[i])]++;
        ev->seat_sum += seat_hash(ev->pub.number, i, b->seats[i]);
    }
    for (uint32_t i = 0; i < chart_areas(ev->pub.chart); i++) {
        ev->seat_sum += area_hash(ev->pub.number, i, b->areas[i].blocked);
    }
}

/* Adds what is derived from the event's current body to the store, or removes it. */
static void index_body(struct store *s, const struct event_object *ev, bool present)
{
    uint64_t seats = chart_seats(ev->pub.chart);
    s->seats_total += present ? seats : -seats;
    s->sum += present ? event_digest_sum(ev) : -event_digest_sum(ev);
    event_index_link(s, ev, present);
}

void event_swap_body(struct store *s, struct event_object *ev, struct body *to)
{
    struct body *from = ev->body;
    /* Two bodies share either all of their seat arrays or none, so comparing one is enough. */
    bool same_seat_arrays = from->areas == to->areas;
    from->chart->used--;
    to->chart->used++;
    index_body(s, ev, /* present= */ false);
    ev->body = to;
    publish_body(ev);
    if (!same_seat_arrays) {
        tally_drop(s, ev);
        count_seats(ev);
    }
    index_body(s, ev, /* present= */ true);
}

void event_set_touch(struct store *s, struct event_object *ev, uint64_t index, bool sold)
{
    s->sum -= event_touch_hash(ev);
    ev->pub.index = index;
    stamps_raise(&s->indexes.event_stamps, ev->pub.number, (struct stamp){ .index = index });
    ev->sold = sold;
    s->sum += event_touch_hash(ev);
}

/* ---- Events ---- */

struct event_object *event_make(struct store *s, uint32_t number, struct span id)
{
    struct event_object *ev;
    if (!grow_event_array(s, number) || !sorted_reserve(&s->indexes.event_ids, 1) ||
        !stamps_reserve(&s->indexes.event_stamps, number) ||
        (ev = slab_alloc(&s->slab, sizeof *ev + id.len)) == NULL) {
        return NULL;
    }
    memset(ev, 0, sizeof *ev);
    memcpy(ev->id, id.data, id.len);
    ev->id_len = (uint8_t)id.len;
    ev->pub.id = span_make(ev->id, id.len);
    ev->pub.number = number;
    return ev;
}

void event_link(struct store *s, struct event_object *ev, bool present)
{
    uint32_t n = ev->pub.number;
    if (present) {
        if (ev->pub.chart == NULL) { /* The event is new, not restored by an undo. */
            publish_body(ev);
            ev->pub.counts[SEAT_FREE] = chart_seats(ev->pub.chart);
            ev->prev = s->event_last;
        }
        s->events[n] = ev;
        stamps_raise(&s->indexes.event_stamps, n, (struct stamp){ .index = ev->pub.index });
        table_insert(&s->event_table, id_hash(ev->pub.id), n);
        /* Link the event into the list of all events, between its `prev` and `next`. If one of
         * these is 0, the event becomes the first or last in the list. */
        *(ev->prev != 0 ? &s->events[ev->prev]->next : &s->event_first) = n;
        *(ev->next != 0 ? &s->events[ev->next]->prev : &s->event_last) = n;
        ev->body->chart->used++;
        index_body(s, ev, /* present= */ true);
        (void)sorted_insert(&s->indexes.event_ids, n);
        s->events_total++;
    } else {
        /* Unlink the event from the list. It keeps its `prev` and `next`, so that an undo can put
         * it back at the same position. */
        *(ev->prev != 0 ? &s->events[ev->prev]->next : &s->event_first) = ev->next;
        *(ev->next != 0 ? &s->events[ev->next]->prev : &s->event_last) = ev->prev;
        table_remove(&s->event_table, id_hash(ev->pub.id), n);
        index_body(s, ev, /* present= */ false);
        (void)sorted_remove(&s->indexes.event_ids, ev->pub.id);
        tally_drop(s, ev);
        s->events[n] = NULL;
        ev->body->chart->used--;
        s->events_total--;
    }
}

void event_free(struct store *s, struct event_object *ev)
{
    if (ev == NULL) {
        return;
    }
    tally_drop(s, ev);
    body_free(s, ev->body, NULL);
    slab_free(&s->slab, ev->extra, sizeof *ev->extra * ev->extra_cap);
    slab_free(&s->slab, ev, sizeof *ev + ev->id_len);
}

uint64_t event_live_places(const struct event_object *ev)
{
    uint64_t n = (uint64_t)ev->pub.counts[SEAT_HELD] + ev->pub.counts[SEAT_BOOKED];
    for (uint32_t i = 0; i < chart_areas(ev->pub.chart); i++) {
        n += (uint64_t)ev->body->areas[i].held + ev->body->areas[i].booked;
    }
    return n;
}

/* ---- Reading ---- */

const struct event *store_event(const struct store *s, struct span id)
{
    const struct event_object *ev = event_find(s, id);
    return ev != NULL ? &ev->pub : NULL;
}

const struct event *store_event_number(const struct store *s, uint32_t number)
{
    const struct event_object *ev = event_at(s, number);
    return ev != NULL ? &ev->pub : NULL;
}

uint32_t store_next_event(const struct store *s) { return s->next_event; }

const struct event *store_event_next(const struct store *s, const struct event *after)
{
    /* A `struct event` is the first member of its `struct event_object`. */
    const struct event_object *previous = (const struct event_object *)(const void *)after;
    uint32_t n = previous == NULL ? s->event_first : previous->next;
    work_done += WORK_PER_RECORD;
    return n != 0 ? &s->events[n]->pub : NULL;
}

uint32_t store_event_total(const struct store *s) { return s->events_total; }

bool event_is_draft(const struct event *ev)
{
    struct span value;
    return ev != NULL && !ev->open && json_find(ev->attributes, "production_draft", &value) &&
           span_is(value, "true");
}

const struct chart *store_chart(const struct store *s, struct span id)
{
    const struct chart_cell *c = chart_cell_find(s, id);
    return c != NULL ? c->chart : NULL;
}

void store_charts(const struct store *s, struct span after, bool (*cb)(void *arg, struct span id),
                  void *arg)
{
    const struct tree_node *at = tree_after(s->charts, after, /* equal= */ false);
    while (at != NULL && cb(arg, tree_key(at))) {
        at = tree_after(s->charts, tree_key(at), /* equal= */ false);
    }
}
