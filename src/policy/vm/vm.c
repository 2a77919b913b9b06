/* Accessors for the state of the policy VM and the rulesets of its active policy. */
#include <lauxlib.h>
#include <string.h>

#include "policy/vm/ruleset.h"
#include "policy/vm/vm.h"
#include "policy/vm/vm_values.h"

struct store *vm_store(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (p->store == NULL) {
        luaL_error(L,
                   "there is no transaction here: tx can only be used while a command is running");
    }
    return p->store;
}

bool vm_is_engine_file(const char *name)
{
    return strncmp(name, "engine/", strlen("engine/")) == 0 ||
           strncmp(name, "features/", strlen("features/")) == 0 ||
           strncmp(name, "base/", strlen("base/")) == 0;
}

void vm_new_order_id(struct policy *p, char out[ORDER_ID_BYTES])
{
    if (p->pregenerated.count > 0) {
        memcpy(out, p->pregenerated.ids[--p->pregenerated.count], ORDER_ID_BYTES);
    } else {
        random_order_id(&p->random, out);
    }
}

const char *vm_out_of_memory_location(lua_State *L)
{
    const char *at = sandbox_of(L)->high_memory_at;
    return at[0] != 0 ? at : "policy.lua";
}

/* ---- Rulesets -------------------------------------------------------------------------------- */

const char *const rule_verbs[VERBS] = { "take", "confirm", "reseat", "extend",
                                        "wait", "split",   "give",   "join" };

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

const struct ruleset *ruleset_of(lua_State *L, const struct event *ev)
{
    const struct loaded_policy *policy = vm_policy(vm_of(L));
    const struct ruleset *set = ruleset_find(policy, ev->ruleset);
    if (set == NULL && policy != &vm_of(L)->active) {
        return &policy->sets[0]; /* party_quote.c has checked that all its rulesets price alike. */
    }
    if (set == NULL) {
        vm_rejectf(L, ERR_CONFLICT,
                   "event %.*s uses the ruleset '%.*s', which the policy '%s' does not define",
                   (int)ev->id.len, ev->id.data, (int)ev->ruleset.len, ev->ruleset.data,
                   policy->name);
    }
    return set;
}

const char *const hook_names[HOOKS] = { HOOK_NAMES };

bool ruleset_exists(const struct loaded_policy *policy, struct span name)
{
    return name.len == 0 || ruleset_find(policy, name) != NULL;
}

void policy_set_venue_zone(struct policy *p, const char *zone) { p->venue_zone = zone; }

void policy_accept_comps(struct policy *p, bool accepts) { p->accepts_comps = accepts; }

void policy_explain_quotas(struct policy *p) { p->explains_quotas = true; }

bool vm_hides(const struct policy *p, const struct order *o)
{
    const struct hidden_holds *hidden = &p->rule_state.hidden;
    if (hidden->customer.len == 0 || o->status != ORDER_HELD ||
        !span_eq(order_customer(o), hidden->customer)) {
        return false;
    }
    for (uint32_t i = 0; i < o->places_count; i++) {
        if (o->places[i].event == hidden->event) {
            return true;
        }
    }
    return false;
}
