/* Parses time zone files in the TZif format, and looks up UTC offsets in them. tzif_read()
 * validates every count, index and UTC offset in a file, so later lookups cannot fail. */
#include "base/tzif.h"

#include <string.h>

#include "base/text_time.h"

#define HEADER_BYTES 44
#define TYPE_BYTES   6
#define DAY_S        86400
#define MEAN_YEAR_S  31556952
#define OFFSET_MIN_S (-89999) /* The lowest UTC offset that RFC 9636, section 3.2, allows. */
#define OFFSET_MAX_S 93599
#define TIME_MAX_S   ((int64_t)1 << 55) /* Times are clamped to this so that no sum overflows. */

static uint32_t big_endian_32(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

/* Returns the time of transition `i`, in seconds since the Unix epoch. */
static int64_t transition_time(const struct tzif *z, size_t i)
{
    const uint8_t *p = z->times + i * z->time_bytes;
    if (z->time_bytes == 4) {
        return (int32_t)big_endian_32(p);
    }
    return (int64_t)((uint64_t)big_endian_32(p) << 32 | big_endian_32(p + 4));
}

/* Returns the UTC offset, in seconds, from record number `type` in the file's table of local time
 * types. Each record describes one offset that the zone has used, such as its standard or daylight
 * saving time. */
static int32_t type_offset(const struct tzif *z, size_t type)
{
    return (int32_t)big_endian_32(z->types + type * TYPE_BYTES);
}

/* ---- The footer's TZ string, for example "CET-1CEST,M3.5.0,M10.5.0/3" ---- */

struct rule_parser {
    const char *p, *end;
    bool failed;
};

static char peek(const struct rule_parser *r) { return r->p < r->end ? *r->p : 0; }

static bool is_digit(char c) { return c >= '0' && c <= '9'; }

static bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

static bool accept_char(struct rule_parser *r, char c)
{
    bool found = peek(r) == c;
    r->p += found;
    return found;
}

static void expect_char(struct rule_parser *r, char c) { r->failed |= !accept_char(r, c); }

/* Parses up to three digits. The parse fails if there are none or the value is out of range. */
static int parse_number(struct rule_parser *r, int min, int max)
{
    int n = 0, digits = 0;
    for (; digits < 3 && is_digit(peek(r)); digits++) {
        n = n * 10 + (*r->p++ - '0');
    }
    r->failed |= digits == 0 || n < min || n > max;
    return n;
}

/* Skips a time zone abbreviation such as "CET" or "<+03>". Digits and signs are allowed only inside
 * angle brackets. The parse fails if the abbreviation is empty. */
static void skip_abbreviation(struct rule_parser *r)
{
    bool quoted = accept_char(r, '<');
    const char *start = r->p;
    for (char c = peek(r); is_letter(c) || (quoted && (is_digit(c) || c == '+' || c == '-'));
         c = peek(r)) {
        r->p++;
    }
    r->failed |= r->p == start;
    if (quoted) {
        expect_char(r, '>');
    }
}

/* Parses a time of the form [+-]hours[:minutes[:seconds]], and returns it in seconds. The parse
 * fails if the hours exceed hours_max. */
static int32_t parse_clock(struct rule_parser *r, int hours_max)
{
    bool negative = !accept_char(r, '+') && accept_char(r, '-');
    int32_t seconds = parse_number(r, 0, hours_max) * 3600;
    /* Add the optional minutes and seconds. `unit` is 60 for the minutes and then 1 for the
     * seconds. */
    for (int unit = 60; unit > 0 && accept_char(r, ':'); unit /= 60) {
        seconds += parse_number(r, 0, 59) * unit;
    }
    return negative ? -seconds : seconds;
}

/* Parses the start or end of daylight saving time in a POSIX TZ rule, such as ",M3.5.0/2". */
static struct tzif_change parse_change(struct rule_parser *r)
{
    struct tzif_change change = { .time_s = 2 * 3600 }; /* The default time is 02:00. */
    expect_char(r, ',');
    if (accept_char(r, 'M')) { /* Month, week of the month and weekday. */
        change.form = 'M';
        change.month = parse_number(r, 1, 12);
        expect_char(r, '.');
        change.week = parse_number(r, 1, 5);
        expect_char(r, '.');
        change.day = parse_number(r, 0, 6);
    } else if (accept_char(r, 'J')) { /* Day of the year, not counting February 29. */
        change.form = 'J';
        change.day = parse_number(r, 1, 365);
    } else { /* Day of the year, counting February 29. */
        change.day = parse_number(r, 0, 365);
    }
    if (accept_char(r, '/')) {
        change.time_s = parse_clock(r, 167); /* RFC 9636 allows up to 167 hours. */
    }
    return change;
}

/* Parses the POSIX TZ string in z->rule into z's offsets and daylight saving dates. Returns false
 * if it is malformed. POSIX counts offsets west of UTC, so their signs are reversed here. */
static bool parse_rule(struct tzif *z)
{
    struct rule_parser r = { .p = z->rule.data, .end = z->rule.data + z->rule.len };
    skip_abbreviation(&r);
    /* POSIX allows offsets with up to 24 in the hours field. */
    z->standard_s = z->daylight_s = -parse_clock(&r, 24);
    z->has_daylight = r.p < r.end;
    if (z->has_daylight) {
        skip_abbreviation(&r);
        /* By default, daylight saving time is one hour ahead of standard time. */
        z->daylight_s = peek(&r) == ',' ? z->standard_s + 3600 : -parse_clock(&r, 24);
        z->daylight_start = parse_change(&r);
        z->daylight_end = parse_change(&r);
    }
    return !r.failed && r.p == r.end;
}

/* Returns the local time, in seconds since 1970, at which daylight saving time starts or ends in
 * the given year. */
static int64_t change_time(const struct tzif_change *change, int64_t year)
{
    int64_t day;
    if (change->form == 'M') {
        int64_t month_start = days_from_civil(year, change->month, 1);
        int64_t next_month_start =
            days_from_civil(year + change->month / 12, change->month % 12 + 1, 1);
        /* Weekdays count from Sunday = 0. Day 0 (1970-01-01) was a Thursday, so add 4. Adding 7
         * keeps the sum positive for dates before 1970. */
        int64_t start_weekday = (month_start % 7 + 7 + 4) % 7;
        /* Go to the first day of the month with the weekday change->day, then add whole weeks. */
        day = month_start + (change->day - start_weekday + 7) % 7 + (change->week - 1) * 7LL;
        /* Week 5 stands for the last such weekday of the month. If the month has only four of them,
         * `day` is now in the next month, so go back a week. */
        day -= day >= next_month_start ? 7 : 0;
    } else if (change->form == 'J' && change->day >= 60) {
        /* The form 'J' never counts February 29, so its day 60 is always March 1. */
        day = days_from_civil(year, 3, 1) + change->day - 60;
    } else {
        /* change->day is a day of the year. It starts at 1 in the form 'J', and otherwise at 0. */
        day = days_from_civil(year, 1, 1) + change->day - (change->form == 'J');
    }
    return day * DAY_S + change->time_s;
}

/* Returns the UTC offset at `utc_s` according to the zone's yearly daylight saving rule. The most
 * recent clock change determines the offset. A zone without daylight saving time always has its
 * standard offset.
 *
 * If one year's daylight saving time ends exactly when the next year's begins, daylight saving time
 * stays in effect. RFC 9636 uses such a rule to express permanent daylight saving time. */
static int32_t rule_offset(const struct tzif *z, int64_t utc_s)
{
    int64_t estimated_year = 1970 + utc_s / MEAN_YEAR_S, latest_change = INT64_MIN;
    int32_t offset = z->standard_s;
    /* Find the last daylight saving transition up to `utc_s`. Search several years, because
     * `estimated_year` is inexact and the transition can belong to a neighboring year. */
    for (int64_t year = estimated_year - 3; z->has_daylight && year <= estimated_year + 1; year++) {
        int64_t start = change_time(&z->daylight_start, year) - z->standard_s;
        int64_t end = change_time(&z->daylight_end, year) - z->daylight_s;
        if (start <= utc_s && start >= latest_change) {
            latest_change = start;
            offset = z->daylight_s;
        }
        if (end <= utc_s && end >= latest_change) {
            latest_change = end;
            offset = z->standard_s;
        }
    }
    return offset;
}

/* ---- The file ---- */

/* Parses the TZif header at the start of `rest`, points `z` at the data block that follows, and
 * advances `rest` past both. `time_bytes` is the size of a timestamp, 4 or 8. Returns false if the
 * block is malformed or has leap seconds. */
static bool read_block(struct span *rest, size_t time_bytes, struct tzif *z)
{
    const uint8_t *header = (const uint8_t *)rest->data;
    if (rest->len < HEADER_BYTES || memcmp(header, "TZif", 4) != 0) {
        return false;
    }
    /* The header ends with six 32-bit counts (RFC 9636, section 3.1). The first two are the lengths
     * of two arrays of one-byte indicators, which this reader skips. */
    uint64_t indicator_bytes = (uint64_t)big_endian_32(header + 20) + big_endian_32(header + 24);
    uint64_t leap_seconds = big_endian_32(header + 28), transitions = big_endian_32(header + 32);
    uint64_t types = big_endian_32(header + 36), abbreviation_bytes = big_endian_32(header + 40);
    /* Each transition has a timestamp and a one-byte type index, which limits the types to 256. */
    uint64_t total_bytes = HEADER_BYTES + transitions * (time_bytes + 1) + types * TYPE_BYTES +
                           abbreviation_bytes + indicator_bytes;
    if (leap_seconds != 0 || types == 0 || types > 256 || total_bytes > rest->len) {
        return false;
    }
    z->time_bytes = time_bytes;
    z->time_count = (size_t)transitions;
    z->type_count = (size_t)types;
    z->times = header + HEADER_BYTES;
    z->type_indices = z->times + z->time_count * time_bytes;
    z->types = z->type_indices + z->time_count;
    *rest = span_make(rest->data + total_bytes, rest->len - (size_t)total_bytes);
    return true;
}

/* Returns true if all offsets and type indices are in range and the transition times increase. */
static bool block_is_valid(const struct tzif *z)
{
    for (size_t i = 0; i < z->type_count; i++) {
        if (type_offset(z, i) < OFFSET_MIN_S || type_offset(z, i) > OFFSET_MAX_S) {
            return false;
        }
    }
    for (size_t i = 0; i < z->time_count; i++) {
        if (z->type_indices[i] >= z->type_count ||
            (i > 0 && transition_time(z, i) <= transition_time(z, i - 1))) {
            return false;
        }
    }
    return true;
}

/* Parses a TZif file's footer, which is a POSIX TZ string between two newlines, into `z`. Data
 * after the footer is ignored, because later versions of the format may append more. Returns false
 * if the footer is malformed. */
static bool read_footer(struct span rest, struct tzif *z)
{
    const char *end =
        rest.len >= 2 && rest.data[0] == '\n' ? memchr(rest.data + 1, '\n', rest.len - 1) : NULL;
    if (end == NULL) {
        return false;
    }
    z->rule = span_make(rest.data + 1, (size_t)(end - rest.data - 1));
    return z->rule.len == 0 || parse_rule(z);
}

/* Every file starts with a data block that has 4-byte times. In version 2 and later, a second block
 * with 8-byte times and a footer follow. If there is a second block, it is used instead of the
 * first. */
bool tzif_read(struct span bytes, struct tzif *out)
{
    struct span rest = bytes;
    *out = (struct tzif){ 0 };
    if (!read_block(&rest, 4, out)) {
        return false;
    }
    bool version_1 = bytes.data[4] == 0; /* Byte 4 is the version, with 0 for version 1. */
    return (version_1 || (read_block(&rest, 8, out) && read_footer(rest, out))) &&
           block_is_valid(out);
}

/* ---- Lookups ---- */

static int64_t clamp_time(int64_t s)
{
    if (s < -TIME_MAX_S) {
        return -TIME_MAX_S;
    }
    return s > TIME_MAX_S ? TIME_MAX_S : s;
}

int32_t tzif_offset(const struct tzif *z, int64_t utc_s)
{
    /* The search sets `passed` to the number of transitions at or before utc_s. */
    size_t passed = 0, high = z->time_count;
    while (passed < high) {
        size_t middle = passed + (high - passed) / 2;
        if (transition_time(z, middle) <= utc_s) {
            passed = middle + 1;
        } else {
            high = middle;
        }
    }
    /* After the last transition, use the yearly rule if the zone has one. A zone with only a fixed
     * offset has a type_count of 0. For such a zone, rule_offset() returns z->standard_s. */
    if (passed == z->time_count && (z->rule.len > 0 || z->type_count == 0)) {
        return rule_offset(z, clamp_time(utc_s));
    }
    /* Before the first transition, time type 0 applies. */
    return type_offset(z, passed == 0 ? 0 : z->type_indices[passed - 1]);
}

/* Tries every offset that the zone has ever used. */
int64_t tzif_utc(const struct tzif *z, int64_t local_s, bool *skipped)
{
    const int32_t rule_offsets[] = { z->standard_s, z->daylight_s };
    local_s = clamp_time(local_s);
    int64_t earliest = INT64_MAX; /* The earliest UTC time at which the clocks show local_s. */
    /* `after_gap` is the UTC time to return if local_s does not exist, as when daylight saving time
     * begins. This initial value is an estimate, which the loop below can correct. */
    int64_t after_gap = local_s - tzif_offset(z, local_s - OFFSET_MAX_S);
    /* Try each offset in the file's table of local time types, and then the standard and daylight
     * saving offsets of the yearly rule. An offset fits if the zone really uses it at the resulting
     * UTC time. */
    for (size_t i = 0; i < z->type_count + 2; i++) {
        int32_t tried = i < z->type_count ? type_offset(z, i) : rule_offsets[i - z->type_count];
        int32_t actual = tzif_offset(z, local_s - tried);
        if (actual == tried && local_s - tried < earliest) {
            earliest = local_s - tried;
        } else if (actual > tried && tzif_offset(z, local_s - actual) == tried) {
            /* The local time `local_s` does not exist. It falls into the gap that arises when the
             * UTC offset changes from `tried` to `actual`. */
            after_gap = local_s - tried;
        }
    }
    *skipped = earliest == INT64_MAX;
    return *skipped ? after_gap : earliest;
}
