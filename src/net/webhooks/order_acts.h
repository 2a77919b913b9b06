/* Records what a log entry did to orders. A log entry consists of effects, which are individual
 * state changes. The effects that concern orders are recorded here in sequence, and are called
 * "acts". The store reports only the new version of an order, so the acts are needed to find out
 * which effect produced that version. */
#ifndef USHER_NET_ORDER_ACTS_H
#define USHER_NET_ORDER_ACTS_H

#include "base/buf.h"
#include "store/effects/effect.h"
#include "store/store.h"

struct order_acts {
    struct buf list; /* The recorded state changes of orders, encoded by order_acts.c. */
    /* Two buffers for building a copy of an order with changed metadata, price or fields. Each
     * change reads the order from one buffer and writes the result to the other. */
    struct buf amended[2];
    uint32_t transaction;
    size_t begin; /* The offset in `list` of the current transaction's first record. */
    size_t taken; /* The offset in `list` at which acts_find_cause() continues its search. */
};

/* Starts recording the state changes of the next transaction. */
void acts_begin(struct order_acts *a);
/* Records the effect (state change) `f` if it changes an order, and ignores it otherwise. f->id is
 * the order's ID. f->id2 is the second order of a split or a seat swap. */
void acts_put(struct order_acts *a, const struct effect *f);
/* Finds the recorded state change that produced *o, a new version of an order. Returns the change's
 * enum effect_kind, or 0 if no change matches. Returns ACT_STEP if *o is an intermediate version
 * that needs no webhook message. `same_seats` is true if *o has the same seats as the previous
 * version.
 *
 * If the same transaction then changed the order's metadata, price or fields, *o is replaced by a
 * copy with those changes. The copy is valid until the next call. */
int acts_find_cause(struct order_acts *a, bool same_seats, const struct order **o);
#define ACT_STEP 0xff
/* Frees the memory that `a` holds. Returns false if a state change could not be recorded because
 * memory ran out. */
bool acts_free(struct order_acts *a);

#endif
