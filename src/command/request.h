/* Defines a request, which is the same for every protocol: the arguments, the user, a deadline and
 * a callback.
 *
 * The network code, scripts and the simulator create requests, and the service executes them.
 * Scripts reach the service only through this header, because they may not include its headers. */
#ifndef USHER_COMMAND_REQUEST_H
#define USHER_COMMAND_REQUEST_H

#include "base/buf.h"
#include "base/error.h"
#include "command/answer_facts.h"
#include "command/command.h"

/* The user who sent a request, with their permissions. */
struct policy_user {
    struct span name;         /* The user's name, or "" if the client did not log in. */
    int access;               /* An enum access_level. */
    const char *const *roles; /* A NULL-terminated array of role names, or NULL. */
    /* The customer ID of a guest of the shop, or NULL for any other user. It is "" if the guest is
     * not known, as in a rehearsal. */
    const char *guest;
};
/* The user name under which all guests' requests are logged. */
#define GUEST_USER "guest"

struct request;
struct watch; /* A subscription to a live feed. The service defines it. */

/* The response to a request. Everything in it is valid only during the callback. */
struct answer {
    int code;                  /* 0 on success, or an error code from base/error.h. */
    const struct error *error; /* The message and hint of an error, or NULL on success. */
    /* Further JSON members of an error, such as `"rule":"x","seat":"A1"`. May be empty. */
    struct span fields;
    struct span json; /* The response as JSON, on success. */
    /* The log index of the state that a successful response shows. A read with this --min-index
     * returns that state or a newer one. It is 0 for node commands, and for lists from a leader of
     * an older version. */
    uint64_t index;
    struct span facts; /* Encoded facts about the response, for facts_read(). May be empty. */
};

/* Receives the response. It is called exactly once per request, on the event loop, possibly before
 * submit() returns. */
typedef void (*request_cb)(struct request *r, const struct answer *a);

/* A request, which its creator owns and keeps alive until `cb` is called. The creator sets every
 * field except `impl`, which belongs to the service. */
struct request {
    /* The command and its arguments, which must stay valid until `cb` is called. */
    const struct span *argv;
    size_t argc;
    struct policy_user user;
    uint64_t deadline_ms; /* The deadline in monotonic time, or 0 for 30 seconds from now. */
    request_cb cb;
    void *arg;
    uint64_t client; /* The ID of the connection or task, for `monitor` and for cancelling. */
    /* Points to the highest log index that the request's session has seen. The service updates it,
     * and a local read waits until the node has reached it. If it is NULL, a local read never
     * waits. */
    uint64_t *seen_index;
    /* Receives the output of a running node command. `kind` is "out", "progress", "live", "change"
     * or "columns". With this callback, a node command has no deadline. Without it, commands that
     * never end are rejected. `room` returns false while the client is too slow to take more
     * output. */
    void (*output)(struct request *r, const char *kind, struct span text);
    bool (*room)(struct request *r);
    void *impl;
};

/* The live feeds that a node script can follow. */
enum feed_kind {
    FEED_CHANGES,  /* The committed seat changes of one event or of all events, as JSON. */
    FEED_REQUESTS, /* The requests that arrive at this node. */
    FEED_COMMITS   /* The index of each log entry that commits. */
};
/* Receives one item of a feed, on the event loop. `json` is valid during the call. An index of 0
 * means that a snapshot replaced the state, so the subscriber has missed changes and must read the
 * state again. */
typedef void (*feed_cb)(void *arg, uint64_t index, struct span json);

/* Receives the rejections that the nodes recorded (policy/trial/rejection_record.h), which are
 * valid during the call. `missing` is the number of nodes that did not respond. */
typedef void (*request_refusals_cb)(void *arg, struct span records, unsigned missing);

/* A request_sink holds the functions of service/service.h that scripts call. */
struct service;
struct request_sink {
    struct service *service; /* The first argument of the functions below. */
    void (*submit)(struct service *s, struct request *r);
    /* The request's callback is not called afterward. */
    void (*cancel)(struct service *s, struct request *r);
    /* Responds to a node command that the service passed to the scripts. */
    void (*answer)(struct service *s, struct request *r, int code, const struct error *e,
                   struct span json);
    /* Sends output of a running node command. Returns whether the client can take more. */
    bool (*output)(struct service *s, struct request *r, const char *kind, struct span text);
    /* Returns whether the client receives the command's output. */
    bool (*listens)(struct service *s, struct request *r);
    /* Subscribes to a live feed. Returns NULL if memory runs out or the event's ID is too long. For
     * the changes of all events, `cb` first gets the stored changes after the index `after`, before
     * this function returns. If `after` is 0, the feed starts with the next change. This member may
     * be NULL. */
    struct watch *(*feed)(struct service *s, int kind, struct span event, uint64_t after,
                          feed_cb cb, void *arg);
    void (*unfeed)(struct watch *w); /* Ends a subscription. The feed's own callback may call it. */
    /* Collects the recorded rejections of all nodes and calls `cb` once, on the event loop. This
     * member may be NULL. */
    void (*refusals)(struct service *s, request_refusals_cb cb, void *arg);
};

#endif
