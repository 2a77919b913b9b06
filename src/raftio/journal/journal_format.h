/* The binary format of the journal's files (see also docs/internals/storage-formats.md).
 *
 * All integers are little-endian. Every piece that is written separately has an XXH3-64 checksum. A
 * record's checksum is seeded with the node ID and the record's position. Bytes from another node,
 * segment or offset, or a copy of a record inside a payload, are therefore never mistaken for a
 * valid record. */
#ifndef USHER_RAFTIO_JOURNAL_FORMAT_H
#define USHER_RAFTIO_JOURNAL_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "raftio/journal/journal.h"

#define JOURNAL_VERSION        1
#define SEGMENT_HEADER_BYTES   64
#define RECORD_HEADER_BYTES    40
#define SLOT_BYTES             64
/* Distance between the two copies of the record in the file `mark`, which puts them in different
 * disk sectors. */
#define MARK_SLOT_STRIDE       512
#define IDENTITY_BYTES         512
#define SNAPSHOT_HEADER_BYTES  64
#define SNAPSHOT_BLOCK_HEADER  16
#define SNAPSHOT_TRAILER_BYTES 32
/* Maximum payload of a snapshot block. Writers split larger chunks, so that readers need only one
 * buffer of this size. */
#define SNAPSHOT_BLOCK_MAX     ((size_t)1024 * 1024)
/* Maximum size of a snapshot's metadata. A Raft configuration of 64 members takes 20 KiB. */
#define SNAPSHOT_META_MAX      ((size_t)1024 * 1024)

/* Returns a log position, which combines a segment number and an offset so that positions can be
 * compared with <. Positions only grow and are never reused. Even discarding log entries does not
 * move the position back, because it is done by appending a RECORD_TRUNCATE record. */
static inline uint64_t position_make(uint64_t segment, uint64_t offset)
{
    return segment << 32 | offset;
}
static inline uint64_t position_segment(uint64_t position) { return position >> 32; }
static inline uint64_t position_offset(uint64_t position) { return position & 0xffffffffu; }

enum format_status {
    FORMAT_OK,
    FORMAT_BLANK,   /* All zeros, so it was never written. */
    FORMAT_BAD,     /* Incomplete or damaged. */
    FORMAT_FOREIGN, /* Valid, but written by another node. */
    FORMAT_VERSION, /* Written in an unknown format version. */
};

bool bytes_are_zero(const uint8_t *p, size_t len);

/* ---- Segments ---- */

struct segment_header {
    uint64_t number;
    uint64_t first_index; /* The next log index at the time the segment was started. */
};
void segment_header_encode(uint8_t out[SEGMENT_HEADER_BYTES], uint64_t node_id,
                           const struct segment_header *h);
/* Decodes the header of a log segment file. Returns FORMAT_FOREIGN if another node wrote it. */
enum format_status segment_header_decode(const uint8_t *p, size_t len, uint64_t node_id,
                                         struct segment_header *out);

enum record_kind {
    RECORD_ENTRY = 1,    /* The log entry with `index` and `term`. */
    RECORD_TRUNCATE = 2, /* Discards the entries from `index` on. */
    RECORD_RESTART = 3,  /* Discards all entries. The log continues with entry `index` + 1. */
    RECORD_SEAL = 4,     /* Ends a segment. The log continues in the next one. */
};

struct log_record {
    uint8_t kind, type;
    uint64_t term, index;
    /* Everything before this position had been synced when this record was written. */
    uint64_t durable;
    const uint8_t *data;
    size_t len;
};

/* Returns the size on disk of a record with `len` payload bytes. It is a multiple of 8. */
static inline size_t record_bytes(size_t len)
{
    return RECORD_HEADER_BYTES + ((len + 7) & ~(size_t)7);
}
void record_encode(struct buf *out, uint64_t node_id, uint64_t position,
                   const struct log_record *r);
/* Decodes and verifies the record at p. On FORMAT_OK, out->data points into p and *size is the size
 * of the whole record. */
enum format_status record_decode(const uint8_t *p, size_t len, uint64_t node_id, uint64_t position,
                                 struct log_record *out, size_t *size);

/* Returns the unverified size of the record whose header is at p, or 0 if it exceeds the limit. */
size_t record_claimed_bytes(const uint8_t p[RECORD_HEADER_BYTES]);

/* ---- Slots: the fixed-size records of the vote and mark files ---- */

enum slot_kind { SLOT_VOTE, SLOT_MARK };

struct file_slot {
    /* The record is stored in two copies. The copy with the higher sequence number is current. */
    uint64_t sequence;
    /* In a vote file, `a` is the term and `b` is the ID of the node voted for. In the file `mark`,
     * `a` is the position up to which the log has been synced and `b` is a committed index. */
    uint64_t a, b;
};
void slot_encode(uint8_t out[SLOT_BYTES], enum slot_kind kind, uint64_t node_id,
                 const struct file_slot *s);
/* Decodes the record of a vote file or of the file `mark`. Returns FORMAT_FOREIGN if another node
 * wrote it. */
enum format_status slot_decode(const uint8_t *p, size_t len, enum slot_kind kind, uint64_t node_id,
                               struct file_slot *out);

/* ---- Identity ---- */

void identity_encode(uint8_t out[IDENTITY_BYTES], const struct journal_identity *id);
/* Decodes the identity file. A blank file counts as damaged. */
enum format_status identity_decode(const uint8_t *p, size_t len, struct journal_identity *out);

/* ---- Snapshots ---- */

/* A snapshot file consists of this header, the metadata, the blocks and a trailer. Each block has
 * its own checksum, seeded with the block number, so a reader can verify data before returning it.
 * The trailer reveals a truncated or extended file. */

struct snapshot_header {
    uint64_t index, term;
    uint32_t meta_len;
};
/* Appends a snapshot file's header, followed by the h->meta_len bytes of `meta`. */
void snapshot_header_encode(struct buf *out, const struct snapshot_header *h, const void *meta);
/* Decodes the header at p. Use snapshot_meta_ok() to verify the metadata that follows it. A header
 * of zeros counts as damaged. */
enum format_status snapshot_header_decode(const uint8_t *p, size_t len,
                                          struct snapshot_header *out);
/* Returns true if the snapshot's metadata matches the checksum in its header. */
bool snapshot_meta_ok(const uint8_t header[SNAPSHOT_HEADER_BYTES], const uint8_t *meta, size_t len);

void snapshot_block_encode(uint8_t out[SNAPSHOT_BLOCK_HEADER], const struct snapshot_header *h,
                           uint64_t number, const void *data, size_t len);
/* Returns the payload length in a block header, or 0 if p is not a valid block header. */
size_t snapshot_block_len(const uint8_t p[SNAPSHOT_BLOCK_HEADER]);
/* Returns true if a snapshot's data block matches the checksum in its block header `p`. */
bool snapshot_block_ok(const uint8_t p[SNAPSHOT_BLOCK_HEADER], const struct snapshot_header *h,
                       uint64_t number, const void *data, size_t len);

struct snapshot_trailer {
    uint64_t bytes, blocks;
};
void snapshot_trailer_encode(uint8_t out[SNAPSHOT_TRAILER_BYTES], const struct snapshot_header *h,
                             const struct snapshot_trailer *t);
/* Decodes a snapshot file's trailer. Returns FORMAT_BAD if its size, magic or checksum is wrong. */
enum format_status snapshot_trailer_decode(const uint8_t *p, size_t len,
                                           const struct snapshot_header *h,
                                           struct snapshot_trailer *out);

#endif
