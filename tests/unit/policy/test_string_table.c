/* Labels: slow */
/* Tests contrib/package/lua_string_table.h. Lua compares short strings by their address, so one
 * that the table has lost differs from an equal one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <lauxlib.h>
#include <lualib.h>

static const char script[] =
    "local kept = {}\n"
    "local function fill(count) for i = 1, count do kept[i] = kept[i] or 's' .. i end end\n"
    "local function check() for i, s in pairs(kept) do assert(s == 's' .. i) end end\n"
    "local function thin(step)\n"
    "    for i in pairs(kept) do if i % step ~= 0 then kept[i] = nil end end\n"
    "    for _ = 1, 4 do collectgarbage() end\n"
    "end\n"
    /* Each count is just above a size, so that most new buckets have not been used yet. */
    "fill(263000) check() thin(5) check() thin(100) check()\n"
    "fill(132000) thin(1000) check()\n"
    "kept = {} for _ = 1, 12 do collectgarbage() end\n"
    "assert(collectgarbage 'count' < 200, 'the table has not shrunk')\n"
    "fill(132000)\n"
    "last = setmetatable({}, { __gc = function() check() finalized() end })\n";

static unsigned finalizers;

static int finalized(lua_State *L)
{
    (void)L;
    finalizers++;
    return 0;
}

static void test_strings_stay_unique(void **state)
{
    (void)state;
    for (int is_generational = 0; is_generational < 2; is_generational++) {
        lua_State *L = luaL_newstate();
        luaL_openlibs(L);
        (void)lua_gc(L, is_generational ? LUA_GCGEN : LUA_GCINC, 0, 0, 0);
        lua_register(L, "finalized", finalized);
        if (luaL_dostring(L, script) != LUA_OK) {
            fail_msg("%s", lua_tostring(L, -1));
        }
        lua_close(L);
    }
    assert_int_equal(finalizers, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_strings_stay_unique) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
