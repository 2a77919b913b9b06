/* Asks the policy what an order's tickets would cost in a new sale. See party_price.h. */
#include "policy/tx/orders/prices/party_price.h"

#include <string.h>

#include "base/assert.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/orders/prices/split_party.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"

/* Returns the event's ruleset, or NULL if the event is gone or the active policy does not define
 * its ruleset. Older versions of Usher could deploy a policy that lacks an event's ruleset, and it
 * must still be possible to release that event's seats. */
static const struct ruleset *known_ruleset(lua_State *L, uint32_t event)
{
    const struct event *ev = store_event_number(vm_store(L), event);
    const struct policy *p = vm_of(L);
    bool is_known =
        ev != NULL && (vm_policy(p) != &p->active || ruleset_exists(&p->active, ev->ruleset));
    return is_known ? ruleset_of(L, ev) : NULL;
}

bool party_is_priced(lua_State *L, const struct places *party)
{
    bool any = false;
    for (uint32_t i = 0; i < party->count; i++) {
        if (i == 0 || party->place[i].event != party->place[i - 1].event) {
            const struct ruleset *set = known_ruleset(L, party->place[i].event);
            if (set == NULL) {
                return false;
            }
            any = any || set->price != LUA_NOREF || set->charges_function != LUA_NOREF;
        }
    }
    return any;
}

bool party_lacks_prices(lua_State *L, uint32_t event)
{
    const struct ruleset *set = known_ruleset(L, event);
    return set != NULL && set->price == LUA_NOREF && set->charges == NULL &&
           set->charges_function == LUA_NOREF;
}

static void quote_party(lua_State *L, int order, const struct places *party,
                        const struct places *before, bool as_move, bool is_whole,
                        struct quote *quote)
{
    struct places *out = places_new(L, party->count);
    int top = lua_gettop(L);
    memcpy(out->type, party->type, party->count * sizeof(*out->type));
    memcpy(out->place, party->place, party->count * sizeof(*out->place));
    out->typed = party->typed;
    out->data = party->data;
    ASSERT(out->count <= ORDER_SEATS_MAX);
    for (uint32_t i = 0; i < out->count; i++) {
        out->place[i].price = as_move ? out->place[i].price : 0;
        quote->events[i] = out->place[i].event;
    }
    quote->places = NULL;
    quote->changes_tariff = quote->tickets.differ = false;
    quote->charges.count = 0;
    if (!party_is_priced(L, party)) {
        lua_pushnil(L);
        return;
    }
    const struct order *o = object_order(L, order);
    struct ask ask = { .verb = VERB_TAKE, /* Price the tickets as if they were a new sale. */
                       .customer = order_customer(o),
                       .metadata = order_metadata(o),
                       .order = order,
                       .seats = out,
                       .gains = out,
                       .before = before,
                       .whole_party = is_whole };
    if (as_move) {
        ask.verb = VERB_RESEAT;
        ask.gains = ask.leaves = places_new(L, 0);
    }
    if (!is_whole && split_party_price(L, &ask, out, &quote->charges)) {
        lua_pushnil(L);
    } else {
        rules_push_ask(L, &ask);
        rules_try_price(L, -1, out, &quote->tickets);
        if (lua_isnil(L, -1)) {
            charges_try(L, &ask, &quote->charges);
        }
    }
    /* The result (a rejection or nil) is on top of the stack. Keep the result, and remove the
     * temporary values below it. */
    lua_replace(L, top + 1);
    lua_settop(L, top + 1);
    quote->places = lua_isnil(L, -1) ? out : NULL;
    quote->tickets.differ &= quote->places != NULL;
}

void party_quote(lua_State *L, int order, const struct places *party, struct quote *out)
{
    quote_party(L, order, party, NULL, /*as_move=*/false, /*is_whole=*/false, out);
}

void party_quote_swapped(lua_State *L, int order, const struct places *party,
                         const struct places *before, struct quote *out)
{
    quote_party(L, order, party, before, /*as_move=*/false, /*is_whole=*/false, out);
}

struct sold_quotes {
    const struct places *before, *after;
    bool is_whole;
    struct quote *old_quote, *new_quote;
};

/* The arguments are the order and a pointer to a struct sold_quotes. Returns what the two quotes
 * push. */
static int sold_quotes_entry(lua_State *L)
{
    const struct sold_quotes *q = lua_touserdata(L, 2);
    quote_party(L, 1, q->before, NULL, /*as_move=*/false, q->is_whole, q->old_quote);
    quote_party(L, 1, q->after, NULL, /*as_move=*/false, q->is_whole, q->new_quote);
    return 4;
}

/* Pushes the four results of sold_quotes_entry() or an error, and returns the status. */
static int try_quotes(lua_State *L, int order, struct sold_quotes *quotes, bool is_former)
{
    struct policy *p = vm_of(L);
    lua_pushcfunction(L, sold_quotes_entry);
    lua_pushvalue(L, order);
    lua_pushlightuserdata(L, quotes);
    p->former.epoch = is_former ? p->epoch : 0;
    int status = lua_pcall(L, 2, 4, 0);
    p->former.epoch = 0;
    return status;
}

static bool has_charges(const struct ruleset *set)
{
    return set->charges != NULL || set->charges_function != LUA_NOREF;
}

/* Returns whether all rulesets that the policy's author has defined have the prices and charges of
 * the default ruleset. */
static bool prices_alike(lua_State *L, const struct loaded_policy *policy)
{
    const struct ruleset *main_set = &policy->sets[0];
    bool is_alike = true;
    for (size_t i = 1; i < policy->sets_count && is_alike; i++) {
        const struct ruleset *set = &policy->sets[i];
        lua_rawgeti(L, LUA_REGISTRYINDEX, main_set->price);
        lua_rawgeti(L, LUA_REGISTRYINDEX, set->price);
        bool has_same_charges =
            set->inherits_charges || !(has_charges(set) || has_charges(main_set));
        is_alike = strcmp(set->name, PRODUCTIONS_RULESET) == 0 ||
                   (lua_rawequal(L, -1, -2) && has_same_charges);
        lua_pop(L, 2);
    }
    return is_alike;
}

/* Makes the quotes under an earlier policy version, and returns NULL with their four results at the
 * top of the stack. Otherwise it returns the cause, which may live on the stack. [-0, +n] */
static const char *quote_former(lua_State *L, int order, uint32_t version,
                                struct sold_quotes *quotes)
{
    struct former_policy *former = &vm_of(L)->former;
    const char *cause = former->load(L, version);
    if (cause != NULL) {
        return cause;
    }
    /* An event may have got a new ruleset since, and nothing records which one it had. */
    for (uint32_t i = 0; i < quotes->before->count; i++) {
        const struct event *ev = store_event_number(vm_store(L), quotes->before->place[i].event);
        if (ev != NULL && !ruleset_exists(&former->loaded, ev->ruleset) &&
            !prices_alike(L, &former->loaded)) {
            vm_push_span(L, ev->ruleset);
            return lua_pushfstring(L, "lacks the event's ruleset '%s'", lua_tostring(L, -1));
        }
    }
    if (try_quotes(L, order, quotes, /*is_former=*/true) == LUA_OK) {
        return NULL;
    }
    if (lua_istable(L, -1)) { /* A rejection is no failure of the policy. */
        lua_error(L);
    }
    size_t len;
    return lua_pushfstring(L, "fails to price it: %s", sandbox_tostring(L, -1, &len));
}

static bool was_sold_with_prices(lua_State *L, const struct order *o, const struct places *tickets)
{
    bool has_prices = store_order_field(vm_store(L), o, ORDER_CHARGES).len > 0;
    for (uint32_t i = 0; i < tickets->count && !has_prices; i++) {
        has_prices = tickets->place[i].price != 0;
    }
    return has_prices;
}

/* Returns whether the request has --override. The audit trail then names the version. */
static bool is_overridden(lua_State *L, uint32_t version)
{
    vm_push_builtin_function(L, "features.access.overrides", "skips");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    lua_createtable(L, 0, 1);
    lua_pushfstring(L, "prices of policy version %I", (lua_Integer)version);
    lua_setfield(L, -2, "name");
    lua_call(L, 2, 1);
    bool skips = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return skips;
}

static void note_refusal(struct policy *p, struct span id, uint32_t version, const char *cause)
{
    bool is_guest = p->user != NULL && p->user->guest != NULL; /* The cause can quote the code. */
    struct error *e = &p->former.refusal;
    error_clear(e);
    (void)error_set(e, ERR_CONFLICT, "order %.*s was sold under policy version %u, which %s",
                    SPAN_ARG(id), version, is_guest ? "cannot price this change" : cause);
    error_hint(e, "%s",
               is_guest ? "ask the box office to make the change"
                        : "to use the active policy's prices instead, a manager can run cancel or "
                          "split with --override REASON");
}

void party_quote_change(lua_State *L, int order, uint32_t version, const struct places *before,
                        const struct places *after, bool is_whole, struct quote *old_quote,
                        struct quote *new_quote)
{
    struct policy *p = vm_of(L);
    struct sold_quotes quotes = { before, after, is_whole, old_quote, new_quote };
    if (version != p->active.version) {
        const char *cause = quote_former(L, order, version, &quotes);
        if (cause == NULL) {
            return;
        }
        bool needs_prices = was_sold_with_prices(L, object_order(L, order), before);
        if (!needs_prices || !is_overridden(L, version)) {
            if (needs_prices) {
                note_refusal(p, order_id(object_order(L, order)), version, cause);
            }
            *old_quote = *new_quote = (struct quote){};
            return;
        }
    }
    if (try_quotes(L, order, &quotes, /*is_former=*/false) != LUA_OK) {
        lua_error(L);
    }
}

void party_forget_refusal(lua_State *L) { vm_of(L)->former.refusal.code = 0; }

void party_require_prices(lua_State *L)
{
    const struct policy *p = vm_of(L);
    if (p->former.refusal.code != 0 && p->call != NULL && !p->billing.is_forced) {
        vm_reject(L, &p->former.refusal);
    }
}

/* The Lua arguments are those of quote_party(). Returns the userdata that owns the priced tickets.
 */
static int quote_entry(lua_State *L)
{
    quote_party(L, 1, lua_touserdata(L, 2), NULL, lua_toboolean(L, 3), /*is_whole=*/false,
                lua_touserdata(L, 4));
    lua_pop(L, 1); /* Discard the second result, which is a rejection or nil. */
    return 1;
}

int party_quote_with_own_codes(lua_State *L, int order, const struct places *party, bool as_move,
                               struct quote *out)
{
    struct policy *p = vm_of(L);
    struct places copy = *party;
    lua_pushcfunction(L, quote_entry);
    lua_pushvalue(L, order);
    lua_pushlightuserdata(L, &copy);
    lua_pushboolean(L, as_move);
    lua_pushlightuserdata(L, out);
    p->code_effects.hiding = HIDE_REQUEST_CODES;
    int status = lua_pcall(L, 4, 1, 0);
    p->code_effects.hiding = HIDE_NO_CODES;
    return status;
}

int64_t quote_ticket_price(const struct quote *quote, uint32_t entry, uint32_t ticket)
{
    const struct place *p = &quote->places->place[entry];
    return quote->tickets.differ && ticket < ORDER_SEATS_MAX ? quote->tickets.price[ticket]
                                                             : p->price / p->count;
}
