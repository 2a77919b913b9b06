/* Indexes the keys that are sorted by event, and also needed by another subject (store/indexes.h).
 *
 * Undo must not allocate, so an entry's value is searched and not parsed. For the same reason, a
 * subject counts only up to the first character that JSON escapes. */
#include <string.h>

#include "store/records/records.h"

struct indexed_key {
    uint64_t subject_hash, key_hash;
    const struct kv_node *node; /* As a part of the sort key, it tells equal hashes apart. */
};

static struct indexed_key *entry_at(const struct store *s, uint32_t n)
{
    return pool_at(&s->indexes.indexed_keys, n);
}

static struct span sort_key(const void *arg, uint32_t n, char room[SORTED_KEY_BYTES])
{
    _Static_assert(sizeof(struct indexed_key) <= SORTED_KEY_BYTES, "an entry is its own key");
    return span_make(memcpy(room, entry_at(arg, n), sizeof(struct indexed_key)),
                     sizeof(struct indexed_key));
}

void key_index_init(struct store *s)
{
    sorted_init(&s->indexes.keys, &s->slab, sort_key, s);
    pool_init(&s->indexes.indexed_keys, &s->slab, sizeof(struct indexed_key));
}

void key_index_close(struct store *s)
{
    sorted_close(&s->indexes.keys);
    pool_close(&s->indexes.indexed_keys);
}

bool key_index_reserve(struct store *s)
{
    return sorted_reserve(&s->indexes.keys, 1) && pool_reserve(&s->indexes.indexed_keys, 1);
}

static uint64_t subject_hash(struct span text)
{
    size_t len = 0;
    while (len < text.len && text.data[len] != '"' && text.data[len] != '\\') {
        len++;
    }
    return hash64(text.data, len);
}

static bool has_prefix(struct span key, struct span prefix)
{
    return key.len >= prefix.len && memcmp(key.data, prefix.data, prefix.len) == 0;
}

bool may_have_subject(struct span key)
{
    if (key.len <= 5 || key.data[0] != '\1') {
        return key.len > 5 && key.data[0] == 'w';
    }
    const char *separator = memchr(key.data + 1, '\1', key.len - 1);
    return separator != NULL && (separator != memrchr(key.data, '\1', key.len) ||
                                 has_prefix(key, span_of("\1removed-part/")));
}

/* Returns what follows the last byte 1 of an internal key, up to any dot. */
static struct span last_part(struct span key)
{
    size_t start = key.len, end = key.len;
    for (; key.data[start - 1] != '\1'; start--) {
        end = key.data[start - 1] == '.' ? start - 1 : end;
    }
    return span_make(key.data + start, end - start);
}

/* Returns the text that begins with the key's subject, or an empty span if it has none. */
static struct span from_subject(const struct kv_node *n)
{
    struct span key = tree_key(&n->node), text, mark;
    if (key.data[0] == '\1') {
        return last_part(key);
    }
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

void key_index_link(struct store *s, const struct kv_node *n, bool present)
{
    struct indexes *x = &s->indexes;
    struct span subject = from_subject(n);
    if (subject.len == 0) {
        return;
    }
    struct indexed_key entry = { subject_hash(subject), hash64(n->text, n->node.key_len), n };
    if (present) {
        uint32_t number = pool_get(&x->indexed_keys);
        *entry_at(s, number) = entry;
        (void)sorted_insert(&x->keys, number);
    } else {
        pool_put(&x->indexed_keys,
                 sorted_remove(&x->keys, span_make((const char *)&entry, sizeof entry)));
    }
}

void store_keys_about(const struct store *s, struct span prefix, struct span subject,
                      bool (*cb)(void *arg, struct span key), void *arg)
{
    const struct sorted_set *set = &s->indexes.keys;
    char room[SORTED_KEY_BYTES];
    uint64_t hash = subject_hash(subject);
    uint32_t n = sorted_seek(set, span_make((const char *)&hash, sizeof hash), SEEK_FROM);
    while (n != 0 && entry_at(s, n)->subject_hash == hash) {
        struct span key = tree_key(&entry_at(s, n)->node->node);
        if (has_prefix(key, prefix) && !cb(arg, key)) {
            return;
        }
        n = sorted_seek(set, sort_key(s, n, room), SEEK_AFTER);
    }
}
