/* Tests the generator of order IDs against a published test vector, and checks that it is
 * reproducible. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sandbox/random.h"

/* Checks the first block of ChaCha with 12 rounds and an all-zero 256-bit key and nonce, against
 * TC1 of the Internet-Draft draft-strombergson-chacha-test-vectors-01. */
static void test_chacha_test_vector(void **state)
{
    (void)state;
    static const uint64_t want[] = {
        0x53f955076a9af49b, 0xd583265f12ce1f81, 0x1474e049bbc32904, 0x5f15ae2ea589007e,
        0xc0e37ad279f86405, 0x798cfaac3428e82c, 0x1969dea02c9f623a, 0xbe2613412fe80b61,
    };
    struct random r;
    memset(&r, 0, sizeof(r));
    r.used = 16;
    for (size_t i = 0; i < sizeof(want) / sizeof(want[0]); i++) {
        assert_int_equal(random_u64(&r), want[i]);
    }
    assert_int_equal(r.counter, 1);
}

/* Two hundred IDs, which span forty cipher blocks, are unique, use only valid digits, and depend
 * only on the seed. */
static void test_ids_are_unique_and_reproducible(void **state)
{
    (void)state;
    static char id[200][ORDER_ID_BYTES];
    const uint64_t seed[2] = { 1, 2 };
    struct random a, b;
    random_init(&a, seed);
    random_init(&b, seed);
    for (int i = 0; i < 200; i++) {
        char again[ORDER_ID_BYTES];
        random_order_id(&a, id[i]);
        random_order_id(&b, again);
        assert_memory_equal(id[i], again, ORDER_ID_BYTES);
        for (int k = 0; k < i; k++) {
            assert_memory_not_equal(id[i], id[k], ORDER_ID_BYTES);
        }
        for (int k = 0; k < ORDER_ID_BYTES; k++) {
            assert_non_null(memchr("0123456789ABCDEFGHJKMNPQRSTVWXYZ", id[i][k], 32));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chacha_test_vector),
        cmocka_unit_test(test_ids_are_unique_and_reproducible),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
