/* Creates, resumes and ends tasks. scheduler.c decides when they run. */
#define LOG_MODULE "script"
#include "script/tasks/task.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/mem.h"
#include "command/permission.h"
#include "sandbox/blame.h"
#include "sandbox/cpu_profile.h"
#include "sandbox/lua_json.h"
#include "script/tasks/await.h"
#include "script/tasks/task_reason.h"

static const char *const state_names[] = { "ready",    "running", "calling",
                                           "sleeping", "blocked", "done" };

const char *task_state_name(int state) { return state_names[state]; }

static void on_timer(void *arg) { task_wake(arg); }

/* Returns true if the VM may start another task. Each plugin has its own limit, and all other VMs
 * share one. */
static bool below_task_limit(const struct vm *vm)
{
    return vm->kind == VM_PLUGIN ? vm->tasks < PLUGIN_TASKS_MAX
                                 : vm->scripts->script_tasks < SCRIPT_TASKS_MAX;
}

struct task *task_new(struct vm *vm, struct session *session, const char *name,
                      const struct policy_user *user)
{
    struct scripts *s = vm->scripts;
    bool may_start = !s->halting && below_task_limit(vm);
    struct task *t = may_start ? mem_zalloc(sizeof *t) : NULL;
    if (t == NULL) {
        return NULL;
    }
    t->vm = vm;
    t->session = session;
    t->id = ++s->next_id;
    t->started_ms = s->env->ops->mono_ms(s->env);
    (void)snprintf(t->name, sizeof t->name, "%s", name);
    t->state = TASK_BLOCKED;
    t->budget = vm->kind == VM_PLUGIN ? PLUGIN_INSTRUCTIONS_MAX : s->instructions_max;
    t->user = vm->kind == VM_PLUGIN ? *vm->user : *user;
    t->timer = s->env->ops->timer_new(s->env, on_timer, t);
    t->ref = LUA_NOREF;
    LIST_PUSH(&s->tasks, t);
    vm->tasks++;
    s->script_tasks += vm->kind != VM_PLUGIN;
    return t;
}

void task_drop(struct task *t)
{
    struct vm *vm = t->vm;
    struct scripts *s = vm->scripts;
    ASSERT(s->running != t);
    if (vm->paused == t) {
        vm->paused = NULL;
    }
    if (t->throttled) {
        QUEUE_REMOVE(&s->throttled, t, queue_next);
    } else if (t->state == TASK_READY) {
        QUEUE_REMOVE(&s->run_queue, t, queue_next);
    }
    if (t->await != NULL) {
        /* Detach the pending operation from the task, and try to cancel the operation. If that is
         * not possible, the operation's completion callback frees t->await later. */
        t->await->task = NULL;
        /* `request.impl` is set if the pending operation is a submitted command. */
        if (t->await->pending && t->await->request.impl != NULL) {
            /* Cancel the request, so that its callback never runs. If the request has started a
             * node command, that command is stopped too. */
            s->sink.cancel(s->sink.service, &t->await->request);
            t->await->pending = false;
        } else if (t->await->pending && t->await->cancel != NULL) {
            t->await->cancel(s, t->await);
            t->await->pending = false;
        }
        if (!t->await->pending) {
            await_free(t->await);
        }
    }
    if (t->end_feeds != NULL) {
        t->end_feeds(t);
    }
    LIST_UNLINK(&s->tasks, t);
    if (t->timer != NULL) {
        s->env->ops->timer_free(t->timer);
    }
    /* Drop the reference to the coroutine, but do not close the coroutine. Closing it would run the
     * script's __close handlers. */
    luaL_unref(vm->sandbox.L, LUA_REGISTRYINDEX, t->ref);
    ASSERT(vm->tasks > 0);
    vm->tasks--;
    s->script_tasks -= vm->kind != VM_PLUGIN;
    /* Close the VM later, because the caller may still be using its Lua state. */
    if (vm->retired && vm->tasks == 0) {
        s->sweep = true;
        schedule_tasks(s);
    }
    buf_free(&t->response);
    buf_free(&t->rejection);
    mem_free(t);
}

void task_wake(struct task *t)
{
    if (t->state == TASK_CALLING || t->state == TASK_SLEEPING || t->state == TASK_BLOCKED) {
        task_start(t);
    }
}

/* ---- How a task ends ------------------------------------------------------------ */

/* Records an error for the `scripts` command to show, if its code indicates a bug in the script or
 * an exceeded limit. Other codes are deliberate rejections by the script's commands. */
static void note_error(struct vm *vm, const struct error *e)
{
    if (e->code == ERR_BADARG || e->code == ERR_LIMIT || e->code == ERR_INTERNAL) {
        vm->errors++;
        vm->scripts->errors++;
        (void)snprintf(vm->last_error, sizeof vm->last_error, "%s", e->message);
    }
}

/* Reports a task's result to its client or owner, and frees the task. If the task belongs to a
 * plugin, the plugin's secrets are removed from the error. */
static void finish_task(struct task *t, int status, const struct error *e, struct span traceback)
{
    struct error redacted;
    t->state = TASK_DONE;
    if (status != 0) { /* The response now takes the members of the error. */
        buf_free(&t->response);
    }
    if (status != 0 && e != NULL) {
        task_reason_put(t, e, &t->response);
    }
    if (e != NULL && t->vm->kind == VM_PLUGIN) {
        redacted = *e;
        vm_redact(t->vm, (char *)t->response.data, t->response.len);
        vm_redact(t->vm, redacted.message, strlen(redacted.message));
        vm_redact(t->vm, redacted.hint, strlen(redacted.hint));
        e = &redacted;
    }
    /* Record the error for the `scripts` command, unless the task runs code that a client has sent
     * (such a task has a session). */
    if (status != 0 && e != NULL && e->code != 0 && t->session == NULL) {
        note_error(t->vm, e);
    }
    if (t->node_request != NULL) {
        struct span json = status != 0 && t->response.failed ? SPAN_EMPTY : buf_span(&t->response);
        struct error exit_error;
        if (status != 0 && e == NULL) { /* exit(n) provides a status but no error, so create one. */
            (void)error_set(&exit_error, ERR_BADARG, "the command ended with exit(%d)", status);
            e = &exit_error;
        }
        /* Otherwise the node command returns its response as a JSON string. */
        if (status == 0 && lua_gettop(t->co) > 0 && lua_type(t->co, -1) == LUA_TSTRING) {
            json.data = lua_tolstring(t->co, -1, &json.len);
        }
        struct request *r = t->node_request;
        t->node_request = NULL;
        struct request_sink *sink = &t->vm->scripts->sink;
        sink->answer(sink->service, r, status == 0 ? 0 : e->code, e, json);
    } else if (t->on != NULL) {
        t->on->done(t->arg, status, e, traceback);
    }
    task_drop(t);
}

/* Sends the client an "exit" message with the status that the script passed to exit(). The task's
 * final status alone does not show that exit() was called. For example, the status is 0 both after
 * exit(0) and after a normal end. */
static void report_exit(struct task *t)
{
    char status[16];
    if (t->session != NULL && t->on != NULL) {
        (void)snprintf(status, sizeof status, "%d", t->exit_status);
        t->on->output(t->arg, "exit", span_of(status), span_make("", 0));
    }
}

static void finish_error(struct task *t, struct error *e)
{
    finish_task(t, /*status=*/1, e, /*traceback=*/span_make("", 0));
}

/* Copies a string field of the error table on top of the stack. Returns false if there is no such
 * string. */
static bool error_field(lua_State *L, const char *key, char *out, size_t cap)
{
    lua_pushstring(L, key);
    lua_rawget(L, -2);
    bool found = lua_type(L, -1) == LUA_TSTRING;
    if (found) {
        (void)snprintf(out, cap, "%s", lua_tostring(L, -1));
    }
    lua_pop(L, 1);
    return found;
}

/* Replaces the error value on top of a coroutine's stack with a string. Argument 1 is the
 * coroutine. The conversion can call a script's __tostring metamethod, so this function must run
 * under vm_budgeted(). */
static int describe_error(lua_State *L)
{
    lua_State *co = lua_touserdata(L, 1);
    lua_xmove(co, L, 1);
    blame_author(L, co);
    push_runtime(L, "error_text");
    lua_insert(L, -2);
    lua_call(L, 1, 1);
    lua_xmove(L, co, 1);
    return 0;
}

/* Adds a hint if the script called a command as a global function, such as `hold(1)`. The
 * name is parsed from `raised`, the text of the error (lua/node/scripts/globals.lua). */
static void hint_at_command(const struct scripts *s, const char *raised, struct error *e)
{
    static const char prefix[] = "there is no global '";
    char command_name[64] = "", lua_name[64] = "";
    const char *at = strstr(raised, prefix);
    if (at == NULL || sscanf(at + sizeof prefix - 1, "%63[A-Za-z0-9_]", command_name) != 1) {
        return;
    }
    (void)snprintf(lua_name, sizeof lua_name, "%s", command_name);
    /* A command name has hyphens where its Lua name has underscores. */
    for (char *c = command_name; *c != 0; c++) {
        *c = *c == '_' ? '-' : *c;
    }
    if (registry_find(s->registry, span_of(command_name)) != NULL) {
        error_hint(e, "it is a command: write usher.%s{...} in Lua, or `%s ...` in the console",
                   lua_name, command_name);
    }
}

#define RUNTIME_FILE "node/scripts/runtime.lua"

/* Replaces an error's location with the line in the user's script, if the location is inside the
 * script runtime. When a C function raises an error, Lua prefixes the message with the "FILE:LINE:
 * " of the Lua code that called the function. That code is often part of the runtime. */
static void use_script_location(lua_State *co, const char *raised, struct error *e)
{
    const char *after_location = strstr(raised, ": ");
    lua_Debug frame;
    /* Do nothing unless the message starts with RUNTIME_FILE and a colon. The length of that prefix
     * equals `sizeof RUNTIME_FILE`, because `sizeof` includes the NUL. */
    if (after_location == NULL || strncmp(raised, RUNTIME_FILE ":", sizeof RUNTIME_FILE) != 0) {
        return;
    }
    /* Use the innermost stack frame that has a line number and is outside the runtime. */
    for (int level = 0; lua_getstack(co, level, &frame) && lua_getinfo(co, "Sl", &frame); level++) {
        if (frame.currentline > 0 && strcmp(frame.short_src, RUNTIME_FILE) != 0) {
            (void)error_set(e, e->code, "%s:%d%s", frame.short_src, frame.currentline,
                            after_location);
            return;
        }
    }
}

/* The instruction limit for an error value's __tostring metamethod. The metamethod cannot yield, so
 * the limit allows only a few milliseconds of work. */
#define DESCRIBE_INSTRUCTIONS 1000000

/* Fills `e` from the error value on top of a task's stack. If the value is a table with a `code`
 * field, its code, message and hint are copied. Any other value is converted to text. */
static void describe_raised(struct task *t, struct error *e)
{
    lua_State *co = t->co;
    char code[32], message[ERROR_MESSAGE_BYTES], hint[ERROR_HINT_BYTES];
    if (lua_istable(co, -1) && lua_checkstack(co, 4) &&
        error_field(co, "code", code, sizeof code)) {
        int known_code = error_from_wire(code, strlen(code));
        bool has_message = error_field(co, "message", message, sizeof message);
        (void)error_set(e, known_code != 0 ? known_code : ERR_INTERNAL, "%s",
                        has_message ? message : "rejected");
        if (error_field(co, "hint", hint, sizeof hint)) {
            error_hint(e, "%s", hint);
        }
        task_reason_keep_raised(t, e);
        return;
    }
    /* Convert the value to text. Save the sandbox's `no_memory` flag first, because vm_budgeted()
     * resets the flag. */
    bool no_memory = t->vm->sandbox.no_memory;
    bool is_table = lua_istable(co, -1);
    int failure = vm_budgeted(t->vm, describe_error, co, DESCRIBE_INSTRUCTIONS, e);
    /* For a table, the conversion may have run the plugin's own __tostring metamethod, so charge
     * the plugin for the CPU time. */
    if (is_table && t->vm->kind == VM_PLUGIN) {
        task_charge_slice(t);
    }
    if (failure == ERR_LIMIT) { /* The conversion exceeded its budget, and `e` already says so. */
        return;
    }
    const char *text = failure == 0 ? lua_tostring(co, -1) : NULL;
    /* Report ERR_LIMIT if memory ran out, either in the script or during the conversion. */
    no_memory |= t->vm->sandbox.no_memory;
    const char *fallback = no_memory ? "not enough memory" : "an error without a message";
    (void)error_set(e, no_memory ? ERR_LIMIT : ERR_BADARG, "%s", text != NULL ? text : fallback);
    if (text != NULL) {
        use_script_location(co, text, e);
        hint_at_command(t->vm->scripts, text, e);
    }
    if (no_memory && t->vm->kind != VM_PLUGIN) {
        error_hint(e, "keep less data at once, or raise `script_memory_bytes` in the profile");
    }
}

/* Returns the traceback of the coroutine in argument 1. Call this function in protected mode. */
static int make_traceback(lua_State *L)
{
    luaL_traceback(L, lua_touserdata(L, 1), NULL, 0);
    return 1;
}

/* Copies a Lua traceback to `out`, without the frames of built-in Lua files and of the functions in
 * C that those have called. */
static void trim_traceback(const char *text, struct buf *out)
{
    static const char chunk[] = "in local 'chunk'";
    const char *line = strchrnul(text, '\n');
    const char *held = line; /* The frames from here on wait for a frame that names a file. */
    buf_put(out, text, (size_t)(line - text));
    size_t heading_len = out->len;
    while (*line != 0) {
        const char *end = strchrnul(line + 1, '\n'), *file = line + strspn(line, "\n\t");
        if (*file != '(' && strncmp(file, "[C]", strlen("[C]")) != 0) {
            buf_put(out, held, blame_is_builtin(file) ? 0 : (size_t)(end - held));
            held = end;
        }
        line = end;
    }
    /* The runtime calls the user's script through a local variable named `chunk`. Show that frame
     * in the traceback as "in main chunk". */
    size_t chunk_len = sizeof chunk - 1;
    if (out->len >= heading_len + chunk_len &&
        memcmp(out->data + out->len - chunk_len, chunk, chunk_len) == 0) {
        out->len -= chunk_len;
        buf_put_str(out, "in main chunk");
    } else if (out->len == heading_len) {
        out->len = 0;
    }
}

/* Ends a task that has raised an error. The error is reported with a traceback, unless the raised
 * value is a table, which is how a script rejects a request on purpose. */
static void finish_raised(struct task *t)
{
    struct error e;
    lua_State *L = t->vm->sandbox.L;
    bool is_error_table = lua_istable(t->co, -1);
    if (t->vm->sandbox.no_memory && t->vm->kind == VM_PLUGIN) {
        /* Name the source line at which a budget check last found high memory use. If no such line
         * was recorded, name the plugin. */
        const char *location = t->vm->sandbox.high_memory_at;
        (void)error_set(&e, ERR_LIMIT, "%s: the plugin exceeded its memory limit of %u MiB",
                        location[0] != 0 ? location : t->vm->name, PLUGIN_MEMORY_BYTES_MAX >> 20);
    } else {
        describe_raised(t, &e);
    }
    /* Build the traceback in protected mode, because doing so may run out of memory. */
    lua_pushcfunction(L, make_traceback);
    lua_pushlightuserdata(L, t->co);
    bool has_traceback = lua_pcall(L, 1, 1, 0) == LUA_OK;
    const char *text = has_traceback && !is_error_table ? lua_tostring(L, -1) : NULL;
    struct buf trace = BUF_INIT;
    trim_traceback(text != NULL ? text : "", &trace);
    finish_task(t, /*status=*/1, &e, span_make((const char *)trace.data, trace.len));
    buf_free(&trace);
    lua_pop(L, 1);
}

void task_fail(struct task *t, int status, const struct error *e)
{
    t->failed_early = true;
    t->exit_status = status;
    t->early = *e;
    task_start(t);
}

void task_kill(struct task *t, const char *why)
{
    (void)snprintf(t->kill_reason, sizeof t->kill_reason, "%s", why);
    t->ending = true;
    if (t->state != TASK_RUNNING && t->state != TASK_READY) {
        task_start(t); /* The task's `done` callback must not run before task_kill() returns. */
    }
}

/* ---- Running ---------------------------------------------------------------------- */

/* Moves a task to its next state after lua_resume() has returned `rc` and left `results` values on
 * the task's stack. */
static void finish_slice(struct task *t, int rc, int results)
{
    struct sandbox *sb = &t->vm->sandbox;
    struct error e;
    t->budget -= sb->spent < t->budget ? sb->spent : t->budget;
    t->used += sb->spent;
    if (rc == LUA_OK) {
        finish_task(t, 0, NULL, span_make("", 0));
    } else if (rc == LUA_YIELD && t->exited) {
        report_exit(t);
        finish_task(t, t->exit_status, NULL, span_make("", 0));
    } else if (sb->over) { /* The instruction budget is used up. */
        (void)vm_budget_error(t->vm, &e);
        finish_error(t, &e);
    } else if (rc == LUA_YIELD) {
        lua_pop(t->co, results);
        t->args = 0;
        /* A task whose time slice ran out, or that was killed, goes back into the run queue. Any
         * other task yielded to wait for something, and has already set its own state. */
        if (sb->sliced || t->ending) {
            task_start(t);
        } else {
            ASSERT(t->state != TASK_RUNNING);
        }
    } else {
        finish_raised(t);
    }
}

void task_run_slice(struct task *t)
{
    struct vm *vm = t->vm;
    struct scripts *s = vm->scripts;
    struct error e;
    if (t->failed_early) {
        e = t->early;
        finish_task(t, t->exit_status, &e, span_make("", 0));
        return;
    }
    if (t->ending) {
        (void)error_set(&e, ERR_CANCELED, "%s", t->kill_reason);
        finish_error(t, &e);
        return;
    }
    vm_update_memory_limit(vm);
    if ((vm->paused != NULL && vm->paused != t) ||
        (vm->kind != VM_PLUGIN && collector_take_turn(&vm->collector, &vm->sandbox))) {
        task_start(t);
        return;
    }
    int results = 0;
    t->state = TASK_RUNNING;
    s->running = t;
    vm->sandbox.slice = SCRIPT_SLICE_INSTRUCTIONS;
    vm->sandbox.slice_ns = SCRIPT_SLICE_NS;
    sandbox_arm(&vm->sandbox, t->co, t->budget);
    cpu_profile_begin(t->node_request != NULL ? "command" : "task", t->name, NULL);
    int rc = lua_resume(t->co, NULL, t->args, &results);
    cpu_profile_end(t->co);
    sandbox_disarm(t->co);
    s->running = NULL;
    vm->paused = vm->sandbox.is_paused ? t : NULL;
    if (vm->kind == VM_PLUGIN) {
        task_charge_slice(t);
    }
    t->resumed = true;
    finish_slice(t, rc, results);
}

struct task *task_current(lua_State *L)
{
    struct task *t = script_vm(L)->scripts->running;
    if (t == NULL || t->co != L) {
        luaL_error(L, script_vm(L)->loading
                          ? "a script cannot run commands or wait while it is loading; do that in "
                            "on(\"start\", function() ... end)"
                          : "this function cannot be called from a nested coroutine");
    }
    return t;
}

struct call_build {
    struct task *t;
    const char *name;
    int fn;
    struct span text;
    const struct policy_user *user;
};

/* Creates the coroutine for task_call(). Runs in protected mode. */
static int build_call(lua_State *L)
{
    const struct call_build *b = lua_touserdata(L, 1);
    b->t->co = lua_newthread(L);
    b->t->ref = luaL_ref(L, LUA_REGISTRYINDEX);
    /* Set up the coroutine to call runtime[b->name](fn, text, ctx). `fn` and `text` are the
     * arguments of task_call(), and `ctx` describes the user. */
    push_runtime(L, b->name);
    lua_rawgeti(L, LUA_REGISTRYINDEX, b->fn);
    lua_pushlstring(L, b->text.data, b->text.len);
    push_context(L, b->user);
    lua_xmove(L, b->t->co, 4);
    b->t->args = 3;
    return 0;
}

struct task *task_call(struct vm *vm, const char *task_name, const char *name, int fn,
                       struct span text, const struct policy_user *user,
                       const struct task_events *on, void *arg)
{
    struct error e;
    struct task *t = task_new(vm, NULL, task_name, user);
    if (t == NULL) {
        return NULL;
    }
    t->on = on;
    t->arg = arg;
    struct call_build b = { t, name, fn, text, user };
    if (vm_protected(vm, build_call, &b, &e) == 0) {
        task_start(t);
    } else {
        task_fail(t, /*status=*/1, &e);
    }
    return t;
}

/* ---- Users ----------------------------------------------------------------------------------- */

void user_copy_init(struct user_copy *copy, const struct policy_user *user)
{
    size_t n = 0;
    while (user->roles != NULL && user->roles[n] != NULL) {
        n++;
    }
    copy->name = mem_must_strndup(user->name.data != NULL ? user->name.data : "", user->name.len);
    copy->roles = mem_must_alloc((n + 1) * sizeof *copy->roles);
    for (size_t i = 0; i < n; i++) {
        copy->roles[i] = mem_must_strndup(user->roles[i], strlen(user->roles[i]));
    }
    copy->roles[n] = NULL;
    copy->user = *user;
    copy->user.name = span_make(copy->name, user->name.len);
    copy->user.roles = (const char *const *)copy->roles;
}

void user_copy_free(struct user_copy *copy)
{
    for (char **role = copy->roles; *role != NULL; role++) {
        mem_free(*role);
    }
    mem_free(copy->roles);
    mem_free(copy->name);
}

void push_context(lua_State *L, const struct policy_user *user)
{
    lua_newtable(L);
    lua_newtable(L);
    lua_pushlstring(L, user->name.data != NULL ? user->name.data : "", user->name.len);
    lua_setfield(L, -2, "name");
    lua_pushstring(L, access_name(user_nearest_level(user)));
    lua_setfield(L, -2, "access");
    if (user->staff_role != STAFF_UNSET) {
        lua_pushstring(L, staff_role_name(user->staff_role));
        lua_setfield(L, -2, "staff_role");
    }
    lua_newtable(L);
    for (lua_Integer i = 0; user->roles != NULL && user->roles[i] != NULL; i++) {
        lua_pushstring(L, user->roles[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "roles");
    lua_setfield(L, -2, "user");
}
