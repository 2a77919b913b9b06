/* The store says whether the number is recorded, so an abandoned or undone batch needs no care. */
#include "cluster/core/leader_number.h"

#include "cluster/core/core.h"
#include "cluster/core/core_state.h"
#include "store/history.h"

#define RESUMED_JUMP_MS 5000

uint64_t leader_number_draw(struct env *env)
{
    uint64_t number = 0;
    env->ops->random(env, &number, sizeof number);
    return number != 0 ? number : 1;
}

/* A leader that resumes from an image with its memory continues its term from an earlier state. The
 * only sign is that its clock is set forward. A needless new number only takes up a row. */
static uint64_t own_number(struct cluster *c)
{
    struct core_state *state = c->core_state;
    const struct env_ops *ops = c->env->ops;
    const int64_t offset_ms =
        (int64_t)(ops->wall_ms(c->env) + ops->clock_jump_ms(c->env) - ops->mono_ms(c->env));
    const bool has_jumped = offset_ms - state->leader_number_offset_ms > RESUMED_JUMP_MS;
    state->leader_number_offset_ms = offset_ms;
    if (state->leader_number == 0 || state->leader_number_term != c->raft.current_term ||
        has_jumped) {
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
    const uint64_t number = own_number(c);
    if (store_history_leader(s, store_index(s)) == number || entry->failed ||
        entry_open(&r, entry->data, entry->len, &head, NULL) != 0) {
        return;
    }
    store_tx_begin(s);
    entry->failed = store_history_continue(s, number, NULL) != 0;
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
