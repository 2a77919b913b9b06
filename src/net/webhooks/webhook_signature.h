/* Signatures according to Standard Webhooks 1.0.0: HMAC-SHA256 over "id.timestamp.body". */
#ifndef USHER_NET_WEBHOOK_SIGNATURE_H
#define USHER_NET_WEBHOOK_SIGNATURE_H

#include "base/buf.h"

/* Signs a webhook message with each secret, and appends the signatures to `out`. Each signature has
 * the form "v1,BASE64", and spaces separate them. `secrets` is a NULL-terminated list of
 * "whsec_BASE64" strings. Returns false if a secret is invalid or memory runs out. The signatures
 * follow Standard Webhooks, and cover "ID.SECONDS.BODY". */
bool webhook_sign(char *const *secrets, const char *id, uint64_t seconds, struct span body,
                  struct buf *out);

#endif
