/* This file is linked into every test program. It makes TEST_CASE=PATTERN (with `*` and `?`) select
 * the test cases to run. `./dev t test_buf:truncated` sets that variable. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void choose_cases(void)
{
    cmocka_set_test_filter(getenv("TEST_CASE"));
}
