/* The `tx` object, through which commands read and change the store. */
#ifndef USHER_POLICY_TX_H
#define USHER_POLICY_TX_H

#include <lauxlib.h>

#include "policy/objects/places.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/vm/vm.h"

/* Creates the `tx` object. `more` is a NULL-terminated list of extra methods that the engine
 * implements. [-0, +0] */
void tx_open(lua_State *L, const luaL_Reg *more);
/* Discards the cached Lua table tx.user, so that the next access builds it again. Does not
 * raise. */
static inline void tx_invalidate_user(struct policy *p) { p->user_table.epoch = 0; }

/* ---- The C interface to tx:book -------------------------------------------------------------- */

/* Specifies whether a new order is a hold, and how long it lasts. */
struct hold {
    uint64_t ms;
    /* `held` is true if the order is a hold. `has_duration` is true if the caller has set the
     * hold's duration, `ms`. */
    bool held, has_duration;
};

/* Describes an order to create. The caller owns all members and has validated them: the customer is
 * a valid ID, the metadata is JSON within its size limit, and the seats and standing tickets in
 * `places` have no prices. */
struct new_order {
    struct span customer, metadata;
    struct places *places;
    struct hold hold;
    struct payment_details payment;
};

/* Creates an order as tx:book does: evaluates the rules, computes the price, stores the order and
 * runs its hooks. Writes the order's ID to `id`. If this raises an error, the caller must undo the
 * state changes made so far. [-0, +0] */
void take_new_order(lua_State *L, const struct new_order *order, char id[ORDER_ID_BYTES]);

/* ---- Methods --------------------------------------------------------------------------------- */

/* The methods of `tx`, grouped by source file. Each list is terminated by a NULL name. */

extern const luaL_Reg tx_index_methods[];
extern const luaL_Reg tx_read_methods[], tx_write_methods[], tx_order_methods[], tx_admin_methods[],
    tx_attempt_methods[], tx_codes_methods[], tx_field_methods[];
extern const luaL_Reg tx_job_methods[];
extern const luaL_Reg tx_ledger_methods[], tx_copy_methods[], tx_bill_methods[];
/* Implements tx:chart_put(id, layout), which creates a seating chart. `layout` is {rows = {...},
 * areas = {...}}, {encoded = TEXT} with a prebuilt chart in base64, or what tx:chart_encode has
 * returned. */
int tx_chart_put(lua_State *L);
/* Implements tx:chart_encode(layout, with_plan), which builds a chart without storing it. */
int tx_chart_encode(lua_State *L);
/* Implements tx:event_rechart(event, chart, places), which replaces an event's seating chart and
 * returns {kept=, moved=, renamed=, lost=}. If an occupied seat has no match in the new chart, the
 * seat is listed in `lost` and nothing changes. Returns nil if any node runs a version of Usher
 * that is too old to support this change. */
int tx_event_rechart(lua_State *L);
/* Implements tx:event_reseat(event, chart, places, numbers), which does the same without a report.
 * It takes the new seats by their numbers, and so needs no Lua value for each seat. */
int tx_event_reseat(lua_State *L);
/* Returns whether an expired hold has lost places because a new chart lacks them. [-0, +0] */
bool rechart_took_places(lua_State *L, struct span order);
/* tx:chart_remove(id) deletes a chart. */
int tx_chart_remove(lua_State *L);
/* tx:chart_plan(id) returns {rows=, areas=}, or nothing if the chart does not exist. */
int tx_chart_plan(lua_State *L);
/* Implements tx:swap. A hook or the ledger may reject the swap after it was applied. All effects
 * are then undone, even if the script catches the error. */
int tx_swap(lua_State *L);
/* Implements tx:give, which transfers an order to another customer. If an error is raised, all
 * state changes made by the method are undone. */
int tx_give(lua_State *L);
/* tx:judge{verb=, customer=, seats=, leaves=, order=, metadata=, event=, hold=, price=, count=,
 * trace=, rules=} evaluates a hypothetical request without applying it. It returns true, or nil and
 * the rejection. The verb "take" stands for a new order, which is a hold if the option `hold` is
 * given and a booking otherwise. The verb "wait" (joining a waiting list) needs `count` instead of
 * `seats`. With `price = true`, three more values are returned: the total, the tickets' subtotal
 * and the charges. With `rules = false`, the rules are skipped. With `trace = true`, the rules'
 * results appear in a dry run's trace. */
int tx_judge(lua_State *L);

#endif
