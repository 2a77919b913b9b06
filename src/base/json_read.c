/* A strict JSON scanner.
 *
 * Its state is the kind of token that may come next, and one bit per nesting level that
 * distinguishes objects from arrays. All syntax errors go through scan_fail(), which reports the
 * line and column.
 *
 * Invariants of struct json_scan:
 *   1. depth <= depth_max. For each i < depth, bit i of `objects` is set if the container at
 *      nesting level i is an object.
 *   2. After JSON_FAILED, every call returns JSON_FAILED.
 *   3. The read position `p` never passes `end`.
 *   4. The string `text` points into the input or into the buffer `unescaped`. */
#include "base/json_read.h"

#include <locale.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/text_decode.h"

enum state {
    WANT_VALUE,
    WANT_VALUE_OR_END,
    WANT_KEY,
    WANT_KEY_OR_END,
    WANT_COMMA_OR_END,
    FINISHED,
    BROKEN
};

_Static_assert(JSON_READ_DEPTH_MAX <= 128, "struct json_scan keeps one bit for each level");

void json_scan_init(struct json_scan *s, struct span text)
{
    memset(s, 0, offsetof(struct json_scan, error));
    error_clear(&s->error); /* It is large, and this touches little of it. */
    text = text_without_mark(text);
    s->start = s->p = text.data;
    /* An empty text may have a NULL pointer, and adding even 0 to NULL is undefined. */
    s->end = text.len > 0 ? text.data + text.len : text.data;
    s->state = WANT_VALUE;
    s->depth_max = JSON_READ_DEPTH_MAX;
}

void json_scan_free(struct json_scan *s) { buf_free(&s->unescaped); }

static enum json_token scan_no_memory(struct json_scan *s)
{
    error_set(&s->error, ERR_NOMEM, "out of memory");
    s->state = BROKEN;
    return JSON_FAILED;
}

/* Records a syntax error with its line and column, unless there is an earlier error, and returns
 * JSON_FAILED. */
static enum json_token scan_fail(struct json_scan *s, const char *what)
{
    if (s->state != BROKEN) {
        size_t line = 1, column = 1;
        for (const char *p = s->start; p < s->p; p++) {
            line += *p == '\n';
            /* Count characters, not bytes: UTF-8 continuation bytes (10xxxxxx) add no column. */
            bool starts_character = ((unsigned char)*p & 0xc0) != 0x80;
            column = *p == '\n' ? 1 : column + starts_character;
        }
        error_set(&s->error, ERR_BADARG, "JSON: %s at line %zu, column %zu", what, line, column);
        s->state = BROKEN;
    }
    return JSON_FAILED;
}

static void skip_blanks(struct json_scan *s)
{
    while (s->p < s->end && (*s->p == ' ' || *s->p == '\t' || *s->p == '\n' || *s->p == '\r')) {
        s->p++;
    }
}

static bool in_object(const struct json_scan *s)
{
    unsigned level = s->depth - 1;
    /* s->objects has one bit per nesting level. The bit is set if that level is an object. */
    return (s->objects[level / 64] >> (level % 64)) & 1;
}

/* Returns the value of the four hexadecimal digits at `p`, or -1 if there are not four. */
static int read_hex4(const char *p, const char *end)
{
    int v = 0;
    if (end - p < 4) {
        return -1;
    }
    for (int i = 0; i < 4; i++) {
        static const char digits[] = "0123456789abcdef0123456789ABCDEF";
        const char *digit = p[i] != 0 ? strchr(digits, p[i]) : NULL;
        if (digit == NULL) {
            return -1;
        }
        /* `digits` has the 16 digits in lower case and then in upper case, so a digit's value is
         * its position modulo 16. */
        v = v * 16 + (int)((digit - digits) % 16);
    }
    return v;
}

/* Decodes a \u escape, with s->p at the 'u'. A surrogate pair yields one character, and an unpaired
 * surrogate is an error. */
static bool read_unicode_escape(struct json_scan *s)
{
    int v = read_hex4(s->p + 1, s->end);
    if (v < 0) {
        return false;
    }
    s->p += 5; /* Skip the 'u' and the four hex digits. */
    uint32_t code_point = (uint32_t)v;
    /* UTF-16 surrogates must come in pairs. A high surrogate (0xd800 to 0xdbff) must be followed by
     * a second \u escape with a low surrogate (0xdc00 to 0xdfff). */
    if (code_point >= 0xd800 && code_point < 0xe000) {
        if (code_point >= 0xdc00 || s->end - s->p < 6 || s->p[0] != '\\' || s->p[1] != 'u') {
            return false;
        }
        int low = read_hex4(s->p + 2, s->end);
        if (low < 0xdc00 || low >= 0xe000) {
            return false;
        }
        s->p += 6; /* Skip the second escape. */
        /* Each surrogate supplies 10 bits of the code point. */
        code_point = 0x10000 + ((code_point - 0xd800) << 10) + ((uint32_t)low - 0xdc00);
    }
    text_put_character(&s->unescaped, code_point);
    return true;
}

/* Decodes an escape sequence, with s->p just after the backslash. */
static bool read_escape(struct json_scan *s)
{
    /* A backslash followed by letters[i] stands for the character decoded[i]. */
    static const char letters[] = "\"\\/bfnrt", decoded[] = "\"\\/\b\f\n\r\t";
    if (s->p == s->end) {
        return false;
    }
    if (*s->p == 'u') {
        return read_unicode_escape(s);
    }
    const char *at = *s->p != 0 ? strchr(letters, *s->p) : NULL;
    if (at == NULL) {
        return false;
    }
    buf_put_u8(&s->unescaped, (uint8_t)decoded[at - letters]);
    s->p++;
    return true;
}

/* Reads a string and stores its unescaped value in s->text. s->p must be at the opening quote.
 * Returns false after recording an error. */
static bool read_string(struct json_scan *s)
{
    /* A string with escapes is assembled in s->unescaped, and `uncopied` is the first input byte
     * that has not been copied there yet. A string without escapes is never copied. */
    const char *uncopied = ++s->p;
    bool escaped = false, ascii = true;
    buf_clear(&s->unescaped);
    /* Quickly skip the leading characters that need no special handling. */
    s->p += json_plain_length(span_make(s->p, (size_t)(s->end - s->p)));
    while (s->p < s->end && *s->p != '"') {
        unsigned char c = (unsigned char)*s->p;
        if (c < 0x20) {
            scan_fail(s, "unescaped control character in a string");
            return false;
        }
        ascii = ascii && c < 0x80;
        if (c != '\\') {
            s->p++;
            s->p += json_plain_length(span_make(s->p, (size_t)(s->end - s->p)));
            continue;
        }
        escaped = true;
        buf_put(&s->unescaped, uncopied, (size_t)(s->p - uncopied));
        s->p++;
        if (!read_escape(s)) {
            scan_fail(s, "invalid escape sequence in a string");
            return false;
        }
        uncopied = s->p;
    }
    if (s->p == s->end) {
        scan_fail(s, "unterminated string");
        return false;
    }
    /* Without escapes, these bytes are the whole string. Otherwise they are its last part. */
    struct span value = span_make(uncopied, (size_t)(s->p - uncopied));
    if (escaped) {
        buf_put(&s->unescaped, value.data, value.len);
        if (s->unescaped.failed) {
            scan_no_memory(s);
            return false;
        }
        value = buf_span(&s->unescaped);
    }
    if (!ascii && !text_is_utf8(value)) {
        scan_fail(s, "invalid UTF-8 in a string");
        return false;
    }
    s->p++;
    s->text = value;
    return true;
}

static const char *skip_digits(const char *p, const char *end)
{
    while (p < end && *p >= '0' && *p <= '9') {
        p++;
    }
    return p;
}

/* Parses a floating-point number in the C locale, where the decimal separator is always a period.
 * Plain strtod() might expect a comma, because a program that embeds Usher may set a locale.
 * Plain strtod() is used only if the C locale cannot be created. */
static double to_double(const char *text)
{
    static locale_t c_locale;
    if (c_locale == (locale_t)0) {
        c_locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    }
    return c_locale == (locale_t)0 ? strtod(text, NULL) : strtod_l(text, NULL, c_locale);
}

/* Reads a number. It is a JSON_INT if it fits in 64 bits and has no fraction or exponent, and a
 * JSON_FLOAT otherwise. */
static enum json_token read_number(struct json_scan *s)
{
    const char *from = s->p, *p = s->p + (*s->p == '-');
    const char *whole = p;
    p = skip_digits(p, s->end);
    /* The integer part needs a digit, and must not have a leading zero. */
    if (p == whole || (p - whole > 1 && *whole == '0')) {
        return scan_fail(s, "invalid number");
    }
    bool integral = true;
    if (p < s->end && *p == '.') {
        const char *fraction = ++p;
        integral = false;
        p = skip_digits(p, s->end);
        if (p == fraction) {
            return scan_fail(s, "invalid number");
        }
    }
    if (p < s->end && (*p == 'e' || *p == 'E')) {
        p++;
        integral = false;
        p += p < s->end && (*p == '+' || *p == '-'); /* Skip an optional sign. */
        const char *exponent = p;
        p = skip_digits(p, s->end);
        if (p == exponent) {
            return scan_fail(s, "invalid number");
        }
    }
    struct span text = span_make(from, (size_t)(p - from));
    if (integral && text_int64(text, &s->integer)) {
        s->p = p;
        return JSON_INT;
    }
    /* to_double() needs a NUL-terminated string, so use s->unescaped for a temporary copy. */
    buf_clear(&s->unescaped);
    buf_put(&s->unescaped, text.data, text.len);
    buf_put_u8(&s->unescaped, 0);
    if (s->unescaped.failed) {
        return scan_no_memory(s);
    }
    s->number = to_double((const char *)s->unescaped.data);
    if (!isfinite(s->number)) {
        return scan_fail(s, "number too large");
    }
    s->p = p;
    return JSON_FLOAT;
}

/* Consumes the literal `w` if the input continues with it, and returns whether it did. */
static bool read_word(struct json_scan *s, const char *w)
{
    size_t n = strlen(w);
    if ((size_t)(s->end - s->p) < n || memcmp(s->p, w, n) != 0) {
        return false;
    }
    s->p += n;
    return true;
}

static enum json_token open_level(struct json_scan *s, bool object)
{
    if (s->depth == s->depth_max) {
        return scan_fail(s, "nested too deeply");
    }
    /* s->objects has one bit per nesting level. The bit is set if that level is an object. */
    uint64_t bit = 1ull << (s->depth % 64);
    if (object) {
        s->objects[s->depth / 64] |= bit;
    } else {
        s->objects[s->depth / 64] &= ~bit;
    }
    s->depth++;
    s->p++;
    s->state = object ? WANT_KEY_OR_END : WANT_VALUE_OR_END;
    return object ? JSON_OBJECT : JSON_LIST;
}

static enum json_token close_level(struct json_scan *s)
{
    bool object = in_object(s);
    s->depth--;
    s->p++;
    s->state = s->depth > 0 ? WANT_COMMA_OR_END : FINISHED;
    return object ? JSON_OBJECT_END : JSON_LIST_END;
}

static bool begins_with(const struct json_scan *s, const char *text)
{
    size_t n = strlen(text);
    return (size_t)(s->end - s->p) >= n && memcmp(s->p, text, n) == 0;
}

/* Returns a description of a common mistake at the current position, such as a curly quote or a
 * comment. Returns `fallback` if it recognizes none. */
static const char *explain_unexpected(const struct json_scan *s, const char *fallback)
{
    /* These are the typographic double quotes U+201C, U+201D and U+201E in UTF-8. */
    if (begins_with(s, "\xe2\x80\x9c") || begins_with(s, "\xe2\x80\x9d") ||
        begins_with(s, "\xe2\x80\x9e")) {
        return "a curly quote instead of \"";
    }
    if (*s->p == '\'') {
        return "a single quote instead of \"";
    }
    if (*s->p == '/') {
        return "a comment, which JSON does not allow,";
    }
    bool at_start = s->p == s->start;
    /* Recognize UTF-16 by its byte order mark (FF FE or FE FF), or by a leading zero byte. In
     * big-endian UTF-16, every ASCII character starts with a zero byte. */
    if (at_start && (begins_with(s, "\xff\xfe") || begins_with(s, "\xfe\xff") || *s->p == 0)) {
        return "UTF-16 text instead of UTF-8";
    }
    return fallback;
}

/* Reads a scalar value, or the opening bracket of an object or an array. */
static enum json_token read_value(struct json_scan *s)
{
    enum json_token token;
    switch (*s->p) {
    case '{': return open_level(s, /* object= */ true);
    case '[': return open_level(s, /* object= */ false);
    case '"':
        if (!read_string(s)) {
            return JSON_FAILED;
        }
        token = JSON_STRING;
        break;
    case 't': token = read_word(s, "true") ? JSON_TRUE : JSON_FAILED; break;
    case 'f': token = read_word(s, "false") ? JSON_FALSE : JSON_FAILED; break;
    case 'n': token = read_word(s, "null") ? JSON_NULL : JSON_FAILED; break;
    default:
        token = *s->p == '-' || (*s->p >= '0' && *s->p <= '9') ? read_number(s) : JSON_FAILED;
        break;
    }
    if (token == JSON_FAILED) {
        /* If read_number() has already recorded an error, scan_fail() keeps that error. */
        return scan_fail(s, explain_unexpected(s, "expected a value"));
    }
    s->state = s->depth > 0 ? WANT_COMMA_OR_END : FINISHED;
    return token;
}

static enum json_token read_key(struct json_scan *s)
{
    if (*s->p != '"') {
        return scan_fail(s, explain_unexpected(s, "expected a quoted name"));
    }
    if (!read_string(s)) {
        return JSON_FAILED;
    }
    skip_blanks(s);
    if (s->p == s->end || *s->p != ':') {
        return scan_fail(s, "expected ':'");
    }
    s->p++;
    s->state = WANT_VALUE;
    return JSON_KEY;
}

enum json_token json_next(struct json_scan *s)
{
    if (s->state == BROKEN) {
        return JSON_FAILED;
    }
    skip_blanks(s);
    if (s->state == FINISHED) {
        return s->p == s->end ? JSON_DONE : scan_fail(s, "unexpected text after the value");
    }
    if (s->p == s->end) {
        return scan_fail(s, s->start == s->end ? "empty text" : "the text ends too early");
    }
    if (s->state == WANT_COMMA_OR_END) {
        if (*s->p == (in_object(s) ? '}' : ']')) {
            return close_level(s);
        }
        if (*s->p != ',') {
            return scan_fail(s, in_object(s) ? "expected ',' or '}'" : "expected ',' or ']'");
        }
        const char *comma = s->p++;
        skip_blanks(s);
        if (s->p == s->end) {
            return scan_fail(s, "the text ends too early");
        }
        if (*s->p == ']' || *s->p == '}') {
            s->p = comma;
            return scan_fail(s, "trailing comma");
        }
        s->state = in_object(s) ? WANT_KEY : WANT_VALUE;
    }
    if (s->state == WANT_KEY_OR_END && *s->p == '}') {
        return close_level(s);
    }
    if (s->state == WANT_VALUE_OR_END && *s->p == ']') {
        return close_level(s);
    }
    return s->state == WANT_KEY || s->state == WANT_KEY_OR_END ? read_key(s) : read_value(s);
}

bool json_skip(struct json_scan *s, enum json_token first, const char *from, struct span *raw)
{
    if (first == JSON_LIST || first == JSON_OBJECT) {
        /* Read until the scanner has left the list or object that `first` opened. */
        unsigned outer_depth = s->depth - 1;
        while (s->depth > outer_depth) {
            if (json_next(s) == JSON_FAILED) {
                return false;
            }
        }
    }
    /* Leave the whitespace before the value out of *raw. */
    while (from < s->p && (*from == ' ' || *from == '\t' || *from == '\n' || *from == '\r')) {
        from++;
    }
    *raw = span_make(from, (size_t)(s->p - from));
    return first != JSON_FAILED;
}

int json_check(struct span text, struct error *e)
{
    struct json_scan s;
    enum json_token token;
    if (text_without_mark(text).len != text.len) {
        return error_set(e, ERR_BADARG, "JSON: the text begins with a byte order mark");
    }
    json_scan_init(&s, text);
    s.depth_max = JSON_DEPTH_MAX;
    do {
        token = json_next(&s);
    } while (token != JSON_DONE && token != JSON_FAILED);
    int code = s.error.code;
    json_scan_free(&s);
    if (token == JSON_FAILED && e != NULL) {
        *e = s.error;
    }
    return token == JSON_FAILED ? code : 0;
}
