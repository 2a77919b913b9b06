/* The components of a node, for the files that start, reload and stop it. */
#ifndef USHER_NODE_IMPL_H
#define USHER_NODE_IMPL_H

#include <uv.h>

#include "node/crashes.h"
#include "node/machine.h"
#include "node/next_start.h"
#include "node/node.h"
#include "node/profile.h"
#include "script/script.h"

#define STOP_MS 4500 /* Limits the shutdown, apart from the last upload. */

struct node {
    const struct node_options *o;
    uv_loop_t loop;
    struct env *env;
    struct registry *registry;
    struct policy *policy;
    struct scripts *scripts;
    struct access *access;
    struct profile_web web;
    struct config_web live_web; /* The profile's `web`, whose `shop` follows the settings. */
    struct zone_name *zones;
    struct backup_keys *backup_keys;
    struct metrics *metrics;
    struct service *service;
    struct tls *tls; /* NULL if the profile does not enable TLS. */
    struct listener *listener;
    struct outgoing *outgoing;
    struct purge *purge;
    struct polled_metrics *polled_metrics;
    struct cluster *cluster;
    struct machine machine;
    struct crashes crashes;
    struct next_start next_start;
    struct buf first_policy;
    uv_signal_t signals[3];
    uv_timer_t deadline, drain;
    /* The fatal error that stops the node. The code is 0 for a requested stop. */
    struct error failed;
    /* Outstanding shutdown steps: the stop hooks and the leadership transfer. */
    unsigned stop_waits;
    uint64_t stop_left_ms; /* What was left of STOP_MS when the last upload began. */
    bool stopping, closing, jobs_finished, ended, loop_ready;
    bool had_terminal; /* Standard input was a terminal at startup. */
};

/* Starts all components. After a failure, those that have started stay in `n`, and the caller must
 * close and free them. */
int node_start_components(struct node *n, struct error *e);

/* Appends the metrics that do not come from the service's events. `arg` is the node. */
void node_write_metrics(void *arg, struct buf *out);
/* Adds the state of the machine, the service and the scripts to this node's status report. `arg` is
 * the node. */
void node_fill_vitals(void *arg, struct cluster_vitals *v);

/* SIGHUP normally reloads the profile, the scripts and the certificate. Any other signal stops the
 * node, which is the handle's `data`. */
void node_on_signal(uv_signal_t *handle, int number);

/* Sets the callbacks through which the scripts change the running node. n->tls must be final. */
void reconfigure_set_callbacks(struct node *n, struct scripts_options *o);
/* Frees what those callbacks have kept for the node's components. */
void reconfigure_free(struct node *n);

#endif
