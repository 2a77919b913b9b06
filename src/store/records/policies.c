/* Stores the newest POLICIES_KEPT policy versions, and the cluster records. A cluster record is a
 * named value that applies to the whole cluster, such as the feature level. Policies and cluster
 * records are few in number and rarely read. */
#include <string.h>

#include "store/records/records.h"

struct policy_object *policy_make(struct store *s, const struct policy_record *p)
{
    size_t bytes = sizeof(struct policy_object) + p->author.len + p->sha256.len + p->bundle.len;
    struct policy_object *o = slab_alloc(&s->slab, bytes);
    if (o == NULL) {
        return NULL;
    }
    memset(o, 0, sizeof *o);
    o->refs = 1;
    o->pub = *p;
    struct span *parts[] = { &o->pub.author, &o->pub.sha256, &o->pub.bundle };
    char *at = o->text;
    /* Copy the strings to o->text, and compute the policy's hash for the store's digest.
     * SEED_POLICY is mixed in so that an object of another kind with the same content gets a
     * different hash. */
    uint64_t h = hash_mix(p->version + ((uint64_t)SEED_POLICY << 56), p->time_ms);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (parts[i]->len > 0) {
            memcpy(at, parts[i]->data, parts[i]->len);
        }
        parts[i]->data = at;
        at += parts[i]->len;
        h = hash_mix(h, hash64(parts[i]->data, parts[i]->len));
    }
    o->hash = h;
    return o;
}

void policy_unref(struct store *s, struct policy_object *p)
{
    if (p != NULL && --p->refs == 0) {
        slab_free(&s->slab, p,
                  sizeof *p + p->pub.author.len + p->pub.sha256.len + p->pub.bundle.len);
    }
}

void policy_push(struct store *s, struct policy_object *p, struct policy_object *evicted)
{
    if (evicted != NULL) {
        ASSERT(s->policies[0] == evicted);
        s->policies_len--;
        memmove(s->policies, s->policies + 1, sizeof(void *) * s->policies_len);
        s->sum -= evicted->hash;
    }
    ASSERT(s->policies_len < POLICIES_KEPT);
    s->policies[s->policies_len++] = p;
    s->sum += p->hash;
}

void policy_pop(struct store *s, struct policy_object *p, struct policy_object *evicted)
{
    s->policies_len--;
    s->sum -= p->hash;
    if (evicted != NULL) {
        memmove(s->policies + 1, s->policies, sizeof(void *) * s->policies_len);
        s->policies[0] = evicted;
        s->policies_len++;
        s->sum += evicted->hash;
    }
}

bool store_policy(const struct store *s, uint32_t version, struct policy_record *out)
{
    for (uint32_t i = s->policies_len; i-- > 0;) {
        if (version == 0 || s->policies[i]->pub.version == version) {
            *out = s->policies[i]->pub;
            return true;
        }
    }
    return false;
}

/* ---- Cluster records ---- */

struct blob_object *blob_make(struct store *s, struct span name, struct span bytes)
{
    struct blob_object *b = slab_alloc(&s->slab, sizeof *b + name.len + bytes.len);
    if (b == NULL) {
        return NULL;
    }
    memset(b, 0, sizeof *b);
    tree_node_init(&b->node, name);
    memcpy(b->text + name.len, bytes.data, bytes.len);
    b->len = (uint32_t)bytes.len;
    return b;
}

uint64_t blob_hash(const struct blob_object *b)
{
    return hash_mix(hash64_seed(b->text, b->node.key_len + b->len, SEED_RECORD), b->len);
}

void blob_link(struct store *s, struct blob_object *b, bool present)
{
    if (present) {
        tree_insert(&s->blobs, &b->node);
        s->blobs_total++;
        s->sum += blob_hash(b);
    } else {
        tree_remove(&s->blobs, &b->node);
        s->blobs_total--;
        s->sum -= blob_hash(b);
    }
}

void blob_free(struct store *s, struct blob_object *b)
{
    if (b != NULL) {
        slab_free(&s->slab, b, sizeof *b + b->node.key_len + b->len);
    }
}

struct span store_record(const struct store *s, struct span name)
{
    const struct blob_object *b = blob_of(tree_find(s->blobs, name));
    return b != NULL ? span_make(b->text + name.len, b->len) : SPAN_EMPTY;
}

uint32_t store_feature_level(const struct store *s)
{
    struct span bytes = store_record(s, span_of(FEATURE_RECORD));
    struct reader r;
    reader_init(&r, bytes.data, bytes.len);
    uint32_t level = reader_u32(&r);
    return r.failed || level == 0 ? 1 : level;
}
