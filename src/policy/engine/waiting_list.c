/* Offers released seats to waiting lists before any other request can take them.
 *
 * A list consists of the keys "wait:EVENT:NUMBER" in the policy's key-value data.
 * lua/features/waiting_list/queue.lua decides which entries get which seats. The offers are made at
 * the end of the transaction that released the seats, so no other request can come in between.
 *
 * A round (one pass over a list) may exceed the budget of a transaction. The position in the list
 * is then stored. The leader continues the round from policy_expire(), one transaction at a time.
 *
 * These invariants hold:
 * W1: Waiting lists add no work to a booking, because a booking releases no seats.
 * W2: If serving fails, the rest of the transaction is unaffected. If a single entry fails because
 * its rules raise an error or exceed the budget, only that entry is undone, and it is skipped as if
 * rejected.
 * W3: Every round ends, because each transaction either advances by at least one entry or drops the
 * round. */
#include "policy/engine/engine.h"

#include <stdio.h>
#include <string.h>

#include "policy/objects/object.h"
#include "policy/tx/tx.h"

#define WAIT_PREFIX  "wait:"
/* The key "wait::EVENT" stores how far the event's waiting list has been served, if serving it
 * takes several transactions. */
#define ROUND_PREFIX "wait::"
/* The most lists that one call of waiting_sweep() serves. Client requests must wait meanwhile. */
#define SERVED_MAX   8

static bool set_found(void *arg, const struct kv *kv)
{
    (void)kv;
    *(bool *)arg = true;
    return false;
}

static bool has_waiting_list(const struct policy *p, const struct event *ev)
{
    /* The 8 extra bytes are enough for "wait:", the final colon and the NUL. */
    char prefix[ID_BYTES_MAX + 8];
    bool any = false;
    int n = snprintf(prefix, sizeof(prefix), WAIT_PREFIX "%.*s:", (int)ev->id.len, ev->id.data);
    store_keys(p->store, span_make(prefix, (size_t)n), span_make(NULL, 0), set_found, &any);
    return any;
}

static bool should_serve(const struct policy *p, const struct event *ev)
{
    return ev != NULL && ev->open && has_waiting_list(p, ev);
}

/* Calls the Lua function serve(tx, event) for each event in p->freed, the list of events with
 * released seats. serve() offers the seats to the event's waiting list. Events that are added to
 * p->freed during the loop are left for a later call. */
static int serve_entry(lua_State *L)
{
    struct policy *p = vm_of(L);
    uint32_t count = p->freed.count;
    for (uint32_t i = 0; i < count; i++) {
        const struct event *ev = store_event_number(p->store, p->freed.event[i]);
        if (should_serve(p, ev)) {
            lua_rawgeti(L, LUA_REGISTRYINDEX, engine_of(p)->serve);
            lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
            object_push_event(L, ev);
            lua_call(L, 2, 0);
        }
    }
    return 0;
}

/* Stores an error that occurred while a waiting list was being served, so that the node can log it
 * later. */
static void save_error(struct policy *p, const struct error *e)
{
    struct error *unreported_error = &engine_of(p)->unreported_error;
    *unreported_error = *e;
    error_prefix(unreported_error, "serving a waiting list");
}

void waiting_serve(struct policy *p)
{
    bool any = false;
    for (uint32_t i = 0; i < p->freed.count && !any; i++) {
        any = should_serve(p, store_event_number(p->store, p->freed.event[i]));
    }
    if (!any) {
        return;
    }
    struct error e;
    error_clear(&e);
    /* The rules that run for waiting customers must not see the user or the discount and presale
     * codes of the request that freed the seats. */
    p->call = NULL;
    p->user = NULL;
    tx_invalidate_user(p);
    size_t mark = store_tx_mark(p->store);
    if (engine_run(p, serve_entry, engine_of(p)->budget, &e) != 0) {
        store_tx_undo_to(p->store, mark);
        save_error(p, &e);
    }
}

/* ---- Rounds ---- */

bool policy_waiting_due(const struct store *s)
{
    bool any = false;
    store_keys(s, span_of(ROUND_PREFIX), span_make(NULL, 0), set_found, &any);
    return any;
}

/* A callback for store_keys(). Copies the key to engine->round, and stops the scan. The key
 * identifies the waiting list that is served next. */
static bool save_round_key(void *arg, const struct kv *kv)
{
    struct policy_engine *engine = arg;
    memcpy(engine->round, kv->key.data, kv->key.len);
    engine->round_len = kv->key.len;
    return false;
}

/* The lists are selected round-robin, so that a long list cannot starve the others. */
static bool find_round(struct policy *p, const struct store *s)
{
    struct policy_engine *engine = engine_of(p);
    /* engine->round is the key of the list that was selected last. Select the next key after it, or
     * wrap around to the first key. */
    char last[KV_KEY_BYTES_MAX] = { 0 };
    struct span after = span_make(last, engine->round_len);
    memcpy(last, engine->round, engine->round_len);
    engine->round_len = 0;
    /* save_round_key() copies the first key found to engine->round, and sets engine->round_len. */
    store_keys(s, span_of(ROUND_PREFIX), after, save_round_key, engine);
    if (engine->round_len == 0 && after.len > 0) {
        store_keys(s, span_of(ROUND_PREFIX), span_make(NULL, 0), save_round_key, engine);
    }
    return engine->round_len > 0;
}

/* Returns the key under which the position of the current round (a pass over one waiting list) is
 * stored. */
static struct span round_key(struct policy *p)
{
    return span_make(engine_of(p)->round, engine_of(p)->round_len);
}

/* Returns the event whose waiting list the current round is serving, or NULL if the event was
 * removed. */
static const struct event *round_event(struct policy *p)
{
    const size_t prefix_len = sizeof(ROUND_PREFIX) - 1;
    struct span key = round_key(p);
    return store_event(p->store, span_make(key.data + prefix_len, key.len - prefix_len));
}

static int continue_round_entry(lua_State *L)
{
    struct policy *p = vm_of(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, engine_of(p)->serve);
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    object_push_event(L, round_event(p));
    /* Continue from the saved position in the list. */
    lua_pushboolean(L, 1);
    lua_call(L, 3, 0);
    return 0;
}

static void continue_round(struct policy *p)
{
    struct error e;
    error_clear(&e);
    const struct event *ev = round_event(p);
    size_t mark = store_tx_mark(p->store);
    bool open = ev != NULL && ev->open;
    if (open && engine_run(p, continue_round_entry, engine_of(p)->budget, &e) == 0 &&
        store_tx_effects(p->store).len > 0) {
        return;
    }
    if (e.code != 0) {
        save_error(p, &e);
    }
    /* The event is closed, or no progress was made. Delete the saved position in the waiting list,
     * so that the list is not retried forever. EFFECT_KV_SET without a value deletes the key. */
    store_tx_undo_to(p->store, mark);
    struct effect f = { .kind = EFFECT_KV_SET, .id = round_key(p) };
    (void)store_do(p->store, &f, &e);
}

bool waiting_continue_round(struct policy *p, struct tick *t)
{
    return find_round(p, t->store) && tick_transaction(p, t, POLICY_SERVE, continue_round);
}

/* ---- Events with a waiting list -------------------------------------------------------------- */

/* A callback for store_keys() that copies the first key to engine->tick_cursor and stops the scan.
 * The periodic scan of the waiting lists later resumes from that cursor. */
static bool save_cursor(void *arg, const struct kv *kv)
{
    struct policy_engine *engine = arg;
    memcpy(engine->tick_cursor, kv->key.data, kv->key.len);
    engine->tick_cursor_len = kv->key.len;
    return false;
}

/* Sets *event to the ID of the next event that has a waiting list, and advances engine->tick_cursor
 * past all keys of that list. The keys have the form WAIT_PREFIX EVENT:REST. For a key without a
 * ':', *event is empty. Returns false if there are no more lists. */
static bool next_list(struct policy_engine *engine, const struct store *s, struct span *event)
{
    const size_t prefix_len = sizeof(WAIT_PREFIX) - 1;
    char previous_cursor[KV_KEY_BYTES_MAX] = { 0 };
    memcpy(previous_cursor, engine->tick_cursor, engine->tick_cursor_len);
    struct span after = span_make(previous_cursor, engine->tick_cursor_len);
    /* save_cursor() copies the next key to the cursor. The cursor stays empty if no key is left. */
    engine->tick_cursor_len = 0;
    store_keys(s, span_of(WAIT_PREFIX), after, save_cursor, engine);
    if (engine->tick_cursor_len == 0) {
        return false;
    }
    char *colon =
        memchr(engine->tick_cursor + prefix_len, ':', engine->tick_cursor_len - prefix_len);
    *event = span_make(NULL, 0);
    if (colon != NULL) {
        *event = span_make(engine->tick_cursor + prefix_len,
                           (size_t)(colon - engine->tick_cursor) - prefix_len);
        /* Shorten the cursor to WAIT_PREFIX EVENT followed by ';'. Because ';' follows ':' in
         * ASCII, the cursor then sorts after every key of this event's waiting list. */
        *colon = ':' + 1;
        engine->tick_cursor_len = (size_t)(colon - engine->tick_cursor) + 1;
    }
    return true;
}

/* Returns whether the event is open and may have free seats or standing room to offer to its
 * waiting list. Returns false if an earlier round of offers stopped partway through the list,
 * because policy_expire() finishes such a round. */
static bool may_serve_waiting(const struct store *s, const struct event *ev)
{
    char key[KV_KEY_BYTES_MAX] = ROUND_PREFIX;
    struct span saved_position;
    /* An event with standing areas may have space even if no numbered seat is free. */
    if (ev == NULL || !ev->open || (ev->counts[SEAT_FREE] == 0 && chart_areas(ev->chart) == 0)) {
        return false;
    }
    const size_t prefix_len = sizeof(ROUND_PREFIX) - 1;
    memcpy(key + prefix_len, ev->id.data, ev->id.len);
    return !store_kv(s, span_make(key, prefix_len + ev->id.len), &saved_position);
}

bool waiting_exists(const struct store *s)
{
    return store_key_at(s, span_of(WAIT_PREFIX), 0).len > 0;
}

/* Serves the list at which next_list() has stopped, as if seats had been released. */
static void serve_at_cursor(struct policy *p)
{
    const struct policy_engine *engine = engine_of(p);
    const size_t prefix_len = sizeof(WAIT_PREFIX) - 1;
    struct span id =
        span_make(engine->tick_cursor + prefix_len, engine->tick_cursor_len - prefix_len - 1);
    p->freed.event[p->freed.count++] = store_event(p->store, id)->number;
    waiting_serve(p);
}

bool waiting_sweep(struct policy *p, struct tick *t, bool begin)
{
    if (begin) {
        engine_of(p)->tick_cursor_len = 0;
    }
    for (int served = 0; t->has_time && served < SERVED_MAX;) {
        struct span id;
        if (!next_list(engine_of(p), t->store, &id)) {
            return true;
        }
        if (may_serve_waiting(t->store, store_event(t->store, id))) {
            (void)tick_transaction(p, t, POLICY_SERVE, serve_at_cursor);
            served++;
        }
    }
    return false;
}
