/* Lets the `policy download` command (lua/features/policies/node/replay_download.lua) read the
 * recent requests and snapshots that the node keeps for debugging. The node only copies the bytes.
 * The debugger that replays the requests runs in the client. */
#include "cluster/recovery/replay.h"
#include "policy/policy.h"
#include "policy/trial/past_lib.h"
#include "policy/trial/replay_lib.h"
#include "script/library/library.h"
#include "script/library/node_past.h"
#include "script/tasks/task.h"

#define READER_TYPE "usher.script.snapshot_reader"
#define SLICE_BYTES (64 * 1024)

/* Returns the result of an asynchronous operation to Lua when the waiting task resumes. The result
 * is a byte string and an integer. After an error, Lua gets nil, message, code, hint instead. */
static int return_bytes(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    (void)status, (void)context;
    if (a->code == 0 && a->json.failed) {
        a->code = error_set(&a->error, ERR_NOMEM, "out of memory");
    }
    if (a->code != 0) {
        return await_error(L, await_end(L));
    }
    /* Despite its name, the buffer a->json contains binary data here. */
    lua_pushlstring(L, (const char *)a->json.data, a->json.len);
    lua_pushinteger(L, (lua_Integer)a->number);
    /* Detach `a` from the task only after the pushes above. If a push raises an error, the task
     * still owns `a` and frees it. */
    t->await = NULL;
    await_free(a);
    return 2;
}

/* Implements replay.window(index), which returns a table with three fields:
 * - `start` is the log index of the snapshot at which a replay starts. This is the newest snapshot
 *   at or before `index`, or else the oldest snapshot.
 * - `commit` is the log index at which the replay ends.
 * - `zone` is the venue's time zone. */
static int replay_window(lua_State *L)
{
    const struct policy *rules = script_vm(L)->scripts->rules;
    struct cluster_replay from;
    cluster_replay_begin(script_cluster(L), (uint64_t)luaL_checkinteger(L, 1), &from);
    lua_newtable(L);
    script_set_integer(L, "start", from.snapshot_index);
    script_set_integer(L, "commit", from.commit);
    lua_pushstring(L, rules != NULL ? policy_venue_zone(rules) : NULL);
    lua_setfield(L, -2, "zone");
    return 1;
}

/* Implements replay.log(after, last), which copies the log entries that follow index `after`.
 * Copying stops at index `last`, or earlier once about SLICE_BYTES bytes have been copied. Returns
 * the bytes and the index of the last entry copied. On failure, returns nil, message, code,
 * hint. */
static int replay_log(lua_State *L)
{
    struct cluster *c = script_cluster(L);
    uint64_t at = (uint64_t)luaL_checkinteger(L, 1), last = (uint64_t)luaL_checkinteger(L, 2);
    struct cluster_replay from;
    cluster_replay_begin(c, at, &from);
    from.commit = last < from.commit ? last : from.commit;
    struct await *a = await_begin(L);
    /* Copy the log entries, and advance `at` to the last entry copied. The result buffer a->json
     * holds binary data here, not JSON. */
    int rc = cluster_replay_copy(c, &from, &at, SLICE_BYTES, &a->json);
    if (rc != 0) {
        a->code = error_set(&a->error, rc, "the log cannot be copied after entry %llu",
                            (unsigned long long)at);
        error_hint(&a->error, "a new snapshot may have replaced it; try again");
    }
    a->number = at;
    a->pending = false; /* The result is ready, so there is no callback to wait for. */
    return await_yield(L, a, return_bytes);
}

/* Wakes the waiting task, and gives it the records of rejected requests that were collected from
 * the nodes. `missing` is the number of nodes that did not respond. */
static void on_rejections(void *arg, struct span records, unsigned missing)
{
    struct await *a = arg;
    buf_put(&a->json, records.data, records.len); /* Here the buffer holds raw bytes, not JSON. */
    a->number = missing;
    await_ready(a);
}

/* Implements replay.rejections(). It returns the recorded rejections of all nodes, and the number
 * of nodes that did not respond. */
static int replay_rejections(lua_State *L)
{
    const struct request_sink *sink = &script_vm(L)->scripts->sink;
    luaL_argcheck(L, sink->refusals != NULL, 1, "this node does not record rejections");
    struct await *a = await_begin(L);
    a->pending = true;
    sink->refusals(sink->service, on_rejections, a);
    return await_yield(L, a, return_bytes);
}

static void on_part(void *arg, struct span bytes, const struct error *e)
{
    struct await *a = arg;
    a->code = e->code;
    a->error = *e;
    buf_put(&a->json, bytes.data, bytes.len); /* The result buffer `json` holds raw bytes here. */
    await_ready(a);
}

/* Reads the next part of a snapshot. This is the __call metamethod of the reader that
 * replay.snapshot() returns. */
static int read_part(lua_State *L)
{
    struct replay_reader *reader = *(struct replay_reader **)luaL_checkudata(L, 1, READER_TYPE);
    struct cluster *c = script_cluster(L);
    struct await *a = await_begin(L);
    a->pending = true;
    replay_reader_next(c, reader, on_part, a);
    return await_yield(L, a, return_bytes);
}

/* Closes the snapshot file when its Lua object is closed or collected. */
static int close_reader(lua_State *L)
{
    struct replay_reader **box = lua_touserdata(L, 1);
    replay_reader_free(*box);
    *box = NULL;
    return 0;
}

/* Implements replay.snapshot(index), which returns a callable reader for the snapshot at that log
 * index. Get `index` from replay.window().start just before calling replay.snapshot(). Each call of
 * the reader returns the next part of the snapshot, "" at the end, or an error. */
static int replay_snapshot(lua_State *L)
{
    static const luaL_Reg methods[] = { { "__call", read_part },
                                        { "__close", close_reader },
                                        { "__gc", close_reader },
                                        { NULL, NULL } };
    struct cluster_replay from;
    uint64_t index = (uint64_t)luaL_checkinteger(L, 1);
    cluster_replay_begin(script_cluster(L), index, &from);
    /* cluster_replay_begin() chooses another snapshot if the requested one has been deleted.
     * Override that choice, so that the first read returns an error instead. */
    from.snapshot_index = index;
    struct replay_reader **box = lua_newuserdatauv(L, sizeof(struct replay_reader *), 0);
    *box = NULL;
    luaL_newmetatable(L, READER_TYPE);
    luaL_setfuncs(L, methods, 0);
    lua_setmetatable(L, -2);
    *box = replay_reader_new(&from);
    return 1;
}

/* Implements replay.requests(log, rejections), which lists them as the debugger's replay() does. */
static int replay_requests(lua_State *L)
{
    replay_lib_open(L);
    lua_getfield(L, -1, "replay");
    lua_pushvalue(L, 1);
    lua_pushvalue(L, 2);
    lua_call(L, 2, 1);
    return 1;
}

void node_push_replay(lua_State *L)
{
    static const luaL_Reg functions[] = { { "window", replay_window },
                                          { "log", replay_log },
                                          { "rejections", replay_rejections },
                                          { "snapshot", replay_snapshot },
                                          { "reader", node_past_reader },
                                          { "erasures", past_erasures },
                                          { "requests", replay_requests },
                                          { "masked", node_masked_words },
                                          { NULL, NULL } };
    luaL_newlib(L, functions);
}
