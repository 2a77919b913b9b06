#include "base/hash.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <pthread.h>

#include "base/assert.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* Returns the 64-bit XXH3 hash of the data. */
uint64_t hash64(const void *data, size_t len) { return XXH3_64bits(data, len); }

/* Returns the 64-bit XXH3 hash of the data with the given seed. */
uint64_t hash64_seed(const void *data, size_t len, uint64_t seed)
{
    return XXH3_64bits_withSeed(data, len, seed);
}

/* With EVP_sha256(), OpenSSL looks up the implementation on every call, which takes longer than
 * hashing a short text. It is therefore looked up once, and kept until the process ends. */
static EVP_MD *sha256;

static void fetch_sha256(void) { sha256 = EVP_MD_fetch(NULL, "SHA2-256", NULL); }

const struct evp_md_st *hash_sha256_algorithm(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, fetch_sha256);
    return sha256 != NULL ? sha256 : EVP_sha256();
}

bool hash_hmac_sha256(const void *key, size_t key_len, const void *data, size_t len,
                      unsigned char out[SHA256_BYTES])
{
    return HMAC(EVP_sha256(), key, (int)key_len, data, len, out, NULL) != NULL;
}

void hash_put_hex(const void *data, size_t len, char *out)
{
    static const char digits[] = "0123456789abcdef";
    const unsigned char *bytes = data;
    for (size_t i = 0; i < len; i++) {
        out[2 * i] = digits[bytes[i] >> 4];
        out[2 * i + 1] = digits[bytes[i] & 15];
    }
}

/* Writes the SHA-256 of the data to `out` as 64 lowercase hex digits and a NUL. */
void hash_sha256_hex(const void *data, size_t len, char out[SHA256_HEX_BYTES])
{
    unsigned char digest[32];
    unsigned digest_len = 0;
    int ok = EVP_Digest(data, len, digest, &digest_len, hash_sha256_algorithm(), NULL);
    ASSERT(ok == 1 && digest_len == sizeof digest);
    hash_put_hex(digest, sizeof digest, out);
    out[2 * sizeof digest] = 0;
}
