/* Reads and writes order notes in the policy's key-value data. */
#include "policy/tx/orders/order_changes.h"

#include <string.h>

#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

#define NOTE_PREFIX POLICY_INTERNAL_PREFIX "order:"

struct span policy_note_key(struct span order, char out[POLICY_NOTE_KEY_BYTES])
{
    size_t prefix = sizeof NOTE_PREFIX - 1;
    size_t len = order.len < ID_BYTES_MAX ? order.len : ID_BYTES_MAX;
    memcpy(out, NOTE_PREFIX, prefix);
    memcpy(out + prefix, order.data, len);
    return span_make(out, prefix + len);
}

void notes_push(lua_State *L, struct span id)
{
    char key[POLICY_NOTE_KEY_BYTES];
    struct span value;
    if (store_kv(vm_store(L), policy_note_key(id, key), &value)) {
        lua_json_decode(L, value);
    } else {
        lua_pushnil(L);
    }
}

static void write_text(lua_State *L, struct span id, const struct buf *text)
{
    char key[POLICY_NOTE_KEY_BYTES];
    if (text->failed) {
        vm_rejectf(L, ERR_NOMEM, "out of memory for the order's details");
    }
    struct effect f = { .kind = EFFECT_KV_SET,
                        .id = policy_note_key(id, key),
                        .text = buf_span(text) };
    do_effect(L, &f);
}

void notes_write(lua_State *L, struct span id)
{
    struct policy *p = vm_of(L);
    buf_clear(&p->scratch);
    lua_json_encode(L, -1, &p->scratch, NULL);
    write_text(L, id, &p->scratch);
    lua_pop(L, 1);
}

/* Replaces `charges` in an existing note by decoding it into a Lua table and encoding it again. */
static void replace_charges(lua_State *L, struct span id, const struct charges *c)
{
    struct policy *p = vm_of(L);
    int top = lua_gettop(L);
    notes_push(L, id);
    buf_clear(&p->scratch);
    charges_put(&p->scratch, c);
    vm_push_span(L, buf_span(&p->scratch));
    lua_json_decode(L, vm_to_span(L, -1));
    lua_setfield(L, top + 1, "charges");
    lua_settop(L, top + 1);
    notes_write(L, id);
}

void charges_save(lua_State *L, struct span id, const struct charges *c)
{
    struct policy *p = vm_of(L);
    char key[POLICY_NOTE_KEY_BYTES];
    struct span old;
    if (store_kv(vm_store(L), policy_note_key(id, key), &old)) {
        replace_charges(L, id, c);
    } else if (c->count > 0) { /* In the usual case of a new order, write the JSON directly. */
        buf_clear(&p->scratch);
        buf_put(&p->scratch, "{\"charges\":", 11);
        charges_put(&p->scratch, c);
        buf_put(&p->scratch, "}", 1);
        write_text(L, id, &p->scratch);
    }
}

void notes_copy(lua_State *L, struct span from, struct span to)
{
    notes_push(L, from);
    if (lua_isnil(L, -1)) {
        lua_pop(L, 1);
        return;
    }
    lua_pushnil(L); /* Refunds stay with the original order. */
    lua_setfield(L, -2, "refunds");
    notes_write(L, to);
}

void notes_drop(lua_State *L, struct span id)
{
    char key[POLICY_NOTE_KEY_BYTES];
    struct span value;
    struct effect f = { .kind = EFFECT_KV_SET, .id = policy_note_key(id, key) };
    if (store_kv(vm_store(L), f.id, &value)) {
        do_effect(L, &f);
    }
}
