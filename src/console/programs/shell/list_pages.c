/* ---- Fetching all pages of a list ---- */
#include "console/programs/shell/list_pages.h"

#include <string.h>

#include "base/json_find.h"
#include "base/mem.h"

static bool begins_with(struct span s, const char *prefix)
{
    size_t len = strlen(prefix);
    return s.len >= len && memcmp(s.data, prefix, len) == 0;
}

static bool has_limit(size_t argc, const struct span *argv)
{
    for (size_t i = 1; i < argc && !span_is(argv[i], "--"); i++) {
        if (span_is(argv[i], "--limit") || begins_with(argv[i], "--limit=")) {
            return true;
        }
    }
    return false;
}

/* Returns the list's last row if it marks a truncated list, as {"more":true,"next":"orders --after
 * ..."} does, or an empty span. `json` ends with `page`. Only that page is parsed, so that the
 * total cost stays linear. */
static struct span find_marker(const struct buf *json, struct span page)
{
    struct span last = json_last_element(page), more;
    if (json->failed || !json_find(last, "more", &more) || !span_is(more, "true") ||
        !json_find(last, "next", &more)) {
        return SPAN_EMPTY;
    }
    size_t from_end = (size_t)(page.data + page.len - last.data);
    return span_make((const char *)json->data + json->len - from_end, last.len);
}

/* Writes the arguments that request the next page to `out`, and returns their count. They are the
 * original arguments, with any --after replaced by the cursor `after`. */
static size_t next_page_args(size_t argc, const struct span *argv, struct span after,
                             struct span *out)
{
    size_t count = 0;
    bool options = true;
    out[count++] = argv[0];
    out[count++] = span_of("--after");
    out[count++] = after;
    for (size_t i = 1; i < argc; i++) {
        options = options && !span_is(argv[i], "--");
        if (options && span_is(argv[i], "--after")) {
            i++;
        } else if (!options || !begins_with(argv[i], "--after=")) {
            out[count++] = argv[i];
        }
    }
    return count;
}

/* Splits a line such as `log 101..200` at spaces, and returns the number of arguments. */
static size_t split_args(struct span line, struct span *out, size_t cap)
{
    size_t count = 0;
    while (line.len > 0 && count < cap) {
        const char *end = memchr(line.data, ' ', line.len);
        size_t len = end != NULL ? (size_t)(end - line.data) : line.len;
        out[count++] = span_make(line.data, len);
        len += end != NULL;
        line = span_make(line.data + len, line.len - len);
    }
    return count;
}

int list_add_pages(struct render *render, struct client *client, const struct client_hooks *hooks,
                   size_t argc, const struct span *argv, struct buf *json, struct error *e)
{
    struct buf after = BUF_INIT, line = BUF_INIT, page = BUF_INIT;
    struct span *words = mem_must_alloc((argc + 3) * sizeof *words);
    struct span marker = find_marker(json, buf_span(json));
    int code = 0;
    while (code == 0 && !has_limit(argc, argv) && marker.len > 0 &&
           render_line_help_json(render, "list_rest", &marker, 1, &line, &after)) {
        size_t count = after.len > 0 ? next_page_args(argc, argv, buf_span(&after), words)
                                     : split_args(buf_span(&line), words, argc + 3);
        buf_clear(&page);
        code = client_stream(client, count, words, hooks, &page, e);
        if (code == 0 && page.len >= 2 && page.data[0] == '[') {
            json->len = (size_t)(marker.data - (char *)json->data);
            /* An empty page must not leave a trailing comma. */
            json->len -= page.len == 2 && json->data[json->len - 1] == ',';
            buf_put(json, page.data + 1, page.len - 1);
        }
        marker = code == 0 && page.len >= 2 && page.data[0] == '['
                     ? find_marker(json, buf_span(&page))
                     : SPAN_EMPTY;
    }
    mem_free(words);
    buf_free(&after);
    buf_free(&line);
    buf_free(&page);
    return code;
}
