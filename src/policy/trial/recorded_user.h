/* Finds the permissions of the user who sent a recorded request, so that the request can be
 * replayed under a new policy. They must be looked up because the log stores only the user's
 * name. */
#ifndef USHER_POLICY_RECORDED_USER_H
#define USHER_POLICY_RECORDED_USER_H

#include "command/request.h"
#include "policy/trial/rehearse.h"

/* Returns the user with this name: a configured user from o->users, an API key in the replayed
 * state `s`, a guest, a plugin, or the node itself. Any other name gets o->other_access. The result
 * points into `o` and `name`. */
struct policy_user recorded_user(const struct rehearse_options *o, const struct store *s,
                                 struct span name);

#endif
