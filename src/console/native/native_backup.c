/* Loads a backup or a data directory in the client, so that Lua can read its state. */
#include <sched.h>
#include <sys/stat.h>

#include "cluster/core/feature.h"
#include "cluster/recovery/inspect.h"
#include "cluster/recovery/restore.h"
#include "console/native/native.h"
#include "console/programs/offline.h"
#include "policy/engine/state_scan.h"
#include "policy/trial/house.h"
#include "policy/trial/state_copy.h"
#include "raftio/journal/opening/journal_inspect.h"
#include "script/config.h"

#define BACKUP_CLASS "usher.backup"
/* Loading and copying a larger backup takes seconds of CPU time. */
#define LARGE_BYTES  ((off_t)8 * 1024 * 1024)

static struct state_copy *check_backup(lua_State *L)
{
    struct state_copy *c = luaL_checkudata(L, 1, BACKUP_CLASS);
    luaL_argcheck(L, c->store != NULL, 1, "the backup is closed");
    return c;
}

static int load_policy(lua_State *L)
{
    struct state_copy *c = check_backup(L);
    struct span source = native_span(L, 2);
    luaL_argcheck(L, c->registry == NULL, 1, "the backup has a policy");
    struct error e = { 0 };
    native_check(L, state_copy_open(c, &(struct policy_options){ .seed = { 1, 2 } }, &e), &e);
    struct buf bundle = BUF_INIT;
    policy_bundle_begin(&bundle);
    policy_bundle_add(&bundle, span_of("policy.lua"), source);
    int code = bundle.failed ? error_set(&e, ERR_NOMEM, "out of memory")
                             : policy_load(c->policy, 0, buf_span(&bundle), &e);
    buf_free(&bundle);
    native_check(L, code, &e);
    return 0;
}

static int read_backup(lua_State *L)
{
    struct state_copy *c = check_backup(L);
    luaL_argcheck(L, c->policy != NULL, 1, "the backup has no policy");
    size_t count;
    lua_settop(L, 3); /* No user is given at index 3, which means an admin. */
    const struct span *words = house_check_words(L, 2, &count);
    state_copy_execute(c, words, count, house_check_user(L, 3), store_time_ms(c->store));
    native_check(L, c->response.code, &c->response.error);
    house_push_span(L, buf_span(&c->response.json));
    return 1;
}

static int scan_backup(lua_State *L) { return state_scan(L, check_backup(L)->store); }

static int release_backup(lua_State *L)
{
    struct state_copy *c = luaL_checkudata(L, 1, BACKUP_CLASS);
    state_copy_close(c);
    *c = (struct state_copy){ 0 };
    return 0;
}

/* From now on, this process runs only on idle cores, so that it does not delay a node on the same
 * machine. */
static void give_way_if_large(const char *file)
{
    struct stat info;
    if (stat(file, &info) == 0 && info.st_size >= LARGE_BYTES) {
        (void)sched_setscheduler(0, SCHED_IDLE, &(struct sched_param){ 0 });
    }
}

/* Arguments 1 and 2 are the path and the profile with the keys, if any. */
static int read_file(lua_State *L, struct env *env, struct store **store, struct error *e)
{
    const struct config *config = luaL_testudata(L, 2, "usher.config");
    const char *const *keys = config != NULL ? (const char *const *)config->backup_keys : NULL;
    struct restore_result result;
    return restore_load(env, lua_tostring(L, 1), keys, &result, store, e);
}

static int read_directory(lua_State *L, struct env *env, struct store **store, struct error *e)
{
    struct journal_inspection in;
    struct cluster_inspection state = { 0 };
    int code = journal_inspect(env, lua_tostring(L, 1), &in, e);
    if (code == 0) {
        code = cluster_inspect(&in, &state, e);
    }
    if (code == 0 && (state.store == NULL || in.damage_count > 0)) {
        code = error_set(e, ERR_BADARG, "%s has no intact state", lua_tostring(L, 1));
        error_hint(e, "`usher check` describes the directory");
    }
    *store = state.store;
    state.store = NULL;
    cluster_inspection_free(&state);
    journal_inspection_free(&in);
    return code;
}

static void load_store(lua_State *L, bool is_directory, struct store **store)
{
    struct error e = { 0 };
    struct offline offline;
    give_way_if_large(lua_tostring(L, 1));
    native_check(L, offline_open(&offline, &e), &e);
    int code = (is_directory ? read_directory : read_file)(L, offline.env, store, &e);
    offline_close(&offline);
    native_check(L, code, &e);
}

static int load_backup(lua_State *L)
{
    static const luaL_Reg methods[] = { { "scan", scan_backup },
                                        { "load_policy", load_policy },
                                        { "read", read_backup },
                                        { NULL, NULL } };
    (void)luaL_checkstring(L, 1);
    lua_settop(L, 2);
    struct state_copy *c = native_new_object(L, sizeof *c, BACKUP_CLASS, methods, release_backup);
    load_store(L, false, &c->store);
    return c->store != NULL ? 1 : 0;
}

static int load_state(lua_State *L)
{
    struct stat info;
    const bool is_directory = stat(luaL_checkstring(L, 1), &info) == 0 && S_ISDIR(info.st_mode);
    lua_settop(L, 2);
    struct store **store = house_push_store(L);
    load_store(L, is_directory, store);
    if (*store == NULL) {
        return 0;
    }
    lua_newtable(L);
    fields_set_integer(L, "time_ms", (lua_Integer)store_time_ms(*store));
    fields_set_integer(L, "supported_level", FEATURE_LEVEL);
    fields_set_bool(L, "is_rolling", store_feature_level(*store) >= FEATURE_LEVEL_MIN);
    return 2;
}

const luaL_Reg native_backup_functions[] = { { "load_backup", load_backup },
                                             { "load_state", load_state },
                                             { NULL, NULL } };
