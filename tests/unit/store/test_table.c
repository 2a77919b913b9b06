/* Compares the hash table with a plain array, using both well-distributed and colliding hashes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/mem.h"
#include "store/tables/tables.h"

#define ELEMENTS 20000

static uint32_t chain[ELEMENTS + 1];
static bool present[ELEMENTS + 1];
static size_t touched; /* Number of times that the table has accessed an element. */

static uint64_t hash_of(const void *mask, uint32_t n)
{
    return hash_mix(n, 7) & *(const uint64_t *)mask;
}

static uint32_t *chain_of(const void *mask, uint32_t n)
{
    (void)mask;
    touched++;
    return &chain[n];
}

static bool is_found(const struct table *t, uint32_t wanted)
{
    struct table_search q = table_search(t, hash_of(t->arg, wanted));
    unsigned times = 0;
    for (uint32_t n; (n = table_next(&q)) != 0;) {
        assert_true(present[n]);
        times += n == wanted;
    }
    assert_in_range(times, 0, 1);
    return times == 1;
}

static void run_random_operations(uint64_t mask, bool has_memory)
{
    struct slab memory = { 0 };
    struct table t;
    memset(present, 0, sizeof present);
    assert_true(table_init(&t, &memory, TABLE_LOAD, hash_of, chain_of, &mask));
    for (uint32_t step = 0; step < 5 * ELEMENTS; step++) {
        uint32_t n = (uint32_t)(hash_mix(step, 11) % ELEMENTS) + 1;
        assert_int_equal(is_found(&t, n), present[n]);
        mem_test_fail_at(has_memory ? 0 : 1);
        (present[n] ? table_remove : table_insert)(&t, hash_of(&mask, n), n);
        present[n] = !present[n];
    }
    mem_test_fail_at(0);
    assert_int_equal(t.buckets * TABLE_LOAD >= t.count, has_memory);
    table_close(&t);
    slab_close(&memory);
}

/* An inserted element can be found across all bucket splits, until it is removed. */
static void test_finds_elements_across_splits(void **state)
{
    (void)state;
    run_random_operations(UINT64_MAX, true);
}

/* Tests long overflow chains, with equal hashes, equal mark bits, and hashes that differ only in
 * their mark bits. */
static void test_handles_colliding_hashes(void **state)
{
    (void)state;
    run_random_operations(0x1ff, true);
    run_random_operations(0xf0003f03, true);
}

/* Insertion still works when the table cannot grow. */
static void test_inserts_without_memory(void **state)
{
    (void)state;
    run_random_operations(UINT64_MAX, false);
}

/* Only a few insertions may access an element, because each access is a likely cache miss. */
static void test_growth_rarely_accesses_elements(void **state)
{
    (void)state;
    const uint64_t mask = UINT64_MAX;
    struct slab memory = { 0 };
    struct table t;
    assert_true(table_init(&t, &memory, TABLE_LOAD, hash_of, chain_of, &mask));
    touched = 0;
    for (uint32_t n = 1; n <= ELEMENTS; n++) {
        table_insert(&t, hash_of(&mask, n), n);
    }
    assert_in_range(touched, 0, ELEMENTS / 3);
    table_close(&t);
    slab_close(&memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_finds_elements_across_splits),
        cmocka_unit_test(test_handles_colliding_hashes),
        cmocka_unit_test(test_inserts_without_memory),
        cmocka_unit_test(test_growth_rarely_accesses_elements),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
