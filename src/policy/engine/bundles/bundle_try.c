/* Validates a bundle before deployment by loading it next to the active policy. */
#include "policy/engine/bundles/bundle_try.h"

#include <lauxlib.h>
#include <string.h>

#include "policy/engine/loading/load.h"
#include "policy/vm/vm_values.h"

/* Rejects, before deployment, command names that registry_add() would later reject on every
 * node. */
static void check_commands(lua_State *L, const struct loaded_policy *tried)
{
    const struct registry *registry = engine_of(vm_of(L))->registry;
    lua_rawgeti(L, LUA_REGISTRYINDEX, tried->commands);
    lua_pushnil(L);
    while (lua_next(L, -2)) {
        struct span name = vm_check_span(L, -2, "a command's name");
        const struct command_def *def = registry_owner(registry, name);
        if (def != NULL && (def->kind == COMMAND_NODE || strcmp(def->group, "policy") == 0)) {
            luaL_error(L, "command '%s': that name belongs to the node; choose another",
                       lua_tostring(L, -2));
        }
        lua_pushliteral(L, "group");
        lua_rawget(L, -2);
        if (span_is(lua_isstring(L, -1) ? vm_to_span(L, -1) : span_of(""), "policy")) {
            luaL_error(L, "command '%s': the group `policy` belongs to the node; choose another",
                       lua_tostring(L, -3));
        }
        lua_pop(L, 2);
    }
    lua_pop(L, 1);
}

/* Pushes the ID of an event whose ruleset the bundle lacks, or nil. Every request for such an event
 * would fail with CONFLICT. [-0, +1] */
static void push_event_without_rules(lua_State *L, const struct loaded_policy *tried)
{
    const struct event *ev = NULL;
    while ((ev = store_event_next(vm_store(L), ev)) != NULL) {
        sandbox_charge(L, 1);
        if (!ruleset_exists(tried, ev->ruleset)) {
            vm_push_span(L, ev->id);
            return;
        }
    }
    lua_pushnil(L);
}

void bundle_try(lua_State *L, struct span bundle)
{
    struct policy *p = vm_of(L);
    struct loaded_policy *tried = &engine_of(p)->tried;
    load_free(p, tried); /* An earlier attempt may have been aborted before it could free this. */
    (void)lua_gc(L, LUA_GCCOLLECT);
    size_t before = p->sb.memory_bytes;
    load_bundle(L, bundle, tried);
    check_commands(L, tried);
    push_event_without_rules(L, tried);
    lua_pushstring(L, tried->name);
    (void)lua_gc(L, LUA_GCCOLLECT);
    size_t kept = p->sb.memory_bytes > before ? p->sb.memory_bytes - before : 0;
    load_free(p, tried);
    if (kept > POLICY_LOADED_BYTES_MAX) {
        luaL_error(L, "policy.lua: it keeps %d MiB once loaded; at most %d are allowed",
                   (int)(kept >> 20), (int)(POLICY_LOADED_BYTES_MAX >> 20));
    }
}
