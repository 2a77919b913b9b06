/* The executor for a private store: that of a dry run, a replay, a rehearsal or a test. Commands
 * run as they would on the leader, and each write is a log entry that commits immediately. It does
 * no I/O. Any thread may use it, but only one at a time. */
#ifndef USHER_POLICY_STATE_COPY_H
#define USHER_POLICY_STATE_COPY_H

#include "policy/policy.h"
#include "store/effects/effect.h"

/* To create one, zero it, set `store` and call state_copy_open(). It owns the store, the registry
 * and the VM. To keep one of them, set its pointer to NULL before state_copy_close(). */
struct state_copy {
    struct store *store;
    struct registry *registry;
    struct policy *policy;
    bool ignores_request_ids; /* If true, a repeated request runs again. */
    bool keeps_undo;          /* Entries stay uncommitted, and `changes` needs `measures`. */
    bool joins_effects;       /* A new entry adds to `effects`, and does not replace them. */
    struct call call;
    struct policy_response response; /* The response to the latest command. */
    struct buf effects;              /* The encoded effects of the latest log entry or trial. */
    /* The seats that the latest command changed, as in "1:A1 1:A2 booked -> free". */
    struct buf changes;
    bool measures; /* If true, `amounts` has the run_amounts() of the latest successful write. */
    struct buf amounts;
    /* Unless this is 0, `lines` also has that write's past_put_open_transaction(). */
    size_t subjects_max;
    struct buf lines;
    bool wrote;       /* The latest command changed the state. */
    uint64_t expired; /* The number of holds that have expired. */
    /* If set, it describes each log entry that has transactions, with the term 0. `described`
     * collects the texts, each followed by a NUL, until their reader clears it. */
    void (*describe)(struct store *store, uint64_t index, uint64_t term, struct span entry,
                     struct buf *out);
    struct buf described, entry;
    uint32_t transactions; /* Those in `entry`. */
    bool keeps_log; /* If true, `log` collects those entries as cluster_replay_copy() does. */
    struct buf log;
    uint64_t digest_before; /* Of `entry`. */
};

/* Creates the policy VM, with the default policy. Returns 0, or an error code and `e`. */
int state_copy_open(struct state_copy *c, const struct policy_options *o, struct error *e);
/* `c` may also be all zero, or only partly opened. */
void state_copy_close(struct state_copy *c);
/* Loads the store's plugins if they have changed, or if the VM has run out of memory. */
void state_copy_load_plugins(struct state_copy *c);
/* Does the same for the plugins and the newest policy. Returns 0, or an error code and `e`. */
int state_copy_load_policy(struct state_copy *c, struct error *e);

/* Parses a command into c->call. If that fails, returns false with the error in c->response. */
bool state_copy_parse(struct state_copy *c, const struct span *argv, size_t argc);
/* Evaluates c->call in the store's open transaction. c->effects receives all of its effects. */
void state_copy_evaluate(struct state_copy *c, const struct policy_user *user, uint64_t now_ms,
                         uint64_t index);
/* Evaluates c->call in the store's open group, for c->response and c->effects, and undoes it. */
void state_copy_try(struct state_copy *c, const struct policy_user *user, uint64_t now_ms,
                    uint64_t index);
/* Runs a transaction command under the loaded policy, and stores its outcome in c->response. */
void state_copy_execute(struct state_copy *c, const struct span *argv, size_t argc,
                        const struct policy_user *user, uint64_t now_ms);
/* Like state_copy_execute(), but first loads the newest policy and expires the due holds. */
void state_copy_run(struct state_copy *c, const struct span *argv, size_t argc,
                    const struct policy_user *user, uint64_t now_ms);
/* Commits all of the effects or none. It needs no VM. Returns 0, or the store's error. */
int state_copy_apply(struct state_copy *c, const struct effect *effects, size_t count,
                     uint64_t now_ms, struct error *e);
/* Does the leader's work that is due: expires holds, runs policy_tick() if a new minute has begun,
 * and advances the waiting rooms. */
void state_copy_pass_time(struct state_copy *c, uint64_t now_ms);

#endif
