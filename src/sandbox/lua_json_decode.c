/* Decodes JSON as Lua values. See lua_json.h. C memory that is live across a call that may raise is
 * owned by a userdata. */
#include <lauxlib.h>

#include "base/limits.h"
#include "sandbox/lua_json_parts.h"
#include "sandbox/slices.h"

static const char scan_name[] = "usher.json.scan";

static int scan_gc(lua_State *L)
{
    json_scan_free(lua_touserdata(L, 1));
    return 0;
}

/* Creates and returns a JSON scanner for `text`. The scanner is pushed as a userdata, so that the
 * garbage collector frees it even after an error. [-0, +1] */
static struct json_scan *push_scan(lua_State *L, struct span text)
{
    struct json_scan *s = lua_newuserdatauv(L, sizeof *s, 0);
    json_scan_init(s, text);
    if (luaL_newmetatable(L, scan_name)) {
        lua_pushcfunction(L, scan_gc);
        lua_setfield(L, -2, "__gc");
    }
    lua_setmetatable(L, -2);
    return s;
}

/* Pushes the scalar JSON value that the scanner has just read. A null becomes nil or, if `nulls` is
 * true, a NULL light userdata, as in lua-cjson. [-0, +1] */
static void push_scalar(lua_State *L, const struct json_scan *s, enum json_token token, bool nulls)
{
    switch (token) {
    case JSON_KEY:
    case JSON_STRING: lua_pushlstring(L, s->text.data, s->text.len); break;
    case JSON_INT: lua_pushinteger(L, s->integer); break;
    case JSON_FLOAT: lua_pushnumber(L, s->number); break;
    case JSON_TRUE:
    case JSON_FALSE: lua_pushboolean(L, token == JSON_TRUE); break;
    default:
        if (nulls) {
            lua_pushlightuserdata(L, NULL);
        } else {
            lua_pushnil(L);
        }
        break;
    }
}

/* Charges the script's budget one instruction per 4 bytes that the scanner has read since the
 * position *paid, and advances *paid. It does nothing until at least 4 KiB have accumulated. */
static void charge_input(lua_State *L, const struct json_scan *s, const char **paid)
{
    size_t bytes = (size_t)(s->p - *paid);
    if (bytes >= 4096) {
        *paid = s->p;
        if (sandbox_is_sandboxed(L)) {
            sandbox_charge(L, bytes / 4);
        }
    }
}

/* Growing a table takes longer than parsing its members. Up to this many keys and values therefore
 * wait on the stack, and the table is created with the right size. */
#define WAITING_MAX 64

/* A list or an object that has begun. */
struct decoded_table {
    int table; /* Its stack index. */
    bool is_list, has_null;
    lua_Integer count; /* Of its keys and values so far. */
};

struct decoder {
    struct json_scan *scan;
    const char *paid; /* The script's budget has paid for the input up to here. */
    bool nulls;       /* Whether null becomes a NULL light userdata instead of nil. */
    bool may_pause;
    int result; /* The stack index of the result. */
    unsigned depth;
    struct decoded_table open[JSON_READ_DEPTH_MAX + 1]; /* The scanner limits the depth. */
};

/* Moves the values above the stack index `table` into the table there, which is created if
 * `stored`, the number of values that were moved before, is 0. */
static void store_waiting(lua_State *L, int table, bool is_list, lua_Integer stored, bool has_null)
{
    int count = lua_gettop(L) - table;
    if (stored == 0) {
        /* Preallocating a list with nulls would change the result of `#`. */
        lua_createtable(L, is_list && !has_null && count < WAITING_MAX ? count : 0,
                        is_list ? 0 : count / 2);
        if (is_list) {
            lua_json_mark_list(L);
        }
        lua_replace(L, table);
    }
    for (int i = 1; i <= count; i++) {
        lua_pushvalue(L, table + i);
        if (is_list) {
            lua_rawseti(L, table, stored + i);
        } else if (i % 2 == 0) {
            lua_rawset(L, table);
        }
    }
    lua_settop(L, table);
}

/* Handles any token but JSON_FAILED. Returns whether it has completed a key or a value, which is
 * then on top of the stack. */
static bool decode_token(lua_State *L, struct decoder *d, enum json_token token)
{
    if (token == JSON_LIST || token == JSON_OBJECT) {
        luaL_checkstack(L, WAITING_MAX + SCRATCH_SLOTS, "JSON");
        lua_pushnil(L);
        d->open[d->depth++] =
            (struct decoded_table){ .table = lua_gettop(L), .is_list = token == JSON_LIST };
        return false;
    }
    if (d->depth > 0 && (token == JSON_LIST_END || token == JSON_OBJECT_END)) {
        const struct decoded_table *t = &d->open[--d->depth];
        store_waiting(L, t->table, t->is_list, t->count - t->count % WAITING_MAX, t->has_null);
    } else {
        push_scalar(L, d->scan, token, d->nulls);
    }
    return true;
}

enum decoded { DECODED_VALUE, DECODED_INVALID, DECODED_PART };

/* Pushes the value, or an error message if the text is invalid, unless it has to pause. */
static enum decoded decode_tokens(lua_State *L, struct decoder *d)
{
    for (enum json_token token; (token = json_next(d->scan)) != JSON_FAILED;) {
        if (token == JSON_DONE) {
            return DECODED_VALUE;
        }
        charge_input(L, d->scan, &d->paid);
        if (decode_token(L, d, token) && d->depth > 0) {
            struct decoded_table *t = &d->open[d->depth - 1];
            t->has_null = t->has_null || token == JSON_NULL;
            if (++t->count % WAITING_MAX == 0) {
                store_waiting(L, t->table, t->is_list, t->count - WAITING_MAX, t->has_null);
            }
        }
        if (d->may_pause && slices_pause_is_due(L)) {
            return DECODED_PART;
        }
    }
    lua_settop(L, d->result - 1); /* Drop any partly decoded values. */
    lua_pushstring(L, d->scan->error.message);
    return DECODED_INVALID;
}

static void begin_decoding(lua_State *L, struct decoder *d, struct json_scan *scan, bool nulls)
{
    d->scan = scan;
    d->paid = scan->p;
    d->nulls = nulls;
    d->may_pause = false;
    d->result = lua_gettop(L) + 1;
    d->depth = 0;
}

/* The scanner needs a buffer for unescaped strings, which never holds more than the text and a NUL.
 * For a shorter text than this, that buffer is on the C stack. For a long text it is on the heap,
 * so the scanner is a userdata whose finalizer frees the buffer after an error. */
#define SHORT_TEXT_BYTES 4096

/* Decodes JSON text. Pushes the value and returns true, or pushes an error message and returns
 * false. If `nulls` is true, null becomes a NULL light userdata instead of nil. [-0, +1] */
static bool decode_text(lua_State *L, struct span text, bool nulls)
{
    luaL_checkstack(L, SCRATCH_SLOTS, "JSON");
    uint8_t short_buffer[SHORT_TEXT_BYTES];
    struct json_scan short_scan, *s = &short_scan;
    bool is_short = text.len < sizeof short_buffer;
    if (is_short) {
        json_scan_init(s, text);
        s->unescaped = (struct buf){ .data = short_buffer, .cap = sizeof short_buffer };
    } else {
        s = push_scan(L, text);
    }
    struct decoder d;
    begin_decoding(L, &d, s, nulls);
    bool ok = decode_tokens(L, &d) == DECODED_VALUE;
    if (!is_short) {
        json_scan_free(s);
        lua_remove(L, -2); /* The scanner's userdata. */
    }
    return ok;
}

void lua_json_decode(lua_State *L, struct span text)
{
    if (!decode_text(L, text, false)) {
        (void)lua_error(L);
    }
}

/* Returns the results of json.decode, given the value or the error message on top of the stack. */
static int give_results(lua_State *L, bool is_valid)
{
    if (is_valid) {
        return 1;
    }
    lua_pushnil(L);
    lua_insert(L, -2);
    lua_pushliteral(L, "BADARG");
    return 3;
}

static int decode_work(lua_State *L, void *state)
{
    struct decoder *d = state;
    enum decoded decoded = decode_tokens(L, d);
    if (decoded == DECODED_PART) {
        return SANDBOX_PAUSE;
    }
    json_scan_free(d->scan);
    return give_results(L, decoded == DECODED_VALUE);
}

int lua_json_decode_function(lua_State *L)
{
    struct span text;
    text.data = luaL_checklstring(L, 1, &text.len);
    bool nulls = lua_toboolean(L, 2);
    if (text.len < SHORT_TEXT_BYTES || !sandbox_is_sandboxed(L) || !slices_may_pause(L)) {
        return give_results(L, decode_text(L, text, nulls));
    }
    struct decoder d;
    begin_decoding(L, &d, push_scan(L, text), nulls);
    d.may_pause = true;
    return slices_run(L, decode_work, &d, sizeof d);
}
