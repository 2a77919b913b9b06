/* Copies the node's state for a dry run, without blocking other requests. The log is copied a
 * little at a time. Background jobs load the snapshot, apply the log and free the copy. Each
 * command, or each batch of commands, is a job too. If the log is long, the copy comes directly
 * from the node's store, and there is no log to apply.
 *
 * A scratch copy lends its own state instead, and undoes the dry run afterwards. */
#include <stdatomic.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/memory_room.h"
#include "cluster/recovery/replay.h"
#include "policy/runs/run_amounts.h"
#include "policy/runs/run_guard.h"
#include "policy/trial/state_copy.h"
#include "script/library/client_script.h"
#include "script/tasks/task.h"
#include "script/tasks/task_reason.h"
#include "store/effects/effect.h"
#include "store/jobs.h"

#define COPY_TYPE   "usher.script.copy"
#define SLICE_BYTES (256 * 1024)
#define GROWTH_BYTES                                                                               \
    ((uint64_t)8 << 20) /* A copy may grow this much between checks of the memory. */
#define ATTEMPTS_MAX 3
#define COPIES_MAX   2 /* Each copy needs as much memory as the node's own state. */

struct dry_run {
    struct scripts *s;
    struct state_copy copy;
    struct policy_options options;
    struct user_copy user;
    struct await *await;   /* The operation in progress, or NULL. */
    atomic_bool abandoned; /* The script's VM was closed during the operation. */
    struct env_job job;
    struct env_timer *slice;
    struct cluster_replay from;
    uint64_t at, now_ms;
    uint64_t allowed_bytes; /* The size up to which the copy is known to fit into memory. */
    unsigned attempts;
    struct buf entries; /* A copy of the log. */
    /* For each command of the operation, the number of its words and then the words. The job needs
     * this copy, because the script may be killed while it runs. */
    struct buf commands;
};

static void start_job(struct dry_run *d, void (*run)(struct env_job *job),
                      void (*done)(struct env_job *job))
{
    d->job = (struct env_job){ .run = run, .done = done, .arg = d, .background = true };
    d->s->env->ops->job(d->s->env, &d->job);
}

/* ---- Freeing ---- */

/* Frees a dry run's copy of the state. Freeing takes milliseconds, so this function normally runs
 * on a background thread. */
static void close_copy(struct env_job *job)
{
    struct dry_run *d = job->arg;
    state_copy_close(&d->copy);
    buf_free(&d->entries);
    buf_free(&d->commands);
}

/* Frees a dry run after close_copy() has run. The dry run then no longer counts toward the limit on
 * concurrent dry runs. */
static void free_closed(struct env_job *job)
{
    struct dry_run *d = job->arg;
    d->s->dry_runs--;
    user_copy_free(&d->user);
    mem_free(d);
}

/* Frees a dry run that has no operation in progress. */
static void dry_run_free(struct dry_run *d)
{
    /* A background job normally frees the dry run's copy of the state. If the node is stopping,
     * that job might never run, so call the job's two functions directly. */
    if (d->s->halting) {
        d->job.arg = d;
        close_copy(&d->job);
        free_closed(&d->job);
    } else {
        start_job(d, close_copy, free_closed);
    }
}

/* The __gc metamethod of a dry run's copy of the state. It frees the dry run now, or after its
 * current operation. */
static int collect_copy(lua_State *L)
{
    struct dry_run *d = *(struct dry_run **)lua_touserdata(L, 1);
    if (d != NULL && d->await != NULL) {
        d->abandoned = true;
    } else if (d != NULL) {
        dry_run_free(d);
    }
    return 0;
}

/* Wakes the task that waits for the dry run's current operation. If the script's VM was closed in
 * the meantime, also frees the dry run. */
static void finish_operation(struct dry_run *d)
{
    struct await *a = d->await;
    d->await = NULL;
    await_ready(a);
    if (d->abandoned) {
        dry_run_free(d);
    }
}

static void on_job_done(struct env_job *job) { finish_operation(job->arg); }

/* ---- Making the copy ---- */

static int check_growth(struct dry_run *d, struct error *e)
{
    struct store_stats stats;
    store_stats(d->copy.store, &stats);
    if (stats.bytes <= d->allowed_bytes) {
        return 0;
    }
    int rc = memory_room_reserve(0, "the rest of the dry run", e);
    d->allowed_bytes = rc == 0 ? stats.bytes + GROWTH_BYTES : 0;
    return rc;
}

/* Brings a dry run's copy of the state up to date, by applying the log entries that follow the
 * snapshot. Then creates the Lua VM that runs commands on the copy. Runs on a background thread. */
static void apply_entries(struct env_job *job)
{
    struct dry_run *d = job->arg;
    struct await *a = d->await;
    struct reader r;
    reader_init(&r, d->entries.data, d->entries.len);
    while (a->code == 0 && reader_left(&r) > 0) {
        uint64_t index = reader_varint(&r);
        struct span entry = reader_bytes(&r);
        a->code = entry_apply(d->copy.store, entry.data, entry.len, index, &a->error);
        if (a->code == 0) {
            store_group_commit(d->copy.store);
            a->code = check_growth(d, &a->error);
        }
        d->s->env->ops->rest(d->s->env, job); /* Pauses this job if the node is busy. */
    }
    buf_free(&d->entries);
    if (a->code == 0) {
        a->code = state_copy_open(&d->copy, &d->options, &a->error);
    }
}

/* Starts applying the log to the loaded snapshot, or ends the operation with the error. */
static void on_snapshot_loaded(void *arg, int status, struct store *store, const struct error *e)
{
    struct dry_run *d = arg;
    d->copy.store = store;
    if (status == 0) {
        start_job(d, apply_entries, on_job_done);
        return;
    }
    d->await->code = status;
    d->await->error = *e;
    if (e->hint[0] == 0) {
        error_hint(&d->await->error, "try again");
    }
    finish_operation(d);
}

/* Starts or restarts copying the log entries that follow the newest snapshot. */
static void begin_copying(struct dry_run *d)
{
    d->attempts++;
    buf_clear(&d->entries);
    cluster_replay_begin(d->s->cluster, UINT64_MAX, &d->from); /* Selects the newest snapshot. */
    d->at = d->from.snapshot_index;
}

/* Copies the next part of the log, and schedules itself to run again in 1 ms. Once all committed
 * entries are copied, loads the snapshot that precedes those entries. Copying starts over if the
 * needed entries were deleted in the meantime (ERR_NOTFOUND). There are at most ATTEMPTS_MAX
 * attempts. The first call copies the store directly instead, if that is faster. */
static void copy_slice(void *arg)
{
    struct dry_run *d = arg;
    struct env *env = d->s->env;
    /* If the task was killed, do not use the cluster, which may already be closed. */
    if (d->await->task != NULL && d->attempts == 0) {
        if (cluster_copy_live(d->s->cluster, on_snapshot_loaded, d)) {
            env->ops->timer_free(d->slice);
            return;
        }
        begin_copying(d);
    }
    int rc = d->await->task == NULL
                 ? ERR_CANCELED
                 : cluster_replay_copy(d->s->cluster, &d->from, &d->at, SLICE_BYTES, &d->entries);
    if (rc == ERR_NOTFOUND && d->attempts < ATTEMPTS_MAX) {
        begin_copying(d);
        env->ops->timer_start(d->slice, 1);
        return;
    }
    if (rc == 0 && d->at < d->from.commit) {
        env->ops->timer_start(d->slice, 1);
        return;
    }
    env->ops->timer_free(d->slice);
    if (rc == 0) {
        cluster_replay_state(d->s->cluster, &d->from, on_snapshot_loaded, d);
    } else {
        d->await->code = error_set(&d->await->error, rc, "the log cannot be copied for a dry run");
        error_hint(&d->await->error, "try again");
        finish_operation(d);
    }
}

/* Runs when the task resumes after the state has been copied for a dry run. Returns the userdata
 * for the copy, which is the only value on the stack. If copying failed, returns nil, message,
 * code, hint. */
static int return_copy(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    (void)status, (void)context;
    if (t->await->code != 0) {
        return await_error(L, await_end(L));
    }
    await_free(t->await);
    t->await = NULL;
    return 1;
}

int dry_run_copy_state(lua_State *L)
{
    struct task *t = task_current(L);
    struct scripts *s = t->vm->scripts;
    if (s->copy == NULL) {
        (void)script_cluster(L); /* Raises an error if the node is still starting. */
    }
    lua_settop(L, 0);
    if (s->dry_runs == COPIES_MAX) {
        lua_pushnil(L);
        lua_pushfstring(L, "this node is already serving %d dry runs", COPIES_MAX);
        lua_pushstring(L, error_wire(ERR_BUSY));
        lua_pushliteral(L, "wait for one to end, or use another node");
        return 4;
    }
    /* Create a Lua userdata that points to the dry run. The userdata's __gc function frees the dry
     * run. */
    struct dry_run **box = lua_newuserdatauv(L, sizeof(struct dry_run *), 0);
    *box = NULL;
    luaL_newmetatable(L, COPY_TYPE);
    lua_pushcfunction(L, collect_copy);
    lua_setfield(L, -2, "__gc");
    lua_setmetatable(L, -2);
    struct await *a = s->copy == NULL ? await_begin(L) : NULL;
    struct dry_run *d = *box = mem_must_alloc(sizeof *d);
    *d = (struct dry_run){ .s = s, .await = a, .copy.measures = true };
    s->dry_runs++;
    user_copy_init(&d->user, &t->user);
    if (a == NULL) {
        return 1;
    }
    s->env->ops->random(s->env, d->options.seed, sizeof d->options.seed);
    d->options.venue_zone = s->rules != NULL ? policy_venue_zone(s->rules) : NULL;
    d->slice = s->env->ops->timer_new(s->env, copy_slice, d);
    s->env->ops->timer_start(d->slice, 0);
    return await_yield(L, a, return_copy);
}

/* ---- Running commands ---- */

static struct state_copy *copy_of(struct dry_run *d)
{
    return d->s->copy != NULL ? d->s->copy : &d->copy;
}

/* A lent copy may be closed already when the host halts. */
static bool has_ended(const struct dry_run *d)
{
    return d->abandoned || (d->s->copy != NULL && d->s->halting);
}

/* Runs the next of d->commands, and returns its response. */
static const struct policy_response *run_next(struct dry_run *d, struct reader *commands)
{
    struct state_copy *copy = copy_of(d);
    struct span *argv = d->await->argv;
    const size_t argc = (size_t)reader_varint(commands);
    for (size_t i = 0; i < argc; i++) {
        argv[i] = reader_bytes(commands);
        argv[i].len--; /* Without the NUL. */
    }
    if (copy != &d->copy) { /* A lent copy keeps its edited policy. */
        copy->measures = true;
        state_copy_load_plugins(copy);
        state_copy_execute(copy, argv, argc, &d->user.user, d->now_ms);
        copy->measures = false;
        return &copy->response;
    }
    buf_clear(&copy->response.fields);
    copy->response.code = check_growth(d, &copy->response.error);
    if (copy->response.code == 0) {
        state_copy_run(copy, argv, argc, &d->user.user, d->now_ms);
    }
    return &copy->response;
}

static bool put_queue(void *arg, const struct job_queue *q)
{
    json_put_comma(arg);
    buf_printf(arg, "\"%.*s/%.*s\":", SPAN_ARG(q->owner), SPAN_ARG(q->name));
    json_put_int(arg, (int64_t)q->counts[JOB_WAITING]);
    return true;
}

/* Appends the CopyOutcome (lua/node/scripts/dry_run.lua) of the copy's latest command. */
static void put_outcome(const struct state_copy *copy, struct buf *out)
{
    const struct policy_response *response = &copy->response;
    if (response->code != 0) {
        buf_put_u8(out, '{');
        batch_put_rejection(out, response->code, &response->error);
        buf_put_u8(out, '}');
        return;
    }
    buf_put_str(out, "{\"response\":");
    buf_put(out, response->json.data, response->json.len);
    buf_put_str(out, response->json.len == 0 ? "null" : "");
    if (copy->wrote) {
        json_field_string(out, "changes", buf_span(&copy->changes));
    }
    if (copy->amounts.len > 0) {
        json_put_key(out, "amounts");
        run_amounts_json(&copy->amounts, out);
    }
    if (copy->lines.len > 0) {
        json_field_string(out, "lines", buf_span(&copy->lines));
    }
    if (jobs_exist(copy->store)) {
        buf_put_str(out, ",\"waiting\":{");
        jobs_each_queue(copy->store, SPAN_EMPTY, put_queue, out);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, '}');
    out->failed |= copy->changes.failed || copy->amounts.failed || copy->lines.failed;
}

static void run_command(struct env_job *job)
{
    struct dry_run *d = job->arg;
    struct await *a = d->await;
    struct reader commands;
    if (has_ended(d)) {
        return;
    }
    reader_init(&commands, d->commands.data, d->commands.len);
    const struct policy_response *response = run_next(d, &commands);
    a->code = response->code;
    if (a->code != 0) {
        a->error = response->error;
    } else {
        put_outcome(copy_of(d), &a->json);
    }
}

static void run_batch(struct env_job *job)
{
    struct dry_run *d = job->arg;
    struct buf *out = &d->await->json;
    struct reader commands;
    reader_init(&commands, d->commands.data, d->commands.len);
    buf_put_u8(out, '[');
    for (bool is_stopped = false; !is_stopped && reader_left(&commands) > 0 && !has_ended(d);) {
        const struct policy_response *response = run_next(d, &commands);
        is_stopped = response->code != 0 && span_is(buf_span(&response->fields), RUN_STOPPED_FIELD);
        json_put_comma(out);
        put_outcome(copy_of(d), out);
    }
    buf_put_u8(out, ']');
}

static void on_commands_done(struct env_job *job)
{
    struct dry_run *d = job->arg;
    struct await *a = d->await;
    const struct policy_response *last = &copy_of(d)->response;
    if (a->task != NULL && !has_ended(d) && last->code != 0) {
        task_reason_keep(
            a->task, &(struct answer){ .error = &last->error, .fields = buf_span(&last->fields) });
    }
    if (a->json.failed) {
        a->code = error_set(&a->error, ERR_NOMEM, "out of memory");
    }
    finish_operation(d);
}

static struct dry_run *check_copy(lua_State *L)
{
    return *(struct dry_run **)luaL_checkudata(L, 1, COPY_TYPE);
}

static void add_word(lua_State *L, struct dry_run *d, int index)
{
    size_t len;
    const char *word = luaL_checklstring(L, index, &len);
    buf_put_bytes(&d->commands, word, len + 1);
}

/* Starts `job` for d->commands, none of which has more than `argc_max` words, and waits for it. */
static int await_commands(lua_State *L, struct dry_run *d, size_t argc_max, struct env_job job)
{
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "a command cannot be called from inside a sort or gsub callback");
    }
    struct await *a = d->commands.failed ? NULL : await_new(task_current(L));
    if (a == NULL) {
        return luaL_error(L, "out of memory");
    }
    a->argv = mem_must_alloc(argc_max * sizeof *a->argv);
    d->now_ms = d->s->env->ops->wall_ms(d->s->env);
    d->await = a;
    d->job = job;
    d->job.done = on_commands_done;
    d->job.arg = d;
    d->s->env->ops->job(d->s->env, &d->job);
    return await_yield(L, a, await_resume_json);
}

int dry_run_describe(lua_State *L)
{
    check_copy(L)->copy.subjects_max = (size_t)luaL_checkinteger(L, 2);
    return 0;
}

int dry_run_call(lua_State *L)
{
    struct dry_run *d = check_copy(L);
    int argc = lua_gettop(L) - 1;
    luaL_argcheck(L, argc >= 1 && argc <= REQUEST_ARGS_MAX, 2,
                  "expected a command and at most 4,095 arguments");
    buf_clear(&d->commands);
    buf_put_varint(&d->commands, (uint64_t)argc);
    for (int i = 0; i < argc; i++) {
        add_word(L, d, i + 2);
    }
    /* Starting the thread of a background job would cost more than most commands. */
    return await_commands(L, d, (size_t)argc, (struct env_job){ .run = run_command });
}

int dry_run_batch(lua_State *L)
{
    struct dry_run *d = check_copy(L);
    const size_t words = batch_count_words(L, 2);
    luaL_argcheck(L, words > 0, 2, "expected commands");
    buf_clear(&d->commands);
    for (lua_Integer i = 1; i <= (lua_Integer)lua_rawlen(L, 2); i++) {
        lua_rawgeti(L, 2, i);
        const size_t argc = lua_rawlen(L, -1);
        buf_put_varint(&d->commands, argc);
        for (size_t k = 1; k <= argc; k++) {
            lua_rawgeti(L, -1, (lua_Integer)k);
            add_word(L, d, -1);
            lua_pop(L, 1);
        }
        lua_pop(L, 1);
    }
    return await_commands(L, d, words, (struct env_job){ .run = run_batch, .background = true });
}
