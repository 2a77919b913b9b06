/* Implements http_checks.h. It does no I/O, and uses only the URL parser of libcurl. */
#include "script/http_checks.h"

#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"

void url_parts_free(struct url_parts *p)
{
    curl_free(p->scheme);
    curl_free(p->host);
    curl_free(p->port);
    curl_free(p->path);
}

static bool has_part(CURLU *u, CURLUPart what)
{
    char *text = NULL;
    bool present = curl_url_get(u, what, &text, 0) == CURLUE_OK;
    curl_free(text);
    return present;
}

int http_parse_url(const char *url, CURLU **out, struct url_parts *p, struct error *e)
{
    CURLU *u = curl_url();
    memset(p, 0, sizeof *p);
    if (u == NULL) {
        (void)error_set(e, ERR_NOMEM, "out of memory");
        return ERR_NOMEM;
    }
    CURLUcode rc = curl_url_set(u, CURLUPART_URL, url, CURLU_DISALLOW_USER);
    rc = rc != CURLUE_OK ? rc : curl_url_get(u, CURLUPART_SCHEME, &p->scheme, 0);
    rc = rc != CURLUE_OK ? rc : curl_url_get(u, CURLUPART_HOST, &p->host, 0);
    rc = rc != CURLUE_OK ? rc : curl_url_get(u, CURLUPART_PORT, &p->port, CURLU_DEFAULT_PORT);
    rc = rc != CURLUE_OK ? rc : curl_url_get(u, CURLUPART_PATH, &p->path, 0);
    bool valid = rc == CURLUE_OK &&
                 (strcmp(p->scheme, "https") == 0 || strcmp(p->scheme, "http") == 0) &&
                 !has_part(u, CURLUPART_ZONEID);
    if (!valid) {
        url_parts_free(p);
        curl_url_cleanup(u);
        (void)error_set(e, ERR_BADARG, "`%s` is not a valid HTTP URL%s%s", url,
                        rc != CURLUE_OK ? ": " : "", rc != CURLUE_OK ? curl_url_strerror(rc) : "");
        error_hint(e, "write https://host/path, without credentials");
        return ERR_BADARG;
    }
    *out = u;
    return 0;
}

/* Returns true if `s` is an HTTP token, as required for methods and header names. */
static bool is_token(struct span s)
{
    static const char symbols[] = "!#$%&'*+-.^_`|~";
    for (size_t i = 0; i < s.len; i++) {
        char c = s.data[i];
        bool is_alphanumeric =
            (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        /* NUL needs its own test, because strchr() would find the terminator of `symbols`. */
        if (!is_alphanumeric && (c == 0 || strchr(symbols, c) == NULL)) {
            return false;
        }
    }
    return s.len > 0;
}

/* Validates a "Name: value" header. The name must be an HTTP token, and the text must have no line
 * break. The headers in `reserved` are rejected, because only libcurl may set them. */
static int check_header(const char *text, struct error *e)
{
    static const char *const reserved[] = { "host",       "content-length", "transfer-encoding",
                                            "connection", "upgrade",        "expect",
                                            NULL };
    const char *colon = strchr(text, ':');
    struct span name = { text, colon != NULL ? (size_t)(colon - text) : 0 };
    if (!is_token(name) || text[strcspn(text, "\r\n")] != 0) {
        /* The value is left out of the message, because it may be a secret. */
        return error_set(e, ERR_BADARG,
                         "`%.*s` is not a valid header, or its value has a line break",
                         (int)strcspn(text, ":"), text);
    }
    for (const char *const *header = reserved; *header != NULL; header++) {
        if (text_ieq(name, span_of(*header))) {
            return error_set(e, ERR_BADARG, "the header %s is set automatically", *header);
        }
    }
    return 0;
}

int http_check_call(const struct http_call *call, struct error *e)
{
    /* A method is a token of at most 20 characters. CONNECT, which opens a tunnel, is not
     * allowed. */
    if (!is_token(span_of(call->method)) || strlen(call->method) > 20 ||
        strcmp(call->method, "CONNECT") == 0) {
        return error_set(e, ERR_BADARG, "`%s` is not a valid method", call->method);
    }
    if (call->timeout_ms > OUTGOING_TIMEOUT_MS_MAX) {
        return error_set(e, ERR_BADARG, "the timeout must be at most %d s",
                         OUTGOING_TIMEOUT_MS_MAX / 1000);
    }
    if (call->body.len > OUTGOING_BODY_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "the body is larger than %d bytes",
                         OUTGOING_BODY_BYTES_MAX);
    }
    int code = 0;
    for (const char *const *h = call->headers; code == 0 && h != NULL && *h != NULL; h++) {
        code = check_header(*h, e);
    }
    return code;
}

bool http_reply_fits(size_t head_bytes, size_t body_bytes)
{
    return head_bytes <= OUTGOING_HEAD_BYTES_MAX && body_bytes <= OUTGOING_ANSWER_BYTES_MAX;
}

void http_explain_too_big(char *reason, size_t size)
{
    (void)snprintf(reason, size, "the response exceeds %d bytes of body or %d bytes of headers",
                   OUTGOING_ANSWER_BYTES_MAX, OUTGOING_HEAD_BYTES_MAX);
}
