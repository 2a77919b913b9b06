/* Manages all webhooks of a profile.
 *
 * Only the Raft leader sends messages. The leader periodically saves each receiver's progress in
 * the replicated state, under the key `webhooks/NAME`. A new leader resumes from the saved
 * progress, so the latest messages may be delivered twice with the same ID.
 *
 * A webhook that is added to the profile receives no past changes. Its messages begin when the
 * nodes start with the new profile. It first gets `missed` if it may not be new: after a restore,
 * or if the state has the progress of a webhook that the profile lacks. */
#ifndef USHER_NET_WEBHOOKS_H
#define USHER_NET_WEBHOOKS_H

#include "net/outgoing/http_client.h"
#include "script/config.h"
#include "service/service.h"

struct webhooks;

struct webhooks_options {
    struct env *env;
    /* The webhook settings from the node's configuration. All pointers in this struct must stay
     * valid until the `struct webhooks` is freed. */
    const struct config_outgoing *config;
    struct http_client *client;
    struct service *service;
    struct cluster *cluster;
    const bool *is_held; /* While it is true, messages wait. It may be NULL. */
    const char *dir;     /* The node's data directory. */
};
/* Opens the backlog and starts the webhooks. It blocks, so call it before the event loop runs. */
int webhooks_new(const struct webhooks_options *o, struct webhooks **out, struct error *e);
/* Stops sending webhook messages, so that the cluster can be closed. Background jobs that read or
 * write the backlog files may still complete afterwards. Syncs the backlog one last time. */
void webhooks_stop(struct webhooks *w);
void webhooks_free(struct webhooks *w);
/* These pass the service's notifications (struct service_events) to the webhooks: a committed log
 * entry, a change of this node's Raft role, and a restored snapshot. */
void webhooks_committed(struct webhooks *w, uint64_t index, struct span entry);
void webhooks_role(struct webhooks *w, int role);
void webhooks_restored(struct webhooks *w, const struct store *store);
/* Does one step of removing erased personal data from the webhook backlog files. `index` is the log
 * entry that requested the removal. Returns true when the removal is complete. */
bool webhooks_purge(struct webhooks *w, uint64_t index);
/* Appends a JSON array with one object for each webhook. Besides "webhook" and "url", each object
 * has the members "here" and "noted". "here" is the current delivery state if this node is the
 * sender. "noted" is the delivery progress that was last saved in the replicated state. Either may
 * be null. */
void webhooks_json(const struct webhooks *w, struct buf *out);
/* Appends the delivery metrics in the Prometheus text format. */
void webhooks_metrics(const struct webhooks *w, struct buf *out);

#endif
