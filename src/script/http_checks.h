/* What makes an outgoing HTTP request or its response invalid. A node's client (net/outgoing) and
 * the script host of specs both use these checks, so that a spec refuses what a node refuses. */
#ifndef USHER_SCRIPT_HTTP_CHECKS_H
#define USHER_SCRIPT_HTTP_CHECKS_H

#include <curl/curl.h>

#include "script/http_call.h"

struct url_parts {
    char *scheme, *host, *port, *path; /* Allocated by libcurl, or NULL if absent. */
};

/* Parses an http or https URL. Credentials are rejected because URLs appear in logs. IPv6 zone IDs
 * are rejected because they select a different network interface. On success, the caller frees *out
 * with curl_url_cleanup() and `p` with url_parts_free(). Returns 0, ERR_BADARG or ERR_NOMEM. */
int http_parse_url(const char *url, CURLU **out, struct url_parts *p, struct error *e);
void url_parts_free(struct url_parts *p);
/* Checks everything but the URL. Returns 0, ERR_BADARG or ERR_TOOBIG. */
int http_check_call(const struct http_call *call, struct error *e);
bool http_reply_fits(size_t head_bytes, size_t body_bytes);
/* Writes the reason why a response that does not fit fails, in at most `size` bytes. */
void http_explain_too_big(char *reason, size_t size);

#endif
