/* Computes webhook signatures with OpenSSL. */
#include "net/webhooks/webhook_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>

#include "base/base64.h"

#define SECRET_MARK "whsec_"

/* Appends "v1," and the base64 HMAC-SHA256 of `text`. `secret` is "whsec_" followed by the HMAC key
 * in base64. Returns false if the secret is malformed or signing fails. */
static bool sign_with(const char *secret, struct span text, struct buf *out)
{
    struct buf key = BUF_INIT;
    unsigned char mac[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    size_t prefix_len = strlen(SECRET_MARK);
    bool ok = strncmp(secret, SECRET_MARK, prefix_len) == 0 &&
              base64_read(&key, span_of(secret + prefix_len)) &&
              HMAC(EVP_sha256(), key.data, (int)key.len, (const unsigned char *)text.data, text.len,
                   mac, &len) != NULL;
    buf_free(&key);
    if (ok) {
        buf_put_str(out, "v1,");
        base64_put(out, span_make((const char *)mac, len));
    }
    return ok && !out->failed;
}

bool webhook_sign(char *const *secrets, const char *id, uint64_t seconds, struct span body,
                  struct buf *out)
{
    struct buf text = BUF_INIT;
    buf_printf(&text, "%s.%llu.", id, (unsigned long long)seconds);
    buf_put(&text, body.data, body.len);
    bool ok = !text.failed;
    for (char *const *secret = secrets; ok && *secret != NULL; secret++) {
        if (secret != secrets) {
            buf_put_u8(out, ' ');
        }
        ok = sign_with(*secret, buf_span(&text), out);
    }
    buf_free(&text);
    return ok;
}
