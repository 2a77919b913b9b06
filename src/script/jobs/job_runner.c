/* Schedules the leader's jobs (job_runner.h).
 *
 * The store holds the whole schedule. The runner remembers only the attempts whose outcome has not
 * committed, so a new leader needs no recovery: it starts whatever is due. Each pass looks at the
 * head of every queue, and starts one job per queue in turn until a concurrency limit is reached.
 * Passes are at least a millisecond apart, so that the event loop has time for bookings.
 *
 * Outcomes are sent in batches with the command `finish-jobs`, one request at a time. That command
 * ignores an outcome that it has already recorded, so a failed request is simply sent again. */
#define LOG_MODULE "jobs"
#include "script/jobs/job_runner_impl.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/json_find.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "cluster/time_leap.h"
#include "policy/policy.h"

/* The keys of unfinished cancellations and undos (lua/features/cancellations/next_steps.lua). */
#define NEXT_STEP_PREFIX POLICY_INTERNAL_PREFIX "calling-off/"

/* The delay before looking for due jobs after a commit or after a job has finished. */
#define SOON_MS  1
/* How long a job's outcome waits so that it can be sent in a batch with others. */
#define BATCH_MS 5
/* A leader starts jobs only once cluster_is_ready_leader() is true. Until then, the leader repeats
 * that check at this interval. */
#define PAUSE_MS 20
/* The longest delay between two searches for due jobs. A new handler or a clock change is noticed
 * within this time. */
#define IDLE_MS  1000

void runner_schedule_pass(struct job_runner *r)
{
    if (!r->pass_soon) {
        r->pass_soon = true;
        r->o.env->ops->timer_start(r->pass_timer, SOON_MS);
    }
}

struct job_attempt *attempt_new(struct job_runner *r, const struct job *job,
                                enum attempt_state state)
{
    struct job_attempt *a = mem_must_alloc(sizeof *a);
    *a = (struct job_attempt){
        .runner = r, .state = state, .number = job->failures + 1, .owner_len = job->owner.len
    };
    memcpy(a->id, job->id.data, sizeof a->id);
    (void)snprintf(a->queue, sizeof a->queue, "%.*s/%.*s", SPAN_ARG(job->owner),
                   SPAN_ARG(job->name));
    LIST_PUSH(&r->attempts, a);
    r->attempts_count++;
    return a;
}

bool attempt_start(struct job_attempt *a, void *handler, const struct job *job)
{
    struct job_runner *r = a->runner;
    a->handle = r->o.executor->start(r->o.arg, handler, job, a);
    if (a->handle == NULL) {
        return false;
    }
    a->state = ATTEMPT_RUNNING;
    a->deadline_ms = runner_now_ms(r) + r->o.timeout_ms;
    r->running++;
    return true;
}

void attempt_free(struct job_attempt *a)
{
    struct job_runner *r = a->runner;
    if (a->state == ATTEMPT_RUNNING) {
        r->running--;
        r->o.executor->cancel(r->o.arg, a->handle);
    }
    LIST_UNLINK(&r->attempts, a);
    r->attempts_count--;
    buf_free(&a->outcome);
    buf_free(&a->report);
    mem_free(a);
}

static void free_attempts_in(struct job_runner *r, enum attempt_state state)
{
    for (struct job_attempt *a = r->attempts, *next; a != NULL; a = next) {
        next = a->next;
        if (a->state == state) {
            attempt_free(a);
        }
    }
}

/* ---- Recording outcomes ---------------------------------------------------------------------- */

/* Schedules a request that records the outcomes of finished job attempts, unless such a request is
 * already scheduled or in progress. */
static void schedule_send(struct job_runner *r, uint64_t after_ms)
{
    if (!r->send_scheduled && !r->sending) {
        r->send_scheduled = true;
        r->o.env->ops->timer_start(r->send_timer, after_ms);
    }
}

static bool is_unrecorded(const struct job_attempt *a)
{
    return a->state == ATTEMPT_FINISHED || a->state == ATTEMPT_SENT;
}

/* Handles the response to `finish-jobs`. On success, it frees the attempts whose outcomes were
 * sent. After an error, a leader schedules another try. A node that is no longer the leader
 * discards those outcomes instead. */
static void on_recorded(struct request *request, const struct answer *response)
{
    struct job_runner *r = request->arg;
    bool retry = response->code != 0 && r->leads;
    r->sending = false;
    r->recorded_index = response->code == 0 ? response->index : r->recorded_index;
    /* After a failure, reduce the batch size to a quarter, rounded up. The batch may have exceeded
     * the transaction's instruction budget, which can happen if many of its jobs repeat and have
     * large data. */
    r->batch_max = retry ? (r->batch_max + 3) / 4 : JOBS_UNRECORDED_MAX;
    if (!retry) {
        free_attempts_in(r, ATTEMPT_SENT);
    } else if (log_allowed(&r->failure_log_limit, runner_now_ms(r), IDLE_MS)) {
        log_warn("cannot record the outcomes of jobs: %s", response->error->message);
    }
    /* If some of the remaining attempts have finished, their outcomes must still be sent. */
    for (const struct job_attempt *a = r->attempts; a != NULL; a = a->next) {
        if (is_unrecorded(a)) {
            schedule_send(r, retry ? IDLE_MS : BATCH_MS);
        }
    }
    runner_schedule_pass(r);
}

/* Submits the outcomes of finished job attempts to the log in one `finish-jobs` request. */
static void send_outcomes(void *arg)
{
    struct job_runner *r = arg;
    size_t finished = 0;
    r->send_scheduled = false;
    buf_clear(&r->batch);
    buf_put_u8(&r->batch, '[');
    for (struct job_attempt *a = r->attempts; a != NULL; a = a->next) {
        /* Send the first `batch_max` finished attempts. The others wait for a later request. */
        if (is_unrecorded(a)) {
            finished++;
            a->state = finished <= r->batch_max ? ATTEMPT_SENT : ATTEMPT_FINISHED;
        }
        if (a->state == ATTEMPT_SENT) {
            json_put_comma(&r->batch);
            buf_put(&r->batch, a->outcome.data, a->outcome.len);
        }
    }
    buf_put_u8(&r->batch, ']');
    r->argv[0] = span_of("usher:finish-jobs");
    r->argv[1] = buf_span(&r->batch);
    r->request = (struct request){
        .argv = r->argv,
        .argc = 2,
        .user = { .name = span_of("jobs"), .access = ACCESS_ADMIN, .is_node = true },
        .cb = on_recorded,
        .arg = r
    };
    r->sending = true;
    r->o.sink.submit(r->o.sink.service, &r->request);
}

bool job_runner_is_recording(const struct job_runner *r) { return r->sending; }

static bool is_failure(const struct job_outcome *outcome)
{
    return outcome->result == JOB_FAILED || outcome->result == JOB_GAVE_UP;
}

/* Stores an attempt's outcome as the JSON object that `finish-jobs` takes. */
static void encode_outcome(struct job_attempt *a, const struct job_outcome *outcome)
{
    struct buf *out = &a->outcome;
    buf_put_u8(out, '{');
    json_field_string(out, "queue", span_of(a->queue));
    json_field_string(out, "id", span_make(a->id, sizeof a->id));
    json_field_int(out, "attempt", a->number);
    if (is_failure(outcome)) {
        json_field_string(out, "error", text_beginning(outcome->error, JOB_ERROR_BYTES_MAX));
    }
    if (outcome->result == JOB_GAVE_UP) {
        json_field_bool(out, "last", true);
    }
    if (outcome->result == JOB_REPEATS) {
        json_field_int(out, "repeat_ms", (int64_t)outcome->repeat_ms);
    }
    buf_put_u8(out, '}');
}

/* Returns false if the job was interrupted, or memory ran out for its outcome. It then runs
 * again. */
static bool has_outcome(const struct job_attempt *a)
{
    return a->outcome.len > 0 && !a->outcome.failed;
}

void job_attempt_finish(struct job_attempt *a, const struct job_outcome *outcome)
{
    struct job_runner *r = a->runner;
    bool is_interrupted = outcome->result == JOB_INTERRUPTED;
    if (a->state == ATTEMPT_RUNNING) { /* Otherwise a follower has run the job. */
        r->running--;
        r->failed += is_failure(outcome);
        r->succeeded += !is_failure(outcome) && !is_interrupted;
    }
    a->state = ATTEMPT_FINISHED;
    runner_schedule_pass(r);
    if (!is_interrupted) {
        encode_outcome(a, outcome);
    }
    if (is_failure(outcome) && log_allowed(&r->failure_log_limit, runner_now_ms(r), IDLE_MS)) {
        log_warn("%s: attempt %u of job %.*s failed: %.*s", a->queue, a->number, JOB_ID_BYTES,
                 a->id, SPAN_ARG(text_beginning(outcome->error, JOB_ERROR_BYTES_MAX)));
    }
    if (a->loan != 0) {
        borrower_keep_outcome(a, outcome);
    } else if (has_outcome(a)) {
        schedule_send(r, BATCH_MS);
    } else {
        attempt_free(a);
    }
}

/* ---- Starting jobs --------------------------------------------------------------------------- */

/* The state of one search of all queues for due jobs. The store does not change during it. */
struct job_pass {
    struct job_runner *runner;
    const struct store *store;
    uint64_t now_ms, committed;
    struct time_leap leap;
    uint64_t wait_ms; /* The time until the next search for due jobs. */
};

/* A queue that has a due job. `next` and `has_next` have one entry for each of the job states
 * JOB_WAITING and JOB_FAILING, which are the states numbered below JOB_DEAD. */
struct due_queue {
    struct job_queue queue;
    void *handler;
    struct job next[JOB_DEAD];
    bool has_next[JOB_DEAD];
};

static void wake_after(struct job_pass *p, uint64_t ms)
{
    p->wait_ms = ms < p->wait_ms ? ms : p->wait_ms;
}

/* Returns true if the job with this ID has an attempt whose outcome has not committed yet. */
static bool is_attempted(const struct job_runner *r, struct span id)
{
    const struct job_attempt *a = r->attempts;
    while (a != NULL && memcmp(a->id, id.data, sizeof a->id) != 0) {
        a = a->next;
    }
    return a != NULL;
}

/* Returns true if an unfinished undo holds the jobs that are due at this time. */
static bool is_held(const struct store *store, uint64_t due_ms)
{
    struct span key, step;
    for (uint64_t i = 0; (key = store_key_at(store, span_of(NEXT_STEP_PREFIX), i)).len > 0; i++) {
        if (store_kv(store, key, &step) &&
            json_find_int(step, "holds_jobs", -1) == (int64_t)due_ms) {
            return true;
        }
    }
    return false;
}

/* Like jobs_next_due(), but passes over the jobs that an undo holds, however many they are. */
static bool next_not_held(const struct job_pass *p, const struct job_queue *queue,
                          enum job_state state, const struct job *after, struct job *job)
{
    bool found = jobs_next_due(p->store, queue, state, after, job);
    while (found && state == JOB_WAITING && job->due_ms <= p->now_ms &&
           is_held(p->store, job->due_ms)) {
        char last_id[JOB_ID_BYTES];
        job_id_make(job->due_ms + 1, /*index=*/0, /*sequence=*/0, last_id);
        found = jobs_next(p->store, queue, state, span_make(last_id, sizeof last_id), job);
    }
    return found;
}

/* Finds the queue's next job in `state` that can start now, and stores it in q->next and
 * q->has_next. The search starts after the job `after`, or at the beginning if that is NULL. */
static void find_next(struct job_pass *p, struct due_queue *q, enum job_state state,
                      const struct job *after)
{
    struct job *job = &q->next[state];
    bool found = next_not_held(p, &q->queue, state, after, job);
    /* Skip jobs that are running or whose outcome has not committed yet. See invariant JR3 in
     * job_runner.h. Also skip those that are due only because the time has leapt. */
    while (found && (is_attempted(p->runner, job->id) ||
                     (job->due_ms > p->leap.from_ms && job->due_ms < p->leap.to_ms))) {
        found = next_not_held(p, &q->queue, state, job, job);
    }
    if (found && job->due_ms > p->now_ms) {
        wake_after(p, job->due_ms - p->now_ms);
        found = false;
    }
    /* Start only jobs whose log entry has committed, because the leader's store also contains
     * uncommitted entries. When such an entry commits, the runner looks for due jobs again. See
     * invariant JR1 in job_runner.h. */
    q->has_next[state] = found && job_id_index(job->id) <= p->committed;
}

/* Adds a queue to the runner's list of due queues if one of its jobs can start. Returns true, so
 * that the iteration over the queues continues. */
static bool collect_queue(void *arg, const struct job_queue *queue)
{
    struct job_pass *p = arg;
    struct job_runner *r = p->runner;
    struct due_queue q = { .queue = *queue, .handler = r->o.executor->find(r->o.arg, queue) };
    /* A search steps over all of the queue's attempts, so a busy queue waits until one ends. */
    bool has_room =
        q.handler != NULL && (runner_has_capacity(r, queue) ||
                              (r->o.executor->runs_anywhere(q.handler) && lender_can_lend(r)));
    for (enum job_state state = JOB_WAITING; has_room && state < JOB_DEAD; state++) {
        if (queue->counts[state] > 0) {
            find_next(p, &q, state, NULL);
        }
    }
    if ((q.has_next[JOB_WAITING] || q.has_next[JOB_FAILING]) && !jobs_paused(p->store, queue)) {
        buf_put(&r->queues, &q, sizeof q);
    }
    return true;
}

bool runner_has_capacity(const struct job_runner *r, const struct job_queue *q)
{
    size_t of_owner = 0, of_queue = 0;
    for (const struct job_attempt *a = r->attempts; a != NULL; a = a->next) {
        if (a->state == ATTEMPT_RUNNING && span_eq(q->owner, span_make(a->queue, a->owner_len))) {
            of_owner++;
            of_queue += span_is(q->name, a->queue + a->owner_len + 1);
        }
    }
    /* An owner (a plugin or the policy) with no running job may start one even if JOBS_RUNNING_MAX
     * is reached. Otherwise, the jobs of other owners could starve that owner. */
    return r->attempts_count < JOBS_UNRECORDED_MAX && of_queue < JOBS_RUNNING_PER_QUEUE_MAX &&
           of_owner < JOBS_RUNNING_PER_OWNER_MAX &&
           (of_owner == 0 || r->running < JOBS_RUNNING_MAX);
}

/* Starts an attempt of `job` on this node. Returns false if that is not possible now. */
static bool start_here(struct job_runner *r, const struct due_queue *q, const struct job *job)
{
    if (!runner_has_capacity(r, &q->queue)) {
        return false;
    }
    struct job_attempt *a = attempt_new(r, job, ATTEMPT_NEW);
    if (!attempt_start(a, q->handler, job)) {
        attempt_free(a);
        return false;
    }
    return true;
}

/* Starts the job with the earliest due time in the queue. Returns false if no job can start. */
static bool start_next(struct job_pass *p, struct due_queue *q)
{
    /* Choose between the next job that has failed before and the next one that has not. */
    bool retry =
        q->has_next[JOB_FAILING] &&
        (!q->has_next[JOB_WAITING] || q->next[JOB_FAILING].due_ms < q->next[JOB_WAITING].due_ms);
    enum job_state state = retry ? JOB_FAILING : JOB_WAITING;
    if (!q->has_next[state]) {
        return false;
    }
    /* The leader makes all retries itself, because a job may have failed for a fault of its node.
     */
    bool is_lent = !retry && p->runner->o.executor->runs_anywhere(q->handler) &&
                   lender_lend(p->runner, &q->next[state]);
    if (!is_lent && !start_here(p->runner, q, &q->next[state])) {
        return false;
    }
    find_next(p, q, state, &q->next[state]);
    return true;
}

/* Starts due jobs round-robin, one per queue, until no queue can start another. */
static void start_due_jobs(struct job_pass *p)
{
    struct job_runner *r = p->runner;
    buf_clear(&r->queues);
    /* Fill r->queues. An empty owner selects the queues of all owners. */
    jobs_each_queue(p->store, /*owner=*/SPAN_EMPTY, collect_queue, p);
    struct due_queue *queues = (struct due_queue *)(void *)r->queues.data;
    size_t count = r->queues.len / sizeof *queues;
    /* Visit the queues round-robin, starting where the previous search for due jobs stopped. Stop
     * after a full round in which no queue started a job. */
    for (size_t at = r->turn, skipped_in_a_row = 0; skipped_in_a_row < count; at++) {
        bool started = start_next(p, &queues[at % count]);
        skipped_in_a_row = started ? 0 : skipped_in_a_row + 1;
        r->turn = started ? at % count + 1 : r->turn;
    }
}

static void stop_overdue(struct job_runner *r)
{
    uint64_t now = runner_now_ms(r);
    for (struct job_attempt *a = r->attempts, *next; a != NULL; a = next) {
        next = a->next;
        if (a->state != ATTEMPT_RUNNING) {
            continue;
        }
        uint64_t extra_ms = r->o.extra_ms != NULL ? r->o.extra_ms(a->handle) : 0;
        if (a->deadline_ms + extra_ms <= now) {
            char text[80];
            (void)snprintf(text, sizeof text, "the handler exceeded its time limit of %g s",
                           (double)(r->o.timeout_ms + extra_ms) / 1000);
            r->o.executor->cancel(r->o.arg, a->handle);
            job_attempt_finish(
                a, &(struct job_outcome){ .result = JOB_FAILED, .error = span_of(text) });
        }
    }
}

/* Stops overdue attempts, starts the jobs that are due, and schedules the next call of this
 * function. */
static void run_pass(void *arg)
{
    struct job_runner *r = arg;
    struct cluster_status status;
    stop_overdue(r);
    cluster_status(r->o.cluster, &status);
    r->pass_soon = false;
    if (!r->leads) {
        borrower_run(r, &status);
        if (r->attempts != NULL) {
            r->o.env->ops->timer_start(r->pass_timer, IDLE_MS);
        }
        return;
    }
    /* Start jobs only if this node is the leader, has applied its whole log, and has a clock that
     * agrees with the majority. A clock that is ahead would start jobs too early. */
    bool ready = cluster_is_ready_leader(r->o.cluster);
    struct job_pass p = { .runner = r,
                          .store = cluster_store(r->o.cluster),
                          .now_ms = cluster_read_time_ms(r->o.cluster),
                          .committed = status.applied,
                          .leap = cluster_time_leap(r->o.cluster),
                          .wait_ms = ready ? IDLE_MS : PAUSE_MS };
    if (ready) {
        start_due_jobs(&p);
    }
    /* A handler may have asked for the status too, which frees the earlier list of members. */
    cluster_status(r->o.cluster, &status);
    uint64_t loans_wait_ms = lender_send_lists(r, &status);
    wake_after(&p, loans_wait_ms);
    /* Schedule the next search for due jobs. A runner that is ready and has no jobs needs no timer,
     * because adding a job wakes the runner. */
    if (!ready || r->running > 0 || loans_wait_ms != UINT64_MAX || jobs_exist(p.store)) {
        r->o.env->ops->timer_start(r->pass_timer, p.wait_ms);
    }
}

static bool has_borrowed_job(const struct job_runner *r)
{
    for (const struct job_attempt *a = r->attempts; a != NULL; a = a->next) {
        if (a->state == ATTEMPT_NEW) {
            return true;
        }
    }
    return false;
}

void job_runner_frame(struct job_runner *r, const char *address, struct span body)
{
    struct cluster_status status;
    struct reader in;
    cluster_status(r->o.cluster, &status);
    reader_init(&in, body.data, body.len);
    uint8_t kind = reader_u8(&in);
    if (reader_varint(&in) != status.term || in.failed) {
        return;
    }
    if (kind == JOB_FRAME_REPORT && r->leads) {
        lender_on_report(r, address, &in);
    } else if (kind == JOB_FRAME_LOANS && !r->leads && strcmp(address, status.leader) == 0) {
        borrower_on_list(r, status.term, &in);
    }
}

void job_runner_committed(struct job_runner *r)
{
    if (!r->pass_soon &&
        (r->leads ? jobs_exist(cluster_store(r->o.cluster)) : has_borrowed_job(r))) {
        runner_schedule_pass(r);
    }
}

/* Ends this node's loans, because their leader is gone. It records their outcomes itself. */
static void end_borrowing(struct job_runner *r)
{
    for (struct job_attempt *a = r->attempts, *next; a != NULL; a = next) {
        next = a->next;
        if (a->state == ATTEMPT_ENDED && has_outcome(a)) {
            a->loan = 0;
            a->state = ATTEMPT_FINISHED;
            schedule_send(r, BATCH_MS);
        } else if (a->loan != 0) {
            attempt_free(a);
        }
    }
}

void job_runner_role(struct job_runner *r, int role)
{
    if (r->leads && role == ROLE_LEADER) { /* It has begun or given up a transfer of leadership. */
        return;
    }
    lender_reset(r);
    end_borrowing(r);
    r->leads = role == ROLE_LEADER;
    if (r->leads) {
        runner_schedule_pass(r);
        return;
    }
    /* This node is not the leader, so cancel its running jobs. The next leader restarts those jobs.
     * This node still sends the outcomes of its finished jobs to the next leader. */
    free_attempts_in(r, ATTEMPT_RUNNING);
    r->o.env->ops->timer_stop(r->pass_timer);
    r->pass_soon = false;
}

/* ---- Metrics --------------------------------------------------------------------------------- */

struct job_metrics {
    const struct store *store;
    uint64_t now_ms;
    struct buf *out;
};

/* Appends the Prometheus samples for the number of a queue's jobs in each state. Returns true, so
 * that the iteration over the queues continues. */
static bool put_counts(void *arg, const struct job_queue *q)
{
    const struct job_metrics *m = arg;
    for (int state = 0; state < JOB_STATES; state++) {
        buf_printf(m->out, "usher_jobs{queue=\"%.*s/%.*s\",state=\"%s\"} %llu\n",
                   SPAN_ARG(q->owner), SPAN_ARG(q->name), job_state_name((enum job_state)state),
                   (unsigned long long)q->counts[state]);
    }
    return true;
}

/* Appends the Prometheus sample for how overdue a queue's first job is. Returns true, so that the
 * iteration over the queues continues. */
static bool put_lateness(void *arg, const struct job_queue *q)
{
    const struct job_metrics *m = arg;
    uint64_t due_ms = jobs_first_due_ms(m->store, q);
    /* A `due_ms` of 0 means that no job of the queue is scheduled. */
    uint64_t late_ms = due_ms != 0 && due_ms < m->now_ms ? m->now_ms - due_ms : 0;
    buf_printf(m->out, "usher_jobs_late_seconds{queue=\"%.*s/%.*s\"} %.3f\n", SPAN_ARG(q->owner),
               SPAN_ARG(q->name), (double)late_ms / 1000);
    return true;
}

void job_runner_metrics(const struct job_runner *r, struct buf *out)
{
    struct job_metrics m = { cluster_store(r->o.cluster), cluster_read_time_ms(r->o.cluster), out };
    buf_put_str(out, "# HELP usher_jobs Stored jobs, by queue and state.\n"
                     "# TYPE usher_jobs gauge\n");
    jobs_each_queue(m.store, /*owner=*/SPAN_EMPTY, put_counts, &m);
    buf_put_str(out,
                "# HELP usher_jobs_late_seconds How long a queue's earliest job has been due.\n"
                "# TYPE usher_jobs_late_seconds gauge\n");
    jobs_each_queue(m.store, /*owner=*/SPAN_EMPTY, put_lateness, &m);
    buf_printf(out,
               "# HELP usher_jobs_running Jobs that this node is running.\n"
               "# TYPE usher_jobs_running gauge\nusher_jobs_running %zu\n"
               "# HELP usher_job_attempts_total Attempts to run a job on this node, by outcome.\n"
               "# TYPE usher_job_attempts_total counter\n"
               "usher_job_attempts_total{outcome=\"succeeded\"} %llu\n"
               "usher_job_attempts_total{outcome=\"failed\"} %llu\n",
               r->running, (unsigned long long)r->succeeded, (unsigned long long)r->failed);
}

/* ---- Lifecycle ------------------------------------------------------------------------------- */

struct job_runner *job_runner_new(const struct job_runner_options *o)
{
    struct job_runner *r = mem_must_alloc(sizeof *r);
    *r = (struct job_runner){ .o = *o, .batch_max = JOBS_UNRECORDED_MAX };
    r->pass_timer = o->env->ops->timer_new(o->env, run_pass, r);
    r->send_timer = o->env->ops->timer_new(o->env, send_outcomes, r);
    ASSERT(r->pass_timer != NULL && r->send_timer != NULL);
    return r;
}

void job_runner_free(struct job_runner *r)
{
    if (r == NULL) {
        return;
    }
    if (r->sending) {
        r->o.sink.cancel(r->o.sink.service, &r->request);
    }
    lender_reset(r);
    for (struct job_attempt *a = r->attempts, *next; a != NULL; a = next) {
        next = a->next;
        attempt_free(a);
    }
    r->o.env->ops->timer_free(r->pass_timer);
    r->o.env->ops->timer_free(r->send_timer);
    buf_free(&r->queues);
    buf_free(&r->batch);
    mem_free(r);
}
