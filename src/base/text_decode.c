/* Detects the encoding of a text file and converts it to UTF-8. */
#include "base/text_decode.h"

#include <errno.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"

/* The properties of a UTF-16 or UTF-32 encoding: the size of its byte order mark, the size of a
 * code unit, and the byte order. */
struct encoding {
    size_t mark_bytes, unit_bytes;
    bool big_endian;
};

/* ---- UTF-16 and UTF-32 ---- */

/* Detects UTF-16 or UTF-32 from the byte order mark. Returns false if there is no such mark. */
static bool find_byte_order_mark(const struct buf *b, struct encoding *found)
{
    /* UTF-32 is checked first, because its byte order mark starts like that of UTF-16. */
    static const struct {
        const char *mark;
        struct encoding encoding;
    } marks[] = {
        /* Each row is: byte order mark, { mark_bytes, unit_bytes, big_endian }. */
        { "\xff\xfe\0\0", { 4, 4, false } },
        { "\0\0\xfe\xff", { 4, 4, true } },
        { "\xff\xfe", { 2, 2, false } },
        { "\xfe\xff", { 2, 2, true } },
    };
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        size_t n = marks[i].encoding.mark_bytes;
        if (b->len >= n && memcmp(b->data, marks[i].mark, n) == 0) {
            *found = marks[i].encoding;
            return true;
        }
    }
    return false;
}

/* Detects UTF-16 that has no byte order mark, and describes it in *found. The test assumes that the
 * text has some ASCII characters. In UTF-16, each of them has one zero byte. These zero bytes are
 * all at even offsets in big-endian text, and all at odd offsets in little-endian text. */
static bool guess_utf16(const struct buf *b, struct encoding *found)
{
    size_t zeros[2] = { 0, 0 }; /* The numbers of zero bytes at even and at odd offsets. */
    if (b->len % 2 != 0 || memchr(b->data, 0, b->len) == NULL) {
        return false;
    }
    for (size_t i = 0; i < b->len; i++) {
        zeros[i % 2] += b->data[i] == 0;
    }
    /* The text is not UTF-16 if it is valid UTF-8 and at most 1 byte in 16 is zero. */
    if (zeros[0] + zeros[1] < b->len / 16 + 1 && text_is_utf8(buf_span(b))) {
        return false;
    }
    *found = (struct encoding){ .mark_bytes = 0, .unit_bytes = 2, .big_endian = zeros[0] > 0 };
    return zeros[0] == 0 || zeros[1] == 0;
}

static uint32_t read_unit(const uint8_t *p, const struct encoding *en)
{
    uint32_t v = 0;
    for (size_t i = 0; i < en->unit_bytes; i++) {
        v = v << 8 | p[en->big_endian ? i : en->unit_bytes - 1 - i];
    }
    return v;
}

static bool is_control(uint32_t c) { return c < 0x20 && c != '\t' && c != '\n' && c != '\r'; }

/* Converts the UTF-16 or UTF-32 text in `b` to UTF-8, and appends it to `out`. Returns false if `b`
 * is not valid in the encoding `en`, or has a control character other than tab, CR and LF. */
static bool convert(const struct buf *b, const struct encoding *en, struct buf *out)
{
    size_t unit_bytes = en->unit_bytes;
    if ((b->len - en->mark_bytes) % unit_bytes != 0) {
        return false;
    }
    for (size_t i = en->mark_bytes; i < b->len; i += unit_bytes) {
        uint32_t c = read_unit(b->data + i, en);
        /* In UTF-16, a high surrogate (0xd800 to 0xdbff) and the following low surrogate (0xdc00 to
         * 0xdfff) form one character. */
        if (unit_bytes == 2 && c >= 0xd800 && c < 0xdc00 && i + 2 * unit_bytes <= b->len) {
            uint32_t low = read_unit(b->data + i + unit_bytes, en);
            if (low >= 0xdc00 && low < 0xe000) {
                c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
                i += unit_bytes;
            }
        }
        /* Reject control characters, unpaired surrogates and values beyond Unicode. */
        if (is_control(c) || (c >= 0xd800 && c < 0xe000) || c > 0x10ffff) {
            return false;
        }
        text_put_character(out, c);
    }
    return true;
}

/* ---- Legacy code pages ---- */

/* The Windows-1252 characters for bytes 0x80 to 0x9f, the range in which Windows-1252 differs from
 * Latin-1. 0 means unassigned. */
static const uint16_t windows_1252[32] = {
    0x20ac, 0,      0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
    0x2039, 0x0152, 0,      0x017d, 0,      0,      0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
    0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,      0x017e, 0x0178,
};

/* The number of bytes that an error message shows on each side of an invalid byte. */
#define WORD_BYTES 24

static bool ends_word(uint8_t c) { return c <= ' ' || strchr("\",;:[]{}", c) != NULL; }

/* Appends the word that contains the byte at offset `at`, decoded as Windows-1252. */
static void put_word(const struct buf *b, size_t at, struct buf *word)
{
    size_t from = at, to = at;
    while (from > 0 && at - from < WORD_BYTES && !ends_word(b->data[from - 1])) {
        from--;
    }
    while (to < b->len && to - at < WORD_BYTES && !ends_word(b->data[to])) {
        to++;
    }
    for (size_t i = from; i < to; i++) {
        uint8_t c = b->data[i];
        uint32_t code_point = c >= 0x80 && c < 0xa0 ? windows_1252[c - 0x80] : c;
        text_put_character(word, code_point != 0 ? code_point : '?');
    }
}

/* Reports that the file contents in `b` are not UTF-8. `name` is the file's name. The message
 * quotes the first word with invalid bytes, decoded as Windows-1252. Returns ERR_BADARG. */
static int reject_not_utf8(const struct buf *b, const char *name, struct error *e)
{
    struct span valid = text_utf8_beginning(buf_span(b));
    size_t line = 1, column = 1;
    for (size_t i = 0; i < valid.len; i++) {
        bool is_newline = valid.data[i] == '\n';
        bool starts_character = ((uint8_t)valid.data[i] & 0xc0) != 0x80;
        line += is_newline;
        column = is_newline ? 1 : column + starts_character;
    }
    struct buf word = BUF_INIT;
    put_word(b, valid.len, &word);
    (void)error_set(e, ERR_BADARG,
                    "%s is not saved as UTF-8: line %zu, column %zu has the byte %02X, which would "
                    "be '%.*s' in Windows-1252",
                    name, line, column, b->data[valid.len], SPAN_ARG(buf_span(&word)));
    error_hint(e, "save it as UTF-8; if that word looks right, convert it with: iconv -f "
                  "WINDOWS-1252 -t UTF-8");
    buf_free(&word);
    return ERR_BADARG;
}

/* ---- Public functions ------------------------------------------------------------------------ */

/* Returns true if the data has a control character other than tab, CR and LF. */
static bool is_binary(const struct buf *b)
{
    for (size_t i = 0; i < b->len; i++) {
        if (is_control(b->data[i])) {
            return true;
        }
    }
    return false;
}

/* Converts `text` from UTF-16 or UTF-32 to UTF-8 in place. If it is not valid text in that
 * encoding, it is left unchanged. Returns 0 or ERR_NOMEM. */
static int convert_wide_text(struct buf *text, const struct encoding *en, struct error *e)
{
    struct buf out = BUF_INIT;
    bool is_text = convert(text, en, &out);
    if (out.failed) {
        buf_free(&out);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    if (!is_text) {
        buf_free(&out);
        return 0;
    }
    buf_free(text);
    *text = out;
    return 0;
}

int text_decode(struct buf *text, const char *name, enum text_legacy legacy, struct error *e)
{
    struct encoding en;
    if (text->len == 0) {
        return 0;
    }
    if (find_byte_order_mark(text, &en) || guess_utf16(text, &en)) {
        return convert_wide_text(text, &en, e);
    }
    struct span rest = text_without_mark(buf_span(text));
    if (legacy == TEXT_REFUSE_LEGACY && !text_is_utf8(rest) && !is_binary(text)) {
        return reject_not_utf8(text, name, e);
    }
    memmove(text->data, rest.data, rest.len);
    text->len = rest.len;
    return 0;
}

int text_read(FILE *in, const char *name, enum text_legacy legacy, struct buf *text,
              struct error *e)
{
    if (in == NULL) {
        return error_set(e, ERR_BADARG, "cannot read %s: %s", name, strerror(errno));
    }
    size_t n = 1;
    while (n > 0 && text->len <= REQUEST_BYTES_MAX && buf_reserve(text, 65536)) {
        n = fread(text->data + text->len, 1, text->cap - text->len, in);
        text->len += n;
    }
    int code = 0;
    if (ferror(in) != 0) {
        code = error_set(e, ERR_BADARG, "cannot read %s: %s", name, strerror(errno));
    } else if (text->failed) {
        code = error_set(e, ERR_NOMEM, "out of memory");
    } else if (text->len > REQUEST_BYTES_MAX) {
        code = error_set(e, ERR_TOOBIG, "%s is larger than %d bytes", name, REQUEST_BYTES_MAX);
    }
    if (in != stdin) {
        (void)fclose(in);
    }
    return code != 0 ? code : text_decode(text, name, legacy, e);
}

void text_unix_lines(struct buf *text)
{
    size_t n = 0;
    for (size_t i = 0; i < text->len; i++) {
        bool pair = text->data[i] == '\r' && i + 1 < text->len && text->data[i + 1] == '\n';
        if (!pair) {
            text->data[n++] = text->data[i];
        }
    }
    text->len = n;
}

struct span text_without_mark(struct span text)
{
    bool marked = text.len >= 3 && memcmp(text.data, "\xef\xbb\xbf", 3) == 0;
    return marked ? span_make(text.data + 3, text.len - 3) : text;
}
