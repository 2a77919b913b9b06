/* One outgoing HTTP request: its libcurl handle, and the response received so far. */
#ifndef USHER_NET_HTTP_TRANSFER_H
#define USHER_NET_HTTP_TRANSFER_H

#include <curl/curl.h>

#include "script/http_call.h"

struct http_client;

struct http_transfer {
    struct http_transfer *next, *prev;
    struct http_client *client;
    uint64_t id;
    CURL *easy;
    CURLU *url;
    struct curl_slist *headers;
    bool own, too_big;
    bool head_ended; /* The empty line after the response headers has arrived. */
    bool idempotent; /* Sending the request again does no harm. */
    /* True if the transfer was aborted because libcurl tried to resend a non-idempotent request. */
    bool resend_rejected;
    struct buf head, body;
    void (*cb)(void *arg, const struct http_reply *r);
    void *arg;
    char name[160]; /* The method and URL, for error messages. */
    char why[CURL_ERROR_SIZE];
};

/* Validates the call and configures the libcurl handle t->easy to send it to t->url. `ca` is an
 * optional CA file. Returns 0, ERR_BADARG, ERR_TOOBIG or ERR_NOMEM. */
int transfer_prepare(struct http_transfer *t, const struct http_call *call, const char *ca,
                     struct error *e);
/* Describes a transfer that libcurl finished with `rc`. On failure, out->code is ERR_UNREACHABLE if
 * nothing was sent, ERR_UNKNOWN if the host may have acted on the request, or ERR_TOOBIG. `out`
 * points into `t` and `e`. */
void transfer_result(struct http_transfer *t, CURLcode rc, struct http_reply *out, struct error *e);

#endif
