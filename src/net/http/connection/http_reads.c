/* Answers to reads: their tag, and whether the client has them already. */
#include <string.h>

#include "base/hash.h"
#include "net/http/connection/http_conn.h"

/* Two answers that differ in nothing but the index are the same. */
struct span without_index(struct span json)
{
    static const char name[] = ",\"index\":";
    const char *at = memrchr(json.data, ',', json.len);
    size_t left = at != NULL ? json.len - (size_t)(at - json.data) : 0;
    return left > sizeof name && memcmp(at, name, sizeof name - 1) == 0
               ? span_make(json.data, json.len - left)
               : json;
}

void answer_read(struct http_exchange *x, struct span shown, struct span answer, uint64_t index)
{
    char tag[ANSWER_TAG_BYTES];
    struct span same = without_index(shown);
    answer_tag(x, hash64(same.data, same.len), tag);
    x->cache = CACHE_PRIVATE;
    paging_put_headers(x, answer, index);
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
        answer_read(x, a->json, a->json, a->index);
    }
}
