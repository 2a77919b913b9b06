/* Implements node.rehearse{...} (lua/node/rehearsal/start.lua). A rehearsal replays
 * past requests against a candidate policy or plugin, to show what it would have done.
 *
 * 1. Measure the service's normal latency with probes. Meanwhile, collect the recently rejected
 *    requests from all nodes, because those requests are not in the log.
 * 2. Copy the log in small slices.
 * 3. Load the snapshot's state in a background job.
 * 4. Replay the log against the candidate policy in another background job, while probes continue.
 *
 * A probe is an ordinary linearizable read. The report's `serving` field compares the probes'
 * latency before and during the rehearsal.
 *
 * If a new snapshot truncates the log during the copy, the copy starts over, for at most three
 * attempts. If the caller disconnects, the replay stops at the next log entry. */
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "cluster/recovery/replay.h"
#include "policy/trial/house.h"
#include "policy/trial/rehearse.h"
#include "sandbox/lua_fields.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

/* A probe is a read request that measures the node's latency. Each probe makes the leader exchange
 * messages with its followers, so there is a pause between probes. */
#define PROBE_EVERY_MS     20
#define PROBE_BEFORE_MS    1000
#define PROBES_MAX         8192
/* The number of bytes of the log that a rehearsal copies per millisecond. The number is small
 * because copying into newly allocated memory is slow. */
#define SLICE_BYTES        (64 * 1024)
#define ATTEMPTS_MAX       3
#define USERS_MAX          256
#define ROLES_MAX          32
#define WORDS_MAX          256
/* A quick rehearsal of a log this short is not throttled, or a busy machine would starve it. */
#define SHORT_LOG_BYTES    ((size_t)16 * 1024 * 1024)
#define QUICK_FAILURES_MAX 5

struct samples {
    uint32_t us[PROBES_MAX];
    size_t count;
};

struct copied_words {
    struct buf bytes;
    struct span list[WORDS_MAX]; /* They point into `bytes`. */
};

struct run {
    struct scripts *s;
    struct cluster *c;
    struct env *env;
    struct await *await;
    /* Copied from the table that Lua passed: the policy's packed source files, and the users. */
    struct buf bundle, active;
    struct copied_words plugin, sample;
    bool is_quick; /* A deployment waits for it, so the normal latency is not measured. */
    struct rehearse_user users[USERS_MAX];
    struct user_copy copies[USERS_MAX]; /* They own the strings of `users`. */
    struct rehearse_options options;
    /* The state of the replay. `from` identifies the snapshot at which it starts and the log index
     * at which it ends. `at` is the index of the last log entry that has been copied. */
    struct cluster_replay from;
    uint64_t at;
    unsigned attempts;
    struct buf entries, refusals, report;
    unsigned missing;
    bool gathered, probed;
    struct store *store;
    uint64_t stop_ms; /* The monotonic time at which the replay is stopped, or 0. */
    struct env_timer *slice;
    struct env_job job;
    bool working;
    atomic_bool stop;
    int status;
    struct error error;
    uint64_t started_ns, worked_ns;
    /* The latency probes. */
    struct env_timer *probe_timer;
    struct request probe;
    struct span probe_argv[3];
    bool probing, ended;
    uint64_t probe_ns, probe_until_ms;
    struct samples before, during;
};

static void run_free(struct run *r)
{
    r->env->ops->timer_free(r->slice);
    r->env->ops->timer_free(r->probe_timer);
    for (size_t i = 0; i < r->options.users_count; i++) {
        user_copy_free(&r->copies[i]);
    }
    buf_free(&r->bundle);
    buf_free(&r->active);
    buf_free(&r->plugin.bytes);
    buf_free(&r->sample.bytes);
    buf_free(&r->entries);
    buf_free(&r->refusals);
    buf_free(&r->report);
    store_free(r->store);
    mem_free(r);
}

/* ---- Finishing ---------------------------------------------------------------------------- */

static int by_value(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return x < y ? -1 : (x > y ? 1 : 0);
}

/* Appends a JSON member with the count, median and 99th percentile of the latency samples in `s`.
 * Sorts the samples in place. */
static void put_samples(struct buf *b, const char *name, struct samples *s)
{
    json_put_key(b, name);
    buf_put_u8(b, '{');
    json_field_int(b, "probes", (int64_t)s->count);
    if (s->count > 0) {
        qsort(s->us, s->count, sizeof *s->us, by_value);
        json_field_int(b, "p50_us", s->us[s->count / 2]);
        json_field_int(b, "p99_us", s->us[(s->count * 99) / 100]);
    }
    buf_put_u8(b, '}');
}

/* Writes the task's result: the rehearsal's report, the elapsed time, and the node's latency before
 * and during the rehearsal. */
static void put_result(struct run *r)
{
    struct buf *out = &r->await->json;
    buf_clear(out);
    /* Omit the closing brace, so that more fields can follow. */
    buf_put(out, r->report.data, r->report.len - 1);
    json_field_int(out, "nodes_missing", r->missing);
    json_field_int(out, "elapsed_ms", (int64_t)(r->worked_ns / 1000000));
    json_put_key(out, "serving");
    buf_put_u8(out, '{');
    put_samples(out, "before", &r->before);
    put_samples(out, "during", &r->during);
    buf_put_str(out, "}}");
    if (out->failed) {
        r->await->code = error_set(&r->await->error, ERR_NOMEM, "out of memory");
    }
}

/* Passes the rehearsal's result to the waiting task and frees the rehearsal. If a latency probe is
 * in flight, both steps are postponed until the probe has its response. No other callback of the
 * rehearsal may be pending. */
static void finish_run(struct run *r)
{
    r->ended = true;
    r->env->ops->timer_stop(r->probe_timer);
    if (r->probing) {
        return; /* A latency measurement is pending. Its callback calls this function again. */
    }
    r->await->code = r->status;
    if (r->status != 0) {
        r->await->error = r->error;
    } else {
        put_result(r);
    }
    struct await *a = r->await;
    run_free(r);
    await_ready(a);
}

static void fail_run(struct run *r, int code, const char *why)
{
    r->status = error_set(&r->error, code, "%s", why);
    error_hint(&r->error, "try again");
    finish_run(r);
}

/* ---- Probes -------------------------------------------------------------------------------- */

static void start_replay_if_ready(struct run *r);

/* Records the response time of a probe, which is a read request that measures the node's latency.
 * If the rehearsal has ended in the meantime, calls finish_run(). */
static void on_probe(struct request *request, const struct answer *a)
{
    struct run *r = request->arg;
    /* `working` becomes true when the replay of the log starts. */
    struct samples *s = r->working ? &r->during : &r->before;
    uint64_t us = (r->env->ops->mono_ns(r->env) - r->probe_ns) / 1000;
    (void)a;
    r->probing = false;
    if (s->count < PROBES_MAX) {
        s->us[s->count++] = us > UINT32_MAX ? UINT32_MAX : (uint32_t)us;
    }
    if (r->ended) {
        finish_run(r);
    }
}

/* Sends a read request that measures the node's latency, unless the previous one is still pending.
 *
 * The node's normal latency is measured before the log is replayed. When that measurement ends, at
 * r->probe_until_ms, this function tries to start the replay instead of sending a request. */
static void on_probe_timer(void *arg)
{
    struct run *r = arg;
    if (r->await->task == NULL) {
        atomic_store(&r->stop, true);
        /* The calling task was killed, so stop measuring the node's latency. Do not free the
         * rehearsal here, because it might still be collecting data from other nodes. on_slice()
         * cancels the rehearsal later. */
        r->probe_until_ms = 0;
    }
    if (r->stop_ms != 0 && r->env->ops->mono_ms(r->env) >= r->stop_ms) {
        atomic_store(&r->stop, true);
    }
    if (!r->probed && r->env->ops->mono_ms(r->env) >= r->probe_until_ms) {
        r->probed = true;
        start_replay_if_ready(r);
        return;
    }
    r->env->ops->timer_start(r->probe_timer, PROBE_EVERY_MS);
    if (!r->probing) {
        r->probing = true;
        r->probe_ns = r->env->ops->mono_ns(r->env);
        /* r->probe is a reused request. Clear the data that the service stored in it last time. */
        r->probe.impl = NULL;
        r->s->sink.submit(r->s->sink.service, &r->probe);
    }
}

/* ---- The steps ------------------------------------------------------------------------------ */

/* Called by the background job before each replayed request. It occasionally sleeps briefly, so
 * that the replay does not slow down live requests. */
static void pause_job(void *arg)
{
    struct run *r = arg;
    r->env->ops->rest(r->env, &r->job);
}

/* Replays the copied log entries and the rejected requests (r->refusals) against the policy that is
 * being tried out, and writes r->report. Runs on a background thread. */
static void job_run(struct env_job *job)
{
    struct run *r = job->arg;
    r->options.pace = job->background ? pause_job : NULL;
    r->options.arg = r;
    r->options.refusals = span_make((const char *)r->refusals.data, r->refusals.len);
    r->status = rehearse(r->store, span_make((const char *)r->entries.data, r->entries.len),
                         &r->options, &r->report, &r->error);
    /* Free the large objects here, on the worker thread, so that the event loop is not blocked. */
    store_free(r->store);
    r->store = NULL;
    buf_free(&r->entries);
    buf_free(&r->refusals);
}

static void job_done(struct env_job *job)
{
    struct run *r = job->arg;
    r->worked_ns = r->env->ops->mono_ns(r->env) - r->started_ns;
    finish_run(r);
}

/* Starts the replay job once the snapshot has been loaded into `store`, or ends the rehearsal with
 * the error. */
static void on_state(void *arg, int status, struct store *store, const struct error *e)
{
    struct run *r = arg;
    if (status != 0) {
        r->status = status;
        r->error = *e;
        finish_run(r);
        return;
    }
    r->store = store;
    bool is_short = r->is_quick && r->entries.len <= SHORT_LOG_BYTES;
    r->job =
        (struct env_job){ .run = job_run, .done = job_done, .arg = r, .background = !is_short };
    r->env->ops->job(r->env, &r->job);
}

/* Starts or restarts copying the log entries that will be replayed. The replay starts from a
 * snapshot, so only the entries with a higher index than that snapshot are copied. */
static void begin_log_copy(struct run *r)
{
    r->attempts++;
    buf_clear(&r->entries);
    /* Start at the oldest snapshot (argument 0), to replay as many requests as possible. */
    cluster_replay_begin(r->c, 0, &r->from);
    r->at = r->from.snapshot_index;
    r->env->ops->timer_start(r->slice, 0);
}

/* Timer callback that copies the next part of the log. When the copy is complete, it starts loading
 * the snapshot. If log compaction has removed entries that are still needed (ERR_NOTFOUND), the
 * copy starts over, for at most ATTEMPTS_MAX attempts in total. */
static void on_slice(void *arg)
{
    struct run *r = arg;
    /* If the calling task was killed, stop without using the cluster, which may already be
     * closed. */
    if (r->await->task == NULL || atomic_load(&r->stop)) {
        fail_run(r, ERR_CANCELED, "the rehearsal was stopped");
        return;
    }
    if (r->attempts == 0) {
        begin_log_copy(r);
        return;
    }
    int rc = cluster_replay_copy(r->c, &r->from, &r->at, SLICE_BYTES, &r->entries);
    if (rc == ERR_NOTFOUND && r->attempts < ATTEMPTS_MAX) {
        begin_log_copy(r);
    } else if (rc != 0) {
        fail_run(r, rc, "the log cannot be copied for the rehearsal");
    } else if (r->at < r->from.commit) {
        r->env->ops->timer_start(r->slice, 1);
    } else {
        cluster_replay_state(r->c, &r->from, on_state, r);
    }
}

/* Starts the replay, whose first step is to copy the log. Does nothing until the node's normal
 * latency has been measured (`probed`) and the recently rejected requests have been collected from
 * all nodes (`gathered`). `working` prevents a second start. */
static void start_replay_if_ready(struct run *r)
{
    if (r->probed && r->gathered && !r->working) {
        r->working = true;
        r->started_ns = r->env->ops->mono_ns(r->env);
        /* Keep measuring the latency during the replay. */
        r->env->ops->timer_start(r->probe_timer, PROBE_EVERY_MS);
        r->env->ops->timer_start(r->slice, 0); /* This timer's callback copies the log. */
    }
}

/* Stores the nodes' records of rejected requests. `missing` is the number of nodes that did not
 * respond. */
static void on_rejections(void *arg, struct span records, unsigned missing)
{
    struct run *r = arg;
    buf_put(&r->refusals, records.data, records.len);
    r->missing = missing;
    r->gathered = true;
    start_replay_if_ready(r);
}

/* ---- The Lua interface ----------------------------------------------------------------------- */

/* Pushes the field `name` of the argument, and returns its strings. MAY_RAISE */
static const struct span *check_words(lua_State *L, const char *name, size_t *count)
{
    lua_getfield(L, 1, name);
    return house_check_words(L, lua_gettop(L), count);
}

/* Returns `count`, or 0 if memory runs out. */
static size_t copy_words(struct copied_words *to, const struct span *words, size_t count)
{
    struct reader copied;
    for (size_t i = 0; i < count; i++) {
        buf_put_span(&to->bytes, words[i]);
    }
    if (count == 0 || to->bytes.failed) {
        return 0;
    }
    reader_init(&copied, to->bytes.data, to->bytes.len);
    for (size_t i = 0; i < count; i++) {
        to->list[i] = reader_bytes(&copied);
    }
    return count;
}

/* `files` has the name and the text of each file. */
static struct span copy_bundle(struct buf *to, const struct span *files, size_t count)
{
    policy_bundle_begin(to);
    for (size_t i = 0; i + 1 < count; i += 2) {
        policy_bundle_add(to, files[i], files[i + 1]);
    }
    return buf_span(to);
}

/* Adds the user on top of the stack: a list of the name, the access level, the staff role or "",
 * and the roles. */
static void add_user(lua_State *L, struct run *r)
{
    enum { NAME, ACCESS, STAFF_ROLE, FIRST_ROLE };
    const char *texts[FIRST_ROLE + ROLES_MAX + 1] = { NULL };
    for (int i = 0; i < FIRST_ROLE + ROLES_MAX; i++) {
        lua_rawgeti(L, -1, i + 1);
        texts[i] = lua_tostring(L, -1);
        lua_pop(L, 1);
    }
    struct user_copy *copy = &r->copies[r->options.users_count];
    const struct policy_user user = { .name = span_of(texts[NAME]), .roles = texts + FIRST_ROLE };
    user_copy_init(copy, &user);
    int access = access_parse(span_of(texts[ACCESS]));
    struct span staff_role = span_of(texts[STAFF_ROLE]);
    r->users[r->options.users_count++] = (struct rehearse_user){
        .name = copy->user.name,
        .access = access < 0 ? ACCESS_CLIENT : access,
        .staff_role = staff_role.len > 0 ? staff_role_parse(staff_role) : STAFF_UNSET,
        .roles = copy->user.roles,
    };
}

static void read_users(lua_State *L, struct run *r)
{
    lua_getfield(L, 1, "users");
    for (int i = 1; i <= USERS_MAX && lua_rawgeti(L, -1, i) == LUA_TTABLE; i++) {
        add_user(L, r);
        lua_pop(L, 1);
    }
    r->options.users = r->users;
    /* If no users are configured, every caller is an admin. */
    r->options.other_access = r->options.users_count > 0 ? ACCESS_CLIENT : ACCESS_ADMIN;
}

/* Allocates the state of a rehearsal (a replay of past requests against another policy), whose
 * result the current task will wait for. Raises an error if memory runs out. */
static struct run *run_new(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    struct run *r = mem_zalloc(sizeof *r);
    struct await *a = await_new(task_current(L));
    if (r == NULL || a == NULL) {
        mem_free(r);
        if (a != NULL) {
            await_free(a);
        }
        luaL_error(L, "out of memory");
        return NULL; /* Not reached. */
    }
    r->s = s;
    r->c = s->cluster;
    r->env = s->env;
    r->await = a;
    /* Each time the timer r->slice fires, the next part of the log is copied. */
    r->slice = r->env->ops->timer_new(r->env, on_slice, r);
    r->probe_timer = r->env->ops->timer_new(r->env, on_probe_timer, r);
    atomic_init(&r->stop, false);
    r->options.stop = &r->stop;
    /* Prepare r->probe, a cheap read request. r->probe_timer sends this request to measure the
     * node's latency. */
    r->probe_argv[0] = span_of("get");
    r->probe_argv[1] = span_of("usher.probe");
    r->probe_argv[2] = span_of("--linearizable");
    r->probe = (struct request){ .argv = r->probe_argv,
                                 .argc = 3,
                                 .user = { .access = ACCESS_ADMIN },
                                 .cb = on_probe,
                                 .arg = r };
    return r;
}

int node_rehearse(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    size_t files_count, active_count, words_count, sample_count;
    /* Whatever can raise an error comes before the allocation. */
    const struct span *files = check_words(L, "bundle", &files_count);
    const struct span *words = check_words(L, "plugin", &words_count);
    const struct span *active = check_words(L, "active", &active_count);
    const struct span *sample = check_words(L, "sample", &sample_count);
    luaL_argcheck(L, words_count <= WORDS_MAX && sample_count <= WORDS_MAX, 1,
                  "the list is too long");
    (void)script_cluster(L);
    struct run *r = run_new(L);
    r->options.bundle = copy_bundle(&r->bundle, files, files_count);
    r->options.active = copy_bundle(&r->active, active, active_count);
    /* If memory runs out, the candidate is the empty policy, which fails to load. */
    if (copy_words(&r->plugin, words, words_count) > 0) {
        r->options.plugin = r->plugin.list[0];
        r->options.installation = r->plugin.list + 1;
        r->options.installation_count = words_count - 1;
    }
    r->options.sample = r->sample.list;
    r->options.sample_count = copy_words(&r->sample, sample, sample_count);
    read_users(L, r);
    r->options.is_active = fields_integer(L, 1, "is_active") != 0;
    r->options.now_ms = r->env->ops->wall_ms(r->env);
    r->is_quick = fields_integer(L, 1, "quick") != 0;
    r->options.failures_max = r->is_quick ? QUICK_FAILURES_MAX : 0;
    const struct policy *rules = script_vm(L)->scripts->rules;
    r->options.venue_zone = rules != NULL ? policy_venue_zone(rules) : NULL;
    r->options.last = (uint64_t)fields_integer(L, 1, "last");
    r->options.shares_last = fields_integer(L, 1, "shares_last") != 0;
    r->options.lists_lines = fields_integer(L, 1, "lists_lines") != 0;
    r->options.since_ms = (uint64_t)fields_integer(L, 1, "since");
    r->options.profile = fields_integer(L, 1, "profile") != 0;
    uint64_t limit_ms = (uint64_t)fields_integer(L, 1, "limit_ms");
    r->stop_ms = limit_ms != 0 ? r->env->ops->mono_ms(r->env) + limit_ms : 0;
    r->probe.deadline_ms = r->stop_ms;
    struct await *a = r->await;
    a->pending = true;
    /* Before the replay starts, measure the node's normal latency by timing some reads. */
    r->probe_until_ms = r->env->ops->mono_ms(r->env) + (r->is_quick ? 0 : PROBE_BEFORE_MS);
    r->env->ops->timer_start(r->probe_timer, PROBE_EVERY_MS);
    /* Collect the recently rejected requests, which are not in the log. */
    if (s->sink.refusals != NULL) {
        s->sink.refusals(s->sink.service, on_rejections, r);
    } else {
        r->gathered = true;
    }
    return await_yield(L, a, await_resume_json);
}
