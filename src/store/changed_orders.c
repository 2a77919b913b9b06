/* Reads the changed orders from the undo records. It cannot fail. */
#include "store/changed_orders.h"

#include "store/undo.h"

void store_tx_changed_orders(const struct store *s, changed_order_cb cb, void *arg)
{
    ASSERT(s->tx_open);
    const struct undo_group *g = group_newest(s);
    for (size_t i = s->tx_start; i < g->len; i++) {
        const struct undo *u = &g->records[i];
        if (u->kind == UNDO_ORDER || u->kind == UNDO_RENUMBER) {
            cb(arg, u->old.p, u->new.p);
        }
    }
}
