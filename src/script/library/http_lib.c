/* host.http() sends a request and suspends the task, without blocking the event loop. Scripts call
 * the wrapper http{...}, which is defined in lua/node/scripts/http_request.lua. */
#include "base/limits.h"
#include "sandbox/lua_json.h"
#include "sandbox/secret.h"
#include "script/http_call.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

/* Stores an HTTP response and wakes the waiting task. Despite its name, the buffer a->json receives
 * binary data: the status, the length-prefixed headers, and the body. */
static void on_reply(void *arg, const struct http_reply *r)
{
    struct await *a = arg;
    a->code = r->code;
    buf_put_u32(&a->json, (uint32_t)r->status);
    if (r->code != 0) {
        a->error = *r->error;
    } else {
        buf_put_span(&a->json, r->head);
        buf_put(&a->json, r->body.data, r->body.len);
        a->code = a->json.failed ? error_set(&a->error, ERR_NOMEM, "out of memory") : 0;
    }
    await_ready(a);
}

static void cancel_call(struct scripts *s, struct await *a)
{
    s->outgoing.cancel(s->outgoing.arg, a->number);
}

/* Resumes the task after an HTTP request. Lua gets the HTTP status, headers and body. After an
 * error, it gets nil, message, code and hint, and then the HTTP status if one was received. */
static int http_done(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    struct reader r;
    (void)status, (void)context;
    /* Here a->json does not hold JSON, but the encoded status, headers and body. */
    reader_init(&r, a->json.data, a->json.len);
    uint32_t http_status = reader_u32(&r);
    lua_settop(L, 0);
    if (a->code != 0) {
        (void)await_error(L, await_end(L));
        /* await_error() pushed three or four values. Pad them to four with nil, so that the HTTP
         * status is always the fifth result. */
        lua_settop(L, 4);
        if (http_status != 0) {
            lua_pushinteger(L, http_status);
        }
        return lua_gettop(L);
    }
    lua_pushinteger(L, http_status);
    struct span head = reader_bytes(&r);
    /* Pushing a string may raise an error. That does not leak `a`, because the task still owns it
     * at this point. */
    lua_pushlstring(L, head.data, head.len);
    /* Mask secrets in the headers and body, because some servers echo a rejected API key. */
    secret_redact(L);
    lua_pushlstring(L, (const char *)r.p, reader_left(&r));
    secret_redact(L);
    t->await = NULL;
    await_free(a);
    return 3;
}

/* Returns the number of HTTP requests that the tasks of a VM are waiting for. Such a wait is
 * recognized by its `cancel` callback. */
static size_t calls_in_progress(const struct vm *vm)
{
    size_t count = 0;
    for (const struct task *t = vm->scripts->tasks; t != NULL; t = t->next) {
        count += t->vm == vm && t->await != NULL && t->await->cancel == cancel_call;
    }
    return count;
}

/* Starts an HTTP request. Each plugin has its own limit on concurrent requests, so a slow host
 * delays only that plugin. */
static int start_call(const struct vm *vm, struct http_call *call, struct await *a)
{
    const struct outgoing_sink *sink = &vm->scripts->outgoing;
    if (sink->call == NULL) {
        return error_set(&a->error, ERR_NOTREADY, "this node cannot send requests");
    }
    /* A plugin's request sets `own`, which exempts it from the concurrency limit that all scripts
     * share. `only` restricts the request to the URLs that the plugin is allowed to use. */
    call->own = vm->kind == VM_PLUGIN;
    call->only = vm->outgoing;
    if (call->own && calls_in_progress(vm) >= PLUGIN_OUTGOING_CALLS_MAX) {
        return error_set(&a->error, ERR_BUSY, "the plugin is already waiting for %d requests",
                         PLUGIN_OUTGOING_CALLS_MAX);
    }
    return sink->call(sink->arg, call, &a->number, &a->error);
}

static int retry_http(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return host_http(L);
}

int host_http(lua_State *L)
{
    struct task *t = task_current(L);
    const bool is_held = t->vm->scripts->gate >= GATE_WAITING || scripts_is_copy(t->vm->scripts);
    if (is_held && t->vm->kind != VM_SHIPPED && lua_isyieldable(L)) {
        return gate_hold_back(L, retry_http);
    }
    const char *headers[OUTGOING_HEADERS_MAX + 1] = { NULL };
    int header_count = lua_gettop(L) - 4;
    luaL_argcheck(L, header_count <= OUTGOING_HEADERS_MAX, 5, "too many headers");
    for (int i = 0; i < header_count; i++) {
        headers[i] = secret_or_string(L, 5 + i).data;
    }
    struct http_call call = { .method = luaL_checkstring(L, 1),
                              .url = luaL_checkstring(L, 2),
                              .timeout_ms = (unsigned)luaL_checkinteger(L, 3),
                              .headers = headers,
                              .has_body = !lua_isnil(L, 4),
                              .cb = on_reply };
    call.body = call.has_body ? secret_or_string(L, 4) : span_of("");
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "http cannot be called from inside a sort or gsub callback");
    }
    struct await *a = await_begin(L);
    call.arg = a;
    a->cancel = cancel_call;
    a->code = start_call(t->vm, &call, a);
    if (a->code != 0) {
        return await_error(L, a);
    }
    return await_yield(L, a, http_done);
}

void scripts_outgoing(struct scripts *s, const struct outgoing_sink *sink)
{
    s->outgoing = *sink;
    if (sink->hold_webhooks != NULL) {
        sink->hold_webhooks(sink->arg, s->gate != GATE_OPEN || scripts_is_copy(s));
    }
}

int node_webhooks(lua_State *L)
{
    struct vm *vm = script_vm(L);
    const struct outgoing_sink *sink = &vm->scripts->outgoing;
    buf_clear(&vm->scratch);
    if (sink->webhooks == NULL) {
        buf_put_str(&vm->scratch, "[]");
    } else {
        sink->webhooks(sink->arg, &vm->scratch);
    }
    lua_json_decode(L, buf_span(&vm->scratch));
    return 1;
}

int node_sign_webhook(lua_State *L)
{
    struct vm *vm = script_vm(L);
    const struct outgoing_sink *sink = &vm->scripts->outgoing;
    const char *name = luaL_checkstring(L, 1), *id = luaL_checkstring(L, 2);
    lua_Integer seconds = luaL_checkinteger(L, 3);
    struct span body;
    body.data = luaL_checklstring(L, 4, &body.len);
    buf_clear(&vm->scratch);
    if (sink->sign == NULL ||
        !sink->sign(sink->arg, name, id, (uint64_t)seconds, body, &vm->scratch)) {
        lua_pushnil(L);
    } else {
        lua_pushlstring(L, (const char *)vm->scratch.data, vm->scratch.len);
    }
    return 1;
}
