/* Creates backups on a running node, as a stream of bytes in the backup file format (see
 * docs/internals/storage-formats.md).
 *
 * The node obtains a log index that covers all acknowledged writes, and takes a snapshot unless
 * an existing one includes that index. It then reads the snapshot file on a background thread and
 * returns it in pieces. A slow consumer only keeps that file open, and does not block the store. */
#ifndef USHER_CLUSTER_BACKUP_STREAM_H
#define USHER_CLUSTER_BACKUP_STREAM_H

#include "cluster/cluster.h"
#include "raftio/journal/snapshots/backup_format.h"

struct cluster_backup;

/* Receives one piece of a backup. If `status` is 0, `b` holds the bytes, and `last` is true for the
 * final piece. The callback may take ownership of the memory in `b`. After an error, no more pieces
 * follow. */
typedef void (*cluster_backup_cb)(void *arg, int status, const struct error *e, struct buf *b,
                                  bool last);

/* Creates a backup stream, or returns NULL if memory runs out. If `local` is true, it does not
 * contact a leader, and backs up the state that this node has applied so far. */
struct cluster_backup *cluster_backup_new(struct cluster *c, bool local);
/* Requests the next piece of the backup. Wait for `cb` before calling this again. The first call
 * determines the log index that the backup must include. */
void cluster_backup_next(struct cluster_backup *b, cluster_backup_cb cb, void *arg);
/* Returns the backup's header. It is valid once cluster_backup_next() has delivered some data. */
const struct backup_head *cluster_backup_head(const struct cluster_backup *b);
/* Returns the number of bytes delivered so far. */
uint64_t cluster_backup_bytes(const struct cluster_backup *b);
/* Records the time of a backup that has been written or sent completely. */
void cluster_backup_completed(const struct cluster_backup *b);
/* Frees a backup stream. This is allowed at any time, and it cancels a pending callback. */
void cluster_backup_free(struct cluster_backup *b);

/* Receives the result of writing a backup file. It is called once, on the event loop. `path` is the
 * new file's path, which starts with the data directory as it was given at startup. */
typedef void (*cluster_backup_file_cb)(void *arg, int status, const struct error *e,
                                       const struct backup_head *head, const char *path,
                                       uint64_t bytes);
/* Writes a backup to the file `name` in backups/ in this node's data directory. `name` must be a
 * plain file name, and an existing file causes ERR_CONFLICT. If `keep` is not 0, older backups
 * whose names differ from `name` only in digits are deleted until `keep` files remain. `local` is
 * as for cluster_backup_new(). `cb` is called immediately if `name` is invalid. */
void cluster_backup_file(struct cluster *c, bool local, unsigned keep, struct span name,
                         cluster_backup_file_cb cb, void *arg);

/* Writes the file name for the backup with the header `head` into `name`, a buffer of 200 bytes. */
typedef void (*cluster_backup_name_cb)(void *arg, const struct backup_head *head, char *name);
/* Like cluster_backup_file(), but writes the file into `dir`. It backs up this node's applied state
 * without contacting the leader. The callback `name` chooses the file name. */
void cluster_backup_into(struct cluster *c, const char *dir, cluster_backup_name_cb name,
                         cluster_backup_file_cb cb, void *arg);

#endif
