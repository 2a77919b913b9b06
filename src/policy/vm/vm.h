/* The state of a policy VM, shared by all submodules of src/policy.
 *
 * Unless its comment says otherwise, every function in src/policy that takes a lua_State follows
 * these conventions:
 *
 * - It may raise a Lua error. Errors unwind with longjmp, so callers must not hold C resources
 *   across the call. Temporary memory is allocated as userdata on the Lua stack.
 * - It runs in the VM's coroutine, inside a function such as policy_load(), policy_evaluate(),
 *   policy_expire() or policy_tick().
 * - [-M, +N] in its comment means that it pops M values from the Lua stack and pushes N. */
#ifndef USHER_POLICY_VM_H
#define USHER_POLICY_VM_H

#include "base/limits.h"
#include "policy/policy.h"
#include "policy/vm/ruleset.h"
#include "sandbox/random.h"
#include "sandbox/sandbox.h"

enum object_kind {
    OBJECT_TX,
    OBJECT_EVENT,
    OBJECT_ROW,
    OBJECT_SEAT,
    OBJECT_AREA,
    OBJECT_PLACE,
    OBJECT_ORDER,
    OBJECT_JSON, /* Preformatted JSON text, stored in the object's Lua user value 1. */
    OBJECT_KINDS
};

/* Private state of src/policy/objects. */
struct object_cache {
    int classes[OBJECT_KINDS]; /* Registry references to the metatable of each kind. */
    /* Registry reference to the table that caches objects, so that a call gets only one object for
     * each event, row, seat or area. The table may still contain entries from earlier calls. */
    int table;
    size_t count;
    uint64_t epoch; /* Identifies the call that last used the cache. */
    /* `charts` is a registry reference to the table in which object_charts.c numbers the seating
     * charts. The table is valid only during the call that `charts_epoch` identifies. */
    int charts;
    uint64_t charts_epoch;
};

/* The rules that have used the most instructions in the current run. They are reported when the
 * budget is exhausted, in dry runs and in the metrics. Long names are truncated. */
#define RULE_COSTS_MAX 32
struct rule_costs {
    struct rule_cost {
        char name[64];
        uint64_t instructions;
        /* `list` holds the total cost of each rule. `running` holds the name of the current rule,
         * and the value of the VM's instruction counter at the last update of `list`. */
    } running, list[RULE_COSTS_MAX];
    size_t count;
};

/* Private state of diagnostics.c. */
#define RULE_TOTALS_MAX 128
struct diagnostics {
    bool in_spec; /* The VM runs a policy's test (a spec), so `print` writes to standard output. */
    /* True if the diagnostics, such as printed text, are added to the response. This is done for
     * dry runs by an operator or admin. */
    bool in_response;
    bool is_traced; /* The debugger collects the printed text (engine/line_trace.h). */
    bool is_sample; /* The current call is measured for the metrics. */
    bool truncated; /* The collected output of `print` has reached its size limit. */
    /* The collected output of `print`, and the traceback of the latest error. Every line ends with
     * a newline. */
    struct buf printed, traceback;
    /* The error message that belongs to `traceback`. A long message is truncated. */
    char error[128];
    /* The latest rejection that was raised, if an author's call of `tx` has caused it. The address
     * of this member is the registry key of the latest rejection. */
    struct {
        char where[SANDBOX_WHERE_BYTES]; /* Empty if it has another cause. */
        int calls;                       /* The depth of the stack at `where`. */
        bool is_in_hook;
    } wrong_call;
    char warning[ERROR_MESSAGE_BYTES]; /* See policy_warning(). */
    uint64_t requests;
    struct rule_total {
        struct rule_cost cost;
        uint64_t samples, rejections;
    } totals[RULE_TOTALS_MAX];
    size_t totals_count;
};

/* Private state of src/policy/rules: registry references to the functions of
 * engine/rule_runner.lua, and the current nesting depths of rules and hooks. */
struct rule_state {
    int judge, complete, filter, alternative, charges;
    int depth, hook_depth;
    /* While this is set, calling a plugin's hook only queues the call, to be tried again by a job
     * (lua/features/plugins/failed_hooks.lua). */
    bool defers_hooks;
    /* For each running hook, from the outermost: its order if it is a `reseat` hook, else NULL. */
    const struct object *moved[POLICY_HOOK_DEPTH_MAX];
    struct {
        uint64_t epoch;
        char id[ID_BYTES_MAX];
        size_t id_len;
    } sold; /* The order that the call `epoch` has booked last. See kept_rules.c. */
    struct {
        uint64_t epoch;
        char id[ID_BYTES_MAX];
        size_t id_len;
        bool only_items;
    } restored;            /* See hooks_keep_lines(). */
    uintptr_t stack_start; /* The address of the C stack at the start of the current call. */
    struct rule_costs costs;
    size_t request_mark;  /* The store's savepoint at the start of the current request. */
    uint64_t notes_epoch; /* The last call that used notes() of kept_rules.c. */
    /* Lua does not see this customer's holds at the event with this number. An empty `customer`
     * hides nothing. See vm_hides(). */
    struct hidden_holds {
        struct span customer;
        uint32_t event;
    } hidden;
};

/* Lists the events whose seats the current call has released. These seats must be offered to the
 * events' waiting lists. If more than FREED_EVENTS_MAX events are affected, the extra events are
 * left out. Their seats are offered the next time one of their seats is released. */
#define FREED_EVENTS_MAX 64
struct freed_events {
    uint32_t event[FREED_EVENTS_MAX];
    uint32_t count;
};

/* The cached `tx.user` table, which src/policy/tx builds once per call. */
struct user_table {
    int ref;
    /* The value that `epoch` in struct policy had when the table was built. Setting it to 0 forces
     * a rebuild. */
    uint64_t epoch;
};

/* Order IDs that policy_look_ahead() has generated in advance. */
struct pregenerated_ids {
    char ids[POLICY_LOOK_AHEAD][ORDER_ID_BYTES];
    size_t count;
};

/* The counters with which tx:enqueue generates job IDs and limits the jobs per transaction. */
struct job_counters {
    /* `sequence` is the number for the next job ID within the log entry `index`. `enqueued` counts
     * the jobs that one call into the policy has added. `epoch` is the number of that call. */
    uint64_t index, epoch;
    uint32_t sequence, enqueued;
};

/* What is known about new jobs while tx:hold_jobs runs. */
struct job_hold {
    uint64_t until_ms;   /* No new job is due before this time. It is 0 outside tx:hold_jobs. */
    uint32_t owed_entry; /* The ledger entry of the owed refund whose hooks are running, or 0. */
};

/* What the `bill` hooks need to know about the current call (engine/bill_hook.c). */
struct billing {
    uint32_t ledger_before; /* The size of the ledger when the call began. */
    /* A hook can reject the call for the orders that have lines in ledger entries up to this one.
     */
    uint32_t veto_until;
    uint64_t jobs_held_until_ms; /* The latest time that was passed to tx:hold_jobs, or 0. */
    bool is_forced;              /* The call has made a change that hooks cannot reject. */
    bool is_running;
};

/* Further orders that one call of a guest creates are not counted. */
#define GUEST_NEW_ORDERS_MAX 8

/* What a guest's call has used of the quotas of the guest's address (rules/guest_usage.h). */
struct guest_usage {
    struct {
        char text[ID_BYTES_MAX];
        size_t len;
    } orders[GUEST_NEW_ORDERS_MAX];
    size_t orders_count;
    bool mails;
};

/* Records the last time that an order was split without running the `split` hook. This happens when
 * only some seats of a hold are released. The engine moves those seats to a new order, and then
 * releases the new order. */
struct unhooked_split {
    uint64_t epoch; /* Identifies the call into Lua during which the order was split. */
    char from[ID_BYTES_MAX], to[ID_BYTES_MAX];
    size_t from_len, to_len;
};

/* Selects the discount and presale codes that tx:codes currently omits. */
enum hidden_codes {
    HIDE_NO_CODES,
    /* tx:codes omits every code that code_effects.hidden lists, even if the order has that code. */
    HIDE_LISTED_CODES,
    /* Omit the request's discount and presale codes, except those that the order already has. */
    HIDE_REQUEST_CODES,
};

/* Tracks which discount and presale codes changed the outcome of a request (see
 * tx/orders/prices/code_effects.c). Only the addresses of `applied` and `hidden` are used. Each
 * address is the Lua registry key of a table of the form {code = true}. */
struct code_effects {
    uint64_t epoch; /* Identifies the policy call during which the table `applied` was created. */
    char applied, hidden;
    enum hidden_codes hiding;
};

/* An earlier version of the policy, which prices the orders that it has sold (party_quote.c). */
struct former_policy {
    struct loaded_policy loaded; /* The last one that was needed. It has no rulesets if none was. */
    uint64_t hash;               /* Of its bundle. In tests, one VM serves several stores. */
    /* Makes `loaded` that version, and returns NULL. If it cannot, it returns the cause, such as
     * "is no longer stored", which may live on the stack. The engine sets this member. [-0, +n] */
    const char *(*load)(lua_State *L, uint32_t version);
    struct error refusal; /* See party_require_prices(). Its code is 0 if there is none. */
    uint64_t epoch;       /* The call in which `loaded` is now making a quote, or 0. */
};

struct policy {
    struct sandbox sb;           /* Must be the first member, because vm_of() casts to it. */
    struct random random;        /* Source of order IDs and tx:random. */
    struct loaded_policy active; /* The policy that evaluates requests. */
    struct loaded_plugins plugins;
    struct buf settlement;     /* The JSON text of the current response's member of that name. */
    struct buf scratch;        /* Temporary buffer that any function may overwrite. */
    int tx;                    /* Registry reference to the `tx` object. */
    int event_start;           /* Registry reference to the getter of event.start. */
    const char *venue_zone;    /* See policy_options. */
    uint64_t keep_contacts_ms; /* See policy_options. */
    bool explains_quotas;      /* See policy_explain_quotas(). */
    bool accepts_comps;        /* See policy_accept_comps(). */
    /* This member holds no data. Its address is the Lua registry key of the table that records each
     * rule's result during a dry run. */
    char trace;
    struct object_cache objects;
    struct rule_state rule_state;
    struct pregenerated_ids pregenerated;
    struct user_table user_table;
    struct job_counters jobs;
    struct job_hold job_hold;
    bool defers_settling; /* tx:reinstate is adding tickets, and settles the payments afterward. */
    struct unhooked_split unhooked_split;
    struct code_effects code_effects;

    /* The remaining fields describe the call being evaluated. */
    /* Incremented at the start of each call. Lua objects from earlier calls then become invalid. */
    uint64_t epoch;
    /* The store that the current call works on, or NULL if no call is running. */
    struct store *store;
    const struct call *call;        /* NULL for expiry, waiting lists and scheduled work. */
    const struct policy_user *user; /* The requesting user; NULL whenever `call` is. */
    uint64_t now_ms;                /* The log entry's time, which is equal on all nodes. */
    uint64_t index;                 /* The log index for the call's state changes, if any. */
    struct policy_response *out;
    char response_ids[2][ID_BYTES_MAX]; /* Storage for out->order and out->order2. */
    bool read_only;                     /* The command must not change the state. */
    bool dry_run;                       /* The command's state changes will be undone. */
    bool wrote;                         /* The command has changed the state. */
    bool wrote_too_much;                /* A change was refused for TRANSACTION_BYTES_MAX. */
    size_t unfinished;                  /* The savepoint of an atomic call. See atomic.c. */
    /* In work without a request: FILE:LINE of the latest rejection, and the plugin that it has
     * passed through. Either may be empty. */
    struct {
        char where[SANDBOX_WHERE_BYTES], plugin[PLUGIN_NAME_BYTES_MAX + 1];
    } rejected;
    /* The command is acting for a customer on a waiting list, with that customer's discount and
     * presale codes. tx:with_codes() sets this flag. */
    bool serves_waiting_list;
    /* The time at which the customer joined the waiting list, as passed to tx:with_codes(), or -1
     * if no time was passed. Valid only while `serves_waiting_list` is set. */
    int64_t waiting_ms;
    struct freed_events freed;
    struct billing billing;
    struct guest_usage guest_usage;
    struct diagnostics diagnostics;
    struct former_policy former;
};

static inline struct policy *vm_of(lua_State *L) { return (struct policy *)sandbox_of(L); }

/* Returns the active policy, or the former one while that makes a quote. */
static inline const struct loaded_policy *vm_policy(const struct policy *p)
{
    return p->former.epoch != 0 && p->former.epoch == p->epoch ? &p->former.loaded : &p->active;
}

/* Returns whether a request's argument is a discount or presale code, given with the option
 * --code. */
static inline bool call_value_is_code(const struct call_value *v)
{
    return v->def->option && v->def->many && span_is(span_of(v->def->name), "code");
}

/* Returns whether a Lua file is part of the engine or a built-in command. Tracebacks and profiles
 * leave those out. */
bool vm_is_engine_file(const char *name);

/* Returns the store of the current call. Raises an error if no call is running. */
struct store *vm_store(lua_State *L);

/* Generates an ID of 65 random bits for a new order. The store rejects duplicates. */
void vm_new_order_id(struct policy *p, char out[ORDER_ID_BYTES]);

/* Returns the log index to report in the response: the newest log entry that the current state
 * depends on. That may be the entry that this call writes. */
static inline uint64_t vm_response_index(const struct policy *p)
{
    return store_index_shown(p->store, p->dry_run);
}

/* Returns the source location, such as "policy.lua:12", at which loading a policy ran out of
 * memory. Returns just "policy.lua" if the location is unknown. */
const char *vm_out_of_memory_location(lua_State *L);

/* Returns whether the order is one of rule_state.hidden. */
bool vm_hides(const struct policy *p, const struct order *o);

#endif
