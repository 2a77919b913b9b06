/* Serves the files of the web pages: HTML, style sheets and JavaScript modules. Built-in files are
 * compressed once and cached. If the profile names a folder (`web.files`), a file in that folder
 * overrides the built-in one and is read again on every request. The shop normally loads bundles,
 * each of which combines several scripts or style sheets in one file. If the folder overrides any
 * file that is in a bundle, the shop loads the individual files instead.
 *
 * Security headers restrict a page to its own scripts and keep its URL from being sent to other
 * sites. Only the sites in `web.embed` may show the shop in a frame, and no site may frame the
 * staff page. */
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "script/gate.h"
#include "shop/http/http_shop.h"
#include "shop/http/page_files.h"

/* The cached hash and compressed form of a built-in file. */
struct cached_page_file {
    uint64_t hash;
    struct buf compressed; /* Empty if not computed yet or if compression saves nothing. */
    bool computed;
};

/* Adds the Content-Security-Policy header for a file. Only shop.html may be embedded in a frame.
 * A worker has the policy of its own script, so no page needs the right to compile WebAssembly. */
static void put_content_security_policy(struct http_exchange *x, struct span name)
{
    const struct config_web *web = x->conn->server->o.web;
    struct buf frame_ancestors = BUF_INIT, more_scripts = BUF_INIT;
    if (span_is(name, "shop.html")) {
        buf_put_u8(&more_scripts, ' ');
        shop_put_script_hash(&more_scripts);
        buf_put_str(&frame_ancestors, "'self'");
        for (char **site = web != NULL ? web->embed : NULL; site != NULL && *site != NULL; site++) {
            buf_printf(&frame_ancestors, " %s", *site);
        }
    } else {
        buf_put_str(&frame_ancestors, "'none'");
    }
    if (span_is(name, "staff/door/decoder_worker.js")) {
        buf_put_str(&more_scripts, " 'wasm-unsafe-eval'");
    }
    response_add_header(
        x, "Content-Security-Policy",
        "default-src 'none'; script-src 'self'%.*s; style-src 'self'; img-src 'self' data:; "
        "font-src 'self' data:; connect-src 'self'; form-action 'self'; base-uri 'none'; "
        "frame-ancestors %.*s",
        SPAN_ARG(buf_span(&more_scripts)), SPAN_ARG(buf_span(&frame_ancestors)));
    buf_free(&more_scripts);
    buf_free(&frame_ancestors);
}

static bool has_suffix(struct span name, const char *suffix)
{
    size_t len = strlen(suffix);
    return name.len > len && memcmp(name.data + name.len - len, suffix, len) == 0;
}

/* Appends the URL of the node's root, without the final slash. If the public path prefix is
 * unknown, the URL is relative to the request, such as "../..". A relative URL also works behind a
 * proxy that strips a prefix without telling the node. */
static void put_root(const struct http_exchange *x, struct buf *out)
{
    struct span prefix = proxy_prefix(x);
    if (prefix.len > 0) {
        buf_put(out, prefix.data, prefix.len);
        return;
    }
    size_t depth = 0;
    /* Build a relative URL with one ".." for each slash in the request's path, not counting the
     * leading slash. If there is no such slash, the URL is ".". */
    for (size_t i = 1; i < x->in.path.len; i++) {
        if (x->in.path.data[i] == '/') {
            buf_put_str(out, depth++ > 0 ? "/.." : "..");
        }
    }
    buf_put_str(out, depth > 0 ? "" : ".");
}

/* Adds the security and caching headers for the file `name`. The URL of an order's page must stay
 * private, because it serves as the buyer's ticket. Such a page therefore keeps the default of no
 * caching, and its URL is never sent as a referrer. */
static void put_headers(struct http_exchange *x, struct span name)
{
    bool is_order_page = x->in.path.len > 8 && memcmp(x->in.path.data, "/orders/", 8) == 0;
    put_content_security_policy(x, name);
    response_add_header(x, "Referrer-Policy", is_order_page ? "no-referrer" : "same-origin");
    if (span_is(name, "staff.html")) {
        /* The page has the login's proof, so no cache may keep it, and a page that opens it in a
         * window must not reach into it. */
        response_add_header(x, "Cross-Origin-Opener-Policy", "same-origin");
    } else if (!is_order_page) {
        x->cache = has_suffix(name, ".html") ? CACHE_PRIVATE : CACHE_SHARED;
    }
    if (has_suffix(name, "/worker.js")) {
        /* A service worker serves pages, whose URLs are outside the folder of its file. */
        struct buf root = BUF_INIT;
        put_root(x, &root);
        response_add_header(x, "Service-Worker-Allowed", "%.*s/", SPAN_ARG(buf_span(&root)));
        buf_free(&root);
    }
    response_add_header(x, "Vary", "Accept-Encoding");
}

void page_redirect(struct http_exchange *x)
{
    struct buf root = BUF_INIT;
    put_root(x, &root);
    response_add_header(x, "Location", "%.*s%.*s", SPAN_ARG(buf_span(&root)), SPAN_ARG(x->in.path));
    buf_free(&root);
    respond(x, 303, NULL, SPAN_EMPTY);
}

/* Copies HTML to `out`, and inserts this server's base URL at the start of each attribute value
 * that begins with /page/. These links then also work behind a proxy that adds a path prefix. */
static void put_html(const struct http_exchange *x, struct span html, struct buf *out)
{
    static const char link[] = "=\"/page/";
    const char *at;
    while (html.len > 0 && (at = memmem(html.data, html.len, link, sizeof link - 1)) != NULL) {
        size_t n = (size_t)(at - html.data) + 2; /* Up to and including the opening `="`. */
        buf_put(out, html.data, n);
        put_root(x, out);
        html = span_make(html.data + n, html.len - n);
    }
    buf_put(out, html.data, html.len);
}

/* Sends a file's contents, or 304 if the client has the ETag `hash`. `compressed` is the gzip
 * version and may be empty. */
static void send_text(struct http_exchange *x, struct span name, struct span text, uint64_t hash,
                      struct span compressed)
{
    char tag[ETAG_BYTES];
    put_headers(x, name);
    if (span_is(name, "shop.html")) {
        shop_set_page_cookie(x);
    }
    response_add_etag(x, hash, tag);
    if (respond_if_not_modified(x, tag)) {
        return;
    }
    if (compressed.len > 0 && accepts_gzip(x)) {
        response_add_header(x, "Content-Encoding", "gzip");
        text = compressed;
    }
    respond(x, 200, page_file_type(name), text);
}

static void send_html(struct http_exchange *x, struct span name, struct buf *html)
{
    if (scripts_is_copy(x->conn->server->o.scripts)) {
        /* A browser adds the attribute to the root of any HTML, such as one from `web.files`. */
        buf_put_str(html, "<html data-copy=\"COPY\">\n");
        response_add_header(x, "X-Robots-Tag", "noindex");
    }
    if (html->failed) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    } else {
        send_text(x, name, buf_span(html), hash64(html->data, html->len), SPAN_EMPTY);
    }
    buf_free(html);
}

/* Sends a file. HTML is rewritten for each request, so its precomputed hash and compressed form are
 * not used. */
static void send_file(struct http_exchange *x, struct span name, struct span text, uint64_t hash,
                      struct span compressed)
{
    if (!has_suffix(name, ".html")) {
        send_text(x, name, text, hash, compressed);
        return;
    }
    struct buf html = BUF_INIT;
    char proof[SHA256_HEX_BYTES];
    put_html(x, text, &html);
    if (span_is(name, "staff.html") && cookie_issue_proof(x, SPAN_EMPTY, proof)) {
        /* A browser accepts the element after the end of any HTML, such as one from `web.files`. */
        buf_printf(&html, "<meta name=\"usher-proof\" content=\"%s\">\n", proof);
    }
    send_html(x, name, &html);
}

/* ---- Built-in files -------------------------------------------------------------------------- */

/* Returns the hash and gzip version of page_files[at], computing them on first use. Returns NULL if
 * memory runs out. */
static struct cached_page_file *get_cached_file(struct http *h, int at)
{
    /* On first use, allocate the cache with one entry for each element of page_files, including the
     * NULL element at its end. */
    if (h->added->page == NULL) {
        size_t count = 0;
        while (page_files[count].name != NULL) {
            count++;
        }
        h->added->page = mem_zalloc((count + 1) * sizeof *h->added->page);
    }
    struct cached_page_file *f = h->added->page != NULL ? &h->added->page[at] : NULL;
    if (f != NULL && !f->computed) {
        struct span text = span_make((const char *)page_files[at].bytes, page_files[at].len);
        f->computed = true;
        f->hash = hash64(text.data, text.len);
        if (page_files[at].gzip.len > 0) {
            buf_put(&f->compressed, page_files[at].gzip.data, page_files[at].gzip.len);
        } else {
            gzip_put(&f->compressed, text);
        }
        if (f->compressed.failed || f->compressed.len >= text.len) {
            buf_free(&f->compressed);
        }
    }
    return f;
}

void http_page_free(struct http *h)
{
    for (int i = 0; h->added->page != NULL && page_files[i].name != NULL; i++) {
        buf_free(&h->added->page[i].compressed);
    }
    mem_free(h->added->page);
}

/* Builds and compresses a module of texts on a background thread. w->in holds its hash, and its
 * name and the stored texts as spans. */
static void build_words(struct http_work *w)
{
    struct reader r;
    reader_init(&r, w->in.data, w->in.len);
    (void)reader_u64(&r);
    struct span name = reader_bytes(&r);
    words_put_module(name, reader_bytes(&r), &w->out);
    gzip_put(&w->compressed, buf_span(&w->out));
}

/* `x` is NULL if the client has disconnected. */
static void on_words_built(struct http_work *w, struct http_exchange *x)
{
    struct reader r;
    reader_init(&r, w->in.data, w->in.len);
    uint64_t hash = reader_u64(&r);
    bool failed = w->in.failed || w->out.failed || w->compressed.failed;
    if (!failed) {
        response_cache_put(&w->server->added->words, span_make((const char *)&hash, sizeof hash),
                           buf_span(&w->compressed), UINT64_MAX);
    }
    if (x != NULL && failed) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    } else if (x != NULL) {
        send_text(x, reader_bytes(&r), buf_span(&w->out), hash, buf_span(&w->compressed));
    }
}

/* Sends a module of texts with the languages that the venue has added. */
static void send_words(struct http_exchange *x, struct span name, uint64_t hash)
{
    struct span cached;
    if (accepts_gzip(x) &&
        response_cache_get(&x->conn->server->added->words,
                           span_make((const char *)&hash, sizeof hash), 0, &cached)) {
        send_text(x, name, SPAN_EMPTY, hash, cached);
        return;
    }
    struct http_work *w = http_work_new(x, build_words, on_words_built);
    if (w != NULL) {
        struct buf stored = BUF_INIT;
        words_copy_stored(x, name, &stored);
        buf_put_u64(&w->in, hash);
        buf_put_span(&w->in, name);
        buf_put_span(&w->in, buf_span(&stored));
        w->in.failed = w->in.failed || stored.failed;
        buf_free(&stored);
        http_work_start(w);
    }
}

static void send_built_in(struct http_exchange *x, struct span name)
{
    uint64_t hash;
    if (words_are_stored(x, name, &hash)) {
        send_words(x, name, hash);
        return;
    }
    int at = page_file_find(name);
    const struct cached_page_file *f = at >= 0 ? get_cached_file(x->conn->server, at) : NULL;
    if (at < 0) {
        respond_error(x, 404, ERR_NOTFOUND, "", "the page has no file '%.*s'",
                      (int)(name.len < 100 ? name.len : 100), name.data);
    } else if (f == NULL) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    } else {
        send_file(x, name, span_make((const char *)page_files[at].bytes, page_files[at].len),
                  f->hash, buf_span(&f->compressed));
    }
}

/* ---- Bundles --------------------------------------------------------------------------------- */

/* Sends the shop's built-in HTML, rewritten to load bundles (combined script and style files)
 * instead of the individual files. */
static void send_bundled_shop(struct http_exchange *x, struct span name)
{
    const struct page_file *file = &page_files[page_file_find(name)];
    struct buf root = BUF_INIT, html = BUF_INIT;
    put_root(x, &root);
    shop_put_page(x, span_make((const char *)file->bytes, file->len), buf_span(&root), &html);
    html.failed = html.failed || root.failed;
    buf_free(&root);
    send_html(x, name, &html);
}

/* Sends a bundle, which is a precompressed file that combines several scripts or style sheets. The
 * file `name` and the query "v=LANGUAGE.HASH" select the bundle. Returns false without responding
 * if there is no such bundle, or if the client accepts neither Brotli nor gzip. The caller can then
 * send the individual file instead. */
static bool send_bundle(struct http_exchange *x, struct span name)
{
    struct span query = x->in.query;
    /* `dot` separates LANGUAGE from HASH. It is NULL if the query has another form. */
    const char *dot = query.len > 2 && memcmp(query.data, "v=", 2) == 0
                          ? memchr(query.data, '.', query.len)
                          : NULL;
    if (dot == NULL) {
        return false;
    }
    size_t dot_at = (size_t)(dot - query.data);
    /* LANGUAGE is the text between the 2 bytes of "v=" and the dot. */
    struct span language = span_make(query.data + 2, dot_at - 2);
    struct span hash = span_make(dot + 1, query.len - dot_at - 1);
    /* Only its own hash selects a light bundle, because the full one suits every page. */
    const struct page_bundle *bundle = page_bundle_find(name, language, true);
    if (bundle != NULL && !span_is(hash, bundle->hash)) {
        bundle = page_bundle_find(name, language, false);
    }
    bool brotli = bundle != NULL && accepts_encoding(x, "br");
    if (bundle == NULL || !(brotli || accepts_gzip(x))) {
        return false;
    }
    put_headers(x, name);
    /* Allow caching without revalidation only if the URL has this bundle's hash. A link from a node
     * of another version may have a different hash. */
    if (span_is(hash, bundle->hash)) {
        x->cache = CACHE_CUSTOM;
        response_add_header(x, "Cache-Control", "public, max-age=31536000, immutable");
    }
    response_add_header(x, "Content-Encoding", brotli ? "br" : "gzip");
    respond(x, 200, page_file_type(name), brotli ? bundle->brotli : bundle->gzip);
    return true;
}

/* ---- Files from `web.files` ------------------------------------------------------------------ */

/* Reads and compresses a file from the `web.files` folder on a background thread. w->in holds the
 * file's name. */
static void read_file(struct http_work *w)
{
    struct http *h = w->server;
    if (page_file_read(h->o.env, span_of(h->o.web->files), buf_span(&w->in), &w->out, &w->error) ==
        0) {
        gzip_put(&w->compressed, buf_span(&w->out));
    }
}

/* Reads the shop's HTML from the `web.files` folder on a background thread. If the folder lacks the
 * HTML but overrides a script or style sheet, outputs the unmodified built-in HTML instead. That
 * HTML loads each script and style sheet separately, so the overrides take effect. */
static void read_shop(struct http_work *w)
{
    read_file(w);
    if (w->error.code == ERR_NOTFOUND &&
        page_bundles_overridden(w->server->o.env, w->server->o.web->files)) {
        const struct page_file *file = &page_files[page_file_find(buf_span(&w->in))];
        buf_put(&w->out, file->bytes, file->len);
        w->error.code = w->out.failed ? ERR_NOMEM : 0;
    }
}

/* Sends the file that was read from `web.files`, or the built-in one if it was not found. `x` is
 * NULL if the client has disconnected. */
static void on_file_read(struct http_work *w, struct http_exchange *x)
{
    struct span name = buf_span(&w->in), text = buf_span(&w->out);
    if (x == NULL) {
        return;
    }
    bool is_shop_html = w->run == read_shop;
    if (w->error.code == ERR_NOTFOUND && is_shop_html) {
        send_bundled_shop(x, name);
    } else if (w->error.code == ERR_NOTFOUND) {
        send_built_in(x, name);
    } else if (w->error.code != 0) {
        respond_problem(x, 0, &w->error, SPAN_EMPTY);
    } else {
        send_file(x, name, text, hash64(text.data, text.len), buf_span(&w->compressed));
    }
}

/* Redirects to the requested URL with the plugin's proof added, unless the URL has one. The
 * redirect's opener policy differs from that of every plugin's page. The browser therefore cuts the
 * window off from all others, through which another plugin could read the proof. */
static bool redirect_with_proof(struct http_exchange *x)
{
    static const char parameter[] = "usher-proof=";
    struct span query = x->in.query;
    char proof[SHA256_HEX_BYTES];
    if ((query.len > 0 && memmem(query.data, query.len, parameter, sizeof parameter - 1) != NULL) ||
        !cookie_issue_proof(x, plugin_name(x), proof)) {
        return false;
    }
    response_add_header(x, "Cross-Origin-Opener-Policy", "same-origin");
    response_add_header(x, "Location", "?%.*s%s%s%s", SPAN_ARG(query), query.len > 0 ? "&" : "",
                        parameter, proof);
    respond(x, 303, NULL, SPAN_EMPTY);
    return true;
}

void page_serve_login(struct http_exchange *x)
{
    if (redirect_with_proof(x)) {
        return;
    }
    const struct page_file *file = &page_files[page_file_find(span_of("route.html"))];
    struct buf html = BUF_INIT;
    put_html(x, span_make((const char *)file->bytes, file->len), &html);
    /* This page's script loads the requested plugin page into the same document.
     * The document keeps the Content-Security-Policy that is set here, so this policy must equal
     * the default policy for plugin routes. */
    response_add_header(
        x, "Content-Security-Policy",
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; "
        "img-src 'self' data:; font-src 'self' data:; connect-src 'self'; base-uri 'none'; "
        "frame-ancestors 'self'");
    /* Use the Bearer scheme, because with Basic the browser would open its own login dialog. */
    response_add_header(x, "WWW-Authenticate", "Bearer realm=\"usher\"");
    respond_buf(x, 401, "text/html; charset=utf-8", &html);
}

void page_serve(struct http_exchange *x, struct span name)
{
    const struct config_web *web = x->conn->server->o.web;
    bool is_shop = span_is(name, "shop.html") && shop_is_open(x->conn->server);
    /* A query of the form "v=LANGUAGE.HASH" requests a bundle of several files. */
    if (send_bundle(x, name)) {
        return;
    }
    /* Without a `web.files` folder, or for an unknown file type, only a built-in file can match. */
    if (web == NULL || web->files == NULL || page_file_type(name) == NULL) {
        if (is_shop) {
            send_bundled_shop(x, name);
        } else {
            send_built_in(x, name);
        }
        return;
    }
    struct http_work *w = http_work_new(x, is_shop ? read_shop : read_file, on_file_read);
    if (w != NULL) {
        buf_put(&w->in, name.data, name.len);
        http_work_start(w);
    }
}
