/* The env for servers that use TLS. Its stream operations are implemented in tls_stream.c, and all
 * other operations go to the underlying env. Operations on a timer or a file are copied unchanged.
 * Operations that take the env as an argument need a wrapper that substitutes the underlying
 * env. */
#include "net/tls/tls_room.h"

static struct env *below(const struct env *env) { return ((const struct tls *)env)->below; }

static uint64_t mono_ms(struct env *env) { return below(env)->ops->mono_ms(below(env)); }
static uint64_t mono_ns(struct env *env) { return below(env)->ops->mono_ns(below(env)); }
static uint64_t wall_ms(struct env *env) { return below(env)->ops->wall_ms(below(env)); }

static void fill_random(struct env *env, void *out, size_t len)
{
    below(env)->ops->random(below(env), out, len);
}

static struct env_timer *timer_new(struct env *env, void (*cb)(void *arg), void *arg)
{
    return below(env)->ops->timer_new(below(env), cb, arg);
}

static void defer(struct env *env, struct env_defer *d) { below(env)->ops->defer(below(env), d); }
static void undefer(struct env *env, struct env_defer *d)
{
    below(env)->ops->undefer(below(env), d);
}

static void stay_awake(struct env *env, uint64_t until_ns)
{
    below(env)->ops->stay_awake(below(env), until_ns);
}

static void job(struct env *env, struct env_job *j) { below(env)->ops->job(below(env), j); }
static void rest(struct env *env, struct env_job *j) { below(env)->ops->rest(below(env), j); }

static int file_open(struct env *env, const char *path, int flags, struct env_file **out,
                     struct error *e)
{
    return below(env)->ops->file_open(below(env), path, flags, out, e);
}

static int rename_path(struct env *env, const char *from, const char *to, struct error *e)
{
    return below(env)->ops->rename(below(env), from, to, e);
}

static int remove_path(struct env *env, const char *path, struct error *e)
{
    return below(env)->ops->remove(below(env), path, e);
}

static int make_dir(struct env *env, const char *path, struct error *e)
{
    return below(env)->ops->make_dir(below(env), path, e);
}

static int sync_dir(struct env *env, const char *path, struct error *e)
{
    return below(env)->ops->sync_dir(below(env), path, e);
}

static int list_dir(struct env *env, const char *path, env_names_cb cb, void *arg, struct error *e)
{
    return below(env)->ops->list_dir(below(env), path, cb, arg, e);
}

static int free_bytes(struct env *env, const char *path, uint64_t *bytes, struct error *e)
{
    return below(env)->ops->free_bytes(below(env), path, bytes, e);
}

/* An outgoing connection in progress. Outgoing connections do not use this module's TLS. */
struct dialling {
    struct tls *t;
    env_connect_cb cb;
    void *arg;
};

static void on_connected(void *arg, int status, struct env_stream *s)
{
    struct dialling d = *(struct dialling *)arg;
    mem_free(arg);
    struct env_stream *plain = s != NULL ? tls_plain(d.t, s) : NULL;
    d.cb(d.arg, status == 0 && plain == NULL ? ERR_NOMEM : status, plain);
}

static void dial(struct env *env, const char *address, env_connect_cb cb, void *arg)
{
    struct dialling *d = mem_must_alloc(sizeof *d);
    *d = (struct dialling){ (struct tls *)env, cb, arg };
    below(env)->ops->connect(below(env), address, on_connected, d);
}

void tls_env_init(struct tls *t)
{
    t->ops = *t->below->ops;
    t->ops.mono_ms = mono_ms;
    t->ops.mono_ns = mono_ns;
    t->ops.wall_ms = wall_ms;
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
    t->ops.connect = dial;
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
