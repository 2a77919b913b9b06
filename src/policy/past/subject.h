/* A subject is something that has a history, such as an order. This module describes its state as
 * JSON, which lua/features/past/lines.lua decodes. */
#ifndef USHER_POLICY_PAST_SUBJECT_H
#define USHER_POLICY_PAST_SUBJECT_H

#include "store/store.h"

/* The changes of a transaction are listed in this order. */
enum subject_kind {
    SUBJECT_NONE,
    SUBJECT_POLICY,
    SUBJECT_CHART,
    SUBJECT_EVENT,
    SUBJECT_SEAT,
    SUBJECT_ORDER,
    SUBJECT_KEY,
    /* These have no state of their own. */
    SUBJECT_CUSTOMER,
    SUBJECT_RUN,
    SUBJECT_KINDS
};
extern const char *const subject_kind_names[SUBJECT_KINDS + 1]; /* Ends with NULL. */

/* It borrows its spans. A seat or area has its event as `id`. */
struct subject {
    enum subject_kind kind;
    struct span id, seat;
};

/* Returns the seat or area that `subject` names. Its `count` is 0 if there is none. */
struct place subject_place(const struct store *s, const struct subject *subject);
/* The reverse. The kind is SUBJECT_NONE if the place no longer exists. */
struct subject subject_of_place(const struct store *s, const struct place *place);

/* `wanted` is a result of subject_place(). */
static inline bool place_is(const struct place *one, const struct place *wanted)
{
    return wanted->count > 0 && one->event == wanted->event && one->number == wanted->number;
}

static inline bool key_is_internal(struct span key) { return key.len > 0 && key.data[0] == '\1'; }

/* Appends the state, or `null` if the subject does not exist. Of what commands do not show, such as
 * ticket codes and internal keys, there is only a hash. */
void subject_put_state(struct buf *out, const struct store *s, const struct subject *subject);
/* Appends a line with the subject and two of its states. */
void subject_put_change(struct buf *out, const struct subject *subject, struct span before,
                        struct span after);
/* Appends such a line for each subject that differs between two stores, except internal keys. */
void subjects_put_differences(struct buf *out, const struct store *before,
                              const struct store *after);

#endif
