/* Counts failed logins per client network in a fixed-size, set-associative cache. */
#include "net/http/guard/login_throttle.h"

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"
#include "net/http/guard/ip_address.h"

#define WAYS 4

struct counter {
    /* A hash of the client's IPv4 address or IPv6 /64 prefix. If the counter belongs to one user,
     * the hash also covers the user name. */
    uint64_t id;
    uint64_t expires_ms; /* Time at which this counter is forgotten. */
    uint64_t resets_ms;  /* Time at which `failures` resets to 0. */
    uint64_t last_key;
    unsigned failures;
};

struct login_throttle {
    uint64_t seed;
    struct counter sets[AUTH_COUNTERS_MAX / WAYS][WAYS];
};

struct login_throttle *throttle_new(uint64_t seed)
{
    struct login_throttle *t = mem_zalloc(sizeof *t);
    if (t != NULL) {
        t->seed = seed;
    }
    return t;
}

/* Returns the ID of the failure counter for a user at a client address. All IPv6 addresses in one
 * /64 count as the same address. `user` is a hash of the user name, or 0 for the counter that all
 * users at the address share. */
static uint64_t id_of(const struct login_throttle *t, const uint8_t address[16], uint64_t user)
{
    /* An IPv4 address is stored in IPv6 form, so hash all 16 bytes. For an IPv6 address, hash only
     * the first 8 bytes, which are its /64 prefix. */
    return hash64_seed(address, ip_is_v4(address) ? 16 : 8, t->seed ^ user);
}

/* Returns the unexpired entry with this ID. If there is none, creates one if `add` is true, and
 * otherwise returns NULL. An ID can be stored only in one set of WAYS slots. A new entry replaces
 * the entry in that set that expires first. */
static struct counter *find(struct login_throttle *t, uint64_t id, bool add, uint64_t now_ms)
{
    struct counter *set = t->sets[id % (AUTH_COUNTERS_MAX / WAYS)], *victim = set;
    for (struct counter *c = set; c < set + WAYS; c++) {
        if (c->id == id && c->expires_ms > now_ms) {
            return c;
        }
        victim = c->expires_ms < victim->expires_ms ? c : victim;
    }
    if (!add) {
        return NULL;
    }
    *victim = (struct counter){ .id = id, .expires_ms = now_ms + AUTH_GUESSES_MS };
    return victim;
}

/* Returns the failure counter for a login attempt. A user who has recently logged in from the same
 * client address has a separate counter. All other attempts from that address share one counter. If
 * the shared counter is needed but missing, it is created if `add` is true. Otherwise the result is
 * NULL. */
static struct counter *counter_of(struct login_throttle *t, const struct login_attempt *a, bool add,
                                  uint64_t now_ms)
{
    struct counter *own = find(t, id_of(t, a->address, a->user), false, now_ms);
    return own != NULL ? own : find(t, id_of(t, a->address, 0), add, now_ms);
}

unsigned throttle_wait(struct login_throttle *t, const struct login_attempt *a, uint64_t now_ms)
{
    const struct counter *c = counter_of(t, a, false, now_ms);
    bool blocked = c != NULL && c->resets_ms > now_ms && c->failures >= AUTH_GUESSES_MAX;
    return blocked ? (unsigned)((c->resets_ms - now_ms + 999) / 1000) : 0;
}

bool throttle_failure(struct login_throttle *t, const struct login_attempt *a, uint64_t now_ms)
{
    /* `true` creates the counter if it does not exist. */
    struct counter *c = counter_of(t, a, true, now_ms);
    if (c->resets_ms <= now_ms) {
        c->resets_ms = now_ms + AUTH_GUESSES_MS;
        c->failures = 0;
    }
    /* a->key is a hash of the API key, or 0 if the login used no API key. */
    if (a->key != 0 && a->key == c->last_key) {
        return false;
    }
    c->last_key = a->key;
    c->failures++;
    return true;
}

void throttle_success(struct login_throttle *t, const struct login_attempt *a, uint64_t now_ms)
{
    /* `true` creates the counter if it does not exist. */
    struct counter *own = find(t, id_of(t, a->address, a->user), true, now_ms);
    own->expires_ms = now_ms + AUTH_KNOWN_MS;
}
