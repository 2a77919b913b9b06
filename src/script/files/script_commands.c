/* Registers and runs node commands, which are command{...} tables in built-in files, node scripts
 * and plugins.
 *
 * Each VM holds a reference to every command definition that it has registered. It keeps the
 * commands' Lua functions in a table that is indexed by command name. Whenever scripts or plugins
 * are loaded or removed, all node commands in the registry are registered again. A script may
 * override a built-in command, but two scripts may not define the same name. */
#define LOG_MODULE "script"
#include <string.h>

#include "base/mem.h"
#include "command/command_lua.h"
#include "sandbox/lua_json.h"
#include "script/files/node_scripts.h"
#include "script/tasks/task.h"

void command_register(lua_State *L, const char *file)
{
    struct vm *vm = script_vm(L);
    struct command_def *def;
    struct error e;
    int definition = lua_gettop(L);
    if (command_def_from_lua(L, definition, COMMAND_NODE, &def, &e) != 0) {
        luaL_error(L, "%s: %s", file, e.message);
    }
    size_t bytes = (vm->defs_count + 1) * sizeof *vm->defs;
    struct command_def **defs = mem_realloc(vm->defs, bytes);
    if (defs == NULL) {
        command_def_free(def);
        luaL_error(L, "%s: out of memory", file);
        return; /* Not reached, but the static analyzer cannot tell. */
    }
    vm->defs = defs;
    vm->defs[vm->defs_count++] = def; /* The VM now owns it, so an error below cannot leak it. */
    if (vm->kind == VM_PLUGIN && (def->plugin = mem_strndup(vm->name, strlen(vm->name))) == NULL) {
        luaL_error(L, "%s: out of memory", file);
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm->commands);
    push_runtime(L, "functions");
    lua_pushvalue(L, definition);
    lua_call(L, 1, 1);
    lua_setfield(L, -2, def->name);
    lua_settop(L, definition - 1);
}

/* Returns whether the VM's commands belong in the registry. They do if the VM is active and is not
 * a console session. */
static bool provides_commands(const struct vm *vm)
{
    return !vm->retired && !vm->loading && vm->kind != VM_SESSION;
}

struct vm *command_vm(const struct scripts *s, const struct command_def *def)
{
    for (struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (size_t i = 0; provides_commands(vm) && i < vm->defs_count; i++) {
            if (vm->defs[i] == def) {
                return vm;
            }
        }
    }
    return NULL;
}

/* Adds a VM's node commands to the registry. Fails if another script already defines one of
 * them. */
static int publish_vm(struct scripts *s, const struct vm *vm, struct error *e)
{
    for (size_t i = 0; i < vm->defs_count; i++) {
        struct command_def *def = vm->defs[i];
        const struct command_def *old = registry_find(s->registry, span_of(def->name));
        const struct vm *other = old != NULL ? command_vm(s, old) : NULL;
        /* A script may override a built-in command (from s->shipped), but not another script's
         * command. registry_find() also matches aliases, so strcmp() checks that the names
         * themselves are equal. */
        if (vm->kind == VM_SCRIPT && other != NULL && other != s->shipped &&
            strcmp(old->name, def->name) == 0) {
            return error_set(e, ERR_CONFLICT, "%s: the command '%s' is already defined by %s",
                             vm->name, def->name, other->name);
        }
        def->refs++;
        int code = registry_add(s->registry, def, e);
        if (code != 0) {
            def->refs--;
            error_prefix(e, "%s", vm->name);
            return code;
        }
    }
    return 0;
}

int commands_publish(struct scripts *s, struct error *e)
{
    registry_remove_kind(s->registry, COMMAND_NODE);
    int code = s->shipped != NULL ? publish_vm(s, s->shipped, e) : 0;
    for (size_t i = 0; i < s->files_count && code == 0; i++) {
        if (s->files[i].vm != NULL) {
            code = publish_vm(s, s->files[i].vm, e);
        }
    }
    for (const struct vm *vm = s->vms; vm != NULL && code == 0; vm = vm->next) {
        if (vm->kind == VM_PLUGIN && provides_commands(vm)) {
            code = publish_vm(s, vm, e);
        }
    }
    return code;
}

/* ---- Running a command ---------------------------------------------------------------- */

/* Pushes a command argument as the Lua value for its type. A time becomes milliseconds since
 * 1970. */
static void push_value(lua_State *L, const struct call_value *v)
{
    switch (v->def->type) {
    case ARG_INT:
    case ARG_MONEY:
    case ARG_DURATION: lua_pushinteger(L, (lua_Integer)v->number); break;
    case ARG_TIME: {
        struct env *env = script_vm(L)->scripts->env;
        uint64_t now_ms = env->ops->wall_ms(env);
        lua_pushinteger(L, call_time_ms(v, now_ms));
        break;
    }
    case ARG_BOOL: lua_pushboolean(L, v->number != 0); break;
    default: lua_pushlstring(L, v->text.data, v->text.len); break;
    }
}

/* Pushes a table that maps the name of each of the call's arguments to its value. Hyphens in names
 * become underscores. An argument that accepts several values becomes a list. [-0, +1] */
static void push_request(lua_State *L, const struct call *call)
{
    lua_newtable(L);
    int table = lua_gettop(L);
    int key = table + 1, list = table + 2;
    for (size_t i = 0; i < call->values_count; i++) {
        const struct call_value *v = &call->values[i];
        luaL_gsub(L, v->def->name, "-", "_"); /* Pushes the key. */
        if (!v->def->many) {
            push_value(L, v);
            lua_settable(L, table);
            continue;
        }
        /* Append the value to the list table[key], creating that list for the first value. */
        lua_pushvalue(L, key);
        if (lua_gettable(L, table) == LUA_TNIL) {
            lua_pop(L, 1);
            lua_newtable(L);
            lua_pushvalue(L, key);
            lua_pushvalue(L, list);
            lua_settable(L, table);
        }
        push_value(L, v);
        lua_rawseti(L, list, (lua_Integer)lua_rawlen(L, list) + 1);
        lua_pop(L, 2);
    }
}

/* Creates the coroutine that runs a node command. Runs in protected mode. */
static int build_command(lua_State *L)
{
    struct task *t = lua_touserdata(L, 1);
    t->co = lua_newthread(L);
    t->ref = luaL_ref(L, LUA_REGISTRYINDEX);
    /* The coroutine calls the runtime's node_command(run, ctx, req, name), where `run` is the
     * command's function. */
    push_runtime(L, "node_command");
    lua_rawgeti(L, LUA_REGISTRYINDEX, t->vm->commands);
    lua_getfield(L, -1, t->node_call->def->name);
    lua_remove(L, -2);
    lua_getfield(L, -1, "run");
    lua_remove(L, -2);
    push_context(L, &t->node_request->user);
    /* If the client sent a request ID, store it in ctx.request. The command can then pass the ID to
     * the commands that it calls. */
    if (t->node_call->request.len > 0) {
        lua_pushlstring(L, t->node_call->request.data, t->node_call->request.len);
        lua_setfield(L, -2, "request");
    }
    push_request(L, t->node_call);
    lua_pushstring(L, t->node_call->def->name);
    lua_xmove(L, t->co, 5);
    t->args = 4;
    return 0;
}

void scripts_node_command(void *arg, struct request *r, const struct call *call)
{
    struct scripts *s = arg;
    struct error e;
    struct vm *vm = command_vm(s, call->def);
    struct task *t = vm != NULL ? task_new(vm, NULL, call->def->name, &r->user) : NULL;
    if (t == NULL) {
        (void)error_set(&e, vm != NULL ? ERR_BUSY : ERR_NOTFOUND,
                        vm != NULL ? "too many scripts are running on this node"
                                   : "this command was just removed by `scripts reload`");
        s->sink.answer(s->sink.service, r, e.code, &e, span_make("", 0));
        return;
    }
    t->node_request = r;
    t->node_call = call;
    if (call->run.len > 0 && call->run.len < sizeof t->run) {
        memcpy(t->run, call->run.data, call->run.len);
    }
    if (vm_protected(vm, build_command, t, &e) == 0) {
        task_start(t);
    } else {
        /* The coroutine could not be created. End the task with exit status 1, which means
         * failure. */
        task_fail(t, /*status=*/1, &e);
    }
}

void scripts_node_cancel(void *arg, struct request *r)
{
    struct scripts *s = arg;
    for (struct task *t = s->tasks; t != NULL; t = t->next) {
        if (t->node_request == r) {
            task_kill(t, "its client disconnected");
        }
    }
}
