/* Tests that long library functions pause in a run that has time slices, with the same results as
 * in one that has none. Here a slice is used up at every budget check, so no clock matters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sandbox/lua_json.h"
#include "sandbox/slices.h"

#define ROWS 10000

/* Each case continues this text, and returns a string. */
static const char data[] =
    "local rows, by_name, numbers, texts = {}, {}, {}, {}\n"
    "for i = 1, 10000 do\n"
    "    local n = i * 7919 % 1009\n"
    "    rows[i] = { id = i, n = n, tags = { 'a\\n', n / 4 } }\n"
    "    by_name['k' .. i * 7919 % 10007], numbers[i], texts[i] = rows[i], n, 't' .. n\n"
    "end\n"
    "local text = json.encode(rows)\n"
    "local function digest(list) local h = 0\n"
    "    for i = 1, #list do h = h * 31 + list[i] end return tostring(h) end\n"
    "begin()\n";

struct run {
    struct sandbox sb; /* Must be first. */
    bool is_sliced;
    unsigned pauses;
};

static int begin(lua_State *L)
{
    struct run *r = (struct run *)sandbox_of(L);
    r->sb.slice = r->is_sliced;
    return 0;
}

/* Leaves the result on the stack of the returned coroutine. */
static lua_State *run(struct run *r, const char *code, bool is_sliced)
{
    struct error e = { 0 };
    char text[2048];
    assert_int_equal(sandbox_open(&r->sb, 64 << 20, &e), 0);
    r->is_sliced = is_sliced;
    r->pauses = 0;
    lua_State *co = lua_newthread(r->sb.L);
    lua_json_open(co, NULL);
    sandbox_set_global(co, "json");
    lua_pushcfunction(co, begin);
    sandbox_set_global(co, "begin");
    (void)snprintf(text, sizeof text, "%s%s", data, code);
    assert_int_equal(sandbox_compile(co, span_of(text), "case.lua", &e), 0);
    int status = LUA_YIELD, results = 0;
    while (status == LUA_YIELD) {
        sandbox_arm(&r->sb, co, UINT32_MAX);
        r->sb.spent = 1;
        status = lua_resume(co, NULL, 0, &results);
        sandbox_disarm(co);
        assert_false(r->sb.over);
        r->pauses += r->sb.is_paused;
    }
    if (status != LUA_OK) {
        fail_msg("%s: %s", code, lua_tostring(co, -1));
    }
    return co;
}

/* `steps` is the least number of steps that the code takes for each row. */
static void assert_pauses(const char *code, unsigned steps)
{
    struct run whole, sliced;
    const char *expected = lua_tostring(run(&whole, code, false), -1);
    assert_non_null(expected);
    assert_true(strcmp(expected, lua_tostring(run(&sliced, code, true), -1)) == 0);
    assert_int_equal(whole.pauses, 0);
    if (sliced.pauses < ROWS * steps / SLICES_STEPS_PER_CLOCK) {
        fail_msg("%u pauses: %s", sliced.pauses, code);
    }
    sandbox_close(&whole.sb);
    sandbox_close(&sliced.sb);
}

static void test_sort(void **state)
{
    (void)state;
    assert_pauses("table.sort(numbers) return digest(numbers)", 15);
    assert_pauses("table.sort(rows, function(a, b) return a.n < b.n end)\n"
                  "for i = 2, #rows do local a, b = rows[i - 1], rows[i]\n"
                  "    assert(a.n < b.n or a.n == b.n and a.id < b.id) end return 'stable'",
                  15);
}

static void test_pairs_and_next(void **state)
{
    (void)state;
    assert_pauses("local ids, last = {}, '' for name, row in pairs(by_name) do\n"
                  "    assert(name > last) ids[#ids + 1], last = row.id, name end\n"
                  "assert(#ids == 10000) return digest(ids)",
                  15);
    assert_pauses("local sum = 0 for _, n in pairs(numbers) do sum = sum + n end return '' .. sum",
                  1);
    assert_pauses("return (next(by_name, 'k5'))", 1);
}

static void test_concat(void **state)
{
    (void)state;
    assert_pauses("return table.concat(texts, ', ')", 1);
    assert_pauses("texts[9999] = {} return select(2, pcall(table.concat, texts)) .. '.'", 0);
}

static void test_json(void **state)
{
    (void)state;
    assert_pauses("return json.encode(rows)", 6);
    assert_pauses("return json.encode(by_name)", 20);
    assert_pauses(
        "numbers.x = 1 return json.encode(numbers, { dialect = 'cjson', encode_depth = 9 })", 15);
    assert_pauses("local all = json.decode(text) return all[1].tags[1] .. #all .. all[#all].n", 10);
    assert_pauses("return (select(2, json.decode(text:sub(1, -2))))", 10);
    assert_pauses("rows[10000].tags[2] = begin local _, why = pcall(json.encode, rows)\n"
                  "return assert(why:match 'at %[10000%]%.tags%[2%]$')",
                  6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sort),
        cmocka_unit_test(test_pairs_and_next),
        cmocka_unit_test(test_concat),
        cmocka_unit_test(test_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
