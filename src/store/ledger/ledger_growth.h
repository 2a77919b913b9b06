/* Tells how fast the state grows. */
#ifndef USHER_STORE_LEDGER_GROWTH_H
#define USHER_STORE_LEDGER_GROWTH_H

#include "store/store.h"

/* Estimates the share of the ledger's entries, from 0 to 1, that are dated `since_ms` or later.
 * Retired ones do not count. It reads no entry. */
double ledger_share_since(const struct store *s, uint64_t since_ms);

#endif
