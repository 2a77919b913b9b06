/* One receiver of messages: sends it what the backlog has behind a place, until it has taken all.
 *
 * Messages of one event go one after the other, those of different events side by side. Only a 2xx
 * status counts; anything else is tried again after growing pauses, 410 ends the webhook. A
 * receiver that is down is asked now and then, by one request. */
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

struct webhook *webhook_new(const struct webhook_options *o); /* NULL: out of memory */
void webhook_free(struct webhook *w);
unsigned webhook_kinds(const struct webhook *w); /* enum message_kind, as bits */

/* Sends what is behind this entry. */
void webhook_begin(struct webhook *w, uint64_t index);
void webhook_end(struct webhook *w);   /* another node does, or nobody */
void webhook_wake(struct webhook *w);  /* the backlog has grown */
void webhook_retry(struct webhook *w); /* now, whatever the pauses are */

struct webhook_state {
    bool sending;      /* begun */
    bool ended;        /* the receiver wants no more (410) */
    bool failing;      /* some attempts in a row, or of one message */
    uint64_t taken;    /* everything up to this entry */
    uint64_t messages; /* passed so far: changes when `taken` is worth noting */
    uint64_t waiting;
    uint64_t since_ms;      /* of the oldest message that waits; 0: none */
    uint64_t next_ms;       /* of the next attempt; 0: now, or none */
    uint64_t last_ms;       /* of the last answer or error; 0: none yet */
    const char *last;       /* "204", "connection refused" */
    uint64_t sent, refused; /* attempts, since the start */
};
void webhook_state(const struct webhook *w, struct webhook_state *out);

#endif
