/* Tests the quotas for the guests of one address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "base/mem.h"
#include "net/http/guard/limiter.h"

#define START 1000000 /* The start time in milliseconds. */

enum { HOLDS_MAX = 10, SEATS_MAX = 50, CHANGES_MAX = 90, CODES_MAX = 11, STREAMS_MAX = 20 };
enum { CHANGES_S = 60, CODES_S = 600 };
static const uint64_t limits[QUOTAS_COUNT] = { [QUOTA_HOLDS] = HOLDS_MAX,
                                               [QUOTA_SEATS] = SEATS_MAX,
                                               [QUOTA_CHANGES] = CHANGES_MAX,
                                               [QUOTA_CODES] = CODES_MAX,
                                               [QUOTA_STREAMS] = STREAMS_MAX };

static struct limiter *with_limits(const uint64_t quotas[QUOTAS_COUNT])
{
    struct limiter *v = limiter_new(1);
    limiter_set_limits(v, quotas);
    return v;
}

static void make_v4(uint32_t number, uint8_t out[16])
{
    memset(out, 0, 16);
    out[10] = out[11] = 0xff;
    for (int i = 0; i < 4; i++) {
        out[12 + i] = (uint8_t)(number >> (24 - 8 * i));
    }
}

/* A hold stops counting when it expires or is released. */
static void test_holds_expire_and_release(void **state)
{
    (void)state;
    struct limiter *v = with_limits(limits);
    uint8_t home[16];
    char order[16];
    make_v4(1, home);
    for (unsigned i = 0; i < HOLDS_MAX; i++) {
        assert_int_equal(limiter_wait_seconds(v, home, QUOTA_HOLDS, 1, START), 0);
        (void)snprintf(order, sizeof order, "%u", i);
        limiter_set_hold(v, home, span_of(order), 2, START + 60000 + i, START);
    }
    assert_int_equal(limiter_wait_seconds(v, home, QUOTA_HOLDS, 1, START), 60);
    assert_int_equal(limiter_wait_seconds(v, home, QUOTA_SEATS, SEATS_MAX - 2 * HOLDS_MAX, START),
                     0);
    assert_int_not_equal(
        limiter_wait_seconds(v, home, QUOTA_SEATS, SEATS_MAX - 2 * HOLDS_MAX + 1, START), 0);
    limiter_set_hold(v, home, span_of("7"), 0, 0, START); /* Release one hold. */
    assert_int_equal(limiter_wait_seconds(v, home, QUOTA_HOLDS, 1, START), 0);
    limiter_set_hold(v, home, span_of("8"), 0, 0, START);
    limiter_set_hold(v, home, span_of("8"), 0, 0, START); /* A second release has no effect. */
    assert_int_equal(limiter_wait_seconds(v, home, QUOTA_HOLDS, 2, START), 0);
    assert_int_not_equal(limiter_wait_seconds(v, home, QUOTA_HOLDS, 3, START), 0);
    assert_int_equal(limiter_wait_seconds(v, home, QUOTA_HOLDS, HOLDS_MAX, START + 70000), 0);
    limiter_free(v);
    assert_int_equal(mem_test_live(), 0);
}

/* Each IPv4 address is counted separately, and IPv6 addresses are counted per /64 network. */
static void test_counts_per_network(void **state)
{
    (void)state;
    struct limiter *v = with_limits(limits);
    uint8_t one[16], next[16], v6[16] = { 0x20, 1, 0xd, 0xb8 }, neighbour[16], other[16];
    make_v4(1, one);
    make_v4(2, next);
    memcpy(neighbour, v6, 16);
    memcpy(other, v6, 16);
    neighbour[15] = 1;
    other[7] = 1;
    for (unsigned i = 0; i < CHANGES_MAX; i++) {
        limiter_count(v, one, QUOTA_CHANGES, 1, START);
        limiter_count(v, i % 2 == 0 ? v6 : neighbour, QUOTA_CHANGES, 1, START);
    }
    assert_int_equal(limiter_wait_seconds(v, one, QUOTA_CHANGES, 1, START), CHANGES_S);
    assert_int_equal(limiter_wait_seconds(v, next, QUOTA_CHANGES, 1, START), 0);
    assert_int_equal(limiter_wait_seconds(v, v6, QUOTA_CHANGES, 1, START), CHANGES_S);
    assert_int_equal(limiter_wait_seconds(v, other, QUOTA_CHANGES, 1, START), 0);
    assert_int_equal(
        limiter_wait_seconds(v, one, QUOTA_CHANGES, 1, START + (uint64_t)CHANGES_S * 1000), 0);
    limiter_free(v);
    assert_int_equal(mem_test_live(), 0);
}

/* A repeated code is not counted again, and is allowed even when the quota is used up. */
static void test_repeated_code_counts_once(void **state)
{
    (void)state;
    struct limiter *v = with_limits(limits);
    uint8_t home[16];
    char code[16];
    make_v4(1, home);
    for (unsigned i = 0; i < 3 * CODES_MAX; i++) {
        (void)snprintf(code, sizeof code, "%u", i / 3);
        assert_int_equal(limiter_count_code(v, home, span_of(code), START), 0);
    }
    assert_int_equal(limiter_count_code(v, home, span_of("new"), START), CODES_S);
    assert_int_equal(limiter_count_code(v, home, span_of("0"), START), 0);
    assert_int_equal(limiter_count_code(v, home, span_of("new"), START + (uint64_t)CODES_S * 1000),
                     0);
    limiter_free(v);
    assert_int_equal(mem_test_live(), 0);
}

/* In an on-sale, the usage of the first visitors is still known after all others have arrived. */
static void test_remembers_100000_addresses(void **state)
{
    (void)state;
    struct limiter *v = with_limits(limits);
    uint8_t address[16];
    for (uint32_t i = 0; i < 100000; i++) {
        make_v4(i, address);
        limiter_count(v, address, QUOTA_CHANGES, CHANGES_MAX, START);
    }
    for (uint32_t i = 0; i < 100000; i++) {
        make_v4(i, address);
        assert_int_not_equal(limiter_wait_seconds(v, address, QUOTA_CHANGES, 1, START), 0);
    }
    limiter_free(v);
    assert_int_equal(mem_test_live(), 0);
}

/* The table never exceeds VISITORS_MAX entries, and it keeps recently active addresses. */
static void test_table_size_is_bounded(void **state)
{
    (void)state;
    struct limiter *v = with_limits(limits);
    uint8_t busy[16], address[16];
    make_v4(0, busy);
    for (unsigned i = 0; i < CHANGES_MAX; i++) {
        limiter_count(v, busy, QUOTA_CHANGES, 1, START);
    }
    for (uint32_t i = 1; i <= 2 * VISITORS_MAX; i++) {
        make_v4(i, address);
        limiter_count(v, address, QUOTA_STREAMS, 1, START);
        if (i % 1000 == 0) {
            limiter_count(v, busy, QUOTA_STREAMS, 1, START);
        }
        if (i == VISITORS_MAX) {
            int64_t live = mem_test_live();
            make_v4(3 * VISITORS_MAX, address);
            limiter_count(v, address, QUOTA_STREAMS, 1, START);
            assert_int_equal(mem_test_live(), live);
        }
    }
    assert_int_not_equal(limiter_wait_seconds(v, busy, QUOTA_CHANGES, 1, START), 0);
    make_v4(1, address);
    /* Closing a stream of an evicted address is harmless. */
    limiter_uncount(v, address, QUOTA_STREAMS, 0);
    assert_int_equal(limiter_wait_seconds(v, address, QUOTA_STREAMS, STREAMS_MAX, START), 0);
    limiter_free(v);
    assert_int_equal(mem_test_live(), 0);
}

/* Raising and lowering the limits keeps the holds and codes that were counted. */
static void test_limits_change(void **state)
{
    (void)state;
    uint64_t changed[QUOTAS_COUNT] = { [QUOTA_HOLDS] = 1, [QUOTA_CODES] = 1 };
    struct limiter *v = with_limits(changed);
    uint8_t address[16];
    make_v4(1, address);
    limiter_set_hold(v, address, span_of("one"), 1, START + 1000, START);
    assert_int_equal(limiter_count_code(v, address, span_of("one"), START), 0);
    changed[QUOTA_HOLDS] = changed[QUOTA_CODES] = 2;
    limiter_set_limits(v, changed);
    assert_int_equal(limiter_wait_seconds(v, address, QUOTA_HOLDS, 1, START), 0);
    limiter_set_hold(v, address, span_of("two"), 1, START + 1000, START);
    assert_int_not_equal(limiter_wait_seconds(v, address, QUOTA_HOLDS, 1, START), 0);
    assert_int_equal(limiter_count_code(v, address, span_of("two"), START), 0);
    changed[QUOTA_CODES] = 1;
    limiter_set_limits(v, changed);
    assert_int_equal(limiter_count_code(v, address, span_of("one"), START), 0);
    assert_int_not_equal(limiter_count_code(v, address, span_of("three"), START), 0);
    limiter_free(v);
    assert_int_equal(mem_test_live(), 0);
}

/* Each route of a plugin has its own minute, and uses none of the shop's quotas. */
static void test_routes_count_separately(void **state)
{
    (void)state;
    struct limiter *v = with_limits(limits);
    uint8_t home[16];
    make_v4(1, home);
    for (unsigned i = 0; i < CHANGES_MAX; i++) {
        assert_int_equal(limiter_count_request(v, home, 0, CHANGES_MAX, START), 0);
    }
    assert_int_equal(limiter_count_request(v, home, 0, CHANGES_MAX, START + 1000), 59);
    assert_int_equal(limiter_count_request(v, home, 1, CHANGES_MAX, START), 0);
    assert_int_equal(limiter_wait_seconds(v, home, QUOTA_CHANGES, CHANGES_MAX, START), 0);
    assert_int_equal(limiter_count_request(v, home, 0, CHANGES_MAX, START + 60000), 0);
    limiter_free(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_holds_expire_and_release),
        cmocka_unit_test(test_counts_per_network),
        cmocka_unit_test(test_repeated_code_counts_once),
        cmocka_unit_test(test_limits_change),
        cmocka_unit_test(test_routes_count_separately),
        cmocka_unit_test(test_remembers_100000_addresses),
        cmocka_unit_test(test_table_size_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
