/* Tests JSON validation and Lua's `json` library, using lua-cjson as a reference where the two must
 * agree. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "lib/rng.h"
#include "sandbox/lua_values.h"

#define COUNT(a) (sizeof(a) / sizeof(a)[0])

/* Renders a userdata that holds 1 as {"u":1}, and rejects any other. */
static bool other(lua_State *L, int index, struct buf *out)
{
    if (*(int *)lua_touserdata(L, index) != 1) {
        return false;
    }
    buf_put_str(out, "{\"u\":1}");
    return true;
}

static int l_user(lua_State *L)
{
    *(int *)lua_newuserdatauv(L, sizeof(int), 0) = (int)lua_tointeger(L, 1);
    return 1;
}

/* Returns a copy of a table that was packed with the added members `index` and `added`, or nothing
 * if it cannot be packed. */
static int l_repack(lua_State *L)
{
    struct buf packed = BUF_INIT;
    bool is_packed = lua_values_pack(L, 1, &packed, other);
    assert_int_equal(lua_gettop(L), 1);
    assert_true(is_packed || packed.len == 0);
    if (is_packed) {
        lua_values_add_integer(&packed, "index", 7);
        lua_values_add_json(&packed, "added", span_of("[1]"));
        lua_values_push(L, buf_span(&packed));
    }
    buf_free(&packed);
    return is_packed;
}

static lua_State *L;

static int setup(void **state)
{
    (void)state;
    L = luaL_newstate();
    luaL_openlibs(L);
    lua_json_open(L, other);
    lua_setglobal(L, "json");
    if (luaL_dostring(L, "cjson = require 'cjson'") != LUA_OK) {
        fail_msg("%s", lua_tostring(L, -1));
    }
    lua_register(L, "user", l_user);
    lua_register(L, "repack", l_repack);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    lua_close(L);
    assert_int_equal(mem_test_live(), 0);
    return 0;
}

static void run(const char *code)
{
    if (luaL_dostring(L, code) != LUA_OK) {
        fail_msg("%s", lua_tostring(L, -1));
    }
    lua_settop(L, 0);
}

/* ---- Text ---------------------------------------------------------------- */

/* Exactly the texts that RFC 8259 allows are accepted. */
static void test_accepts_only_valid_json(void **state)
{
    (void)state;
    static const char *const good[] = {
        "null",
        "true",
        " [ ] ",
        "{}",
        "[1,2]",
        "{\"a\":{\"b\":[]}}",
        "-0",
        "0.5",
        "1e5",
        "1E-5",
        "\"\\u00e4\\ud83d\\ude00\"",
        "\"\xc3\xa4\"",
        "\t\r\n1 ",
        "9223372036854775807",
        "123456789012345678901234567890",
        "\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"",
        "\"\\u0000\"",
    };
    static const struct {
        const char *text, *message;
    } bad[] = {
        { "", "empty text" },
        { " ", "ends too early at line 1, column 2" },
        { "[", "ends too early" },
        { "[1", "ends too early" },
        { "[1,", "ends too early" },
        { "[1,]", "trailing comma at line 1, column 3" },
        { "[1,\n 2,\n]", "trailing comma at line 2, column 3" },
        { "[\"\xc3\xa4\", x]", "expected a value at line 1, column 7" },
        { "[\u201cA\u201d]", "a curly quote" },
        { "['A']", "a single quote instead of \" at line 1, column 2" },
        { "[1] // x", "unexpected text after the value at line 1, column 5" },
        { "\xff\xfe[", "UTF-16 text instead of UTF-8 at line 1, column 1" },
        { "[1 2]", "expected ',' or ']' at line 1, column 4" },
        { "{\"a\" 1}", "expected ':'" },
        { "{\"a\":1,}", "trailing comma" },
        { "{a:1}", "expected a quoted name at line 1, column 2" },
        { "{\"a\":}", "expected a value" },
        { "[1}", "',' or ']'" },
        { "{\"a\":1]", "',' or '}'" },
        { "]", "expected a value" },
        { "1 2", "unexpected text after the value at line 1, column 3" },
        { "nul", "expected a value" },
        { "NaN", "expected a value" },
        { "Infinity", "expected a value" },
        { "01", "invalid number" },
        { "-", "invalid number" },
        { "1.", "invalid number" },
        { "1.e5", "invalid number" },
        { ".5", "expected a value" },
        { "1e", "invalid number" },
        { "0x10", "unexpected text after" },
        { "+1", "expected a value" },
        { "1e999", "number too large" },
        { "\"a", "unterminated string" },
        { "\"a\nb\"", "control character in a string" },
        { "\"\\x\"", "invalid escape" },
        { "\"\\u12\"", "invalid escape" },
        { "\"\\ud800\"", "invalid escape" },
        { "\"\\ud800\\u0041\"", "invalid escape" },
        { "\"\\udc00\"", "invalid escape" },
        { "\"\\", "invalid escape" },
        { "\"\xff\"", "invalid UTF-8" },
        { "\"\xc0\x80\"", "invalid UTF-8" },
        { "\"\xed\xa0\x80\"", "invalid UTF-8" },
        { "\xef\xbb\xbf{}", "begins with a byte order mark" },
        { "// c\n1", "a comment, which JSON does not allow, at line 1, column 1" },
    };
    struct error e;
    for (size_t i = 0; i < COUNT(good); i++) {
        e = (struct error){ 0 };
        if (json_check(span_of(good[i]), &e) != 0) {
            fail_msg("%s: %s", good[i], e.message);
        }
    }
    for (size_t i = 0; i < COUNT(bad); i++) {
        e = (struct error){ 0 };
        if (json_check(span_of(bad[i].text), &e) != ERR_BADARG ||
            strstr(e.message, bad[i].message) == NULL) {
            fail_msg("%s: %s", bad[i].text, e.message);
        }
    }
    assert_int_equal(json_check(span_make("1\0", 2), &e), ERR_BADARG);
    assert_int_equal(json_check(span_make("\"\0\"", 3), &e), ERR_BADARG);
    assert_int_equal(json_check((struct span){ 0 }, &e), ERR_BADARG);
}

/* Nesting is limited to exactly JSON_DEPTH_MAX, and 10,000 levels are rejected safely. */
static void test_depth_limit(void **state)
{
    (void)state;
    char text[20001];
    struct error e;
    for (int depth = JSON_DEPTH_MAX; depth <= 10000; depth = depth * 2 + 1) {
        for (int object = 0; object < 2 && depth < 3000; object++) {
            struct buf b = BUF_INIT;
            for (int i = 0; i < depth; i++) {
                buf_put_str(&b, object ? "{\"a\":" : "[");
            }
            buf_put_str(&b, "1");
            for (int i = 0; i < depth; i++) {
                buf_put_str(&b, object ? "}" : "]");
            }
            int rc = json_check(span_make((char *)b.data, b.len), &e);
            assert_int_equal(rc, depth <= JSON_DEPTH_MAX ? 0 : ERR_BADARG);
            buf_free(&b);
        }
    }
    memset(text, '[', 10000);
    memset(text + 10000, ']', 10000);
    assert_int_equal(json_check(span_make(text, 20000), &e), ERR_BADARG);
    assert_non_null(strstr(e.message, "nested too deeply at line 1, column 65"));
}

/* ---- Lua ----------------------------------------------------------------- */

/* Values keep their type through decoding and encoding: 6 is an integer, 6.0 a float, [] a list and
 * null is nil. */
static void test_round_trip(void **state)
{
    (void)state;
    run("for _, text in ipairs{'6', '6.0', '-0.5', '1e+100', '9223372036854775807', '[]', '{}',"
        " '[[],{}]', '[1,\"a\",true]', '{\"a\":[],\"b\":{}}', '[1,null,3]', '\"\\\\u0001\"', '0.1',"
        " '-9223372036854775808', '{\"a\":{\"b\":[{}]}}', 'false', '\"\"', '[null,1]'} "
        "do\n"
        " local v, m = json.decode(text)\n"
        " assert(m == nil, m)\n"
        " local again = json.encode(v)\n"
        " assert(again == text, text .. ' became ' .. again)\nend");
    run("assert(math.type(json.decode('6')) == 'integer')");
    run("assert(math.type(json.decode('6.0')) == 'float')");
    run("assert(json.decode('null') == nil and select('#', json.decode('null')) == 1)");
    run("assert(json.decode('{\"a\":null}').a == nil)");
    run("assert(json.decode('123456789012345678901') == 123456789012345678901)");
    run("assert(json.decode('\"\\\\ud83d\\\\ude00\\\\u0000x\"') == '\\u{1F600}\\0x')");
    run("assert(json.decode('{\"a\":1,\"a\":2}').a == 2)");
    run("assert(json.encode(nil) == 'null')");
    run("assert(json.encode{b=1, a=2, ['']=3, ['a b']=4} == '{\"\":3,\"a\":2,\"a b\":4,\"b\":1}')");
    run("local t = {} for i = 1, 40 do t[('k%02d'):format(41 - i)] = i end\n"
        "local text = json.encode(t) assert(text:sub(1, 19) == '{\"k01\":40,\"k02\":39,', text)");
    run("assert(json.encode(json.list()) == '[]' and json.encode(json.list{}) == '[]')");
    run("assert(json.encode(json.list{1}) == '[1]' and json.encode{} == '{}')");
    run("assert(json.encode{user(1)} == '[{\"u\":1}]')");
    run("assert(json.is_list(json.decode'[]') and not json.is_list{} and json.is_list{1})");
    run("assert(json.encode'\\u{e4}\\127' == '\"\\u{e4}\\\\u007f\"')");
    run("assert(json.encode(setmetatable({}, getmetatable(json.list{}))) == '[]')");
    run("local l = json.list{} l[1] = 5 assert(json.list(l) == l and json.encode(l) == '[5]')");
}

/* A value that JSON cannot represent is rejected with its path. */
static void test_unencodable_values_are_rejected(void **state)
{
    (void)state;
    run("local function refused(v, text)\n"
        " local ok, m = pcall(json.encode, v)\n"
        " assert(not ok, 'was accepted')\n"
        " assert(m:find(text, 1, true), m)\nend\n"
        "refused(print, 'a function')\n"
        "refused({a={1, print}}, 'a function cannot be encoded at .a[2]')\n"
        "refused(0/0, 'NaN') refused({x=1/0}, 'an infinite number cannot be encoded at .x')\n"
        "refused({n=-1/0}, 'infinite')\n"
        "refused('\\xff', 'not UTF-8') refused({['\\xff']=1}, 'a key that is not UTF-8')\n"
        "refused({1, a=2}, 'neither a list nor an object') refused({[1.5]=1}, 'neither')\n"
        "refused({[true]=1}, 'neither') refused({[0]=1}, 'neither')\n"
        "refused(json.list{a=1}, 'neither') refused({[1000]=1}, 'too many holes')\n"
        "local t = {} t.t = t refused(t, 'nested too deeply')\n"
        "refused(user(2), 'a userdata') refused({user(2)}, 'a userdata cannot be encoded at [1]')\n"
        "local s = ('x'):rep(1 << 20) local many = {} for i = 1, 33 do many[i] = s end\n"
        "refused(many, 'more than 32 MiB of text')\n"
        "local t = {} for _ = 1, 40 do t = {t, t} end refused(t, 'more than 2000000 values')\n"
        "assert(not pcall(json.encode)) assert(not pcall(json.list, 5))\n"
        "assert(not pcall(json.list, setmetatable({}, {})))");
    run("assert(json.encode{1} == '[1]' and not pcall(json.encode, {2, print}))\n"
        "assert(json.encode{3} == '[3]' and json.encode{4} == '[4]')");
    run("local deep = 1 for _ = 1, 128 do deep = {deep} end json.encode(deep)\n"
        "assert(not pcall(json.encode, {deep}))");
}

/* Decoding invalid text returns a BADARG failure instead of raising an error. */
static void test_decode_failure(void **state)
{
    (void)state;
    run("local v, message, code = json.decode('[1,')\n"
        "assert(v == nil and code == 'BADARG' and message:find('JSON: the text ends too early'))");
    run("assert(not pcall(json.decode)) assert(not pcall(json.decode, {}))");
    run("assert(select('#', json.decode('{\"a\":[1,{\"b\":}]}')) == 3)");
    lua_json_decode(L, span_of("[1,{\"a\":[]}]"));
    assert_int_equal(lua_gettop(L), 1);
    struct buf out = BUF_INIT;
    lua_json_encode(L, -1, &out, NULL);
    assert_int_equal(lua_gettop(L), 1);
    assert_memory_equal(out.data, "[1,{\"a\":[]}]", 12);
    buf_free(&out);
}

/* ---- Random values, compared with lua-cjson -------------------------------------------------- */

static void random_value(struct rng *r, struct buf *b, int depth)
{
    static const char *const scalars[] = { "true",    "false",        "1",     "-7",
                                           "\"x\"",   "1.5",          "\"\"",  "1e3",
                                           "\"\\n\"", "\"\xc3\xa4\"", "99999", "0.25" };
    uint32_t kind = rng_below(r, depth > 5 ? 3 : 6);
    if (kind < 3) {
        buf_put_str(b, scalars[rng_below(r, COUNT(scalars))]);
        return;
    }
    bool object = kind == 3;
    /* Avoid empty containers, because lua-cjson decodes [] and {} alike. */
    uint32_t n = rng_below(r, 5) + 1;
    buf_put_str(b, object ? "{" : "[ ");
    for (uint32_t i = 0; i < n; i++) {
        buf_put_str(b, i > 0 ? " ," : "");
        if (object) {
            buf_printf(b, "\"k%u\" :", (unsigned)i);
        }
        random_value(r, b, depth + 1);
    }
    buf_put_str(b, object ? "}" : "]");
}

/* Random texts decode to the same values as in lua-cjson and survive a round trip. Truncating them
 * or changing a byte never crashes the parser. */
static void test_random_texts_match_cjson(void **state)
{
    (void)state;
    struct rng r = { rng_seed_from_env(7) };
    run("function same(a, b)\n"
        " if type(a) ~= 'table' then return a == b end\n"
        " for k, v in pairs(a) do if not same(v, b[k]) then return false end end\n"
        " for k in pairs(b) do if a[k] == nil then return false end end\n"
        " return true\nend\n"
        "function check(text)\n"
        " local v, m = json.decode(text) assert(m == nil, m)\n"
        " assert(same(v, cjson.decode(text)), text)\n"
        " local e = json.encode(v)\n"
        " assert(json.encode(json.decode(e)) == e and same(json.decode(e), v), e)\nend");
    for (int i = 0; i < 3000; i++) {
        struct buf b = BUF_INIT;
        random_value(&r, &b, 0);
        lua_getglobal(L, "check");
        lua_pushlstring(L, (char *)b.data, b.len);
        if (lua_pcall(L, 1, 0, 0) != LUA_OK) {
            fail_msg("%s", lua_tostring(L, -1));
        }
        for (int k = 0; k < 5; k++) {
            /* Allocate the exact size so that ASan detects reads past the end. */
            char *copy = malloc(b.len);
            memcpy(copy, b.data, b.len);
            copy[rng_below(&r, (uint32_t)b.len)] = (char)rng_next(&r);
            (void)json_check(span_make(copy, rng_below(&r, (uint32_t)b.len + 1)), NULL);
            free(copy);
        }
        buf_free(&b);
    }
}

/* Strings are scanned eight bytes at a time, so every byte is tried at every position. */
static void test_plain_length(void **state)
{
    (void)state;
    for (int byte = 0; byte < 256; byte++) {
        bool is_plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
        for (size_t at = 0; at < 19; at++) {
            char text[] = " !#[]~az09 !#[]~az0";
            text[at] = (char)byte;
            assert_int_equal(json_plain_length(span_make(text, 19)), is_plain ? 19 : at);
        }
    }
}

/* Short texts and small objects take other paths than large ones. */
static void test_sizes_around_the_limits(void **state)
{
    (void)state;
    run("assert(#json.decode('[1,null,null,4]') == 1)"); /* Released programs see this length. */
    run("for n = 1010, 1030 do\n"
        "  local text = '\\n' .. ('a'):rep(n)\n"
        "  assert(json.decode(json.encode(text)) == text)\n"
        "  assert(json.decode('0.' .. ('0'):rep(n)) == 0)\n"
        "  assert(json.decode('[\"' .. ('a'):rep(n)) == nil)\n"
        "end\n"
        "for n = 14, 19 do\n"
        "  local t, members = {}, {}\n"
        "  for i = 1, n do\n"
        "    t['k' .. 10 + i] = { a = i }\n"
        "    members[i] = ('\"k%d\":{\"a\":%d}'):format(10 + i, i)\n"
        "  end\n"
        "  assert(json.encode(t) == '{' .. table.concat(members, ',') .. '}')\n"
        "end");
}

/* A packed table arrives as it would through JSON, and what JSON treats specially is not packed. */
static void test_packed_values_match_json(void **state)
{
    (void)state;
    run("local function random(depth)\n"
        "  local scalars = { true, false, 0, math.mininteger, 6.0, -0.1, '', 'a\\0\"\\u{e9}',\n"
        "                    ('x'):rep(200), user(1), {}, json.list() }\n"
        "  local pick = math.random(depth < 4 and 2 * #scalars or #scalars)\n"
        "  if pick <= #scalars then return scalars[pick] end\n"
        "  local t = {}\n"
        "  for i = 1, math.random(5) do t[pick % 2 == 0 and i or 'k' .. i] = random(depth + 1) "
        "end\n"
        "  return t\n"
        "end\n"
        "math.randomseed(1)\n"
        "for _ = 1, 500 do\n"
        "  local value = random(1)\n"
        "  assert(json.encode(repack { value }) == json.encode { value })\n"
        "  local object = repack { a = value }\n"
        "  assert(json.encode(object) == json.encode { a = value, index = 7, added = { 1 } })\n"
        "  assert(json.is_list(object.added))\n"
        "end\n"
        "local cycle = {}\n"
        "cycle[1] = cycle\n"
        "for _, odd in ipairs { { 1, nil, 3 }, { [2] = 1 }, { 1, a = 1 }, { [true] = 1 }, 0 / 0,\n"
        "    math.huge, '\\255', { ['\\255'] = 1 }, print, user(2), cycle, cjson.null,\n"
        "    ('x'):rep(1 << 20) } do\n"
        "  assert(repack { a = odd } == nil)\n"
        "end");
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_accepts_only_valid_json),
        T(test_depth_limit),
        T(test_round_trip),
        T(test_unencodable_values_are_rejected),
        T(test_decode_failure),
        T(test_plain_length),
        T(test_sizes_around_the_limits),
        T(test_random_texts_match_cjson),
        T(test_packed_values_match_json),
    };
#undef T
    return cmocka_run_group_tests(tests, NULL, NULL);
}
