/* Expires holds whose deadline has passed (policy_expire()). */
#include <string.h>

#include "policy/engine/engine.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/money/order_money.h"

static struct span expiring_id(struct policy *p)
{
    return span_make(engine_of(p)->expiring, engine_of(p)->expiring_len);
}

/* Runs one `expire` hook for the order that is being expired. The field `hook_turn` is the index of
 * the hook to run. The policy's hook has index 0, and the plugins' hooks are numbered from 1. */
static int run_expire_hook(lua_State *L)
{
    struct policy *p = vm_of(L);
    const struct order *o = store_order(p->store, expiring_id(p));
    if (o != NULL) {
        object_push_order(L, order_id(o));
        hooks_run_turn(L, HOOK_EXPIRE, lua_gettop(L), engine_of(p)->hook_turn);
    }
    return 0;
}

static int expire_entry(lua_State *L) { return engine_catch_errors(L, run_expire_hook); }

/* Makes the discount and presale codes that the expired order was using available again. */
static int free_codes(lua_State *L)
{
    object_push_order(L, expiring_id(vm_of(L)));
    hooks_free_codes(L, lua_gettop(L));
    return 0;
}

static int free_codes_entry(lua_State *L) { return engine_catch_errors(L, free_codes); }

static int refund_expired_order(lua_State *L)
{
    money_refund_surplus(L, expiring_id(vm_of(L)), false);
    return 0;
}

static int refund_entry(lua_State *L) { return engine_catch_errors(L, refund_expired_order); }

static bool needs_refund(struct policy *p)
{
    const struct order *o = store_order(p->store, expiring_id(p));
    return o != NULL && !order_live(o) && order_account(p->store, o).paid > 0;
}

/* Records a refund for the payments of an expired hold. If the policy's `refund` hook fails, this
 * tries again with hooks disabled, because the customer is owed the money in any case. */
static void refund_payments(struct policy *p)
{
    unsigned enabled_hooks = p->active.hooks; /* One bit per hook. */
    for (int attempt = 0; attempt < 2 && needs_refund(p); attempt++) {
        engine_run_hook(p, refund_entry, HOOK_REFUND, 0);
        p->active.hooks = 0; /* Disable all hooks for the second attempt. */
    }
    p->active.hooks = enabled_hooks;
}

static void finish_expiry(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index)
{
    struct policy_response out;
    memset(&out, 0, sizeof(out));
    engine_begin(p, s, NULL, NULL, now_ms, index, &out);
    const struct order *o = store_order(s, expiring_id(p));
    bool has_hook = hooks_apply(p, s, HOOK_EXPIRE, o);
    if (o != NULL) {
        freed_record_order(p, o);
    }
    if (has_hook) {
        /* Release the order's discount and presale codes. This is a separate step from the hooks
         * below, so a failing hook cannot undo the release. */
        engine_run_hook(p, free_codes_entry, HOOK_EXPIRE, 0);
    }
    for (size_t i = 0; has_hook && i <= p->plugins.hooks_count[HOOK_EXPIRE]; i++) {
        if (!engine_run_hook(p, expire_entry, HOOK_EXPIRE, i) && i > 0) {
            p->rule_state.defers_hooks = true;
            engine_run_hook(p, expire_entry, HOOK_EXPIRE, i);
            p->rule_state.defers_hooks = false;
        }
    }
    p->billing.is_forced = true;
    refund_payments(p);
    waiting_serve(p);
    (void)bill_hook_run(p, /*veto_until=*/0, NULL);
    engine_end(p);
    policy_response_free(&out);
}

size_t policy_expire(struct policy *p, struct store *s, uint64_t now_ms, uint64_t index,
                     size_t most, policy_transaction_cb *cb, void *arg)
{
    struct policy_engine *engine = engine_of(p);
    size_t n = 0;
    bool has_time = true;
    for (; n < most && has_time; n++) {
        const struct order *o = store_next_expiry(s);
        if (o == NULL || o->expires_ms > now_ms) {
            break;
        }
        struct error e;
        error_clear(&e);
        struct span id = order_id(o);
        memcpy(engine->expiring, id.data, id.len);
        engine->expiring_len = id.len;
        struct effect f = { .kind = EFFECT_FINISH, .id = expiring_id(p), .status = ORDER_EXPIRED };
        store_tx_begin(s);
        if (store_do(s, &f, &e) != 0) {
            store_tx_undo(s);
            break; /* Memory ran out. The next iteration of the event loop tries again. */
        }
        finish_expiry(p, s, now_ms, index);
        has_time = cb(arg, POLICY_EXPIRE, store_tx_effects(s));
        store_tx_end(s);
    }
    struct tick t = { s, now_ms, index, cb, arg, has_time };
    return n + (has_time && waiting_continue_round(p, &t));
}
