/* Sends the backlog to one receiver, starting at a given entry.
 *
 * Messages of one event are sent one at a time, and those of different events in parallel. A 2xx
 * status acknowledges a message, and 410 stops the webhook. Anything else is retried with
 * exponential backoff. While the receiver is failing, only one request is open at a time. */
#ifndef USHER_NET_WEBHOOK_H
#define USHER_NET_WEBHOOK_H

#include "cluster/cluster.h"
#include "net/outgoing/http_client.h"
#include "net/webhooks/backlog.h"
#include "script/config.h"

struct webhook;

struct webhook_options {
    struct env *env;
    const struct config_webhook *config;
    struct http_client *client;
    struct backlog *backlog;
    struct cluster *cluster;
};

struct webhook *webhook_new(const struct webhook_options *o); /* returns NULL if out of memory */
void webhook_free(struct webhook *w);
unsigned webhook_kinds(const struct webhook *w); /* a bit mask of enum message_kind */

/* Starts sending the messages after the entry `index`. */
void webhook_begin(struct webhook *w, uint64_t index);
void webhook_end(struct webhook *w);   /* stops sending and cancels open requests */
void webhook_wake(struct webhook *w);  /* call it when the backlog has grown */
void webhook_retry(struct webhook *w); /* retries immediately, ignoring the backoff */

struct webhook_state {
    bool sending;       /* this node is sending */
    bool ended;         /* the receiver responded with 410 */
    bool failing;       /* the receiver, or one message, failed several times in a row */
    uint64_t delivered; /* everything up to this entry is delivered */
    uint64_t messages;  /* messages read so far; if it changes, `delivered` is worth saving */
    uint64_t waiting;
    uint64_t since_ms;     /* the time of the oldest undelivered message, or 0 */
    uint64_t next_ms;      /* the time of the next attempt; 0 for now or never */
    uint64_t last_ms;      /* the time of the last response or error, or 0 */
    const char *last;      /* its status or cause, such as "204" */
    uint64_t sent, failed; /* successful and failed attempts since the node started */
};
void webhook_state(const struct webhook *w, struct webhook_state *out);

#endif
