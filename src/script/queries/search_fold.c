/* Normalizes (folds) text for searching, mainly by removing case and accents. See search_fold.h.
 * Any input is accepted, and the only possible failure is that the output buffer runs out of
 * memory. */
#include "script/queries/search_fold.h"

#include <string.h>
#include <utf8proc.h>

#include "base/text.h"

/* ---- International domain names ---- */

#define LABEL_BYTES_MAX 63 /* The longest label of a domain name (RFC 1035). */
#define CODE_POINT_MAX  0x10ffff
static const char label_prefix[] = "xn--";

/* The parameters of Punycode (RFC 3492, section 5). */
enum { BASE = 36, TMIN = 1, TMAX = 26, SKEW = 38, DAMP = 700, FIRST_BIAS = 72, FIRST_POINT = 128 };

/* Returns the value of a Punycode digit: 0 to 25 for a letter in either case, and 26 to 35 for 0 to
 * 9. Returns BASE for any other character. */
static uint32_t punycode_digit(char c)
{
    if (c >= '0' && c <= '9') {
        return (uint32_t)(c - '0' + 26);
    }
    int lower = c | 0x20;
    return lower >= 'a' && lower <= 'z' ? (uint32_t)(lower - 'a') : BASE;
}

/* Returns the Punycode bias for decoding the next delta (RFC 3492, section 6.1). `count` is the
 * number of code points decoded so far, and `first` is true for the first delta. */
static uint64_t adapt_bias(uint64_t delta, size_t count, bool first)
{
    uint64_t bias = 0;
    delta /= first ? DAMP : 2;
    delta += delta / count;
    for (; delta > (BASE - TMIN) * TMAX / 2; bias += BASE) {
        delta /= BASE - TMIN;
    }
    return bias + (BASE - TMIN + 1) * delta / (delta + SKEW);
}

/* Reads one variable-length Punycode number (RFC 3492, section 3.3) from `code` at offset *at into
 * *delta, and advances *at. Returns false if the number is malformed. */
static bool read_delta(struct span code, size_t *at, uint64_t bias, uint64_t *delta)
{
    uint64_t weight = 1;
    *delta = 0;
    for (uint64_t k = BASE; *at < code.len && weight <= UINT32_MAX; k += BASE) {
        uint32_t digit = punycode_digit(code.data[(*at)++]);
        uint64_t threshold = k <= bias ? TMIN : k - bias < TMAX ? k - bias : TMAX;
        if (digit == BASE) {
            return false;
        }
        *delta += digit * weight;
        /* A digit below the threshold is the number's last digit. */
        if (digit < threshold) {
            return true;
        }
        weight *= BASE - threshold;
    }
    return false;
}

/* Decodes Punycode (RFC 3492, section 6.2) into `points`. `code` has at most LABEL_BYTES_MAX bytes.
 * Returns the number of code points, or 0 if the text is malformed. */
static size_t punycode_decode(struct span code, int32_t points[LABEL_BYTES_MAX])
{
    /* The characters before the last hyphen are plain ASCII, and are copied as they are. */
    const char *hyphen = memrchr(code.data, '-', code.len);
    size_t count = hyphen != NULL ? (size_t)(hyphen - code.data) : 0;
    size_t ascii_count = count;
    for (size_t i = 0; i < count; i++) {
        points[i] = (uint8_t)code.data[i];
    }
    /* The text after the hyphen is a series of numbers. Each number inserts one non-ASCII code
     * point into `points`. */
    uint64_t point = FIRST_POINT, bias = FIRST_BIAS, position = 0, delta;
    for (size_t at = count > 0 ? count + 1 : 0; at < code.len; count++) {
        if (!read_delta(code, &at, bias, &delta)) {
            return 0;
        }
        bias = adapt_bias(delta, count + 1, /*first=*/count == ascii_count);
        /* There are count + 1 possible positions. `delta` advances the position, and each time the
         * position wraps around, the code point increases by one. */
        point += (position + delta) / (count + 1);
        position = (position + delta) % (count + 1);
        if (point > CODE_POINT_MAX) {
            return 0;
        }
        memmove(points + position + 1, points + position, sizeof *points * (count - position));
        points[position++] = (int32_t)point;
    }
    return count;
}

/* If `text` starts with a valid `xn--` label of an international domain name, decodes it into
 * *count code points in `points`, and returns the label's length in bytes. Otherwise it returns
 * 0. */
static size_t read_encoded_label(struct span text, int32_t points[LABEL_BYTES_MAX], size_t *count)
{
    size_t start = sizeof label_prefix - 1, end = start;
    if (text.len < start || !text_ieq(span_make(text.data, start), span_of(label_prefix))) {
        return 0;
    }
    /* Find the label's end. punycode_digit() returns BASE unless it gets a letter or a digit. */
    while (end < text.len && (text.data[end] == '-' || punycode_digit(text.data[end]) != BASE)) {
        end++;
    }
    if (end > LABEL_BYTES_MAX) {
        return 0;
    }
    *count = punycode_decode(span_make(text.data + start, end - start), points);
    return *count > 0 ? end : 0;
}

/* ---- Words ---- */

struct word_writer {
    struct buf *out;
    bool in_word;
};

/* Makes sure that a word is in progress. If none is, starts one by writing a separating space. */
static void continue_word(struct word_writer *w)
{
    if (!w->in_word) {
        buf_put_u8(w->out, ' ');
        w->in_word = true;
    }
}

static bool is_letter_or_digit(int c)
{
    /* Setting the bit 0x20 converts an ASCII letter to lower case. */
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9');
}

/* Writes a letter or digit in lower case. Apostrophes and backticks are dropped, and any other
 * character ends the word. */
static void put_ascii(struct word_writer *w, int c)
{
    if (is_letter_or_digit(c)) {
        continue_word(w);
        buf_put_u8(w->out, (uint8_t)(c | 0x20));
    } else if (c != '\'' && c != '`') {
        w->in_word = false;
    }
}

/* Returns the ASCII spelling of a lower-case letter that Unicode does not decompose. Returns "" for
 * a character that is used as an apostrophe, and NULL for any other character. */
static const char *ascii_spelling(int32_t c)
{
    switch (c) {
    case 0xe6: return "ae";  /* æ */
    case 0xf0:               /* ð */
    case 0x111: return "d";  /* đ */
    case 0xf8: return "o";   /* ø */
    case 0xfe: return "th";  /* þ */
    case 0x127: return "h";  /* ħ */
    case 0x131: return "i";  /* ı */
    case 0x142: return "l";  /* ł */
    case 0x153: return "oe"; /* œ */
    case 0xb4:               /* Accents, quotation marks and primes that look like an apostrophe. */
    case 0x2b9:
    case 0x2bb:
    case 0x2bc:
    case 0x2018:
    case 0x2019:
    case 0x2032: return "";
    default: return NULL;
    }
}

/* Appends one code point that is already decomposed and in lower case, using its ASCII spelling if
 * it has one. An apostrophe is dropped. Any other character that is not a letter or number ends the
 * current word. */
static void put_decomposed(struct word_writer *w, int32_t c)
{
    const char *spelling = ascii_spelling(c);
    utf8proc_category_t category = utf8proc_category(c);
    /* These two ranges cover all Unicode categories of letters and of numbers. */
    bool letter = category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO;
    bool number = category >= UTF8PROC_CATEGORY_ND && category <= UTF8PROC_CATEGORY_NO;
    if (c < 0x80) {
        put_ascii(w, c);
    } else if (spelling != NULL) {
        for (; *spelling != 0; spelling++) {
            put_ascii(w, *spelling);
        }
    } else if (letter || number) {
        continue_word(w);
        text_put_character(w->out, (uint32_t)c);
    } else {
        w->in_word = false;
    }
}

/* Writes a Unicode character with its case folded and its accents removed. */
static void put_code_point(struct word_writer *w, int32_t c)
{
    const utf8proc_option_t options = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD |
                                      UTF8PROC_STRIPMARK | UTF8PROC_IGNORE;
    /* The longest decomposition in Unicode has 18 code points. */
    utf8proc_int32_t parts[32] = { c };
    const utf8proc_ssize_t capacity = sizeof parts / sizeof parts[0];
    /* Do not decompose a character that has an ASCII spelling. For example, people type an acute
     * accent as an apostrophe, and decomposition would turn that accent into a space. */
    utf8proc_ssize_t count =
        ascii_spelling(c) != NULL ? 1 : utf8proc_decompose_char(c, parts, capacity, options, NULL);
    for (utf8proc_ssize_t i = 0; i < count && count <= capacity; i++) {
        put_decomposed(w, parts[i]);
    }
}

/* Decodes the first character of `text`, and appends it in lower case and without accents. At the
 * start of a word, a whole Punycode label ("xn--...") is decoded and appended instead. Returns the
 * number of bytes of `text` that were consumed. */
static size_t put_next(struct word_writer *w, struct span text)
{
    int32_t points[LABEL_BYTES_MAX];
    size_t count = 0;
    size_t label_bytes = w->in_word ? 0 : read_encoded_label(text, points, &count);
    if (label_bytes > 0) {
        for (size_t i = 0; i < count; i++) {
            put_code_point(w, points[i]);
        }
        return label_bytes;
    }
    utf8proc_ssize_t bytes =
        utf8proc_iterate((const utf8proc_uint8_t *)text.data, (utf8proc_ssize_t)text.len, points);
    if (bytes <= 0) {
        return 1; /* Skip a byte of invalid UTF-8. */
    }
    put_code_point(w, points[0]);
    return (size_t)bytes;
}

/* Appends the ASCII letters and digits at the start of `text` in lower case, and returns how many
 * there are. If memory runs out, returns text.len, so that the caller stops. This is the fast path
 * for most text, because it checks the capacity of `out` only once. */
static size_t put_ascii_run(struct buf *out, struct span text)
{
    if (!buf_reserve(out, text.len)) {
        return text.len;
    }
    uint8_t *to = out->data + out->len;
    size_t count = 0;
    for (; count < text.len && is_letter_or_digit((uint8_t)text.data[count]); count++) {
        /* Setting 0x20 converts a letter to lower case, and leaves a digit unchanged. */
        to[count] = (uint8_t)text.data[count] | 0x20;
    }
    out->len += count;
    return count;
}

void search_fold(struct span text, struct buf *out)
{
    struct word_writer w = { out, false };
    for (size_t at = 0; at < text.len;) {
        struct span rest = span_make(text.data + at, text.len - at);
        int c = (uint8_t)rest.data[0];
        /* put_next() decodes UTF-8 and Punycode. Use it for a non-ASCII byte, and for an x or X at
         * the start of a word, which may begin a Punycode label ("xn--..."). */
        if (c >= 0x80 || (!w.in_word && (c | 0x20) == label_prefix[0])) {
            at += put_next(&w, rest);
        } else if (is_letter_or_digit(c)) {
            continue_word(&w);
            at += put_ascii_run(out, rest);
        } else {
            put_ascii(&w, c);
            at++;
        }
    }
}

size_t search_plain_separators(struct span text, char *out)
{
    size_t len = 0;
    for (size_t at = 0; at < text.len;) {
        utf8proc_int32_t c = 0;
        utf8proc_ssize_t read = utf8proc_iterate((const utf8proc_uint8_t *)text.data + at,
                                                 (utf8proc_ssize_t)(text.len - at), &c);
        size_t bytes = read > 0 ? (size_t)read : 1;
        /* The categories are CF (invisible formatting), CC (control), ZS (space) and PD (dash).
         * Invalid UTF-8 is dropped like a formatting character. */
        switch (read > 0 ? utf8proc_category(c) : UTF8PROC_CATEGORY_CF) {
        case UTF8PROC_CATEGORY_CF: break;
        case UTF8PROC_CATEGORY_CC:
        case UTF8PROC_CATEGORY_ZS: out[len++] = ' '; break;
        case UTF8PROC_CATEGORY_PD: out[len++] = '-'; break;
        default: memcpy(out + len, text.data + at, bytes); len += bytes;
        }
        at += bytes;
    }
    return len;
}

void search_digits(struct span text, struct buf *out)
{
    size_t start = out->len;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.data[i];
        /* A "(0)" after the country code is dialed only within the country, so skip it. The test
         * `out->len > start` checks that some digit has come before it. */
        bool trunk_prefix = c == '0' && out->len > start && text.data[i - 1] == '(' &&
                            i + 1 < text.len && text.data[i + 1] == ')';
        if (c >= '0' && c <= '9' && !trunk_prefix) {
            buf_put_u8(out, (uint8_t)c);
        }
    }
}
