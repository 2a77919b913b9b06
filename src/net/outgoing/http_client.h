/* An HTTP client that runs libcurl's multi interface on the event loop.
 *
 * It connects only to addresses that the profile allows, and it verifies certificates. It does not
 * follow redirects, use proxies or store cookies. */
#ifndef USHER_NET_HTTP_CLIENT_H
#define USHER_NET_HTTP_CLIENT_H

#include <uv.h>

#include "base/env.h"
#include "net/outgoing/allowed_addresses.h"
#include "script/http_call.h"

struct http_client;

/* Creates a client. `allowed` must outlive it. */
int http_client_new(uv_loop_t *loop, struct env *env, const struct allowed_addresses *allowed,
                    struct http_client **out, struct error *e);
/* Fails all open requests with ERR_CANCELED and frees the client. The event loop must then run once
 * more to close the handles. `c` may be NULL. */
void http_client_free(struct http_client *c);
/* Starts a request, and sets *id for http_client_cancel(). It may fail immediately, without calling
 * the callback, with ERR_BADARG, ERR_BUSY, ERR_TOOBIG or ERR_NOPERM (the URL is not allowed). */
int http_client_call(struct http_client *c, const struct http_call *call, uint64_t *id,
                     struct error *e);
/* Cancels a request without calling its callback. */
void http_client_cancel(struct http_client *c, uint64_t id);

#endif
