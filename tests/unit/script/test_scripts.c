/* Labels: slow */
/* Tests a node's scripts in the simulator, without a cluster: sessions, time slices, limits, hooks
 * and files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "command/command.h"
#include "script/files/node_scripts.h"
#include "script/script.h"
#include "sim/env_sim.h"

struct world {
    struct sim *sim;
    struct env *env;
    struct registry *registry;
    struct scripts *scripts;
    struct session *session;
    struct buf out; /* Output of the current script. */
    int status;     /* Its exit status, or -1 while it runs. */
    struct error error;
    struct buf log;
};

static void on_output(void *arg, const char *kind, struct span text, struct span columns)
{
    struct world *w = arg;
    (void)kind, (void)columns;
    buf_put(&w->out, text.data, text.len);
}

static void on_done(void *arg, int status, const struct error *e, struct span traceback)
{
    struct world *w = arg;
    (void)traceback;
    w->status = status;
    error_clear(&w->error);
    if (e != NULL) {
        w->error = *e;
    }
}

static const struct task_events events = { on_output, on_done };

static void on_log(void *arg, enum log_level level, const char *module, const char *text)
{
    struct world *w = arg;
    (void)level, (void)module;
    buf_put_str(&w->log, text);
    buf_put_str(&w->log, "\n");
}

static void write_file(struct env *env, const char *path, const char *text)
{
    struct env_file *f;
    struct error e;
    assert_int_equal(env->ops->file_open(env, path, ENV_WRITE | ENV_CREATE | ENV_TRUNCATE, &f, &e),
                     0);
    assert_int_equal(env->ops->file_write(f, 0, text, strlen(text), &e), 0);
    env->ops->file_close(f);
}

/* Returns the file's contents, or "" if it does not exist. */
static const char *read_file(struct env *env, const char *path)
{
    static char text[65536];
    struct env_file *f;
    struct error e;
    size_t got = 0;
    text[0] = 0;
    if (env->ops->file_open(env, path, ENV_READ, &f, &e) == 0) {
        assert_int_equal(env->ops->file_read(f, 0, text, sizeof text - 1, &got, &e), 0);
        env->ops->file_close(f);
        text[got] = 0;
    }
    return text;
}

/* Creates the test fixture. `script` is the source of the only node script, or NULL for none. */
static struct world *world_new(const char *script)
{
    static const char *const files[] = { "node/hooks.lua", NULL };
    struct world *w = mem_zalloc(sizeof *w);
    struct error e;
    w->sim = sim_new(7);
    w->env = sim_env(w->sim, "a:1");
    w->registry = registry_new();
    log_set_sink(on_log, w);
    assert_int_equal(w->env->ops->make_dir(w->env, "node", &e), 0);
    if (script != NULL) {
        write_file(w->env, files[0], script);
    }
    const struct scripts_options o = { .env = w->env,
                                       .registry = w->registry,
                                       .files = script != NULL ? files : NULL,
                                       .config_json = span_of("{}"),
                                       .profile = "test",
                                       .version = "0.0.0",
                                       .dir = "node",
                                       .file_bytes_max = 1000,
                                       .memory_max = 4 << 20,
                                       .instructions_max = 20000000 };
    const struct policy_user user = { .name = span_of("ann"), .access = ACCESS_OPERATOR };
    assert_int_equal(scripts_new(&o, &w->scripts, &e), 0);
    w->session = scripts_session_new(w->scripts, &user, &e);
    assert_non_null(w->session);
    return w;
}

static void world_free(struct world *w)
{
    scripts_session_free(w->session);
    sim_run(w->sim, 10);
    scripts_free(w->scripts);
    registry_free(w->registry);
    log_set_sink(NULL, NULL);
    sim_free(w->sim);
    buf_free(&w->out);
    buf_free(&w->log);
    mem_free(w);
}

static bool is_done(void *arg) { return ((struct world *)arg)->status >= 0; }

static void run_script(struct world *w, const char *text)
{
    w->status = -1;
    buf_clear(&w->out);
    assert_non_null(
        scripts_run(w->session, span_of("test.lua"), span_of(text), NULL, 0, &events, w));
    assert_int_equal(w->status, -1); /* done() is never called from inside scripts_run(). */
    assert_true(sim_run_until(w->sim, 600000, is_done, w));
}

/* A console line may write at once, whereas a script needs a cluster that records its run. */
static void run_line(struct world *w, const char *text)
{
    w->status = -1;
    buf_clear(&w->out);
    assert_non_null(scripts_line(w->session, span_of(text), &events, w));
    assert_true(sim_run_until(w->sim, 600000, is_done, w));
}

static bool printed(const struct buf *b, const char *text)
{
    char all[4096];
    (void)snprintf(all, sizeof all, "%.*s", (int)b->len, b->data != NULL ? (char *)b->data : "");
    if (strstr(all, text) == NULL) {
        print_message("not in: %s\n", all);
        return false;
    }
    return true;
}

/* A script's output, return value and exit status reach the client, and its globals do not outlive
 * it. */
static void test_reports_output_and_status(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    run_script(w, "x = 1 print('one', x) return { 2 }");
    assert_int_equal(w->status, 0);
    assert_true(printed(&w->out, "one\t1\n[2]"));
    run_script(w, "print((pcall(function() return x end))) exit(7)");
    assert_int_equal(w->status, 7);
    assert_true(printed(&w->out, "false\n"));
    run_script(w, "local function f() error('no') end f()");
    assert_int_equal(w->status, 1);
    assert_string_equal(w->error.message, "test.lua:1: no");
    world_free(w);
}

/* The budget stops an endless loop, and the memory limit stops runaway allocation. The next script
 * gets the full limits again. */
static void test_enforces_budget_and_memory_limit(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    run_script(w, "while true do pcall(function() while true do end end) end");
    assert_int_equal(w->error.code, ERR_LIMIT);
    run_script(w, "local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(100) .. i end");
    assert_int_equal(w->error.code, ERR_LIMIT);
    run_script(w, "local t = {} for i = 1, 1000 do t[i] = ('x'):rep(100) .. i end return #t");
    assert_int_equal(w->status, 0);
    world_free(w);
}

static uint64_t no_activity(struct service *service)
{
    (void)service;
    return 1;
}

static uint64_t constant_activity(struct service *service)
{
    static uint64_t requests;
    (void)service;
    return ++requests;
}

/* Returns the simulated milliseconds that a script needs for at least 100 time slices. */
static uint64_t duration_of_computation(uint64_t (*activity)(struct service *service))
{
    struct world *w = world_new(NULL);
    const struct request_sink sink = { .activity = activity };
    scripts_attach(w->scripts, &sink, NULL);
    uint64_t before = sim_now(w->sim);
    run_script(w, "for i = 1, 5000000 do end");
    assert_int_equal(w->status, 0);
    uint64_t duration_ms = sim_now(w->sim) - before;
    world_free(w);
    return duration_ms;
}

/* A client's script pauses between its time slices only while the node has other work. */
static void test_pauses_only_on_a_busy_node(void **state)
{
    (void)state;
    assert_in_range(duration_of_computation(no_activity), 0, 5);
    assert_in_range(duration_of_computation(constant_activity), 90, UINT32_MAX);
}

/* sleep(0) yields to a later event loop iteration, so a loop of them cannot block the node. */
static void test_sleep_zero_yields(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    uint64_t before = sim_now(w->sim);
    run_script(w, "for i = 1, 50 do sleep(0) end");
    assert_int_equal(w->status, 0);
    assert_true(sim_now(w->sim) >= before + 50);
    world_free(w);
}

/* A script finishes while another one is in an endless loop. */
static void test_endless_loop_does_not_block_others(void **state)
{
    (void)state;
    struct world *w = world_new(NULL), other = { .status = -1 };
    struct task *loop = scripts_run(w->session, span_of("loop"), span_of("while true do end"), NULL,
                                    0, &events, &other);
    run_script(w, "local n = 0 for i = 1, 300000 do n = n + i end return n");
    assert_int_equal(w->status, 0);
    assert_int_equal(other.status, -1);
    scripts_kill(loop, "enough");
    assert_true(sim_run_until(w->sim, 1000, is_done, &other));
    assert_int_equal(other.status, 1);
    assert_string_equal(other.error.message, "enough");
    world_free(w);
}

/* A paused script runs until its next output and waits there. */
static void test_paused_script_waits_at_output(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    w->status = -1;
    struct task *t = scripts_run(w->session, span_of("flood"),
                                 span_of("for i = 1, 1000 do print(i) end"), NULL, 0, &events, w);
    scripts_pause(t, true);
    sim_run(w->sim, 1000);
    assert_int_equal(w->out.len, strlen("1\n"));
    scripts_pause(t, false);
    assert_true(sim_run_until(w->sim, 1000, is_done, w));
    assert_int_equal(w->status, 0);
    world_free(w);
}

static const char *const member_hooks =
    "local n = 0\n"
    "on('member', function(m) append('m.txt', m.address .. ' ' .. (m.missed or 0) .. '\\n') end)\n"
    "on('member', function(m) n = n + 1 if n == 2 then error('second') end sleep('100ms') end)\n"
    "on('member', function() while true do end end)\n";

/* Handlers receive every event in order. One that raises an error or loops forever does not affect
 * the others. */
static void test_failing_handler_does_not_affect_others(void **state)
{
    (void)state;
    struct world *w = world_new(member_hooks);
    scripts_event(w->scripts, "member", span_of("{\"address\":\"a\"}"));
    scripts_event(w->scripts, "member", span_of("{\"address\":\"b\"}"));
    scripts_event(w->scripts, "policy", span_of("{}"));
    sim_run(w->sim, 60000);
    assert_string_equal(read_file(w->env, "node/files/m.txt"), "a 0\nb 0\n");
    assert_true(printed(&w->log, "node/hooks.lua:3: second"));
    run_script(w, "return on('member')");
    assert_true(printed(&w->out, "\"at\":\"node/hooks.lua:3\",\"calls\":2,\"errors\":1"));
    assert_true(printed(&w->out, "\"at\":\"node/hooks.lua:4\",\"calls\":2,\"errors\":2"));
    world_free(w);
}

/* A full queue drops new events, and the handler receives their count. */
static void test_full_queue_reports_missed_events(void **state)
{
    (void)state;
    struct world *w = world_new("on('member', function(m) if m.missed then "
                                "append('m.txt', m.address .. ' ' .. m.missed) end end)");
    for (int i = 0; i < HOOK_QUEUE_MAX + 5; i++) {
        scripts_event(w->scripts, "member", span_of("{\"address\":\"x\"}"));
    }
    sim_run(w->sim, 5000);
    assert_string_equal(read_file(w->env, "node/files/m.txt"), "");
    scripts_event(w->scripts, "member", span_of("{\"address\":\"last\"}"));
    sim_run(w->sim, 5000);
    assert_string_equal(read_file(w->env, "node/files/m.txt"), "last 5");
    world_free(w);
}

/* The `stop` handlers run and their files are written before the callback. A handler that hangs
 * delays it by at most HOOK_STOP_MS. */
static void stopped(void *arg) { *(bool *)arg = true; }

static bool has_stopped(void *arg) { return *(bool *)arg; }

static void test_stop_waits_for_handlers(void **state)
{
    (void)state;
    bool over = false;
    struct world *w = world_new("on('stop', function() sleep('300ms') append('s.txt', 'bye') end)");
    scripts_stop(w->scripts, stopped, &over);
    assert_false(over);
    assert_true(sim_run_until(w->sim, HOOK_STOP_MS, has_stopped, &over));
    assert_string_equal(read_file(w->env, "node/files/s.txt"), "bye");
    world_free(w);
    w = world_new("on('stop', function() sleep('1h') end)");
    over = false;
    scripts_stop(w->scripts, stopped, &over);
    sim_run(w->sim, HOOK_STOP_MS - 100);
    assert_false(over);
    assert_true(sim_run_until(w->sim, 1000, has_stopped, &over));
    world_free(w);
}

/* A timer runs periodically, and skips a run while the previous one is still active. */
static void test_timer_runs_never_overlap(void **state)
{
    (void)state;
    struct world *w =
        world_new("every('100ms', function() append('t.txt', '.') sleep('250ms') end)");
    sim_run(w->sim, 300);
    assert_string_equal(read_file(w->env, "node/files/t.txt"),
                        ""); /* The timers have not been started yet. */
    scripts_start_timers(w->scripts);
    sim_run(w->sim, 1050);
    size_t runs = strlen(read_file(w->env, "node/files/t.txt"));
    assert_true(runs >= 3 && runs <= 4);
    world_free(w);
}

/* A daily timer runs once per day at its time, regardless of when the node started. The node is
 * awake only around each full hour, because its own timers run every second. A run that is due
 * between those moments happens at the next one, and so has a wrong time too. */
static void test_daily_timer_runs_once_per_day(void **state)
{
    (void)state;
    struct world *w =
        world_new("every('24h at 03:00', function() append('d.txt', date().time .. ' ') end)");
    scripts_start_timers(w->scripts);
    const uint64_t hour_ms = 3600000, margin_ms = 2000;
    for (int hour = 0; hour < 3 * 24; hour++) {
        sim_pause(w->env);
        sim_run(w->sim, hour_ms - (w->env->ops->wall_ms(w->env) + margin_ms) % hour_ms);
        sim_resume(w->env);
        sim_run(w->sim, 2 * margin_ms);
    }
    assert_string_equal(read_file(w->env, "node/files/d.txt"), "03:00:00 03:00:00 03:00:00 ");
    world_free(w);
}

static void test_daily_timer_waits_for_a_corrected_clock(void **state)
{
    (void)state;
    struct world *w =
        world_new("every('24h at 00:00', function() append('d.txt', date().time .. ' ') end)");
    const int64_t day_ms = 86400000;
    const int64_t offset_ms = day_ms - 10000 - (int64_t)w->env->ops->wall_ms(w->env) % day_ms;
    sim_set_wall_offset(w->env, offset_ms);
    scripts_start_timers(w->scripts);
    sim_run(w->sim, 1000);
    sim_set_wall_offset(w->env, offset_ms - 3000);
    sim_run(w->sim, 20000);
    assert_string_equal(read_file(w->env, "node/files/d.txt"), "00:00:00 ");
    world_free(w);
}

/* append() rejects names that could escape files/, and rotates files without splitting a text. */
static void test_append_validates_names_and_rotates(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    run_line(w, "for _, name in ipairs { '../x', 'a/b', '.x', '', ('x'):rep(101), 'a b' } do\n"
                "  local ok, why = pcall(append, name, 'x') assert(not ok) print(why) end");
    assert_int_equal(w->status, 0);
    assert_true(printed(&w->out, "plain file name"));
    run_line(w, "for i = 1, 3 do assert(append('f', ('x'):rep(600))) end");
    assert_int_equal(w->status, 0);
    assert_int_equal(strlen(read_file(w->env, "node/files/f")), 600);
    assert_int_equal(strlen(read_file(w->env, "node/files/f.1")), 600);
    assert_int_equal(strlen(read_file(w->env, "node/files/f.2")), 600);
    assert_int_equal(strlen(read_file(w->env, "node/files/f.3")), 0);
    sim_fail_at(w->env, SIM_RENAME, APPEND_FILES_KEPT, SIM_FAIL_IO);
    run_line(w, "print(append('f', ('x'):rep(600)))");
    assert_true(printed(&w->out, "node/files/f"));
    world_free(w);
}

static void test_shipped_script_is_read_whole_or_fails(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    struct script_file file = { .path = (char[]){ "lua/hooks/mirror.lua" } };
    struct buf text = BUF_INIT;
    int code = ERR_NOMEM;
    for (uint64_t n = 1; code == ERR_NOMEM; n++) {
        buf_free(&text);
        buf_init(&text);
        mem_test_fail_at(n);
        code = script_read(w->env, &file, &text, &w->error);
    }
    mem_test_fail_at(0);
    assert_int_equal(code, 0);
    assert_true(text.len > 0);
    buf_free(&text);
    world_free(w);
}

/* A script that fails to load is reported with its line number and registers nothing. */
static void test_load_errors_are_reported(void **state)
{
    static const struct {
        const char *text, *wanted;
    } cases[] = {
        { "local x = = 1", "node/hooks.lua:1:" },
        { "on('member', print)\nerror('late')", "node/hooks.lua:2: late" },
        { "while true do end", "exceeded the instruction limit" },
        { "return setmetatable({ name = 'x' }, { __index = function() while true do end end })",
          "node/hooks.lua:1: the script exceeded its instruction budget" },
        { "sleep(1)", "while it is loading" },
        { "local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1000) .. i end", "node/hooks.lua" },
        { "return 'x'", "returns a string" },
        { "return command { name = 'x', kind = 'node', args = {} }", "`run` must be a function" },
        { "on('x', print)", "there is no hook 'x'" },
        { "every('1ms', print)", "10 ms to 7 days" },
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct world *w = world_new(cases[i].text);
        assert_true(printed(&w->log, cases[i].wanted));
        run_script(w, "return #on('member')");
        assert_true(printed(&w->out, "0"));
        world_free(w);
    }
}

/* A session beyond the limit is rejected with a hint. Closing sessions allows new ones. */
static void test_session_limit(void **state)
{
    static struct session *open[SCRIPT_SESSIONS_MAX];
    const struct policy_user user = { .name = span_of("ann"), .access = ACCESS_OPERATOR };
    struct error e;
    (void)state;
    struct world *w = world_new(NULL); /* This opens the first session. */
    for (size_t i = 1; i < SCRIPT_SESSIONS_MAX; i++) {
        open[i] = scripts_session_new(w->scripts, &user, &e);
        assert_non_null(open[i]);
    }
    error_clear(&e);
    assert_null(scripts_session_new(w->scripts, &user, &e));
    assert_int_equal(e.code, ERR_BUSY);
    assert_non_null(strstr(e.message, "500 consoles"));
    assert_non_null(strstr(e.hint, "another node"));
    for (size_t i = 1; i < SCRIPT_SESSIONS_MAX; i++) {
        scripts_session_free(open[i]);
    }
    open[1] = scripts_session_new(w->scripts, &user, &e);
    assert_non_null(open[1]);
    scripts_session_free(open[1]);
    world_free(w);
}

/* The __tostring metamethod of an error value supplies the message, and cannot run forever. */
static void test_error_value_is_described_within_budget(void **state)
{
    (void)state;
    struct world *w = world_new(NULL);
    run_script(w, "error(setmetatable({}, { __tostring = function() while true do "
                  "pcall(function() while true do end end) end end }))");
    assert_int_equal(w->error.code, ERR_LIMIT);
    assert_string_equal(w->error.message, "test.lua:1: the script exceeded its instruction budget");
    run_script(w, "error(setmetatable({}, { __tostring = function() return 'sold out' end }))");
    assert_int_equal(w->error.code, ERR_BADARG);
    assert_string_equal(w->error.message, "sold out");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reports_output_and_status),
        cmocka_unit_test(test_enforces_budget_and_memory_limit),
        cmocka_unit_test(test_endless_loop_does_not_block_others),
        cmocka_unit_test(test_pauses_only_on_a_busy_node),
        cmocka_unit_test(test_sleep_zero_yields),
        cmocka_unit_test(test_paused_script_waits_at_output),
        cmocka_unit_test(test_failing_handler_does_not_affect_others),
        cmocka_unit_test(test_full_queue_reports_missed_events),
        cmocka_unit_test(test_stop_waits_for_handlers),
        cmocka_unit_test(test_timer_runs_never_overlap),
        cmocka_unit_test(test_daily_timer_runs_once_per_day),
        cmocka_unit_test(test_daily_timer_waits_for_a_corrected_clock),
        cmocka_unit_test(test_append_validates_names_and_rotates),
        cmocka_unit_test(test_shipped_script_is_read_whole_or_fails),
        cmocka_unit_test(test_load_errors_are_reported),
        cmocka_unit_test(test_session_limit),
        cmocka_unit_test(test_error_value_is_described_within_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
