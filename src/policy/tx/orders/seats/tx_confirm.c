/* Implements tx:confirm and tx:confirm_free. An expired hold is confirmed by tx:book instead. */
#include "policy/rules/kept_rules.h"
#include "policy/tx/orders/prices/code_effects.h"
#include "policy/tx/orders/seats/seat_request.h"

static int confirm(lua_State *L, bool is_gift)
{
    struct seat_request t;
    request_init(&t, EFFECT_CONFIRM);
    enum { ORDER_INDEX = 2, OPTIONS_INDEX };
    lua_settop(L, OPTIONS_INDEX);
    const struct order *o = object_order(L, ORDER_INDEX);
    request_read_options(L, OPTIONS_INDEX, &t, "tx:confirm");
    if (is_gift) {
        t.payment = (struct payment_details){ .method = span_of("comp"), .is_gift = true };
    }
    money_check_details(L, &t.payment, false); /* false: the result is not a hold. */
    request_set_order(&t, o);
    if (!t.rules) {
        kept_rules_waive(L, t.f.id);
    }
    /* `t.f` is the state change to apply, and t.f.text is the order's new metadata, if any.
     * `t.rules` is false if the policy's rules must be skipped. */
    code_effects_confirm(L, t.f.id, t.f.text, t.rules);
    /* Look the order up again, because a write to the store may have moved it in memory. */
    o = object_order(L, ORDER_INDEX);
    bool has_rules = false;
    for (uint32_t i = 0; t.rules && i < o->places_count && !has_rules; i++) {
        has_rules = ruleset_of(L, vm_event(L, o->places[i].event))->has_rules[VERB_CONFIRM];
    }
    /* Run the policy's "confirm" rules, but only for a hold that has not expired. */
    if (has_rules && o->status == ORDER_HELD && o->expires_ms > vm_of(L)->now_ms) {
        places_push_order(L, o);
        t.places = places_read(L, -1, NULL);
        struct places *no_places = places_new(L, 0); /* A confirmation adds no seats. */
        t.ask = (struct ask){ .verb = VERB_CONFIRM,
                              .after = "booked",
                              .customer = order_customer(o),
                              .order = ORDER_INDEX,
                              .metadata = t.f.text.len > 0 ? t.f.text : order_metadata(o),
                              .seats = t.places,
                              .gains = no_places };
        request_evaluate(L, &t);
    }
    /* Confirm the order without the new metadata, and then store the metadata separately. */
    struct span metadata = t.f.text;
    t.f.text = span_make(NULL, 0);
    do_effect(L, &t.f);
    if (metadata.len > 0) {
        struct effect amend = {
            .kind = EFFECT_AMEND, .id = t.f.id, .set = SET_METADATA, .text = metadata
        };
        do_effect(L, &amend);
    }
    request_complete(L, &t, HOOK_CONFIRM);
    object_push_order(L, t.f.id);
    return 1;
}

int tx_confirm(lua_State *L) { return confirm(L, /*is_gift=*/false); }
int tx_confirm_free(lua_State *L) { return confirm(L, /*is_gift=*/true); }
