/* Lists what has changed since a cursor. Every node gives the same page for the same state.
 *
 * A *pass* lists the removals, then the events, then the orders that have changed after one log
 * index, and may take several pages. It goes by numbers and serial numbers, which no change moves.
 * The next pass lists what has changed since this one began. */
#ifndef USHER_STORE_FEED_H
#define USHER_STORE_FEED_H

#include "store/removals.h"

/* All zeros is the cursor of an empty copy. */
struct feed_cursor {
    /* The position of the last page in the history (store/history.h). */
    uint64_t leader, index;
    uint64_t zone;  /* A hash of the time zone in which the events were rendered. */
    uint64_t since; /* The copy has all changes up to this index. */
    uint64_t until; /* The index at which the pass began. */
    uint64_t stage;
    /* The last number or serial number of this stage, and for an order the hash of its ID. */
    uint64_t after, after_hash;
    uint64_t lists_all_events; /* 1 if the zone has changed. */
};

/* Returns false if feed_cursor_put() cannot have written this text. */
bool feed_cursor_parse(struct span text, struct feed_cursor *out);
#define FEED_CURSOR_BYTES (9 * 17 + 4)
/* Writes hexadecimal digits and hyphens, and a NUL. */
void feed_cursor_put(const struct feed_cursor *c, char out[FEED_CURSOR_BYTES]);

struct feed_page {
    /* The callbacks must not change the store. An ID is never both removed and listed. */
    void (*removal)(void *arg, const struct store_removal *r);
    void (*event)(void *arg, const struct event *ev);
    void (*order)(void *arg, const struct order *o);
    void *arg;
    uint32_t limit; /* The most calls of all three, at least 1. Large objects end a page earlier. */
    const char *zone; /* The venue's time zone, on which an event's `starts_at` depends. */

    /* The results. */
    bool more;  /* The copy is not complete yet. */
    bool reset; /* The cursor was not valid here, so the page is the first for an empty copy. */
};

/* Lists one page, and advances the cursor. No transaction may be open, because the rest of its log
 * entry would get the cursor's index too. */
void store_feed(const struct store *s, struct feed_cursor *cursor, struct feed_page *page);
bool store_has_open_tx(const struct store *s);

#endif
