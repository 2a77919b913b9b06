#include "script/fingerprints.h"

#include <string.h>

#include "base/hash.h"

/* Returns the upper half of a fingerprint, which is never 0. */
static uint64_t path_id(const char *path) { return hash64(path, strlen(path)) >> 32 | 1; }

void fingerprints_report(const struct config *profile, struct cluster_vitals *v)
{
    static const char purpose[] = "fingerprints of settings";
    const char *secret = profile->secrets[0] != NULL ? profile->secrets[0] : "no secret";
    unsigned char key[SHA256_BYTES], mac[SHA256_BYTES];
    bool ok = hash_hmac_sha256(secret, strlen(secret), purpose, strlen(purpose), key);
    size_t count = 0;
    for (size_t i = 0; ok && i < profile->settings_count && count < FINGERPRINTS_MAX; i++) {
        const struct config_setting *s = &profile->settings[i];
        if (s->text != NULL) {
            ok = hash_hmac_sha256(key, sizeof key, s->text, strlen(s->text), mac);
            v->fingerprints[count++] =
                ok ? path_id(s->path) << 32 | (uint32_t)hash64(mac, sizeof mac) : 0;
        }
    }
    v->fingerprints_known = ok;
}

int64_t fingerprints_find(const struct cluster_vitals *v, const char *path)
{
    uint64_t id = path_id(path);
    for (size_t i = 0; i < FINGERPRINTS_MAX; i++) {
        if (v->fingerprints[i] == 0) {
            return 0;
        }
        if (v->fingerprints[i] >> 32 == id) {
            return (int64_t)(uint32_t)v->fingerprints[i] + 1;
        }
    }
    return -1;
}
