/* Stores the policy's key-value data in a tree, sorted bytewise by key. Setting a key replaces the
 * key's tree node. Undoing the change restores the old tree node. Only the counters of job queues
 * can be updated in place, by kv_patch(). */
#include <string.h>

#include "store/records/records.h"

_Static_assert(KV_KEY_BYTES_MAX < 1 << TREE_KEY_BITS, "a key must fit into a tree node");

static size_t node_bytes(const struct kv_node *n)
{
    return sizeof *n + n->node.key_len + n->value_len;
}

struct kv_node *kv_make(struct store *s, struct span key, struct span value)
{
    if (may_have_subject(key) && !key_index_reserve(s)) {
        return NULL;
    }
    struct kv_node *n = slab_alloc(&s->slab, sizeof *n + key.len + value.len);
    if (n == NULL) {
        return NULL;
    }
    memset(n, 0, sizeof *n);
    tree_node_init(&n->node, key);
    memcpy(n->text + key.len, value.data, value.len);
    n->value_len = (uint32_t)value.len;
    return n;
}

uint64_t kv_hash(const struct kv_node *n)
{
    uint64_t h = hash64_seed(n->text, n->node.key_len + n->value_len, SEED_KV);
    return hash_mix(h, n->node.key_len);
}

/* A key's first bytes, its stem, tell its kind. Each request looks for several kinds of which most
 * venues have no key, such as a waiting room's. Counting keys by stem saves those searches. */
#define STEM_BYTES 6

static size_t stem_slot(struct span key)
{
    uint64_t stem = 0;
    memcpy(&stem, key.data, STEM_BYTES);
    return (size_t)(stem * 0x9e3779b97f4a7c15ull >> (64 - KV_STEM_BITS));
}

static bool may_have_prefix(const struct store *s, struct span prefix)
{
    return prefix.len < STEM_BYTES || s->kv_by_stem[stem_slot(prefix)] > 0;
}

void kv_link(struct store *s, struct kv_node *n, bool present)
{
    if (n->node.key_len >= STEM_BYTES) {
        uint32_t *count = &s->kv_by_stem[stem_slot(tree_key(&n->node))];
        *count = present ? *count + 1 : *count - 1;
    }
    if (may_have_subject(tree_key(&n->node))) {
        key_index_link(s, n, present);
    }
    s->kv_newest = present ? n : NULL; /* Lookups use this pointer as a cache. */
    if (present) {
        tree_insert(&s->kv, &n->node);
        s->kv_total++;
    } else {
        tree_remove(&s->kv, &n->node);
        s->kv_total--;
    }
}

void kv_replace(struct store *s, struct kv_node *from, struct kv_node *to)
{
    if (may_have_subject(tree_key(&to->node))) {
        key_index_link(s, from, /* present= */ false);
        key_index_link(s, to, /* present= */ true);
    }
    tree_replace(&s->kv, &from->node, &to->node);
    s->kv_newest = to;
}

void kv_patch(struct store *s, struct kv_node *n, uint32_t offset, uint64_t mask)
{
    char *at = n->text + n->node.key_len + offset;
    uint64_t word;
    s->sum -= kv_hash(n);
    memcpy(&word, at, sizeof word);
    word ^= mask;
    memcpy(at, &word, sizeof word);
    s->sum += kv_hash(n);
    s->kv_newest = n;
}

void kv_free(struct store *s, struct kv_node *n)
{
    if (n != NULL) {
        slab_free(&s->slab, n, node_bytes(n));
    }
}

/* Returns a node's value, which is stored directly after its key. */
static struct span value_of(const struct kv_node *n)
{
    return span_make(n->text + n->node.key_len, n->value_len);
}

struct kv_node *kv_find(const struct store *s, struct span key)
{
    /* Try the most recently set key first, because a value that was just set is often read next. */
    if (s->kv_newest != NULL && span_eq(tree_key(&s->kv_newest->node), key)) {
        return (struct kv_node *)(uintptr_t)s->kv_newest;
    }
    return may_have_prefix(s, key) ? kv_of(tree_find(s->kv, key)) : NULL;
}

bool store_kv(const struct store *s, struct span key, struct span *value)
{
    const struct kv_node *n = kv_find(s, key);
    if (n == NULL) {
        return false;
    }
    *value = value_of(n);
    return true;
}

void store_prefetch_keys(const struct store *s, const struct span *keys, size_t count)
{
    for (size_t i = 0; i < count; i += TREE_PREFETCH_MAX) {
        tree_prefetch(s->kv, keys + i,
                      count - i < TREE_PREFETCH_MAX ? count - i : TREE_PREFETCH_MAX);
    }
}

void store_keys(const struct store *s, struct span prefix, struct span after,
                bool (*cb)(void *arg, const struct kv *kv), void *arg)
{
    /* Start at the prefix itself (inclusive), or after `after` (exclusive) if that is later. */
    bool from_prefix = after.len == 0 || span_compare(after, prefix) < 0;
    const struct tree_node *at = from_prefix ? tree_after(s->kv, prefix, /* equal= */ true)
                                             : tree_after(s->kv, after, /* equal= */ false);
    while (at != NULL && at->key_len >= prefix.len &&
           (prefix.len == 0 || memcmp(tree_key(at).data, prefix.data, prefix.len) == 0)) {
        struct kv kv = { tree_key(at), value_of(kv_of(at)) };
        if (!cb(arg, &kv)) {
            return;
        }
        at = tree_after(s->kv, tree_key(at), /* equal= */ false);
    }
}

/* Not inlined, so that the usual answer of store_key_at() needs no stack frame. The leader asks for
 * each kind of timed work after each log entry. */
static __attribute__((noinline)) struct span find_key_at(const struct store *s, struct span prefix,
                                                         uint64_t position)
{
    const struct tree_node *n = position == 0 ? tree_after(s->kv, prefix, /* equal= */ true)
                                              : tree_skip(s->kv, prefix, position);
    bool found = n != NULL && n->key_len >= prefix.len &&
                 span_eq(span_make(tree_key(n).data, prefix.len), prefix);
    return found ? tree_key(n) : SPAN_EMPTY;
}

struct span store_key_at(const struct store *s, struct span prefix, uint64_t position)
{
    return may_have_prefix(s, prefix) ? find_key_at(s, prefix, position) : SPAN_EMPTY;
}
