/* Sends the results of reads with an ETag, or 304 if the client's cached copy is current. */
#include "base/hash.h"
#include "net/http/connection/http_conn.h"

struct span without_index(const struct answer *a)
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
    a = &page;
    if (a->code != 0) {
        respond_problem(x, 0, a->error, a->fields);
    } else {
        respond_read(x, a->json, without_index(a).len, a);
    }
}
