/* ---- Random faults (sim_faults.c) ------------------------------------------------------------ */
#ifndef USHER_TESTS_SIM_SIM_FAULTS_H
#define USHER_TESTS_SIM_SIM_FAULTS_H

#include "sim_members.h"

/* The cluster size, workload and fault rates of one seed. A zero disables the respective fault. */
struct plan {
    unsigned nodes, clients;
    uint64_t steps, think_ms, step_ms;
    /* A fault is injected once in this many steps on average, or never if it is 0. */
    unsigned rate;
    struct sim_messages messages;
    struct sim_disk_rates disk; /* Failure rates of a disk while it is faulty. */
    bool bad_disks, rot, clocks, hours, network, points, members;
    uint64_t quiet_ms; /* Length of the nearly idle period at the end of the run. */
};
struct plan plan_of(uint64_t seed);

struct faults {
    struct sim_world *w;
    const struct plan *p;
    struct sim_node *flap[2]; /* The two ends of a flapping connection. */
    bool flap_open, rotten;
    struct members members;
};
void faults_begin(struct faults *f, struct sim_world *w, const struct plan *p);
/* Randomly injects faults and restarts crashed nodes. Call this after each simulation step. */
void faults_turn(struct faults *f);
/* Starts a node, and may set a crash point for it. */
void faults_start(struct faults *f, struct sim_node *n);
/* faults_heal_majority() repairs a bare majority and takes the other nodes out of service.
 * faults_heal() repairs everything. */
void faults_heal_core(struct faults *f);
void faults_heal(struct faults *f);

#endif
