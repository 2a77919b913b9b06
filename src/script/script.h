/* Runs Lua on a node: admin scripts, console statements, hooks and node commands.
 *
 * Each of them runs as a task, which is a coroutine in a sandboxed Lua state. A task runs in time
 * slices, so it cannot block the event loop. It has an instruction budget and a memory limit, can
 * be listed and killed, and changes the store only through commands. Its output is streamed to its
 * owner with flow control. */
#ifndef USHER_SCRIPT_H
#define USHER_SCRIPT_H

#include "base/env.h"
#include "base/error.h"
#include "cluster/cluster.h"
#include "command/request.h"

struct config;
struct mail_sink;
struct outgoing_sink;
struct scripts;
struct task;

/* The state of a node's trials of its next start. */
struct start_trials {
    uint64_t finished;
    bool is_running;
    struct span rows; /* The last trial's findings, as a JSON list of the type Check. */
};

struct scripts_options {
    struct env *env;
    struct registry *registry;
    const struct policy *policy; /* The node's active policy. May be NULL. */
    const char *const *files;    /* The profile's `scripts`, NULL-terminated. May be NULL. */
    struct span config_json;     /* The profile without secrets, as `config` shows it. */
    /* The configuration from which the plugins' secrets are read. It may be NULL, and must outlive
     * the struct scripts. */
    const struct config *config;
    /* An optional callback that applies a reloaded profile to the other parts of the node. It sets
     * *closed to the number of connections that it closes. If it fails, it must change nothing. */
    int (*apply_profile)(void *arg, const struct config *next, size_t *closed, struct error *e);
    /* An optional callback that applies the profile with the cluster's stored settings. `live`
     * stays valid until a later call has succeeded. If it fails, it must change nothing. */
    int (*apply_settings)(void *arg, const struct config *live, struct error *e);
    /* An optional callback with the contract of tls_use_public(). */
    int (*use_certificate)(void *arg, struct span pem, struct error *e);
    int64_t (*certificate_expiry_s)(void *arg); /* Optional. See tls_expires_s(). */
    /* An optional callback with the contract of tls_serves_host(). */
    bool (*serves_host)(void *arg, const char *host, bool *is_self_signed);
    /* An optional callback that calls tls_renew() if `start` is set, and tls_renewal_outcome(). */
    int (*renew_certificate)(void *arg, bool start, uint64_t *changes, struct error *e);
    /* An optional callback with the contract of next_start_try(). */
    struct start_trials (*try_start)(void *arg, uint64_t wanted);
    void *apply_arg;
    const char *profile;
    const char *version;
    const char *dir;           /* The data directory. append() writes to files/ inside it. */
    uint64_t file_bytes_max;   /* Size at which append() rotates a file. */
    size_t memory_max;         /* Memory limit per script in bytes. */
    uint64_t instructions_max; /* Instruction budget per script. */
};
/* Returns whether `path` names a script that is built into the binary. */
bool script_is_shipped(const char *path);
/* Compiles the script in this file, and runs nothing. It blocks, and may run on any thread. */
int script_check_syntax(const char *path, struct error *e);
/* Creates the scripting runtime, registers the built-in node commands and loads the profile's
 * scripts. */
int scripts_new(const struct scripts_options *o, struct scripts **out, struct error *e);
/* Frees all scripts. Call it only when no background work (struct env_job) is in progress. `s` may
 * be only partly initialized. */
void scripts_free(struct scripts *s);
/* Returns the number of errors in scripts, hooks and timers so far. */
uint64_t scripts_errors(const struct scripts *s);
/* Appends the metrics of jobs, in the Prometheus text format. */
void scripts_metrics(const struct scripts *s, struct buf *out);
/* Connects the scripts to the service and the cluster. Call it before any task runs. It also loads
 * the time of the last backup. */
void scripts_attach(struct scripts *s, const struct request_sink *sink, struct cluster *cluster);
/* Returns a nonzero hash of the source text of the running scripts, except the built-in ones. */
uint64_t scripts_hash(const struct scripts *s);
/* Returns the node's current profile (its configuration), including any changes from reloads. The
 * result is valid until the next reload. */
const struct config *scripts_profile(const struct scripts *s);
/* Enables outgoing HTTP requests (http_call.h). Call it before any task runs. */
void scripts_outgoing(struct scripts *s, const struct outgoing_sink *sink);
/* Enables mail (mail_call.h). Call it before any task runs. */
void scripts_mail(struct scripts *s, const struct mail_sink *sink);
/* Runs a node command for the service. `arg` is the struct scripts. */
void scripts_node_command(void *arg, struct request *r, const struct call *call);
/* Kills a node command whose client has disconnected. The callback of the request `r` is still
 * called with a response. */
void scripts_node_cancel(void *arg, struct request *r);

/* Schedules loading, replacing or stopping plugins if the plugins or the settings in the store have
 * changed. Call it at startup, after each commit and after a restore. */
void scripts_update_plugins(struct scripts *s);
/* Returns one bit flag for each kind of plugin problem on this node, such as a failure to load.
 * This node reports the flags to the other nodes in cluster_vitals.policy_state. */
uint64_t scripts_plugin_flags(const struct scripts *s);

/* Returns the COMMITS_ flags for cluster_vitals.policy_state. */
uint64_t scripts_commit_flags(const struct scripts *s);

/* ---- Hooks (docs/program/node-scripts.md) ---------------------------------------------------- */

/* Returns a static copy of `name` if it is a hook of scripts and of the C API, or else NULL. */
const char *script_hook_named(const char *name);
/* Callbacks through which a program that embeds the node receives hook events synchronously.
 * Commits that were delivered before a restart are not delivered again. Install them with
 * scripts_tap() before scripts_begin(). `arg` must outlive the scripts. */
struct script_tap {
    bool (*wants)(void *arg, const char *hook);
    void (*event)(void *arg, const char *hook, struct span json);
    void *arg;
};
void scripts_tap(struct scripts *s, const struct script_tap *tap);

/* Fires the `start` hook and starts the timers and jobs. Call this function when the node begins
 * serving, before notifying the scripts of any commit or any change of the node's Raft role. */
void scripts_begin(struct scripts *s);
/* Starts the scripts' timers. It does not fire the `start` hook, so it works without a cluster.
 * Loading a script does not start its timers, because they must not run on a node that fails to
 * start. */
void scripts_start_timers(struct scripts *s);
/* Fires the `commit` hook and a pending `leader` hook, and lets the job runner look for due jobs.
 * `mine` is true if this node proposed the entry. Call this function from the callback
 * service_events.committed, because the hook needs store_changes(), which is valid during that
 * callback. */
void scripts_committed(struct scripts *s, uint64_t index, uint64_t term, struct span entry,
                       bool mine);
/* Does one step of removing the commits up to `index` from the files in which they wait for
 * handlers. Returns true when that is complete. */
bool scripts_purge(struct scripts *s, uint64_t index);
/* Handles a change of this node's Raft role or of the leader, and fires the `leader` hook. If this
 * node is the new leader, the hook is delayed until the first entry of its term has committed. */
void scripts_role(struct scripts *s, int role, const char *leader, uint64_t term);
/* Passes a FRAME_JOBS from the node at `address` to the job runner. */
void scripts_job_frame(struct scripts *s, const char *address, struct span body);
/* Fires the `restore` hook after a snapshot has replaced the store. */
void scripts_restored(struct scripts *s, const struct store *store);
/* Fires the `policy` hook after the policy `version` has become active on this node. s->policy
 * holds the previous version until this function updates it. */
void scripts_policy(struct scripts *s, uint32_t version);
/* Stores a JSON list of files for the `purge` command to report. That command removes erased
 * personal data from disk, but leaves the listed files, such as backups, in place. */
void scripts_kept_files(struct scripts *s, struct span list);
/* Handles SIGHUP: runs the commands `reload` and `scripts reload`, and logs their outcomes. If an
 * earlier SIGHUP is still being handled, the new reload starts when that one has finished. */
void scripts_reload(struct scripts *s);
/* Fires a hook that has no function of its own in this header, such as "member", with a JSON
 * payload. */
void scripts_event(struct scripts *s, const char *hook, struct span json);
/* Fires the `stop` hook and waits at most HOOK_STOP_MS for the handlers and for pending append()
 * writes. Then it calls `cb`, possibly before returning. It also saves the time of the last
 * backup. */
void scripts_stop(struct scripts *s, void (*cb)(void *arg), void *arg);
/* Runs the built-in work that must follow the last client's write, and calls `cb` later, once it
 * has ended. That work limits its own time. Call it after the callback of scripts_stop(). */
void scripts_finish(struct scripts *s, void (*cb)(void *arg), void *arg);
/* Kills all tasks and prevents new ones. Call it after scripts_stop(). `cb` is called once the
 * scripts no longer use the cluster, possibly before this function returns. Commits that a handler
 * has not finished are delivered again after the next start. Work on background threads may still
 * finish after `cb` is called. */
void scripts_halt(struct scripts *s, void (*cb)(void *arg), void *arg);

/* Callbacks that receive a task's output. `kind` is, for example, "out" (printed text),
 * "progress" (a progress report), "exit" (the status passed to exit()) or "value" (the JSON of an
 * echoed or returned value). For "value", `columns` is a JSON list or empty. `done` is called last,
 * exactly once. */
struct task_events {
    void (*output)(void *arg, const char *kind, struct span text, struct span columns);
    /* `status` is 0 on success, n after exit(n), or 1 after an error. For an error, `e` has the
     * code and a message with FILE:LINE. */
    void (*done)(void *arg, int status, const struct error *e, struct span traceback);
};

/* A console session, which keeps one client's global variables and `_` between statements. */
struct session;
/* Creates a session. Returns NULL with `e` set on failure, for example BUSY if SCRIPT_SESSIONS_MAX
 * sessions are open. */
struct session *scripts_session_new(struct scripts *s, const struct policy_user *user,
                                    struct error *e);
/* Returns a pointer to the newest log index that the session has seen (see request.h). */
uint64_t *scripts_session_seen(struct session *x);
/* Notes that the client understands the extended frames (docs/reference/resp.md). */
void scripts_session_extend(struct session *x);
/* Frees the session, and kills its tasks without calling their done(). */
void scripts_session_free(struct session *x);

/* Runs one console line. The line is a command if it starts with a command name, unless one of the
 * characters `= ( . [ : ,` follows that name. Any other line is Lua, including a line that starts
 * with `=`. An incomplete Lua statement finishes with status 2 and e->code 0, which asks the client
 * for more lines. */
struct task *scripts_line(struct session *x, struct span line, const struct task_events *on,
                          void *arg);
/* Like scripts_line(), but supports safe retries. If the line is a transaction command without a
 * request ID, the command gets the ID `request`. `again` is true if the client is resending the
 * line after it lost its connection. A resent line runs only if it is a command with a request ID.
 * Any other resent line fails with the error UNKNOWN, because it may already have run. */
struct task *scripts_statement(struct session *x, struct span line, struct span request, bool again,
                               const struct task_events *on, void *arg);
/* Starts a task that computes tab completions. `line` is the console input up to the cursor. The
 * task outputs one JSON object that lists the completions (see USHER.COMPLETE in
 * docs/reference/resp.md). Returns NULL if the task cannot be created. If its setup fails, the task
 * is returned and reports the error through `on`. */
struct task *scripts_complete(struct session *x, struct span line, const struct task_events *on,
                              void *arg);
/* Appends the JSON that a console prompt shows about this node:
 * {"node","role","profile","address","commands"}. */
void scripts_prompt(struct scripts *s, struct buf *out);
/* Runs a whole script with arguments. An @FILE argument must already be replaced by the file's
 * contents. Returns NULL on failure. */
struct task *scripts_run(struct session *x, struct span name, struct span text,
                         const struct span *args, size_t args_count, const struct task_events *on,
                         void *arg);
/* A script as a client sends it. */
struct client_script {
    struct span name, text;
    /* The Lua files that the script can require, packed into one string. May be empty. */
    struct span modules;
    const struct span *args;
    size_t args_count;
    bool dry_run; /* Run the script against a copy of the store. */
};
/* Like scripts_run(), but the script can also require its modules and `usher.script`. It runs as a
 * dry run if script->dry_run is set. */
struct task *scripts_run_client(struct session *x, const struct client_script *script,
                                const struct task_events *on, void *arg);
/* Kills a task. Its done() callback runs later. */
void scripts_kill(struct task *t, const char *why);
/* Pauses or unpauses a task whose client is slow. After a pause is requested, the task keeps
 * running until its next output, and then waits until it is unpaused. */
void scripts_pause(struct task *t, bool paused);

#endif
