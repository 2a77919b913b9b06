/* Dispatches effects to their implementations. store_do() encodes the effect and then applies it.
 * If the effect is rejected, its partial changes are undone, so a failure leaves the store
 * unchanged. store_do() also adds the EFFECT_STAMP that an effect needs, so no caller can forget
 * it. */
#include "store/effects/effects_impl.h"
#include "store/history.h"

/* Applies EFFECT_EMIT, which only carries a notification in the log and changes no state. */
static int do_emit(struct store *s, const struct effect *f, struct error *e)
{
    (void)s;
    (void)f;
    (void)e;
    return 0;
}

typedef int (*do_function)(struct store *s, const struct effect *f, struct error *e);

static const do_function functions[] = {
    [EFFECT_CHART_PUT] = do_chart_put,
    [EFFECT_EVENT_PUT] = do_event_put,
    [EFFECT_EVENT_SET] = do_event_set,
    [EFFECT_CHART_REMOVE] = do_chart_remove,
    [EFFECT_EVENT_RECHART] = do_event_rechart,
    [EFFECT_EVENT_REMOVE] = do_event_remove,
    [EFFECT_TAKE] = do_take,
    [EFFECT_CONFIRM] = do_confirm,
    [EFFECT_EXTEND] = do_extend,
    [EFFECT_FINISH] = do_finish,
    [EFFECT_RESEAT] = do_reseat,
    [EFFECT_SPLIT] = do_split,
    [EFFECT_AMEND] = do_amend,
    [EFFECT_BLOCK] = do_block,
    [EFFECT_UNBLOCK] = do_unblock,
    [EFFECT_KV_SET] = do_kv_set,
    [EFFECT_RESULT] = do_result,
    [EFFECT_RESULT_DROP] = do_result_drop,
    [EFFECT_ORDER_DROP] = do_order_drop,
    [EFFECT_FORGET] = do_forget,
    [EFFECT_FORGET_ORDER] = do_forget_order,
    [EFFECT_POLICY_PUT] = do_policy_put,
    [EFFECT_RECORD_SET] = do_record_set,
    [EFFECT_EMIT] = do_emit,
    [EFFECT_GIVE] = do_give,
    [EFFECT_REINSTATE] = do_reinstate,
    [EFFECT_JOB] = do_job,
    [EFFECT_ORDER_FIELDS] = do_order_fields,
    [EFFECT_ORDER_MIGRATE] = do_order_fields,
    [EFFECT_LEDGER] = do_ledger,
    [EFFECT_ORDER_PUT] = do_order_put,
    [EFFECT_RETIRE] = do_retire,
    [EFFECT_TIME_BACK] = do_time_back,
    [EFFECT_LEDGER_COPY] = do_ledger_copy,
    [EFFECT_STAMP] = do_stamp,
};

int effect_replay(struct store *s, const struct effect *f, struct error *e)
{
    ASSERT(s->tx_open && !s->rewound);
    if (f->kind != EFFECT_STAMP) {
        s->unstamped = group_newest(s)->len;
    }
    return functions[f->kind](s, f, e);
}

/* Adds an EFFECT_STAMP if the undo records of `g` from `first` on need one. */
static int stamp_changes(struct store *s, const struct undo_group *g, size_t first, struct error *e)
{
    static const struct effect stamp = { .kind = EFFECT_STAMP };
    size_t i = first;
    while (i < g->len && !needs_stamp(s, &g->records[i])) {
        i++;
    }
    if (i == g->len || store_feature_level(s) < LEVEL_FEED) {
        return 0;
    }
    effect_encode(&stamp, &s->effects);
    s->unstamped = first;
    return s->effects.failed ? no_memory(e) : do_stamp(s, &stamp, e);
}

int store_do(struct store *s, const struct effect *f, struct error *e)
{
    ASSERT(s->tx_open && !s->rewound);
    if (f->kind == EFFECT_STAMP) {
        return 0; /* The caller repeats a logged transaction, whose effects get new stamps. */
    }
    struct undo_group *g = group_newest(s);
    size_t undo_len_before = g->len, effects_len_before = s->effects.len;
    effect_encode(f, &s->effects);
    int rc = s->effects.failed ? no_memory(e) : 0;
    if (rc == 0) {
        /* Remember where the encoded effect starts in s->effects. Undo records copy this offset. */
        s->effect_start = (uint32_t)effects_len_before;
        rc = functions[f->kind](s, f, e);
    }
    if (rc == 0) {
        rc = stamp_changes(s, g, undo_len_before, e);
    }
    if (rc != 0) {
        undo_down_to(s, undo_len_before);
        s->effects.len = effects_len_before;
        s->effects.failed = false;
    }
    return rc;
}
