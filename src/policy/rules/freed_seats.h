/* Tracks the events at which the current call has released seats, so that their waiting lists can
 * be served. None of these functions raises. */
#ifndef USHER_POLICY_FREED_SEATS_H
#define USHER_POLICY_FREED_SEATS_H

#include "policy/vm/vm.h"

/* Records the events at which the effect will release seats. Call it before applying the effect,
 * because afterwards a moved order no longer shows its old seats. */
void freed_note_effect(struct policy *p, const struct effect *f);
/* Records all events of the order as having released seats. */
void freed_note_order(struct policy *p, const struct order *o);

#endif
