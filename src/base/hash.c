#include "base/hash.h"

#include <openssl/evp.h>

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

/* Writes the SHA-256 of the data to `out` as 64 lowercase hex digits and a NUL. */
void hash_sha256_hex(const void *data, size_t len, char out[SHA256_HEX_BYTES])
{
    static const char digits[] = "0123456789abcdef";
    unsigned char digest[32];
    unsigned digest_len = 0;
    int ok = EVP_Digest(data, len, digest, &digest_len, EVP_sha256(), NULL);
    ASSERT(ok == 1 && digest_len == sizeof digest);
    for (size_t i = 0; i < sizeof digest; i++) {
        out[2 * i] = digits[digest[i] >> 4];
        out[2 * i + 1] = digits[digest[i] & 15];
    }
    out[2 * sizeof digest] = 0;
}
