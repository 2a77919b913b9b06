/* Reports the state of this node's plugins to `doctor`, to the other nodes and to Prometheus. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "sandbox/lua_json.h"
#include "script/hooks/hooks.h"
#include "script/plugins/plugin_host.h"

/* How long a plugin is reported as failing after one of its routes failed, or after it was
 * restarted for lack of memory. */
#define RECENT_MS (15 * 60 * 1000)

/* Receives one problem. `kind` is one of the PLUGIN_* flags of cluster.h. */
typedef void (*problem_fn)(void *arg, const char *plugin, unsigned kind, const char *text);

struct problem_visit {
    problem_fn fn;
    void *arg;
    const char *plugin;
};

/* Formats the description of a plugin's problem, and passes it to the callback in `v`. */
__attribute__((format(printf, 3, 4))) static void report(const struct problem_visit *v,
                                                         unsigned kind, const char *fmt, ...)
{
    char text[2 * ERROR_MESSAGE_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    v->fn(v->arg, v->plugin, kind, text);
}

static void report_timer(void *arg, const char *label, const char *error)
{
    report(arg, PLUGIN_FAILING, "%s failed: %s", label, error);
}

static void report_running(struct problem_visit *v, const struct vm *vm, uint64_t now_ms)
{
    const struct plugin_instance *p = vm->plugin;
    if (p->missing_secrets[0] != 0) {
        report(v, PLUGIN_LACKS_SECRET, "the profile lacks these secrets: %s", p->missing_secrets);
    }
    for (size_t i = 0; i < p->routes_count; i++) {
        const struct plugin_route *route = &p->routes[i];
        if (route->failures > 0 && now_ms < route->failed_ms + RECENT_MS) {
            report(v, PLUGIN_FAILING, "%s failed %llu times, last with: %s", route->label,
                   (unsigned long long)route->failures, route->last_error);
        }
        if (failure_streak_counts(&route->streak, now_ms) &&
            strcmp(strrchr(route->label, '/'), "/pay") == 0) {
            report(v, PLUGIN_FAILS_BUYERS, "%s has failed for the last buyers: %s", route->label,
                   route->last_error);
        }
    }
    hooks_each_failing(vm, report_timer, v);
}

static void each_problem(const struct scripts *s, problem_fn fn, void *arg)
{
    uint64_t now_ms = s->env->ops->mono_ms(s->env);
    for (const struct plugin_slot *slot = s->plugins->slots; slot != NULL; slot = slot->next) {
        struct problem_visit v = { fn, arg, slot->name };
        if (slot->exhausted_ms != 0 && now_ms < slot->exhausted_ms + RECENT_MS) {
            report(&v, PLUGIN_FAILING, "it was restarted because it reached its memory limit");
        }
        if (slot->vm != NULL) {
            report_running(&v, slot->vm, now_ms);
        } else {
            report(&v, PLUGIN_NOT_LOADED, "it failed to load: %s", slot->error);
        }
    }
}

static void add_flag(void *arg, const char *plugin, unsigned kind, const char *text)
{
    (void)plugin, (void)text;
    *(uint64_t *)arg |= kind;
}

uint64_t scripts_plugin_flags(const struct scripts *s)
{
    uint64_t flags = 0;
    each_problem(s, add_flag, &flags);
    return flags;
}

/* Appends a problem to the list on top of the stack of the Lua state `arg`. MAY_RAISE */
static void append_problem(void *arg, const char *plugin, unsigned kind, const char *text)
{
    lua_State *L = arg;
    lua_createtable(L, 0, 3);
    script_set_string(L, "plugin", plugin);
    script_set_string(L, "text", text);
    script_set_string(L, "kind",
                      kind == PLUGIN_NOT_LOADED     ? "not_loaded"
                      : kind == PLUGIN_LACKS_SECRET ? "lacks_secret"
                      : kind == PLUGIN_FAILS_BUYERS ? "fails_buyers"
                                                    : "failing");
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

int node_plugin_problems(lua_State *L)
{
    lua_newtable(L);
    each_problem(script_vm(L)->scripts, append_problem, L);
    lua_json_mark_list(L);
    return 1;
}

/* ---- Metrics --------------------------------------------------------------------------------- */

/* Appends Prometheus samples for each plugin route: its total time if `seconds` is true, and
 * otherwise its request counts. Plugin names and route paths need no escaping in a label. */
static void put_route_metrics(const struct scripts *s, struct buf *out, bool seconds)
{
    for (const struct plugin_slot *slot = s->plugins->slots; slot != NULL; slot = slot->next) {
        const struct plugin_instance *p = slot->vm != NULL ? slot->vm->plugin : NULL;
        for (size_t i = 0; p != NULL && i < p->routes_count; i++) {
            const struct plugin_route *route = &p->routes[i];
            if (seconds) {
                buf_printf(out, "usher_route_seconds_total{plugin=\"%s\",route=\"%s\"} %.6f\n",
                           slot->name, route->label, (double)route->busy_ns / 1e9);
                continue;
            }
            /* responses[0] counts the 2xx responses, responses[1] the 3xx responses, and so on. */
            for (int k = 0; k < STATUS_CLASSES; k++) {
                buf_printf(out,
                           "usher_route_requests_total{plugin=\"%s\",route=\"%s\",status=\"%dxx\"} "
                           "%llu\n",
                           slot->name, route->label, k + 2,
                           (unsigned long long)route->responses[k]);
            }
        }
    }
}

void plugin_metrics_write(const struct scripts *s, struct buf *out)
{
    buf_put_str(out, "# HELP usher_route_requests_total Requests to the routes of plugins, by "
                     "class of status.\n# TYPE usher_route_requests_total counter\n");
    put_route_metrics(s, out, /*seconds=*/false);
    buf_put_str(out, "# HELP usher_route_seconds_total Time that the routes of plugins took, "
                     "including their waits.\n# TYPE usher_route_seconds_total counter\n");
    put_route_metrics(s, out, /*seconds=*/true);
    buf_put_str(out, "# HELP usher_plugin_memory_bytes Memory of a plugin's routes, jobs and "
                     "timers.\n# TYPE usher_plugin_memory_bytes gauge\n");
    for (const struct plugin_slot *slot = s->plugins->slots; slot != NULL; slot = slot->next) {
        buf_printf(out, "usher_plugin_memory_bytes{plugin=\"%s\"} %zu\n", slot->name,
                   slot->vm != NULL ? slot->vm->sandbox.memory_bytes : 0);
    }
}
