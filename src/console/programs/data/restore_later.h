/* Reports what happened after the point that `restore --until` returns to. */
#ifndef USHER_CONSOLE_RESTORE_LATER_H
#define USHER_CONSOLE_RESTORE_LATER_H

#include "store/store.h"

/* Appends the JSON members `later_orders`, `later_payments` and `finished_jobs`. `restored` is the
 * state at log entry `index`, and `newest` is a later state of the same cluster. */
void restore_put_later(struct buf *out, const struct store *restored, uint64_t index,
                       const struct store *newest);

#endif
