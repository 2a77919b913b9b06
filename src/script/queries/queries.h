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

/* Implements node.search(text, limit, event, after, discreet, labels_only), which searches for
 * orders. Returns the IDs of the newest `limit` matches as a list, and whether there are more.
 * `event` is nil, or the ID of the only event to search. `after` is nil, or the ID of an order;
 * then only older orders match. For the last two arguments, see struct search_query. */
int node_search(lua_State *L);
/* Implements node.orders_mentioning(address), which is like node.search for the newest 1,000 orders
 * that mention an email address (mentions.h). */
int node_orders_mentioning(lua_State *L);
/* Implements node.keys_mentioning(address, after, prefix), which reads the keys with the prefix
 * that follow `after`, and their values. Returns the keys of those that mention the address. */
int node_keys_mentioning(lua_State *L);
/* Implements node.totals(options), which computes a report from the ledger. The options `report`,
 * `bounds`, `by`, `only`, `last`, `entries`, `skip` and `list` set the inputs of struct report_run,
 * in that order. `by` maps field names to true, and `only` maps field names to required values. The
 * last four are optional. The report "pace" also takes `event_days`, which maps IDs to days, and
 * `days_max`.
 *
 * Returns the report's rows in no particular order, and the last entry that the report covers. Each
 * row has its `interval` (counted from 1), its `number` and all sums. It also has each field named
 * in `by`, unless that field is empty. With `list`, the rows are ledger entries instead. Each has
 * the `lines` of its bill, or the amount sold as `not_recorded`. A `correction` has the time of the
 * payment or refund that it corrects as `corrects_at`. */
int node_totals(lua_State *L);

#endif
