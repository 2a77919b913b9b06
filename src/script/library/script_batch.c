/* Sends several commands of a client script at once, so that the leader can put them into the same
 * log entry. */
#include <string.h>

#include "base/json.h"
#include "base/json_find.h"
#include "script/library/client_script.h"
#include "script/tasks/task.h"
#include "script/tasks/task_reason.h"

/* A batch of requests in one allocation, with the arguments stored after `requests`. The field
 * await->argv points to this allocation, so await_free() frees the batch. */
struct script_batch {
    struct await *await;
    size_t count, open;
    bool is_brief;
    struct request requests[];
};

void batch_put_rejection(struct buf *out, int code, const struct error *e)
{
    json_field_string(out, "message", span_of(e->message));
    json_field_string(out, "code", span_of(error_wire(code)));
    json_field_string(out, "hint", span_of(e->hint));
}

/* Appends the member `response` with what lua/node/scripts/write_count.lua reads of it. */
static void put_brief_response(struct buf *out, struct span response)
{
    struct span value;
    buf_put_str(out, ",\"response\":{");
    if (json_find(response, "order", &value)) {
        json_put_key(out, "order");
        buf_put(out, value.data, value.len);
    }
    /* This member is rare, and parsing the whole response for it would be slow. */
    if (memmem(response.data, response.len, "dry_run", strlen("dry_run")) != NULL &&
        json_find(response, "dry_run", &value)) {
        json_put_key(out, "dry_run");
        buf_put(out, value.data, value.len);
    }
    buf_put_u8(out, '}');
}

/* Appends the outcome of one command to the JSON list, and wakes the script after the last one. */
static void on_response(struct request *r, const struct answer *answer)
{
    struct script_batch *b = r->arg;
    struct await *a = b->await;
    json_put_comma(&a->json);
    buf_put_u8(&a->json, '{');
    json_field_int(&a->json, "position", r - b->requests + 1);
    if (answer->code != 0) {
        if (a->task != NULL) {
            task_reason_keep(a->task, answer);
        }
        batch_put_rejection(&a->json, answer->code, answer->error);
    } else if (answer->json.len > 0 && b->is_brief) {
        put_brief_response(&a->json, answer->json);
    } else if (answer->json.len > 0) {
        json_put_key(&a->json, "response");
        buf_put(&a->json, answer->json.data, answer->json.len);
    }
    buf_put_u8(&a->json, '}');
    if (--b->open > 0) {
        return;
    }
    buf_put_u8(&a->json, ']');
    if (a->json.failed) {
        a->code = error_set(&a->error, ERR_UNKNOWN, "out of memory for the responses");
    }
    await_ready(a);
}

/* Cancels the requests that have no response yet, because the script has ended. */
static void cancel_batch(struct scripts *s, struct await *a)
{
    /* batch_send() stored the batch in a->argv. */
    struct script_batch *b = (void *)a->argv;
    for (size_t i = 0; i < b->count; i++) {
        if (b->requests[i].impl != NULL) {
            s->sink.cancel(s->sink.service, &b->requests[i]);
        }
    }
}

size_t batch_count_words(lua_State *L, int list)
{
    luaL_checktype(L, list, LUA_TTABLE);
    size_t total = 0;
    for (lua_Integer i = 1; i <= (lua_Integer)lua_rawlen(L, list); i++) {
        luaL_argcheck(L, lua_rawgeti(L, list, i) == LUA_TTABLE, list, "expected lists of strings");
        size_t argc = lua_rawlen(L, -1);
        luaL_argcheck(L, argc >= 1 && argc <= REQUEST_ARGS_MAX, list,
                      "expected a command and at most 4,095 arguments");
        for (size_t k = 1; k <= argc; k++) {
            luaL_argcheck(L, lua_rawgeti(L, -1, (lua_Integer)k) == LUA_TSTRING, list,
                          "expected lists of strings");
            lua_pop(L, 1);
        }
        total += argc;
        lua_pop(L, 1);
    }
    return total;
}

/* The Lua continuation of send_batch(). It runs after all responses have arrived, and returns them
 * as a Lua list. */
static int return_responses(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return await_json(L, await_end(L), "[]");
}

int batch_send(lua_State *L)
{
    struct task *t = task_current(L);
    struct request_sink *sink = &t->vm->scripts->sink;
    size_t arguments = batch_count_words(L, 1), count = lua_rawlen(L, 1);
    luaL_argcheck(L, count > 0 && t->session != NULL, 1, "expected a client script's commands");
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "a command cannot be called from inside a sort or gsub callback");
    }
    struct await *a = await_new(t);
    /* One allocation holds the batch, then its requests, and then the arguments of all requests. */
    struct script_batch *b =
        mem_alloc(sizeof *b + count * sizeof *b->requests + arguments * sizeof(struct span));
    if (a == NULL || b == NULL) {
        mem_free(a);
        mem_free(b);
        return luaL_error(L, "out of memory");
    }
    *b = (struct script_batch){ .await = a, .count = count, .open = count };
    b->is_brief = lua_toboolean(L, 2);
    a->argv = (void *)b; /* await_free() frees a->argv, and therefore the whole batch. */
    a->cancel = cancel_batch;
    buf_put_u8(&a->json, '[');
    struct span *argv = (void *)(b->requests + count);
    /* The argument strings stay alive on the Lua stack until all responses have arrived. */
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, 1, (lua_Integer)i + 1);
        b->requests[i] = (struct request){ .argv = argv,
                                           .argc = lua_rawlen(L, -1),
                                           .user = t->user,
                                           .cb = on_response,
                                           .arg = b,
                                           .client = t->id,
                                           .seen_index = &t->session->seen_index };
        for (size_t k = 1; k <= b->requests[i].argc; k++, argv++) {
            lua_rawgeti(L, -1, (lua_Integer)k);
            argv->data = lua_tolstring(L, -1, &argv->len);
            lua_pop(L, 1);
        }
        lua_pop(L, 1);
    }
    t->await = a;
    for (size_t i = 0; i < count; i++) {
        sink->submit(sink->service, &b->requests[i]);
    }
    return await_yield(L, a, return_responses);
}
