/* Encodes and decodes the binary structures in the journal's files: file headers, log records,
 * snapshot blocks, and the fixed-size records (slots) that hold the vote and the synced
 * position. */
#include "raftio/journal/journal_format.h"

#include <string.h>

#include "base/hash.h"
#include "base/limits.h"

#define RECORD_MAGIC 0x5543u     /* "CU" on disk */
#define BLOCK_MAGIC  0x4b4c4255u /* "UBLK" on disk */

/* ---- The byte offsets of fields ---- */

/* Offset of the format version in a file header or other fixed-size record. The version follows the
 * 8-byte magic number. */
enum { VERSION_AT = 8 };
/* Segment header. */
enum { SEGMENT_NODE_AT = 16, SEGMENT_NUMBER_AT = 24, SEGMENT_FIRST_INDEX_AT = 32 };
/* Log record. Its checksum is at offset 0, and covers everything from RECORD_LEN_AT on. */
enum { RECORD_LEN_AT = 8, RECORD_KIND_AT = 12, RECORD_TYPE_AT = 13, RECORD_MAGIC_AT = 14 };
enum { RECORD_TERM_AT = 16, RECORD_INDEX_AT = 24, RECORD_DURABLE_AT = 32 };
/* Field offsets of the record that is stored in a vote file or in the file named "mark". */
enum { SLOT_NODE_AT = 16, SLOT_SEQUENCE_AT = 24, SLOT_A_AT = 32, SLOT_B_AT = 40 };
/* Identity file. */
enum { IDENTITY_NODE_AT = 16, IDENTITY_CLUSTER_AT = 24, IDENTITY_ADDRESS_AT = 32 };
/* Snapshot header. */
enum { META_LEN_AT = 12, SNAPSHOT_INDEX_AT = 16, SNAPSHOT_TERM_AT = 24, META_SUM_AT = 32 };
/* Offsets of the length and the checksum in a snapshot block's header. They follow a 4-byte magic
 * number. */
enum { BLOCK_LEN_AT = 4, BLOCK_SUM_AT = 8 };
/* Snapshot trailer. */
enum { TRAILER_BYTES_AT = 8, TRAILER_BLOCKS_AT = 16, TRAILER_SUM_AT = 24 };

static const char segment_magic[8] = "USHRLOG";
static const char identity_magic[8] = "USHRID\n";
static const char snapshot_magic[8] = "USHRSNP";
static const char trailer_magic[8] = "USHREND";
static const char slot_magic[2][8] = { [SLOT_VOTE] = "USHRVOT", [SLOT_MARK] = "USHRMRK" };

static void put32(uint8_t *p, uint32_t v)
{
    for (int i = 0; i < 4; i++) {
        p[i] = (uint8_t)(v >> (8 * i));
    }
}

static void put64(uint8_t *p, uint64_t v)
{
    for (int i = 0; i < 8; i++) {
        p[i] = (uint8_t)(v >> (8 * i));
    }
}

static uint32_t get32(const uint8_t *p)
{
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static uint64_t get64(const uint8_t *p)
{
    return (uint64_t)get32(p) | (uint64_t)get32(p + 4) << 32;
}

bool bytes_are_zero(const uint8_t *p, size_t len)
{
    /* If the first byte is zero and every byte equals the next one, all bytes are zero. Checking
     * this with memcmp() is faster than a loop. */
    return len == 0 || (p[0] == 0 && (len == 1 || memcmp(p, p + 1, len - 1) == 0));
}

/* ---- Fixed-size records: magic, version, content and an 8-byte checksum ---- */

/* Starts encoding a file header or other fixed-size record of `len` bytes: zeroes it, and writes
 * its magic number and format version. */
static void fixed_record_begin(uint8_t *out, size_t len, const char magic[8])
{
    memset(out, 0, len);
    memcpy(out, magic, 8);
    put32(out + VERSION_AT, JOURNAL_VERSION);
}

/* Finishes a file header or other fixed-size record by writing its checksum into its last 8
 * bytes. */
static void fixed_record_end(uint8_t *out, size_t len)
{
    put64(out + len - 8, hash64(out, len - 8));
}

/* Checks the magic number, version and checksum of a file header or other fixed-size record. `len`
 * is its full size, and `have` is the number of bytes that could be read. */
static enum format_status fixed_record_check(const uint8_t *p, size_t have, size_t len,
                                             const char magic[8])
{
    if (have < len) {
        return bytes_are_zero(p, have) ? FORMAT_BLANK : FORMAT_BAD;
    }
    if (memcmp(p, magic, 8) != 0) {
        return bytes_are_zero(p, len) ? FORMAT_BLANK : FORMAT_BAD;
    }
    /* Check the version before the checksum. Another version may store its checksum elsewhere, and
     * its files must be rejected rather than treated as damaged. There is no version 0, so 0
     * indicates a torn write. */
    uint32_t version = get32(p + VERSION_AT);
    if (version != JOURNAL_VERSION) {
        return version != 0 ? FORMAT_VERSION : FORMAT_BAD;
    }
    return get64(p + len - 8) == hash64(p, len - 8) ? FORMAT_OK : FORMAT_BAD;
}

/* ---- Segments ---- */

void segment_header_encode(uint8_t out[SEGMENT_HEADER_BYTES], uint64_t node_id,
                           const struct segment_header *h)
{
    fixed_record_begin(out, SEGMENT_HEADER_BYTES, segment_magic);
    put64(out + SEGMENT_NODE_AT, node_id);
    put64(out + SEGMENT_NUMBER_AT, h->number);
    put64(out + SEGMENT_FIRST_INDEX_AT, h->first_index);
    fixed_record_end(out, SEGMENT_HEADER_BYTES);
}

enum format_status segment_header_decode(const uint8_t *p, size_t len, uint64_t node_id,
                                         struct segment_header *out)
{
    enum format_status s = fixed_record_check(p, len, SEGMENT_HEADER_BYTES, segment_magic);
    if (s != FORMAT_OK) {
        return s;
    }
    *out = (struct segment_header){ .number = get64(p + SEGMENT_NUMBER_AT),
                                    .first_index = get64(p + SEGMENT_FIRST_INDEX_AT) };
    return get64(p + SEGMENT_NODE_AT) == node_id ? FORMAT_OK : FORMAT_FOREIGN;
}

/* The fields are at these byte offsets:
 * - 0: checksum of the rest
 * - 8: payload length
 * - 12: record kind, 13: entry type, 14: magic number
 * - 16: term, 24: index, 32: position up to which the log was synced
 * - 40: payload, padded with zeros to a multiple of 8 bytes */
void record_encode(struct buf *out, uint64_t node_id, uint64_t position, const struct log_record *r)
{
    size_t size = record_bytes(r->len);
    if (!buf_reserve(out, size)) {
        return;
    }
    uint8_t *p = out->data + out->len;
    /* Zero the record's last 8 bytes, which contain any padding. This must precede writing the
     * fields, because in a record without a payload those bytes are the `durable` field. */
    memset(p + size - 8, 0, 8);
    put32(p + RECORD_LEN_AT, (uint32_t)r->len);
    p[RECORD_KIND_AT] = r->kind;
    p[RECORD_TYPE_AT] = r->type;
    p[RECORD_MAGIC_AT] = (uint8_t)RECORD_MAGIC;
    p[RECORD_MAGIC_AT + 1] = (uint8_t)(RECORD_MAGIC >> 8);
    put64(p + RECORD_TERM_AT, r->term);
    put64(p + RECORD_INDEX_AT, r->index);
    put64(p + RECORD_DURABLE_AT, r->durable);
    if (r->len > 0) {
        memcpy(p + RECORD_HEADER_BYTES, r->data, r->len);
    }
    put64(p, hash64_seed(p + 8, size - 8, hash_mix(node_id, position)));
    out->len += size;
}

size_t record_claimed_bytes(const uint8_t p[RECORD_HEADER_BYTES])
{
    size_t payload = get32(p + RECORD_LEN_AT);
    return payload <= ENTRY_BYTES_MAX ? record_bytes(payload) : 0;
}

enum format_status record_decode(const uint8_t *p, size_t len, uint64_t node_id, uint64_t position,
                                 struct log_record *out, size_t *size)
{
    if (len < RECORD_HEADER_BYTES) {
        return bytes_are_zero(p, len) ? FORMAT_BLANK : FORMAT_BAD;
    }
    if (p[RECORD_MAGIC_AT] != (uint8_t)RECORD_MAGIC ||
        p[RECORD_MAGIC_AT + 1] != (uint8_t)(RECORD_MAGIC >> 8)) {
        return bytes_are_zero(p, RECORD_HEADER_BYTES) ? FORMAT_BLANK : FORMAT_BAD;
    }
    size_t payload = get32(p + RECORD_LEN_AT);
    /* The payload must be within the size limit and within the `len` available bytes. The record
     * kind must be known. */
    if (payload > ENTRY_BYTES_MAX || record_bytes(payload) > len ||
        p[RECORD_KIND_AT] < RECORD_ENTRY || p[RECORD_KIND_AT] > RECORD_SEAL) {
        return FORMAT_BAD;
    }
    size_t whole = record_bytes(payload);
    /* The first 8 bytes hold the checksum of the rest of the record. */
    if (get64(p) != hash64_seed(p + 8, whole - 8, hash_mix(node_id, position))) {
        return FORMAT_BAD;
    }
    *out = (struct log_record){ .kind = p[RECORD_KIND_AT],
                                .type = p[RECORD_TYPE_AT],
                                .term = get64(p + RECORD_TERM_AT),
                                .index = get64(p + RECORD_INDEX_AT),
                                .durable = get64(p + RECORD_DURABLE_AT),
                                .data = p + RECORD_HEADER_BYTES,
                                .len = payload };
    *size = whole;
    return FORMAT_OK;
}

/* ---- Slots ---- */

void slot_encode(uint8_t out[SLOT_BYTES], enum slot_kind kind, uint64_t node_id,
                 const struct file_slot *s)
{
    fixed_record_begin(out, SLOT_BYTES, slot_magic[kind]);
    put64(out + SLOT_NODE_AT, node_id);
    put64(out + SLOT_SEQUENCE_AT, s->sequence);
    put64(out + SLOT_A_AT, s->a);
    put64(out + SLOT_B_AT, s->b);
    fixed_record_end(out, SLOT_BYTES);
}

enum format_status slot_decode(const uint8_t *p, size_t len, enum slot_kind kind, uint64_t node_id,
                               struct file_slot *out)
{
    enum format_status s = fixed_record_check(p, len, SLOT_BYTES, slot_magic[kind]);
    if (s != FORMAT_OK) {
        return s;
    }
    *out = (struct file_slot){ .sequence = get64(p + SLOT_SEQUENCE_AT),
                               .a = get64(p + SLOT_A_AT),
                               .b = get64(p + SLOT_B_AT) };
    return get64(p + SLOT_NODE_AT) == node_id ? FORMAT_OK : FORMAT_FOREIGN;
}

/* ---- Identity ---- */

void identity_encode(uint8_t out[IDENTITY_BYTES], const struct journal_identity *id)
{
    fixed_record_begin(out, IDENTITY_BYTES, identity_magic);
    put64(out + IDENTITY_NODE_AT, id->node_id);
    put64(out + IDENTITY_CLUSTER_AT, id->cluster_id);
    memcpy(out + IDENTITY_ADDRESS_AT, id->address, strnlen(id->address, sizeof id->address - 1));
    fixed_record_end(out, IDENTITY_BYTES);
}

enum format_status identity_decode(const uint8_t *p, size_t len, struct journal_identity *out)
{
    enum format_status s = fixed_record_check(p, len, IDENTITY_BYTES, identity_magic);
    if (s == FORMAT_OK) {
        *out = (struct journal_identity){ .node_id = get64(p + IDENTITY_NODE_AT),
                                          .cluster_id = get64(p + IDENTITY_CLUSTER_AT) };
        memcpy(out->address, p + IDENTITY_ADDRESS_AT, sizeof out->address - 1);
    }
    return s == FORMAT_BLANK ? FORMAT_BAD : s;
}

/* ---- Snapshots ---- */

void snapshot_header_encode(struct buf *out, const struct snapshot_header *h, const void *meta)
{
    uint8_t p[SNAPSHOT_HEADER_BYTES];
    fixed_record_begin(p, sizeof p, snapshot_magic);
    put32(p + META_LEN_AT, h->meta_len);
    put64(p + SNAPSHOT_INDEX_AT, h->index);
    put64(p + SNAPSHOT_TERM_AT, h->term);
    put64(p + META_SUM_AT, hash64(meta, h->meta_len));
    fixed_record_end(p, sizeof p);
    buf_put(out, p, sizeof p);
    buf_put(out, meta, h->meta_len);
}

enum format_status snapshot_header_decode(const uint8_t *p, size_t len, struct snapshot_header *out)
{
    enum format_status s = fixed_record_check(p, len, SNAPSHOT_HEADER_BYTES, snapshot_magic);
    if (s == FORMAT_OK) {
        *out = (struct snapshot_header){ .index = get64(p + SNAPSHOT_INDEX_AT),
                                         .term = get64(p + SNAPSHOT_TERM_AT),
                                         .meta_len = get32(p + META_LEN_AT) };
        return out->meta_len <= SNAPSHOT_META_MAX ? FORMAT_OK : FORMAT_BAD;
    }
    return s == FORMAT_BLANK ? FORMAT_BAD : s;
}

bool snapshot_meta_ok(const uint8_t header[SNAPSHOT_HEADER_BYTES], const uint8_t *meta, size_t len)
{
    return get64(header + META_SUM_AT) == hash64(meta, len);
}

/* Returns the checksum seed for a block. The seed makes the block valid only in this snapshot and
 * at this block number. */
static uint64_t block_seed(const struct snapshot_header *h, uint64_t number)
{
    return hash_mix(hash_mix(h->index, h->term), number);
}

static uint64_t block_sum(const struct snapshot_header *h, uint64_t number, const void *data,
                          size_t len)
{
    return hash64_seed(data, len, hash_mix(block_seed(h, number), len));
}

void snapshot_block_encode(uint8_t out[SNAPSHOT_BLOCK_HEADER], const struct snapshot_header *h,
                           uint64_t number, const void *data, size_t len)
{
    put32(out, BLOCK_MAGIC);
    put32(out + BLOCK_LEN_AT, (uint32_t)len);
    put64(out + BLOCK_SUM_AT, block_sum(h, number, data, len));
}

size_t snapshot_block_len(const uint8_t p[SNAPSHOT_BLOCK_HEADER])
{
    size_t len = get32(p + BLOCK_LEN_AT);
    return get32(p) == BLOCK_MAGIC && len <= SNAPSHOT_BLOCK_MAX ? len : 0;
}

bool snapshot_block_ok(const uint8_t p[SNAPSHOT_BLOCK_HEADER], const struct snapshot_header *h,
                       uint64_t number, const void *data, size_t len)
{
    return get64(p + BLOCK_SUM_AT) == block_sum(h, number, data, len);
}

/* Returns the trailer's checksum. It is seeded with the snapshot's index and term, so that the
 * trailer is not valid for any other snapshot. */
static uint64_t trailer_sum(const uint8_t *p, const struct snapshot_header *h)
{
    /* Skip the last 8 bytes, which hold the checksum itself. The seed uses the block number
     * UINT64_MAX, which no data block has. */
    return hash64_seed(p, SNAPSHOT_TRAILER_BYTES - 8, block_seed(h, UINT64_MAX));
}

void snapshot_trailer_encode(uint8_t out[SNAPSHOT_TRAILER_BYTES], const struct snapshot_header *h,
                             const struct snapshot_trailer *t)
{
    memcpy(out, trailer_magic, 8);
    put64(out + TRAILER_BYTES_AT, t->bytes);
    put64(out + TRAILER_BLOCKS_AT, t->blocks);
    put64(out + TRAILER_SUM_AT, trailer_sum(out, h));
}

enum format_status snapshot_trailer_decode(const uint8_t *p, size_t len,
                                           const struct snapshot_header *h,
                                           struct snapshot_trailer *out)
{
    if (len != SNAPSHOT_TRAILER_BYTES || memcmp(p, trailer_magic, 8) != 0 ||
        get64(p + TRAILER_SUM_AT) != trailer_sum(p, h)) {
        return FORMAT_BAD;
    }
    *out = (struct snapshot_trailer){ .bytes = get64(p + TRAILER_BYTES_AT),
                                      .blocks = get64(p + TRAILER_BLOCKS_AT) };
    return FORMAT_OK;
}
