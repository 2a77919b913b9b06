/* The client's binding of SQLite. lua/features/export/native_types.lua describes it. A statement
 * may outlive its database's userdata, because SQLite then postpones closing the database. */
#include "console/native/native_sqlite.h"

#include <sys/stat.h>

#include "console/terminal/terminal_io.h"

#define DATABASE_CLASS  "usher.database"
#define STATEMENT_CLASS "usher.statement"
#define POLL_STEPS      100000 /* SQLite's instructions between two checks for Ctrl-C. */

void sqlite_check(lua_State *L, sqlite3 *db, int status)
{
    if (status != SQLITE_OK && status != SQLITE_ROW && status != SQLITE_DONE) {
        struct error e = { 0 };
        int code = status == SQLITE_ERROR || status == SQLITE_READONLY ? ERR_BADARG : ERR_IO;
        native_check(L, error_set(&e, code, "%s", sqlite3_errmsg(db)), &e);
    }
}

static void *check_handle(lua_State *L, const char *class)
{
    void *handle = *(void **)luaL_checkudata(L, 1, class);
    luaL_argcheck(L, handle != NULL, 1, "it is closed");
    return handle;
}

sqlite3 *sqlite_check_database(lua_State *L) { return check_handle(L, DATABASE_CLASS); }

sqlite3_stmt *sqlite_check_statement(lua_State *L) { return check_handle(L, STATEMENT_CLASS); }

/* ---- Statements ---- */

static int release_statement(lua_State *L)
{
    sqlite3_stmt **s = luaL_checkudata(L, 1, STATEMENT_CLASS);
    sqlite3_finalize(*s);
    *s = NULL;
    return 0;
}

static int bind_value(lua_State *L, sqlite3_stmt *s, int position)
{
    int index = position + 1;
    switch (lua_type(L, index)) {
    case LUA_TNIL: return sqlite3_bind_null(s, position);
    case LUA_TNUMBER:
        return lua_isinteger(L, index) ? sqlite3_bind_int64(s, position, lua_tointeger(L, index))
                                       : sqlite3_bind_double(s, position, lua_tonumber(L, index));
    default: {
        struct span text = native_span(L, index);
        return sqlite3_bind_text64(s, position, text.data, text.len, SQLITE_STATIC, SQLITE_UTF8);
    }
    }
}

static sqlite3_stmt *bind_arguments(lua_State *L)
{
    sqlite3_stmt *s = sqlite_check_statement(L);
    int wanted = sqlite3_bind_parameter_count(s), given = lua_gettop(L) - 1;
    if (wanted != given) {
        struct error e = { 0 };
        error_set(&e, ERR_BADARG, "the query takes %d value%s, not %d", wanted,
                  wanted == 1 ? "" : "s", given);
        native_check(L, e.code, &e);
    }
    sqlite3_reset(s);
    for (int i = 1; i <= given; i++) {
        sqlite_check(L, sqlite3_db_handle(s), bind_value(L, s, i));
    }
    return s;
}

static void push_column(lua_State *L, sqlite3_stmt *s, int i)
{
    int type = sqlite3_column_type(s, i);
    if (type == SQLITE_NULL) {
        lua_pushnil(L);
    } else if (type == SQLITE_INTEGER) {
        lua_pushinteger(L, sqlite3_column_int64(s, i));
    } else if (type == SQLITE_FLOAT) {
        lua_pushnumber(L, sqlite3_column_double(s, i));
    } else {
        const char *bytes = sqlite3_column_blob(s, i);
        lua_pushlstring(L, bytes, (size_t)sqlite3_column_bytes(s, i));
    }
}

/* It binds all parameters anew, so SQLite never reads a string of an earlier call. */
static int rows(lua_State *L)
{
    sqlite3_stmt *s = bind_arguments(L);
    int status, columns = sqlite3_column_count(s);
    lua_newtable(L);
    for (lua_Integer row = 1; (status = sqlite3_step(s)) == SQLITE_ROW; row++) {
        lua_createtable(L, columns, 0);
        for (int i = 0; i < columns; i++) {
            push_column(L, s, i);
            lua_rawseti(L, -2, i + 1);
        }
        lua_rawseti(L, -2, row);
    }
    sqlite_check(L, sqlite3_db_handle(s), status);
    lua_createtable(L, columns, 0);
    for (int i = 0; i < columns; i++) {
        lua_pushstring(L, sqlite3_column_name(s, i));
        lua_rawseti(L, -2, i + 1);
    }
    return 2;
}

/* ---- Databases ---- */

static int release_database(lua_State *L)
{
    sqlite3 **db = luaL_checkudata(L, 1, DATABASE_CLASS);
    sqlite3_close_v2(*db);
    *db = NULL;
    return 0;
}

static int execute(lua_State *L)
{
    sqlite3 *db = sqlite_check_database(L);
    sqlite_check(L, db, sqlite3_exec(db, luaL_checkstring(L, 2), NULL, NULL, NULL));
    return 0;
}

static int prepare(lua_State *L)
{
    static const luaL_Reg methods[] = { { "checksum", sqlite_checksum },
                                        { "rows", rows },
                                        { NULL, NULL } };
    sqlite3 *db = sqlite_check_database(L);
    const char *sql = luaL_checkstring(L, 2), *rest = NULL;
    sqlite3_stmt **s =
        native_new_object(L, sizeof(void *), STATEMENT_CLASS, methods, release_statement);
    sqlite_check(L, db, sqlite3_prepare_v2(db, sql, -1, s, &rest));
    lua_pushstring(L, rest);
    return *s != NULL ? 2 : 0;
}

static int is_interrupted(void *unused)
{
    (void)unused;
    return interrupt_count() > 0;
}

static int open_database(lua_State *L)
{
    static const luaL_Reg methods[] = { { "execute", execute },
                                        { "prepare", prepare },
                                        { "writer", sqlite_new_writer },
                                        { NULL, NULL } };
    const char *path = luaL_checkstring(L, 1);
    int mode =
        lua_toboolean(L, 2) ? SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE : SQLITE_OPEN_READONLY;
    sqlite3 **db = native_new_object(L, sizeof(void *), DATABASE_CLASS, methods, release_database);
    /* The statistics take a lock for each allocation. Only the first call has an effect. */
    (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    mode_t mask = umask(S_IRWXG | S_IRWXO);
    int status = sqlite3_open_v2(path, db, mode | SQLITE_OPEN_NOMUTEX, NULL);
    umask(mask);
    sqlite_check(L, *db, status);
    sqlite3_progress_handler(*db, POLL_STEPS, is_interrupted, NULL);
    return 1;
}

const luaL_Reg native_sqlite_functions[] = { { "open_database", open_database }, { NULL, NULL } };
