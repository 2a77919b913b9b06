/* Sends the results of reads, with ETags, and paginates long lists so that all pages show the same
 * state.
 *
 * The store keeps no old versions of the state. When the first page is served, the following pages
 * are therefore read immediately, one after the other. The event loop reads no socket in between,
 * so nothing can be committed. These pages are cached for a while, and are sent when the client
 * requests them.
 *
 * A cursor contains the log index of the first page, the log index of the previous page and the ID
 * after which the list continues. A node that has not cached the pages can therefore continue from
 * its own state. If that state is newer than the first page, the response says so in a header. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "net/http/connection/http_conn.h"

/* `events` is the only command whose HTTP responses get pagination cursors, because the other lists
 * that have a URL are always short. The pages of `events` can be cached for all users, because the
 * list is the same for every user who may read it. */
#define LIST_COMMAND "events"

struct list_cursor {
    /* `first_index` is the log index at which the list's first page was read, and `index` is the
     * log index at which the previous page was read. */
    uint64_t first_index, index;
    size_t after_len;
    char after[ID_BYTES_MAX];
};

struct cached_page {
    struct cached_page *older;
    struct http *server;
    struct list_cursor cursor; /* The cursor that requests this page. */
    unsigned number;           /* Page number, starting at 1. */
    uint64_t until_ms;
    struct buf json; /* Empty if the page could not be read or has not been read yet. */
    struct buf facts;
    struct span args[4];
    struct request request; /* In use by the service while `submitted` is true. */
    bool submitted;
};

/* Returns the ID after which the cursor's page starts. */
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
/* The offset of the ID in the query. It follows two log indices of 16 hexadecimal digits each. */
#define CURSOR_ID_AT    (CURSOR_NAME_LEN + 32)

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
    c->after_len = (q.len - CURSOR_ID_AT) / 2;
    bool ok = read_hex(q.data + CURSOR_NAME_LEN, 16, &c->first_index) &&
              read_hex(q.data + CURSOR_NAME_LEN + 16, 16, &c->index);
    for (size_t i = 0; ok && i < c->after_len; i++) {
        uint64_t byte;
        ok = read_hex(q.data + CURSOR_ID_AT + 2 * i, 2, &byte);
        c->after[i] = (char)byte;
    }
    return ok && text_is_id(after_of(c));
}

/* Decodes the pagination cursor in the URL, and appends the command options that continue the list
 * there. Returns false after responding with an error. */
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
    arg_list_add(&x->args, span_of("--after"));
    arg_list_add(&x->args, after_of(&c));
    arg_list_add(&x->args, span_of("--min-index"));
    arg_list_add(&x->args, span_of(index));
    return true;
}

/* Prepares the cursor for the next page of a list, by storing the ID after which that page starts.
 * The response `a` carries the command that reads the next page, "events --after ID", and the ID is
 * taken from there. Returns false if `a` carries no such command. */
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

/* Returns the cached page for a cursor, or NULL. */
static struct cached_page *find_page(const struct http *h, const struct list_cursor *c)
{
    struct cached_page *p = h->cached_pages;
    while (p != NULL &&
           (p->cursor.index != c->index || !span_eq(after_of(&p->cursor), after_of(c)))) {
        p = p->older;
    }
    return p;
}

/* Frees prefetched pages that have expired or exceed the memory limit. */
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

/* Caches a prefetched page if the state has not changed since the first page, and prefetches the
 * next one. */
static void on_page(struct request *r, const struct answer *a)
{
    struct cached_page *p = r->arg;
    struct list_cursor next = p->cursor;
    p->submitted = false;
    if (a->code == 0 && a->index == p->cursor.index) {
        buf_put(&p->json, a->json.data, a->json.len);
        buf_put(&p->facts, a->facts.data, a->facts.len);
        if (p->number < HTTP_PAGES_MAX && read_continuation(a, &next)) {
            prefetch_page(p->server, &next, p->number + 1);
        }
    }
}

/* Prefetches the list page at cursor `c` into the cache, unless that page is already cached.
 * `number` is the page number, starting at 1. */
static void prefetch_page(struct http *h, const struct list_cursor *c, unsigned number)
{
    /* Do nothing if the server is closing, the page is already cached or memory runs out. */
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
        .args = { span_of(LIST_COMMAND), span_of("--local"), span_of("--after"),
                  span_make(p->cursor.after, c->after_len) },
        .request = { .argv = p->args,
                     .argc = 4,
                     .cb = on_page,
                     .arg = p,
                     .user = { .name = span_of(""), .access = ACCESS_PUBLIC } },
        .submitted = true,
    };
    h->cached_pages = p;
    service_submit(h->o.service, &p->request);
}

/* Starts prefetching a list from its second page, and evicts expired pages. */
static void prefetch_list(struct http *h, const struct list_cursor *c)
{
    uint64_t now = h->o.env->ops->mono_ms(h->o.env);
    for (struct cached_page *p = h->cached_pages; p != NULL; p = p->older) {
        if (p->cursor.index == c->index) {
            /* Another client is reading this list, so keep its pages longer. */
            p->until_ms = now + HTTP_PAGES_MS;
        }
    }
    paging_drop(h, now);
    prefetch_page(h, c, 2); /* 2 is the page number. */
}

/* ---- Responses ------------------------------------------------------------------------------- */

/* Returns the page that was read in advance for the request's pagination cursor. If no such page is
 * cached, returns *a, the command's own result. */
struct answer paging_cached_result(const struct http_exchange *x, const struct answer *a)
{
    struct list_cursor c;
    /* NOTFOUND means that the event named in the cursor was removed after the page was cached. The
     * cached page is still valid. */
    bool may_use_cache = a->code == 0 || a->code == ERR_NOTFOUND;
    const struct cached_page *p =
        may_use_cache && read_cursor(x, &c) ? find_page(x->conn->server, &c) : NULL;
    /* A cached page is unusable if it has not been read yet, or could not be read or stored. */
    if (p == NULL || p->json.len == 0 || p->facts.failed) {
        return *a;
    }
    return (struct answer){ .json = buf_span(&p->json),
                            .index = c.index,
                            .facts = buf_span(&p->facts) };
}

/* Returns true if the query has the parameter `after`, which means that the client selects each
 * page itself instead of following the server's links. Pages that are read in advance can be
 * reached only through those links, so reading them for such a client would be wasted. */
static bool pages_with_after(struct span query)
{
    return query.len > 0 && memmem(query.data, query.len, "after=", strlen("after=")) != NULL;
}

/* Adds a Link header with the cursor for the next page of a list, if there is a next page. When it
 * serves the first page, it also starts reading the later pages into the cache. Adds
 * Usher-Changed-Since if the state has changed since the first page. */
void paging_put_headers(struct http_exchange *x, const struct answer *a)
{
    uint64_t index = a->index;
    struct list_cursor c;
    bool is_first_page = !read_cursor(x, &c);
    c.first_index = is_first_page ? index : c.first_index;
    c.index = index;
    if (c.first_index != index) {
        response_add_header(x, "Usher-Changed-Since", "%" PRIu64, c.first_index);
    }
    if (!read_continuation(a, &c)) {
        return;
    }
    char id[2 * ID_BYTES_MAX + 1] = "";
    for (size_t i = 0; i < c.after_len; i++) {
        (void)snprintf(id + 2 * i, 3, "%02x", (unsigned char)c.after[i]);
    }
    response_add_header(
        x, "Link", "<%.*s%.*s?" CURSOR_NAME "%016" PRIx64 "%016" PRIx64 "%s>; rel=\"next\"",
        SPAN_ARG(proxy_prefix(x)), SPAN_ARG(x->in.path), c.first_index, c.index, id);
    if (is_first_page && !pages_with_after(x->in.query)) {
        prefetch_list(x->conn->server, &c);
    }
}

/* ---- Results of reads ------------------------------------------------------------------------ */

/* Returns a response's JSON without its final "index" member and closing brace. If the response has
 * no such member, returns the whole JSON. */
struct span without_index(const struct answer *a)
{
    uint64_t bytes = facts_read(a->facts).index_bytes;
    return bytes < a->json.len ? span_make(a->json.data, a->json.len - bytes) : a->json;
}

/* Responds to a read with the JSON text in `shown`, or with 304 if the client already has that
 * text. The ETag is a hash of the text's first `tagged_len` bytes. */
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

/* Sends the result of a read command, or the page of a list that was cached for the request's
 * cursor. The ETag does not cover the final "index" member of the JSON, which changes with every
 * log entry. */
void on_read_result(struct http_exchange *x, const struct answer *a)
{
    struct answer page = paging_cached_result(x, a);
    a = &page;
    if (a->code != 0) {
        respond_problem(x, 0, a->error, a->fields);
    } else {
        respond_read(x, a->json, without_index(a).len, a);
    }
}
