/* A growing byte buffer and a bounds-checked reader. All network and disk formats are encoded and
 * decoded with them. Integers are little-endian, and a varint is an unsigned LEB128 of at most 10
 * bytes.
 *
 * Errors are sticky, so a caller checks `failed` once at the end. After an allocation fails,
 * further writes do nothing. After a read past the end or a malformed varint, further reads return
 * 0 or an empty span. */
#ifndef USHER_BASE_BUF_H
#define USHER_BASE_BUF_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct buf {
    uint8_t *data; /* Owned by the buffer. NULL until the first write. */
    size_t len, cap;
    bool failed;
};

/* A pointer and a length that refer to bytes owned elsewhere. The bytes are not NUL-terminated. */
struct span {
    const char *data;
    size_t len;
};
#define SPAN_EMPTY  ((struct span){ "", 0 })
/* Expands to the two arguments that "%.*s" needs. It evaluates `s` twice. */
#define SPAN_ARG(s) (int)(s).len, (s).data

#define BUF_INIT                                                                                   \
    {                                                                                              \
        NULL, 0, 0, false                                                                          \
    }

void buf_init(struct buf *b);
void buf_free(struct buf *b); /* Frees the memory and leaves an empty buffer. */
/* Empties the buffer and clears its `failed` flag, but keeps its memory. */
void buf_clear(struct buf *b);
/* Empties the buffer for reuse. `kept` is the largest capacity that the buffer may keep. If the
 * capacity is larger or an allocation has failed, the memory is freed. */
void buf_recycle(struct buf *b, size_t kept);
/* Returns a copy of the buffer without spare capacity. The copy's `failed` flag is set if b->failed
 * is set or if memory runs out. */
struct buf buf_copy(const struct buf *b);
/* Enlarges the buffer to fit `more` additional bytes. Returns false and sets b->failed if memory
 * runs out. */
bool buf_grow(struct buf *b, size_t more);

/* Ensures capacity for `more` additional bytes, and returns false if that fails. This function and
 * the other fast paths below are inline because one booking writes and reads hundreds of small
 * pieces. */
static inline bool buf_reserve(struct buf *b, size_t more)
{
    return (!b->failed && b->cap - b->len >= more) || buf_grow(b, more);
}
static inline void buf_put(struct buf *b, const void *data, size_t len)
{
    if (len > 0 && buf_reserve(b, len)) {
        memcpy(b->data + b->len, data, len);
        b->len += len;
    }
}
/* Appends a C string without its NUL. */
static inline void buf_put_str(struct buf *b, const char *s) { buf_put(b, s, strlen(s)); }
/* Returns a view of the contents, which is valid until the buffer changes. */
static inline struct span buf_span(const struct buf *b)
{
    return (struct span){ b->data != NULL ? (const char *)b->data : "", b->len };
}
void buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Like buf_printf(), but takes a va_list. */
void buf_vprintf(struct buf *b, const char *fmt, va_list args)
    __attribute__((format(printf, 2, 0)));
static inline void buf_put_u8(struct buf *b, uint8_t v)
{
    if (buf_reserve(b, 1)) {
        b->data[b->len++] = v;
    }
}
void buf_put_u16(struct buf *b, uint16_t v);
void buf_put_u32(struct buf *b, uint32_t v);
void buf_put_u64(struct buf *b, uint64_t v);
/* Appends a varint of any length. This is the slow path of buf_put_varint(). */
void buf_put_varint_long(struct buf *b, uint64_t v);
static inline void buf_put_varint(struct buf *b, uint64_t v)
{
    if (v < 0x80 && b->cap - b->len >= 1 && !b->failed) {
        b->data[b->len++] = (uint8_t)v;
    } else {
        buf_put_varint_long(b, v);
    }
}
/* Appends a signed integer as a zigzag-encoded varint. */
void buf_put_svarint(struct buf *b, int64_t v);
/* Writes a varint length, then the bytes. */
void buf_put_bytes(struct buf *b, const void *data, size_t len);
void buf_put_span(struct buf *b, struct span s);
/* Overwrites the 4 bytes at offset `at` with `v`. The buffer must already contain those bytes. */
void buf_set_u32(struct buf *b, size_t at, uint32_t v);

struct reader {
    const uint8_t *p, *end;
    bool failed;
};

/* Prepares `r` to decode `len` bytes. The bytes are not copied and must outlive the reader. */
void reader_init(struct reader *r, const void *data, size_t len);
uint8_t reader_u8(struct reader *r);
uint16_t reader_u16(struct reader *r);
uint32_t reader_u32(struct reader *r);
uint64_t reader_u64(struct reader *r);
/* Reads a varint of any length. This is the slow path of reader_varint(). If the varint is
 * truncated or exceeds 64 bits, it sets r->failed and returns 0. */
uint64_t reader_varint_long(struct reader *r);
static inline uint64_t reader_varint(struct reader *r)
{
    return !r->failed && r->p < r->end && *r->p < 0x80 ? *r->p++ : reader_varint_long(r);
}
int64_t reader_svarint(struct reader *r);
/* Reads a varint length and that many bytes. The result points into the reader's input. */
struct span reader_bytes(struct reader *r);
/* Consumes `len` bytes and returns a pointer to them, or NULL if too few are left. */
const uint8_t *reader_raw(struct reader *r, size_t len);
size_t reader_left(const struct reader *r);

struct span span_of(const char *s); /* `s` must be NUL-terminated. */
/* Returns a span that points to `len` bytes. The bytes are not copied. */
struct span span_make(const char *data, size_t len);
bool span_eq(struct span a, struct span b);
bool span_is(struct span a, const char *s);

#endif
