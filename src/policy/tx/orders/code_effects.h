/* Determines which of a request's discount and presale codes have an effect, so that the response
 * can report mistyped codes. This module also applies the codes that a customer enters when
 * confirming a hold. */
#ifndef USHER_POLICY_CODE_EFFECTS_H
#define USHER_POLICY_CODE_EFFECTS_H

#include "policy/rules/rules.h"

/* Records which discount and presale codes change the price of the request `ask`. If `rules` is
 * true, a code also counts if it changes whether the rules accept the request. Call it before the
 * request is applied. [-0, +0] */
void code_effects_find(lua_State *L, const struct ask *ask, bool rules);

/* Applies the request's discount codes to the hold `id` before it is confirmed. The price changes
 * by the difference that the codes make. If the price changes, the "reseat" hook runs, although the
 * seats stay the same. If `rules` is true, the "reseat" rules run too. `metadata` is the request's
 * metadata, and may be empty. [-0, +0] */
void code_effects_confirm(lua_State *L, struct span id, struct span metadata, bool rules);

/* Returns which discount and presale codes tx:codes must currently omit. The field `hiding` counts
 * only if the current call has set it. An earlier call may have been aborted for exceeding its
 * budget before it could reset the field. */
static inline enum hidden_codes code_effects_hiding(const struct policy *p)
{
    return p->code_effects.epoch == p->epoch ? p->code_effects.hiding : HIDE_NO_CODES;
}

/* Removes the discount and presale codes that are being tested from the table {code = true} on top
 * of the stack. The policy then runs without these codes, which shows whether they have an effect.
 * [-0, +0] */
void code_effects_hide(lua_State *L);

/* tx:code_applied(code) records that this discount or presale code of the request had an effect. */
int tx_code_applied(lua_State *L);

#endif
