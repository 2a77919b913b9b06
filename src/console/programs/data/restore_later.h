/* `usher restore --until` restores the state at an earlier point in time. This module reports the
 * changes that were made after that point, which the restored state therefore lacks. */
#ifndef USHER_CONSOLE_RESTORE_LATER_H
#define USHER_CONSOLE_RESTORE_LATER_H

#include "store/store.h"

/* Compares `restored`, the state at log entry `index`, with `newest`, a later state of the same
 * cluster. Appends what happened in between as three JSON members: `later_orders` (new or changed
 * orders), `later_payments` (payments and refunds) and `finished_jobs`. */
void restore_put_later(struct buf *out, const struct store *restored, uint64_t index,
                       const struct store *newest);

#endif
