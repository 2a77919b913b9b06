/* An order as commands answer it (docs/reference/responses.md): what the shop needs to know of it,
 * and what it shows to whom. */
#ifndef USHER_NET_SHOWN_ORDER_H
#define USHER_NET_SHOWN_ORDER_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/limits.h"
#include "command/request.h"

struct shown_order {
    char order[ID_BYTES_MAX + 1], customer[ID_BYTES_MAX + 1];
    bool held, booked;
    uint64_t expires_at; /* ms since 1970, 0: never */
    unsigned seats;      /* places of areas included */
};

/* Fills `out` from the facts of a response. Returns false if the response is not an order. */
bool shown_order_read(const struct answer *a, struct shown_order *out);
/* Appends it for its own buyer, with "mine":true; for anybody else without who bought it. */
void shown_order_put(struct buf *out, struct span json, bool mine);

#endif
