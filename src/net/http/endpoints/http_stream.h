/* Streams of server-sent events: an exchange whose answer has no end. */
#ifndef USHER_NET_HTTP_STREAM_H
#define USHER_NET_HTTP_STREAM_H

#include "net/http/connection/http_conn.h"

/* Answers x with the changes of an event as they commit. */
void http_stream_open(struct http_exchange *x, struct span event);
/* The rest is for exchanges with x->stream. Once a second: */
void http_stream_tick(struct http_exchange *x, uint64_t now);
/* The node stops: the client goes on at another one. x may be gone. */
void http_stream_end(struct http_exchange *x);
void http_stream_drained(struct http_exchange *x); /* its client has taken all that was written */
void http_stream_free(struct http_exchange *x);    /* with its exchange; also without a stream */
void http_streams_free(struct http *h);            /* with the server */

#endif
