/* Tests that Lua and its libraries give correct and repeatable results in the sandbox. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sandbox_vm.h"

/* pairs and next visit numbers first and then strings in byte order, regardless of insertion
 * order. */
static void test_iteration_order(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local t = { zeta = 1, alpha = 2, [3] = 3, [1] = 1, [2.5] = 4, [true] = 5, Beta = 6 } "
        "local o = json.list {} for k in pairs(t) do o[#o + 1] = tostring(k) end "
        "local k repeat k = next(t, k) if k ~= nil then o[#o + 1] = tostring(k) end until k == nil "
        "return { o = o }",
        "{\"o\":[\"1\",\"2.5\",\"3\",\"Beta\",\"alpha\",\"zeta\",\"true\",\"1\",\"2.5\",\"3\","
        "\"Beta\",\"alpha\",\"zeta\",\"true\"],\"index\":0}");
    assert_succeeds(
        &vm,
        "local t, o = {}, json.list {} for i = 1, 300 do t['k' .. (i * 7919 % 1000)] = i end "
        "local last, sorted, n = '', true, 0 for k in pairs(t) do sorted = sorted and last < k "
        "last = k n = n + 1 end return { sorted = sorted, n = n }",
        "{\"n\":300,\"sorted\":true,\"index\":0}");
    close_vm(&vm);
}

static void test_next_after_cleared_object(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(&vm,
                    "local t, n = { a = 1, 2 }, 0 for i = 1, 50 do t[{}] = i end "
                    "for k in next, t do t[k], n = nil, n + 1 end return { n = n }",
                    "{\"n\":52,\"index\":0}");
    close_vm(&vm);
}

/* Both usual deep copies work on decoded JSON, but no script can change the metatable of all lists.
 */
static void test_deep_copy(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local function copy(v, of_meta) if type(v) ~= 'table' then return v end "
        "local out, meta = {}, getmetatable(v) "
        "for k, item in pairs(v) do out[k] = copy(item, of_meta) end "
        "return setmetatable(out, of_meta and copy(meta, true) or meta) end "
        "return { a = copy(json.decode '[[],[1]]'), b = copy(json.decode '[[1]]', true), "
        "c = setmetatable(json.decode '[]', { __index = { x = 5 } }).x }",
        "{\"a\":[[],[1]],\"b\":[[1]],\"c\":5,\"index\":0}");
    assert_rejected(&vm, "getmetatable(json.list {}).__index = {}", "INTERNAL", "read-only");
    assert_rejected(&vm, "rawset(getmetatable(json.list {}), '__len', 1)", "INTERNAL", "read-only");
    close_vm(&vm);
}

/* A loop may remove or change fields, and lists with holes are visited in order. */
static void test_pairs_changes(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local t, o = { a = 1, b = 2, c = 3, d = 4 }, json.list {} for k, v in pairs(t) do "
        "o[#o + 1] = k t[k] = nil t.c = nil end return { o = o, empty = next(t) == nil }",
        "{\"empty\":true,\"o\":[\"a\",\"b\",\"d\"],\"index\":0}");
    assert_succeeds(
        &vm,
        "local t, o = { 1, 2, 3, 4, 5 }, json.list {} t[2] = nil for k, v in pairs(t) do o[#o + 1]"
        " = k end return { o = o }",
        "{\"o\":[1,3,4,5],\"index\":0}");
    assert_rejected(&vm, "local f = pairs { 1, 2 } return f('x', 0)", "INTERNAL", "table expected");
    assert_rejected(&vm, "local f = pairs { a = 1 } return f(nil)", "INTERNAL", "table expected");
    close_vm(&vm);
}

/* table.sort is stable and tolerates inconsistent comparison functions. */
static void test_sort_is_stable(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local t = {} for i = 1, 50 do t[i] = { key = i % 3, at = i } end "
        "table.sort(t, function(a, b) return a.key < b.key end) local ok = true "
        "for i = 2, 50 do ok = ok and (t[i - 1].key < t[i].key or (t[i - 1].key == t[i].key "
        "and t[i - 1].at < t[i].at)) end return { ok = ok }",
        "{\"ok\":true,\"index\":0}");
    assert_succeeds(
        &vm,
        "local t = {} for i = 1, 100 do t[i] = i end table.sort(t, function() return true end) "
        "table.sort(t, function() return false end) table.sort(t) return { n = #t, a = t[1], b "
        "= t[100] }",
        "{\"a\":1,\"b\":100,\"n\":100,\"index\":0}");
    assert_rejected(&vm, "table.sort({ 1, 'a' })", "INTERNAL", "compare");
    close_vm(&vm);
}

/* No string reveals a memory address, so a replay with the same seed produces the same strings. */
static void test_no_addresses_in_strings(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "return { a = tostring({}), b = tostring(nil), c = tostring(pairs), "
        "d = ('%s'):format({}), e = tostring(setmetatable({}, { __name = 'box' })), "
        "f = tostring(tx) }",
        "{\"a\":\"table\",\"b\":\"nil\",\"c\":\"function\",\"d\":\"table\",\"e\":\"box\",\"f\":"
        "\"tx\",\"index\":0}");
    close_vm(&vm);
}

/* Random numbers depend only on the seed. */
static void test_random(void **state)
{
    (void)state;
    static const char body[] = "local o = {} for i = 1, 5 do o[i] = math.random(1, 1000000) end "
                               "o[6] = tx:random(6) return { o = table.concat(o, ' ') }";
    char first[3][200];
    for (int i = 0; i < 3; i++) {
        struct vm vm;
        open_seeded(&vm, i < 2 ? 7 : 8);
        run(&vm, body);
        assert_int_equal(vm.answer.code, 0);
        snprintf(first[i], sizeof(first[i]), "%.*s", (int)vm.answer.json.len,
                 (char *)vm.answer.json.data);
        assert_rejected(&vm, "return tx:random(5, 1)", "INTERNAL", "interval is empty");
        assert_succeeds(
            &vm,
            "local low, high = 10, 0 for i = 1, 1000 do local r = math.random(3, 5) low = "
            "math.min(low, r) high = math.max(high, r) local f = math.random() assert(f >= 0 and "
            "f < 1) end return { low = low, high = high }",
            "{\"high\":5,\"low\":3,\"index\":0}");
        close_vm(&vm);
    }
    assert_string_equal(first[0], first[1]);
    assert_string_not_equal(first[0], first[2]);
}

/* The sandbox's string functions behave like Lua's own in ordinary use. */
static void test_string_functions(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local o = {} local function add(...) for i = 1, select('#', ...) do o[#o + 1] = "
        "tostring((select(i, ...))) end end "
        "add(('hello world'):find('o w')) add(('hello'):find('l+')) add(('a.b'):find('.', 1, "
        "true)) "
        "add(('key = value'):match('^(%w+)%s*=%s*(%w+)$')) add(('x'):match('()')) "
        "add(('abc'):gsub('%w', '%0%0')) add(('abc'):gsub('', '-')) add(('hello world'):gsub('o', "
        "{ o = '0' }, 1)) add(('f(a(b)c)d'):match('%b()')) add(('THE (quick) "
        "fox'):find('%f[%a]%a+%f[%A]')) "
        "add(('aXb'):match('%u')) add(('[]'):match('[]]')) add(('a-b'):match('[a%-]+')) "
        "add(('abcabc'):match('(abc)%1')) add((' x '):match('^%s*(.-)%s*$')) "
        "for k, v in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do add(k, v) end "
        "for w in ('abc'):gmatch('') do add('.') end "
        "add(('x'):rep(3, ',')) add(('%5.2f|%-4d|%s|%q'):format(3.14159, 7, true, 'a')) "
        "add(('abc'):find('b', -2)) add(('abc'):find('', 10)) add(('abc'):find('', 4)) "
        "add(('a\\0b'):find('\\0')) add(('x^y'):find('^', 1, true)) "
        "return { o = table.concat(o, ' ') }",
        "{\"o\":\"5 7 3 4 2 2 key value 1 aabbcc 3 -a-b-c- 4 hell0 world 1 (a(b)c) 1 3 X ] a- abc "
        "x a 1 b 2 . . . . x,x,x  3.14|7   |true|\\\"a\\\" 2 2 nil 4 3 2 2 2 2\",\"index\":0}");
    assert_rejected(&vm, "return ('x'):find('[a')", "INTERNAL", "missing ']'");
    assert_rejected(&vm, "return ('x'):find('%')", "INTERNAL", "ends with '%'");
    assert_rejected(&vm, "return ('x'):gsub('x', '%9')", "INTERNAL", "invalid capture");
    assert_rejected(&vm, "return ('x'):gsub('x', '%a')", "INTERNAL", "invalid use of '%'");
    close_vm(&vm);
}

/* The sandbox formats simple cases itself. Its results must be those of Lua's own format, which
 * takes over if the format also has a conversion such as %.0s. */
static void test_format_matches_lua(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local n = 0 "
        "for _, f in ipairs { '%d', '%x', '%s', '%0d', '%01d', '%015d', '%016x', '%020d', '%021d', "
        "'%005d', '%05s', '%5d', 'a\\0%d%%', '%d %d', ('x'):rep(2000) .. '%d.' } do "
        "for _, v in ipairs { 0, 9, 10, 255, -1, math.maxinteger, math.mininteger, 3.0, 0.5, '12', "
        "'a\\0b', '', true, ('y'):rep(2000) } do "
        "local ok, own = pcall(string.format, f, v) "
        "local lua_ok, lua = pcall(string.format, '%.0s' .. f, '', v) "
        "assert(ok == lua_ok and (not ok or own == lua), f) n = n + (ok and 1 or 0) end end "
        "return { enough = n > 100 }",
        "{\"enough\":true,\"index\":0}");
    assert_rejected(&vm, "return ('%'):format(1)", "INTERNAL", "invalid conversion");
    assert_rejected(&vm, "return ('%0'):format(1)", "INTERNAL", "invalid conversion");
    assert_rejected(&vm, "return ('%0123d'):format(1)", "INTERNAL", "invalid conversion");
    close_vm(&vm);
}

/* The sandbox's table functions behave like Lua's own in ordinary use. */
static void test_table_functions(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local t = { 1, 2, 3 } table.insert(t, 4) table.insert(t, 1, 0) local r = table.remove(t) "
        "local f = table.remove(t, 1) local p = table.pack(table.unpack(t)) local m = "
        "table.move({ 1, 2, 3 }, 1, 3, 2) local e = table.remove({}) "
        "return { t = table.concat(t, ','), r = r, f = f, n = p.n, m = table.concat(m, ','), e = "
        "e == nil, part = table.concat({ 1, 2, 3 }, '-', 2, 3) }",
        "{\"e\":true,\"f\":0,\"m\":\"1,1,2,3\",\"n\":3,\"part\":\"2-3\",\"r\":4,\"t\":\"1,2,3\","
        "\"index\":0}");
    assert_rejected(&vm, "table.insert({}, 5, 1)", "INTERNAL", "out of bounds");
    assert_rejected(&vm, "table.remove({ 1 }, 5)", "INTERNAL", "out of bounds");
    close_vm(&vm);
}

/* A `__concat` metamethod may need more stack than a new coroutine has. */
static void test_concat_metamethod(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_succeeds(
        &vm,
        "local function nest(n) return n == 0 and 'c' or (nest(n - 1)) end "
        "local c = setmetatable({}, { __concat = function(b) return b .. nest(100) end }) "
        "local a = 'a' return { text = a .. 'b' .. c }",
        "{\"text\":\"abc\",\"index\":0}");
    close_vm(&vm);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_iteration_order),
        cmocka_unit_test(test_next_after_cleared_object),
        cmocka_unit_test(test_deep_copy),
        cmocka_unit_test(test_pairs_changes),
        cmocka_unit_test(test_sort_is_stable),
        cmocka_unit_test(test_no_addresses_in_strings),
        cmocka_unit_test(test_random),
        cmocka_unit_test(test_string_functions),
        cmocka_unit_test(test_table_functions),
        cmocka_unit_test(test_concat_metamethod),
        cmocka_unit_test(test_format_matches_lua),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
