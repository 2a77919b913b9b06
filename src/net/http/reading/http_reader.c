/* A table-driven HTTP request parser. The table maps the current state and the class of the next
 * byte to the next state, and actions run on state changes. Lengths and framing are validated once,
 * when the request head is complete.
 *
 * A byte with no valid transition, an exceeded limit or an ambiguous head stops the parser with an
 * HTTP error status. It never continues after an error.
 *
 * Invariants:
 *   1. A request has one Content-Length, one "chunked" transfer coding, or no body.
 *   2. A request's spans point to constants or into the buffer `head`. Nothing is appended to
 *      `head` after the spans have been set, so they stay valid. */
#include "net/http/reading/http_reader.h"

#include <string.h>

#include "base/assert.h"
#include "base/text.h"

/* ---- The transition table -------------------------------------------------------------------- */

enum byte_class {
    C_BAD, /* Control bytes. */
    C_CR,
    C_LF,
    C_SP,
    C_TAB,
    C_HEX,   /* Hexadecimal digits. Allowed in header names, URLs and chunk sizes. */
    C_WORD,  /* Allowed in header names and in URLs. */
    C_MARK,  /* Allowed in header names but not in URLs. */
    C_PATH,  /* Allowed in URLs but not in header names. */
    C_COLON, /* Allowed in URLs. Ends a header name. */
    C_SEMI,  /* Allowed in URLs. Ends a chunk size. */
    C_EQUAL, /* Allowed in URLs. Ends the name of a chunk extension. */
    C_QUOTE,
    C_ESCAPE,
    C_TEXT, /* Allowed only in header values. Includes every byte above 0x7f. */
    C_COUNT
};

#define HEX4(x)  [x] = C_HEX, [x + 1] = C_HEX, [x + 2] = C_HEX, [x + 3] = C_HEX
#define WORD4(x) [x] = C_WORD, [x + 1] = C_WORD, [x + 2] = C_WORD, [x + 3] = C_WORD
#define HIGH4(x) [x] = C_TEXT, [x + 1] = C_TEXT, [x + 2] = C_TEXT, [x + 3] = C_TEXT
#define HIGH32(x)                                                                                  \
    HIGH4(x), HIGH4(x + 4), HIGH4(x + 8), HIGH4(x + 12), HIGH4(x + 16), HIGH4(x + 20),             \
        HIGH4(x + 24), HIGH4(x + 28)

/* The class of each byte. The characters | ^ ` { } and the backslash are accepted in a request
 * target, although RFC 3986 forbids them, because browsers send them unencoded (WHATWG URL
 * standard). These characters cannot affect where a request ends. */
static const uint8_t classes[256] = {
    ['\r'] = C_CR,   ['\n'] = C_LF,  [' '] = C_SP,   ['\t'] = C_TAB,    [':'] = C_COLON,
    [';'] = C_SEMI,  HEX4('0'),      HEX4('4'),      ['8'] = C_HEX,     ['9'] = C_HEX,
    HEX4('a'),       ['e'] = C_HEX,  ['f'] = C_HEX,  HEX4('A'),         ['E'] = C_HEX,
    ['F'] = C_HEX,   WORD4('g'),     WORD4('k'),     WORD4('o'),        WORD4('s'),
    WORD4('w'),      WORD4('G'),     WORD4('K'),     WORD4('O'),        WORD4('S'),
    WORD4('W'),      ['!'] = C_WORD, ['$'] = C_WORD, ['%'] = C_WORD,    ['&'] = C_WORD,
    ['\''] = C_WORD, ['*'] = C_WORD, ['+'] = C_WORD, ['-'] = C_WORD,    ['.'] = C_WORD,
    ['_'] = C_WORD,  ['~'] = C_WORD, ['#'] = C_MARK, ['^'] = C_WORD,    ['`'] = C_WORD,
    ['|'] = C_WORD,  ['('] = C_PATH, [')'] = C_PATH, [','] = C_PATH,    ['='] = C_EQUAL,
    ['@'] = C_PATH,  ['/'] = C_PATH, ['?'] = C_PATH, ['['] = C_PATH,    [']'] = C_PATH,
    ['"'] = C_QUOTE, ['<'] = C_TEXT, ['>'] = C_TEXT, ['\\'] = C_ESCAPE, ['{'] = C_PATH,
    ['}'] = C_PATH,  HIGH32(0x80),   HIGH32(0xa0),   HIGH32(0xc0),      HIGH32(0xe0),
};

enum reader_state {
    S_FAILED, /* Must be 0, so that every missing table entry is an error. */
    S_START,
    S_START_LF, /* One empty line before a request is skipped. */
    S_FIRST,
    S_METHOD,
    S_TARGET_FIRST,
    S_TARGET,
    S_VERSION,
    S_LINE_LF,
    S_FIELD,
    S_NAME,
    S_BLANK,
    S_VALUE,
    S_FIELD_LF,
    S_HEAD_LF,
    S_SIZE,
    S_DIGITS,
    S_EXTENSION, /* Any number of chunk extensions: ;name, ;name=value or ;name="value". */
    S_EXTENSION_NAME,
    S_EXTENSION_EQUAL,
    S_EXTENSION_VALUE,
    S_EXTENSION_QUOTED,
    S_EXTENSION_END,
    S_SIZE_LF,
    S_DATA_CR,
    S_DATA_LF,
    S_TABLE_END, /* The number of rows in the transition table. The states below have no row. */
    S_BODY,
    S_CHUNK,
    S_DONE,
};

#define TOKEN(next) [C_HEX] = next, [C_WORD] = next, [C_MARK] = next
#define URI(next)                                                                                  \
    [C_HEX] = next, [C_WORD] = next, [C_PATH] = next, [C_COLON] = next, [C_SEMI] = next,           \
    [C_EQUAL] = next
#define PLAIN(next)   URI(next), [C_MARK] = next, [C_TEXT] = next
#define VISIBLE(next) PLAIN(next), [C_QUOTE] = next, [C_ESCAPE] = next
#define BLANKS(next)  [C_SP] = next, [C_TAB] = next

static const uint8_t transitions[S_TABLE_END][C_COUNT] = {
    [S_START] = { [C_CR] = S_START_LF, TOKEN(S_METHOD) },
    [S_START_LF] = { [C_LF] = S_FIRST },
    [S_FIRST] = { TOKEN(S_METHOD) },
    [S_METHOD] = { TOKEN(S_METHOD), [C_SP] = S_TARGET_FIRST },
    [S_TARGET_FIRST] = { URI(S_TARGET) },
    [S_TARGET] = { URI(S_TARGET), [C_ESCAPE] = S_TARGET, [C_SP] = S_VERSION },
    [S_VERSION] = { [C_HEX] = S_VERSION,
                    [C_WORD] = S_VERSION,
                    [C_PATH] = S_VERSION,
                    [C_CR] = S_LINE_LF },
    [S_LINE_LF] = { [C_LF] = S_FIELD },
    [S_FIELD] = { TOKEN(S_NAME), [C_CR] = S_HEAD_LF },
    [S_NAME] = { TOKEN(S_NAME), [C_COLON] = S_BLANK },
    [S_BLANK] = { BLANKS(S_BLANK), VISIBLE(S_VALUE), [C_CR] = S_FIELD_LF },
    [S_VALUE] = { BLANKS(S_VALUE), VISIBLE(S_VALUE), [C_CR] = S_FIELD_LF },
    [S_FIELD_LF] = { [C_LF] = S_FIELD },
    [S_HEAD_LF] = { [C_LF] = S_DONE },
    [S_SIZE] = { [C_HEX] = S_DIGITS },
    [S_DIGITS] = { [C_HEX] = S_DIGITS, [C_SEMI] = S_EXTENSION, [C_CR] = S_SIZE_LF },
    [S_EXTENSION] = { TOKEN(S_EXTENSION_NAME) },
    [S_EXTENSION_NAME] = { TOKEN(S_EXTENSION_NAME), [C_EQUAL] = S_EXTENSION_EQUAL,
                           [C_SEMI] = S_EXTENSION, [C_CR] = S_SIZE_LF },
    [S_EXTENSION_EQUAL] = { TOKEN(S_EXTENSION_VALUE), [C_QUOTE] = S_EXTENSION_QUOTED },
    [S_EXTENSION_VALUE] = { TOKEN(S_EXTENSION_VALUE), [C_SEMI] = S_EXTENSION, [C_CR] = S_SIZE_LF },
    [S_EXTENSION_QUOTED] = { BLANKS(S_EXTENSION_QUOTED),
                             PLAIN(S_EXTENSION_QUOTED), [C_QUOTE] = S_EXTENSION_END },
    [S_EXTENSION_END] = { [C_SEMI] = S_EXTENSION, [C_CR] = S_SIZE_LF },
    [S_SIZE_LF] = { [C_LF] = S_CHUNK },
    [S_DATA_CR] = { [C_CR] = S_DATA_LF },
    [S_DATA_LF] = { [C_LF] = S_SIZE },
};

/* The error message for an invalid byte in each state. */
static const char *const reasons[S_TABLE_END] = {
    [S_START] = "this is not an HTTP request",
    [S_START_LF] = "a CR is not followed by LF",
    [S_FIRST] = "this is not an HTTP request",
    [S_METHOD] = "the method must be a token followed by one space",
    [S_TARGET_FIRST] = "exactly one space must separate the method and the target",
    [S_TARGET] = "the target has a byte that must be percent-encoded",
    [S_VERSION] = "the first line does not end with the version and CR LF",
    [S_LINE_LF] = "a CR is not followed by LF",
    [S_FIELD] = "a header line does not begin with its name",
    [S_NAME] = "a header name must be a token followed directly by a colon",
    [S_BLANK] = "a header value contains a control byte",
    [S_VALUE] = "a header value contains a control byte",
    [S_FIELD_LF] = "a CR is not followed by LF",
    [S_HEAD_LF] = "a CR is not followed by LF",
    [S_SIZE] = "a chunk does not begin with its size",
    [S_DIGITS] = "a chunk size must be a hexadecimal number",
    [S_EXTENSION] = "a chunk extension is malformed",
    [S_EXTENSION_NAME] = "a chunk extension is malformed",
    [S_EXTENSION_EQUAL] = "a chunk extension is malformed",
    [S_EXTENSION_VALUE] = "a chunk extension is malformed",
    [S_EXTENSION_QUOTED] = "a chunk extension is malformed",
    [S_EXTENSION_END] = "a chunk extension is malformed",
    [S_SIZE_LF] = "a CR is not followed by LF",
    [S_DATA_CR] = "a chunk is longer than its size",
    [S_DATA_LF] = "a CR is not followed by LF",
};

/* Stops the parser permanently with an HTTP error status, and returns HTTP_INVALID. */
static enum http_step fail(struct http_reader *r, int status, const char *reason)
{
    r->state = S_FAILED;
    r->status = status;
    r->reason = reason;
    return HTTP_INVALID;
}

/* ---- Validating the complete head ------------------------------------------------------------ */

static struct span head_span(const struct http_request *q, uint16_t at, uint16_t len)
{
    return span_make((const char *)q->head.data + at, len);
}

struct span http_request_find_field(const struct http_request *q, struct span wanted, size_t i)
{
    for (uint16_t k = 0; k < q->fields_count; k++) {
        const struct http_field *f = &q->fields[k];
        if (f->name_len == wanted.len && text_ieq(head_span(q, f->name, f->name_len), wanted) &&
            i-- == 0) {
            return head_span(q, f->value, f->value_len);
        }
    }
    return span_make(NULL, 0);
}

bool next_cookie(struct span *cookies, const char *name, struct span *value)
{
    size_t name_len = strlen(name);
    while (cookies->len > 0) {
        const char *p = cookies->data, *end = p + cookies->len;
        const char *semicolon = memchr(p, ';', cookies->len);
        const char *cookie_end = semicolon != NULL ? semicolon : end;
        *cookies = semicolon != NULL ? span_make(cookie_end + 1, (size_t)(end - cookie_end) - 1)
                                     : SPAN_EMPTY;
        while (p < cookie_end && *p == ' ') {
            p++;
        }
        if ((size_t)(cookie_end - p) > name_len + 1 && memcmp(p, name, name_len) == 0 &&
            p[name_len] == '=') {
            *value = span_make(p + name_len + 1, (size_t)(cookie_end - p) - name_len - 1);
            return true;
        }
    }
    return false;
}

static void trim_values(struct http_request *q)
{
    for (uint16_t i = 0; i < q->fields_count; i++) {
        struct http_field *f = &q->fields[i];
        const char *value = (const char *)q->head.data + f->value;
        while (f->value_len > 0 &&
               (value[f->value_len - 1] == ' ' || value[f->value_len - 1] == '\t')) {
            f->value_len--;
        }
    }
}

/* Accepts HTTP/1.0 and HTTP/1.1. For anything else, records a parse error and returns false. */
static bool check_version(struct http_reader *r, struct span version)
{
    struct http_request *q = r->request;
    q->version_1_0 = span_is(version, "HTTP/1.0");
    if (q->version_1_0 || span_is(version, "HTTP/1.1")) {
        return true;
    }
    /* Text of the form "HTTP/???" is an unsupported version (505). Other text is malformed. */
    bool other_version =
        version.len == sizeof "HTTP/1.1" - 1 && memcmp(version.data, "HTTP/", 5) == 0;
    (void)fail(r, other_version ? 505 : 400,
               other_version ? "only HTTP/1.0 and HTTP/1.1 are supported"
                             : "the first line does not end with the version and CR LF");
    return false;
}

static bool is_valid_host(struct span host)
{
    for (size_t i = 0; i < host.len; i++) {
        char c = host.data[i];
        bool alnum = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!alnum && strchr("-._:[]", c) == NULL) {
            return false;
        }
    }
    return host.len > 0;
}

/* Removes `prefix` from the start of *text, ignoring case. Returns false if *text does not start
 * with it. */
static bool skip_prefix(struct span *text, const char *prefix)
{
    size_t n = strlen(prefix);
    if (text->len < n || !text_ieq(span_make(text->data, n), span_of(prefix))) {
        return false;
    }
    *text = span_make(text->data + n, text->len - n);
    return true;
}

/* Parses the request target: "/path?query", "http[s]://host[/path][?query]" or, for OPTIONS, "*". A
 * host in the target replaces the Host header (RFC 9112, 3.2.2). */
static bool split_target(struct http_reader *r, struct span target)
{
    struct http_request *q = r->request;
    q->https = skip_prefix(&target, "https://");
    if (q->https || skip_prefix(&target, "http://")) {
        size_t host_len = 0;
        while (host_len < target.len && target.data[host_len] != '/' &&
               target.data[host_len] != '?') {
            host_len++;
        }
        q->host = span_make(target.data, host_len);
        if (!is_valid_host(q->host)) {
            (void)fail(r, 400, "the host in the request target is not valid");
            return false;
        }
        target = span_make(target.data + host_len, target.len - host_len);
    } else if (target.data[0] != '/' && !(span_is(target, "*") && span_is(q->method, "OPTIONS"))) {
        (void)fail(r, 400, "the target does not begin with a slash");
        return false;
    }
    const char *question_mark = memchr(target.data, '?', target.len);
    size_t path_len = question_mark != NULL ? (size_t)(question_mark - target.data) : target.len;
    q->path = path_len > 0 ? span_make(target.data, path_len) : span_of("/");
    q->query = question_mark != NULL ? span_make(question_mark + 1, target.len - path_len - 1)
                                     : span_make("", 0);
    /* Browsers and some proxies convert a backslash to a slash, so they would see a different path
     * than this node. */
    if (memchr(q->path.data, '\\', q->path.len) != NULL) {
        (void)fail(r, 400, "a backslash in the path must be percent-encoded");
        return false;
    }
    return true;
}

/* Validates and stores the Host header, which only HTTP/1.0 may omit. If it is invalid, records a
 * parse error and returns false. */
static bool parse_host(struct http_reader *r)
{
    struct http_request *q = r->request;
    q->host = http_request_field(q, "host", 0);
    bool has_second_host = http_request_field(q, "host", 1).data != NULL;
    if (q->host.data == NULL && q->version_1_0) {
        q->host = span_make("", 0);
        return true;
    }
    if (q->host.data == NULL || has_second_host || !is_valid_host(q->host)) {
        (void)fail(r, 400,
                   has_second_host ? "there are two Host headers"
                                   : "the Host header is missing or invalid");
        return false;
    }
    return true;
}

/* Returns true if a header called `name` contains `token` in its comma-separated list. */
static bool list_has(const struct http_request *q, const char *name, const char *token)
{
    struct span list;
    for (size_t i = 0; (list = http_request_field(q, name, i)).data != NULL; i++) {
        const char *p = list.data, *end = list.data + list.len;
        while (p < end) {
            const char *comma = memchr(p, ',', (size_t)(end - p));
            const char *item_end = comma != NULL ? comma : end;
            const char *trimmed_end = item_end;
            while (p < trimmed_end && (*p == ' ' || *p == '\t')) {
                p++;
            }
            while (trimmed_end > p && (trimmed_end[-1] == ' ' || trimmed_end[-1] == '\t')) {
                trimmed_end--;
            }
            if (text_ieq(span_make(p, (size_t)(trimmed_end - p)), span_of(token))) {
                return true;
            }
            p = item_end + 1;
        }
    }
    return false;
}

/* Parses a Content-Length value. It may contain only digits, and at most 18 of them, so that it
 * cannot overflow. */
static bool read_length(struct span text, uint64_t *out)
{
    uint64_t n = 0;
    if (text.len == 0 || text.len > 18) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] < '0' || text.data[i] > '9') {
            return false;
        }
        n = n * 10 + (uint64_t)(text.data[i] - '0');
    }
    *out = n;
    return true;
}

/* Returns true if the whitespace after a header value contains a tab. That is valid HTTP, but some
 * parsers treat the tab as part of the value. `value` must point into the request's head, where a
 * CR ends the line and thus stops the scan. */
static bool is_followed_by_tab(struct span value)
{
    const char *p = value.data + value.len;
    while (*p == ' ') {
        p++;
    }
    return *p == '\t';
}

/* Determines from Content-Length or Transfer-Encoding how the body ends. If they are invalid or
 * ambiguous, records a parse error and returns false. */
static bool parse_framing(struct http_reader *r)
{
    struct http_request *q = r->request;
    /* The last argument selects the first (0) or the second (1) header with that name. */
    struct span length = http_request_field(q, "content-length", 0);
    struct span coding = http_request_field(q, "transfer-encoding", 0);
    const char *problem = NULL;
    if (length.data != NULL && coding.data != NULL) {
        problem = "Content-Length and Transfer-Encoding cannot be used together";
    } else if (http_request_field(q, "content-length", 1).data != NULL) {
        problem = "there are two Content-Length headers";
    } else if (length.data != NULL &&
               (!read_length(length, &r->body_left) || is_followed_by_tab(length))) {
        problem = "Content-Length is not a valid number";
    } else if (coding.data != NULL &&
               (q->version_1_0 || !text_ieq(coding, span_of("chunked")) ||
                is_followed_by_tab(coding) ||
                http_request_field(q, "transfer-encoding", 1).data != NULL)) {
        /* The request uses HTTP/1.0, the value is not exactly "chunked", or the header occurs
         * twice. */
        problem = "Transfer-Encoding must be a single `chunked`, and requires HTTP/1.1";
    }
    if (problem != NULL) {
        (void)fail(r, 400, problem);
        return false;
    }
    r->chunked = coding.data != NULL;
    q->has_body = r->chunked || length.data != NULL;
    return true;
}

/* Handles the Expect header, which may only be 100-continue. For any other value, records a parse
 * error and returns false. */
static bool parse_expect(struct http_reader *r)
{
    struct http_request *q = r->request;
    struct span expect = http_request_field(q, "expect", 0);
    if (expect.data != NULL && !text_ieq(expect, span_of("100-continue"))) {
        (void)fail(r, 417, "the only supported Expect value is 100-continue");
        return false;
    }
    q->expects_continue = expect.data != NULL && q->has_body && !q->version_1_0;
    return true;
}

static enum http_step head_complete(struct http_reader *r)
{
    struct http_request *q = r->request;
    if (q->head.failed) {
        return fail(r, 503, "out of memory");
    }
    trim_values(q);
    q->method = head_span(q, r->method, r->method_len);
    if (!check_version(r, head_span(q, r->version, r->version_len)) || !parse_host(r) ||
        !split_target(r, head_span(q, r->target, r->target_len)) || !parse_framing(r) ||
        !parse_expect(r)) {
        return HTTP_INVALID;
    }
    /* HTTP/1.1 keeps the connection open by default, and HTTP/1.0 closes it by default. */
    q->last = list_has(q, "connection", "close") ||
              (q->version_1_0 && !list_has(q, "connection", "keep-alive"));
    r->state = r->chunked ? S_SIZE : S_BODY;
    return HTTP_HEAD;
}

/* ---- State transitions ----------------------------------------------------------------------- */

/* Starts a new header, whose name begins at offset `at` of the request head. Returns false if
 * there are too many headers. */
static bool field_begin(struct http_reader *r, uint16_t at)
{
    struct http_request *q = r->request;
    if (q->fields_count == HTTP_FIELDS_MAX) {
        (void)fail(r, 431, "there are too many headers");
        return false;
    }
    q->fields[q->fields_count++] = (struct http_field){ .name = at };
    return true;
}

/* Records where the method, URL, version and headers start and end in the request. Called when the
 * byte at offset `at` moves the parser from r->state to `next`. Returns false on error. */
static bool on_transition(struct http_reader *r, uint8_t next, uint16_t at)
{
    struct http_request *q = r->request;
    /* `f` is the header that is being read. It is not used before the first header starts. */
    struct http_field *f = &q->fields[q->fields_count > 0 ? q->fields_count - 1 : 0];
    switch (next) {
    case S_METHOD: r->method = at; break;
    /* The byte is the space after the method. */
    case S_TARGET_FIRST: r->method_len = (uint16_t)(at - r->method); break;
    case S_TARGET: r->target = at; break;
    case S_VERSION: /* The byte is the space after the URL. */
        r->target_len = (uint16_t)(at - r->target);
        r->version = (uint16_t)(at + 1);
        break;
    /* The byte is the CR that ends the request line. */
    case S_LINE_LF: r->version_len = (uint16_t)(at - r->version); break;
    case S_NAME: return field_begin(r, at);
    /* The parser enters this state at the colon after a header name. */
    case S_BLANK:
        f->name_len = (uint16_t)(at - f->name);
        q->name_lengths |= http_name_length_bit(f->name_len);
        break;
    case S_VALUE: f->value = at; break;
    case S_FIELD_LF: /* The byte is the CR that ends a header line. */
        if (r->state == S_VALUE) {
            f->value_len = (uint16_t)(at - f->value);
        }
        break;
    default: break;
    }
    return true;
}

static bool in_request_line(uint8_t state) { return state <= S_VERSION; }

/* Parses bytes of the request head and stores them, so that spans can point into them. */
static enum http_step read_head(struct http_reader *r, const uint8_t *p, size_t len, size_t *used)
{
    struct http_request *q = r->request;
    size_t space_left = HTTP_HEAD_BYTES_MAX - q->head.len, i = 0;
    uint8_t state = r->state;
    while (i < len && state != S_DONE) {
        uint8_t next = transitions[state][classes[p[i]]];
        if (i == space_left || (in_request_line(state) && q->head.len + i >= HTTP_LINE_BYTES_MAX)) {
            return in_request_line(state) ? fail(r, 414, "the URL is too long")
                                          : fail(r, 431, "the headers are too long");
        }
        if (next != state) {
            r->state = state; /* on_transition() reads the previous state from r->state. */
            if (next == S_FAILED) {
                return fail(r, 400, reasons[state]);
            }
            if (!on_transition(r, next, (uint16_t)(q->head.len + i))) {
                return HTTP_INVALID;
            }
            state = next;
        }
        i++;
        /* Most bytes continue a header's name or value, and need none of the other checks. */
        if (state == S_NAME || state == S_VALUE) {
            size_t end = len < space_left ? len : space_left;
            while (i < end && transitions[state][classes[p[i]]] == state) {
                i++;
            }
        }
    }
    r->state = state;
    buf_put(&q->head, p, i);
    *used = i;
    return state == S_DONE ? head_complete(r) : HTTP_MORE;
}

_Static_assert(HTTP_HEAD_BYTES_MAX < UINT16_MAX, "offsets into the head are 16 bits wide");

/* ---- The body --------------------------------------------------------------------------- */

static enum http_step too_large(struct http_reader *r)
{
    return fail(r, 413, "the body is too large");
}

/* Appends up to body_left bytes to the body and returns how many it consumed. */
static size_t read_data(struct http_reader *r, const uint8_t *p, size_t len)
{
    size_t n = r->body_left < len ? (size_t)r->body_left : len;
    buf_put(&r->request->body, p, n);
    r->body_left -= n;
    return n;
}

static bool in_extension(uint8_t state) { return state >= S_EXTENSION && state <= S_EXTENSION_END; }

static int hex_digit(uint8_t c) { return c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10; }

/* Parses one byte of chunked framing: a chunk size, an extension, a line ending or a trailer. These
 * bytes are not stored. */
static enum http_step read_frame(struct http_reader *r, uint8_t c)
{
    uint8_t next = transitions[r->state][classes[c]];
    if (next == S_FAILED) {
        return fail(r, 400, reasons[r->state]);
    }
    if (next == S_DIGITS) {
        /* Add a hexadecimal digit to the chunk size. With at most 15 digits it cannot overflow. */
        r->digits = r->state == S_DIGITS ? r->digits + 1 : 1;
        r->body_left = (r->state == S_DIGITS ? r->body_left * 16 : 0) + (uint64_t)hex_digit(c);
        if (r->digits > 15) {
            return fail(r, 400, "the size of a chunk has too many digits");
        }
    } else if ((in_extension(r->state) || r->trailers) && ++r->extra > HTTP_EXTRA_BYTES_MAX) {
        return fail(r, 431, "the chunk extensions and trailers are too long");
    }
    /* A chunk of size 0 ends the body. Only trailers may follow it. */
    if (next == S_CHUNK && r->body_left == 0) {
        r->trailers = true;
        next = S_FIELD;
    }
    r->state = next;
    return HTTP_MORE;
}

/* Consumes plain or chunked body bytes, and sets `used` to their number. Returns HTTP_REQUEST when
 * the body is complete. */
static enum http_step read_body(struct http_reader *r, const uint8_t *p, size_t len, size_t *used)
{
    struct http_request *q = r->request;
    size_t i = 0;
    enum http_step step = HTTP_MORE;
    while (step == HTTP_MORE && r->state != S_DONE) {
        bool in_data = r->state == S_BODY || r->state == S_CHUNK;
        if (in_data && r->body_left > r->body_max - q->body.len) {
            return too_large(r);
        }
        if (in_data) {
            i += read_data(r, p + i, len - i);
            if (r->body_left > 0) {
                break;
            }
            /* A plain body is now complete, whereas a chunk is followed by CR LF. */
            r->state = r->state == S_BODY ? S_DONE : S_DATA_CR;
        } else if (i < len) {
            step = read_frame(r, p[i++]);
        } else {
            break;
        }
    }
    *used = i;
    if (q->body.failed) {
        return fail(r, 503, "out of memory");
    }
    return step == HTTP_MORE && r->state == S_DONE ? HTTP_REQUEST : step;
}

/* ---- Public functions ------------------------------------------------------------------------ */

enum http_step http_reader_feed(struct http_reader *r, const void *bytes, size_t len, size_t *used)
{
    ASSERT(r->state != S_DONE);
    *used = 0;
    if (r->state == S_FAILED) {
        return HTTP_INVALID;
    }
    /* The states up to S_HEAD_LF parse the request line and the headers. The same states also parse
     * trailers, which belong to the body. */
    bool in_head = r->state <= S_HEAD_LF && !r->trailers;
    return in_head ? read_head(r, bytes, len, used) : read_body(r, bytes, len, used);
}

void http_reader_begin(struct http_reader *r, struct http_request *request)
{
    struct buf head = request->head, body = request->body;
    buf_clear(&head);
    buf_clear(&body);
    *request = (struct http_request){ .head = head, .body = body };
    *r = (struct http_reader){
        .request = request,
        .body_max = REQUEST_BYTES_MAX,
        .state = S_START,
    };
}

bool http_reader_idle(const struct http_reader *r) { return r->state == S_START; }

void http_request_free(struct http_request *q)
{
    buf_free(&q->head);
    buf_free(&q->body);
}
