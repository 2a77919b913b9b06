/* Provides tab completion and the prompt's node information for consoles.
 *
 * Completion (lua/node/prompt/line_completion.lua) runs as a task of the session, so it uses the
 * session's user, budget and variables. */
#include <string.h>

#include "base/embed.h"
#include "base/json.h"
#include "sandbox/lua_json.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

struct completion {
    struct task *t;
    struct session *x;
    struct span line;
};

/* Creates the coroutine that computes the tab completions of a console line. Argument 1 is a struct
 * completion. Runs in protected mode. */
static int build_completion(lua_State *L)
{
    struct completion *c = lua_touserdata(L, 1);
    struct error e;
    const struct embed_file *file = embed_find("node/prompt/line_completion");
    lua_State *co = lua_newthread(L);
    /* Give the coroutine to the task c->t. luaL_ref() pops the coroutine and keeps it alive. */
    c->t->co = co;
    c->t->ref = luaL_ref(L, LUA_REGISTRYINDEX);
    if (file == NULL || sandbox_compile(L, span_make(file->text, file->len),
                                        "node/prompt/line_completion.lua", &e) != 0) {
        return luaL_error(L, "node/prompt/line_completion.lua: %s",
                          file != NULL ? e.message : "missing");
    }
    push_runtime(L, "require_builtin");
    sandbox_chunk_global(L, lua_gettop(L) - 1, "require");
    /* Push the four arguments of the compiled file: the `host` table, the session's globals, the
     * VM's globals and the console line. Then move the function and its arguments to the
     * coroutine. */
    (void)script_push_host(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, c->x->env);
    lua_rawgeti(L, LUA_REGISTRYINDEX, c->x->vm->sandbox.globals);
    lua_pushlstring(L, c->line.data, c->line.len);
    lua_xmove(L, co, 5);
    c->t->args = 4;
    return 0;
}

struct task *scripts_complete(struct session *x, struct span line, const struct task_events *on,
                              void *arg)
{
    struct error e;
    struct task *t = task_new(x->vm, x, "completion", &x->user.user);
    if (t == NULL) {
        return NULL;
    }
    struct completion c = { t, x, line };
    t->on = on;
    t->arg = arg;
    if (vm_protected(x->vm, build_completion, &c, &e) == 0) {
        task_start(t);
    } else {
        task_fail(t, /*status=*/1, &e);
    }
    return t;
}

/* ---- The prompt ------------------------------------------------------------------------------ */

struct node_position {
    const char *json, *address;
    lua_Integer index; /* Zero-based position in the configured list of nodes, or -1. */
};

/* Finds a node's address in the `nodes` list of the configuration's JSON, and stores its 0-based
 * index in the struct node_position that is argument 1. It runs in a protected call. */
static int find_node_position(lua_State *L)
{
    struct node_position *p = lua_touserdata(L, 1);
    lua_json_decode(L, span_of(p->json));
    luaL_checktype(L, -1, LUA_TTABLE);
    if (lua_getfield(L, -1, "nodes") == LUA_TTABLE) {
        for (lua_Integer i = 1; lua_rawgeti(L, -1, i) == LUA_TSTRING; i++) {
            if (strcmp(lua_tostring(L, -1), p->address) == 0) {
                p->index = i - 1;
            }
            lua_pop(L, 1);
        }
    }
    return 0;
}

void scripts_prompt(struct scripts *s, struct buf *out)
{
    struct cluster_status st;
    struct error e;
    char name[32];
    if (s->cluster == NULL) {
        buf_put_str(out, "{}");
        return;
    }
    cluster_status(s->cluster, &st);
    struct node_position p = { s->config_json, st.address, -1 };
    (void)vm_protected(s->shipped, find_node_position, &p, &e);
    (void)snprintf(name, sizeof name, "node%d", (int)p.index);
    buf_put_u8(out, '{');
    json_field_string(out, "node", p.index >= 0 ? span_of(name) : span_of(st.address));
    json_field_string(out, "role", span_of(cluster_role_name(st.role)));
    json_field_string(out, "profile", span_of(s->profile));
    json_field_string(out, "address", span_of(st.address));
    if (s->mandate.is_copy) {
        json_field_bool(out, "copy", true);
    }
    /* `commands` is a counter that increases whenever the command definitions change. */
    json_field_int(out, "commands", (int64_t)registry_changes(s->registry));
    buf_put_u8(out, '}');
}
