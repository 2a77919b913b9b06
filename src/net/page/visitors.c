/* Tracks quota usage per client network (an IPv4 address or an IPv6 /64 prefix) in a chained hash
 * table. All entries are also in an LRU list, and the least recently used one is evicted when the
 * table is full. */
#include "net/page/visitors.h"

#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/mem.h"

#define BUCKETS (VISITORS_MAX / 2) /* Number of hash buckets. Must be a power of two. */

struct counted_hold {
    uint64_t order; /* Hash of the order ID. */
    uint64_t ends_ms;
    unsigned seats; /* 0 if this slot is unused. */
};

struct guest_network {
    struct guest_network *chain, *older, *newer;
    uint8_t address[16];
    unsigned streams;
    unsigned holds_cap, codes_cap;  /* The lengths of the arrays `holds` and `codes`. */
    unsigned counted[QUOTAS_COUNT]; /* Usage in the time window that began at since_ms. */
    uint64_t since_ms[QUOTAS_COUNT];
    /* Both arrays grow on demand, because most addresses never hold a seat or try a code. */
    struct counted_hold *holds;
    uint64_t *codes; /* Hashes of the codes, such as discount codes, tried in this time window. */
};

struct visitors {
    struct guest_network *buckets[BUCKETS];
    DEQUE(struct guest_network) by_use; /* All entries, least recently used first. */
    size_t count;
    unsigned limits[QUOTAS_COUNT];
};

static const struct {
    const char *name;
    unsigned seconds; /* The time window, or 0 if the quota limits concurrent use. */
} quotas[QUOTAS_COUNT] = {
    [QUOTA_CHANGES] = { "changes", 60 }, [QUOTA_HOLDS] = { "holds", 0 },
    [QUOTA_SEATS] = { "seats", 0 },      [QUOTA_CODES] = { "codes", 600 },
    [QUOTA_BOOKED] = { "booked", 3600 }, [QUOTA_STREAMS] = { "streams", 0 },
};

void visitors_set_limits(struct visitors *v, const uint64_t limits[QUOTAS_COUNT])
{
    for (int i = 0; i < QUOTAS_COUNT; i++) {
        v->limits[i] = (unsigned)limits[i];
    }
}

struct visitors *visitors_new(const uint64_t limits[QUOTAS_COUNT])
{
    struct visitors *v = mem_zalloc(sizeof *v);
    if (v != NULL) {
        visitors_set_limits(v, limits);
    }
    return v;
}

/* ---- The table ------------------------------------------------------------------------------- */

/* Gets the network that an address is counted under: the whole address for IPv4, and the /64 prefix
 * for IPv6. */
static void network_of(const uint8_t address[16], uint8_t out[16])
{
    /* An IPv4 address is stored as ::ffff:a.b.c.d. All 16 of its bytes are kept, but only the first
     * 8 bytes of an IPv6 address. */
    static const uint8_t v4[12] = { [10] = 0xff, [11] = 0xff };
    memset(out, 0, 16);
    memcpy(out, address, memcmp(address, v4, sizeof v4) == 0 ? 16 : 8);
}

bool visitors_hash_network(struct span secret, const uint8_t address[16], uint64_t *out)
{
    /* The HMAC input is the 8-byte label "network" followed by the 16-byte network address. The
     * label makes the result differ from other HMACs that use the same secret. */
    uint8_t text[8 + 16] = "network", mac[SHA256_BYTES];
    network_of(address, text + 8);
    if (secret.len == 0 || !hash_hmac_sha256(secret.data, secret.len, text, sizeof text, mac)) {
        return false;
    }
    *out = 0;
    for (size_t i = 0; i < sizeof *out; i++) {
        *out = *out << 8 | mac[i];
    }
    return true;
}

static struct guest_network **bucket_of(struct visitors *v, const uint8_t network[16])
{
    return &v->buckets[hash64(network, 16) & (BUCKETS - 1)];
}

static void remove_entry(struct visitors *v, struct guest_network *entry)
{
    struct guest_network **at = bucket_of(v, entry->address);
    while (*at != entry) {
        at = &(*at)->chain;
    }
    *at = entry->chain;
    DEQUE_UNLINK(&v->by_use, entry);
    v->count--;
    mem_free(entry->holds);
    mem_free(entry->codes);
    mem_free(entry);
}

void visitors_free(struct visitors *v)
{
    while (v != NULL && v->by_use.first != NULL) {
        remove_entry(v, v->by_use.first);
    }
    mem_free(v);
}

/* Returns the quota counters for an address, or NULL if it has none. All IPv6 addresses with the
 * same /64 prefix share one entry. */
static struct guest_network *find(struct visitors *v, const uint8_t address[16])
{
    uint8_t network[16];
    network_of(address, network);
    struct guest_network *entry = *bucket_of(v, network);
    while (entry != NULL && memcmp(entry->address, network, 16) != 0) {
        entry = entry->chain;
    }
    return entry;
}

/* Doubles an array that has *cap items of `item_bytes` each, and zeroes the new items. An empty
 * array grows to 2 items. Returns the new array, or NULL if out of memory, in which case the old
 * one is unchanged. */
static void *grow(void *items, unsigned *cap, size_t item_bytes)
{
    unsigned new_cap = *cap > 0 ? 2 * *cap : 2;
    char *grown = mem_realloc(items, new_cap * item_bytes);
    if (grown != NULL) {
        memset(grown + *cap * item_bytes, 0, (new_cap - *cap) * item_bytes);
        *cap = new_cap;
    }
    return grown;
}

/* Finds or creates the table entry with the quota counters for the network that contains `address`.
 * Marks the entry as the most recently used. If the table is full, a new entry replaces the least
 * recently used one. Returns NULL if out of memory, in which case nothing is counted or limited. */
static struct guest_network *find_or_add(struct visitors *v, const uint8_t address[16])
{
    struct guest_network *entry = find(v, address);
    if (entry != NULL) {
        DEQUE_UNLINK(&v->by_use, entry);
        DEQUE_APPEND(&v->by_use, entry);
        return entry;
    }
    if (v->count >= VISITORS_MAX) {
        remove_entry(v, v->by_use.first);
    }
    entry = mem_zalloc(sizeof *entry);
    if (entry != NULL) {
        network_of(address, entry->address);
        struct guest_network **bucket = bucket_of(v, entry->address);
        entry->chain = *bucket;
        *bucket = entry;
        DEQUE_APPEND(&v->by_use, entry);
        v->count++;
    }
    return entry;
}

/* ---- Quotas ---------------------------------------------------------------------------------- */

/* Returns how much of a quota is in use according to the counters in `entry`, or 0 if `entry` is
 * NULL. Sets *frees_ms to the time at which this usage next decreases, or to 0 if that time is
 * unknown. */
static unsigned quota_used(const struct guest_network *entry, int quota, uint64_t now_ms,
                           uint64_t *frees_ms)
{
    unsigned sum = 0;
    *frees_ms = 0;
    if (entry == NULL) {
        return 0;
    }
    if (quota == QUOTA_STREAMS) {
        return entry->streams;
    }
    if (quotas[quota].seconds > 0) {
        *frees_ms = entry->since_ms[quota] + quotas[quota].seconds * 1000ull;
        return now_ms < *frees_ms ? entry->counted[quota] : 0;
    }
    /* The quota is QUOTA_HOLDS or QUOTA_SEATS. Count the active holds or their seats, and find the
     * hold that expires first. */
    for (size_t i = 0; i < entry->holds_cap; i++) {
        const struct counted_hold *h = &entry->holds[i];
        if (h->seats > 0 && h->ends_ms > now_ms) {
            sum += quota == QUOTA_HOLDS ? 1 : h->seats;
            *frees_ms = *frees_ms == 0 || h->ends_ms < *frees_ms ? h->ends_ms : *frees_ms;
        }
    }
    return sum;
}

static unsigned seconds_until(uint64_t then_ms, uint64_t now_ms)
{
    return then_ms > now_ms ? (unsigned)((then_ms - now_ms + 999) / 1000) : 1;
}

unsigned visitors_wait_seconds(struct visitors *v, const uint8_t address[16], int quota,
                               unsigned count, uint64_t now_ms)
{
    uint64_t frees_ms;
    unsigned in_use = quota_used(find(v, address), quota, now_ms, &frees_ms);
    /* This tests in_use + count <= limit in a way that cannot overflow. */
    return count <= v->limits[quota] && in_use <= v->limits[quota] - count
               ? 0
               : seconds_until(frees_ms, now_ms);
}

void visitors_count(struct visitors *v, const uint8_t address[16], int quota, unsigned count,
                    uint64_t now_ms)
{
    struct guest_network *entry = find_or_add(v, address);
    if (entry == NULL) {
        return;
    }
    if (now_ms >= entry->since_ms[quota] + quotas[quota].seconds * 1000ull) {
        entry->since_ms[quota] = now_ms;
        entry->counted[quota] = 0;
    }
    entry->counted[quota] += count;
}

unsigned visitors_count_code(struct visitors *v, const uint8_t address[16], struct span code,
                             uint64_t now_ms)
{
    /* quota_used() sets `frees_ms` to the time at which the address's count next decreases. */
    uint64_t frees_ms, hash = hash64(code.data, code.len);
    struct guest_network *entry = find_or_add(v, address);
    /* `entry` is NULL if memory ran out. `count` is then 0, and the code is not recorded. */
    unsigned count = quota_used(entry, QUOTA_CODES, now_ms, &frees_ms);
    for (unsigned i = 0; i < count; i++) {
        if (entry->codes[i] == hash) {
            return 0;
        }
    }
    if (count >= v->limits[QUOTA_CODES]) {
        return seconds_until(frees_ms, now_ms);
    }
    if (entry != NULL && count == entry->codes_cap) {
        uint64_t *codes = grow(entry->codes, &entry->codes_cap, sizeof *codes);
        entry->codes = codes != NULL ? codes : entry->codes;
    }
    if (entry != NULL && count < entry->codes_cap) {
        entry->codes[count] = hash;
        visitors_count(v, address, QUOTA_CODES, 1, now_ms);
    }
    return 0;
}

void visitors_count_stream(struct visitors *v, const uint8_t address[16], bool opened)
{
    struct guest_network *entry = opened ? find_or_add(v, address) : find(v, address);
    if (entry != NULL && opened) {
        entry->streams++;
    } else if (entry != NULL && entry->streams > 0) {
        entry->streams--;
    }
}

void visitors_set_hold(struct visitors *v, const uint8_t address[16], struct span order,
                       unsigned seats, uint64_t ends_ms, uint64_t now_ms)
{
    struct guest_network *entry = seats > 0 ? find_or_add(v, address) : find(v, address);
    struct counted_hold *slot = NULL;
    uint64_t id = hash64(order.data, order.len);
    for (size_t i = 0; entry != NULL && i < entry->holds_cap; i++) {
        struct counted_hold *h = &entry->holds[i];
        if (h->seats > 0 && h->order == id) {
            slot = h;
            break;
        }
        slot = h->seats == 0 || h->ends_ms <= now_ms ? h : slot;
    }
    if (slot == NULL && seats > 0 && entry != NULL && entry->holds_cap < v->limits[QUOTA_HOLDS]) {
        unsigned used = entry->holds_cap;
        struct counted_hold *holds = grow(entry->holds, &entry->holds_cap, sizeof *holds);
        if (holds != NULL) {
            entry->holds = holds;
            slot = holds + used;
        }
    }
    /* When removing a hold (`seats` is 0), change the slot only if it belongs to that hold. */
    if (slot != NULL && (seats > 0 || slot->order == id)) {
        *slot = (struct counted_hold){ .order = id, .seats = seats, .ends_ms = ends_ms };
    }
}

static void put_quota_name(struct buf *out, int quota, bool is_first)
{
    buf_put_str(out, is_first ? "\"" : ", \"");
    buf_put_str(out, quotas[quota].name);
    buf_put_u8(out, '"');
}

/* Appends a numeric parameter to a quota's item in a RateLimit or RateLimit-Policy header. `name`
 * includes the separators, as in ";q=". */
static void put_parameter(struct buf *out, const char *name, unsigned value)
{
    buf_put_str(out, name);
    json_put_int(out, value);
}

/* The parameter q is the limit, and w is the time window in seconds. */
void visitors_put_limits(const struct visitors *v, int from, int to, struct buf *out)
{
    for (int i = from; i <= to; i++) {
        put_quota_name(out, i, i == from);
        put_parameter(out, ";q=", v->limits[i]);
        if (quotas[i].seconds > 0) {
            put_parameter(out, ";w=", quotas[i].seconds);
        }
    }
}

/* In an item, "r=" gives the remaining quota, and "t=" gives the seconds until more quota becomes
 * available. */
void visitors_put_remaining(struct visitors *v, const uint8_t address[16], int from, int to,
                            uint64_t now_ms, struct buf *out)
{
    const struct guest_network *entry = find(v, address);
    for (int i = from; i <= to; i++) {
        uint64_t frees_ms;
        unsigned limit = v->limits[i], in_use = quota_used(entry, i, now_ms, &frees_ms);
        put_quota_name(out, i, i == from);
        put_parameter(out, ";r=", in_use < limit ? limit - in_use : 0);
        if (in_use > 0 && frees_ms > now_ms) {
            put_parameter(out, ";t=", seconds_until(frees_ms, now_ms));
        }
    }
}
