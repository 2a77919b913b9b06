/* Tests users and passwords, the allowlist of outgoing addresses, and protocol detection on new
 * connections. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/mem.h"
#include "net/access.h"
#include "net/outgoing/allowed_addresses.h"
#include "net/sniff.h"

static enum access_result check(const struct access *a, const char *name, const char *password,
                                struct policy_user *user)
{
    return access_check(a, span_of(name), span_of(password), user);
}

/* An unauthenticated client has admin access if there are no users, and public access otherwise. */
static void test_anonymous_access_level(void **state)
{
    (void)state;
    struct error e;
    struct access *a = access_new();
    assert_int_equal(access_anonymous(NULL).access, ACCESS_ADMIN);
    assert_int_equal(access_anonymous(a).access, ACCESS_ADMIN);
    assert_int_equal(access_add(a, "ann", "pw", ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(access_anonymous(a).access, ACCESS_PUBLIC);
    access_free(a);
}

/* The correct password returns the user with its access level and roles. Anything else is
 * rejected. */
static void test_plain_text_password(void **state)
{
    (void)state;
    struct error e;
    struct policy_user u = { .name = { "", 0 } };
    const char *roles[] = { "desk", "vip", NULL };
    struct access *a = access_new();
    assert_int_equal(access_add(a, "ann", "pw", ACCESS_OPERATOR, roles, &e), 0);
    assert_int_equal(access_add(a, "bob", "pw2", ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(check(a, "ann", "pw", &u), ACCESS_GRANTED);
    assert_true(span_is(u.name, "ann"));
    assert_int_equal(u.access, ACCESS_OPERATOR);
    assert_string_equal(u.roles[1], "vip");
    assert_null(u.roles[2]);
    assert_int_equal(check(a, "ann", "pw2", &u), ACCESS_DENIED);
    assert_int_equal(check(a, "ann", "", &u), ACCESS_DENIED);
    assert_int_equal(check(a, "", "pw", &u), ACCESS_DENIED);
    assert_int_equal(check(a, "eve", "pw", &u), ACCESS_DENIED);
    access_free(a);
}

/* Runs all steps of a check against hashed passwords. */
static bool check_slow(struct access *a, struct span name, struct span password)
{
    struct access_attempt t;
    struct policy_user u;
    access_attempt_begin(a, name, &t);
    access_attempt_run(&t, password);
    return access_attempt_end(a, &t, password, &u) == ACCESS_GRANTED;
}

/* A reload keeps unchanged accounts, and retires those whose password or rights differ. A check
 * that was running for a retired account starts again. */
static void test_reload_retires_changed_accounts(void **state)
{
    (void)state;
    struct error e;
    char hash[ACCESS_HASH_BYTES];
    struct policy_user old, kept, bob;
    struct access_attempt t;
    struct access *a = access_new(), *next = access_new_like(a);
    assert_int_equal(access_hash(span_of("pw"), 1000, hash, &e), 0);
    assert_int_equal(access_add(a, "ann", "old", ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(access_add_password(a, "ann", "new", &e), 0);
    assert_int_equal(access_add(a, "bob", hash, ACCESS_ADMIN, NULL, &e), 0);
    assert_int_equal(check(a, "ann", "old", &old), ACCESS_GRANTED);
    assert_int_equal(check(a, "ann", "new", &kept), ACCESS_GRANTED);
    access_attempt_begin(a, span_of("bob"), &t);

    assert_int_equal(access_add(next, "ann", "new", ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(access_add(next, "bob", hash, ACCESS_CLIENT, NULL, &e), 0);
    access_replace(a, next);
    assert_true(access_is_retired(a, &old));
    assert_false(access_is_retired(a, &kept));
    assert_int_equal(check(a, "ann", "old", &old), ACCESS_SLOW);
    assert_false(check_slow(a, span_of("ann"), span_of("old")));
    access_attempt_run(&t, span_of("pw"));
    assert_int_equal(access_attempt_end(a, &t, span_of("pw"), &bob), ACCESS_SLOW);
    assert_true(check_slow(a, span_of("bob"), span_of("pw")));
    assert_int_equal(check(a, "bob", "pw", &bob), ACCESS_GRANTED);
    assert_int_equal(bob.access, ACCESS_CLIENT);
    access_free(a);
}

/* A hashed password needs the slow check only once. After that, it is cached. */
static void test_hashed_password_is_cached(void **state)
{
    (void)state;
    struct error e;
    struct policy_user u = { .name = { "", 0 } };
    struct access *a = access_new();
    assert_int_equal(access_add(a, "slow",
                                "pbkdf2-sha256$1000$00ff$"
                                "8106be460633297de9fa5b3a99e16b7341cf44d2b5eba5230ade70da13705570",
                                ACCESS_ADMIN, NULL, &e),
                     0);
    assert_int_equal(check(a, "slow", "slow", &u), ACCESS_SLOW);
    assert_false(check_slow(a, span_of("slow"), span_of("slo")));
    assert_false(check_slow(a, span_of("eve"), span_of("slow")));
    assert_true(check_slow(a, span_of("slow"), span_of("slow")));
    assert_int_equal(check(a, "slow", "slow", &u), ACCESS_GRANTED);
    assert_int_equal(check(a, "slow", "wrong", &u), ACCESS_SLOW);
    access_free(a);
}

/* If any password is hashed, every rejection takes the slow check. Otherwise the response time
 * would reveal the users whose passwords are in plain text. */
static void test_rejections_take_equally_long(void **state)
{
    (void)state;
    struct error e;
    struct policy_user u;
    char hash[ACCESS_HASH_BYTES];
    struct access *a = access_new();
    assert_int_equal(access_hash(span_of("pw"), 1000, hash, &e), 0);
    assert_int_equal(access_add(a, "ann", "plain", ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(access_add(a, "bob", hash, ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(check(a, "eve", "wrong", &u), ACCESS_SLOW);
    assert_int_equal(check(a, "ann", "wrong", &u), ACCESS_SLOW);
    assert_false(check_slow(a, span_of("ann"), span_of("pw")));
    assert_int_equal(check(a, "ann", "plain", &u), ACCESS_GRANTED);
    access_free(a);
}

/* An invalid name, an empty password, a duplicate user and a malformed hash are rejected. */
static void test_rejects_invalid_users(void **state)
{
    (void)state;
    struct error e;
    struct access *a = access_new();
    assert_int_equal(access_add(a, "", "pw", ACCESS_CLIENT, NULL, &e), ERR_BADARG);
    assert_int_equal(access_add(a, "a b", "pw", ACCESS_CLIENT, NULL, &e), ERR_BADARG);
    assert_int_equal(access_add(a, "ann", "", ACCESS_CLIENT, NULL, &e), ERR_BADARG);
    assert_int_equal(access_add(a, "ann", "pw", ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(access_add(a, "ann", "pw", ACCESS_CLIENT, NULL, &e), ERR_BADARG);
    static const char *const hashes[] = { "pbkdf2-sha256$",         "pbkdf2-sha256$0$00$00",
                                          "pbkdf2-sha256$1$0$00",   "pbkdf2-sha256$1$00$zz",
                                          "pbkdf2-sha256$1$00$001", "pbkdf2-sha256$x$00$00" };
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++) {
        assert_int_equal(access_add(a, "bob", hashes[i], ACCESS_CLIENT, NULL, &e), ERR_BADARG);
    }
    assert_int_equal(access_count(a), 1);
    access_free(a);
}

/* The first bytes determine the protocol, and the detector never waits for more bytes than it
 * needs. */
static void test_detects_protocol(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        size_t len;
        enum sniff protocol;
        size_t need;
    } cases[] = {
        { "", 0, SNIFF_MORE, 1 },
        { "*1\r\n", 4, SNIFF_RESP, 0 },
        { "PING\r\n", 6, SNIFF_RESP, 0 },
        { "hold 1", 6, SNIFF_RESP, 0 },
        { "\0", 1, SNIFF_MORE, 8 },
        { "\0USHER1\n", 8, SNIFF_PEER, 0 },
        { "\0USHER2\n", 8, SNIFF_RESP, 0 },
        { "\0USHER1\nmore", 12, SNIFF_PEER, 0 },
        { "G", 1, SNIFF_MORE, 5 },
        { "GET ", 4, SNIFF_MORE, 5 },
        { "GET /", 5, SNIFF_HTTP, 0 },
        { "GET key\r\n", 9, SNIFF_RESP, 0 },
        { "POST /v1/hold HTTP/1.1\r\n", 24, SNIFF_HTTP, 0 },
        { "DELETE /", 8, SNIFF_HTTP, 0 },
        { "\x16\x03\x01", 3, SNIFF_TLS, 0 },
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        size_t need = 0;
        assert_int_equal(sniff(cases[i].bytes, cases[i].len, &need), cases[i].protocol);
        if (cases[i].protocol == SNIFF_MORE) {
            assert_int_equal(need, cases[i].need);
        }
    }
}

static int no_leaks(void **state)
{
    (void)state;
    assert_int_equal(mem_test_live(), 0);
    return 0;
}

/* A hash from access_hash() accepts its password. An unknown name takes the same slow path as a
 * known one. */
static void test_generated_hash_verifies(void **state)
{
    (void)state;
    struct error e;
    char hash[ACCESS_HASH_BYTES], again[ACCESS_HASH_BYTES];
    struct policy_user u = { .name = { "", 0 } };
    struct access *a = access_new();
    assert_int_equal(access_hash(span_of("pw"), 1000, hash, &e), 0);
    assert_int_equal(access_hash(span_of("pw"), 1000, again, &e), 0);
    assert_string_not_equal(hash, again);
    assert_int_equal(access_hash(span_of(""), 1000, again, &e), ERR_BADARG);
    assert_int_equal(check(a, "eve", "pw", &u), ACCESS_DENIED);
    assert_int_equal(access_add(a, "ann", hash, ACCESS_CLIENT, NULL, &e), 0);
    assert_int_equal(check(a, "ann", "pw", &u), ACCESS_SLOW);
    assert_true(check_slow(a, span_of("ann"), span_of("pw")));
    assert_false(check_slow(a, span_of("ann"), span_of("PW")));
    assert_int_equal(check(a, "eve", "pw", &u), ACCESS_SLOW);
    assert_false(check_slow(a, span_of("eve"), span_of("pw")));
    access_free(a);
}

/* An address that is stored without its CA file would trust the system's CAs. */
static void test_allowed_address_keeps_its_ca_or_fails(void **state)
{
    (void)state;
    struct error e;
    struct allowed_addresses *a = allowed_new();
    int code = ERR_NOMEM;
    for (uint64_t n = 1; code == ERR_NOMEM; n++) {
        mem_test_fail_at(n);
        code = allowed_add(a, "https://venue.example", "ca.pem", &e);
    }
    mem_test_fail_at(0);
    CURLU *url;
    const char *ca;
    assert_int_equal(allowed_find(a, "https://venue.example/a", &url, &ca, &e), 0);
    assert_non_null(ca);
    curl_url_cleanup(url);
    allowed_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_anonymous_access_level, no_leaks),
        cmocka_unit_test_teardown(test_plain_text_password, no_leaks),
        cmocka_unit_test_teardown(test_hashed_password_is_cached, no_leaks),
        cmocka_unit_test_teardown(test_rejections_take_equally_long, no_leaks),
        cmocka_unit_test_teardown(test_reload_retires_changed_accounts, no_leaks),
        cmocka_unit_test_teardown(test_rejects_invalid_users, no_leaks),
        cmocka_unit_test_teardown(test_generated_hash_verifies, no_leaks),
        cmocka_unit_test_teardown(test_allowed_address_keeps_its_ca_or_fails, no_leaks),
        cmocka_unit_test(test_detects_protocol),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
