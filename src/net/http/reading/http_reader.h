/* Reads HTTP/1.0 and 1.1 requests (RFC 9112), strictly: what two readers could take for two
 * different requests is refused, since a proxy in front of the node may be the other one.
 *
 *   struct http_reader reader;
 *   http_reader_begin(&reader, &request);
 *   while ((step = http_reader_feed(&reader, bytes, len, &used)) ...)
 *
 * Each request gives HTTP_HEAD (its head is there; the caller may refuse it before the body
 * comes, or lower `body_max`), then HTTP_REQUEST. Bytes may come in pieces of any size. */
#ifndef USHER_NET_HTTP_READER_H
#define USHER_NET_HTTP_READER_H

#include "base/buf.h"
#include "base/limits.h"

/* Places in `head`. */
struct http_field {
    uint16_t name, name_len, value, value_len;
};

struct http_request {
    struct buf head, body; /* owned; freed with http_request_free() */
    struct span method;    /* these four point into head once it is complete */
    struct span path;      /* "/v1/events/1", still percent-encoded */
    struct span query;     /* behind the "?", may be empty */
    struct span host;      /* "localhost:8000"; empty in HTTP/1.0 without it */
    struct http_field fields[HTTP_FIELDS_MAX];
    uint16_t fields_count;
    bool version_1_0;
    bool https;    /* the target is an absolute URL with this scheme */
    bool last;     /* the client closes behind it */
    bool has_body; /* even when it is empty: its framing was given */
    bool expects;  /* it waits for "100 Continue" before it sends the body */
};

enum http_step {
    HTTP_MORE,    /* every byte was used */
    HTTP_HEAD,    /* once per request */
    HTTP_REQUEST, /* complete; http_reader_begin() is next */
    HTTP_BROKEN,  /* status and reason say why; the connection has to end */
};

struct http_reader {
    struct http_request *request;
    size_t body_max;
    int status; /* 400, 413, 414, 417, 431 or 505 */
    const char *reason;
    /* Its own. */
    uint8_t state;
    bool chunked, trailers;
    uint16_t method, target, version, version_len;
    uint16_t method_len, target_len;
    unsigned digits;    /* of a chunk's size */
    size_t extra;       /* bytes of extensions and trailers */
    uint64_t body_left; /* of the body or of its chunk */
};

/* `request` is emptied, keeps its memory, and is filled by the calls that follow. */
void http_reader_begin(struct http_reader *r, struct http_request *request);
/* Uses up to len bytes; *used tells how many. len may be 0 after HTTP_HEAD. */
enum http_step http_reader_feed(struct http_reader *r, const void *bytes, size_t len, size_t *used);
/* Nothing of a request has come yet. */
bool http_reader_idle(const struct http_reader *r);

/* The value of the i-th field of that name (case does not matter); data is NULL when there is
 * none. */
struct span http_request_field(const struct http_request *q, const char *name, size_t i);
void http_request_free(struct http_request *q);

#endif
