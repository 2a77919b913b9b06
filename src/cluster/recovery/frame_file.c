/* Encodes and decodes frame files. All input is untrusted, and a malformed file gives an error.
 *
 * Invariants:
 * FF1: No byte of a frame is returned before its checksum and its authentication tag are verified.
 * FF2: A writer syncs each frame of a log file before it writes the next. A crash can therefore
 *      leave only the last frame incomplete (torn). An invalid frame that is followed by another
 *      frame means that the file is damaged.
 * FF3: An encrypted backup ends with an empty frame, so that removing whole frames is detected. */
#include "cluster/recovery/frame_file.h"

#include "base/hash.h"
#include "raftio/transport/transport_crypto.h"

#define MAGIC           "USHRFRM\0"
#define VERSION         1
#define VERSION_AT      8
#define KIND_AT         12
#define ENCRYPTED_AT    13
#define SALT_AT         16
#define KEY_CHECK_AT    48
#define KEY_CHECK_BYTES 8
#define CHECKSUM_AT     56

/* Offsets in a frame's header, which starts with the 4-byte length of the frame's body. */
#define LENGTH_SUM_AT 4
#define BODY_SUM_AT   12

/* How many frame numbers has_later_frame() tries after an invalid frame. */
#define LATER_FRAMES_MAX 256

static uint64_t get_u64(const uint8_t *p)
{
    struct reader r;
    reader_init(&r, p, 8);
    return reader_u64(&r);
}

static void set_u64(uint8_t *p, uint64_t v)
{
    for (size_t i = 0; i < 8; i++) {
        p[i] = (uint8_t)(v >> (8 * i));
    }
}

static struct span header_span(const struct frame_file *f)
{
    return span_make((const char *)f->header, sizeof f->header);
}

/* Returns a checksum of a frame's number and length. The checksum of the file's header is mixed in,
 * which ties the frame to this file. The result is also the seed for the checksum of the frame's
 * payload. */
static uint64_t length_checksum(const struct frame_file *f, uint64_t number, uint32_t len)
{
    return hash_mix(hash_mix(get_u64(f->header + CHECKSUM_AT), number), len);
}

/* Creates the file's cipher from the operator's key and the salt in the header. `check` receives a
 * value that identifies the key, so that a wrong key can be told from a damaged file. */
static int start_cipher(struct frame_file *f, const char *key, uint8_t check[KEY_BYTES],
                        struct error *e)
{
    const struct span secret = span_of(key);
    uint8_t salted_key[KEY_BYTES], file_key[KEY_BYTES];
    bool ok = crypto_derive(f->header + SALT_AT, "usher backup key", &secret, 1, salted_key) &&
              crypto_derive(salted_key, "cipher", NULL, 0, file_key) &&
              crypto_derive(salted_key, "check", NULL, 0, check);
    frame_cipher_free(f->cipher);
    f->cipher = ok ? frame_cipher_new(file_key) : NULL;
    crypto_wipe(salted_key, sizeof salted_key);
    crypto_wipe(file_key, sizeof file_key);
    return f->cipher != NULL ? 0 : error_set(e, ERR_INTERNAL, "OpenSSL cannot set up the cipher");
}

void frame_file_close(struct frame_file *f)
{
    frame_cipher_free(f->cipher);
    *f = (struct frame_file){ 0 };
}

/* ---- Writing ---- */

int frame_file_create(struct frame_file *f, enum frame_file_kind kind, const char *const *keys,
                      const uint8_t salt[FRAME_FILE_SALT_BYTES], struct buf *out, struct error *e)
{
    uint8_t check[KEY_BYTES] = { 0 };
    frame_file_close(f);
    memcpy(f->header, MAGIC, 8);
    f->header[VERSION_AT] = VERSION;
    f->header[KIND_AT] = (uint8_t)kind;
    f->header[ENCRYPTED_AT] = has_backup_key(keys);
    memcpy(f->header + SALT_AT, salt, FRAME_FILE_SALT_BYTES);
    int rc = has_backup_key(keys) ? start_cipher(f, keys[0], check, e) : 0;
    memcpy(f->header + KEY_CHECK_AT, check, KEY_CHECK_BYTES);
    set_u64(f->header + CHECKSUM_AT, hash64(f->header, CHECKSUM_AT));
    buf_put(out, f->header, sizeof f->header);
    return rc == 0 && out->failed ? error_set(e, ERR_NOMEM, "out of memory") : rc;
}

int frame_file_put(struct frame_file *f, struct span payload, struct buf *out, struct error *e)
{
    uint32_t len = (uint32_t)payload.len + (f->cipher != NULL ? MAC_BYTES : 0);
    if (!buf_reserve(out, FRAME_HEADER_BYTES + (size_t)len)) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    /* Write the body first, leaving room for the frame's header, which holds the body's
     * checksum. */
    uint8_t *body = out->data + out->len + FRAME_HEADER_BYTES;
    if (f->cipher == NULL) {
        memcpy(body, payload.data, payload.len);
    } else if (!frame_cipher_seal(f->cipher, header_span(f), (const uint8_t *)payload.data,
                                  payload.len, body)) {
        return error_set(e, ERR_INTERNAL, "OpenSSL cannot encrypt");
    }
    uint64_t seed = length_checksum(f, f->frames++, len);
    buf_put_u32(out, len);
    buf_put_u64(out, seed);
    buf_put_u64(out, hash64_seed(body, len, seed));
    out->len += len; /* The body is already in place after the header. */
    return 0;
}

/* ---- Reading ---- */

bool frame_file_detect(const void *data, size_t len)
{
    return len >= 8 && memcmp(data, MAGIC, 8) == 0;
}

/* Finds the key in `keys` that the file was encrypted with, and sets up the cipher with it. */
static int find_key(struct frame_file *f, const char *const *keys, struct error *e)
{
    for (size_t i = 0; keys[i] != NULL; i++) {
        uint8_t check[KEY_BYTES];
        int rc = start_cipher(f, keys[i], check, e);
        if (rc != 0 || crypto_equal(check, f->header + KEY_CHECK_AT, KEY_CHECK_BYTES)) {
            return rc;
        }
    }
    error_set(e, ERR_BADARG,
              "the file is encrypted, and the profile has %s `backup_key` or `master_key`",
              keys[0] == NULL ? "no" : "a different");
    error_hint(e, "give the profile the key that the file was written with; `usher config "
                  "recovery-key FILE` derives the `master_key` from a recovery key");
    return ERR_BADARG;
}

int frame_file_open(struct frame_file *f, enum frame_file_kind kind, const char *const *keys,
                    uint8_t *data, size_t len, struct error *e)
{
    frame_file_close(f);
    if (len < sizeof f->header || !frame_file_detect(data, len) ||
        get_u64(data + CHECKSUM_AT) != hash64(data, CHECKSUM_AT)) {
        return error_set(e, ERR_CORRUPT, "the header is damaged");
    }
    /* The version field has only 4 bytes, so the cast discards the other 4 bytes that are read. */
    if ((uint32_t)get_u64(data + VERSION_AT) != VERSION) {
        error_set(e, ERR_BADARG, "this version of usher does not support the file's format");
        error_hint(e, "use the version of usher that wrote it, or a newer one");
        return ERR_BADARG;
    }
    /* A backup uses this file format only if it is encrypted. */
    if (data[KIND_AT] != kind || (kind == FRAME_FILE_BACKUP && data[ENCRYPTED_AT] == 0)) {
        return error_set(e, ERR_BADARG, "the file is not %s",
                         kind == FRAME_FILE_BACKUP ? "a backup" : "a log file of an archive");
    }
    *f = (struct frame_file){ .data = data, .len = len, .at = sizeof f->header };
    memcpy(f->header, data, sizeof f->header);
    return data[ENCRYPTED_AT] != 0 && keys != NULL ? find_key(f, keys, e) : 0;
}

/* Returns true if a valid header for the frame with this `number` is at offset `at`. Stores the
 * frame's length in *len. */
static bool has_frame_header(const struct frame_file *f, size_t at, uint64_t number, uint32_t *len)
{
    if (f->len - at < FRAME_HEADER_BYTES) {
        return false;
    }
    *len = (uint32_t)get_u64(f->data + at); /* The cast keeps only the first 4 bytes. */
    return get_u64(f->data + at + LENGTH_SUM_AT) == length_checksum(f, number, *len);
}

/* Returns true if there is a valid frame header anywhere after the invalid frame at f->at. The file
 * is then damaged, and not just cut short (invariant FF2). A header's checksum depends on the
 * frame's number, which is unknown because the damage may cover several frames. At each offset, the
 * function therefore tries the next LATER_FRAMES_MAX frame numbers. */
static bool has_later_frame(const struct frame_file *f)
{
    for (size_t at = f->at + 1; at + FRAME_HEADER_BYTES <= f->len; at++) {
        /* A frame header starts with a 4-byte length. Skip this offset if its first 4 bytes are not
         * a possible length. */
        uint32_t len = (uint32_t)get_u64(f->data + at);
        bool plausible = len != 0 && len <= f->len - at - FRAME_HEADER_BYTES;
        for (uint64_t n = 1; plausible && n <= LATER_FRAMES_MAX; n++) {
            if (has_frame_header(f, at, f->frames + n, &len)) {
                return true;
            }
        }
    }
    return false;
}

bool frame_file_next(struct frame_file *f, struct span *payload, struct error *e)
{
    uint32_t len = 0;
    error_clear(e);
    if (f->at == f->len) {
        return false;
    }
    uint8_t *head = f->data + f->at;
    bool has_header = has_frame_header(f, f->at, f->frames, &len);
    bool complete = has_header && len <= INT32_MAX && len <= f->len - f->at - FRAME_HEADER_BYTES;
    bool intact =
        complete && get_u64(head + BODY_SUM_AT) ==
                        hash64_seed(head + FRAME_HEADER_BYTES, len, get_u64(head + LENGTH_SUM_AT));
    if (!intact) {
        /* An invalid frame at the end is an interrupted (torn) write, and not damage. */
        f->torn = !has_later_frame(f);
        f->garbled = f->torn && (has_header ? complete : f->len - f->at >= FRAME_HEADER_BYTES);
        if (!f->torn) {
            error_set(e, ERR_CORRUPT, "the file is damaged at byte %zu", f->at);
        }
        return false;
    }
    uint8_t *body = head + FRAME_HEADER_BYTES;
    size_t mac_len = f->header[ENCRYPTED_AT] != 0 ? MAC_BYTES : 0;
    /* Decrypt the body in place. An encrypted body ends with an authentication tag of mac_len
     * bytes. If the file was opened without keys, there is no cipher and the body stays
     * encrypted. */
    if (len < mac_len || (f->cipher != NULL && frame_cipher_open(f->cipher, header_span(f), body,
                                                                 len - mac_len, body) == NULL)) {
        error_set(e, ERR_CORRUPT, "the data at byte %zu was altered after it was encrypted", f->at);
        return false;
    }
    *payload = span_make((const char *)body, len - mac_len);
    f->at += FRAME_HEADER_BYTES + (size_t)len;
    f->frames++;
    return true;
}

int frame_file_decrypt_backup(struct buf *file, const char *const *keys, struct error *e)
{
    struct frame_file f = { 0 };
    struct span payload;
    bool ended = false;
    int rc = frame_file_open(&f, FRAME_FILE_BACKUP, keys, file->data, file->len, e);
    /* Reuse the buffer for the output. Each frame is decrypted in place, and its payload is then
     * moved to the end of the output so far. */
    file->len = 0;
    while (rc == 0 && !ended && frame_file_next(&f, &payload, e)) {
        memmove(file->data + file->len, payload.data, payload.len);
        file->len += payload.len;
        ended = payload.len == 0;
    }
    rc = rc != 0 ? rc : e->code;
    /* A complete backup ends with an empty frame, and nothing follows that (invariant FF3). */
    if (rc == 0 && (!ended || f.at != f.len)) {
        rc = error_set(e, ERR_CORRUPT, "the file is truncated or damaged at byte %zu", f.at);
    }
    frame_file_close(&f);
    return rc;
}

int frame_file_try_keys(struct env *env, const char *path, const char *const *keys)
{
    struct frame_file f = { 0 };
    struct buf start = BUF_INIT;
    struct error e;
    int rc = read_whole_file(env, path, FRAME_FILE_HEADER_BYTES, &start, &e);
    rc = rc != 0 ? rc : frame_file_open(&f, FRAME_FILE_BACKUP, keys, start.data, start.len, &e);
    frame_file_close(&f);
    buf_free(&start);
    return rc;
}
