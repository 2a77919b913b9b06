/* Evaluates, prices and applies a request for tickets. */
#include "policy/tx/orders/seats/seat_request.h"

#include <lauxlib.h>
#include <stddef.h>
#include <string.h>

#include "policy/objects/orders/statement.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/vm/vm_values.h"

void request_init(struct seat_request *t, enum effect_kind kind)
{
    /* The members from `id` on are large buffers, which would be slow to clear. */
    memset(t, 0, offsetof(struct seat_request, id));
    t->f.kind = kind;
    t->rules = true;
}

bool request_seats_free(lua_State *L, const struct places *seats, const struct order *own)
{
    struct store *s = vm_store(L);
    const struct event *ev = NULL;
    for (uint32_t i = 0; i < seats->count; i++) {
        const struct place *p = &seats->place[i];
        if (p->number & PLACE_AREA) {
            continue;
        }
        if (ev == NULL || ev->number != p->event) {
            ev = vm_event(L, p->event);
        }
        if (store_seat(s, ev, p->number) != SEAT_FREE &&
            (own == NULL || store_seat_order(s, ev, p->number) != own)) {
            return false;
        }
    }
    return true;
}

void request_evaluate(lua_State *L, struct seat_request *t)
{
    bool has_rules, has_prices;
    int top = lua_gettop(L);
    rules_applicable(L, t->places, t->ask.verb, &has_rules, &has_prices);
    /* t->rules is false if the caller wants to skip the rules. The order records that choice. */
    t->f.unjudged = !t->rules;
    t->f.version = vm_of(L)->active.version;
    t->priced = has_prices && !t->has_price && t->saved_terms == 0 && t->ask.verb != VERB_CONFIRM;
    bool runs_rules = has_rules && t->rules;
    if (!runs_rules && !t->priced) {
        return;
    }
    rules_push_ask(L, &t->ask);
    if (runs_rules) {
        rules_enforce(L, -1);
    }
    struct ticket_prices tickets;
    tickets.differ = false;
    if (t->priced) {
        t->f.price = rules_price(L, lua_gettop(L), t->places, &tickets);
        charges_find(L, &t->ask, &t->terms.charges);
    }
    lua_settop(L, top);
    if (tickets.differ) {
        terms_push(L, &t->terms, t->places);
        for (uint32_t i = 0; i < t->terms.count; i++) {
            t->terms.tickets[i].price = tickets.price[i];
        }
        terms_divide_places(L, &t->terms, t->places);
    }
    if (t->priced && t->terms.charges.count > 0) {
        terms_push(L, &t->terms, t->places);
        terms_apply_by_event(&t->terms);
        statement_round_shared(&t->terms);
        t->f.price = terms_total(&t->terms, NULL);
    }
}

void request_apply(lua_State *L, struct seat_request *t)
{
    sale_apply(L, &t->f,
               &(struct sale_details){ .terms = t->priced ? &t->terms : NULL,
                                       .places = t->places,
                                       .items = t->f.late ? SPAN_EMPTY : t->items });
}

void request_set_places(lua_State *L, struct seat_request *t)
{
    struct effect *f = &t->f;
    const struct places *p = t->places;
    f->overbook = f->overbook || (t->rules && rules_overbook(L, p));
    f->places = p->place;
    f->places_count = p->count;
    f->types = p->typed ? p->type : NULL;
}

void request_complete(lua_State *L, const struct seat_request *t, enum hook hook)
{
    bool booked = t->f.until_ms == 0; /* Only a hold has an expiry time. */
    bool is_recorded = false;
    if (hooks_apply(vm_of(L), vm_store(L), hook, store_order(vm_store(L), t->f.id))) {
        if (booked) {
            /* Record the sale first, so that the hooks see the amount due. */
            money_begin_booking(L, t->f.id, &t->payment);
        }
        size_t before_hooks = store_tx_mark(vm_store(L));
        object_push_order(L, t->f.id);
        hooks_run(L, hook, lua_gettop(L), NULL, 0);
        lua_pop(L, 1);
        is_recorded = store_tx_mark(vm_store(L)) == before_hooks;
    }
    if (!booked) {
        /* A hold has no payment to record. tx:confirm records the payment when it is called. */
        return;
    }
    money_pay_booking(L, t->f.id, &t->payment, is_recorded);
    const struct order *o =
        hooks_exist(vm_of(L), HOOK_BOOKED) ? store_order(vm_store(L), t->f.id) : NULL;
    if (o != NULL && o->status == ORDER_BOOKED) {
        object_push_order(L, t->f.id);
        hooks_run(L, HOOK_BOOKED, lua_gettop(L), NULL, 0);
        lua_pop(L, 1);
    }
}

void request_read_options(lua_State *L, int index, struct seat_request *t, const char *what)
{
    enum {
        OPTION_RULES,
        OPTION_METADATA,
        OPTION_OVERBOOK,
        OPTION_METHOD,
        OPTION_REFERENCE,
        OPTION_UNPAID,
        OPTION_TERMS = OPTION_METHOD,
        OPTION_CORRECTION,
        OPTION_ORIGINS,
        OPTION_FEE
    };
    static const char *const reseat_names[] = { "rules",      "metadata", "overbook", "terms",
                                                "correction", "origins",  "fee",      NULL };
    static const char *const confirm_names[] = { "rules",     "metadata", "overbook", "method",
                                                 "reference", "unpaid",   NULL };
    const char *const *names = t->f.kind == EFFECT_CONFIRM ? confirm_names : reseat_names;
    int metadata_slot = lua_gettop(L) + 1;
    int method_slot = metadata_slot + 1, reference_slot = metadata_slot + 2;
    lua_settop(L, reference_slot);
    if (lua_isnoneornil(L, index)) {
        return;
    }
    luaL_checktype(L, index, LUA_TTABLE);
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, index, names, what)) >= 0; lua_pop(L, 1)) {
        if (i == OPTION_RULES) {
            t->rules = lua_toboolean(L, -1);
        } else if (i == OPTION_METADATA) {
            t->f.text = vm_check_json(L, -1, "metadata");
            lua_copy(L, -1, metadata_slot);
        } else if (i == OPTION_OVERBOOK) {
            t->f.overbook = lua_toboolean(L, -1);
        } else if (i == OPTION_TERMS && t->f.kind == EFFECT_RESEAT) {
            t->saved_terms = method_slot;
            lua_copy(L, -1, method_slot);
        } else if (i == OPTION_CORRECTION && t->f.kind == EFFECT_RESEAT) {
            t->is_correction = lua_toboolean(L, -1);
            t->has_prices = lua_istable(L, -1);
        } else if (i == OPTION_ORIGINS && t->f.kind == EFFECT_RESEAT) {
            t->origins = reference_slot;
            lua_copy(L, -1, reference_slot);
        } else if (i == OPTION_FEE) {
            t->skips_fee = !lua_toboolean(L, -1);
        } else if (i == OPTION_METHOD) {
            t->payment.method = money_read_method(L, method_slot);
        } else if (i == OPTION_REFERENCE) {
            t->payment.reference = vm_check_span(L, -1, "reference");
            lua_copy(L, -1, reference_slot);
        } else {
            t->payment.unpaid = lua_toboolean(L, -1);
        }
    }
}

void request_set_order(struct seat_request *t, const struct order *o)
{
    memcpy(t->old_id, order_id(o).data, order_id(o).len);
    t->f.id = span_make(t->old_id, order_id(o).len);
}
