/* Stores user accounts and checks their passwords. Comparisons take constant time, and checking an
 * unknown user takes as long as checking a wrong password. */
#include "net/access.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/pbkdf2.h"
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
    bool hashed, retired;
    uint64_t resends_ms;
    unsigned iterations;
    size_t salt_len;
    unsigned char digest[DIGEST_BYTES], salt[SALT_BYTES_MAX], hash[DIGEST_BYTES];
    /* A hash of the password as the profile gives it. Unlike `digest`, it is equal on all nodes. */
    char fingerprint[SHA256_HEX_BYTES];
};

struct access {
    struct account *accounts, *retired;
    size_t count;
    unsigned max_hashes; /* The largest number of hashed passwords that one user has. */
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

static void accounts_free(struct account *list)
{
    while (list != NULL) {
        struct account *next = list->next;
        account_free(list);
        list = next;
    }
}

void access_free(struct access *a)
{
    if (a != NULL) {
        accounts_free(a->accounts);
        accounts_free(a->retired);
    }
    mem_free(a);
}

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

/* Returns true if the account belongs to the user `name`. An empty name means "default". */
static bool has_name(const struct account *account, struct span name)
{
    return span_is(name.len > 0 ? name : span_of("default"), account->name);
}

/* Returns one of the accounts with this user name, or NULL. A user has one account per password. If
 * there are several, returns the last one in the list. */
static struct account *find_account(const struct access *a, struct span name)
{
    struct account *found = NULL;
    for (struct account *account = a->accounts; account != NULL; account = account->next) {
        found = has_name(account, name) ? account : found;
    }
    return found;
}

void access_set_staff_role(struct access *a, const char *name, int role)
{
    for (struct account *account = a->accounts; account != NULL; account = account->next) {
        if (has_name(account, span_of(name)) && role != STAFF_UNSET) {
            account->staff_role = role;
            account->level = ACCESS_PUBLIC;
        }
    }
}

void access_set_resends(struct access *a, const char *name, uint64_t ms)
{
    for (struct account *account = a->accounts; account != NULL; account = account->next) {
        account->resends_ms = has_name(account, span_of(name)) ? ms : account->resends_ms;
    }
}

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

/* Adds an account for one password of a user, at the front of the list of accounts. If `password`
 * starts with PREFIX, it is a PBKDF2 hash. Otherwise it is plain text, and only its HMAC is
 * kept. */
static int add_account(struct access *a, const char *name, const char *password, int level,
                       const char *const *roles, struct error *e)
{
    if (!text_is_id(span_of(name)) || password == NULL || password[0] == 0) {
        return error_set(e, ERR_BADARG, "user %s: a valid name and a password are required", name);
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
    hash_sha256_hex(password, strlen(password), account->fingerprint);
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
    unsigned hashes = 0;
    for (; account != NULL; account = account->next) {
        hashes += account->hashed && has_name(account, span_of(name));
    }
    ASSERT(hashes <= SECRETS_MAX);
    a->max_hashes = hashes > a->max_hashes ? hashes : a->max_hashes;
    return 0;
}

int access_add(struct access *a, const char *name, const char *password, int level,
               const char *const *roles, struct error *e)
{
    /* Skip the duplicate check for an empty name, which find_account() would treat as "default".
     * add_account() rejects an empty name below. */
    if (name[0] != 0 && find_account(a, span_of(name)) != NULL) {
        return error_set(e, ERR_BADARG, "user %s is defined twice", name);
    }
    int code = add_account(a, name, password, level, roles, e);
    if (code == 0) {
        a->count++;
    }
    return code;
}

int access_add_password(struct access *a, const char *name, const char *password, struct error *e)
{
    const struct account *first = find_account(a, span_of(name));
    ASSERT(first != NULL);
    int code = add_account(a, name, password, first->level, (const char *const *)first->roles, e);
    if (code == 0) {
        a->accounts->staff_role = first->staff_role;
        a->accounts->resends_ms = first->resends_ms;
    }
    return code;
}

struct access *access_new_like(const struct access *a)
{
    struct access *next = mem_zalloc(sizeof *next);
    if (next != NULL) {
        /* Copy the HMAC key, so that old and new password digests can be compared. */
        memcpy(next->key, a->key, sizeof a->key);
    }
    return next;
}

static bool same_account(const struct account *x, const struct account *y)
{
    /* Advance `i` while the two NULL-terminated lists of roles match. They are equal if both have
     * NULL at `i` afterwards. */
    size_t i = 0;
    while (x->roles[i] != NULL && y->roles[i] != NULL && strcmp(x->roles[i], y->roles[i]) == 0) {
        i++;
    }
    /* Passwords are compared by their PBKDF2 hash if they have one, and otherwise by their HMAC. */
    const unsigned char *x_password = x->hashed ? x->hash : x->digest;
    const unsigned char *y_password = y->hashed ? y->hash : y->digest;
    return strcmp(x->name, y->name) == 0 && x->level == y->level &&
           x->staff_role == y->staff_role && x->roles[i] == NULL && y->roles[i] == NULL &&
           x->hashed == y->hashed && memcmp(x_password, y_password, DIGEST_BYTES) == 0;
}

/* A removed or changed account moves to a->retired, because connections may still point to it. */
void access_replace(struct access *a, struct access *next)
{
    while (a->accounts != NULL) {
        /* Unlink the first old account, and search `next` for an identical account. */
        struct account *old = a->accounts, **at = &next->accounts;
        a->accounts = old->next;
        while (*at != NULL && !same_account(*at, old)) {
            at = &(*at)->next;
        }
        if (*at == NULL) {
            old->retired = true;
            old->next = a->retired;
            a->retired = old;
        } else {
            /* The account is unchanged. Connections point to `old`, so put `old` into the new list
             * in place of its identical copy. */
            struct account *copy = *at;
            old->resends_ms = copy->resends_ms;
            memcpy(old->fingerprint, copy->fingerprint, sizeof old->fingerprint);
            old->next = copy->next;
            *at = old;
            account_free(copy);
        }
    }
    next->retired = a->retired;
    *a = *next;
    OPENSSL_cleanse(next, sizeof *next);
    mem_free(next);
}

/* user->name points into the account, so the account is identified by comparing pointers. */
bool access_is_retired(const struct access *a, const struct policy_user *user)
{
    const struct account *account = a != NULL ? a->retired : NULL;
    while (account != NULL && account->name != user->name.data) {
        account = account->next;
    }
    return account != NULL;
}

size_t access_count(const struct access *a) { return a != NULL ? a->count : 0; }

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

enum access_result access_check(const struct access *a, struct span name, struct span password,
                                struct policy_user *user)
{
    unsigned char digest[DIGEST_BYTES];
    const struct account *found = NULL;
    digest_of(a, password, digest);
    for (const struct account *account = a->accounts; account != NULL; account = account->next) {
        bool same_digest = CRYPTO_memcmp(digest, account->digest, DIGEST_BYTES) == 0;
        if (has_name(account, name)) {
            found = account->has_digest && same_digest ? account : found;
        }
    }
    if (found != NULL) {
        *user = user_of(found);
        return ACCESS_GRANTED;
    }
    /* If any password is hashed, every mismatch goes through the slow PBKDF2 check, whoever the
     * user is. Otherwise the time of a rejection would reveal which users exist. */
    return a->max_iterations > 0 ? ACCESS_SLOW : ACCESS_DENIED;
}

static bool stamp_of(const struct account *account, struct span token, char out[SHA256_HEX_BYTES])
{
    unsigned char mac[SHA256_BYTES];
    if (!hash_hmac_sha256(token.data, token.len, account->fingerprint, sizeof account->fingerprint,
                          mac)) {
        return false;
    }
    hash_put_hex(mac, sizeof mac, out);
    out[SHA256_HEX_BYTES - 1] = 0;
    return true;
}

bool access_stamp(const struct access *a, const struct policy_user *user, struct span token,
                  char stamp[SHA256_HEX_BYTES])
{
    const struct account *account = a != NULL ? a->accounts : NULL;
    while (account != NULL && account->name != user->name.data) {
        account = account->next;
    }
    return account != NULL && stamp_of(account, token, stamp);
}

bool access_check_stamp(const struct access *a, struct span name, struct span token,
                        const char *stamp, struct policy_user *user)
{
    char expected[SHA256_HEX_BYTES];
    const struct account *account = a != NULL ? a->accounts : NULL;
    for (; account != NULL; account = account->next) {
        if (has_name(account, name) && stamp_of(account, token, expected) &&
            strcmp(stamp, expected) == 0) {
            *user = user_of(account);
            return true;
        }
    }
    return false;
}

/* t->hashes is the same for every user, so that the duration of a failed check does not reveal
 * whether the user exists. */
void access_attempt_begin(const struct access *a, struct span name, struct access_attempt *t)
{
    size_t count = 0;
    *t = (struct access_attempt){ .hashes = a->max_hashes, .iterations = a->max_iterations };
    for (struct account *account = a->accounts; account != NULL; account = account->next) {
        if (account->hashed && has_name(account, name)) {
            t->candidates[count++] = account;
        }
    }
}

/* t->candidates is padded with NULL to the length t->hashes. An overlong password matches
 * nothing. */
void access_attempt_run(struct access_attempt *t, struct span password)
{
    static const unsigned char any_salt[16];
    unsigned char out[DIGEST_BYTES];
    for (size_t i = 0; i < t->hashes && t->matched == NULL && password.len <= PASSWORD_BYTES_MAX;
         i++) {
        struct account *account = t->candidates[i];
        if (account == NULL) {
            /* Hash anyway, so that an unknown user takes as long as a wrong password. */
            (void)pbkdf2(password, any_salt, sizeof any_salt, t->iterations, out);
        } else if (pbkdf2(password, account->salt, account->salt_len, account->iterations, out) &&
                   CRYPTO_memcmp(out, account->hash, DIGEST_BYTES) == 0) {
            t->matched = account;
        }
    }
}

enum access_result access_attempt_end(const struct access *a, const struct access_attempt *t,
                                      struct span password, struct policy_user *user)
{
    if (t->matched == NULL) {
        return ACCESS_DENIED;
    }
    if (t->matched->retired) {
        return ACCESS_SLOW;
    }
    digest_of(a, password, t->matched->digest);
    t->matched->has_digest = true;
    *user = user_of(t->matched);
    return ACCESS_GRANTED;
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
