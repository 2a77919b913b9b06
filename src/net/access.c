/* Stores user accounts and checks their passwords. Comparisons take constant time, and checking an
 * unknown user takes as long as checking a wrong password. */
#include "net/access.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"

#define DIGEST_BYTES   32
#define SALT_BYTES_MAX 64
#define ITERATIONS_MAX 10000000
#define PREFIX         "pbkdf2-sha256$"

struct account {
    struct account *next;
    char *name;
    char **roles;
    int level, staff_role;
    bool has_digest; /* True if `digest` holds the HMAC of the correct password. */
    bool hashed;
    uint64_t resends_ms;
    unsigned iterations;
    size_t salt_len;
    unsigned char digest[DIGEST_BYTES], salt[SALT_BYTES_MAX], hash[DIGEST_BYTES];
};

struct access {
    struct account *accounts;
    size_t count;
    /* Iteration count of the slowest password hash, or 0 if no password is hashed. */
    unsigned max_iterations;
    unsigned char key[DIGEST_BYTES];
};

struct access *access_new(void)
{
    struct access *a = mem_zalloc(sizeof *a);
    if (a != NULL && RAND_bytes(a->key, sizeof a->key) != 1) {
        mem_free(a);
        return NULL;
    }
    return a;
}

static void account_free(struct account *account)
{
    for (size_t i = 0; account->roles != NULL && account->roles[i] != NULL; i++) {
        mem_free(account->roles[i]);
    }
    mem_free(account->roles);
    mem_free(account->name);
    OPENSSL_cleanse(account, sizeof *account);
    mem_free(account);
}

/* Frees all accounts and `a` itself. `a` may be NULL. */
void access_free(struct access *a)
{
    while (a != NULL && a->accounts != NULL) {
        struct account *next = a->accounts->next;
        account_free(a->accounts);
        a->accounts = next;
    }
    mem_free(a);
}

/* Computes the HMAC-SHA256 of a password with the key in `a`. */
static void digest_of(const struct access *a, struct span password, unsigned char out[DIGEST_BYTES])
{
    unsigned len = 0;
    const unsigned char *p = (const unsigned char *)(password.len > 0 ? password.data : "");
    unsigned char *ok = HMAC(EVP_sha256(), a->key, sizeof a->key, p, password.len, out, &len);
    ASSERT(ok != NULL && len == DIGEST_BYTES);
}

/* Decodes hexadecimal text into `out`. Returns the number of bytes written, or 0 if the text is
 * malformed or too long. */
static size_t read_hex(const char *p, size_t len, unsigned char *out, size_t cap)
{
    if (len % 2 != 0 || len / 2 > cap) {
        return 0;
    }
    for (size_t i = 0; i < len; i += 2) {
        int high = text_hex_digit(p[i]), low = text_hex_digit(p[i + 1]);
        if (high < 0 || low < 0) {
            return 0;
        }
        out[i / 2] = (unsigned char)(high * 16 + low);
    }
    return len / 2;
}

/* Parses a stored password hash of the form ITERATIONS$SALT$HASH. Returns false if it is
 * malformed. */
static bool parse_hash(struct account *account, const char *text)
{
    const char *salt = strchr(text, '$');
    const char *hash = salt != NULL ? strchr(salt + 1, '$') : NULL;
    int64_t n;
    if (hash == NULL || !text_int64(span_make(text, (size_t)(salt - text)), &n) || n < 1 ||
        n > ITERATIONS_MAX) {
        return false;
    }
    account->iterations = (unsigned)n;
    account->salt_len =
        read_hex(salt + 1, (size_t)(hash - salt - 1), account->salt, sizeof account->salt);
    account->hashed = true;
    return account->salt_len > 0 &&
           read_hex(hash + 1, strlen(hash + 1), account->hash, DIGEST_BYTES) == DIGEST_BYTES;
}

/* Returns the account with this name, or NULL. An empty name means "default". */
static struct account *find_account(const struct access *a, struct span name)
{
    struct account *found = NULL;
    for (struct account *account = a->accounts; account != NULL; account = account->next) {
        if (span_is(name.len > 0 ? name : span_of("default"), account->name)) {
            found = account;
        }
    }
    return found;
}

/* Gives a user a staff role, which then replaces the user's access level. */
void access_set_staff_role(struct access *a, const char *name, int role)
{
    struct account *account = find_account(a, span_of(name));
    if (account != NULL && role != STAFF_UNSET) {
        account->staff_role = role;
        account->level = ACCESS_PUBLIC;
    }
}

/* Sets the user's resend window. A write that the user repeats on a new connection within `ms`
 * counts as a resend of the earlier write. */
void access_set_resends(struct access *a, const char *name, uint64_t ms)
{
    struct account *account = find_account(a, span_of(name));
    if (account != NULL) {
        account->resends_ms = ms;
    }
}

/* Returns the user's resend window: the time within which a repeated write counts as a resend of
 * the earlier write. Returns 0 if resend detection is off for this user. */
uint64_t access_resends_ms(const struct access *a, struct span name)
{
    const struct account *account = a != NULL && name.len > 0 ? find_account(a, name) : NULL;
    return account != NULL ? account->resends_ms : 0;
}

/* Copies a NULL-terminated list of roles into the account. Returns false if memory runs out. */
static bool copy_roles(struct account *account, const char *const *roles)
{
    size_t n = 0;
    while (roles != NULL && roles[n] != NULL) {
        n++;
    }
    account->roles = mem_zalloc((n + 1) * sizeof *account->roles);
    for (size_t i = 0; account->roles != NULL && i < n; i++) {
        account->roles[i] = mem_strndup(roles[i], strlen(roles[i]));
        if (account->roles[i] == NULL) {
            return false;
        }
    }
    return account->roles != NULL;
}

int access_add(struct access *a, const char *name, const char *password, int level,
               const char *const *roles, struct error *e)
{
    if (!text_is_id(span_of(name)) || password == NULL || password[0] == 0) {
        return error_set(e, ERR_BADARG, "user %s: a valid name and a password are required", name);
    }
    if (find_account(a, span_of(name)) != NULL) {
        return error_set(e, ERR_BADARG, "user %s is defined twice", name);
    }
    struct account *account = mem_zalloc(sizeof *account);
    if (account == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    account->level = level;
    account->name = mem_strndup(name, strlen(name));
    if (account->name == NULL || !copy_roles(account, roles)) {
        account_free(account);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    if (strncmp(password, PREFIX, strlen(PREFIX)) == 0) {
        if (!parse_hash(account, password + strlen(PREFIX))) {
            account_free(account);
            return error_set(e, ERR_BADARG,
                             "user %s: the password hash must have the form " PREFIX
                             "ITERATIONS$SALT_HEX$HASH_HEX",
                             name);
        }
        a->max_iterations =
            account->iterations > a->max_iterations ? account->iterations : a->max_iterations;
    } else {
        digest_of(a, span_of(password), account->digest);
        account->has_digest = true;
    }
    account->next = a->accounts;
    a->accounts = account;
    a->count++;
    return 0;
}

size_t access_count(const struct access *a) { return a != NULL ? a->count : 0; }

/* Returns the user of a connection that has not logged in. It has admin access if no accounts
 * exist, and public access otherwise. */
struct policy_user access_anonymous(const struct access *a)
{
    return (struct policy_user){
        .name = { "", 0 },
        .access = access_count(a) > 0 ? ACCESS_PUBLIC : ACCESS_ADMIN,
    };
}

static struct policy_user user_of(const struct account *account)
{
    return (struct policy_user){
        .name = span_of(account->name),
        .access = account->level,
        .staff_role = account->staff_role,
        .roles = (const char *const *)account->roles,
    };
}

/* Checks a password without blocking, by comparing its HMAC with the account's cached one. Returns
 * ACCESS_SLOW if only the PBKDF2 check in access_check_slow() can decide. */
enum access_result access_check(const struct access *a, struct span name, struct span password,
                                struct policy_user *user)
{
    unsigned char digest[DIGEST_BYTES];
    static const unsigned char zero_digest[DIGEST_BYTES];
    const struct account *account = find_account(a, name);
    digest_of(a, password, digest);
    bool same =
        CRYPTO_memcmp(digest, account != NULL ? account->digest : zero_digest, DIGEST_BYTES) == 0;
    if (account != NULL && account->has_digest && same) {
        *user = user_of(account);
        return ACCESS_GRANTED;
    }
    /* An unknown name must take as long as a known one. Otherwise the timing would reveal which
     * accounts exist. */
    return (account != NULL ? account->hashed : a->max_iterations > 0) ? ACCESS_SLOW
                                                                       : ACCESS_DENIED;
}

static bool pbkdf2(struct span password, const unsigned char *salt, size_t salt_len,
                   unsigned iterations, unsigned char out[DIGEST_BYTES])
{
    return PKCS5_PBKDF2_HMAC(password.len > 0 ? password.data : "", (int)password.len, salt,
                             (int)salt_len, (int)iterations, EVP_sha256(), DIGEST_BYTES, out) == 1;
}

/* Checks a password against its PBKDF2 hash. This blocks, so run it on a background thread. */
bool access_check_slow(const struct access *a, struct span name, struct span password)
{
    unsigned char out[DIGEST_BYTES];
    const struct account *account = find_account(a, name);
    if (password.len > PASSWORD_BYTES_MAX || (account != NULL && !account->hashed)) {
        return false;
    }
    if (account == NULL) {
        /* Hash anyway, so that an unknown user takes as long as a wrong password. */
        (void)pbkdf2(password, a->key, sizeof a->key, a->max_iterations, out);
        return false;
    }
    return pbkdf2(password, account->salt, account->salt_len, account->iterations, out) &&
           CRYPTO_memcmp(out, account->hash, DIGEST_BYTES) == 0;
}

static void put_hex(char *out, const unsigned char *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", bytes[i]);
    }
}

int access_hash(struct span password, unsigned iterations, char out[ACCESS_HASH_BYTES],
                struct error *e)
{
    unsigned char salt[16], hash[DIGEST_BYTES];
    char salt_hex[sizeof salt * 2 + 1], hash_hex[sizeof hash * 2 + 1];
    if (password.len == 0 || password.len > PASSWORD_BYTES_MAX) {
        return error_set(e, ERR_BADARG, "a password must be 1 to %d bytes long",
                         PASSWORD_BYTES_MAX);
    }
    if (RAND_bytes(salt, sizeof salt) != 1 ||
        !pbkdf2(password, salt, sizeof salt, iterations, hash)) {
        return error_set(e, ERR_INTERNAL, "cannot hash the password");
    }
    put_hex(salt_hex, salt, sizeof salt);
    put_hex(hash_hex, hash, sizeof hash);
    (void)snprintf(out, ACCESS_HASH_BYTES, PREFIX "%u$%s$%s", iterations, salt_hex, hash_hex);
    return 0;
}

/* Caches the digest of a password that the caller has verified, so that later logins are fast. Sets
 * `*user` to the account's user. The account must exist. */
void access_cache_password(struct access *a, struct span name, struct span password,
                           struct policy_user *user)
{
    struct account *account = find_account(a, name);
    ASSERT(account != NULL);
    digest_of(a, password, account->digest);
    account->has_digest = true;
    *user = user_of(account);
}
