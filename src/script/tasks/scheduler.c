/* Schedules tasks, which are coroutines that run in time slices. task.h lists their states.
 *
 * A timer callback runs the tasks in the run queue. Each task gets at most one slice per event loop
 * iteration, so the node can do other work between slices. The scheduler also pauses for a
 * millisecond after each pass over the queue, because serving a client request takes several
 * iterations. If the node is idle, the pause is skipped for scripts that clients have sent.
 *
 * The tasks of a plugin also share an allowance of CPU time. When the allowance is used up, those
 * tasks wait in the throttled queue. A plugin therefore cannot get more CPU time by starting more
 * tasks. */
#include "base/limits.h"
#include "base/list.h"
#include "script/tasks/task.h"

void task_start(struct task *t)
{
    struct scripts *s = t->vm->scripts;
    t->state = TASK_READY;
    /* Other tasks need not share the pause of jobs. */
    if (s->run_queue.first == NULL || (s->run_queue.last->is_job && !t->is_job)) {
        schedule_tasks(s);
    }
    QUEUE_PUSH(&s->run_queue, t, queue_next);
}

/* The sandbox does not measure the CPU time of very short time slices, so it is estimated from a
 * fixed overhead and the number of instructions. */
#define SLICE_OVERHEAD_NS 5000
#define INSTRUCTION_NS    2
/* The amount of CPU time in a task's first time slice that is not charged to its plugin. It is
 * about what the node spends on an ordinary request that involves no plugin. */
#define FREE_START_NS     50000

void task_charge_slice(const struct task *t)
{
    struct vm *vm = t->vm;
    const struct sandbox *sb = &vm->sandbox;
    /* Charge the larger of the measured CPU time and an estimate from the instruction count. */
    uint64_t measured = sb->cpu_start_ns != 0 ? sb->cpu_now_ns - sb->cpu_start_ns : 0;
    uint64_t counted = sb->spent * INSTRUCTION_NS;
    uint64_t cost = SLICE_OVERHEAD_NS + (measured > counted ? measured : counted);
    if (sb->no_memory) {
        /* Hitting the memory limit caused a full garbage collection. Add an estimate of the
         * collector's CPU time, at 2 bytes of heap per nanosecond. */
        cost += sb->memory_bytes / 2;
        vm->exhausted = true; /* Makes plugin_host_tick() restart the plugin. */
    }
    /* Limit the plugin to 1/PLUGIN_CPU_DIVISOR of the CPU. Each nanosecond of CPU time moves the
     * timestamp `cpu_paid_ns` forward by PLUGIN_CPU_DIVISOR ns. must_wait() delays the plugin's
     * tasks while this timestamp is too far in the future. The first FREE_START_NS of a task's
     * first slice are not charged. */
    uint64_t free_ns = t->resumed ? 0 : FREE_START_NS;
    if (cost > free_ns) {
        uint64_t now = vm->scripts->env->ops->mono_ns(vm->scripts->env);
        uint64_t from = vm->cpu_paid_ns > now ? vm->cpu_paid_ns : now;
        vm->cpu_paid_ns = from + (cost - free_ns) * PLUGIN_CPU_DIVISOR;
    }
}

/* Returns whether the task must wait because its plugin has used up its CPU allowance. A task that
 * has not run yet gets twice the allowance. A short request can therefore start even while the
 * plugin's long-running tasks must wait. */
static bool must_wait(const struct task *t)
{
    const struct vm *vm = t->vm;
    /* Never delay a task if no CPU time has been counted against its VM, or if the task was killed
     * or could not start. */
    if (vm->cpu_paid_ns == 0 || t->ending || t->failed_early) {
        return false;
    }
    /* task_charge_slice() advances the timestamp `cpu_paid_ns` whenever the plugin uses CPU time.
     * The task must wait if that timestamp is more than `credit` nanoseconds in the future. */
    uint64_t credit = PLUGIN_CPU_BURST_NS * PLUGIN_CPU_DIVISOR * (t->resumed ? 1 : 2);
    return vm->cpu_paid_ns > vm->scripts->env->ops->mono_ns(vm->scripts->env) + credit;
}

/* Sets a task aside because its plugin has used up its CPU allowance. A timer returns all such
 * tasks to the run queue within 1 ms. */
static void throttle(struct task *t)
{
    struct scripts *s = t->vm->scripts;
    if (s->throttled.first == NULL) {
        s->env->ops->timer_start(s->unthrottle, 1);
    }
    t->throttled = true;
    QUEUE_PUSH(&s->throttled, t, queue_next);
}

/* Moves the tasks that were paused for using too much CPU time back to the run queue. Their CPU use
 * is checked again before they run. */
static void unthrottle_tasks(void *arg)
{
    struct scripts *s = arg;
    while (s->throttled.first != NULL) {
        struct task *t = s->throttled.first;
        QUEUE_POP(&s->throttled, queue_next);
        t->throttled = false;
        task_start(t);
    }
}

struct env_timer *task_unthrottle_timer(struct scripts *s)
{
    return s->env->ops->timer_new(s->env, unthrottle_tasks, s);
}

void task_start_now(struct task *t)
{
    if (t->vm->scripts->running != NULL || must_wait(t)) {
        task_start(t);
    } else {
        task_run_slice(t);
    }
}

static void halted_if_done(struct scripts *s)
{
    void (*cb)(void *arg) = s->halted;
    if (cb != NULL && s->tasks == NULL) {
        s->halted = NULL;
        cb(s->halted_arg);
    }
}

void tasks_kill_all(struct scripts *s)
{
    for (struct task *t = s->tasks; t != NULL; t = t->next) {
        task_kill(t, "the node is stopping");
    }
    halted_if_done(s);
}

/* A node counts as idle once this much time has passed since its last request or log entry. This is
 * normally long enough for a booking in progress to commit. */
#define IDLE_AFTER_MS 20

/* Returns a counter that changes whenever the node receives a request or applies a log entry.
 * s->activity holds the counter's previous value. If there is no callback to read the counter, this
 * function returns a new value, so that the node always counts as busy. */
static uint64_t node_activity(const struct scripts *s)
{
    return s->sink.activity != NULL ? s->sink.activity(s->sink.service) : s->activity + 1;
}

static void start_turn_now(void *arg) { schedule_tasks(arg); }

/* Schedules the next pass over the run queue, which must not be empty. The pass normally starts
 * after 1 ms. If the node is idle and the first task in the queue belongs to a client, the pass
 * starts in the next event loop iteration instead. It also does after a brief pass of jobs. */
static void schedule_next_turn(struct scripts *s, bool was_brief)
{
    s->env->ops->timer_start(s->turn, 1);
    if (was_brief ||
        (s->run_queue.first->session != NULL && s->env->ops->mono_ms(s->env) >= s->busy_until_ms)) {
        /* Restart the timer with a delay of 0 ms, but do so from a deferred callback. If a timer
         * callback starts a 0 ms timer, libuv may fire that timer without polling for I/O first. */
        s->skip_pause.cb = start_turn_now;
        s->skip_pause.arg = s;
        s->env->ops->defer(s->env, &s->skip_pause);
    }
}

#define JOB_FOLLOW_UP_NS   100000 /* What the command or mail that ends a slice will cost. */
#define JOBS_WAIT_NS_MAX   2000000
#define JOBS_PACED_NS      50000000
#define JOBS_PAUSE_DIVISOR 4

/* Returns the time for a pass that has only jobs. A write takes several event loop iterations, so
 * jobs let it commit first, and then run briefly because more may come. The time grows with their
 * pause, so that a busy node does not starve them. */
static uint64_t jobs_turn_ns(struct scripts *s, uint64_t now_ns)
{
    uint64_t paused_ns = now_ns - s->job_ran_ns;
    if (s->write_is_waiting(s)) {
        s->jobs_paced_until_ns = now_ns + JOBS_PACED_NS;
        if (paused_ns < JOBS_WAIT_NS_MAX) {
            return 0;
        }
    }
    return now_ns < s->jobs_paced_until_ns ? 1 + paused_ns / JOBS_PAUSE_DIVISOR : UINT64_MAX;
}

/* Runs one time slice of each task that is in the run queue when this function starts. Stops early
 * if the time budget of this event loop iteration is used up. */
static void run_ready_tasks(void *arg)
{
    struct scripts *s = arg;
    size_t ready = 0;
    bool only_jobs = s->run_queue.first != NULL;
    for (const struct task *t = s->run_queue.first; t != NULL; t = t->queue_next) {
        ready++;
        only_jobs = only_jobs && t->is_job && !t->ending;
    }
    /* Mark the node as busy if it has handled requests or log entries since the previous pass over
     * the run queue. While the node is busy, schedule_next_turn() waits 1 ms between passes.
     *
     * Ignore the activity if the previous pass left the run queue empty (`s->computing` is false).
     * The tasks may then have been waiting for requests that they sent themselves. */
    if (s->computing && node_activity(s) != s->activity) {
        s->busy_until_ms = s->env->ops->mono_ms(s->env) + IDLE_AFTER_MS;
    }
    uint64_t now_ns = s->env->ops->mono_ns(s->env), deadline_ns = now_ns + SCRIPTS_TURN_NS;
    uint64_t jobs_ns = 0, jobs_ns_max = only_jobs ? jobs_turn_ns(s, now_ns) : UINT64_MAX;
    for (; ready > 0 && s->run_queue.first != NULL && jobs_ns < jobs_ns_max; ready--) {
        struct task *t = s->run_queue.first;
        bool is_job = t->is_job;
        QUEUE_POP(&s->run_queue, queue_next);
        if (must_wait(t)) {
            throttle(t);
            continue;
        }
        uint64_t began_ns = now_ns;
        task_run_slice(t);
        now_ns = s->env->ops->mono_ns(s->env);
        if (is_job) {
            jobs_ns += now_ns - began_ns + JOB_FOLLOW_UP_NS;
            s->job_ran_ns = now_ns;
        }
        if (now_ns > deadline_ns) {
            /* Time is up, so the remaining tasks wait for the next event loop iteration. This
             * bounds the delay for requests, however many scripts are running. */
            break;
        }
    }
    if (s->sweep) {
        vm_sweep(s, false);
    }
    s->computing = s->run_queue.first != NULL;
    if (s->computing) {
        s->activity = node_activity(s);
        schedule_next_turn(s, jobs_ns > 0 && jobs_ns >= jobs_ns_max);
    }
    halted_if_done(s);
}

struct env_timer *task_scheduler_timer(struct scripts *s)
{
    return s->env->ops->timer_new(s->env, run_ready_tasks, s);
}
