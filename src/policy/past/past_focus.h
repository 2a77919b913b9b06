/* Chooses the orders and keys that a subject's history depends on, so that a walk can skip the
 * others. An order that is chosen after some of its effects were skipped is a *miss*: the rest of
 * that pass only chooses, and the walk must be repeated. A pass without a miss is exact. */
#ifndef USHER_POLICY_PAST_FOCUS_H
#define USHER_POLICY_PAST_FOCUS_H

#include "policy/past/number_map.h"
#include "policy/past/subject.h"
#include "store/excerpt.h"

/* Zero it before the first use. */
struct past_focus {
    bool is_whole; /* Nothing is skipped. */
    bool has_missed;
    struct place place; /* The subject's seat, which the walk keeps up to date. */

    /* Private. */
    struct subject subject;
    const struct store *store;
    struct excerpt_filter filter;
    struct number_map chosen, payments;
    struct buf links;   /* Pairs of skipped orders that one effect has changed. */
    struct buf skipped; /* See past_focus_skip(). */
    size_t skipped_read;
    bool has_widened; /* The list `skipped` is not valid any more. */
    unsigned passes;
    bool has_events, has_customers; /* Among the chosen. */
    uint32_t loaded_entries;        /* Of the ledger. */
    /* What the current transaction has created. */
    struct span new_order;
    uint32_t new_event;
    uint64_t only_order; /* The order that it changes, or 0. */
    bool needs_reading;  /* A later pass cannot judge it by that order. */
};

/* Returns the filter for loading the first state, or NULL for all of it. It points into `f`. */
const struct excerpt_filter *past_focus_filter(struct past_focus *f, const struct subject *subject);
/* Only the log tells what a run has changed, so its first pass may start from an empty store. Call
 * this after past_focus_filter(). */
bool past_focus_only_chooses(const struct past_focus *f);
void past_focus_start(struct past_focus *f, const struct subject *subject, struct store *store);

/* Before a transaction is applied, call the first function, and the second for each effect. With
 * `is_shown`, all that the effect changes is chosen. The transaction can be skipped if no call
 * returns true. */
void past_focus_begin(struct past_focus *f);
bool past_focus_note(struct past_focus *f, const struct effect *effect, bool is_shown);
/* Returns whether to apply the effect, and adapts it to the excerpt. It may then use `scratch`. */
bool past_focus_admit(struct past_focus *f, struct effect *effect, struct buf *scratch);

/* Remembers that the noted transaction was not needed, so that later passes need not decode it.
 * `position` must grow along the log. */
void past_focus_skip(struct past_focus *f, uint64_t position);
bool past_focus_still_skips(struct past_focus *f, uint64_t position);

/* Call it if the store rejects an effect. Only the whole state can tell whether the log is at
 * fault, so this counts as a miss, and the next pass skips nothing. After a miss it is normal. */
void past_focus_fail(struct past_focus *f);
/* Prepares the next pass after a miss. */
void past_focus_repeat(struct past_focus *f);
void past_focus_close(struct past_focus *f);

/* Returns whether the key is needed only to resume a run. No timeline lists it. */
bool key_is_progress(struct span key);

#endif
