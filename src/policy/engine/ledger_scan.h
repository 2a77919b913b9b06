/* The part of state_scan() that reads the ledger. */
#ifndef USHER_POLICY_LEDGER_SCAN_H
#define USHER_POLICY_LEDGER_SCAN_H

#include "policy/engine/row_sink.h"
#include "store/store.h"

struct scan_progress {
    struct row_sink sink;
    int64_t done, total; /* Events, orders and ledger entries. */
};

/* Counts one object. MAY_RAISE */
static inline void scan_advance(struct scan_progress *p)
{
    if (++p->done % 1024 == 0) {
        ROW_PUT(p->sink, cell_int(p->done), cell_int(p->total));
    }
}

/* `visitor` is a stack index. Returns the number of the last entry that is not retired, or 0. It
 * leaves values on the stack. MAY_RAISE */
uint32_t ledger_scan(lua_State *L, int visitor, const struct store *s, struct scan_progress *p);

#endif
