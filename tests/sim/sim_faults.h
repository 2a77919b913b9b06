/* Everything that the simulator does to a cluster: membership changes, random faults and
 * drills. */
#ifndef USHER_TESTS_SIM_SIM_FAULTS_H
#define USHER_TESTS_SIM_SIM_FAULTS_H

#include "env_sim.h"
#include "sim_clients.h"
#include "sim_world.h"

/* ---- A simulated operator who adds, removes and replaces nodes (sim_members.c) --------------- */

struct members {
    struct sim_world *w;
    struct cluster_change change;
    struct cluster_change_state state;
    bool running_change;
    uint64_t requested_ms, polled_ms, next_id;
    unsigned retries;
};

/* Polls the running membership change. If there is none and `begin` is true, it may start a random
 * one. Call this between simulation steps. */
void members_step(struct members *m, bool begin);
/* Kills the nodes that the leader does not list as members, and erases their disks. */
void members_wipe_outsiders(struct sim_world *w);
/* Does that, and starts adding one of them. Returns false if that is not possible now. */
bool members_request_add(struct members *m);
/* Starts removing a member other than the leader. Returns false if that is not possible now. */
bool members_request_remove(struct members *m);
/* Adds nodes until there are three voters, for a limited time. It runs the simulation. */
void members_grow(struct members *m);
/* Kills a member and erases its disk. members_finished() replaces it once it runs again. */
void members_erase(struct sim_node *n);
/* Advances any remaining change. Returns true once none is running and no member has an erased
 * disk. */
bool members_finished(struct members *m);

/* ---- Random faults (sim_faults.c) ------------------------------------------------------------ */

/* The cluster size, workload and fault rates of one seed. A zero disables the respective fault. */
struct plan {
    unsigned nodes, clients;
    uint64_t steps, think_ms, step_ms;
    /* A fault is injected once in this many steps on average, or never if it is 0. */
    unsigned rate;
    struct sim_messages messages;
    struct sim_disk_rates disk; /* Failure rates of a disk while it is faulty. */
    bool bad_disks, rot, clocks, hours, network, points, members;
    bool one_wrong_clock; /* Only one node's clock is ever off by an hour. */
    bool chores;          /* Nodes are stopped cleanly and drained. */
    bool batches, images, slow_disks;
    unsigned disk_us;         /* Each disk draws its own latency, up to this. */
    unsigned aim_percent;     /* The share of configurations at which a fault is aimed. */
    uint64_t late_founder_ms; /* How long after the others the last founder starts. */
    uint64_t quiet_ms;        /* Length of the nearly idle period at the end of the run. */
};
struct plan plan_of(uint64_t seed);

struct faults {
    struct sim_world *w;
    const struct plan *p;
    struct sim_node *flap[2]; /* The two ends of a flapping connection. */
    bool flap_open, corrupted;
    uint64_t heal_ms; /* When an aimed partition ends, or 0. */
    struct members members;
};
void faults_begin(struct faults *f, struct sim_world *w, const struct plan *p);
/* Randomly injects faults and restarts crashed nodes. Call this after each simulation step. */
void faults_step(struct faults *f);
/* Starts a node, and may set a crash point for it. */
void faults_start(struct faults *f, struct sim_node *n);
/* The latency of a disk whose writes take up to two seconds. The simulator delays a whole job by
 * half to all of its latency, and a vote is one job of two writes. */
#define VERY_SLOW_DISK_US 4000000
/* Makes a node's disk slow, sometimes slower than an election. */
void faults_slow_disk(struct sim_node *n);
/* These repair one node, the network, and everything. */
void faults_repair(struct faults *f, struct sim_node *n);
void faults_calm_network(struct faults *f);
void faults_heal(struct faults *f);

/* Injects a fault at a moment of sim_raft.h, and ends the last such fault in time (sim_aim.c). */
void faults_aim(struct faults *f);

/* Repairs a bare majority, and keeps injecting faults into the other nodes (sim_minority.c). The
 * majority must commit, and keep its leader. `slowness` multiplies all times. Returns false if it
 * makes no progress. */
bool minority_misbehaves(struct faults *f, struct sim_clients *clients, uint64_t slowness);

/* ---- Drills: situations that random faults rarely produce (sim_drill.c) ----
 *
 * A drill starts on a healthy cluster. The caller must repair the cluster and check it
 * afterward. */

/* Keeps a follower down until it needs a snapshot, then restarts it while all disks are slow.
 * libraft must not request the transfer again at every heartbeat (workaround 1 in
 * docs/internals/raft.md). */
void drill_slow_snapshot(struct sim_world *w, struct sim_clients *clients);

/* Shrinks the cluster to one voter and adds a learner. The voter then repeatedly loses power after
 * it has sent entries but before it has written them. It must not create different entries in the
 * same term (sole-voter-new-term.patch). */
void drill_sole_voter(struct sim_world *w, struct sim_clients *clients, struct members *m);

/* Starts a node while its reads return flipped bits, lets it write, and kills it. Its next start
 * shows whether corrupted reads were written back to its disk. */
void drill_flaky_reads(struct sim_world *w, struct sim_clients *clients);

/* Lets a follower reject entries and catch up, then kills it while copies of its rejections reach
 * the leader. It must still receive entries after it restarts (lower-match-index.patch). */
void drill_late_rejection(struct sim_world *w, struct sim_clients *clients);

/* Transfers leadership, drains and stops leaders under load, with slow disks. None may take an
 * election timeout (sim_chores.c, like the next three). */
void drill_handovers(struct sim_world *w);

/* Kills the leader and all other nodes but a bare majority, of which some have very slow disks.
 * They must elect a leader, which commits and stays. */
void drill_slow_election(struct sim_world *w);

/* Makes one clock wrong, and then stops or crashes the leader, or drains all other nodes. */
void drill_wrong_clock(struct sim_world *w, struct sim_clients *clients);

/* Puts a minority back from the images that the run has taken. It must catch up.
 *
 * Such a node has forgotten its votes and acknowledgements, so Raft promises nothing if it decides
 * an election or is the only other holder of an entry. The drill therefore starts when all nodes
 * have all entries and no removed node has its data, and no other fault follows until they have
 * them again. */
void drill_put_back(struct sim_world *w, struct members *m, bool members_change);

/* Images the only voter, grows the cluster, and lets the image commit without contact. It then
 * meets the cluster and is restarted at random. It must stay out, and disturb nobody
 * (sim_led_alone.c). */
void drill_led_alone(struct sim_world *w, struct sim_clients *clients, struct members *m);

#endif
