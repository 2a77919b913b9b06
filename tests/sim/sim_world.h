/* Runs complete nodes (service, policy, store, cluster, journal and transport) on the simulated
 * environment. The simulator creates one world per seed. */
#ifndef USHER_TESTS_SIM_SIM_WORLD_H
#define USHER_TESTS_SIM_SIM_WORLD_H

#include "env_sim.h"
#include "service/service.h"

#define WORLD_NODES_MAX 9 /* Up to seven voters, plus two spare addresses that can be added. */

/* The most by which a clock that counts as right is off, and by how much a wrong one is. */
#define CLOCK_NEAR_MS  4000
#define CLOCK_WRONG_MS 3600000

struct sim_world;
struct sim_batches;
struct sim_raft;
struct oracle;
struct job_runner;
struct sim_jobs;
struct sim_money;
struct sim_seasons;

struct sim_node {
    struct sim_world *w;
    const char *address;
    const char *list[WORLD_NODES_MAX + 1];
    struct env *env;
    struct registry *registry;
    struct policy *policy;
    struct service *service;
    struct cluster *cluster;
    struct job_runner *job_runner; /* NULL unless the node is running. */
    struct service_events events;
    bool running, paused, stopped;
    /* Number of disk faults before the node last started. Without a newer fault, it must not
     * fail. */
    uint64_t faults_before;
    bool full; /* The node's disk is being kept full. */
    bool fatal;
    bool had_wrong_clock;
    /* The node was part of a membership change, so it may report that it was removed. */
    bool in_member_change;
    bool erased; /* The node's disk was erased, so its old identity must be replaced. */
    /* The node has a history of its own. Its process never counts as `running`, so no client uses
     * it and no check reads it. world_start() and world_crash() must then alternate. */
    bool is_old_image;
    bool start_failed; /* The node's last start failed. */
    bool corrupted;    /* A bit on the node's disk is flipped. */
    struct sim_rot rot;
    /* After its next start, the node crashes the arm_nth time that it reaches this point. */
    unsigned arm_point;
    uint64_t arm_nth;
    enum sim_crash arm_how;
    uint64_t installed; /* Index of the last snapshot that the node installed since it started. */
    struct error why;
};

struct sim_world {
    struct sim *sim;
    uint64_t seed;
    struct sim_node nodes[WORLD_NODES_MAX];
    /* The first `founders` nodes bootstrap the cluster, and the rest can be added later. */
    unsigned count, founders;
    struct cluster_settings settings;
    uint64_t segment_bytes;
    struct buf policy;
    struct oracle *oracle; /* Receives every commit. The clients own it. */
    struct sim_raft *raft;
    struct sim_batches *batches;
    struct sim_jobs *jobs;
    struct sim_money *money;
    struct sim_seasons *seasons;
    uint64_t commits; /* Number of commits seen, summed over all nodes. */
    bool verbose, quiet;
    unsigned violations;
};

/* Reports a violated invariant. The run continues, so that further violations are reported too. */
void world_violation(struct sim_world *w, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

void world_init(struct sim_world *w, uint64_t seed, unsigned founders, unsigned spares,
                bool verbose);
void world_free(struct sim_world *w);
void world_start(struct sim_node *n);
/* Crashes a node and frees its memory. */
void world_crash(struct sim_node *n, enum sim_crash how);
/* Stops a node as a signal does, so that a leader first hands over. */
void world_stop(struct sim_node *n);
/* The same, and calls `watch` after every event until the node has exited. */
void world_stop_watching(struct sim_node *n, bool (*watch)(void *arg), void *arg);
void world_set_clock(struct sim_node *n, int64_t offset_ms);
/* Returns true if the node's process runs, has not failed, and is not paused. */
bool world_is_up(const struct sim_node *n);
void world_pause(struct sim_node *n);
void world_resume(struct sim_node *n);
/* Frees the nodes that have had a fatal error or have reached a crash point. */
void world_reap_failed(struct sim_world *w);

struct sim_node *world_random(struct sim_world *w);
/* Returns the ready leader, or NULL if there is none. */
struct sim_node *world_leader(struct sim_world *w);
/* Returns the number of nodes that are running and not paused. */
unsigned world_running(const struct sim_world *w);
/* Prints the state of each node to stderr, for diagnosing a failed seed. */
void world_describe(struct sim_world *w);
/* Returns true if the leader lists the node as a member, or if there is no leader. */
bool world_is_member(struct sim_world *w, const struct sim_node *n);
/* Returns true if all members are running and have applied the leader's whole log. */
bool world_settled(void *w);

#endif
