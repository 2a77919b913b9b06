/* Parses the requests that RESP clients send.
 *
 *   request = "*" COUNT CR LF, then COUNT times "$" LENGTH CR LF bytes CR LF
 *           | an inline command: one line of arguments, as typed by a person
 *
 * Arguments are copied into their request as they arrive, so the parser itself buffers at most one
 * line or one read. Memory is allocated only for bytes that have arrived, so a false count or
 * length costs nothing.
 *
 * An oversized request is rejected with TOOBIG and skipped. The connection stays open, because a
 * client library would resend the request if it were closed. Input that is not valid RESP gets one
 * error, and the connection is closed (invariant N4 in conn.h). */
#include <string.h>

#include "base/mem.h"
#include "net/resp/conn.h"

/* Redis's own limits on the number of arguments and on an argument's length. Exceeding them is a
 * protocol error that closes the connection, whereas a request that only exceeds Usher's lower
 * limits is skipped. */
#define COUNT_MAX  (1024 * 1024)
#define LENGTH_MAX (512 * 1024 * 1024)
#define DIGITS_MAX 10

struct input {
    const char *p, *end;
};

enum parsed {
    PARSED,     /* Parsing can continue. */
    PARSE_MORE, /* More input is needed. */
    PARSE_BAD,  /* An error was sent, and nothing more is parsed. */
};

bool resp_conn_can_parse(const struct resp_conn *c)
{
    return !c->closing && !c->ending && c->auth == NULL && c->next_part == NULL &&
           !c->multi.waiting && c->pending < PIPELINE_REQUESTS_MAX &&
           c->pending_bytes < PIPELINE_BYTES_MAX && resp_conn_unsent(c) < OUT_BYTES_SOFT;
}

/* Returns the maximum size of a request. If the profile has users, the limit is lower until the
 * client has authenticated. */
static size_t request_size_limit(const struct resp_conn *c)
{
    bool needs_no_login = c->authenticated || access_count(c->server->o.access) == 0;
    return needs_no_login ? REQUEST_BYTES_MAX : UNAUTHENTICATED_BYTES_MAX;
}

/* Queues an error response, ends the connection and returns PARSE_BAD. */
static enum parsed protocol_error(struct resp_conn *c, const char *text)
{
    struct resp_request *req = request_new(c->server);
    if (req == NULL) {
        resp_conn_kill(c);
        return PARSE_BAD;
    }
    request_append(c, req);
    verb_fail(req, ERR_BADARG, "closing the connection", "protocol error: %s", text);
    resp_conn_end(c);
    return PARSE_BAD;
}

/* ---- Arguments ------------------------------------------------------------------------------- */

/* Adds an argument of `len` bytes to argv. The caller appends the bytes to req->arg_bytes. */
static bool add_arg(struct resp_request *req, size_t len)
{
    if (req->argc == req->argv_cap) {
        size_t cap = req->argv_cap == 0 ? 16 : req->argv_cap * 2;
        struct span *argv = mem_realloc(req->argv, cap * sizeof *argv);
        if (argv == NULL) {
            return false;
        }
        req->argv = argv;
        req->argv_cap = cap;
    }
    /* req->arg_bytes may still be reallocated, so store only the length now. request_resolve_args()
     * sets the argument's pointer later. */
    req->argv[req->argc++] = span_make("", len);
    return true;
}

bool request_add_arg(struct resp_request *req, struct span arg)
{
    buf_put(&req->arg_bytes, arg.data, arg.len);
    return req->argc < REQUEST_ARGS_MAX && add_arg(req, arg.len) && !req->arg_bytes.failed;
}

void request_resolve_args(struct resp_request *req)
{
    const char *p = (const char *)req->arg_bytes.data;
    for (size_t i = 0; i < req->argc; i++) {
        if (req->argv[i].len > 0) {
            req->argv[i].data = p;
            p += req->argv[i].len;
        }
    }
}

static void dispatch_request(struct resp_conn *c, struct resp_request *req)
{
    request_resolve_args(req);
    c->partial_ms = 0; /* Stop the timeout for an incomplete request. */
    c->last_request_ms = uv_now(c->server->o.loop);
    req->state = REQUEST_SERVICE;
    c->server->commands++;
    request_append(c, req);
    verb_dispatch(c, req);
}

/* ---- Arrays ---------------------------------------------------------------------- */

/* Reads a header of the form `TYPE number CR LF` and stores the number in *out. On PARSE_BAD,
 * *problem is the error message. */
static enum parsed read_header(struct input *in, char type, int64_t *out, const char **problem)
{
    const char *p = in->p, *end = in->end;
    if (p == end) {
        return PARSE_MORE;
    }
    if (*p++ != type) {
        *problem = "a request must be an array of bulk strings";
        return PARSE_BAD;
    }
    bool minus = p < end && *p == '-';
    const char *digits = minus ? ++p : p;
    int64_t n = 0;
    for (; p < end && *p >= '0' && *p <= '9' && p - digits < DIGITS_MAX; p++) {
        n = n * 10 + (*p - '0');
    }
    if (p == end || (*p == '\r' && end - p == 1)) {
        return PARSE_MORE;
    }
    if (p == digits || (*digits == '0' && p - digits > 1) || p[0] != '\r' || p[1] != '\n') {
        *problem = "a length must be a number of up to 10 digits, followed by CR LF";
        return PARSE_BAD;
    }
    in->p = p + 2;
    *out = minus ? -n : n;
    return PARSED;
}

/* Rejects the current request with TOOBIG and makes the parser discard the rest of it. */
static enum parsed reject_and_skip(struct resp_conn *c, const char *hint, const char *text)
{
    struct resp_input *r = &c->in;
    struct resp_request *req = r->building;
    r->building = NULL;
    r->skipping = true;
    buf_clear(&req->arg_bytes);
    request_append(c, req);
    verb_fail(req, ERR_TOOBIG, hint, "%s", text);
    return PARSED;
}

/* Parses the "*COUNT" line that starts a request. */
static enum parsed begin_array(struct resp_conn *c, struct input *in)
{
    struct resp_input *r = &c->in;
    const char *problem = NULL;
    int64_t count = 0;
    enum parsed rc = read_header(in, '*', &count, &problem);
    if (rc != PARSED) {
        return rc == PARSE_BAD ? protocol_error(c, problem) : rc;
    }
    /* A count above Redis's limit, COUNT_MAX, closes the connection. A smaller count that exceeds
     * Usher's limit, REQUEST_ARGS_MAX, rejects only this request (see the end of this function).
     * Both error messages state Usher's limit. */
    if (count > COUNT_MAX) {
        return protocol_error(c, "a request can have at most 4096 arguments");
    }
    if (count <= 0) {      /* An empty request is ignored, as in Redis. */
        c->partial_ms = 0; /* Stop the timeout for an incomplete request. */
        return PARSED;
    }
    r->building = request_new(c->server);
    if (r->building == NULL) {
        return protocol_error(c, "out of memory");
    }
    r->args_left = (size_t)count;
    r->in_arg = false;
    return count <= REQUEST_ARGS_MAX ? PARSED
                                     : reject_and_skip(c, "split it into smaller requests",
                                                       "a request can have at most 4096 arguments");
}

/* Parses the "$LENGTH" line that starts an argument, and enforces the request size limit. */
static enum parsed begin_arg(struct resp_conn *c, struct input *in)
{
    struct resp_input *r = &c->in;
    const char *problem = NULL;
    int64_t length = 0;
    enum parsed rc = read_header(in, '$', &length, &problem);
    if (rc != PARSED) {
        return rc == PARSE_BAD ? protocol_error(c, problem) : rc;
    }
    /* Close the connection if the length exceeds LENGTH_MAX, which is the maximum in Redis. The
     * message quotes Usher's own, smaller maximum, which is checked further below. */
    if (length < 0 || length > LENGTH_MAX) {
        return protocol_error(c, "an argument must have 0 to 16777216 bytes");
    }
    r->in_arg = true;
    r->arg_bytes_left = (size_t)length + 2; /* Include the final CR LF. */
    if (r->skipping) {
        return PARSED;
    }
    size_t limit = request_size_limit(c);
    if (r->building->arg_bytes.len + (size_t)length > limit) {
        return limit == REQUEST_BYTES_MAX
                   ? reject_and_skip(c, "split it into smaller requests",
                                     "a request can be at most 16 MiB")
                   : reject_and_skip(c, "send AUTH first",
                                     "a request before AUTH can be at most 16 KiB");
    }
    return add_arg(r->building, (size_t)length) ? PARSED : protocol_error(c, "out of memory");
}

/* Consumes the available bytes of the current argument, and its final CR LF. */
static enum parsed read_arg(struct resp_conn *c, struct input *in)
{
    struct resp_input *r = &c->in;
    size_t have = (size_t)(in->end - in->p);
    /* The last 2 of the remaining bytes are the CR LF, which is not part of the argument. */
    if (r->arg_bytes_left > 2) {
        size_t n = r->arg_bytes_left - 2 < have ? r->arg_bytes_left - 2 : have;
        if (!r->skipping) {
            buf_put(&r->building->arg_bytes, in->p, n);
        }
        r->arg_bytes_left -= n;
        in->p += n;
        have -= n;
    }
    if (r->arg_bytes_left > 2 || have < 2) {
        return PARSE_MORE;
    }
    if (in->p[0] != '\r' || in->p[1] != '\n') {
        return protocol_error(c, "a bulk string must end with CR LF");
    }
    in->p += 2;
    r->in_arg = false;
    r->args_left--;
    return PARSED;
}

/* Dispatches a request after its last argument, unless it was rejected and is being skipped. */
static enum parsed end_array(struct resp_conn *c)
{
    struct resp_input *r = &c->in;
    struct resp_request *req = r->building;
    r->building = NULL;
    if (r->skipping) {
        r->skipping = false;
        c->partial_ms = 0; /* Stop the timeout for an incomplete request. */
        return PARSED;
    }
    if (req->arg_bytes.failed) {
        request_free(c->server, req);
        return protocol_error(c, "out of memory");
    }
    dispatch_request(c, req);
    return PARSED;
}

/* ---- Inline commands ------------------------------------------------------------- */

bool parse_line(struct resp_request *req, const char *p, const char *end)
{
    while (true) {
        while (p < end && (*p == ' ' || *p == '\t')) {
            p++;
        }
        if (p == end) {
            return !req->arg_bytes.failed;
        }
        size_t from = req->arg_bytes.len;
        char quote = *p == '"' || *p == '\'' ? *p++ : 0;
        const char *uncopied = p;
        while (p < end && (quote != 0 ? *p != quote : *p != ' ' && *p != '\t')) {
            if (quote == '"' && *p == '\\' && p + 1 < end) {
                buf_put(&req->arg_bytes, uncopied, (size_t)(p - uncopied));
                uncopied = ++p; /* The character after the backslash is taken literally. */
            }
            p++;
        }
        buf_put(&req->arg_bytes, uncopied, (size_t)(p - uncopied));
        /* A quoted argument must end before the line does. `p++` skips its closing quote. */
        if (quote != 0 && p++ == end) {
            return false;
        }
        if (req->argc >= REQUEST_ARGS_MAX || !add_arg(req, req->arg_bytes.len - from)) {
            return false;
        }
    }
}

/* Parses and dispatches an inline command, which is one line of plain text. */
static enum parsed read_line(struct resp_conn *c, struct input *in)
{
    const char *p = in->p;
    size_t left = (size_t)(in->end - p);
    const char *end = memchr(p, '\n', left);
    if ((end == NULL ? left : (size_t)(end - p)) > INLINE_BYTES_MAX) {
        return protocol_error(c, "the line is too long");
    }
    if (end == NULL) {
        return PARSE_MORE;
    }
    in->p = end + 1;
    end = end > p && end[-1] == '\r' ? end - 1 : end;
    struct resp_request *req = request_new(c->server);
    if (req == NULL || memchr(p, 0, (size_t)(end - p)) != NULL || !parse_line(req, p, end)) {
        if (req != NULL) {
            request_free(c->server, req);
        }
        return protocol_error(c,
                              "the line has unbalanced quotes, a NUL byte or too many arguments");
    }
    if (req->argc == 0) { /* An empty line is ignored, as in Redis. */
        request_free(c->server, req);
        c->partial_ms = 0; /* Stop the timeout for an incomplete request. */
    } else {
        dispatch_request(c, req);
    }
    return PARSED;
}

/* ---- Main loop ------------------------------------------------------------------------------- */

static enum parsed parse_step(struct resp_conn *c, struct input *in)
{
    struct resp_input *r = &c->in;
    if (r->building == NULL && !r->skipping) {
        if (in->p == in->end) {
            return PARSE_MORE;
        }
        return *in->p == '*' ? begin_array(c, in) : read_line(c, in);
    }
    if (r->args_left == 0) {
        return end_array(c);
    }
    return r->in_arg ? read_arg(c, in) : begin_arg(c, in);
}

static bool between_requests(const struct resp_conn *c)
{
    return c->in.building == NULL && !c->in.skipping && c->in.rest_at == c->in.rest.len;
}

static void parse(struct resp_conn *c, struct input *in)
{
    while (resp_conn_can_parse(c) && parse_step(c, in) == PARSED) {
    }
}

/* Starts the timeout for an incomplete request. The timeout does not start while flow control has
 * paused the connection, because that delay is not the client's fault. */
static void start_partial_timeout(struct resp_conn *c)
{
    if (resp_conn_can_parse(c) && !between_requests(c) && c->partial_ms == 0) {
        /* Add 1 so that the time is never 0, which would mean that no timeout is running. */
        c->partial_ms = uv_now(c->server->o.loop) + 1;
    }
}

void parse_buffered(struct resp_conn *c)
{
    struct resp_input *r = &c->in;
    if (r->rest.len > 0) {
        const char *from = (const char *)r->rest.data;
        struct input in = { from + r->rest_at, from + r->rest.len };
        parse(c, &in);
        r->rest_at = (size_t)(in.p - from);
        if (r->rest_at == r->rest.len) {
            buf_clear(&r->rest);
            r->rest_at = 0;
        }
    }
    start_partial_timeout(c);
}

static void buffer_input(struct resp_conn *c, const char *bytes, size_t len)
{
    struct resp_input *r = &c->in;
    if (r->rest_at > 0) {
        r->rest.len -= r->rest_at;
        memmove(r->rest.data, r->rest.data + r->rest_at, r->rest.len);
        r->rest_at = 0;
    }
    buf_put(&r->rest, bytes, len);
    if (r->rest.failed) {
        resp_conn_kill(c);
    }
}

void parse_feed(struct resp_conn *c, const char *bytes, size_t len)
{
    if (c->in.rest.len > 0) {
        buffer_input(c, bytes, len);
        parse_buffered(c);
        return;
    }
    /* Usually the input holds only complete requests and is parsed without a copy. */
    struct input in = { bytes, bytes + len };
    parse(c, &in);
    if (in.p < in.end) {
        buffer_input(c, in.p, (size_t)(in.end - in.p));
    }
    start_partial_timeout(c);
}

void parse_timed_out(struct resp_conn *c)
{
    c->partial_ms = 0; /* Stop the timeout for an incomplete request. */
    (void)protocol_error(c, "timed out waiting for the rest of the request");
}

void parse_free(struct resp_conn *c)
{
    if (c->in.building != NULL) {
        request_free(c->server, c->in.building);
        c->in.building = NULL;
    }
    buf_free(&c->in.rest);
}
