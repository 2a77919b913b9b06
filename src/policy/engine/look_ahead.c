/* Prefetches the data that the next calls will look up.
 *
 * In a large store, a booking causes three CPU cache misses, when it looks up the seat label, the
 * customer and the new order's ID. The label and the customer are arguments of the call, so they
 * are known in advance. The ID is random, so it can be generated in advance. */
#include "base/prefetch.h"
#include "policy/vm/vm.h"

/* The maximum number of arguments to prefetch per call. A long list of seats would evict the data
 * of the other calls from the CPU cache. */
#define VALUES_MAX 8

/* Adds to `list` the memory addresses that will be read to look up one call's customers, orders and
 * seats. Seat arguments are skipped unless they are simple labels such as A1. `*ev` caches the last
 * event that was looked up, because most calls are for the same event. */
static void add_values(const struct store *s, const struct call *call, const struct event **ev,
                       struct prefetch *list)
{
    for (size_t i = 0; i < call->values_count && i < VALUES_MAX; i++) {
        const struct call_value *v = &call->values[i];
        if (v->def->type == ARG_EVENT && (*ev == NULL || !span_eq((*ev)->id, v->text))) {
            *ev = store_event(s, v->text);
        } else if (v->def->type == ARG_CUSTOMER) {
            store_prefetch_customer(s, v->text, list);
        } else if (v->def->type == ARG_ORDER) {
            store_prefetch_order(s, v->text, list);
        } else if (v->def->type == ARG_SEAT && v->plain && *ev != NULL) {
            prefetch_add(list, chart_label_bucket((*ev)->chart, v->text));
        }
    }
}

/* Order IDs are generated in advance, so that their hash buckets can be prefetched too. */
void policy_look_ahead(struct policy *p, const struct store *s, const struct call *const *calls,
                       size_t count)
{
    struct prefetch list;
    const struct event *ev = NULL;
    list.count = 0;
    for (size_t i = 0; i < count; i++) {
        add_values(s, calls[i], &ev, &list);
    }
    while (p->pregenerated.count < count && p->pregenerated.count < POLICY_LOOK_AHEAD) {
        char *id = p->pregenerated.ids[p->pregenerated.count++];
        random_order_id(&p->random, id);
        store_prefetch_order(s, span_make(id, ORDER_ID_BYTES), &list);
    }
    prefetch_flush(&list);
}
