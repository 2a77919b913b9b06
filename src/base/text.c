/* Validates and parses UTF-8 text, IDs, numbers and durations. */
#include "base/text.h"

#include <string.h>

#include "base/limits.h"

/* Decodes one UTF-8 sequence (RFC 3629: no overlong forms, no surrogates, at most
 * U+10FFFF). Returns its length in bytes, 0 when malformed. */
static size_t utf8_decode(const unsigned char *p, size_t left, uint32_t *cp)
{
    if (p[0] < 0x80) {
        *cp = p[0];
        return 1;
    }
    /* These bytes cannot start a valid sequence. */
    if (p[0] < 0xc2 || p[0] >= 0xf5) {
        return 0;
    }
    /* The first byte gives the length, and each continuation byte (10xxxxxx) adds 6 bits. */
    size_t n = 2u + (p[0] >= 0xe0) + (p[0] >= 0xf0);
    if (left < n) {
        return 0;
    }
    /* The top n + 1 bits of the first byte encode the length, so mask them off. */
    uint32_t v = (uint32_t)(p[0] & (0xff >> (n + 1)));
    for (size_t i = 1; i < n; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
        v = (v << 6) | (p[i] & 0x3f);
    }
    /* Reject overlong forms, values beyond Unicode, and surrogates (0xd800 to 0xdfff). */
    static const uint32_t min_for_length[] = { 0, 0, 0x80, 0x800, 0x10000 };
    if (v < min_for_length[n] || v > 0x10ffff || (v >= 0xd800 && v < 0xe000)) {
        return 0;
    }
    *cp = v;
    return n;
}

static bool is_ascii_word(const unsigned char *eight_bytes)
{
    uint64_t word;
    memcpy(&word, eight_bytes, sizeof word);
    return (word & 0x8080808080808080) == 0;
}

struct span text_utf8_beginning(struct span s)
{
    const unsigned char *p = (const unsigned char *)s.data;
    size_t i = 0;
    while (i < s.len) {
        if (s.len - i >= sizeof(uint64_t) && is_ascii_word(p + i)) {
            i += sizeof(uint64_t);
            continue;
        }
        uint32_t cp;
        /* Most bytes are ASCII, so they skip the slower decoder. */
        size_t n = p[i] < 0x80 ? 1 : utf8_decode(p + i, s.len - i, &cp);
        if (n == 0) {
            break;
        }
        i += n;
    }
    return span_make(s.data, i);
}

bool text_is_utf8(struct span s) { return text_utf8_beginning(s).len == s.len; }

void text_put_character(struct buf *out, uint32_t c)
{
    if (c < 0x80) {
        buf_put_u8(out, (uint8_t)c);
    } else if (c < 0x800) {
        buf_put_u8(out, (uint8_t)(0xc0 | c >> 6));
        buf_put_u8(out, (uint8_t)(0x80 | (c & 0x3f)));
    } else if (c < 0x10000) {
        buf_put_u8(out, (uint8_t)(0xe0 | c >> 12));
        buf_put_u8(out, (uint8_t)(0x80 | (c >> 6 & 0x3f)));
        buf_put_u8(out, (uint8_t)(0x80 | (c & 0x3f)));
    } else {
        buf_put_u8(out, (uint8_t)(0xf0 | c >> 18));
        buf_put_u8(out, (uint8_t)(0x80 | (c >> 12 & 0x3f)));
        buf_put_u8(out, (uint8_t)(0x80 | (c >> 6 & 0x3f)));
        buf_put_u8(out, (uint8_t)(0x80 | (c & 0x3f)));
    }
}

struct span text_beginning(struct span s, size_t bytes_max)
{
    if (s.len <= bytes_max) {
        return s;
    }
    size_t n = bytes_max;
    while (n > 0 && ((unsigned char)s.data[n] & 0xc0) == 0x80) { /* Skip continuation bytes. */
        n--;
    }
    return span_make(s.data, n);
}

/* Returns true for spaces, control characters and other code points that would be invisible in a
 * printed ID. */
static bool is_unprintable(uint32_t cp)
{
    /* Above 0xa0, the ranges are Unicode's spaces, separators and invisible formatting marks. The
     * last test matches the two noncharacters at the end of each plane. */
    return cp <= 0x20 || (cp >= 0x7f && cp <= 0xa0) || cp == 0x1680 ||
           (cp >= 0x2000 && cp <= 0x200f) || (cp >= 0x2028 && cp <= 0x202f) ||
           (cp >= 0x205f && cp <= 0x206f) || cp == 0x3000 || cp == 0xfeff ||
           (cp >= 0xfff0 && cp <= 0xfffb) || (cp & 0xfffe) == 0xfffe;
}

/* A lookup table for the ASCII characters that are allowed in a name. A table is used for speed,
 * because every booking validates IDs. An allowed character maps to itself. Control characters and
 * the five characters in ":*=/," map to a space. */
static const char plain_name[256] = "                                "
                                    " !\"#$%&'() +"
                                    " -. 0123456789 ;< >?"
                                    "@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\\]^_"
                                    "`abcdefghijklmnopqrstuvwxyz{|}~";

/* Returns true if `s` is 1 to `max` bytes of characters that are allowed in names, and does not
 * start with '-'. */
static bool is_name(struct span s, size_t max)
{
    if (s.len == 0 || s.len > max || s.data[0] == '-') {
        return false;
    }
    const unsigned char *p = (const unsigned char *)s.data;
    for (size_t i = 0; i < s.len;) {
        uint32_t cp;
        /* The table maps each allowed ASCII character to itself, and other bytes to a space or
         * 0. */
        if (plain_name[p[i]] > ' ') {
            i++;
            continue;
        }
        /* Any other ASCII character is forbidden. A non-ASCII character must be valid UTF-8 and
         * printable. `n` is the character's length in bytes, or 0 to reject the character. */
        size_t n = p[i] < 0x80 ? 0 : utf8_decode(p + i, s.len - i, &cp);
        if (n == 0 || is_unprintable(cp)) {
            return false;
        }
        i += n;
    }
    return true;
}

bool text_is_id(struct span s) { return is_name(s, ID_BYTES_MAX); }
bool text_is_label(struct span s) { return is_name(s, SEAT_LABEL_BYTES_MAX); }

bool text_int64(struct span s, int64_t *out)
{
    size_t i = 0;
    bool negative = s.len > 0 && s.data[0] == '-';
    if (negative) {
        i = 1;
    }
    if (i == s.len) {
        return false;
    }
    uint64_t magnitude = 0;
    uint64_t limit = negative ? (uint64_t)INT64_MAX + 1 : (uint64_t)INT64_MAX;
    for (; i < s.len; i++) {
        if (s.data[i] < '0' || s.data[i] > '9') {
            return false;
        }
        uint64_t digit = (uint64_t)(s.data[i] - '0');
        if (magnitude > (limit - digit) / 10) { /* The next step would exceed the limit. */
            return false;
        }
        magnitude = magnitude * 10 + digit;
    }
    *out = negative ? (int64_t)(0 - magnitude) : (int64_t)magnitude;
    return true;
}

bool text_long_duration_ms(struct span s, uint64_t *ms)
{
    static const struct {
        const char *unit;
        uint64_t ms;
    } units[] = { { "ms", 1 }, { "s", 1000 }, { "m", 60000 }, { "h", 3600000 }, { "d", 86400000 } };
    const uint64_t cap_ms = 1ull << 52;
    size_t digits = 0;
    uint64_t n = 0;
    for (; digits < s.len && s.data[digits] >= '0' && s.data[digits] <= '9'; digits++) {
        n = n > cap_ms ? n : n * 10 + (uint64_t)(s.data[digits] - '0');
    }
    uint64_t factor = digits == s.len ? 1000 : 0; /* It stays 0 for an unknown unit. */
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (span_is(span_make(s.data + digits, s.len - digits), units[i].unit)) {
            factor = units[i].ms;
        }
    }
    if (digits == 0 || factor == 0) {
        return false;
    }
    *ms = n > cap_ms / factor ? cap_ms : n * factor;
    return true;
}

bool text_duration_ms(struct span s, uint64_t *ms)
{
    return text_long_duration_ms(s, ms) && *ms <= 10ull * 366 * 86400000;
}

static char to_lower(char c) { return c >= 'A' && c <= 'Z' ? (char)(c + 32) : c; }

bool text_ieq(struct span a, struct span b)
{
    if (a.len != b.len) {
        return false;
    }
    for (size_t i = 0; i < a.len; i++) {
        if (a.data[i] != b.data[i] && to_lower(a.data[i]) != to_lower(b.data[i])) {
            return false;
        }
    }
    return true;
}

bool text_bool(struct span s, bool *out)
{
    static const char *const yes[] = { "true", "yes", "on", "1" };
    static const char *const no[] = { "false", "no", "off", "0" };
    for (size_t i = 0; i < sizeof yes / sizeof yes[0]; i++) {
        *out = text_ieq(s, span_of(yes[i]));
        if (*out || text_ieq(s, span_of(no[i]))) {
            return true;
        }
    }
    return false;
}

unsigned text_distance(struct span a, struct span b, unsigned most)
{
    size_t longer = a.len > b.len ? a.len : b.len, shorter = a.len > b.len ? b.len : a.len;
    if (longer > TEXT_DISTANCE_MAX || longer - shorter > most) {
        return most + 1;
    }
    /* Cell j of row i is the distance between the first i bytes of `a` and the first j bytes of
     * `b`. Only the last three rows are kept. */
    unsigned rows[3][TEXT_DISTANCE_MAX + 2];
    for (size_t j = 0; j <= b.len; j++) {
        rows[0][j] = (unsigned)j;
    }
    for (size_t i = 1; i <= a.len; i++) {
        unsigned *row = rows[i % 3], *one_above = rows[(i + 2) % 3], *two_above = rows[(i + 1) % 3];
        row[0] = (unsigned)i;
        for (size_t j = 1; j <= b.len; j++) {
            char x = to_lower(a.data[i - 1]), y = to_lower(b.data[j - 1]);
            /* Take the cheapest of a substitution, a deletion, an insertion, and a swap of two
             * adjacent characters. */
            unsigned best = one_above[j - 1] + (x != y);
            best = one_above[j] + 1 < best ? one_above[j] + 1 : best;
            best = row[j - 1] + 1 < best ? row[j - 1] + 1 : best;
            if (i > 1 && j > 1 && x == to_lower(b.data[j - 2]) && to_lower(a.data[i - 2]) == y &&
                two_above[j - 2] + 1 < best) {
                best = two_above[j - 2] + 1;
            }
            row[j] = best;
        }
    }
    return rows[a.len % 3][b.len];
}

const char *text_nearest(struct span word, const char *const *names)
{
    const char *best = NULL;
    /* A match may differ by one edit, plus one more for every three bytes of `word`. After the
     * first match, only a strictly closer name replaces `best`. */
    unsigned best_distance = 1 + (unsigned)(word.len / 3);
    for (; *names != NULL; names++) {
        unsigned d = text_distance(word, span_of(*names), best_distance);
        if (d <= best_distance && (best == NULL || d < best_distance)) {
            best = *names;
            best_distance = d;
        }
    }
    return best;
}

int text_hex_digit(char c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    c = (char)(c | 0x20);
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Returns true if `c` can appear after the @ of an email address: a letter (`| 32` converts it to
 * lower case), a digit, a dot, a hyphen or a non-ASCII byte. */
static bool is_domain_byte(char c)
{
    return (unsigned char)c >= 128 || (c >= '0' && c <= '9') ||
           ((c | 32) >= 'a' && (c | 32) <= 'z') || c == '.' || c == '-';
}

/* Returns true if `c` can appear before the @ of an email address. */
static bool is_local_byte(char c)
{
    return is_domain_byte(c) || (c != 0 && strchr("_+'", c) != NULL);
}

struct span text_next_address(struct span *text)
{
    const char *end = text->data + text->len;
    for (const char *at; text->len > 0 && (at = memchr(text->data, '@', text->len)) != NULL;) {
        /* Extend the range [from, to) from the '@' to the whole email address. Leave out the
         * surrounding punctuation: leading dots and apostrophes, and trailing dots. */
        const char *from = at, *to = at + 1;
        while (from > text->data && is_local_byte(from[-1])) {
            from--;
        }
        while (from < at && (*from == '.' || *from == '\'')) {
            from++;
        }
        while (to < end && is_domain_byte(*to)) {
            to++;
        }
        *text = span_make(to, (size_t)(end - to));
        while (to[-1] == '.') {
            to--;
        }
        /* An address needs text before the '@' and a dot in the domain. */
        if (from < at && memchr(at, '.', (size_t)(to - at)) != NULL) {
            return span_make(from, (size_t)(to - from));
        }
    }
    return SPAN_EMPTY;
}
