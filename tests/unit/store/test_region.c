/* Tests the allocator of the stores that live only for a while. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/mem.h"
#include "store/tables/region.h"

#define BLOCKS 200

struct block {
    uint8_t *p;
    size_t bytes;
};

static void assert_filled(struct block b, uint8_t value)
{
    assert_int_equal(b.p[0], value);
    assert_int_equal(memcmp(b.p, b.p + 1, b.bytes - 1), 0);
}

/* Blocks of up to 512 KiB, which is more than the first mappings have, come and go at random. */
static void test_blocks_never_overlap(void **state)
{
    (void)state;
    struct block blocks[BLOCKS] = { 0 };
    struct region *r = region_new();
    for (uint64_t step = 0; step < 5000; step++) {
        uint8_t n = (uint8_t)(hash_mix(step, 1) % BLOCKS);
        struct block *b = &blocks[n];
        if (b->p != NULL) {
            assert_filled(*b, n);
            region_release(r, b->p, b->bytes);
        }
        b->bytes = 1 + hash_mix(step, 2) % ((size_t)1 << hash_mix(step, 3) % 20);
        b->p = region_alloc(r, b->bytes);
        assert_int_equal((uintptr_t)b->p % REGION_ALIGN, 0);
        memset(b->p, n, b->bytes);
    }
    region_free(r);
}

static void test_reuses_a_released_block(void **state)
{
    (void)state;
    struct region *r = region_new();
    void *p = region_alloc(r, 50000);
    region_release(r, p, 50000);
    assert_ptr_not_equal(region_alloc(r, 60000), p);
    assert_ptr_equal(region_alloc(r, 50100), p);
    region_free(r);
}

static int residence_error(uint8_t *p)
{
    unsigned char is_resident;
    uint8_t *page = p - (uintptr_t)p % (uintptr_t)sysconf(_SC_PAGESIZE);
    return mincore(page, 1, &is_resident) == 0 ? 0 : errno;
}

static void test_unmaps_all_its_blocks(void **state)
{
    (void)state;
    const int64_t live = mem_test_live();
    const size_t sizes[] = { 1, 300000, 9000000, 1000, 3000000, 3000000 };
    uint8_t *ends[sizeof sizes / sizeof sizes[0]];
    struct region *r = region_new();
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        ends[i] = (uint8_t *)region_alloc(r, sizes[i]) + sizes[i] - 1;
        assert_int_equal(residence_error(ends[i]), 0);
    }
    region_free(r);
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        assert_int_equal(residence_error(ends[i]), ENOMEM);
    }
    assert_int_equal(mem_test_live(), live);
}

static void test_continues_after_a_failed_mapping(void **state)
{
    (void)state;
    struct region *r = region_new();
    uint8_t *first = region_alloc(r, REGION_ALIGN);
    mem_test_fail_at(1);
    assert_null(region_alloc(r, 1000000));
    mem_test_fail_at(0);
    assert_ptr_equal(region_alloc(r, 1), first + REGION_ALIGN);
    assert_non_null(region_alloc(r, 1000000));
    region_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_blocks_never_overlap),
        cmocka_unit_test(test_reuses_a_released_block),
        cmocka_unit_test(test_unmaps_all_its_blocks),
        cmocka_unit_test(test_continues_after_a_failed_mapping),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
