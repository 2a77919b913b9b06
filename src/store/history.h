/* The identity of a cluster's history, which tells a saved position in the log from the same index
 * in a history that has been taken back. Terms cannot do that, because they recur after a put-back.
 *
 * Each leader draws a random number, and its first log entry appends that number to a cluster
 * record, with the store's index before that entry. A position is a number and an index. It stays
 * valid through failovers, because the next leader continues at or after it. */
#ifndef USHER_STORE_HISTORY_H
#define USHER_STORE_HISTORY_H

#include "store/store.h"

/* The lowest feature level with this record, with EFFECT_STAMP and with the feed. */
#define LEVEL_FEED           9
#define HISTORY_RECORD       "history"
/* The positions of this many leaders stay valid. The record takes at most 16 bytes for each. */
#define HISTORY_LEADERS_KEPT 64

/* Returns the number of the leader that wrote the entry `index`. Returns 0 if the record does not
 * reach back that far, or if there is none, as below LEVEL_FEED and in a house. */
uint64_t store_history_leader(const struct store *s, uint64_t index);
/* Returns whether the store contains all changes up to a saved position. `index` must have been a
 * value of store_index(), so it cannot be that of a barrier. `leader` is what
 * store_history_leader() returned for it. The result is false for an index that the store has not
 * reached yet, so a node that may be behind must catch up first. */
bool store_history_has(const struct store *s, uint64_t leader, uint64_t index);

/* Records in the open transaction that `leader`, which is not 0, writes from the open log entry on.
 * Returns 0 or ERR_NOMEM. */
int store_history_continue(struct store *s, uint64_t leader, struct error *e);
/* The same, but no earlier position stays valid. */
int store_history_restart(struct store *s, uint64_t leader, struct error *e);

#endif
