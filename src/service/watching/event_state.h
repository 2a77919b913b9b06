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
    /* True if the state is loaded by a linearizable read. It then includes every change that had
     * committed when the read started. */
    bool newest;
    struct error error; /* The code is 0 on success. */
    uint64_t index;
    /* Storage for `request.seen_index`. A read request with a `seen_index` waits until this node
     * has applied every write that the node has acknowledged. */
    uint64_t seen_index;
    struct buf json;
    struct request request;
    struct span argv[3];
    uint32_t id_len;
    char id[ID_BYTES_MAX];
};

/* Returns an event's full state as of log index `index` or later, or NULL if memory runs out. The
 * state may still be loading. Release it with event_state_release().
 *
 * - `newest`: load the state by a linearizable read.
 * - `shared`: allow reusing a state that is cached or already loading. Pass false if a reused state
 *   has turned out to be too old. */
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
