/* The interface through which scripts and webhooks make outgoing HTTP requests. The net/outgoing
 * module implements this interface, because the script module is not allowed to include the headers
 * of net/outgoing. */
#ifndef USHER_SCRIPT_HTTP_CALL_H
#define USHER_SCRIPT_HTTP_CALL_H

#include "base/buf.h"
#include "base/error.h"

/* The result of a request. It is valid only during the callback. */
struct http_reply {
    int code;                  /* 0 if a complete response arrived, whatever its status */
    const struct error *error; /* set if code != 0; the message starts with the method and URL */
    const char *reason;        /* set if code != 0: the error text without the method and URL */
    int status; /* the final status, even if the rest of the response failed; 0 if none arrived */
    uint64_t retry_after_ms; /* the delay that Retry-After requests; 0 if there is none */
    struct span head;        /* One "name: value\n" per header, with lowercase names */
    struct span body;
};

struct http_call {
    const char *method, *url;
    const char *const *headers; /* NULL-terminated array of "Name: value"; may be NULL */
    struct span body;
    bool has_body;
    /* True if the receiver detects duplicates, so the request may be resent whatever its method. */
    bool deduplicated;
    unsigned timeout_ms;
    /* True if the node itself or a plugin makes the request. Such a request does not count toward
     * the limit on concurrent requests from scripts. */
    bool own;
    /* If not NULL, a NULL-terminated allowlist of addresses. The URL must match one of them, and
     * must be allowed by the profile too. */
    const char *const *only;
    /* Called once on the event loop, never before call() has returned. */
    void (*cb)(void *arg, const struct http_reply *r);
    void *arg;
};

struct outgoing_sink {
    void *arg; /* passed as the first argument to each function below */
    /* Starts a request with a copy of `c`, and sets *id for cancel(). If the request cannot start,
     * returns BADARG, BUSY, TOOBIG or NOPERM and never calls the callback. NOPERM means that the
     * profile does not allow the URL. */
    int (*call)(void *arg, const struct http_call *c, uint64_t *id, struct error *e);
    void (*cancel)(void *arg, uint64_t id); /* the request's callback is not called */
    /* Makes the webhooks keep their messages, or send them again. It may be NULL. */
    void (*hold_webhooks)(void *arg, bool is_held);
    /* Appends the JSON list that the `webhooks` command returns. */
    void (*webhooks)(void *arg, struct buf *json);
    /* Signs a message with the secrets of the webhook named `webhook`, and appends the signatures
     * to `out`. Returns false if the webhook does not exist. */
    bool (*sign)(void *arg, const char *webhook, const char *id, uint64_t seconds, struct span body,
                 struct buf *out);
};

#endif
