/* The methods of a spec's script host. Each one reads its Lua arguments first, because it must not
 * raise an error while it holds a C resource. The node's log stays silent while scripts run: the
 * spec gets their errors and lines as messages. */
#include "script/trial/spec_host.h"

#include <string.h>

#include "base/log.h"
#include "base/work.h"
#include "command/permission.h"
#include "policy/engine/bundles/bundle_files.h"
#include "policy/trial/house.h"
#include "sandbox/lua_fields.h"
#include "script/answers.h"
#include "script/files/node_scripts.h"
#include "script/hooks/hooks_impl.h"
#include "script/library/library.h"
#include "script/plugins/plugin_host.h"
#include "script/trial/spec_host_impl.h"

#define HOST_NAME "usher.house.script_host"

/* The user values of a host, which keep alive what it points to. */
enum { KEPT_STORE = 1, KEPT_VM, KEPT_LIST, KEPT_COUNT = KEPT_LIST };

static void drop_line(void *arg, enum log_level level, const char *module, const char *text)
{
    (void)arg, (void)level, (void)module, (void)text;
}

static void mute_log(bool muted) { log_set_sink(muted ? drop_line : NULL, NULL); }

static struct spec_host *check_host(lua_State *L)
{
    struct spec_host *h = luaL_checkudata(L, 1, HOST_NAME);
    luaL_argcheck(L, h->scripts != NULL && h->copy != NULL, 1, "this host has no store");
    return h;
}

/* Keeps the value at `index` as long as the host in argument 1. */
static void keep(lua_State *L, int index)
{
    lua_pushvalue(L, index);
    lua_getiuservalue(L, 1, KEPT_LIST);
    lua_insert(L, -2);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    lua_pop(L, 1);
}

/* Pushes a field of the table at `index` and returns its text, or no data if it is nil. */
static struct span text_field(lua_State *L, int index, const char *key)
{
    return lua_getfield(L, index, key) == LUA_TNIL ? (struct span){ 0 } : fields_check_span(L, -1);
}

static uint64_t integer_field(lua_State *L, int index, const char *key)
{
    lua_getfield(L, index, key);
    return (uint64_t)luaL_checkinteger(L, -1);
}

static bool is_active(const struct vm *vm) { return !vm->retired && !vm->loading; }

/* ---- Plugins and node scripts ---- */

static int host_use(lua_State *L)
{
    struct spec_host *h = luaL_checkudata(L, 1, HOST_NAME);
    luaL_argcheck(L, h->scripts != NULL, 1, "this host is closed");
    h->now_ms = (uint64_t)luaL_checkinteger(L, 4);
    h->copy = house_check_copy(L, 2, 3);
    h->scripts->store = h->copy->store;
    h->scripts->copy = h->copy;
    lua_settop(L, 3);
    lua_setiuservalue(L, 1, KEPT_VM);
    lua_setiuservalue(L, 1, KEPT_STORE);
    spec_update_commands(h);
    for (struct vm *vm = h->scripts->vms; vm != NULL; vm = vm->next) {
        spec_trace_vm(vm);
    }
    return 0;
}

/* A running plugin points to its entry, so this copies the list. The first entry of a name wins. */
static int host_configure(lua_State *L)
{
    struct spec_host *h = check_host(L);
    size_t count = 0, earlier = h->config.plugins_count;
    const char *name = luaL_checkstring(L, 2);
    luaL_checktype(L, 3, LUA_TTABLE);
    for (lua_pushnil(L); lua_next(L, 3) != 0; lua_pop(L, 1)) {
        luaL_argcheck(L, lua_type(L, -2) == LUA_TSTRING && lua_type(L, -1) == LUA_TSTRING, 3,
                      "a secret and its name must be strings");
        keep(L, -2);
        keep(L, -1);
        count++;
    }
    keep(L, 2);
    struct config_secret *secrets = lua_newuserdatauv(L, count * sizeof *secrets, 0);
    keep(L, -1);
    struct config_plugin *plugins = lua_newuserdatauv(L, (earlier + 1) * sizeof *plugins, 0);
    keep(L, -1);
    plugins[0] =
        (struct config_plugin){ .name = (char *)name, .secrets = secrets, .secrets_count = count };
    for (lua_pushnil(L); lua_next(L, 3) != 0; lua_pop(L, 1)) {
        *secrets++ =
            (struct config_secret){ (char *)lua_tostring(L, -2), (char *)lua_tostring(L, -1) };
    }
    for (size_t i = 0; i < earlier; i++) {
        plugins[i + 1] = h->config.plugins[i];
    }
    h->config.plugins = plugins;
    h->config.plugins_count++;
    struct plugin_slot *slot = plugin_slot_find(h->scripts, span_of(name));
    if (slot != NULL) {
        slot->fingerprint = 0;
    }
    return 0;
}

static size_t script_kilobytes(const struct scripts *s)
{
    size_t bytes = 0;
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        bytes += vm->sandbox.memory_bytes;
    }
    return bytes >> 10;
}

static int host_sync(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct scripts *s = h->scripts;
    size_t before = script_kilobytes(s);
    mute_log(true);
    if (h->work.first == NULL) { /* A fake that moves the clock must not time out its caller. */
        plugin_host_tick(s);
    }
    s->env->ops->timer_start(s->plugins->sync, 0);
    (void)spec_timer_fire(spec_timer_of(s->plugins->sync), UINT64_MAX);
    mute_log(false);
    size_t after = script_kilobytes(s);
    if (after > before) { /* The spec's collector frees old hosts, but does not see their size. */
        (void)lua_gc(L, LUA_GCSTEP, (int)(after - before));
    }
    for (const struct plugin_slot *slot = s->plugins->slots; slot != NULL; slot = slot->next) {
        if (slot->vm == NULL) {
            lua_pushstring(L, slot->error);
            return 1;
        }
    }
    return 0;
}

static int host_load(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct error e;
    if (files_add(h->scripts, luaL_checkstring(L, 2), fields_check_span(L, 3),
                  fields_check_span(L, 4), &e) == 0) {
        return 0;
    }
    lua_pushstring(L, e.message);
    return 1;
}

/* Implements node.read(). A spec's store always has every write. */
static int read_nothing(lua_State *L)
{
    lua_pushboolean(L, true);
    return 1;
}

/* The __index of `node`. While the commands load, they test which functions it has. */
static int reject_cluster_function(lua_State *L)
{
    if (script_vm(L)->scripts->running == NULL) {
        return 0;
    }
    lua_newtable(L);
    fields_set_string(L, "code", error_wire(ERR_CONFLICT));
    fields_set_string(L, "message", "this command needs a running node");
    fields_set_string(L, "hint", "in a spec, supply it with house:fake_command");
    return lua_error(L);
}

static int push_node(lua_State *L)
{
    script_push_node_reads(L);
    lua_pushcfunction(L, read_nothing);
    lua_setfield(L, -2, "read");
    lua_newtable(L);
    lua_pushcfunction(L, reject_cluster_function);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    return 1;
}

static int host_add_built_in(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct error e;
    if (h->scripts->shipped == NULL && scripts_add_built_in(h->scripts, push_node, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    return 0;
}

static int host_commands(lua_State *L)
{
    struct spec_host *h = check_host(L);
    lua_newtable(L);
    for (size_t i = 0; i < registry_count(h->registry); i++) {
        buf_clear(&h->json);
        command_json(registry_at(h->registry, i), &h->json);
        house_push_span(L, buf_span(&h->json));
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

static int host_fake(lua_State *L)
{
    struct spec_host *h = check_host(L);
    buf_clear(&h->fakes);
    buf_printf(&h->fakes, "\n%s\n", luaL_checkstring(L, 2));
    return 0;
}

/* ---- Routes ---- */

static void send_output(void *arg, const char *kind, struct span text, struct span columns)
{
    const struct spec_work *w = arg;
    spec_begin_message(w->host, "output", w->id);
    spec_put_text(w->host, span_of(kind));
    spec_put_text(w->host, text);
    spec_put_text(w->host, columns);
    spec_put_end(w->host);
}

static void send_done(void *arg, int status, const struct error *e, struct span traceback)
{
    struct spec_work *w = arg;
    spec_begin_done(w, status, e);
    spec_put_text(w->host, span_of("traceback"));
    spec_put_text(w->host, traceback);
    spec_put_end(w->host);
    spec_put_end(w->host);
}

static const struct task_events task_messages = { send_output, send_done };

static bool on_write(void *arg, struct span text)
{
    send_output(arg, "body", text, SPAN_EMPTY);
    return true;
}

static void on_end(void *arg) { send_done(arg, 0, NULL, SPAN_EMPTY); }

static void on_respond(void *arg, const struct route_response *r)
{
    const struct spec_work *w = arg;
    spec_begin_message(w->host, "head", w->id);
    spec_put_integer(w->host, (uint64_t)r->status);
    spec_put_text(w->host, span_of(r->type != NULL ? r->type : ""));
    spec_put_text(w->host, r->headers);
    spec_put_end(w->host);
    (void)on_write(arg, r->body);
    if (!r->streams) {
        on_end(arg);
    }
}

static void on_fail(void *arg, int status)
{
    const struct spec_work *w = arg;
    struct error e;
    (void)error_set(&e, ERR_INTERNAL, "%s", route_call_error(w->route));
    send_done(arg, status, &e, SPAN_EMPTY);
}

/* Returns the status with which the HTTP server would reject a request for a route, or 0. */
static int rejection_status(const struct route_terms *terms, const struct route_request *r)
{
    if (terms->access > ACCESS_PUBLIC && (r->user == NULL || r->user->guest != NULL)) {
        return 401;
    }
    if (terms->access > ACCESS_PUBLIC && !user_meets(r->user, terms->access, terms->staff_role)) {
        return 403;
    }
    return r->body.len > terms->body_bytes_max ? 413 : 0;
}

static int host_route(lua_State *L)
{
    static const struct route_output output = { on_respond, on_write, on_end, on_fail };
    struct spec_host *h = check_host(L);
    lua_settop(L, 3);
    struct route_request r = { .site = span_of(h->config.web.url) };
    r.user = lua_isnil(L, 3) ? NULL : house_check_user(L, 3);
    r.method = text_field(L, 2, "method");
    r.path = text_field(L, 2, "path");
    r.query = text_field(L, 2, "query");
    r.headers = text_field(L, 2, "headers");
    r.body = text_field(L, 2, "body");
    r.address = text_field(L, 2, "address");
    struct span plugin = text_field(L, 2, "plugin");
    const char *guests[] = { text_field(L, 2, "guest").data, NULL };
    char allow[ROUTE_ALLOW_BYTES];
    struct spec_work *w = spec_work_new(h);
    int code = route_call_new(h->scripts, plugin, r.method, r.path, &w->route, allow);
    int status = code == 0              ? rejection_status(route_call_terms(w->route), &r)
                 : code == ERR_NOTFOUND ? 404
                                        : 503;
    if (status != 0) {
        w->ended = true;
        lua_pushnil(L);
        lua_pushinteger(L, status);
        lua_pushstring(L, allow);
        return 3;
    }
    const struct route_terms *terms = route_call_terms(w->route);
    r.user = terms->access > ACCESS_PUBLIC ? r.user : NULL;
    r.guest = terms->guest ? guests[0] : NULL;
    r.guests = guests;
    mute_log(true);
    route_call_run(w->route, &r, &output, w);
    mute_log(false);
    lua_pushinteger(L, (lua_Integer)w->id);
    return 1;
}

/* ---- Jobs, timers and hooks ---- */

static void on_job_done(void *arg, const struct job_outcome *outcome)
{
    struct spec_work *w = arg;
    spec_begin_done(w, 0, NULL);
    if (outcome->result == JOB_REPEATS) {
        spec_put_text(w->host, span_of("repeat_ms"));
        spec_put_integer(w->host, outcome->repeat_ms);
    } else if (outcome->result != JOB_SUCCEEDED) {
        spec_put_text(w->host, span_of(outcome->result == JOB_GAVE_UP  ? "gave_up"
                                       : outcome->result == JOB_FAILED ? "failed"
                                                                       : "interrupted"));
        spec_put_text(w->host, outcome->error);
    }
    spec_put_end(w->host);
    spec_put_end(w->host);
}

/* Returns the work's ID to Lua if it has started. */
static int push_started(lua_State *L, struct spec_work *w, bool started)
{
    w->ended = w->ended || !started;
    lua_pushinteger(L, (lua_Integer)w->id);
    return started;
}

static int host_job(lua_State *L)
{
    struct spec_host *h = check_host(L);
    const struct job_queue q = { .owner = fields_check_span(L, 2),
                                 .name = fields_check_span(L, 3) };
    struct job job;
    if (!jobs_find(h->copy->store, &q, fields_check_span(L, 4), &job)) {
        return 0;
    }
    struct spec_work *w = spec_work_new(h);
    return push_started(L, w, job_handlers_run(h->scripts, &job, on_job_done, w));
}

/* Among timers that are due at once, those of the oldest VM come first. */
static struct spec_timer *next_timer(const struct scripts *s)
{
    struct spec_timer *first = NULL;
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        struct spec_timer *own = NULL;
        for (const struct handler *x = vm->handlers; is_active(vm) && x != NULL; x = x->next) {
            struct spec_timer *t = spec_timer_of(x->timer);
            if (t != NULL && (own == NULL || t->due_ms < own->due_ms)) {
                own = t;
            }
        }
        if (own != NULL && (first == NULL || own->due_ms <= first->due_ms)) {
            first = own;
        }
    }
    return first;
}

static int host_timer_due(lua_State *L)
{
    const struct spec_timer *t = next_timer(check_host(L)->scripts);
    lua_pushinteger(L, t != NULL ? (lua_Integer)t->due_ms : 0);
    return t != NULL;
}

static int host_timer(lua_State *L)
{
    struct spec_timer *t = next_timer(check_host(L)->scripts);
    lua_pushboolean(L, spec_timer_fire(t, (uint64_t)luaL_checkinteger(L, 2)));
    return 1;
}

static int host_fire(lua_State *L)
{
    struct scripts *s = check_host(L)->scripts;
    const char *hook = luaL_checkstring(L, 2);
    bool handled = false;
    scripts_event(s, hook, fields_check_span(L, 3));
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (const struct handler *x = vm->handlers; is_active(vm) && x != NULL; x = x->next) {
            handled = handled || strcmp(x->name, hook) == 0;
        }
    }
    lua_pushboolean(L, handled);
    return 1;
}

static int host_start_newest(lua_State *L)
{
    const struct scripts *s = check_host(L)->scripts;
    const struct vm *vm = s->files_count > 0 ? s->files[s->files_count - 1].vm : NULL;
    struct hook_payload *p = hook_payload_new(
        span_of("{\"address\":\"test\",\"profile\":\"test\",\"version\":\"" USHER_VERSION "\"}"),
        /*index=*/0);
    for (struct handler *x = vm != NULL && p != NULL ? vm->handlers : NULL; x != NULL;
         x = x->next) {
        if (strcmp(x->name, "start") == 0) {
            handler_enqueue(x, p);
        }
    }
    hook_payload_unref(p);
    return 0;
}

static int host_follow_commits(lua_State *L)
{
    struct spec_host *h = check_host(L);
    h->copy->describe = lua_toboolean(L, 2) ? hook_commit_json : NULL;
    buf_clear(&h->copy->described);
    h->commits_at = 0;
    h->keeps_commits = false;
    return 0;
}

static int host_take_commits(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct buf *commits = &h->copy->described;
    h->copy->describe = hook_commit_json;
    h->keeps_commits = true;
    if (commits->failed) {
        return luaL_error(L, "out of memory");
    }
    lua_newtable(L);
    for (size_t at = 0; at < commits->len; at += strlen((const char *)commits->data + at) + 1) {
        lua_pushstring(L, (const char *)commits->data + at);
        lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    }
    buf_clear(commits);
    return 1;
}

/* Fires the hook `commit` for one log entry. Returns false if none is waiting. */
static bool fire_commit(struct spec_host *h)
{
    struct buf *commits = &h->copy->described;
    if (h->keeps_commits) {
        return false;
    }
    if (h->commits_at >= commits->len || commits->failed) {
        buf_clear(commits);
        h->commits_at = 0;
        return false;
    }
    struct span json = span_of((const char *)commits->data + h->commits_at);
    h->commits_at += json.len + 1;
    scripts_event(h->scripts, "commit", json);
    return true;
}

/* ---- Checks, node commands and client scripts ---- */

struct check_query {
    const char *name;
    int fn; /* A registry reference, or LUA_REFNIL. */
};

static int find_check(lua_State *L)
{
    struct check_query *q = lua_touserdata(L, 1);
    lua_rawgeti(L, LUA_REGISTRYINDEX, script_vm(L)->checks);
    lua_getfield(L, -1, q->name);
    q->fn = luaL_ref(L, LUA_REGISTRYINDEX);
    return 0;
}

static int host_run_check(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct check_query q = { luaL_checkstring(L, 2), LUA_REFNIL };
    struct error e;
    for (struct vm *vm = h->scripts->vms; vm != NULL; vm = vm->next) {
        if (is_active(vm) && vm_protected(vm, find_check, &q, &e) == 0 && q.fn != LUA_REFNIL) {
            struct spec_work *w = spec_work_new(h);
            const struct task *t =
                task_call(vm, q.name, "check_run", q.fn, SPAN_EMPTY, vm->user, &task_messages, w);
            luaL_unref(vm->sandbox.L, LUA_REGISTRYINDEX, q.fn);
            return push_started(L, w, t != NULL);
        }
    }
    return 0;
}

static int host_command(lua_State *L)
{
    struct spec_host *h = check_host(L);
    const struct command_def *def = registry_find(h->registry, fields_check_span(L, 2));
    struct span request = fields_check_span(L, 3);
    const struct policy_user *user = house_check_user(L, 4);
    if (def == NULL || def->kind != COMMAND_NODE) {
        return 0;
    }
    struct spec_work *w = spec_work_new(h);
    buf_put(&w->unparsed, request.data, request.len);
    w->call.def = def;
    spec_start_node_command(w, user);
    w->call.def = NULL; /* call_free() must not release it. */
    return push_started(L, w, true);
}

static int host_call(lua_State *L)
{
    struct spec_host *h = check_host(L);
    size_t count;
    lua_settop(L, 3);
    const struct span *words = house_check_words(L, 2, &count);
    const struct policy_user *user = house_check_user(L, 3);
    const struct command_def *def = count > 0 ? registry_find(h->registry, words[0]) : NULL;
    if (def == NULL || def->kind != COMMAND_NODE) {
        return 0;
    }
    struct error e;
    struct spec_work *w = spec_work_new(h);
    if (call_parse(h->registry, count, words, &w->call, &e) == 0) {
        spec_start_node_command(w, user);
    } else {
        spec_begin_done(w, 1, &e);
        spec_put_end(h);
        spec_put_end(h);
    }
    return push_started(L, w, true);
}

static int host_script(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct client_script script = { .name = fields_check_span(L, 2),
                                    .text = fields_check_span(L, 3),
                                    .modules = fields_check_span(L, 6),
                                    .dry_run = lua_toboolean(L, 7) };
    script.args = house_check_words(L, 4, &script.args_count);
    const struct policy_user *user = house_check_user(L, 5);
    struct error e;
    struct spec_work *w = spec_work_new(h);
    const struct task *t = NULL;
    w->session = scripts_session_new(h->scripts, user, &e);
    if (w->session != NULL) {
        (void)error_set(&e, ERR_BUSY, "too many scripts are running");
        scripts_session_extend(w->session);
        t = scripts_run_client(w->session, &script, &task_messages, w);
    }
    if (push_started(L, w, t != NULL)) {
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, e.message);
    return 2;
}

static int host_answer(lua_State *L)
{
    const struct spec_host *h = check_host(L);
    uint64_t id = (uint64_t)luaL_checkinteger(L, 2);
    for (struct task *t = h->scripts->tasks; t != NULL; t = t->next) {
        if (t->on == &task_messages && ((const struct spec_work *)t->arg)->id == id) {
            scripts_answer(t, fields_check_span(L, 3));
        }
    }
    return 0;
}

static int script_modules(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct error e;
    buf_clear(&h->json);
    if (script_modules_read(luaL_checkstring(L, 2), fields_check_span(L, 3), &h->json, &e) != 0) {
        lua_pushnil(L);
        lua_pushfstring(L, "%s%s%s", e.message, e.hint[0] != 0 ? "; " : "", e.hint);
        return 2;
    }
    house_push_span(L, buf_span(&h->json));
    return 1;
}

/* ---- Running ---- */

/* After this many turns without a message, the caller gets the chance to notice Ctrl-C. */
#define QUIET_TURNS_MAX 100

static void free_ended_work(struct spec_host *h)
{
    for (struct spec_work *w = h->work.first, *next; w != NULL; w = next) {
        next = w->newer;
        if (!w->ended) {
            continue;
        }
        if (w->route != NULL) {
            route_call_release(w->route);
        }
        if (w->session != NULL) {
            scripts_session_free(w->session);
        }
        if (w->user.roles != NULL) {
            user_copy_free(&w->user);
        }
        DEQUE_UNLINK(&h->work, w);
        call_free(&w->call);
        buf_free(&w->unparsed);
        mem_free(w);
    }
}

static bool report_failed_handler(struct spec_host *h)
{
    for (const struct vm *vm = h->scripts->vms; vm != NULL; vm = vm->next) {
        for (struct handler *x = vm->handlers; x != NULL; x = x->next) {
            if (x->errors > 0 && x->job[0] == 0) {
                x->errors = 0;
                spec_put_text(h, span_of("failed"));
                spec_put_text(h, span_of(x->where));
                spec_put_text(h, span_of(x->last_error));
                spec_put_end(h);
                return true;
            }
        }
    }
    return false;
}

/* Wakes the task whose sleep ends first, or asks the spec to move the clock there. */
static bool wake_sleeper(struct spec_host *h)
{
    struct spec_timer *first = NULL;
    for (const struct task *t = h->scripts->tasks; t != NULL; t = t->next) {
        struct spec_timer *timer = spec_timer_of(t->timer);
        if (t->state == TASK_SLEEPING && (first == NULL || timer->due_ms < first->due_ms)) {
            first = timer;
        }
    }
    if (spec_timer_fire(first, h->now_ms)) {
        plugin_host_tick(h->scripts); /* The sleep may have outlasted a route's timeout. */
    } else if (first != NULL) {
        spec_begin_message(h, "sleep", first->due_ms);
        spec_put_end(h);
    }
    return first != NULL;
}

static bool run_tasks(struct spec_host *h)
{
    mute_log(true);
    bool ran = spec_env_turn(h);
    mute_log(false);
    free_ended_work(h);
    return ran;
}

static int host_step(lua_State *L)
{
    struct spec_host *h = check_host(L);
    if (spec_trace_is_complete()) {
        lua_pushliteral(L, "traced");
        return 1;
    }
    unsigned turns = 0;
    while (h->messages_at == h->messages.len &&
           (run_tasks(h) || spec_run_command(h) || report_failed_handler(h) || fire_commit(h) ||
            wake_sleeper(h))) {
        if (++turns == QUIET_TURNS_MAX) {
            spec_begin_message(h, "busy", 0);
            spec_put_end(h);
        }
    }
    return spec_push_message(h, L);
}

static int host_reply(lua_State *L)
{
    struct spec_host *h = check_host(L);
    struct error e;
    struct http_reply reply = { .body = fields_check_span(L, 4),
                                .status = (int)luaL_optinteger(L, 5, 0) };
    reply.head.data = luaL_optlstring(L, 6, "", &reply.head.len);
    if (!lua_isnil(L, 3)) {
        struct span wire = fields_check_span(L, 3);
        int code = error_from_wire(wire.data, wire.len);
        reply.code = error_set(&e, code != 0 ? code : ERR_UNKNOWN, "%s", reply.body.data);
        reply.error = &e;
    }
    spec_reply(h, (uint64_t)luaL_checkinteger(L, 2), &reply);
    return 0;
}

static int host_ran(lua_State *L)
{
    spec_transaction_ran(check_host(L), (uint64_t)luaL_checkinteger(L, 2));
    return 0;
}

/* ---- Creating and closing ---- */

/* The store may be closed already, so the tasks end without running a command. */
static int host_gc(lua_State *L)
{
    struct spec_host *h = luaL_checkudata(L, 1, HOST_NAME);
    if (h->scripts != NULL) {
        h->scripts->halting = true;
        tasks_kill_all(h->scripts);
        while (run_tasks(h)) {
        }
        scripts_free(h->scripts);
    }
    registry_free(h->registry);
    buf_free(&h->messages);
    buf_free(&h->fakes);
    buf_free(&h->path);
    buf_free(&h->json);
    memset(h, 0, sizeof *h);
    return 0;
}

static int script_host(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    struct spec_host *h = lua_newuserdatauv(L, sizeof *h, KEPT_COUNT);
    *h = (struct spec_host){ .env.ops = &spec_env_ops };
    luaL_setmetatable(L, HOST_NAME);
    lua_insert(L, 1);
    lua_newtable(L);
    lua_setiuservalue(L, 1, KEPT_LIST);
    h->config.web.url = (char *)text_field(L, 2, "site").data;
    keep(L, -1);
    const char *sender = text_field(L, 2, "sender").data;
    keep(L, -1);
    h->random_state = integer_field(L, 2, "seed");
    h->registry = registry_new();
    const struct scripts_options o = { .env = &h->env,
                                       .registry = h->registry,
                                       .config = &h->config,
                                       .profile = "test",
                                       .version = USHER_VERSION,
                                       .memory_max = (size_t)integer_field(L, 2, "memory_bytes"),
                                       .instructions_max = integer_field(L, 2, "instructions"),
                                       .file_bytes_max = UINT64_MAX };
    struct error e;
    if (h->registry == NULL || scripts_new_empty(&o, &h->scripts, &e) != 0) {
        return luaL_error(L, "out of memory for a script host");
    }
    spec_services_attach(h, sender);
    lua_settop(L, 1);
    return 1;
}

static int push_work(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)work_done);
    return 1;
}

int luaopen_usher_house(lua_State *L)
{
    static const luaL_Reg methods[] = { { "add_built_in", host_add_built_in },
                                        { "commands", host_commands },
                                        { "call", host_call },
                                        { "use", host_use },
                                        { "configure", host_configure },
                                        { "sync", host_sync },
                                        { "load", host_load },
                                        { "fake", host_fake },
                                        { "route", host_route },
                                        { "job", host_job },
                                        { "timer_due", host_timer_due },
                                        { "timer", host_timer },
                                        { "fire", host_fire },
                                        { "check", host_run_check },
                                        { "command", host_command },
                                        { "script", host_script },
                                        { "answer", host_answer },
                                        { "modules", script_modules },
                                        { "start_newest", host_start_newest },
                                        { "follow_commits", host_follow_commits },
                                        { "take_commits", host_take_commits },
                                        { "step", host_step },
                                        { "reply", host_reply },
                                        { "ran", host_ran },
                                        { "__gc", host_gc },
                                        { NULL, NULL } };
    house_new_class(L, HOST_NAME, methods);
    house_open(L);
    lua_pushcfunction(L, push_work);
    lua_setfield(L, -2, "work");
    lua_pushcfunction(L, script_host);
    lua_setfield(L, -2, "script_host");
    lua_pushcfunction(L, spec_trace_start);
    lua_setfield(L, -2, "trace_scripts");
    lua_pushcfunction(L, spec_trace_note_lines);
    lua_setfield(L, -2, "note_script_lines");
    return 1;
}
