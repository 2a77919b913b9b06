/* Reads the changed orders from the undo records. It cannot fail. */
#include "store/changed_orders.h"

#include <string.h>

#include "base/mem.h"
#include "store/records/records.h"
#include "store/undo.h"

/* Every other effect makes a version without a stamp. */
static bool is_stamp(const struct order *o) { return o != NULL && o->stamp_distance != 0; }

void store_tx_changed_orders(const struct store *s, changed_order_cb cb, void *arg)
{
    ASSERT(s->tx_open);
    const struct undo_group *g = group_newest(s);
    for (size_t i = s->tx_start; i < g->len; i++) {
        const struct undo *u = &g->records[i];
        if ((u->kind == UNDO_ORDER || u->kind == UNDO_RENUMBER) && !is_stamp(u->new.p)) {
            cb(arg, u->old.p, u->new.p);
        }
    }
}

struct changed_slot {
    const struct order *last; /* NULL as long as only ledger entries are known. */
    uint32_t slot;            /* 0 in a free cell. */
    bool gone, is_reported;
};

/* A hash table with open addressing, which is at most half full. */
struct changed_slots {
    struct changed_slot *cells;
    size_t mask;
};

/* Returns the slot's cell, or the free cell in which it belongs. */
static struct changed_slot *cell_of(const struct changed_slots *t, uint32_t slot)
{
    size_t i = (size_t)(slot * UINT64_C(0x9e3779b97f4a7c15) >> 32) & t->mask;
    while (t->cells[i].slot != 0 && t->cells[i].slot != slot) {
        i = (i + 1) & t->mask;
    }
    return &t->cells[i];
}

static void collect_slots(const struct changed_slots *t, const struct undo_group *g)
{
    for (const struct undo *u = g->records; u < g->records + g->len; u++) {
        if (!undo_changes_order(u)) {
            continue;
        }
        struct changed_slot *cell = cell_of(t, u->number);
        cell->slot = u->number;
        if (u->kind != UNDO_LEDGER) {
            cell->gone = u->new.p == NULL;
            cell->last = cell->gone ? u->old.p : u->new.p;
        }
    }
}

/* An order that has only got ledger entries is in the store, unless a later log entry has replaced
 * that version. */
static void find_replaced_versions(const struct changed_slots *t, const struct undo_group *later)
{
    for (const struct undo *u = later->records; u < later->records + later->len; u++) {
        if (undo_changes_order(u) && u->kind != UNDO_LEDGER) {
            struct changed_slot *cell = cell_of(t, u->number);
            if (cell->slot != 0 && cell->last == NULL) {
                cell->last = u->old.p;
            }
        }
    }
}

static void report_group(const struct store *s, unsigned nth, entry_order_cb cb, void *arg)
{
    ASSERT(store_groups_in_flight(s) > 0 && !s->rewound);
    const struct undo_group *g = group_nth(s, nth);
    if (g->len == 0) {
        return;
    }
    size_t cells = 2;
    while (cells < 2 * g->len) {
        cells *= 2;
    }
    const struct changed_slots t = { mem_must_alloc(sizeof *t.cells * cells), cells - 1 };
    memset(t.cells, 0, sizeof *t.cells * cells);
    collect_slots(&t, g);
    for (unsigned i = nth + 1; i < s->groups_len; i++) {
        if (group_nth(s, i)->len > 0) {
            find_replaced_versions(&t, group_nth(s, i));
        }
    }
    for (const struct undo *u = g->records; u < g->records + g->len; u++) {
        struct changed_slot *cell = undo_changes_order(u) ? cell_of(&t, u->number) : NULL;
        if (cell != NULL && !cell->is_reported) {
            cell->is_reported = true;
            cb(arg, cell->last != NULL ? cell->last : record_at(s, cell->slot)->v, cell->gone);
        }
    }
    mem_free(t.cells);
}

void store_changed_orders(const struct store *s, entry_order_cb cb, void *arg)
{
    report_group(s, 0, cb, arg);
}

void store_newest_changed_orders(const struct store *s, entry_order_cb cb, void *arg)
{
    report_group(s, s->groups_len - 1, cb, arg);
}
