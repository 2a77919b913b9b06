/* Tests base64 encoding and decoding, including the rejection of invalid input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/base64.h"

/* The examples of RFC 4648. */
static void test_rfc_4648_examples(void **state)
{
    static const char *const pairs[][2] = {
        { "", "" },        { "f", "Zg==" },        { "fo", "Zm8=" },
        { "foo", "Zm9v" }, { "foob", "Zm9vYg==" }, { "foobar", "Zm9vYmFy" }
    };
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct buf text = BUF_INIT, bytes = BUF_INIT;
        base64_put(&text, span_of(pairs[i][0]));
        assert_true(span_is(buf_span(&text), pairs[i][1]));
        assert_true(base64_read(&bytes, buf_span(&text)));
        assert_true(span_is(buf_span(&bytes), pairs[i][0]));
        buf_free(&text);
        buf_free(&bytes);
    }
}

static void test_rejects_invalid_input(void **state)
{
    static const char *const wrong[] = { "Zg=",  "Z===", "Zg==Zg==", "Zm9!",
                                         "=m9v", "Zg=v", "Zm9\xff" };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct buf bytes = BUF_INIT;
        assert_false(base64_read(&bytes, span_of(wrong[i])));
        buf_free(&bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_rfc_4648_examples),
                                        cmocka_unit_test(test_rejects_invalid_input) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
