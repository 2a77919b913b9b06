/* The format of backup files. A backup is one snapshot of the state, meant to be stored on another
 * machine.
 *
 * The file starts with a checksummed header (struct backup_head). Data blocks and a trailer follow,
 * as in a snapshot file (see docs/internals/storage-formats.md). A node streams the backup to
 * `usher backup FILE` over the client connection, and a restore reads it from the file. Each block
 * is verified before any of its bytes are returned. */
#ifndef USHER_RAFTIO_BACKUP_FORMAT_H
#define USHER_RAFTIO_BACKUP_FORMAT_H

#include "base/env.h"

struct snapshot_trailer; /* Defined in journal_format.h. */

#define BACKUP_VERSION      1
#define BACKUP_HEADER_BYTES 512

struct backup_head {
    uint64_t cluster_id, node_id; /* The cluster and node that made the backup. */
    uint64_t index, term;         /* The last log entry that the backup includes. */
    /* The clock of the data store and the checksum of its contents, as they were after the backup's
     * last log entry was applied. */
    uint64_t time_ms, digest;
    uint64_t taken_ms;      /* When the backup was taken, by the node's wall clock. */
    uint32_t feature_level; /* Minimum feature level needed to restore the backup. */
    uint32_t version;       /* Version of Usher that wrote the backup. */
    char address[256];      /* Address of the node. */
};

void backup_head_encode(uint8_t out[BACKUP_HEADER_BYTES], const struct backup_head *h);

/* Appends `data` to out as checksummed blocks, and adds them to the totals in t. */
void backup_put_blocks(struct buf *out, const struct backup_head *h, struct snapshot_trailer *t,
                       const void *data, size_t len);
void backup_put_trailer(struct buf *out, const struct backup_head *h,
                        const struct snapshot_trailer *t);

/* Reads a backup file. These calls block. Errors name the file and the offset. */
struct backup_reader;
/* Opens the backup file at `path`, validates its header and trailer, and reads the header into
 * *head. If `contents` is not NULL, the backup is read from that memory instead, which must stay
 * valid until the reader is closed. */
int backup_open(struct env *env, const char *path, const struct span *contents,
                struct backup_reader **out, struct backup_head *head, struct error *e);
/* Reads the next part of the payload. Sets *got to 0 at the end, once the whole file has been
 * verified. */
int backup_read(struct backup_reader *r, void *out, size_t len, size_t *got, struct error *e);
void backup_close(struct backup_reader *r); /* Closes the file and frees `r`, which may be NULL. */

#endif
