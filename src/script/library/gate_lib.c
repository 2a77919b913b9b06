/* Sets and enforces the gate (script/gate.h). */
#include "base/machine_id.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

#define RETRY_MS 50

bool scripts_is_copy(const struct scripts *s) { return s != NULL && s->is_copy; }

int node_gate(lua_State *L)
{
    static const char *const names[] = { "open", "no jobs", "waiting", "shut", NULL };
    struct scripts *s = script_vm(L)->scripts;
    if (lua_gettop(L) > 0) {
        s->gate = (enum gate)luaL_checkoption(L, 1, NULL, names);
        s->is_copy = lua_toboolean(L, 2);
        if (s->outgoing.hold_webhooks != NULL) {
            s->outgoing.hold_webhooks(s->outgoing.arg, s->gate != GATE_OPEN);
        }
    }
    lua_pushstring(L, names[s->gate]);
    lua_pushboolean(L, s->is_copy);
    return 2;
}

int node_machine(lua_State *L)
{
    const char *dir = script_vm(L)->scripts->dir;
    lua_pushinteger(L, (lua_Integer)machine_id(dir != NULL ? dir : "."));
    lua_pushinteger(L, (lua_Integer)machine_boot_id());
    return 2;
}

int gate_hold_back(lua_State *L, lua_KFunction retry)
{
    struct task *t = task_current(L);
    const struct scripts *s = t->vm->scripts;
    if (s->gate == GATE_WAITING) {
        t->state = TASK_SLEEPING;
        s->env->ops->timer_start(t->timer, RETRY_MS);
        return lua_yieldk(L, 0, 0, retry);
    }
    struct await *a = await_begin(L);
    a->code = error_set(&a->error, ERR_NOPERM, "this node is a copy, so it sends nothing");
    error_hint(&a->error, "see `doctor`");
    return await_error(L, a);
}
