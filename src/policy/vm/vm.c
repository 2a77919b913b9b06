/* Accessors for the state of the policy VM. */
#include "policy/vm/vm.h"

#include <lauxlib.h>

struct store *vm_store(lua_State *L)
{
    struct policy *p = vm_of(L);
    if (p->store == NULL) {
        luaL_error(L, "there is no transaction here: tx lives during a command only");
    }
    return p->store;
}

void vm_order_id(struct policy *p, char out[ORDER_ID_BYTES])
{
    if (p->drawn.count > 0) {
        memcpy(out, p->drawn.ids[--p->drawn.count], ORDER_ID_BYTES);
    } else {
        random_order_id(&p->random, out);
    }
}

const char *vm_place_of_memory(lua_State *L)
{
    const char *at = sandbox_of(L)->full;
    return at[0] != 0 ? at : "policy.lua";
}
