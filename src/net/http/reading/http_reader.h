/* A strict parser for HTTP/1.0 and HTTP/1.1 requests (RFC 9112). It rejects any input that two
 * parsers could interpret differently, because that would allow request smuggling through a proxy.
 *
 *   struct http_reader reader;
 *   http_reader_begin(&reader, &request);
 *   while ((step = http_reader_feed(&reader, bytes, len, &used)) ...)
 *
 * For each request, the parser returns HTTP_HEAD and later HTTP_REQUEST. After HTTP_HEAD, the
 * caller may reject the request before its body arrives, or lower `body_max`. Input may arrive in
 * pieces of any size. */
#ifndef USHER_NET_HTTP_READER_H
#define USHER_NET_HTTP_READER_H

#include "base/buf.h"
#include "base/limits.h"

/* The position of one header's name and value, as offsets into `head`. */
struct http_field {
    uint16_t name, name_len, value, value_len;
};

struct http_request {
    struct buf head, body; /* Owned by the request and freed by http_request_free(). */
    /* `method`, `path`, `query` and `host` are valid once all headers have been parsed. */
    struct span method;
    struct span path;  /* For example "/v1/events/1", still percent-encoded. */
    struct span query; /* The text after the "?". May be empty. */
    struct span host;  /* For example "localhost:8000". Empty if an HTTP/1.0 request has no Host. */
    struct http_field fields[HTTP_FIELDS_MAX];
    uint64_t name_lengths; /* The union of http_name_length_bit() of all headers. */
    uint16_t fields_count;
    bool version_1_0;
    bool https; /* True if the target is an absolute https URL. */
    bool last;  /* True if the client wants to close the connection after this request. */
    /* True if the request has Content-Length or is chunked, even with an empty body. */
    bool has_body;
    /* True if the client waits for "100 Continue" before it sends the body. */
    bool expects_continue;
};

enum http_step {
    HTTP_MORE,    /* All input was consumed, and more is needed. */
    HTTP_HEAD,    /* All headers have arrived. Returned once per request. */
    HTTP_REQUEST, /* The request is complete. Call http_reader_begin() next. */
    HTTP_INVALID, /* The request is invalid (see `status` and `reason`). Close the connection. */
};

struct http_reader {
    struct http_request *request;
    size_t body_max;
    int status; /* After an error: 400, 413, 414, 417, 431, 503 or 505. */
    const char *reason;
    /* The remaining fields are private. */
    uint8_t state;
    bool chunked, trailers;
    uint16_t method, target, version, version_len;
    uint16_t method_len, target_len;
    unsigned digits;    /* Number of digits read of the current chunk size. */
    size_t extra;       /* Total bytes of chunk extensions and trailers. */
    uint64_t body_left; /* The number of unread bytes in the body or in the current chunk. */
};

/* Starts parsing a new request into `request`, which is cleared but keeps its buffers. */
void http_reader_begin(struct http_reader *r, struct http_request *request);
/* Parses up to `len` bytes and sets *used to the number consumed. After HTTP_HEAD, call it again
 * even if no input is left (`len` is 0), because a request without a body completes in that
 * call. */
enum http_step http_reader_feed(struct http_reader *r, const void *bytes, size_t len, size_t *used);
/* Returns true if no byte of the next request has arrived yet. */
bool http_reader_idle(const struct http_reader *r);

static inline uint64_t http_name_length_bit(size_t len) { return UINT64_C(1) << (len % 64); }
/* The slow path of http_request_field(). */
struct span http_request_find_field(const struct http_request *q, struct span wanted, size_t i);
/* Returns the value of the i-th header with this name, ignoring case. The span's data is NULL if
 * there is no such header. `i` counts from 0. It is inline, because each request is asked for a
 * dozen headers, and the length of the name rules out most of them. */
static inline struct span http_request_field(const struct http_request *q, const char *name,
                                             size_t i)
{
    const struct span wanted = { name, strlen(name) };
    if ((q->name_lengths & http_name_length_bit(wanted.len)) == 0) {
        return (struct span){ NULL, 0 };
    }
    return http_request_find_field(q, wanted, i);
}
/* Finds the next cookie called `name` in the value of a Cookie header, stores its value in *value
 * and advances *cookies past it. Skips empty cookies. Returns false if there is none. */
bool next_cookie(struct span *cookies, const char *name, struct span *value);
/* Frees the buffers of a request, but not `q` itself. */
void http_request_free(struct http_request *q);

#endif
