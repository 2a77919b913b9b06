/* One HTTP request to another host, as scripts and webhooks make it, and the way to who carries it
 * out (net/outgoing, which scripts may not include). */
#ifndef USHER_SCRIPT_HTTP_CALL_H
#define USHER_SCRIPT_HTTP_CALL_H

#include "base/buf.h"
#include "base/error.h"

/* Valid during the callback. */
struct http_reply {
    int code;                  /* 0 if a complete response arrived, whatever its status */
    const struct error *error; /* set if code != 0; the message starts with the method and URL */
    const char *reason;        /* set if code != 0: the cause alone, without the method and URL */
    int status; /* the final status, even if the rest of the response failed; 0 if none arrived */
    uint64_t retry_after_ms; /* the delay that Retry-After requests; 0 if there is none */
    struct span head;        /* "name: value\n" each, names in lower case */
    struct span body;
};

struct http_call {
    const char *method, *url;
    const char *const *headers; /* "Name: value", NULL-ended; may be NULL */
    struct span body;
    bool has_body;
    bool deduplicated; /* the receiver detects repeats, so it may be resent whatever its method */
    unsigned timeout_ms;
    bool own; /* the node's own: not counted with those of scripts */
    /* Once, on the loop, never from inside the call. */
    void (*cb)(void *arg, const struct http_reply *r);
    void *arg;
};

struct outgoing_sink {
    void *arg; /* first argument of the others */
    /* Copies the call; *id is for cancel. An error (BADARG, NOPERM: no address of the profile,
     * BUSY, TOOBIG) comes at once and without a callback. */
    int (*call)(void *arg, const struct http_call *c, uint64_t *id, struct error *e);
    void (*cancel)(void *arg, uint64_t id); /* it ends without a callback */
    /* Appends the list that the command `webhooks` shows. */
    void (*webhooks)(void *arg, struct buf *json);
    /* Appends the signatures of a message to this webhook; false: there is no such webhook. */
    bool (*sign)(void *arg, const char *webhook, const char *id, uint64_t seconds, struct span body,
                 struct buf *out);
};

#endif
