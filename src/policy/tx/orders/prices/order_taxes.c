/* Checks the taxes of an order. See order_taxes.h. */
#include "policy/tx/orders/prices/order_taxes.h"

#include "base/assert.h"
#include "policy/objects/orders/statement.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/vm/vm_values.h"

#define RATES_MAX (3 * ORDER_CHARGES_MAX) /* Those of the order and of two quotes. */

struct tax_check {
    bool met_rates; /* The amounts were right before the change. */
    uint32_t count;
    int32_t rates[RATES_MAX];
};

static bool is_declared(const struct tax_check *check, int32_t rate)
{
    uint32_t i = 0;
    while (i < check->count && check->rates[i] != rate) {
        i++;
    }
    return i < check->count;
}

void tax_check_declare(struct tax_check *check, const struct charges *quoted)
{
    for (const struct charge *c = quoted->list; c < quoted->list + quoted->count; c++) {
        if (charge_is_tax(c) && !is_declared(check, c->rate)) {
            ASSERT(check->count < RATES_MAX);
            check->rates[check->count++] = c->rate;
        }
    }
}

/* Not inlined, because its stack frame is large. */
__attribute__((noinline)) struct tax_check *tax_check_begin(lua_State *L, const struct order *o)
{
    struct terms t;
    terms_push_order(L, &t, o);
    struct tax_check *check = lua_newuserdatauv(L, sizeof *check, 0);
    check->met_rates = statement_meets_rates(&t);
    check->count = 0;
    tax_check_declare(check, &t.charges);
    lua_remove(L, -2);
    return check;
}

/* Not inlined, because its stack frame is large. */
__attribute__((noinline)) void tax_check_end(lua_State *L, const struct tax_check *check,
                                             struct span id)
{
    struct terms t;
    terms_push_order(L, &t, vm_order(L, id));
    bool is_right = !check->met_rates || statement_meets_rates(&t);
    for (const struct charge *c = t.charges.list; c < t.charges.list + t.charges.count; c++) {
        is_right = is_right && (!charge_is_tax(c) || is_declared(check, c->rate));
    }
    if (!is_right) {
        vm_rejectf(L, ERR_CONFLICT,
                   "this change would put a wrong tax on the bill; cancel the tickets and sell "
                   "new ones instead");
    }
    lua_pop(L, 1);
}
