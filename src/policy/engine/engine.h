/* The private state and functions that the engine uses to load policies and run their code. */
#ifndef USHER_POLICY_ENGINE_H
#define USHER_POLICY_ENGINE_H

#include <lauxlib.h>
#include <lua.h>
#include <stdbool.h>

#include "policy/vm/vm.h"

#define DIRECT_ARGS_MAX 16
/* Maps the argument positions of the command `book` or `hold` to enum values. The C fast path
 * (direct_take.c) uses this cache to avoid comparing argument names on every request. */
struct direct_command {
    const struct command_def *def; /* The definition that `role` describes, or NULL. */
    uint8_t role[DIRECT_ARGS_MAX]; /* An enum argument_role (direct_take.c) for each argument. */
};

/* The arguments of policy_check_contact(). */
struct contact_check {
    struct span json;
    struct buf *out;
    struct error *error;
};

/* For all features together. It is far above their need, so that a new feature changes no C. Unused
 * entries cost only their memory. */
#define TIMED_WORK_MAX 256
/* A feature's scheduled work. lua/engine/timed_work.lua describes the members. */
struct timed_work {
    struct span prefix; /* Points into a Lua string that lives as long as the VM. */
    bool always, at_key_time, despite_leap;
    int run; /* A Lua registry reference. */
};

/* The dry run on which the current command depends (prerequisite.c). */
struct prerequisite {
    enum { PREREQUISITE_NONE, PREREQUISITE_NAMED, PREREQUISITE_RUNNING, PREREQUISITE_MET } state;
    struct call call; /* Its memory is reused. */
};

/* The computations of the current call (computation.c). */
struct computing {
    /* The arguments and the result of policy_evaluate_or_wait(). */
    const struct computation *finished;
    bool may_wait;
    struct computation *needed;
    struct computation *running; /* The computation for which this VM was created, or NULL. */
};

struct policy_engine {
    struct policy vm;          /* Must be first, because engine_of() casts its address. */
    struct registry *registry; /* Receives the command definitions. Not owned. */
    char *lua_dir;             /* Folder of overrides for compiled-in files, or NULL. */
    uint64_t budget;           /* Instructions allowed per call. */
    uint64_t operator_ms_max;  /* See policy_options. */
    lua_State *co; /* The coroutine that runs all Lua code, or NULL if one must be created. */
    int co_ref;

    /* Lua registry references. */
    int builtin_commands; /* The table {name = command} of the built-in commands. */
    int serve;            /* Registry reference to serve() of features/waiting_list/queue.lua. */

    struct timed_work timed[TIMED_WORK_MAX];
    size_t timed_count;

    struct loading *loading;                 /* Set while policy_load() is running. */
    struct plugins_loading *plugins_loading; /* Set while plugins_load() is running. */
    struct loaded_policy candidate;          /* The bundle that validate_bundle() is validating. */
    bool no_memory;                /* The memory limit was hit since the last policy_exhausted(). */
    struct error unreported_error; /* The error that policy_failed() will return. */

    struct contact_check *contact_check; /* Set while policy_check_contact() is running. */
    struct prerequisite prerequisite;
    struct call parsed; /* The memory that tx:parse reuses. */
    struct computing computing;
    /* Whether the current command can work in steps, and must (large_requests.c). */
    enum { DIVISION_NONE, DIVISION_POSSIBLE, DIVISION_NEEDED } division;

    /* The stored result whose response is being rebuilt, or NULL for a new request. */
    const struct result *repeated_result;
    /* Who has repeated that request, or NULL. Lua code does not see this user. */
    const struct policy_user *repeating_user;
    /* True if the command's definition has the function `again`, which rebuilds the response to a
     * repeated request. */
    bool is_examining; /* The upgrade check is running. */
    bool has_again_function;
    /* Caches for the C fast path of the commands `book` and `hold`. The caches are reset whenever
     * the command definitions change. */
    struct direct_command direct_book, direct_hold;
    char expiring[ID_BYTES_MAX]; /* ID of the order being expired. */
    size_t expiring_len;
    /* Selects which `expire` or `tick` hook runs next. 0 selects the policy's hook. A number n > 0
     * selects the hook of the nth plugin, counting only plugins that define the hook. For a
     * feature's timed work, it is the position in `timed`. */
    size_t hook_turn;
    /* A store key for the waiting list that waiting_find_round() selected last. The key's value
     * records how far the current pass (round) over that list has progressed. */
    char round[KV_KEY_BYTES_MAX];
    size_t round_len;
    char tick_cursor[KV_KEY_BYTES_MAX]; /* The key after which policy_tick() resumes. */
    size_t tick_cursor_len;
    struct tick *tick; /* Set during tick_transaction(). */
    /* Where the work continues that ran out of time, or 0. `minute_step` counts the `tick` hooks
     * and then `timed`, and `due_step` is a position in `timed`. */
    size_t minute_step, due_step;
};

static inline struct policy_engine *engine_of(struct policy *p)
{
    return (struct policy_engine *)p;
}

/* Runs `f` in the VM's coroutine, for at most `budget` Lua instructions. Returns 0, or returns an
 * error code and fills `e`. An error that `f` catches with engine_catch_errors() is written to the
 * response, and not to `e`. This function never raises a Lua error. */
int engine_run(struct policy *p, lua_CFunction f, uint64_t budget, struct error *e);

/* Runs `f`, which calls a hook outside of any client request. `turn` is 0 for the policy's hook, or
 * n for the hook of the nth plugin that has one. If `f` fails, its state changes are undone, and
 * the error is saved for policy_failed(). Returns whether `f` has succeeded. */
bool engine_run_hook(struct policy *p, lua_CFunction f, enum hook hook, size_t turn);

/* Begins a call. Invalidates the Lua objects of the previous call, and clears the read-only and
 * dry-run flags. `call` and `user` may be NULL. All arguments must stay valid until engine_end().
 * Neither engine_begin() nor engine_end() raises a Lua error. */
void engine_begin(struct policy *p, struct store *s, const struct call *call,
                  const struct policy_user *user, uint64_t now_ms, uint64_t index,
                  struct policy_response *out);
void engine_end(struct policy *p);
/* Calls `f` without arguments, and writes any error that `f` raises to the response. Use this
 * function only as `return engine_catch_errors(L, f)` in the function passed to engine_run(). Code
 * after the call would be skipped if `f` yields, because the yield discards the C stack. */
int engine_catch_errors(lua_State *L, lua_CFunction f);

/* ---- The end of a transaction (bill_hook.c); none of these raises ---------------------------- */

/* Runs the `bill` hooks for the lines that were added since engine_begin(). If a hook fails for an
 * order with lines in the ledger entries up to `veto_until`, the result is as for engine_run(), and
 * the caller must undo the transaction. Any other failure is undone and saved for policy_failed(),
 * and a plugin's call is queued to be tried again.
 * `e` may be NULL if `veto_until` is 0. */
int bill_hook_run(struct policy *p, uint32_t veto_until, struct error *e);
/* Serves the waiting lists and runs the `bill` hooks after a command has changed the store. The
 * result is as for bill_hook_run(). */
int engine_finish_request(struct policy *p, struct error *e);

/* ---- The fast path (direct_take.c) ----------------------------------------------------------- */

/* The fast path for a simple `book` or `hold`. It executes the current call and writes the
 * response, or raises the rejection. Returns false, with the store unchanged, if the command's Lua
 * `run` function must handle the call instead. [-0, +0] */
bool direct_take(lua_State *L);

/* ---- Prerequisites (prerequisite.c) ---------------------------------------------------------- */

/* tx:need_possible(word, ...) rejects the request if a dry run of that command line is rejected.
 * The calling command starts again after the dry run. */
int tx_need_possible(lua_State *L);

/* ---- Replaced commands (replacement.c) ------------------------------------------------------- */

/* tx:replacement(name) returns the function `run` of a command that the policy defines or that is
 * wrapped, and the set of the names of its arguments and options. Otherwise it returns nothing. */
int tx_replacement(lua_State *L);
/* tx:parse(word, ...) returns the `req` of a command line. */
int tx_parse(lua_State *L);
/* Parses the Lua arguments after `tx` as a command line, or raises the rejection. `out` is as for
 * call_parse(). [-0, +0] */
void engine_parse_words(lua_State *L, struct call *out);

/* ---- Computations (computation.c) ------------------------------------------------------------ */

/* tx:compute(module, function, ...) calls a function of a built-in module, on a worker thread if it
 * takes long. The calling command then starts again. */
int tx_compute(lua_State *L);

/* ---- Large requests (large_requests.c) ------------------------------------------------------- */

/* lua/usher/types/tx.lua describes these three. */
int tx_is_too_large(lua_State *L);
int tx_cost_of(lua_State *L);
int tx_allow(lua_State *L);
/* Returns whether the call that has just failed must run again, because it has asked
 * tx:is_too_large and then exceeded a limit. The answer is then true until the caller resets
 * `division`. */
bool engine_must_divide(struct policy *p);

/* ---- Guests (guest_request.c) ---------------------------------------------------------------- */

/* Returns whether the current call comes from a guest (an anonymous buyer in the web shop) and must
 * therefore run through engine/guest_runner.lua. Raises a rejection if the field `guest` of
 * the command's definition does not allow the call. [-0, +0] */
bool guest_request_begin(lua_State *L);
/* Adds what a successful call has used of a guest's quotas to the response's facts, or turns the
 * response into a rejection if nothing of such a quota was left. Does not raise. */
void guest_request_end(struct policy *p);
/* A Lua function whose result grows when the current call adds a job or a ledger entry. */
int guest_count_records(lua_State *L);
/* tx:guest_forms() returns a list with {guest=, definition=} for each command that the shop shows
 * to guests as a web form. `guest` is the command's declaration, and `definition` is its definition
 * decoded from JSON. */
int tx_guest_forms(lua_State *L);

/* Reads the features' declarations of timed work (tick.c). May raise. [-0, +0] */
void tick_declare_work(lua_State *L);

/* Where the transactions go that no client has requested. */
struct tick {
    struct store *store;
    uint64_t now_ms, index;
    policy_transaction_cb *cb;
    void *arg;
    bool has_time; /* What `cb` last returned. */
};

/* Runs `work` as a transaction named `command`. Returns false if it has changed nothing. */
bool tick_transaction(struct policy *p, struct tick *t, const char *command,
                      void (*work)(struct policy *p));

/* ---- Waiting lists (waiting_list.c); none of these raises ------------------------------------ */

/* Offers newly freed seats to the customers on waiting lists, after the current command has freed
 * them. This runs as a separate Lua call. If it fails, the command's own changes are kept. */
void waiting_serve(struct policy *p);
/* Continues one unfinished round of offers, in one transaction. Returns false if there is no such
 * round, or if memory ran out. */
bool waiting_continue_round(struct policy *p, struct tick *t);
bool waiting_exists(const struct store *s);
/* Serves the next few lists, or the first few if `begin` is set, each in its own transaction.
 * Returns true after the last list. An offer that was rejected earlier may succeed now, because a
 * sales window has opened, a cooldown has ended or the policy has changed. */
bool waiting_sweep(struct policy *p, struct tick *t, bool begin);

/* ---- The `tx` methods for deployed policies and installed plugins (bundles/) ----------------- */

/* Extra methods of `tx`, for policy versions and for plugins. Each list is terminated by a NULL
 * name. */
extern const luaL_Reg policy_version_methods[];
extern const luaL_Reg plugin_version_methods[];
/* Serializes the table {file name = text} at index `files` as a bundle, sorted by name, and pushes
 * it as a string. [-0, +1] */
struct span bundle_push(lua_State *L, int files);

#endif
