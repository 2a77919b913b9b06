#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "script/fingerprints.h"

static int64_t fingerprint(char *secret, char *value)
{
    char path[] = "users";
    struct config_setting setting = { .path = path, .text = value };
    struct config profile = { .secrets = (char *[]){ secret, NULL },
                              .settings = &setting,
                              .settings_count = 1 };
    struct cluster_vitals vitals = { 0 };
    fingerprints_report(&profile, &vitals);
    return fingerprints_find(&vitals, path);
}

static void test_depends_on_value_and_secret(void **state)
{
    (void)state;
    char one[] = "one", other[] = "other";
    assert_int_equal(fingerprint(one, one), fingerprint(one, one));
    assert_int_not_equal(fingerprint(one, one), fingerprint(one, other));
    assert_int_not_equal(fingerprint(one, one), fingerprint(other, one));
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_depends_on_value_and_secret) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
