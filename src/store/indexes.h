/* Queries whose cost depends on their answer, and not on the size of the store.
 *
 * The indexes behind them are derived from the state, and follow every change, undo and rewind.
 * They are in neither the digest nor a snapshot. A listing ends when its callback returns false.
 * The callback may raise a Lua error, but must not change the store. */
#ifndef USHER_STORE_INDEXES_H
#define USHER_STORE_INDEXES_H

#include "store/store.h"

/* ---- Events by start time and attribute ---- */

#define EVENT_UNDATED        INT64_MAX /* The start and the end of an event without a start time. */
#define EVENT_CONDITIONS_MAX 8
#define EVENT_CHOICES_MAX    64

/* A top-level attribute that is a string, number or Boolean, and its value as text. */
struct event_condition {
    struct span name, value;
};

/* An attribute that must have one of up to EVENT_CHOICES_MAX values. */
struct event_choice {
    struct span name, values[EVENT_CHOICES_MAX];
    unsigned count;
};

struct event_query {
    int64_t earliest_ms, latest_ms; /* The range of start times, including both. */
    int64_t ends_after_ms;
    const struct event *after; /* The last event of the previous page, or NULL. */
    bool backwards, skip_open, skip_closed;
    struct span chart; /* Empty for any chart. */
    struct event_condition conditions[EVENT_CONDITIONS_MAX];
    unsigned conditions_count;
    const struct event_choice *choice; /* May be NULL. */
};
#define EVENT_QUERY_ALL                                                                            \
    {                                                                                              \
        .earliest_ms = INT64_MIN, .latest_ms = EVENT_UNDATED, .ends_after_ms = INT64_MIN           \
    }

/* Lists the matching events by start time, and those with the same start in order of creation. A
 * local start time is converted when the event is loaded or changed. */
void store_events(const struct store *s, const struct event_query *q,
                  bool (*cb)(void *arg, const struct event *ev), void *arg);

/* Lists each string, number and Boolean that events have in an attribute other than `start`, as
 * JSON and unsorted. It may repeat a value. */
void store_attribute_values(const struct store *s, const char *name,
                            bool (*cb)(void *arg, struct span json), void *arg);

/* ---- IDs by prefix ---- */

enum id_kind { ID_OF_EVENT, ID_OF_CUSTOMER, ID_OF_ORDER };

/* Lists the IDs that start with `prefix`. They are not sorted: dissimilar IDs come early, so that a
 * shortened list does not suggest a longer common prefix. */
void store_ids(const struct store *s, enum id_kind kind, struct span prefix,
               bool (*cb)(void *arg, struct span id), void *arg);

/* ---- Keys by subject ---- */

/* Lists the keys with a prefix and a subject, unsorted. It may list a few others with that prefix.
 * Only these keys have a subject:
 *
 *   wait:...                              the `customer` in the value
 *   waitc:EVENT:SUBJECT
 *   \1removed-part/EVENT\1SUBJECT
 *   \1...\1...\1SUBJECT[.N]               any internal key with three or more parts */
void store_keys_about(const struct store *s, struct span prefix, struct span subject,
                      bool (*cb)(void *arg, struct span key), void *arg);

/* ---- Totals of an event's bookings ---- */

#define TALLY_COLUMNS 4

/* A tally remembers a few numbers for each booked order of an event, and their sums. The caller
 * computes the numbers from the order and its ledger entries, and the store tracks which have gone
 * stale. So a booking costs nothing more until somebody asks. Only the tallies of the most recently
 * used large events are kept. A pointer is valid until the store changes or another tally is
 * opened.
 *
 * `after` is an order's serial (order_slots.h), up to which the orders are left out, or 0. */
struct event_tally;
/* Returns the event's tally, or NULL if out of memory. `meaning` identifies the computation. If it
 * differs from the previous call's, all numbers are stale. */
struct event_tally *store_tally(struct store *s, const struct event *ev, uint64_t meaning);
/* Returns the oldest booking whose numbers are stale, or NULL. */
const struct order *tally_next_stale(struct event_tally *t, uint64_t after);
/* Stores the numbers of the booking with this serial. */
void tally_put(struct event_tally *t, uint64_t serial, const int64_t values[TALLY_COLUMNS]);
/* Adds up the numbers of the bookings before the next stale one. */
void tally_sums(const struct event_tally *t, uint64_t after, int64_t sums[TALLY_COLUMNS]);
/* Returns the newest booking that tally_sums() includes, or NULL. */
const struct order *tally_last_summed(const struct event_tally *t, uint64_t after);

#endif
