/* Encodes the items of orders, counts them, and enforces their stock (store/order_items.h).
 *
 * The ID of an item in a live order is an interned name. Its counts are in the table of pairs,
 * under the event number ITEM_PAIRS, so undo and snapshots need no code of their own. The column
 * `taxes` has, for each tax, a varint with twice the rate plus 1 if it is included, and the name.
 */
#include "store/order_items.h"

#include <string.h>

#include "base/text.h"
#include "store/records/records.h"

#define PREFIX_BYTES (sizeof ITEM_STOCK_PREFIX - 1)
#define RATE_MAX     100000
/* The stock of an unlimited item, which keeps its 32-bit counts from overflowing. */
#define UNLIMITED    (UINT32_MAX / 2)

enum { COL_ID, COL_TEXT, COL_COUNT, COL_PRICE, COL_EVENT, COL_SOURCE, COL_FLAGS, COL_TAXES };

static bool is_text(struct span text, size_t bytes_max)
{
    return text.len > 0 && text.len <= bytes_max && text_is_utf8(text);
}

static bool read_taxes(struct span bytes, struct sold_item *out)
{
    struct reader r;
    reader_init(&r, bytes.len > 0 ? bytes.data : "", bytes.len);
    for (out->taxes_count = 0; reader_left(&r) > 0;) {
        uint64_t head = reader_varint(&r);
        struct span name = reader_bytes(&r);
        if (r.failed || out->taxes_count == ITEM_TAXES_MAX || head < 2 || head / 2 > RATE_MAX ||
            !is_text(name, CHARGE_TEXT_BYTES_MAX)) {
            return false;
        }
        out->taxes[out->taxes_count++] =
            (struct item_tax){ name, (int32_t)(head / 2), (head & 1) != 0 };
    }
    return true;
}

bool sold_item_next(struct span *items, struct sold_item *out)
{
    struct order_row row;
    if (items->len == 0 || !order_row_next(ORDER_ITEMS, items, &row)) {
        return false;
    }
    out->id = row.text[COL_ID];
    out->text = row.text[COL_TEXT];
    out->event = row.text[COL_EVENT];
    out->source = row.text[COL_SOURCE];
    out->count = row.number[COL_COUNT];
    out->price = row.number[COL_PRICE];
    out->flags = (uint64_t)row.number[COL_FLAGS] < ITEM_FLAGS_END ? (unsigned)row.number[COL_FLAGS]
                                                                  : ITEM_FLAGS_END;
    return read_taxes(row.text[COL_TAXES], out);
}

void sold_item_put(struct buf *out, const struct sold_item *item)
{
    struct buf taxes = BUF_INIT;
    for (const struct item_tax *tax = item->taxes; tax < item->taxes + item->taxes_count; tax++) {
        buf_put_varint(&taxes, (uint64_t)tax->rate * 2 + tax->included);
        buf_put_span(&taxes, tax->name);
    }
    struct order_row row = {
        .number = { [COL_COUNT] = item->count,
                    [COL_PRICE] = item->price,
                    [COL_FLAGS] = item->flags },
        .text = { [COL_ID] = item->id,
                  [COL_TEXT] = item->text,
                  [COL_EVENT] = item->event,
                  [COL_SOURCE] = item->source,
                  [COL_TAXES] = buf_span(&taxes) },
    };
    order_row_put(out, ORDER_ITEMS, &row);
    out->failed |= taxes.failed;
    buf_free(&taxes);
}

struct order_row order_origin(const struct order *o)
{
    struct order_row row;
    struct span value = order_fields_find(order_fields(o), ORDER_ORIGIN);
    (void)order_row_next(ORDER_ORIGIN, &value, &row);
    return row;
}

static bool is_valid(const struct sold_item *item)
{
    return item->id.len <= ITEM_ID_BYTES_MAX && text_is_id(item->id) &&
           is_text(item->text, CHARGE_TEXT_BYTES_MAX) &&
           is_text(item->source, CHARGE_SOURCE_BYTES_MAX) &&
           (item->event.len == 0 || text_is_id(item->event)) && item->flags < ITEM_FLAGS_END &&
           item->count >= 1 && item->count <= ITEM_COUNT_MAX && item->price >= 0 &&
           item->price <= PRICE_MAX / item->count;
}

bool items_are_valid(struct span items)
{
    struct sold_item item;
    for (uint32_t rows = 0; items.len > 0; rows++) {
        if (rows == ORDER_ITEMS_MAX || !sold_item_next(&items, &item) || !is_valid(&item)) {
            return false;
        }
    }
    return true;
}

/* ---- Counts and stock ---- */

void items_apply(struct store *s, const struct order *o, bool take)
{
    struct sold_item item;
    for (struct span items = order_items(o); sold_item_next(&items, &item);) {
        pair_add(s, ITEM_PAIRS, name_find(s, item.id), o->status == ORDER_BOOKED,
                 take ? item.count : -item.count);
    }
}

struct customer_use store_item_use(const struct store *s, struct span id)
{
    uint32_t n = pair_number(s, ITEM_PAIRS, name_find(s, id));
    const struct pair *p = n != 0 ? pool_at(&s->pairs, n) : NULL;
    return p != NULL ? (struct customer_use){ p->held, p->booked } : (struct customer_use){ 0, 0 };
}

static int64_t taken_of(const struct store *s, struct span id)
{
    struct customer_use use = store_item_use(s, id);
    return (int64_t)use.held + use.booked;
}

/* A value that is not a whole number counts as 0, so that nothing is sold by mistake. */
static int64_t parse_stock(struct span value)
{
    int64_t stock = 0;
    for (size_t i = 0; i < value.len; i++) {
        if (value.data[i] < '0' || value.data[i] > '9') {
            return 0;
        }
        stock = stock < UNLIMITED ? stock * 10 + (value.data[i] - '0') : stock;
    }
    return value.len > 0 && stock < UNLIMITED ? stock : UNLIMITED;
}

int64_t item_stock_left(const struct store *s, struct span id)
{
    char key[PREFIX_BYTES + ITEM_ID_BYTES_MAX];
    ASSERT(id.len <= ITEM_ID_BYTES_MAX);
    memcpy(key, ITEM_STOCK_PREFIX, PREFIX_BYTES);
    memcpy(key + PREFIX_BYTES, id.data, id.len);
    struct span value;
    bool is_limited = store_kv(s, span_make(key, PREFIX_BYTES + id.len), &value);
    return (is_limited ? parse_stock(value) : UNLIMITED) - taken_of(s, id);
}

static int64_t live_count(const struct order *o, struct span id)
{
    struct sold_item item;
    int64_t count = 0;
    for (struct span items = order_items(o); sold_item_next(&items, &item) && order_live(o);) {
        count += span_eq(item.id, id) ? item.count : 0;
    }
    return count;
}

int items_check_stock(const struct store *s, const struct order *from, const struct order *to,
                      struct error *e)
{
    struct sold_item item;
    for (struct span items = order_items(to); sold_item_next(&items, &item);) {
        int64_t left = item_stock_left(s, item.id);
        if (live_count(to, item.id) - live_count(from, item.id) > left) {
            return left == 0 ? error_set(e, ERR_TAKEN, "item %.*s is sold out", SPAN_ARG(item.id))
                             : error_set(e, ERR_TAKEN, "item %.*s has only %lld left",
                                         SPAN_ARG(item.id), (long long)left);
        }
    }
    return 0;
}

int items_check_key(const struct store *s, struct span key, struct span value, struct error *e)
{
    if (key.len <= PREFIX_BYTES || memcmp(key.data, ITEM_STOCK_PREFIX, PREFIX_BYTES) != 0) {
        return 0;
    }
    struct span id = span_make(key.data + PREFIX_BYTES, key.len - PREFIX_BYTES);
    if (parse_stock(value) < taken_of(s, id)) {
        return error_set(e, ERR_CONFLICT,
                         "the stock of item %.*s must be at least the %lld that are held or sold",
                         SPAN_ARG(id), (long long)taken_of(s, id));
    }
    return 0;
}
