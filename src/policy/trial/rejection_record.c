/* Encodes and decodes the records of rejected requests. */
#include "policy/trial/rejection_record.h"

#include "base/error.h"
#include "base/hash.h"

#define LENGTH_BYTES   4
#define CHECKSUM_BYTES 8
#define HEAD_BYTES     (LENGTH_BYTES + CHECKSUM_BYTES)

void rejection_record_put(struct buf *out, const struct rejection_record *r)
{
    size_t at = out->len;
    /* Placeholders for the length and the checksum. */
    buf_put_u32(out, 0);
    buf_put_u64(out, 0);
    buf_put_varint(out, r->index);
    buf_put_varint(out, r->position);
    buf_put_varint(out, r->time_ms);
    buf_put_u64(out, r->digest);
    buf_put_u8(out, (uint8_t)r->code);
    buf_put_span(out, r->user);
    buf_put_span(out, r->argv);
    buf_put_span(out, r->rule);
    if (!out->failed) {
        size_t body_len = out->len - at - HEAD_BYTES;
        uint64_t checksum = hash64(out->data + at + HEAD_BYTES, body_len);
        buf_set_u32(out, at, (uint32_t)(body_len + CHECKSUM_BYTES));
        /* Write the checksum as two 32-bit halves, the low half first. */
        buf_set_u32(out, at + LENGTH_BYTES, (uint32_t)checksum);
        buf_set_u32(out, at + LENGTH_BYTES + 4, (uint32_t)(checksum >> 32));
    }
}

/* A record consists of its length, an 8-byte checksum and the body, and the length includes the
 * checksum. */
bool rejection_record_next(struct reader *r, struct rejection_record *out)
{
    uint32_t len = reader_left(r) >= HEAD_BYTES ? reader_u32(r) : 0;
    if (len < CHECKSUM_BYTES || len > reader_left(r)) {
        return false;
    }
    uint64_t checksum = reader_u64(r);
    const uint8_t *body = reader_raw(r, len - CHECKSUM_BYTES);
    struct reader b;
    if (body == NULL || hash64(body, len - CHECKSUM_BYTES) != checksum) {
        return false;
    }
    reader_init(&b, body, len - CHECKSUM_BYTES);
    out->index = reader_varint(&b);
    out->position = (uint32_t)reader_varint(&b);
    out->time_ms = reader_varint(&b);
    out->digest = reader_u64(&b);
    out->code = reader_u8(&b);
    out->user = reader_bytes(&b);
    out->argv = reader_bytes(&b);
    out->rule = reader_left(&b) > 0 ? reader_bytes(&b) : SPAN_EMPTY;
    return !b.failed && out->code > 0 && out->code < ERR_COUNT_;
}
