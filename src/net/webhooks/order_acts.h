/* Records, in sequence, the effects of a log entry that concern orders. A recorded effect is called
 * an "act". The store reports only how an order changed, and the acts show which effect caused the
 * change. */
#ifndef USHER_NET_ORDER_ACTS_H
#define USHER_NET_ORDER_ACTS_H

#include "base/buf.h"
#include "store/effects/effect.h"
#include "store/store.h"

struct order_acts {
    struct buf list; /* The recorded effects on orders, encoded by order_acts.c. */
    /* Storage for copies of an order with changed metadata, price or fields. Each copy is made from
     * the previous one, so the two buffers are used in turn. */
    struct buf amended[2];
    uint32_t transaction;
    size_t begin; /* Where the effects of the transaction being recorded start in `list`. */
    size_t taken; /* The offset in `list` at which acts_find_cause() continues its search. */
};

void acts_begin(struct order_acts *a); /* Starts recording the effects of the next transaction. */
void acts_put(struct order_acts *a, const struct effect *f);
/* Finds the recorded effect that turned an order into the version *o, and returns its enum
 * effect_kind. Pass `same_seats` as true if that version has the same seats as the previous one.
 * Returns 0 if no recorded effect matches, and ACT_STEP if the version is an intermediate step that
 * needs no webhook message.
 *
 * If the same transaction then changed the order's metadata, price or fields, *o is replaced by a
 * copy with those changes. The copy is valid until the next call. */
int acts_find_cause(struct order_acts *a, bool same_seats, const struct order **o);
#define ACT_STEP 0xff
/* Frees the records. Returns false if any were lost for lack of memory. */
bool acts_free(struct order_acts *a);

#endif
