/* Limits how much data each plugin may store under its own keys. */
#ifndef USHER_POLICY_PLUGIN_QUOTA_H
#define USHER_POLICY_PLUGIN_QUOTA_H

#include <lua.h>

#include "base/buf.h"
#include "base/error.h"

struct policy;

/* Returns how much of a limit on a plugin's data or jobs the current call may fill. Guests get only
 * a part, so that they cannot stop the sales and refunds of staff. */
int64_t plugin_quota_share(const struct policy *p, int64_t limit);
/* Rejects the request with `e`, which tells an admin that such a limit is reached. A buyer gets
 * another message in its place. MAY_RAISE */
void plugin_quota_reject(lua_State *L, struct error *e);

/* Updates the recorded size of a plugin's data before `key` gets a value of `value_bytes` bytes. If
 * `value_bytes` is 0, the key is being deleted. Does nothing for a key that belongs to no plugin.
 * Rejects the transaction with LIMIT if the data would grow beyond the plugin's quota.
 * MAY_RAISE */
void plugin_quota_charge(lua_State *L, struct span key, size_t value_bytes);

#endif
