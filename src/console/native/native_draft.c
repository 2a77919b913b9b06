/* A draft: a policy VM and an empty store in this process. The client uses one to find out what a
 * node would make of a policy, a plugin or a seating plan. */
#include "base/json.h"
#include "cluster/core/feature.h"
#include "console/native/native.h"
#include "console/programs/offline.h"
#include "policy/policy.h"
#include "policy/trial/house.h"
#include "script/script.h"

#define DRAFT_CLASS "usher.draft"

struct draft {
    struct registry *registry;
    struct policy *policy;
    struct store *store;
    uint64_t index; /* The index of the last made-up log entry. */
    struct call call;
    struct policy_response response;
    struct offline offline; /* Open only if it has an `env`, which the node commands need. */
    struct scripts *scripts;
};

static struct draft *check_draft(lua_State *L)
{
    struct draft *d = luaL_checkudata(L, 1, DRAFT_CLASS);
    luaL_argcheck(L, d->policy != NULL, 1, "the draft is closed");
    return d;
}

static int release_draft(lua_State *L)
{
    struct draft *d = luaL_checkudata(L, 1, DRAFT_CLASS);
    call_free(&d->call);
    policy_response_free(&d->response);
    if (d->scripts != NULL) {
        scripts_free(d->scripts);
    }
    policy_free(d->policy);
    store_free(d->store);
    registry_free(d->registry);
    if (d->offline.env != NULL) {
        offline_close(&d->offline);
    }
    *d = (struct draft){ 0 };
    return 0;
}

static void begin_entry(struct draft *d)
{
    store_group_begin(d->store, /*time_ms=*/0, ++d->index);
    store_tx_begin(d->store);
}

static void commit_entry(struct draft *d)
{
    store_tx_end(d->store);
    store_group_seal(d->store);
    store_group_commit(d->store);
}

static int run(lua_State *L)
{
    const struct policy_user admin = { .access = ACCESS_ADMIN };
    struct draft *d = check_draft(L);
    struct error e = { 0 };
    size_t count;
    const struct span *words = house_check_words(L, 2, &count);
    native_check(L, call_parse(d->registry, count, words, &d->call, &e), &e);
    begin_entry(d);
    policy_evaluate(d->policy, d->store, &d->call, &admin, /*now_ms=*/0, d->index, &d->response);
    commit_entry(d);
    native_check(L, d->response.code, &d->response.error);
    lua_pushlstring(L, (const char *)d->response.json.data, d->response.json.len);
    return 1;
}

static int commands(lua_State *L)
{
    const struct registry *registry = check_draft(L)->registry;
    struct buf json = BUF_INIT;
    buf_put_u8(&json, '[');
    for (size_t i = 0; i < registry_count(registry); i++) {
        json_put_comma(&json);
        command_json(registry_at(registry, i), &json);
    }
    buf_put_u8(&json, ']');
    return native_result(L, 0, &json, NULL);
}

static int chart(lua_State *L)
{
    const struct chart *found = store_chart(check_draft(L)->store, native_span(L, 2));
    luaL_argcheck(L, found != NULL, 2, "no such chart");
    struct span encoded = chart_encoded(found);
    lua_pushlstring(L, encoded.data, encoded.len);
    lua_pushinteger(L, chart_seats(found));
    lua_pushinteger(L, chart_rows(found));
    lua_pushinteger(L, chart_sections(found));
    lua_pushinteger(L, chart_areas(found));
    return 5;
}

static int load_policy(lua_State *L)
{
    struct error e = { 0 };
    native_check(L, policy_load(check_draft(L)->policy, /*version=*/1, native_span(L, 2), &e), &e);
    return 0;
}

static int add_node_commands(lua_State *L)
{
    struct draft *d = check_draft(L);
    struct error e = { 0 };
    native_check(L, offline_open(&d->offline, &e), &e);
    /* No user's script runs here. The limits only have to suffice for the built-in commands. */
    const struct scripts_options options = { .env = d->offline.env,
                                             .registry = d->registry,
                                             .policy = d->policy,
                                             .config_json = span_of("{}"),
                                             .profile = "default",
                                             .version = USHER_VERSION,
                                             .memory_max = 64 << 20,
                                             .instructions_max = 1000000000 };
    native_check(L, scripts_new(&options, &d->scripts, &e), &e);
    return 0;
}

static int allow_plugins(lua_State *L)
{
    const char level[4] = { FEATURE_LEVEL, 0, 0, 0 }; /* Little-endian. */
    const struct effect raise = { .kind = EFFECT_RECORD_SET,
                                  .id = span_of(FEATURE_RECORD),
                                  .text = span_make(level, sizeof level) };
    struct draft *d = check_draft(L);
    struct error e = { 0 };
    begin_entry(d);
    int code = store_do(d->store, &raise, &e);
    commit_entry(d);
    native_check(L, code, &e);
    return 0;
}

static int new_draft(lua_State *L)
{
    static const luaL_Reg methods[] = { { "run", run },
                                        { "commands", commands },
                                        { "chart", chart },
                                        { "load_policy", load_policy },
                                        { "add_node_commands", add_node_commands },
                                        { "allow_plugins", allow_plugins },
                                        { NULL, NULL } };
    /* A draft creates no orders, so any seed will do. */
    struct policy_options options = { .seed = { 1, 2 } };
    if (lua_toboolean(L, 1)) {
        options.instructions_max = UINT32_MAX;
        options.operator_ms_max = 10 * 60 * 1000;
        options.memory_max = (size_t)2 << 30;
    }
    struct error e = { 0 };
    struct draft *d = native_new_object(L, sizeof *d, DRAFT_CLASS, methods, release_draft);
    d->registry = registry_new();
    d->store = store_new();
    if (d->registry == NULL || d->store == NULL) {
        return luaL_error(L, "out of memory");
    }
    native_check(L, policy_new(&options, d->registry, &d->policy, &e), &e);
    return 1;
}

const luaL_Reg native_draft_functions[] = { { "draft", new_draft }, { NULL, NULL } };
