/* Passes the buyer's answers to checkout questions from a request to
 * lua/engine/answers.lua. */
#ifndef USHER_POLICY_REQUEST_ANSWERS_H
#define USHER_POLICY_REQUEST_ANSWERS_H

#include "policy/vm/vm.h"

/* Returns the JSON text of the request's `answers` argument (the buyer's answers to checkout
 * questions). Returns an empty span if there is none, or if a hook or a waiting list is creating
 * the order. Does not raise. */
struct span answers_of_request(const struct policy *p);
/* Validates the request's answers to checkout questions, and stores them in the new order at the
 * absolute stack index `order`. Rejects a guest's booking that lacks a required answer. [-0, +0] */
void answers_save(lua_State *L, int order);

#endif
