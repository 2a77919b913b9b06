/* Remembers which messages a webhook has passed over, so that it can send those about other events
 * while one message is rejected. It keeps one position for each event that is held back, and the
 * messages themselves stay in the backlog, from which the webhook reads them again. */
#ifndef USHER_NET_SEND_AHEAD_H
#define USHER_NET_SEND_AHEAD_H

#include "base/backlog/backlog.h"

/* The place of a message in the backlog. */
struct message_place {
    uint64_t index;
    uint32_t number;
};

/* It starts zeroed. The functions abort if memory runs out. */
struct send_ahead {
    struct message_place read; /* The newest message that was ever read. */
    struct event_lane *lanes;
    size_t count;
};

void send_ahead_free(struct send_ahead *a); /* Leaves it zeroed. */
/* Returns whether two messages must be delivered in order. */
bool messages_overlap(const struct backlog_message *a, const struct backlog_message *b);

enum message_fate { MESSAGE_DONE, MESSAGE_HELD_BACK, MESSAGE_DUE };
/* Says what to do with the next message of the backlog. After MESSAGE_DUE, the caller owns it. */
enum message_fate send_ahead_judge(struct send_ahead *a, const struct backlog_message *m);
/* Takes back a message that was due, and holds back all later ones that overlap it. The notice of a
 * gap takes back the whole gap. */
void send_ahead_hold(struct send_ahead *a, const struct backlog_message *m);
/* Returns whether an earlier message that overlaps this one is held back. */
bool send_ahead_holds(const struct send_ahead *a, const struct backlog_message *m);
/* Returns the log index after which the first message is held back, or UINT64_MAX. */
uint64_t send_ahead_first(const struct send_ahead *a);
/* Stops holding anything back. The caller must read again from send_ahead_first(). */
void send_ahead_release(struct send_ahead *a);

/* Makes `to`, which is zeroed, a copy of `from`. */
void send_ahead_copy(struct send_ahead *to, const struct send_ahead *from);
/* Appends the state as a JSON list of integers, or null if it is too large for a checkpoint. */
void send_ahead_put(const struct send_ahead *a, struct buf *out);
/* Reads such a list into the zeroed `a`, with nothing held back. Ignores any other text. */
void send_ahead_read(struct send_ahead *a, struct span json);

#endif
