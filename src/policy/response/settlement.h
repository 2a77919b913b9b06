/* The member `settlement` of a response, which says what to collect and what to hand back. It is
 * computed from a request's ledger entries, so it also covers the commands of policies and plugins.
 * lua/features/payments/types.lua describes its fields. */
#ifndef USHER_POLICY_SETTLEMENT_H
#define USHER_POLICY_SETTLEMENT_H

#include <lua.h>

#include "store/store.h"

/* What a request has written. */
struct settled_request {
    struct ledger_range entries;
    uint64_t index;    /* The request's log index. */
    const char *guest; /* A guest's customer ID, which is "" if it is unknown. Otherwise NULL. */
};

/* Returns the settlement as JSON text for the command's return value, which is on top of the stack.
 * It is empty if the request has changed no money, and valid until the next call. If the value has
 * orders, those of other customers are left out, such as that of the seller of a resold ticket,
 * unless they now cost more and the sender is no guest. Raises an error if memory runs out. [-0,
 * +0] */
struct span settlement_of_value(lua_State *L, const struct settled_request *request);
/* The same for a response that is the order `o`. */
struct span settlement_of_order(lua_State *L, const struct settled_request *request,
                                const struct order *o);
/* lua/usher/types/tx.lua describes it. */
int tx_settlement_of(lua_State *L);

#endif
