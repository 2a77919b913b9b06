/* See email_address.h. Any input is accepted, and nothing is allocated. */
#include "sandbox/email_address.h"

#include <string.h>
#include <utf8proc.h>

#define LABEL_BYTES_MAX  63 /* RFC 1035 */
#define DOMAIN_BYTES_MAX 253

enum {
    SHARP_S = 0xdf,
    FINAL_SIGMA = 0x3c2,
    SIGMA = 0x3c3,
    CAPITAL_SHARP_S = 0x1e9e,
    NON_JOINER = 0x200c,
    JOINER = 0x200d,
    IDEOGRAPHIC_STOP = 0x3002,
};

/* Text as code points. utf8proc_reencode() needs one more element for its NUL. */
struct points {
    utf8proc_int32_t at[EMAIL_TEXT_BYTES_MAX + 1];
    size_t count;
};

/* Decodes `text` in Normalization Form C. Returns false if it is invalid or too long. */
static bool decode(struct span text, struct points *out)
{
    const utf8proc_option_t options = UTF8PROC_STABLE | UTF8PROC_COMPOSE;
    if (text.len > EMAIL_TEXT_BYTES_MAX) {
        return false;
    }
    utf8proc_ssize_t count =
        utf8proc_decompose((const utf8proc_uint8_t *)text.data, (utf8proc_ssize_t)text.len, out->at,
                           EMAIL_TEXT_BYTES_MAX, options);
    if (count < 0 || count > EMAIL_TEXT_BYTES_MAX) {
        return false;
    }
    out->count = (size_t)utf8proc_normalize_utf32(out->at, count, options);
    return true;
}

/* Converts `text` to UTF-8 in its own memory, and returns the bytes. */
static struct span encode(struct points *text)
{
    utf8proc_ssize_t len = utf8proc_reencode(text->at, (utf8proc_ssize_t)text->count, 0);
    return span_make((const char *)text->at, len > 0 ? (size_t)len : 0);
}

/* ---- Domains ---- */

/* Maps a domain as browsers do (UTS 46, nontransitional): letter case, compatibility characters and
 * invisible characters are folded, but "straße" remains another name than "strasse". */
static bool map_domain(struct span domain, struct points *out)
{
    const utf8proc_option_t options =
        UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
    struct points mapped = { .count = 0 };
    if (!decode(domain, out)) {
        return false;
    }
    for (size_t i = 0; i < out->count; i++) {
        utf8proc_int32_t c = out->at[i] == CAPITAL_SHARP_S ? SHARP_S : out->at[i];
        utf8proc_int32_t *to = mapped.at + mapped.count;
        utf8proc_ssize_t room = (utf8proc_ssize_t)(EMAIL_TEXT_BYTES_MAX - mapped.count), count = 1;
        *to = c;
        if (c != SHARP_S && c != FINAL_SIGMA && c != NON_JOINER && c != JOINER) {
            count = utf8proc_decompose_char(c, to, room, options, NULL);
        }
        if (count < 0 || count > room) {
            return false;
        }
        *to = *to == IDEOGRAPHIC_STOP ? '.' : *to;
        mapped.count += (size_t)count;
    }
    return decode(encode(&mapped), out);
}

static bool is_label_character(utf8proc_int32_t c, bool first, bool last)
{
    if (c < 0x80) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c == '-' && !first && !last);
    }
    switch (utf8proc_category(c)) {
    case UTF8PROC_CATEGORY_LU:
    case UTF8PROC_CATEGORY_LL:
    case UTF8PROC_CATEGORY_LM:
    case UTF8PROC_CATEGORY_LO:
    case UTF8PROC_CATEGORY_ND:
    case UTF8PROC_CATEGORY_NL:
    case UTF8PROC_CATEGORY_SO: return true;
    case UTF8PROC_CATEGORY_MN:
    case UTF8PROC_CATEGORY_MC: return !first;
    /* RFC 5892, appendix A, allows joiners and two middle dots inside words. */
    default: return !first && !last && (c == NON_JOINER || c == JOINER || c == 0xb7 || c == 0x30fb);
    }
}

/* A label in ASCII. `len` keeps counting when `text` is full. */
struct label {
    char text[LABEL_BYTES_MAX];
    size_t len;
};

static void put(struct label *label, char c)
{
    if (label->len < LABEL_BYTES_MAX) {
        label->text[label->len] = c;
    }
    label->len++;
}

/* The parameters of Punycode (RFC 3492, section 5). */
enum { BASE = 36, TMIN = 1, TMAX = 26, SKEW = 38, DAMP = 700, FIRST_BIAS = 72, FIRST_POINT = 128 };

/* Writes a variable-length number (RFC 3492, section 3.3). */
static void put_delta(struct label *label, uint64_t delta, uint64_t bias)
{
    static const char digits[] = "abcdefghijklmnopqrstuvwxyz0123456789";
    for (uint64_t k = BASE;; k += BASE) {
        uint64_t threshold = k <= bias ? TMIN : k - bias < TMAX ? k - bias : TMAX;
        if (delta < threshold) {
            put(label, digits[delta]);
            return;
        }
        put(label, digits[threshold + (delta - threshold) % (BASE - threshold)]);
        delta = (delta - threshold) / (BASE - threshold);
    }
}

/* Returns the bias for the next number, after `count` code points (RFC 3492, section 6.1). */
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

/* Writes the numbers that insert a label's non-ASCII code points (RFC 3492, section 6.3). */
static void put_insertions(struct label *label, const utf8proc_int32_t *points, size_t count,
                           size_t ascii_count)
{
    uint64_t delta = 0, bias = FIRST_BIAS;
    utf8proc_int32_t point = FIRST_POINT;
    for (size_t done = ascii_count; done < count; delta++, point++) {
        utf8proc_int32_t next = INT32_MAX;
        for (size_t i = 0; i < count; i++) {
            next = points[i] >= point && points[i] < next ? points[i] : next;
        }
        delta += (uint64_t)(next - point) * (done + 1);
        point = next;
        for (size_t i = 0; i < count; i++) {
            delta += points[i] < point;
            if (points[i] == point) {
                put_delta(label, delta, bias);
                bias = adapt_bias(delta, done + 1, /*first=*/done == ascii_count);
                delta = 0;
                done++;
            }
        }
    }
}

/* Converts a mapped label to ASCII. Returns false if it is empty, too long or malformed. */
static bool encode_label(const utf8proc_int32_t *points, size_t count, struct label *label)
{
    size_t ascii_count = 0;
    if (count == 0 || count > LABEL_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!is_label_character(points[i], i == 0, i == count - 1)) {
            return false;
        }
        ascii_count += points[i] < FIRST_POINT;
    }
    *label = ascii_count < count ? (struct label){ "xn--", 4 } : (struct label){ "", 0 };
    for (size_t i = 0; i < count; i++) {
        if (points[i] < FIRST_POINT) {
            put(label, (char)points[i]);
        }
    }
    if (ascii_count > 0 && ascii_count < count) {
        put(label, '-');
    }
    put_insertions(label, points, count, ascii_count);
    return label->len <= LABEL_BYTES_MAX;
}

struct span email_ascii_domain(struct span domain, char out[EMAIL_TEXT_BYTES_MAX])
{
    struct points mapped;
    size_t len = 0;
    if (!map_domain(domain, &mapped)) {
        return SPAN_EMPTY;
    }
    for (size_t start = 0, end = 0; end <= mapped.count; end++) {
        if (end < mapped.count && mapped.at[end] != '.') {
            continue;
        }
        struct label label;
        if (!encode_label(mapped.at + start, end - start, &label) ||
            len + label.len > DOMAIN_BYTES_MAX) {
            return SPAN_EMPTY;
        }
        memcpy(out + len, label.text, label.len);
        len += label.len;
        out[len++] = '.';
        start = end + 1;
    }
    return span_make(out, len - 1);
}

/* ---- Addresses ---- */

struct span email_normal(struct span address, char out[EMAIL_TEXT_BYTES_MAX])
{
    char ascii[EMAIL_TEXT_BYTES_MAX];
    struct points text;
    const char *at = address.len > 0 ? memrchr(address.data, '@', address.len) : NULL;
    size_t local_len = at != NULL ? (size_t)(at - address.data) + 1 : address.len;
    struct span domain =
        email_ascii_domain(span_make(address.data + local_len, address.len - local_len), ascii);
    /* An invalid domain is only converted to lower case, together with the part before it. */
    if (!decode(span_make(address.data, domain.len > 0 ? local_len : address.len), &text)) {
        return address;
    }
    /* Case folding would equate "straße@" and "strasse@", which can belong to two people. */
    for (size_t i = 0; i < text.count; i++) {
        text.at[i] = text.at[i] == FINAL_SIGMA ? SIGMA : utf8proc_tolower(text.at[i]);
    }
    struct span lower = encode(&text);
    if (lower.len + domain.len > EMAIL_TEXT_BYTES_MAX) {
        return address;
    }
    memcpy(out, lower.data, lower.len);
    memcpy(out + lower.len, ascii, domain.len);
    return span_make(out, lower.len + domain.len);
}
