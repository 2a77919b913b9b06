/* Parses dates, times, UTC offsets and timestamps. */
#include "base/text_time.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"

/* The smallest number that is read as a timestamp in seconds since 1970. It is a time in September
 * 2001. */
#define EPOCH_SECONDS_MIN 1000000000LL
/* A timestamp of at least this value is read as milliseconds since 1970, not as seconds. As
 * milliseconds, this value is in March 1973. */
#define EPOCH_SECONDS_MAX 100000000000LL

/* The state of the date parser: the unread text, and whether an error has occurred. */
struct date_text {
    struct span rest;
    bool failed;
};

static char next_char(const struct date_text *r) { return r->rest.len > 0 ? r->rest.data[0] : 0; }

static void skip_char(struct date_text *r)
{
    r->rest = span_make(r->rest.data + 1, r->rest.len - 1);
}

/* Consumes the next character if it is one of those in `any`, and returns whether it did. */
static bool take_any(struct date_text *r, const char *any)
{
    char c = next_char(r);
    if (c == 0 || strchr(any, c) == NULL) {
        return false;
    }
    skip_char(r);
    return true;
}

/* Consumes the next character if it occurs in the string `any`. Otherwise, marks the parse as
 * failed. */
static void expect_any(struct date_text *r, const char *any)
{
    r->failed = !take_any(r, any) || r->failed;
}

/* Consumes exactly `digits` digits and returns their value. Marks the parse as failed if there are
 * fewer, or if the value is not between `least` and `most`. */
static int take_number(struct date_text *r, int digits, int least, int most)
{
    int n = 0;
    for (int i = 0; i < digits; i++) {
        char c = next_char(r);
        if (c < '0' || c > '9') {
            r->failed = true;
            return least;
        }
        n = n * 10 + (c - '0');
        skip_char(r);
    }
    r->failed = r->failed || n < least || n > most;
    return n;
}

/* Uses Howard Hinnant's algorithm, which counts years from March, so that a leap day is the last
 * day of a year. */
int64_t days_from_civil(int64_t year, int month, int day)
{
    /* January and February count as the last months of the previous year. */
    year -= month <= 2;
    /* The calendar repeats every 400 years. One such cycle is called an era and has 146097 days. */
    int64_t era = (year >= 0 ? year : year - 399) / 400, year_of_era = year - era * 400;
    int months_since_march = month + (month > 2 ? -3 : 9);
    /* Starting in March, the month lengths repeat every 5 months, which have 153 days in total. */
    int64_t day_of_year = (153 * months_since_march + 2) / 5 + day - 1;
    /* 719468 is the number of days from 0000-03-01 to 1970-01-01. */
    return era * 146097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year -
           719468;
}

/* Parses a date of the form YYYY-MM-DD, and returns it as days since 1970-01-01. */
static int64_t take_days(struct date_text *r)
{
    static const int month_days_max[] = { 31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31 };
    int year = take_number(r, 4, 0, 9999);
    expect_any(r, "-");
    int month = take_number(r, 2, 1, 12);
    expect_any(r, "-");
    int day = take_number(r, 2, 1, 31);
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    if (r->failed || day > month_days_max[month - 1] || (month == 2 && day == 29 && !leap)) {
        r->failed = true;
        return 0;
    }
    return days_from_civil(year, month, day);
}

/* Consumes the optional seconds of a time, such as ":30" or ":30.250", and returns them in
 * milliseconds. Returns 0 if there are none. */
static int64_t take_seconds(struct date_text *r)
{
    if (!take_any(r, ":")) {
        return 0;
    }
    int64_t ms = take_number(r, 2, 0, 59) * 1000;
    if (take_any(r, ".,")) {
        int digits = 0;
        /* `unit` is the place value of the current digit in milliseconds: 100, 10, 1 and then 0.
         * Digits after the third therefore add nothing. */
        for (int unit = 100; next_char(r) >= '0' && next_char(r) <= '9'; unit /= 10, digits++) {
            ms += unit * (next_char(r) - '0');
            skip_char(r);
        }
        r->failed = r->failed || digits == 0;
    }
    return ms;
}

bool text_utc_offset(struct span s, int32_t *offset_s)
{
    struct date_text r = { .rest = s };
    bool west = next_char(&r) == '-';
    expect_any(&r, "+-");
    int minutes = take_number(&r, 2, 0, 23) * 60;
    if (r.rest.len > 0) {
        (void)take_any(&r, ":");
        minutes += take_number(&r, 2, 0, 59);
    }
    if (r.failed || r.rest.len > 0) {
        return false;
    }
    *offset_s = (west ? -minutes : minutes) * 60;
    return true;
}

/* Reads the rest of the text as a zone name, which may be in brackets. */
static struct span take_zone(struct date_text *r)
{
    while (next_char(r) == ' ') {
        skip_char(r);
    }
    if (take_any(r, "[") && r->rest.len > 0 && r->rest.data[r->rest.len - 1] == ']') {
        r->rest.len--; /* Leave out the closing bracket. */
    }
    /* A zone name starts with a letter and has no spaces. */
    r->failed = r->failed || !isalpha((unsigned char)next_char(r)) ||
                memchr(r->rest.data, ' ', r->rest.len) != NULL;
    return r->rest;
}

bool text_date_parse(struct span s, struct written_date *out)
{
    struct date_text r = { .rest = s };
    int32_t offset_s = 0;
    *out = (struct written_date){ .seconds = take_days(&r) * 86400 };
    /* A time follows if the date is followed by 'T' or a space, and then by a digit. */
    out->has_time = r.rest.len > 1 && isdigit((unsigned char)r.rest.data[1]) && take_any(&r, "Tt ");
    if (out->has_time) {
        out->seconds += take_number(&r, 2, 0, 23) * 3600LL;
        expect_any(&r, ":");
        out->seconds += take_number(&r, 2, 0, 59) * 60LL;
        int64_t ms = take_seconds(&r);
        /* An offset must be the whole rest of the text, so r.rest is not advanced past it. */
        out->has_offset =
            span_is(r.rest, "Z") || span_is(r.rest, "z") || text_utc_offset(r.rest, &offset_s);
        out->seconds += ms / 1000 - offset_s;
        out->fraction_ms = (int32_t)(ms % 1000);
    }
    if (!out->has_offset && r.rest.len > 0) {
        out->zone = take_zone(&r);
    }
    return !r.failed;
}

bool text_date_ms(struct span s, int64_t *ms)
{
    struct written_date date;
    if (!text_date_parse(s, &date) || date.zone.len > 0 || date.seconds < 0) {
        return false;
    }
    *ms = date.seconds * 1000 + date.fraction_ms;
    return true;
}

bool text_epoch_ms(struct span s, int64_t *ms)
{
    int64_t n;
    if (!text_int64(s, &n) || n < 0) {
        return false;
    }
    *ms = n >= EPOCH_SECONDS_MIN && n < EPOCH_SECONDS_MAX ? n * 1000 : n;
    return true;
}
