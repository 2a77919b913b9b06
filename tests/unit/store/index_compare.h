/* Compares the derived indexes with a scan of the whole store. */
#ifndef USHER_TESTS_UNIT_STORE_INDEX_COMPARE_H
#define USHER_TESTS_UNIT_STORE_INDEX_COMPARE_H

#include "lib/rng.h"
#include "store/indexes.h"

#define HOUR_MS 3600000

/* Runs a random query of each kind. They look for events that start within 100 hours of 1970 and
 * have the attributes `a` and `b` with the values 0 to 2, and for the waiting customer `c.ann`. */
void compare_indexes(struct store *s, struct rng *r);

#endif
