/* The `tx` methods for operator commands: managing events, dropping orders, anonymizing customers,
 * generating secrets and setting the time. */
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/hash.h"
#include "policy/objects/object.h"
#include "policy/objects/object_charts.h"
#include "policy/rules/rules.h"
#include "policy/tx/orders/order_changes.h"
#include "policy/tx/tx.h"
#include "policy/tx/tx_plan.h"
#include "policy/vm/vm_values.h"
#include "store/order_fields.h"
#include "store/time_back.h"

/* ---- Events ---------------------------------------------------------------------------- */

enum event_field {
    EVENT_ID,
    EVENT_CHART,
    EVENT_ATTRIBUTES,
    EVENT_RULES,
    EVENT_CURRENCY,
    EVENT_OPEN
};
static const char *const event_names[] = { "id",       "chart", "attributes", "ruleset",
                                           "currency", "open",  NULL };

/* Copies an event's settings from a Lua table to the state change `f`. The table is at stack index
 * `index` and has the form {id=, chart=, ...}. The chart's ID goes into f->id2. The bits of f->set
 * show which fields were present. `what` is the calling method's name, for error messages. */
static void read_event(lua_State *L, int index, struct effect *f, const char *what)
{
    luaL_checktype(L, index, LUA_TTABLE);
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, index, event_names, what)) >= 0; lua_pop(L, 1)) {
        switch ((enum event_field)i) {
        case EVENT_ID: f->id = vm_check_span(L, -1, "id"); break;
        case EVENT_CHART:
            f->id2 = vm_check_span(L, -1, "chart");
            f->set |= SET_CHART;
            break;
        case EVENT_ATTRIBUTES:
            f->text = vm_check_json(L, -1, "attributes");
            f->set |= SET_ATTRIBUTES;
            break;
        case EVENT_RULES:
            f->ruleset = vm_check_span(L, -1, "ruleset");
            f->set |= SET_RULESET;
            break;
        case EVENT_CURRENCY:
            f->currency = vm_check_span(L, -1, "currency");
            f->set |= SET_CURRENCY;
            break;
        case EVENT_OPEN:
            f->open = lua_toboolean(L, -1);
            f->set |= SET_OPEN;
            break;
        }
    }
}

static void check_ruleset(lua_State *L, struct span name)
{
    const struct loaded_policy *a = &vm_of(L)->active;
    if (!ruleset_exists(a, name)) {
        vm_rejectf(L, ERR_NOTFOUND, "the policy '%s' has no ruleset '%.*s'", a->name, (int)name.len,
                   name.data);
    }
}

/* tx:event_put{id=, chart=, ...} creates an event with the next unused event number, and returns
 * the event. */
static int tx_event_put(lua_State *L)
{
    object_check_tx(L);
    struct store *s = vm_store(L);
    struct effect f = { .kind = EFFECT_EVENT_PUT, .open = true };
    read_event(L, 2, &f, "tx:event_put");
    check_ruleset(L, f.ruleset);
    f.set = 0; /* `set` selects the fields to update. It is not used for a new event. */
    f.number = store_next_event(s);
    /* Start recording the seating chart of each Lua seat object, so that stale objects can be
     * detected. If this event is rolled back, an event with another chart can reuse its number. */
    object_charts_track(L, NULL);
    do_effect(L, &f);
    object_push_event(L, store_event(s, f.id));
    return 1;
}

/* Implements tx:event_set(event, changes), and returns the updated event. */
static int tx_event_set(lua_State *L)
{
    object_check_tx(L);
    const struct event *ev = vm_check_event(L, 2);
    struct effect f = { .kind = EFFECT_EVENT_SET };
    read_event(L, 3, &f, "tx:event_set");
    if (f.set & SET_RULESET) {
        check_ruleset(L, f.ruleset);
    }
    if (f.set & SET_CHART) {
        /* Record that existing Lua seat objects refer to the old chart. */
        object_charts_track(L, ev);
    }
    /* Copy the ID, because changing the store can move the event in memory. */
    vm_push_span(L, ev->id);
    f.id = vm_to_span(L, -1);
    do_effect(L, &f);
    object_push_event(L, store_event(vm_store(L), f.id));
    return 1;
}

static int tx_event_remove(lua_State *L)
{
    object_check_tx(L);
    struct effect f = { .kind = EFFECT_EVENT_REMOVE, .typed = true };
    /* Copy the ID to a Lua string, so that it stays valid while the event is removed. */
    vm_push_span(L, vm_check_event(L, 2)->id);
    f.id = vm_to_span(L, -1);
    do_effect(L, &f);
    return 0;
}

/* ---- Orders and customers ----------------------------------------------------------------- */

static int tx_order_drop(lua_State *L)
{
    object_check_tx(L);
    struct effect f = { .kind = EFFECT_ORDER_DROP };
    /* Copy the ID to a Lua string, so that it stays valid after the order is deleted. */
    vm_push_span(L, order_id(object_order(L, 2)));
    f.id = vm_to_span(L, -1);
    do_effect(L, &f);
    /* An order from before version 0.3.0 has its fields in a note until it is migrated. */
    char key[ORDER_NOTE_KEY_BYTES];
    struct effect drop_note = { .kind = EFFECT_KV_SET, .id = order_note_key(f.id, key) };
    if (store_kv(vm_store(L), drop_note.id, &(struct span){})) {
        do_effect(L, &drop_note);
    }
    return 0;
}

static bool count_one(void *arg, const struct order *o)
{
    (void)o;
    ++*(lua_Integer *)arg;
    return true;
}

/* tx:forget(customer[, replacement]) anonymizes a customer by replacing the customer's ID with
 * `replacement`, or with a random ID. Returns the replacement ID and the number of orders
 * affected. */
static int tx_forget(lua_State *L)
{
    object_check_tx(L);
    struct store *s = vm_store(L);
    struct effect f = { .kind = EFFECT_FORGET, .id = vm_check_span(L, 2, "customer") };
    char id[ORDER_ID_BYTES];
    if (lua_isnoneornil(L, 3)) {
        random_order_id(&vm_of(L)->random, id);
        f.id2 = span_make(id, ORDER_ID_BYTES);
    } else {
        f.id2 = vm_check_span(L, 3, "replacement");
    }
    /* Count the customer's orders. A status of -1 matches any status. */
    struct order_filter filter = { .customer = f.id, .status = -1 };
    lua_Integer orders_count = 0;
    store_orders(s, &filter, count_one, &orders_count);
    do_effect(L, &f);
    /* Record the erasure here instead of in the calling command, so that it is also recorded when a
     * policy's own command or a plugin calls this method. */
    vm_push_builtin_function(L, "features.erasures.erasures", "record_customer");
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    lua_pushvalue(L, 2);
    lua_call(L, 2, 0);
    vm_push_span(L, f.id2);
    lua_pushinteger(L, orders_count);
    return 2;
}

/* tx:forget_order(id, customer) erases the personal data of one order, and assigns the order to
 * `customer`. */
static int tx_forget_order(lua_State *L)
{
    object_check_tx(L);
    const struct effect f = { .kind = EFFECT_FORGET_ORDER,
                              .id = vm_check_span(L, 2, "the order's ID"),
                              .customer = vm_check_span(L, 3, "customer") };
    do_effect(L, &f);
    return 0;
}

/* tx:forget_kept(customer, replacement) runs the `forget` hooks, in which the policy and the
 * plugins anonymize the data that they store about a customer. Returns whether any hook found such
 * data. */
static int tx_forget_kept(lua_State *L)
{
    bool found = false;
    object_check_tx(L);
    lua_settop(L, 3);
    /* Hook 0 belongs to the policy, and the other hooks belong to the plugins. Each hook
     * receives this method's three arguments: tx, customer and replacement. */
    for (size_t hook = 0; hook <= vm_of(L)->plugins.hooks_count[HOOK_FORGET]; hook++) {
        if (hooks_push_global(L, HOOK_FORGET, hook)) {
            for (int i = 1; i <= 3; i++) {
                lua_pushvalue(L, i);
            }
            lua_call(L, 3, 1);
            found = found || lua_toboolean(L, -1);
            lua_pop(L, 1);
        }
    }
    lua_pushboolean(L, found);
    return 1;
}

/* ---- Secrets --------------------------------------------------------------------------------- */

/* An API key is shown once, and only its hash is stored. The log records the changes that a command
 * made, and other nodes apply those changes instead of rerunning the command. The key itself
 * therefore never enters the log. */

/* The size of an API key's random secret. 192 bits cannot be guessed, so the key can be stored with
 * a fast hash function. */
#define SECRET_BYTES 24

/* Implements tx:new_secret(), which returns a random API key and its SHA-256 hash. The key is
 * "usher_" followed by two hex digits for each random byte. */
static int tx_new_secret(lua_State *L)
{
    unsigned char bytes[SECRET_BYTES];
    char text[sizeof "usher_" + (size_t)SECRET_BYTES * 2] = "usher_";
    char sha[SHA256_HEX_BYTES];
    if (vm_of(L)->diagnostics.in_spec) { /* A test must be repeatable. */
        for (size_t i = 0; i < sizeof bytes; i++) {
            bytes[i] = (unsigned char)random_u64(&vm_of(L)->random);
        }
    } else if (getrandom(bytes, sizeof bytes, 0) != sizeof bytes) {
        return vm_rejectf(L, ERR_INTERNAL,
                          "cannot generate a secret: no random bytes are available");
    }
    size_t at = sizeof "usher_" - 1;
    for (size_t i = 0; i < sizeof bytes; i++) {
        at += (size_t)snprintf(text + at, 3, "%02x", bytes[i]);
    }
    hash_sha256_hex(text, at, sha);
    lua_pushlstring(L, text, at);
    lua_pushstring(L, sha);
    explicit_bzero(bytes, sizeof bytes);
    explicit_bzero(text, sizeof text);
    return 2;
}

/* ---- Time ------------------------------------------------------------------------------------ */

/* Implements tx:set_time(ms). A later time becomes the cluster's when the leader's clock has it. */
static int tx_set_time(lua_State *L)
{
    object_check_tx(L);
    lua_Integer time_ms = luaL_checkinteger(L, 2);
    luaL_argcheck(L, time_ms > 0, 2, "a time must be positive");
    if ((uint64_t)time_ms < store_time_ms(vm_store(L))) {
        do_effect(L, &(struct effect){ .kind = EFFECT_TIME_BACK, .time_ms = (uint64_t)time_ms });
        vm_of(L)->now_ms = (uint64_t)time_ms;
    }
    uint8_t bytes[sizeof(uint64_t)];
    struct buf value = { .data = bytes, .cap = sizeof bytes };
    buf_put_u64(&value, (uint64_t)time_ms);
    do_effect(L, &(struct effect){ .kind = EFFECT_RECORD_SET,
                                   .id = span_of(CLOCK_ACCEPTED_RECORD),
                                   .text = buf_span(&value) });
    do_effect(L, &(struct effect){ .kind = EFFECT_RECORD_SET,
                                   .id = span_of(TIME_LEAP_RECORD),
                                   .text = SPAN_EMPTY });
    return 0;
}

const luaL_Reg tx_admin_methods[] = {
    { "chart_put", tx_chart_put },
    { "chart_encode", tx_chart_encode },
    { "chart_remove", tx_chart_remove },
    { "chart_encoded", tx_chart_encoded },
    { "occupants", tx_occupants },
    { "chart_plan", tx_chart_plan },
    { "event_put", tx_event_put },
    { "event_set", tx_event_set },
    { "event_rechart", tx_event_rechart },
    { "event_reseat", tx_event_reseat },
    { "event_remove", tx_event_remove },
    { "order_drop", tx_order_drop },
    { "forget", tx_forget },
    { "forget_kept", tx_forget_kept },
    { "forget_order", tx_forget_order },
    { "new_secret", tx_new_secret },
    { "set_time", tx_set_time },
    { NULL, NULL },
};
