/* Implements EFFECT_STAMP, which records the changes of the preceding effect for the feed. It
 * raises order_changed_index() of each changed order, and lists each deleted order and event as a
 * removal. Released effects cannot do that themselves, because their results must never change. */
#include "store/effects/effects_impl.h"

/* The order keeps its `index`, which policies and plugins take for the version of its seats. Only
 * a restore leaps further than the distance can say, and `index` then stays before the restore. */
static int raise_index(struct store *s, uint32_t slot, struct error *e)
{
    struct order *from = record_at(s, slot)->v;
    struct order *to = order_make(s, from, order_id(from), customer_of(from), from->places,
                                  from->places_count, order_metadata(from));
    if (to == NULL || !order_reserve(s, to) || !undo_reserve(s, 1)) {
        order_free(s, to);
        return no_memory(e);
    }
    if (s->index - to->index > UINT32_MAX) {
        to->index = s->index - UINT32_MAX;
    }
    to->stamp_distance = (uint32_t)(s->index - to->index);
    apply_change(s,
                 (struct undo){ .kind = UNDO_ORDER, .number = slot, .old.p = from, .new.p = to });
    return 0;
}

static int stamp(struct store *s, struct undo u, struct error *e)
{
    if (u.kind == UNDO_EVENT) {
        return removals_add(s, ((const struct event_object *)u.old.p)->pub.id, /*serial=*/0, e);
    }
    const struct order_record *r = record_at(s, u.number);
    if (r->v != NULL) {
        return raise_index(s, u.number, e);
    }
    bool is_deletion = u.kind == UNDO_ORDER && u.new.p == NULL;
    return is_deletion ? removals_add(s, order_id(u.old.p), r->serial, e) : 0;
}

int do_stamp(struct store *s, const struct effect *f, struct error *e)
{
    (void)f;
    const struct undo_group *g = group_newest(s);
    int rc = 0;
    /* Stamping appends undo records, which may move the array. */
    for (size_t i = s->unstamped, end = g->len; rc == 0 && i < end; i++) {
        if (needs_stamp(s, &g->records[i])) {
            rc = stamp(s, g->records[i], e);
        }
    }
    s->unstamped = g->len;
    return rc;
}
