/* A request as every surface hands it in: words, user, deadline, callback.
 *
 * Made by net (RESP), script (usher.call) and the simulator; carried out by service. Scripts
 * reach the service through it alone, for they may not include its headers. */
#ifndef USHER_COMMAND_REQUEST_H
#define USHER_COMMAND_REQUEST_H

#include "base/buf.h"
#include "base/error.h"
#include "command/answer_facts.h"
#include "command/command.h"

/* Who asks, and what they may do. */
struct policy_user {
    struct span name;         /* "" without authentication */
    int access;               /* enum access_level */
    const char *const *roles; /* NULL-ended, may be NULL */
    /* The customer ID of a guest of the shop, or NULL for any other user. It is "" if the guest is
     * not known, as in a rehearsal. */
    const char *guest;
};
/* The user name under which all guests' requests are logged. */
#define GUEST_USER "guest"

struct request;
struct watch; /* a live feed; the service's */

/* What a request is answered with. Everything in it is valid during the callback only. */
struct answer {
    int code;                  /* 0: granted; else why not, from base/error.h */
    const struct error *error; /* code != 0: message and hint; NULL otherwise */
    struct span fields;        /* code != 0: more JSON members, `"rule":"x","seat":"A1"`, or none */
    struct span json;          /* code 0 */
    /* code 0: the log index of the state that the answer shows. A read with this --min-index is not
     * older. 0: not known (node commands; lists from an old leader). */
    uint64_t index;
    struct span facts; /* encoded, may be empty: decode them with facts_read() */
};

/* Exactly once per request, on the loop, maybe from inside the submit. */
typedef void (*request_cb)(struct request *r, const struct answer *a);

/* Owned by the surface, alive until cb. Fill the first part; impl is the service's. */
struct request {
    const struct span *argv; /* must stay valid until cb */
    size_t argc;
    struct policy_user user;
    uint64_t deadline_ms; /* mono time; 0: 30 s from now */
    request_cb cb;
    void *arg;
    uint64_t client; /* connection or task id, for monitor and cancel */
    /* Of the session it belongs to: the newest `index` of its answers. Valid until cb, kept up by
     * the service. A local read of the session is not older. NULL: any age will do. */
    uint64_t *seen_index;
    /* What a node command prints while it runs: "out", "progress", "live", "change",
     * "columns". NULL: nobody listens, and what never ends by itself is refused. With it a
     * node command has no deadline. room(): false while its reader is slow. */
    void (*output)(struct request *r, const char *kind, struct span text);
    bool (*room)(struct request *r);
    void *impl;
};

/* What a node script can follow as it happens. */
enum feed_kind {
    FEED_CHANGES,  /* committed seat changes of one event, or of all, as JSON */
    FEED_REQUESTS, /* requests that arrive at this node */
    FEED_COMMITS   /* entries, as they commit: index only */
};
/* On the loop; json is valid during the call. index 0: a snapshot replaced the state, and what
 * changed in between is not known. Read everything again. */
typedef void (*feed_cb)(void *arg, uint64_t index, struct span json);

/* Refusals recorded by the nodes (policy/trial/rejection_record.h), valid during the call;
 * `missing`: so many nodes did not answer. */
typedef void (*request_refusals_cb)(void *arg, struct span records, unsigned missing);

/* How scripts reach the service, whose functions these are (service/service.h). */
struct service;
struct request_sink {
    struct service *service; /* first argument of the others */
    void (*submit)(struct service *s, struct request *r);
    void (*cancel)(struct service *s, struct request *r); /* cb is not called any more */
    /* Answers a node command (kind "node") that the service handed to the scripts. */
    void (*answer)(struct service *s, struct request *r, int code, const struct error *e,
                   struct span json);
    /* Output of a node command on its way, and whether its reader takes more (then true). */
    bool (*output)(struct service *s, struct request *r, const char *kind, struct span text);
    bool (*listens)(struct service *s, struct request *r); /* somebody takes its output */
    /* A live feed; NULL: out of memory, or the event's id is too long. May be NULL. `after`:
     * changes of all events begin behind this index, cb being called from inside; 0: with the next
     * one. */
    struct watch *(*feed)(struct service *s, int kind, struct span event, uint64_t after,
                          feed_cb cb, void *arg);
    void (*unfeed)(struct watch *w); /* also from inside its callback */
    /* Gathers the refusals of all nodes; cb once, on the loop. May be NULL. */
    void (*refusals)(struct service *s, request_refusals_cb cb, void *arg);
};

#endif
