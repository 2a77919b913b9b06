/* Sets up a sandbox's globals and compiles its chunks.
 *
 * Lua's standard libraries are opened once, and the allowed functions are copied into new tables.
 * The originals then become unreachable, because the registry's globals table is replaced and
 * package.loaded is removed. Each chunk has its own _ENV, whose metatable reads from the real
 * globals and rejects writes.
 *
 * These invariants hold:
 * X1 No function that reads files, loads bytecode, creates coroutines or controls the garbage
 *    collector is reachable from any global, metatable or upvalue of an allowed function.
 * X2 All metatables that a script can see are locked, including that of strings. */
#include "sandbox/sandbox.h"

#include <lualib.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"
#include "sandbox/load_text.h"
#include "sandbox/lua_json.h"
#include "sandbox/sandbox_budget.h"

bool sandbox_is_sandboxed(lua_State *L) { return lua_getallocf(L, NULL) == sandbox_alloc; }

/* ---- Base functions -------------------------------------------------------- */

const char *sandbox_tostring(lua_State *L, int index, size_t *len)
{
    index = lua_absindex(L, index);
    if (luaL_callmeta(L, index, "__tostring")) {
        if (!lua_isstring(L, -1)) {
            luaL_error(L, "'__tostring' must return a string");
        }
        return lua_tolstring(L, -1, len);
    }
    switch (lua_type(L, index)) {
    case LUA_TNUMBER:
    case LUA_TSTRING:
    case LUA_TNIL:
    case LUA_TBOOLEAN: return luaL_tolstring(L, index, len);
    default: break;
    }
    /* Any other value is shown as the `__name` in its metatable, or else as its type. */
    const char *type_name = luaL_typename(L, index);
    int name_type = luaL_getmetafield(L, index, "__name");
    if (name_type != LUA_TSTRING) {
        lua_pop(L, name_type != LUA_TNIL ? 1 : 0); /* Nothing is pushed for a missing field. */
        lua_pushstring(L, type_name);
    }
    return lua_tolstring(L, -1, len);
}

static int base_tostring(lua_State *L)
{
    luaL_checkany(L, 1);
    sandbox_tostring(L, 1, NULL);
    return 1;
}

/* The __newindex metamethod of read-only tables, which always raises an error. */
static int reject_write(lua_State *L)
{
    if (lua_type(L, 2) == LUA_TSTRING) {
        return luaL_error(L, "cannot set '%s': this table is read-only (use 'local')",
                          lua_tostring(L, 2));
    }
    return luaL_error(L, "this table is read-only");
}

bool sandbox_is_locked(lua_State *L, int index)
{
    if (luaL_getmetafield(L, index, "__newindex") == LUA_TNIL) {
        return false;
    }
    bool locked = lua_tocfunction(L, -1) == reject_write;
    lua_pop(L, 1);
    return locked;
}

/* Implements rawset, but rejects read-only tables. */
static int base_rawset(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_checkany(L, 2);
    luaL_checkany(L, 3);
    if (sandbox_is_locked(L, 1)) {
        return luaL_error(L, "this table is read-only");
    }
    lua_settop(L, 3);
    lua_rawset(L, 1);
    return 1;
}

/* Implements type. The upvalues are the names of the types, which Lua's own function would look up
 * at each of a purchase's hundreds of calls. */
static int base_type(lua_State *L)
{
    int type = lua_type(L, 1);
    luaL_argcheck(L, type != LUA_TNONE, 1, "value expected");
    lua_pushvalue(L, lua_upvalueindex(1 + type));
    return 1;
}

/* Implements setmetatable, but rejects __gc metamethods. It accepts whatever getmetatable returns,
 * because the usual deep copy passes that on. */
static int base_setmetatable(lua_State *L)
{
    if (lua_isboolean(L, 2) && !lua_toboolean(L, 2)) { /* The original's metatable is locked. */
        lua_settop(L, 1);
        lua_pushnil(L);
    }
    int type = lua_type(L, 2);
    luaL_checktype(L, 1, LUA_TTABLE);
    luaL_argexpected(L, type == LUA_TNIL || type == LUA_TTABLE, 2, "nil or table");
    if (luaL_getmetafield(L, 1, "__metatable") != LUA_TNIL && !lua_json_is_marked(L, 1)) {
        return luaL_error(L, "cannot change a protected metatable");
    }
    if (type == LUA_TTABLE && lua_json_stands_for_mark(L, 2)) {
        lua_settop(L, 1);
        lua_json_mark_list(L);
        return 1;
    }
    if (type == LUA_TTABLE) {
        lua_pushstring(L, "__gc");
        if (lua_rawget(L, 2) != LUA_TNIL) {
            return luaL_error(L, "'__gc' is not available here");
        }
    }
    lua_settop(L, 2);
    lua_setmetatable(L, 1);
    return 1;
}

/* The __pairs metamethod of a read-only table, which iterates over the table that it wraps. */
static int locked_table_pairs(lua_State *L)
{
    lua_settop(L, 1);
    /* Replace argument 1 with the wrapped table, which is the __index of its metatable. */
    lua_getmetatable(L, 1);
    lua_getfield(L, -1, "__index");
    lua_replace(L, 1);
    lua_settop(L, 1);
    return sandbox_pairs(L);
}

void sandbox_lock(lua_State *L)
{
    lua_newtable(L);          /* Stack: table, view. */
    lua_createtable(L, 0, 4); /* Stack: table, view, metatable. */
    lua_pushvalue(L, -3);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, reject_write);
    lua_setfield(L, -2, "__newindex");
    lua_pushcfunction(L, locked_table_pairs);
    lua_setfield(L, -2, "__pairs");
    lua_pushboolean(L, 0);
    lua_setfield(L, -2, "__metatable");
    lua_setmetatable(L, -2);
    lua_remove(L, -2);
}

/* ---- math ------------------------------------------------------------------- */

/* Rejection sampling keeps the distribution uniform. */
int sandbox_random(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    uint64_t r;
    if (sb->random == NULL || sb->random(L, &r) != 0) {
        return luaL_error(L, "random numbers are only available while a command is running");
    }
    if (lua_gettop(L) == 0) {
        /* Without arguments, return a float in [0, 1), made from 53 random bits. */
        lua_pushnumber(L, (lua_Number)(r >> 11) * 0x1p-53);
        return 1;
    }
    if (lua_gettop(L) > 2) {
        return luaL_error(L, "wrong number of arguments");
    }
    if (lua_gettop(L) == 1 && luaL_checkinteger(L, 1) == 0) {
        lua_pushinteger(L, (lua_Integer)r);
        return 1;
    }
    /* A single argument is the upper bound, and the lower bound is then 1. */
    lua_Integer low = lua_gettop(L) == 1 ? 1 : luaL_checkinteger(L, 1);
    lua_Integer high = luaL_checkinteger(L, lua_gettop(L) == 1 ? 1 : 2);
    luaL_argcheck(L, low <= high, lua_gettop(L), "interval is empty");
    uint64_t range = (uint64_t)high - (uint64_t)low;
    if (range != UINT64_MAX) {
        /* There are `n` possible results, and `limit` is a multiple of `n`. Values from `limit`
         * upwards are drawn again, because they would favor the low results. */
        uint64_t n = range + 1, limit = UINT64_MAX - UINT64_MAX % n;
        while (r >= limit) {
            (void)sb->random(L, &r);
        }
        r %= n;
    }
    lua_pushinteger(L, (lua_Integer)((uint64_t)low + r));
    return 1;
}

/* ---- Opening ----------------------------------------------------------------- */

/* Copies the named functions from the table on top of the stack into the table below it, then pops
 * the source. [-1, +0] */
static void copy_allowed(lua_State *L, const char *const *names)
{
    for (; *names != NULL; names++) {
        lua_getfield(L, -1, *names);
        lua_setfield(L, -3, *names);
    }
    lua_pop(L, 1);
}

/* Adds the allowed base functions to the table of globals on top of the stack. */
static void open_base(lua_State *L)
{
    static const char *const allowed[] = { "assert", "error",    "getmetatable", "ipairs",
                                           "pcall",  "rawequal", "rawget",       "rawlen",
                                           "select", "tonumber", "_VERSION",     NULL };
    static const luaL_Reg own[] = {
        { "next", sandbox_next },      { "pairs", sandbox_pairs },
        { "rawset", base_rawset },     { "setmetatable", base_setmetatable },
        { "tostring", base_tostring }, { NULL, NULL },
    };
    /* Push Lua's full base library. copy_allowed() copies from it and then pops it. */
    luaL_requiref(L, LUA_GNAME, luaopen_base, 0);
    copy_allowed(L, allowed);
    luaL_setfuncs(L, own, 0);
    for (int type = 0; type < LUA_NUMTYPES; type++) {
        lua_pushstring(L, lua_typename(L, type));
    }
    lua_pushcclosure(L, base_type, LUA_NUMTYPES);
    lua_setfield(L, -2, "type");
}

/* Adds a read-only `math` library with the sandbox's own `random` to the table on top of the
 * stack. */
static void open_math(lua_State *L)
{
    luaL_requiref(L, LUA_MATHLIBNAME, luaopen_math, 0);
    /* Code that shares the VM could otherwise choose the results of a policy's draws. */
    lua_pushnil(L);
    lua_setfield(L, -2, "randomseed");
    lua_pushcfunction(L, sandbox_random);
    lua_setfield(L, -2, "random");
    sandbox_lock(L);
    lua_setfield(L, -2, "math");
}

/* Adds a read-only `utf8` library to the table on top of the stack. */
static void open_utf8(lua_State *L)
{
    luaL_requiref(L, LUA_UTF8LIBNAME, luaopen_utf8, 0);
    sandbox_lock(L);
    lua_setfield(L, -2, "utf8");
}

/* Hides the string metatable from scripts. */
static void lock_strings(lua_State *L)
{
    lua_pushliteral(L, "");
    lua_getmetatable(L, -1);
    /* Set __metatable to false, so that getmetatable("") returns false. */
    lua_pushboolean(L, 0);
    lua_setfield(L, -2, "__metatable");
    lua_pop(L, 2);
}

/* Builds the sandbox's globals. It runs in a protected call, because it may run out of memory. */
static int open_protected(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    lua_newtable(L);
    open_base(L);
    open_math(L);
    open_utf8(L);
    /* Push the `string` library, make it read-only, and store it in the globals. Then do the same
     * for the `table` library. */
    sandbox_string_lib(L);
    lock_strings(L);
    sandbox_lock(L);
    lua_setfield(L, -2, "string");
    sandbox_table_lib(L);
    sandbox_lock(L);
    lua_setfield(L, -2, "table");

    /* Build the metatable of every _ENV. The metatable rejects writes, and forwards reads to the
     * table of globals. That table is now on top of the stack. */
    lua_newtable(L);
    lua_pushvalue(L, -2);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, reject_write);
    lua_setfield(L, -2, "__newindex");
    lua_pushboolean(L, 0);
    lua_setfield(L, -2, "__metatable");
    sb->env_meta = luaL_ref(L, LUA_REGISTRYINDEX);
    sb->globals = luaL_ref(L, LUA_REGISTRYINDEX);

    /* Remove the original standard libraries from the registry, so that scripts cannot reach their
     * unsafe functions. */
    lua_newtable(L);
    lua_rawseti(L, LUA_REGISTRYINDEX, LUA_RIDX_GLOBALS);
    lua_pushnil(L);
    lua_setfield(L, LUA_REGISTRYINDEX, LUA_LOADED_TABLE);
    return 0;
}

/* Returns the name of the global that is spelled most like `name`, or NULL if none is similar.
 * `globals` is the stack index of the table of globals. Ties are resolved alphabetically. */
static const char *nearest_global(lua_State *L, int globals, const char *name)
{
    const char *best = NULL;
    unsigned best_distance = TEXT_DISTANCE_MAX;
    lua_pushnil(L);
    while (lua_next(L, globals)) {
        lua_pop(L, 1);
        /* text_nearest() takes a NULL-terminated list, which here holds only the current key. All
         * keys are strings. */
        const char *candidate[] = { lua_tostring(L, -1), NULL };
        if (text_nearest(span_of(name), candidate) == NULL) {
            continue; /* The name is not similar enough to suggest. */
        }
        unsigned d = text_distance(span_of(name), span_of(candidate[0]), TEXT_DISTANCE_MAX);
        if (d < best_distance ||
            (d == best_distance && best != NULL && strcmp(candidate[0], best) < 0)) {
            best_distance = d;
            best = candidate[0];
        }
    }
    return best;
}

/* The __index metamethod of the globals in strict mode. It raises an error for the undefined
 * name. */
static int reject_undefined_global(lua_State *L)
{
    if (lua_type(L, 2) != LUA_TSTRING) {
        return luaL_error(L, "the name of a global must be a string");
    }
    const char *name = lua_tostring(L, 2), *near = nearest_global(L, 1, name);
    if (near != NULL) {
        return luaL_error(L, "there is no global '%s'; did you mean '%s'?", name, near);
    }
    return luaL_error(L, "there is no global '%s'", name);
}

void sandbox_strict(lua_State *L)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, sandbox_of(L)->globals);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, reject_undefined_global);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    lua_pop(L, 1);
}

static int on_panic(lua_State *L)
{
    const char *text = lua_tostring(L, -1);
    assert_failed(text != NULL ? text : "Lua error outside a protected call", __FILE__, __LINE__);
    return 0;
}

int sandbox_open(struct sandbox *sb, size_t memory_max, struct error *e)
{
    memset(sb, 0, sizeof(*sb));
    sb->memory_max = memory_max;
    sb->budget = UINT64_MAX;
    sb->quantum = SANDBOX_QUANTUM;
    sb->pool = sandbox_pool_new();
    sb->L = sb->pool != NULL ? lua_newstate(sandbox_alloc, sb) : NULL;
    if (sb->L == NULL) {
        sandbox_pool_free(sb->pool);
        sb->pool = NULL;
        return error_set(e, ERR_NOMEM, "out of memory for a Lua state");
    }
    memcpy(lua_getextraspace(sb->L), &sb, sizeof(sb));
    lua_atpanic(sb->L, on_panic);
    lua_pushcfunction(sb->L, open_protected);
    if (lua_pcall(sb->L, 0, 0, 0) != LUA_OK) {
        (void)error_set(e, ERR_NOMEM, "cannot set up Lua: %s", lua_tostring(sb->L, -1));
        sandbox_close(sb);
        return ERR_NOMEM;
    }
    return 0;
}

void sandbox_close(struct sandbox *sb)
{
    if (sb->L != NULL) {
        lua_close(sb->L);
        sb->L = NULL;
    }
    sandbox_pool_free(sb->pool);
    sb->pool = NULL;
    mem_free(sb->paused_state);
    sb->paused_state = NULL;
}

/* ---- Chunks -------------------------------------------------------------------- */

struct compile {
    struct span text;
    const char *name;
    bool located; /* Lua's error message already starts with the chunk's name and the line. */
};

/* Compiles a Lua chunk and gives it a read-only _ENV. Argument 1 points to a `struct compile` with
 * the source text. It runs in a protected call, and returns the compiled function. */
static int compile_protected(lua_State *L)
{
    struct compile *c = lua_touserdata(L, 1);
    struct sandbox *sb = sandbox_of(L);
    sandbox_report_busy(sb);            /* A VM that is being set up has no budget hook yet. */
    lua_pushfstring(L, "@%s", c->name); /* The prefix '@' marks the name as a file name. */
    int status = load_lua_text(L, c->text.data, c->text.len, lua_tostring(L, -1));
    if (status != LUA_OK) {
        bool binary = c->text.len > 0 && c->text.data[0] == LUA_SIGNATURE[0];
        /* Lua's message for a syntax error starts with the full file name and the line. The
         * exceptions are rejected bytecode, and a file name so long that Lua truncates it. */
        c->located = status == LUA_ERRSYNTAX && !binary && strlen(c->name) < LUA_IDSIZE;
        return lua_error(L);
    }
    lua_newtable(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, sb->env_meta);
    lua_setmetatable(L, -2);
    lua_setupvalue(L, -2, 1); /* Make the new table the chunk's _ENV, which is upvalue 1. */
    return 1;
}

int sandbox_compile(lua_State *L, struct span text, const char *name, struct error *e)
{
    struct compile c = { .text = text, .name = name, .located = false };
    lua_pushcfunction(L, compile_protected);
    lua_pushlightuserdata(L, &c);
    if (lua_pcall(L, 1, 1, 0) != LUA_OK) {
        const char *why = lua_tostring(L, -1);
        (void)error_set(e, ERR_BADARG, "%s", why != NULL ? why : "cannot be compiled");
        if (!c.located) {
            error_prefix(e, "%s", name); /* Some compiler errors have no location. */
        }
        lua_pop(L, 1);
        return ERR_BADARG;
    }
    return 0;
}

void sandbox_chunk_global(lua_State *L, int function, const char *name)
{
    if (lua_getupvalue(L, function, 1) == NULL) {
        lua_pop(L, 1); /* The chunk uses no globals. */
        return;
    }
    /* The upvalue is the chunk's _ENV. Set _ENV[name] = value, bypassing its write protection. */
    lua_insert(L, -2); /* Stack: _ENV, value. */
    lua_pushstring(L, name);
    lua_insert(L, -2); /* Stack: _ENV, name, value. */
    lua_rawset(L, -3);
    lua_pop(L, 1);
}

void sandbox_chunk_shortcuts(lua_State *L, int function)
{
    static const char *const names[] = { "ipairs", "json",  "math", "pairs",
                                         "rawget", "table", "type" };
    function = lua_absindex(L, function);
    lua_rawgeti(L, LUA_REGISTRYINDEX, sandbox_of(L)->globals);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        lua_pushstring(L, names[i]);
        lua_rawget(L, -2);
        sandbox_chunk_global(L, function, names[i]);
    }
    lua_pop(L, 1);
}

void sandbox_set_global(lua_State *L, const char *name)
{
    struct sandbox *sb = sandbox_of(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, sb->globals);
    lua_insert(L, -2); /* Stack: globals, value. */
    lua_setfield(L, -2, name);
    lua_pop(L, 1);
}
