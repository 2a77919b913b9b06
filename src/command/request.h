/* Defines requests and responses. A request has arguments, a user, a deadline and a callback.
 *
 * The network servers, scripts (usher.call) and the simulator create requests, and the service
 * executes them. The script module must not include the service's headers, so it submits requests
 * through struct request_sink. */
#ifndef USHER_COMMAND_REQUEST_H
#define USHER_COMMAND_REQUEST_H

#include "base/buf.h"
#include "base/error.h"
#include "command/answer_facts.h"
#include "command/command.h"

/* The quotas of a guest's address that only the leader can see a call use. Nodes send these bits to
 * each other. */
enum guest_quota { GUEST_QUOTA_HOLDS = 1, GUEST_QUOTA_MAILS = 2 };

/* The user who sends a request, and that user's permissions. */
struct policy_user {
    struct span name;         /* Empty if the client has not authenticated. */
    int access;               /* An enum access_level. */
    const char *const *roles; /* The user's role names, as a NULL-terminated list, or NULL. */
    /* The customer ID of a guest of the shop, or NULL for any other user. It is "" for a guest
     * whose ID is unknown, as when a logged request is replayed to test a policy. */
    const char *guest;
    /* The data that lua/engine/guest_runner.lua needs to limit the unpaid seats per IP address.
     * It is NULL unless a guest sends a write request and the configuration sets `web.guests`. The
     * text has three words:
     * - A keyed hash of the guest's IP address.
     * - `web.guests.share`: the limit, in millionths of the event's capacity.
     * - `web.guests.seats`: the lowest value that the limit can have, in seats. */
    const char *guest_share;
    /* The quotas (enum guest_quota) of which the guest's address has nothing left. */
    unsigned guest_spent;
    /* The user's staff role (enum staff_role), or STAFF_UNSET if the user has none. If the user has
     * a staff role, `access` is ACCESS_PUBLIC. */
    int staff_role;
    /* The node itself sends the request, for a script's timer or hook, a job or a webhook. A user
     * of the profile may have the same name. */
    bool is_node;
};
/* The user name under which all guests' requests are logged. */
#define GUEST_USER "guest"

struct request;
struct watch; /* A subscription to live updates. The service owns it. */

/* The response to a request. All of its contents are valid only during the callback. */
struct answer {
    int code;                  /* 0 on success, or an enum error_code. */
    const struct error *error; /* The message and hint if `code` is not 0, and otherwise NULL. */
    /* Extra JSON members of an error, such as `"rule":"x","seat":"A1"`. May be empty. */
    struct span fields;
    struct span json; /* The result as JSON, if `code` is 0. */
    /* On success, the log index of the state that the response shows. A read that passes this index
     * as --min-index sees that state or a newer one. The index is 0 for node commands. */
    uint64_t index;
    struct span facts; /* Metadata that facts_read() decodes. May be empty. */
};

/* Receives the response to a request. It is called exactly once, on the event loop, and possibly
 * before the submit call returns. */
typedef void (*request_cb)(struct request *r, const struct answer *a);

/* A request. The caller owns it, keeps it alive until `cb` is called, and fills in every member
 * except `impl`, which belongs to the service. */
struct request {
    const struct span *argv; /* Must stay valid until `cb` is called. */
    size_t argc;
    struct policy_user user;
    uint64_t deadline_ms; /* A monotonic time. 0 means 30 s from now. */
    request_cb cb;
    void *arg;
    uint64_t client; /* The ID of the connection or task, for monitoring and cancellation. */
    /* The request belongs to one of the node's own checks. The metrics and `monitor` leave it out,
     * so that a trial sale does not look like a sale. */
    bool unlisted;
    /* The caller is a Lua state of this process, so answer.json may be a packed table instead of
     * JSON (sandbox/lua_values.h). */
    bool wants_values;
    /* Points to the highest log index that this client has seen in any response. The service
     * updates that index, and uses it so that a later local read never returns an older state. The
     * pointer must stay valid until `cb` is called. If it is NULL, a local read may use any
     * state. */
    uint64_t *seen_index;
    /* output() receives what a node command prints while it runs. `kind` is "out", "progress",
     * "live", "change" or "columns". If `output` is set, a node command has no deadline. If it is
     * NULL, the service rejects endless commands, which run until the client cancels them. */
    void (*output)(struct request *r, const char *kind, struct span text);
    /* Returns false while the client is too slow to accept more output. */
    bool (*room)(struct request *r);
    void *impl;
};

/* The live feeds that a node script can subscribe to. */
enum feed_kind {
    FEED_CHANGES,  /* Committed seat changes of one event or of all events, as JSON. */
    FEED_REQUESTS, /* Requests that arrive at this node. */
    FEED_COMMITS   /* The index of each log entry as it commits. */
};
/* Receives one item of a live feed, on the event loop. `json` is valid only during the call. An
 * index of 0 means that a snapshot has replaced the state and changes were missed, so the
 * subscriber must read the state again. */
typedef void (*feed_cb)(void *arg, uint64_t index, struct span json);

/* Receives the rejected requests that the nodes have recorded (policy/trial/rejection_record.h).
 * `records` is valid only during the call. `missing` is the number of nodes that did not
 * respond. */
typedef void (*request_refusals_cb)(void *arg, struct span records, unsigned missing);

struct service;
/* The service's functions that scripts may call (see service/service.h). */
struct request_sink {
    struct service *service; /* The first argument of the functions below. */
    void (*submit)(struct service *s, struct request *r);
    /* Cancels a submitted request. After this call, the request's `cb` is never called. */
    void (*cancel)(struct service *s, struct request *r);
    /* Sends the response to the request `r`. The script runtime calls this function when a node
     * command has finished. */
    void (*answer)(struct service *s, struct request *r, int code, const struct error *e,
                   struct span json);
    /* Sends output of a running node command to its client. Returns false if the client is too slow
     * to accept more for now. */
    bool (*output)(struct service *s, struct request *r, const char *kind, struct span text);
    /* Returns true if a client is receiving the command's output. */
    bool (*listens)(struct service *s, struct request *r);
    /* Subscribes to a live feed. `kind` is an enum feed_kind. Returns NULL if memory runs out or
     * the event's ID is too long. This member may be NULL.
     *
     * `after` is a log index. It is used only when subscribing to FEED_CHANGES for all events. The
     * changes that were committed after that index are passed to `cb` before this function returns.
     * If `after` is 0, the feed starts with the next change. */
    struct watch *(*feed)(struct service *s, int kind, struct span event, uint64_t after,
                          feed_cb cb, void *arg);
    /* Ends a subscription. May be called from the subscription's own callback. */
    void (*unfeed)(struct watch *w);
    /* Collects the recorded rejected requests from all nodes, and calls `cb` once, on the event
     * loop. This member may be NULL. */
    void (*refusals)(struct service *s, request_refusals_cb cb, void *arg);
    /* For the next `ms`, a leader queues all writes except those whose `seen_index` is `session`. A
     * later call replaces this one, so 0 ms ends the hold. This member may be NULL. */
    void (*hold_writes)(struct service *s, const uint64_t *session, uint64_t ms);
    /* While `is_stopped`, a request that would give out seats or add to the ledger fails with
     * NOTREADY if this node evaluates it, and the policy's timed work waits. This member may be
     * NULL. */
    void (*stop_sales)(struct service *s, bool is_stopped);
    /* Returns a number that changes whenever the node receives a request or applies a log entry.
     * This member may be NULL. */
    uint64_t (*activity)(struct service *s);
};

#endif
