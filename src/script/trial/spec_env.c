/* The operating system of a spec's script host: a clock that only the spec moves, repeatable random
 * numbers, and files that can only be appended to. Nothing runs by itself. */
#include <string.h>

#include "base/hash.h"
#include "script/trial/spec_host_impl.h"

/* The clock in nanoseconds only paces the tasks. If it passes this much with each callback, no
 * plugin ever has to wait for its share of the CPU. */
#define CALLBACK_NS (1000ull * 1000 * 1000)

static struct spec_host *host_of(struct env *env) { return (struct spec_host *)(void *)env; }

static uint64_t clock_ms(struct env *env) { return host_of(env)->now_ms; }

static uint64_t clock_ns(struct env *env) { return host_of(env)->mono_ns; }

static void fill_random(struct env *env, void *out, size_t len)
{
    for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
        uint64_t count = ++host_of(env)->random_state, word = hash64(&count, sizeof count);
        memcpy((char *)out + at, &word, len - at < sizeof word ? len - at : sizeof word);
    }
}

static struct env_timer *timer_new(struct env *env, void (*cb)(void *arg), void *arg)
{
    struct spec_timer *t = mem_must_alloc(sizeof *t);
    *t = (struct spec_timer){ .host = host_of(env), .cb = cb, .arg = arg };
    return (struct env_timer *)(void *)t;
}

static void timer_start(struct env_timer *timer, uint64_t after_ms)
{
    struct spec_timer *t = spec_timer_of(timer);
    t->armed = true;
    t->due_ms = t->host->now_ms + after_ms;
}

static void timer_stop(struct env_timer *t) { spec_timer_of(t)->armed = false; }

static void timer_free(struct env_timer *t) { mem_free(t); }

bool spec_timer_fire(struct spec_timer *t, uint64_t limit_ms)
{
    if (t == NULL || !t->armed || t->due_ms > limit_ms) {
        return false;
    }
    t->armed = false;
    t->host->mono_ns += CALLBACK_NS;
    t->cb(t->arg);
    return true;
}

/* The scheduler defers only to shorten a pause, and spec_env_turn() never pauses. */
static void ignore_defer(struct env *env, struct env_defer *d) { (void)env, (void)d; }

static void queue_job(struct env *env, struct env_job *job)
{
    QUEUE_PUSH(&host_of(env)->jobs, job, next);
}

bool spec_env_turn(struct spec_host *h)
{
    struct env_job *job = h->jobs.first;
    if (job == NULL) {
        return spec_timer_fire(spec_timer_of(h->scripts->unthrottle), UINT64_MAX) ||
               spec_timer_fire(spec_timer_of(h->scripts->turn), UINT64_MAX);
    }
    QUEUE_POP(&h->jobs, next);
    job->run(job);
    job->done(job);
    return true;
}

/* ---- Files. Only one is open at a time, so the host itself serves as its handle. ---- */

static int make_dir(struct env *env, const char *path, struct error *e)
{
    (void)env, (void)path, (void)e;
    return 0;
}

static int file_open(struct env *env, const char *path, int flags, struct env_file **out,
                     struct error *e)
{
    if ((flags & ENV_WRITE) == 0) {
        return error_set(e, ERR_NOTFOUND, "%s: a test has no files", path);
    }
    buf_clear(&host_of(env)->path);
    buf_put_str(&host_of(env)->path, path);
    *out = (struct env_file *)(void *)env;
    return 0;
}

static void file_close(struct env_file *f) { (void)f; }

/* A file seems empty, so that it is never rotated. */
static int file_size(struct env_file *f, uint64_t *bytes, struct error *e)
{
    (void)f, (void)e;
    *bytes = 0;
    return 0;
}

static int file_write(struct env_file *f, uint64_t at, const void *data, size_t len,
                      struct error *e)
{
    struct spec_host *h = (struct spec_host *)(void *)f;
    (void)at, (void)e;
    spec_put_text(h, span_of("append"));
    spec_put_text(h, buf_span(&h->path));
    spec_put_text(h, span_make(data, len));
    spec_put_end(h);
    return 0;
}

const struct env_ops spec_env_ops = {
    .mono_ms = clock_ms,
    .mono_ns = clock_ns,
    .wall_ms = clock_ms,
    .random = fill_random,
    .timer_new = timer_new,
    .timer_start = timer_start,
    .timer_stop = timer_stop,
    .timer_free = timer_free,
    .defer = ignore_defer,
    .undefer = ignore_defer,
    .job = queue_job,
    .make_dir = make_dir,
    .file_open = file_open,
    .file_close = file_close,
    .file_size = file_size,
    .file_write = file_write,
};
