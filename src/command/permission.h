/* Decides whether a user may run a command or use an HTTP route.
 *
 * A user's permissions come from either an access level or a staff role. For a user with a staff
 * role, the `access` field holds the lowest level, ACCESS_PUBLIC. Code that checks only `access`
 * thus grants a staff user no more than public access. */
#ifndef USHER_COMMAND_PERMISSION_H
#define USHER_COMMAND_PERMISSION_H

#include "command/request.h"

/* Returns the lowest staff role that may run a command, or STAFF_NONE if no role may. If the
 * command declares no role, the role is derived from its access level and kind. */
int command_staff_role(const struct command_def *def);
/* Returns whether the user has the access level `access`, or a role of at least `staff_role`. If
 * `staff_role` is STAFF_UNSET, only the access level counts. */
bool user_meets(const struct policy_user *user, int access, int staff_role);
bool user_may_run(const struct policy_user *user, const struct command_def *def);
/* Returns 0 if the user may run the command. Otherwise sets `e` and returns ERR_NOAUTH for an
 * anonymous user, or ERR_NOPERM. */
int user_check_command(const struct policy_user *user, const struct command_def *def,
                       struct error *e);
/* Returns the access level that determines which data the user may see, such as draft events. The
 * level is `client` for door staff and `operator` for other staff. A user without a staff role
 * keeps their own level. The result is the level that Lua code sees. Never use it to decide whether
 * the user may run a command. */
int user_nearest_level(const struct policy_user *user);
/* Returns whether the user may see draft events. Operators and admins may, unless they are acting
 * for a guest of the shop. */
bool user_may_see_drafts(const struct policy_user *user);

#endif
