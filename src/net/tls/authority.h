/* The cluster's own certificate authority (CA), derived from the cluster secret.
 *
 * The same secret always produces the same key and a byte-identical certificate, so nodes do not
 * need to store or exchange them. Anyone who has the secret can issue certificates for any name.
 * Anyone who has the CA certificate, or a certificate it signed, can brute-force the secret
 * offline. Short secrets are therefore rejected, and each guess costs as much as authority_new()
 * (about 30 ms and 16 MiB). */
#ifndef USHER_NET_AUTHORITY_H
#define USHER_NET_AUTHORITY_H

#include <openssl/x509.h>

#include "base/buf.h"
#include "base/error.h"

/* The minimum length of the cluster secret. A secret of 24 random letters and digits withstands a
 * brute-force attack even at one guess per nanosecond. */
#define AUTHORITY_SECRET_BYTES_MIN 24

struct authority {
    EVP_PKEY *key;
    X509 *certificate;
};

/* Returns 0, or ERR_BADARG if the secret is too short for a CA. */
int authority_check_secret(struct span secret, struct error *e);
/* Derives the CA from `secret`. Returns ERR_BADARG if the secret is too short. On success, the
 * caller must free *out with authority_free(). The same secret always gives the same key and
 * certificate. */
int authority_new(struct span secret, struct authority **out, struct error *e);
/* Frees the CA. Does nothing if `a` is NULL. */
void authority_free(struct authority *a);
/* Appends the CA certificate to `out` in PEM format. */
int authority_print(const struct authority *a, struct buf *out, struct error *e);

#endif
