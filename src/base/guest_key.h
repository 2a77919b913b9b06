/* Signs and verifies guest keys, with which a link lets a browser act as a guest of the shop.
 *
 * A guest's own token cannot be recovered from the customer ID, which is its hash. A signed key
 * instead contains the ID and a MAC under the cluster's ticket key, so nothing has to be stored. */
#ifndef USHER_BASE_GUEST_KEY_H
#define USHER_BASE_GUEST_KEY_H

#include "base/buf.h"

#define GUEST_KEY_BYTES      40       /* The length of a key, which is in base64url. */
#define GUEST_CUSTOMER_BYTES (6 + 32) /* "guest-" followed by 32 hexadecimal digits. */

/* Writes the NUL-terminated key of a customer. Returns false if `secret` is empty or the customer
 * is not a guest. */
bool guest_key_sign(struct span secret, struct span customer, char key[GUEST_KEY_BYTES + 1]);
/* Writes the NUL-terminated customer ID of a key. Returns false unless `secret` signed the key. */
bool guest_key_verify(struct span secret, struct span key, char customer[GUEST_CUSTOMER_BYTES + 1]);

#endif
