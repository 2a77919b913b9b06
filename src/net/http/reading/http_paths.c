/* Matches request paths against the patterns in the routing tables, and responds when no route
 * matches. */
#include <string.h>

#include "net/http/connection/http_conn.h"

bool path_matches(const char *pattern, struct span path, struct span parts[PATH_WILDCARDS_MAX])
{
    size_t path_pos = 0, wildcards = 0;
    for (; *pattern != 0; pattern++) {
        if (*pattern == '*') {
            bool matches_rest = pattern[1] == '*';
            const char *slash = path_pos < path.len && !matches_rest
                                    ? memchr(path.data + path_pos, '/', path.len - path_pos)
                                    : NULL;
            size_t match_len = (slash != NULL ? (size_t)(slash - path.data) : path.len) - path_pos;
            if (match_len == 0) {
                return false;
            }
            parts[wildcards++] = span_make(path.data + path_pos, match_len);
            path_pos += match_len;
            pattern += matches_rest; /* Skip the second star of `**`. */
        } else if (path_pos == path.len || path.data[path_pos++] != *pattern) {
            return false;
        }
    }
    return path_pos == path.len;
}

bool method_matches(const struct http_exchange *x, const char *method)
{
    return span_is(x->in.method, method) ||
           (span_is(x->in.method, "HEAD") && strcmp(method, "GET") == 0);
}

void respond_no_route(struct http_exchange *x, bool has_get, bool has_post)
{
    /* The path "*", as in `OPTIONS *`, stands for the whole server, so it never gets a 404. */
    if (!has_get && !has_post && !span_is(x->in.path, "*")) {
        respond_error(x, 404, ERR_NOTFOUND, "commands are at /v1/COMMAND",
                      "there is nothing at %.*s",
                      (int)(x->in.path.len < 100 ? x->in.path.len : 100), x->in.path.data);
        return;
    }
    response_add_header(x, "Allow", "%s%sOPTIONS", has_get ? "GET, HEAD, " : "",
                        has_post ? "POST, " : "");
    if (span_is(x->in.method, "OPTIONS")) {
        respond(x, 204, NULL, span_make("", 0));
    } else {
        respond_error(x, 405, ERR_BADARG, has_get ? "use GET" : "use POST with a JSON object",
                      "the method %.*s is not allowed for this path",
                      (int)(x->in.method.len < 20 ? x->in.method.len : 20), x->in.method.data);
    }
}
