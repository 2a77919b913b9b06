/* The routing table, which maps a method and a path to a handler. In a path pattern, `*` matches
 * one segment and `**` matches the rest of the path.
 *
 *   POST /v1/COMMAND       runs any command, with its arguments as a JSON object
 *   POST /v1/batch         runs several commands
 *   GET  /v1/events/...    runs a read command
 *   GET  /v1/reports/...   returns a report as a CSV file
 *   GET  /, /page/...      serves the web pages and their files
 *   /shop/...              the guest API, which has its own table (http_shop.c)
 *
 * A handler receives the decoded wildcard matches and must complete the exchange, either
 * immediately or later. */
#include <string.h>

#include "base/json_read.h"
#include "net/http/connection/http_conn.h"
#include "net/http/endpoints/http_map.h"
#include "net/http/endpoints/http_ticket.h"
#include "net/http/reading/named_arguments.h"

struct route;
typedef void (*route_fn)(struct http_exchange *x, const struct route *r, const struct span *parts);

struct route {
    const char *method, *path;
    route_fn run;
    const char *command; /* For run_read and run_report: the command to run. */
    /* For run_read: a callback that converts the command's result. If the callback is NULL, the
     * result is sent unchanged. */
    exchange_result_fn on_result;
    const char *file;                         /* For run_page: the file to serve. */
    void (*handler)(struct http_exchange *x); /* For run_plain: the handler. */
    void (*event_handler)(struct http_exchange *x, struct span event); /* For run_event. */
};

/* ---- Commands ----------------------------------------------------------------------------- */

static void on_command_result(struct http_exchange *x, const struct answer *a)
{
    bool has_idempotency_key = http_request_field(&x->in, "idempotency-key", 0).data != NULL;
    if (a->code == 0) {
        respond_json(x, a->json);
    } else {
        respond_problem(x, problem_status(a->error, has_idempotency_key), a->error, a->fields);
    }
}

/* Handles POST /v1/COMMAND by submitting the command with the arguments in the JSON body. */
static void run_command(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    char key[ID_BYTES_MAX + 1];
    size_t key_len;
    struct span body;
    (void)r;
    if (read_idempotency_key(x, key, &key_len) && read_json_body(x, &body) &&
        args_from_json(x, parts[0], body, span_make(key, key_len))) {
        /* If the command is unknown, the service returns the error. */
        exchange_submit(x, on_command_result);
    }
}

static void run_plain(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    (void)parts;
    r->handler(x);
}

/* ---- Reads -------------------------------------------------------------------------------- */

/* Handles a GET route by running its read command, with the path wildcards and the query string as
 * arguments. */
static void run_read(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    size_t wildcard_count = 0;
    for (const char *star = r->path; (star = strchr(star, '*')) != NULL; star++) {
        wildcard_count++;
    }
    if (args_from_query(x, r->command, parts, wildcard_count)) {
        exchange_submit(x, r->on_result != NULL ? r->on_result : on_read_result);
    }
}

/* Sends a report's result as a CSV file. With --csv, the result is a single JSON string that
 * contains the file's text. */
static void on_report_result(struct http_exchange *x, const struct answer *a)
{
    if (a->code != 0) {
        respond_problem(x, 0, a->error, a->fields);
        return;
    }
    struct json_scan scan;
    json_scan_init(&scan, a->json);
    if (json_next(&scan) == JSON_STRING) {
        response_add_header(x, "Content-Disposition", "attachment");
        respond(x, 200, "text/csv; charset=utf-8", scan.text);
    } else {
        /* The result is always a valid JSON string. The scan fails only if memory runs out. */
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    }
    json_scan_free(&scan);
}

/* Serves a report under /v1/reports by running the route's command with --csv. */
static void run_report(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    if (args_from_query(x, r->command, parts, 0)) {
        arg_list_add(&x->args, span_of("--csv"));
        exchange_submit(x, on_report_result);
    }
}

static void run_event(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    r->event_handler(x, parts[0]);
}

static void run_page(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    page_serve(x, r->file != NULL ? span_of(r->file) : parts[0]);
}

static void run_ticket_image(struct http_exchange *x, const struct route *r,
                             const struct span *parts)
{
    (void)r;
    ticket_image_serve(x, parts[0]);
}

/* ---- The table ---------------------------------------------------------------------------- */

/* The first matching route handles the request. */
static const struct route routes[] = {
    { "GET", "/v1/events", run_read, .command = "events" },
    { "GET", "/v1/events/*", run_read, .command = "event" },
    { "GET", "/v1/events/*/seats", run_read, .command = "seats" },
    { "GET", "/v1/events/*/prices", run_read, .command = "prices" },
    { "GET", "/v1/events/*/stream", run_event, .event_handler = http_stream_open },
    { "GET", "/v1/events/*/map", run_event, .event_handler = http_map_serve },
    { "GET", "/v1/events/*/map/stream", run_event, .event_handler = http_map_stream_open },
    { "GET", "/v1/orders/*", run_read, .command = "order" },
    { "GET", "/v1/orders/*/ticket.svg", run_read, .command = "order",
      .on_result = on_ticket_result },
    { "GET", "/v1/reports/takings.csv", run_report, .command = "usher:takings" },
    { "GET", "/v1/reports/sales.csv", run_report, .command = "usher:sales" },
    { "GET", "/v1/reports/tax.csv", run_report, .command = "usher:tax" },
    { "GET", "/v1/reports/journal.csv", run_report, .command = "usher:journal" },
    { "GET", "/v1/reports/liabilities.csv", run_report, .command = "usher:liabilities" },
    { "POST", "/v1/batch", run_plain, .handler = http_batch_run },
    { "POST", "/v1/*", .run = run_command },
    { "GET", "/openapi.json", run_plain, .handler = openapi_serve },
    { "GET", "/llms.txt", run_plain, .handler = llms_serve },
    { "GET", "/livez", run_plain, .handler = monitoring_live },
    { "GET", "/readyz", run_plain, .handler = monitoring_ready },
    { "GET", "/metrics", run_plain, .handler = monitoring_metrics },
    { "GET", "/shop/**", run_plain, .handler = shop_serve },
    { "POST", "/shop/**", run_plain, .handler = shop_serve },
    { "GET", "/", run_page, .file = "shop.html" },
    { "GET", "/events/*", run_page, .file = "shop.html" },
    { "GET", "/orders/*", run_page, .file = "shop.html" },
    { "GET", "/t/*", run_page, .file = "shop.html" },
    { "GET", "/t/*/qr.svg", .run = run_ticket_image },
    { "POST", "/", run_plain, .handler = page_redirect },
    { "POST", "/events/*", run_plain, .handler = page_redirect },
    { "POST", "/orders/*", run_plain, .handler = page_redirect },
    { "GET", "/events/*/", run_page, .file = "shop.html" },
    { "GET", "/orders/*/", run_page, .file = "shop.html" },
    { "GET", "/staff", run_page, .file = "staff.html" },
    { "GET", "/staff/", run_page, .file = "staff.html" },
    { "GET", "/staff/**", run_page, .file = "staff.html" },
    { "GET", "/embed.js", run_page, .file = "embed.js" },
    { "GET", "/page/**", .run = run_page },
};
#define ROUTES_COUNT (sizeof routes / sizeof routes[0])

/* Percent-decodes the path segments that matched wildcards, and calls the route's handler with
 * them. */
static void run(struct http_exchange *x, const struct route *r,
                struct span parts[PATH_WILDCARDS_MAX])
{
    struct buf decoded[PATH_WILDCARDS_MAX] = { BUF_INIT, BUF_INIT };
    bool ok = true;
    for (size_t i = 0; i < PATH_WILDCARDS_MAX; i++) {
        /* `false`: in a path, a plus sign does not stand for a space. */
        ok = ok && percent_decode(parts[i], false, &decoded[i]);
        parts[i] =
            span_make(decoded[i].data != NULL ? (const char *)decoded[i].data : "", decoded[i].len);
    }
    if (ok) {
        r->run(x, r, parts);
    } else {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    }
    for (size_t i = 0; i < PATH_WILDCARDS_MAX; i++) {
        buf_free(&decoded[i]);
    }
}

/* Responds to a request that matches no route. If the path is unknown, the status is 404. If the
 * path exists for other methods, the response lists those methods. */
static void respond_unmatched(struct http_exchange *x)
{
    struct span parts[PATH_WILDCARDS_MAX];
    bool has_get = false, has_post = false;
    for (size_t i = 0; i < ROUTES_COUNT; i++) {
        if (path_matches(routes[i].path, x->in.path, parts)) {
            has_get = has_get || strcmp(routes[i].method, "GET") == 0;
            has_post = has_post || strcmp(routes[i].method, "POST") == 0;
        }
    }
    respond_no_route(x, has_get, has_post);
}

void route_dispatch(struct http_exchange *x)
{
    if (x->metrics_only && !span_is(x->in.path, "/metrics")) {
        respond_error(x, 0, ERR_NOPERM, "use another key", "this key may only read /metrics");
        return;
    }
    for (size_t i = 0; i < ROUTES_COUNT; i++) {
        struct span parts[PATH_WILDCARDS_MAX] = { { "", 0 }, { "", 0 } };
        if (path_matches(routes[i].path, x->in.path, parts) &&
            method_matches(x, routes[i].method)) {
            run(x, &routes[i], parts);
            return;
        }
    }
    respond_unmatched(x);
}
