/* Applies old log entries to a private store, and lists what they did to one subject. The store
 * itself says what has changed, so no kind of effect can be overlooked. It does no I/O. Any thread
 * may use it, but only one at a time. */
#ifndef USHER_POLICY_PAST_WALK_H
#define USHER_POLICY_PAST_WALK_H

#include "policy/past/past_focus.h"
#include "policy/past/past_lines.h"
#include "policy/past/subject.h"

/* To create one, zero it and set the members of the first group. */
struct past_walk {
    struct subject subject; /* With SUBJECT_NONE, the walk only rebuilds the state. */
    int64_t run;            /* The ID of a SUBJECT_RUN. */
    /* Changes are listed from this time on, and after this transaction. */
    uint64_t since_ms, after_index, after_number;
    uint64_t until_ms, until_index; /* The walk stops before the first later entry. */
    uint64_t changes_max;           /* It also stops at the first change that does not fit. */
    /* While `lines` is shorter than this and has no gap, such a change begins another page. */
    uint64_t ahead_bytes;

    struct past_focus focus;
    struct store *store;
    uint64_t index;         /* The last entry that was passed in. */
    uint64_t erasure_index; /* The last of them that has erased something, or 0. */
    /* Once it has stopped, the store stays as it is, and entries are only searched for erasures. */
    bool has_stopped, has_more;
    bool has_existed; /* The seat was in its event's chart at some time. */
    struct buf lines; /* The result. */

    /* Private. */
    bool has_opened;
    unsigned openings;
    uint64_t changes;  /* Of the current page. */
    size_t page_start; /* In `lines`. */
    struct past_transaction current;
    struct place place_before; /* The seat before the current transaction. */
    struct buf touched, old_states, new_state, scratch;
};

/* Goes on from `store`, which is the state after the entry `index`, and which the walk then owns.
 * It must be empty, or loaded with past_focus_filter(). w->store must be NULL. */
void past_walk_start(struct past_walk *w, struct store *store, uint64_t index);
/* Passes in the next entry. `data` may be empty. An entry up to w->index is ignored. Returns 0,
 * ERR_NOMEM, or ERR_CORRUPT if the entry does not continue the state, which then stays as it was.
 */
int past_walk_entry(struct past_walk *w, uint64_t index, struct span data, struct error *e);
/* Like past_walk_entry(), for the next entry in the format of cluster_replay_copy(). */
int past_walk_next(struct past_walk *w, struct reader *entries, struct error *e);
/* Completes the lines for the current store, and passes that store to the caller. It may be NULL.
 */
struct store *past_walk_end(struct past_walk *w);
/* Call it after past_walk_end(). If the focus has missed something, it discards the result and
 * returns true, and the caller must pass in the same states and entries again. */
bool past_walk_repeats(struct past_walk *w);
void past_walk_close(struct past_walk *w);

/* Appends the lines of the store's open transaction, for at most `subjects_max` of the subjects
 * that it has touched, and without internal keys. A lack of memory marks `out` as failed. */
void past_put_open_transaction(struct buf *out, struct store *store, size_t subjects_max);

#endif
