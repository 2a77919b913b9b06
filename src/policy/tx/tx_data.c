#include "policy/tx/tx_data.h"

#include "policy/rules/rules.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

/* Replaces the value on top of the stack with its JSON text, and returns the text. Lua owns the
 * text, so a later error cannot leak it. Raises TOOBIG if the text is too long. `what` names the
 * value in that error message. */
static struct span encode_value(lua_State *L, const char *what)
{
    struct policy *p = vm_of(L);
    buf_clear(&p->scratch);
    lua_json_encode(L, -1, &p->scratch, NULL);
    if (p->scratch.failed || p->scratch.len > KV_VALUE_BYTES_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "%s has %zu bytes as JSON, but the limit is %d", what,
                   p->scratch.len, KV_VALUE_BYTES_MAX);
    }
    lua_pushlstring(L, (const char *)p->scratch.data, p->scratch.len);
    lua_replace(L, -2);
    return vm_to_span(L, -1);
}

/* Returns the string argument at `index` as a key. Raises BADARG if it is empty or too long. */
static struct span check_key(lua_State *L, int index)
{
    struct span key = vm_check_span(L, index, "the key");
    if (key.len == 0 || key.len > KV_KEY_BYTES_MAX) {
        vm_rejectf(L, ERR_BADARG, "a key must have 1 to %d bytes", KV_KEY_BYTES_MAX);
    }
    return key;
}

/* tx:set(key, value) stores a value, or deletes the key if the value is nil. */
static int tx_set(lua_State *L)
{
    enum { KEY_ARG = 2, VALUE_ARG };
    object_check_tx(L);
    lua_settop(L, VALUE_ARG);
    struct effect f = { .kind = EFFECT_KV_SET, .id = check_key(L, KEY_ARG) };
    if (!lua_isnil(L, VALUE_ARG)) {
        f.text = encode_value(L, "the value");
    }
    do_effect(L, &f);
    return 0;
}

/* tx:set_json(key, text) stores a value that is already encoded. */
static int tx_set_json(lua_State *L)
{
    enum { KEY_ARG = 2, TEXT_ARG };
    object_check_tx(L);
    struct effect f = { .kind = EFFECT_KV_SET,
                        .id = check_key(L, KEY_ARG),
                        .text = vm_check_span(L, TEXT_ARG, "the JSON text") };
    struct error e;
    error_clear(&e);
    if (lua_json_check(f.text, &e) != 0) {
        return vm_reject(L, &e);
    }
    do_effect(L, &f);
    return 0;
}

/* tx:get(key) returns the stored value, or nil. */
static int tx_get(lua_State *L)
{
    enum { KEY_ARG = 2 };
    object_check_tx(L);
    struct span key = vm_check_span(L, KEY_ARG, "the key"), value;
    if (store_kv(vm_store(L), key, &value)) {
        lua_json_decode(L, value);
    } else {
        lua_pushnil(L);
    }
    return 1;
}

/* tx:emit(name, value) publishes a custom change notification through the log. */
static int tx_emit(lua_State *L)
{
    enum { NAME_ARG = 2, VALUE_ARG };
    object_check_tx(L);
    lua_settop(L, VALUE_ARG);
    struct effect f = { .kind = EFFECT_EMIT, .id = check_key(L, NAME_ARG) };
    if (lua_isnil(L, VALUE_ARG)) {
        f.text = span_of("null");
    } else {
        f.text = encode_value(L, "the emitted value");
    }
    do_effect(L, &f);
    return 0;
}

const luaL_Reg tx_data_methods[] = {
    { "set", tx_set }, { "set_json", tx_set_json }, { "get", tx_get }, { "emit", tx_emit },
    { NULL, NULL },
};
