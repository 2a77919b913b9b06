/* Replays and compares the stores of scratch copies and specs. Every C resource belongs to
 * a userdata, so an error cannot leak it. */
#include "policy/trial/past_lib.h"

#include "policy/trial/house.h"
#include "policy/trial/state_copy.h"
#include "sandbox/lua_fields.h"

#define WALK_TYPE  "usher.past.walk"
#define PART_BYTES (64 * 1024)

static uint64_t number_field(lua_State *L, int table, const char *name, uint64_t otherwise)
{
    bool is_given = lua_getfield(L, table, name) != LUA_TNIL;
    lua_Integer number = is_given ? luaL_checkinteger(L, -1) : 0;
    lua_pop(L, 1);
    return is_given ? (uint64_t)(number > 0 ? number : 0) : otherwise;
}

static struct span text_field(lua_State *L, int table, const char *name)
{
    struct span text =
        lua_getfield(L, table, name) == LUA_TSTRING ? fields_check_span(L, -1) : span_of("");
    lua_pop(L, 1);
    return text;
}

struct past_walk past_check_query(lua_State *L, int query)
{
    luaL_checktype(L, query, LUA_TTABLE);
    lua_getfield(L, query, "kind");
    const int kind = luaL_checkoption(L, -1, "none", subject_kind_names);
    lua_pop(L, 1);
    return (struct past_walk){
        .subject = { (enum subject_kind)kind, text_field(L, query, "id"),
                     text_field(L, query, "seat") },
        .run = (int64_t)number_field(L, query, "run", 0),
        .since_ms = number_field(L, query, "since", 0),
        .after_index = number_field(L, query, "after_index", 0),
        .after_number = number_field(L, query, "after_number", 0),
        .until_ms = number_field(L, query, "until_time", UINT64_MAX),
        .until_index = number_field(L, query, "until_index", UINT64_MAX),
        .changes_max = number_field(L, query, "limit", UINT64_MAX),
        .ahead_bytes = number_field(L, query, "ahead_bytes", 0),
    };
}

static int close_walk(lua_State *L)
{
    past_walk_close(lua_touserdata(L, 1));
    return 0;
}

static struct past_walk *push_walk(lua_State *L)
{
    static const luaL_Reg methods[] = { { "__gc", close_walk }, { NULL, NULL } };
    house_new_class(L, WALK_TYPE, methods);
    struct past_walk *w = lua_newuserdatauv(L, sizeof *w, 0);
    *w = (struct past_walk){ 0 };
    luaL_setmetatable(L, WALK_TYPE);
    return w;
}

static int push_bytes(lua_State *L, const struct buf *bytes)
{
    if (bytes->failed) {
        return luaL_error(L, "out of memory");
    }
    house_push_span(L, buf_span(bytes));
    return 1;
}

static int past_log(lua_State *L)
{
    struct state_copy *c = house_check_store(L, 1);
    c->keeps_log = true;
    return push_bytes(L, &c->log);
}

static int past_digest(lua_State *L)
{
    const struct store *s = house_check_store(L, 1)->store;
    lua_pushinteger(L, (lua_Integer)store_digest(s));
    lua_pushinteger(L, (lua_Integer)store_index(s));
    return 2;
}

static void walk_log(struct past_walk *w, struct store *store, struct span log, struct error *e)
{
    struct reader entries;
    past_walk_start(w, store, store_index(store));
    reader_init(&entries, log.data, log.len);
    while (reader_left(&entries) > 0 && past_walk_next(w, &entries, e) == 0) {
    }
    (void)past_walk_end(w);
}

static int past_replay(lua_State *L)
{
    struct state_copy *c = house_check_store(L, 1);
    const struct span log = fields_check_span(L, 2);
    const struct past_walk query = past_check_query(L, 3);
    struct past_walk *w = push_walk(L);
    struct error e = { 0 };
    *w = query;
    w->focus.is_whole = true;
    walk_log(w, c->store, log, &e);
    return e.code != 0 ? luaL_error(L, "%s", e.message) : push_bytes(L, &w->lines);
}

static int copy_store(struct store *from, const struct excerpt_filter *filter, struct store **out,
                      struct error *e)
{
    struct store_loader *loader = filter != NULL ? store_load_excerpt(filter) : store_load_begin();
    struct snapshot *snapshot = NULL;
    struct buf part = BUF_INIT;
    int rc = loader != NULL ? store_snapshot_begin(from, &snapshot, e)
                            : error_set(e, ERR_NOMEM, "out of memory");
    for (bool is_done = false; rc == 0 && !is_done; buf_clear(&part)) {
        rc = store_snapshot_next(snapshot, PART_BYTES, &part, &is_done, e);
        rc = rc != 0 ? rc : store_load_feed(loader, part.data, part.len, e);
    }
    if (snapshot != NULL) {
        store_snapshot_end(snapshot);
    }
    buf_free(&part);
    if (rc != 0) {
        store_load_abort(loader);
    }
    return rc != 0 ? rc : store_load_end(loader, out, e);
}

static int past_timeline(lua_State *L)
{
    struct state_copy *c = house_check_store(L, 1);
    const struct span log = fields_check_span(L, 2);
    const struct past_walk query = past_check_query(L, 3);
    const bool is_whole = lua_toboolean(L, 4);
    struct past_walk *w = push_walk(L);
    struct error e = { 0 };
    *w = query;
    w->focus.is_whole = is_whole;
    do {
        struct store *store = NULL;
        if (copy_store(c->store, past_focus_filter(&w->focus, &w->subject), &store, &e) == 0) {
            walk_log(w, store, log, &e);
            store_free(store);
        }
    } while (e.code == 0 && past_walk_repeats(w));
    if (e.code != 0) {
        return luaL_error(L, "%s", e.message);
    }
    (void)push_bytes(L, &w->lines);
    lua_pushboolean(L, w->focus.is_whole);
    return 2;
}

int past_erasures(lua_State *L)
{
    const struct span log = fields_check_span(L, 1);
    struct past_walk *w = push_walk(L); /* With until_index 0, it needs no store. */
    struct error e = { 0 };
    struct reader entries;
    reader_init(&entries, log.data, log.len);
    while (reader_left(&entries) > 0) {
        if (past_walk_next(w, &entries, &e) != 0) {
            return luaL_error(L, "%s", e.message);
        }
    }
    (void)push_bytes(L, &w->lines);
    lua_pushinteger(L, (lua_Integer)w->erasure_index);
    return 2;
}

static int past_differences(lua_State *L)
{
    const struct store *before = house_check_store(L, 1)->store;
    const struct store *after = house_check_store(L, 2)->store;
    struct buf *lines = &push_walk(L)->lines;
    subjects_put_differences(lines, before, after);
    return push_bytes(L, lines);
}

void past_lib_open(lua_State *L)
{
    static const luaL_Reg functions[] = { { "log", past_log },
                                          { "digest", past_digest },
                                          { "replay", past_replay },
                                          { "timeline", past_timeline },
                                          { "differences", past_differences },
                                          { NULL, NULL } };
    luaL_newlib(L, functions);
}
