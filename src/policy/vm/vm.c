/* Accessors for the state of the policy VM and the rulesets of its active policy. */
#include <lauxlib.h>
#include <string.h>

#include "policy/vm/ruleset.h"
#include "policy/vm/vm.h"
#include "policy/vm/vm_values.h"

/* Returns the store. Raises an error if no command is running. */
struct store *vm_store(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (p->store == NULL) {
        luaL_error(L,
                   "there is no transaction here: tx can only be used while a command is running");
    }
    return p->store;
}

/* Returns whether the Lua file `name` is part of the engine or a built-in command. */
bool vm_is_engine_file(const char *name)
{
    return strncmp(name, "engine/", strlen("engine/")) == 0 ||
           strncmp(name, "commands/", strlen("commands/")) == 0;
}

/* Writes a random ID for a new order to `out`. Takes one of the IDs that were generated in advance,
 * or generates a new ID if none is left. */
void vm_new_order_id(struct policy *p, char out[ORDER_ID_BYTES])
{
    if (p->pregenerated.count > 0) {
        memcpy(out, p->pregenerated.ids[--p->pregenerated.count], ORDER_ID_BYTES);
    } else {
        random_order_id(&p->random, out);
    }
}

/* Returns the source location to report when a policy runs out of memory. This is the last location
 * at which the sandbox saw high memory use, or "policy.lua" if it recorded none. */
const char *vm_out_of_memory_location(lua_State *L)
{
    const char *at = sandbox_of(L)->high_memory_at;
    return at[0] != 0 ? at : "policy.lua";
}

/* ---- Rulesets -------------------------------------------------------------------------------- */

const char *const rule_verbs[VERBS] = { "take", "confirm", "reseat", "extend",
                                        "wait", "split",   "give",   "join" };

/* Returns the policy's ruleset with this name, or NULL. An empty name selects the default
 * ruleset. */
const struct ruleset *ruleset_find(const struct loaded_policy *policy, struct span name)
{
    if (name.len == 0) {
        return &policy->sets[0];
    }
    for (size_t i = 1; i < policy->sets_count; i++) {
        if (span_is(name, policy->sets[i].name)) {
            return &policy->sets[i];
        }
    }
    return NULL;
}

/* Returns the event's ruleset in the active policy. Raises CONFLICT if the policy does not define
 * it. */
const struct ruleset *ruleset_of(lua_State *L, const struct event *ev)
{
    const struct loaded_policy *policy = &vm_of(L)->active;
    const struct ruleset *set = ruleset_find(policy, ev->ruleset);
    if (set == NULL) {
        vm_rejectf(L, ERR_CONFLICT,
                   "event %.*s uses the ruleset '%.*s', which the policy '%s' does not define",
                   (int)ev->id.len, ev->id.data, (int)ev->ruleset.len, ev->ruleset.data,
                   policy->name);
    }
    return set;
}

const char *const hook_names[HOOKS] = { "take",   "confirm", "reseat", "release", "cancel",
                                        "expire", "split",   "give",   "pay",     "refund",
                                        "booked", "tick",    "forget" };

bool ruleset_exists(const struct loaded_policy *policy, struct span name)
{
    return name.len == 0 || ruleset_find(policy, name) != NULL;
}
