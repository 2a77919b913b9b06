/* Implements `reload` and `scripts reload`. Both read the configuration file on a background
 * thread. Each command updates a different set of keys in the profile, which is the section of the
 * configuration file that the node uses.
 *
 * `scripts reload` reads the list of scripts from the profile again, reads the scripts on a
 * background thread, and loads them in time slices while the old ones keep running. The new scripts
 * replace the old ones only if all of them load; otherwise the error gives the file and line. When
 * the scripts are replaced, the events queued for an old handler move to the corresponding new one,
 * and the tasks of the old scripts are killed.
 *
 * Only one reload runs at a time. The command in lua/features/sessions/node/commands/scripts.lua
 * drives the steps. If that command is killed, the next reload starts over. */
#define LOG_MODULE "script"
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/mem.h"
#include "sandbox/lua_fields.h"
#include "script/config.h"
#include "script/files/node_scripts.h"
#include "script/hooks/hooks.h"
#include "script/live_profile.h"
#include "script/output_files.h"
#include "script/tasks/task.h"

struct reload {
    struct scripts *s;
    struct env_job job;
    struct env *env;
    struct await *await;
    struct script_file *files; /* The new scripts, or the old ones after the swap. */
    size_t count, at; /* The number of scripts in `files`, and the index of the one being loaded. */
    struct buf *texts; /* The text of each new script. */
    size_t texts_count;
    enum config_part part;
    struct config *profile;     /* The node's new configuration, or NULL if none was read. */
    struct error profile_error; /* Why the profile could not be read, if its code is not 0. */
    struct script_load load;
    uint64_t owner; /* ID of the task that started the reload. */
    bool busy, begun;
    int code;
    struct error error;
};

void profile_free(struct config *config)
{
    if (config != NULL) {
        config_free(config);
    }
    mem_free(config);
}

const struct config *scripts_profile(const struct scripts *s)
{
    return s->reloaded != NULL ? s->reloaded : s->config;
}

/* Switches the node to the newly read configuration in r->profile, and takes ownership of it. Also
 * updates the scripts' resource limits and the JSON copy of the configuration. Does nothing if
 * r->profile is NULL. */
static void adopt_profile(struct scripts *s, struct reload *r)
{
    if (r->profile == NULL) {
        return;
    }
    profile_free(s->reloaded);
    s->reloaded = r->profile;
    r->profile = NULL;
    s->memory_max = (size_t)s->reloaded->script_memory_bytes;
    s->instructions_max = s->reloaded->script_instructions;
    file_queue_set_limit(s->out, s->reloaded->script_file_bytes);
    char *json = mem_strndup((const char *)s->reloaded->json.data, s->reloaded->json.len);
    if (json != NULL) {
        mem_free(s->config_json);
        s->config_json = json;
    }
    live_profile_rebuild(s);
}

/* Frees the state of a reload, and marks any script VMs that it still owns for closing. */
static void reload_drop(struct reload *r)
{
    for (size_t i = 0; i < r->texts_count; i++) {
        buf_free(&r->texts[i]);
    }
    for (size_t i = 0; i < r->count; i++) {
        if (r->files[i].vm != NULL) {
            vm_retire(r->files[i].vm);
        }
    }
    mem_free(r->texts);
    profile_free(r->profile);
    script_files_free(r->files, r->count);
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

/* Reads the configuration file again into r->profile, or sets r->profile_error if the file is
 * invalid. Does nothing if the node's profile did not come from a file. Runs on the background
 * thread. */
static void read_profile(struct reload *r)
{
    const struct config *running = scripts_profile(r->s);
    if (running == NULL || running->file == NULL) {
        return;
    }
    r->profile = mem_must_alloc(sizeof *r->profile);
    if (config_reload(running, r->part, r->profile, &r->profile_error) != 0) {
        mem_free(r->profile);
        r->profile = NULL;
    }
}

/* Reads the profile. For `scripts reload`, it also reads the scripts that the profile lists. If the
 * profile cannot be read, the current list of scripts is used. Runs on the background thread. */
static void reload_run(struct env_job *job)
{
    struct reload *r = job->arg;
    read_profile(r);
    if (r->part == CONFIG_SETTINGS) {
        return;
    }
    /* r->files starts as the current list of scripts. Replace it with the new profile's list. */
    if (r->profile != NULL) {
        script_files_free(r->files, r->count);
        r->files = script_files_new((const char *const *)r->profile->scripts, &r->count);
    }
    r->texts = r->files != NULL ? mem_zalloc(r->count * sizeof *r->texts) : NULL;
    if (r->texts == NULL) {
        r->code = error_set(&r->error, ERR_NOMEM, "out of memory");
        return;
    }
    r->texts_count = r->count;
    for (size_t i = 0; i < r->count && r->code == 0; i++) {
        r->code = script_read(r->env, &r->files[i], &r->texts[i], &r->error);
        r->files[i].text_hash = hash64(r->texts[i].data, r->texts[i].len);
    }
}

static void on_scripts_read(struct env_job *job)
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

/* Resumes the reloading task after the files were read. On success, Lua receives true. If the
 * scripts were read but the profile was not, an error message follows as a second value. On
 * failure, Lua receives nil, message, code. */
static int read_done(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    (void)status, (void)context;
    struct error e = a->error;
    int code = a->code;
    t->await = NULL;
    await_free(a);
    const struct reload *r = t->vm->scripts->reload;
    if (code == 0 && r->profile_error.code != 0) {
        lua_pushboolean(L, 1);
        lua_pushstring(L, r->profile_error.message);
        return 2;
    }
    return push_outcome(L, code, &e);
}

/* Copies the strings in `texts` into a Lua list, and stores the list as table[name] in the table on
 * top of the stack. The array `texts` ends with a NULL pointer. MAY_RAISE */
static void set_list(lua_State *L, const char *name, char *const *texts)
{
    lua_newtable(L);
    for (lua_Integer i = 0; texts[i] != NULL; i++) {
        lua_pushstring(L, texts[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_setfield(L, -2, name);
}

/* Resumes the `reload` command after the configuration file has been read, and applies the new
 * settings. On success, Lua receives a table with three fields:
 * - `reloaded` lists the configuration keys whose new values are now in effect.
 * - `need_restart` lists the changed keys that take effect only after a restart.
 * - `closed` is the number of connections that the reload closed.
 * On failure, Lua receives nil, message, code, hint. */
static int settings_done(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    struct await *a = await_end(L);
    struct scripts *s = script_vm(L)->scripts;
    struct reload *r = s->reload;
    size_t closed = 0;
    /* The profile is the section of the configuration file that this node uses. */
    a->error = r->profile_error;
    a->code = a->error.code;
    if (a->code == 0) {
        bool cannot_reload = r->profile == NULL || s->apply_profile == NULL;
        a->code = cannot_reload
                      ? error_set(&a->error, ERR_CONFLICT, "this node has no profile to reload")
                      : s->apply_profile(s->apply_arg, r->profile, &closed, &a->error);
    }
    if (a->code == 0) {
        adopt_profile(s, r);
    }
    reload_free(s);
    if (a->code != 0) {
        return await_error(L, a);
    }
    await_free(a);
    lua_newtable(L);
    set_list(L, "reloaded", s->reloaded->reloaded);
    set_list(L, "need_restart", s->reloaded->need_restart);
    lua_pushinteger(L, (lua_Integer)closed);
    lua_setfield(L, -2, "closed");
    return 1;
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

/* Returns a new array that lists the running scripts, and sets *count to the array's length. The
 * script files are not read. Returns NULL if memory runs out. */
static struct script_file *copy_script_list(const struct scripts *s, size_t *count)
{
    const char **paths = mem_zalloc((s->files_count + 1) * sizeof *paths);
    for (size_t i = 0; paths != NULL && i < s->files_count; i++) {
        paths[i] = s->files[i].path;
    }
    struct script_file *files = paths != NULL ? script_files_new(paths, count) : NULL;
    mem_free((void *)paths);
    return files;
}

/* Starts a reload, and suspends the task `t` while a background job reads from disk. If another
 * reload is in progress, the Lua caller gets false and must call again later. */
static int reload_begin(lua_State *L, struct scripts *s, struct task *t, enum config_part part)
{
    /* An earlier reload is still in progress if its background job is reading files (`busy`), or if
     * the task that started it (`owner`) still exists. */
    if (s->reload != NULL && (s->reload->busy || task_exists(s, s->reload->owner))) {
        lua_pushboolean(L, 0);
        return 1;
    }
    reload_free(s);
    struct reload *r = mem_zalloc(sizeof *r);
    struct await *a = await_new(t);
    if (r == NULL || a == NULL) {
        mem_free(r);
        mem_free(a);
        return luaL_error(L, "out of memory");
    }
    *r = (struct reload){ .s = s, .env = s->env, .await = a, .owner = t->id, .part = part };
    r->files = copy_script_list(s, &r->count);
    r->job = (struct env_job){ .run = reload_run, .done = on_scripts_read, .arg = r };
    r->busy = true;
    s->reload = r;
    s->env->ops->job(s->env, &r->job);
    return await_yield(L, a, part == CONFIG_SCRIPTS ? read_done : settings_done);
}

/* Loads the new scripts for one time slice. The Lua caller gets true when all scripts are loaded,
 * false if it must call again, or nil, message, code after an error. */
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
    /* r->at is the index of the current script. Loading one script can take several calls, and only
     * the first of them begins the load. */
    if (!r->begun) {
        const struct buf *text = &r->texts[r->at];
        r->begun = true;
        code = script_load_begin(s, &r->files[r->at],
                                 span_make((const char *)text->data, text->len), &r->load, &e);
        r->files[r->at].vm = r->load.vm;
    }
    if (code == 0) {
        code = script_load_step(&r->load, /*whole=*/false, &e);
    }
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

static int push_sources(lua_State *L, const struct reload *r)
{
    lua_newtable(L);
    for (size_t i = 0; i < r->texts_count; i++) {
        lua_newtable(L);
        script_set_string(L, "name", r->files[i].path);
        fields_set_span(L, "text", buf_span(&r->texts[i]));
        script_push_modules(L, buf_span(&r->files[i].modules));
        lua_setfield(L, -2, "modules");
        lua_rawseti(L, -2, luaL_len(L, -2) + 1);
    }
    return 1;
}

/* Stops a script that a reload has replaced, and kills its tasks. If s->files has a new script with
 * the same path, the queued events of the old script move to the new one. */
static void retire_old(struct scripts *s, struct script_file *old)
{
    size_t i = 0;
    while (i < s->files_count && strcmp(s->files[i].path, old->path) != 0) {
        i++;
    }
    hooks_move(old->vm, i < s->files_count ? s->files[i].vm : NULL);
    vm_retire(old->vm);
    for (struct task *t = s->tasks; t != NULL; t = t->next) {
        if (t->vm == old->vm) {
            task_kill(t, "its script was reloaded");
        }
    }
    old->vm = NULL;
}

/* Marks scripts as loading, which keeps their commands and handlers inactive, or clears that mark.
 */
static void set_loading(struct script_file *files, size_t count, bool loading)
{
    for (size_t i = 0; i < count; i++) {
        if (files[i].vm != NULL) {
            files[i].vm->loading = loading;
        }
    }
}

/* Exchanges the running scripts with the newly loaded ones, and registers the commands of the
 * scripts that are then active. */
static int exchange_scripts(struct scripts *s, struct reload *r, struct error *e)
{
    struct script_file *files = s->files;
    size_t count = s->files_count;
    s->files = r->files;
    s->files_count = r->count;
    r->files = files;
    r->count = count;
    /* Deactivate the scripts in `r`, and activate the scripts in `s`. A script is inactive while
     * its `loading` flag is set. */
    set_loading(r->files, r->count, true);
    set_loading(s->files, s->files_count, false);
    return commands_publish(s, e);
}

/* Replaces the old scripts with the new ones, and restores the old ones if the new commands cannot
 * be registered. The Lua caller gets true on success, or nil, message, code. */
static int reload_swap(lua_State *L, struct scripts *s)
{
    struct reload *r = s->reload;
    struct error e;
    error_clear(&e);
    int code = exchange_scripts(s, r, &e);
    if (code != 0) {
        (void)exchange_scripts(s, r, NULL); /* Swap them back. */
    } else {
        /* `s` now holds the new scripts, and `r` holds the old scripts. */
        for (size_t i = 0; i < s->files_count; i++) {
            hooks_activate(s->files[i].vm);
        }
        for (size_t i = 0; i < r->count; i++) {
            if (r->files[i].vm != NULL) {
                retire_old(s, &r->files[i]);
            }
        }
        hooks_reloaded(s);
        adopt_profile(s, r);
    }
    s->reload = NULL;
    reload_drop(r);
    return push_outcome(L, code, &e);
}

static void ignore_output(void *arg, const char *kind, struct span text, struct span columns)
{
    (void)arg, (void)kind, (void)text, (void)columns;
}

static void start_settings_reload(struct scripts *s);

/* Logs the outcome of the `scripts reload` that SIGHUP requested. Starts over if another signal has
 * arrived in the meantime, because the files may have changed after they were read. */
static void on_scripts_reloaded(void *arg, int status, const struct error *e, struct span traceback)
{
    struct scripts *s = arg;
    (void)traceback;
    if (status == 0) {
        log_info("SIGHUP: reloaded all scripts");
    } else {
        log_error("SIGHUP: %s", e->message);
    }
    /* `reload_signals` includes the SIGHUP that was just handled. If more signals have arrived, one
     * further reload handles all of them. */
    s->reload_signals = s->reload_signals > 1 ? 1 : 0;
    if (s->reload_signals > 0) {
        start_settings_reload(s);
    }
}

/* Starts the command `line` for a reload that SIGHUP triggered. No client is involved, so the
 * command runs with admin access in an internal session (s->own). If the command cannot start, logs
 * the error and forgets all pending signals. */
static void run_for_sighup(struct scripts *s, const char *line, const struct task_events *events)
{
    struct error e;
    error_clear(&e);
    if (s->own == NULL) {
        s->own = scripts_session_new(s, &s->user, &e);
    }
    if (s->halting || s->own == NULL || scripts_line(s->own, span_of(line), events, s) == NULL) {
        log_error("SIGHUP: cannot start `%s`%s%s", line, e.code != 0 ? ": " : "", e.message);
        s->reload_signals = 0;
    }
}

/* Starts the second step of handling SIGHUP, `scripts reload`, after the first step, `reload`, has
 * finished. A failure of the first step is only logged. The prefix "usher:" selects the built-in
 * command. */
static void on_settings_reloaded(void *arg, int status, const struct error *e,
                                 struct span traceback)
{
    static const struct task_events events = { .output = ignore_output,
                                               .done = on_scripts_reloaded };
    (void)traceback;
    if (status != 0) {
        log_error("SIGHUP: %s", e->message);
    }
    run_for_sighup(arg, "usher:scripts reload", &events);
}

/* Starts the command `reload`, which is the first step of handling SIGHUP. The prefix "usher:"
 * selects the built-in command. */
static void start_settings_reload(struct scripts *s)
{
    static const struct task_events events = { .output = ignore_output,
                                               .done = on_settings_reloaded };
    run_for_sighup(s, "usher:reload", &events);
}

void scripts_reload(struct scripts *s)
{
    if (s->reload_signals++ == 0) {
        start_settings_reload(s);
    }
}

int node_reload(lua_State *L)
{
    static const char *const steps[] = { "read", "step", "sources", "swap", "settings", NULL };
    enum { STEP_READ, STEP_LOAD, STEP_SOURCES, STEP_SWAP, STEP_SETTINGS }; /* As in `steps`. */
    struct scripts *s = script_vm(L)->scripts;
    struct task *t = task_current(L);
    int step = luaL_checkoption(L, 1, NULL, steps);
    if (step == STEP_READ || step == STEP_SETTINGS) {
        return reload_begin(L, s, t, step == STEP_READ ? CONFIG_SCRIPTS : CONFIG_SETTINGS);
    }
    if (s->reload == NULL || s->reload->owner != t->id || s->reload->busy) {
        return luaL_error(L, "this task has not started a reload");
    }
    if (step == STEP_SOURCES) {
        return push_sources(L, s->reload);
    }
    return step == STEP_LOAD ? reload_step(L, s) : reload_swap(L, s);
}
