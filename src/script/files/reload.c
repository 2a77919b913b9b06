/* Implements `scripts reload`.
 *
 * It reads all node scripts on a background thread and loads them in time slices while the old ones
 * keep running. The new scripts replace the old ones only if all of them load; otherwise the error
 * gives the file and line. At the swap, the events queued for an old handler move to the
 * corresponding new one, and the tasks of the old scripts are killed.
 *
 * Only one reload runs at a time. The command in lua/commands/node/scripts.lua drives the steps. If
 * that command is killed, the next reload starts over. */
#define LOG_MODULE "script"
#include "base/assert.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "script/files/node_scripts.h"
#include "script/hooks/hooks.h"
#include "script/tasks/task.h"

struct reload {
    struct scripts *s;
    struct env_job job;
    struct env *env;
    struct await *await;
    const struct script_file *files;
    size_t count, at;
    struct buf *texts;
    struct vm **vms;
    struct script_load load;
    uint64_t owner; /* ID of the task that started the reload. */
    bool busy, begun;
    int code;
    struct error error;
};

static void reload_drop(struct reload *r)
{
    for (size_t i = 0; i < r->count; i++) {
        buf_free(&r->texts[i]);
        if (r->vms[i] != NULL) {
            vm_retire(r->vms[i]);
        }
    }
    mem_free(r->texts);
    mem_free(r->vms);
    mem_free(r);
}

void reload_free(struct scripts *s)
{
    struct reload *r = s->reload;
    s->reload = NULL;
    if (r != NULL) {
        ASSERT(!r->busy);
        reload_drop(r);
    }
}

static void reload_run(struct env_job *job)
{
    struct reload *r = job->arg;
    for (size_t i = 0; i < r->count && r->code == 0; i++) {
        r->code = script_read(r->env, &r->files[i], &r->texts[i], &r->error);
    }
}

static void reload_read(struct env_job *job)
{
    struct reload *r = job->arg;
    r->busy = false;
    r->await->code = r->code;
    r->await->error = r->error;
    await_ready(r->await);
}

/* Pushes true if `code` is 0, and otherwise nil, message, code. Returns the number of values. */
static int push_outcome(lua_State *L, int code, const struct error *e)
{
    if (code == 0) {
        lua_pushboolean(L, 1);
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, e->message);
    lua_pushstring(L, error_wire(code));
    return 3;
}

static int read_done(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    (void)status, (void)context;
    struct error e = a->error;
    int code = a->code;
    t->await = NULL;
    await_free(a);
    return push_outcome(L, code, &e);
}

static bool task_exists(const struct scripts *s, uint64_t id)
{
    for (const struct task *t = s->tasks; t != NULL; t = t->next) {
        if (t->id == id) {
            return true;
        }
    }
    return false;
}

static int reload_begin(lua_State *L, struct scripts *s, struct task *t)
{
    if (s->reload != NULL && (s->reload->busy || task_exists(s, s->reload->owner))) {
        return luaL_error(L, "a reload is already in progress");
    }
    reload_free(s);
    struct reload *r = mem_zalloc(sizeof *r);
    struct await *a = await_new(t);
    struct buf *texts = mem_zalloc((s->files_count + 1) * sizeof *texts);
    struct vm **vms = mem_zalloc((s->files_count + 1) * sizeof(struct vm *));
    if (r == NULL || a == NULL || texts == NULL || vms == NULL) {
        mem_free(r);
        mem_free(a);
        mem_free(texts);
        mem_free(vms);
        return luaL_error(L, "out of memory");
    }
    *r = (struct reload){ .s = s,
                          .env = s->env,
                          .await = a,
                          .files = s->files,
                          .count = s->files_count,
                          .texts = texts,
                          .vms = vms,
                          .owner = t->id };
    r->job = (struct env_job){ .run = reload_run, .done = reload_read, .arg = r };
    r->busy = true;
    s->reload = r;
    s->env->ops->job(s->env, &r->job);
    return await_yield(L, a, read_done);
}

/* Loads the new scripts for one time slice. Returns to Lua true when all are loaded, false if it
 * must be called again, or nil, message, code. */
static int reload_step(lua_State *L, struct scripts *s)
{
    struct reload *r = s->reload;
    struct error e;
    int code = 0;
    error_clear(&e);
    if (r->at == r->count) {
        lua_pushboolean(L, 1);
        return 1;
    }
    if (!r->begun) {
        const struct buf *text = &r->texts[r->at];
        r->begun = true;
        code = script_load_begin(s, &s->files[r->at],
                                 span_make((const char *)text->data, text->len), &r->load, &e);
        r->vms[r->at] = r->load.vm;
    }
    code = code != 0 ? code : script_load_step(&r->load, false, &e);
    if (code != 0) {
        s->reload = NULL;
        reload_drop(r);
        return push_outcome(L, code, &e);
    }
    if (r->load.done) {
        r->at++;
        r->begun = false;
    }
    lua_pushboolean(L, 0);
    return 1;
}

static void retire_old(struct scripts *s, struct vm *old, struct vm *new_vm)
{
    hooks_move(old, new_vm);
    vm_retire(old);
    for (struct task *t = s->tasks; t != NULL; t = t->next) {
        if (t->vm == old) {
            task_kill(t, "its script was reloaded");
        }
    }
}

/* Replaces the old scripts with the new ones, and restores the old ones if the new commands cannot
 * be registered. Returns to Lua true, or nil, message, code. */
static int reload_swap(lua_State *L, struct scripts *s)
{
    struct reload *r = s->reload;
    struct error e;
    error_clear(&e);
    for (size_t i = 0; i < r->count; i++) {
        struct vm *old = s->files[i].vm;
        s->files[i].vm = r->vms[i];
        s->files[i].vm->loading = false;
        r->vms[i] = old; /* The old state is retired below. */
        if (old != NULL) {
            old->loading = true;
        }
    }
    int code = commands_publish(s, &e);
    for (size_t i = 0; i < r->count; i++) {
        if (code != 0) { /* Roll back to the old state. */
            struct vm *good = r->vms[i];
            r->vms[i] = s->files[i].vm;
            r->vms[i]->loading = true;
            s->files[i].vm = good;
            if (good != NULL) {
                good->loading = false;
            }
            continue;
        }
        s->files[i].error[0] = 0;
        hooks_activate(s->files[i].vm);
        if (r->vms[i] != NULL) {
            retire_old(s, r->vms[i], s->files[i].vm);
            r->vms[i] = NULL;
        }
    }
    if (code != 0) {
        (void)commands_publish(s, NULL);
    }
    s->reload = NULL;
    reload_drop(r);
    return push_outcome(L, code, &e);
}

static void ignore_output(void *arg, const char *kind, struct span text, struct span columns)
{
    (void)arg, (void)kind, (void)text, (void)columns;
}

static void on_reloaded(void *arg, int status, const struct error *e, struct span traceback)
{
    (void)arg, (void)traceback;
    if (status == 0) {
        log_info("SIGHUP: reloaded all scripts");
    } else {
        log_error("SIGHUP: %s", e->message);
    }
}

void scripts_reload(struct scripts *s)
{
    static const struct task_events events = { .output = ignore_output, .done = on_reloaded };
    struct error e;
    error_clear(&e);
    if (s->own == NULL) {
        s->own = scripts_session_new(s, &s->user, &e);
    }
    if (s->own == NULL || scripts_line(s->own, span_of("scripts reload"), &events, s) == NULL) {
        log_error("SIGHUP: cannot reload the scripts: %s",
                  e.code != 0 ? e.message : "out of memory");
    }
}

/* Implements node.reload(step), where step is "read", "step" or "swap". */
int node_reload(lua_State *L)
{
    static const char *const steps[] = { "read", "step", "swap", NULL };
    struct scripts *s = script_vm(L)->scripts;
    struct task *t = task_current(L);
    int step = luaL_checkoption(L, 1, NULL, steps);
    if (step == 0) {
        return reload_begin(L, s, t);
    }
    if (s->reload == NULL || s->reload->owner != t->id || s->reload->busy) {
        return luaL_error(L, "this task has not started a reload");
    }
    return step == 1 ? reload_step(L, s) : reload_swap(L, s);
}
