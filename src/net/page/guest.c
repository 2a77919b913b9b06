/* Creates guest tokens, reads them from cookies and derives customer IDs from them. */
#include "net/page/guest.h"

#include <string.h>

#include "base/hash.h"

/* Sets the guest's customer ID to "guest-" followed by the first hex digits of a SHA-256 hash of
 * the guest's token. A fixed prefix is hashed along with the token, so that the result differs from
 * a hash of the same token that is computed for another purpose. */
static void derive_customer_id(struct guest *g)
{
    static const char hashed_prefix[] = "usher guest ", id_prefix[] = "guest-";
    char text[sizeof hashed_prefix - 1 + GUEST_TOKEN_DIGITS], digest[SHA256_HEX_BYTES];
    char *after_prefix = mempcpy(text, hashed_prefix, sizeof hashed_prefix - 1);
    memcpy(after_prefix, g->token, GUEST_TOKEN_DIGITS);
    hash_sha256_hex(text, sizeof text, digest);
    char *digits = mempcpy(g->customer, id_prefix, sizeof id_prefix - 1);
    memcpy(digits, digest, GUEST_CUSTOMER_BYTES - (sizeof id_prefix - 1));
    g->customer[GUEST_CUSTOMER_BYTES] = 0;
}

/* Creates a guest with a random token, and derives the guest's customer ID from that token. */
void guest_new(struct env *env, struct guest *out)
{
    unsigned char bytes[GUEST_TOKEN_DIGITS / 2];
    env->ops->random(env, bytes, sizeof bytes);
    hash_put_hex(bytes, sizeof bytes, out->token);
    out->token[GUEST_TOKEN_DIGITS] = 0;
    derive_customer_id(out);
}

/* Fills `out` from the value of a guest cookie. The value has one of two forms. It may be a random
 * hexadecimal token, whose hash gives the customer ID. Or it may be a key that contains the
 * customer ID and is signed with `secret`. Returns false for any other value. */
bool guest_read(struct span secret, struct span token, struct guest *out)
{
    if (token.len != GUEST_TOKEN_DIGITS) {
        return false;
    }
    memcpy(out->token, token.data, token.len);
    out->token[GUEST_TOKEN_DIGITS] = 0;
    /* A hexadecimal value is a random token. Any other value must be a signed key. */
    bool is_hex = strspn(out->token, "0123456789abcdef") >= GUEST_TOKEN_DIGITS;
    if (!is_hex) {
        return guest_key_verify(secret, token, out->customer);
    }
    derive_customer_id(out);
    return true;
}

/* Finds the next cookie that starts with `name`, stores its value in *value and advances *cookies
 * past it. `name` includes the equals sign. Cookies with an empty value are skipped. Returns false
 * if there is no such cookie. */
static bool next_cookie(struct span *cookies, const char *name, struct span *value)
{
    size_t name_len = strlen(name);
    while (cookies->len > 0) {
        const char *p = cookies->data, *end = p + cookies->len;
        const char *semicolon = memchr(p, ';', cookies->len);
        const char *cookie_end = semicolon != NULL ? semicolon : end;
        *cookies = semicolon != NULL ? span_make(cookie_end + 1, (size_t)(end - cookie_end) - 1)
                                     : SPAN_EMPTY;
        while (p < cookie_end && *p == ' ') {
            p++;
        }
        if ((size_t)(cookie_end - p) > name_len && memcmp(p, name, name_len) == 0) {
            *value = span_make(p + name_len, (size_t)(cookie_end - p) - name_len);
            return true;
        }
    }
    return false;
}

/* Reads the shop guest from the value of a Cookie header. Returns false if the header contains no
 * valid guest cookie. */
bool guest_of_cookies(struct span secret, struct span cookies, struct guest *out)
{
    struct span token;
    while (next_cookie(&cookies, GUEST_COOKIE "=", &token)) {
        if (guest_read(secret, token, out)) {
            return true;
        }
    }
    return false;
}

/* Reads the cookie that lists the guest tokens which this browser had before its current one.
 * Stores one guest for each token in `out`, and returns their number. */
size_t guest_earlier_of_cookies(struct span secret, struct span cookies,
                                struct guest out[EARLIER_GUESTS_MAX])
{
    struct span tokens = SPAN_EMPTY;
    size_t count = 0;
    (void)next_cookie(&cookies, EARLIER_GUESTS_COOKIE "=", &tokens);
    /* The tokens have a fixed length, and one separator character follows each. Stop when `out` is
     * full, at the end of the cookie, or at the first invalid token. */
    for (size_t at = 0;
         count < EARLIER_GUESTS_MAX && at + GUEST_TOKEN_DIGITS <= tokens.len &&
         guest_read(secret, span_make(tokens.data + at, GUEST_TOKEN_DIGITS), &out[count]);
         at += GUEST_TOKEN_DIGITS + 1) {
        count++;
    }
    return count;
}
