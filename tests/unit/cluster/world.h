/* Runs whole clusters in one thread on the simulated environment, and records which writes were
 * acknowledged. All cluster tests share this fixture.
 *
 * A proposal is one transaction that sets the key "k<serial>". It counts as acknowledged when the
 * proposing node reports that its own batch has committed. */
#ifndef USHER_TESTS_CLUSTER_WORLD_H
#define USHER_TESTS_CLUSTER_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/cluster.h"
#include "cluster/core/feature.h"
#include "sim/env_sim.h"

#define NODES_MAX 5
#define ACKS_MAX  20000

struct world;

struct pending {
    uint64_t index, serial;
};

struct node {
    struct world *w;
    const char *address;
    const char *list[NODES_MAX + 1];
    struct env *env;
    struct cluster *c;
    bool running, paused, found, stopped;
    bool outside; /* The test does not expect this node to keep up with the cluster. */
    bool fatal, fatal_stop;
    struct error error;
    struct pending pending[8];
    unsigned pending_count;
    unsigned ready_events, undone_events, restored_events;
    uint64_t committed_index; /* Index of the last `committed` callback. It must always increase. */
    uint32_t feature_level; /* The feature level that the node supports. 0 selects this binary's. */
    /* The feature level in the header of the newest entry that this node committed. */
    uint32_t entry_level;
    int role;
};

struct world {
    struct sim *sim;
    struct node nodes[NODES_MAX];
    unsigned count;
    uint64_t serial;
    uint64_t acked[ACKS_MAX];
    unsigned acks;
    struct cluster_settings settings; /* For the nodes that start from now on. */
    uint64_t segment_bytes;           /* 0 selects the default. */
    size_t value_bytes;
    int faults; /* Number of invariant violations that the callbacks have seen. */
};

extern const char *const world_names[NODES_MAX];

/* ---- Starting and stopping ------------------------------------------------------ */

int node_try_start(struct node *n, struct error *e);
void node_start(struct node *n);

/* Stops a running node cleanly, or frees the cluster object of a crashed one. */
void node_stop(struct node *n);
void node_crash(struct node *n, enum sim_crash how);
void world_quiet(void *arg, enum log_level level, const char *module, const char *text);
struct world *world_new(uint64_t seed, unsigned count);
void world_start(struct world *w);
void world_free(struct world *w);

/* ---- Inspecting ------------------------------------------------------------------------------ */

struct cluster_status node_status(struct node *n);

/* Returns the ready leader with the highest term, or NULL if there is none. */
struct node *world_leader(struct world *w);
bool world_has_leader(void *arg);
struct node *world_wait_leader(struct world *w);

/* Returns true if every running node that should keep up has applied the leader's whole log. */
bool world_settled(void *arg);
void world_settle(struct world *w);
bool node_has(struct node *n, uint64_t serial);

/* Waits for the cluster to settle, then asserts that all digests are equal and that every node has
 * all acknowledged writes. */
void world_check(struct world *w);

/* A callback that ignores its result. */
void on_nothing(void *arg, int status);

/* ---- Proposing ------------------------------------------------------------------------ */

int node_propose_effect(struct node *n, const struct effect *f, uint64_t serial, struct error *e);
int node_propose(struct node *n, struct error *e);
bool world_may_propose(void *arg);

/* Makes `count` proposals on the current leader, and waits until all nodes have applied them. */
void world_propose(struct world *w, unsigned count);

#endif
