/* Encodes Lua values as JSON. See lua_json.h.
 *
 * A value that cannot be encoded (a function, NaN, invalid UTF-8, a cycle, mixed keys) raises an
 * error with its path, such as "at .orders[2].note". C memory that is live across a call that may
 * raise is owned by a userdata or by the caller.
 *
 * The encoder keeps its own stack of open tables instead of recursing, so that it can pause. */
#include <lauxlib.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/text.h"
#include "sandbox/blame.h"
#include "sandbox/lua_json_parts.h"
#include "sandbox/slices.h"
#include "sandbox/sorting.h"

/* The settings of a `cjson` instance (lua/base/cjson.lua). */
struct cjson_settings {
    bool convert_sparse; /* encode an excessively sparse array as an object */
    /* An array counts as too sparse if its highest index is greater than `safe` and also greater
     * than elements * ratio + slack. A ratio of 0 turns the check off. */
    lua_Integer ratio, safe, slack;
    lua_Integer max_depth;
    lua_Integer precision; /* significant digits of numbers; 0 for as many as needed */
    /* Whether NaN and infinity are written literally (`write_invalid`) or as null (`null_invalid`).
     * If both are false, such numbers raise an error. */
    bool write_invalid, null_invalid;
};

/* An object with at most this many members keeps them on the Lua stack while it is encoded, which
 * saves a list of its keys. */
#define FEW_MEMBERS 16

struct keys {
    size_t strings, others;
    lua_Integer max; /* the largest positive integer key */
    size_t integers;
};

/* A table that is being encoded. The comments say what the Lua stack has above it. */
struct open_table {
    enum {
        COUNTING_KEYS, /* The last key. */
        COPYING,       /* A copy with string keys, and the last key. */
        SORTING_KEYS,  /* See sorted_keys_begin(). */
        IN_LIST,
        IN_SMALL_OBJECT, /* Each key and its value. */
        IN_LARGE_OBJECT, /* The sorted list of the keys. */
    } stage;
    int table; /* Its stack index. */
    lua_Integer count, written;
    const char *key;            /* Of the member that is being written, or NULL in a list. */
    uint8_t order[FEW_MEMBERS]; /* The positions of a small object's members, sorted by key. */
};

struct encoder {
    bool is_cjson; /* False for json.encode, which has no settings. */
    struct cjson_settings cjson;
    lua_State *L;
    struct buf *out;
    lua_json_other_cb other;
    bool guarded; /* the encoder runs in a sandbox and charges its work to the budget */
    bool may_pause;
    size_t values, bytes_paid, values_paid;
    /* These three concern the innermost table, before its first member is written. */
    struct keys keys;
    bool keys_collide;
    struct sorted_keys sorting;
    unsigned depth, depth_max;
    struct open_table open[JSON_READ_DEPTH_MAX];
};

/* The encoder checks its limits and charges the budget after this many values or output bytes. */
#define CHARGE_EVERY_VALUES 64
#define CHARGE_EVERY_BYTES  4096

/* Counts one encoded value. At intervals, it enforces the size limits and, in a sandbox, charges
 * the budget one instruction per value plus one per 16 bytes of output. The limits are needed
 * because tables can share subtables, so a few lines of Lua can describe more JSON than fits in
 * memory. */
static void charge_encoder(struct encoder *c)
{
    size_t bytes = c->out->len - c->bytes_paid; /* The output since the previous check. */
    if (++c->values < CHARGE_EVERY_VALUES && bytes < CHARGE_EVERY_BYTES) {
        return;
    }
    size_t cost = c->values + bytes / 16;
    c->values_paid += c->values;
    c->values = 0;
    c->bytes_paid = c->out->len;
    if (c->out->failed) {
        (void)luaL_error(c->L, "JSON: out of memory");
    }
    if (c->out->len > JSON_BYTES_MAX) {
        (void)luaL_error(c->L, "JSON: more than %d MiB of text", JSON_BYTES_MAX >> 20);
    }
    if (c->values_paid > JSON_VALUES_MAX) {
        (void)luaL_error(c->L, "JSON: more than %d values", JSON_VALUES_MAX);
    }
    if (c->guarded) { /* The encoder runs in a sandbox. */
        sandbox_charge(c->L, cost);
    }
}

static bool must_pause(const struct encoder *c)
{
    return c->may_pause && slices_pause_is_due(c->L);
}

/* Writes the path through the outer `depth` open tables, such as ".seats[2]", for an error message.
 * Each key is cut to 40 bytes, and the whole path is cut to fit into `cap` bytes. */
static void put_path(const struct encoder *c, unsigned depth, char *out, size_t cap)
{
    size_t n = 0;
    for (const struct open_table *t = c->open; t < c->open + depth && n < cap; t++) {
        int step_len = t->key != NULL ? snprintf(out + n, cap - n, ".%.40s", t->key)
                                      : snprintf(out + n, cap - n, "[%lld]", (long long)t->written);
        n += step_len > 0 ? (size_t)step_len : 0;
    }
}

/* Raises a Lua error that names the value that JSON cannot represent and the path to that value,
 * which is inside `depth` tables. */
_Noreturn static void raise_unencodable(struct encoder *c, unsigned depth, const char *what)
{
    char path[200] = "";
    put_path(c, depth, path, sizeof path);
    luaL_checkstack(c->L, 2, "JSON");
    luaL_where(c->L, 1);
    lua_pushfstring(c->L, "JSON: %s cannot be encoded%s%s", what, path[0] != 0 ? " at " : "", path);
    lua_concat(c->L, 2);
    blame_author(c->L, c->L); /* The author may catch the error before anything else can do this. */
    (void)lua_error(c->L);
    abort(); /* not reached: lua_error does not return */
}

#define FLOAT_TEXT_BYTES 40

/* Writes `v` as decimal text. If the cjson settings specify a precision, it uses that many
 * significant digits. Otherwise it tries 15, 16 and 17 digits, and keeps the first text that parses
 * back to `v`. 17 digits are enough for any double. */
static void format_float(const struct encoder *c, double v, char text[FLOAT_TEXT_BYTES])
{
    int precision = c->is_cjson ? (int)c->cjson.precision : 0;
    for (int digits = precision != 0 ? precision : 15; digits <= 17; digits++) {
        (void)snprintf(text, FLOAT_TEXT_BYTES, "%.*g", digits, v);
        if (precision != 0 || strtod(text, NULL) == v) {
            break;
        }
    }
    char *comma = strchr(text, ','); /* the decimal mark of some locales */
    if (comma != NULL) {
        *comma = '.';
    }
}

/* Appends a number as JSON. json.encode writes an integral float as 6.0, so that it is decoded as a
 * float again, whereas cjson writes 6. NaN and infinity raise an error unless the cjson settings
 * allow them. */
static void put_float(struct encoder *c, double v)
{
    char text[FLOAT_TEXT_BYTES];
    const struct cjson_settings *cjson = c->is_cjson ? &c->cjson : NULL;
    if (!isfinite(v) && cjson != NULL && (cjson->write_invalid || cjson->null_invalid)) {
        /* Write nan, inf or -inf if `write_invalid` is set, and null otherwise. */
        const char *word = isnan(v) ? "nan" : "inf";
        buf_put_str(c->out, cjson->write_invalid && v < 0 ? "-" : "");
        buf_put_str(c->out, cjson->write_invalid ? word : "null");
        return;
    }
    if (!isfinite(v)) {
        raise_unencodable(c, c->depth, isnan(v) ? "NaN" : "an infinite number");
    }
    format_float(c, v, text);
    /* The text looks like an integer if it has only digits and a sign. */
    bool integral = text[strspn(text, "-0123456789")] == 0;
    buf_put_str(c->out, text);
    buf_put_str(c->out, integral && cjson == NULL ? ".0" : "");
}

/* Appends a JSON string. Raises an error that describes the text as `what` if it is not UTF-8. */
static void put_text(struct encoder *c, struct span text, unsigned depth, const char *what)
{
    /* Fast path: no character needs escaping or UTF-8 validation. */
    if (json_plain_length(text) == text.len) {
        buf_put_u8(c->out, '"');
        buf_put(c->out, text.data, text.len);
        buf_put_u8(c->out, '"');
    } else if (text_is_utf8(text)) {
        json_put_string(c->out, text);
    } else {
        raise_unencodable(c, depth, what);
    }
}

static struct span text_at(lua_State *L, int index)
{
    struct span text;
    text.data = lua_tolstring(L, index, &text.len);
    return text;
}

static void open_table(struct encoder *c)
{
    if (c->depth >= c->depth_max || (c->is_cjson && c->depth >= c->cjson.max_depth)) {
        raise_unencodable(c, 0, "a table nested too deeply (or into itself)");
    }
    luaL_checkstack(c->L, 2 * FEW_MEMBERS + SCRATCH_SLOTS, "JSON");
    c->open[c->depth++] = (struct open_table){ .stage = COUNTING_KEYS, .table = lua_gettop(c->L) };
    c->keys = (struct keys){ 0 };
    lua_pushnil(c->L);
}

/* Encodes and pops the value on top of the stack. A table is only opened, and stays there. */
static void begin_value(struct encoder *c)
{
    lua_State *L = c->L;
    charge_encoder(c);
    switch (lua_type(L, -1)) {
    case LUA_TTABLE: open_table(c); return;
    case LUA_TNIL: buf_put_str(c->out, "null"); break;
    case LUA_TBOOLEAN: buf_put_str(c->out, lua_toboolean(L, -1) ? "true" : "false"); break;
    case LUA_TNUMBER:
        /* Write an integer exactly, unless the script has set a number precision in `cjson`. */
        if (lua_isinteger(L, -1) && (!c->is_cjson || c->cjson.precision == 0)) {
            json_put_int(c->out, lua_tointeger(L, -1));
        } else {
            put_float(c, lua_tonumber(L, -1));
        }
        break;
    case LUA_TSTRING: put_text(c, text_at(L, -1), c->depth, "text that is not UTF-8"); break;
    case LUA_TLIGHTUSERDATA: /* A NULL light userdata is cjson.null. */
        if (lua_touserdata(L, -1) != NULL) {
            raise_unencodable(c, c->depth, "a userdata");
        }
        buf_put_str(c->out, "null");
        break;
    default:
        /* Of the remaining types, only a userdata can be encoded, by the callback c->other. */
        if (lua_type(L, -1) != LUA_TUSERDATA || c->other == NULL ||
            !c->other(L, lua_gettop(L), c->out)) {
            char what[60];
            (void)snprintf(what, sizeof what, "a %s", luaL_typename(L, -1));
            raise_unencodable(c, c->depth, what);
        }
        break;
    }
    lua_pop(L, 1);
}

/* ---- Preparing a table. A function that returns a bool returns false to pause. ---- */

static bool is_after(struct span a, struct span b)
{
    int order = memcmp(a.data, b.data, a.len < b.len ? a.len : b.len);
    return order != 0 ? order > 0 : a.len > b.len;
}

/* Pushes the keys and values of a small object, and sorts `order` by insertion. */
static void read_few_members(lua_State *L, struct open_table *t)
{
    struct span keys[FEW_MEMBERS];
    uint8_t n = 0;
    for (lua_pushnil(L); n < FEW_MEMBERS && lua_next(L, t->table); lua_pushvalue(L, -2), n++) {
        keys[n] = text_at(L, -2);
        size_t at = n;
        for (; at > 0 && is_after(keys[t->order[at - 1]], keys[n]); at--) {
            t->order[at] = t->order[at - 1];
        }
        t->order[at] = n;
    }
    t->count = n;
}

/* The table has `count` keys, which are all strings. */
static void begin_object(struct encoder *c, struct open_table *t, size_t count)
{
    buf_put_u8(c->out, '{');
    if (count <= FEW_MEMBERS) {
        t->stage = IN_SMALL_OBJECT;
        read_few_members(c->L, t);
    } else {
        t->stage = SORTING_KEYS;
        sorted_keys_begin(c->L, &c->sorting, t->table, (lua_Integer)count);
    }
}

static bool sort_keys(struct encoder *c, struct open_table *t)
{
    if (!sorted_keys_run(c->L, &c->sorting, c->may_pause)) {
        return false;
    }
    t->stage = IN_LARGE_OBJECT;
    t->count = (lua_Integer)lua_rawlen(c->L, -1);
    return true;
}

/* Pushes the table key at `index` as a string for use as a JSON object key. Numbers are converted,
 * as in lua-cjson, and other types raise an error. [-0, +1] */
static void push_string_key(struct encoder *c, int index)
{
    lua_State *L = c->L;
    char text[FLOAT_TEXT_BYTES];
    if (lua_type(L, index) == LUA_TSTRING) {
        lua_pushvalue(L, index);
    } else if (lua_isinteger(L, index)) {
        lua_pushfstring(L, "%I", lua_tointeger(L, index));
    } else if (lua_type(L, index) == LUA_TNUMBER && isfinite(lua_tonumber(L, index))) {
        format_float(c, lua_tonumber(L, index), text);
        lua_pushstring(L, text);
    } else {
        raise_unencodable(c, c->depth - 1, "a key that is neither a string nor a finite number");
    }
}

/* Replaces a table that has numeric keys with a copy that has string keys, so that they are sorted
 * like those of any other object. */
static bool copy_mixed(struct encoder *c, struct open_table *t)
{
    lua_State *L = c->L;
    int copy = t->table + 1;
    while (lua_next(L, t->table)) {
        push_string_key(c, copy + 1); /* Stack: copy, key, value, key as a string. */
        lua_pushvalue(L, -1);
        /* Two keys, such as 1 and "1", may convert to the same string. The error for that is raised
         * after the loop, so that it does not depend on the order of the keys. */
        c->keys_collide = lua_rawget(L, copy) != LUA_TNIL || c->keys_collide;
        lua_pop(L, 1);
        /* Set copy[key as a string] = value. The original key stays on the stack for lua_next(). */
        lua_insert(L, -2);
        lua_rawset(L, copy);
        t->count++;
        if (must_pause(c)) {
            return false;
        }
    }
    if (c->keys_collide) {
        raise_unencodable(c, c->depth - 1, "a table with two keys that are the same as strings");
    }
    lua_replace(L, t->table);
    begin_object(c, t, (size_t)t->count);
    return true;
}

/* Returns true if a list has too many holes to be encoded as an array. The test compares the
 * highest index (k->max) with the number of elements (k->integers). `cjson` holds the limits of a
 * lua-cjson instance, or is NULL for the default limits. */
static bool is_too_sparse(const struct cjson_settings *cjson, const struct keys *k)
{
    if (cjson == NULL) {
        return (size_t)k->max > 2 * k->integers + 64;
    }
    return cjson->ratio > 0 && k->max > cjson->safe &&
           k->max > (lua_Integer)k->integers * cjson->ratio + cjson->slack;
}

/* Decides by its keys whether a table is an array or an object. A table with mixed kinds of keys,
 * or a list with too many holes, raises an error. With cjson settings, a mixed table becomes an
 * object instead, and so does a list with too many holes if `convert_sparse` is set. */
static void choose_form(struct encoder *c, struct open_table *t)
{
    const struct keys *k = &c->keys;
    bool list = k->integers > 0 || lua_json_is_marked(c->L, t->table);
    bool mixed = k->others > 0 || (list && k->strings > 0);
    bool sparse = list && !mixed && is_too_sparse(c->is_cjson ? &c->cjson : NULL, k);
    if (c->is_cjson && (mixed || (sparse && c->cjson.convert_sparse))) {
        t->stage = COPYING;
        c->keys_collide = false;
        lua_newtable(c->L);
        lua_pushnil(c->L);
    } else if (mixed) {
        raise_unencodable(c, c->depth - 1, "a table that is neither a list nor an object");
    } else if (sparse) {
        raise_unencodable(c, c->depth - 1, "a list with too many holes");
    } else if (list) {
        t->stage = IN_LIST;
        t->count = k->max;
        buf_put_u8(c->out, '[');
    } else {
        begin_object(c, t, k->strings);
    }
}

/* Counts a table's keys by type, and finds its largest positive integer key. */
static bool count_keys(struct encoder *c, struct open_table *t)
{
    lua_State *L = c->L;
    struct keys *k = &c->keys;
    while (lua_next(L, t->table)) {
        lua_pop(L, 1);
        if (lua_type(L, -1) == LUA_TSTRING) {
            k->strings++;
        } else if (lua_isinteger(L, -1) && lua_tointeger(L, -1) > 0) {
            k->integers++;
            k->max = lua_tointeger(L, -1) > k->max ? lua_tointeger(L, -1) : k->max;
        } else {
            k->others++;
        }
        if (must_pause(c)) {
            return false;
        }
    }
    choose_form(c, t);
    return true;
}

/* ---- Writing a table ---- */

/* Writes the key of an object's next member, and pushes its value. */
static void begin_member(struct encoder *c, struct open_table *t)
{
    lua_State *L = c->L;
    struct span key;
    if (t->stage == IN_SMALL_OBJECT) {
        int at = t->table + 1 + 2 * t->order[t->written - 1];
        key = text_at(L, at);
        lua_pushvalue(L, at + 1);
    } else {
        lua_rawgeti(L, t->table + 1, t->written);
        key = text_at(L, -1); /* The list of the keys keeps it alive. */
        lua_rawget(L, t->table);
    }
    t->key = key.data;
    put_text(c, key, c->depth - 1, "a key that is not UTF-8");
    buf_put_u8(c->out, ':');
}

/* Begins the next value of a table, or closes and pops the table. */
static bool write_next(struct encoder *c, struct open_table *t)
{
    if (t->written == t->count) {
        buf_put_u8(c->out, t->stage == IN_LIST ? ']' : '}');
        lua_settop(c->L, t->table - 1);
        c->depth--;
        return true;
    }
    if (t->written++ > 0) {
        buf_put_u8(c->out, ',');
    }
    if (t->stage == IN_LIST) {
        lua_rawgeti(c->L, t->table, t->written);
    } else {
        begin_member(c, t);
    }
    begin_value(c);
    return !must_pause(c);
}

static bool take_step(struct encoder *c, struct open_table *t)
{
    switch (t->stage) {
    case COUNTING_KEYS: return count_keys(c, t);
    case COPYING: return copy_mixed(c, t);
    case SORTING_KEYS: return sort_keys(c, t);
    case IN_LIST:
    case IN_SMALL_OBJECT:
    case IN_LARGE_OBJECT:
    default: return write_next(c, t);
    }
}

/* Begins to append the JSON for the value at `index` to `out`. `other` is a callback that encodes
 * userdata, or NULL. The caller has set c->depth_max, c->is_cjson and, if that is true, c->cjson.
 * In a sandbox, the work is charged to the script's budget. */
static void begin_encoding(struct encoder *c, lua_State *L, int index, struct buf *out,
                           lua_json_other_cb other)
{
    c->L = L;
    c->out = out;
    c->other = other;
    c->guarded = sandbox_is_sandboxed(L);
    c->may_pause = false;
    c->values = c->values_paid = 0;
    c->bytes_paid = out->len;
    c->depth = 0;
    luaL_checkstack(L, SCRATCH_SLOTS, "JSON");
    lua_pushvalue(L, index);
    begin_value(c);
}

static bool finish_encoding(struct encoder *c)
{
    while (c->depth > 0) {
        if (!take_step(c, &c->open[c->depth - 1])) {
            return false;
        }
    }
    if (c->out->failed) {
        (void)luaL_error(c->L, "JSON: out of memory");
    }
    return true;
}

static void encode_at_once(lua_State *L, int index, struct buf *out, lua_json_other_cb other,
                           unsigned depth_max)
{
    struct encoder c;
    c.is_cjson = false;
    c.depth_max = depth_max;
    begin_encoding(&c, L, index, out, other);
    (void)finish_encoding(&c);
}

void lua_json_encode(lua_State *L, int index, struct buf *out, lua_json_other_cb other)
{
    encode_at_once(L, index, out, other, JSON_DEPTH_MAX);
}

void lua_json_encode_response(lua_State *L, int index, struct buf *out, lua_json_other_cb other)
{
    encode_at_once(L, index, out, other, JSON_READ_DEPTH_MAX);
}

/* ---- json.encode --------------------------------------------------------- */

static int buf_gc(lua_State *L)
{
    buf_free(lua_touserdata(L, 1));
    return 0;
}

/* Returns an integer field of the table at `index`, clamped to 0..max. */
static lua_Integer integer_field(lua_State *L, int index, const char *name, lua_Integer max)
{
    lua_getfield(L, index, name);
    lua_Integer value = lua_tointeger(L, -1);
    lua_pop(L, 1);
    value = value < max ? value : max;
    return value > 0 ? value : 0;
}

static bool field_is(lua_State *L, int index, const char *name, const char *text)
{
    bool same =
        lua_getfield(L, index, name) == LUA_TSTRING && strcmp(lua_tostring(L, -1), text) == 0;
    lua_pop(L, 1);
    return same;
}

/* Reads the settings table of a `cjson` instance at `index` into `out`. Returns false if the value
 * is not a settings table. */
static bool read_settings(lua_State *L, int index, struct cjson_settings *out)
{
    if (!lua_istable(L, index) || !field_is(L, index, "dialect", "cjson")) {
        return false;
    }
    *out = (struct cjson_settings){ .convert_sparse = field_is(L, index, "convert", "on"),
                                    .ratio = integer_field(L, index, "ratio", INT32_MAX),
                                    .safe = integer_field(L, index, "safe", INT32_MAX),
                                    .slack = integer_field(L, index, "slack", INT32_MAX),
                                    .max_depth = integer_field(L, index, "encode_depth", INT32_MAX),
                                    .precision = integer_field(L, index, "precision", 17),
                                    .write_invalid = field_is(L, index, "encode_invalid", "on"),
                                    .null_invalid = field_is(L, index, "encode_invalid", "null") };
    return true;
}

/* The most memory that json.encode keeps for its next call. */
#define SPARE_BYTES_MAX 16384

/* Pushes an empty buffer, which is a userdata so that the garbage collector frees it after an
 * error. Finalizers are slow, so it takes the spare one from upvalue 2 if it can. [-0, +1] */
static struct buf *push_buffer(lua_State *L)
{
    struct buf *out = lua_touserdata(L, lua_upvalueindex(2));
    if (out != NULL) {
        lua_pushvalue(L, lua_upvalueindex(2));
        lua_pushnil(L);
        lua_replace(L, lua_upvalueindex(2));
        return out;
    }
    out = lua_newuserdatauv(L, sizeof *out, 0);
    buf_init(out);
    if (luaL_newmetatable(L, "usher.json.buf")) {
        lua_pushcfunction(L, buf_gc);
        lua_setfield(L, -2, "__gc");
    }
    lua_setmetatable(L, -2);
    return out;
}

/* The buffer is at stack index 2. */
static int encode_work(lua_State *L, void *state)
{
    struct encoder *c = state;
    if (!finish_encoding(c)) {
        return SANDBOX_PAUSE;
    }
    lua_pushlstring(L, (const char *)c->out->data, c->out->len);
    buf_recycle(c->out, SPARE_BYTES_MAX);
    lua_copy(L, 2, lua_upvalueindex(2));
    return 1;
}

/* Implements json.encode(value [, settings]). The second argument is ignored unless it is a
 * settings table of the lua-cjson compatibility module (lua/base/cjson.lua). */
static int l_encode(lua_State *L)
{
    struct encoder c;
    luaL_checkany(L, 1);
    c.depth_max = JSON_READ_DEPTH_MAX;
    c.is_cjson = read_settings(L, 2, &c.cjson);
    lua_settop(L, 1);
    struct buf *out = push_buffer(L);
    /* Copy the callback that encodes userdata out of upvalue 1, where lua_json_open() stored it. */
    lua_json_other_cb encode_userdata = NULL;
    memcpy(&encode_userdata, lua_touserdata(L, lua_upvalueindex(1)), sizeof encode_userdata);
    begin_encoding(&c, L, 1, out, encode_userdata);
    c.may_pause = c.guarded && slices_may_pause(L);
    return slices_run(L, encode_work, &c, sizeof c);
}

void lua_json_push_encode(lua_State *L, lua_json_other_cb other)
{
    /* Pass `other` to l_encode() as an upvalue. The pointer is copied into a full userdata, because
     * C cannot portably convert a function pointer to the void * of a light userdata. */
    memcpy(lua_newuserdatauv(L, sizeof other, 0), &other, sizeof other);
    lua_pushnil(L);
    lua_pushcclosure(L, l_encode, 2);
}
