/* Derives the cluster's certificate authority (CA) from the cluster secret.
 *
 * scrypt stretches the secret into a seed, and the private key is derived from the seed. OpenSSL
 * signs with a random nonce, which would produce a different CA certificate each time. A client
 * that sees two different certificates with the same name and serial number treats them as a
 * forgery. The CA's self-signature therefore uses a nonce derived from the seed and the signed data
 * (as in RFC 6979), and OpenSSL verifies the result. Node certificates are signed in the usual
 * way. */
#include "net/tls/authority.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/mem.h"
#include "net/tls/certificate.h"

/* The seed is longer than the private key, so that reducing it modulo the curve's order makes all
 * keys about equally likely. */
#define SEED_BYTES   48
#define POINT_BYTES  65
#define SCRYPT_N     16384
#define SCRYPT_BYTES (64ull << 20)

/* Converts `bytes` to a valid elliptic curve scalar: a number from 1 to `order` - 1, where `order`
 * is the order of the curve's group. The result is (bytes mod (order - 1)) + 1. */
static bool to_scalar(const uint8_t *bytes, int len, const BIGNUM *order, BIGNUM *out, BN_CTX *ctx)
{
    BIGNUM *modulus = BN_CTX_get(ctx);
    return modulus != NULL && BN_copy(modulus, order) != NULL && BN_sub_word(modulus, 1) == 1 &&
           BN_bin2bn(bytes, len, out) != NULL && BN_mod(out, out, modulus, ctx) == 1 &&
           BN_add_word(out, 1) == 1;
}

/* Builds the P-256 key pair whose private scalar is `number`. Returns NULL on failure. */
static EVP_PKEY *make_key(const EC_GROUP *group, const BIGNUM *number, BN_CTX *ctx)
{
    uint8_t point_bytes[POINT_BYTES];
    EVP_PKEY *key = NULL;
    EC_POINT *point = EC_POINT_new(group);
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *key_ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    OSSL_PARAM *params = NULL;
    /* Compute the public point from the scalar, and then import both as a key pair. */
    if (point != NULL && build != NULL && key_ctx != NULL &&
        EC_POINT_mul(group, point, number, NULL, NULL, ctx) == 1 &&
        EC_POINT_point2oct(group, point, POINT_CONVERSION_UNCOMPRESSED, point_bytes, POINT_BYTES,
                           ctx) == POINT_BYTES &&
        OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0) == 1 &&
        OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_PRIV_KEY, number) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(build, OSSL_PKEY_PARAM_PUB_KEY, point_bytes,
                                         POINT_BYTES) == 1 &&
        (params = OSSL_PARAM_BLD_to_param(build)) != NULL && EVP_PKEY_fromdata_init(key_ctx) == 1) {
        (void)EVP_PKEY_fromdata(key_ctx, &key, EVP_PKEY_KEYPAIR, params);
    }
    OSSL_PARAM_free(params);
    OSSL_PARAM_BLD_free(build);
    EVP_PKEY_CTX_free(key_ctx);
    EC_POINT_free(point);
    return key;
}

/* Replaces the certificate's signature with a deterministic ECDSA signature (FIPS 186-5, 6.4.1)
 * whose nonce is derived from the seed. */
static bool sign_deterministically(X509 *x, const uint8_t seed[SEED_BYTES], const EC_GROUP *group,
                                   const BIGNUM *key, BN_CTX *ctx)
{
    uint8_t *signed_data = NULL, *der = NULL, digest[32], nonce_bytes[64];
    int signed_len = i2d_re_X509_tbs(x, &signed_data), der_len = -1;
    const BIGNUM *order = EC_GROUP_get0_order(group);
    BIGNUM *k = BN_CTX_get(ctx), *e = BN_CTX_get(ctx), *r = BN_new(), *s = BN_new();
    EC_POINT *point = EC_POINT_new(group);
    ECDSA_SIG *signature = ECDSA_SIG_new();
    /* The names are those of the standard. All arithmetic is modulo the group's order.
     *   e = the hash of the signed data
     *   k = the nonce, derived from HMAC(seed, e)
     *   r = the x coordinate of (k * generator)
     *   s = (e + r * key) / k */
    bool ok =
        signed_len > 0 && point != NULL && signature != NULL && r != NULL && s != NULL &&
        EVP_Digest(signed_data, (size_t)signed_len, digest, NULL, EVP_sha256(), NULL) == 1 &&
        HMAC(EVP_sha512(), seed, SEED_BYTES, digest, sizeof digest, nonce_bytes, NULL) != NULL &&
        to_scalar(nonce_bytes, sizeof nonce_bytes, order, k, ctx) &&
        EC_POINT_mul(group, point, k, NULL, NULL, ctx) == 1 &&
        EC_POINT_get_affine_coordinates(group, point, r, NULL, ctx) == 1 &&
        BN_nnmod(r, r, order, ctx) == 1 && BN_bin2bn(digest, sizeof digest, e) != NULL &&
        BN_mod_mul(s, r, key, order, ctx) == 1 && BN_mod_add(s, s, e, order, ctx) == 1 &&
        BN_mod_inverse(k, k, order, ctx) != NULL && BN_mod_mul(s, s, k, order, ctx) == 1;
    if (ok && ECDSA_SIG_set0(signature, r, s) == 1) {
        r = s = NULL; /* `signature` now owns them. */
        der_len = i2d_ECDSA_SIG(signature, &der);
    }
    /* OpenSSL has no setter for a certificate's signature, so cast away const and overwrite the old
     * signature in place. */
    const ASN1_BIT_STRING *old_signature;
    X509_get0_signature(&old_signature, NULL, x);
    ok = der_len > 0 && ASN1_STRING_set((ASN1_STRING *)(uintptr_t)old_signature, der, der_len) == 1;
    BN_free(r);
    BN_free(s);
    OPENSSL_cleanse(nonce_bytes, sizeof nonce_bytes);
    OPENSSL_free(signed_data);
    OPENSSL_free(der);
    ECDSA_SIG_free(signature);
    EC_POINT_free(point);
    return ok;
}

/* Fills in the CA certificate's name, validity period and extensions. The name contains a hash of
 * the public key ("Usher cluster 1f3a..."), so each cluster's CA has a different name. */
static bool fill_ca_fields(X509 *x, EVP_PKEY *key)
{
    uint8_t *public = NULL, digest[32];
    char name[64];
    int len = i2d_PUBKEY(key, &public);
    bool ok = len > 0 && EVP_Digest(public, (size_t)len, digest, NULL, EVP_sha256(), NULL) == 1;
    OPENSSL_free(public);
    if (!ok) {
        return false;
    }
    (void)snprintf(name, sizeof name, "Usher cluster %02x%02x%02x%02x", digest[0], digest[1],
                   digest[2], digest[3]);
    /* The first 16 bytes of the digest become the serial number. Make it positive, with a nonzero
     * first byte. */
    digest[0] &= 0x7f;
    digest[0] |= 0x40;
    return certificate_set_subject(x, name, digest) &&
           ASN1_TIME_set_string_X509(X509_getm_notBefore(x), "20250101000000Z") == 1 &&
           ASN1_TIME_set_string_X509(X509_getm_notAfter(x), "20491231235959Z") == 1 &&
           X509_set_issuer_name(x, X509_get_subject_name(x)) == 1 && X509_set_pubkey(x, key) == 1 &&
           certificate_add_extension(x, x, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           certificate_add_extension(x, x, NID_key_usage, "critical,keyCertSign,cRLSign") &&
           certificate_add_extension(x, x, NID_subject_key_identifier, "hash");
}

/* Derives the CA's key and self-signed certificate from `seed`, always with the same result.
 * Returns false on failure. */
static bool make_authority(struct authority *a, const uint8_t seed[SEED_BYTES])
{
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    BN_CTX *ctx = BN_CTX_secure_new();
    bool ok = group != NULL && ctx != NULL;
    if (ok) {
        BN_CTX_start(ctx);
        BIGNUM *private_scalar = BN_CTX_get(ctx);
        /* X509_sign() fills in the signature fields with a random signature, which
         * sign_deterministically() then replaces. */
        ok = private_scalar != NULL &&
             to_scalar(seed, SEED_BYTES, EC_GROUP_get0_order(group), private_scalar, ctx) &&
             (a->key = make_key(group, private_scalar, ctx)) != NULL &&
             (a->certificate = X509_new()) != NULL && fill_ca_fields(a->certificate, a->key) &&
             X509_sign(a->certificate, a->key, EVP_sha256()) > 0 &&
             sign_deterministically(a->certificate, seed, group, private_scalar, ctx) &&
             X509_verify(a->certificate, a->key) == 1;
        BN_CTX_end(ctx);
    }
    BN_CTX_free(ctx);
    EC_GROUP_free(group);
    return ok;
}

int authority_check_secret(struct span secret, struct error *e)
{
    if (secret.len < AUTHORITY_SECRET_BYTES_MIN) {
        (void)error_set(e, ERR_BADARG,
                        "the cluster's own certificates need a `secret` of %d characters or more",
                        AUTHORITY_SECRET_BYTES_MIN);
        error_hint(e, "generate one with `openssl rand -hex 32` and use it on all nodes");
        return ERR_BADARG;
    }
    return 0;
}

int authority_new(struct span secret, struct authority **out, struct error *e)
{
    static const uint8_t salt[] = "usher authority 1";
    uint8_t seed[SEED_BYTES];
    *out = NULL;
    if (authority_check_secret(secret, e) != 0) {
        return ERR_BADARG;
    }
    struct authority *a = mem_zalloc(sizeof *a);
    /* 8 and 1 are scrypt's block size (r) and parallelism (p). */
    bool ok = a != NULL &&
              EVP_PBE_scrypt(secret.data, secret.len, salt, sizeof salt, SCRYPT_N, 8, 1,
                             SCRYPT_BYTES, seed, sizeof seed) == 1 &&
              make_authority(a, seed);
    OPENSSL_cleanse(seed, sizeof seed);
    if (!ok) {
        authority_free(a);
        return error_set(e, ERR_INTERNAL,
                         "cannot create the cluster's certificate authority (out of memory?)");
    }
    *out = a;
    return 0;
}

void authority_free(struct authority *a)
{
    if (a != NULL) {
        EVP_PKEY_free(a->key);
        X509_free(a->certificate);
        mem_free(a);
    }
}

int authority_print(const struct authority *a, struct buf *out, struct error *e)
{
    BIO *bio = BIO_new(BIO_s_mem());
    char *text;
    bool ok = bio != NULL && PEM_write_bio_X509(bio, a->certificate) == 1;
    long len = ok ? BIO_get_mem_data(bio, &text) : 0;
    if (len > 0) {
        buf_put(out, text, (size_t)len);
    }
    BIO_free(bio);
    return len > 0 && !out->failed ? 0 : error_set(e, ERR_NOMEM, "out of memory");
}
