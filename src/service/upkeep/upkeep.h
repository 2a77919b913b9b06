/* The service's work that no request triggers: loading the policy, housekeeping, and recording
 * rejected requests. Only files of the service include this header. */
#ifndef USHER_SERVICE_UPKEEP_H
#define USHER_SERVICE_UPKEEP_H

#include "base/failure_streak.h"
#include "base/hash.h"
#include "policy/trial/rejection_record.h"
#include "service/sale_steps.h"
#include "service/service.h"
#include "service/service_impl.h"
#include "store/time_back.h"

/* ---- The policy that this node runs (active_policy.c) ---------------------------------------- */

/* Creates the policy state. `first` is the policy bundle for a new cluster, and may be empty.
 * `first_path` is the bundle's path, which is used in messages and may be NULL. Both are copied.
 * Returns NULL if memory runs out. */
struct active_policy *active_policy_new(struct span first, const char *first_path);
void active_policy_free(struct active_policy *a); /* `a` may be NULL. */

/* Makes the next active_policy_update() check whether the committed policy has changed. */
void active_policy_mark_stale(struct service *s);
/* Checks whether a commit has changed the policy or the plugins. If so, the next
 * active_policy_update() loads them. Call it after each commit. */
void active_policy_note_commit(struct service *s);
/* Loads the committed policy and plugins if they have changed, or if the running policy has run out
 * of memory. Do not call it while a batch is open. Returns whether the active version changed since
 * the last call. */
bool active_policy_update(struct service *s);
/* Returns whether the deployment of a new policy is in the log, but this node has not loaded that
 * policy yet. In the meantime the leader evaluates no requests. This ensures that the new policy
 * applies to every request that follows the deployment in the log. A policy version that has
 * already failed to load does not count. */
bool active_policy_is_pending(const struct service *s);

/* Returns whether the policy has failed to load on this node, or the upgrade check has a finding.
 * A sale would then skip or change the venue's rules, so the leader accepts only reads and the
 * commands of the group `policy`. */
bool active_policy_is_blocked(const struct service *s);
/* Sets the error with which such a leader refuses the others. */
void active_policy_explain_block(const struct service *s, struct error *e);
/* Records a runtime error of the policy, or of the plugin that raised it, and logs its location, at
 * a limited rate. */
void active_policy_report_error(struct service *s, const struct error *e, bool is_in_response);

/* Returns true if this node is configured with a policy for a new cluster, and the cluster is new.
 * A cluster is new if it has neither a policy nor events. */
bool first_policy_is_due(const struct service *s, const struct store *store);
/* Fills `f` with the state change that deploys the cluster's first policy, and writes the policy's
 * hash to `sha`. The spans in `f` point into `sha` and into memory that the service owns. Returns
 * false if the policy does not compile. The policy is then discarded, so that error is logged only
 * once. */
bool first_policy_effect(struct service *s, struct effect *f, char sha[SHA256_HEX_BYTES]);

/* ---- The leader's background work (housekeeping.c) ------------------------------------------- */

/* Creates the housekeeping state, or returns NULL if memory runs out. `keep_ended_ms` is how long
 * released, cancelled and expired orders are kept, or 0 for the default. */
struct housekeeping *housekeeping_new(struct service *s, uint64_t keep_ended_ms);
void housekeeping_free(struct housekeeping *h); /* `h` may be NULL. */

/* Sets the timer for the next background work, such as expiring a hold, or stops the timer if this
 * node is not the leader. */
void housekeeping_schedule(struct service *s);
/* Stops the timer for the leader's background work, and cancels any such work that is already
 * due. */
void housekeeping_stop(struct service *s);
/* Returns whether background work is due. If so, the leader must start a log entry for that work
 * even if no request is queued. */
bool housekeeping_is_due(const struct service *s);
/* Runs the housekeeping actions that are due, such as expiring holds. Call it after starting the
 * log entry `entry` and before evaluating any request for that entry. Returns the number of
 * transactions added to `entry`. `leap` is from cluster_new_leap(). */
uint32_t housekeeping_run(struct service *s, struct buf *entry, uint64_t index, uint64_t time_ms,
                          struct time_leap leap);

/* ---- Rejected requests (rejection_recorder.c) --------------------------------------------------
 */

/* A recorder runs on the leader and saves rejected requests that never reach the log. These
 * requests can be replayed when a new policy is tested against past requests
 * (policy/trial/rejection_record.h). */

struct recorder;
struct transport_peer;

/* Creates a recorder that writes to `dir`. Returns NULL if `dir` is NULL or memory runs out. The
 * functions below accept a NULL recorder. */
struct recorder *recorder_new(struct service *s, struct env *env, const char *dir);
/* Stops the timers and writes the buffered records with one last background job. */
void recorder_stop(struct recorder *r);
/* Frees the recorder. The job that recorder_stop() started must have finished. */
void recorder_free(struct recorder *r);
/* Copies a rejection into the buffer. It never blocks or fails; if the buffer is full, the record
 * is dropped. */
void recorder_add(struct recorder *r, const struct rejection_record *one);
/* Collects the recorded rejections of all nodes that respond within two seconds, and passes them to
 * `cb` in one buffer, with the number of nodes that did not respond. If recording is off or another
 * collection is running, `cb` is called at once, and receives no records and a count of 1. */
void recorder_collect(struct service *s, request_refusals_cb cb, void *arg);
/* Network frame types. The first asks a node for its records of rejected requests, and the second
 * carries those records. recorder_frame() handles both types. */
enum { FRAME_REJECTIONS_REQUEST = 3, FRAME_REJECTIONS = 4 };
void recorder_frame(struct recorder *r, const struct transport_peer *peer, const uint8_t *data,
                    size_t len);

/* ---- Runtime errors of the policy (policy_errors.c) ------------------------------------------ */

#define LOGGED_ERRORS_MAX 16

/* The most recent policy error. A zeroed struct means that there was none. */
struct policy_errors {
    uint64_t failed_ms;   /* Monotonic time of the last error, or 0 if none. */
    uint64_t next_log_ms; /* Monotonic time from which the errors in `logged` are logged again. */
    uint64_t logged[LOGGED_ERRORS_MAX]; /* Hashes of their owners and locations. */
    unsigned logged_count;
    char location[POLICY_PLACE_WORDS * 8]; /* FILE:LINE of the error, NUL-terminated. */
};

/* Stores an error's FILE:LINE in all->location. If FILE:LINE does not fit, the beginning of the
 * path is cut off, so that the file name and the line number are kept. */
void policy_errors_set_location(struct policy_errors *all, const struct error *e);
/* Writes what the log may say about an error. `is_in_response` says that a request was answered
 * with the error, so that repeating it shows the details. */
void policy_errors_details(const struct store *store, const struct error *e, bool is_in_response,
                           char out[ERROR_MESSAGE_BYTES]);
/* Records that policy `version` failed, and logs the location and `details` at a limited rate. */
void policy_errors_log(struct policy_errors *all, uint64_t now_ms, uint32_t version,
                       const struct error *e, const char *details);
/* Records that a plugin failed, and logs the error's FILE:LINE at a limited rate. For a plugin,
 * all->location is set to the plugin's name instead of to FILE:LINE. */
void plugin_errors_log(struct policy_errors *all, uint64_t now_ms, const char *plugin,
                       const struct error *e, const char *details);
/* Returns true if the policy has failed within the last POLICY_FAILED_MS. */
bool policy_errors_are_recent(const struct policy_errors *all, uint64_t now_ms);

/* ---- The outcomes of sales (sale_outcomes.c) ------------------------------------------------- */

/* Rules often reject two buyers in a row, so it takes more rejections than errors. */
#define REJECTED_BUYERS 5

/* The different buyers whom rules have rejected in one step since its last success. */
struct rejected_buyers {
    uint64_t hashes[REJECTED_BUYERS], last_ms; /* The time is monotonic. */
    unsigned count;
};

/* Zero the struct to forget everything. */
struct sale_outcomes {
    uint64_t code_version; /* Identifies the policy and the plugins that the rest describes. */
    struct failure_streak streaks[SALE_STEPS];
    struct rejected_buyers rejected[SALE_STEPS];
    bool sold;
};

/* Records the result of a request that the leader has evaluated. */
void sale_outcomes_add(struct service *s, const struct call *call, const struct policy_user *user,
                       const struct policy_response *response);
/* Returns the SALES_* flags for this node's status report. */
uint64_t sale_outcomes_flags(const struct service *s);

#endif
