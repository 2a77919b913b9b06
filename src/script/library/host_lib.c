/* The `host` table: the C functions on which lua/node/scripts/runtime.lua is built. Each runs
 * inside a task's coroutine. A function that must wait yields, and task_wake() resumes it. */
#define LOG_MODULE "script"
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/cluster.h"
#include "sandbox/blame.h"
#include "sandbox/lua_json.h"
#include "script/files/node_scripts.h"
#include "script/hooks/hooks.h"
#include "script/library/client_script.h"
#include "script/library/library.h"
#include "script/output_files.h"
#include "script/tasks/task_reason.h"
#include "store/effects/effect.h"

/* Delay before retrying a command whose outcome is unknown. */
#define CALL_PAUSE_MS   50
/* Interval for polling whether a slow client can accept more output. */
#define EMIT_PAUSE_MS   20
/* How much of the log host.orders_in_log() reads at a time. */
#define LOG_SLICE_BYTES (32 << 10)
#define DAY_LENGTH_MS   86400000LL

/* ---- host.call -------------------------------------------------------------------------- */

static void on_response(struct request *r, const struct answer *answer)
{
    struct await *a = r->arg;
    a->code = answer->code;
    if (a->code != 0) {
        a->error = *answer->error;
        if (a->task != NULL) {
            task_reason_keep(a->task, answer);
        }
    } else {
        buf_put(&a->json, answer->json.data, answer->json.len);
    }
    await_ready(a);
}

/* Passes the streamed output of a called node command to this script's own client. */
static void on_streamed_output(struct request *r, const char *kind, struct span text)
{
    struct await *a = r->arg;
    if (a->task != NULL && a->task->on != NULL) {
        a->task->on->output(a->task->arg, kind, text, span_make("", 0));
    }
}

/* Returns false while the calling task is paused because its client is not keeping up. */
static bool accepts_output(struct request *r)
{
    struct await *a = r->arg;
    return a->task == NULL || !a->task->paused; /* a->task is NULL if the task was killed. */
}

static int call_done(lua_State *L, int status, lua_KContext context);

static void submit_call(struct task *t, struct await *a)
{
    struct request_sink *sink = &t->vm->scripts->sink;
    a->pending = true;
    sink->submit(sink->service, &a->request);
}

/* Submits a command again after the pause between attempts, and waits for its response. */
static int retry_call(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    (void)status, (void)context;
    t->await->code = 0;
    submit_call(t, t->await);
    return await_yield(L, t->await, call_done);
}

/* Returns whether to retry a failed command. The error UNKNOWN means that the command may or may
 * not have run, for example because the leader died. The command is then retried with the same
 * request ID until the outcome is known or the deadline passes. If no attempt can have run, the
 * command is not retried, and the script gets the error. */
static bool should_retry(struct task *t, struct await *a)
{
    bool outcome_unknown = a->code == ERR_UNKNOWN;
    bool temporary = a->code == ERR_NOQUORUM || a->code == ERR_NOTREADY || a->code == ERR_BUSY;
    struct env *env = t->vm->scripts->env;
    /* Retry only to find out whether the command took effect. That is in doubt after ERR_UNKNOWN,
     * and it remains in doubt if a retry fails with a temporary error. */
    if (!a->retryable || !(outcome_unknown || (temporary && a->may_have_run))) {
        return false;
    }
    if (outcome_unknown) {
        /* The command may have run. Save this error, to report it if the retries time out. */
        a->may_have_run = true;
        a->first = a->error;
    }
    if (env->ops->mono_ms(env) + CALL_PAUSE_MS < a->deadline_ms) {
        return true;
    }
    /* There is no time for another attempt. Report the UNKNOWN error that is saved in a->first. */
    a->error = a->first;
    a->code = ERR_UNKNOWN;
    return false;
}

/* Returns a command's result to Lua, or pauses and retries it if its outcome is unknown. */
static int call_done(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    (void)status, (void)context;
    if (a->code != 0 && should_retry(t, a)) {
        t->state = TASK_SLEEPING;
        t->vm->scripts->env->ops->timer_start(t->timer, CALL_PAUSE_MS);
        return lua_yieldk(L, 0, 0, retry_call);
    }
    bool raw = a->raw, failed = a->code != 0;
    /* On success, await_json() leaves the JSON text and the decoded value on the stack, but counts
     * only the decoded value as a result. If `raw` is set, return both. */
    int values = await_json(L, await_end(L), "null");
    return raw && !failed ? 2 : values;
}

/* Inserts an option right after the command's name, because a later `--` would end the options.
 * Returns the new number of arguments. */
static int insert_option(struct await *a, int argc, const char *option, const char *value)
{
    memmove(a->argv + 3, a->argv + 1, (size_t)(argc - 1) * sizeof *a->argv);
    a->argv[1] = span_of(option);
    a->argv[2] = span_of(value);
    return argc + 2;
}

/* Adds a random --request ID to a write command that has none, and returns the new number of
 * arguments. Also marks the call as retryable if the command is a transaction. */
static int add_request_id(struct task *t, struct await *a, int argc)
{
    struct scripts *s = t->vm->scripts;
    const struct command_def *def = registry_find(s->registry, a->argv[0]);
    a->retryable = def != NULL && def->kind == COMMAND_TRANSACTION;
    /* Only a transaction that writes needs a request ID. */
    bool is_write = a->retryable && def->read == READ_NONE;
    if (!is_write) {
        return argc;
    }
    hooks_note_write(t, a->argv, (size_t)argc);
    for (int i = 1; i < argc && !span_is(a->argv[i], "--"); i++) {
        if (command_names_request(a->argv[i])) {
            return argc;
        }
    }
    uint8_t random[16];
    _Static_assert(2 * sizeof random < sizeof a->id, "the ID must fit");
    s->env->ops->random(s->env, random, sizeof random);
    hash_put_hex(random, sizeof random, a->id);
    a->id[2 * sizeof random] = 0;
    return insert_option(a, argc, "--request", a->id);
}

/* Returns a pointer to the newest log index that the task's caller has seen. Requests carry this
 * index so that the caller reads its own writes. The index is stored in the task's console session
 * or, for a node command, with the command's client. Any other task has an index of its own. */
static uint64_t *session_index_of(struct task *t)
{
    if (t->session != NULL) {
        return &t->session->seen_index;
    }
    return t->node_request != NULL ? t->node_request->seen_index : &t->seen_index;
}

/* Runs the command whose name and arguments are on the stack, and suspends the task until the
 * response arrives. If `raw` is true, Lua gets the JSON text as well as the decoded value.
 * `check_ms` is the time limit of a request that one of the node's own checks sends, and else 0. */
static int call_command(lua_State *L, bool raw, uint64_t check_ms)
{
    struct task *t = task_current(L);
    int n = lua_gettop(L);
    luaL_argcheck(L, n >= 1 && n <= REQUEST_ARGS_MAX, 1,
                  "expected a command and at most 4,095 arguments");
    for (int i = 1; i <= n; i++) {
        (void)luaL_checkstring(L, i);
    }
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "a command cannot be called from inside a sort or gsub callback");
    }
    /* Allocate spare entries in the argument array, for two calls of insert_option(). */
    struct await *a = await_new(t);
    if (a == NULL || (a->argv = mem_zalloc(((size_t)n + 4) * sizeof *a->argv)) == NULL) {
        mem_free(a);
        return luaL_error(L, "out of memory");
    }
    /* The arguments need no copy, because their strings stay on the Lua stack until the response
     * arrives. */
    for (int i = 0; i < n; i++) {
        a->argv[i].data = lua_tolstring(L, i + 1, &a->argv[i].len);
    }
    a->raw = raw;
    n = add_request_id(t, a, n);
    if (t->run[0] != 0) {
        n = insert_option(a, n, RUN_OPTION, t->run);
    }
    struct env *env = t->vm->scripts->env;
    a->deadline_ms = env->ops->mono_ms(env) + (check_ms != 0 ? check_ms : REQUEST_DEADLINE_MS);
    const bool serves_check = t->node_request != NULL && t->node_request->unlisted;
    a->request = (struct request){ .argv = a->argv,
                                   .argc = (size_t)n,
                                   .user = t->user,
                                   .deadline_ms = check_ms != 0 ? a->deadline_ms : 0,
                                   .wants_values = !raw,
                                   .unlisted = check_ms != 0 || serves_check,
                                   .cb = on_response,
                                   .arg = a,
                                   .client = t->id,
                                   .seen_index = session_index_of(t) };
    /* If a client's session started the task, forward the command's streamed output to that
     * client. */
    if (t->on != NULL && t->session != NULL) {
        a->request.output = on_streamed_output;
        a->request.room = accepts_output;
    }
    t->await = a;
    submit_call(t, a);
    return await_yield(L, a, call_done);
}

static int host_call(lua_State *L) { return call_command(L, false, 0); }

int node_call_within(lua_State *L)
{
    lua_Integer timeout_ms = luaL_checkinteger(L, 1);
    luaL_argcheck(L, timeout_ms > 0 && timeout_ms < REQUEST_DEADLINE_MS, 1, "out of range");
    lua_remove(L, 1);
    return call_command(L, false, (uint64_t)timeout_ms);
}

/* Implements host.ask(), which is like host.call() but returns both the JSON text and the decoded
 * value. In the decoded value, null becomes nil. */
static int host_ask(lua_State *L) { return call_command(L, true, 0); }

/* ---- Other host functions -------------------------------------------------------------------- */

/* The Lua continuation that runs after a task has waited for a timer or for a slow client. Returns
 * no values to Lua. */
static int emit_done(lua_State *L, int status, lua_KContext context)
{
    (void)L, (void)status, (void)context;
    return 0;
}

/* Suspends a node command until its client can accept more output. */
static int wait_for_caller(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct scripts *s = t->vm->scripts;
    struct request_sink *sink = &s->sink;
    (void)status, (void)context;
    /* Sending empty output only asks whether the client can accept more. */
    if (sink->output == NULL ||
        sink->output(sink->service, t->node_request, "", (struct span){ NULL, 0 })) {
        return 0;
    }
    t->state = TASK_SLEEPING;
    s->env->ops->timer_start(t->timer, EMIT_PAUSE_MS);
    return lua_yieldk(L, 0, 0, wait_for_caller);
}

/* Sends a node command's output to its client, and suspends the task if the client is not keeping
 * up. */
static int emit_to_caller(lua_State *L, struct task *t, const char *kind, struct span text)
{
    struct request_sink *sink = &t->vm->scripts->sink;
    /* sink->output() returns true if the client can accept more. A task that cannot yield here
     * continues even if the client is slow. */
    if (sink->output == NULL || sink->output(sink->service, t->node_request, kind, text) ||
        !lua_isyieldable(L)) {
        return 0;
    }
    return wait_for_caller(L, LUA_OK, 0);
}

/* Implements host.listens(): returns whether the client receives this command's output as a
 * stream. */
static int host_listens(lua_State *L)
{
    struct task *t = task_current(L);
    struct request_sink *sink = &t->vm->scripts->sink;
    lua_pushboolean(L, t->node_request != NULL && sink->listens != NULL &&
                           sink->listens(sink->service, t->node_request));
    return 1;
}

/* Implements host.extended(): returns whether the client understands the extended frames. */
static int host_extended(lua_State *L)
{
    const struct task *t = script_vm(L)->scripts->running;
    lua_pushboolean(L, t != NULL && t->session != NULL && t->session->is_extended);
    return 1;
}

/* Implements host.emit(kind, text [, columns]), which sends output to the task's console or client.
 * It suspends the task if the client is not keeping up. While the script is still loading, the text
 * goes to the node's log instead. */
static int host_emit(lua_State *L)
{
    struct span text, columns;
    if (script_vm(L)->loading) { /* A print() at the top level of a node script goes to the log. */
        log_info("%s: %s", script_vm(L)->name, luaL_checkstring(L, 2));
        return 0;
    }
    struct task *t = task_current(L);
    const char *kind = luaL_checkstring(L, 1);
    text.data = luaL_checklstring(L, 2, &text.len);
    columns.data = luaL_optlstring(L, 3, "", &columns.len);
    /* Count the output against the script's instruction budget: one instruction per 16 bytes. */
    sandbox_charge(L, text.len / 16);
    if (t->on != NULL) {
        t->on->output(t->arg, kind, text, columns);
    } else if (t->node_request != NULL) {
        return emit_to_caller(L, t, kind, text);
    }
    /* The task is paused if its client is not keeping up with the output. */
    if (t->paused && lua_isyieldable(L)) {
        t->state = TASK_BLOCKED;
        return lua_yieldk(L, 0, 0, emit_done);
    }
    return 0;
}

/* Implements host.respond(text), which appends to the JSON response of the running node command. */
static int host_respond(lua_State *L)
{
    struct buf *response = &task_current(L)->response;
    struct span text;
    text.data = luaL_checklstring(L, 1, &text.len);
    if (response->len + text.len > SCRIPT_RESPONSE_BYTES_MAX) {
        return luaL_error(L, "the response is larger than %d MiB", SCRIPT_RESPONSE_BYTES_MAX >> 20);
    }
    buf_put(response, text.data, text.len);
    return response->failed ? luaL_error(L, "not enough memory") : 0;
}

/* Implements host.sleep(ms), which suspends the task. */
static int host_sleep(lua_State *L)
{
    struct task *t = task_current(L);
    lua_Integer ms = luaL_checkinteger(L, 1);
    luaL_argcheck(L, ms >= 0 && ms <= 7 * DAY_LENGTH_MS, 1,
                  "the duration must be between 0 and 7 days");
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "cannot sleep inside a sort or gsub callback");
    }
    t->state = TASK_SLEEPING;
    /* Sleep for at least 1 ms. A timer of 0 ms runs in the same event loop iteration, so sleep(0)
     * in a loop would block the node. */
    t->vm->scripts->env->ops->timer_start(t->timer, ms > 0 ? (uint64_t)ms : 1);
    return lua_yieldk(L, 0, 0, emit_done);
}

/* Implements host.exit(status), which ends the task. */
static int host_exit(lua_State *L)
{
    struct task *t = task_current(L);
    lua_Integer status = luaL_checkinteger(L, 1);
    luaL_argcheck(L, status >= 0 && status <= 255, 1, "the exit status must be 0 to 255");
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "cannot exit inside a sort or gsub callback");
    }
    t->exited = true;
    t->exit_status = (int)status;
    /* The coroutine is never resumed, so pcall cannot intercept the exit. */
    return lua_yield(L, 0);
}

/* Implements host.now(), which returns the wall clock time in milliseconds. */
static int host_now(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    lua_pushinteger(L, (lua_Integer)s->env->ops->wall_ms(s->env));
    return 1;
}

/* Implements host.task(), which returns the ID of the running task. */
static int host_task(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)task_current(L)->id);
    return 1;
}

/* Implements host.run_stop(), which returns the error message that has stopped the run, or "". */
static int host_run_stop(lua_State *L)
{
    lua_pushstring(L, task_current(L)->run_stop);
    return 1;
}

/* Implements host.token(), which returns a positive random number that no seed can repeat. */
static int host_token(lua_State *L)
{
    struct env *env = script_vm(L)->scripts->env;
    uint64_t random;
    env->ops->random(env, &random, sizeof random);
    lua_pushinteger(L, (lua_Integer)(random >> 12) + 1);
    return 1;
}

/* Implements host.enter_run(id, token), after which node.runs() lists the task's run. */
static int host_enter_run(lua_State *L)
{
    struct task *t = task_current(L);
    t->run_id = luaL_checkinteger(L, 1);
    t->run_token = luaL_checkinteger(L, 2);
    return 0;
}

/* Implements host.progress(), which renews a job's limits of time and instructions. */
static int host_progress(lua_State *L)
{
    struct task *t = task_current(L);
    struct env *env = t->vm->scripts->env;
    if (t->is_job) {
        t->progress_ms = env->ops->mono_ms(env) - t->started_ms;
        t->budget = SCRIPT_HOOK_INSTRUCTIONS;
    }
    return 0;
}

/* Implements host.applied(), which returns the index of this node's last committed entry. */
static int host_applied(lua_State *L)
{
    struct cluster_status status;
    cluster_status(script_cluster(L), &status);
    lua_pushinteger(L, (lua_Integer)status.applied);
    return 1;
}

/* Marks `id` in the table on top of the stack, if it is an order and has no mark yet. */
static void mark_order(lua_State *L, struct span id, bool is_new)
{
    if (id.len == 0 || store_order(script_store(L), id) == NULL) {
        return;
    }
    lua_pushlstring(L, id.data, id.len);
    lua_pushvalue(L, -1);
    bool has_mark = lua_rawget(L, -3) != LUA_TNIL;
    lua_pop(L, 1);
    if (has_mark) {
        lua_pop(L, 1);
        return;
    }
    lua_pushstring(L, is_new ? "created" : "changed");
    lua_rawset(L, -3);
}

static bool only_names_orders(enum effect_kind kind)
{
    return kind == EFFECT_KV_SET || kind == EFFECT_RESULT || kind == EFFECT_JOB ||
           kind == EFFECT_EMIT;
}

static void mark_orders_of_entry(lua_State *L, struct span entry)
{
    struct buf *scratch = &script_vm(L)->scratch;
    struct reader transactions, effects;
    struct entry_head head;
    struct entry_tx tx;
    struct effect f;
    struct error e;
    int rc = entry_open(&transactions, entry.data, entry.len, &head, &e);
    for (uint32_t i = 0; rc == 0 && i < head.transactions; i++) {
        rc = entry_next(&transactions, &tx, &e);
        if (rc != 0) {
            break;
        }
        reader_init(&effects, tx.effects.data, tx.effects.len);
        while (rc == 0 && reader_left(&effects) > 0) {
            rc = effect_decode(&effects, &f, scratch, &e);
            if (rc == 0 && !only_names_orders(f.kind)) {
                mark_order(L, f.id, f.kind == EFFECT_TAKE);
                mark_order(L, f.id2, false);
            }
        }
    }
    if (rc != 0) {
        luaL_error(L, "the log cannot be read: %s", e.message);
    }
}

/* Implements host.orders_in_log(after, last, marks), which reads a few entries of the log. */
static int host_orders_in_log(lua_State *L)
{
    lua_Integer index = luaL_checkinteger(L, 1), last = luaL_checkinteger(L, 2);
    luaL_checktype(L, 3, LUA_TTABLE);
    lua_settop(L, 3);
    for (size_t bytes = 0; index < last && bytes < LOG_SLICE_BYTES; index++) {
        struct cluster_entry entry;
        if (!cluster_entry(script_cluster(L), (uint64_t)index + 1, &entry)) {
            return 0;
        }
        if (entry.command) {
            mark_orders_of_entry(L, entry.data);
        }
        bytes += entry.data.len;
    }
    lua_pushinteger(L, index);
    return 1;
}

/* Implements host.log(level, text), which writes to the node's log under the task's or script's
 * name. */
static int host_log(lua_State *L)
{
    static const char *const names[] = { "debug", "info", "warn", "error", NULL };
    int level = luaL_checkoption(L, 1, "info", names);
    /* Log under the name of the calling task. If no task is calling, for example while the script
     * is loading, log under the name of the script. */
    const struct task *t = script_vm(L)->scripts->running;
    log_write((enum log_level)level, LOG_MODULE, "%s: %s",
              t != NULL && t->co == L ? t->name : script_vm(L)->name, luaL_checkstring(L, 2));
    return 0;
}

/* Pushes the table of decoded definitions for this state of the registry. [-0, +1] */
static void push_definition_cache(lua_State *L, lua_Integer changes)
{
    luaL_getsubtable(L, LUA_REGISTRYINDEX, "usher.script.definitions");
    if (lua_rawgeti(L, -1, changes) == LUA_TNIL) {
        lua_pop(L, 2);
        lua_createtable(L, 0, 1);
        lua_pushvalue(L, -1);
        lua_setfield(L, LUA_REGISTRYINDEX, "usher.script.definitions");
        lua_newtable(L);
        lua_pushvalue(L, -1);
        lua_rawseti(L, -3, changes);
    }
    lua_remove(L, -2);
}

/* Implements host.define(name), which returns a command's definition, or nothing if it is
 * unknown. The caller must not change the table, which is cached until the commands change. */
static int host_define(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    struct span name;
    name.data = luaL_checklstring(L, 1, &name.len);
    const struct command_def *def = registry_find(s->registry, name);
    if (def == NULL) {
        return 0;
    }
    push_definition_cache(L, (lua_Integer)registry_changes(s->registry));
    if (lua_rawgetp(L, -1, def) == LUA_TNIL) {
        struct buf *json = &script_vm(L)->scratch;
        buf_clear(json);
        command_brief_json(def, json);
        lua_json_decode(L, buf_span(json));
        lua_pushvalue(L, -1);
        lua_rawsetp(L, -4, def);
    }
    return 1;
}

/* Implements host.command_kind(name). For a command that runs as a transaction on the database,
 * returns "read" or "write". For a command that runs as a script on one node, returns "built-in" if
 * it ships with Usher, and otherwise "custom". Returns nothing for an unknown name. */
static int host_command_kind(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    const struct command_def *def = registry_find(s->registry, span_of(luaL_checkstring(L, 1)));
    if (def == NULL) {
        return 0;
    }
    if (def->kind == COMMAND_TRANSACTION) {
        lua_pushstring(L, def->read == READ_NONE ? "write" : "read");
        return 1;
    }
    bool is_built_in = command_vm(s, def) == s->shipped;
    lua_pushstring(L, is_built_in ? "built-in" : "custom");
    lua_pushstring(L, def->in_dry_run);
    return 2;
}

void script_push_definition(lua_State *L, const struct command_def *def)
{
    struct buf *json = &script_vm(L)->scratch;
    buf_clear(json);
    command_json(def, json);
    lua_json_decode(L, span_make((const char *)json->data, json->len));
}

/* The message handler of host.guard(f, ...), which is a pcall with a traceback. It replaces an
 * error value that is not a table with {message, traceback}. */
static int guard_message(lua_State *L)
{
    /* An error value that is a table describes a rejected command, and needs no traceback. */
    if (!lua_istable(L, 1)) {
        sandbox_tostring(L, 1, NULL);
        blame_author(L, L);
        luaL_traceback(L, L, NULL, /*level=*/1); /* Level 1 leaves out this handler. */
        lua_createtable(L, 2, 0);
        lua_insert(L, -3);
        lua_rawseti(L, -3, 2);
        lua_rawseti(L, -2, 1);
    }
    return 1;
}

/* Returns the results of host.guard() as pcall does: true and the values, or false and the
 * error. */
static int guard_done(lua_State *L, int status, lua_KContext context)
{
    (void)context;
    /* LUA_YIELD means that the guarded function yielded and later returned without an error. */
    if (status == LUA_OK || status == LUA_YIELD) {
        lua_pushboolean(L, 1);
        lua_replace(L, 1);
        return lua_gettop(L);
    }
    lua_pushboolean(L, 0);
    lua_insert(L, -2);
    return 2;
}

/* Implements host.guard(f, ...), a pcall that may yield and uses guard_message() as its message
 * handler. */
static int host_guard(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    int arguments = lua_gettop(L) - 1;
    /* Put the message handler at index 1, below `f`. guard_done() returns the results, whether or
     * not `f` yields. */
    lua_pushcfunction(L, guard_message);
    lua_insert(L, 1);
    int status = lua_pcallk(L, arguments, LUA_MULTRET, /*errfunc=*/1, /*ctx=*/0, guard_done);
    return guard_done(L, status, /*context=*/0);
}

int script_push_host(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "call", host_call },
        { "ask", host_ask },
        { "emit", host_emit },
        { "respond", host_respond },
        { "listens", host_listens },
        { "extended", host_extended },
        { "sleep", host_sleep },
        { "exit", host_exit },
        { "now", host_now },
        { "task", host_task },
        { "run_stop", host_run_stop },
        { "token", host_token },
        { "enter_run", host_enter_run },
        { "progress", host_progress },
        { "applied", host_applied },
        { "orders_in_log", host_orders_in_log },
        { "log", host_log },
        { "define", host_define },
        { "command_kind", host_command_kind },
        { "on", host_on },
        { "every", host_every },
        { "next", host_next },
        { "guard", host_guard },
        { "failed", host_failed },
        { "append", host_append },
        { "on_job", host_on_job },
        { "check", host_check },
        { "http", host_http },
        { "mail", host_mail },
        { "mail_sender", host_mail_sender },
        { NULL, NULL },
    };
    luaL_newlib(L, functions);
    lua_pushvalue(L, -1);
    /* The registry keeps a second reference, through which C code finds the table. */
    lua_setfield(L, LUA_REGISTRYINDEX, SCRIPT_HOST_KEY);
    return 1;
}
