/* The routing table, which maps a method and a path to a handler. In a path pattern, `*` matches
 * one segment and `**` matches the rest of the path.
 *
 *   POST /v1/COMMAND       runs any command, with its arguments as a JSON object
 *   POST /v1/batch         runs several commands
 *   GET  /v1/events/...    runs a read command
 *   GET  /, /page/...      serves the web pages and their files
 *   /shop/...              the guest API, which has its own table (http_shop.c)
 *
 * A handler receives the decoded wildcard matches and must complete the exchange, either
 * immediately or later. */
#include <string.h>

#include "net/http/connection/http_conn.h"
#include "net/http/endpoints/http_stream.h"
#include "net/http/reading/named_arguments.h"

struct route;
typedef void (*route_fn)(struct http_exchange *x, const struct route *r, const struct span *parts);

struct route {
    const char *method, *path;
    route_fn run;
    const char *command; /* For run_read: the command to run. */
    /* For run_read: converts the command's result. If NULL, it is sent unchanged. */
    exchange_answer_fn answered;
    const char *file;                        /* For run_page: the file to serve. */
    void (*answer)(struct http_exchange *x); /* For run_plain: the handler. */
};

/* ---- Commands ----------------------------------------------------------------------------- */

static void command_answered(struct http_exchange *x, const struct answer *a)
{
    bool has_key = http_request_field(&x->in, "idempotency-key", 0).data != NULL;
    if (a->code == 0) {
        answer_json(x, a->json);
    } else {
        answer_problem(x, problem_status(a->error, has_key), a->error, a->fields);
    }
}

static void run_command(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    char key[ID_BYTES_MAX + 1];
    size_t key_len;
    struct span body;
    (void)r;
    if (request_key(x, key, &key_len) && json_body(x, &body) &&
        words_of_json(x, parts[0], body, span_make(key, key_len))) {
        exchange_ask(x, command_answered); /* The service also reports an unknown command. */
    }
}

/* Runs a handler that does not use the path's wildcard matches. */
static void run_plain(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    (void)parts;
    r->answer(x);
}

/* ---- Reads -------------------------------------------------------------------------------- */

static void run_read(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    size_t count = 0;
    for (const char *star = r->path; (star = strchr(star, '*')) != NULL; star++) {
        count++;
    }
    if (words_of_query(x, r->command, parts, count)) {
        exchange_ask(x, r->answered != NULL ? r->answered : read_answered);
    }
}

static void run_stream(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    (void)r;
    http_stream_open(x, parts[0]);
}

static void run_page(struct http_exchange *x, const struct route *r, const struct span *parts)
{
    page_answer(x, r->file != NULL ? span_of(r->file) : parts[0]);
}

/* ---- The table ---------------------------------------------------------------------------- */

/* The first matching route handles the request. */
static const struct route routes[] = {
    { "GET", "/v1/events", run_read, .command = "events" },
    { "GET", "/v1/events/*", run_read, .command = "event" },
    { "GET", "/v1/events/*/seats", run_read, .command = "seats" },
    { "GET", "/v1/events/*/prices", run_read, .command = "prices" },
    { "GET", "/v1/events/*/stream", .run = run_stream },
    { "GET", "/v1/orders/*", run_read, .command = "order" },
    { "GET", "/v1/orders/*/ticket.svg", run_read, .command = "order", .answered = ticket_answered },
    { "POST", "/v1/batch", run_plain, .answer = http_batch_run },
    { "POST", "/v1/*", .run = run_command },
    { "GET", "/openapi.json", run_plain, .answer = openapi_answer },
    { "GET", "/llms.txt", run_plain, .answer = llms_answer },
    { "GET", "/livez", run_plain, .answer = monitoring_live },
    { "GET", "/readyz", run_plain, .answer = monitoring_ready },
    { "GET", "/metrics", run_plain, .answer = monitoring_metrics },
    { "GET", "/shop/**", run_plain, .answer = shop_answer },
    { "POST", "/shop/**", run_plain, .answer = shop_answer },
    { "GET", "/", run_page, .file = "shop.html" },
    { "GET", "/events/*", run_page, .file = "shop.html" },
    { "GET", "/orders/*", run_page, .file = "shop.html" },
    { "POST", "/", run_plain, .answer = page_redirect },
    { "POST", "/events/*", run_plain, .answer = page_redirect },
    { "POST", "/orders/*", run_plain, .answer = page_redirect },
    { "GET", "/events/*/", run_page, .file = "shop.html" },
    { "GET", "/orders/*/", run_page, .file = "shop.html" },
    { "GET", "/staff", run_page, .file = "staff.html" },
    { "GET", "/staff/", run_page, .file = "staff.html" },
    { "GET", "/staff/**", run_page, .file = "staff.html" },
    { "GET", "/embed.js", run_page, .file = "embed.js" },
    { "GET", "/page/**", .run = run_page },
};
#define ROUTES_COUNT (sizeof routes / sizeof routes[0])

static void run(struct http_exchange *x, const struct route *r, struct span parts[PATH_STARS_MAX])
{
    struct buf decoded[PATH_STARS_MAX] = { BUF_INIT, BUF_INIT };
    bool well = true;
    for (size_t i = 0; i < PATH_STARS_MAX; i++) {
        well = well && percent_decode(parts[i], false, &decoded[i]);
        parts[i] =
            span_make(decoded[i].data != NULL ? (const char *)decoded[i].data : "", decoded[i].len);
    }
    if (well) {
        r->run(x, r, parts);
    } else {
        answer_fail(x, 0, ERR_NOMEM, "try again", "out of memory");
    }
    for (size_t i = 0; i < PATH_STARS_MAX; i++) {
        buf_free(&decoded[i]);
    }
}

static void answer_methods(struct http_exchange *x)
{
    struct span parts[PATH_STARS_MAX];
    bool reads = false, writes = false;
    for (size_t i = 0; i < ROUTES_COUNT; i++) {
        if (path_fits(routes[i].path, x->in.path, parts)) {
            reads = reads || strcmp(routes[i].method, "GET") == 0;
            writes = writes || strcmp(routes[i].method, "POST") == 0;
        }
    }
    answer_no_route(x, reads, writes);
}

void route_dispatch(struct http_exchange *x)
{
    for (size_t i = 0; i < ROUTES_COUNT; i++) {
        struct span parts[PATH_STARS_MAX] = { { "", 0 }, { "", 0 } };
        if (path_method(x, routes[i].method) && path_fits(routes[i].path, x->in.path, parts)) {
            run(x, &routes[i], parts);
            return;
        }
    }
    answer_methods(x);
}
