/* Adds the objects of a snapshot to the new store in dependency order. Charts and policies are
 * added as soon as they have been read. After the snapshot's last block, the loader adds the
 * events, the blocked seats and the orders (oldest first). It then links the stored outcomes of
 * requests to their orders. Finally it verifies the digest and all invariants. */
#include <stdlib.h>
#include <string.h>

#include "base/prefetch.h"
#include "base/text.h"
#include "store/order_items.h"
#include "store/snapshot/snapshot.h"

static int in_snapshot(int code, struct error *e)
{
    if (code != 0) {
        error_prefix(e, "snapshot");
    }
    return code;
}

/* Adds the chart in l->blob to the store. `head` holds its ID. */
static int load_chart(struct store_loader *l, struct reader *head, struct error *e)
{
    struct store *s = l->store;
    struct span id = reader_bytes(head);
    if (head->failed || reader_left(head) > 0 || !text_is_id(id) ||
        chart_cell_find(s, id) != NULL) {
        return loader_corrupt(e, "malformed chart");
    }
    struct chart *chart;
    int rc = chart_decode(buf_span(&l->blob), &chart, e);
    if (rc != 0) {
        return rc == ERR_NOMEM ? rc : loader_corrupt(e, "malformed chart");
    }
    struct chart_cell *c = chart_cell_make(s, id, chart);
    if (c == NULL) {
        chart_free(chart);
        return no_memory(e);
    }
    chart_cell_link(s, c, /* present= */ true);
    return 0;
}

/* Adds the policy in l->blob to the store. `head` holds its version, time, author and hash. */
static int load_policy(struct store_loader *l, struct reader *head, struct error *e)
{
    struct store *s = l->store;
    uint64_t version = reader_varint(head), time_ms = reader_varint(head);
    struct span author = reader_bytes(head), sha256 = reader_bytes(head);
    uint32_t previous_version =
        s->policies_len > 0 ? s->policies[s->policies_len - 1]->pub.version : (uint32_t)0;
    /* Reject the policy unless all of these are true:
     * - `head` has exactly the four fields.
     * - The version is valid, and follows the previous version without a gap.
     * - The store has space for another policy.
     * - The author's name is not too long, and the hash has 64 characters.
     * - The policy is not newer than the snapshot. */
    if (head->failed || reader_left(head) > 0 || version == 0 || version > UINT32_MAX ||
        (previous_version != 0 && version != (uint64_t)previous_version + 1) ||
        s->policies_len == POLICIES_KEPT || author.len > ID_BYTES_MAX || sha256.len != 64) {
        return loader_corrupt(e, "malformed policy");
    }
    loader_note_time(l, time_ms);
    struct policy_record pub = { (uint32_t)version, time_ms, author, sha256, buf_span(&l->blob) };
    struct policy_object *p = policy_make(s, &pub);
    if (p == NULL) {
        return no_memory(e);
    }
    policy_push(s, p, /* evicted= */ NULL);
    return 0;
}

int loader_add_blob(struct store_loader *l, struct error *e)
{
    struct reader head;
    reader_init(&head, l->blob_head.data, l->blob_head.len);
    return l->blob_kind == ITEM_CHART ? load_chart(l, &head, e) : load_policy(l, &head, e);
}

/* ---- Events ---- */

static int link_event(struct store_loader *l, const struct event_item *it, struct error *e)
{
    struct store *s = l->store;
    struct chart_cell *cell = chart_cell_find(s, it->chart);
    if (cell == NULL || it->number >= l->meta.next_event || event_at(s, it->number) != NULL ||
        !text_is_id(it->id) || event_find(s, it->id) != NULL ||
        it->attributes.len > JSON_TEXT_BYTES_MAX || it->ruleset.len > ID_BYTES_MAX ||
        (it->currency.len != 0 && it->currency.len != 3)) { /* A code such as "EUR". */
        return loader_corrupt(e, "invalid event");
    }
    struct event_object *ev = event_make(s, it->number, it->id);
    if (ev == NULL) {
        return no_memory(e);
    }
    ev->pub.index = it->index;
    ev->sold = it->sold;
    ev->body = body_make(s, cell, it->attributes, it->ruleset, it->currency, it->open);
    if (ev->body == NULL || !body_alloc_seats(s, ev->body)) {
        event_free(s, ev);
        return no_memory(e);
    }
    event_link(s, ev, /* present= */ true);
    return 0;
}

/* An event's number and its offset in the staging buffer. A snapshot can list events in any order,
 * but they must be added to the store by ascending number, so the loader first sorts an array of
 * these structs. */
struct staged_event {
    uint32_t number;
    uint32_t at;
};

static int compare_numbers(const void *a, const void *b)
{
    const struct staged_event *x = a, *y = b;
    return (x->number > y->number) - (x->number < y->number);
}

/* Adds the snapshot's buffered events to the store, in the order of their numbers. */
static int link_events(struct store_loader *l, struct error *e)
{
    struct store *s = l->store;
    size_t count = l->counts[ITEM_EVENT], bytes = sizeof(struct staged_event) * count;
    struct staged_event *list = slab_alloc(&s->slab, bytes);
    if (list == NULL) {
        return no_memory(e);
    }
    struct reader r;
    struct event_item it;
    reader_init(&r, l->events.data, l->events.len);
    /* Find each event's offset and number. The encoding was checked when it was buffered. */
    for (size_t i = 0; i < count; i++) {
        list[i].at = (uint32_t)(l->events.len - reader_left(&r));
        (void)item_get_event(&r, &it);
        list[i].number = it.number;
    }
    if (count > 0) {
        qsort(list, count, sizeof *list, compare_numbers);
    }
    int rc = l->events.len > UINT32_MAX ? loader_corrupt(e, "too many events") : 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        reader_init(&r, l->events.data + list[i].at, l->events.len - list[i].at);
        (void)item_get_event(&r, &it);
        rc = link_event(l, &it, e);
    }
    slab_free(&s->slab, list, bytes);
    return rc;
}

/* Applies one entry of an ITEM_BLOCKED, and returns false if it is invalid. `value` is the name ID
 * of a seat's reason, or the number of an area's blocked places. */
static bool link_blocked_place(struct store *s, struct event_object *ev, uint64_t number,
                               uint64_t value)
{
    const struct chart *chart = ev->pub.chart;
    if (number < chart_seats(chart)) {
        if (ev->body->seats[number] != 0 || value >= s->names_len) {
            return false;
        }
        seat_set(s, ev, (uint32_t)number, (uint32_t)SEAT_BLOCKED << WORD_SHIFT | (uint32_t)value);
        return true;
    }
    uint64_t area = number - chart_seats(chart);
    if (area >= chart_areas(chart) || ev->body->areas[area].blocked != 0 || value == 0 ||
        value > chart_area(chart, (uint32_t)area).capacity) {
        return false;
    }
    area_set_blocked(s, ev, (uint32_t)area, (uint32_t)value);
    return true;
}

/* Blocks the seats that the snapshot lists as blocked. The lists were buffered until their events
 * were loaded. */
static int link_blocked(struct store_loader *l, struct error *e)
{
    struct store *s = l->store;
    struct reader r;
    reader_init(&r, l->blocked.data, l->blocked.len);
    while (reader_left(&r) > 0) {
        /* Each list is an event number, a count, and that many pairs of seat and reason. */
        uint64_t event_number = reader_varint(&r), count = reader_varint(&r);
        struct event_object *ev =
            event_number < UINT32_MAX ? event_at(s, (uint32_t)event_number) : NULL;
        for (uint64_t i = 0; i < count; i++) {
            uint64_t number = reader_varint(&r), value = reader_varint(&r);
            if (r.failed || ev == NULL || !link_blocked_place(s, ev, number, value)) {
                return loader_corrupt(e, "invalid blocked seat");
            }
        }
    }
    return 0;
}

/* ---- Orders ---- */

/* Returns true if every item of an order has a valid event number, ticket type, and seat or area
 * number. The seat or area number is not checked if the event has been removed. */
static bool places_are_valid(const struct store_loader *l, const struct order *o)
{
    const struct store *s = l->store;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        const struct event_object *ev = event_at(s, p->event);
        if (p->event == 0 || p->event >= l->meta.next_event || p->type >= s->names_len) {
            return false;
        }
        bool is_area = (p->number & PLACE_AREA) != 0;
        uint32_t number = p->number & ~PLACE_AREA;
        if (ev != NULL &&
            number >= (is_area ? chart_areas(ev->pub.chart) : chart_seats(ev->pub.chart))) {
            return false;
        }
    }
    return true;
}

static bool items_are_known(const struct store *s, const struct order *o)
{
    struct span items = order_items(o);
    struct sold_item item;
    bool known = items_are_valid(items);
    while (known && order_live(o) && sold_item_next(&items, &item)) {
        known = name_find(s, item.id) != 0;
    }
    return known;
}

/* Validates an order that was read from the snapshot, and moves it into the store with its original
 * serial number. */
static int link_order(struct store_loader *l, struct staged_order *staged, struct error *e)
{
    struct store *s = l->store;
    struct order *o = staged->order;
    /* The serial number and the ID must be new, and a held or booked order's seats must be free.
     * Standing areas are allowed to be overbooked. */
    if (staged->serial < s->next_serial || order_find(s, order_id(o)) != 0 ||
        !places_are_valid(l, o) || !items_are_known(s, o) ||
        (order_live(o) && o->places_count > 0 &&
         places_check(s, 0, o->places, o->places_count, /* overbook= */ true, NULL) != 0)) {
        return loader_corrupt(e, "invalid order");
    }
    s->next_serial = staged->serial; /* order_slot() gives the order this serial number. */
    uint32_t slot = order_reserve(s, o) ? order_slot(s) : 0;
    if (slot == 0) {
        return no_memory(e);
    }
    staged->order = NULL; /* The store owns the order from now on. */
    order_swap(s, slot, /* from= */ NULL, o, /* first= */ true);
    s->sum += order_hash(o, record_at(s, slot)->serial);
    s->next_serial++;
    return in_snapshot(check_loaded_order(s, slot, e), e);
}

/* Linking an order mostly waits for cache misses, so those of the next orders are started together.
 * The customers come one batch earlier, because they have the numbers that lead to their counts. */
static void prefetch_orders(struct store_loader *l, size_t first)
{
    const struct store *s = l->store;
    for (size_t i = first; i < first + PREFETCHED_ORDERS && i < l->orders_len; i++) {
        const struct order *o = l->orders[i].order;
        const struct customer *c = customer_of(o);
        store_prefetch_order(s, order_id(o), &l->ahead);
        prefetch_add(&l->ahead, customer_ref_at(s, c->number));
        if (c->last != 0) {
            prefetch_add(&l->ahead, record_at(s, c->first));
            prefetch_add(&l->ahead, record_at(s, c->last));
        }
        if (i + PREFETCHED_ORDERS < l->orders_len) {
            prefetch_add(&l->ahead, customer_of(l->orders[i + PREFETCHED_ORDERS].order));
        }
    }
    prefetch_flush(&l->ahead);
}

static int compare_serials(const void *a, const void *b)
{
    const struct staged_order *x = a, *y = b;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

/* Returns the first slot whose order has a serial number of at least `serial`, or s->records.next
 * if there is none. The slots must be sorted by serial number, as they are right after loading. */
static uint32_t first_slot_from_serial(const struct store *s, uint64_t serial)
{
    uint32_t low = 1, high = s->records.next;
    while (low < high) {
        uint32_t mid = low + (high - low) / 2;
        if (record_at(s, mid)->serial < serial) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

/* Links each request result (an outcome that is kept for retries) to its orders. In a snapshot, a
 * result identifies an order by the low 32 bits of the order's serial number. This function
 * restores the high bits and then looks up the order. */
static void link_results(struct store_loader *l)
{
    struct store *s = l->store;
    for (uint64_t at = s->results.head; at < s->results.tail; at++) {
        struct result_entry *r = result_at(s, at);
        for (int i = 0; i < 2; i++) { /* A result refers to at most two orders. */
            uint64_t serial = (l->meta.next_serial & ~(uint64_t)UINT32_MAX) | r->serial[i];
            /* An existing order's serial is below next_serial. If this one is not, the low 32 bits
             * have wrapped around since the order was created, so subtract 2^32. */
            if (serial >= l->meta.next_serial && serial > UINT32_MAX) {
                serial -= (uint64_t)UINT32_MAX + 1;
            }
            /* A stored serial of 0 means that there is no order. In that case use s->records.next,
             * which is past the last slot, so that `present` is false. */
            uint32_t slot = r->serial[i] != 0 ? first_slot_from_serial(s, serial) : s->records.next;
            bool present = slot < s->records.next && record_at(s, slot)->serial == serial;
            r->slot[i] = present ? slot : 0;
        }
    }
}

/* Sorts the staged orders by serial, which is their order of creation. */
static void sort_orders(struct store_loader *l)
{
    bool sorted = true; /* The orders are already sorted unless slots were reused. */
    for (size_t i = 1; sorted && i < l->orders_len; i++) {
        sorted = l->orders[i - 1].serial < l->orders[i].serial;
    }
    if (!sorted) {
        qsort(l->orders, l->orders_len, sizeof *l->orders, compare_serials);
    }
}

int loader_link(struct store_loader *l, struct error *e)
{
    struct store *s = l->store;
    int rc = link_events(l, e);
    if (rc == 0) {
        rc = link_blocked(l, e);
    }
    if (rc == 0 && l->filter != NULL) {
        rc = excerpt_choose(l, e);
    }
    sort_orders(l);
    table_reserve(&s->orders, (uint32_t)l->orders_len);
    for (size_t i = 0; i < l->orders_len && rc == 0; i++) {
        if (i % PREFETCHED_ORDERS == 0) {
            prefetch_orders(l, i);
        }
        rc = link_order(l, &l->orders[i], e);
    }
    if (rc != 0) {
        return rc;
    }
    s->next_serial = l->meta.next_serial;
    s->next_event = l->meta.next_event;
    link_results(l);
    ledger_link_orders(s);
    if (l->filter != NULL) {
        return 0;
    }
    if (store_digest(s) != l->meta.digest) {
        return loader_corrupt(e, "the loaded state does not match the snapshot's digest");
    }
    if (l->is_private_copy) {
        return 0;
    }
    rc = check_loaded_store(s, e);
    if (USHER_CHECKS && rc == 0) {
        rc = store_check(s, e);
        ASSERT(rc != ERR_CORRUPT);
    }
    return in_snapshot(rc, e);
}
