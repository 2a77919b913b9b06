/* Packs and unpacks Lua values. See lua_values.h.
 *
 * A value is a tag and its contents. A list has a 32-bit count and its elements, and an object a
 * count and its keys and values. Members that are added later follow the outermost object. No tag
 * can begin JSON text. Unpacking trusts the bytes, because this process has written them. */
#include "sandbox/lua_values.h"

#include <lauxlib.h>
#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/text.h"
#include "sandbox/sandbox.h"

enum tag { TAG_OBJECT = 1, TAG_LIST, TAG_FALSE, TAG_TRUE, TAG_INT, TAG_FLOAT, TAG_TEXT, TAG_JSON };

/* Both limits are far below those of JSON, which then reports the errors. The second one also
 * bounds the work that is done before the budget is charged. */
#define DEPTH_MAX      16
#define BYTES_MAX      (256u << 10)
#define SAMPLE_ITEMS   16 /* After so many, a list that is likely to be too large is given up. */
#define SCRATCH_SLOTS  6
#define ADDED_EXPECTED 2 /* The outermost table has room for this many added members. */

struct packer {
    lua_State *L;
    struct buf *out;
    lua_json_other_cb other;
};

static void put_tagged(struct buf *out, enum tag tag, const void *contents, size_t len)
{
    buf_put_u8(out, (uint8_t)tag);
    buf_put(out, contents, len);
}

/* Writes a tag and room for a count. Returns the position for end_counted(). */
static size_t begin_counted(struct buf *out, enum tag tag)
{
    put_tagged(out, tag, &(uint32_t){ 0 }, sizeof(uint32_t));
    return out->len;
}

static bool end_counted(struct buf *out, size_t begun, size_t count)
{
    if (!out->failed) {
        memcpy(out->data + begun - sizeof(uint32_t), &(uint32_t){ (uint32_t)count },
               sizeof(uint32_t));
    }
    return !out->failed;
}

/* Appends the string at `index` with its length, unless it is too long or is not UTF-8. */
static bool pack_text(const struct packer *c, int index)
{
    struct span text;
    text.data = lua_tolstring(c->L, index, &text.len);
    if (text.len > BYTES_MAX || (json_plain_length(text) < text.len && !text_is_utf8(text))) {
        return false;
    }
    buf_put_varint(c->out, text.len);
    buf_put(c->out, text.data, text.len);
    return true;
}

static bool pack_userdata(const struct packer *c, int index, bool in_list)
{
    size_t begun = begin_counted(c->out, TAG_JSON);
    if (c->other == NULL || !c->other(c->L, index, c->out) || c->out->failed) {
        return false;
    }
    struct span json = span_make((const char *)c->out->data + begun, c->out->len - begun);
    bool may_be_null = json.len == 0 || strchr("{[\"", json.data[0]) == NULL;
    return !(in_list && may_be_null) && end_counted(c->out, begun, json.len);
}

static bool pack_table(const struct packer *c, int table, unsigned depth);

/* Packs the value at `index`, which is absolute. */
static bool pack_value(const struct packer *c, int index, unsigned depth, bool in_list)
{
    lua_State *L = c->L;
    switch (lua_type(L, index)) {
    case LUA_TSTRING: buf_put_u8(c->out, TAG_TEXT); return pack_text(c, index);
    case LUA_TBOOLEAN:
        buf_put_u8(c->out, lua_toboolean(L, index) ? TAG_TRUE : TAG_FALSE);
        return true;
    case LUA_TNUMBER:
        if (lua_isinteger(L, index)) {
            put_tagged(c->out, TAG_INT, &(int64_t){ lua_tointeger(L, index) }, sizeof(int64_t));
            return true;
        }
        put_tagged(c->out, TAG_FLOAT, &(double){ lua_tonumber(L, index) }, sizeof(double));
        return isfinite(lua_tonumber(L, index));
    case LUA_TTABLE: return depth < DEPTH_MAX && pack_table(c, index, depth + 1);
    case LUA_TUSERDATA: return pack_userdata(c, index, in_list);
    default: return false;
    }
}

/* After a failure, it may leave values on the stack. */
static bool pack_table(const struct packer *c, int table, unsigned depth)
{
    lua_State *L = c->L;
    luaL_checkstack(L, SCRATCH_SLOTS, "a response");
    size_t length = lua_rawlen(L, table);
    bool is_list = length > 0 || lua_json_is_marked(L, table);
    size_t begun = begin_counted(c->out, is_list ? TAG_LIST : TAG_OBJECT), count = 0;
    lua_pushnil(L);
    for (int key = lua_gettop(L); lua_next(L, table); lua_settop(L, key)) {
        count++;
        bool has_key = is_list
                           ? lua_isinteger(L, key) && lua_tointeger(L, key) == (lua_Integer)count
                           : lua_type(L, key) == LUA_TSTRING && pack_text(c, key);
        if (!has_key || !pack_value(c, key + 1, depth, is_list) || c->out->len > BYTES_MAX ||
            c->out->failed) {
            return false;
        }
        if (count == SAMPLE_ITEMS && (c->out->len - begun) / SAMPLE_ITEMS * length > BYTES_MAX) {
            return false;
        }
    }
    return end_counted(c->out, begun, count);
}

/* Charges one instruction for each 4 bytes, which is about what JSON costs. */
static void charge(lua_State *L, size_t bytes)
{
    if (sandbox_is_sandboxed(L)) {
        sandbox_charge(L, bytes / 4);
    }
}

bool lua_values_pack(lua_State *L, int index, struct buf *out, lua_json_other_cb other)
{
    const struct packer c = { L, out, other };
    int top = lua_gettop(L);
    bool is_packed = pack_table(&c, lua_absindex(L, index), 1);
    lua_settop(L, top);
    if (!is_packed) {
        buf_clear(out);
    }
    charge(L, out->len);
    return is_packed;
}

static bool add_key(struct buf *packed, const char *key)
{
    if (packed->failed || packed->data[0] != TAG_OBJECT) {
        return false;
    }
    buf_put_span(packed, span_of(key));
    return true;
}

void lua_values_add_integer(struct buf *packed, const char *key, int64_t value)
{
    if (add_key(packed, key)) {
        put_tagged(packed, TAG_INT, &value, sizeof value);
    }
}

void lua_values_add_json(struct buf *packed, const char *key, struct span json)
{
    if (add_key(packed, key)) {
        put_tagged(packed, TAG_JSON, &(uint32_t){ (uint32_t)json.len }, sizeof(uint32_t));
        buf_put(packed, json.data, json.len);
    }
}

/* ---- Unpacking ---- */

static const char *take(struct reader *r, size_t len)
{
    ASSERT(len <= reader_left(r));
    r->p += len;
    return (const char *)r->p - len;
}

static void push_text(lua_State *L, struct reader *r)
{
    size_t len = (size_t)reader_varint(r);
    lua_pushlstring(L, take(r, len), len);
}

static void push_value(lua_State *L, struct reader *r, int spare);

/* Sets a member of the table on top of the stack. */
static void read_member(lua_State *L, struct reader *r)
{
    push_text(L, r);
    push_value(L, r, 0);
    lua_rawset(L, -3);
}

static void push_counted(lua_State *L, struct reader *r, enum tag tag, int spare)
{
    uint32_t count;
    memcpy(&count, take(r, sizeof count), sizeof count);
    luaL_checkstack(L, SCRATCH_SLOTS, "a response");
    if (tag == TAG_JSON) {
        lua_json_decode(L, span_make(take(r, count), count));
    } else if (tag == TAG_LIST) {
        lua_createtable(L, (int)count, 0);
        lua_json_mark_list(L);
        for (uint32_t i = 1; i <= count; i++) {
            push_value(L, r, 0);
            lua_rawseti(L, -2, i);
        }
    } else {
        lua_createtable(L, 0, (int)count + spare);
        while (count-- > 0) {
            read_member(L, r);
        }
    }
}

/* An object gets room for `spare` further members. */
static void push_value(lua_State *L, struct reader *r, int spare)
{
    enum tag tag = (enum tag) * take(r, 1);
    int64_t integer;
    double number;
    switch (tag) {
    case TAG_TEXT: push_text(L, r); break;
    case TAG_FALSE:
    case TAG_TRUE: lua_pushboolean(L, tag == TAG_TRUE); break;
    case TAG_INT:
        memcpy(&integer, take(r, sizeof integer), sizeof integer);
        lua_pushinteger(L, integer);
        break;
    case TAG_FLOAT:
        memcpy(&number, take(r, sizeof number), sizeof number);
        lua_pushnumber(L, number);
        break;
    default: push_counted(L, r, tag, spare); break;
    }
}

void lua_values_push(lua_State *L, struct span bytes)
{
    if (bytes.len == 0 || (bytes.data[0] != TAG_OBJECT && bytes.data[0] != TAG_LIST)) {
        lua_json_decode(L, bytes);
        return;
    }
    struct reader r;
    reader_init(&r, bytes.data, bytes.len);
    charge(L, bytes.len);
    push_value(L, &r, ADDED_EXPECTED);
    while (reader_left(&r) > 0) {
        read_member(L, &r);
    }
}
