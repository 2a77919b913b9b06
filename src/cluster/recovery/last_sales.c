#include "cluster/recovery/last_sales.h"

#include <stdio.h>

#include "base/hash.h"
#include "store/ledger/ledger.h"

static uint32_t hash_of_entry(const struct store *s, uint32_t serial)
{
    struct ledger_entry entry;
    ledger_read(s, serial, &entry);
    return (uint32_t)hash_mix(hash64(entry.order.data, entry.order.len), entry.time_ms);
}

static bool keep_newest(void *arg, const struct order *o)
{
    const struct order **newest = arg;
    if (*newest == NULL || o->index > (*newest)->index) {
        *newest = o;
    }
    return true;
}

struct last_sales last_sales_of(const struct store *s)
{
    struct last_sales last = { .ledger_serial = ledger_count(s) };
    const struct order_filter booked = { .status = ORDER_BOOKED };
    const struct order *newest = NULL;
    if (last.ledger_serial > 0) {
        last.ledger_hash = hash_of_entry(s, last.ledger_serial);
    }
    store_orders(s, &booked, keep_newest, &newest);
    if (newest != NULL) {
        (void)snprintf(last.order, sizeof last.order, "%.*s", SPAN_ARG(order_id(newest)));
        last.order_ms = newest->changed_ms;
    }
    return last;
}

bool last_sales_are_in(const struct last_sales *last, const struct store *s)
{
    const uint32_t serial = last->ledger_serial;
    if (serial > ledger_count(s) || (serial > 0 && hash_of_entry(s, serial) != last->ledger_hash)) {
        return false;
    }
    const struct order *o = store_order(s, span_of(last->order));
    return last->order[0] == '\0' || (o != NULL && o->changed_ms >= last->order_ms);
}
