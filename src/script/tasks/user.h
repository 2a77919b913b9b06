/* A copy of a user, for objects that outlive the user's request or connection (user.c). */
#ifndef USHER_SCRIPT_USER_H
#define USHER_SCRIPT_USER_H

#include <lua.h>

#include "command/request.h"

/* A user that owns its name and roles. */
struct kept_user {
    struct policy_user user; /* Points into `name` and `roles`. */
    char *name, **roles;
};

void user_keep(struct kept_user *kept, const struct policy_user *user);
void user_drop(struct kept_user *kept);
/* [-0, +1] Pushes a command's `ctx` table: { user = { name, access, roles } }. MAY_RAISE */
void push_context(lua_State *L, const struct policy_user *user);

#endif
