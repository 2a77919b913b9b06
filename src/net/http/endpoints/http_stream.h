/* http_stream.c: responses that stream server-sent events. */
#ifndef USHER_NET_HTTP_STREAM_H
#define USHER_NET_HTTP_STREAM_H

#include "net/http/connection/http_conn.h"

/* Responds with a stream of the event's changes as they are committed. */
void http_stream_open(struct http_exchange *x, struct span event);
/* Sends heartbeats and checks for changes. Called once per second for each exchange that has a
 * stream. */
void http_stream_tick(struct http_exchange *x, uint64_t now);
/* Ends the stream because the node is stopping, so that the client reconnects elsewhere. May free
 * `x`. */
void http_stream_end(struct http_exchange *x);
/* Resumes a full stream after its output has been sent. */
void http_stream_drained(struct http_exchange *x);
void http_stream_free(struct http_exchange *x); /* Frees the exchange's stream, if it has one. */
void http_streams_free(struct http *h);         /* Frees the server's state for streams. */

#endif
