#include "policy/trial/recorded_orders.h"

#include <string.h>

#include "policy/engine/engine.h"

bool recorded_order_next(struct reader *in, struct buf *scratch, struct span *id)
{
    struct effect f;
    struct error ignored;
    while (reader_left(in) > 0 && effect_decode(in, &f, scratch, &ignored) == 0) {
        if (f.kind == EFFECT_TAKE || f.kind == EFFECT_SPLIT) {
            *id = f.kind == EFFECT_TAKE ? f.id : f.id2;
            return true;
        }
    }
    return false;
}

/* The VM takes IDs from the end of its array, so each goes to the front. */
void recorded_orders_preset(struct state_copy *c, struct span effects, struct buf *scratch)
{
    struct pregenerated_ids *preset = &c->policy->pregenerated;
    struct reader in;
    struct span id;
    reader_init(&in, effects.data, effects.len);
    preset->count = 0;
    while (preset->count < POLICY_LOOK_AHEAD && recorded_order_next(&in, scratch, &id)) {
        if (id.len == ORDER_ID_BYTES && store_order(c->store, id) == NULL) {
            memmove(preset->ids[1], preset->ids[0], preset->count * ORDER_ID_BYTES);
            preset->count++;
            memcpy(preset->ids[0], id.data, ORDER_ID_BYTES);
        }
    }
}
