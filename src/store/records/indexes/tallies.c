/* Keeps the tallies of store/indexes.h. A tally is a cache, so it is dropped if memory runs out.
 *
 * Invariants
 *   1 Each booked order of the event has a row, and the rows are sorted by serial.
 *   2 A row that is not stale has its order's current numbers, or is empty (slot 0).
 *   3 `sums` is the sum of all rows. Like Lua's integers, it wraps around. */
#include <string.h>

#include "base/mem.h"
#include "store/records/records.h"

/* An event with fewer tickets is cheap to count again, so it does not displace a large one. */
#define LARGE_EVENT_TICKETS 32

struct tally_row {
    uint64_t serial, values[TALLY_COLUMNS];
    uint32_t slot;
};

struct event_tally {
    const struct store *store;
    uint32_t event, len, cap;
    uint64_t meaning, last_use, sums[TALLY_COLUMNS];
    struct tally_row *rows;
    bool *stale; /* One for each row. */
    bool failed;
};

static uint32_t first_row_after(const struct event_tally *t, uint64_t serial)
{
    uint32_t low = 0, high = t->len;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (t->rows[middle].serial <= serial) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Returns t->len if there is none. */
static uint32_t first_stale_row(const struct event_tally *t, uint32_t from)
{
    const bool *at = from < t->len ? memchr(t->stale + from, true, t->len - from) : NULL;
    return at != NULL ? (uint32_t)(at - t->stale) : t->len;
}

static bool grow(struct event_tally *t)
{
    uint32_t cap = t->cap + t->cap / 2 + 16;
    struct tally_row *rows = mem_realloc(t->rows, cap * sizeof *rows);
    if (rows == NULL) {
        return false;
    }
    t->rows = rows;
    bool *stale = mem_realloc(t->stale, cap * sizeof *stale);
    if (stale == NULL) {
        return false;
    }
    t->stale = stale;
    t->cap = cap;
    return true;
}

static void mark_stale(struct event_tally *t, uint32_t slot)
{
    uint64_t serial = record_at(t->store, slot)->serial;
    uint32_t at = first_row_after(t, serial - 1);
    if (at == t->len || t->rows[at].serial != serial) {
        if (t->len == t->cap && !grow(t)) {
            t->failed = true;
            return;
        }
        memmove(t->rows + at + 1, t->rows + at, (t->len - at) * sizeof *t->rows);
        memmove(t->stale + at + 1, t->stale + at, (t->len - at) * sizeof *t->stale);
        t->rows[at] = (struct tally_row){ .serial = serial };
        t->len++;
    }
    t->rows[at].slot = slot;
    t->stale[at] = true;
}

void tally_drop(struct store *s, struct event_object *ev)
{
    if (ev->tally != 0) {
        struct event_tally **t = &s->indexes.tallies[ev->tally - 1];
        mem_free((*t)->rows);
        mem_free((*t)->stale);
        mem_free(*t);
        *t = NULL;
        ev->tally = 0;
    }
}

void tallies_touch(struct store *s, uint32_t slot, const struct order *o)
{
    for (uint32_t i = 0; o != NULL && o->status == ORDER_BOOKED && i < o->places_count; i++) {
        const struct event_object *ev = event_at(s, o->places[i].event);
        if (ev != NULL && ev->tally != 0) {
            mark_stale(s->indexes.tallies[ev->tally - 1], slot);
        }
    }
}

/* Returns a free position in s->indexes.tallies, or else that of the least recently used tally. */
static unsigned position_for(const struct store *s, const struct event_object *ev)
{
    struct event_tally *const *all = s->indexes.tallies;
    if (event_live_places(ev) < LARGE_EVENT_TICKETS) {
        return TALLIES_KEPT;
    }
    unsigned best = 0;
    for (unsigned i = 1; i < TALLIES_KEPT && all[best] != NULL; i++) {
        best = all[i] == NULL || all[i]->last_use < all[best]->last_use ? i : best;
    }
    return best;
}

static bool add_booking(void *arg, const struct order *o)
{
    struct event_tally *t = arg;
    mark_stale(t, order_find(t->store, order_id(o)));
    return !t->failed;
}

static struct event_tally *start_tally(struct store *s, struct event_object *ev, uint64_t meaning)
{
    tally_drop(s, ev);
    unsigned at = position_for(s, ev);
    if (s->indexes.tallies[at] != NULL) {
        tally_drop(s, event_at(s, s->indexes.tallies[at]->event));
    }
    struct event_tally *t = s->indexes.tallies[at] = mem_alloc(sizeof *t);
    if (t != NULL) {
        *t = (struct event_tally){ .store = s, .event = ev->pub.number, .meaning = meaning };
        ev->tally = (uint8_t)(at + 1);
        store_orders(s, &(struct order_filter){ .event = &ev->pub, .status = ORDER_BOOKED },
                     add_booking, t);
    }
    return t;
}

struct event_tally *store_tally(struct store *s, const struct event *ev, uint64_t meaning)
{
    struct event_object *owner = event_at(s, ev->number);
    struct event_tally *t = owner->tally != 0 ? s->indexes.tallies[owner->tally - 1] : NULL;
    if (t == NULL || t->failed || t->meaning != meaning) {
        t = start_tally(s, owner, meaning);
    }
    if (t == NULL || t->failed) {
        return NULL;
    }
    t->last_use = ++s->indexes.tally_uses;
    return t;
}

/* Returns the row's order if it is still a booking of the event. */
static const struct order *booking_of(const struct event_tally *t, const struct tally_row *row)
{
    const struct order_record *r = record_at(t->store, row->slot);
    bool is_booked = r->v != NULL && r->serial == row->serial && r->v->status == ORDER_BOOKED;
    for (uint32_t i = 0; is_booked && i < r->v->places_count; i++) {
        if (r->v->places[i].event == t->event) {
            return r->v;
        }
    }
    return NULL;
}

static void set_row(struct event_tally *t, uint32_t at, const int64_t values[TALLY_COLUMNS])
{
    for (unsigned i = 0; i < TALLY_COLUMNS; i++) {
        t->sums[i] += (uint64_t)values[i] - t->rows[at].values[i];
        t->rows[at].values[i] = (uint64_t)values[i];
    }
    t->stale[at] = false;
}

const struct order *tally_next_stale(struct event_tally *t, uint64_t after)
{
    for (uint32_t at = first_row_after(t, after); (at = first_stale_row(t, at)) < t->len;) {
        const struct order *o = booking_of(t, &t->rows[at]);
        if (o != NULL) {
            return o;
        }
        set_row(t, at, (const int64_t[TALLY_COLUMNS]){ 0 });
        t->rows[at].slot = 0;
    }
    return NULL;
}

void tally_put(struct event_tally *t, uint64_t serial, const int64_t values[TALLY_COLUMNS])
{
    uint32_t at = first_row_after(t, serial - 1);
    if (at < t->len && t->rows[at].serial == serial && booking_of(t, &t->rows[at]) != NULL) {
        set_row(t, at, values);
    }
}

void tally_sums(const struct event_tally *t, uint64_t after, int64_t sums[TALLY_COLUMNS])
{
    uint32_t from = first_row_after(t, after), end = first_stale_row(t, from);
    bool is_whole = from == 0 && end == t->len;
    for (unsigned i = 0; i < TALLY_COLUMNS; i++) {
        uint64_t sum = is_whole ? t->sums[i] : 0;
        for (uint32_t at = from; !is_whole && at < end; at++) {
            sum += t->rows[at].values[i];
        }
        sums[i] = (int64_t)sum;
    }
}

const struct order *tally_last_summed(const struct event_tally *t, uint64_t after)
{
    uint32_t from = first_row_after(t, after), end = first_stale_row(t, from);
    while (end > from && t->rows[end - 1].slot == 0) {
        end--;
    }
    return end > from ? booking_of(t, &t->rows[end - 1]) : NULL;
}
