/* The store says whether the number is recorded, so an abandoned or undone batch needs no care. */
#include "cluster/core/leader_number.h"

#include "cluster/core/core.h"
#include "cluster/core/core_state.h"
#include "store/history.h"

uint64_t leader_number_draw(struct env *env)
{
    uint64_t number = 0;
    env->ops->random(env, &number, sizeof number);
    return number != 0 ? number : 1;
}

static uint64_t own_number(struct cluster *c)
{
    struct core_state *state = c->core_state;
    if (state->leader_number == 0 || state->leader_number_term != c->raft.current_term) {
        state->leader_number = leader_number_draw(c->env);
        state->leader_number_term = c->raft.current_term;
    }
    return state->leader_number;
}

void leader_number_record(struct cluster *c, struct buf *entry)
{
    struct store *s = c->store;
    struct reader r;
    struct entry_head head;
    if (store_feature_level(s) < LEVEL_FEED ||
        store_history_leader(s, store_index(s)) == own_number(c) || entry->failed ||
        entry_open(&r, entry->data, entry->len, &head, NULL) != 0) {
        return;
    }
    store_tx_begin(s);
    entry->failed = store_history_continue(s, own_number(c), NULL) != 0;
    const struct entry_tx tx = { .user = SPAN_EMPTY,
                                 .command = span_of(HISTORY_RECORD),
                                 .args = span_make("\0", 1), /* No arguments. */
                                 .request = SPAN_EMPTY,
                                 .effects = store_tx_effects(s) };
    entry_add(entry, &tx);
    store_tx_end(s);
    if (!entry->failed) {
        entry_end(entry, head.transactions + 1);
    }
}
