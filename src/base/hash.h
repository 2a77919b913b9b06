/* Hash functions. XXH3 (from Yann Collet's xxHash) is used for hash tables and checksums, including
 * the checksum of a node's whole state (the digest). SHA-256 is used for hashes that users compare
 * with their own files. */
#ifndef USHER_BASE_HASH_H
#define USHER_BASE_HASH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

uint64_t hash64(const void *data, size_t len);
uint64_t hash64_seed(const void *data, size_t len, uint64_t seed);
/* The size of a SHA-256 hash as 64 hexadecimal digits and a NUL. */
#define SHA256_HEX_BYTES 65
void hash_sha256_hex(const void *data, size_t len, char out[SHA256_HEX_BYTES]);
#define SHA256_BYTES 32
/* Writes the HMAC-SHA256 of the data to `out`. Returns false if out of memory. */
bool hash_hmac_sha256(const void *key, size_t key_len, const void *data, size_t len,
                      unsigned char out[SHA256_BYTES]);
/* Returns OpenSSL's SHA-256 (an EVP_MD), which the caller must not free. */
const struct evp_md_st *hash_sha256_algorithm(void);
/* Writes `len` bytes to `out` as 2 * len lowercase hexadecimal digits, without a NUL. */
void hash_put_hex(const void *data, size_t len, char *out);
/* Combines two 64-bit values into one hash. The checksum of a node's state (the digest) uses this
 * function to hash small records. */
static inline uint64_t hash_mix(uint64_t a, uint64_t b)
{
    uint64_t x = a ^ (b + 0x9e3779b97f4a7c15ull + (a << 6) + (a >> 2));
    x ^= x >> 32;
    x *= 0xd6e8feb86659fd93ull;
    x ^= x >> 32;
    x *= 0xd6e8feb86659fd93ull;
    return x ^ (x >> 32);
}

#endif
