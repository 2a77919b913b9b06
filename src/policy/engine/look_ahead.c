/* What the next calls will look up. In a large store a booking waits for memory three times: for
 * its seat's label, its customer, and the id of its order. The first two stand in the call. The id
 * is random, so it can be drawn before it is needed. Under a policy with charges the order's
 * note is a fourth wait, and the longest. */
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

/* A policy's charges are kept in a note by the order's id. The compiled-in one has none. */
static void prefetch_notes(const struct policy *p, const struct store *s, size_t first)
{
    char texts[POLICY_LOOK_AHEAD][POLICY_NOTE_KEY_BYTES];
    struct span keys[POLICY_LOOK_AHEAD];
    size_t count = 0;
    for (size_t i = first; p->active.version != 0 && i < p->drawn.count; i++, count++) {
        keys[count] = policy_note_key(span_make(p->drawn.ids[i], ORDER_ID_BYTES), texts[count]);
    }
    store_prefetch_keys(s, keys, count);
}

void policy_look_ahead(struct policy *p, const struct store *s, const struct call *const *calls,
                       size_t count)
{
    struct prefetch list;
    const struct event *ev = NULL;
    size_t drawn = p->drawn.count;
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
    prefetch_notes(p, s, drawn);
}
