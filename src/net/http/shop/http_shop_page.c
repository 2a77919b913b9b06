/* Writes the shop's HTML so that the page loads in few round trips. It is shop.html with these
 * changes:
 *
 * - The links to the script and the style sheets select their bundles: /page/shop/main.js becomes
 *   /page/shop/main.js?v=de.HASH. The path stays the same, so a node of another version can serve
 *   the link during a rolling upgrade.
 * - It contains the shop's settings, and a script that requests the first data.
 *
 * It does not depend on the replicated state, so a node without a quorum still serves it. */
#include <string.h>

#include "base/base64.h"
#include "base/hash.h"
#include "base/text.h"
#include "net/http/shop/http_shop.h"
#include "net/page/page_files.h"

/* Returns the first language in the Accept-Language header that the shop offers, or else the shop's
 * first language. The page makes the same choice, unless the visitor has selected a language. */
struct span shop_likely_language(const struct http_exchange *x)
{
    const char *const *offered = shop_languages(x->conn->server);
    struct span wanted = http_request_field(&x->in, "accept-language", 0);
    for (size_t at = 0, n = 0; at < wanted.len; at += n + 1, n = 0) {
        while (at + n < wanted.len && strchr(",;- ", wanted.data[at + n]) == NULL) {
            n++;
        }
        bool is_subtag = at > 0 && wanted.data[at - 1] == '-';
        for (const char *const *one = offered; *one != NULL && !is_subtag; one++) {
            if (text_ieq(span_make(wanted.data + at, n), span_of(*one))) {
                return span_of(*one);
            }
        }
    }
    return span_of(offered[0]);
}

/* Appends `text`, and escapes the characters that are in `special`. It uses JSON escapes if `json`
 * is true, and HTML character references otherwise. */
static void put_escaped(struct buf *out, struct span text, const char *special, bool json)
{
    for (size_t i = 0; i < text.len; i++) {
        if (strchr(special, text.data[i]) != NULL) {
            buf_printf(out, json ? "\\u%04x" : "&#%u;", (unsigned)text.data[i]);
        } else {
            buf_put_u8(out, (uint8_t)text.data[i]);
        }
    }
}

/* Appends the shop's settings and the script that requests the first data. */
static void put_head_start(struct http_exchange *x, struct span root, struct buf *out)
{
    struct span event[PATH_WILDCARDS_MAX] = { SPAN_EMPTY };
    struct buf settings = BUF_INIT;
    shop_put_settings(x, &settings);
    buf_put_str(out, "<script type=\"application/json\" id=\"settings\">");
    put_escaped(out, buf_span(&settings), "<", true);
    buf_put_str(out, "</script>\n<script data-root=\"");
    put_escaped(out, root, "\"&<", false);
    if (path_matches("/events/*", x->in.path, event) ||
        path_matches("/events/*/", x->in.path, event)) {
        buf_put_str(out, "\" data-event=\"");
        put_escaped(out, event[0], "\"&<", false);
    }
    buf_printf(out, "\">%s</script>\n", (const char *)page_preload_script);
    out->failed = out->failed || settings.failed;
    buf_free(&settings);
}

void shop_put_page(struct http_exchange *x, struct span html, struct span root, struct buf *out)
{
    static const char link[] = "=\"/page/";
    const struct config_web *web = x->conn->server->o.web;
    struct span language = shop_likely_language(x);
    bool started = false;
    for (size_t at = 0, n; at < html.len; at += n) {
        const char *line = html.data + at, *end = memchr(line, '\n', html.len - at);
        n = end != NULL ? (size_t)(end - line) + 1 : html.len - at;
        const char *path = memmem(line, n, link, sizeof link - 1);
        if (path == NULL) {
            buf_put(out, line, n);
            continue;
        }
        /* Insert the inline script before the first link, because a script that follows a style
         * sheet does not run until the style sheet has loaded. */
        if (!started) {
            put_head_start(x, root, out);
            started = true;
        }
        const char *from = path + sizeof link - 1, *to = from + strcspn(from, "\"");
        struct span name = span_make(from, (size_t)(to - from));
        if (span_is(name, "theatre.css") && (web == NULL || web->files == NULL)) {
            continue; /* The built-in file is empty. */
        }
        const struct page_bundle *bundle = page_bundle_find(name, language);
        buf_printf(out, "%.*s=\"%.*s/page/%.*s", (int)(path - line), line, SPAN_ARG(root),
                   SPAN_ARG(name));
        if (bundle != NULL) {
            buf_printf(out, "?v=%s.%s", bundle->language, bundle->hash);
        }
        buf_put(out, to, n - (size_t)(to - line));
    }
}

void shop_put_script_hash(struct buf *out)
{
    char hex[SHA256_HEX_BYTES];
    char bytes[SHA256_HEX_BYTES / 2];
    hash_sha256_hex(page_preload_script, strlen((const char *)page_preload_script), hex);
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (char)(text_hex_digit(hex[2 * i]) * 16 + text_hex_digit(hex[2 * i + 1]));
    }
    buf_put_str(out, "'sha256-");
    base64_put(out, span_make(bytes, sizeof bytes));
    buf_put_u8(out, '\'');
}
