/* Copies a user for objects that outlive the user's request or connection, and exposes the user to
 * Lua. */
#include "script/tasks/user.h"

#include <string.h>

#include "base/mem.h"
#include "sandbox/lua_json.h"
#include "script/tasks/await.h"

void user_keep(struct kept_user *kept, const struct policy_user *user)
{
    size_t n = 0;
    while (user->roles != NULL && user->roles[n] != NULL) {
        n++;
    }
    kept->name = mem_strndup(user->name.data != NULL ? user->name.data : "", user->name.len);
    kept->roles = mem_must_alloc((n + 1) * sizeof *kept->roles);
    for (size_t i = 0; i < n; i++) {
        kept->roles[i] = mem_strndup(user->roles[i], strlen(user->roles[i]));
    }
    kept->roles[n] = NULL;
    kept->user = *user;
    kept->user.name = span_make(kept->name, user->name.len);
    kept->user.roles = (const char *const *)kept->roles;
}

void user_drop(struct kept_user *kept)
{
    for (char **role = kept->roles; *role != NULL; role++) {
        mem_free(*role);
    }
    mem_free(kept->roles);
    mem_free(kept->name);
}

void push_context(lua_State *L, const struct policy_user *user)
{
    lua_newtable(L);
    lua_newtable(L);
    lua_pushlstring(L, user->name.data != NULL ? user->name.data : "", user->name.len);
    lua_setfield(L, -2, "name");
    lua_pushstring(L, access_name(user->access));
    lua_setfield(L, -2, "access");
    lua_newtable(L);
    for (lua_Integer i = 0; user->roles != NULL && user->roles[i] != NULL; i++) {
        lua_pushstring(L, user->roles[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "roles");
    lua_setfield(L, -2, "user");
}
