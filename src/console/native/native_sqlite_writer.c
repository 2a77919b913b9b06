/* Appends rows to a table of SQLite (TableWriter in lua/features/export/native_types.lua).
 *
 * Starting a statement and binding its values costs more than storing a row. One statement
 * therefore inserts a batch of rows, and a parameter is bound only if it differs from its value in
 * the previous batch. */
#include <string.h>
#include <time.h>

#include "base/hash.h"
#include "console/native/native_sqlite.h"
#include "policy/engine/row_sink.h"

/* Orders tend to have the same number of rows. If that number divides this one, similar rows get
 * the same parameters. */
#define BATCH_ROWS         24
#define BATCHES_PER_SYNC   1024
#define COLUMNS_MAX        32
#define DAY_SECONDS        86400
#define TIME_FORM          "2026-05-01 10:00:00"
#define YEAR_0_SECONDS     (-62167219200)
#define YEAR_10000_SECONDS 253402300800

struct parameter {
    struct cell value; /* A text points into `bytes`. */
    struct buf bytes;
    uint64_t hash;
};

struct column {
    char kind;
    int64_t day; /* The day whose date is in `time`, if that is not empty. */
    char time[sizeof TIME_FORM];
};

struct table_writer {
    struct row_writer base;
    sqlite3_stmt *batch; /* NULL once the writer is closed. */
    size_t width, used;  /* The numbers of columns, and of the parameters that await insertion. */
    uint64_t checksum;
    char table[64];
    struct column columns[COLUMNS_MAX];
    struct parameter parameters[];
};

/* A real number is hashed and compared by its bits, which it shares with `integer`. */
static uint64_t hash_of(const struct cell *c)
{
    if (c->type == CELL_TEXT) {
        return hash64(c->text.data, c->text.len);
    }
    return c->type == CELL_NULL ? 0 : hash_mix((uint64_t)c->integer, c->type);
}

static uint64_t extend_checksum(uint64_t sum, uint64_t hash)
{
    return (sum + hash + 1) * 0x9e3779b97f4a7c15u;
}

static bool is_same(const struct cell *a, const struct cell *b)
{
    if (a->type != b->type || a->type == CELL_NULL) {
        return a->type == b->type;
    }
    return a->type == CELL_TEXT ? span_eq(a->text, b->text) : a->integer == b->integer;
}

static void put_two_digits(char *to, int64_t number)
{
    to[0] = (char)('0' + number / 10);
    to[1] = (char)('0' + number % 10);
}

/* Gives the result of datetime(ms / 1000, 'unixepoch'), which is much slower. */
static struct cell format_time(struct column *c, int64_t ms)
{
    time_t seconds = ms / 1000;
    if (seconds < YEAR_0_SECONDS || seconds >= YEAR_10000_SECONDS) {
        return NO_CELL;
    }
    int64_t day = (seconds - YEAR_0_SECONDS) / DAY_SECONDS;
    int64_t of_day = (seconds - YEAR_0_SECONDS) % DAY_SECONDS;
    if (c->time[0] == 0 || day != c->day) {
        struct tm date;
        (void)gmtime_r(&seconds, &date);
        memcpy(c->time, TIME_FORM, sizeof TIME_FORM);
        put_two_digits(c->time, (date.tm_year + 1900) / 100);
        put_two_digits(c->time + 2, (date.tm_year + 1900) % 100);
        put_two_digits(c->time + 5, date.tm_mon + 1);
        put_two_digits(c->time + 8, date.tm_mday);
        c->day = day;
    }
    put_two_digits(c->time + 11, of_day / 3600);
    put_two_digits(c->time + 14, of_day / 60 % 60);
    put_two_digits(c->time + 17, of_day % 60);
    return cell_text((struct span){ c->time, sizeof TIME_FORM - 1 });
}

static void bind_cell(lua_State *L, sqlite3_stmt *s, size_t at, const struct cell *c)
{
    int status, position = (int)at + 1;
    switch (c->type) {
    case CELL_INTEGER: status = sqlite3_bind_int64(s, position, c->integer); break;
    case CELL_REAL: status = sqlite3_bind_double(s, position, c->real); break;
    case CELL_TEXT:
        status = sqlite3_bind_text64(s, position, c->text.len > 0 ? c->text.data : "", c->text.len,
                                     SQLITE_STATIC, SQLITE_UTF8);
        break;
    default: status = sqlite3_bind_null(s, position); break;
    }
    if (status != SQLITE_OK) {
        sqlite_check(L, sqlite3_db_handle(s), status);
    }
}

static void add_cell(lua_State *L, struct table_writer *w, const struct cell *c)
{
    struct parameter *p = &w->parameters[w->used];
    if (!is_same(&p->value, c)) {
        p->value = *c;
        p->hash = hash_of(c);
        if (c->type == CELL_TEXT) {
            p->bytes.len = 0;
            buf_put(&p->bytes, c->text.data, c->text.len);
            p->value.text = buf_span(&p->bytes);
        }
        bind_cell(L, w->batch, w->used, &p->value);
        if (p->bytes.failed) {
            luaL_error(L, "out of memory");
        }
    }
    w->checksum = extend_checksum(w->checksum, p->hash);
    w->used++;
}

/* Syncs the pages that a long transaction has written so far. If they all waited for its commit, a
 * node on the same disk could not write its log meanwhile. */
static void sync_pages(lua_State *L, sqlite3 *db)
{
    sqlite3_file *file = NULL;
    if (*sqlite3_db_filename(db, "main") != 0 &&
        sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&file) == SQLITE_OK &&
        file->pMethods->xSync(file, SQLITE_SYNC_NORMAL) != SQLITE_OK) {
        struct error e = { 0 };
        native_check(L, error_set(&e, ERR_IO, "cannot write the database to the disk"), &e);
    }
}

static void insert_batch(lua_State *L, struct table_writer *w)
{
    sqlite3 *db = sqlite3_db_handle(w->batch);
    w->used = 0;
    sqlite_check(L, db, sqlite3_step(w->batch));
    sqlite3_reset(w->batch);
    if (sqlite3_stmt_status(w->batch, SQLITE_STMTSTATUS_RUN, 0) % BATCHES_PER_SYNC == 0) {
        sync_pages(L, db);
    }
}

static void put_row(lua_State *L, struct row_writer *base, const struct cell *cells, size_t count)
{
    struct table_writer *w = (struct table_writer *)base;
    if (w->batch == NULL || count > w->width || w->used % w->width != 0) {
        luaL_error(L, "the writer has ended, or does not take %d values", (int)count);
    }
    for (size_t i = 0; i < w->width; i++) {
        if (i >= count) {
            add_cell(L, w, &NO_CELL);
        } else if (w->columns[i].kind == 'd' && cells[i].type == CELL_INTEGER) {
            const struct cell time = format_time(&w->columns[i], cells[i].integer);
            add_cell(L, w, &time);
        } else {
            add_cell(L, w, &cells[i]);
        }
    }
    if (w->used == w->width * BATCH_ROWS) {
        insert_batch(L, w);
    }
}

/* Converts a value as SQLite would for its column, so that the checksum covers what is stored. */
static struct cell to_cell(lua_State *L, int index, char kind)
{
    int type = lua_type(L, index);
    if (type == LUA_TNIL) {
        return NO_CELL;
    }
    if (kind == 't' || (kind == 'd' && type == LUA_TSTRING)) {
        return (struct cell){ CELL_TEXT, .text = native_span(L, index) };
    }
    if (kind == 'r') {
        return (struct cell){ CELL_REAL, .real = luaL_checknumber(L, index) };
    }
    return cell_int(kind == 'd' ? (int64_t)lua_tonumber(L, index) : luaL_checkinteger(L, index));
}

static int run(lua_State *L)
{
    struct table_writer *w = luaL_checkudata(L, 1, ROW_WRITER_CLASS);
    struct cell cells[COLUMNS_MAX] = { 0 };
    size_t count = (size_t)lua_gettop(L) - 1;
    for (size_t i = 0; i < count && i < w->width; i++) {
        cells[i] = to_cell(L, (int)i + 2, w->columns[i].kind);
    }
    put_row(L, &w->base, cells, count);
    return 0;
}

static void prepare_batch(lua_State *L, struct table_writer *w, sqlite3 *db, size_t parameters)
{
    luaL_Buffer sql;
    luaL_buffinit(L, &sql);
    lua_pushfstring(L, "INSERT OR FAIL INTO %s VALUES (?", w->table);
    luaL_addvalue(&sql);
    for (size_t i = 1; i < parameters; i++) {
        luaL_addstring(&sql, i % w->width == 0 ? "),(?" : ",?");
    }
    luaL_addchar(&sql, ')');
    luaL_pushresult(&sql);
    sqlite3_stmt *batch;
    sqlite_check(L, db, sqlite3_prepare_v2(db, lua_tostring(L, -1), -1, &batch, NULL));
    sqlite3_finalize(w->batch);
    w->batch = batch;
    lua_pop(L, 1);
}

static int release_writer(lua_State *L)
{
    struct table_writer *w = luaL_checkudata(L, 1, ROW_WRITER_CLASS);
    sqlite3_finalize(w->batch);
    w->batch = NULL;
    for (size_t i = 0; i < w->width * BATCH_ROWS; i++) {
        buf_free(&w->parameters[i].bytes);
    }
    return 0;
}

static int finish(lua_State *L)
{
    struct table_writer *w = luaL_checkudata(L, 1, ROW_WRITER_CLASS);
    luaL_argcheck(L, w->batch != NULL, 1, "it is closed");
    if (w->used > 0) {
        prepare_batch(L, w, sqlite3_db_handle(w->batch), w->used);
        for (size_t i = 0; i < w->used; i++) {
            bind_cell(L, w->batch, i, &w->parameters[i].value);
        }
        insert_batch(L, w);
    }
    (void)release_writer(L);
    lua_pushinteger(L, (lua_Integer)w->checksum);
    return 1;
}

int sqlite_new_writer(lua_State *L)
{
    static const luaL_Reg methods[] = { { "run", run }, { "finish", finish }, { NULL, NULL } };
    sqlite3 *db = sqlite_check_database(L);
    struct span table = native_span(L, 2), kinds = native_span(L, 3);
    struct table_writer *w;
    luaL_argcheck(L, table.len < sizeof w->table, 2, "the name is too long");
    luaL_argcheck(L, kinds.len > 0 && kinds.len <= COLUMNS_MAX, 3, "wrong number of columns");
    w = native_new_object(L, sizeof *w + sizeof *w->parameters * kinds.len * BATCH_ROWS,
                          ROW_WRITER_CLASS, methods, release_writer);
    w->base.put = put_row;
    w->width = kinds.len;
    memcpy(w->table, table.data, table.len);
    for (size_t i = 0; i < kinds.len; i++) {
        w->columns[i].kind = kinds.data[i];
    }
    prepare_batch(L, w, db, w->width * BATCH_ROWS);
    return 1;
}

/* ---- Reading back ---- */

static struct cell stored_cell(sqlite3_value *v)
{
    switch (sqlite3_value_type(v)) {
    case SQLITE_NULL: return NO_CELL;
    case SQLITE_INTEGER: return cell_int(sqlite3_value_int64(v));
    case SQLITE_FLOAT: return (struct cell){ CELL_REAL, .real = sqlite3_value_double(v) };
    default: {
        const char *bytes = sqlite3_value_blob(v);
        return (struct cell){ CELL_TEXT, .text = { bytes, (size_t)sqlite3_value_bytes(v) } };
    }
    }
}

int sqlite_checksum(lua_State *L)
{
    sqlite3_stmt *s = sqlite_check_statement(L);
    int status, columns = sqlite3_column_count(s);
    uint64_t sum = 0;
    while ((status = sqlite3_step(s)) == SQLITE_ROW) {
        for (int i = 0; i < columns; i++) {
            const struct cell c = stored_cell(sqlite3_column_value(s, i));
            sum = extend_checksum(sum, hash_of(&c));
        }
    }
    sqlite_check(L, sqlite3_db_handle(s), status);
    lua_pushinteger(L, (lua_Integer)sum);
    return 1;
}
