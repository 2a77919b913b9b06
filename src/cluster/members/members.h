/* The interface of the members submodule, which bootstraps a cluster and changes its membership. */
#ifndef USHER_CLUSTER_MEMBERS_H
#define USHER_CLUSTER_MEMBERS_H

#include "cluster/core/core.h"
#include "cluster/core/peers.h"

/* ---- Bootstrapping a new cluster or joining one (bootstrap.c) -------------------------------- */

/* Chooses the initial bootstrap state of a node that has no cluster. If this node agreed to join a
 * new cluster before it restarted, `vote` is the ID of the node that is creating that cluster.
 * Otherwise `vote` is 0. `term` is not used. */
void bootstrap_begin(struct cluster *c, uint64_t term, uint64_t vote);
/* Marks bootstrapping as finished. Call this at startup if the node already belongs to a
 * cluster. */
void bootstrap_skip(struct cluster *c);
/* Makes the node exit with this error instead of founding a cluster. It can still join one. */
void bootstrap_forbid_founding(struct cluster *c, const struct error *reason);
/* While this node has no cluster, periodically sends hello frames to all peers, retries creating
 * the cluster and logs what the node is waiting for. */
void bootstrap_tick(struct cluster *c);
/* Sends a hello frame on a new connection if this node or the peer has no cluster yet. */
void bootstrap_on_connect(struct cluster *c, struct cluster_peer *p);
/* Sends a hello frame to the peer. If `want_reply` is true, the peer sends one back. */
void bootstrap_send_hello(struct cluster *c, struct cluster_peer *p, bool want_reply);

/* Handles a hello frame, which carries a peer's bootstrap state and node list. Sends a reply if the
 * peer requests one. If this node has no cluster yet, the frame can make this node join the peer's
 * cluster or continue creating a new cluster. */
void bootstrap_on_hello(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h);
/* Handles an invitation to join a new cluster. The first node in the configured list of nodes sends
 * this invitation. This node saves a promise to join on disk, and sends a confirmation. It does not
 * accept if it has already promised to join a different cluster. */
void bootstrap_on_promise_request(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id);
/* Records that a peer has agreed to join the cluster that this node is creating. */
void bootstrap_on_promise(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id);
/* Handles the initial Raft configuration that a peer has sent. If this node has agreed to join that
 * cluster and is listed as a member, it writes the configuration as log entry 1. */
void bootstrap_on_config(struct cluster *c, struct cluster_peer *p, struct reader *r);

/* Returns true if this node is first in the configuration file's list of nodes. The first node
 * creates the cluster. */
bool bootstrap_is_founder(const struct cluster *c);
/* Returns true if the peer can be an initial member of the cluster that this node is creating. The
 * peer must be connected and appear in this node's configured list of nodes, and its own list must
 * be the same. It must not belong to a cluster, or have agreed to join one that another node is
 * creating. */
bool bootstrap_peer_is_eligible(const struct cluster *c, const struct cluster_peer *p);

/* ---- Explaining what a bootstrapping node is waiting for (bootstrap_status.c) ---------------- */

/* Logs what this node is waiting for while it has no cluster yet. Nothing is logged during the
 * first QUIET_MS. After that, the message is logged when it changes and repeated every
 * REPEAT_MS. */
void bootstrap_log_status(struct cluster *c);
/* Appends a description of what this bootstrapping node is waiting for to `out`. The description
 * may end with advice for the operator. Returns the position in `out` at which the advice starts,
 * or 0 if there is no advice. */
size_t bootstrap_describe_wait(struct cluster *c, struct buf *out);
/* Stores a message in p->rejection that shows both this node's list of nodes and the peer's. */
void bootstrap_note_list_mismatch(struct cluster *c, struct cluster_peer *p,
                                  const struct wire_hello *h);

/* ---- The "membership" cluster record (member_record.c) --------------------------------------- */

#define MEMBER_TEXT_BYTES   200
#define MEMBER_RESULTS_KEPT 8

enum member_step {
    MEMBER_IDLE,    /* No change is running. The record holds only past results. */
    MEMBER_RUNNING, /* A membership change is in progress. */
    MEMBER_UNDOING  /* The change has failed, and the node that it added is being removed. */
};

struct member_result {
    uint64_t id;
    uint8_t failed; /* An enum member_failure. It is MEMBER_DONE (0) if the change succeeded. */
    char text[MEMBER_TEXT_BYTES];
};
enum member_failure {
    MEMBER_DONE,
    MEMBER_FAILED, /* The change failed and left the voters unchanged. */
    MEMBER_CANCELED,
    /* The replacement of a node timed out after only one of its two steps: adding the new node and
     * removing the old one. member_result.text tells the operator how to finish the replacement. */
    MEMBER_HALF_DONE,
};

struct member_op {
    uint8_t kind, step;       /* An enum change_kind and an enum member_step. */
    bool force;               /* The voters change even if they cannot commit afterward. */
    uint64_t id, deadline_ms; /* The deadline is in cluster time (see member_time()). */
    /* IDs of the node to add and of the node to remove. An ID is 0 if the change has no such
     * node. */
    uint64_t node_id, old_id;
    char address[ADDRESS_BYTES_MAX + 1], old[ADDRESS_BYTES_MAX + 1];
    /* While a failed membership change is being undone (step MEMBER_UNDOING), this holds the result
     * that will be added to `results` afterward. It is unused in the other steps. */
    struct member_result now;
    /* Results of recent changes, newest first. Unused slots have ID 0. */
    struct member_result results[MEMBER_RESULTS_KEPT];
};

/* Reads the running membership change and the recent results from the store into *op. On the
 * leader, this includes writes that have not committed yet. If the store has no such record, *op is
 * zeroed, which means that no change is running. An invalid record counts as missing. */
void member_load(const struct cluster *c, struct member_op *op);
/* Returns whether a running change adds a node, which need not be a member yet. */
bool member_is_joining(const struct cluster *c);
/* Proposes a log entry that saves `op`, the state of the membership change, in the store. Returns
 * 0, or an error like those of cluster_batch_open(), after which the caller should try again later.
 * `e` may be NULL. */
int member_save(struct cluster *c, const struct member_op *op, struct error *e);
/* Makes `op` idle, with `result` as the newest of its results. It does not save `op`. */
void member_end(struct member_op *op, const struct member_result *result);
/* Returns the recorded result of the change with this ID, or NULL if there is none. */
const struct member_result *member_result_of(const struct member_op *op, uint64_t id);

/* Returns 0 unless this node is draining, and otherwise the log index that was next when the drain
 * began, which puts several drains in order. */
uint64_t member_drain_turn(const struct cluster *c);

/* ---- Requesting a membership change from any node (member_request.c) ------------------------- */

/* Allocates the private state of the membership submodule. Returns 0 or ERR_NOMEM. */
int members_state_open(struct cluster *c);
/* Frees the membership submodule's state. Pending requests are freed without a callback. */
void members_state_close(struct cluster *c);

/* Handles a request for a membership change that the member `p` has forwarded, and responds with
 * the progress of the change. */
void member_on_request(struct cluster *c, struct cluster_peer *p,
                       const struct wire_change *request);
/* Handles the leader's progress report for a membership change that this node has requested. */
void member_on_state(struct cluster *c, struct cluster_peer *p, const struct wire_change_state *s);
/* Runs periodically. Cancels and frees each membership change request whose caller has not polled
 * for GONE_MS. Also tells member_run() to check the progress of the current membership change. */
void member_tick(struct cluster *c);

/* ---- Performing a membership change on the leader (member_operation.c) ----------------------- */

/* On the leader, performs the next step of the running membership change, if the previous step has
 * committed. If this leader is being drained for maintenance, it transfers leadership instead. */
void member_run(struct cluster *c);
/* Makes the next call of member_run() check whether the running membership change can advance. */
void member_recheck(struct cluster *c);
/* Fills `st` with the progress of the running membership change `op`. */
void member_progress(struct cluster *c, const struct member_op *op,
                     struct cluster_change_state *st);
/* Returns the cluster time in ms: the wall clock or the time of the newest entry, whichever is
 * later. */
uint64_t member_time(const struct cluster *c);

/* On the leader, removes the mark of usher-core if it is no longer true (member_mark.c). */
void member_mark_run(struct cluster *c);

/* ---- Submitting and reporting configurations (member_configuration.c) ------------------------ */

#define CONF_ROLE_REMOVED (-1)
/* Proposes a new Raft configuration in which the node `node_id` has the given role. `role` is a
 * libraft role such as RAFT_VOTER, or CONF_ROLE_REMOVED to remove the node. Returns false if the
 * configuration cannot be proposed right now. */
bool conf_submit(struct cluster *c, uint64_t node_id, const char *address, int role);
/* Logs each membership change between two encoded Raft configurations, and passes it to the
 * callback c->o.on.member. Also notifies each node that was removed. `index` is the index of the
 * log entry that made the change. Nothing is reported if either configuration is empty or invalid,
 * as `before` is for the first configuration of a cluster. */
void conf_report_changes(struct cluster *c, uint64_t index, struct span before, struct span after);

/* ---- Notifying removed nodes (member_removed.c) ---------------------------------------------- */

/* Tells the peer that it has been removed from the cluster, if `node_id` is not in this node's
 * committed Raft configuration. Notices to the same peer are rate-limited. */
void removed_notify(struct cluster *c, struct cluster_peer *p, uint64_t node_id);
/* Handles a peer's notice that this node was removed from the cluster. `conf_index` is the log
 * index of the peer's committed configuration, which does not contain this node. `term` is the
 * peer's current term. removed_tick() decides later whether to act on it. */
void removed_on_notice(struct cluster *c, struct cluster_peer *p, uint64_t conf_index,
                       uint64_t term);
/* Processes a peer's pending notice that this node was removed from the cluster. If the notice is
 * valid, marks this node as removed. Does nothing if a leader has contacted this node within the
 * last half of an election timeout. */
void removed_tick(struct cluster *c);

/* Marks this node as removed, so that it stops serving. `by` is the address of the peer that sent
 * the notice, or "" if the node's own log shows the removal. */
void removed_enter(struct cluster *c, const char *by);
/* Makes this node a member again if it was marked as removed. Call this when a leader has sent
 * entries to this node or allowed it to join. Discards any pending removal notice. A node that has
 * halted or is quarantined stays removed. */
void removed_on_leader_contact(struct cluster *c);

#endif
