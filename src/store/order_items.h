/* Items are what an order has besides its tickets, such as programmes, donations and gift cards.
 *
 * From feature level 4, the field ORDER_ITEMS has one row for each sale of an item, with the terms
 * of that sale. The order's price includes its items. An order that has ever had an item also has
 * the field ORDER_ORIGIN, with the currency and the ruleset that it has while it has no ticket.
 *
 * An item's stock is the number that held and booked orders may have together. It is the value of
 * the key ITEM_STOCK_PREFIX + ID. An item without that key is unlimited.
 *
 * Invariants (store_check() verifies them)
 *   I1 A held or booked order has a ticket or an item.
 *   I2 The store's count of each item matches the held and booked orders.
 *   I3 That count never exceeds the item's stock. */
#ifndef USHER_STORE_ORDER_ITEMS_H
#define USHER_STORE_ORDER_ITEMS_H

#include "store/order_fields.h"

#define ITEM_STOCK_PREFIX "\1item-stock:"
#define ITEM_ID_BYTES_MAX 64
#define ORDER_ITEMS_MAX   50    /* The maximum number of rows in one order. */
#define ITEM_COUNT_MAX    10000 /* The maximum count of one row. */
#define ITEM_TAXES_MAX    4

/* The flags are stored on disk, so they must never change. */
enum item_flag { ITEM_NOT_REFUNDABLE = 1, ITEM_GIFT_CARD = 2, ITEM_FLAGS_END = 4 };

struct item_tax {
    struct span name;
    int32_t rate; /* In thousandths of a percent. */
    bool included;
};

/* The texts belong to whatever the item was read from. */
struct sold_item {
    struct span id, text;
    struct span event;  /* An event's ID, or empty. */
    struct span source; /* As BILL_SOURCE. */
    int64_t count;
    int64_t price;  /* Of one, in minor currency units, without added taxes. */
    unsigned flags; /* A set of enum item_flag. */
    uint32_t taxes_count;
    struct item_tax taxes[ITEM_TAXES_MAX];
};

/* Returns the value of the field ORDER_ITEMS, which is empty if `o` is NULL. */
static inline struct span order_items(const struct order *o)
{
    return o != NULL && o->fields_len > 0 ? order_fields_find(order_fields(o), ORDER_ITEMS)
                                          : SPAN_EMPTY;
}
/* Decodes the first item of `*items`, and advances past it. Returns false at the end, or if the
 * item is malformed. */
bool sold_item_next(struct span *items, struct sold_item *out);
/* Appends one row of the field ORDER_ITEMS. */
void sold_item_put(struct buf *out, const struct sold_item *item);
/* Returns the columns ORIGIN_CURRENCY and ORIGIN_RULESET. They are empty if the order has never had
 * an item. */
struct order_row order_origin(const struct order *o);

/* Counts an item in all held and booked orders, in O(1). */
struct customer_use store_item_use(const struct store *s, struct span id);

#endif
