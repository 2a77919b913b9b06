/* What the next calls will look up. In a large store a booking waits for memory three times: for
 * its seat's label, its customer, and the id of its order. The first two stand in the call. The id
 * is random, so it can be drawn before it is needed. */
#include "base/prefetch.h"
#include "policy/vm/vm.h"

/* Of a call: a long list of seats would push the other calls' out of the cache. */
#define VALUES_MAX 8

/* `ev` is the event named last, by this call or one before: most are for the same. */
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

void policy_look_ahead(struct policy *p, const struct store *s, const struct call *const *calls,
                       size_t count)
{
    struct prefetch list;
    const struct event *ev = NULL;
    list.count = 0;
    for (size_t i = 0; i < count; i++) {
        add_values(s, calls[i], &ev, &list);
    }
    while (p->drawn.count < count && p->drawn.count < POLICY_LOOK_AHEAD) {
        char *id = p->drawn.ids[p->drawn.count++];
        random_order_id(&p->random, id);
        store_prefetch_order(s, span_make(id, ORDER_ID_BYTES), &list);
    }
    prefetch_flush(&list);
}
