/* The C representation of a loaded policy and its rulesets. Each event uses one ruleset. */
#ifndef USHER_POLICY_RULESET_H
#define USHER_POLICY_RULESET_H

#include <lua.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/error.h"
#include "base/limits.h"
#include "policy/vm/hook_list.h"
#include "store/store.h"

/* The kinds of request that rules can evaluate. */
enum verb {
    VERB_TAKE,
    VERB_CONFIRM,
    VERB_RESEAT,
    VERB_EXTEND,
    VERB_WAIT,
    VERB_SPLIT,
    VERB_GIVE,
    VERB_JOIN,
    VERBS
};
extern const char *const rule_verbs[VERBS];
extern const char *const hook_names[HOOKS];

/* The ruleset of the events that belong to a production (a show with several dates). A feature adds
 * it to every policy (`rulesets` in lua/features/assembly/start.lua). */
#define PRODUCTIONS_RULESET "usher.productions"

/* A summary of the kinds of rules that a list contains. */
struct rule_flags {
    bool verbs[VERBS]; /* For each verb, whether any rule applies to it. */
    bool seat;         /* Some rule has a `seat` function. */
    bool overbook;     /* Some rule lets areas exceed their capacity. */
    bool keep;         /* Some rule runs on a changed booking at the end of a request. */
    bool always;       /* Some such rule also runs on the customer's other bookings. */
};

struct charges; /* Defined in policy/objects/orders/charges.h. */

/* The `int` fields are Lua registry references, with LUA_NOREF meaning that there is none. */
struct ruleset {
    char *name;           /* The ruleset's name, or "" for the policy's default ruleset. */
    int ref;              /* The ruleset's Lua table. */
    int hooks[HOOKS];     /* The hook functions. */
    int price;            /* The price function. */
    int charges_function; /* The function that computes an order's charges. */
    /* A fixed list of charges, which the ruleset owns, or NULL. A ruleset has either this list or a
     * `charges` function. */
    struct charges *charges;
    /* The ruleset has the policy's own charges, and shares them with the others that do. */
    bool inherits_charges;
    /* `own_rules` describes only this ruleset's rules. `has_rules` and `seat_rules` also include
     * the rules of plugins. */
    struct rule_flags own_rules;
    bool has_rules[VERBS]; /* For each verb, whether any rule applies to it. */
    bool seat_rules;       /* Some rule has a `seat` function. */
    /* True if some rule allows selling more standing tickets than an area's capacity. That rule
     * enforces a limit of its own. */
    bool overbook;
    uint64_t hold_ttl_ms; /* Default duration of a hold. */
    uint64_t hold_max_ms; /* Maximum total duration of a hold. */
};

/* Built-in hooks that follow an order out of a ruleset. They run for an order that has none of that
 * ruleset's tickets, as long as the key `prefix` + the order's ID exists. */
struct follower {
    char *prefix;               /* NULL if the policy has no follower. */
    const struct ruleset *home; /* Its own hooks include these. */
    struct ruleset set;         /* Only `hooks` is used. */
};

struct loaded_policy {
    uint32_t version;
    char *name;
    /* A bit mask indexed by enum hook. A bit is set if some ruleset or plugin defines that hook.
     * Only the hooks that concern an order are included. */
    unsigned hooks;
    bool has_always; /* Some ruleset or plugin has a rule with the flag `always`. */
    int commands; /* Registry reference to {name = command table} for the bundle's own commands. */
    bool any_command;     /* The bundle defines at least one command. */
    bool any_wrapper;     /* The policy or a plugin declares a wrapper. */
    int wrapped;          /* If `any_wrapper`, a registry reference for wrapping_apply(). */
    struct ruleset *sets; /* The policy's rulesets. The first is the default ruleset. */
    size_t sets_count;    /* At least 1. */
    struct follower follower;
};

/* The enabled plugins. The policy runs first, and then the plugins run in order of name. */
struct loaded_plugins {
    uint64_t generation; /* See plugins_generation(). */
    /* hooks[h] is a Lua registry reference to the list of functions that the plugins define for
     * hook h. It is valid only if hooks_count[h] is not 0. */
    int hooks[HOOKS];
    size_t hooks_count[HOOKS];
    struct rule_flags rules;
    bool has_price;
    int price;    /* If `has_price`, a registry reference to the function that adjusts a price. */
    int commands; /* Registry reference to {name = command table}, or LUA_NOREF. */
    char broken[PLUGIN_NAME_BYTES_MAX + 1]; /* The first plugin that failed to load, or "". */
    struct error load_error;                /* Why it failed. */
    char failed[PLUGIN_NAME_BYTES_MAX + 1]; /* See policy_failed_plugin(). */
    /* True if the plugin named in `failed` ran out of instructions or memory during the current
     * engine_run(). */
    bool exhausted;
};

/* Returns the event's ruleset in vm_policy(). Raises CONFLICT if the active policy lacks it. An
 * earlier version that lacks it gives its default ruleset. */
const struct ruleset *ruleset_of(lua_State *L, const struct event *ev);
/* Returns the policy's ruleset with this name, or NULL. "" names the default ruleset. */
const struct ruleset *ruleset_find(const struct loaded_policy *a, struct span name);
/* Returns whether the policy has a ruleset with this name. "" names the default ruleset. */
bool ruleset_exists(const struct loaded_policy *a, struct span name);

#endif
