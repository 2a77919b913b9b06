/* Indexes the events by start time, attribute, chart and status.
 *
 * An event has a few terms: one that all events share, one for its chart, and one for each simple
 * attribute. One sorted set has them all, by (hash of the term, lane, start, event number). A lane
 * holds the events that have the same status and a similar duration. So a search for what has not
 * ended knows how far back to begin in each lane, and a year-long exhibition does not make it read
 * a year of short trips. A query merges the lanes.
 *
 * A hash begins with that of the attribute's name, so the values of an attribute are neighbors.
 * Hashes can collide, so each result is compared with the query. */
#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/event_time.h"
#include "base/json_find.h"
#include "base/work.h"
#include "store/records/records.h"

#define TERM_OF_ALL      0
#define VALUE_BITS       (UINT64_MAX >> 16)
#define SHORTEST_LANE_MS ((int64_t)4 * 3600 * 1000)

struct event_term {
    uint64_t hash;
    uint32_t event;
    uint32_t next; /* The event's next term, or 0. */
};

struct position {
    int64_t start_ms;
    uint32_t number;
};

static struct event_term *term_at(const struct store *s, uint32_t n)
{
    return pool_at(&s->indexes.event_terms, n);
}

static struct position position_of(const struct event_object *ev)
{
    return (struct position){ ev->body->start_ms, ev->pub.number };
}

static int64_t longest_ms(unsigned lane) { return SHORTEST_LANE_MS << (lane & ~1u); }

static struct span make_key(uint64_t hash, unsigned lane, struct position at, char *room)
{
    uint64_t start = htobe64((uint64_t)at.start_ms ^ (uint64_t)1 << 63);
    uint32_t number = htobe32(at.number);
    hash = htobe64(hash);
    memcpy(room, &hash, 8);
    room[8] = (char)lane;
    memcpy(room + 9, &start, 8);
    memcpy(room + 17, &number, 4);
    return span_make(room, 21);
}

static struct span key_of_term(const void *arg, uint32_t n, char room[SORTED_KEY_BYTES])
{
    const struct event_term *term = term_at(arg, n);
    const struct event_object *ev = event_at(arg, term->event);
    return make_key(term->hash, ev->body->lane, position_of(ev), room);
}

/* ---- Attributes ---- */

static uint64_t text_hash(struct span text) { return hash64(text.data, text.len); }

static uint64_t term_hash(uint64_t name_hash, struct span value)
{
    return (name_hash & ~VALUE_BITS) | (hash_mix(name_hash, text_hash(value)) & VALUE_BITS);
}

/* Nearly every event has its own `start`, which a period finds as well. */
static bool is_indexed(struct span name) { return !span_is(name, "start"); }

struct member_value {
    bool is_simple;
    struct span text;
    char digits[32];
};

/* Reads the value that follows a key. */
static void read_value(struct json_scan *scan, struct member_value *out)
{
    const char *from = scan->p;
    enum json_token token = json_next(scan);
    out->is_simple = true;
    if (token == JSON_STRING) {
        out->text = scan->text;
    } else if (token == JSON_TRUE || token == JSON_FALSE) {
        out->text = span_of(token == JSON_TRUE ? "true" : "false");
    } else if (token == JSON_INT) {
        (void)snprintf(out->digits, sizeof out->digits, "%" PRId64, scan->integer);
        out->text = span_of(out->digits);
    } else if (token == JSON_FLOAT) {
        (void)snprintf(out->digits, sizeof out->digits, "%.14g", scan->number);
        out->text = span_of(out->digits);
    } else {
        out->is_simple = false;
        (void)json_skip(scan, token, from, &out->text); /* A failure also ends the caller's loop. */
    }
}

static bool meets(const struct event *ev, const struct event_condition *condition)
{
    struct json_scan scan;
    struct member_value value;
    json_scan_init(&scan, ev->attributes);
    bool is_object = ev->attributes.len > 0 && json_next(&scan) == JSON_OBJECT, is_met = false;
    while (is_object && json_next(&scan) == JSON_KEY) {
        bool is_named = span_eq(scan.text, condition->name);
        read_value(&scan, &value);
        if (is_named) { /* Of repeated keys, the last counts, as in Lua. */
            is_met = value.is_simple && span_eq(value.text, condition->value);
        }
    }
    json_scan_free(&scan);
    return is_met;
}

/* ---- Changes ---- */

void event_index_init(struct store *s)
{
    sorted_init(&s->indexes.events, &s->slab, key_of_term, s);
    pool_init(&s->indexes.event_terms, &s->slab, sizeof(struct event_term));
}

void event_index_close(struct store *s)
{
    sorted_close(&s->indexes.events);
    pool_close(&s->indexes.event_terms);
}

static bool add_term(struct store *s, struct body *b, uint64_t hash, uint32_t *count)
{
    if (!pool_reserve(&s->indexes.event_terms, 1)) {
        return false;
    }
    uint32_t n = pool_get(&s->indexes.event_terms);
    *term_at(s, n) = (struct event_term){ .hash = hash, .next = b->terms };
    b->terms = n;
    ++*count;
    return true;
}

bool event_terms_make(struct store *s, struct body *b)
{
    struct span attributes = span_make(b->text, b->attributes_len);
    struct event_time time;
    event_time_read(attributes, NULL, &time);
    b->start_ms = time.known ? time.start_ms : EVENT_UNDATED;
    b->end_ms = time.known ? time.end_ms : EVENT_UNDATED;
    for (b->lane = b->open; b->end_ms - b->start_ms > longest_ms(b->lane);) {
        b->lane += 2;
    }
    ASSERT(b->lane < EVENT_LANES);

    uint32_t count = 0;
    bool ok = add_term(s, b, TERM_OF_ALL, &count) &&
              add_term(s, b, term_hash(SEED_CHART, tree_key(&b->chart->node)), &count);
    struct json_scan scan;
    struct member_value value;
    json_scan_init(&scan, attributes);
    bool is_object = attributes.len > 0 && json_next(&scan) == JSON_OBJECT;
    while (ok && is_object && json_next(&scan) == JSON_KEY) {
        bool is_wanted = is_indexed(scan.text);
        uint64_t name = text_hash(scan.text);
        read_value(&scan, &value);
        if (is_wanted && value.is_simple) {
            ok = add_term(s, b, term_hash(name, value.text), &count);
        }
    }
    ok = ok && scan.error.code != ERR_NOMEM;
    json_scan_free(&scan);
    return ok && sorted_reserve(&s->indexes.events, count);
}

void event_terms_free(struct store *s, const struct body *b)
{
    for (uint32_t n = b->terms, next; n != 0; n = next) {
        next = term_at(s, n)->next;
        pool_put(&s->indexes.event_terms, n);
    }
}

void event_index_link(struct store *s, const struct event_object *ev, bool present)
{
    char room[SORTED_KEY_BYTES];
    s->indexes.events_in_lane[ev->body->lane] += present ? 1 : UINT32_MAX;
    for (uint32_t n = ev->body->terms; n != 0; n = term_at(s, n)->next) {
        struct event_term *term = term_at(s, n);
        if (present) {
            term->event = ev->pub.number;
            if (!sorted_insert(&s->indexes.events, n)) {
                term->event = 0; /* Another term of this event has the same hash. */
            }
        } else if (term->event != 0) {
            (void)sorted_remove(&s->indexes.events, key_of_term(s, n, room));
        }
    }
}

/* ---- Queries ---- */

struct event_search {
    const struct store *s;
    const struct event_query *q;
    struct event_condition chosen; /* One value of the query's choice, if it has one. */
    uint64_t hashes[EVENT_CONDITIONS_MAX + 2];
    unsigned hashes_count;
};

static bool comes_first(const struct event_query *q, struct position a, struct position b)
{
    bool is_earlier = a.start_ms != b.start_ms ? a.start_ms < b.start_ms : a.number < b.number;
    return is_earlier != q->backwards;
}

static struct position position_behind(const struct event_query *q, const struct event_object *ev)
{
    return (struct position){ ev->body->start_ms,
                              q->backwards ? ev->pub.number - 1 : ev->pub.number + 1 };
}

static int64_t earliest_in_lane(const struct event_query *q, unsigned lane)
{
    int64_t running_since;
    bool is_unbounded = __builtin_sub_overflow(q->ends_after_ms, longest_ms(lane), &running_since);
    return is_unbounded || running_since < q->earliest_ms ? q->earliest_ms : running_since;
}

/* Returns the lane's next event from `at` on that has all terms, or NULL. Each term in turn skips
 * to its next event, so the rarest term decides the cost. */
static const struct event_object *next_in_lane(const struct event_search *search, unsigned lane,
                                               struct position at)
{
    const struct store *s = search->s;
    const struct event_query *q = search->q;
    const struct event_object *found = NULL;
    char room[SORTED_KEY_BYTES];
    for (unsigned i = 0, agreed = 0; agreed < search->hashes_count; i++) {
        work_done += WORK_PER_RECORD;
        uint64_t hash = search->hashes[i % search->hashes_count];
        uint32_t n = sorted_seek(&s->indexes.events, make_key(hash, lane, at, room),
                                 q->backwards ? SEEK_UP_TO : SEEK_FROM);
        if (n == 0 || term_at(s, n)->hash != hash) {
            return NULL;
        }
        const struct event_object *ev = event_at(s, term_at(s, n)->event);
        at = position_of(ev);
        if (ev->body->lane != lane || at.start_ms < earliest_in_lane(q, lane) ||
            at.start_ms > q->latest_ms) {
            return NULL;
        }
        agreed = ev == found ? agreed + 1 : 1;
        found = ev;
    }
    return found;
}

static const struct event_object *first_in_lane(const struct event_search *search, unsigned lane)
{
    const struct event_query *q = search->q;
    if (search->s->indexes.events_in_lane[lane] == 0 ||
        (lane & 1 ? q->skip_open : q->skip_closed)) {
        return NULL;
    }
    struct position at = q->backwards ? (struct position){ q->latest_ms, UINT32_MAX }
                                      : (struct position){ earliest_in_lane(q, lane), 0 };
    if (q->after != NULL) {
        struct position resumed = position_behind(q, event_at(search->s, q->after->number));
        at = comes_first(q, at, resumed) ? resumed : at;
    }
    return next_in_lane(search, lane, at);
}

static bool matches(const struct event_search *search, const struct event_object *ev)
{
    const struct event_query *q = search->q;
    bool is_match = ev->body->end_ms > q->ends_after_ms &&
                    (q->chart.len == 0 || span_eq(q->chart, ev->pub.chart_id)) &&
                    (q->choice == NULL || meets(&ev->pub, &search->chosen));
    for (unsigned i = 0; is_match && i < q->conditions_count; i++) {
        is_match = meets(&ev->pub, &q->conditions[i]);
    }
    return is_match;
}

static void add_condition(struct event_search *search, const struct event_condition *c)
{
    if (is_indexed(c->name)) {
        search->hashes[search->hashes_count++] = term_hash(text_hash(c->name), c->value);
    }
}

static struct event_search search_for(const struct store *s, const struct event_query *q,
                                      unsigned chosen)
{
    struct event_search search = { .s = s, .q = q };
    for (unsigned i = 0; i < q->conditions_count; i++) {
        add_condition(&search, &q->conditions[i]);
    }
    if (q->choice != NULL) {
        search.chosen = (struct event_condition){ q->choice->name, q->choice->values[chosen] };
        add_condition(&search, &search.chosen);
    }
    if (q->chart.len > 0) {
        search.hashes[search.hashes_count++] = term_hash(SEED_CHART, q->chart);
    }
    if (search.hashes_count == 0) {
        search.hashes[search.hashes_count++] = TERM_OF_ALL;
    }
    return search;
}

/* The next event of one search in one lane. */
struct lane_head {
    const struct event_search *search;
    const struct event_object *ev;
};

void store_events(const struct store *s, const struct event_query *q,
                  bool (*cb)(void *arg, const struct event *ev), void *arg)
{
    struct event_search searches[EVENT_CHOICES_MAX];
    struct lane_head heads[EVENT_CHOICES_MAX * EVENT_LANES];
    unsigned count = 0;
    for (unsigned i = 0; i < (q->choice != NULL ? q->choice->count : 1); i++) {
        searches[i] = search_for(s, q, i);
        for (unsigned lane = 0; lane < EVENT_LANES; lane++) {
            heads[count] = (struct lane_head){ &searches[i], first_in_lane(&searches[i], lane) };
            count += heads[count].ev != NULL;
        }
    }
    const struct event_object *listed = NULL; /* A choice may repeat a value. */
    while (count > 0) {
        struct lane_head *best = heads;
        for (struct lane_head *h = heads + 1; h < heads + count; h++) {
            best = comes_first(q, position_of(h->ev), position_of(best->ev)) ? h : best;
        }
        const struct event_object *ev = best->ev;
        if (ev != listed && matches(best->search, ev)) {
            listed = ev;
            if (!cb(arg, &ev->pub)) {
                return;
            }
        }
        best->ev = next_in_lane(best->search, ev->body->lane, position_behind(q, ev));
        if (best->ev == NULL) {
            *best = heads[--count];
        }
    }
}

void store_attribute_values(const struct store *s, const char *name,
                            bool (*cb)(void *arg, struct span json), void *arg)
{
    const uint64_t first = text_hash(span_of(name)) & ~VALUE_BITS;
    const struct position earliest = { INT64_MIN, 0 };
    char room[SORTED_KEY_BYTES];
    struct span key = make_key(first, 0, earliest, room), json;
    for (uint32_t n; (n = sorted_seek(&s->indexes.events, key, SEEK_FROM)) != 0;) {
        const struct event_term *term = term_at(s, n);
        work_done += WORK_PER_RECORD;
        if ((term->hash & ~VALUE_BITS) != first ||
            (json_find(event_at(s, term->event)->pub.attributes, name, &json) && !cb(arg, json))) {
            return;
        }
        key = make_key(term->hash, EVENT_LANES, earliest, room);
    }
}
