/* The checkpoint of a webhook records its progress for the next leader and for operators.
 * It is stored in the replicated state under the key `webhooks/NAME`, with the `set` command. */
#ifndef USHER_NET_WEBHOOK_CHECKPOINT_H
#define USHER_NET_WEBHOOK_CHECKPOINT_H

#include "net/webhooks/webhook.h"
#include "net/webhooks/webhooks.h"

#define WEBHOOK_KEY_PREFIX    "webhooks/"
#define WEBHOOK_KEY_BYTES_MAX 80

struct webhook_checkpoint {
    /* All messages up to the log entry `index` have been delivered. `ended_ms` is the time at which
     * the receiver stopped the webhook by responding with HTTP 410, or 0 if it has not. */
    uint64_t index, ended_ms;
    uint64_t missed_ms; /* When the receiver last accepted a `missed` message, or 0. */
    bool lacking;       /* The leader that saved it lacked some of the messages after `index`. */
    struct span ahead;  /* For webhook_begin(). It points into the store. */
};

struct tracked_webhook {
    struct webhook *webhook;
    const struct webhooks_options *o;
    const struct config_webhook *config;
    char key[WEBHOOK_KEY_BYTES_MAX], retry_key[WEBHOOK_KEY_BYTES_MAX];
    bool ended;
    /* `ended_ms` is the time at which the receiver stopped the webhook by responding with HTTP 410.
     * `retried` is the time of the last `webhooks --retry` that has been handled. */
    uint64_t ended_ms, retried;
    /* The last seen value of webhook_state.missed, and the time of a loss since the last retry. */
    uint64_t missed, missed_ms;
    /* These fields describe the newest committed checkpoint:
     * - `checkpoint_failing` and `checkpoint_ended` are the webhook's saved status.
     * - `checkpoint_index` is the log index up to which messages had been delivered.
     * - `checkpoint_entry` is the index of the log entry that contains the checkpoint.
     * - `checkpoint_progress` is a counter that grows whenever a message is read or delivered.
     * `checkpoint_ms` is the monotonic time at which the last attempt to save a checkpoint ended.
     * It is also reset when this node starts sending messages. */
    bool has_checkpoint, checkpoint_failing, checkpoint_ended;
    uint64_t checkpoint_index, checkpoint_entry, checkpoint_progress, checkpoint_ms;
    /* `saving` is true while a checkpoint is being saved. `failed` is true if the last save failed.
     * `saved` is the webhook state in the current or last save. */
    bool saving, failed;
    struct webhook_state saved;
    uint64_t saved_index, saved_missed_ms;
    struct request request;
    struct span argv[3];
    struct buf text;
};

/* Reads the stored checkpoint. Returns false if there is none. */
bool checkpoint_read(const struct tracked_webhook *x, struct webhook_checkpoint *out);
/* Returns the lowest index in the checkpoints of the webhooks that the profile no longer has, or
 * UINT64_MAX if there is none. */
uint64_t checkpoint_lowest_left(const struct webhooks_options *o);
/* Returns the time of the last `webhooks --retry`, from the key `webhooks/NAME/retry`, or 0. */
uint64_t checkpoint_read_retry(const struct tracked_webhook *x);
/* Records the current progress and time as the baseline for the next checkpoint. Call it when this
 * node starts sending. */
void checkpoint_begin(struct tracked_webhook *x);
/* Saves a checkpoint if the last one is out of date. Call it once a second. */
void checkpoint_save_if_stale(struct tracked_webhook *x, const struct webhook_state *s);
/* Appends the checkpoint as JSON. */
void checkpoint_put(struct buf *b, const struct tracked_webhook *x, const struct webhook_state *s);

#endif
