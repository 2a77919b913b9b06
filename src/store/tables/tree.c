/* Implements a search tree with keys in bytewise order, as a treap (Seidel and Aragon 1996).
 *
 * A node's rank is the hash of its key, so the tree's shape depends only on its keys. The depth is
 * logarithmic unless the keys are crafted against XXH3. The tree never allocates, because its nodes
 * are embedded in the objects. */
#include <endian.h>
#include <string.h>

#include "store/tables/tables.h"

/* Bytes to prefetch per node: the node itself and the start of the key that follows it. */
#define NODE_PREFETCH_BYTES 64

/* Loads eight bytes as a big-endian integer, so that the integers compare like the bytes. */
static uint64_t load_big_endian(const char *text)
{
    uint64_t word;
    memcpy(&word, text, sizeof word);
    return be64toh(word);
}

/* Compares two keys bytewise and returns a negative, zero or positive value. It compares eight
 * bytes at a time inline, because keys are short and calls to memcmp() took half the time of a
 * search. */
int span_compare(struct span a, struct span b)
{
    size_t n = a.len < b.len ? a.len : b.len, at = 0;
    for (; at + sizeof(uint64_t) <= n; at += sizeof(uint64_t)) {
        uint64_t x = load_big_endian(a.data + at), y = load_big_endian(b.data + at);
        if (x != y) {
            return (x > y) - (x < y);
        }
    }
    int c = 0;
    if (at > 0) {
        /* Compare the remaining bytes by loading the last eight. Some of those were already
         * compared, which is harmless because they are equal. */
        uint64_t x = load_big_endian(a.data + n - sizeof x),
                 y = load_big_endian(b.data + n - sizeof y);
        c = (x > y) - (x < y);
    } else if (n > 0) {
        c = memcmp(a.data, b.data, n);
    }
    return c != 0 ? c : (a.len > b.len) - (a.len < b.len);
}

/* Splits tree t into the nodes below and above `key`, which must not be in t. */
static void split_tree(struct tree_node *t, struct span key, struct tree_node **below,
                       struct tree_node **above)
{
    /* `below` and `above` point to the links at which each half takes its next node. */
    while (t != NULL) {
        if (span_compare(t->key, key) < 0) {
            *below = t;
            below = &t->right;
            t = t->right;
        } else {
            *above = t;
            above = &t->left;
            t = t->left;
        }
    }
    *below = *above = NULL;
}

static uint32_t size_of(const struct tree_node *t) { return t != NULL ? t->size : 0; }

/* Recomputes the subtree sizes that a split has changed. It follows the tree's rightmost path if
 * `right` is true, and otherwise the leftmost path. Returns the tree's size. */
static uint32_t recount_edge(struct tree_node *t, bool right)
{
    /* The subtrees beside the path are intact. First add up the total from them, and then go down
     * again and give each node on the path the size that remains. */
    uint32_t total = 0;
    for (const struct tree_node *at = t; at != NULL; at = right ? at->right : at->left) {
        total += 1 + size_of(right ? at->left : at->right);
    }
    for (uint32_t rest = total; t != NULL; t = right ? t->right : t->left) {
        t->size = rest;
        rest -= 1 + size_of(right ? t->left : t->right);
    }
    return total;
}

/* Inserts a node into the treap. It descends to the first subtree whose root has a lower rank than
 * the new node (a rank is the hash of a key), and splits that subtree into the node's two
 * children. */
void tree_insert(struct tree_node **root, struct tree_node *n)
{
    n->rank = (uint32_t)(hash64(n->key.data, n->key.len) >> 32);
    while (*root != NULL && (*root)->rank >= n->rank) {
        (*root)->size++;
        root = span_compare((*root)->key, n->key) < 0 ? &(*root)->right : &(*root)->left;
    }
    struct tree_node *t = *root;
    *root = n;
    split_tree(t, n->key, &n->left, &n->right);
    /* The split changed the sizes along the right edge of the left child, and vice versa. */
    n->size = 1 + recount_edge(n->left, true) + recount_edge(n->right, false);
}

/* Unlinks a node, which must be in the tree, without freeing it. */
void tree_remove(struct tree_node **root, struct tree_node *n)
{
    while (*root != n) {
        ASSERT(*root != NULL);
        (*root)->size--;
        root = span_compare((*root)->key, n->key) < 0 ? &(*root)->right : &(*root)->left;
    }
    /* Merge the node's two subtrees into its place, keeping the higher rank on top. */
    struct tree_node *a = n->left, *b = n->right;
    while (a != NULL && b != NULL) {
        if (a->rank >= b->rank) {
            a->size += b->size;
            *root = a;
            root = &a->right;
            a = a->right;
        } else {
            b->size += a->size;
            *root = b;
            root = &b->left;
            b = b->left;
        }
    }
    *root = a != NULL ? a : b;
    n->left = n->right = NULL;
}

/* Puts the node `to` in the place of `from`, which must be in the tree and have the same key. */
void tree_replace(struct tree_node **root, struct tree_node *from, struct tree_node *to)
{
    while (*root != from) {
        ASSERT(*root != NULL);
        root = span_compare((*root)->key, from->key) < 0 ? &(*root)->right : &(*root)->left;
    }
    *to = (struct tree_node){ from->left, from->right, from->rank, from->size, to->key };
    *root = to;
    from->left = from->right = NULL;
}

/* Returns the node with this key, or NULL. */
struct tree_node *tree_find(struct tree_node *root, struct span key)
{
    while (root != NULL) {
        int c = span_compare(root->key, key);
        if (c == 0) {
            return root;
        }
        root = c < 0 ? root->right : root->left;
    }
    return NULL;
}

/* Prefetches the search paths of several keys into the CPU cache. The paths are followed together,
 * so that their cache misses overlap. */
void tree_prefetch(const struct tree_node *root, const struct span *keys, size_t count)
{
    struct {
        const struct tree_node *at;
        struct span key;
    } paths[TREE_PREFETCH_MAX];
    struct prefetch list;
    ASSERT(count <= TREE_PREFETCH_MAX);
    list.count = 0;
    for (size_t i = 0; i < count; i++) {
        paths[i].at = root;
        paths[i].key = keys[i];
    }
    /* Each round descends one level on every path, and drops the paths that have ended. A single
     * path has nothing to overlap with, so it is not followed. */
    while (root != NULL && count > 1) {
        size_t kept = 0;
        for (size_t i = 0; i < count; i++) {
            const struct tree_node *at = paths[i].at;
            int c = span_compare(at->key, paths[i].key);
            const struct tree_node *const children[] = { at->left, at->right };
            at = children[c < 0]; /* No `if`, because the CPU could not predict the branch. */
            if (c != 0 && at != NULL) {
                prefetch_add(&list, at);
                prefetch_add(&list, (const void *)((uintptr_t)at + NODE_PREFETCH_BYTES - 1));
                paths[kept].key = paths[i].key;
                paths[kept++].at = at;
            }
        }
        prefetch_flush(&list);
        count = kept;
    }
}

/* Returns the first node whose key is greater than `after`, or NULL if there is none. If `equal` is
 * true, an equal key also matches. */
struct tree_node *tree_after(struct tree_node *root, struct span after, bool equal)
{
    struct tree_node *best = NULL;
    while (root != NULL) {
        int c = span_compare(root->key, after);
        if (c > 0 || (equal && c == 0)) {
            best = root;
            root = root->left;
        } else {
            root = root->right;
        }
    }
    return best;
}

/* Finds the first key that is not less than `from`, advances by `skip` nodes, and returns the node
 * there, or NULL. */
struct tree_node *tree_skip(struct tree_node *root, struct span from, uint64_t skip)
{
    /* Add the number of keys below `from`, which gives the wanted node's position in key order. */
    uint64_t position = skip;
    for (const struct tree_node *t = root; t != NULL;) {
        bool before = span_compare(t->key, from) < 0;
        position += before ? 1 + size_of(t->left) : 0;
        t = before ? t->right : t->left;
    }
    /* Descend to that position, using the sizes of the subtrees. */
    while (root != NULL && position != size_of(root->left)) {
        bool after = position > size_of(root->left);
        position -= after ? 1 + size_of(root->left) : 0;
        root = after ? root->right : root->left;
    }
    return root;
}
