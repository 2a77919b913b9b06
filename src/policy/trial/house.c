/* Implements the fixture library for policy tests. The tests run in an ordinary Lua state with all
 * standard libraries. The policy runs in a separate, sandboxed Lua state on a real store, exactly
 * as on a node.
 *
 * Every C resource belongs to a userdata with __gc, so an error in a test cannot leak it. The
 * tests' Lua state is never called between store_group_begin() and store_group_commit(). */
#include "policy/trial/house.h"

#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>

#include "base/embed.h"
#include "base/ticket_cipher.h"
#include "policy/engine/bundles/bundle_files.h"
#include "policy/engine/bundles/former_policy.h"
#include "policy/engine/line_trace.h"
#include "policy/engine/state_scan.h"
#include "policy/plugins/plugin_store.h"
#include "policy/trial/past_lib.h"
#include "policy/trial/state_copy.h"
#include "policy/tx/tx_plan.h"
#include "sandbox/lua_codecs.h"
#include "sandbox/lua_fields.h"
#include "sandbox/lua_json.h"
#include "sandbox/lua_time_zone.h"
#include "store/changes.h"

#define VM_NAME    "usher.house.vm"
#define STORE_NAME "usher.house.store"
#define ROLES_MAX  32

/* The userdata of both classes. Tests share VMs, so a VM has no store, and a store borrows the VM
 * of each call. */
struct box {
    struct state_copy copy;
    struct buf scratch;
};

static struct box *push_box(lua_State *L, const char *class)
{
    struct box *b = lua_newuserdatauv(L, sizeof *b, 2);
    memset(b, 0, sizeof *b);
    luaL_setmetatable(L, class);
    return b;
}

static int box_gc(lua_State *L)
{
    struct box *b = luaL_testudata(L, 1, STORE_NAME);
    if (b != NULL) {
        b->copy.policy = NULL;
        b->copy.registry = NULL;
    } else {
        b = luaL_checkudata(L, 1, VM_NAME);
    }
    state_copy_close(&b->copy);
    buf_free(&b->scratch);
    memset(b, 0, sizeof *b);
    return 0;
}

struct policy *house_check_policy(lua_State *L, int index)
{
    const struct box *b = luaL_checkudata(L, index, VM_NAME);
    luaL_argcheck(L, b->copy.policy != NULL, index, "this VM is closed");
    return b->copy.policy;
}

/* Returns the store in argument 1. */
static struct box *check_store(lua_State *L)
{
    struct box *b = luaL_checkudata(L, 1, STORE_NAME);
    luaL_argcheck(L, b->copy.store != NULL, 1, "this store is closed");
    return b;
}

struct state_copy *house_check_store(lua_State *L, int store)
{
    struct state_copy *c = &((struct box *)luaL_checkudata(L, store, STORE_NAME))->copy;
    luaL_argcheck(L, c->store != NULL, store, "this store is closed");
    return c;
}

struct state_copy *house_check_copy(lua_State *L, int store, int vm)
{
    struct state_copy *c = house_check_store(L, store);
    c->policy = house_check_policy(L, vm);
    c->registry = ((struct box *)lua_touserdata(L, vm))->copy.registry;
    return c;
}

void house_push_span(lua_State *L, struct span s)
{
    lua_pushlstring(L, s.data != NULL ? s.data : "", s.len);
}

/* Returns true to Lua if `code` is 0, and otherwise nil, a message and a hint. */
static int push_result(lua_State *L, int code, const struct error *e)
{
    if (code == 0) {
        lua_pushboolean(L, 1);
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, e->message);
    lua_pushstring(L, e->hint);
    return 3;
}

/* ---- The VM ---------------------------------------------------------------------------- */

/* Creates a policy VM with a fixed random seed, and returns it to Lua. The environment variable
 * USHER_LUA can name a folder of Lua files that override the built-in ones. */
static int core_vm(lua_State *L)
{
    struct error e = { 0 };
    lua_settop(L, 1);
    struct policy_options o = { .seed = { 1, 2 },
                                .lua_dir = getenv("USHER_LUA"),
                                .venue_zone = luaL_optstring(L, 1, NULL),
                                .in_spec = true };
    struct box *b = push_box(L, VM_NAME);
    lua_pushvalue(L, 1);
    lua_setiuservalue(L, -2, 2); /* The VM borrows the zone's name. */
    if (state_copy_open(&b->copy, &o, &e) != 0) {
        return luaL_error(L, "cannot start the policy VM: %s", e.message);
    }
    return 1;
}

/* Implements vm:load([bundle [, version]]), which makes a bundle (a policy's files) the VM's active
 * policy. Without a bundle, it loads the default policy. Returns true on success, and otherwise
 * nil, a message and a hint. */
static int vm_load(lua_State *L)
{
    struct policy *p = house_check_policy(L, 1);
    struct error e = { 0 };
    struct span bundle = { NULL, 0 };
    if (!lua_isnoneornil(L, 2)) {
        bundle = fields_check_span(L, 2);
    }
    lua_Integer version = luaL_optinteger(L, 3, 0);
    luaL_argcheck(L, version >= 0 && version <= UINT32_MAX, 3, "version expected");
    return push_result(L, policy_load(p, (uint32_t)version, bundle, &e), &e);
}

/* Implements vm:seed(n), which reseeds the VM's random numbers and order IDs. */
static int vm_seed(lua_State *L)
{
    struct policy *p = house_check_policy(L, 1);
    /* The seed has two 64-bit halves. The second half is an arbitrary constant. */
    uint64_t seed[2] = { (uint64_t)luaL_checkinteger(L, 2), 0x75736865722e7473ull };
    policy_reseed(p, seed);
    return 0;
}

static int vm_note_lines(lua_State *L)
{
    struct policy *p = house_check_policy(L, 1);
    lua_settop(L, 2);
    bool is_on = lua_istable(L, 2);
    lua_State *lines = lua_newthread(L);
    lua_setiuservalue(L, 1, 1);
    lua_xmove(L, lines, 1);
    line_trace_note_lines(p, is_on ? lines : NULL);
    return 0;
}

static const luaL_Reg vm_methods[] = { { "load", vm_load },
                                       { "seed", vm_seed },
                                       { "note_lines", vm_note_lines },
                                       { "__gc", box_gc },
                                       { NULL, NULL } };

/* ---- The store ---------------------------------------------------------------------------- */

struct span *house_check_words(lua_State *L, int index, size_t *count)
{
    luaL_checktype(L, index, LUA_TTABLE);
    lua_Unsigned n = lua_rawlen(L, index);
    struct span *words = lua_newuserdatauv(L, (n + 1) * sizeof *words, 0);
    for (lua_Unsigned i = 0; i < n; i++) {
        size_t len;
        if (lua_rawgeti(L, index, (lua_Integer)i + 1) != LUA_TSTRING) {
            luaL_error(L, "argument %d of the command is a %s, not a string", (int)i + 1,
                       luaL_typename(L, -1));
        }
        const char *text = lua_tolstring(L, -1, &len);
        words[i] = span_make(text, len);
        lua_pop(L, 1);
    }
    *count = (size_t)n;
    return words;
}

struct user_box {
    struct policy_user user;
    const char *roles[ROLES_MAX + 1];
};

struct policy_user *house_check_user(lua_State *L, int index)
{
    struct user_box *u = lua_newuserdatauv(L, sizeof *u, 0);
    memset(u, 0, sizeof *u);
    u->user = (struct policy_user){ .access = ACCESS_ADMIN, .roles = u->roles };
    if (lua_isnoneornil(L, index)) {
        return &u->user;
    }
    luaL_checktype(L, index, LUA_TTABLE);
    if (lua_getfield(L, index, "name") == LUA_TSTRING) {
        u->user.name = span_of(lua_tostring(L, -1));
    }
    if (lua_getfield(L, index, "access") == LUA_TSTRING) {
        u->user.access = access_parse(span_of(lua_tostring(L, -1)));
        if (u->user.access < 0) {
            luaL_error(L, "unknown access level '%s'; use public, client, operator or admin",
                       lua_tostring(L, -1));
        }
    }
    if (lua_getfield(L, index, "roles") == LUA_TTABLE) {
        int roles = lua_gettop(L);
        for (int i = 0; lua_rawgeti(L, roles, i + 1) == LUA_TSTRING; i++) {
            luaL_argcheck(L, i < ROLES_MAX, index, "too many roles");
            u->roles[i] = lua_tostring(L, -1);
            lua_pop(L, 1);
        }
        lua_pop(L, 1);
    }
    if (lua_getfield(L, index, "guest") == LUA_TSTRING) {
        u->user.guest = lua_tostring(L, -1);
    }
    if (lua_getfield(L, index, "guest_share") == LUA_TSTRING) {
        u->user.guest_share = lua_tostring(L, -1);
    }
    if (lua_getfield(L, index, "staff_role") == LUA_TSTRING) {
        /* Use the lowest access level, so that all of the user's permissions come from the staff
         * role. */
        u->user.access = ACCESS_PUBLIC;
        u->user.staff_role = staff_role_parse(span_of(lua_tostring(L, -1)));
        /* An unknown name gives -1. STAFF_NONE is valid only for commands and routes. */
        luaL_argcheck(L, u->user.staff_role > 0 && u->user.staff_role != STAFF_NONE, index,
                      "unknown staff role");
    }
    lua_pop(L, 6);
    return &u->user;
}

static void set_feature_level(struct state_copy *c, lua_Integer level)
{
    const char bytes[4] = { (char)level, 0, 0, 0 };  /* A little-endian 32-bit integer. */
    static const char key[TICKET_KEY_BYTES] = { 0 }; /* The key for ticket codes. */
    const struct effect effects[] = {
        { .kind = EFFECT_RECORD_SET,
          .id = span_of(FEATURE_RECORD),
          .text = { bytes, sizeof bytes } },
        { .kind = EFFECT_RECORD_SET,
          .id = span_of(TICKET_KEY_RECORD),
          .text = { key, sizeof key } },
    };
    (void)state_copy_apply(c, effects, 2, /*now_ms=*/0, NULL);
}

/* store:raise_level(level) raises the feature level, as at the end of a rolling upgrade. */
static int store_raise_level(lua_State *L)
{
    set_feature_level(&check_store(L)->copy, luaL_checkinteger(L, 2));
    return 0;
}

struct store **house_push_store(lua_State *L) { return &push_box(L, STORE_NAME)->copy.store; }

/* store([level]) returns an empty store with this feature level. The default is the highest
 * possible level, which enables all features. */
static int core_store(lua_State *L)
{
    lua_Integer level = luaL_optinteger(L, 1, UINT8_MAX);
    luaL_argcheck(L, level >= 1 && level <= UINT8_MAX, 1, "feature level expected");
    struct state_copy *c = &push_box(L, STORE_NAME)->copy;
    c->store = store_new();
    if (c->store == NULL) {
        return luaL_error(L, "out of memory for a state");
    }
    set_feature_level(c, level);
    return 1;
}

int house_push_response(lua_State *L, const struct policy_response *response)
{
    lua_pushboolean(L, response->code == 0);
    if (response->code == 0) {
        house_push_span(L, span_make((const char *)response->json.data, response->json.len));
        house_push_span(L, response->order);
        house_push_span(L, response->order2);
        return 4;
    }
    lua_pushstring(L, error_wire(response->code));
    lua_pushstring(L, response->error.message);
    lua_pushstring(L, response->error.hint);
    house_push_span(L, span_make((const char *)response->fields.data, response->fields.len));
    lua_pushboolean(L, response->error.reason == REASON_UNKNOWN_COMMAND);
    return 6;
}

static int store_run(lua_State *L)
{
    struct state_copy *c = house_check_copy(L, 1, 2);
    lua_Integer now_ms = luaL_checkinteger(L, 4);
    policy_accept_comps(c->policy, lua_toboolean(L, 6));
    size_t count;
    const struct span *words = house_check_words(L, 3, &count);
    const struct policy_user *user = house_check_user(L, 5);
    c->ignores_request_ids =
        !lua_istable(L, 5) || lua_getfield(L, 5, "remembers_requests") == LUA_TNIL;
    state_copy_load_plugins(c);
    state_copy_execute(c, words, count, user, (uint64_t)now_ms);
    return house_push_response(L, &c->response);
}

static int store_findings(lua_State *L)
{
    struct state_copy *c = house_check_copy(L, 1, 2);
    struct error e = { 0 };
    (void)state_copy_load_policy(c, &e); /* A failure is one of the findings. */
    policy_response_free(&c->response);
    c->response = (struct policy_response){ 0 };
    policy_list_findings(c->policy, c->store, &c->response);
    if (c->response.code != 0) {
        return luaL_error(L, "the check has failed: %s", c->response.error.message);
    }
    house_push_span(L, buf_span(&c->response.json));
    return 1;
}

static int store_commands(lua_State *L)
{
    struct box *b = check_store(L);
    state_copy_load_plugins(house_check_copy(L, 1, 2));
    lua_newtable(L);
    for (size_t i = 0; i < registry_count(b->copy.registry); i++) {
        buf_clear(&b->scratch);
        command_json(registry_at(b->copy.registry, i), &b->scratch);
        house_push_span(L, buf_span(&b->scratch));
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

static int store_mark(lua_State *L)
{
    struct state_copy *c = &check_store(L)->copy;
    c->keeps_undo = true;
    lua_pushinteger(L, store_groups_in_flight(c->store));
    return 1;
}

static int store_undo(lua_State *L)
{
    store_undo_groups(check_store(L)->copy.store, (unsigned)luaL_checkinteger(L, 2));
    return 0;
}

static void add_to_set(void *L, struct span id)
{
    house_push_span(L, id);
    lua_pushboolean(L, true);
    lua_rawset(L, -3);
}

static int store_changed_events(lua_State *L)
{
    const struct store *s = check_store(L)->copy.store;
    lua_newtable(L);
    store_uncommitted_events(s, add_to_set, L);
    return 1;
}

static int store_written(lua_State *L)
{
    struct box *b = check_store(L);
    struct reader r;
    struct effect f;
    struct error e = { 0 };
    reader_init(&r, b->copy.effects.data, b->copy.effects.len);
    lua_newtable(L);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, &b->scratch, &e) == 0) {
        if (f.kind == EFFECT_KV_SET) {
            house_push_span(L, f.id);
            house_push_span(L, f.text);
            lua_rawset(L, -3);
        }
    }
    lua_pushboolean(L, b->copy.wrote);
    return 2;
}

static int store_effects(lua_State *L)
{
    house_push_span(L, buf_span(&check_store(L)->copy.effects));
    return 1;
}

/* store:plugins([with_files]) returns the records of the installed plugins. */
static int store_plugins(lua_State *L)
{
    plugins_push(L, check_store(L)->copy.store, lua_toboolean(L, 2));
    return 1;
}

/* Implements store:expire(vm, now_ms), which advances the store's time. It expires the holds that
 * are due, advances the waiting rooms and runs the once-a-minute work (policy_tick()). Returns the
 * number of expired holds. */
static int store_expire(lua_State *L)
{
    struct state_copy *c = house_check_copy(L, 1, 2);
    c->expired = 0;
    uint64_t now_ms = (uint64_t)luaL_checkinteger(L, 3);
    buf_clear(&c->effects);
    c->joins_effects = lua_toboolean(L, 4);
    state_copy_pass_time(c, now_ms);
    c->joins_effects = false;
    struct error e;
    if (policy_failed(c->policy, &e)) {
        return luaL_error(L, "%s", e.message);
    }
    lua_pushinteger(L, (lua_Integer)c->expired);
    return 1;
}

/* Applies an effect with the arguments of store:record. */
static void apply_for_policy(lua_State *L, const struct effect *f)
{
    struct error e = { 0 };
    if (state_copy_apply(&check_store(L)->copy, f, 1, (uint64_t)lua_tointeger(L, 4), &e) != 0) {
        luaL_error(L, "%s", e.message);
    }
}

/* Implements store:record(bundle, version, now_ms, author, sha256), which stores a policy version.
 * Returns true, or nil, a message and a hint. */
static int store_record_policy(lua_State *L)
{
    struct box *b = check_store(L);
    struct effect f = { .kind = EFFECT_POLICY_PUT,
                        .text = fields_check_span(L, 2),
                        .version = (uint32_t)luaL_checkinteger(L, 3),
                        .user = fields_check_span(L, 5),
                        .sha256 = fields_check_span(L, 6) };
    struct error e = { 0 };
    uint64_t now_ms = (uint64_t)luaL_checkinteger(L, 4);
    former_policy_keep(L, b->copy.store, f.version, apply_for_policy);
    return push_result(L, state_copy_apply(&b->copy, &f, 1, now_ms, &e), &e);
}

/* Implements store:emits(), which returns the notifications that the last simulated log entry
 * emitted, as a list of {name=, json=}. */
static int store_emits(lua_State *L)
{
    struct box *b = check_store(L);
    struct reader r;
    struct effect f;
    struct error e = { 0 };
    reader_init(&r, b->copy.effects.data, b->copy.effects.len);
    lua_newtable(L);
    lua_Integer n = 0;
    while (reader_left(&r) > 0 && effect_decode(&r, &f, &b->scratch, &e) == 0) {
        if (f.kind == EFFECT_EMIT) {
            lua_createtable(L, 0, 2);
            fields_set_span(L, "name", f.id);
            fields_set_span(L, "json", f.text);
            lua_rawseti(L, -2, ++n);
        }
    }
    return 1;
}

/* Implements store:value(key), which returns the JSON text that is stored under the key, or
 * nothing. */
static int store_value(lua_State *L)
{
    struct span json;
    if (!store_kv(check_store(L)->copy.store, fields_check_span(L, 2), &json)) {
        return 0;
    }
    house_push_span(L, json);
    return 1;
}

static int store_scan(lua_State *L) { return state_scan(L, check_store(L)->copy.store); }

/* Verifies the store's invariants. On success, returns true to Lua. On failure, returns nil, a
 * message and a hint. */
static int store_check_all(lua_State *L)
{
    struct box *b = check_store(L);
    struct error e = { 0 };
    return push_result(L, store_check(b->copy.store, &e), &e);
}

/* ---- Inspecting the store -------------------------------------------------------------------- */

static const struct event *check_event(lua_State *L, const struct box *b)
{
    const struct event *ev = store_event_number(b->copy.store, (uint32_t)luaL_checkinteger(L, 2));
    luaL_argcheck(L, ev != NULL, 2, "no such event");
    return ev;
}

static uint32_t check_seat(lua_State *L, const struct event *ev)
{
    lua_Integer n = luaL_checkinteger(L, 3);
    luaL_argcheck(L, n >= 0 && n < (lua_Integer)chart_seats(ev->chart), 3, "no such seat");
    return (uint32_t)n;
}

/* Implements store:status(event, seat), which returns a seat's status, such as "free". The event
 * and the seat are given by their numbers, which store:plan() returns. */
static int store_status(lua_State *L)
{
    const struct box *b = check_store(L);
    const struct event *ev = check_event(L, b);
    lua_pushstring(L, seat_status_name((int)store_seat(b->copy.store, ev, check_seat(L, ev))));
    return 1;
}

/* Implements store:owner(event, seat), which returns a seat's order ID and customer, or nothing. */
static int store_owner(lua_State *L)
{
    const struct box *b = check_store(L);
    const struct event *ev = check_event(L, b);
    const struct order *o = store_seat_order(b->copy.store, ev, check_seat(L, ev));
    if (o == NULL) {
        return 0;
    }
    house_push_span(L, order_id(o));
    house_push_span(L, order_customer(o));
    return 2;
}

/* Implements store:area(event, area), which returns how many tickets of a standing area are held,
 * and how many are booked. */
static int store_area_use(lua_State *L)
{
    const struct box *b = check_store(L);
    const struct event *ev = check_event(L, b);
    lua_Integer n = luaL_checkinteger(L, 3);
    luaL_argcheck(L, n >= 0 && n < (lua_Integer)chart_areas(ev->chart), 3, "no such area");
    struct area_use use = store_area(b->copy.store, ev, (uint32_t)n);
    lua_pushinteger(L, use.held);
    lua_pushinteger(L, use.booked);
    return 2;
}

/* store:plan(event_id) returns an event's chart (see plan_push()) with the event's `number`, or
 * nothing if there is no such event. */
static int store_plan(lua_State *L)
{
    const struct box *b = check_store(L);
    const struct event *ev = store_event(b->copy.store, fields_check_span(L, 2));
    if (ev == NULL) {
        return 0;
    }
    plan_push(L, b->copy.store, ev->chart);
    fields_set_integer(L, "number", ev->number);
    return 1;
}

static const luaL_Reg store_methods[] = { { "run", store_run },
                                          { "commands", store_commands },
                                          { "mark", store_mark },
                                          { "undo", store_undo },
                                          { "changed_events", store_changed_events },
                                          { "written", store_written },
                                          { "effects", store_effects },
                                          { "plugins", store_plugins },
                                          { "expire", store_expire },
                                          { "record", store_record_policy },
                                          { "emits", store_emits },
                                          { "value", store_value },
                                          { "check", store_check_all },
                                          { "status", store_status },
                                          { "owner", store_owner },
                                          { "area", store_area_use },
                                          { "plan", store_plan },
                                          { "raise_level", store_raise_level },
                                          { "findings", store_findings },
                                          { "scan", store_scan },
                                          { "__gc", box_gc },
                                          { NULL, NULL } };

/* ---- The library ----------------------------------------------------------------------------- */

/* Calls `read` on the path in argument 1, and returns the resulting bundle to Lua as a string, or
 * nil, a message and a hint. */
static int push_read_bundle(lua_State *L, int (*read)(const char *, struct buf *, struct error *))
{
    const char *path = luaL_checkstring(L, 1);
    struct error e = { 0 };
    struct box *owner = push_box(L, STORE_NAME); /* Its __gc frees the buffer. */
    if (read(path, &owner->scratch, &e) != 0) {
        return push_result(L, e.code, &e);
    }
    lua_pushlstring(L, (const char *)owner->scratch.data, owner->scratch.len);
    return 1;
}

static int core_bundle(lua_State *L) { return push_read_bundle(L, policy_files_read); }

/* plugin_bundle(path) returns the bundle of the plugin in a folder, or nil and an error. */
static int core_plugin_bundle(lua_State *L) { return push_read_bundle(L, plugin_files_read); }

/* bundle_of(text) returns a bundle whose policy.lua is `text`. */
static int core_bundle_of(lua_State *L)
{
    struct span text = fields_check_span(L, 1);
    struct box *owner = push_box(L, STORE_NAME); /* Its __gc frees the buffer. */
    policy_bundle_begin(&owner->scratch);
    policy_bundle_add(&owner->scratch, span_of("policy.lua"), text);
    if (owner->scratch.failed) {
        return luaL_error(L, "out of memory for a bundle");
    }
    lua_pushlstring(L, (const char *)owner->scratch.data, owner->scratch.len);
    return 1;
}

/* source(name) returns the text of a built-in file such as "features/plugins/node/host", or
 * nothing. */
static int core_source(lua_State *L)
{
    const struct embed_file *file = embed_find(luaL_checkstring(L, 1));
    if (file == NULL) {
        return 0;
    }
    lua_pushlstring(L, file->text, file->len);
    return 1;
}

static int core_mute(lua_State *L)
{
    line_trace_mute_specs(lua_toboolean(L, 1));
    return 0;
}

void house_new_class(lua_State *L, const char *name, const luaL_Reg *methods)
{
    luaL_newmetatable(L, name);
    luaL_setfuncs(L, methods, 0);
    lua_pushvalue(L, -1);
    lua_setfield(L, -2, "__index");
    lua_pop(L, 1);
}

void house_open(lua_State *L)
{
    static const luaL_Reg functions[] = { { "vm", core_vm },
                                          { "store", core_store },
                                          { "bundle", core_bundle },
                                          { "plugin_bundle", core_plugin_bundle },
                                          { "bundle_of", core_bundle_of },
                                          { "source", core_source },
                                          { "mute", core_mute },
                                          { NULL, NULL } };
    house_new_class(L, VM_NAME, vm_methods);
    house_new_class(L, STORE_NAME, store_methods);
    luaL_newlib(L, functions);
    (void)lua_json_open(L, NULL);
    lua_setfield(L, -2, "json");
    lua_time_zone_open(L);
    lua_setfield(L, -2, "tzdata");
    lua_codecs_open(L);
    lua_setfield(L, -2, "codecs");
    past_lib_open(L);
    lua_setfield(L, -2, "past");
}
