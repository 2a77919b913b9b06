/* Seals and opens stored secrets with libcrypto. */
#include "base/seal.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <string.h>

#include "base/base64.h"
#include "base/hash.h"

#define VERSION         "1:"
#define VERSION_BYTES   (sizeof VERSION - 1)
#define NONCE_BYTES     12
#define TAG_BYTES       16
#define PLAIN_BYTES_MAX ((size_t)1 << 20)

static int check_input(const char *master_key, size_t len, size_t len_max, struct error *e)
{
    if (master_key == NULL) {
        error_set(e, ERR_NOTREADY, "the profile has no `master_key`, which stored secrets need");
        error_hint(e, "run `usher config recovery-key`, and add the master key to every node");
        return ERR_NOTREADY;
    }
    if (len > len_max) {
        error_set(e, ERR_TOOBIG, "a secret can have at most 1 MiB");
        return ERR_TOOBIG;
    }
    return 0;
}

/* Encrypts or decrypts, in place, the `len` bytes between the nonce and the tag of `box`. */
static bool run_cipher(const char *master_key, struct span purpose, bool encrypting, uint8_t *box,
                       size_t len)
{
    static const char label[] = "usher seal 1";
    unsigned char base[SHA256_BYTES], key[SHA256_BYTES];
    uint8_t *text = box + NONCE_BYTES, *tag = text + len;
    int done;
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    bool ok = c != NULL &&
              hash_hmac_sha256(master_key, strlen(master_key), label, sizeof label - 1, base) &&
              hash_hmac_sha256(base, sizeof base, purpose.data, purpose.len, key) &&
              EVP_CipherInit_ex2(c, EVP_aes_256_gcm(), key, box, encrypting, NULL) == 1 &&
              EVP_CipherUpdate(c, text, &done, text, (int)len) == 1 &&
              (encrypting || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) == 1) &&
              EVP_CipherFinal_ex(c, tag, &done) == 1 &&
              (!encrypting || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, tag) == 1);
    EVP_CIPHER_CTX_free(c);
    OPENSSL_cleanse(base, sizeof base);
    OPENSSL_cleanse(key, sizeof key);
    return ok;
}

int seal_close(const char *master_key, struct span purpose, struct span plain, struct buf *out,
               struct error *e)
{
    static const uint8_t room[TAG_BYTES] = { 0 };
    int code = check_input(master_key, plain.len, PLAIN_BYTES_MAX, e);
    if (code != 0) {
        return code;
    }
    struct buf box = BUF_INIT;
    buf_put(&box, room, NONCE_BYTES);
    buf_put(&box, plain.data, plain.len);
    buf_put(&box, room, TAG_BYTES);
    bool ok = !box.failed && RAND_bytes(box.data, NONCE_BYTES) == 1 &&
              run_cipher(master_key, purpose, /*encrypting=*/true, box.data, plain.len);
    if (ok) {
        buf_put_str(out, VERSION);
        base64_put(out, buf_span(&box));
    }
    buf_free(&box);
    return ok && !out->failed ? 0 : error_set(e, ERR_NOMEM, "out of memory");
}

int seal_open(const char *master_key, struct span purpose, struct span sealed, struct buf *out,
              struct error *e)
{
    int code = check_input(master_key, sealed.len, 2 * PLAIN_BYTES_MAX, e);
    if (code != 0) {
        return code;
    }
    struct buf box = BUF_INIT;
    bool ok =
        sealed.len > VERSION_BYTES && memcmp(sealed.data, VERSION, VERSION_BYTES) == 0 &&
        base64_read(&box, span_make(sealed.data + VERSION_BYTES, sealed.len - VERSION_BYTES)) &&
        box.len >= NONCE_BYTES + TAG_BYTES;
    size_t len = ok ? box.len - NONCE_BYTES - TAG_BYTES : 0;
    if (ok && run_cipher(master_key, purpose, /*encrypting=*/false, box.data, len)) {
        buf_put(out, box.data + NONCE_BYTES, len);
        code = out->failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    } else {
        code = error_set(e, ERR_CONFLICT, "a stored secret does not open with this `master_key`");
        error_hint(e,
                   "give this node the cluster's master key; if that was replaced, add the old one "
                   "to `former_master_keys`");
    }
    buf_free(&box);
    return code;
}

int seal_open_any(char *const *master_keys, struct span purpose, struct span sealed,
                  struct buf *out, struct error *e)
{
    int code = seal_open(master_keys[0], purpose, sealed, out, e);
    for (size_t i = 1; code == ERR_CONFLICT && master_keys[i] != NULL; i++) {
        code = seal_open(master_keys[i], purpose, sealed, out, e);
    }
    return code;
}
