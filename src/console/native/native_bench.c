/* The load generator of `usher bench`. */
#include "console/native/native.h"
#include "console/programs/bench/bench_load.h"

static void push_results(lua_State *L, const struct bench_load *b)
{
    lua_newtable(L);
    fields_set_integer(L, "requests", (lua_Integer)b->latency.count);
    fields_set_integer(L, "rejected", (lua_Integer)b->rejected);
    fields_set_integer(L, "failed", (lua_Integer)b->failed);
    fields_set_string(L, "first_failure", b->first_failure);
    fields_set_number(L, "seconds", (double)(b->end_ns - b->begin_ns) / 1e9);
    fields_set_number(L, "p50_us", histogram_us(&b->latency, 0.5));
    fields_set_number(L, "p99_us", histogram_us(&b->latency, 0.99));
    fields_set_number(L, "p999_us", histogram_us(&b->latency, 0.999));
    fields_set_number(L, "max_us", histogram_us(&b->latency, 1));
    lua_newtable(L);
    for (size_t row = 0; row < HISTOGRAM_ROWS; row++) {
        lua_pushinteger(L, (lua_Integer)histogram_row(&b->latency, row));
        lua_rawseti(L, -2, (lua_Integer)row + 1);
    }
    lua_setfield(L, -2, "histogram");
}

static int release_load(lua_State *L)
{
    struct bench_load *b = lua_touserdata(L, 1);
    bench_load_free(b);
    b->connections = NULL;
    return 0;
}

int native_generate_load(lua_State *L)
{
    static const char *const modes[] = { "book", "hold", "hot", "seats", NULL };
    static const char *const verbs[] = { "BOOK", "HOLD", "BOOK", "SEATS" };
    struct error e = { 0 };
    struct bench_load *b = native_new_object(L, sizeof *b, "usher.load", NULL, release_load);
    lua_toclose(L, -1);
    lua_getfield(L, 1, "mode");
    b->mode = (enum bench_mode)luaL_checkoption(L, -1, NULL, modes);
    b->verb[0] = span_of(verbs[b->mode]);
    b->user = native_text_field(L, 1, "user");
    b->password = native_password_field(L, 1);
    b->run = native_text_field(L, 1, "run");
    b->clients = (size_t)fields_integer(L, 1, "clients");
    b->batch = (size_t)fields_integer(L, 1, "batch");
    b->pipeline = (size_t)fields_integer(L, 1, "pipeline");
    b->requests = (uint64_t)fields_integer(L, 1, "requests");
    b->seconds = (uint64_t)fields_integer(L, 1, "seconds");
    b->progress = fields_flag(L, 1, "progress");
    native_check(L, bench_load_connect(b, native_text_field(L, 1, "address"), &e), &e);
    lua_pushvalue(L, 2);
    lua_call(L, 0, 0);
    int code = bench_load_run(b, &e);
    push_results(L, b);
    fields_set_string(L, "broken", code != 0 ? e.message : NULL);
    return 1;
}
