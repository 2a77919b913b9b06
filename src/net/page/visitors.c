/* Tracks quota usage per guest network in a chained hash table. All entries are also in an LRU
 * list, and the least recently used one is evicted when the table is full. */
#include "net/page/visitors.h"

#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"

#define CHAINS 4096 /* Number of hash buckets. Must be a power of two. */

struct held {
    uint64_t order; /* Hash of the order ID. */
    uint64_t ends_ms;
    unsigned seats; /* 0 if this slot is unused. */
};

struct guest_network {
    struct guest_network *chain, *older, *newer;
    uint8_t address[16];
    struct held holds[GUEST_HOLDS_MAX];
    unsigned streams;
    unsigned counted[QUOTAS_COUNT]; /* Usage in the time window that began at since_ms. */
    uint64_t since_ms[QUOTAS_COUNT];
    uint64_t codes[GUEST_CODES_MAX]; /* Hashes of the codes counted in the current window. */
};

struct visitors {
    struct guest_network *chains[CHAINS];
    struct guest_network *oldest, *newest;
    size_t count;
};

static const struct {
    const char *name;
    /* The limit and its time window. A window of 0 limits concurrent use. */
    unsigned most, seconds;
} quotas[QUOTAS_COUNT] = {
    [QUOTA_CHANGES] = { "changes", GUEST_CHANGES_MAX, GUEST_CHANGES_S },
    [QUOTA_HOLDS] = { "holds", GUEST_HOLDS_MAX, 0 },
    [QUOTA_SEATS] = { "seats", GUEST_SEATS_MAX, 0 },
    [QUOTA_CODES] = { "codes", GUEST_CODES_MAX, GUEST_CODES_S },
    [QUOTA_BOOKED] = { "booked", GUEST_BOOKED_MAX, GUEST_BOOKED_S },
    [QUOTA_STREAMS] = { "streams", GUEST_STREAMS_MAX, 0 },
};

struct visitors *visitors_new(void) { return mem_zalloc(sizeof(struct visitors)); }

/* ---- The table ---- */

/* Gets the network that an address is counted under: the whole address for IPv4, and the /64 prefix
 * for IPv6. */
static void take_network(const uint8_t address[16], uint8_t out[16])
{
    static const uint8_t v4[12] = { [10] = 0xff, [11] = 0xff };
    memset(out, 0, 16);
    memcpy(out, address, memcmp(address, v4, sizeof v4) == 0 ? 16 : 8);
}

static struct guest_network **chain_of(struct visitors *v, const uint8_t network[16])
{
    return &v->chains[hash64(network, 16) & (CHAINS - 1)];
}

static void leave_line(struct visitors *v, struct guest_network *x)
{
    *(x->older != NULL ? &x->older->newer : &v->oldest) = x->newer;
    *(x->newer != NULL ? &x->newer->older : &v->newest) = x->older;
}

static void join_line(struct visitors *v, struct guest_network *x)
{
    x->older = v->newest;
    x->newer = NULL;
    *(v->newest != NULL ? &v->newest->newer : &v->oldest) = x;
    v->newest = x;
}

static void forget(struct visitors *v, struct guest_network *x)
{
    struct guest_network **at = chain_of(v, x->address);
    while (*at != x) {
        at = &(*at)->chain;
    }
    *at = x->chain;
    leave_line(v, x);
    v->count--;
    mem_free(x);
}

void visitors_free(struct visitors *v)
{
    while (v != NULL && v->oldest != NULL) {
        forget(v, v->oldest);
    }
    mem_free(v);
}

static struct guest_network *find(struct visitors *v, const uint8_t address[16])
{
    uint8_t network[16];
    take_network(address, network);
    struct guest_network *x = *chain_of(v, network);
    while (x != NULL && memcmp(x->address, network, 16) != 0) {
        x = x->chain;
    }
    return x;
}

/* Returns the entry for an address, creating it if needed. Returns NULL if out of memory, in which
 * case nothing is counted or limited. */
static struct guest_network *find_or_add(struct visitors *v, const uint8_t address[16])
{
    struct guest_network *x = find(v, address);
    if (x != NULL) {
        leave_line(v, x);
        join_line(v, x);
        return x;
    }
    if (v->count >= VISITORS_MAX) {
        forget(v, v->oldest);
    }
    x = mem_zalloc(sizeof *x);
    if (x != NULL) {
        take_network(address, x->address);
        struct guest_network **chain = chain_of(v, x->address);
        x->chain = *chain;
        *chain = x;
        join_line(v, x);
        v->count++;
    }
    return x;
}

/* ---- Quotas ---- */

/* Returns how much of a quota is in use. Sets *frees_ms to the time at which some of it is
 * released, or to 0 if that is unknown. */
static unsigned used(const struct guest_network *x, int quota, uint64_t now_ms, uint64_t *frees_ms)
{
    unsigned sum = 0;
    *frees_ms = 0;
    if (x == NULL) {
        return 0;
    }
    if (quota == QUOTA_STREAMS) {
        return x->streams;
    }
    if (quotas[quota].seconds > 0) {
        *frees_ms = x->since_ms[quota] + quotas[quota].seconds * 1000ull;
        return now_ms < *frees_ms ? x->counted[quota] : 0;
    }
    for (size_t i = 0; i < GUEST_HOLDS_MAX; i++) {
        const struct held *h = &x->holds[i];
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

unsigned visitors_wait(struct visitors *v, const uint8_t address[16], int quota, unsigned count,
                       uint64_t now_ms)
{
    uint64_t frees_ms;
    unsigned taken = used(find(v, address), quota, now_ms, &frees_ms);
    return count <= quotas[quota].most && taken <= quotas[quota].most - count
               ? 0
               : seconds_until(frees_ms, now_ms);
}

void visitors_count(struct visitors *v, const uint8_t address[16], int quota, unsigned count,
                    uint64_t now_ms)
{
    struct guest_network *x = find_or_add(v, address);
    if (x == NULL) {
        return;
    }
    if (now_ms >= x->since_ms[quota] + quotas[quota].seconds * 1000ull) {
        x->since_ms[quota] = now_ms;
        x->counted[quota] = 0;
    }
    x->counted[quota] += count;
}

unsigned visitors_code(struct visitors *v, const uint8_t address[16], struct span code,
                       uint64_t now_ms)
{
    uint64_t frees_ms, hash = hash64(code.data, code.len);
    struct guest_network *x = find_or_add(v, address);
    unsigned count = used(x, QUOTA_CODES, now_ms, &frees_ms);
    for (unsigned i = 0; i < count; i++) {
        if (x->codes[i] == hash) {
            return 0;
        }
    }
    if (count == GUEST_CODES_MAX) {
        return seconds_until(frees_ms, now_ms);
    }
    if (x != NULL) {
        x->codes[count] = hash;
        visitors_count(v, address, QUOTA_CODES, 1, now_ms);
    }
    return 0;
}

void visitors_stream(struct visitors *v, const uint8_t address[16], bool opened)
{
    struct guest_network *x = opened ? find_or_add(v, address) : find(v, address);
    if (x != NULL && opened) {
        x->streams++;
    } else if (x != NULL && x->streams > 0) {
        x->streams--;
    }
}

void visitors_hold(struct visitors *v, const uint8_t address[16], struct span order, unsigned seats,
                   uint64_t ends_ms, uint64_t now_ms)
{
    struct guest_network *x = seats > 0 ? find_or_add(v, address) : find(v, address);
    struct held *place = NULL;
    uint64_t id = hash64(order.data, order.len);
    for (size_t i = 0; x != NULL && i < GUEST_HOLDS_MAX; i++) {
        struct held *h = &x->holds[i];
        if (h->seats > 0 && h->order == id) {
            place = h;
            break;
        }
        place = h->seats == 0 || h->ends_ms <= now_ms ? h : place;
    }
    if (place != NULL && (seats > 0 || place->order == id)) {
        *place = (struct held){ .order = id, .seats = seats, .ends_ms = ends_ms };
    }
}

void visitors_tell(struct visitors *v, const uint8_t address[16], int from, int to, uint64_t now_ms,
                   struct buf *policy, struct buf *left)
{
    const struct guest_network *x = find(v, address);
    for (int i = from; i <= to; i++) {
        uint64_t frees_ms;
        unsigned most = quotas[i].most, taken = used(x, i, now_ms, &frees_ms);
        const char *comma = i > from ? ", " : "";
        buf_printf(policy, "%s\"%s\";q=%u", comma, quotas[i].name, most);
        if (quotas[i].seconds > 0) {
            buf_printf(policy, ";w=%u", quotas[i].seconds);
        }
        buf_printf(left, "%s\"%s\";r=%u", comma, quotas[i].name, taken < most ? most - taken : 0);
        if (taken > 0 && frees_ms > now_ms) {
            buf_printf(left, ";t=%u", seconds_until(frees_ms, now_ms));
        }
    }
}
