/* Interns the short strings that orders and seats refer to by number: ticket types and block
 * reasons. An interned string is called a name. Names are numbered in the order in which the log
 * first uses them, so all replicas use the same numbers. Names are removed only by an undo, which
 * removes the newest name first. */
#include <string.h>

#include "store/records/records.h"

static uint64_t text_hash(struct span text) { return hash64_seed(text.data, text.len, SEED_NAME); }

/* Hash table callback that returns the hash of the interned string with number `n`. `arg` is the
 * store. */
static uint64_t name_hash_of(const void *arg, uint32_t n)
{
    const struct name *name = ((const struct store *)arg)->names[n];
    return text_hash(span_make(name->text, name->len));
}

/* Hash table callback that returns the overflow chain link of the interned string with number `n`.
 * `arg` is the store. */
static uint32_t *name_chain(const void *arg, uint32_t n)
{
    return &((const struct store *)arg)->names[n]->chain;
}

bool names_init(struct store *s)
{
    s->names_len = 1; /* ID 0 means "no name". */
    return table_init(&s->name_table, &s->slab, TABLE_LOAD, name_hash_of, name_chain, s);
}

uint32_t name_find(const struct store *s, struct span text)
{
    struct table_search q = table_search(&s->name_table, text_hash(text));
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        const struct name *name = s->names[n];
        if (span_eq(span_make(name->text, name->len), text)) {
            return n;
        }
    }
    return 0;
}

struct name *name_make(struct store *s, struct span text)
{
    if (s->names_len >= s->names_cap) {
        uint32_t cap = s->names_cap == 0 ? 16 : s->names_cap * 2;
        struct name **names = slab_alloc(&s->slab, sizeof(void *) * cap);
        if (names == NULL) {
            return NULL;
        }
        memset(names, 0, sizeof(void *) * cap);
        if (s->names_cap > 0) {
            memcpy(names, s->names, sizeof(void *) * s->names_len);
        }
        slab_free(&s->slab, s->names, sizeof(void *) * s->names_cap);
        s->names = names;
        s->names_cap = cap;
    }
    struct name *n = slab_alloc(&s->slab, sizeof *n + text.len);
    if (n != NULL) {
        *n = (struct name){ .id = s->names_len, .len = (uint32_t)text.len };
        memcpy(n->text, text.data, text.len);
    }
    return n;
}

uint64_t name_hash(const struct name *n)
{
    return hash_mix(text_hash(span_make(n->text, n->len)), n->id);
}

void name_link(struct store *s, struct name *n, bool present)
{
    uint64_t hash = text_hash(span_make(n->text, n->len));
    if (present) {
        ASSERT(n->id == s->names_len && n->id < s->names_cap);
        s->names[s->names_len++] = n;
        table_insert(&s->name_table, hash, n->id);
        s->sum += name_hash(n);
    } else {
        table_remove(&s->name_table, hash, n->id);
        s->names[--s->names_len] = NULL;
        s->sum -= name_hash(n);
    }
}

void name_free(struct store *s, struct name *n) { slab_free(&s->slab, n, sizeof *n + n->len); }

struct span store_name(const struct store *s, uint32_t id)
{
    if (id == 0 || id >= s->names_len) {
        return SPAN_EMPTY;
    }
    return span_make(s->names[id]->text, s->names[id]->len);
}
