/* Tests the prefaulting of new heap pages. The test calls sbrk() itself, because a sanitizer's
 * malloc() does not use that heap. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/heap_pad.h"

static bool is_resident(char *at)
{
    unsigned char state = 0;
    assert_int_equal(mincore(at - (uintptr_t)at % (uintptr_t)getpagesize(), 1, &state), 0);
    return (state & 1) != 0;
}

/* Only the pages at the end of the heap are prefaulted, and their contents are preserved. */
static void test_prefaults_end_of_heap(void **state)
{
    (void)state;
    const intptr_t pad = HEAP_PAD_BYTES;
    heap_pad_start();
    char *grown = sbrk(2 * pad), *written = grown + pad + pad / 4,
         *late = grown + 2 * pad - pad / 8;
    *written = 'x';
    for (int i = 0; i < 2000 && !is_resident(late); i++) {
        (void)usleep(10000);
    }
    assert_true(is_resident(late));
    assert_false(is_resident(grown + pad / 2));
    assert_int_equal(*written, 'x');
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_prefaults_end_of_heap) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
