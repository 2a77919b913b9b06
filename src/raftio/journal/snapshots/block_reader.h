/* Reads the blocks and the trailer that snapshots and backups share, with bounded memory.
 *
 * Each block is verified before any of its bytes are returned. Its checksum is seeded with the
 * block number, which detects missing, repeated and reordered blocks. A truncated file is detected
 * before the first block, because the trailer stores the length.
 *
 * The functions return 0, ERR_NOMEM, the error of a file operation, or the result of `damaged`. */
#ifndef USHER_RAFTIO_BLOCK_READER_H
#define USHER_RAFTIO_BLOCK_READER_H

#include "base/env.h"
#include "raftio/journal/journal_format.h"

struct block_reader {
    /* The caller zeroes the struct and sets these. */
    struct env *env;
    char *path; /* Owned. NULL means that memory ran out. */
    int (*damaged)(const char *path, uint64_t at, const char *what, struct error *e);
    struct snapshot_header header; /* Its index and term seed the checksums. */

    struct env_file *file; /* NULL if the contents are in `memory`. */
    struct span memory;
    struct snapshot_trailer seen, trailer;
    uint64_t size, at; /* The file's size, and the offset of the next block, in bytes. */
    uint8_t *block;    /* SNAPSHOT_BLOCK_MAX bytes. */
    size_t block_len, block_used;
};

/* Opens r->path, or borrows `contents` if that is not NULL. Close `r` even after an error. */
int block_reader_open(struct block_reader *r, const struct span *contents, struct error *e);
void block_reader_close(struct block_reader *r);
/* Reads exactly `len` unverified bytes at the offset `at`. */
int block_reader_raw(struct block_reader *r, uint64_t at, void *out, size_t len, struct error *e);
/* Verifies the trailer, given that the first block is at the offset `at`. */
int block_reader_begin(struct block_reader *r, uint64_t at, struct error *e);
/* Reads up to `len` bytes of payload. *got is less only at the end. There it closes the file, so
 * that the event loop need not: closing a deleted file frees all its blocks, which takes long. */
int block_reader_read(struct block_reader *r, void *out, size_t len, size_t *got, struct error *e);

#endif
