/* The container of encrypted backups and of the archive's log files: a header followed by frames
 * (see docs/internals/storage-formats.md).
 *
 * Every frame has a checksum, so damage can be found without a key. With a key, every frame is also
 * encrypted with AES-256-GCM, which authenticates the header and the frame's position too. Each
 * file has its own cipher key, derived from the operator's key and a random salt.
 *
 * In this module, `keys` holds the values of the `backup_key` setting. It is a NULL-terminated list
 * that may be empty or NULL. The first key encrypts, and any of them decrypts. */
#ifndef USHER_CLUSTER_FRAME_FILE_H
#define USHER_CLUSTER_FRAME_FILE_H

#include "base/env.h"
#include "base/whole_file.h"

#define FRAME_FILE_HEADER_BYTES 64
#define FRAME_FILE_SALT_BYTES   32
#define FRAME_HEADER_BYTES      20

/* These values are stored in files, so they must never change. */
enum frame_file_kind { FRAME_FILE_BACKUP = 1, FRAME_FILE_LOG = 2 };

/* The state of writing or reading one file. Zero it before use, and release it with
 * frame_file_close(). */
struct frame_file {
    uint8_t header[FRAME_FILE_HEADER_BYTES];
    struct frame_cipher *cipher; /* NULL if the file is not encrypted or is only being verified. */
    uint64_t frames;             /* The number of frames that were written or read. */
    uint8_t *data;               /* When reading: the file's contents, which the caller owns. */
    size_t len, at;
    bool torn; /* When reading: the last frame is incomplete, as after a power cut. */
    /* The torn frame is not just cut short. A power cut can do that, but so can later damage. */
    bool garbled;
};

static inline bool has_backup_key(const char *const *keys)
{
    return keys != NULL && keys[0] != NULL;
}

/* Starts a file and appends its header to `out`. The file is encrypted with the first of `keys`, if
 * there is one. `salt` must be random, and used only once. */
int frame_file_create(struct frame_file *f, enum frame_file_kind kind, const char *const *keys,
                      const uint8_t salt[FRAME_FILE_SALT_BYTES], struct buf *out, struct error *e);
/* Appends a frame with `payload`, which must be shorter than 2 GiB, to `out`. */
int frame_file_put(struct frame_file *f, struct span payload, struct buf *out, struct error *e);

/* Returns true if `data`, the start of a file, has the signature of this module's file format. */
bool frame_file_detect(const void *data, size_t len);
/* Starts reading the file whose contents are `data`, which is decrypted in place. If `keys` is
 * NULL, frames are only verified, and their payloads stay encrypted. Returns ERR_CORRUPT if the
 * header is damaged. Returns ERR_BADARG if the format is unknown, the file is not of this `kind`,
 * or no key fits. */
int frame_file_open(struct frame_file *f, enum frame_file_kind kind, const char *const *keys,
                    uint8_t *data, size_t len, struct error *e);
/* Reads the next frame. Returns false at the end of the file, or if the last frame is incomplete.
 * If the file is damaged, it returns false and also sets e->code to ERR_CORRUPT. An incomplete last
 * frame sets f->torn. */
bool frame_file_next(struct frame_file *f, struct span *payload, struct error *e);
void frame_file_close(struct frame_file *f);

/* Replaces the encrypted backup in `file` with the plain backup. If `keys` is NULL, the function
 * only checks that the file is complete and undamaged, and leaves `file` with unspecified
 * contents. */
int frame_file_decrypt_backup(struct buf *file, const char *const *keys, struct error *e);

/* Reads the header of the backup at `path`. Returns 0 if one of `keys` opens it, ERR_BADARG if none
 * does, and another error if it is not encrypted or cannot be read. The call blocks. */
int frame_file_try_keys(struct env *env, const char *path, const char *const *keys);

#endif
