/* Private declarations of the HTTP server. Only its own files, the additions to it
 * (http_routes.h) and tests include this header.
 *
 * An exchange is one request and its response. A connection keeps its exchanges in arrival order.
 * They may complete in any order, but their responses are sent in arrival order. The first exchange
 * writes directly to conn->out, and the others buffer their responses until they are first.
 *
 * Invariants:
 *   1. Responses are sent in the order of the requests.
 *   2. An exchange is freed when its complete response has moved to conn->out, or when the
 *      connection closes. In the second case, its request is canceled in the service first.
 *   3. No new request is started while pending requests or output exceed the connection's limits.
 *   4. Nothing is parsed after a request that was rejected before its body was read. */
#ifndef USHER_NET_HTTP_CONN_H
#define USHER_NET_HTTP_CONN_H

#include "base/buf.h"
#include "base/env.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/queue.h"
#include "command/answer_facts.h"
#include "net/http/connection/response_cache.h"
#include "net/http/guard/limiter.h"
#include "net/http/http.h"
#include "net/http/reading/arg_list.h"
#include "net/http/reading/http_reader.h"
#include "script/route_call.h"

struct http_exchange;
struct http_stream;
struct http_streams;
struct http_work;
struct cached_page;
struct capacity;
struct proxies;
struct added_state;
struct guest_visit;

/* Selects which caches may store a response. An error response is never cacheable. */
enum http_cache {
    CACHE_NONE,    /* Not cacheable. This is the default. */
    CACHE_PRIVATE, /* Only the client may cache it, and must revalidate it. */
    CACHE_SHARED, /* Proxies may cache it too. Only for responses that are the same for everyone. */
    /* The handler has added its own Cache-Control header, which is sent even with an error. */
    CACHE_CUSTOM
};

/* A callback that converts the service's result into an HTTP response. */
typedef void (*exchange_result_fn)(struct http_exchange *x, const struct answer *a);

struct http_exchange {
    struct http_exchange *next;
    struct http_conn *conn;
    struct http_request in;
    const struct http_route *match; /* The row of the routing table (http_routes.h). */
    struct buf path_id;             /* The decoded text that the row's wildcard matched. */
    struct span look_up[3];         /* The arguments that exchange_look_up() submits. */
    struct arg_list args;           /* The name and arguments of the command to run. */
    struct request request;         /* In use by the service while `submitted` is true. */
    exchange_result_fn on_result;
    bool only_success; /* If true, `on_result` does not receive errors. */
    struct policy_user user;
    char key_name[ID_BYTES_MAX + 8]; /* Storage for user.name, unless the user is in the profile. */
    /* The hash of the request's API key, or the token of its login cookie. Otherwise empty. */
    char credential[SHA256_HEX_BYTES];
    bool by_cookie;      /* The request claims to come from a page that has a login cookie. */
    bool metrics_only;   /* The request's API key may read /metrics and nothing else. */
    struct buf headers;  /* Response headers in addition to the standard ones. */
    struct buf response; /* Buffers the response while earlier exchanges are pending. */
    /* The number of bytes that this request currently adds to the memory totals of its connection
     * and of the server. */
    size_t held;
    enum http_cache cache;
    bool submitted, done;
    bool refuses_cursor;        /* A cursor would replace the arguments that the server supplies. */
    bool has_retry_after;       /* True if `headers` contains Retry-After. */
    struct batch_job *batch;    /* Set for a batch request (http_batch.c). */
    struct http_stream *stream; /* Set for an event stream (http_stream.c). */
    struct http_work *work;     /* Set while waiting for a background job. */
    struct guest_visit *visit;  /* Set for a guest's request. The additions define it. */
    struct route_call *route;   /* The call of a plugin's HTTP route, or NULL (http_plugin.c). */
    bool route_streams;         /* The plugin's response is a stream that has not ended. */
    bool cut_off; /* If true, send the output written so far and then close the connection. */
};

typedef void (*http_work_fn)(struct http_work *w);
/* Called on the event loop when the job has finished. It must respond to `x`, unless `x` is NULL
 * because the client has disconnected. */
typedef void (*http_work_done_fn)(struct http_work *w, struct http_exchange *x);

/* A background job for one HTTP request. Put the input in the buffer `in`, then call
 * http_work_start(). The callback `run` stores its results in this struct, and the callback `done`
 * reads them. The job and its buffers are freed after `done` returns. */
struct http_work {
    struct env_job job;
    struct http *server;
    struct http_exchange *exchange;
    http_work_fn run; /* Runs on a background thread. */
    http_work_done_fn done;
    struct buf in, out, compressed;
    struct error error;
};

struct login_job;

/* What a connection is used for. To make room for new connections, the node closes idle connections
 * first, then those that stream to shop guests, and then those of slow clients
 * (http_capacity.c). */
enum conn_use {
    CONN_CLOSED,
    CONN_IDLE,
    CONN_GUEST_STREAM,
    CONN_SLOW,    /* The client has yet to send its request, or to read a response. */
    CONN_WAITING, /* The node is working on a request. */
    CONN_KEPT,    /* None of the above. An example is a logged-in user's event stream. */
    CONN_USES
};

struct http_conn {
    struct http_conn *next, *prev;
    struct http_conn *older, *newer; /* Links in the list of connections with the same `use`. */
    enum conn_use use;
    uint64_t slow_since_ms; /* Time at which `use` became CONN_SLOW. */
    struct http *server;
    struct env_stream *stream;
    struct env_defer flush;
    struct http_reader reader;
    /* The exchange whose request is being read. It joins `pipeline` once its headers are
     * complete. */
    struct http_exchange *reading;
    QUEUE(struct http_exchange) pipeline;
    size_t exchanges, bytes; /* Number of exchanges, and the total size of their requests. */
    struct buf in;           /* Input that has been received but not parsed yet. */
    struct buf out;
    size_t queued; /* Bytes passed to the stream that the client has not read yet. */
    /* `written` is the total number of bytes passed to the stream. `sent` is how many of them had
     * been sent at the last timeout check. */
    uint64_t written, sent;
    uint64_t sent_ms; /* Time at which `sent` last increased. */
    /* The start times of the timeouts for reading the whole request and for reading its headers.
     * Both are set when a request begins to arrive. `head_start_ms` is reset to 0 after the
     * headers. `request_start_ms` is reset to 0 after the whole request. */
    uint64_t request_start_ms, head_start_ms;
    uint64_t idle_ms; /* Time at which the connection became idle or sent its FIN. */
    /* `seen_index` is the newest log index that this connection has seen. It ensures that the
     * connection reads its own writes (see request.h). */
    uint64_t id, seen_index;
    /* The login check in progress, or NULL. Reading is paused during it. */
    struct login_job *login;
    unsigned failures;            /* Number of consecutive failed logins. */
    struct login_attempt attempt; /* The login attempt of the request that is being read. */
    struct hashed_key {
        char text[80], hash[SHA256_HEX_BYTES];
        size_t len; /* Of `text`, or 0 if there is none. */
    } last_key;     /* The API key that the client has sent last, which may be wrong. */
    struct http_peer peer;
    bool paused, eof, closing;
    bool ending;   /* True if the connection closes after all output has been sent. */
    bool finished; /* True once the server has sent its FIN. */
};

struct http {
    struct http_options o;
    struct http_conn *conns;
    size_t count;
    size_t queued; /* Bytes of output that clients have not read yet, over all connections. */
    size_t held;   /* Total size of all requests that are being read or processed. */
    struct http_exchange *spare;
    size_t spare_count;
    struct env_timer *sweep;
    uint64_t next_id;
    struct http_streams *streams;
    struct capacity *capacity;
    /* Queued password checks. The first one is running on a background thread. */
    QUEUE(struct login_job) login_jobs;
    char date[32]; /* Cached value of the Date header. */
    uint64_t date_s;
    struct added_state *added; /* NULL, or the state of the additions, which define it. */
    size_t jobs_running;       /* Number of background jobs in progress. */
    struct response_cache openapi;
    struct cached_page *cached_pages; /* Prefetched pages of lists, newest first (http_paging.c). */
    struct limiter *limiter;
    /* The limits for shop guests, as configured at startup or by the last reload. */
    struct config_guest_limits guest_limits;
    struct proxies *proxies;
    struct buf route_text; /* Scratch space for passing a request to a plugin. */
    /* The time of the most recent failed login, in whole seconds of the monotonic clock. */
    uint64_t failures_second;
    /* Counts all failed logins during the second `failures_second`. Only the first few of them are
     * logged. */
    unsigned failures_logged;
    /* Called just before an exchange is freed, to free the state that endpoints attached to it. */
    void (*exchange_cleanup)(struct http_exchange *x);
    /* A deferred call that is scheduled whenever a connection or a background job ends, because
     * http_drain() or http_close() may be waiting for the last one to end. */
    struct env_defer end;
    bool closing, draining;
    void (*drained)(void *arg);
    void *drain_arg;
    void (*cb)(void *arg);
    void *arg;
};

static inline uint64_t http_now_ms(const struct http *h)
{
    return h->o.env->ops->mono_ms(h->o.env);
}

static inline struct span path_id(const struct http_exchange *x)
{
    return x->path_id.len > 0 ? buf_span(&x->path_id) : span_of("");
}

static inline const struct registry *exchange_registry(const struct http_exchange *x)
{
    return service_registry(x->conn->server->o.service);
}

/* The following functions are grouped by the source file that defines them. */

/* http_exchange.c */
/* Schedules sending the connection's output at the end of this event loop iteration. */
void http_conn_schedule_flush(struct http_conn *c);
/* Creates an exchange for the connection's next request, without queueing it. Returns NULL if out
 * of memory. */
struct http_exchange *exchange_new(struct http_conn *c);
/* Frees an exchange, and cancels its request if it is still pending. */
void exchange_free(struct http_exchange *x);
/* Updates the memory totals of the connection and the server after more of the request has been
 * read. */
void exchange_update_size(struct http_exchange *x);
void exchanges_free_spare(struct http *h);
/* Appends an exchange to its connection's pipeline, which determines the order of the responses. */
void exchange_queue(struct http_exchange *x);
/* Returns true if the request has a valid login or API key, or comes from a local administrator.
 * The result is meaningless after a guest's route has replaced x->user with the guest. */
static inline bool exchange_is_authenticated(const struct http_exchange *x)
{
    return x->user.name.len > 0 || x->user.access > ACCESS_PUBLIC;
}
/* Stops reading the current request, which was rejected as soon as its headers had arrived. If
 * `must_close` is true, for example because a body follows, the connection closes after the
 * response. */
void exchange_rejected(struct http_conn *c, bool must_close);
/* Returns the buffer to append the response to. The response may be written in pieces until
 * exchange_done() is called. */
struct buf *exchange_out(struct http_exchange *x);
/* Marks the response as complete. May free `x`. */
void exchange_done(struct http_exchange *x);
/* Closes the connection once the response written so far has been sent. Later requests on the
 * connection get no response. */
void exchange_cut_off(struct http_exchange *x);
/* Moves buffered responses to the connection's output in request order, and frees the completed
 * exchanges. Stops at the first unfinished exchange, after moving the output that it has produced
 * so far. */
void exchanges_collect(struct http_conn *c);
/* Submits the command in x->args to the service. The callback receives the result, possibly before
 * this function returns. */
void exchange_submit(struct http_exchange *x, exchange_result_fn on_result);
/* Does the same, but responds with the error itself if the command fails. */
void exchange_run(struct http_exchange *x, exchange_result_fn on_success);
/* Like exchange_run(), but runs `command` for one ID and leaves x->args alone. `id` must stay valid
 * until the result arrives. */
void exchange_look_up(struct http_exchange *x, const char *command, struct span id,
                      exchange_result_fn on_success);
/* Responds with the error of a command that has failed. */
void respond_failure(struct http_exchange *x, const struct answer *a);
/* Responds with `body` and frees it. If it ran out of memory, the connection closes instead. */
void respond_buf(struct http_exchange *x, int status, const char *type, struct buf *body);

/* http_response.c: each function that sends a complete response also completes the exchange, so `x`
 * may be freed when the function returns. */
/* Adds a header of any length to the response. Call it before the response is written. Control
 * bytes in the value become spaces. */
void response_add_header(struct http_exchange *x, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds a header without the cost of printf(), for headers that nearly every response has. Call
 * response_begin_header(), append the header's value to x->headers, and then call
 * response_end_header() with the offset that response_begin_header() returned. */
size_t response_begin_header(struct http_exchange *x, const char *name);
/* Ends the header. Control characters in the value are replaced with spaces. */
void response_end_header(struct http_exchange *x, size_t value_at);
/* Writes a complete HTTP response with the content type `type`, and finishes the exchange. The body
 * is omitted for a HEAD request. */
void respond(struct http_exchange *x, int status, const char *type, struct span body);
/* Writes the headers of a streamed response, which ends when the connection closes. Write its body
 * to exchange_out(). The status is 200. */
void respond_stream(struct http_exchange *x, const char *type);
/* Writes the headers of a response whose length is unknown. `type` may be NULL. For a HEAD request,
 * this completes the exchange. */
void respond_chunked(struct http_exchange *x, int status, const char *type);
/* Writes the next part of a response that respond_chunked() started. An empty part ends the
 * response and completes the exchange. */
void respond_chunk(struct http_exchange *x, struct span text);
/* Responds with status 200 and a JSON body. */
void respond_json(struct http_exchange *x, struct span json);
#define ETAG_BYTES 24
/* Adds a weak ETag header derived from `hash`. Also stores its quoted value in `tag`, which the
 * caller can pass to respond_if_not_modified(). */
void response_add_etag(struct http_exchange *x, uint64_t hash, char tag[ETAG_BYTES]);
/* If If-None-Match is "*" or contains `tag`, responds with 304 and returns true. */
bool respond_if_not_modified(struct http_exchange *x, const char *tag);
/* Returns true if Accept-Encoding lists `coding`, as in "br, gzip;q=0.5". A weight of q=0 means
 * that the coding is not acceptable. */
bool accepts_encoding(const struct http_exchange *x, const char *coding);
bool accepts_gzip(const struct http_exchange *x);
/* Appends `text` compressed with gzip. A megabyte takes about 20 ms, so compress large texts on a
 * background thread. Sets out->failed if out of memory. */
void gzip_put(struct buf *out, struct span text);
/* Sends an RFC 9457 error response. If `status` is 0, the HTTP status is derived from the error
 * code. `fields` holds extra JSON members for the body. */
void respond_problem(struct http_exchange *x, int status, const struct error *e,
                     struct span fields);
/* Responds with an error that has a formatted message. If `status` is 0, the HTTP status is derived
 * from `code`. */
void respond_error(struct http_exchange *x, int status, int code, const char *hint, const char *fmt,
                   ...) __attribute__((format(printf, 5, 6)));
/* Sends "100 Continue". */
void respond_continue(struct http_exchange *x);
/* Appends an error as a JSON "problem details" object. `fields` holds extra JSON members, without
 * braces. */
void put_problem(struct buf *b, int status, const struct error *e, struct span fields);
/* Returns the HTTP status for an error. `has_key` is true if the request had an idempotency key.
 * Reusing an idempotency key with different arguments results in status 422. */
int problem_status(const struct error *e, bool has_key);

/* http_guard.c */
/* Decides whether to accept a request before its body is read, and sets x->user. Returns false if a
 * response has already been sent, or if the credentials are still being checked in the
 * background. */
bool guard_accepts(struct http_exchange *x);

/* http_login.c */
/* Authenticates the request. Returns false if the request was rejected, or if a background job
 * (conn->login) is checking the credentials. That job resumes the request later. A request without
 * an Authorization header is accepted. */
bool login_check(struct http_exchange *x);
/* Detaches a closing connection from its pending login check. */
void login_detach(struct http_conn *c);
/* Responds with 429 and returns true if the client has failed to log in too often. */
bool login_throttle(struct http_exchange *x, const struct login_attempt *a);
/* Counts a failed login against the client's address, and logs it. */
void login_count_failure(struct http *h, const struct login_attempt *a);

/* http_cookie.c: the login cookie of staff, and the proofs without which it is ignored. */
#define LOGIN_COOKIE      "usher_login"
/* Browsers let only this very host set a cookie with the prefix, and only over HTTPS. */
#define HOST_LOGIN_COOKIE "__Host-" LOGIN_COOKIE
/* Matches the paths of the steps that start, change and end a login. */
#define LOGIN_STEPS       "/v1/login/*"
/* Copies the token of the request's login cookie. Returns false if there is none. */
bool cookie_read(const struct http_exchange *x, char token[SHA256_HEX_BYTES]);
/* Sets the login cookie in the response, and the staff page's proof in the header Usher-Proof. With
 * 0 seconds, the browser deletes the cookie. */
void cookie_set(struct http_exchange *x, const char *token, unsigned seconds);
/* Computes the proof for the pages of a plugin, or for the staff page if `plugin` is empty. Returns
 * false if the request has no login cookie, or if a script or a frame could read the response. */
bool cookie_issue_proof(const struct http_exchange *x, struct span plugin,
                        char proof[SHA256_HEX_BYTES]);
/* Returns whether `proof` was issued for `token` to the staff page, or to the plugin whose route is
 * requested. */
bool cookie_check_proof(const struct http_exchange *x, const char *token, struct span proof);

/* http_login_steps.c: the handlers of LOGIN_STEPS. */
void login_step_find(struct http_exchange *x);
void login_step_run(struct http_exchange *x);
/* Responds before the step has run, so that neither the response nor its delay reveals anything. */
void login_step_detach(struct http_exchange *x);

/* http_proxy.c: behind a reverse proxy, these functions return the details of the client's original
 * request, such as its address and host. Returned spans are valid until the exchange is freed. */
/* Parses the settings `web.proxies` and `web.url` into *out, which the caller frees with
 * mem_free(). The parameter `web` must be NULL or outlive *out. Returns 0, ERR_BADARG or
 * ERR_NOMEM. */
int proxies_new(const struct config_web *web, struct proxies **out, struct error *e);
/* Returns true if the configuration sets `web.proxies` or `web.url`. */
bool proxy_expected(const struct http *h);
/* Returns the host of `web.url`, or an empty span. */
struct span proxy_configured_host(const struct http *h);
/* Returns true if any proxy, trusted or not, forwarded the request. */
bool proxy_detected(const struct http_exchange *x);
/* Gets the client's IP address. Logs a warning if requests arrive through a proxy that is not
 * trusted. */
void proxy_client(const struct http_exchange *x, uint8_t out[16]);
/* Returns true if the client uses HTTPS. */
bool proxy_secure(const struct http_exchange *x);
/* Returns the host and optional port for links to this site: that of `web.url` if it is set, and
 * otherwise that of a trusted proxy's headers or of the request itself. Without `web.url`, the
 * client can choose it, and it is empty for an HTTP/1.0 request that names no host. */
struct span proxy_host(const struct http_exchange *x);
/* Returns the path prefix that precedes the node's own paths in links, such as "/tickets". It is
 * empty if the node is at the root or does not know its prefix. A prefix that collides with one of
 * the node's own paths, such as /shop, works only through the proxy. If the prefix collides and the
 * request did not come through the proxy, the result is empty. */
struct span proxy_prefix(const struct http_exchange *x);
/* Removes the prefix from x->in.path if the reverse proxy has not removed it. The prefix is the
 * path part of the setting `web.url`, such as "/tickets". A prefix that collides with one of the
 * node's own paths, such as /shop, is never removed. */
void proxy_strip_prefix(struct http_exchange *x);
/* Appends the node's absolute public URL, without a trailing slash. */
void proxy_put_url(const struct http_exchange *x, struct buf *out);

/* Background jobs (http_exchange.c) */
/* Creates a background job for an exchange. If out of memory, responds with an error and returns
 * NULL. */
struct http_work *http_work_new(struct http_exchange *x, http_work_fn work, http_work_done_fn done);
void http_work_start(struct http_work *w);
/* Detaches a running background job from an exchange that is being freed. */
void http_work_detach(struct http_exchange *x);

/* http_paths.c */
/* Returns true if `path` matches `pattern`, in which `*` stands for one segment and `**` for the
 * rest of the path. A wildcard never matches empty text. Unless `wildcard` is NULL, it receives the
 * text that the last wildcard matched, still percent-encoded. */
bool path_matches(const char *pattern, struct span path, struct span *wildcard);
/* Returns true if `path` equals `prefix`, or starts with `prefix` followed by a slash. */
bool path_is_below(struct span path, struct span prefix);
/* Returns true if the request uses `method`. HEAD also counts as GET. */
bool method_matches(const struct http_exchange *x, const char *method);
/* Responds to a request that matched no route. `has_get` and `has_post` tell whether the path has a
 * GET route and a POST route. If it has neither, the status is 404. Otherwise the response lists
 * the allowed methods. */
void respond_no_route(struct http_exchange *x, bool has_get, bool has_post);
/* Responds with 404 if `allow` is empty. Otherwise `allow` lists the path's methods, and the
 * response is 405, or 204 for OPTIONS. */
void respond_unrouted(struct http_exchange *x, const char *allow, const char *hint);

/* http_paging.c */
/* Returns true if the URL's query is a pagination cursor instead of command arguments. */
bool paging_has_cursor(const struct http_exchange *x);
/* Decodes the pagination cursor in the URL, and fills x->args with the command that it
 * stands for. Returns false after responding with an error. */
bool paging_put_args(struct http_exchange *x, const char *command);
/* Returns the prefetched page of results that the request's pagination cursor refers to. If that
 * page is not cached, returns *a, which is the command's own response. The returned value is valid
 * until the HTTP response has been sent. */
struct answer paging_cached_result(const struct http_exchange *x, const struct answer *a);
/* Adds a Link header for the next page of a list. Also adds the header Usher-Changed-Since if the
 * state has changed since the first page was read. At the start of a list, the function also begins
 * to prefetch the later pages. */
void paging_put_headers(struct http_exchange *x, const struct answer *a);
/* Frees each prefetched list page that has expired or does not fit within the memory limit. */
void paging_drop(struct http *h, uint64_t now_ms);

/* Responses to reads (http_paging.c) */
/* Responds to a read with the JSON `shown`, or with 304 if the client's cached copy is current. The
 * ETag is a hash of the first `tagged_len` bytes of `shown`. The pagination headers are built from
 * `a`, the command's original response. */
void respond_read(struct http_exchange *x, struct span shown, size_t tagged_len,
                  const struct answer *a);
/* Sends a read command's result, or the page that is cached for the request's cursor. */
void on_read_result(struct http_exchange *x, const struct answer *a);

/* http_arguments.c: on failure, these functions send an error response and return false. */
/* Reads the Idempotency-Key header. Sets *len to 0 if there is none. An invalid or repeated header
 * is an error. */
bool read_idempotency_key(struct http_exchange *x, char out[ID_BYTES_MAX + 1], size_t *len);
/* Gets the body as JSON text, without a byte order mark. A body in UTF-16 is an error. */
bool read_json_body(struct http_exchange *x, struct span *json);
/* Both functions fill x->args with `command` and its arguments. For a guest, they apply the
 * command's `guest` declaration. This one reads the body. `key` is the request ID, or empty. */
bool args_from_json(struct http_exchange *x, struct span command, struct span key);
/* Reads x->path_id as the first argument, and the others from the query or its pagination cursor.
 */
bool args_from_query(struct http_exchange *x, const char *command);

/* http_stream.c: responses that stream server-sent events. */
/* Responds with a stream of the changes to the event x->path_id. Each change
 * is sent once it is committed. */
void http_stream_open(struct http_exchange *x);
/* Sends heartbeats and checks for changes. Called once per second for each exchange that has a
 * stream. Also sends the response headers if a browser has waited too long for them. */
void http_stream_tick(struct http_exchange *x, uint64_t now);
/* Ends the stream because the node is stopping, so that the client reconnects elsewhere. May free
 * `x`. */
void http_stream_end(struct http_exchange *x);
/* Resumes a stream of server-sent events that was paused because the output buffer was full. Call
 * this function once the buffered output has been sent. */
void http_stream_drained(struct http_exchange *x);
/* Frees the exchange's stream, if it has one. */
void http_stream_free(struct http_exchange *x);
/* Frees the server's state for streams. */
void http_streams_free(struct http *h);

/* http_batch.c */
/* Handles POST /v1/batch by parsing the list of commands in the body and submitting them. */
void http_batch_run(struct http_exchange *x);
/* Frees x->batch, the state of a batch request. Called when the exchange is being freed. Cancels
 * the commands that are still running. */
void http_batch_free(struct http_exchange *x);

/* http_plugin.c */
/* Returns true if the request's path is under /x/, where the routes of plugins are served. */
bool plugin_has_path(const struct http_exchange *x);
/* Returns the NAME of the path /x/NAME/REST, for which plugin_has_path() must be true. */
struct span plugin_name(const struct http_exchange *x);
/* Finds the plugin route for the request, stores it in x->route and applies its rate and size
 * limits. Returns the route's settings, or NULL if the request has already received a response,
 * such as 404 or 429. */
const struct route_terms *plugin_find_route(struct http_exchange *x);
/* Runs the plugin's route handler (x->route) for a request that has arrived completely. Checks
 * first that the user may call the route. */
void plugin_serve(struct http_exchange *x);
/* Resumes a plugin's streamed response once the client has read enough of it. */
void plugin_resume_stream(struct http_exchange *x);
/* Detaches the exchange from the plugin route that serves it. This stops a streamed response. */
void plugin_release(struct http_exchange *x);

/* http_redirect_port.c: responds with the text that the cluster has published for the path, or
 * redirects to the host of `web.url`. */
void redirect_port_serve(struct http_exchange *x);

/* http_monitoring.c: the handlers of /livez, /readyz and /metrics. */
void monitoring_live(struct http_exchange *x);
void monitoring_ready(struct http_exchange *x);
/* Responds with the SHA-256 of "CLUSTER:TEXT" in hex, where TEXT is the path's wildcard. By this,
 * `doctor` recognizes its own cluster behind the shop's name. */
void monitoring_proof(struct http_exchange *x);
/* Serves /metrics. It requires operator access, or an API key that was created for reading
 * metrics. */
void monitoring_metrics(struct http_exchange *x);

/* http_openapi.c: /openapi.json, /llms.txt, and a page that links to them */
void openapi_serve(struct http_exchange *x);
void llms_serve(struct http_exchange *x);
void api_index_serve(struct http_exchange *x);

/* http_routes.c */
/* Runs x->match. Rejects the request if its API key may only read /metrics and it asks for another
 * path. */
void route_dispatch(struct http_exchange *x);

/* http_conn.c */
/* Closes the connection immediately. Its pending responses are not sent. */
void http_conn_kill(struct http_conn *c);
/* Enforces timeouts and sends stream heartbeats. Called once per second. */
void http_conn_sweep(struct http_conn *c, uint64_t now);
/* Stops reading requests and finishes those already read. Rejects a partly read request, ends
 * streamed responses, and closes the connection after the remaining responses. */
void http_conn_stop(struct http_conn *c);

#endif
