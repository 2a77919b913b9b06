/* Tracks the quota usage of shop guests on this node, by IP address. Anyone can become a new guest
 * by deleting a cookie, so usage is counted per IPv4 address or IPv6 /64 network.
 *
 * An address gets an entry only when something is counted for it. At most VISITORS_MAX entries are
 * kept. */
#ifndef USHER_NET_VISITORS_H
#define USHER_NET_VISITORS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum visitor_quota {
    QUOTA_CHANGES, /* Write requests per minute. */
    QUOTA_HOLDS,   /* Active holds. */
    QUOTA_SEATS,   /* Seats in active holds. */
    QUOTA_CODES,   /* Distinct codes tried per ten minutes. */
    QUOTA_STREAMS, /* Open event streams. */
    QUOTA_BOOKED,  /* Seats booked per hour. */
    QUOTAS_COUNT
};

struct visitors;
/* Creates an empty table. `limits` has the limit of each quota, at most 1,000,000. Returns NULL if
 * out of memory. */
struct visitors *visitors_new(const uint64_t limits[QUOTAS_COUNT]);
/* Changes the limits. The usage that has been counted is kept. */
void visitors_set_limits(struct visitors *v, const uint64_t limits[QUOTAS_COUNT]);
/* `v` may be NULL. */
void visitors_free(struct visitors *v);

/* Computes a keyed hash of an IPv4 address, or of the /64 prefix of an IPv6 address. All nodes with
 * the same `secret` compute the same hash. Returns false if `secret` is empty or hashing fails. */
bool visitors_hash_network(struct span secret, const uint8_t address[16], uint64_t *out);

/* Returns 0 if the address may use `count` more units of the quota now. Otherwise returns the
 * number of seconds to wait, which is at least 1. This function only checks the quota, and does not
 * add to the usage. */
unsigned visitors_wait_seconds(struct visitors *v, const uint8_t address[16], int quota,
                               unsigned count, uint64_t now_ms);
/* Adds `count` to a quota that has a time window (QUOTA_CHANGES or QUOTA_BOOKED). */
void visitors_count(struct visitors *v, const uint8_t address[16], int quota, unsigned count,
                    uint64_t now_ms);
/* Records that an IP address has tried a discount or presale code. Each distinct code counts once
 * toward QUOTA_CODES. Returns 0 if the attempt is allowed, and otherwise the seconds to wait.
 * Successful requests count too, because their responses also reveal whether a code is valid. */
unsigned visitors_count_code(struct visitors *v, const uint8_t address[16], struct span code,
                             uint64_t now_ms);
/* Counts an event stream of this address as opened, or as closed if `opened` is false. */
void visitors_count_stream(struct visitors *v, const uint8_t address[16], bool opened);
/* Records that the hold with the ID `order` has `seats` seats until `ends_ms`. With 0 seats, the
 * hold is removed. A second call for the same hold replaces its record. */
void visitors_set_hold(struct visitors *v, const uint8_t address[16], struct span order,
                       unsigned seats, uint64_t ends_ms, uint64_t now_ms);
/* visitors_put_limits() appends the value of the HTTP header RateLimit-Policy, and
 * visitors_put_remaining() appends the value of the header RateLimit. Both functions include the
 * quotas (enum visitor_quota) from `from` to `to`, inclusive. The headers are specified in
 * draft-ietf-httpapi-ratelimit-headers-12. */
void visitors_put_limits(const struct visitors *v, int from, int to, struct buf *out);
void visitors_put_remaining(struct visitors *v, const uint8_t address[16], int from, int to,
                            uint64_t now_ms, struct buf *out);

#endif
