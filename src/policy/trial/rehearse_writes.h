/* Compares what two evaluations of one request write besides seats and prices: amounts in the
 * ledger, stored data, jobs and messages. Only the net result counts, and not the sequence. */
#ifndef USHER_POLICY_REHEARSE_WRITES_H
#define USHER_POLICY_REHEARSE_WRITES_H

#include "policy/trial/rehearse_report.h"

/* Zero it before use, and free it with writes_free(). */
struct writes {
    struct buf list, scratch;
    unsigned ignored; /* A bit for each kind of write that cannot be compared. */
};
void writes_free(struct writes *w);

/* Replaces the contents of `w` with what `effects` would write to `s`. The result points into
 * `effects` and `s`. Returns false if memory runs out. */
bool writes_read(struct writes *w, const struct store *s, struct span effects);

/* Makes comparisons with `w` leave out the plugins' data, and what Usher stores about it. */
void writes_ignore_plugins(struct writes *w);
/* Makes them leave out each kind of write in which `a` and `b` differ. */
void writes_ignore_unstable(struct writes *w, const struct writes *a, const struct writes *b);

/* Returns the kind of the first difference, or DIFFERENCE_NONE. If there is one, `text` describes
 * it. */
enum difference writes_compare(const struct writes *was, const struct writes *now,
                               char text[ERROR_MESSAGE_BYTES]);

#endif
