/* Loads node scripts: the files in the profile's `scripts`. Each script runs once at startup in its
 * own Lua state. It registers callbacks with on(), every() and check(), and returns the commands
 * that it defines.
 *
 * If a script cannot be read, compiled or run, the node continues without it, and the log and the
 * `scripts` command show the error. reload.c replaces scripts with new versions. */
#define LOG_MODULE "script"
#include "script/files/node_scripts.h"

#include <stdio.h>
#include <string.h>

#include "base/embed.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text_decode.h"
#include "policy/engine/bundles/bundle_files.h"
#include "policy/policy.h"
#include "sandbox/chunks.h"
#include "sandbox/load_text.h"
#include "sandbox/lua_json.h"
#include "script/gate.h"
#include "script/hooks/hooks.h"
#include "script/tasks/task.h"

/* ---- Reading ------------------------------------------------------------------------------ */

bool script_is_shipped(const char *path) { return embed_find_path(path) != NULL; }

static int read_modules(struct script_file *file, struct span text, struct error *e)
{
    if (text.len == 0 || memmem(text.data, text.len, "require", strlen("require")) == NULL) {
        return 0;
    }
    int code = script_modules_read(file->path, text, &file->modules, e);
    file->modules_hash = file->modules.len > 0 ? hash64(file->modules.data, file->modules.len) : 0;
    return code;
}

int script_read(struct env *env, struct script_file *file, struct buf *out, struct error *e)
{
    const struct env_ops *ops = env->ops;
    struct env_file *f;
    uint64_t bytes = 0;
    size_t got = 0;
    int code = ops->file_open(env, file->path, ENV_READ, &f, e);
    if (code != 0) {
        const struct embed_file *built_in =
            code == ERR_NOTFOUND ? embed_find_path(file->path) : NULL;
        if (built_in != NULL) {
            buf_put(out, built_in->text, built_in->len);
            return out->failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
        }
        return code;
    }
    code = ops->file_size(f, &bytes, e);
    if (code == 0 && bytes > REQUEST_BYTES_MAX) {
        code = error_set(e, ERR_TOOBIG, "%s: the script exceeds the limit of %d bytes", file->path,
                         REQUEST_BYTES_MAX);
    }
    if (code == 0 && !buf_reserve(out, (size_t)bytes + 1)) {
        code = error_set(e, ERR_NOMEM, "out of memory");
    }
    if (code == 0) {
        code = ops->file_read(f, 0, out->data, (size_t)bytes, &got, e);
        out->len = got;
    }
    ops->file_close(f);
    code = code != 0 ? code : text_decode(out, file->path, TEXT_KEEP_LEGACY, e);
    return code != 0 ? code : read_modules(file, buf_span(out), e);
}

/* The newline stays, so that line numbers are correct. */
static struct span without_shebang(struct span text)
{
    if (text.len <= 2 || text.data[0] != '#' || text.data[1] != '!') {
        return text;
    }
    const char *end = memchr(text.data, '\n', text.len);
    size_t skip = end != NULL ? (size_t)(end - text.data) : text.len;
    return span_make(text.data + skip, text.len - skip);
}

int script_check_syntax(const char *path, struct error *e)
{
    struct buf file = BUF_INIT;
    char name[256];
    int code = text_read(fopen(path, "re"), path, TEXT_KEEP_LEGACY, &file, e);
    lua_State *L = code == 0 ? luaL_newstate() : NULL;
    if (L != NULL) {
        const struct span text = without_shebang(buf_span(&file));
        (void)snprintf(name, sizeof name, "@%s", path);
        if (luaL_loadbufferx(L, text.data, text.len, name, "t") != LUA_OK) {
            code = error_set(e, ERR_BADARG, "%s", lua_tostring(L, -1));
        }
        lua_close(L);
    }
    buf_free(&file);
    return code;
}

/* ---- Running a file once --------------------------------------------------------------------- */

void script_push_modules(lua_State *L, struct span bundle)
{
    struct reader r;
    struct span name, text;
    lua_newtable(L);
    reader_init(&r, bundle.data, bundle.len);
    while (bundle.len > 0 && policy_bundle_next(&r, &name, &text) == 0) {
        lua_pushlstring(L, name.data, name.len);
        lua_pushlstring(L, text.data, text.len);
        lua_rawset(L, -3);
    }
}

/* Sets `require` in the globals on top of the stack, and may replace the script's chunk below them.
 * MAY_RAISE */
static void install_require(lua_State *L, const struct script_load *l)
{
    const int globals = lua_gettop(L);
    push_runtime(L, "require_builtin");
    lua_pushliteral(L, "node.scripts.modules");
    lua_call(L, 1, 1);
    lua_getfield(L, -1, "install");
    lua_newtable(L);
    script_set_string(L, "script", l->vm->name);
    lua_pushlstring(L, l->text.data, l->text.len);
    lua_setfield(L, -2, "source");
    script_push_modules(L, l->modules);
    lua_setfield(L, -2, "files");
    lua_pushvalue(L, globals);
    lua_setfield(L, -2, "globals");
    chunks_open(L);
    lua_setfield(L, -2, "chunks");
    lua_call(L, 1, 1);
    if (lua_isfunction(L, -1)) {
        lua_replace(L, globals - 1);
    }
    lua_settop(L, globals);
}

/* Compiles the script into a coroutine, and stores the coroutine in the Lua registry so that it is
 * not garbage-collected. Runs in protected mode. */
static int begin_protected(lua_State *L)
{
    struct script_load *l = lua_touserdata(L, 1);
    lua_pushfstring(L, "@%s", l->vm->name);
    if (load_lua_text(L, l->text.data, l->text.len, lua_tostring(L, -1)) != LUA_OK) {
        return lua_error(L);
    }
    push_script_globals(L);
    install_require(L, l);
    lua_setupvalue(L, -2, 1); /* A chunk's first upvalue is _ENV, its table of globals. */
    l->co = lua_newthread(L);
    lua_setfield(L, LUA_REGISTRYINDEX, "loading");
    lua_xmove(L, l->co, 1);
    return 0;
}

/* Registers what the script returned: a command, a list of commands, or nothing. Runs in protected
 * mode. */
static int end_protected(lua_State *L)
{
    struct script_load *l = lua_touserdata(L, 1);
    lua_settop(L, 0);
    if (lua_gettop(l->co) == 0 || lua_isnil(l->co, 1)) {
        return 0;
    }
    lua_settop(l->co, 1);
    lua_xmove(l->co, L, 1);
    if (!lua_istable(L, 1)) {
        return luaL_error(L,
                          "%s: returns a %s; a script must return a command, a list of commands, "
                          "or nothing",
                          l->vm->name, luaL_typename(L, 1));
    }
    /* A table with a `name` is a single command. Any other table is a list of commands. */
    lua_pushliteral(L, "name");
    if (lua_rawget(L, 1) != LUA_TNIL) {
        lua_settop(L, 1);
        command_register(L, l->vm->name);
        return 0;
    }
    /* Register each command of the list. The stack is now: list, nil. */
    for (lua_Integer i = 1; lua_rawgeti(L, 1, i) != LUA_TNIL; i++) {
        lua_replace(L, 2);
        lua_settop(L, 2);
        command_register(L, l->vm->name);
        lua_settop(L, 1);
        lua_pushnil(L);
    }
    return 0;
}

/* Sets `e` to the reason why a script failed to load. Returns the error code. */
static int load_failed(struct script_load *l, struct error *e)
{
    struct sandbox *sb = &l->vm->sandbox;
    const char *text = lua_tostring(l->co, -1);
    if (sb->no_memory) {
        return error_set(e, ERR_LIMIT, "%s: exceeded the memory limit for scripts", l->vm->name);
    }
    /* An error message from Lua already starts with the script's name. If the error value is not
     * text, report "NAME: raised an error without a message". */
    return error_set(e, ERR_BADARG, "%s%s%s", text == NULL ? l->vm->name : "",
                     text == NULL ? ": " : "",
                     text != NULL ? text : "raised an error without a message");
}

int script_load_step(struct script_load *l, bool whole, struct error *e)
{
    struct sandbox *sb = &l->vm->sandbox;
    int results = 0;
    vm_update_memory_limit(l->vm);
    sb->slice = whole ? 0 : SCRIPT_SLICE_INSTRUCTIONS;
    sb->slice_ns = SCRIPT_SLICE_NS;
    sandbox_arm(sb, l->co, l->budget);
    int rc = lua_resume(l->co, NULL, 0, &results);
    sandbox_disarm(l->co);
    l->budget -= sb->spent < l->budget ? sb->spent : l->budget;
    /* The script continues later if its time slice ran out (`sliced`), unless it has also used up
     * its total instruction budget (`over`). */
    if (rc == LUA_YIELD && sb->sliced && !sb->over) {
        lua_pop(l->co, results);
        return 0;
    }
    l->done = true;
    if (sb->indivisible.over != NULL) {
        return vm_budget_error(l->vm, e);
    }
    if (rc == LUA_YIELD || sb->over) {
        return error_set(e, ERR_LIMIT, "%s: %s: exceeded the instruction limit while loading",
                         l->vm->name, sb->where);
    }
    if (rc != LUA_OK) {
        return load_failed(l, e);
    }
    return vm_budgeted(l->vm, end_protected, l, SCRIPT_LOAD_INSTRUCTIONS, e);
}

int script_load_begin(struct scripts *s, const struct script_file *file, struct span text,
                      struct script_load *l, struct error *e)
{
    *l = (struct script_load){ .text = without_shebang(text),
                               .modules = buf_span(&file->modules),
                               .budget = SCRIPT_LOAD_INSTRUCTIONS };
    l->vm = vm_new(s, VM_SCRIPT, file->path, e);
    if (l->vm == NULL) {
        return e->code;
    }
    l->vm->loading = true;
    l->vm->loaded_ms = s->env->ops->wall_ms(s->env);
    return vm_protected(l->vm, begin_protected, l, e);
}

/* ---- Loading at startup ---------------------------------------------------------------------- */

struct script_file *script_files_new(const char *const *paths, size_t *count)
{
    size_t total = 0;
    while (paths != NULL && paths[total] != NULL) {
        total++;
    }
    struct script_file *files = mem_zalloc(total * sizeof *files);
    for (size_t i = 0; files != NULL && i < total; i++) {
        files[i].path = mem_strndup(paths[i], strlen(paths[i]));
        if (files[i].path == NULL) {
            script_files_free(files, i);
            files = NULL;
        }
    }
    *count = files != NULL ? total : 0;
    return files;
}

void script_files_free(struct script_file *files, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_free(files[i].path);
        buf_free(&files[i].modules);
    }
    mem_free(files);
}

/* Runs a node script and registers its commands. After an error, file->vm is NULL. */
static int load_text(struct scripts *s, struct script_file *file, struct span text, struct error *e)
{
    struct script_load l = { .vm = NULL };
    int code = script_load_begin(s, file, text, &l, e);
    if (code == 0) {
        code = script_load_step(&l, /*whole=*/true, e);
    }
    if (code == 0) {
        file->vm = l.vm;
        file->text_hash = hash64(text.data, text.len);
        l.vm->loading = false;
        code = commands_publish(s, e);
    }
    if (code != 0) {
        file->vm = NULL;
        if (l.vm != NULL) {
            /* Set `loading` so that commands_publish() leaves out this VM's commands. */
            l.vm->loading = true;
            vm_retire(l.vm);
        }
        /* Rebuild the registry without this script's commands. */
        (void)commands_publish(s, NULL);
    }
    return code;
}

/* After an error, the node continues without the script. */
static void load_at_startup(struct scripts *s, struct script_file *file)
{
    struct buf text = BUF_INIT;
    struct error e;
    error_clear(&e);
    if (script_read(s->env, file, &text, &e) != 0 || load_text(s, file, buf_span(&text), &e) != 0) {
        (void)snprintf(file->error, sizeof file->error, "%s", e.message);
        hooks_script_failed(s, file->path);
        log_error("%s; the node continues without this script: fix it, then run `scripts reload`",
                  e.message);
    }
    buf_free(&text);
}

int files_add(struct scripts *s, const char *path, struct span text, struct span modules,
              struct error *e)
{
    s->files = mem_must_realloc(s->files, (s->files_count + 1) * sizeof *s->files);
    struct script_file *file = &s->files[s->files_count++];
    *file = (struct script_file){ .path = mem_must_strndup(path, strlen(path)) };
    buf_put(&file->modules, modules.data, modules.len);
    int code = load_text(s, file, text, e);
    if (code == 0) {
        hooks_activate(file->vm);
    }
    return code;
}

int files_load(struct scripts *s, const char *const *paths, struct error *e)
{
    s->files = script_files_new(paths, &s->files_count);
    if (s->files == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    for (size_t i = 0; i < s->files_count; i++) {
        load_at_startup(s, &s->files[i]);
    }
    return 0;
}

void files_free(struct scripts *s) { script_files_free(s->files, s->files_count); }

bool scripts_lack_one(const struct scripts *s)
{
    for (size_t i = 0; s != NULL && i < s->files_count; i++) {
        if (s->files[i].vm == NULL) {
            return true;
        }
    }
    return false;
}

uint64_t scripts_hash(const struct scripts *s)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < s->files_count; i++) {
        if (s->files[i].vm != NULL) {
            hash = hash_mix(hash, s->files[i].text_hash ^ s->files[i].modules_hash);
        }
    }
    return hash | 1;
}

/* ---- Listing --------------------------------------------------------------------------------- */

static void push_script(lua_State *L, const struct script_file *file)
{
    const struct vm *vm = file->vm;
    lua_createtable(L, 0, 10);
    script_set_string(L, "script", file->path);
    script_set_string(L, "state", vm != NULL ? "running" : "failed");
    if (vm == NULL) {
        script_set_string(L, "last_error", file->error);
        return;
    }
    script_set_hex(L, "hash", file->text_hash ^ file->modules_hash);
    script_set_integer(L, "memory", vm->sandbox.memory_bytes);
    script_set_integer(L, "loaded", vm->loaded_ms);
    script_set_integer(L, "errors", vm->errors);
    script_set_integer(L, "checks", vm->checks_count);
    script_set_integer(L, "tasks", vm->tasks);
    if (vm->last_error[0] != 0) {
        script_set_string(L, "last_error", vm->last_error);
    }
    lua_createtable(L, (int)vm->defs_count, 0);
    for (size_t i = 0; i < vm->defs_count; i++) {
        lua_pushstring(L, vm->defs[i]->name);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "commands");
    lua_newtable(L);
    push_handlers(L, vm, NULL);
    lua_json_mark_list(L);
    lua_setfield(L, -2, "handlers");
    hooks_set_gap(L, vm);
}

int node_scripts(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    lua_createtable(L, (int)s->files_count, 0);
    for (size_t i = 0; i < s->files_count; i++) {
        push_script(L, &s->files[i]);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
    return 1;
}
