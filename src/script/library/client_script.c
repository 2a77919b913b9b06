/* Starts the scripts that clients send. Before such a script runs, its task runs
 * lua/node/scripts/client_script.lua, which sets up the script's modules and, if requested, a dry
 * run. */
#include "script/library/client_script.h"

#include "base/hash.h"
#include "command/command.h"
#include "command/permission.h"
#include "policy/policy.h"
#include "sandbox/chunks.h"
#include "script/answers.h"
#include "script/files/node_scripts.h"
#include "script/tasks/task.h"

struct preparation {
    struct task *t;
    const struct client_script *script;
};

/* There is nothing to cancel. This function also marks an await as a question. */
static void cancel_question(struct scripts *s, struct await *a) { (void)s, (void)a; }

void scripts_answer(struct task *t, struct span json)
{
    struct await *a = t->await;
    if (a != NULL && a->pending && a->cancel == cancel_question) {
        buf_put(&a->json, json.data, json.len);
        a->code = a->json.failed ? error_set(&a->error, ERR_NOMEM, "out of memory") : 0;
        await_ready(a);
    }
}

static int push_answer(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return await_json(L, await_end(L), "null");
}

int scripts_ask_client(lua_State *L)
{
    struct task *t = task_current(L);
    const char *kind = luaL_checkstring(L, 1), *json = luaL_checkstring(L, 2);
    struct await *a = t->on != NULL && lua_isyieldable(L) ? await_new(t) : NULL;
    if (a == NULL) {
        return luaL_error(L, "the script cannot wait for its client here");
    }
    a->cancel = cancel_question;
    t->on->output(t->arg, kind, span_of(json), span_of(""));
    return await_yield(L, a, push_answer);
}

/* Implements check_access(name), which returns true if the script's user may run the command, and
 * otherwise nil, message, code, hint. */
static int check_access(lua_State *L)
{
    struct task *t = task_current(L);
    const struct command_def *def =
        registry_find(t->vm->scripts->registry, span_of(luaL_checkstring(L, 1)));
    struct error e;
    if (def == NULL || user_check_command(&t->user, def, &e) == 0) {
        lua_pushboolean(L, true);
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, e.message);
    lua_pushstring(L, error_wire(e.code));
    lua_pushstring(L, e.hint[0] != 0 ? e.hint : NULL);
    return 4;
}

/* Implements seed_random(seed), after which the task's math.random follows from the 32 hex digits
 * of `seed`. */
static int seed_random(lua_State *L)
{
    struct task *t = task_current(L);
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    luaL_argcheck(L, len == 32, 1, "expected 32 hex digits");
    random_init(&t->random, (const uint64_t[2]){ hash64(text, 16), hash64(text + 16, 16) });
    t->is_seeded = true;
    return 0;
}

/* Implements has_drawn(), which tells whether the task has used its seed. */
static int has_drawn(lua_State *L)
{
    lua_pushboolean(L, task_current(L)->has_drawn);
    return 1;
}

/* Inserts a preparation step before a client's script runs. The task was set up to call run(chunk,
 * ...). It now calls prepare(context, run, chunk, ...), where `prepare` is the function in
 * lua/node/scripts/client_script.lua that sets up the modules and the dry run. Runs in protected
 * mode. */
static int insert_preparation(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "copy_state", dry_run_copy_state }, { "copy_call", dry_run_call },
        { "send_batch", batch_send },         { "copy_describe", dry_run_describe },
        { "ask_client", scripts_ask_client }, { "copy_batch", dry_run_batch },
        { "check_access", check_access },     { "seed_random", seed_random },
        { "has_drawn", has_drawn },           { NULL, NULL }
    };
    const struct preparation *p = lua_touserdata(L, 1);
    lua_State *co = p->t->co;
    /* Load the Lua module node.client_script, which returns a function. Then build the context
     * table, which is that function's first argument. */
    push_runtime(L, "require_builtin");
    lua_pushliteral(L, "node.scripts.client_script");
    lua_call(L, 1, 1);
    luaL_newlib(L, functions);
    lua_getfield(L, LUA_REGISTRYINDEX, SCRIPT_HOST_KEY);
    lua_setfield(L, -2, "host");
    chunks_open(L);
    lua_setfield(L, -2, "chunks");
    script_push_modules(L, p->script->modules);
    lua_setfield(L, -2, "modules");
    lua_pushlstring(L, p->script->text.data, p->script->text.len);
    lua_setfield(L, -2, "source");
    script_set_bool(L, "dry_run", p->script->dry_run);
    /* The compiled script is at index 2 of the coroutine's stack. The script's first upvalue is its
     * table of globals. */
    (void)lua_getupvalue(co, 2, 1);
    lua_xmove(co, L, 1);
    lua_setfield(L, -2, "globals");
    lua_xmove(L, co, 2);
    lua_rotate(co, 1, 2);
    p->t->args += 2; /* `prepare` gets two more arguments: the context and `run`. */
    return 0;
}

struct task *scripts_run_client(struct session *x, const struct client_script *script,
                                const struct task_events *on, void *arg)
{
    struct error e;
    /* A dry run replaces some Lua functions, so it runs in a new VM and not in the session's VM. */
    struct session run_session = *x;
    if (script->dry_run &&
        (run_session.vm = vm_new(x->vm->scripts, VM_SESSION, "dry run", &e)) == NULL) {
        return NULL;
    }
    struct task *t = scripts_run(&run_session, script->name, script->text, script->args,
                                 script->args_count, on, arg);
    if (script->dry_run) {
        vm_retire(run_session.vm); /* The new VM is closed once the task has ended. */
    }
    if (t == NULL) {
        return NULL;
    }
    t->session = x; /* Replace the pointer to the temporary copy `run_session`. */
    /* Make the task set up the modules and the dry run before it runs the script. */
    struct preparation preparation = { t, script };
    if (!t->failed_early && vm_protected(t->vm, insert_preparation, &preparation, &e) != 0) {
        task_kill(t, e.message);
    }
    return t;
}
