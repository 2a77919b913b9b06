/* Tests the TZif reader with every form of footer rule, and with seeded random damage. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text_time.h"
#include "base/tzif.h"

#define HOUR 3600

static void put_big_endian(struct buf *b, uint64_t value, int bytes)
{
    for (int i = bytes - 1; i >= 0; i--) {
        buf_put_u8(b, (uint8_t)(value >> (i * 8)));
    }
}

/* Writes a block with the offset +02:00, then +01:00 from 1e9 seconds, and +03:00 from 1.1e9. */
static void put_block(struct buf *b, char version, int time_bytes)
{
    static const char zeros[27];
    buf_put_str(b, "TZif");
    buf_put_u8(b, (uint8_t)version);
    buf_put(b, zeros, sizeof zeros);
    put_big_endian(b, 2, 4);
    put_big_endian(b, 3, 4);
    put_big_endian(b, 1, 4);
    put_big_endian(b, 1000000000, time_bytes);
    put_big_endian(b, 1100000000, time_bytes);
    put_big_endian(b, 0x0102, 2);
    put_big_endian(b, (uint64_t)2 * HOUR << 16, 6);
    put_big_endian(b, (uint64_t)1 * HOUR << 16, 6);
    put_big_endian(b, (uint64_t)3 * HOUR << 16, 6);
    buf_put_u8(b, 0);
}

/* Returns a version 3 file with this footer, or a version 1 file if `rule` is NULL. */
static struct buf file_with(const char *rule)
{
    struct buf b = BUF_INIT;
    put_block(&b, rule != NULL ? '3' : 0, 4);
    if (rule != NULL) {
        put_block(&b, '3', 8);
        buf_printf(&b, "\n%s\n", rule);
    }
    return b;
}

static int64_t seconds(const char *text)
{
    int64_t ms = 0;
    assert_true(text_date_ms(span_of(text), &ms));
    return ms / 1000;
}

static void test_uses_the_transitions_without_a_rule(void **state)
{
    (void)state;
    const char *const rules[] = { NULL, "" };
    for (size_t i = 0; i < 2; i++) {
        struct buf b = file_with(rules[i]);
        struct tzif z;
        assert_true(tzif_read(buf_span(&b), &z));
        assert_int_equal(tzif_offset(&z, 999999999), 2 * HOUR);
        assert_int_equal(tzif_offset(&z, 1000000000), HOUR);
        assert_int_equal(tzif_offset(&z, INT64_MAX), 3 * HOUR);
        buf_free(&b);
    }
}

static void test_follows_every_form_of_rule(void **state)
{
    (void)state;
    static const struct {
        const char *rule, *change_utc;
        int before, after;
    } cases[] = {
        { "CET-1CEST,M3.5.0,M10.5.0/3", "2050-03-27 01:00", HOUR, 2 * HOUR },
        { "IST-1GMT0,M10.5.0,M3.5.0/1", "2050-10-30 01:00", HOUR, 0 },
        { "<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2050-03-27 01:00", -2 * HOUR, -HOUR },
        { "EET-2EEST,M3.4.4/50,M10.4.4/50", "2050-03-26 00:00", 2 * HOUR, 3 * HOUR },
        { "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "2050-04-02 15:00", 11 * HOUR, 37800 },
        { "AAA0BBB,J60/0,J300", "2048-03-01 00:00", 0, HOUR },
        { "AAA0BBB,59/0,300", "2048-02-29 00:00", 0, HOUR },
        { "AAA-13BBB,J1/0,J100", "2049-12-31 11:00", 13 * HOUR, 14 * HOUR },
        { "EST5EDT,0/0,J365/25", "2050-01-01 05:00", -4 * HOUR, -4 * HOUR },
        { "XXX3EDT4,0/0,J365/23", "2050-01-01 03:00", -4 * HOUR, -4 * HOUR },
        { "<+0545>-5:45:30", "2050-01-01 00:00", 20730, 20730 },
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf b = file_with(cases[i].rule);
        struct tzif z;
        assert_true(tzif_read(buf_span(&b), &z));
        assert_int_equal(tzif_offset(&z, seconds(cases[i].change_utc) - 1), cases[i].before);
        assert_int_equal(tzif_offset(&z, seconds(cases[i].change_utc)), cases[i].after);
        buf_free(&b);
    }
}

static void test_rejects_malformed_rules_and_truncated_files(void **state)
{
    (void)state;
    static const char *const rules[] = { "CET",
                                         "-1",
                                         "<+01-1",
                                         "CET-25",
                                         "CET-1CEST",
                                         "CET-1CEST,M3.5.0",
                                         "CET-1CEST,M13.5.0,M10.5.0",
                                         "CET-1CEST,J0,J9",
                                         "CET-1CEST,M3.5.0/168,M10.5.0",
                                         "CET-1CEST,M3.5.0,M10.5.0," };
    struct tzif z;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        struct buf b = file_with(rules[i]);
        assert_false(tzif_read(buf_span(&b), &z));
        buf_free(&b);
    }
    struct buf b = file_with("CET-1");
    for (size_t len = 0; len < b.len; len++) {
        assert_false(tzif_read(span_make((const char *)b.data, len), &z));
    }
    buf_free(&b);
}

static uint64_t next_random(uint64_t *x)
{
    *x ^= *x << 13;
    *x ^= *x >> 7;
    *x ^= *x << 17;
    return *x;
}

/* Any file that is accepted must give plausible offsets, and conversions that undo each other. */
static void check_lookups(const struct tzif *z, uint64_t *seed)
{
    bool skipped;
    (void)tzif_utc(z, INT64_MIN, &skipped);
    (void)tzif_utc(z, INT64_MAX, &skipped);
    for (int i = 0; i < 4; i++) {
        int64_t utc = (int64_t)(next_random(seed) % 8000000000) - 2000000000;
        int64_t local = utc + tzif_offset(z, utc), first = tzif_utc(z, local, &skipped);
        assert_true(llabs(local - utc) < 26LL * HOUR);
        assert_true(!skipped && first <= utc);
        assert_true(first + tzif_offset(z, first) == local);
    }
}

static void test_survives_random_damage(void **state)
{
    (void)state;
    static const char rule_chars[] = "0123456789,./:+-<>JM\n";
    struct buf files[] = { file_with(NULL), file_with("CET-1CEST,M3.5.0,M10.5.0/3"),
                           file_with("<-02>2:30<-01>1,J60/-167,300/167:59:59") };
    uint64_t seed = 9636;
    int accepted = 0;
    for (int round = 0; round < 60000; round++) {
        const struct buf *file = &files[round % 3];
        size_t len = round % 7 == 0 ? 1 + next_random(&seed) % file->len : file->len;
        char *copy = malloc(len); /* The exact size lets the sanitizer see any read past the end. */
        assert_non_null(copy);
        memcpy(copy, file->data, len);
        for (uint64_t n = 1 + next_random(&seed) % 4; n > 0; n--) {
            uint64_t r = next_random(&seed);
            copy[r % len] = (char)(r >> 63 ? (int)(r >> 32 & 0x7f) * 2 + (int)(r >> 40 & 1)
                                           : rule_chars[(r >> 32) % (sizeof rule_chars - 1)]);
        }
        struct tzif z;
        if (tzif_read(span_make(copy, len), &z)) {
            check_lookups(&z, &seed);
            accepted++;
        }
        free(copy);
    }
    assert_in_range(accepted, 5000, 55000);
    for (size_t i = 0; i < 3; i++) {
        buf_free(&files[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_uses_the_transitions_without_a_rule),
        cmocka_unit_test(test_follows_every_form_of_rule),
        cmocka_unit_test(test_rejects_malformed_rules_and_truncated_files),
        cmocka_unit_test(test_survives_random_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
