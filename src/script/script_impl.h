/* The internal state of a node's scripts. Only files of the script module include this header. */
#ifndef USHER_SCRIPT_SCRIPT_IMPL_H
#define USHER_SCRIPT_SCRIPT_IMPL_H

#include <lauxlib.h>
#include <lua.h>

#include "base/limits.h"
#include "base/queue.h"
#include "cluster/mandate.h"
#include "command/command.h"
#include "script/gate.h"
#include "script/http_call.h"
#include "script/mail_call.h"
#include "script/script.h"

struct plugin_instance;
struct vm;

struct scripts {
    struct env *env;
    struct registry *registry;
    const struct policy *rules;    /* The node's active policy. May be NULL. */
    struct request_sink sink;      /* The interface through which scripts submit requests. */
    struct outgoing_sink outgoing; /* The interface for outgoing HTTP, or all zero. */
    struct mail_sink mail;         /* All zero if no mail relay is configured. */
    enum gate gate;
    struct mandate mandate;
    uint64_t mandate_flags; /* MANDATE_* of script/gate.h. */
    /* The private IP address that last reached a limit, and the wall time of that, or 0. */
    char limited_address[sizeof "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"];
    uint64_t limited_ms;
    struct cluster *cluster; /* NULL until scripts_attach(). */
    struct store *store;     /* The store of a spec, which has no cluster. NULL on a node. */
    struct state_copy *copy; /* What runs commands on that store. */
    char *profile, *version, *config_json, *dir;
    /* A JSON list of the files that the last purge of erased data did not delete, or NULL. */
    char *kept_files;
    struct policy_user user; /* The user that node scripts run as. */
    size_t memory_max;       /* Memory limit per script, in bytes. */
    uint64_t instructions_max, started_ms;

    int role;        /* The enum cluster_role last passed to scripts_role(). */
    uint32_t policy; /* The version of the active policy, as set by scripts_policy(). */

    struct vm *vms;     /* The list of all VMs (Lua states). */
    struct vm *shipped; /* The VM that runs the built-in commands. */
    /* True if vm_sweep() should run, to close the retired VMs that are no longer in use. */
    bool sweep;
    size_t sessions;   /* Number of open sessions. */
    unsigned dry_runs; /* Number of copies of the store that exist for dry runs. */
    uint64_t errors;   /* Number of errors in all VMs, including closed ones. */

    struct task *tasks, *running; /* All tasks, and the one that is running or NULL. */
    QUEUE(struct task) run_queue; /* The READY tasks. */
    QUEUE(struct task) throttled; /* READY tasks whose plugin has used up its share of time. */
    struct env_timer *unthrottle; /* Moves the throttled tasks back to the run queue. */
    uint64_t job_ran_ns;          /* When the latest time slice of a job ended. */
    uint64_t jobs_paced_until_ns;
    size_t script_tasks;    /* Number of tasks that do not belong to a plugin. */
    uint64_t next_id;       /* The most recently assigned task ID. */
    struct env_timer *turn; /* Runs the tasks in the run queue. */
    /* A deferred callback that makes the queued tasks run in the next event loop iteration,
     * without the usual pause of 1 ms. */
    struct env_defer skip_pause;
    bool computing; /* A task was still ready to run after the last pass over the run queue. */
    /* The value of sink.activity() after the last pass over the run queue. A different value means
     * that the node has received a request or applied a log entry since then. */
    uint64_t activity;
    uint64_t busy_until_ms;    /* Until this monotonic time, the node does not count as idle. */
    bool halting;              /* No new task may start. */
    void (*halted)(void *arg); /* The pending callback of scripts_halt(), or NULL. */
    void *halted_arg;

    /* The periodic timer that detects new snapshots, saves the log position that the commit hooks
     * have reached, and completes scripts_stop(). */
    struct env_timer *tick;
    struct hook_state *hooks;    /* hooks/hook_events.c */
    struct queries *queries;     /* queries/queries.c */
    struct plugin_host *plugins; /* plugins/plugin_host.c */
    struct state_copy *trial;    /* library/node_trial.c. NULL until the first trial. */
    struct file_queue *out;      /* output_files.c */
    struct script_file *files;   /* files/node_scripts.c */
    size_t files_count;
    const struct config *config; /* The configuration that the node started with, or NULL. */
    struct config *reloaded;     /* The configuration after the latest reload, or NULL. */
    int (*apply_profile)(void *arg, const struct config *next, size_t *closed, struct error *e);
    int (*apply_settings)(void *arg, const struct config *live, struct error *e);
    int (*use_certificate)(void *arg, struct span pem, struct error *e);
    int64_t (*certificate_expiry_s)(void *arg);
    bool (*serves_host)(void *arg, const char *host, bool *is_self_signed);
    int (*renew_certificate)(void *arg, bool start, uint64_t *changes, struct error *e);
    struct start_trials (*try_start)(void *arg, uint64_t wanted);
    void *apply_arg;
    struct live_profile *live;  /* live_profile.c. NULL until the store has been read. */
    struct buf stored_settings; /* The JSON from which `live` was built. */
    int64_t stored_revision;
    struct reload *reload;    /* files/reload.c */
    struct session *own;      /* The session for reloads on SIGHUP, or NULL until first used. */
    unsigned reload_signals;  /* The number of SIGHUPs whose reload has not finished. */
    uint64_t saved_backup_ms; /* last_backup.c */

    /* Callbacks through which the code in tasks/ reaches submodules whose headers it must not
     * include. scripts.c sets them. */
    lua_CFunction push_host;              /* [-0, +1] Pushes the `host` table for a new VM. */
    void (*free_handlers)(struct vm *vm); /* Called when a VM is closed. */
    void (*free_plugin)(struct plugin_instance *p); /* Called when a plugin's VM is closed. */
    /* Whether a write other than the job runner's is uncommitted. It is set once jobs can run. */
    bool (*write_is_waiting)(const struct scripts *s);
};

/* Like scripts_new(), but without what needs a cluster: the built-in commands and scripts, the
 * queries and the periodic work. It loads none of o->files. */
int scripts_new_empty(const struct scripts_options *o, struct scripts **out, struct error *e);
/* Adds the built-in node commands and the queries to the result of scripts_new_empty(). Call it at
 * most once. `push_node` pushes their `node` table. After an error, only scripts_free() may follow.
 */
int scripts_add_built_in(struct scripts *s, lua_CFunction push_node, struct error *e);

static inline void schedule_tasks(struct scripts *s) { s->env->ops->timer_start(s->turn, 0); }

#endif
