/* A guest is a person who buys in the shop without an account.
 *
 * A guest is identified by a secret token in a cookie. The customer ID is derived from the token's
 * hash. Every node can therefore recognize the guest without a shared secret, and seeing the
 * customer ID in an order is not enough to impersonate the guest.
 *
 * A key that the cluster has signed (base/guest_key.h) is also accepted as a token. The functions
 * below verify such a key with their argument `secret`. */
#ifndef USHER_NET_GUEST_H
#define USHER_NET_GUEST_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/env.h"
#include "base/guest_key.h"

#define GUEST_COOKIE       "usher_guest"
#define GUEST_TOKEN_DIGITS GUEST_KEY_BYTES

/* This cookie lists a browser's previous guest tokens, separated by dots, so that the orders placed
 * with those tokens stay accessible. A browser's token is replaced when it opens a link that
 * identifies a buyer, or when it leaves a shop embedded in another site in order to pay. */
#define EARLIER_GUESTS_COOKIE "usher_earlier"
#define EARLIER_GUESTS_MAX    4

struct guest {
    char token[GUEST_TOKEN_DIGITS + 1]; /* The secret token. */
    char customer[GUEST_CUSTOMER_BYTES + 1];
};

void guest_new(struct env *env, struct guest *out);
/* Fills `out` from a token. Returns false if the token is malformed or has a wrong signature. */
bool guest_read(struct span secret, struct span token, struct guest *out);
/* Reads the guest from the value of a Cookie header. Returns false if the header contains no valid
 * guest cookie. */
bool guest_of_cookies(struct span secret, struct span cookies, struct guest *out);
/* Reads a browser's previous guest tokens from the cookie EARLIER_GUESTS_COOKIE. `cookies` is the
 * value of a Cookie header. Stores one guest per token in `out`, and returns the number of
 * guests. */
size_t guest_earlier_of_cookies(struct span secret, struct span cookies,
                                struct guest out[EARLIER_GUESTS_MAX]);

#endif
