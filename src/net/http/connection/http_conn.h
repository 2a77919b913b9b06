/* Shared by the files of the HTTP server; nobody else but its tests includes it.
 *
 * A connection holds its exchanges, requests with their answers, in order of arrival. They are
 * answered in any order and written in order: the one at the head writes straight into
 * conn->out, the others into a buffer of their own until they are the head.
 *
 * Invariants
 *   1. answers leave in the order of the requests.
 *   2. an exchange is freed when it is done and written, or with its connection; before that its
 *      request is canceled with the service.
 *   3. no request is begun while the connection owes or waits for more than its limits.
 *   4. nothing is read behind a request that was refused with its body still to come. */
#ifndef USHER_NET_HTTP_CONN_H
#define USHER_NET_HTTP_CONN_H

#include "base/buf.h"
#include "base/env.h"
#include "base/limits.h"
#include "net/http/guard/login_throttle.h"
#include "net/http/http.h"
#include "net/http/reading/http_reader.h"
#include "net/http/reading/word_list.h"

struct http_exchange;
struct http_stream;
struct http_streams;
struct http_work;
struct kept_page;
struct proxies;
struct ready_file;
struct ready_layouts;
struct shop_visit;
struct visitors;

/* Who may store a response. Errors are never stored, whatever the exchange says. */
enum http_cache {
    CACHE_NOWHERE, /* the default */
    CACHE_PRIVATE, /* the client, which must revalidate it */
    CACHE_SHARED   /* proxies too; only for responses that are the same for everyone */
};

/* How a service's answer becomes one of HTTP. */
typedef void (*exchange_answer_fn)(struct http_exchange *x, const struct answer *a);

struct http_exchange {
    struct http_exchange *next;
    struct http_conn *conn;
    struct http_request in;
    struct word_list words; /* of the command that it asks for */
    struct request request; /* with the service while `asked` */
    exchange_answer_fn answered;
    struct policy_user user;
    char key_name[ID_BYTES_MAX + 8]; /* who a key belongs to: user.name then */
    struct buf headers;              /* of the answer, besides those that each has */
    struct buf answer;               /* while not the head */
    size_t held;                     /* bytes of its request, as connection and server count them */
    enum http_cache cache;
    bool asked, done;
    bool has_retry_after;       /* among `headers` */
    struct batch_job *batch;    /* http_batch.c */
    struct http_stream *stream; /* http_stream.c: the answer has no end */
    struct http_work *work;     /* http_work.c: it waits for a worker */
    struct shop_visit *shop;    /* http_shop.c: a guest asks */
};

typedef void (*http_work_fn)(struct http_work *w);
/* x is NULL when the client has gone; else it is to be answered. */
typedef void (*http_work_done_fn)(struct http_work *w, struct http_exchange *x);

/* Fill `in`, then start it; what `run` leaves is there for `done`. All of it is freed then. */
struct http_work {
    struct env_job job;
    struct http *server;
    struct http_exchange *exchange;
    http_work_fn run; /* on a worker */
    http_work_done_fn done;
    struct buf in, out, packed;
    struct error error;
};

struct login_job;

struct http_conn {
    struct http_conn *next, *prev;
    struct http *server;
    struct env_stream *stream;
    struct env_defer flush;
    struct http_reader reader;
    struct http_exchange *reading; /* its request is not complete; queued once its head is */
    struct http_exchange *head, *tail;
    size_t exchanges, bytes /* of their requests */;
    struct buf in; /* came, but may not be read yet */
    struct buf out;
    size_t queued;              /* written, and not taken by the client */
    uint64_t written, taken;    /* bytes in all; the latter as a sweep saw it */
    uint64_t taken_ms;          /* when that last grew */
    uint64_t begun_ms, head_ms; /* since when a request, or its head, has been arriving; or 0 */
    uint64_t idle_ms;        /* since when nothing is asked, or the client has been told the end */
    uint64_t id, seen_index; /* request.h: a connection reads its own writes */
    struct login_job *login; /* nothing is read meanwhile */
    unsigned failures;       /* wrong passwords */
    struct login_attempt attempt; /* of the request that is being read */
    struct http_peer peer;
    bool paused, eof, ending /* once everything is written */, finished /* told so */, closing;
};

struct http {
    struct http_options o;
    struct http_conn *conns;
    size_t count;
    size_t queued; /* bytes that wait until clients read */
    size_t held;   /* bytes of requests that are being read or answered */
    struct http_exchange *spare;
    size_t spare_count;
    struct env_timer *sweep;
    uint64_t next_id;
    struct http_streams *streams;
    struct login_job *login_first, *login_last; /* the first is with a worker */
    char date[32];                              /* as the header has it */
    uint64_t date_s;
    struct buf openapi[2]; /* 3.1, 3.2; as of openapi_of: registry_changes() */
    uint64_t openapi_of;
    struct ready_file *page; /* http_page.c: as many as there are page_files */
    size_t works;            /* with workers */
    struct ready_layouts *layouts;
    struct kept_page *kept_pages; /* of lists; the newest first */
    struct visitors *visitors;
    uint64_t shop_holds; /* that guests have asked for */
    struct proxies *proxies;
    struct login_throttle *throttle;                /* NULL until the first login */
    uint64_t failures_second;                       /* in this second, */
    unsigned failures_logged;                       /* this many failed logins were logged */
    void (*exchange_gone)(struct http_exchange *x); /* it is about to be freed */
    struct env_defer end; /* put off by whoever ends what http_drain() and http_close() wait for */
    bool closing, draining;
    void (*drained)(void *arg);
    void *drain_arg;
    void (*cb)(void *arg);
    void *arg;
};

/* The files below, each of which calls only those before it. */

/* http_exchange.c */
void http_conn_touch(struct http_conn *c); /* something was written or done: flush this turn */
struct http_exchange *exchange_new(struct http_conn *c); /* NULL: out of memory */
void exchange_free(struct http_exchange *x);
void exchange_count(struct http_exchange *x); /* after its request has grown */
void exchanges_free_spare(struct http *h);
void exchange_queue(struct http_exchange *x);
/* The request whose head was just read is answered; `more_comes`: its body would follow. */
void exchange_refused(struct http_conn *c, bool more_comes);
/* Where its answer goes now: written in pieces as they come, until exchange_done(). */
struct buf *exchange_out(struct http_exchange *x);
void exchange_done(struct http_exchange *x); /* its answer is complete; x may be gone */
void exchanges_written(struct http_conn *c);
/* Gives x->words to the service; answered() follows, maybe from inside. */
void exchange_ask(struct http_exchange *x, exchange_answer_fn answered);

/* http_answer.c: whole answers. They end the exchange. */
/* Adds a header of any length to the coming response. Control bytes in the value become spaces. */
void answer_header(struct http_exchange *x, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void answer_body(struct http_exchange *x, int status, const char *type, struct span body);
/* The head of an answer that ends with its connection; the rest goes to exchange_out(). */
void answer_stream(struct http_exchange *x, const char *type);
void answer_json(struct http_exchange *x, struct span json);
/* Adds the ETag of what has that hash; tag is for answer_known(). */
#define ANSWER_TAG_BYTES 24
void answer_tag(struct http_exchange *x, uint64_t hash, char tag[ANSWER_TAG_BYTES]);
/* The client has it already (If-None-Match): it was told so, x is done. */
bool answer_known(struct http_exchange *x, const char *tag);
bool accepts_gzip(const struct http_exchange *x);
/* RFC 9457. status 0: as the error's code says. */
void answer_problem(struct http_exchange *x, int status, const struct error *e, struct span fields);
void answer_fail(struct http_exchange *x, int status, int code, const char *hint, const char *fmt,
                 ...) __attribute__((format(printf, 5, 6)));
void answer_continue(struct http_exchange *x); /* 100 */
void put_problem(struct buf *b, int status, const struct error *e, struct span fields);
int problem_status(const struct error *e, bool has_key);

/* http_guard.c: decides, before the body is read, whether the request is accepted and sets x->user.
 * On false it was rejected, or conn->login is checking its password. */
bool guard_admits(struct http_exchange *x);
/* Returns whether a request from this machine without credentials can be admin. */
bool guard_trusts_local(const struct http *h);

/* http_login.c: who asks. False: it was answered, or conn->login is with a worker, who goes on. */
bool login_check(struct http_exchange *x);
void login_forget(struct http_conn *c); /* it dies while a password of it is being checked */

/* http_proxy.c: the request as the client sent it to a reverse proxy. Returned spans are valid as
 * long as the exchange. */
/* Parses `web.proxies` and `web.url`. `web` may be NULL and must outlive *out, which the caller
 * frees with mem_free(). Returns 0, ERR_BADARG or ERR_NOMEM. */
int proxies_new(const struct config_web *web, struct proxies **out, struct error *e);
bool proxy_expected(const struct http *h);               /* the profile has one of these two keys */
struct span proxy_configured_host(const struct http *h); /* of `web.url`; may be empty */
bool proxy_detected(const struct http_exchange *x);      /* any proxy, trusted or not */
void proxy_client(const struct http_exchange *x, uint8_t out[16]); /* the client's IP address */
bool proxy_secure(const struct http_exchange *x);                  /* the client uses HTTPS */
struct span proxy_host(const struct http_exchange *x);             /* the public host and port */
/* Returns what precedes the node's own paths in links, such as "/tickets". It is empty if the node
 * is at the root or does not know its prefix. */
struct span proxy_prefix(const struct http_exchange *x);
/* Removes the path of `web.url` from x->in.path if the proxy has not done so. */
void proxy_strip_prefix(struct http_exchange *x);
/* Appends the node's absolute public URL, without a trailing slash. */
void proxy_put_url(const struct http_exchange *x, struct buf *out);

/* http_work.c. NULL: out of memory, which was answered. */
struct http_work *http_work_new(struct http_exchange *x, http_work_fn work, http_work_done_fn done);
void http_work_start(struct http_work *w);
void http_work_forget(struct http_exchange *x); /* with its exchange */

/* http_paths.c */
/* Whether the path has the form; what its stars stand for goes to `parts`, still encoded. */
#define PATH_STARS_MAX 2
bool path_fits(const char *form, struct span path, struct span parts[PATH_STARS_MAX]);
bool path_method(const struct http_exchange *x, const char *method); /* HEAD is a GET, too */
/* There is nothing at this address, or it is for other methods. */
void answer_no_route(struct http_exchange *x, bool reads, bool writes);

/* http_paging.c */
bool paging_has_cursor(const struct http_exchange *x); /* its query is one, and no arguments */
/* Adds the options that the cursor stands for to x->words. False: it was answered. */
bool paging_put_words(struct http_exchange *x, const char *command);
/* The page that is kept for the request's cursor, else *a. Valid until x is answered. */
struct answer paging_answer(const struct http_exchange *x, const struct answer *a);
/* Where the list goes on, and whether its state is still the first page's. */
void paging_put_headers(struct http_exchange *x, const struct answer *a);
void paging_drop(struct http *h, uint64_t now_ms); /* pages that are old then, or too many */

/* http_reads.c */
/* Returns the JSON of a response without its closing `,"index":N}`, or all of it if it does not end
 * that way. The index changes with every log entry, even if the rest stays the same. */
struct span without_index(const struct answer *a);
/* Sends the result of a read, or 304 if the client has it. `shown` is the body, and its first
 * `tagged_len` bytes determine the ETag. `a` is the command's response, for the paging headers. */
void answer_read(struct http_exchange *x, struct span shown, size_t tagged_len,
                 const struct answer *a);
void read_answered(struct http_exchange *x, const struct answer *a); /* the answer as it is */

/* http_words.c. False: it was answered. */
/* Idempotency-Key; len 0: there is none. */
bool request_key(struct http_exchange *x, char out[ID_BYTES_MAX + 1], size_t *len);
bool json_body(struct http_exchange *x, struct span *json); /* the body as JSON text */
/* The command with these arguments becomes x->words: of a JSON object, or of the address, where
 * `parts` are the first ones. */
bool words_of_json(struct http_exchange *x, struct span command, struct span json, struct span key);
bool words_of_query(struct http_exchange *x, const char *command, const struct span *parts,
                    size_t count);

/* http_batch.c */
void http_batch_run(struct http_exchange *x);
void http_batch_free(struct http_exchange *x); /* with its exchange */

/* http_shop*.c: /shop/... for guests */
void shop_answer(struct http_exchange *x);
void shop_free(struct http_exchange *x);    /* with its exchange */
void shop_welcome(struct http_exchange *x); /* the page is loaded: who has no cookie gets one */
void shop_layouts_free(struct http *h);
/* An order's answer becomes its ticket's QR code. */
void ticket_answered(struct http_exchange *x, const struct answer *a);

/* http_page.c */
void page_answer(struct http_exchange *x, struct span name); /* a file of the page */
/* Redirects a POST to a page of the shop, such as a payment provider's return, to a GET. */
void page_redirect(struct http_exchange *x);
void http_page_free(struct http *h);

/* http_monitoring.c: /livez, /readyz, /metrics */
void monitoring_live(struct http_exchange *x);
void monitoring_ready(struct http_exchange *x);
void monitoring_metrics(struct http_exchange *x);

/* http_openapi.c: /openapi.json, /llms.txt */
void openapi_answer(struct http_exchange *x);
void llms_answer(struct http_exchange *x);

/* http_routes.c */
void route_dispatch(struct http_exchange *x);

/* http_conn.c */
void http_conn_kill(struct http_conn *c);                /* close now */
void http_conn_sweep(struct http_conn *c, uint64_t now); /* each second: ends what is too slow */
void http_conn_stop(struct http_conn *c); /* no more requests are read; what was read is answered */

#endif
