/* Labels: slow */
/* Tests the ways in which a script could try to escape the sandbox or stall the node. Each must
 * produce one error and leave the VM working. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>
#include <lauxlib.h>

#include "base/embed.h"
#include "base/mem.h"
#include "policy/policy.h"
#include "sandbox/load_text.h"
#include "sandbox/sandbox.h"
#include "sandbox_vm.h"

#define OVER "ran over its budget"

/* Asserts that the script is stopped for its budget soon after a request's 250 ms of CPU time. */
static void assert_stopped_quickly(struct vm *vm, const char *body)
{
    clock_t start = clock();
    assert_rejected(vm, body, "INTERNAL", OVER);
    long ms = (long)((clock() - start) * 1000 / CLOCKS_PER_SEC);
    if (ms > 750) {
        fail_msg("%ld ms: %s", ms, body);
    }
}

static int put_bytes(lua_State *L, const void *data, size_t len, void *arg)
{
    (void)L;
    buf_put(arg, data, len);
    return 0;
}

/* Even valid bytecode from Lua's own compiler is rejected. */
static void test_valid_bytecode_is_rejected(void **state)
{
    (void)state;
    struct vm vm;
    struct error e = { 0 };
    struct buf binary = BUF_INIT;
    static const char text[] = "return policy { name = 'p' }";
    lua_State *L = luaL_newstate();
    assert_int_equal(luaL_loadstring(L, text), 0);
    assert_int_equal(lua_dump(L, put_bytes, &binary, 0), 0);
    lua_close(L);
    open_vm(&vm);
    assert_int_equal(load_text(&vm, span_of(text), &e), 0);
    struct span bytes = span_make((const char *)binary.data, binary.len);
    assert_int_equal(load_text(&vm, bytes, &e), ERR_BADARG);
    assert_non_null(strstr(e.message, "binary"));
    buf_free(&binary);
    close_vm(&vm);
}

/* Loading a built-in file from its bytecode gives the function that parsing it would give. */
static void test_built_in_bytecode_equals_its_text(void **state)
{
    (void)state;
    char long_name[300] = "@"; /* Its size takes two bytes. */
    memset(long_name + 1, 'n', sizeof long_name - 2);
    size_t compiled = 0;
    lua_State *L = luaL_newstate();
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        const char *name = compiled % 2 == 0 ? f->name : long_name;
        int status = luaL_loadbufferx(L, f->text, f->len, name, "t");
        assert_int_equal(f->code_len > 0, status == LUA_OK);
        assert_ptr_equal(embed_find(f->name), f);
        if (status == LUA_OK) {
            struct buf parsed = BUF_INIT, loaded = BUF_INIT;
            assert_int_equal(lua_dump(L, put_bytes, &parsed, 0), 0);
            assert_int_equal(load_lua_text(L, f->text, f->len, name), LUA_OK);
            assert_int_equal(lua_dump(L, put_bytes, &loaded, 0), 0);
            assert_int_equal(loaded.len, parsed.len);
            assert_memory_equal(loaded.data, parsed.data, parsed.len);
            buf_free(&parsed);
            buf_free(&loaded);
            compiled++;
        }
        lua_settop(L, 0);
    }
    lua_close(L);
    assert_true(compiled > embed_files_count / 2);
}

/* Neither a bundle nor any function available to scripts can load bytecode. */
static void test_bytecode_cannot_be_loaded(void **state)
{
    (void)state;
    struct vm vm;
    struct error e = { 0 };
    open_vm(&vm);
    static const char binary[] = "\x1bLua\x54\x00\x19\x93\r\n\x1a\n\x04\x08\x08xV";
    assert_int_equal(load_text(&vm, span_make(binary, sizeof(binary) - 1), &e), ERR_BADARG);
    assert_non_null(strstr(e.message, "binary"));
    assert_rejected(&vm, "load('return 1')", "INTERNAL", "there is no global 'load'");
    assert_rejected(&vm, "loadstring('return 1')", "INTERNAL", "there is no global 'loadstring'");
    close_vm(&vm);
}

/* Infinite loops are stopped even if they catch errors, because the coroutine is never resumed. */
static void test_infinite_loops_are_stopped(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "while true do end", "INTERNAL", OVER);
    assert_rejected(&vm, "while true do pcall(error) end", "INTERNAL", OVER);
    assert_rejected(&vm, "while true do pcall(function() while true do end end) end", "INTERNAL",
                    OVER);
    assert_rejected(&vm, "local function f() pcall(f) f() end f()", "INTERNAL", "");
    assert_rejected(&vm, "repeat local ok = pcall(string.rep, 'x', -1) until false", "INTERNAL",
                    OVER);
    assert_rejected(&vm, "for _ in function() return 1 end do end", "INTERNAL", OVER);
    assert_rejected(&vm, "::again:: goto again", "INTERNAL", OVER);
    close_vm(&vm);
}

/* The budget error gives the line that the script was executing. */
static void test_budget_error_reports_line(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "local n = 0\nwhile true do n = n + 1 end", "INTERNAL", "policy.lua:3");
    close_vm(&vm);
}

/* In callbacks from C and in metamethods, the hook cannot yield, so it raises an error instead. */
static void test_loops_in_callbacks_are_stopped(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    static const char *const bodies[] = {
        "local t = setmetatable({}, { __index = function() while true do end end }) return t.x",
        "local t = setmetatable({}, { __lt = function() while true do end end }) return t < t",
        "table.sort({ 3, 2, 1 }, function() while true do end end)",
        "table.sort({ 3, 2, 1 }, function() while true do pcall(error) end end)",
        "while true do pcall(table.sort, { 3, 2, 1 }, function() while true do end end) end",
        "return (('x'):gsub('.', function() while true do pcall(error) end end))",
        "local x <close> = setmetatable({}, { __close = function() while true do end end })",
        "local x <close> = setmetatable({}, { __close = function() while true do end end }) error "
        "'x'",
        "while true do pcall(function() local x <close> = setmetatable({}, { __close = function() "
        "while true do end end }) error 'x' end) end",
        "return tostring(setmetatable({}, { __tostring = function() while true do end end }))",
        "for k in pairs(setmetatable({}, { __pairs = function() while true do end end })) do end",
        "return ('%s'):format(setmetatable({}, { __tostring = function() while true do "
        "pcall(error) "
        "end end }))",
        "error(setmetatable({}, { __tostring = function() while true do end end }))",
        "return json.encode(setmetatable({}, { __index = function() while true do end end }))",
    };
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]) - 2; i++) {
        assert_rejected(&vm, bodies[i], "INTERNAL", OVER);
    }
    /* C code never calls an error object's __tostring or a table's __index. */
    run(&vm, bodies[sizeof(bodies) / sizeof(bodies[0]) - 2]);
    assert_int_not_equal(vm.answer.code, 0);
    run(&vm, bodies[sizeof(bodies) / sizeof(bodies[0]) - 1]);
    assert_int_equal(vm.answer.code, 0);
    close_vm(&vm);
}

/* Loading has a budget too, so a bundle that loops at its top level is rejected. */
static void test_load_loops(void **state)
{
    (void)state;
    struct vm vm;
    struct error e = { 0 };
    open_vm(&vm);
    assert_int_not_equal(load_text(&vm, span_of("while true do end"), &e), 0);
    assert_non_null(strstr(e.message, OVER));
    assert_int_not_equal(load_text(&vm, span_of("while true do pcall(error) end"), &e), 0);
    assert_succeeds(&vm, "return { ok = 1 }", "{\"ok\":1,\"index\":0}");
    close_vm(&vm);
}

/* Features that the budget could not interrupt are unavailable: xpcall, coroutines and
 * finalizers. */
static void test_unstoppable_features_are_absent(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "xpcall(error)", "INTERNAL", "there is no global 'xpcall'");
    assert_rejected(&vm, "coroutine.wrap(error)", "INTERNAL", "there is no global 'coroutine'");
    assert_rejected(&vm, "setmetatable({}, { __gc = function() while true do end end })",
                    "INTERNAL", "'__gc' is not available");
    /* A __gc that is added after setmetatable has no effect. */
    assert_succeeds(
        &vm,
        "local hit = false local m = {} for i = 1, 2000 do setmetatable({}, m) end "
        "m.__gc = function() hit = true end local s = '' for i = 1, 2000 do s = s .. i end "
        "return { hit = hit }",
        "{\"hit\":false,\"index\":0}");
    close_vm(&vm);
}

/* Work done in C counts against the budget, including pattern matching, copying and huge ranges. */
static void test_work_in_c_is_charged(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "return ('a'):rep(40):find(('a*'):rep(40) .. 'b')", "INTERNAL", OVER);
    assert_rejected(&vm, "return ('a'):rep(40):match(('a?'):rep(40) .. ('a'):rep(40) .. 'b')",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "return ('a'):rep(40):gsub(('a-'):rep(40) .. 'b', '')", "INTERNAL", OVER);
    assert_rejected(&vm, "for _ in ('a'):rep(40):gmatch(('a*'):rep(40) .. 'b') do end", "INTERNAL",
                    OVER);
    assert_rejected(&vm,
                    "while true do pcall(string.find, ('a'):rep(40), ('a*'):rep(40) .. 'b') end",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "return ('x'):find(('('):rep(40))", "INTERNAL", "captures");
    assert_rejected(&vm, "return ('x'):rep(300):find(('x?'):rep(250))", "INTERNAL", "too complex");
    /* Literal characters do not count toward the depth limit. */
    assert_succeeds(&vm, "local s = ('a\\0'):rep(300) return { len = #s:match(s) }",
                    "{\"len\":600,\"index\":0}");
    assert_succeeds(&vm, "local s = ('$a'):rep(300) return { len = #s:match(s .. '$') }",
                    "{\"len\":600,\"index\":0}");
    assert_rejected(&vm, "return table.move({}, 1, math.maxinteger, 1)", "INTERNAL", OVER);
    assert_rejected(&vm, "return ('('):rep(1000000):find('%b()')", "INTERNAL", OVER);
    assert_rejected(&vm, "return ('a'):rep(1000000):find('(a*)%1b')", "INTERNAL", OVER);
    assert_rejected(&vm, "return ('a'):rep(8000000):find(('()'):rep(30) .. '$')", "INTERNAL", OVER);
    assert_rejected(&vm, "return ('a'):rep(1000000):gsub('(b*)', ('%1'):rep(1000000))", "INTERNAL",
                    OVER);
    assert_rejected(&vm, "while true do pcall(string.pack, 'c2000000000', '') end", "INTERNAL",
                    OVER);
    assert_rejected(&vm, "local f = ('x'):rep(9999) while true do f:pack() f:unpack(f) end",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "while true do table.unpack({}, 1, 50000) end", "INTERNAL", OVER);
    /* Each character of a long character set is charged. */
    assert_rejected(&vm, "return ('b'):rep(1000000):find('[' .. ('a'):rep(1000000) .. ']')",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "return ('b'):rep(1000000):find('%f[' .. ('a'):rep(1000000) .. ']')",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "return ('b'):rep(1000000):find('[^' .. ('b'):rep(1000000) .. 'b]-c')",
                    "INTERNAL", OVER);
    /* These small tables expand to a trillion values. */
    assert_rejected(&vm, "local t = {} for i = 1, 40 do t = { t, t } end return json.encode(t)",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "local t = {} for i = 1, 40 do t = { a = t, b = t } end tx:set('k', t)",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "local t = {} for i = 1, 40 do t = { t, t } end return { t = t }",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "return table.move({}, 1, 2000000000, 1)", "INTERNAL", OVER);
    assert_rejected(&vm, "return ('x'):rep(math.maxinteger)", "INTERNAL", "too large");
    assert_rejected(&vm, "return ('x'):rep(1 << 40, 'y')", "INTERNAL", "too large");
    assert_rejected(&vm, "return (''):rep(math.maxinteger, 'y')", "INTERNAL", "too large");
    assert_succeeds(&vm, "return { n = #(''):rep(math.maxinteger) }", "{\"n\":0,\"index\":0}");
    assert_rejected(&vm, "return ('%999999d'):format(1)", "INTERNAL", "invalid conversion");
    assert_rejected(&vm, "return ('%.999f'):format(1)", "INTERNAL", "invalid conversion");
    assert_rejected(&vm, "return ('%p'):format({})", "INTERNAL", "invalid conversion");
    assert_rejected(&vm, "return table.unpack({}, 1, 1e8)", "INTERNAL", "too many");
    assert_rejected(&vm, "return table.unpack({}, math.mininteger, math.maxinteger)", "INTERNAL",
                    "too many");
    assert_rejected(&vm, "return table.concat({}, 'x', 1, math.maxinteger)", "INTERNAL",
                    "invalid value");
    assert_rejected(
        &vm,
        "return table.concat(setmetatable({}, { __index = function() return '' end }), '', 1, "
        "math.maxinteger)",
        "INTERNAL", OVER);
    assert_rejected(&vm,
                    "local t = setmetatable({}, { __len = function() return 1 << 30 end }) "
                    "pcall(table.sort, t) table.insert(t, 1, 1)",
                    "INTERNAL", OVER);
    assert_rejected(
        &vm, "local t = {} for i = 1, 20000 do t[i] = -i end while true do table.sort(t) end",
        "INTERNAL", OVER);
    assert_rejected(&vm, "local s = ('x'):rep(1 << 20) while true do local y = s .. 'y' end",
                    "INTERNAL", OVER);
    assert_rejected(&vm, "local s = ('x'):rep(1 << 20) while true do s:upper() end", "INTERNAL",
                    OVER);
    close_vm(&vm);
}

/* With long strings, a single instruction can be slow, so the clock is checked more often than
 * every 1,000 instructions. Each of these would otherwise run for seconds. */
static void test_long_strings(void **state)
{
    (void)state;
    static const char *const steps[] = {
        "utf8.len(s)",        "tonumber(s)",
        "utf8.offset(s, #s)", "tx:raw(s)",
        "json.decode(s)",     "s:lower()",
        "s:upper()",          "s:reverse()",
        "local x = s + 1",    "local x = -s",
        "math.floor(s)",      "pcall(tonumber, s)",
        "local x = s .. 'x'", "table.concat { s, 'x' }",
    };
    struct vm vm;
    open_with(&vm, &(struct policy_options){ .seed = { 1, 2 } });
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        char body[200];
        snprintf(body, sizeof body, "local s = (' '):rep(8 << 20) .. '1' while true do %s end",
                 steps[i]);
        assert_stopped_quickly(&vm, body);
    }
    assert_stopped_quickly(&vm,
                           "local a, t = ('x'):rep(1 << 20), {} for i = 1, 20000 do t[i] = a end "
                           "table.sort(t)");
    assert_stopped_quickly(
        &vm, "local s = '[' .. ('[],'):rep(30000) .. '1]' while true do json.decode(s) end");
    close_vm(&vm);
}

static time_t skipped_cpu_s;
static bool is_cpu_clock_fast;

/* Replaces the C library's function. A fast CPU clock gains a second with each reading. */
int clock_gettime(clockid_t clock, struct timespec *out)
{
    int rc = (int)syscall(SYS_clock_gettime, clock, out);
    if (clock == CLOCK_THREAD_CPUTIME_ID) {
        skipped_cpu_s += is_cpu_clock_fast;
        out->tv_sec += skipped_cpu_s;
    }
    return rc;
}

/* Loading a policy has the default CPU time limit, and the error must name that limit. */
static void test_default_cpu_limit_is_reported(void **state)
{
    (void)state;
    struct vm vm;
    struct error e = { 0 };
    open_with(&vm, &(struct policy_options){ .seed = { 1, 2 } });
    const char *text = "local s = (' '):rep(8 << 20) .. '1' while true do local n = s + 1 end";
    is_cpu_clock_fast = true;
    int code = load_text(&vm, span_of(text), &e);
    is_cpu_clock_fast = false;
    assert_int_not_equal(code, 0);
    assert_non_null(strstr(e.message, "5000 ms of CPU time"));
    assert_in_range(skipped_cpu_s, 5, UINT32_MAX);
    close_vm(&vm);
}

/* Effects count against the budget, because the interpreter does not see their cost in the
 * store. */
static void test_effects_are_charged(void **state)
{
    struct vm vm;
    (void)state;
    open_vm(&vm);
    assert_rejected(&vm, "for i = 1, 20000 do tx:set('k', i) end return {}", "INTERNAL", OVER);
    assert_succeeds(&vm, "for i = 1, 2000 do tx:set('k', i) end return {}", "{\"index\":1}");
    close_vm(&vm);
}

/* Scripts cannot access the metatable that all strings share. */
static void test_string_metatable(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "getmetatable('').__index = function() return 1 end", "INTERNAL",
                    "attempt to");
    assert_rejected(&vm, "setmetatable('', {})", "INTERNAL", "table expected");
    assert_rejected(&vm, "string.upper = nil", "INTERNAL", "read-only");
    assert_rejected(&vm, "rawset(string, 'upper', type)", "INTERNAL", "");
    assert_succeeds(&vm, "return { a = getmetatable(''), b = ('x'):upper() }",
                    "{\"a\":false,\"b\":\"X\",\"index\":0}");
    close_vm(&vm);
}

/* No global gives access to the outside, and scripts cannot add or change globals. */
static void test_unsafe_globals_are_absent(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    static const char *const absent[] = {
        "io",
        "os",
        "debug",
        "package",
        "load",
        "loadstring",
        "dofile",
        "loadfile",
        "collectgarbage",
        "coroutine",
        "xpcall",
        "_G",
        "warn",
        "module",
        "arg",
        "math.randomseed",
        "table.foo",
    };
    for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++) {
        char body[100];
        if (strchr(absent[i], '.') == NULL) {
            snprintf(body, sizeof(body), "return { gone = %s == nil }", absent[i]);
            assert_rejected(&vm, body, "INTERNAL", "there is no global");
            snprintf(body, sizeof(body), "return { gone = not pcall(function() return %s end) }",
                     absent[i]);
        } else {
            snprintf(body, sizeof(body), "return { gone = %s == nil }", absent[i]);
        }
        assert_succeeds(&vm, body, "{\"gone\":true,\"index\":0}");
    }
    assert_rejected(&vm, "leaked = 1", "INTERNAL", "cannot set 'leaked'");
    assert_rejected(&vm, "_ENV.leaked = 1", "INTERNAL", "cannot set 'leaked'");
    assert_rejected(&vm, "rawset(_ENV, 'leaked', 1)", "INTERNAL", "read-only");
    assert_rejected(&vm, "table.insert(table, 1)", "INTERNAL", "read-only");
    assert_rejected(&vm, "setmetatable(_ENV, {})", "INTERNAL", "protected");
    assert_rejected(&vm, "setmetatable(math, { __index = type })", "INTERNAL", "protected");
    assert_rejected(&vm, "tx.book = 1", "INTERNAL", "read-only");
    assert_rejected(&vm, "getmetatable(tx).__index = 1", "INTERNAL", "attempt to");
    assert_rejected(&vm, "require 'io'", "INTERNAL", "not found");
    assert_rejected(&vm, "require 'usher.../../etc/passwd'", "INTERNAL", "not found");
    close_vm(&vm);
}

/* Changes that one transaction makes to its own _ENV are invisible to the next. */
static void test_isolation(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    run(&vm, "local _ENV = setmetatable({}, { __index = _ENV }) pairs = 1 return {}");
    assert_int_equal(vm.answer.code, 0);
    assert_succeeds(&vm, "return { t = type(pairs) }", "{\"t\":\"function\",\"index\":0}");
    close_vm(&vm);
}

/* A script that exceeds the memory limit fails, its memory is reclaimed, and the VM keeps
 * working. */
static void test_memory_limit(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "local s = 'x' while true do s = s .. s end", "INTERNAL", "memory");
    assert_rejected(&vm, "local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1024):rep(1024) end",
                    "INTERNAL", "memory");
    run(&vm, "local t = {} for i = 1, 1e9 do t[i] = {} end");
    assert_int_not_equal(vm.answer.code, 0);
    assert_rejected(
        &vm,
        "local keep = {} while true do pcall(function() local s = 'x' while true do s = s "
        ".. s end end) end",
        "INTERNAL", "");
    assert_rejected(&vm, "return ('x'):rep(1024):rep(30 << 10)", "INTERNAL", "memory");
    assert_false(policy_exhausted(vm.policy)); /* A node asks this, which collects the garbage. */
    assert_succeeds(&vm, "return { n = #('x'):rep(4 << 20) }", "{\"n\":4194304,\"index\":0}");
    close_vm(&vm);
}

/* Lua requires that shrinking a block succeeds even when no memory is available. The contents must
 * be preserved, and all blocks must be freeable afterwards. */
static void test_shrinking_never_fails(void **state)
{
    (void)state;
    enum { BLOCKS = 128 };
    static const size_t sizes[] = { 1, 16, 17, 100, 300, 495, 497, 512 };
    struct sandbox sb = { .memory_max = 64 << 20 };
    int64_t before = mem_test_live();
    for (size_t k = 0; k < sizeof sizes / sizeof sizes[0]; k++) {
        char *small[BLOCKS], *large;
        sb.pool = sandbox_pool_new();
        /* Fill one chunk exactly; the last block takes the remainder. */
        for (size_t i = 0; i < BLOCKS; i++) {
            size_t bytes = i + 1 < BLOCKS ? 512 : 496;
            small[i] = sandbox_alloc(&sb, NULL, 0, bytes);
            memset(small[i], (int)i, bytes);
        }
        large = sandbox_alloc(&sb, NULL, 0, 600);
        memset(large, 'x', 600);
        mem_test_fail_at(1);
        large = sandbox_alloc(&sb, large, 600, sizes[k]);
        for (size_t i = 0; i + 1 < BLOCKS; i++) {
            mem_test_fail_at(1);
            small[i] = sandbox_alloc(&sb, small[i], 512, sizes[k]);
        }
        mem_test_fail_at(0);
        assert_int_equal(large[0], 'x');
        assert_int_equal(large[sizes[k] - 1], 'x');
        sandbox_alloc(&sb, large, sizes[k], 0);
        for (size_t i = 0; i < BLOCKS; i++) {
            size_t bytes = i + 1 < BLOCKS ? sizes[k] : 496;
            assert_int_equal(small[i][0], (char)i);
            assert_int_equal(small[i][bytes - 1], (char)i);
            sandbox_alloc(&sb, small[i], bytes, 0);
        }
        assert_int_equal(sb.memory_bytes, 0);
        sandbox_pool_free(sb.pool);
        assert_int_equal(mem_test_live(), before);
    }
}

/* Any raised value is converted to an error code and a one-line message. */
static void test_any_error_value_becomes_a_response(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "error()", "INTERNAL", "nil");
    assert_rejected(&vm, "error(42)", "INTERNAL", "42");
    assert_rejected(&vm, "error(true)", "INTERNAL", "true");
    assert_rejected(&vm, "error({})", "DENIED", "");
    assert_rejected(&vm, "error(nil)", "INTERNAL", "nil");
    assert_rejected(&vm, "error(function() end)", "INTERNAL", "function");
    assert_rejected(&vm, "error { code = 'NOTFOUND', message = 'no\\nsuch\\0thing' }", "NOTFOUND",
                    "no?such");
    assert_rejected(&vm, "error { code = 'NONSENSE', message = {} }", "DENIED", "");
    assert_rejected(&vm, "error { message = ('x'):rep(100000), hint = ('y'):rep(100000) }",
                    "DENIED", "xxx");
    assert_rejected(&vm, "error { alternative = function() end, message = 'm' }", "INTERNAL", "");
    assert_rejected(&vm, "error(setmetatable({}, { __index = function() error 'x' end }))",
                    "DENIED", "");
    assert_rejected(&vm, "error(setmetatable({}, { __tostring = function() return 1 end }))",
                    "DENIED", "");
    assert_rejected(&vm, "local x = nil; return x.y", "INTERNAL", "policy.lua:2:");
    assert_rejected(&vm, "return function() end", "INTERNAL", "");
    assert_rejected(&vm, "return { f = function() end }", "INTERNAL", "");
    assert_rejected(&vm, "local t = {} t.t = t return t", "INTERNAL", "");
    assert_rejected(&vm, "return nil, { code = 'LIMIT', message = 'enough' }", "LIMIT", "enough");
    assert_rejected(&vm, "deny { code = 'TAKEN', message = 'seat SEAT', seat = 'A1' }", "TAKEN",
                    "seat A1");
    close_vm(&vm);
}

/* Every kind of recursion is stopped before the C stack overflows. */
static void test_recursion(void **state)
{
    (void)state;
    struct vm vm;
    open_vm(&vm);
    assert_rejected(&vm, "local function f() return 1 + f() end return f()", "INTERNAL", "");
    close_vm(&vm);
    /* With the default memory and instruction limits, only the call depth limit stops this
     * early. */
    struct policy_options o = { .seed = { 1, 2 } };
    open_with(&vm, &o);
    assert_rejected(&vm, "local function f() return 1 + f() end return f()", "INTERNAL",
                    "stack overflow: more than 10000 nested calls");
    run(&vm, "local function f(n) return n == 0 and {} or (f(n - 1)) end return f(8000)");
    /* This ends normally, because pcall catches the overflow. */
    run(&vm, "local function f() pcall(f) end f() return {}");
    assert_int_equal(vm.answer.code, 0);
    assert_rejected(&vm, "local function f(s) return (s:gsub('.', f)) end return f('x')",
                    "INTERNAL", "overflow");
    assert_rejected(
        &vm, "local t = {} local function f() table.sort({ 1, 2 }, function() f() end) end f()",
        "INTERNAL", "overflow");
    assert_rejected(&vm,
                    "local m = {} m.__index = function(t, k) return t[k] end return "
                    "setmetatable({}, m).x",
                    "INTERNAL", "overflow");
    assert_rejected(&vm,
                    "local m = {} m.__tostring = function(t) return tostring(t) end return "
                    "tostring(setmetatable({}, m))",
                    "INTERNAL", "overflow");
    assert_rejected(&vm, "local t = {} for i = 1, 100000 do t = { t } end return t", "INTERNAL",
                    "");
    assert_rejected(&vm, "local _, m = json.decode(('['):rep(100000)) error(m)", "INTERNAL",
                    "deep");
    close_vm(&vm);
}

/* Source text that is nested too deeply for the compiler is rejected with a message. */
static void test_deep_source(void **state)
{
    (void)state;
    struct vm vm;
    struct error e = { 0 };
    struct buf text = BUF_INIT;
    open_vm(&vm);
    buf_put_str(&text, "return ");
    for (int i = 0; i < 100000; i++) {
        buf_put_u8(&text, '(');
    }
    assert_int_equal(load_text(&vm, span_make((char *)text.data, text.len), &e), ERR_BADARG);
    if (strstr(e.message, "policy.lua:") == NULL) {
        fail_msg("%s", e.message);
    }
    buf_free(&text);
    close_vm(&vm);
}

/* Freeing a VM releases all of its memory, including garbage. */
static void test_no_leaks(void **state)
{
    (void)state;
    int64_t before = mem_test_live();
    struct vm vm;
    open_vm(&vm);
    for (int i = 0; i < 20; i++) {
        run(&vm, "while true do pcall(error) end");
        run(&vm, "return { x = ('x'):rep(1000) }");
        run(&vm, "error { message = 'no' }");
    }
    close_vm(&vm);
    assert_int_equal(mem_test_live(), before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytecode_cannot_be_loaded),
        cmocka_unit_test(test_valid_bytecode_is_rejected),
        cmocka_unit_test(test_built_in_bytecode_equals_its_text),
        cmocka_unit_test(test_infinite_loops_are_stopped),
        cmocka_unit_test(test_budget_error_reports_line),
        cmocka_unit_test(test_loops_in_callbacks_are_stopped),
        cmocka_unit_test(test_load_loops),
        cmocka_unit_test(test_unstoppable_features_are_absent),
        cmocka_unit_test(test_work_in_c_is_charged),
        cmocka_unit_test(test_long_strings),
        cmocka_unit_test(test_default_cpu_limit_is_reported),
        cmocka_unit_test(test_effects_are_charged),
        cmocka_unit_test(test_string_metatable),
        cmocka_unit_test(test_unsafe_globals_are_absent),
        cmocka_unit_test(test_isolation),
        cmocka_unit_test(test_memory_limit),
        cmocka_unit_test(test_shrinking_never_fails),
        cmocka_unit_test(test_any_error_value_becomes_a_response),
        cmocka_unit_test(test_recursion),
        cmocka_unit_test(test_deep_source),
        cmocka_unit_test(test_no_leaks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
