/* Traces a request with the sandbox's line hook. See line_trace.h. */
#include "policy/engine/line_trace.h"

#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "policy/engine/engine.h"
#include "policy/objects/object_class.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "sandbox/blame.h"
#include "sandbox/chunks.h"
#include "sandbox/lua_fields.h"

#define TRACED_CPU_MS_MAX 60000
#define QUERY_CPU_MS_MAX  5000

struct line_trace {
    struct policy *p; /* NULL in a trace of scripts, which has the next five members. */
    void (*push_require)(lua_State *L);
    struct buf printed;
    bool until_true;
    unsigned stop_file;
    int stop_line;
    bool builtins;
    uint64_t stop, steps;
    /* After a rejection, the engine searches for alternative seats. `searching` is true once that
     * search has begun. `decided` is the number of Lua lines traced before the search. */
    uint64_t decided;
    bool searching;
    /* The number of lines traced when an error was last raised below a visible function, and how
     * many such functions were running. */
    uint64_t raised;
    unsigned raised_depth;
    bool is_own_command; /* The policy or a plugin defines the command. */
    bool entered;        /* A Lua function has been called, and its first line comes next. */
    bool used_random;    /* The request has used a random number. */
    int (*random)(lua_State *L, uint64_t *out); /* The VM's own source of random numbers. */
    struct buf query, answer;
    struct buf files, rules; /* The names of those that have run, each followed by a NUL. */
    /* The result as JSON. Its list of steps is not closed until line_trace_json(). */
    struct buf json;
};

/* Returns the file name of a frame, which is its `source` without the leading '@'. lua_getinfo()
 * must have filled that in. */
static const char *file_of(const lua_Debug *frame) { return frame->source + 1; }

/* Returns whether the debugger shows a stack frame, and fills in the frame's source and line. C
 * functions, which have no current line, are hidden. The engine's own Lua files are hidden unless
 * `t->builtins` is set. */
static bool is_visible(const struct line_trace *t, lua_State *L, lua_Debug *frame)
{
    (void)lua_getinfo(L, "Sl", frame);
    bool (*is_built_in)(const char *) = t->p != NULL ? vm_is_engine_file : blame_is_builtin;
    return frame->currentline > 0 && (t->builtins || !is_built_in(file_of(frame)));
}

/* ---- Answering a query ---- */

/* Pops a value, and appends {name, value} to the list that is then on top of the stack. [-1, +0] */
static void append_variable(lua_State *L, const char *name)
{
    lua_createtable(L, 2, 0);
    lua_insert(L, -2);
    lua_rawseti(L, -2, 2);
    lua_pushstring(L, name);
    lua_rawseti(L, -2, 1);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

/* Pushes onto `L` a table that describes one frame of the thread `stopped`. [-0, +1] */
static void push_frame(lua_State *L, lua_State *stopped, lua_Debug *frame)
{
    const char *name;
    (void)lua_getinfo(stopped, "nf", frame); /* Gets the name, and pushes the function. */
    lua_xmove(stopped, L, 1);
    int function = lua_gettop(L);
    lua_newtable(L);
    fields_set_string(L, "name", frame->name);
    fields_set_string(L, "file", file_of(frame));
    fields_set_integer(L, "line", frame->currentline);
    fields_set_integer(L, "defined", frame->linedefined);
    lua_newtable(L);
    for (int i = 1; (name = lua_getlocal(stopped, frame, i)) != NULL; i++) {
        lua_xmove(stopped, L, 1);
        append_variable(L, name);
    }
    lua_setfield(L, -2, "locals");
    lua_newtable(L);
    for (int i = 1; (name = lua_getupvalue(L, function, i)) != NULL; i++) {
        append_variable(L, name);
    }
    lua_setfield(L, -2, "upvalues");
    lua_remove(L, function);
}

/* Evaluates the debugger's query by calling the function `answer` of lua/engine/debug_query.lua,
 * and returns its two results. Argument 1 is a light userdata that points to the stopped
 * Lua thread. */
static int run_query(lua_State *L)
{
    const struct line_trace *t = sandbox_of(L)->on_line_arg;
    lua_State *stopped = lua_touserdata(L, 1);
    lua_Debug frame;
    if (t->p != NULL) {
        vm_push_builtin_function(L, "engine.debug_query", "answer");
    } else {
        t->push_require(L);
        lua_pushliteral(L, "engine.debug_query");
        lua_call(L, 1, 1);
        lua_getfield(L, -1, "answer");
    }
    vm_push_span(L, buf_span(&t->query));
    lua_newtable(L);
    for (int level = 0; lua_getstack(stopped, level, &frame); level++) {
        if (is_visible(t, stopped, &frame)) {
            push_frame(L, stopped, &frame);
            lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
        }
    }
    if (t->p != NULL) { /* Third argument: the field names of seats, orders and so on. */
        object_push_field_numbers(L);
    } else {
        lua_newtable(L);
    }
    chunks_open(L); /* Fourth argument: the library that compiles Lua code. */
    lua_call(L, 4, 2);
    return 2;
}

/* Answers the debugger's query, and returns whether its expression is false. The query runs in its
 * own coroutine, because this function is called from a hook, during which Lua disables the hooks
 * of `L`. In the new coroutine, the hook that limits instructions can still stop an endless loop.
 */
static bool answer_query(struct line_trace *t, lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    bool is_false = false;
    int results;
    sb->on_line = NULL;
    lua_State *co = lua_newthread(L);
    lua_pushcfunction(co, run_query);
    lua_pushlightuserdata(co, L);
    sb->cpu_ms_max = QUERY_CPU_MS_MAX;
    sandbox_arm(sb, co, POLICY_INSTRUCTIONS);
    if (lua_resume(co, L, 1, &results) == LUA_OK && !sb->over) {
        struct span answer = vm_to_span(co, -2);
        is_false = lua_toboolean(co, -1);
        buf_put(&t->answer, answer.data, answer.len);
    } else {
        buf_put_str(&t->answer, "{\"error\":\"the expression used too much time or memory\"}");
    }
    lua_pop(L, 1); /* Pops the coroutine. */
    return is_false;
}

/* Ends the running code by pretending that it has run out of budget. */
static void abort_run(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    sb->running = L;
    sb->over = true;
    sandbox_check_soon(sb);
}

/* ---- Recording ---- */

/* Returns the 1-based position of `name` in `names`, a sequence of NUL-terminated names. Appends
 * the name if it is missing. */
static unsigned name_number(struct buf *names, const char *name)
{
    unsigned number = 1;
    for (size_t at = 0; at < names->len; number++) {
        const char *known = (const char *)names->data + at;
        if (strcmp(known, name) == 0) {
            return number;
        }
        at += strlen(known) + 1;
    }
    buf_put(names, name, strlen(name) + 1);
    return number;
}

static void put_names(struct buf *out, const char *key, const struct buf *names)
{
    json_put_key(out, key);
    buf_put_u8(out, '[');
    for (size_t at = 0; at < names->len;) {
        struct span name = span_of((const char *)names->data + at);
        json_put_comma(out);
        json_put_string(out, name);
        at += name.len + 1;
    }
    buf_put_u8(out, ']');
}

static unsigned visible_depth(const struct line_trace *t, lua_State *L)
{
    unsigned depth = 0;
    lua_Debug frame;
    for (int level = 0; lua_getstack(L, level, &frame); level++) {
        depth += is_visible(t, L, &frame);
    }
    return depth;
}

/* Records in the trace that a function was called. If the function is the engine's search for
 * alternative seats, the request has already been rejected. The first such call therefore saves the
 * current step number in `t->decided`, as the step that decided the request. */
static void note_call(struct line_trace *t, lua_State *L, lua_Debug *frame)
{
    (void)lua_getinfo(L, "f", frame); /* Pushes the called function. */
    lua_rawgeti(L, LUA_REGISTRYINDEX, t->p->rule_state.alternative);
    if (lua_rawequal(L, -1, -2) && !t->searching) {
        t->searching = true;
        t->decided = t->steps;
    }
    if (lua_tocfunction(L, -2) == diagnostics_on_error && !t->searching && t->raised != t->steps) {
        t->raised_depth = visible_depth(t, L);
        t->raised = t->raised_depth > 0 ? t->steps : t->raised;
    }
    /* If the called function (at index -2) is a Lua function, the next step is its first line. */
    t->entered = !lua_iscfunction(L, -2);
    lua_pop(L, 2);
}

static const struct buf *printed_by(const struct line_trace *t)
{
    return t->p != NULL ? &t->p->diagnostics.printed : &t->printed;
}

static void put_step(struct line_trace *t, lua_State *L, const lua_Debug *frame, bool entered,
                     const char *rule)
{
    json_put_comma(&t->json);
    buf_printf(&t->json, "[%u,%d,%u,%s,%zu,%u]", name_number(&t->files, file_of(frame)),
               frame->currentline, visible_depth(t, L), entered ? "true" : "false",
               printed_by(t)->len, name_number(&t->rules, rule));
}

/* The sandbox's hook for calls and lines. It records each visible line as a step. */
static void on_line(lua_State *L, lua_Debug *frame, void *arg)
{
    struct line_trace *t = arg;
    /* Skip Lua code that belongs to no request, such as the expiry of a hold or the loading of a
     * plugin. */
    if (t->p->call == NULL) {
        return;
    }
    /* Tracing is slow, so allow the request more CPU time. */
    t->p->sb.cpu_ms_max = TRACED_CPU_MS_MAX;
    t->is_own_command = t->p->call->def->since == NULL;
    if (frame->event != LUA_HOOKLINE) {
        note_call(t, L, frame);
        return;
    }
    bool entered = t->entered;
    t->entered = false;
    if (!is_visible(t, L, frame) || ++t->steps > LINE_TRACE_STEPS_MAX) {
        return;
    }
    /* `t->stop` is the step at which to stop the request, or 0 to list all steps. */
    if (t->steps == t->stop) {
        (void)answer_query(t, L);
        abort_run(L);
    } else if (t->stop == 0) {
        put_step(t, L, frame, entered, t->p->rule_state.costs.running.name);
    }
}

/* Generates a number for math.random by calling the VM's normal generator, and records in the trace
 * that the request used random numbers. */
static int note_random(lua_State *L, uint64_t *out)
{
    struct line_trace *t = vm_of(L)->sb.on_line_arg;
    t->used_random = true;
    return t->random(L, out);
}

struct line_trace *line_trace_start(struct policy *p, const struct line_trace_options *o)
{
    struct line_trace *t = mem_alloc(sizeof *t);
    if (t != NULL) {
        *t = (struct line_trace){
            .p = p, .builtins = o->builtins, .stop = o->stop, .random = p->sb.random
        };
        buf_put(&t->query, o->query.data, o->query.len);
        buf_put_str(&t->json, "{\"steps\":[");
        buf_clear(&p->diagnostics.printed);
        p->diagnostics.is_traced = true;
        p->sb.on_line = on_line;
        p->sb.on_line_arg = t;
        /* Detect calls of math.random. note_random() calls the original generator, t->random. */
        p->sb.random = note_random;
    }
    return t;
}

struct span line_trace_json(struct line_trace *t)
{
    struct buf *out = &t->json;
    buf_put_u8(out, ']');
    put_names(out, "files", &t->files);
    put_names(out, "rules", &t->rules);
    json_field_int(out, "raised", (int64_t)t->raised);
    json_field_int(out, "raised_depth", t->raised_depth);
    buf_put_str(out, t->is_own_command ? ",\"is_own_command\":true" : "");
    json_field_int(out, "executed", (int64_t)t->steps);
    /* "decided" is the step at which the request was decided. A search for alternative seats can
     * add more steps after that. */
    json_field_int(out, "decided", (int64_t)(t->searching ? t->decided : t->steps));
    json_field_string(out, "printed", buf_span(printed_by(t)));
    buf_put_str(out, t->used_random ? ",\"used_random\":true" : "");
    if (t->answer.len > 0) {
        json_put_key(out, "answer");
        buf_put(out, t->answer.data, t->answer.len);
    }
    buf_put_u8(out, '}');
    return out->failed || t->files.failed || t->rules.failed || t->answer.failed ? SPAN_EMPTY
                                                                                 : buf_span(out);
}

void line_trace_free(struct line_trace *t)
{
    if (t != NULL) {
        t->p->diagnostics.is_traced = false;
        t->p->sb.on_line = NULL;
        t->p->sb.random = t->random;
        buf_free(&t->query);
        buf_free(&t->answer);
        buf_free(&t->files);
        buf_free(&t->rules);
        buf_free(&t->json);
        mem_free(t);
    }
}

/* ---- Scripts ---- */

static void on_script_line(lua_State *L, lua_Debug *frame, void *arg);

bool line_trace_is_complete(const struct line_trace *t)
{
    return t->answer.len > 0 || t->steps > LINE_TRACE_STEPS_MAX;
}

static void stop_script(struct line_trace *t, lua_State *L, const lua_Debug *frame)
{
    struct sandbox *sb = sandbox_of(L);
    unsigned file = name_number(&t->files, file_of(frame));
    if (t->steps > t->stop && (file != t->stop_file || frame->currentline != t->stop_line)) {
        return;
    }
    t->stop_file = file;
    t->stop_line = frame->currentline;
    const uint64_t budget = sb->budget;
    if (answer_query(t, L) && t->until_true) {
        buf_clear(&t->answer);
        sb->on_line = on_script_line;
        sandbox_arm(sb, L, budget);
    } else {
        abort_run(L);
    }
}

static void on_script_line(lua_State *L, lua_Debug *frame, void *arg)
{
    struct line_trace *t = arg;
    struct sandbox *sb = sandbox_of(L);
    if (line_trace_is_complete(t)) {
        abort_run(L); /* Nothing more can be learned, and a script may run for very long. */
        return;
    }
    /* Time slices depend on the CPU's clock, and would order the steps differently in each run. */
    sb->slice = 0;
    sb->cpu_ms_max = TRACED_CPU_MS_MAX;
    bool entered = t->entered, is_line = frame->event == LUA_HOOKLINE;
    bool visible = is_visible(t, L, frame);
    t->entered = !is_line && visible;
    if (!is_line || !visible || ++t->steps > LINE_TRACE_STEPS_MAX) {
        return;
    }
    if (t->stop == 0) {
        put_step(t, L, frame, entered, "");
    } else if (t->steps >= t->stop) {
        stop_script(t, L, frame);
    }
}

struct line_trace *line_trace_of_scripts(const struct line_trace_options *o,
                                         void (*push_require)(lua_State *L))
{
    struct line_trace *t = mem_must_alloc(sizeof *t);
    *t = (struct line_trace){ .push_require = push_require,
                              .builtins = o->builtins,
                              .stop = o->stop,
                              .until_true = o->until_true };
    buf_put(&t->query, o->query.data, o->query.len);
    buf_put_str(&t->json, "{\"steps\":[");
    return t;
}

void line_trace_add_script(struct line_trace *t, struct sandbox *sb)
{
    sb->on_line = on_script_line;
    sb->on_line_arg = t;
}

void line_trace_print(struct line_trace *t, struct span text)
{
    buf_put(&t->printed, text.data, t->stop == 0 ? text.len : 0);
}

void line_trace_mute_specs(bool is_muted) { diagnostics_mute_specs(is_muted); }

/* ---- Coverage ---- */

static void note_line(lua_State *L, lua_Debug *event, void *lines)
{
    if (event->event == LUA_HOOKLINE && lua_getinfo(L, "S", event) != 0 && event->source[0] != 0 &&
        !vm_is_engine_file(event->short_src)) {
        lua_pushfstring(lines, "%s:%d", file_of(event), event->currentline);
        lua_pushboolean(lines, 1);
        lua_rawset(lines, -3);
    }
}

void line_trace_note_script_lines(struct sandbox *sb, lua_State *lines)
{
    sb->on_line = lines != NULL ? note_line : NULL;
    sb->on_line_arg = lines;
}

void line_trace_note_lines(struct policy *p, lua_State *lines)
{
    line_trace_note_script_lines(&p->sb, lines);
}
