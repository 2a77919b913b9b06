/* Looks up rulesets in a loaded policy. */
#include "policy/vm/ruleset.h"

#include "policy/vm/refuse.h"
#include "policy/vm/vm.h"

const char *const rule_verbs[VERBS] = { "take", "confirm", "reseat", "extend",
                                        "wait", "split",   "give" };

const struct ruleset *ruleset_of(lua_State *L, const struct event *ev)
{
    const struct loaded_policy *a = &vm_of(L)->active;
    if (ev->ruleset.len == 0) {
        return &a->sets[0];
    }
    for (size_t i = 1; i < a->sets_count; i++) {
        if (span_is(ev->ruleset, a->sets[i].name)) {
            return &a->sets[i];
        }
    }
    vm_refusef(L, ERR_CONFLICT, "event %.*s wants the rules '%.*s', which the policy '%s' lacks",
               (int)ev->id.len, ev->id.data, (int)ev->ruleset.len, ev->ruleset.data, a->name);
    return NULL;
}

bool ruleset_exists(const struct loaded_policy *a, struct span name)
{
    bool found = name.len == 0;
    for (size_t i = 1; i < a->sets_count && !found; i++) {
        found = span_is(name, a->sets[i].name);
    }
    return found;
}
