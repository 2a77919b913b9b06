/* Helps the shop handle an order that a command returned (see docs/reference/responses.md). These
 * functions extract the fields that the shop needs, and filter the order's JSON before guests see
 * it. */
#ifndef USHER_NET_SHOWN_ORDER_H
#define USHER_NET_SHOWN_ORDER_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/limits.h"
#include "command/request.h"

struct shown_order {
    char order[ID_BYTES_MAX + 1], customer[ID_BYTES_MAX + 1];
    bool held, booked;
    uint64_t expires_at; /* Unix time in milliseconds, or 0 if the order does not expire. */
    unsigned seats;      /* Number of seats, including standing tickets. */
};

/* Fills `out` from the order details that the service attaches to the response `a`
 * (command/answer_facts.h). Returns false if the response is not an order. */
bool shown_order_read(const struct answer *a, struct shown_order *out);
/* Appends the order's whole JSON for its buyer, and adds the member "mine":true. */
void shown_order_put_own(struct buf *out, struct span json);
/* Appends the order's JSON with only the members named in `fields`. `fields` is a NULL-terminated
 * list, or NULL for no members. */
void shown_order_put_public(struct buf *out, struct span json, char *const *fields);

#endif
