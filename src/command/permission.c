/* Implements the permission checks of permission.h. */
#include "command/permission.h"

int command_staff_role(const struct command_def *def)
{
    if (def->access == ACCESS_PUBLIC) {
        return STAFF_DOOR;
    }
    if (def->staff_role != STAFF_UNSET) {
        return def->staff_role;
    }
    if (def->audience == AUDIENCE_USHER) {
        return STAFF_NONE; /* Only Usher's or a plugin's own code needs such a step. */
    }
    if (def->access == ACCESS_CLIENT) {
        return STAFF_CASHIER;
    }
    /* By default, the staff role `manager` may run transaction commands that need operator access.
     * It may not run node commands that need operator access, because those inspect and control the
     * cluster. */
    return def->access == ACCESS_OPERATOR && def->kind == COMMAND_TRANSACTION ? STAFF_MANAGER
                                                                              : STAFF_NONE;
}

bool user_meets(const struct policy_user *user, int access, int staff_role)
{
    return user->access >= access || (staff_role != STAFF_UNSET && user->staff_role >= staff_role);
}

bool user_may_run(const struct policy_user *user, const struct command_def *def)
{
    return user->access >= def->access || user->staff_role >= command_staff_role(def);
}

int user_check_command(const struct policy_user *user, const struct command_def *def,
                       struct error *e)
{
    if (user_may_run(user, def)) {
        return 0;
    }
    if (user->staff_role != STAFF_UNSET) {
        /* The message states the staff role that the command needs. If no staff role may run the
         * command, the message states the required access level instead. */
        int needed_role = command_staff_role(def);
        (void)error_set(e, ERR_NOPERM, "`%s` needs %s `%s`; user %.*s has the staff role `%s`",
                        def->name, needed_role == STAFF_NONE ? "access" : "the staff role",
                        needed_role == STAFF_NONE ? access_name(def->access)
                                                  : staff_role_name(needed_role),
                        SPAN_ARG(user->name), staff_role_name(user->staff_role));
    } else if (user->name.len == 0) {
        (void)error_set(e, ERR_NOAUTH, "`%s` needs a user with access `%s`", def->name,
                        access_name(def->access));
        error_hint(e, "log in first: --user NAME in a shell, or AUTH USER PASSWORD");
    } else {
        (void)error_set(e, ERR_NOPERM, "`%s` needs access `%s`; user %.*s has `%s`", def->name,
                        access_name(def->access), SPAN_ARG(user->name), access_name(user->access));
        error_hint(e, "an admin can raise this user's `access` in config.lua, or add another key");
    }
    return e->code;
}

int user_nearest_level(const struct policy_user *user)
{
    if (user->staff_role == STAFF_UNSET) {
        return user->access;
    }
    return user->staff_role == STAFF_DOOR ? ACCESS_CLIENT : ACCESS_OPERATOR;
}

bool user_may_see_drafts(const struct policy_user *user)
{
    return user_nearest_level(user) >= ACCESS_OPERATOR && user->guest == NULL;
}
