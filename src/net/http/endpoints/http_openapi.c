/* Serves /openapi.json and its plain-text summary, /llms.txt. Both describe the commands of this
 * node, including those of its policy and its scripts.
 *
 * A background thread builds the OpenAPI document, and the server caches it until the registry
 * changes. The default is OpenAPI 3.1, because few tools read 3.2 yet. */
#include "command/command_openapi.h"
#include "net/http/connection/http_conn.h"

/* Identifies a cached document. The background job gets this struct at the start of its input. */
struct document_key {
    uint64_t registry_changes;
    uint64_t streams; /* 1 for OpenAPI 3.2, which can describe event streams, and 0 for 3.1. */
};

/* Builds the OpenAPI document on a background thread. w->in holds a struct document_key, followed
 * by the input for command_openapi_build(). */
static void build_document(struct http_work *w)
{
    size_t skip = sizeof(struct document_key);
    if (w->in.failed) {
        (void)error_set(&w->error, ERR_NOMEM, "out of memory");
        return;
    }
    struct span input = span_make((const char *)w->in.data + skip, w->in.len - skip);
    (void)command_openapi_build(input, &w->out, &w->error);
}

/* Sends the finished document and caches it. `x` is NULL if the client has disconnected. */
static void document_built(struct http_work *w, struct http_exchange *x)
{
    if (w->error.code == 0) {
        struct span key = span_make((const char *)w->in.data, sizeof(struct document_key));
        response_cache_put(&w->server->openapi, key, buf_span(&w->out), UINT64_MAX);
    }
    if (x != NULL && w->error.code != 0) {
        respond_problem(x, 0, &w->error, SPAN_EMPTY);
    } else if (x != NULL) {
        respond_json(x, buf_span(&w->out));
    }
}

/* The document is built on a background thread, and cached until the set of commands changes. */
void openapi_serve(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    const struct registry *r = service_registry(h->o.service);
    struct span cached;
    const struct document_key key = { .registry_changes = registry_changes(r),
                                      .streams = span_is(x->in.query, "version=3.2") };
    if (!key.streams && x->in.query.len > 0 && !span_is(x->in.query, "version=3.1")) {
        respond_error(x, 0, ERR_BADARG, "use ?version=3.1 or ?version=3.2",
                      "this version of OpenAPI is not supported");
        return;
    }
    if (response_cache_get(&h->openapi, span_make((const char *)&key, sizeof key), 0, &cached)) {
        respond_json(x, cached);
        return;
    }
    struct http_work *w = http_work_new(x, build_document, document_built);
    if (w != NULL) {
        const char *url = h->o.web != NULL && h->o.web->url != NULL ? h->o.web->url : "/";
        buf_put(&w->in, &key, sizeof key);
        command_openapi_input(r, url, key.streams, &w->in);
        http_work_start(w);
    }
}

static const char llms_introduction[] =
    "# Usher\n\n"
    "> A seat reservation service with a JSON API over HTTP. /openapi.json has the details.\n\n"
    "Run a command with POST /v1/COMMAND, Content-Type: application/json, and the arguments as one "
    "object. Below, [] marks a list and ? an optional argument.\n"
    "Read with GET /v1/events, /v1/events/ID, /v1/events/ID/seats, /v1/events/ID/prices and "
    "/v1/orders/ID.\n"
    "POST /v1/batch accepts [{\"command\":...,\"arguments\":{...},\"key\":...}].\n"
    "To sell seats, `hold` them, let the customer pay, and `confirm` the order. Send an "
    "Idempotency-Key with each write. If no response arrives, repeat the request with the same "
    "key; "
    "it takes effect only once.\n"
    "An error is a JSON object with `code` and `detail`. It may suggest other seats in "
    "`free_nearby` or `possible`.\n\n## Commands\n\n";

void llms_serve(struct http_exchange *x)
{
    const struct registry *r = service_registry(x->conn->server->o.service);
    struct buf b = BUF_INIT;
    buf_put_str(&b, llms_introduction);
    for (size_t i = 0; i < registry_count(r); i++) {
        const struct command_def *def = registry_at(r, i);
        if (def->console_only) {
            continue;
        }
        buf_printf(&b, "- `%s`", def->name);
        for (size_t k = 0; k < def->args_count; k++) {
            const struct arg_def *a = &def->args[k];
            /* The suffix "[]" marks a repeating argument, and "?" an optional one. */
            bool needed = !a->option && !a->optional && a->dflt == NULL;
            buf_printf(&b, " %s%s%s", a->name, a->many ? "[]" : "", needed ? "" : "?");
        }
        buf_printf(&b, ": %s\n", def->summary != NULL ? def->summary : "");
    }
    respond_buf(x, 200, "text/plain; charset=utf-8", &b);
}

void api_index_serve(struct http_exchange *x)
{
    /* The links are relative, because a proxy may serve the node below a path. */
    static const char page[] =
        "<!doctype html>\n<html lang=\"en\">\n<title>Usher</title>\n<h1>Usher</h1>\n"
        "<p>This is a seat reservation node. Programs send it commands at /v1/COMMAND.\n"
        "<p>The API has a <a href=\"llms.txt\">summary</a> and an "
        "<a href=\"openapi.json\">OpenAPI description</a>.\n";
    respond(x, 200, "text/html; charset=utf-8", span_of(page));
}
