/* Removes personal data from this node's files after that data has been erased from the replicated
 * state. This removal is called a purge. */
#ifndef USHER_NODE_PURGE_H
#define USHER_NODE_PURGE_H

#include "net/outgoing.h"

struct purge;

/* Everything that the options point to must outlive the struct purge. */
struct purge_options {
    struct env *env;
    const struct config *config;
    const char *dir, *address; /* The node's data directory and address. */
    struct cluster *cluster;
    struct service *service;
    struct outgoing *outgoing;
    struct scripts *scripts;
};

/* Starts a timer that checks for requests to purge erased personal data. Call this function before
 * the event loop runs, because it reads a file synchronously. Returns NULL if memory runs out. The
 * functions below accept a NULL `p`. */
struct purge *purge_new(const struct purge_options *o);
/* Starts no further work. Call it before the cluster is closed. */
void purge_stop(struct purge *p);
/* Frees `p`. Its background job must have finished. */
void purge_free(struct purge *p);
/* Adds the outcome of the last purge to this node's status report. */
void purge_vitals(const struct purge *p, struct cluster_vitals *v);

#endif
