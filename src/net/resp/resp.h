/* The RESP server, which supports RESP2 and RESP3 (see docs/reference/resp.md). */
#ifndef USHER_NET_RESP_H
#define USHER_NET_RESP_H

#include <uv.h>

#include "net/access.h"
#include "script/script.h"
#include "service/service.h"

struct resp;

struct resp_options {
    uv_loop_t *loop;
    struct env *env; /* An env_uv that runs on `loop`. */
    struct service *service;
    struct scripts *scripts; /* If NULL, console sessions are unavailable. */
    struct access *access;   /* If NULL, every client has admin access. */
    /* Limit on the unsent output of all clients together. 0 means OUT_BYTES_ALL_MAX. */
    size_t unsent_max;
};
int resp_new(const struct resp_options *o, struct resp **out, struct error *e);
/* Takes ownership of a new connection's stream, which must belong to `env` and must not have been
 * started yet. Closes the stream if memory runs out. */
void resp_accept(struct resp *r, struct env *env, struct env_stream *stream);
size_t resp_connections(const struct resp *r);
/* Closes each connection whose user's account has been removed or changed by a reload. Pending
 * requests finish first. Returns the number of these connections. For the other logged-in
 * connections, updates the time window for detecting resent writes. */
size_t resp_reload(struct resp *r);
/* Stops reading requests, finishes those already read and then closes each connection. Calls cb,
 * possibly before returning, when no connection is left. If resp_close() is called first, cb is
 * never called. */
void resp_drain(struct resp *r, void (*cb)(void *arg), void *arg);
/* Closes every connection, frees the server and then calls cb. */
void resp_close(struct resp *r, void (*cb)(void *arg), void *arg);

#endif
