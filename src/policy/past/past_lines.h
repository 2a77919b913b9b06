/* Writes the lines of JSON that say what a transaction of the log was. They need no store.
 * lua/features/past/lines.lua documents them. */
#ifndef USHER_POLICY_PAST_LINES_H
#define USHER_POLICY_PAST_LINES_H

#include "store/effects/effect.h"

struct past_transaction {
    struct entry_tx tx;
    uint64_t index, time_ms;
    uint32_t number; /* Its position in the log entry, from 1. */
    uint32_t policy; /* The version that was active. */
    /* past_note_effect() sets the rest. */
    int64_t run;
    uint32_t orders_ended, orders_restored;
    struct span stepped_event; /* The event whose cancellation or undoing it continues. */
    bool erases_orders, erases_person, ends_retention, sets_plugin_data;
};

/* Call this for each effect of the transaction. */
void past_note_effect(struct past_transaction *t, const struct effect *f);
/* The line has the arguments unmasked. */
void past_put_transaction(struct buf *out, const struct past_transaction *t);
/* Appends a line for each customer, order or key from which `t` has erased personal data.
 * Returns whether `t` is an erasure or a part of one. */
bool past_put_erasures(struct buf *out, const struct past_transaction *t, struct buf *scratch);

#endif
