/* Indexes the keys of the waiting lists (lua/features/waiting_list/queue.lua) by customer.
 *
 * Undo must not allocate, so an entry's value is searched and not parsed. For the same reason, a
 * customer's ID counts only up to the first character that JSON escapes. */
#include <string.h>

#include "store/records/records.h"

struct waiting_key {
    uint64_t customer_hash, key_hash;
    const struct kv_node *node; /* As a part of the sort key, it tells equal hashes apart. */
};

static struct waiting_key *entry_at(const struct store *s, uint32_t n)
{
    return pool_at(&s->indexes.waiting_keys, n);
}

static struct span sort_key(const void *arg, uint32_t n, char room[SORTED_KEY_BYTES])
{
    _Static_assert(sizeof(struct waiting_key) <= SORTED_KEY_BYTES, "an entry is its own key");
    return span_make(memcpy(room, entry_at(arg, n), sizeof(struct waiting_key)),
                     sizeof(struct waiting_key));
}

void waiting_index_init(struct store *s)
{
    sorted_init(&s->indexes.waiting, &s->slab, sort_key, s);
    pool_init(&s->indexes.waiting_keys, &s->slab, sizeof(struct waiting_key));
}

void waiting_index_close(struct store *s)
{
    sorted_close(&s->indexes.waiting);
    pool_close(&s->indexes.waiting_keys);
}

bool waiting_index_reserve(struct store *s)
{
    return sorted_reserve(&s->indexes.waiting, 1) && pool_reserve(&s->indexes.waiting_keys, 1);
}

static uint64_t customer_hash(struct span text)
{
    size_t len = 0;
    while (len < text.len && text.data[len] != '"' && text.data[len] != '\\') {
        len++;
    }
    return hash64(text.data, len);
}

/* Returns the text that begins with the key's customer, or an empty span if it has none. */
static struct span from_customer(const struct kv_node *n)
{
    struct span key = n->node.key, text, mark;
    if (memcmp(key.data, "waitc:", 6) == 0) {
        text = span_make(key.data + 6, key.len - 6);
        mark = span_of(":");
    } else if (memcmp(key.data, "wait:", 5) == 0) {
        text = span_make(n->text + key.len, n->value_len);
        mark = span_of("\"customer\":\"");
    } else {
        return SPAN_EMPTY;
    }
    const char *at = memmem(text.data, text.len, mark.data, mark.len);
    return at != NULL ? span_make(at + mark.len, text.len - (size_t)(at - text.data) - mark.len)
                      : SPAN_EMPTY;
}

void waiting_index_link(struct store *s, const struct kv_node *n, bool present)
{
    struct indexes *x = &s->indexes;
    struct span customer = from_customer(n);
    if (customer.len == 0) {
        return;
    }
    struct waiting_key entry = { customer_hash(customer), hash64(n->text, n->node.key.len), n };
    if (present) {
        uint32_t number = pool_get(&x->waiting_keys);
        *entry_at(s, number) = entry;
        (void)sorted_insert(&x->waiting, number);
    } else {
        pool_put(&x->waiting_keys,
                 sorted_remove(&x->waiting, span_make((const char *)&entry, sizeof entry)));
    }
}

void store_waiting_keys(const struct store *s, struct span customer,
                        bool (*cb)(void *arg, struct span key), void *arg)
{
    const struct sorted_set *set = &s->indexes.waiting;
    char room[SORTED_KEY_BYTES];
    uint64_t hash = customer_hash(customer);
    uint32_t n = sorted_seek(set, span_make((const char *)&hash, sizeof hash), SEEK_FROM);
    while (n != 0 && entry_at(s, n)->customer_hash == hash &&
           cb(arg, entry_at(s, n)->node->node.key)) {
        n = sorted_seek(set, sort_key(s, n, room), SEEK_AFTER);
    }
}
