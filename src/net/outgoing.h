/* The node's way to other hosts: http{...} of scripts, and webhooks. */
#ifndef USHER_NET_OUTGOING_H
#define USHER_NET_OUTGOING_H

#include <uv.h>

#include "base/env.h"
#include "script/config.h"
#include "script/script.h"
#include "service/service.h"

struct outgoing;

/* Whether the addresses, secrets and CA files of a profile can be used; ERR_BADARG says which not.
 */
int outgoing_check(const struct config_outgoing *config, struct error *e);
/* The options outlive it. Scripts can ask other hosts from now on. */
struct outgoing_options {
    uv_loop_t *loop;
    struct env *env;
    const struct config_outgoing *config;
    struct service *service;
    struct scripts *scripts;
    const char *dir;        /* the node's data directory */
    const char *venue_zone; /* as in policy_options */
};
int outgoing_new(const struct outgoing_options *o, struct outgoing **out, struct error *e);
/* Webhooks begin. Before the loop runs; blocking. */
int outgoing_attach(struct outgoing *o, struct cluster *cluster, struct error *e);
/* Webhooks end; before the cluster does. */
void outgoing_stop(struct outgoing *o);
/* Before the scripts are freed, for they get their last answers; may be NULL. The loop must run
 * once more for its handles. */
void outgoing_free(struct outgoing *o);
void outgoing_metrics(void *arg, struct buf *out); /* arg: the struct outgoing */

#endif
