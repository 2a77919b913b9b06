/* Serves an event's seating layout, without seat statuses. A background thread builds and
 * compresses it. The result is cached by the hash of the seating chart, so events with the same
 * chart share it. */
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "net/http/shop/http_shop.h"
#include "net/page/gzip.h"
#include "net/page/house_layout.h"

#define LAYOUT_FORM 1 /* Part of the ETag. Increment it when the layout's format changes. */

struct ready_layout {
    uint64_t hash;
    uint64_t used; /* Value of the use counter at the last access, for LRU eviction. */
    struct buf packed;
};

struct ready_layouts {
    struct ready_layout all[LAYOUTS_KEPT];
    uint64_t uses;
};

static void make_layout(struct http_work *w)
{
    struct chart *c = NULL;
    if (chart_decode(buf_span(&w->in), &c, &w->error) == 0) {
        house_layout_put(&w->out, c);
        gzip_put(&w->packed, buf_span(&w->out));
        chart_free(c);
    }
    if (w->out.failed || w->packed.failed) {
        (void)error_set(&w->error, ERR_NOMEM, "out of memory");
    }
}

static struct ready_layout *find_layout(struct http *h, uint64_t hash)
{
    for (size_t i = 0; h->layouts != NULL && i < LAYOUTS_KEPT; i++) {
        struct ready_layout *one = &h->layouts->all[i];
        if (one->packed.len > 0 && one->hash == hash) {
            one->used = ++h->layouts->uses;
            return one;
        }
    }
    return NULL;
}

/* Moves a compressed layout into the cache, evicting the least recently used one. */
static void keep_layout(struct http *h, uint64_t hash, struct buf *packed)
{
    if (h->layouts == NULL) {
        h->layouts = mem_zalloc(sizeof *h->layouts);
    }
    if (h->layouts == NULL || find_layout(h, hash) != NULL) {
        return;
    }
    struct ready_layout *oldest = &h->layouts->all[0];
    for (size_t i = 1; i < LAYOUTS_KEPT; i++) {
        oldest = h->layouts->all[i].used < oldest->used ? &h->layouts->all[i] : oldest;
    }
    buf_free(&oldest->packed);
    *oldest = (struct ready_layout){ .hash = hash, .used = ++h->layouts->uses, .packed = *packed };
    buf_init(packed);
}

void shop_layouts_free(struct http *h)
{
    for (size_t i = 0; h->layouts != NULL && i < LAYOUTS_KEPT; i++) {
        buf_free(&h->layouts->all[i].packed);
    }
    mem_free(h->layouts);
}

static uint64_t hash_of(struct span encoded)
{
    return hash64_seed(encoded.data, encoded.len, LAYOUT_FORM);
}

static void send_layout(struct http_exchange *x, struct span text, bool packed)
{
    if (packed) {
        answer_header(x, "Content-Encoding", "gzip");
    }
    answer_json(x, text);
}

static void layout_made(struct http_work *w, struct http_exchange *x)
{
    if (x != NULL && w->error.code != 0) {
        answer_problem(x, 0, &w->error, SPAN_EMPTY);
    } else if (x != NULL) {
        bool packed = accepts_gzip(x);
        send_layout(x, buf_span(packed ? &w->packed : &w->out), packed);
    }
    if (w->error.code == 0) {
        keep_layout(w->server, hash_of(buf_span(&w->in)), &w->packed);
    }
}

static void event_found(struct http_exchange *x, const struct answer *a)
{
    struct http *h = x->conn->server;
    struct cluster *c = service_cluster(h->o.service);
    struct span id = buf_span(&x->shop->part);
    char tag[ANSWER_TAG_BYTES];
    if (a->code != 0) {
        answer_problem(x, 0, a->error, a->fields);
        return;
    }
    if (c == NULL || store_index(cluster_store(c)) < a->index) {
        /* The leader responded and this node is behind. Reading again waits for that log index. */
        exchange_ask(x, event_found);
        return;
    }
    const struct event *event = store_event(cluster_store(c), id);
    if (event == NULL) {
        answer_fail(x, 0, ERR_NOTFOUND, "", "there is no event '%.*s'", SPAN_ARG(id));
        return;
    }
    struct span encoded = chart_encoded(event->chart);
    uint64_t hash = hash_of(encoded);
    answer_tag(x, hash, tag);
    x->cache = CACHE_SHARED;
    answer_header(x, "Vary", "Accept-Encoding");
    if (answer_known(x, tag)) {
        return;
    }
    const struct ready_layout *ready = accepts_gzip(x) ? find_layout(h, hash) : NULL;
    if (ready != NULL) {
        send_layout(x, buf_span(&ready->packed), true);
        return;
    }
    struct http_work *w = http_work_new(x, make_layout, layout_made);
    if (w != NULL) {
        buf_put(&w->in, encoded.data, encoded.len);
        http_work_start(w);
    }
}

/* Serves the layout. The `event` command runs first, so that a layout is as current as any other
 * read. */
void shop_layout(struct http_exchange *x)
{
    word_put(&x->words, span_of("event"));
    word_put(&x->words, span_of("--"));
    word_put(&x->words, buf_span(&x->shop->part));
    exchange_ask(x, event_found);
}
