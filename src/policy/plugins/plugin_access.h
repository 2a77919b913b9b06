/* Decides which commands a plugin's jobs, routes and timers may call. They run as the user
 * plugin:NAME. The decision uses the store, so the leader repeats it for a forwarded request. */
#ifndef USHER_POLICY_PLUGIN_ACCESS_H
#define USHER_POLICY_PLUGIN_ACCESS_H

#include "command/request.h"
#include "store/store.h"

#define PLUGIN_USER_PREFIX "plugin:"
/* The only role of a plugin's user. It distinguishes that user from an ordinary one whose name also
 * starts with PLUGIN_USER_PREFIX. */
#define PLUGIN_ROLE        "plugin"

bool user_is_plugin(const struct policy_user *user);
/* Returns whether a record from plugin_record() is that of an enabled plugin. */
bool plugin_record_enabled(struct span record);
/* Returns 0 if the plugin of this user is enabled and may call the command, or else ERR_NOPERM. It
 * may call its own commands, those for its jobs and keys, and those in `needs.commands` that do not
 * need admin access. */
int plugin_check_call(const struct store *s, const struct registry *r,
                      const struct policy_user *user, const struct command_def *def,
                      struct error *e);

#endif
