/* Signs and verifies guest keys. A guest's customer ID is "guest-" followed by 32 hexadecimal
 * digits. A key encodes 30 bytes: those digits as 16 binary bytes, and the first 14 bytes of the
 * HMAC-SHA256 of the customer ID. */
#include "base/guest_key.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <string.h>

#include "base/hash.h"

#define PREFIX       "guest-"
#define PREFIX_BYTES (sizeof PREFIX - 1)
#define ID_BYTES     16
#define RAW_BYTES    30

static const char hex_digits[] = "0123456789abcdef";

/* Converts a key between base64 and base64url, in place. `from` and `to` each hold the two
 * characters in which the alphabets differ: from[0] becomes to[0], and from[1] becomes to[1]. */
static void translate(char *key, const char *from, const char *to)
{
    for (size_t i = 0; i < GUEST_KEY_BYTES; i++) {
        if (key[i] == from[0] || key[i] == from[1]) {
            key[i] = key[i] == from[1] ? to[1] : to[0];
        }
    }
}

/* Creates a guest key. A link that contains this key lets a browser act as the guest `customer`.
 * The key encodes two parts in base64url: the binary customer ID, and a truncated HMAC of the
 * customer ID. `secret` is the HMAC's key. Returns false if `secret` is empty or the customer is
 * not a guest. */
bool guest_key_sign(struct span secret, struct span customer, char key[GUEST_KEY_BYTES + 1])
{
    unsigned char raw[ID_BYTES + SHA256_BYTES] = { 0 };
    if (secret.len == 0 || customer.len != GUEST_CUSTOMER_BYTES ||
        memcmp(customer.data, PREFIX, PREFIX_BYTES) != 0) {
        return false;
    }
    /* Decode the hexadecimal digits after the prefix into `raw`, two per byte. A NUL needs its own
     * test, because strchr() would match the terminator of hex_digits. */
    for (size_t i = 0; i < GUEST_CUSTOMER_BYTES - PREFIX_BYTES; i++) {
        char c = customer.data[PREFIX_BYTES + i];
        const char *digit = c != 0 ? strchr(hex_digits, c) : NULL;
        if (digit == NULL) {
            return false;
        }
        raw[i / 2] = (unsigned char)(raw[i / 2] * 16 + (digit - hex_digits));
    }
    if (!hash_hmac_sha256(secret.data, secret.len, customer.data, customer.len, raw + ID_BYTES)) {
        return false;
    }
    /* Encoding only the first RAW_BYTES of `raw` truncates the HMAC. */
    (void)EVP_EncodeBlock((unsigned char *)key, raw, RAW_BYTES);
    translate(key, "+/", "-_");
    return true;
}

/* Extracts the customer ID from a guest key, and verifies the key by signing that ID again. Returns
 * false unless the key was signed with `secret`. */
bool guest_key_verify(struct span secret, struct span key, char customer[GUEST_CUSTOMER_BYTES + 1])
{
    char text[GUEST_KEY_BYTES + 1];
    unsigned char raw[RAW_BYTES];
    if (key.len != GUEST_KEY_BYTES) {
        return false;
    }
    memcpy(text, key.data, key.len);
    translate(text, "-_", "+/");
    if (EVP_DecodeBlock(raw, (const unsigned char *)text, GUEST_KEY_BYTES) != RAW_BYTES) {
        return false;
    }
    /* Rebuild the customer ID: the prefix, and then the first ID_BYTES in hexadecimal. */
    memcpy(customer, PREFIX, PREFIX_BYTES);
    for (size_t i = 0; i < ID_BYTES; i++) {
        customer[PREFIX_BYTES + 2 * i] = hex_digits[raw[i] >> 4];
        customer[PREFIX_BYTES + 2 * i + 1] = hex_digits[raw[i] & 15];
    }
    customer[GUEST_CUSTOMER_BYTES] = 0;
    /* Overwrite `text` with the correct key for this customer, and compare in constant time. */
    return guest_key_sign(secret, span_of(customer), text) &&
           CRYPTO_memcmp(text, key.data, GUEST_KEY_BYTES) == 0;
}
