/* Signs and decodes guest keys. A guest's customer ID is "guest-" followed by 32 hexadecimal
 * digits. A key encodes 30 bytes: those digits as 16 binary bytes, and the first 14 bytes of the
 * HMAC-SHA256 of the customer ID. A generation above 0 is signed too, but is not in the key. */
#include "base/guest_key.h"

#include <openssl/evp.h>
#include <stdio.h>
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

bool guest_key_sign(struct span secret, struct span customer, uint64_t generation,
                    char key[GUEST_KEY_BYTES + 1])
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
    char text[GUEST_CUSTOMER_BYTES + sizeof " 18446744073709551615"];
    int len = snprintf(text, sizeof text, "%.*s %llu", SPAN_ARG(customer),
                       (unsigned long long)generation);
    if (!hash_hmac_sha256(secret.data, secret.len, text,
                          generation > 0 ? (size_t)len : customer.len, raw + ID_BYTES)) {
        return false;
    }
    /* Encoding only the first RAW_BYTES of `raw` truncates the HMAC. */
    (void)EVP_EncodeBlock((unsigned char *)key, raw, RAW_BYTES);
    translate(key, "+/", "-_");
    return true;
}

bool guest_key_customer(struct span key, char customer[GUEST_CUSTOMER_BYTES + 1])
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
    return true;
}
