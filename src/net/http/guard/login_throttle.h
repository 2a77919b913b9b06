/* Limits how fast one client can guess passwords.
 *
 * Failures are counted per IPv4 address or IPv6 /64 network. After AUTH_GUESSES_MAX failures, all
 * passwords from that address are rejected without being checked. The block ends AUTH_GUESSES_MS
 * after the first failure.
 *
 * Many people can share an address. After a successful login, a user therefore gets a separate
 * counter for that address. Failed logins with other user names do not lock that user out.
 *
 * The table has a fixed size. When it is full, entries that would expire soonest are replaced. */
#ifndef USHER_NET_HTTP_LOGIN_THROTTLE_H
#define USHER_NET_HTTP_LOGIN_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

struct login_attempt {
    uint8_t address[16];
    uint64_t user; /* Hash of the user name, or 0 if there is none. */
    uint64_t key;  /* Hash of the API key, or 0 if there is none. */
};

struct login_throttle;

/* Creates a throttle, or returns NULL if out of memory. `seed` must be random, so that clients
 * cannot choose addresses that evict each other's entries. The caller frees the result with
 * mem_free(). */
struct login_throttle *throttle_new(uint64_t seed);
/* Returns how many seconds the client must wait before its credentials are checked, or 0 if it does
 * not have to wait. */
unsigned throttle_wait(struct login_throttle *t, const struct login_attempt *a, uint64_t now_ms);
/* Counts a failed login, and returns whether it was counted. Consecutive attempts with the same API
 * key count only once, because a program that repeats a revoked key is not guessing. */
bool throttle_failure(struct login_throttle *t, const struct login_attempt *a, uint64_t now_ms);
/* Records a successful login. For the next AUTH_KNOWN_MS, this user's failures at this address are
 * counted separately, so other people at the same address cannot lock the user out. Existing
 * failure counts are not reset. */
void throttle_success(struct login_throttle *t, const struct login_attempt *a, uint64_t now_ms);

#endif
