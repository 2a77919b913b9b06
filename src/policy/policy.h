/* The policy VM runs transaction commands, which are written in Lua against the `tx` object.
 *
 * Each node has one sandboxed Lua state with a memory limit and an instruction budget per
 * transaction. The sandbox loads only source text, allows a fixed list of globals, iterates tables
 * in a fixed order and uses seeded random numbers. A transaction runs without interruption. It ends
 * in success, a rejection or an error, and its state changes are undone unless it succeeds. */
#ifndef USHER_POLICY_H
#define USHER_POLICY_H

#include "base/buf.h"
#include "base/error.h"
#include "base/limits.h"
#include "command/request.h"
#include "store/store.h"

struct policy;
struct policy_response;

struct policy_options {
    uint64_t seed[2];          /* Seeds order IDs and tx:random. It must be unpredictable. */
    uint64_t instructions_max; /* Budget per transaction, or 0 for 10,000,000. */
    /* The CPU time limit for loading a policy, and for running an operator or admin command.
     * 0 means SANDBOX_CPU_MS_MAX. */
    uint64_t operator_ms_max;
    size_t memory_max;   /* Memory limit in bytes, or 0 for 256 MiB. */
    const char *lua_dir; /* Folder of Lua files that override compiled-in ones, or NULL. */
    /* The time zone for events that do not specify one, or NULL. The string must outlive the VM. */
    const char *venue_zone;
    /* How long after an event the contact details in its orders are erased, or 0 for never. */
    uint64_t keep_contacts_ms;
    bool in_spec; /* Makes `print` write to standard output, and gives every error a traceback. */
};

/* Creates a VM with the compiled-in commands and the default policy, and adds the command
 * definitions to `registry`, which must outlive the VM. */
int policy_new(const struct policy_options *o, struct registry *registry, struct policy **out,
               struct error *e);
/* `p` may be NULL. */
void policy_free(struct policy *p);
/* Returns the `venue_zone` from the VM's options. */
const char *policy_venue_zone(const struct policy *p);
/* Replaces it. `zone` may be NULL, and must outlive the VM. */
void policy_set_venue_zone(struct policy *p, const char *zone);
/* Makes the errors of quotas name their cause to every user. Guests otherwise learn nothing. */
void policy_explain_quotas(struct policy *p);
/* Lets commands record payments with the method `comp`. Only Usher's own specs call this, to create
 * the orders that earlier releases have stored. */
void policy_accept_comps(struct policy *p, bool accepts);
/* Resets the random number generator. Tests use this to get the same order IDs from the same seed
 * and calls. */
void policy_reseed(struct policy *p, const uint64_t seed[2]);

/* Appends each rule's CPU cost and rejections to `out`, in the Prometheus text format. */
void policy_metrics(const struct policy *p, struct buf *out);
/* Counts a response for the metrics if a rule has rejected the request. */
void policy_count_rejection(struct policy *p, const struct policy_response *response);
/* Returns the latest likely mistake that the VM has met without failing, or "". */
const char *policy_warning(const struct policy *p);

struct line_profile;

/* Starts counting the instructions of each source line in the requests that `p` evaluates. Returns
 * NULL if memory runs out. Free the result with mem_free() once `p` runs no more code. */
struct line_profile *line_profile_start(struct policy *p);
/* Appends the JSON member `lines`: an unordered list of objects with `file`, `line` and
 * `instructions`. The entry without a file counts everything that belongs to no listed line. */
void line_profile_put(const struct line_profile *profile, struct buf *json);

/* Registers `busy` to be called every few milliseconds while Lua code runs. The callback must not
 * call into the policy. */
void policy_when_busy(struct policy *p, void (*busy)(void *arg), void *arg);

/* Loads a bundle (see policy_bundle_begin()) and makes it the active policy, including its
 * commands. On error, the previous policy stays active and `e` gives the file and line. */
int policy_load(struct policy *p, uint32_t version, struct span bundle, struct error *e);
/* Returns the active policy's version, or 0 for the compiled-in default. */
uint32_t policy_version(const struct policy *p);
/* Returns the active policy's name, which is "policy" if it declares none. The string is valid
 * until the next policy_load(). */
const char *policy_name(const struct policy *p);
/* Returns true if the active policy has filled the VM's memory with live data, such as a table that
 * grows with every request. Each occurrence is reported only once. The caller should then reload
 * the policy to free that data. */
bool policy_exhausted(struct policy *p);

/* Loads the enabled plugins of `s`, including their commands. Does nothing if `reload` is false and
 * the installed plugins have not changed since the last load (see plugins_generation()). Returns
 * whether it loaded them. Plugins stay loaded when the policy changes. */
bool policy_load_plugins(struct policy *p, const struct store *s, bool reload);
/* Returns the hash that identifies the set of installed plugins (see plugins_generation()), as it
 * was when this VM loaded its plugins. */
uint64_t policy_plugins_generation(const struct policy *p);
/* Returns the name of the first enabled plugin that failed to load, and sets *why to the error.
 * Returns NULL if there is none. Every call of such a plugin's hooks and rules fails, so that no
 * sale bypasses them. */
const char *policy_broken_plugin(const struct policy *p, const struct error **why);
/* Copies the name of the plugin that caused the latest error to `out`, and clears the stored name.
 * Returns false if that error did not come from a plugin. */
bool policy_failed_plugin(struct policy *p, char out[PLUGIN_NAME_BYTES_MAX + 1]);

/* The response to one call. Zero it before first use. It can be reused for later calls, which keeps
 * its buffers allocated. Its spans point into the VM and are valid until the VM's next call. */
struct policy_response {
    int code; /* 0 on success, otherwise the code of `error`. */
    struct error error;
    /* Extra JSON members of a rejection, without braces: `"rule":"x","seat":"A1"`. */
    struct buf fields;
    struct buf json; /* On success, the response as JSON text. */
    /* Metadata about the response, such as its order's ID, so that the servers need not parse
     * `json` or `fields` (see command/answer_facts.h). */
    struct buf facts;
    uint64_t index; /* On success, the log index of the state that the response shows. */
    /* The IDs of up to two orders in the response. They are stored with the request's result, so
     * that a retry gets the same orders. Each may be empty. */
    struct span order, order2;
    struct ledger_range entries; /* On success, what the command itself added to the ledger. */
    bool wrote;                  /* True if the call made a state change. */
    bool is_overflow;   /* The call has failed because it exceeded TRANSACTION_BYTES_MAX. */
    bool is_wrong_call; /* The error is that of a method of `tx` that a hook has called wrongly. */
};
/* Returns whether the policy or a plugin has failed, as opposed to granting or rejecting the
 * request. The log, `doctor` and the rehearsal all go by this. */
static inline bool policy_response_is_failure(const struct policy_response *r)
{
    return r->code == ERR_INTERNAL || (r->code == ERR_TOOBIG && r->is_overflow) ||
           (r->code != 0 && r->is_wrong_call);
}
/* The upgrade check of the loaded policy and plugins, which changes nothing. The first function
 * fills a zeroed `out` with all findings and notices. The second returns an error if there is a
 * finding, or if the check has failed. */
void policy_list_findings(struct policy *p, struct store *s, struct policy_response *out);
[[nodiscard]] int policy_check_findings(struct policy *p, struct store *s, struct error *e);
/* Frees the buffers of a response, but not the struct itself. */
void policy_response_free(struct policy_response *a);

/* Evaluates one call against the store and fills `out`, which also reports any error.
 *
 * A write must run after store_tx_begin(). Its state changes stay in the open transaction if it
 * succeeds and is not a dry run, and are undone otherwise. A read (def->read) needs no transaction
 * and fails if it tries to change the store. */
void policy_evaluate(struct policy *p, struct store *s, const struct call *call,
                     const struct policy_user *user, uint64_t now_ms, uint64_t index,
                     struct policy_response *out);
/* policy_look_ahead() loads store data into the CPU cache before the upcoming `calls` need it. It
 * works best on batches of POLICY_LOOK_AHEAD calls, and never affects their outcome. */
#define POLICY_LOOK_AHEAD 16
void policy_look_ahead(struct policy *p, const struct store *s, const struct call *const *calls,
                       size_t count);
/* Rebuilds the response to an earlier request from its stored result `r`. */
void policy_repeat_response(struct policy *p, struct store *s, const struct call *call,
                            const struct result *r, uint64_t index, struct policy_response *out);
/* Does the same, but leaves out what door staff or a guest may not see. `user` may be NULL. */
void policy_repeat_response_to(struct policy *p, struct store *s, const struct call *call,
                               const struct policy_user *user, const struct result *r,
                               uint64_t index, struct policy_response *out);
/* Validates a guest's contact details, a JSON object, and appends them to `out` in their stored
 * form. Returns ERR_BADARG if they are invalid. It needs no store, so any node can call it. */
int policy_check_contact(struct policy *p, struct span json, struct buf *out, struct error *e);
/* The command names under which the transactions of policy_expire() are logged. */
#define POLICY_EXPIRE "expire"
#define POLICY_SERVE  "serve-waiting"
typedef bool policy_transaction_cb(void *arg, const char *command, struct span effects);

/* Expires up to `most` holds that are due. A hold expires even if its `expire` hook fails. Also
 * resumes offering seats to one waiting list, if an earlier transaction stopped partway through
 * that list because of its length.
 *
 * Each step is a transaction in the store's open group (see store_group_begin()). After each one,
 * `cb` receives the command name and the encoded state changes to write to the log. `cb` returns
 * whether there is time for more work. With empty `effects` there is nothing to log, and the call
 * only asks for that.
 *
 * Returns the number of transactions. If the result is 0 although work was due, memory ran out, and
 * the caller should retry later. */
size_t policy_expire(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index,
                     size_t most, policy_transaction_cb *cb, void *arg);
#define POLICY_TICK_MS 60000
#define POLICY_TICK    "tick"
/* policy_tick() does the once-a-minute work: it runs the `tick` hook and offers free seats to
 * waiting lists. Pass `begin` = true at the start of a minute. With false, the work resumes where
 * the last call stopped. Each transaction is passed to `cb`, as in policy_expire(). Returns true
 * when the minute's work is complete. */
bool policy_tick(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index, bool begin,
                 policy_transaction_cb *cb, void *arg);
/* Returns whether policy_tick() has anything to do. */
bool policy_wants_tick(const struct policy *p, const struct store *s);
/* Returns the earliest time for which a feature has scheduled work, such as advancing a waiting
 * room, in ms since 1970. Returns UINT64_MAX if there is no such time. Runs no Lua code. */
uint64_t policy_work_due_ms(const struct policy *p, const struct store *s);
/* Does some of the scheduled work that is due, in at most one transaction. The transaction is
 * passed to `cb`, as in policy_expire(). Returns false if it has tried all that is due and the
 * state did not change, in which case the caller should retry later. */
bool policy_run_due_work(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index,
                         policy_transaction_cb *cb, void *arg);

/* Retrieves and clears the last error that had no client to report to, such as a failure in a hook
 * or while serving a waiting list. Returns false if there was none since the previous call. */
bool policy_failed(struct policy *p, struct error *e);

/* Returns true if a waiting list is only partly processed. The caller must then call
 * policy_expire(), which offers seats to the remaining customers on that list. */
bool policy_waiting_due(const struct store *s);

/* Prefix of the keys that Usher itself stores in the policy's key-value data. Key listings omit
 * them. */
#define POLICY_INTERNAL_PREFIX "\1"

/* Returns whether a chart's seats face a screen, as lua/features/charts/conversion.lua stores it.
 */
bool policy_has_screen(const struct store *store, struct span chart_id);

/* These functions write and read a bundle: a set of named Lua files, serialized as the payload of
 * EFFECT_POLICY_PUT. policy_bundle_next() returns 0, or -1 at the end or if the bundle is
 * malformed. */
void policy_bundle_begin(struct buf *out);
void policy_bundle_add(struct buf *out, struct span name, struct span text);
int policy_bundle_next(struct reader *r, struct span *name, struct span *text);

#endif
