/* Tests the search tree's key order and its prefetching. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "store/tables/tables.h"

#define KEYS          400
#define KEY_BYTES_MAX 26

struct item {
    struct tree_node node;
    char key[KEY_BYTES_MAX];
};

static char texts[KEYS][KEY_BYTES_MAX];

/* Returns test key n. The keys have all lengths, share most of their bytes, and include bytes above
 * 0x7f. */
static struct span make_key(uint32_t n)
{
    static const char bytes[] = { 0, 'a', 0x7f, (char)0x80, (char)0xff };
    for (uint32_t i = 0; i < KEY_BYTES_MAX; i++) {
        uint64_t r = hash_mix(n, i) % (12 * sizeof bytes);
        texts[n][i] = bytes[r < sizeof bytes ? r : 1];
    }
    return span_make(texts[n], n % (KEY_BYTES_MAX + 1));
}

static int sign(int c) { return (c > 0) - (c < 0); }

/* Keys sort as with memcmp(), and a prefix sorts first. Snapshots and key listings depend on this
 * order. */
static void test_order_is_bytewise(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < KEYS * KEYS; i++) {
        struct span a = make_key(i / KEYS), b = make_key(i % KEYS);
        int c = memcmp(a.data, b.data, a.len < b.len ? a.len : b.len);
        assert_int_equal(sign(span_compare(a, b)), sign(c != 0 ? c : (int)a.len - (int)b.len));
    }
}

/* tree_prefetch() handles an empty tree, absent keys and present keys, and does not modify the
 * tree. */
static void test_prefetch_changes_nothing(void **state)
{
    (void)state;
    static struct item nodes[KEYS], before[KEYS];
    struct span keys[KEYS];
    struct tree_node *root = NULL;
    for (uint32_t n = 0; n < KEYS; n++) {
        keys[n] = make_key(n);
    }
    for (uint32_t n = 0; n + TREE_PREFETCH_MAX < KEYS; n++) {
        memcpy(before, nodes, sizeof nodes);
        tree_prefetch(root, keys + (n < 8 ? 0 : n - 8), (n + 2) % (TREE_PREFETCH_MAX + 1));
        assert_memory_equal(before, nodes, sizeof nodes);
        if (tree_find(root, keys[n]) == NULL) {
            tree_node_init(&nodes[n].node, keys[n]);
            tree_insert(&root, &nodes[n].node);
            assert_ptr_equal(tree_find(root, keys[n]), &nodes[n].node);
        }
    }
}

/* Skipping n nodes reaches the same node as n single steps, after any insertions and removals. */
static void test_skip_agrees_with_single_steps(void **state)
{
    (void)state;
    static struct item nodes[KEYS];
    struct tree_node *root = NULL;
    for (uint32_t step = 0; step < 3000; step++) {
        uint32_t n = (uint32_t)(hash_mix(step, 1) % KEYS);
        struct tree_node *present = tree_find(root, make_key(n));
        if (present != NULL) {
            tree_remove(&root, present);
        } else {
            tree_node_init(&nodes[n].node, make_key(n));
            tree_insert(&root, &nodes[n].node);
        }
        struct span from = make_key(step % KEYS);
        uint64_t skip = 0;
        for (const struct tree_node *at = tree_after(root, from, true); at != NULL;
             at = tree_after(root, tree_key(at), false)) {
            assert_ptr_equal(tree_skip(root, from, skip++), at);
        }
        assert_null(tree_skip(root, from, skip));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_order_is_bytewise),
        cmocka_unit_test(test_prefetch_changes_nothing),
        cmocka_unit_test(test_skip_agrees_with_single_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
