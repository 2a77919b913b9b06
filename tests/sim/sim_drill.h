/* ---- Drills: situations that random faults rarely produce (sim_drill.c) ----
 *
 * A drill starts on a healthy cluster. The caller must repair the cluster and check it
 * afterward. */
#ifndef USHER_TESTS_SIM_SIM_DRILL_H
#define USHER_TESTS_SIM_SIM_DRILL_H

#include "sim_clients.h"
#include "sim_members.h"

/* Keeps a follower down until it needs a snapshot, then restarts it while all disks are slow.
 * libraft must not request the transfer again at every heartbeat (workaround 3 in
 * docs/internals/raft.md). */
void drill_slow_snapshot(struct sim_world *w, struct sim_clients *clients);

/* Shrinks the cluster to one voter and adds a learner. The voter then repeatedly loses power after
 * it has sent entries but before it has written them. It must not create different entries in the
 * same term (workaround 2 in docs/internals/raft.md). */
void drill_sole_voter(struct sim_world *w, struct sim_clients *clients, struct members *m);

/* Starts a node while its reads return flipped bits, lets it write, and kills it. Its next start
 * shows whether corrupted reads were written back to its disk. */
void drill_flaky_reads(struct sim_world *w, struct sim_clients *clients);

/* Lets a follower reject entries and catch up, then kills it while copies of its rejections reach
 * the leader. It must still receive entries after it restarts (workaround 15 in
 * docs/internals/raft.md). */
void drill_late_rejection(struct sim_world *w, struct sim_clients *clients);

#endif
