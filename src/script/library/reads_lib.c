/* The part of the `node` table (node_lib.c) that only reads the store, the commands and the
 * configuration. It needs no cluster, so a spec's script host has it too. */
#include "command/permission.h"
#include "sandbox/lua_json.h"
#include "script/library/library.h"
#include "script/live_profile.h"
#include "script/queries/queries.h"
#include "script/tasks/task.h"

static struct span config_json(const struct scripts *s)
{
    return s->live != NULL ? buf_span(&s->live->config.json) : span_of(s->config_json);
}

/* Implements node.config(), which returns this node's configuration as a table. */
static int node_config(lua_State *L)
{
    lua_json_decode(L, config_json(script_vm(L)->scripts));
    return 1;
}

/* Implements node.config_text(), which returns the same as JSON. */
static int node_config_text(lua_State *L)
{
    struct span json = config_json(script_vm(L)->scripts);
    lua_pushlstring(L, json.data, json.len);
    return 1;
}

/* Implements node.stored(key), which returns the value of a key in this node's store, or nothing.
 * On the leader, the value may not be committed yet. */
static int node_stored(lua_State *L)
{
    struct span value;
    if (!store_kv(script_store(L), span_of(luaL_checkstring(L, 1)), &value)) {
        return 0;
    }
    lua_json_decode(L, value);
    return 1;
}

/* Implements node.stored_key(prefix, n), which returns the nth key with this prefix, or nothing. */
static int node_stored_key(lua_State *L)
{
    struct span key = store_key_at(script_store(L), span_of(luaL_checkstring(L, 1)),
                                   (uint64_t)luaL_checkinteger(L, 2) - 1);
    if (key.len == 0) {
        return 0;
    }
    lua_pushlstring(L, key.data, key.len);
    return 1;
}

/* Implements node.commands(): returns all command definitions, sorted by name. */
static int node_commands(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    size_t n = registry_count(s->registry);
    lua_createtable(L, (int)n, 0);
    for (size_t i = 0; i < n; i++) {
        script_push_definition(L, registry_at(s->registry, i));
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
    return 1;
}

/* Implements node.command(name): returns the definition with this name or alias, or nil. */
static int node_command(lua_State *L)
{
    size_t len;
    const char *name = luaL_checklstring(L, 1, &len);
    const struct command_def *def =
        registry_find(script_vm(L)->scripts->registry, span_make(name, len));
    if (def == NULL) {
        lua_pushnil(L);
    } else {
        script_push_definition(L, def);
    }
    return 1;
}

/* Implements node.may(name): returns whether the current user may run the command. */
static int node_may(lua_State *L)
{
    struct span name;
    name.data = luaL_checklstring(L, 1, &name.len);
    const struct command_def *def = registry_find(script_vm(L)->scripts->registry, name);
    lua_pushboolean(L, def != NULL && user_may_run(&task_current(L)->user, def));
    return 1;
}

void script_push_node_reads(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "search", node_search },
        { "orders_mentioning", node_orders_mentioning },
        { "keys_mentioning", node_keys_mentioning },
        { "totals", node_totals },
        { "config", node_config },
        { "config_text", node_config_text },
        { "commands", node_commands },
        { "command", node_command },
        { "may", node_may },
        { "stored", node_stored },
        { "stored_key", node_stored_key },
        { NULL, NULL },
    };
    luaL_newlib(L, functions);
    push_runtime(L, "require_builtin");
    lua_setfield(L, -2, "require");
}
