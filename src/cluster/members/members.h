/* The interface of the members submodule, which bootstraps a cluster and changes its membership. */
#ifndef USHER_CLUSTER_MEMBERS_H
#define USHER_CLUSTER_MEMBERS_H

#include "cluster/core/core.h"
#include "cluster/core/peers.h"

/* ---- Bootstrapping a new cluster or joining one (bootstrap.c) -------------------------------- */

void bootstrap_begin(struct cluster *c, uint64_t term, uint64_t vote);
/* Marks bootstrapping as finished for a node that already has a cluster at startup. */
void bootstrap_skip(struct cluster *c);
void bootstrap_tick(struct cluster *c);
void bootstrap_on_connect(struct cluster *c, struct cluster_peer *p);
/* Sends a hello frame to the peer. If `want_reply` is true, the peer sends one back. */
void bootstrap_send_hello(struct cluster *c, struct cluster_peer *p, bool want_reply);

void bootstrap_on_hello(struct cluster *c, struct cluster_peer *p, const struct wire_hello *h);
void bootstrap_on_promise_request(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id);
void bootstrap_on_promise(struct cluster *c, struct cluster_peer *p, uint64_t cluster_id);
void bootstrap_on_config(struct cluster *c, struct cluster_peer *p, struct reader *r);

bool bootstrap_is_founder(const struct cluster *c);
/* Returns true if the peer can be part of the new cluster's initial configuration. The peer must be
 * in the profile's node list, be connected, and have the same node list. It must also have no
 * cluster yet, and must not have agreed to join one that another node is creating. */
bool bootstrap_peer_is_eligible(const struct cluster *c, const struct cluster_peer *p);

/* ---- Explaining what a bootstrapping node is waiting for (bootstrap_status.c) ---------------- */

void bootstrap_log_status(struct cluster *c);
/* Appends a description of what this node is waiting for to `out`. If the text ends with advice for
 * the operator, returns the offset of that advice, and otherwise 0. */
size_t bootstrap_describe_wait(struct cluster *c, struct buf *out);
/* Stores a message in p->rejection that shows both this node's list of nodes and the peer's. */
void bootstrap_note_list_mismatch(struct cluster *c, struct cluster_peer *p,
                                  const struct wire_hello *h);

/* ---- The "membership" cluster record (member_record.c) --------------------------------------- */

#define MEMBER_TEXT_BYTES   200
#define MEMBER_RESULTS_KEPT 8

enum member_step {
    MEMBER_IDLE,    /* No change is running. The record holds only past results. */
    MEMBER_RUNNING, /* The change is being performed. */
    MEMBER_UNDOING  /* The change has failed, and its new node is being removed again. */
};

struct member_result {
    uint64_t id;
    uint8_t failed; /* An enum member_failure, which is 0 on success. */
    char text[MEMBER_TEXT_BYTES];
};
enum member_failure {
    MEMBER_DONE,
    MEMBER_FAILED, /* The change failed and left the voters unchanged. */
    MEMBER_CANCELED,
    /* Replacing a node timed out halfway: the new node was added or the old one was removed, but
     * not both. The result's text says how to finish the replacement. */
    MEMBER_HALF_DONE,
};

struct member_op {
    uint8_t kind, step;       /* An enum change_kind and an enum member_step. */
    uint64_t id, deadline_ms; /* The deadline is in cluster time (see member_time()). */
    /* IDs of the node to add and of the node to remove. An ID is 0 if the change has no such
     * node. */
    uint64_t node_id, old_id;
    char address[ADDRESS_BYTES_MAX + 1], old[ADDRESS_BYTES_MAX + 1];
    /* The result to record once a failed membership change has been undone. It is used only in the
     * step MEMBER_UNDOING. */
    struct member_result now;
    /* Results of recent changes, newest first. Unused slots have ID 0. */
    struct member_result results[MEMBER_RESULTS_KEPT];
};

/* Reads the membership record from the store, including this leader's uncommitted changes. If there
 * is no record, *op is idle. */
void member_load(const struct cluster *c, struct member_op *op);
/* Proposes `op` as the new membership record. Returns 0 or an error of
 * cluster_batch_open(). If that error is ERR_BUSY, the caller should try again later. */
int member_save(struct cluster *c, const struct member_op *op);
/* Returns the recorded result of the change with this ID, or NULL if there is none. */
const struct member_result *member_result_of(const struct member_op *op, uint64_t id);

/* ---- Requesting a membership change from any node (member_request.c) ------------------------- */

int members_state_open(struct cluster *c);
void members_state_close(struct cluster *c);

void member_on_request(struct cluster *c, struct cluster_peer *p,
                       const struct wire_change *request);
void member_on_state(struct cluster *c, struct cluster_peer *p, const struct wire_change_state *s);
void member_tick(struct cluster *c);

/* ---- Performing a membership change on the leader (member_operation.c) ----------------------- */

void member_run(struct cluster *c);
/* Makes the next member_run() check the membership change again. */
void member_recheck(struct cluster *c);
/* Fills `st` with the progress of the running membership change `op`. */
void member_progress(struct cluster *c, const struct member_op *op,
                     struct cluster_change_state *st);
/* Returns the cluster time in ms: the wall clock or the time of the newest entry, whichever is
 * later. */
uint64_t member_time(const struct cluster *c);

/* ---- Submitting and reporting configurations (member_configuration.c) ------------------------ */

/* Returns the number of reachable voters, including this node but excluding the node without_id. */
unsigned conf_reachable(const struct cluster *c, uint64_t without_id);

#define CONF_ROLE_REMOVED (-1)
/* Proposes a new Raft configuration that gives the node `node_id` the libraft role `role`. The role
 * CONF_ROLE_REMOVED removes the node. Returns false if the configuration cannot be proposed right
 * now. */
bool conf_submit(struct cluster *c, uint64_t node_id, const char *address, int role);
/* Logs the differences between two encoded configurations, and reports them to the cluster's owner
 * and to any removed nodes. `index` is the entry that made the change. */
void conf_report_changes(struct cluster *c, uint64_t index, struct span before, struct span after);

/* ---- Notifying removed nodes (member_removed.c) ---------------------------------------------- */

/* Tells the peer that it has been removed from the cluster, if `node_id` is not in this node's
 * committed Raft configuration. */
void removed_notify(struct cluster *c, struct cluster_peer *p, uint64_t node_id);
/* Handles a peer's notice that this node has not been a member since the entry at conf_index. */
void removed_on_notice(struct cluster *c, struct cluster_peer *p, uint64_t conf_index,
                       uint64_t term);
void removed_tick(struct cluster *c);

/* Marks this node as removed, so that it stops serving. `by` is the address of the peer that sent
 * the notice, or "" if the node's own log shows the removal. */
void removed_enter(struct cluster *c, const char *by);
/* Restores a removed node's membership, because a leader has sent it entries or allowed it to
 * join. */
void removed_on_leader_contact(struct cluster *c);

#endif
