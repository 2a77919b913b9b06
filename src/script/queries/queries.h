/* Searches and reports. They run on the node that receives the request, on local data that is
 * derived from the store: the search index and the ledger's summaries. */
#ifndef USHER_SCRIPT_QUERIES_H
#define USHER_SCRIPT_QUERIES_H

#include "script/script_impl.h"

struct queries *queries_new(struct scripts *s); /* Returns NULL if memory runs out. */
void queries_free(struct queries *q);           /* `q` may be NULL. */
/* Starts updating the search index and the ledger's summaries, unless an update is in progress.
 * Call it a few times per second. */
void queries_tick(struct queries *q);

/* The functions below yield between slices of work. On failure they return nil, message, code.
 * MAY_RAISE */

/* Implements node.search(text, limit, event, after), where `event` and `after` are IDs or nil.
 * Returns two values: a list of the IDs of the newest matching orders that are older than the order
 * `after`, and whether there are more. */
int node_search(lua_State *L);
/* Implements node.totals{ sales =, bounds =, by = { FIELD = true }, only = { FIELD = value } }. The
 * options correspond to the members of struct report_run. Returns the report's rows in no
 * particular order. Each row has `interval` (counted from 1), the non-empty fields that it is
 * grouped by, and all sums. */
int node_totals(lua_State *L);

#endif
