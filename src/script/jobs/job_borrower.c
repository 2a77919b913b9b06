/* Runs the jobs that the leader has lent to this follower (job_runner_impl.h).
 *
 * A list of loans only names the jobs. The follower reads each from its own store, once that is as
 * new as the leader's was. It gives back a job that it cannot run, or that has been changed,
 * dropped or paused since. It stops a job that is no longer on the list. */
#include <string.h>

#include "base/text.h"
#include "script/jobs/job_runner_impl.h"

/* A follower that needs longer than this to catch up with a loan gives it back. */
#define CATCH_UP_MS 1000

/* Reads a loan's job into `job`. Returns false if the record is malformed. */
static bool read_job(struct reader *in, struct job *job)
{
    struct span queue = reader_bytes(in);
    *job = (struct job){ .id = reader_bytes(in) };
    job->failures = (uint32_t)(reader_varint(in) - 1);
    const char *slash = queue.len > 0 ? memchr(queue.data, '/', queue.len) : NULL;
    if (in->failed || slash == NULL) {
        return false;
    }
    job->owner = span_make(queue.data, (size_t)(slash - queue.data));
    job->name = span_make(slash + 1, queue.len - job->owner.len - 1);
    return job_name_valid(job->owner) && job_name_valid(job->name) && job_id_valid(job->id);
}

static struct job_attempt *find_loan(const struct job_runner *r, uint64_t loan)
{
    struct job_attempt *a = r->attempts;
    while (a != NULL && a->loan != loan) {
        a = a->next;
    }
    return a;
}

void borrower_on_list(struct job_runner *r, uint64_t term, struct reader *in)
{
    struct {
        uint64_t loan;
        struct job job;
    } loans[JOB_LOANS_MAX];
    size_t count = 0;
    uint64_t sequence = reader_varint(in), index = reader_varint(in);
    bool is_question = reader_varint(in) != 0;
    for (; count < JOB_LOANS_MAX && reader_left(in) > 0; count++) {
        loans[count].loan = reader_varint(in);
        if (!read_job(in, &loans[count].job) || loans[count].loan == 0) {
            return;
        }
    }
    if (in->failed || (term == r->list_term && sequence <= r->list_sequence)) {
        return;
    }
    r->newest_loan = term == r->list_term ? r->newest_loan : 0;
    r->list_term = term;
    r->list_sequence = sequence;
    r->is_asked = r->is_asked || is_question;
    while (count-- > 0) { /* The list ends with the oldest loan. */
        struct job_attempt *a = find_loan(r, loans[count].loan);
        if (a == NULL) {
            a = attempt_new(r, &loans[count].job, ATTEMPT_NEW);
            a->loan = loans[count].loan;
            a->was_forgotten = a->loan <= r->newest_loan;
            r->newest_loan = a->was_forgotten ? r->newest_loan : a->loan;
            a->index = index;
            a->deadline_ms = runner_now_ms(r) + CATCH_UP_MS;
        }
        a->listed_in = sequence;
    }
    for (struct job_attempt *a = r->attempts, *next; a != NULL; a = next) {
        next = a->next;
        if (a->loan != 0 && a->listed_in != sequence) {
            attempt_free(a);
        }
    }
    runner_schedule_pass(r);
}

void borrower_keep_outcome(struct job_attempt *a, const struct job_outcome *outcome)
{
    a->state = ATTEMPT_ENDED;
    buf_put_varint(&a->report, a->loan);
    buf_put_varint(&a->report, outcome->result);
    buf_put_span(&a->report, text_beginning(outcome->error, JOB_ERROR_BYTES_MAX));
    buf_put_varint(&a->report, outcome->repeat_ms);
    if (a->report.failed) {
        attempt_free(a); /* The next list starts the job again. */
    }
}

/* Starts a borrowed job, gives it back, or lets it wait. */
static void try_to_start(struct job_runner *r, struct job_attempt *a, uint64_t applied)
{
    const struct store *store = cluster_store(r->o.cluster);
    const struct job_queue q = { .owner = span_make(a->queue, a->owner_len),
                                 .name = span_of(a->queue + a->owner_len + 1) };
    /* This node may still be recording an earlier attempt of the same job (invariant JR3). */
    bool is_current =
        applied >= a->index && applied >= r->recorded_index && !r->sending && !r->send_scheduled;
    if (is_current ? !runner_has_capacity(r, &q) : runner_now_ms(r) < a->deadline_ms) {
        return;
    }
    struct job job;
    void *handler = r->o.executor->find(r->o.arg, &q);
    bool can_start = is_current && !a->was_forgotten && handler != NULL &&
                     r->o.executor->runs_anywhere(handler) && !cluster_draining(r->o.cluster) &&
                     !jobs_paused(store, &q) &&
                     jobs_find(store, &q, span_make(a->id, sizeof a->id), &job) &&
                     job.state == JOB_WAITING && job.failures + 1 == a->number;
    if (!can_start || !attempt_start(a, handler, &job)) {
        borrower_keep_outcome(a, &(struct job_outcome){ .result = JOB_INTERRUPTED });
    }
}

static void send_report(struct job_runner *r, const struct cluster_status *status)
{
    struct buf out = BUF_INIT;
    buf_put_u8(&out, FRAME_JOBS);
    buf_put_u8(&out, JOB_FRAME_REPORT);
    buf_put_varint(&out, r->list_term);
    size_t empty_len = out.len;
    for (struct job_attempt *a = r->attempts; a != NULL; a = a->next) {
        if (a->state == ATTEMPT_ENDED && (r->is_asked || !a->is_reported)) {
            a->is_reported = true;
            buf_put(&out, a->report.data, a->report.len);
        }
    }
    if (r->is_asked || out.len > empty_len) {
        (void)cluster_send(r->o.cluster, status->leader, &out); /* The leader asks again. */
    }
    buf_free(&out);
    r->is_asked = false;
}

void borrower_run(struct job_runner *r, const struct cluster_status *status)
{
    struct job_attempt *a = r->attempts;
    while (a != NULL && a->next != NULL) {
        a = a->next;
    }
    for (struct job_attempt *newer; a != NULL; a = newer) {
        newer = a->prev;
        if (a->state == ATTEMPT_NEW) {
            try_to_start(r, a, status->applied);
        }
    }
    send_report(r, status);
}
