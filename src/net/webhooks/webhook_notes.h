/* The checkpoint ("note") of a webhook records its progress for the next leader and for operators.
 * It is stored in the replicated state under the key `webhooks/NAME`, with the `set` command. */
#ifndef USHER_NET_WEBHOOK_NOTES_H
#define USHER_NET_WEBHOOK_NOTES_H

#include "net/webhooks/webhook.h"
#include "net/webhooks/webhooks.h"

#define WEBHOOK_KEY_BYTES_MAX 80

struct webhook_note {
    uint64_t index, ended_ms; /* ended_ms is 0 unless the webhook was stopped by a 410 */
};

struct noted_webhook {
    struct webhook *webhook;
    const struct webhooks_options *o;
    const struct config_webhook *config;
    char key[WEBHOOK_KEY_BYTES_MAX], retry_key[WEBHOOK_KEY_BYTES_MAX];
    bool ended;
    uint64_t ended_ms, retried; /* `retried` is the last value of retry_key acted on */
    /* The newest committed checkpoint, and the state that it recorded. */
    bool noted, noted_failing, noted_ended;
    uint64_t noted_index, noted_entry, noted_progress, noted_ms;
    /* The checkpoint that is being saved. */
    bool saving, refused;
    struct webhook_state saved;
    uint64_t saved_index;
    struct request request;
    struct span argv[3];
    struct buf text;
};

/* false if there is none */
bool note_read(const struct noted_webhook *x, struct webhook_note *out);
/* Returns the time of the last `webhooks --retry`, from the key `webhooks/NAME/retry`, or 0. */
uint64_t note_read_retry(const struct noted_webhook *x);
/* Resets the progress baseline when this node starts sending. */
void note_begin(struct noted_webhook *x);
/* Saves a checkpoint if the last one is out of date. Call it once a second. */
void note_save_if_stale(struct noted_webhook *x, const struct webhook_state *s);
/* Appends the checkpoint as JSON. */
void note_put(struct buf *b, const struct noted_webhook *x, const struct webhook_state *s);

#endif
