/* Turns a ticket's order ID and serial number (100 bits) into its ticket code. The cipher is a
 * balanced Feistel network of ten rounds, whose round function is AES-128. The code has 20
 * characters in Crockford's base 32, which order IDs also use. Plain AES would need 26 characters
 * for its 128-bit block. Printed tickets depend on every detail of this cipher, so it must never
 * change. */
#include "base/ticket_cipher.h"

#include <openssl/evp.h>

#define DIGITS       20
#define HALF_DIGITS  (DIGITS / 2)
#define DIGIT_BITS   5
#define DIGIT_MASK   31
#define GROUP_DIGITS 5
#define HALF_MASK    ((UINT64_C(1) << (HALF_DIGITS * DIGIT_BITS)) - 1)
#define ROUNDS       10

static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/* Returns the value of a base-32 digit as a person may type it: in either case, and with O for 0
 * and I or L for 1. Returns -1 for any other character. */
static int digit_value(char typed)
{
    int c = typed >= 'a' && typed <= 'z' ? typed - 'a' + 'A' : typed;
    if (c == 'O' || c == 'I' || c == 'L') {
        return c == 'O' ? 0 : 1;
    }
    const char *at = memchr(alphabet, c, sizeof alphabet - 1);
    return at != NULL ? (int)(at - alphabet) : -1;
}

/* Reads the base-32 digits of a ticket code, ignoring hyphens and spaces. Returns false unless
 * there are exactly DIGITS valid digits. */
static bool read_digits(struct span text, uint8_t digits[DIGITS])
{
    size_t n = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '-' || text.data[i] == ' ') {
            continue;
        }
        int value = digit_value(text.data[i]);
        if (value < 0 || n == DIGITS) {
            return false;
        }
        digits[n++] = (uint8_t)value;
    }
    return n == DIGITS;
}

/* Returns an AES context that the caller must free, or NULL if out of memory. */
static EVP_CIPHER_CTX *open_aes(const uint8_t key[TICKET_KEY_BYTES])
{
    EVP_CIPHER_CTX *aes = EVP_CIPHER_CTX_new();
    if (aes != NULL && EVP_EncryptInit_ex(aes, EVP_aes_128_ecb(), NULL, key, NULL) != 1) {
        EVP_CIPHER_CTX_free(aes);
        return NULL;
    }
    return aes;
}

/* Applies one Feistel round to the two halves of a ticket code. Applying the same round again
 * reverses it. Returns false if AES fails. */
static bool apply_round(EVP_CIPHER_CTX *aes, uint64_t halves[2], int round)
{
    /* The AES input has the source half in bytes 0-7 and the round number in byte 8. The AES output
     * is XORed into the target half. The two halves swap these roles in each round. */
    int target = round % 2, source = 1 - target;
    uint8_t in[16] = { [8] = (uint8_t)round }, out[32] = { 0 };
    uint64_t mask = 0;
    int len = 0;
    for (int i = 0; i < 8; i++) {
        in[i] = (uint8_t)(halves[source] >> (8 * i));
    }
    bool ok = EVP_EncryptUpdate(aes, out, &len, in, sizeof in) == 1;
    for (int i = 0; i < 8; i++) {
        mask |= (uint64_t)out[i] << (8 * i);
    }
    halves[target] ^= mask & HALF_MASK;
    return ok;
}

/* Encrypts a ticket code's digits in place, or decrypts them if `decrypt` is true. Returns false if
 * AES fails. */
static bool permute(EVP_CIPHER_CTX *aes, uint8_t digits[DIGITS], bool decrypt)
{
    /* Pack the first half of the digits into halves[0] and the second half into halves[1]. Then run
     * the Feistel rounds on these two integers, and unpack the digits again. */
    uint64_t halves[2] = { 0, 0 };
    bool ok = true;
    for (int i = 0; i < DIGITS; i++) {
        halves[i / HALF_DIGITS] = halves[i / HALF_DIGITS] << DIGIT_BITS | digits[i];
    }
    for (int i = 0; i < ROUNDS && ok; i++) {
        ok = apply_round(aes, halves, decrypt ? ROUNDS - 1 - i : i);
    }
    for (int i = DIGITS - 1; i >= 0; i--) {
        digits[i] = halves[i / HALF_DIGITS] & DIGIT_MASK;
        halves[i / HALF_DIGITS] >>= DIGIT_BITS;
    }
    return ok;
}

/* Writes the ticket code for `id` as groups of digits separated by dashes, without a final NUL.
 * Returns false if the order ID is invalid or encryption fails. */
static bool encrypt_one(EVP_CIPHER_CTX *aes, const struct ticket_id *id, char *code)
{
    uint8_t digits[DIGITS];
    /* Build the digits to encrypt: first those of the order ID, and then the ticket's serial number
     * in base 32, with its most significant digit first. */
    for (int i = 0; i < DIGITS; i++) {
        int shift = (DIGITS - 1 - i) * DIGIT_BITS;
        int value = i < TICKET_ORDER_BYTES ? digit_value(id->order[i])
                                           : (int)(((uint64_t)id->serial >> shift) & DIGIT_MASK);
        if (value < 0) {
            return false;
        }
        digits[i] = (uint8_t)value;
    }
    if (!permute(aes, digits, /* decrypt= */ false)) {
        return false;
    }
    for (int i = 0; i < DIGITS; i++) {
        if (i > 0 && i % GROUP_DIGITS == 0) {
            *code++ = '-';
        }
        *code++ = alphabet[digits[i]];
    }
    return true;
}

bool ticket_encrypt(const uint8_t key[TICKET_KEY_BYTES], const struct ticket_id *ids, size_t count,
                    char (*codes)[TICKET_CODE_BYTES])
{
    EVP_CIPHER_CTX *aes = open_aes(key);
    bool ok = aes != NULL;
    for (size_t i = 0; i < count && ok; i++) {
        ok = encrypt_one(aes, &ids[i], codes[i]);
    }
    EVP_CIPHER_CTX_free(aes);
    return ok;
}

/* Each digit holds 5 bits. */
bool ticket_decrypt(const uint8_t key[TICKET_KEY_BYTES], struct span text, struct ticket_id *out)
{
    uint8_t digits[DIGITS];
    if (!read_digits(text, digits)) {
        return false;
    }
    EVP_CIPHER_CTX *aes = open_aes(key);
    bool ok = aes != NULL && permute(aes, digits, /* decrypt= */ true);
    EVP_CIPHER_CTX_free(aes);
    out->serial = 0;
    for (int i = 0; i < DIGITS; i++) {
        if (i < TICKET_ORDER_BYTES) {
            out->order[i] = alphabet[digits[i]];
        } else {
            out->serial = out->serial << DIGIT_BITS | digits[i];
        }
    }
    return ok;
}

bool ticket_code_valid(struct span text)
{
    uint8_t digits[DIGITS];
    return read_digits(text, digits);
}

bool ticket_code_within(struct span text)
{
    for (size_t i = 0; i + TICKET_CODE_BYTES <= text.len; i++) {
        const char *at = text.data + i;
        /* A printed code has four groups of five digits, with hyphens between them. */
        if (at[5] == '-' && at[11] == '-' && at[17] == '-' &&
            ticket_code_valid(span_make(at, TICKET_CODE_BYTES))) {
            return true;
        }
    }
    return false;
}
