/* Connects the engine to the Lua code for guests of the shop, lua/engine/guests.lua and
 * lua/engine/contact.lua. */
#include <lauxlib.h>

#include "policy/engine/engine.h"
#include "policy/vm/vm_values.h"

bool guest_request_begin(lua_State *L)
{
    const struct policy *p = vm_of(L);
    struct error e = { 0 };
    if (p->user == NULL || p->user->guest == NULL) {
        return false;
    }
    /* The shop itself sends some reads for a guest, with arguments of its own. */
    if (p->call->def->read != READ_NONE) {
        return p->call->def->guest != NULL && p->call->def->guest->order != NULL;
    }
    if (guest_check_call(p->call, p->user->guest, &e) != 0) {
        vm_reject(L, &e);
    }
    return true;
}

/* Calls normalize() of engine/contact.lua with the engine's `contact_check`. */
static int normalize_contact(lua_State *L)
{
    struct contact_check *check = engine_of(vm_of(L))->contact_check;
    vm_push_builtin_function(L, "engine.contact", "normalize");
    vm_push_span(L, check->json);
    lua_call(L, 1, 2);
    struct span valid = lua_isstring(L, -2) ? vm_to_span(L, -2) : SPAN_EMPTY;
    buf_put(check->out, valid.data, valid.len);
    if (valid.len == 0) {
        (void)error_set(check->error, ERR_BADARG, "contact: %s", luaL_checkstring(L, -1));
    }
    return 0;
}

int policy_check_contact(struct policy *p, struct span json, struct buf *out, struct error *e)
{
    struct policy_engine *engine = engine_of(p);
    struct contact_check check = { json, out, e };
    error_clear(e);
    engine->contact_check = &check;
    (void)engine_run(p, normalize_contact, engine->budget, e);
    engine->contact_check = NULL;
    return e->code;
}
