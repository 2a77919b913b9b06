/* Maps a method and a path to a handler, and states who may reach it and until which load.
 * Plugins declare their own routes, which the rows for /x/ lead to. */
#include "net/http/http_routes.h"

#include <stdio.h>
#include <string.h>

#include "base/json_read.h"
#include "base/program.h"
#include "net/http/endpoints/http_map.h"
#include "net/http/reading/named_arguments.h"

static void on_command_result(struct http_exchange *x, const struct answer *a)
{
    respond_json(x, a->json);
}

static void run_command(struct http_exchange *x)
{
    char key[ID_BYTES_MAX + 1];
    size_t key_len;
    struct span name = x->match->name != NULL ? span_of(x->match->name) : path_id(x);
    if (read_idempotency_key(x, key, &key_len) &&
        args_from_json(x, name, span_make(key, key_len))) {
        exchange_run(x, on_command_result);
    }
}

void route_run_read(struct http_exchange *x)
{
    if (route_args(x)) {
        exchange_submit(x, on_read_result);
    }
}

/* With --csv, a report's result is one JSON string with the file's text. */
static void on_report_result(struct http_exchange *x, const struct answer *a)
{
    struct json_scan scan;
    json_scan_init(&scan, a->json);
    if (json_next(&scan) == JSON_STRING) {
        response_add_header(x, "Content-Disposition", "attachment");
        respond(x, 200, "text/csv; charset=utf-8", scan.text);
    } else {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    }
    json_scan_free(&scan);
}

/* Serves /v1/reports/NAME.csv. A report is a built-in node command with the option --csv. */
static void run_report(struct http_exchange *x)
{
    static const char suffix[] = ".csv";
    char name[ID_BYTES_MAX] = "";
    struct span file = path_id(x);
    size_t len = file.len > strlen(suffix) ? file.len - strlen(suffix) : 0;
    if (len < sizeof name - strlen(COMMAND_QUALIFIER) &&
        span_is(span_make(file.data + len, file.len - len), suffix)) {
        (void)snprintf(name, sizeof name, COMMAND_QUALIFIER "%.*s", (int)len, file.data);
    }
    const struct command_def *def = registry_find(exchange_registry(x), span_of(name));
    bool is_report = false;
    for (size_t i = 0; def != NULL && def->kind == COMMAND_NODE && i < def->args_count; i++) {
        is_report = is_report || strcmp(def->args[i].name, "csv") == 0;
    }
    if (!is_report) {
        respond_no_route(x, /*has_get=*/false, /*has_post=*/false);
        return;
    }
    buf_clear(&x->path_id); /* The file's name is no argument. */
    if (args_from_query(x, name)) {
        arg_list_add(&x->args, span_of("--csv"));
        exchange_run(x, on_report_result);
    }
}

#define API .login = true, .shed = LOAD_FULL

static const struct http_route routes[] = {
    { "GET", "/v1/events", route_run_read, "events", API },
    { "GET", "/v1/events/*", route_run_read, "event", API },
    { "GET", "/v1/events/*/seats", route_run_read, "seats", API },
    { "GET", "/v1/events/*/prices", route_run_read, "prices", API },
    { "GET", "/v1/events/*/stream", http_stream_open, API },
    { "GET", "/v1/events/*/map", http_map_serve, API },
    { "GET", "/v1/events/*/map/stream", http_map_stream_open, API },
    { "GET", "/v1/orders/*", route_run_read, "order", API },
    { "GET", "/v1/reports/*", run_report, API },
    { "POST", "/v1/batch", http_batch_run, API },
    /* The staff page sends this before it shows the login form. */
    { "POST", "/v1/whoami", run_command, "whoami", .login = true },
    { "POST", "/v1/*", run_command, API },
    { NULL, "/v1/**", API },

    { NULL, "/x/*/page/**", .shed = LOAD_DOUBLE },
    { NULL, "/x/**", .shed = LOAD_FULL },

    /* It is below /page/, which every proxy passes on. */
    { "GET", "/page/proof/*", .run = monitoring_proof },

    { "GET", "/openapi.json", .run = openapi_serve },
    { "GET", "/llms.txt", .run = llms_serve },
    { "GET", "/livez", .run = monitoring_live },
    { "GET", "/readyz", .run = monitoring_ready },
    { "GET", "/metrics", monitoring_metrics, .login = true },
    { 0 },
};

/* These follow `routes` in a program that adds no pages. */
static const struct http_route without_pages[] = {
    { "GET", "/", .run = api_index_serve },
    { 0 },
};

/* Returns the row after `r`, or NULL after the last one. */
static const struct http_route *next_route(const struct http_route *r)
{
    if ((++r)->path != NULL) {
        return r;
    }
    if (r != &routes[sizeof routes / sizeof routes[0] - 1]) {
        return NULL;
    }
    return this_program.http != NULL ? this_program.http->routes : without_pages;
}

void route_find(struct http_exchange *x)
{
    static const struct http_route nowhere = { .path = "" };
    struct span id = SPAN_EMPTY;
    x->match = &nowhere;
    char initial = x->in.path.len > 1 ? x->in.path.data[1] : 0;
    for (const struct http_route *r = routes; r != NULL; r = next_route(r)) {
        struct span wildcard;
        /* No row starts with a wildcard, so the letter after the slash rules out most of them. */
        if (r->path[1] != initial || !path_matches(r->path, x->in.path, &wildcard)) {
            continue;
        }
        bool has_method = r->method != NULL && method_matches(x, r->method);
        if (has_method || x->match == &nowhere) {
            x->match = r;
            id = r->method != NULL ? wildcard : SPAN_EMPTY;
        }
        if (has_method) {
            break;
        }
    }
    (void)percent_decode(id, /*plus_is_space=*/false, &x->path_id);
}

bool route_allows(struct http_exchange *x)
{
    const struct http_route *match = x->match;
    if (match->run != NULL && (match->method == NULL || method_matches(x, match->method))) {
        return true;
    }
    bool has_get = false, has_post = false;
    for (const struct http_route *r = routes; r != NULL; r = next_route(r)) {
        if (r->method != NULL && path_matches(r->path, x->in.path, NULL)) {
            has_get = has_get || strcmp(r->method, "GET") == 0;
            has_post = has_post || strcmp(r->method, "POST") == 0;
        }
    }
    respond_no_route(x, has_get, has_post);
    return false;
}

bool route_args(struct http_exchange *x) { return args_from_query(x, x->match->name); }

bool route_owns_folder(struct span path)
{
    for (const struct http_route *r = routes; r != NULL; r = next_route(r)) {
        const char *slash = strchr(r->path + 1, '/');
        if (slash != NULL && path_is_below(path, span_make(r->path, (size_t)(slash - r->path)))) {
            return true;
        }
    }
    return false;
}

void route_dispatch(struct http_exchange *x)
{
    if (x->metrics_only && x->match->run != monitoring_metrics) {
        respond_error(x, 0, ERR_NOPERM, "use another key", "this key may only read /metrics");
    } else if (x->path_id.failed) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    } else if (x->match->admits != NULL ? x->match->admits(x) : route_allows(x)) {
        x->match->run(x);
    }
}
