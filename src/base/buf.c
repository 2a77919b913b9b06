/* Implements the byte buffer, the bounds-checked reader and spans. */
#include "base/buf.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"

void buf_init(struct buf *b) { *b = (struct buf)BUF_INIT; }

void buf_free(struct buf *b)
{
    mem_free(b->data);
    buf_init(b);
}

void buf_clear(struct buf *b)
{
    b->len = 0;
    b->failed = false;
}

void buf_recycle(struct buf *b, size_t kept)
{
    if (b->cap > kept || b->failed) {
        buf_free(b);
    } else {
        buf_clear(b);
    }
}

struct buf buf_copy(const struct buf *b)
{
    uint8_t *data = b->failed ? NULL : mem_alloc(b->len);
    if (data == NULL) {
        return (struct buf){ .failed = true };
    }
    memcpy(data, buf_span(b).data, b->len);
    return (struct buf){ data, b->len, b->len, false };
}

bool buf_grow(struct buf *b, size_t more)
{
    if (b->failed) {
        return false;
    }
    size_t want = b->len + more;
    /* Start with at least 64 bytes and grow by about half each time, to keep reallocations rare. */
    size_t cap = b->cap < 64 ? 64 : b->cap;
    while (cap < want) {
        cap += cap / 2 + 16;
    }
    uint8_t *data = mem_realloc(b->data, cap);
    if (data == NULL) {
        b->failed = true;
        return false;
    }
    b->data = data;
    b->cap = cap;
    return true;
}

void buf_vprintf(struct buf *b, const char *fmt, va_list args)
{
    va_list again;
    va_copy(again, args);
    /* Try to format directly into the buffer's unused space, which avoids a slow extra pass to
     * measure the text. If the text does not fit, enlarge the buffer and format it again. */
    size_t space = b->failed ? 0 : b->cap - b->len;
    int n = vsnprintf(space > 0 ? (char *)b->data + b->len : NULL, space, fmt, args);
    if (n >= 0 && (size_t)n < space) {
        b->len += (size_t)n;
    } else if (n >= 0 && buf_reserve(b, (size_t)n + 1)) {
        (void)vsnprintf((char *)b->data + b->len, (size_t)n + 1, fmt, again);
        b->len += (size_t)n;
    }
    va_end(again);
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    buf_vprintf(b, fmt, args);
    va_end(args);
}

/* Appends the low `n` bytes of `v` in little-endian order. */
static void put_le(struct buf *b, uint64_t v, size_t n)
{
    if (buf_reserve(b, n)) {
        for (size_t i = 0; i < n; i++) {
            b->data[b->len + i] = (uint8_t)(v >> (8 * i));
        }
        b->len += n;
    }
}

void buf_put_u16(struct buf *b, uint16_t v) { put_le(b, v, 2); }

void buf_put_u32(struct buf *b, uint32_t v) { put_le(b, v, 4); }

void buf_put_u64(struct buf *b, uint64_t v) { put_le(b, v, 8); }

/* Writes a varint at `to`, which must have space for 10 bytes, and returns the position after
 * it. */
static uint8_t *write_varint(uint8_t *to, uint64_t v)
{
    for (; v >= 0x80; v >>= 7) {
        *to++ = (uint8_t)(v | 0x80);
    }
    *to = (uint8_t)v;
    return to + 1;
}

void buf_put_varint_long(struct buf *b, uint64_t v)
{
    /* A 64-bit value needs at most 10 bytes, at 7 bits per byte. */
    if (buf_reserve(b, 10)) {
        b->len = (size_t)(write_varint(b->data + b->len, v) - b->data);
    }
}

void buf_put_svarint(struct buf *b, int64_t v)
{
    buf_put_varint(b, ((uint64_t)v << 1) ^ (v < 0 ? UINT64_MAX : 0));
}

void buf_put_bytes(struct buf *b, const void *data, size_t len)
{
    buf_put_varint(b, len);
    buf_put(b, data, len);
}

void buf_put_span(struct buf *b, struct span s) { buf_put_bytes(b, s.data, s.len); }

void buf_set_u32(struct buf *b, size_t at, uint32_t v)
{
    if (b->failed) {
        return;
    }
    ASSERT(at + 4 <= b->len);
    for (size_t i = 0; i < 4; i++) {
        b->data[at + i] = (uint8_t)(v >> (8 * i));
    }
}

void reader_init(struct reader *r, const void *data, size_t len)
{
    r->p = data;
    r->end = len > 0 ? r->p + len : r->p;
    r->failed = false;
}

size_t reader_left(const struct reader *r) { return (size_t)(r->end - r->p); }

const uint8_t *reader_raw(struct reader *r, size_t len)
{
    if (r->failed || reader_left(r) < len) {
        r->failed = true;
        return NULL;
    }
    const uint8_t *p = r->p;
    r->p += len;
    return p;
}

/* Reads a little-endian integer of `n` bytes. Returns 0 if the input is too short. */
static uint64_t get_le(struct reader *r, size_t n)
{
    const uint8_t *p = reader_raw(r, n);
    uint64_t v = 0;
    for (size_t i = 0; p != NULL && i < n; i++) {
        v |= (uint64_t)p[i] << (8 * i);
    }
    return v;
}

uint8_t reader_u8(struct reader *r)
{
    const uint8_t *p = reader_raw(r, 1);
    return p != NULL ? *p : 0;
}

uint16_t reader_u16(struct reader *r) { return (uint16_t)get_le(r, 2); }

uint32_t reader_u32(struct reader *r) { return (uint32_t)get_le(r, 4); }

uint64_t reader_u64(struct reader *r) { return get_le(r, 8); }

uint64_t reader_varint_long(struct reader *r)
{
    uint64_t v = 0;
    const uint8_t *p = r->failed ? r->end : r->p;
    /* Each byte holds 7 bits of the value. Its top bit is set if another byte follows. At the tenth
     * byte (shift 63), only one of the 64 bits is left, so that byte must be 0 or 1. */
    for (unsigned shift = 0; p < r->end && (shift < 63 || *p <= 1); shift += 7) {
        v |= (uint64_t)(*p & 0x7f) << shift;
        if (*p++ < 0x80) {
            r->p = p;
            return v;
        }
    }
    r->failed = true;
    return 0;
}

int64_t reader_svarint(struct reader *r)
{
    uint64_t v = reader_varint(r);
    return (int64_t)((v >> 1) ^ (0 - (v & 1)));
}

struct span reader_bytes(struct reader *r)
{
    uint64_t len = reader_varint(r);
    if (r->failed || len > reader_left(r)) {
        r->failed = true;
        return SPAN_EMPTY;
    }
    return (struct span){ (const char *)reader_raw(r, (size_t)len), (size_t)len };
}

struct span span_of(const char *s) { return (struct span){ s, strlen(s) }; }

struct span span_make(const char *data, size_t len) { return (struct span){ data, len }; }

bool span_eq(struct span a, struct span b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

bool span_is(struct span a, const char *s) { return span_eq(a, span_of(s)); }
