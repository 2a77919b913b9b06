/* Sends the results of reads with an ETag, or 304 if the client's cached copy is current. */
#include "base/hash.h"
#include "net/http/connection/http_conn.h"

struct span without_index(const struct answer *a)
{
    uint64_t bytes = facts_read(a->facts).index_bytes;
    return bytes < a->json.len ? span_make(a->json.data, a->json.len - bytes) : a->json;
}

void answer_read(struct http_exchange *x, struct span shown, size_t tagged_len,
                 const struct answer *a)
{
    char tag[ANSWER_TAG_BYTES];
    answer_tag(x, hash64(shown.data, tagged_len), tag);
    x->cache = CACHE_PRIVATE;
    paging_put_headers(x, a);
    if (!answer_known(x, tag)) {
        answer_json(x, shown);
    }
}

void read_answered(struct http_exchange *x, const struct answer *a)
{
    struct answer page = paging_answer(x, a);
    a = &page;
    if (a->code != 0) {
        answer_problem(x, 0, a->error, a->fields);
    } else {
        answer_read(x, a->json, without_index(a).len, a);
    }
}
