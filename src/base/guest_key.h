/* Signs and decodes guest keys. A link that contains such a key lets a browser act as a particular
 * guest of the shop.
 *
 * A guest is normally identified by a secret token in a cookie, and the guest's customer ID is
 * derived from the hash of that token. The cluster does not store the token, so it cannot put the
 * token in a link. A guest key instead contains the customer ID and a MAC of it. The MAC uses the
 * secret that also protects ticket codes, so no additional secret has to be stored. */
#ifndef USHER_BASE_GUEST_KEY_H
#define USHER_BASE_GUEST_KEY_H

#include "base/buf.h"

#define GUEST_KEY_BYTES      40       /* The length of a key, which is in base64url. */
#define GUEST_CUSTOMER_BYTES (6 + 32) /* "guest-" followed by 32 hexadecimal digits. */

/* Writes the key of a customer ID to `key` as a NUL-terminated string. `generation` is 0 until the
 * guest's keys are first revoked. Returns false if `secret` is empty or the customer is not a
 * guest. */
bool guest_key_sign(struct span secret, struct span customer, uint64_t generation,
                    char key[GUEST_KEY_BYTES + 1]);
/* Writes the customer ID that a key contains to `customer` as a NUL-terminated string, without
 * verifying the key. Returns false if the key is malformed. */
bool guest_key_customer(struct span key, char customer[GUEST_CUSTOMER_BYTES + 1]);

#endif
