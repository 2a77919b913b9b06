/* The service: one place that every surface hands its requests to.
 *
 * It parses them with the registry, decides where they run (here, or forwarded to the leader over
 * the link between nodes), makes one log entry of many transactions, holds answers until their
 * entry has committed, remembers results, serves reads, and tells watchers about committed changes.
 * It knows no sockets, so it runs in the simulator too.
 *
 * A surface fills a `struct request` (command/request.h) and submits it; the callback gets the
 * code, the JSON and the log index of the answer. */
#ifndef USHER_SERVICE_H
#define USHER_SERVICE_H

#include "base/env.h"
#include "base/error.h"
#include "cluster/cluster.h"
#include "command/command.h"
#include "command/request.h"
#include "policy/policy.h"

struct service;

/* Node commands (kind "node") are run by the script module through this hook; it must
 * call the request's answer function exactly once, later or at once. */
typedef void (*service_node_cb)(void *arg, struct request *r, const struct call *call);

struct service_options {
    struct env *env;
    struct cluster *cluster; /* may be set later with service_attach */
    struct policy *policy;
    struct registry *registry;
    service_node_cb node_command; /* NULL: node commands are refused */
    /* The client of a node command went away (may be NULL): it should end soon. The request
     * given to node_command is the service's own copy: it and its call stay valid until
     * service_answer, which must still come. */
    void (*node_cancel)(void *arg, struct request *r);
    void *arg;
    struct span first_policy;      /* bundle for a new cluster, may be empty; copied */
    const char *first_policy_path; /* where it was read, for messages; copied, may be NULL */
    const char *dir; /* of the node: refusals are recorded there; NULL: they are not */
};

/* Made before the cluster (whose events it receives) and freed after the listener, the
 * cluster and the scripts are gone: by then every read and wait given to the cluster has
 * come back, and no node command will answer any more. */
int service_new(const struct service_options *o, struct service **out, struct error *e);
/* The cluster is gone: nothing more begins by itself. Jobs on workers may still come back. */
void service_detach(struct service *s);
void service_free(struct service *s); /* answers UNKNOWN or NOTREADY to what still waits */
/* Before the loop runs; also where the store's policy is loaded. */
void service_attach(struct service *s, struct cluster *c);
/* The cluster's events; main wires cluster_options.on to these, with the service as arg. */
void service_cluster_events(struct cluster_events *on);

/* What main and the script hooks want to know. Any member may be NULL. */
struct service_events {
    void (*role)(void *arg, int role, const char *leader, uint64_t term);
    /* As cluster_events.committed: inside, store_changes() works when entry is not empty. */
    void (*committed)(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine);
    void (*restored)(void *arg, struct store *store);
    void (*member)(void *arg, const struct cluster_member_change *m);
    void (*policy)(void *arg, uint32_t version); /* another policy is active on this node */
    void (*fatal)(void *arg, const struct error *e, bool stop_process);
    /* A request of a client or script of this node was answered, with 0 or an error code.
     * command: its name, "" when it is none; valid during the call. */
    void (*answered)(void *arg, const char *command, int code, uint64_t took_ns);
    /* This node leads, and an entry of its requests has committed. */
    void (*entry_committed)(void *arg, uint64_t took_ns);
};
/* At most SERVICE_LISTENERS_MAX; `on` must outlive the service. */
void service_listen(struct service *s, const struct service_events *on, void *arg);
/* The service as scripts see it. */
void service_sink(struct service *s, struct request_sink *out);

void service_submit(struct service *s, struct request *r);
/* The same for a request whose words are a transaction (requests/transaction.h). */
void service_submit_transaction(struct service *s, struct request *r);
/* The client went away: cb is not called any more; a proposal already in the log stays. */
void service_cancel(struct service *s, struct request *r);
/* Answer of a node command. */
void service_answer(struct service *s, struct request *r, int code, const struct error *e,
                    struct span json);

/* Committed seat changes of one event, in index order: JSON text (docs/protocol.md). Index 0 and
 * no text: a snapshot replaced the state, changes were missed; read `seats` anew. */
struct watch;
typedef void (*watch_cb)(void *arg, struct span event, uint64_t index, struct span json);
struct watch *service_watch(struct service *s, struct span event /* empty: all */, watch_cb cb,
                            void *arg);
void service_unwatch(struct watch *w);

struct service_counters {
    uint64_t requests, granted, refused, forwarded, batches, batched_requests, reads_local,
        reads_linearizable, queue /* waiting now */, duplicates, expired, unknown;
};
/* Fills in policy_state and policy_place. */
void service_vitals(const struct service *s, struct cluster_vitals *v);
void service_counters(const struct service *s, struct service_counters *out);
/* As cluster_check_current(), and ERR_NOTREADY while the service has no cluster. */
int service_check_current(struct service *s, struct error *e);
/* Returns the newest log index in this node's responses to admin commands, such as `key revoke`.
 * A follower relays a response before it has applied that index. */
uint64_t service_admin_index(const struct service *s);
struct cluster *service_cluster(struct service *s);
struct registry *service_registry(struct service *s);

#endif
