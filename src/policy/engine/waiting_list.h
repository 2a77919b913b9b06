/* Offers the seats that a transaction releases to waiting lists. None of these functions raises. */
#ifndef USHER_POLICY_WAITING_LIST_H
#define USHER_POLICY_WAITING_LIST_H

#include "policy/engine/engine.h"

/* Serves the waiting lists of the events at which the current call released seats. This is a
 * separate Lua run: if it fails, only its own effects are undone. */
void waiting_serve(struct policy *p);
/* Selects an unfinished round (a pass over one waiting list), rotating among the events. Returns
 * false if there is none. */
bool waiting_find_round(struct policy *p, const struct store *s);
/* Continues the round that waiting_find_round() selected, or drops it if it cannot make
 * progress. */
void waiting_go_on(struct policy *p);

#endif
