/* Raises the cluster's feature level once every member supports a higher one, unless the operator
 * holds it. core/feature.c explains the levels.
 *
 * A rise from below FEATURE_LEVEL_MIN does not wait for absent members, because no rolling upgrade
 * starts there. A new cluster, or one that starts on old data, therefore needs only a majority
 * before it accepts writes. core/level_hold.h says when a hold prevents it. */
#define LOG_MODULE "cluster"

#include "cluster/log/cluster_log.h"

#include "base/log.h"
#include "base/ticket_cipher.h"
#include "cluster/core/core.h"
#include "cluster/core/level_hold.h"
#include "cluster/core/peers.h"
#include "cluster/log/log_state.h"
#include "store/older_code.h"

#define LOG_EVERY_MS 60000

/* Returns the highest feature level that all members support, where one that is not connected
 * counts as `if_absent`. If the result is lower than this node's own level, *limiting_address is
 * set to the address of the member with the lowest level. */
static uint32_t common_level(const struct cluster *c, uint32_t if_absent,
                             const char **limiting_address)
{
    uint32_t level = feature_supported_level(c);
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        const struct raft_server *s = &c->raft.configuration.servers[i];
        if (s->id == c->raft.id) {
            continue;
        }
        const struct cluster_peer *p = peer_find(c, s->address);
        uint32_t announced = p != NULL && p->up ? p->feature_level : if_absent;
        if (announced < level) {
            level = announced;
            *limiting_address = s->address;
        }
    }
    return level;
}

/* Proposes a log entry that raises the feature level from `from` to `to`. When the cluster first
 * reaches feature level 3, the entry also stores a new random secret key for ticket codes. */
static int save_level(struct cluster *c, uint32_t from, uint32_t to)
{
    /* The level is stored as 4 bytes in little-endian order. */
    const char level[4] = { (char)to, (char)(to >> 8), (char)(to >> 16), (char)(to >> 24) };
    char key[TICKET_KEY_BYTES];
    struct kv records[3] = { { span_of(FEATURE_RECORD), span_make(level, sizeof level) } };
    size_t count = 1;
    if (from < LEVEL_ORDERS_AND_PLUGINS && to >= LEVEL_ORDERS_AND_PLUGINS) {
        c->env->ops->random(c->env, key, sizeof key);
        records[count++] = (struct kv){ span_of(TICKET_KEY_RECORD), span_make(key, sizeof key) };
    }
    uint8_t bytes[sizeof(struct older_code)];
    struct buf older = { .data = bytes, .cap = sizeof bytes };
    struct policy_record newest = { 0 };
    const bool is_in_use = store_policy(c->store, 0, &newest) || store_event_total(c->store) > 0;
    if (from < LEVEL_ONE_LANGUAGE && to >= LEVEL_ONE_LANGUAGE && is_in_use) {
        buf_put_u64(&older, newest.version);
        buf_put_u64(&older, store_time_ms(c->store));
        records[count++] = (struct kv){ span_of(OLDER_CODE_RECORD), buf_span(&older) };
    }
    struct error e = { 0 };
    return records_save(c, records, count, NULL, &e);
}

void feature_raise_run(struct cluster *c, bool (*is_node_joining)(const struct cluster *c))
{
    uint32_t level = cluster_feature_level(c);
    const char *limiting_address = "";
    if (feature_supported_level(c) <= level || !c->ready || !cluster_is_leader(c) ||
        c->log_state->batch) {
        return;
    }
    if (level_hold_check(c, NULL) != 0) {
        return;
    }
    const uint32_t if_absent = level < FEATURE_LEVEL_MIN ? UINT32_MAX : 0;
    const bool must_wait = level_hold_is_set(c->store) || is_node_joining(c);
    uint32_t common = must_wait ? 0 : common_level(c, if_absent, &limiting_address);
    if (level < FEATURE_LEVEL_MIN && common < FEATURE_LEVEL_MIN) {
        common = FEATURE_LEVEL_MIN;
    }
    if (common <= level) {
        if (common != 0 && log_allowed(&c->log_state->feature_log, now_ms(c), LOG_EVERY_MS)) {
            log_info("the cluster stays at feature level %u until %s is upgraded; this node "
                     "supports level %u",
                     level, limiting_address, feature_supported_level(c));
        }
        return;
    }
    /* If the new level cannot be proposed now, the next pass of the work loop tries again. */
    if (save_level(c, level, common) == 0) {
        log_info("raising the cluster's feature level from %u to %u", level, common);
        c->run_again = true; /* Writes may be waiting for the level. */
    }
}
