/* Queues the messages from a spec's script host to the spec. They are copied through a buffer,
 * because an error in one Lua state must never unwind the other. */
#include <string.h>

#include "script/trial/spec_host_impl.h"

/* Deeper tables become nil, which also ends a cycle. */
#define DEPTH_MAX 8

enum tag { TAG_END, TAG_NIL, TAG_BOOLEAN, TAG_INTEGER, TAG_FLOAT, TAG_TEXT, TAG_TABLE };

void spec_put_text(struct spec_host *h, struct span text)
{
    buf_put_u8(&h->messages, TAG_TEXT);
    buf_put_span(&h->messages, text);
}

void spec_put_integer(struct spec_host *h, uint64_t n)
{
    buf_put_u8(&h->messages, TAG_INTEGER);
    buf_put_u64(&h->messages, n);
}

void spec_put_table(struct spec_host *h) { buf_put_u8(&h->messages, TAG_TABLE); }

void spec_put_end(struct spec_host *h) { buf_put_u8(&h->messages, TAG_END); }

void spec_begin_message(struct spec_host *h, const char *kind, uint64_t id)
{
    spec_put_text(h, span_of(kind));
    spec_put_integer(h, id);
}

static void put_value(struct spec_host *h, lua_State *L, int index, int depth)
{
    int type = lua_type(L, index);
    if (type == LUA_TSTRING) {
        struct span text;
        text.data = lua_tolstring(L, index, &text.len);
        spec_put_text(h, text);
    } else if (lua_isinteger(L, index)) {
        spec_put_integer(h, (uint64_t)lua_tointeger(L, index));
    } else if (type == LUA_TNUMBER) {
        lua_Number n = lua_tonumber(L, index);
        buf_put_u8(&h->messages, TAG_FLOAT);
        buf_put(&h->messages, &n, sizeof n);
    } else if (type == LUA_TBOOLEAN) {
        buf_put_u8(&h->messages, TAG_BOOLEAN);
        buf_put_u8(&h->messages, (uint8_t)lua_toboolean(L, index));
    } else if (type == LUA_TTABLE && depth < DEPTH_MAX && lua_checkstack(L, 2)) {
        spec_put_table(h);
        for (lua_pushnil(L); lua_next(L, index) != 0; lua_pop(L, 1)) {
            put_value(h, L, lua_gettop(L) - 1, DEPTH_MAX);
            put_value(h, L, lua_gettop(L), depth + 1);
        }
        spec_put_end(h);
    } else {
        buf_put_u8(&h->messages, TAG_NIL);
    }
}

void spec_put_value(struct spec_host *h, lua_State *L, int index)
{
    put_value(h, L, lua_absindex(L, index), 0);
}

/* Pushes the next value. At the end of a list, it pushes nothing and returns false. */
static bool push_value(lua_State *L, struct reader *r)
{
    luaL_checkstack(L, 3, "a message is too long");
    switch (reader_u8(r)) {
    case TAG_NIL: lua_pushnil(L); break;
    case TAG_BOOLEAN: lua_pushboolean(L, reader_u8(r)); break;
    case TAG_INTEGER: lua_pushinteger(L, (lua_Integer)reader_u64(r)); break;
    case TAG_FLOAT: {
        lua_Number n;
        memcpy(&n, reader_raw(r, sizeof n), sizeof n);
        lua_pushnumber(L, n);
        break;
    }
    case TAG_TEXT: {
        struct span text = reader_bytes(r);
        lua_pushlstring(L, text.data, text.len);
        break;
    }
    case TAG_TABLE:
        lua_newtable(L);
        while (push_value(L, r)) {
            (void)push_value(L, r); /* Every key has a value. */
            if (lua_isnil(L, -2)) {
                lua_pop(L, 2);
            } else {
                lua_rawset(L, -3);
            }
        }
        break;
    default: return false;
    }
    return true;
}

int spec_push_message(struct spec_host *h, lua_State *L)
{
    struct reader r;
    int count = 0;
    if (h->messages.failed) {
        return luaL_error(L, "out of memory for the messages of scripts");
    }
    if (h->messages_at == h->messages.len) {
        buf_clear(&h->messages);
        h->messages_at = 0;
        return 0;
    }
    reader_init(&r, h->messages.data + h->messages_at, h->messages.len - h->messages_at);
    while (push_value(L, &r)) {
        count++;
    }
    h->messages_at = h->messages.len - reader_left(&r);
    return count;
}
