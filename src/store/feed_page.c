/* Pages of the feed. Nothing here can fail, and any cursor is safe to use. */
#include "store/feed.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "store/history.h"
#include "store/records/records.h"

/* A page ends once its objects take this much in the store, so that rendering it is quick. */
#define PAGE_BYTES (512 * 1024)

enum { STAGE_NO_PASS, STAGE_REMOVALS, STAGE_EVENTS, STAGE_ORDERS };

/* ---- Cursors ---- */

/* The text of a complete copy's cursor has only the first members. A checksum follows them, so that
 * a text that was cut short is no other cursor. */
enum { SHORT_MEMBERS = 3, ALL_MEMBERS = 9, CHECK_DIGITS = 4 };

bool feed_cursor_parse(struct span text, struct feed_cursor *out)
{
    uint64_t n[ALL_MEMBERS] = { 0 };
    size_t count = 1;
    for (size_t i = 0; i + CHECK_DIGITS < text.len; i++) {
        const char c = text.data[i];
        if (c == '-' && count < ALL_MEMBERS) {
            count++;
        } else {
            n[count - 1] = n[count - 1] << 4 | (uint64_t)((c <= '9' ? c - '0' : c - 'a' + 10) & 15);
        }
    }
    const uint64_t since = count == SHORT_MEMBERS ? n[1] : n[3];
    *out = (struct feed_cursor){ n[0], n[1], n[2], since, n[4], n[5], n[6], n[7], n[8] };
    /* Any wrong character gives another text. */
    char again[FEED_CURSOR_BYTES];
    feed_cursor_put(out, again);
    return span_is(text, again) && out->since <= out->index && out->until <= out->index &&
           out->stage <= STAGE_ORDERS;
}

void feed_cursor_put(const struct feed_cursor *c, char out[FEED_CURSOR_BYTES])
{
    const uint64_t n[ALL_MEMBERS] = { c->leader, c->index,      c->zone,
                                      c->since,  c->until,      c->stage,
                                      c->after,  c->after_hash, c->lists_all_events };
    const bool is_complete = c->stage == STAGE_NO_PASS && c->since == c->index;
    const size_t count = is_complete ? SHORT_MEMBERS : ALL_MEMBERS;
    /* The leading zeros keep programs from taking a cursor for a number. */
    size_t len = (size_t)snprintf(out, FEED_CURSOR_BYTES, "%016" PRIx64, n[0]);
    for (size_t i = 1; i < count; i++) {
        len += (size_t)snprintf(out + len, FEED_CURSOR_BYTES - len, "-%" PRIx64, n[i]);
    }
    (void)snprintf(out + len, FEED_CURSOR_BYTES - len, "%04x", (uint16_t)hash64(out, len));
}

/* ---- Stages ---- */

struct pass {
    const struct store *s;
    struct feed_cursor *cursor;
    struct feed_page *page;
    uint32_t count;
    size_t bytes;
    const struct order *last_order;
};

/* Counts an object, or returns false if it belongs on the next page. */
static bool admit(struct pass *p, size_t bytes)
{
    p->page->more = p->count >= p->page->limit || p->bytes >= PAGE_BYTES;
    p->count++;
    p->bytes += bytes;
    return !p->page->more;
}

static bool list_removal(void *arg, const struct store_removal *r)
{
    struct pass *p = arg;
    if (!admit(p, r->id.len)) {
        return false;
    }
    p->cursor->after = r->number;
    bool is_back =
        r->serial != 0 ? store_order(p->s, r->id) != NULL : store_event(p->s, r->id) != NULL;
    if (!is_back) {
        p->page->removal(p->page->arg, r);
    }
    return true;
}

static void list_removals(struct pass *p)
{
    if (p->cursor->since > 0) { /* An empty copy has nothing to remove. */
        store_removals(p->s, p->cursor->since, p->cursor->after, list_removal, p);
    }
}

static void list_events(struct pass *p)
{
    struct feed_cursor *c = p->cursor;
    const struct stamp since = { .index = c->lists_all_events ? 0 : c->since + 1 };
    const uint32_t end = p->s->next_event;
    uint32_t first = c->after < end ? (uint32_t)c->after / STAMP_WIDTH * STAMP_WIDTH : end;
    for (; stamps_find(&p->s->indexes.event_stamps, since, &first, end); first += STAMP_WIDTH) {
        for (uint32_t number = first; number < first + STAMP_WIDTH; number++) {
            const struct event *ev = store_event_number(p->s, number);
            if (ev == NULL || number <= c->after || ev->index < since.index) {
                continue;
            }
            if (!admit(p, ev->attributes.len)) {
                return;
            }
            c->after = number;
            p->page->event(p->page->arg, ev);
        }
    }
}

static bool list_order(void *arg, const struct order *o)
{
    struct pass *p = arg;
    if (!admit(p, order_bytes(o))) {
        return false;
    }
    p->last_order = o;
    p->page->order(p->page->arg, o);
    return true;
}

static void list_orders(struct pass *p)
{
    struct feed_cursor *c = p->cursor;
    struct order_filter filter = { .status = -1, .since_index = c->since > 0 ? c->since + 1 : 0 };
    if (c->after > 0) {
        uint32_t slot = order_find_serial(p->s, c->after, c->after_hash);
        if (slot == 0) {
            slot = order_at_or_before(p->s, c->after);
        }
        filter.after = slot != 0 ? order_id(record_at(p->s, slot)->v) : SPAN_EMPTY;
    }
    store_orders(p->s, &filter, list_order, p);
    if (p->last_order != NULL) {
        c->after = record_at(p->s, order_find(p->s, order_id(p->last_order)))->serial;
        c->after_hash = order_id_hash(p->last_order);
    }
}

/* ---- Pages ---- */

static bool is_valid(const struct store *s, const struct feed_cursor *c)
{
    if (c->index == 0) {
        return true;
    }
    bool has_missed_removals = c->since > 0 && c->since < store_removals_horizon(s);
    return store_history_has(s, c->leader, c->index) && !has_missed_removals;
}

static void begin_stage(struct feed_cursor *c, uint64_t stage)
{
    c->stage = stage;
    c->after = c->after_hash = 0;
}

/* A new policy can move every event's start without changing the event. */
static void follow_zone(struct feed_cursor *c, const char *zone)
{
    const struct span name = span_of(zone != NULL ? zone : "");
    const uint64_t hash = (uint32_t)hash64(name.data, name.len);
    if (c->zone == hash) {
        return;
    }
    c->zone = hash;
    c->lists_all_events = 1;
    if (c->stage >= STAGE_EVENTS) {
        begin_stage(c, STAGE_EVENTS);
    }
}

void store_feed(const struct store *s, struct feed_cursor *cursor, struct feed_page *page)
{
    static void (*const stages[])(struct pass *) = {
        [STAGE_REMOVALS] = list_removals, [STAGE_EVENTS] = list_events, [STAGE_ORDERS] = list_orders
    };
    ASSERT(!s->tx_open && page->limit > 0);
    struct pass p = { .s = s, .cursor = cursor, .page = page };
    page->more = false;
    page->reset = !is_valid(s, cursor);
    if (page->reset) {
        *cursor = (struct feed_cursor){ 0 };
    }
    cursor->leader = store_history_leader(s, s->index);
    cursor->index = s->index;
    if (cursor->stage == STAGE_NO_PASS) {
        cursor->until = s->index;
        begin_stage(cursor, STAGE_REMOVALS);
    }
    follow_zone(cursor, page->zone);
    for (; cursor->stage <= STAGE_ORDERS; begin_stage(cursor, cursor->stage + 1)) {
        stages[cursor->stage](&p);
        if (page->more) {
            return;
        }
    }
    *cursor = (struct feed_cursor){
        .leader = cursor->leader, .index = s->index, .zone = cursor->zone, .since = cursor->until
    };
    page->more = cursor->since < s->index;
}

bool store_has_open_tx(const struct store *s) { return s->tx_open; }
