/* Runs jobs with the handlers that scripts and plugins register with on_job(name, fn). It is the
 * executor of the job runner (script/jobs/job_runner.h).
 *
 * Each attempt is a task in the handler's VM. A queue whose handler is not loaded on this node, for
 * example because its plugin is disabled, is left waiting. */
#define LOG_MODULE "jobs"
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "sandbox/lua_json.h"
#include "script/hooks/hooks_impl.h"
#include "script/jobs/job_runner.h"

/* The state of the task that runs one attempt of a job. */
struct job_task {
    struct task *task;
    struct handler *handler;
    job_done_cb done;
    void *done_arg;
    struct job_outcome outcome;
    bool enqueues_itself;
    /* The job's error message. The buffer is larger than the stored message, because secrets must
     * be masked before the message is truncated. */
    char error[JOB_ERROR_BYTES_MAX * 4];
};

/* Returns the owner name of the job queues that a VM serves. A plugin's VM serves the queues under
 * the plugin's name. Any other VM serves the queues of the booking policy (JOB_OWNER_POLICY). */
static struct span owner_of(const struct vm *vm)
{
    return span_of(vm->kind == VM_PLUGIN ? vm->name : JOB_OWNER_POLICY);
}

static struct handler *handler_in(const struct vm *vm, struct span name)
{
    struct handler *h = vm->handlers;
    while (h != NULL && (handler_is_schedule(h) || !span_is(name, h->job))) {
        h = h->next;
    }
    return h;
}

/* Returns the handler for a job queue, or NULL. VMs that are still loading or are about to be
 * closed (`retired`) are skipped. */
static void *find_handler(void *arg, const struct job_queue *q)
{
    const struct scripts *s = arg;
    struct handler *found = NULL;
    for (const struct vm *vm = s->vms; vm != NULL && found == NULL; vm = vm->next) {
        if (!vm->retired && !vm->loading && span_eq(q->owner, owner_of(vm))) {
            found = handler_in(vm, q->name);
        }
    }
    return found;
}

static bool runs_anywhere(const void *handler)
{
    return !((const struct handler *)handler)->leader_only;
}

/* Returns whether the options of on_job() at `index` keep the job on the leader. */
static bool is_for_leader(lua_State *L, int index)
{
    if (lua_isnoneornil(L, index)) {
        return true;
    }
    luaL_checktype(L, index, LUA_TTABLE);
    const char *where =
        lua_getfield(L, index, "where") == LUA_TNIL ? "leader" : lua_tostring(L, -1);
    luaL_argcheck(L, where != NULL && (strcmp(where, "leader") == 0 || strcmp(where, "any") == 0),
                  index, "`where` must be \"leader\" or \"any\"");
    bool is_leader = strcmp(where, "leader") == 0;
    lua_pop(L, 1);
    return is_leader;
}

int host_on_job(lua_State *L)
{
    const struct vm *this_vm = script_vm(L);
    struct span name;
    name.data = luaL_checklstring(L, 1, &name.len);
    luaL_argcheck(L, job_name_valid(name), 1, "use 1 to 64 letters, digits, '_', '-' or '.'");
    luaL_checktype(L, 2, LUA_TFUNCTION);
    handler_require_loading(L, "on_job()");
    for (const struct vm *vm = this_vm->scripts->vms; vm != NULL; vm = vm->next) {
        bool both_are_scripts = this_vm->kind == VM_SCRIPT && vm->kind == VM_SCRIPT;
        bool is_reload = this_vm->scripts->reload != NULL;
        /* After a reload, only the VMs that are loading now will run. At startup, the VMs that have
         * already loaded will run. */
        bool will_run = !vm->retired && (is_reload ? vm->loading : !vm->loading);
        /* A job name must be unique within a VM, and among node scripts that run together. */
        bool may_conflict = vm == this_vm || (both_are_scripts && will_run);
        const struct handler *other = may_conflict ? handler_in(vm, name) : NULL;
        if (other != NULL) {
            return luaL_error(L, "the job '%s' already has a handler at %s", name.data,
                              other->where);
        }
    }
    struct handler *h = handler_new(L, "job", is_for_leader(L, 3));
    memcpy(h->job, name.data, name.len);
    if (lua_isfunction(L, 4)) {
        lua_copy(L, 4, 2);
        handler_new_schedule(L, h->job);
    }
    return 0;
}

/* Stores the error message of a failed job in its outcome, with the plugin's secrets masked. */
static void set_error(struct job_task *j, struct span message)
{
    message = text_beginning(message, sizeof j->error);
    memcpy(j->error, message.data, message.len);
    vm_redact(j->handler->vm, j->error, message.len);
    j->outcome.error = span_make(j->error, message.len);
}

/* Receives the output of a job's task. The Lua function run_job() uses output to report the job's
 * outcome: if `kind` is "failed" or "gave up", `text` is the error message, and if it is "repeats",
 * `text` is the delay in milliseconds. Any other output is logged. */
static void on_output(void *arg, const char *kind, struct span text, struct span columns)
{
    struct job_task *j = arg;
    int64_t repeat_ms = 0;
    if (strcmp(kind, "failed") == 0 || strcmp(kind, "gave up") == 0) {
        j->outcome.result = strcmp(kind, "failed") == 0 ? JOB_FAILED : JOB_GAVE_UP;
        set_error(j, text);
    } else if (strcmp(kind, "repeats") == 0 && text_int64(text, &repeat_ms)) {
        j->outcome.result = JOB_REPEATS;
        j->outcome.repeat_ms = (uint64_t)repeat_ms;
    } else {
        handler_log_output(j->handler, kind, text, columns);
    }
}

/* Reports the outcome of a job's task, and frees the task's state. */
static void on_done(void *arg, int status, const struct error *e, struct span traceback)
{
    struct job_task *j = arg;
    struct handler *h = j->handler;
    (void)traceback;
    if (status != 0 && e != NULL && e->code == ERR_CANCELED && (h->vm->retired || h->vm->loading)) {
        /* The task was killed because a reload or a plugin change deactivated its VM. This does not
         * count as a failure of the job. */
        j->outcome.result = JOB_INTERRUPTED;
    } else if (status != 0) {
        j->outcome.result = JOB_FAILED;
        set_error(j, span_of(e != NULL ? e->message : "the handler called exit() with an error"));
    }
    h->calls++;
    trigger_loop_note(&h->loop, j->enqueues_itself,
                      h->vm->scripts->env->ops->mono_ms(h->vm->scripts->env));
    if (j->outcome.result == JOB_FAILED || j->outcome.result == JOB_GAVE_UP) {
        h->errors++;
        (void)snprintf(h->last_error, sizeof h->last_error, "%.*s",
                       SPAN_ARG(text_beginning(j->outcome.error, sizeof h->last_error - 1)));
    }
    j->done(j->done_arg, &j->outcome);
    mem_free(j);
}

static bool delays_job(struct span word)
{
    const char *equals = word.len > 0 ? memchr(word.data, '=', word.len) : NULL;
    const struct span option =
        equals != NULL ? span_make(word.data, (size_t)(equals - word.data)) : word;
    return span_is(option, "--delay") || span_is(option, "--not-before") || span_is(option, "--at");
}

void job_handlers_note_write(struct task *t, const struct span *argv, size_t argc)
{
    const struct command_def *def = registry_find(t->vm->scripts->registry, argv[0]);
    struct job_task *j = t->arg;
    bool names_job = false;
    if (t->on == NULL || def != registry_find(t->vm->scripts->registry, span_of("usher:enqueue"))) {
        return;
    }
    for (size_t i = 1; i < argc; i++) {
        if (delays_job(argv[i])) {
            return;
        }
        names_job = names_job || span_is(argv[i], j->handler->job);
    }
    j->enqueues_itself = j->enqueues_itself || names_job;
}

/* Starts one attempt of a job as a task in the handler's VM. Returns NULL on failure. */
static struct job_task *start_task(struct handler *h, const struct job *job, job_done_cb done,
                                   void *done_arg)
{
    static const struct task_events events = { on_output, on_done };
    struct job_task *j = mem_zalloc(sizeof *j);
    struct buf json = BUF_INIT;
    char name[64];
    (void)snprintf(name, sizeof name, "job %.*s/%.*s", SPAN_ARG(job->owner), SPAN_ARG(job->name));
    job_put_json(job, /*with_data=*/true, &json);
    if (j != NULL && !json.failed) {
        j->handler = h;
        j->done = done;
        j->done_arg = done_arg;
        j->task =
            task_call(h->vm, name, "run_job", h->fn, buf_span(&json), h->vm->user, &events, j);
    }
    buf_free(&json);
    if (j == NULL || j->task == NULL) {
        mem_free(j);
        return NULL;
    }
    j->task->budget = SCRIPT_HOOK_INSTRUCTIONS;
    j->task->is_job = true;
    return j;
}

bool job_handlers_run(struct scripts *s, const struct job *job, job_done_cb done, void *arg)
{
    const struct job_queue q = { .owner = job->owner, .name = job->name };
    struct handler *h = find_handler(s, &q);
    return h != NULL && start_task(h, job, done, arg) != NULL;
}

static void finish_attempt(void *attempt, const struct job_outcome *outcome)
{
    job_attempt_finish(attempt, outcome);
}

static void *start_job(void *arg, void *handler, const struct job *job, struct job_attempt *attempt)
{
    (void)arg;
    return start_task(handler, job, finish_attempt, attempt);
}

/* Kills a job's task without reporting an outcome. */
static void cancel_job(void *arg, void *handle)
{
    struct job_task *j = handle;
    (void)arg;
    j->task->on = NULL;
    task_kill(j->task, "the job was stopped");
    mem_free(j);
}

/* A job that is stopped while the relay has its mail would send that again. */
static uint64_t extra_time(const void *handle)
{
    const struct job_task *j = handle;
    return j->task->progress_ms + (j->task->has_mailed ? MAIL_TIMEOUT_MS + MAIL_REPLY_MS : 0);
}

/* A call of node.try_job(). It is freed when the handler's task ends. */
struct job_try {
    struct env *env;
    struct await *await;
    struct job_task *job;
    struct env_timer *timeout;
};

static void on_try_late(void *arg)
{
    const struct job_try *t = arg;
    task_kill(t->job->task, "there was no response in time");
}

static void on_tried(void *arg, const struct job_outcome *outcome)
{
    struct job_try *t = arg;
    t->await->number = outcome->result;
    buf_put(&t->await->json, outcome->error.data, outcome->error.len);
    t->env->ops->timer_free(t->timeout);
    await_ready(t->await);
    mem_free(t);
}

static int return_try(lua_State *L, int status, lua_KContext context)
{
    struct task *t = task_current(L);
    struct await *a = t->await;
    (void)status, (void)context;
    const bool has_ended = a->number != JOB_INTERRUPTED;
    lua_pushboolean(L, a->number != JOB_FAILED && a->number != JOB_GAVE_UP);
    /* The task owns `a` until nothing can raise any more. */
    lua_pushlstring(L, a->json.len > 0 ? (const char *)a->json.data : "", a->json.len);
    t->await = NULL;
    await_free(a);
    return has_ended ? 2 : 0;
}

int node_try_job(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    char id[JOB_ID_BYTES];
    job_id_make(0, 0, 0, id);
    const struct job job = { .owner = span_of(luaL_checkstring(L, 1)),
                             .name = span_of(luaL_checkstring(L, 2)),
                             .id = span_make(id, sizeof id),
                             .attempts_max = 1,
                             .data = span_of("null") };
    const uint64_t timeout_ms = (uint64_t)luaL_checkinteger(L, 3);
    struct handler *h =
        find_handler(s, &(struct job_queue){ .owner = job.owner, .name = job.name });
    if (h == NULL) {
        return 0;
    }
    struct await *a = await_begin(L);
    struct job_try *t = mem_must_alloc(sizeof *t);
    *t = (struct job_try){ .env = s->env, .await = a };
    t->job = start_task(h, &job, on_tried, t);
    if (t->job == NULL) {
        mem_free(t);
        await_free(a);
        return 0;
    }
    t->timeout = s->env->ops->timer_new(s->env, on_try_late, t);
    s->env->ops->timer_start(t->timeout, timeout_ms);
    return await_yield(L, a, return_try);
}

/* A follower accepts what its leader lends to it. That job's requests meet the gate instead. */
static void *find_startable(void *arg, const struct job_queue *q)
{
    const struct scripts *s = arg;
    return s->gate != GATE_OPEN && s->role == ROLE_LEADER ? NULL : find_handler(arg, q);
}

struct job_runner *job_handlers_start(struct scripts *s)
{
    static const struct job_executor executor = { find_startable, runs_anywhere, start_job,
                                                  cancel_job };
    const struct job_runner_options o = { .env = s->env,
                                          .cluster = s->cluster,
                                          .sink = s->sink,
                                          .executor = &executor,
                                          .arg = s,
                                          .timeout_ms = JOB_TIMEOUT_MS,
                                          .extra_ms = extra_time };
    return job_runner_new(&o);
}

/* [-0, +1] MAY_RAISE */
static void push_scheduled_queues(lua_State *L, const struct scripts *s)
{
    lua_Integer count = 0;
    lua_newtable(L);
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        for (const struct handler *h = vm->handlers; h != NULL; h = h->next) {
            if (!vm->retired && !vm->loading && handler_is_schedule(h)) {
                lua_pushfstring(L, "%s/%s", owner_of(vm).data, h->job);
                lua_rawseti(L, -2, ++count);
            }
        }
    }
}

int node_schedules(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    push_scheduled_queues(L, s);
    lua_newtable(L);
    for (const struct vm *vm = s->vms; vm != NULL; vm = vm->next) {
        if (vm->kind == VM_PLUGIN && !vm->retired && !vm->loading) {
            script_set_bool(L, vm->name, true);
        }
    }
    return 2;
}

int node_jobs(lua_State *L)
{
    struct vm *vm = script_vm(L);
    struct scripts *s = vm->scripts;
    buf_clear(&vm->scratch);
    jobs_put_queues_json(cluster_store(script_cluster(L)),
                         cluster_leader_clock_ms(script_cluster(L)), &vm->scratch);
    lua_json_decode(L, buf_span(&vm->scratch));
    for (lua_Integer i = 1; lua_rawgeti(L, -1, i) == LUA_TTABLE; i++) {
        (void)lua_getfield(L, -1, "queue");
        /* The field `queue` has the form "OWNER/NAME". */
        const char *queue = lua_tostring(L, -1), *slash = strchr(queue, '/');
        const struct job_queue q = { .owner = span_make(queue, (size_t)(slash - queue)),
                                     .name = span_of(slash + 1) };
        lua_pushboolean(L, find_handler(s, &q) != NULL);
        lua_setfield(L, -3, "handled");
        lua_pop(L, 2);
    }
    lua_pop(L, 1);
    lua_createtable(L, 0, 2);
    script_set_integer(L, "jobs", JOBS_PER_OWNER_MAX);
    script_set_integer(L, "bytes", JOBS_BYTES_PER_OWNER_MAX);
    const struct job_queue all = { .owner = SPAN_EMPTY, .name = SPAN_EMPTY };
    lua_pushboolean(L, jobs_paused(cluster_store(script_cluster(L)), &all));
    push_scheduled_queues(L, s);
    return 4;
}
