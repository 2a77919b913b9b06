/* Determines which of a request's discount and presale codes have an effect, so that the response
 * can report mistyped codes. It also applies the codes that are given when a hold is confirmed. */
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

/* Returns which discount and presale codes tx:codes must currently omit. A value left over from an
 * earlier call is ignored, because a call that runs out of budget is aborted before it can reset
 * the value. */
static inline enum hidden_codes code_effects_hiding(const struct policy *p)
{
    return p->code_effects.epoch == p->epoch ? p->code_effects.hiding : HIDE_NO_CODES;
}

/* Hides from the policy the discount and presale codes whose effect is being tested, by removing
 * them from the table {code = true} on top of the stack. [-0, +0] */
void code_effects_hide(lua_State *L);

/* tx:code_applied(code) records that this discount or presale code of the request had an effect. */
int tx_code_applied(lua_State *L);

#endif
