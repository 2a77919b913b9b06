/* Traces the scripts of all hosts for the debugger. The debugger starts a trace in a child process
 * that ends with it, so there is only one, and it is never freed. */
#include "policy/engine/line_trace.h"
#include "policy/trial/house.h"
#include "sandbox/lua_fields.h"
#include "script/trial/spec_host_impl.h"

static struct line_trace *trace;
static lua_State *noted_lines; /* The thread that has the set of note_script_lines(), or NULL. */

static void push_require(lua_State *L) { push_runtime(L, "require_builtin"); }

static int finish_trace(lua_State *L)
{
    house_push_span(L, line_trace_json(trace));
    return 1;
}

int spec_trace_start(lua_State *L)
{
    struct line_trace_options o = { .builtins = lua_toboolean(L, 1),
                                    .stop = (uint64_t)luaL_optinteger(L, 2, 0),
                                    .until_true = lua_toboolean(L, 4) };
    o.query.data = luaL_optlstring(L, 3, "", &o.query.len);
    luaL_argcheck(L, trace == NULL, 1, "this process is already traced");
    trace = line_trace_of_scripts(&o, push_require);
    lua_newtable(L);
    lua_pushcfunction(L, finish_trace);
    lua_setfield(L, -2, "finish");
    return 1;
}

int spec_trace_note_lines(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 1);
    luaL_argcheck(L, noted_lines == NULL, 1, "this process already notes lines");
    noted_lines = lua_newthread(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, (void *)&noted_lines);
    lua_xmove(L, noted_lines, 1);
    return 0;
}

bool spec_trace_is_complete(void) { return trace != NULL && line_trace_is_complete(trace); }

void spec_trace_vm(struct vm *vm)
{
    if (trace != NULL && vm->kind != VM_SHIPPED) {
        line_trace_add_script(trace, &vm->sandbox);
    } else if (noted_lines != NULL && vm->kind != VM_SHIPPED) {
        line_trace_note_script_lines(&vm->sandbox, noted_lines);
    }
}

int spec_trace_print(lua_State *L)
{
    if (trace != NULL) {
        line_trace_print(trace, fields_check_span(L, 1));
    }
    return 0;
}
