/* Implements a search tree with keys in bytewise order, as a treap (Seidel and Aragon 1996).
 *
 * Each node has a priority (`rank`), and no node has a higher rank than its parent. The rank is the
 * hash of the key, so the tree's shape depends only on its keys. The depth is logarithmic unless an
 * attacker chooses the keys by their XXH3 hashes. The tree never allocates, because its nodes are
 * embedded in the objects. */
#include <endian.h>
#include <string.h>

#include "base/work.h"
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

/* It compares eight bytes at a time inline, because keys are short and calls to memcmp() took half
 * the time of a search. */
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
        /* Both keys have at least eight bytes. Compare the rest of the first n bytes by loading the
         * last eight of them. Some of these were already compared, which is harmless because they
         * are equal. */
        uint64_t x = load_big_endian(a.data + n - sizeof x),
                 y = load_big_endian(b.data + n - sizeof y);
        c = (x > y) - (x < y);
    } else {
        for (; c == 0 && at < n; at++) {
            c = (unsigned char)a.data[at] - (unsigned char)b.data[at];
        }
    }
    return c != 0 ? c : (a.len > b.len) - (a.len < b.len);
}

void tree_node_init(struct tree_node *n, struct span key)
{
    enum { LEN_MAX = (1 << TREE_KEY_BITS) - 1 };
    ASSERT(key.len <= LEN_MAX);
    *n = (struct tree_node){ .key_len = key.len & LEN_MAX };
    memcpy(n + 1, key.data, key.len);
}

/* Splits the tree `t` in two. *below receives the nodes whose keys are less than `key`, and *above
 * those whose keys are greater. `key` must not be in `t`. */
static void split_tree(struct tree_node *t, struct span key, struct tree_node **below,
                       struct tree_node **above)
{
    /* `below` and `above` each point to the child pointer at which the next node of that output
     * tree will be attached. */
    while (t != NULL) {
        if (span_compare(tree_key(t), key) < 0) {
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

/* Recomputes the subtree sizes in a tree that split_tree() has produced, and returns the tree's
 * size. A split changes the sizes along one path only. That is the rightmost path if `right` is
 * true, and otherwise the leftmost path. */
static uint32_t recount_edge(struct tree_node *t, bool right)
{
    /* Count all nodes of the tree. The subtrees beside the path already have correct sizes. */
    uint32_t total = 0;
    for (const struct tree_node *at = t; at != NULL; at = right ? at->right : at->left) {
        total += 1 + size_of(right ? at->left : at->right);
    }
    /* Walk down the path again and set the sizes. `rest` is the size of the subtree at `t`. */
    for (uint32_t rest = total; t != NULL; t = right ? t->right : t->left) {
        t->size = rest;
        rest -= 1 + size_of(right ? t->left : t->right);
    }
    return total;
}

/* Each node has a rank, which is the hash of its key, and higher ranks are nearer to the root (a
 * treap). `n` replaces the first subtree on its search path whose root has a lower rank. The
 * smaller keys of that subtree become the left child of `n`, and the larger keys the right
 * child. */
void tree_insert(struct tree_node **root, struct tree_node *n)
{
    uint64_t hash = hash64(tree_key(n).data, n->key_len);
    n->rank = hash & ((1u << TREE_RANK_BITS) - 1);
    while (*root != NULL && (*root)->rank >= n->rank) {
        (*root)->size++;
        root = span_compare(tree_key(*root), tree_key(n)) < 0 ? &(*root)->right : &(*root)->left;
    }
    struct tree_node *t = *root;
    *root = n;
    split_tree(t, tree_key(n), &n->left, &n->right);
    /* The split invalidated the sizes on the rightmost path of the left subtree, and on the
     * leftmost path of the right subtree. */
    n->size =
        1 + recount_edge(n->left, /* right= */ true) + recount_edge(n->right, /* right= */ false);
}

void tree_remove(struct tree_node **root, struct tree_node *n)
{
    while (*root != n) {
        ASSERT(*root != NULL);
        (*root)->size--;
        root = span_compare(tree_key(*root), tree_key(n)) < 0 ? &(*root)->right : &(*root)->left;
    }
    /* Replace the node by merging its two subtrees. Each step puts the root with the higher rank
     * on top, and adds the size of the other subtree to that root's size. */
    struct tree_node *smaller = n->left, *larger = n->right;
    while (smaller != NULL && larger != NULL) {
        if (smaller->rank >= larger->rank) {
            smaller->size += larger->size;
            *root = smaller;
            root = &smaller->right;
            smaller = smaller->right;
        } else {
            larger->size += smaller->size;
            *root = larger;
            root = &larger->left;
            larger = larger->left;
        }
    }
    *root = smaller != NULL ? smaller : larger;
    n->left = n->right = NULL;
}

void tree_replace(struct tree_node **root, struct tree_node *from, struct tree_node *to)
{
    while (*root != from) {
        ASSERT(*root != NULL);
        root = span_compare(tree_key(*root), tree_key(from)) < 0 ? &(*root)->right : &(*root)->left;
    }
    *to = *from;
    *root = to;
    from->left = from->right = NULL;
}

struct tree_node *tree_find(struct tree_node *root, struct span key)
{
    while (root != NULL) {
        int c = span_compare(tree_key(root), key);
        if (c == 0) {
            return root;
        }
        root = c < 0 ? root->right : root->left;
    }
    return NULL;
}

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
    /* Each round descends one level on every search path, and drops the paths that have ended. The
     * loop stops at one remaining path, because prefetching helps only if several nodes are loaded
     * in parallel. */
    while (root != NULL && count > 1) {
        size_t kept = 0;
        for (size_t i = 0; i < count; i++) {
            const struct tree_node *at = paths[i].at;
            int c = span_compare(tree_key(at), paths[i].key);
            /* Select the child by index, because the CPU could not predict an `if`. */
            const struct tree_node *const children[] = { at->left, at->right };
            at = children[c < 0];
            if (c != 0 && at != NULL) {
                /* Prefetch the first and the last byte, which may be in different cache lines. */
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

struct tree_node *tree_after(struct tree_node *root, struct span after, bool equal)
{
    work_done += WORK_PER_RECORD;
    struct tree_node *best = NULL;
    while (root != NULL) {
        int c = span_compare(tree_key(root), after);
        if (c > 0 || (equal && c == 0)) {
            best = root;
            root = root->left;
        } else {
            root = root->right;
        }
    }
    return best;
}

struct tree_node *tree_skip(struct tree_node *root, struct span from, uint64_t skip)
{
    /* The wanted node's position in key order is `skip` plus the number of keys that are less than
     * `from`. This loop counts those keys. */
    uint64_t position = skip;
    for (const struct tree_node *t = root; t != NULL;) {
        bool before = span_compare(tree_key(t), from) < 0;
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
