/* Runs a built-in Lua module on a worker thread, in a Lua state of its own, such as the explorer
 * or the check of scripts. Users' code runs there only in the sandbox.
 *
 * The work stops if its task is killed, or after LIMIT_MS. */
#include <stdatomic.h>
#include <string.h>

#include "base/mem.h"
#include "policy/trial/house.h"
#include "sandbox/lua_fields.h"
#include "sandbox/lua_host.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

#define LIMIT_MS               120000
#define CHECK_EVERY_MS         100
#define INSTRUCTIONS_PER_CHECK 10000

struct work {
    struct env_job job;
    struct env *env;
    struct env_timer *timer;
    struct await *await;
    uint64_t stop_ms; /* Monotonic. */
    char *module;
    atomic_flag *lock; /* Is cleared at the end, unless it is NULL. */
    atomic_bool must_stop;
    struct buf input, report; /* JSON. The worker thread owns them while it runs. */
    int code;
    struct error error;
};

static _Thread_local struct work *running;

static void check_stop(lua_State *L, lua_Debug *debug)
{
    (void)debug;
    if (atomic_load(&running->must_stop)) {
        luaL_error(L, "the work was stopped");
    }
}

static int open_house(lua_State *L)
{
    house_open(L);
    return 1;
}

static int call_module(lua_State *L)
{
    struct work *x = lua_touserdata(L, 1);
    (void)luaL_getsubtable(L, LUA_REGISTRYINDEX, LUA_PRELOAD_TABLE);
    lua_pushcfunction(L, open_house);
    lua_setfield(L, -2, "usher.house");
    lua_sethook(L, check_stop, LUA_MASKCOUNT, INSTRUCTIONS_PER_CHECK);
    lua_host_require(L, x->module);
    lua_pushlstring(L, (const char *)x->input.data, x->input.len);
    lua_call(L, 1, 1);
    lua_sethook(L, NULL, 0, 0);
    buf_put_str(&x->report, luaL_checkstring(L, -1));
    return 0;
}

static void run(struct env_job *job)
{
    struct work *x = job->arg;
    running = x;
    x->code = x->input.failed ? error_set(&x->error, ERR_NOMEM, "out of memory")
                              : lua_host_run(call_module, x, &x->error);
}

static void on_timer(void *arg)
{
    struct work *x = arg;
    if (x->await->task == NULL || x->env->ops->mono_ms(x->env) >= x->stop_ms) {
        atomic_store(&x->must_stop, true);
    } else {
        x->env->ops->timer_start(x->timer, CHECK_EVERY_MS);
    }
}

static void on_done(struct env_job *job)
{
    struct work *x = job->arg;
    struct await *a = x->await;
    buf_put(&a->json, x->report.data, x->report.len);
    if (x->code != 0) {
        a->code = x->code;
        a->error = x->error;
    } else if (x->report.failed || a->json.failed) {
        a->code = error_set(&a->error, ERR_NOMEM, "out of memory");
    }
    x->env->ops->timer_free(x->timer);
    buf_free(&x->input);
    buf_free(&x->report);
    if (x->lock != NULL) {
        atomic_flag_clear(x->lock);
    }
    mem_free(x->module);
    mem_free(x);
    await_ready(a);
}

static int start(lua_State *L, struct await *a, const char *module, struct span input,
                 atomic_flag *lock)
{
    struct env *env = script_vm(L)->scripts->env;
    struct work *x = mem_must_alloc(sizeof *x);
    *x = (struct work){ .job = { .run = run, .done = on_done, .arg = x },
                        .env = env,
                        .timer = env->ops->timer_new(env, on_timer, x),
                        .await = a,
                        .module = mem_must_strndup(module, strlen(module)),
                        .lock = lock,
                        .stop_ms = env->ops->mono_ms(env) + LIMIT_MS };
    buf_put(&x->input, input.data, input.len);
    env->ops->timer_start(x->timer, CHECK_EVERY_MS);
    env->ops->job(env, &x->job);
    return await_yield(L, a, await_resume_json);
}

int node_on_worker(lua_State *L)
{
    const char *module = luaL_checkstring(L, 1);
    struct span input = fields_check_span(L, 2);
    return start(L, await_begin(L), module, input, NULL);
}

/* One search runs at a time in the process, so that disk I/O keeps its threads. */
int node_explore(lua_State *L)
{
    static atomic_flag is_running = ATOMIC_FLAG_INIT;
    struct span files = fields_check_span(L, 1);
    struct await *a = await_begin(L);
    if (atomic_flag_test_and_set(&is_running)) {
        a->code = error_set(&a->error, ERR_BUSY, "another search is running; try again shortly");
        return await_error(L, a);
    }
    return start(L, a, "usher.house.explorer.for_page", files, &is_running);
}
