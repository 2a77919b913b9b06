/* Gives the built-in node commands the functions of base/seal.h, with this node's master keys. */
#include "base/hash.h"
#include "base/seal.h"
#include "script/config.h"
#include "script/library/library.h"
#include "script/tasks/script_vm.h"

static int convert(lua_State *L, bool closing)
{
    struct vm *vm = script_vm(L);
    const struct config *config = scripts_profile(vm->scripts);
    const char *master_key = config != NULL ? config->master_key : NULL;
    const char *key = lua_type(L, 3) == LUA_TSTRING ? lua_tostring(L, 3) : master_key;
    struct span purpose, text;
    struct error e;
    int code;
    purpose.data = luaL_checklstring(L, 1, &purpose.len);
    text.data = luaL_checklstring(L, 2, &text.len);
    error_clear(&e);
    buf_clear(&vm->scratch);
    if (closing) {
        code = seal_close(key, purpose, text, &vm->scratch, &e);
    } else if (config == NULL || key == NULL || lua_toboolean(L, 3)) {
        code = seal_open(key, purpose, text, &vm->scratch, &e);
    } else {
        code = seal_open_any(config->master_keys, purpose, text, &vm->scratch, &e);
    }
    if (code == 0) {
        lua_pushlstring(L, (const char *)vm->scratch.data, vm->scratch.len);
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, e.message);
    lua_pushstring(L, error_wire(e.code));
    lua_pushstring(L, e.hint[0] != 0 ? e.hint : NULL);
    return 4;
}

int node_seal(lua_State *L) { return convert(L, /*closing=*/true); }

int node_unseal(lua_State *L) { return convert(L, /*closing=*/false); }

int node_acme_secret(lua_State *L)
{
    const struct config *config = scripts_profile(script_vm(L)->scripts);
    lua_pushstring(L, config != NULL ? config->tls.acme_secret : NULL);
    return 1;
}

int node_master_key(lua_State *L)
{
    static const char label[] = "usher key id"; /* The same as in lua/base/recovery_key.lua. */
    const struct config *config = scripts_profile(script_vm(L)->scripts);
    const char *key = config != NULL ? config->master_key : NULL;
    unsigned char id[SHA256_BYTES];
    if (key == NULL) {
        return 0;
    }
    if (!hash_hmac_sha256(key, strlen(key), label, sizeof label - 1, id)) {
        return luaL_error(L, "out of memory");
    }
    lua_pushlstring(L, (const char *)id, 8);
    lua_pushboolean(L, config->hides_master_key);
    return 2;
}
