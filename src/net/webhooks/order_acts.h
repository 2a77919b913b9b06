/* Records, in sequence, the effects of a log entry that concern orders. A recorded effect is called
 * an "act". The store reports only how an order changed, and the acts show which effect caused the
 * change. */
#ifndef USHER_NET_ORDER_ACTS_H
#define USHER_NET_ORDER_ACTS_H

#include "base/buf.h"
#include "store/effects/effect.h"
#include "store/store.h"

struct order_acts {
    struct buf list;       /* The recorded effects on orders, encoded by order_acts.c. */
    struct buf amended[2]; /* Storage for amended copies of an order. The two buffers alternate. */
    uint32_t transaction;
    size_t begin; /* The offset in `list` of the current transaction. */
    size_t taken; /* The offset after the effect that acts_find_cause() last returned. */
};

void acts_begin(struct order_acts *a); /* Starts recording the effects of the next transaction. */
void acts_put(struct order_acts *a, const struct effect *f);
/* Returns the effect that produced this version of an order. `same_seats` means that the seats did
 * not change. Returns 0 for an effect that names no order, and ACT_STEP for an intermediate version
 * that needs no message.
 *
 * *o is replaced by the order with the amendments that the same transaction made after that effect.
 * It is valid until the next call. */
int acts_find_cause(struct order_acts *a, bool same_seats, const struct order **o);
#define ACT_STEP 0xff
/* Frees the records. Returns false if any were lost for lack of memory. */
bool acts_free(struct order_acts *a);

#endif
