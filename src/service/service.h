/* The service processes the requests of every client interface (RESP, HTTP, scripts and the C API).
 *
 * It parses each request and either runs it here or forwards it to the leader. It batches many
 * writes into one log entry, holds responses until their entry commits, stores results for
 * retries, serves reads, and notifies watchers of committed changes. It uses no sockets, so it also
 * runs in the simulator.
 *
 * A caller fills in a `struct request` (command/request.h) and submits it. The request's callback
 * receives the result code, the JSON and the log index of the response. */
#ifndef USHER_SERVICE_H
#define USHER_SERVICE_H

#include "base/env.h"
#include "base/error.h"
#include "cluster/cluster.h"
#include "command/command.h"
#include "command/request.h"
#include "policy/policy.h"

struct service;

/* Runs a node command, which is a command that a Lua script executes on this node instead of in the
 * leader's policy. The callback must call service_answer() exactly once, immediately or later. */
typedef void (*service_node_cb)(void *arg, struct request *r, const struct call *call);

struct service_options {
    struct env *env;
    struct cluster *cluster; /* May be NULL, in which case service_attach() sets it later. */
    struct policy *policy;
    struct registry *registry;
    /* The callback for commands that a Lua script executes on this node. If the callback is NULL,
     * such commands are rejected. */
    service_node_cb node_command;
    /* Asks a command that runs as a script on this node to stop, because its client has
     * disconnected. This callback may be NULL. The command must still call service_answer(), and
     * its `request` and `call` stay valid until then. */
    void (*node_cancel)(void *arg, struct request *r);
    void *arg;
    /* The policy bundle for a new cluster. It may be empty. The service makes a copy. */
    struct span first_policy;
    /* The path of `first_policy`, for use in messages. It may be NULL. The service makes a copy. */
    const char *first_policy_path;
    /* Directory in which rejected requests are recorded, or NULL to record none. */
    const char *dir;
    /* How long an order is kept once it is no longer held or booked, or 0 for ENDED_KEEP_MS. */
    uint64_t keep_ended_ms;
};

/* Creates the service. Call this before creating the cluster, because the cluster sends its events
 * to the service. Free the service only after the network listener, the cluster and the scripts, so
 * that none of them can still call it. It attaches the service to o->cluster if that is set.
 * Returns ERR_NOMEM on failure. */
int service_new(const struct service_options *o, struct service **out, struct error *e);
/* Stops the service's timers after the cluster has closed. Background jobs may still complete. */
void service_detach(struct service *s);
/* Frees the service. Pending requests fail with UNKNOWN or NOTREADY. `s` may be NULL or only partly
 * constructed. */
void service_free(struct service *s);
/* Connects the service to its cluster and schedules loading the stored policy. Call it before the
 * event loop runs. */
void service_attach(struct service *s, struct cluster *c);
/* Fills in the callbacks for cluster_options.on. The callbacks must be given the service as their
 * argument. */
void service_cluster_events(struct cluster_events *on);

/* Callbacks through which the node, the metrics and the script hooks observe the service. Any
 * callback may be NULL. */
struct service_events {
    void (*role)(void *arg, int role, const char *leader, uint64_t term);
    /* Called when a log entry has committed. `mine` is true if this node proposed it. If `entry` is
     * not empty, the callback may call store_changes(). */
    void (*committed)(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine);
    /* The store has changed in a way that no entry describes, as by a snapshot. */
    void (*restored)(void *arg, struct store *store);
    void (*member)(void *arg, const struct cluster_member_change *m);
    /* A different policy version became active on this node. */
    void (*policy)(void *arg, uint32_t version);
    /* The node cannot continue. If `stop_process` is true, the process must exit. */
    void (*fatal)(void *arg, const struct error *e, bool stop_process);
    /* A request from a local client or script finished with `code` (0 for success). `command` is
     * the command's name, or "" if the request was not parsed. That string is valid only during the
     * call. */
    void (*answered)(void *arg, const char *command, int code, uint64_t took_ns);
    /* A log entry that this node proposed as leader has committed. */
    void (*entry_committed)(void *arg, uint64_t took_ns);
    /* The node at `address` has sent a FRAME_JOBS. `body` is valid only during the call. */
    void (*job_frame)(void *arg, const char *address, struct span body);
};
/* Registers a listener. There can be at most SERVICE_LISTENERS_MAX. `on` must outlive the
 * service. */
void service_listen(struct service *s, const struct service_events *on, void *arg);
/* Fills `out` with the callbacks through which scripts submit requests and subscribe to changes. */
void service_sink(struct service *s, struct request_sink *out);

/* Reports a client's request to any observers and submits it for execution. */
void service_submit(struct service *s, struct request *r);
/* Reports a request to the subscribers of FEED_REQUESTS. service_submit() does this itself. */
void service_report_request(struct service *s, const struct request *r);
/* Submits a request whose arguments encode a transaction (requests/transaction.h). */
void service_submit_transaction(struct service *s, struct request *r);
/* Cancels a request, so that its callback is never called. A write that is already in the log still
 * takes effect. */
void service_cancel(struct service *s, struct request *r);
/* Completes the request `r` for a command that ran as a script on this node (see service_node_cb),
 * and sends the script's result to the client. `r` is the copy of the request that the script
 * received. `json` is the result, or for an error its extra members, as in answer.fields. */
void service_answer(struct service *s, struct request *r, int code, const struct error *e,
                    struct span json);

/* A watch reports the committed seat changes of an event as JSON, in log order (see
 * docs/reference/resp.md). A callback with index 0 and no JSON means that changes were missed,
 * because a snapshot replaced the state or memory ran out. The watcher must read `seats` again. */
struct watch;
typedef void (*watch_cb)(void *arg, struct span event, uint64_t index, struct span json);
/* Subscribes `cb` to an event's changes until service_unwatch() is called. Returns NULL on
 * failure. */
struct watch *service_watch(struct service *s, struct span event /* empty for all events */,
                            watch_cb cb, void *arg);
/* Only for a watch's callback that has got JSON. Returns a copy of that JSON which all watchers
 * share, or NULL if memory runs out. The caller must call shared_text_release(). */
struct shared_text *service_keep_change(struct service *s);
/* Ends a subscription. It may be called from a watch callback, in which case the watch is freed
 * later. */
void service_unwatch(struct watch *w);

struct service_counters {
    uint64_t requests, granted, refused, forwarded, batches, batched_requests, reads_local,
        reads_linearizable;
    uint64_t queue; /* The number of requests that are pending now. */
    uint64_t duplicates, expired, unknown;
};
/* Fills in the policy's health, which is reported to other nodes. v->policy_state gets the POLICY_*
 * flags, and v->policy_place gets the location of an error, if there is one. */
void service_vitals(const struct service *s, struct cluster_vitals *v);
void service_counters(const struct service *s, struct service_counters *out);
/* Checks that this node's state is up to date. Returns ERR_NOTREADY if this node is not in a
 * cluster. Otherwise returns the result of cluster_check_current(), which is 0 on success. */
int service_check_current(struct service *s, struct error *e);
/* Returns the highest log index that this node has reported in a response to an admin command, such
 * as `key revoke`. A follower can send such a response before it has applied that log entry. */
uint64_t service_admin_index(const struct service *s);
/* Deletes this node's files of rejected requests, as part of the `purge` command at log index
 * `index`. The deletion runs in the background, so call this function again until it returns true.
 * The caller must then sync the data directory. */
bool service_purge(struct service *s, uint64_t index);
/* Returns the service's cluster, or NULL while the node is starting. */
struct cluster *service_cluster(struct service *s);
struct registry *service_registry(struct service *s);
struct policy *service_policy(struct service *s);

#endif
