#include "policy/trial/rehearse_lines.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "policy/engine/engine.h"
#include "sandbox/blame.h"

/* Watching lines takes CPU time, which must not push a long request over its limit. */
#define STEPS_MAX 20000

static void add_line(struct lines_run *l, const lua_Debug *at)
{
    char where[SANDBOX_WHERE_BYTES];
    uint64_t key = hash64_seed(at->short_src, strlen(at->short_src), (uint64_t)at->currentline);
    if (number_map_get(&l->known, key) == 0) {
        l->json.failed |= !number_map_add(&l->known, key, 1);
        (void)snprintf(where, sizeof where, "%s:%d", at->short_src, at->currentline);
        buf_put_str(&l->json, l->json.len > 0 ? "," : "");
        json_put_string(&l->json, span_of(where));
    }
}

/* Built-in commands use the other libraries too, so a line of those shows nothing about a policy.
 */
static bool is_policy_file(const char *name)
{
    return !blame_is_builtin(name) || strncmp(name, "usher/rules", strlen("usher/rules")) == 0 ||
           strcmp(name, "usher/scores.lua") == 0;
}

static void on_line(lua_State *L, lua_Debug *event, void *arg)
{
    struct lines_run *l = arg;
    if (event->event != LUA_HOOKLINE || lua_getinfo(L, "S", event) == 0) {
        return;
    }
    l->has_run |= is_policy_file(event->short_src);
    if (l->lists && !blame_is_builtin(event->short_src)) {
        add_line(l, event);
    }
    if (++l->steps == STEPS_MAX || (l->has_run && !l->lists)) {
        sandbox_of(L)->on_line = NULL;
        sandbox_check_soon(sandbox_of(L)); /* This installs the hook again, without lines. */
    }
}

void lines_run_begin(struct lines_run *l, struct policy *p)
{
    l->has_run = false;
    l->steps = 0;
    p->sb.on_line = on_line;
    p->sb.on_line_arg = l;
}

void lines_run_end(struct policy *p) { p->sb.on_line = NULL; }

void lines_run_put(const struct lines_run *l, struct buf *json)
{
    json_put_key(json, "lines_run");
    buf_put_u8(json, '[');
    buf_put(json, l->json.data, l->json.len);
    buf_put_u8(json, ']');
    json->failed |= l->json.failed;
}

void lines_run_free(struct lines_run *l)
{
    number_map_clear(&l->known);
    buf_free(&l->json);
}
