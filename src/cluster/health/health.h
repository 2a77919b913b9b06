/* The interface of the health submodule, which monitors the nodes and their disks. */
#ifndef USHER_CLUSTER_HEALTH_H
#define USHER_CLUSTER_HEALTH_H

#include "cluster/core/core.h"
#include "cluster/core/peers.h"

/* ---- Rotating the secret (secrets.c) --------------------------------------------------------- */

/* Stores the fingerprints of this node's cluster secrets, to be sent in its status reports. `first`
 * is the secret that the node uses. `second` is another secret that it accepts during a rotation,
 * or is empty. */
void secrets_remember(struct cluster *c, struct span first, struct span second);

/* ---- Status reports and pings (vitals.c) ----------------------------------------------------- */

/* Allocates the private state of the health submodule. Returns 0 or ERR_NOMEM. */
int health_state_open(struct cluster *c);
void health_state_close(struct cluster *c);

/* Sends this node's status report and a ping to every connected member, if a report is due. */
void vitals_tick(struct cluster *c);
/* Makes the next status report due. */
void vitals_hurry(struct cluster *c);
/* Resets the counts of missed pings when a new term starts. */
void vitals_new_term(struct cluster *c);
void vitals_on_ping(struct cluster *c, struct cluster_peer *p, uint64_t stamp);
/* Handles a peer's response to a ping. `stamp` is the monotonic time at which this node sent the
 * ping. */
void vitals_on_pong(struct cluster *c, struct cluster_peer *p, uint64_t stamp);
/* Decodes and stores the status report (vitals) that a member has sent. Each 64-bit word is one
 * field of struct cluster_vitals. Words that this version does not know are ignored, and missing
 * words are 0. A malformed report, or one from a non-member, is dropped. */
void vitals_on_frame(struct cluster *c, struct cluster_peer *p, struct reader *r);

/* A peer counts as unresponsive after it has missed this many pings in a row. One ping is sent with
 * each periodic status report, so detection takes two to three report intervals. */
#define MISSED_PINGS_MAX 3
/* Returns true if the peer has missed MISSED_PINGS_MAX pings in a row, which suggests that it does
 * not receive this node's frames. */
bool peer_misses_pings(const struct cluster_peer *p);

/* ---- Comparing committed entries (history.c) ------------------------------------------------- */

/* Sets v->commit, and the fields about the newest write and client's change that are in memory. */
void history_report(struct cluster *c, struct cluster_vitals *v);
/* Sets m->shared_commit and m->other_history from m->vitals. */
void history_compare(const struct cluster *c, struct cluster_member *m);

/* ---- Links to the other members (links.c) ---------------------------------------------------- */

/* Return the fields of struct cluster_vitals with these names. */
uint64_t links_broken(const struct cluster *c);
uint64_t links_members_hash(const struct cluster *c);
/* Call it on every tick, and whenever a link may have broken or recovered. */
void links_count_flaps(struct cluster *c);

/* ---- Transferring leadership when the leader's disk fails (leader_disk.c) -------------------- */

/* Transfers leadership if this leader's disk is stalled or stays full, and other nodes can take
 * over. */
void disk_run(struct cluster *c);
/* Returns this node's DISK_* flags for its status report. */
uint64_t disk_state(const struct cluster *c);

#endif
