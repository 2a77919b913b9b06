/* Implements EFFECT_RETIRE, which drops orders with all their ledger entries. It rejects a hold, an
 * order that is owed a refund, and one of two orders between which money has moved. No entry that
 * remains therefore refers to a retired one. */
#include "store/effects/effects_impl.h"

static int retire_order(struct store *s, struct span id, struct error *e)
{
    uint32_t slot = order_find(s, id), newest = ledger_newest(s, id);
    if (newest == 0) {
        return error_set(e, ERR_NOTFOUND, "order %.*s has no ledger entries", SPAN_ARG(id));
    }
    struct ledger_entry entry;
    ledger_read(s, newest, &entry);
    if (entry.account.owed > 0 || (slot != 0 && record_at(s, slot)->v->status == ORDER_HELD)) {
        return error_set(e, ERR_CONFLICT, "order %.*s is held or is owed a refund", SPAN_ARG(id));
    }
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        if (!undo_reserve(s, 1)) {
            return no_memory(e);
        }
        uint32_t partner = entry.kind == LEDGER_TRANSFER_OUT  ? serial + 1
                           : entry.kind == LEDGER_TRANSFER_IN ? serial - 1
                                                              : serial;
        apply_change(s, (struct undo){ .kind = UNDO_RETIRE, .number = serial, .word = partner });
    }
    return slot != 0 ? change_order(s, slot, NULL, e) : 0;
}

int do_retire(struct store *s, const struct effect *f, struct error *e)
{
    const struct undo_group *g = group_newest(s);
    size_t first = g->len;
    struct reader r;
    int rc = 0;
    reader_init(&r, f->text.data, f->text.len);
    while (rc == 0 && reader_left(&r) > 0) {
        struct span id = reader_bytes(&r);
        rc = check_id(id, "order", e);
        rc = rc != 0 ? rc : retire_order(s, id, e);
    }
    for (size_t i = first; rc == 0 && i < g->len; i++) {
        if (g->records[i].kind == UNDO_RETIRE && !ledger_is_retired(s, g->records[i].word)) {
            rc = error_set(e, ERR_CONFLICT, "orders that share a payment must be retired together");
        }
    }
    return rc;
}
