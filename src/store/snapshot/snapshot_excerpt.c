/* Loads the items of a snapshot that a filter keeps. Orders and ledger entries wait in their
 * encoding, because the filter needs the events, which may come later. */
#include "store/excerpt.h"
#include "store/private_copy.h"
#include "store/snapshot/snapshot.h"

struct store_loader *store_load_excerpt(const struct excerpt_filter *filter)
{
    struct store_loader *l = store_load_copy();
    if (l != NULL) {
        l->filter = filter;
    }
    return l;
}

void store_make_excerpt(struct store *s) { s->ledger.is_excerpt = true; }

bool store_has_name(const struct store *s, struct span name)
{
    return name.len == 0 || name_find(s, name) != 0;
}

static void read_order(struct reader *r, struct order_item *item, struct place *places)
{
    r->failed |= !item_get_order(r, item);
    for (uint32_t i = 0; !r->failed && i < item->places_count; i++) {
        r->failed |= !place_get(r, &places[i]);
    }
}

/* Returns the entry, or an empty span for a run of retired ones, whose length is then *count. */
static struct span read_ledger(struct reader *r, uint32_t *count)
{
    const struct span bytes = reader_bytes(r);
    *count = bytes.len == 0 ? 1u + reader_u8(r) : 1;
    return bytes;
}

bool excerpt_takes_item(struct store_loader *l, enum item_kind kind, struct reader *r)
{
    struct reader end = *r;
    struct place places[ORDER_SEATS_MAX];
    struct order_item order;
    struct result_entry result;
    uint32_t count;
    if (kind == ITEM_ORDER) {
        read_order(&end, &order, places);
    } else if (kind == ITEM_LEDGER) {
        (void)read_ledger(&end, &count);
    } else if (kind == ITEM_RESULT) {
        end.failed |= !item_get_result(&end, &result);
    } else if (kind == ITEM_KV && !l->filter->keeps_key(l->filter->arg, reader_bytes(&end))) {
        (void)reader_bytes(&end);
    } else {
        return false;
    }
    if (end.failed) {
        return false; /* The loader reports it. */
    }
    if ((kind == ITEM_ORDER || kind == ITEM_LEDGER) && l->filter->keeps_order != NULL) {
        buf_put(kind == ITEM_ORDER ? &l->waiting_orders : &l->waiting_ledger, r->p,
                (size_t)(end.p - r->p));
    }
    *r = end;
    return true;
}

static int choose_orders(struct store_loader *l, struct error *e)
{
    struct place places[ORDER_SEATS_MAX];
    struct effect order = { .kind = EFFECT_ORDER_PUT, .places = places };
    struct order_item item;
    struct reader r;
    int rc = 0;
    reader_init(&r, l->waiting_orders.data, l->waiting_orders.len);
    while (rc == 0 && reader_left(&r) > 0) {
        struct reader start = r;
        read_order(&r, &item, places);
        order.id = item.id;
        order.customer = item.customer;
        order.fields = item.fields;
        order.places_count = item.places_count;
        rc = l->filter->keeps_order(l->filter->arg, &order) ? loader_add_order(l, &start, e) : 0;
    }
    return rc;
}

/* The other entries count as retired, so that the chosen ones keep their serial numbers. */
static int choose_ledger(struct store_loader *l, struct error *e)
{
    struct effect order = { .kind = EFFECT_LEDGER };
    struct ledger_entry entry;
    struct reader r;
    uint32_t skipped = 0, count;
    int rc = 0;
    reader_init(&r, l->waiting_ledger.data, l->waiting_ledger.len);
    while (rc == 0 && reader_left(&r) > 0) {
        struct reader start = r;
        const struct span bytes = read_ledger(&r, &count);
        order.id = bytes.len > 0 && ledger_decode(bytes, UINT32_MAX, &entry) ? entry.order : bytes;
        if (bytes.len > 0 && l->filter->keeps_order(l->filter->arg, &order)) {
            rc = ledger_skip(l->store, skipped) ? ledger_load(l->store, &start, e) : no_memory(e);
            skipped = 0;
        } else {
            skipped += count;
        }
    }
    return rc != 0 || ledger_skip(l->store, skipped) ? rc : no_memory(e);
}

int excerpt_choose(struct store_loader *l, struct error *e)
{
    if (l->waiting_orders.failed || l->waiting_ledger.failed) {
        return no_memory(e);
    }
    if (l->filter->keeps_order == NULL) {
        return 0;
    }
    l->filter->has_events(l->filter->arg, l->store);
    int rc = choose_orders(l, e);
    return rc != 0 ? rc : choose_ledger(l, e);
}
