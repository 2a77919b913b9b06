/* The warning about a policy's charges, which `usher policy check` shows without a cluster. */
#ifndef USHER_POLICY_CHARGE_WARNING_H
#define USHER_POLICY_CHARGE_WARNING_H

#include "policy/policy.h"

/* Appends the warning about the active policy's charges to `out`, if there is one. Returns 0 or an
 * error code. */
int charge_warning(struct policy *p, struct buf *out, struct error *e);

#endif
