/* Replays recorded requests on a private copy of the state, under the policy and the plugins that
 * were active at the time. Every C resource belongs to a userdata, so an error cannot leak it. */
#include "policy/trial/replay_lib.h"

#include <lauxlib.h>
#include <string.h>

#include "command/command_lua.h"
#include "command/command_secret.h"
#include "policy/engine/engine.h"
#include "policy/engine/line_trace.h"
#include "policy/plugins/plugin_store.h"
#include "policy/trial/house.h"
#include "policy/trial/recorded_orders.h"
#include "policy/trial/rehearse_report.h"
#include "policy/trial/request_log.h"
#include "policy/trial/state_copy.h"
#include "sandbox/lua_fields.h"
#include "store/effects/effect.h"
#include "store/private_copy.h"

#define REPLAY_TYPE "usher.replay"
#define LOADER_TYPE "usher.replay.loader"
#define TRACE_TYPE  "usher.replay.trace"

struct request_replay {
    struct state_copy copy; /* The replayed state. It is zeroed if the requests are only listed. */
    struct request_log *log;
    struct recorded_request request; /* The current request. */
    struct outcome_reader reader;
    /* The error from loading the policy that was active at this point of the log. Its code is 0 if
     * the policy loaded. */
    struct error load_error;
    size_t argc;
    struct span argv[RECORDED_ARGUMENTS_MAX];
};

static struct span optional_span(lua_State *L, int index)
{
    struct span s;
    s.data = luaL_optlstring(L, index, "", &s.len);
    return s;
}

/* Returns the replay object at stack index 1. Raises an error if the replay was opened without a
 * snapshot, because such a replay has no state and can only list requests. */
static struct request_replay *check_state(lua_State *L)
{
    struct request_replay *r = luaL_checkudata(L, 1, REPLAY_TYPE);
    luaL_argcheck(L, r->copy.policy != NULL, 1, "this replay has no state");
    return r;
}

/* ---- Opening and closing ---- */

/* Loads the policy and the plugins that apply to the next log entry. */
static void load_current_policy(void *arg)
{
    struct request_replay *r = arg;
    error_clear(&r->load_error);
    (void)state_copy_load_policy(&r->copy, &r->load_error);
}

/* Creates a store from a snapshot's bytes, or an empty store if there are none. */
static int load_store(struct span snapshot, struct store **out, struct error *e)
{
    if (snapshot.len == 0) {
        *out = store_new();
        return *out != NULL ? 0 : error_set(e, ERR_NOMEM, "out of memory");
    }
    struct store_loader *loader = store_load_begin();
    if (loader == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    if (store_load_feed(loader, snapshot.data, snapshot.len, e) != 0) {
        store_load_abort(loader);
        return e->code;
    }
    return store_load_end(loader, out, e);
}

/* Implements replay(log, rejections [, snapshot [, zone]]), which returns an iterator over recorded
 * requests. With a snapshot, the iterator also rebuilds the state that each request saw. `zone` is
 * the venue's time zone. */
static int new_replay(lua_State *L)
{
    enum { SLOT_LOG = 1, SLOT_REJECTIONS, SLOT_SNAPSHOT, SLOT_ZONE };
    struct error e = { 0 };
    lua_settop(L, SLOT_ZONE);
    struct request_log_options o = { .entries = optional_span(L, SLOT_LOG),
                                     .rejections = optional_span(L, SLOT_REJECTIONS) };
    /* The seed is arbitrary. It is fixed so that replays are repeatable. */
    const struct policy_options options = { .seed = { 1, 2 },
                                            .venue_zone = lua_tostring(L, SLOT_ZONE) };
    struct request_replay *r = lua_newuserdatauv(L, sizeof *r, 3);
    memset(r, 0, sizeof *r);
    luaL_setmetatable(L, REPLAY_TYPE);
    /* The replay keeps pointers into three of its string arguments. Store those strings as the
     * userdata's three user values, so that they are not garbage collected. */
    static const int borrowed[] = { SLOT_LOG, SLOT_REJECTIONS, SLOT_ZONE };
    for (int i = 0; i < 3; i++) {
        lua_pushvalue(L, borrowed[i]);
        lua_setiuservalue(L, -2, i + 1);
    }
    if (!lua_isnil(L, SLOT_SNAPSHOT)) {
        if (load_store(optional_span(L, SLOT_SNAPSHOT), &r->copy.store, &e) != 0 ||
            state_copy_open(&r->copy, &options, &e) != 0) {
            return luaL_error(L, "cannot load the state: %s", e.message);
        }
        load_current_policy(r);
        /* Make the iterator apply each log entry to the loaded store. An entry can deploy a policy,
         * so the current policy is loaded after each entry. */
        r->reader.s = o.store = r->copy.store;
        o.entry_applied = load_current_policy;
        o.arg = r;
    }
    r->log = request_log_open(&o);
    return r->log != NULL ? 1 : luaL_error(L, "out of memory");
}

static int free_replay(lua_State *L)
{
    struct request_replay *r = lua_touserdata(L, 1);
    request_log_close(r->log);
    state_copy_close(&r->copy);
    outcome_reader_free(&r->reader);
    return 0;
}

static int free_loader(lua_State *L)
{
    struct store_loader **loader = luaL_checkudata(L, 1, LOADER_TYPE);
    store_load_abort(*loader);
    *loader = NULL;
    return 0;
}

static int feed_loader(lua_State *L)
{
    struct store_loader **loader = luaL_checkudata(L, 1, LOADER_TYPE);
    struct span bytes = fields_check_span(L, 2);
    struct error e = { 0 };
    if (*loader == NULL && (*loader = store_load_private_copy()) == NULL) {
        return luaL_error(L, "out of memory");
    }
    if (store_load_feed(*loader, bytes.data, bytes.len, &e) != 0) {
        (void)free_loader(L);
        return luaL_error(L, "cannot load the state: %s", e.message);
    }
    return 0;
}

/* Implements snapshot_loader(); see native.lua. It holds NULL until it gets the first bytes. */
static int new_loader(lua_State *L)
{
    *(struct store_loader **)lua_newuserdatauv(L, sizeof(void *), 0) = NULL;
    luaL_setmetatable(L, LOADER_TYPE);
    return 1;
}

/* Creates a store from the snapshot or the loader at `index`. */
static int take_store(lua_State *L, int index, struct store **out, struct error *e)
{
    struct store_loader **box = luaL_testudata(L, index, LOADER_TYPE);
    if (box == NULL || *box == NULL) {
        return load_store(box == NULL ? fields_check_span(L, index) : SPAN_EMPTY, out, e);
    }
    struct store_loader *loader = *box;
    *box = NULL;
    return store_load_end(loader, out, e);
}

/* Implements state(log, snapshot); see native.lua. */
static int new_state(lua_State *L)
{
    struct error e = { 0 };
    struct recorded_request request;
    struct request_log_options o = { .entries = fields_check_span(L, 1) };
    struct store **store = house_push_store(L);
    if (take_store(L, 2, store, &e) == 0) {
        o.store = *store;
        struct request_log *log = request_log_open(&o);
        if (log == NULL) {
            return luaL_error(L, "out of memory");
        }
        while (request_log_next(log, &request, &e)) {
        }
        request_log_close(log);
    }
    if (e.code != 0) {
        return luaL_error(L, "cannot load the state: %s", e.message);
    }
    lua_pushinteger(L, (lua_Integer)store_time_ms(*store));
    return 2;
}

/* ---- Requests ---- */

/* Pushes the current request as a table (`RecordedRequest` in native.lua). */
static void push_request(lua_State *L, struct request_replay *r)
{
    const struct recorded_request *request = &r->request;
    struct reader effects;
    struct span id;
    lua_createtable(L, 0, 8);
    /* The ID is "INDEX.NUMBER": the log index, and the request's position among the requests with
     * that index. Some rejected requests are stored in a separate file instead of the log. Their ID
     * is "INDEX.rNUMBER". */
    lua_pushfstring(L, "%I.%s%d", (lua_Integer)request->index, request->logged ? "" : "r",
                    (int)request->number);
    lua_setfield(L, -2, "id");
    fields_set_integer(L, "index", (lua_Integer)request->index);
    fields_set_integer(L, "time", (lua_Integer)request->time_ms);
    fields_set_span(L, "user", request->user);
    fields_set_string(L, "code", request->code != 0 ? error_wire(request->code) : NULL);
    if (request->request.len > 0) {
        fields_set_span(L, "request_id", request->request);
    }
    if (request->rule.len > 0) {
        fields_set_span(L, "rule", request->rule);
    }
    fields_set_bool(L, "rebuilt", request->rebuilt);
    lua_createtable(L, (int)r->argc, 0);
    for (size_t i = 0; i < r->argc; i++) {
        house_push_span(L, r->argv[i]);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_setfield(L, -2, "words");
    lua_newtable(L);
    reader_init(&effects, request->effects.data, request->effects.len);
    for (lua_Integer n = 1; recorded_order_next(&effects, &r->reader.scratch, &id); n++) {
        house_push_span(L, id);
        lua_rawseti(L, -2, n);
    }
    lua_setfield(L, -2, "orders");
}

/* Implements replay:next(), which returns the next recorded request, or nothing at the end. It
 * skips internal work that has no command. */
static int replay_next(lua_State *L)
{
    struct request_replay *r = luaL_checkudata(L, 1, REPLAY_TYPE);
    struct error e = { 0 };
    while (request_log_next(r->log, &r->request, &e)) {
        r->argc = recorded_arguments(&r->request, r->argv);
        if (r->argc > 0) {
            push_request(L, r);
            return 1;
        }
    }
    /* There is no current request any more, so make replay:run() fail. */
    r->request.rebuilt = false;
    return e.code != 0 ? luaL_error(L, "%s", e.message) : 0;
}

/* Evaluates the current request and undoes its state changes. Returns whether the error code,
 * seats, price and expiry time are the same as in the recorded outcome. */
static bool evaluate_request(struct request_replay *r, const struct policy_user *user)
{
    struct state_copy *c = &r->copy;
    struct outcome recorded = { 0 }, replayed = { 0 };
    if (state_copy_parse(c, r->argv, r->argc)) {
        recorded_orders_preset(c, r->request.effects, &r->reader.scratch);
        state_copy_try(c, user, r->request.time_ms, r->request.index);
        outcome_add(&r->reader, buf_span(&c->effects), &replayed);
    }
    outcome_add(&r->reader, r->request.effects, &recorded);
    return c->response.code == r->request.code && recorded.places_hash == replayed.places_hash &&
           recorded.money == replayed.money && recorded.hold_ms == replayed.hold_ms;
}

/* Implements replay:run(user), which evaluates the current request again. Returns to Lua whether
 * the new outcome matches the recorded outcome, followed by the values of the response. */
static int replay_run(lua_State *L)
{
    struct request_replay *r = check_state(L);
    luaL_argcheck(L, r->request.rebuilt, 1, "the request's state was not rebuilt");
    lua_pushboolean(L, evaluate_request(r, house_check_user(L, 2)));
    return 1 + house_push_response(L, &r->copy.response);
}

/* Implements replay:run_new(words, user, now_ms), which runs a new command on the replayed state
 * and returns the command's response. `words` holds the command's name and arguments. */
static int replay_run_new(lua_State *L)
{
    struct request_replay *r = check_state(L);
    uint64_t now_ms = (uint64_t)luaL_checkinteger(L, 4);
    size_t count;
    const struct span *words = house_check_words(L, 2, &count);
    state_copy_run(&r->copy, words, count, house_check_user(L, 3), now_ms);
    return house_push_response(L, &r->copy.response);
}

/* Implements replay:policy(), which returns four values: the active policy's version, its bundle of
 * files, the list of plugins, and the error from loading the policy or nil. */
static int replay_policy(lua_State *L)
{
    struct request_replay *r = check_state(L);
    struct policy_record record;
    uint32_t version = policy_version(r->copy.policy);
    bool stored = version != 0 && store_policy(r->copy.store, version, &record);
    lua_pushinteger(L, version);
    house_push_span(L, stored ? record.bundle : SPAN_EMPTY);
    plugins_push(L, r->copy.store, /*with_files=*/true);
    lua_pushstring(L, r->load_error.code != 0 ? r->load_error.message : NULL);
    return 4;
}

static bool append_value(void *arg, const struct kv *kv)
{
    lua_State *L = arg;
    house_push_span(L, kv->value);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    return true;
}

/* Implements replay:values(prefix), which lists the stored values whose keys start with
 * `prefix`. */
static int replay_values(lua_State *L)
{
    const struct request_replay *r = check_state(L);
    struct span prefix = optional_span(L, 2);
    lua_newtable(L);
    store_keys(r->copy.store, prefix, SPAN_EMPTY, append_value, L);
    return 1;
}

/* Implements files(bundle), which returns the text of each file in a policy bundle, by name. */
static int bundle_files(lua_State *L)
{
    struct span bundle = optional_span(L, 1), name, text;
    struct reader r;
    reader_init(&r, bundle.data, bundle.len);
    lua_newtable(L);
    while (bundle.len > 0 && policy_bundle_next(&r, &name, &text) == 0) {
        house_push_span(L, name);
        house_push_span(L, text);
        lua_rawset(L, -3);
    }
    return 1;
}

/* Implements masks(words [, definition]); see native.lua. */
static int find_masks(lua_State *L)
{
    struct command_def *def = NULL;
    struct error e = { 0 };
    struct masker masker;
    size_t count;
    lua_settop(L, 2);
    const struct span *words = house_check_words(L, 1, &count);
    lua_createtable(L, (int)count, 0); /* It has room for all results, so filling it cannot fail. */
    if (!lua_isnil(L, 2) && command_def_from_lua(L, 2, COMMAND_TRANSACTION, &def, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    masker_init_def(&masker, def);
    for (size_t i = 1; i < count; i++) {
        size_t shown;
        if (masker_hides(&masker, words[i], &shown)) {
            lua_pushinteger(L, (lua_Integer)shown);
            lua_rawseti(L, -2, (lua_Integer)i + 1);
        }
    }
    command_def_free(def);
    return 1;
}

/* Implements rule_names(vm); see native.lua. */
static int rule_names(lua_State *L)
{
    const struct policy *p = house_check_policy(L, 1);
    lua_State *vm = p->sb.L;
    const int top = lua_gettop(vm);
    lua_newtable(L);
    for (size_t set = 0; set < p->active.sets_count; set++, lua_settop(vm, top)) {
        lua_rawgeti(vm, LUA_REGISTRYINDEX, p->active.sets[set].ref);
        const bool has_rules = lua_getfield(vm, -1, "rules") == LUA_TTABLE;
        for (int i = 1; has_rules && lua_rawgeti(vm, -1, i) == LUA_TTABLE; i++, lua_pop(vm, 2)) {
            if (lua_getfield(vm, -1, "name") == LUA_TSTRING) {
                fields_set_bool(L, lua_tostring(vm, -1), true);
            }
        }
    }
    return 1;
}

/* ---- Traces ---- */

/* Implements trace(owner, builtins [, stop, query]), which starts tracing the next request.
 *
 * `owner` is the object that will run the request: a replay, or the policy VM of a test. If
 * `builtins` is true, the trace includes the lines of Usher's built-in Lua code. `stop` is the
 * number of the step before which to abort the request, and `query` is a JSON query to answer at
 * that step. */
static int new_trace(lua_State *L)
{
    bool of_replay = luaL_testudata(L, 1, REPLAY_TYPE) != NULL;
    struct policy *p = of_replay ? check_state(L)->copy.policy : house_check_policy(L, 1);
    const struct line_trace_options o = { .builtins = lua_toboolean(L, 2),
                                          .stop = (uint64_t)luaL_optinteger(L, 3, 0),
                                          .query = optional_span(L, 4) };
    struct line_trace **box = lua_newuserdatauv(L, sizeof(struct line_trace *), 1);
    *box = NULL;
    luaL_setmetatable(L, TRACE_TYPE);
    lua_pushvalue(L, 1);
    lua_setiuservalue(L, -2, 1); /* Keep `owner` alive for as long as the trace exists. */
    *box = line_trace_start(p, &o);
    return *box != NULL ? 1 : luaL_error(L, "out of memory");
}

static int free_trace(lua_State *L)
{
    struct line_trace **box = lua_touserdata(L, 1);
    line_trace_free(*box);
    *box = NULL;
    return 0;
}

/* Implements trace:finish(), which stops tracing and returns the trace as JSON. */
static int trace_finish(lua_State *L)
{
    struct line_trace **box = luaL_checkudata(L, 1, TRACE_TYPE);
    luaL_argcheck(L, *box != NULL, 1, "the trace has finished");
    struct span json = line_trace_json(*box);
    if (json.len == 0) {
        return luaL_error(L, "out of memory");
    }
    house_push_span(L, json);
    (void)free_trace(L);
    return 1;
}

void replay_lib_open(lua_State *L)
{
    static const luaL_Reg replay_methods[] = { { "next", replay_next },
                                               { "run", replay_run },
                                               { "run_new", replay_run_new },
                                               { "policy", replay_policy },
                                               { "values", replay_values },
                                               { "__gc", free_replay },
                                               { NULL, NULL } };
    static const luaL_Reg trace_methods[] = { { "finish", trace_finish },
                                              { "__close", free_trace },
                                              { "__gc", free_trace },
                                              { NULL, NULL } };
    static const luaL_Reg functions[] = {
        { "replay", new_replay },          { "state", new_state },  { "trace", new_trace },
        { "files", bundle_files },         { "masks", find_masks }, { "rule_names", rule_names },
        { "snapshot_loader", new_loader }, { NULL, NULL }
    };
    static const luaL_Reg loader_methods[] = { { "feed", feed_loader },
                                               { "reset", free_loader },
                                               { "__close", free_loader },
                                               { "__gc", free_loader },
                                               { NULL, NULL } };
    house_new_class(L, LOADER_TYPE, loader_methods);
    house_new_class(L, REPLAY_TYPE, replay_methods);
    house_new_class(L, TRACE_TYPE, trace_methods);
    luaL_newlib(L, functions);
}
