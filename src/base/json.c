/* Writes JSON text into buffers. */
#include "base/json.h"

#include "base/error.h"

#include <endian.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"

static void put_escape(struct buf *b, unsigned char c)
{
    static const char hex[] = "0123456789abcdef";
    char out[6] = { '\\', 'u', '0', '0', hex[c >> 4], hex[c & 15] };
    switch (c) {
    case '"': buf_put(b, "\\\"", 2); break;
    case '\\': buf_put(b, "\\\\", 2); break;
    case '\n': buf_put(b, "\\n", 2); break;
    case '\r': buf_put(b, "\\r", 2); break;
    case '\t': buf_put(b, "\\t", 2); break;
    default: buf_put(b, out, 6); break;
    }
}

/* Returns true if the byte can appear in a JSON string as it is, without escaping or UTF-8
 * validation. */
static bool is_plain(unsigned char c) { return c >= 0x20 && c != '"' && c != '\\' && c < 0x7f; }

/* Applies the test of is_plain() to eight bytes at once. Returns 0 if all pass. Otherwise the
 * lowest bit that is set lies in the lowest byte that fails. */
static uint64_t special_bytes(uint64_t word)
{
    const uint64_t ones = 0x0101010101010101;
    /* `ones * x` repeats the byte x eight times. In `control`, a byte's top bit is set if the input
     * byte is below 0x20. In `above_ascii`, the top bit is set if the byte is 0x7f or more. */
    uint64_t control = word - ones * 0x20, above_ascii = word | (word + ones);
    /* The XOR turns a matching byte into 0, and subtracting 1 then sets its top bit. */
    uint64_t quote = (word ^ ones * '"') - ones, backslash = (word ^ ones * '\\') - ones;
    return (control | above_ascii | quote | backslash) & ones * 0x80;
}

/* Tests eight bytes at a time, and then the remaining bytes one by one. */
size_t json_plain_length(struct span s)
{
    size_t at = 0;
    for (uint64_t word; at + sizeof word <= s.len; at += sizeof word) {
        memcpy(&word, s.data + at, sizeof word);
        uint64_t special = special_bytes(le64toh(word));
        if (special != 0) {
            return at + (size_t)__builtin_ctzll(special) / 8;
        }
    }
    while (at < s.len && is_plain((unsigned char)s.data[at])) {
        at++;
    }
    return at;
}

/* Returns the length of the multi-byte UTF-8 sequence at `p`, or 0 if it is invalid. */
static size_t utf8_length(const char *p, size_t left)
{
    /* The first byte is not ASCII, so the shortest valid prefix is exactly one character. */
    for (size_t n = 2; n <= 4 && n <= left; n++) {
        if (text_is_utf8(span_make(p, n))) {
            return n;
        }
    }
    return 0;
}

void json_put_string(struct buf *b, struct span s)
{
    buf_put_u8(b, '"');
    for (size_t i = 0; i < s.len;) {
        size_t plain = json_plain_length(span_make(s.data + i, s.len - i));
        buf_put(b, s.data + i, plain);
        i += plain;
        if (i == s.len) {
            break;
        }
        unsigned char c = (unsigned char)s.data[i];
        size_t multibyte_len = c < 0x80 ? 0 : utf8_length(s.data + i, s.len - i);
        if (multibyte_len > 0) {
            buf_put(b, s.data + i, multibyte_len);
            i += multibyte_len;
        } else {
            if (c < 0x80) {
                put_escape(b, c);
            } else {
                buf_put(b, "\xef\xbf\xbd", 3); /* U+FFFD replaces an invalid byte. */
            }
            i++;
        }
    }
    buf_put_u8(b, '"');
}

void json_put_comma(struct buf *b)
{
    if (b->len > 0 && strchr("[{:", b->data[b->len - 1]) == NULL) {
        buf_put_u8(b, ',');
    }
}

void json_put_key(struct buf *b, const char *key)
{
    const struct span name = span_of(key);
    json_put_comma(b);
    /* Nearly every key is a plain word, and a response has dozens. */
    if (json_plain_length(name) == name.len && buf_reserve(b, name.len + 3)) {
        uint8_t *to = b->data + b->len;
        to[0] = '"';
        memcpy(to + 1, name.data, name.len);
        to[name.len + 1] = '"';
        to[name.len + 2] = ':';
        b->len += name.len + 3;
        return;
    }
    json_put_string(b, name);
    buf_put_u8(b, ':');
}

static const char digit_pairs[] = "00010203040506070809101112131415161718192021222324"
                                  "25262728293031323334353637383940414243444546474849"
                                  "50515253545556575859606162636465666768697071727374"
                                  "75767778798081828384858687888990919293949596979899";

void json_put_int(struct buf *b, int64_t v)
{
    /* The text is built backward from the end of the array. digit_pairs is "000102...99". */
    char text[24];
    size_t at = sizeof text;
    uint64_t u = v < 0 ? 0 - (uint64_t)v : (uint64_t)v;
    for (; u >= 100; u /= 100) { /* Two digits at a time halve the number of divisions. */
        at -= 2;
        memcpy(text + at, digit_pairs + u % 100 * 2, 2);
    }
    /* One or two digits remain. Write the ones digit, and then the tens digit if there is one. */
    text[--at] = digit_pairs[u * 2 + 1];
    if (u >= 10) {
        text[--at] = digit_pairs[u * 2];
    }
    if (v < 0) {
        text[--at] = '-';
    }
    buf_put(b, text + at, sizeof text - at);
}

void json_field_string(struct buf *b, const char *key, struct span s)
{
    json_put_key(b, key);
    json_put_string(b, s);
}

void json_field_int(struct buf *b, const char *key, int64_t v)
{
    json_put_key(b, key);
    json_put_int(b, v);
}

void json_field_bool(struct buf *b, const char *key, bool v)
{
    json_put_key(b, key);
    buf_put_str(b, v ? "true" : "false");
}

void json_field_hex(struct buf *b, const char *key, struct span bytes)
{
    json_put_key(b, key);
    buf_put_u8(b, '"');
    if (bytes.len > 0 && buf_reserve(b, 2 * bytes.len)) {
        hash_put_hex(bytes.data, bytes.len, (char *)b->data + b->len);
        b->len += 2 * bytes.len;
    }
    buf_put_u8(b, '"');
}

void json_fields_of_reason(struct buf *b, const struct error *e)
{
    const char *reason = error_reason_name(e);
    if (reason == NULL) {
        return;
    }
    json_field_string(b, "reason", span_of(reason));
    if (e->values_count == 0) {
        return;
    }
    json_put_key(b, "values");
    buf_put_u8(b, '{');
    for (unsigned i = 0; i < e->values_count; i++) {
        struct error_value value = error_value(e, i);
        json_put_key(b, value.name);
        if (value.is_number) {
            buf_put(b, value.text, value.len);
        } else {
            json_put_string(b, span_make(value.text, value.len));
        }
    }
    buf_put_u8(b, '}');
}
