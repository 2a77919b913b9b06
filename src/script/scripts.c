/* Creates and frees a node's `struct scripts`, and loads the built-in node commands. */
#define LOG_MODULE "script"
#include <string.h>

#include "base/embed.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "policy/trial/state_copy.h"
#include "script/files/node_scripts.h"
#include "script/hooks/hooks.h"
#include "script/last_backup.h"
#include "script/library/library.h"
#include "script/live_profile.h"
#include "script/output_files.h"
#include "script/plugins/plugin_host.h"
#include "script/queries/queries.h"
#include "script/tasks/task.h"

struct source {
    struct span text;
    const char *name;
    lua_CFunction push_node;
};

/* Runs one built-in command file and registers the command or list of commands that it returns.
 * Runs in protected mode. */
static int load_shipped(lua_State *L)
{
    const struct source *source = lua_touserdata(L, 1);
    struct error e;
    if (sandbox_compile(L, source->text, source->name, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    (void)source->push_node(L); /* The file receives the `node` table as its argument. */
    lua_call(L, 1, 1);
    luaL_checktype(L, -1, LUA_TTABLE);
    /* A table with a `name` is a single command. Any other table is a list of commands. */
    if (lua_getfield(L, -1, "name") != LUA_TNIL) {
        lua_pop(L, 1);
        command_register(L, source->name);
        return 0;
    }
    lua_pop(L, 1);
    int list = lua_gettop(L);
    for (lua_Integer i = 1; lua_rawgeti(L, list, i) != LUA_TNIL; i++) {
        command_register(L, source->name);
    }
    return 0;
}

static int load_commands(struct scripts *s, lua_CFunction push_node, struct error *e)
{
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        struct source source = { span_make(f->text, f->len), f->name, push_node };
        if (embed_feature_file(f->name, "node/commands/") != NULL) {
            int code = vm_protected(s->shipped, load_shipped, &source, e);
            if (code != 0) {
                return code;
            }
        }
    }
    return 0;
}

/* Runs the periodic work of the plugins, the hooks and the queries, and saves the time of the last
 * backup. */
static void on_tick(void *arg)
{
    struct scripts *s = arg;
    s->env->ops->timer_start(s->tick, SCRIPTS_TICK_MS);
    plugin_host_tick(s);
    last_backup_save(s);
    hooks_tick(s);
    queries_tick(s->queries);
}

/* Copies the options, and creates the submodules and timers. Returns ERR_NOMEM on failure. */
static int set_up(struct scripts *s, const struct scripts_options *o, struct error *e)
{
    s->env = o->env;
    s->registry = o->registry;
    s->rules = o->policy;
    s->started_ms = o->env->ops->mono_ms(o->env);
    s->memory_max = o->memory_max;
    s->instructions_max = o->instructions_max;
    s->profile = mem_strndup(o->profile, strlen(o->profile));
    s->version = mem_strndup(o->version, strlen(o->version));
    struct span config = o->config_json.len > 0 ? o->config_json : span_of("{}");
    s->config_json = mem_strndup(config.data, config.len);
    s->dir = mem_strndup(o->dir != NULL ? o->dir : ".", strlen(o->dir != NULL ? o->dir : "."));
    s->user =
        (struct policy_user){ .name = span_of("script"), .access = ACCESS_ADMIN, .is_node = true };
    s->push_host = script_push_host;
    s->free_handlers = hooks_free_vm;
    s->free_plugin = plugin_instance_free;
    s->config = o->config;
    s->apply_profile = o->apply_profile;
    s->apply_settings = o->apply_settings;
    s->use_certificate = o->use_certificate;
    s->certificate_expiry_s = o->certificate_expiry_s;
    s->serves_host = o->serves_host;
    s->renew_certificate = o->renew_certificate;
    s->try_start = o->try_start;
    s->apply_arg = o->apply_arg;
    s->plugins = plugin_host_new(s);
    s->hooks = hook_state_new(o->config != NULL && o->config->policy != NULL);
    s->turn = task_scheduler_timer(s);
    s->unthrottle = task_unthrottle_timer(s);
    s->out = s->dir != NULL ? file_queue_new(s, s->dir, o->file_bytes_max) : NULL;
    if (s->profile == NULL || s->version == NULL || s->config_json == NULL || s->dir == NULL ||
        s->hooks == NULL || s->plugins == NULL || s->turn == NULL || s->unthrottle == NULL ||
        s->out == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    return 0;
}

int scripts_new_empty(const struct scripts_options *o, struct scripts **out, struct error *e)
{
    struct scripts *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int code = set_up(s, o, e);
    if (code != 0) {
        scripts_free(s);
        return code;
    }
    *out = s;
    return 0;
}

int scripts_add_built_in(struct scripts *s, lua_CFunction push_node, struct error *e)
{
    s->queries = queries_new(s);
    if (s->queries == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    s->shipped = vm_new(s, VM_SHIPPED, "usher", e);
    int code = s->shipped != NULL ? load_commands(s, push_node, e) : e->code;
    return code != 0 ? code : commands_publish(s, e);
}

int scripts_new(const struct scripts_options *o, struct scripts **out, struct error *e)
{
    struct scripts *s = NULL;
    int code = scripts_new_empty(o, &s, e);
    if (s == NULL) {
        return code;
    }
    s->tick = s->env->ops->timer_new(s->env, on_tick, s);
    code = s->tick != NULL ? scripts_add_built_in(s, script_push_node, e)
                           : error_set(e, ERR_NOMEM, "out of memory");
    code = code != 0 ? code : files_load(s, o->files, e);
    if (code != 0) {
        scripts_free(s);
        return code;
    }
    *out = s;
    return 0;
}

uint64_t scripts_errors(const struct scripts *s) { return s->errors; }

void scripts_free(struct scripts *s)
{
    while (s->tasks != NULL) {
        task_drop(s->tasks);
    }
    reload_free(s);
    if (s->own != NULL) {
        scripts_session_free(s->own); /* The internal session for reloads on SIGHUP. */
    }
    vm_sweep(s, /*all=*/true);
    plugin_host_free(s);
    if (s->trial != NULL) {
        state_copy_close(s->trial); /* It has a store only during a trial. */
        mem_free(s->trial);
    }
    s->env->ops->undefer(s->env, &s->skip_pause);
    if (s->turn != NULL) {
        s->env->ops->timer_free(s->turn);
    }
    if (s->unthrottle != NULL) {
        s->env->ops->timer_free(s->unthrottle);
    }
    if (s->tick != NULL) {
        s->env->ops->timer_free(s->tick);
    }
    if (s->out != NULL) {
        file_queue_free(s->out);
    }
    files_free(s);
    queries_free(s->queries);
    hook_state_free(s->hooks);
    mem_free(s->kept_files);
    mem_free(s->profile);
    mem_free(s->version);
    mem_free(s->config_json);
    profile_free(s->reloaded);
    live_profile_release(s->live);
    buf_free(&s->stored_settings);
    mem_free(s->dir);
    mem_free(s);
}

void scripts_attach(struct scripts *s, const struct request_sink *sink, struct cluster *cluster)
{
    s->sink = *sink;
    s->cluster = cluster;
    scripts_pass_gate(s);
    last_backup_load(s);
}

void scripts_kept_files(struct scripts *s, struct span list)
{
    mem_free(s->kept_files);
    s->kept_files = mem_strndup(list.data, list.len);
}
