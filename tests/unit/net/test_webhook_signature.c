/* Checks webhook signatures against the test vectors of the Standard Webhooks libraries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "net/webhooks/webhook_signature.h"

#define SECRET "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
#define ID     "msg_p5jXN8AQM9LWM0D4loKWxJek"
#define TIME   1614265330

static void check(const char *const *secrets, struct span body, const char *expected)
{
    struct buf out = BUF_INIT;
    assert_true(webhook_sign((char *const *)secrets, ID, TIME, body, &out));
    buf_put_u8(&out, 0);
    assert_string_equal((const char *)out.data, expected);
    buf_free(&out);
}

static void test_vectors(void **state)
{
    (void)state;
    const char *const secrets[] = { SECRET, NULL };
    char bytes[256];
    for (int i = 0; i < 256; i++) {
        bytes[i] = (char)i;
    }
    check(secrets, span_of("{\"test\": 2432232314}"),
          "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    check(secrets, span_make(bytes, sizeof bytes),
          "v1,sEcZ042G8Crqgxbybb3y0eDxQR3TcfYsk11I1XULhSI=");
}

/* During a rotation both secrets sign. An invalid secret fails. */
static void test_secrets(void **state)
{
    (void)state;
    const char *const two[] = { SECRET, SECRET, NULL };
    check(two, span_of("{\"test\": 2432232314}"),
          "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE= "
          "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    static const char *const bad[] = { "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "whsec_M*", "", NULL };
    for (const char *const *one = bad; *one != NULL; one++) {
        const char *const secrets[] = { *one, NULL };
        struct buf out = BUF_INIT;
        assert_false(webhook_sign((char *const *)secrets, ID, TIME, SPAN_EMPTY, &out));
        buf_free(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vectors),
        cmocka_unit_test(test_secrets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
