/* Creates and frees a policy VM, and replaces its active policy.
 *
 * Loading a policy has two steps. The first builds a struct loaded_policy and the definitions of
 * all commands. The second replaces the old policy and the old definitions. The command registry
 * rejects a new command if its name belongs to a command that runs outside the policy VM. The old
 * definitions are then restored. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "policy/engine/bundles/former_policy.h"
#include "policy/engine/engine.h"
#include "policy/engine/loading/load.h"
#include "policy/objects/object_class.h"
#include "policy/plugins/plugin_store.h"
#include "policy/response/response_json.h"
#include "policy/tx/tx.h"
#include "policy/vm/atomic.h"
#include "policy/vm/diagnostics.h"
#include "sandbox/blame.h"
#include "sandbox/lua_json.h"

/* ---- Loading ---- */

/* The temporary state for loading a policy. The struct is a local variable of policy_load(), and
 * engine->loading points to it. */
struct loading {
    struct span bundle;
    struct loaded_policy active;
    struct load_defs defs;
    struct error error; /* Why the load failed. The error's code is 0 if it did not fail. */
};

/* Loads the new policy's bundle, and collects the command definitions of the built-ins, the policy
 * and the plugins. */
static int read_bundle(lua_State *L)
{
    struct loading *l = engine_of(vm_of(L))->loading;
    load_bundle(L, l->bundle, &l->active);
    load_all_defs(L, &l->active, &l->defs);
    return 0;
}

/* Pushes the `message` field of the error value at index 1. Returns false if there is none, in
 * which case another value may have been pushed. */
static bool push_message(lua_State *L)
{
    if (lua_type(L, 1) != LUA_TTABLE) {
        return false;
    }
    lua_pushliteral(L, "message");
    return lua_rawget(L, 1) == LUA_TSTRING;
}

/* The lua_pcall() message handler that is used while a policy loads. If the error value is not a
 * string, the handler converts it to "FILE:LINE: message". The file and line come from the call
 * stack, which is gone after lua_pcall() returns. */
static int add_source_location(lua_State *L)
{
    lua_settop(L, 1);
    if (lua_type(L, 1) == LUA_TSTRING) {
        blame_author(L, L);
        return 1;
    }
    char where[SANDBOX_WHERE_BYTES];
    sandbox_where(L, where);
    lua_pushfstring(L, "%s%s", where, where[0] != 0 ? ": " : "");
    if (!push_message(L)) {
        lua_settop(L, 2); /* Keep only the error value and the location. */
        lua_pushliteral(L, "an error without a message");
    }
    lua_concat(L, 2);
    return 1;
}

/* Stores the error of a failed policy load, whose value is on top of the stack, in the engine's
 * `loading` state. Does nothing if `status` means success. */
static int record_load_status(lua_State *L, int status, lua_KContext k)
{
    (void)k;
    struct error *e = &engine_of(vm_of(L))->loading->error;
    if (status == LUA_OK || status == LUA_YIELD) {
        return 0;
    }
    if (status == LUA_ERRMEM) {
        (void)error_set(e, ERR_BADARG, "%s: the policy ran out of memory while loading",
                        vm_out_of_memory_location(L));
        return 0;
    }
    bool is_string = lua_type(L, -1) == LUA_TSTRING;
    (void)error_set(e, ERR_BADARG, "%s",
                    is_string ? lua_tostring(L, -1) : "an error without a message");
    return 0;
}

static int load_entry(lua_State *L)
{
    lua_pushcfunction(L, add_source_location); /* The message handler, at stack index 1. */
    lua_pushcfunction(L, read_bundle);
    /* If the Lua code yields, lua_pcallk() does not return. Lua then calls record_load_status()
     * itself, once the resumed code has finished. */
    return record_load_status(L, lua_pcallk(L, 0, 0, 1, 0, record_load_status), 0);
}

/* Frees the command definitions from position `first` on, and empties the list. The caller must
 * have handed the earlier definitions to a new owner. */
static void free_defs_from(struct load_defs *defs, size_t first)
{
    for (size_t i = first; i < defs->count; i++) {
        command_def_free(defs->def[i]);
    }
    defs->count = 0;
}

/* Replaces the registry's transaction commands with `defs`, and empties `defs`. After an error, the
 * registry contains only some of them. */
static int replace_defs(struct registry *registry, struct load_defs *defs, struct error *e)
{
    registry_remove_kind(registry, COMMAND_TRANSACTION);
    for (size_t i = 0; i < defs->count; i++) {
        int rc = registry_add(registry, defs->def[i], e);
        if (rc != 0) {
            free_defs_from(defs, i);
            return rc;
        }
    }
    defs->count = 0; /* The registry owns the definitions now. */
    return 0;
}

/* Appends the definitions of all commands to the engine's list `loading->defs`. These are the
 * built-in commands, the active policy's commands and the plugins' commands. */
static int read_active_defs(lua_State *L)
{
    struct policy *p = vm_of(L);
    load_all_defs(L, &p->active, &engine_of(p)->loading->defs);
    return 0;
}

/* Registers the commands of the active policy again, ignoring errors. */
static void register_active_defs(struct policy *p, struct load_defs *defs)
{
    struct error ignored;
    error_clear(&ignored);
    /* read_active_defs() fills `defs`. Its instruction limit is so high that it never applies. */
    if (engine_run(p, read_active_defs, UINT64_MAX / 2, &ignored) == 0) {
        (void)replace_defs(engine_of(p)->registry, defs, &ignored);
    }
}

/* Loads the policy bundle l->bundle into l->active and registers its commands. If that fails, frees
 * l->active and leaves the previous policy's commands registered. */
static int load_all(struct policy *p, struct loading *l, struct error *e)
{
    struct policy_engine *engine = engine_of(p);
    engine->loading = l;
    /* Forget the cached definitions of `book` and `hold`, which are about to be replaced. */
    engine->direct_book.def = engine->direct_hold.def = NULL;
    int rc = engine_run(p, load_entry, engine->budget, e);
    if (rc == 0 && l->error.code != 0) {
        *e = l->error;
        rc = e->code;
    }
    if (rc == 0) {
        rc = replace_defs(engine->registry, &l->defs, e);
        /* On failure, restore the commands of the previous policy (p->active), if there is one. */
        if (rc != 0 && p->active.sets_count > 0) {
            register_active_defs(p, &l->defs);
        }
    }
    free_defs_from(&l->defs, 0);
    if (rc != 0) {
        load_free(p, &l->active);
    }
    engine->loading = NULL;
    return rc;
}

/* Recomputes the flags that say which rules and hooks exist, in the policy or in a plugin. */
static void combine_flags(struct policy *p)
{
    const struct loaded_plugins *plugins = &p->plugins;
    p->active.hooks = 0;
    p->active.has_always = plugins->rules.always;
    for (size_t i = 0; i < p->active.sets_count; i++) {
        struct ruleset *set = &p->active.sets[i];
        p->active.has_always = p->active.has_always || set->own_rules.always;
        set->seat_rules = set->own_rules.seat || plugins->rules.seat;
        for (int v = 0; v < VERBS; v++) {
            set->has_rules[v] = set->own_rules.verbs[v] || plugins->rules.verbs[v];
        }
        for (int h = 0; h < RULESET_HOOKS; h++) {
            if (set->hooks[h] != LUA_NOREF || plugins->hooks_count[h] > 0) {
                p->active.hooks |= 1U << h;
            }
        }
    }
}

/* Extra memory allowed during a load, so that a new bundle loads even if the old one has filled the
 * VM. */
#define LOAD_EXTRA_BYTES POLICY_LOADED_BYTES_MAX

int policy_load(struct policy *p, uint32_t version, struct span bundle, struct error *e)
{
    struct loading l;
    memset(&l, 0, sizeof(l));
    l.active.commands = LUA_NOREF;
    l.bundle = bundle;
    load_free(p, &p->former.loaded);
    /* The old and the new policy are both in memory while the new one loads. */
    p->sb.memory_max += LOAD_EXTRA_BYTES;
    int rc = load_all(p, &l, e);
    if (rc == 0) {
        struct loaded_policy old = p->active;
        p->active = l.active;
        p->active.version = version;
        load_free(p, &old);
        combine_flags(p);
    }
    p->sb.memory_max -= LOAD_EXTRA_BYTES;
    return rc;
}

bool policy_load_plugins(struct policy *p, const struct store *s, bool reload)
{
    struct policy_engine *engine = engine_of(p);
    uint64_t generation = plugins_generation(s);
    /* The generation is a hash that changes whenever a plugin is installed, changed or removed. It
     * is 0 if no plugin was ever installed. In that case, `reload` has no effect. */
    if (generation == p->plugins.generation && (!reload || generation == 0)) {
        return false;
    }
    struct loading l;
    memset(&l, 0, sizeof(l));
    p->sb.memory_max += LOAD_EXTRA_BYTES;
    if (plugins_load(p, s, &l.error) != 0) {
        /* Loading failed as a whole, so report "(all)" in place of a plugin's name. */
        (void)snprintf(p->plugins.broken, sizeof p->plugins.broken, "(all)");
        p->plugins.load_error = l.error;
    }
    p->plugins.generation = generation;
    combine_flags(p);
    /* Register all commands again. l.defs is a temporary list of their definitions. */
    engine->loading = &l;
    /* Forget the cached definitions of `book` and `hold`, which are about to be replaced. */
    engine->direct_book.def = engine->direct_hold.def = NULL;
    register_active_defs(p, &l.defs);
    free_defs_from(&l.defs, 0);
    engine->loading = NULL;
    p->sb.memory_max -= LOAD_EXTRA_BYTES;
    return true;
}

/* ---- Accessors ------------------------------------------------------------------------------- */

uint32_t policy_version(const struct policy *p) { return p->active.version; }

const char *policy_name(const struct policy *p)
{
    return p->active.name != NULL ? p->active.name : "";
}

uint64_t policy_plugins_generation(const struct policy *p) { return p->plugins.generation; }

const char *policy_broken_plugin(const struct policy *p, const struct error **why)
{
    *why = &p->plugins.load_error;
    return p->plugins.broken[0] != 0 ? p->plugins.broken : NULL;
}

bool policy_failed_plugin(struct policy *p, char out[PLUGIN_NAME_BYTES_MAX + 1])
{
    memcpy(out, p->plugins.failed, sizeof p->plugins.failed);
    p->plugins.failed[0] = 0;
    return out[0] != 0;
}

/* The memory counts as full if the limit was hit since the last check, and live data still fills
 * more than half of it. */
bool policy_exhausted(struct policy *p)
{
    struct policy_engine *engine = engine_of(p);
    if (!engine->no_memory) {
        return false;
    }
    engine->no_memory = false;
    /* Collect garbage first, so that the temporary data of one large request does not count. */
    (void)lua_gc(p->sb.L, LUA_GCCOLLECT);
    return p->sb.memory_bytes > p->sb.memory_max / 2;
}

bool policy_failed(struct policy *p, struct error *e)
{
    struct error *unreported_error = &engine_of(p)->unreported_error;
    if (unreported_error->code == 0) {
        return false;
    }
    *e = *unreported_error;
    error_clear(unreported_error);
    return true;
}

/* ---- Creating and freeing the VM ------------------------------------------------------------- */

/* Supplies random numbers to math.random. It returns 0, or -1 if no call is being evaluated. In
 * particular, a policy cannot use random numbers while it loads, because the results would differ
 * between nodes. */
static int next_random(lua_State *L, uint64_t *out)
{
    struct policy *p = vm_of(L);
    if (p->store == NULL) {
        return -1;
    }
    *out = random_u64(&p->random);
    return 0;
}

static int open_vm(lua_State *L)
{
    atomic_open(L);
    object_classes_open(L);
    tx_open(L, policy_version_methods);
    /* Add the methods for plugins to the table of methods of `tx`. */
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    (void)luaL_getmetafield(L, -1, "__index");
    atomic_add_methods(L, plugin_version_methods);
    lua_pop(L, 2);
    (void)lua_json_open(L, render_object);
    sandbox_lock(L); /* Make the `json` table read-only. */
    sandbox_set_global(L, "json");
    modules_open(L);
    builtins_open(L);
    tick_declare_work(L);
    sandbox_strict(L); /* Make reading an undefined global an error. */
    /* Use the generational garbage collector, because almost everything that a call allocates is
     * garbage afterwards. This collector reuses the same few hundred kilobytes while they are still
     * in the CPU cache. The incremental collector would cycle through as much memory as the loaded
     * policy occupies. */
    (void)lua_gc(L, LUA_GCGEN, /* percent of the heap between collections */ 6, 0);
    return 0;
}

static int open_entry(lua_State *L)
{
    lua_pushcfunction(L, open_vm);
    /* If the Lua code yields, lua_pcallk() does not return. Lua then calls record_load_status()
     * itself, once the resumed code has finished. */
    int status =
        lua_pcallk(L, /*nargs=*/0, /*nresults=*/0, /*errfunc=*/0, /*ctx=*/0, record_load_status);
    return record_load_status(L, status, 0);
}

static int set_up(struct policy *p, struct error *e)
{
    struct loading l;
    memset(&l, 0, sizeof(l));
    engine_of(p)->loading = &l;
    int rc = engine_run(p, open_entry, 100 * POLICY_INSTRUCTIONS, e);
    engine_of(p)->loading = NULL;
    if (rc != 0) {
        return rc;
    }
    if (l.error.code != 0) {
        *e = l.error;
        return ERR_INTERNAL;
    }
    /* A bundle whose data is NULL stands for the default policy. */
    return policy_load(p, 0, span_make(NULL, 0), e);
}

static int open_policy(struct policy *p, const struct policy_options *o, struct error *e)
{
    size_t memory_max = o->memory_max != 0 ? o->memory_max : POLICY_MEMORY_BYTES;
    if (o->lua_dir != NULL) {
        char *copy = mem_strndup(o->lua_dir, strlen(o->lua_dir));
        if (copy == NULL) {
            return error_set(e, ERR_NOMEM, "out of memory while creating the policy VM");
        }
        engine_of(p)->lua_dir = copy;
    }
    int rc = sandbox_open(&p->sb, memory_max, e);
    if (rc != 0) {
        return rc;
    }
    p->sb.random = next_random;
    return set_up(p, e);
}

const char *policy_venue_zone(const struct policy *p) { return p->venue_zone; }

int policy_new(const struct policy_options *o, struct registry *registry, struct policy **out,
               struct error *e)
{
    struct policy_engine *engine = mem_zalloc(sizeof(*engine));
    if (engine == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory while creating the policy VM");
    }
    struct policy *p = &engine->vm;
    p->venue_zone = o->venue_zone;
    p->keep_contacts_ms = o->keep_contacts_ms;
    p->diagnostics.in_spec = o->in_spec;
    engine->registry = registry;
    engine->budget = o->instructions_max != 0 ? o->instructions_max : POLICY_INSTRUCTIONS;
    engine->operator_ms_max = o->operator_ms_max != 0 ? o->operator_ms_max : SANDBOX_CPU_MS_MAX;
    engine->co_ref = LUA_NOREF;
    p->active.commands = engine->candidate.commands = p->plugins.commands = LUA_NOREF;
    p->former = (struct former_policy){ .loaded.commands = LUA_NOREF, .load = former_policy_load };
    random_init(&p->random, o->seed);
    int rc = open_policy(p, o, e);
    if (rc != 0) {
        policy_free(p);
        return rc;
    }
    *out = p;
    return 0;
}

void policy_reseed(struct policy *p, const uint64_t seed[2])
{
    random_init(&p->random, seed);
    p->pregenerated.count = 0;
    p->jobs.index = 0; /* The next job draws a new sequence number. */
}

void policy_when_busy(struct policy *p, void (*busy)(void *arg), void *arg)
{
    p->sb.busy = busy;
    p->sb.busy_arg = arg;
}

void policy_free(struct policy *p)
{
    if (p == NULL) {
        return;
    }
    struct policy_engine *engine = engine_of(p);
    if (p->sb.L != NULL) {
        load_free(p, &p->active);
        load_free(p, &p->former.loaded);
        load_free(p, &engine->candidate);
        sandbox_close(&p->sb);
    }
    diagnostics_free(p);
    buf_free(&p->scratch);
    buf_free(&p->settlement);
    call_free(&engine->prerequisite.call);
    call_free(&engine->parsed);
    mem_free(engine->lua_dir);
    mem_free(engine);
}
