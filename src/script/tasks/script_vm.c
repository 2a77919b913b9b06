/* Creates and closes VMs. A VM is a sandboxed Lua state with the script runtime
 * (lua/node/scripts/runtime.lua) and its globals.
 *
 * The code here runs on the state's main thread in protected mode. User scripts run as coroutines
 * (task.c and node_scripts.c), and only vm_budgeted() may run their metamethods on the main thread.
 * If memory runs out while a VM is being created, vm_new() frees it and fails. */
#define LOG_MODULE "script"
#include "script/tasks/script_vm.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/embed.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/program.h"
#include "cluster/cluster.h"
#include "command/command_lua.h"
#include "policy/plugins/stored_words.h"
#include "sandbox/lua_codecs.h"
#include "sandbox/lua_json.h"
#include "sandbox/lua_time_zone.h"
#include "sandbox/slices.h"
#include "script/tasks/await.h"
#include "script/tasks/task.h"

struct vm *script_vm(lua_State *L)
{
    return (struct vm *)(void *)sandbox_of(L); /* The sandbox is the first member of struct vm. */
}

static int random_word(lua_State *L, uint64_t *out)
{
    struct scripts *s = script_vm(L)->scripts;
    if (s->running != NULL && s->running->co == L && s->running->is_seeded) {
        *out = random_u64(&s->running->random);
        s->running->has_drawn = true;
    } else {
        s->env->ops->random(s->env, out, sizeof *out);
    }
    return 0;
}

void scripts_still_busy(void *scripts)
{
    const struct scripts *s = scripts;
    if (s->cluster != NULL && !s->halting) {
        cluster_still_busy(s->cluster);
    }
}

/* Makes the field `name` of the table at index `table` a global of the same name. */
static void set_global_from(lua_State *L, int table, const char *name)
{
    lua_getfield(L, table, name);
    sandbox_set_global(L, name);
}

/* Implements command{...}, which validates a command definition and returns the same table.
 * Validating here lets an error point to the line of the definition. The command is registered
 * later by command_register(), when the script file returns the table. */
static int check_command(lua_State *L)
{
    struct command_def *def = NULL;
    struct error e;
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    if (command_def_from_lua(L, 1, COMMAND_NODE, &def, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    command_def_free(def);
    if (lua_getfield(L, 1, "run") != LUA_TFUNCTION) {
        (void)lua_getfield(L, 1, "name");
        return luaL_error(L, "command %s: `run` must be a function(ctx, req)", lua_tostring(L, -1));
    }
    const struct task *t = script_vm(L)->scripts->running;
    if (t != NULL && t->session != NULL && t->on != NULL) {
        t->on->output(t->arg, "progress",
                      span_of("warning: this does not add the command to the cluster; try it "
                              "after `scratch`, or put it into a policy or a node script\n"),
                      SPAN_EMPTY);
    }
    lua_settop(L, 1);
    return 1;
}

static int require_builtin(lua_State *L);

/* [-0, +1] Compiles a built-in Lua file and pushes the resulting function. That function gets its
 * own global `require`, which loads other built-in files. `loaded` is the stack index of the module
 * cache. MAY_RAISE */
static void push_builtin(lua_State *L, const char *name, int loaded)
{
    struct error e;
    const struct embed_file *file = embed_find(name);
    const char *file_name = lua_pushfstring(L, "%s.lua", name);
    if (file == NULL || sandbox_compile(L, span_make(file->text, file->len), file_name, &e) != 0) {
        luaL_error(L, "%s: %s", file_name, file != NULL ? e.message : "missing");
    }
    lua_remove(L, -2);
    lua_pushvalue(L, loaded);
    lua_pushcclosure(L, require_builtin, 1);
    /* The new `require` is on top of the stack, and the compiled file is just below it. */
    sandbox_chunk_global(L, lua_gettop(L) - 1, "require");
    sandbox_chunk_shortcuts(L, -1);
}

/* Implements `require` for built-in files, for example require "base.time_zone". Upvalue 1 is the
 * module cache. */
static int require_builtin(lua_State *L)
{
    const char *module = luaL_checkstring(L, 1);
    if (lua_getfield(L, lua_upvalueindex(1), module) == LUA_TNIL) {
        const bool was_exempt = slices_begin_exempt(L);
        push_builtin(L, luaL_gsub(L, module, ".", "/"), lua_upvalueindex(1));
        lua_call(L, 0, 1);
        slices_end_exempt(L, was_exempt);
        if (lua_isnil(L, -1)) { /* A module that returns nothing must run only once too. */
            lua_pushboolean(L, 1);
        }
        lua_pushvalue(L, -1);
        lua_setfield(L, lua_upvalueindex(1), module);
    }
    return 1;
}

/* Implements `read` of base.stored_words. */
static int read_words(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    return stored_words_read(L, s->cluster != NULL ? cluster_store(s->cluster) : s->store);
}

/* Loads the `json` library and the script runtime, and makes the runtime's functions global. Runs
 * in protected mode. */
static int open_runtime(lua_State *L)
{
    static const char *const globals[] = { "usher",  "print",  "show", "sleep", "exit",    "now",
                                           "time",   "date",   "log",  "on",    "every",   "check",
                                           "append", "on_job", "http", "mail",  "require", NULL };
    struct vm *vm = script_vm(L);
    lua_json_open(L, NULL);
    sandbox_lock(L);
    sandbox_set_global(L, "json");
    /* Create the module cache, and add the modules that are written in C. */
    lua_newtable(L);
    lua_time_zone_open(L);
    lua_setfield(L, -2, "base.tzdata");
    lua_newtable(L);
    lua_pushcfunction(L, read_words);
    lua_setfield(L, -2, "read");
    lua_setfield(L, -2, "base.stored_words");
    lua_codecs_open(L);
    if (this_program.add_task_codecs != NULL) {
        this_program.add_task_codecs(L);
    }
    lua_setfield(L, -2, "base.codecs");
    /* Run the script runtime's Lua file, with the `host` table as its argument. The file returns a
     * table of the runtime's functions. */
    int module_cache = lua_gettop(L);
    push_builtin(L, "node/scripts/runtime", module_cache);
    (void)vm->scripts->push_host(L);
    lua_call(L, 1, 1);
    int runtime = lua_gettop(L);
    if (vm->kind !=
        VM_PLUGIN) { /* A plugin gets only what lua/features/plugins/node/host.lua gives it. */
        for (const char *const *name = globals; *name != NULL; name++) {
            set_global_from(L, runtime, *name);
        }
        lua_pushcfunction(L, check_command);
        sandbox_set_global(L, "command");
    }
    /* Keep the runtime's table in the Lua registry, with empty tables for the commands and checks
     * that the script will define. */
    vm->runtime = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_newtable(L);
    vm->commands = luaL_ref(L, LUA_REGISTRYINDEX);
    lua_newtable(L);
    vm->checks = luaL_ref(L, LUA_REGISTRYINDEX);
    return 0;
}

int vm_protected(struct vm *vm, lua_CFunction f, void *arg, struct error *e)
{
    lua_State *L = vm->sandbox.L;
    lua_pushcfunction(L, f);
    lua_pushlightuserdata(L, arg);
    if (lua_pcall(L, 1, 0, 0) == LUA_OK) {
        return 0;
    }
    const char *text = lua_tostring(L, -1);
    (void)error_set(e, ERR_BADARG, "%s",
                    text != NULL ? text : "a script failed without an error message");
    lua_pop(L, 1);
    return ERR_BADARG;
}

/* The CPU time limit of vm_budgeted(). An instruction limit alone is not enough, because some
 * instructions are unusually slow. */
#define BUDGETED_CPU_MS 500

int vm_budgeted(struct vm *vm, lua_CFunction f, void *arg, uint64_t budget, struct error *e)
{
    struct sandbox *sb = &vm->sandbox;
    const uint64_t cpu_ms_max = sb->cpu_ms_max;
    ASSERT(sb->running == NULL);
    sb->cpu_ms_max = BUDGETED_CPU_MS;
    sandbox_arm(sb, sb->L, budget);
    int code = vm_protected(vm, f, arg, e);
    sandbox_disarm(sb->L);
    sb->cpu_ms_max = cpu_ms_max;
    return sb->over ? vm_budget_error(vm, e) : code;
}

int vm_budget_error(const struct vm *vm, struct error *e)
{
    if (vm->sandbox.indivisible.over != NULL) {
        (void)error_set(e, ERR_LIMIT,
                        "%s: %s took more than %d ms, and the node cannot sell seats meanwhile",
                        vm->sandbox.where, vm->sandbox.indivisible.over, SCRIPT_INDIVISIBLE_MS_MAX);
        error_hint(e, "work on smaller pieces such as lines, begin the pattern with ^, or move the "
                      "slow part out of the callback");
        return ERR_LIMIT;
    }
    if (vm->kind == VM_PLUGIN && vm->sandbox.spent <= vm->sandbox.budget) {
        return error_set(e, ERR_LIMIT,
                         "%s: the plugin used too much CPU time without a pause, although it was "
                         "within its instruction budget",
                         vm->sandbox.where);
    }
    return error_set(e, ERR_LIMIT, "%s: the %s exceeded its instruction budget", vm->sandbox.where,
                     vm->kind == VM_PLUGIN ? "plugin" : "script");
}

static void vm_free(struct vm *vm)
{
    ASSERT(vm->tasks == 0);
    vm->scripts->free_handlers(vm);
    for (size_t i = 0; i < vm->defs_count; i++) {
        command_def_free(vm->defs[i]);
    }
    mem_free(vm->defs);
    sandbox_close(&vm->sandbox);
    if (vm->plugin != NULL) {
        vm->scripts->free_plugin(vm->plugin);
    }
    buf_free(&vm->scratch);
    mem_free(vm->name);
    mem_free(vm);
}

size_t vm_memory_total(const struct scripts *s)
{
    size_t sum = 0;
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        sum += vm->kind != VM_PLUGIN ? vm->sandbox.memory_bytes : 0;
    }
    return sum;
}

#define GENERATIONAL_BYTES_MAX (8 * 1024 * 1024)

/* Most of what routes and jobs allocate dies young, which suits the generational collector. Its
 * full collections are not incremental, however, so they would block the node on a large heap. */
static void choose_collector(struct sandbox *sb)
{
    if (sb->memory_bytes > GENERATIONAL_BYTES_MAX) {
        (void)lua_gc(sb->L, LUA_GCINC, 0, 0, 0);
    } else if (sb->memory_bytes < GENERATIONAL_BYTES_MAX / 4) {
        (void)lua_gc(sb->L, LUA_GCGEN, 0, /* percent of growth before a full one */ 300);
    }
}

void vm_update_memory_limit(struct vm *vm)
{
    struct scripts *s = vm->scripts;
    if (vm->kind == VM_PLUGIN) {
        vm->sandbox.memory_max = PLUGIN_MEMORY_BYTES_MAX;
        choose_collector(&vm->sandbox);
        return;
    }
    size_t used_by_all = vm_memory_total(s);
    size_t available =
        used_by_all < SCRIPTS_MEMORY_BYTES_MAX ? SCRIPTS_MEMORY_BYTES_MAX - used_by_all : 0;
    size_t used_by_vm = vm->sandbox.memory_bytes;
    vm->sandbox.memory_max =
        used_by_vm + available < s->memory_max ? used_by_vm + available : s->memory_max;
}

struct vm *vm_new(struct scripts *s, enum vm_kind kind, const char *name, struct error *e)
{
    struct vm *vm = mem_zalloc(sizeof *vm);
    if (vm == NULL) {
        (void)error_set(e, ERR_NOMEM, "out of memory");
        return NULL;
    }
    vm->scripts = s;
    vm->kind = kind;
    vm->user = &s->user;
    vm->name = mem_strndup(name, strlen(name));
    if (vm->name == NULL || sandbox_open(&vm->sandbox, s->memory_max, e) != 0) {
        (void)error_set(e, ERR_NOMEM, "out of memory");
        mem_free(vm->name);
        mem_free(vm);
        return NULL;
    }
    vm->sandbox.random = random_word;
    vm->sandbox.busy = scripts_still_busy;
    vm->sandbox.busy_arg = s;
    /* The work of built-in commands is bounded by the limits of a request. */
    vm->sandbox.indivisible.ms_max = kind == VM_SHIPPED ? 0 : SCRIPT_INDIVISIBLE_MS_MAX;
    if (vm_protected(vm, open_runtime, NULL, e) != 0) {
        vm_free(vm);
        return NULL;
    }
    vm->next = s->vms;
    s->vms = vm;
    return vm;
}

void vm_retire(struct vm *vm)
{
    vm->retired = true;
    vm->scripts->sweep = true;
    schedule_tasks(vm->scripts);
}

void vm_sweep(struct scripts *s, bool all)
{
    s->sweep = false;
    for (struct vm **at = &s->vms; *at != NULL;) {
        struct vm *vm = *at;
        /* `pins` counts the HTTP requests that still use the VM. */
        bool is_unused = vm->retired && vm->tasks == 0 && vm->pins == 0;
        if (!all && is_unused && collector_take_last_turn(&vm->collector, &vm->sandbox)) {
            s->sweep = true;
            s->env->ops->timer_start(s->turn, 1);
            at = &vm->next;
        } else if (all || is_unused) {
            *at = vm->next;
            vm_free(vm);
        } else {
            at = &vm->next;
        }
    }
}

/* Overwrites each occurrence of `secret` in `text` with asterisks. */
static void mask_secret(char *text, size_t len, struct span secret)
{
    char *at = text;
    while ((at = memmem(at, len - (size_t)(at - text), secret.data, secret.len)) != NULL) {
        memset(at, '*', secret.len);
        at += secret.len;
    }
}

/* Longer secrets are masked first, because one secret may contain another. */
void vm_redact(const struct vm *vm, char *text, size_t len)
{
    /* A secret of fewer than `shortest` bytes is not masked, because it could match ordinary
     * text. */
    const size_t shortest = 8;
    /* Each pass masks the secrets of `pass_len` bytes, and finds the next shorter length. */
    for (size_t pass_len = len; vm->profile != NULL && pass_len >= shortest;) {
        size_t next_len = 0;
        for (size_t i = 0; i < vm->profile->secrets_count; i++) {
            struct span secret = span_of(vm->profile->secrets[i].value);
            if (secret.len == pass_len) {
                mask_secret(text, len, secret);
            } else if (secret.len < pass_len && secret.len > next_len) {
                next_len = secret.len;
            }
        }
        pass_len = next_len;
    }
}

void push_runtime(lua_State *L, const char *name)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, script_vm(L)->runtime);
    lua_getfield(L, -1, name);
    lua_remove(L, -2);
}

struct cluster *script_cluster(lua_State *L)
{
    struct cluster *c = script_vm(L)->scripts->cluster;
    if (c == NULL) {
        luaL_error(L, "the node is starting");
    }
    return c;
}

struct store *script_store(lua_State *L)
{
    struct store *of_spec = script_vm(L)->scripts->store;
    return of_spec != NULL ? of_spec : cluster_store(script_cluster(L));
}

void script_set_string(lua_State *L, const char *key, const char *value)
{
    lua_pushstring(L, value != NULL ? value : "");
    lua_setfield(L, -2, key);
}

void script_set_integer(lua_State *L, const char *key, uint64_t value)
{
    lua_pushinteger(L, (lua_Integer)value);
    lua_setfield(L, -2, key);
}

void script_set_bool(lua_State *L, const char *key, bool value)
{
    lua_pushboolean(L, value);
    lua_setfield(L, -2, key);
}

void script_set_hex(lua_State *L, const char *key, uint64_t value)
{
    char text[17];
    (void)snprintf(text, sizeof text, "%016llx", (unsigned long long)value);
    script_set_string(L, key, text);
}
