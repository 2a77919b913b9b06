/* The webhooks of a profile: who sends, from where on, and what is known of them.
 *
 * The leader sends. How far each receiver is stands in the replicated state, under the policy's key
 * `webhooks/NAME`, written now and then by the command `set`; a new leader goes on from there, so
 * what was sent last may come twice, with the same id. A new webhook is told what happens from the
 * start of its nodes on. */
#ifndef USHER_NET_WEBHOOKS_H
#define USHER_NET_WEBHOOKS_H

#include "net/outgoing/http_client.h"
#include "script/config.h"
#include "service/service.h"

struct webhooks;

struct webhooks_options {
    struct env *env;
    const struct config_outgoing *config; /* outlives it, as the rest */
    const char *venue_zone;               /* as in policy_options */
    struct http_client *client;
    struct service *service;
    struct cluster *cluster;
    const char *dir; /* the node's data directory */
};
/* Before the loop runs; blocking. */
int webhooks_new(const struct webhooks_options *o, struct webhooks **out, struct error *e);
/* Nothing is sent any more; the cluster may go. Jobs on workers may still come back. */
void webhooks_stop(struct webhooks *w);
void webhooks_free(struct webhooks *w);
/* From service_events. */
void webhooks_committed(struct webhooks *w, uint64_t index, struct span entry);
void webhooks_role(struct webhooks *w, int role);
void webhooks_restored(struct webhooks *w, const struct store *store);
/* [{"webhook","url","events","here":{...} or null,"noted":{...} or null}, ...]: as the one who
 * sends knows it, and as the key has it. */
void webhooks_json(const struct webhooks *w, struct buf *out);
void webhooks_metrics(const struct webhooks *w, struct buf *out); /* Prometheus' text format */

#endif
