/* Encrypts the secrets that the cluster stores, with AES-256-GCM and the profile's `master_key`.
 *
 * A sealed value is the text "1:" followed by the base64 of a random nonce, the ciphertext and the
 * tag. `purpose` names what the value is for, such as "totp:ann". It selects the cipher's key, so
 * a value that is copied to another place does not open there. */
#ifndef USHER_BASE_SEAL_H
#define USHER_BASE_SEAL_H

#include "base/buf.h"
#include "base/error.h"

/* Appends the sealed form of `plain` to `out`. Returns 0, ERR_NOTREADY if `master_key` is NULL,
 * ERR_TOOBIG above 1 MiB, or ERR_NOMEM. */
int seal_close(const char *master_key, struct span purpose, struct span plain, struct buf *out,
               struct error *e);
/* Appends the plaintext of `sealed` to `out`, or nothing if it fails. Returns the errors of
 * seal_close(), or ERR_CONFLICT if the value was altered or has another key or purpose. */
int seal_open(const char *master_key, struct span purpose, struct span sealed, struct buf *out,
              struct error *e);
/* Like seal_open(), with the first key of a NULL-terminated list that fits. */
int seal_open_any(char *const *master_keys, struct span purpose, struct span sealed,
                  struct buf *out, struct error *e);

#endif
