/* The full state of an event, as returned by the `seats` command. The state is requested once and
 * shared by all readers that need it. */
#ifndef USHER_SERVICE_EVENT_STATE_H
#define USHER_SERVICE_EVENT_STATE_H

#include "service/service_impl.h"

struct event_reader;

struct event_state {
    struct event_state *next;
    struct service *service;
    struct event_reader *waiting; /* Readers to wake when the response arrives. */
    unsigned readers;             /* Reference count. */
    bool shared;                  /* More than one reader has used this state. */
    bool loading;                 /* The response has not arrived yet. */
    bool newest; /* The state is read through the leader, so it includes all earlier commits. */
    struct error error; /* The code is 0 on success. */
    uint64_t index;
    /* Passed as the request's `seen_index`, so that the state is no older than any response that
     * this node has sent. */
    uint64_t seen_index;
    struct buf json;
    struct request request;
    struct span argv[3];
    uint32_t id_len;
    char id[ID_BYTES_MAX];
};

/* Returns an event's full state as of log index `index` or later. The state may still be loading.
 * If `newest` is true, the state is read through the leader. If `shared` is false, no cached or
 * loading state is reused; pass false when a reused state turned out to be too old. Returns NULL if
 * memory runs out. Release the result with event_state_release(). */
struct event_state *event_state_get(struct service *s, struct span event, uint64_t index,
                                    bool newest, bool shared);
void event_state_release(struct event_state *st);
/* Returns whether this node has the event as a draft, which only operators may see. */
bool event_state_is_draft(const struct service *s, struct span event);
/* Frees all cached states. All readers must be closed first. */
void event_states_free(struct event_state **all);

/* Removes a reader from its state's list of waiting readers and calls its callback. */
void event_reader_wake(struct event_reader *r);

#endif
