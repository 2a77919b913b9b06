/* Sends the results of reads, with ETags, and paginates long lists so that all pages show the same
 * state.
 *
 * The store keeps no old versions of the state. When the first page is served, the following pages
 * are therefore read immediately, one after the other. The event loop reads no socket between these
 * reads, so no log entry can be committed and the state cannot change. The pages are cached for a
 * while, and are sent when the client requests them.
 *
 * A cursor contains the log index of the first page, the log index of the previous page and the ID
 * after which the list continues. A node that has not cached the pages can therefore continue from
 * its own state. If that state has changed since the first page was read, the response has the
 * header Usher-Changed-Since. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "command/permission.h"
#include "net/http/connection/http_conn.h"

/* `events` is the only command whose HTTP responses get pagination cursors. Its result depends
 * on the user only in whether it includes draft events, so there are two kinds of cached pages. */
#define LIST_COMMAND "events"

struct list_cursor {
    /* `first_index` is the log index at which the list's first page was read, and `index` is the
     * log index at which the previous page was read. */
    uint64_t first_index, index;
    size_t after_len;
    char after[ID_BYTES_MAX];
    bool with_drafts; /* This follows from the request's user, and is not part of the URL. */
};

struct cached_page {
    struct cached_page *older;
    struct http *server;
    struct list_cursor cursor; /* The cursor that requests this page. */
    unsigned number;           /* Page number, starting at 1. */
    uint64_t until_ms;
    struct buf json;  /* Empty if the page could not be read or has not been read yet. */
    struct buf facts; /* The metadata of the response, which facts_read() decodes. */
    struct span args[4];
    struct request request; /* In use by the service while `submitted` is true. */
    bool submitted;
};

static struct span after_of(const struct list_cursor *c)
{
    return span_make(c->after, c->after_len);
}

/* ---- Cursors: two log indices and an ID, encoded in hexadecimal ------------------------------ */

static bool read_hex(const char *text, size_t digits, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < digits; i++) {
        int digit = text_hex_digit(text[i]);
        if (digit < 0) {
            return false;
        }
        *out = *out << 4 | (uint64_t)digit;
    }
    return true;
}

#define CURSOR_NAME     "cursor="
#define CURSOR_NAME_LEN (sizeof CURSOR_NAME - 1)
#define INDEX_DIGITS    16 /* The number of hexadecimal digits of a log index in a cursor. */
/* The offset of the ID in the query. It follows two log indices of 16 hexadecimal digits each. */
#define CURSOR_ID_AT    (CURSOR_NAME_LEN + 2 * INDEX_DIGITS)

bool paging_has_cursor(const struct http_exchange *x)
{
    return x->in.query.len >= CURSOR_NAME_LEN &&
           memcmp(x->in.query.data, CURSOR_NAME, CURSOR_NAME_LEN) == 0;
}

/* Decodes the pagination cursor in the query string. It is in hexadecimal: two log indices of 16
 * digits each, followed by an ID. Returns false if it is absent or malformed. */
static bool read_cursor(const struct http_exchange *x, struct list_cursor *c)
{
    struct span q = x->in.query;
    /* The ID has two hexadecimal digits per byte, and must fit in c->after. */
    if (!paging_has_cursor(x) || q.len < CURSOR_ID_AT || (q.len - CURSOR_ID_AT) % 2 != 0 ||
        (q.len - CURSOR_ID_AT) / 2 > sizeof c->after) {
        return false;
    }
    c->with_drafts = user_may_see_drafts(&x->user);
    c->after_len = (q.len - CURSOR_ID_AT) / 2;
    bool ok = read_hex(q.data + CURSOR_NAME_LEN, INDEX_DIGITS, &c->first_index) &&
              read_hex(q.data + CURSOR_NAME_LEN + INDEX_DIGITS, INDEX_DIGITS, &c->index);
    for (size_t i = 0; ok && i < c->after_len; i++) {
        uint64_t byte;
        ok = read_hex(q.data + CURSOR_ID_AT + 2 * i, 2, &byte);
        c->after[i] = (char)byte;
    }
    return ok && text_is_id(after_of(c));
}

bool paging_put_args(struct http_exchange *x, const char *command)
{
    struct list_cursor c;
    char index[24];
    if (strcmp(command, LIST_COMMAND) != 0 || !read_cursor(x, &c)) {
        respond_error(x, 400, ERR_BADARG, "use the URL from the Link header unchanged",
                      "the cursor is not valid for this list");
        return false;
    }
    (void)snprintf(index, sizeof index, "%" PRIu64, c.index);
    arg_list_clear(&x->args);
    arg_list_add(&x->args, span_of(command));
    arg_list_add(&x->args, span_of("--after"));
    arg_list_add(&x->args, after_of(&c));
    arg_list_add(&x->args, span_of("--min-index"));
    arg_list_add(&x->args, span_of(index));
    return true;
}

/* Sets c->after to the ID after which the next page of a list starts. If there is a next page, the
 * metadata of the response `a` contains the command that reads it, "events --after ID". Returns
 * false if there is no such command. */
static bool read_continuation(const struct answer *a, struct list_cursor *c)
{
    static const char prefix[] = LIST_COMMAND " --after ";
    struct span next = facts_read(a->facts).next;
    size_t prefix_len = sizeof prefix - 1;
    if (next.len <= prefix_len || next.len - prefix_len > sizeof c->after ||
        memcmp(next.data, prefix, prefix_len) != 0) {
        return false;
    }
    c->after_len = next.len - prefix_len;
    memcpy(c->after, next.data + prefix_len, c->after_len);
    return true;
}

/* ---- Prefetched pages ------------------------------------------------------------------------ */

/* Returns the cached page that the cursor requests, or NULL. `first_index` is not compared, because
 * it does not affect a page's contents. */
static struct cached_page *find_page(const struct http *h, const struct list_cursor *c)
{
    struct cached_page *p = h->cached_pages;
    while (p != NULL && (p->cursor.index != c->index || p->cursor.with_drafts != c->with_drafts ||
                         !span_eq(after_of(&p->cursor), after_of(c)))) {
        p = p->older;
    }
    return p;
}

/* The list runs from the newest page to the oldest. Once the total size of the pages visited
 * exceeds HTTP_PAGES_BYTES, all remaining pages are freed too. */
void paging_drop(struct http *h, uint64_t now_ms)
{
    size_t bytes = 0;
    for (struct cached_page **at = &h->cached_pages, *p; (p = *at) != NULL;) {
        bytes += sizeof *p + p->json.cap;
        if (now_ms < p->until_ms && bytes <= HTTP_PAGES_BYTES) {
            at = &p->older;
            continue;
        }
        if (p->submitted) {
            service_cancel(h->o.service, &p->request);
        }
        *at = p->older;
        buf_free(&p->json);
        buf_free(&p->facts);
        mem_free(p);
    }
}

static void prefetch_page(struct http *h, const struct list_cursor *c, unsigned number);

/* Receives a prefetched page. If the read succeeded and the state has not changed, caches the page
 * and prefetches the next one, up to page number HTTP_PAGES_MAX. */
static void on_page(struct request *r, const struct answer *a)
{
    struct cached_page *p = r->arg;
    struct list_cursor next = p->cursor;
    p->submitted = false;
    /* The state is unchanged if the response has the same log index as the cursor. */
    if (a->code == 0 && a->index == p->cursor.index) {
        buf_put(&p->json, a->json.data, a->json.len);
        buf_put(&p->facts, a->facts.data, a->facts.len); /* The response's metadata. */
        if (p->number < HTTP_PAGES_MAX && read_continuation(a, &next)) {
            prefetch_page(p->server, &next, p->number + 1);
        }
    }
}

/* Prefetches the list page at cursor `c` into the cache, unless that page is already cached.
 * `number` is the page number, starting at 1. */
static void prefetch_page(struct http *h, const struct list_cursor *c, unsigned number)
{
    struct cached_page *p = h->closing || find_page(h, c) != NULL ? NULL : mem_zalloc(sizeof *p);
    if (p == NULL) {
        return;
    }
    *p = (struct cached_page){
        .older = h->cached_pages,
        .server = h,
        .cursor = *c,
        .number = number,
        .until_ms = h->o.env->ops->mono_ms(h->o.env) + HTTP_PAGES_MS,
        /* The last argument points to the page's own copy of the ID, which outlives `c`. */
        .args = { span_of(LIST_COMMAND), span_of("--local"), span_of("--after"),
                  span_make(p->cursor.after, c->after_len) },
        .request = { .argv = p->args,
                     .argc = 4,
                     .cb = on_page,
                     .arg = p,
                     .user = { .name = span_of(""),
                               .access = c->with_drafts ? ACCESS_OPERATOR : ACCESS_PUBLIC } },
        .submitted = true,
    };
    h->cached_pages = p;
    service_submit(h->o.service, &p->request);
}

static void prefetch_list(struct http *h, const struct list_cursor *c)
{
    uint64_t now = h->o.env->ops->mono_ms(h->o.env);
    for (struct cached_page *p = h->cached_pages; p != NULL; p = p->older) {
        if (p->cursor.index == c->index) {
            /* Keep this cached page longer. The page belongs to the log index at which the current
             * client is reading the list, so that client is likely to request it. */
            p->until_ms = now + HTTP_PAGES_MS;
        }
    }
    paging_drop(h, now);
    enum { SECOND_PAGE = 2 };
    prefetch_page(h, c, SECOND_PAGE);
}

/* ---- Responses ------------------------------------------------------------------------------- */

/* A guest's list has only the events that are on sale, so the cached pages do not fit it. */
static bool lists_all_events(const struct http_exchange *x) { return x->user.guest == NULL; }

struct answer paging_cached_result(const struct http_exchange *x, const struct answer *a)
{
    struct list_cursor c;
    /* The command fails with NOTFOUND if the event whose ID is in the cursor has been removed. A
     * cached page can still be used then, because it shows the state before the removal. */
    bool may_use_cache = lists_all_events(x) && (a->code == 0 || a->code == ERR_NOTFOUND);
    const struct cached_page *p =
        may_use_cache && read_cursor(x, &c) ? find_page(x->conn->server, &c) : NULL;
    /* Do not use a cached page whose content is still being fetched, or could not be fetched or
     * stored. */
    if (p == NULL || p->json.len == 0 || p->facts.failed) {
        return *a;
    }
    return (struct answer){ .json = buf_span(&p->json),
                            .index = c.index,
                            .facts = buf_span(&p->facts) };
}

/* Returns true if the query contains "after=". A client that uses the parameter `after` selects
 * each page itself, and does not follow the Link header. Prefetching is useless for such a client,
 * because only the URL in the Link header leads to a prefetched page. */
static bool has_after_parameter(struct span query)
{
    return query.len > 0 && memmem(query.data, query.len, "after=", strlen("after=")) != NULL;
}

/* Appends `text` to a URL. Only letters, digits and the characters in `plain` stay as they are. */
static void put_encoded(struct buf *url, struct span text, const char *plain)
{
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.data[i];
        bool is_plain = c != 0 && c < 0x80 && (isalnum(c) || strchr(plain, c) != NULL);
        buf_printf(url, is_plain ? "%c" : "%%%02X", c);
    }
}

/* A cursor has no room for a filter, so the link repeats the query with another `after`. `next` is
 * the command for the next page, which ends with that ID. */
static void link_filtered_page(struct http_exchange *x, struct span next)
{
    static const char prefix[] = LIST_COMMAND " --";
    if (next.len < sizeof prefix || memcmp(next.data, prefix, sizeof prefix - 1) != 0) {
        return;
    }
    struct buf query = BUF_INIT;
    for (size_t at = 0, len; at < x->in.query.len; at += len + 1) {
        const char *start = x->in.query.data + at, *end = memchr(start, '&', x->in.query.len - at);
        len = end != NULL ? (size_t)(end - start) : x->in.query.len - at;
        if (len < strlen("after=") || memcmp(start, "after=", strlen("after=")) != 0) {
            put_encoded(&query, span_make(start, len), "-._=%+:");
            buf_put_u8(&query, '&');
        }
    }
    const char *id = (const char *)memrchr(next.data, ' ', next.len) + 1;
    buf_put_str(&query, "after=");
    put_encoded(&query, span_make(id, (size_t)(next.data + next.len - id)), "-._");
    response_add_header(x, "Link", "<%.*s%.*s?%.*s>; rel=\"next\"", SPAN_ARG(proxy_prefix(x)),
                        SPAN_ARG(x->in.path), SPAN_ARG(buf_span(&query)));
    x->headers.failed = x->headers.failed || query.failed;
    buf_free(&query);
}

void paging_put_headers(struct http_exchange *x, const struct answer *a)
{
    uint64_t index = a->index;
    struct list_cursor c;
    bool is_first_page = !read_cursor(x, &c);
    /* The cursor records the log indexes at which the first page and this page were read. */
    c.first_index = is_first_page ? index : c.first_index;
    c.index = index;
    c.with_drafts = user_may_see_drafts(&x->user);
    if (c.first_index != index) {
        response_add_header(x, "Usher-Changed-Since", "%" PRIu64, c.first_index);
    }
    if (!read_continuation(a, &c)) {
        link_filtered_page(x, facts_read(a->facts).next);
        return;
    }
    /* The cursor in the URL has three hexadecimal parts: the two log indexes, and the ID after
     * which the next page starts. */
    char id[2 * ID_BYTES_MAX + 1] = "";
    for (size_t i = 0; i < c.after_len; i++) {
        (void)snprintf(id + 2 * i, 3, "%02x", (unsigned char)c.after[i]);
    }
    response_add_header(
        x, "Link", "<%.*s%.*s?" CURSOR_NAME "%016" PRIx64 "%016" PRIx64 "%s>; rel=\"next\"",
        SPAN_ARG(proxy_prefix(x)), SPAN_ARG(x->in.path), c.first_index, c.index, id);
    if (is_first_page && lists_all_events(x) && !has_after_parameter(x->in.query)) {
        prefetch_list(x->conn->server, &c);
    }
}

/* ---- Results of reads ------------------------------------------------------------------------ */

/* Returns the JSON of a response without the trailing `,"index":N}`, where N is a Raft log index.
 * If the JSON does not end that way, returns all of it. ETags must not depend on N, because N
 * changes with every log entry. */
static struct span without_index(const struct answer *a)
{
    uint64_t bytes = facts_read(a->facts).index_bytes;
    return bytes < a->json.len ? span_make(a->json.data, a->json.len - bytes) : a->json;
}

void respond_read(struct http_exchange *x, struct span shown, size_t tagged_len,
                  const struct answer *a)
{
    char tag[ETAG_BYTES];
    response_add_etag(x, hash64(shown.data, tagged_len), tag);
    x->cache = CACHE_PRIVATE;
    paging_put_headers(x, a);
    if (!respond_if_not_modified(x, tag)) {
        respond_json(x, shown);
    }
}

void on_read_result(struct http_exchange *x, const struct answer *a)
{
    struct answer page = paging_cached_result(x, a);
    if (page.code != 0) {
        respond_problem(x, 0, page.error, page.fields);
    } else {
        /* The third argument is the number of bytes that the ETag covers. It excludes the JSON's
         * last member, "index", which changes with every log entry. */
        respond_read(x, page.json, without_index(&page).len, &page);
    }
}
