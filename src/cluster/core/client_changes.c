/* Goes by the sender that each transaction records, and by the kinds of its effects. */
#include "cluster/core/client_changes.h"

#include "cluster/core/core.h"
#include "store/effects/effect.h"

#define PLUGIN_USER_PREFIX "plugin:" /* The same as in policy/plugins/plugin_access.h. */

/* The leader's upkeep, such as the expiry of holds, has no user, request ID or arguments. */
static bool is_upkeep(const struct entry_tx *tx)
{
    return tx->user.len == 0 && tx->request.len == 0 && tx->args.len <= 1;
}

/* An older entry has only the user's name. These are the users of timers, of jobs, of the webhooks'
 * progress, and of the profile's first policy. */
static bool is_from_node(const struct entry_tx *tx)
{
    if (tx->sender != SENDER_UNKNOWN) {
        return tx->sender == SENDER_NODE;
    }
    return span_is(tx->user, "script") || span_is(tx->user, "jobs") ||
           span_is(tx->user, "webhooks") || span_is(tx->user, "profile");
}

/* A node's script may also sell or refund, and no node would repeat that. */
static bool is_bookkeeping(enum effect_kind kind)
{
    return kind == EFFECT_KV_SET || kind == EFFECT_JOB || kind == EFFECT_EVENT_SET ||
           kind == EFFECT_RECORD_SET || kind == EFFECT_POLICY_PUT || kind == EFFECT_EMIT;
}

static bool is_own_effect(const struct entry_tx *tx, enum effect_kind kind)
{
    /* A plugin's timers add jobs. Its keys count, because its routes write them for visitors. */
    const size_t prefix = sizeof PLUGIN_USER_PREFIX - 1;
    const bool is_plugin =
        tx->user.len > prefix && memcmp(tx->user.data, PLUGIN_USER_PREFIX, prefix) == 0;
    return kind == EFFECT_RESULT || (is_plugin && kind == EFFECT_JOB) ||
           (is_from_node(tx) && is_bookkeeping(kind));
}

bool is_client_change(const struct entry_tx *tx)
{
    if (tx->effects.len == 0 || is_upkeep(tx)) {
        return false;
    }
    struct reader r;
    struct effect f;
    struct error e;
    struct buf scratch = BUF_INIT;
    bool counts = false;
    reader_init(&r, tx->effects.data, tx->effects.len);
    while (!counts && reader_left(&r) > 0) {
        counts = effect_decode(&r, &f, &scratch, &e) != 0 || !is_own_effect(tx, f.kind);
    }
    buf_free(&scratch);
    return counts;
}

bool has_client_change(struct span entry)
{
    struct entry_head head = { 0 };
    struct entry_tx tx;
    struct reader r;
    struct error e;
    bool counts = entry.len > 0 && entry_open(&r, entry.data, entry.len, &head, &e) != 0;
    for (uint32_t i = 0; !counts && i < head.transactions; i++) {
        counts = entry_next(&r, &tx, &e) != 0 || is_client_change(&tx);
    }
    return counts;
}

uint64_t cluster_last_client_change(const struct cluster *c, uint64_t after)
{
    const struct log_entry *e;
    for (uint64_t i = c->applied; i > after && (e = log_cache_get(&c->log, i)) != NULL; i--) {
        if (e->type == RAFT_COMMAND && has_client_change(span_make(e->data, e->len))) {
            return i;
        }
    }
    return 0;
}
