/* Guests: people who buy on the page without an account.
 *
 * A guest is whoever knows its token, which lies in a cookie. Its customer id is made from the
 * token's hash: every node knows it again without a common secret, and nobody who reads orders can
 * be it. */
#ifndef USHER_NET_GUEST_H
#define USHER_NET_GUEST_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/env.h"

#define GUEST_COOKIE       "usher_guest"
#define GUEST_TOKEN_DIGITS 40

/* A browser becomes another guest when it opens a buyer's link or leaves an embedded shop to pay.
 * This cookie keeps the tokens of the guests that it was before, separated by dots. */
#define EARLIER_GUESTS_COOKIE "usher_earlier"
#define EARLIER_GUESTS_MAX    4

struct guest {
    char token[GUEST_TOKEN_DIGITS + 1]; /* a secret */
    char customer[6 + 32 + 1];          /* "guest-" and hex digits */
};

void guest_new(struct env *env, struct guest *out);
/* False: it has not the form of a token. */
bool guest_read(struct span token, struct guest *out);
/* From the value of a Cookie header. */
bool guest_of_cookies(struct span cookies, struct guest *out);
/* Reads EARLIER_GUESTS_COOKIE from the value of a Cookie header. Returns the number of guests. */
size_t guest_earlier_of_cookies(struct span cookies, struct guest out[EARLIER_GUESTS_MAX]);

/* What a buyer tells before booking: {"name":,"email":,"consent":true,"language":}. Appends the
 * metadata of the order, or says what is missing or wrong (BADARG). */
int guest_contact(struct span json, struct buf *metadata, struct error *e);

#endif
