/* The env (the interface to the operating system) for servers that use TLS. Its stream operations
 * are implemented in tls_stream.c. All other operations are forwarded to the underlying env.
 *
 * An operation that takes the env as an argument needs a wrapper here, which passes the underlying
 * env instead. Operations on a timer or an open file take no env, so their function pointers are
 * copied unchanged. */
#include "net/tls/tls_state.h"

static struct env *inner(const struct env *env) { return ((const struct tls *)env)->inner; }

static uint64_t mono_ms(struct env *env) { return inner(env)->ops->mono_ms(inner(env)); }
static uint64_t mono_ns(struct env *env) { return inner(env)->ops->mono_ns(inner(env)); }
static uint64_t wall_ms(struct env *env) { return inner(env)->ops->wall_ms(inner(env)); }
static uint64_t jump_ms(struct env *env) { return inner(env)->ops->clock_jump_ms(inner(env)); }
static void clock_accept(struct env *env) { inner(env)->ops->clock_accept(inner(env)); }

static void fill_random(struct env *env, void *out, size_t len)
{
    inner(env)->ops->random(inner(env), out, len);
}

static struct env_timer *timer_new(struct env *env, void (*cb)(void *arg), void *arg)
{
    return inner(env)->ops->timer_new(inner(env), cb, arg);
}

static void defer(struct env *env, struct env_defer *d) { inner(env)->ops->defer(inner(env), d); }
static void undefer(struct env *env, struct env_defer *d)
{
    inner(env)->ops->undefer(inner(env), d);
}

static void stay_awake(struct env *env, uint64_t until_ns)
{
    inner(env)->ops->stay_awake(inner(env), until_ns);
}

static void job(struct env *env, struct env_job *j) { inner(env)->ops->job(inner(env), j); }
static void rest(struct env *env, struct env_job *j) { inner(env)->ops->rest(inner(env), j); }

static int file_open(struct env *env, const char *path, int flags, struct env_file **out,
                     struct error *e)
{
    return inner(env)->ops->file_open(inner(env), path, flags, out, e);
}

static int rename_path(struct env *env, const char *from, const char *to, struct error *e)
{
    return inner(env)->ops->rename(inner(env), from, to, e);
}

static int remove_path(struct env *env, const char *path, struct error *e)
{
    return inner(env)->ops->remove(inner(env), path, e);
}

static int make_dir(struct env *env, const char *path, struct error *e)
{
    return inner(env)->ops->make_dir(inner(env), path, e);
}

static int sync_dir(struct env *env, const char *path, struct error *e)
{
    return inner(env)->ops->sync_dir(inner(env), path, e);
}

static int list_dir(struct env *env, const char *path, env_names_cb cb, void *arg, struct error *e)
{
    return inner(env)->ops->list_dir(inner(env), path, cb, arg, e);
}

static int free_bytes(struct env *env, const char *path, uint64_t *bytes, struct error *e)
{
    return inner(env)->ops->free_bytes(inner(env), path, bytes, e);
}

/* An outgoing connection in progress. Outgoing connections do not use this module's TLS. */
struct connect_request {
    struct tls *t;
    env_connect_cb cb;
    void *arg;
};

/* Wraps a new outgoing connection with tls_plain(), so that it can be used through tls_env()
 * without encryption, and passes it to the caller's callback. */
static void on_connected(void *arg, int status, struct env_stream *s)
{
    struct connect_request request = *(struct connect_request *)arg;
    mem_free(arg);
    struct env_stream *plain = s != NULL ? tls_plain(request.t, s) : NULL;
    /* If the connection succeeded but has no wrapper, memory has run out. */
    request.cb(request.arg, status == 0 && plain == NULL ? ERR_NOMEM : status, plain);
}

static void connect_plain(struct env *env, const char *address, env_connect_cb cb, void *arg)
{
    struct connect_request *request = mem_must_alloc(sizeof *request);
    *request = (struct connect_request){ (struct tls *)env, cb, arg };
    inner(env)->ops->connect(inner(env), address, on_connected, request);
}

void tls_env_init(struct tls *t)
{
    t->ops = *t->inner->ops;
    t->ops.mono_ms = mono_ms;
    t->ops.mono_ns = mono_ns;
    t->ops.wall_ms = wall_ms;
    t->ops.clock_jump_ms = jump_ms;
    t->ops.clock_accept = clock_accept;
    t->ops.random = fill_random;
    t->ops.timer_new = timer_new;
    t->ops.defer = defer;
    t->ops.undefer = undefer;
    t->ops.stay_awake = stay_awake;
    t->ops.job = job;
    t->ops.rest = rest;
    t->ops.file_open = file_open;
    t->ops.rename = rename_path;
    t->ops.remove = remove_path;
    t->ops.make_dir = make_dir;
    t->ops.sync_dir = sync_dir;
    t->ops.list_dir = list_dir;
    t->ops.free_bytes = free_bytes;
    t->ops.connect = connect_plain;
    t->ops.stream_start = tls_stream_start;
    t->ops.stream_write = tls_stream_write;
    t->ops.stream_queued = tls_stream_queued;
    t->ops.stream_push = tls_stream_push;
    t->ops.stream_pause = tls_stream_pause;
    t->ops.stream_finish = tls_stream_finish;
    t->ops.stream_close = tls_stream_close;
    t->env.ops = &t->ops;
}

struct env *tls_env(struct tls *t) { return &t->env; }
