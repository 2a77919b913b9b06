/* Sends the stored webhook messages (the backlog) to one receiver, starting at a given log entry.
 *
 * The messages about one event are sent one at a time, and messages about different events in
 * parallel. A 2xx status acknowledges a message, and 410 stops the webhook. Anything else is
 * retried with exponential backoff. While the receiver is failing, only one first attempt and one
 * retry are open at a time. */
#ifndef USHER_NET_WEBHOOK_H
#define USHER_NET_WEBHOOK_H

#include "base/backlog/backlog.h"
#include "cluster/cluster.h"
#include "net/outgoing/http_client.h"
#include "script/config.h"

struct webhook;

struct webhook_options {
    struct env *env;
    const struct config_webhook *config;
    struct http_client *client;
    struct backlog *backlog;
    struct cluster *cluster;
    const bool *is_held; /* While it is true, messages wait. It may be NULL. */
};

/* Creates a webhook that is not sending yet. Returns NULL if memory runs out. */
struct webhook *webhook_new(const struct webhook_options *o);
/* Stops the webhook's deliveries and frees it. `w` may be NULL. */
void webhook_free(struct webhook *w);
/* Returns the kinds of messages that the webhook subscribes to, as a bit mask of enum
 * message_kind. */
unsigned webhook_kinds(const struct webhook *w);

/* Starts sending, beginning with the messages of the log entries after log index `index`. Discards
 * any earlier delivery state. `ahead` is empty, or from webhook_put_ahead(). */
void webhook_begin(struct webhook *w, uint64_t index, struct span ahead);
/* Tells the receiver that it gets no messages of the log entries after `after`, up to the index of
 * webhook_begin(). Call it right after that function. */
void webhook_begin_with_gap(struct webhook *w, uint64_t after);
/* Appends, as JSON, which messages after `delivered` have been delivered too. */
void webhook_put_ahead(const struct webhook *w, struct buf *out);
/* Starts no attempt until webhook_retry(), as after a 410. The messages keep waiting. */
void webhook_suspend(struct webhook *w);
/* Stops sending, and cancels open requests. Empties the queue of undelivered messages, and clears
 * w->ended. */
void webhook_end(struct webhook *w);
void webhook_wake(struct webhook *w); /* Notifies the webhook that the backlog has grown. */
/* Retries failed messages immediately, ignoring the backoff and a 410. */
void webhook_retry(struct webhook *w);

struct webhook_state {
    bool sending;       /* This node is sending the webhook's messages. */
    bool ended;         /* The receiver responded with 410. */
    bool failing;       /* The receiver, or one message, failed several times in a row. */
    bool lacking;       /* This node lacks some of the messages after `delivered`. */
    uint64_t delivered; /* All messages up to this log index have been delivered. */
    /* The number of messages read from the backlog so far. Unlike `delivered`, this count does not
     * grow for log entries that produce no messages. */
    uint64_t messages;
    uint64_t waiting;
    uint64_t missed;   /* The number of `missed` messages that the receiver has accepted. */
    uint64_t since_ms; /* The timestamp of the oldest undelivered message, or 0. */
    uint64_t next_ms;  /* The time of the next attempt if it is in the future, or else 0. */
    uint64_t last_ms;  /* The time of `last`, or 0. */
    /* The status or error of the last attempt, such as "204". If `failing`, of the last failure. */
    const char *last;
    /* The numbers of successful and of failed delivery attempts since the node started. */
    uint64_t sent, failed;
};
void webhook_state(const struct webhook *w, struct webhook_state *out);

#endif
