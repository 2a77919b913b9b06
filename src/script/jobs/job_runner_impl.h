/* The private state of the job runner.
 *
 * The leader schedules all jobs. It *lends* the first attempt of a job that may run on any node to
 * a follower (job_lender.c). The follower runs it and reports the outcome (job_borrower.c), which
 * the leader records like its own. A frame is FRAME_JOBS, its kind and the term, and then:
 *
 * - JOB_FRAME_LOANS: sequence index is_question, and for each loan: loan queue id attempt
 * - JOB_FRAME_REPORT: for each finished loan: loan result error repeat_ms
 *
 * Numbers are varints, and texts have a length. A list names all the loans of its receiver, and a
 * question makes the follower repeat all its outcomes, so any frame may be lost. */
#ifndef USHER_SCRIPT_JOB_RUNNER_IMPL_H
#define USHER_SCRIPT_JOB_RUNNER_IMPL_H

#include "base/limits.h"
#include "base/log.h"
#include "script/jobs/job_runner.h"

enum { JOB_FRAME_LOANS = 1, JOB_FRAME_REPORT = 2 };

/* The most loans that one follower has. It runs as many at once as the leader would, and the others
 * keep it busy until the next list arrives. */
#define JOB_LOANS_MAX 32

enum attempt_state {
    ATTEMPT_NEW, /* The job has not started yet. Only a borrowed attempt stays in this state. */
    ATTEMPT_RUNNING,
    ATTEMPT_FINISHED, /* The outcome must be recorded. */
    ATTEMPT_SENT,     /* The outcome is in the current `finish-jobs` request. */
    ATTEMPT_LENT,     /* On the leader: a follower has the attempt. */
    ATTEMPT_ENDED,    /* On a follower: the outcome is kept until the leader ends the loan. */
};

struct job_attempt {
    struct job_attempt *next, *prev;
    struct job_runner *runner;
    enum attempt_state state;
    void *handle; /* The executor's handle, while the job is running. */
    /* The monotonic time by which a running job must end, or a borrowed one must reach `index`. */
    uint64_t deadline_ms;
    uint32_t number;
    char id[JOB_ID_BYTES];
    size_t owner_len;
    char queue[2 * JOB_NAME_BYTES_MAX + 2]; /* "OWNER/NAME" */
    struct buf outcome;                     /* The JSON object for `finish-jobs`. */

    uint64_t loan;             /* The loan's number, which is unique within a term, or 0. */
    struct borrower *borrower; /* On the leader: the follower that has the loan. */
    uint64_t index;            /* On a follower: the log index to apply before the job starts. */
    uint64_t listed_in;        /* On a follower: the sequence of the last list with this loan. */
    struct buf report;         /* On a follower: the outcome's record for JOB_FRAME_REPORT. */
    bool is_reported;
    bool was_forgotten; /* This node had the loan before, and may have given it back then. */
};

struct job_runner {
    struct job_runner_options o;
    bool leads;
    struct env_timer *pass_timer, *send_timer;
    bool pass_soon, send_scheduled, sending;
    struct job_attempt *attempts; /* The newest is first. */
    size_t attempts_count, running;
    /* An array of struct due_queue: the queues with a due job in the current pass. */
    struct buf queues;
    /* The position in `queues` at which the next round-robin search for due jobs starts. */
    size_t turn;
    struct request request;
    struct span argv[2];
    struct buf batch;
    /* The maximum number of outcomes in one `finish-jobs` request. This limit is lowered when such
     * a request fails. */
    size_t batch_max;
    uint64_t recorded_index; /* The log index of the last `finish-jobs` from this node. */
    uint64_t succeeded, failed;
    struct log_limit failure_log_limit;

    /* job_lender.c */
    struct borrower *borrowers;
    uint64_t loans_made, lists_sent;

    /* job_borrower.c */
    uint64_t list_term, list_sequence; /* Those of the newest list of loans. */
    uint64_t newest_loan;              /* The highest number in that term's lists. */
    bool is_asked;                     /* The leader waits for a report. */
};

static inline uint64_t runner_now_ms(const struct job_runner *r)
{
    return r->o.env->ops->mono_ms(r->o.env);
}

/* ---- Attempts (job_runner.c) ----------------------------------------------------------------- */

/* Adds an attempt in the state ATTEMPT_NEW or ATTEMPT_LENT. `job` needs only its owner, name,
 * ID and failures. Aborts if memory runs out. */
struct job_attempt *attempt_new(struct job_runner *r, const struct job *job,
                                enum attempt_state state);
/* Forgets an attempt, and stops its job if it is still running. */
void attempt_free(struct job_attempt *a);
/* Runs the job of a new attempt on this node. Returns false if the executor cannot start it now. */
bool attempt_start(struct job_attempt *a, void *handler, const struct job *job);
/* Returns whether the limits on running jobs let this node start one of the queue. */
bool runner_has_capacity(const struct job_runner *r, const struct job_queue *q);
void runner_schedule_pass(struct job_runner *r);

/* ---- The leader's side of loans (job_lender.c) ----------------------------------------------- */

/* Returns whether a follower can take another job now. */
bool lender_can_lend(struct job_runner *r);
/* Lends the next attempt of `job` to a follower. Returns false if none can take it now. */
bool lender_lend(struct job_runner *r, const struct job *job);
/* Sends the lists that are due, and takes back the loans of a silent follower. Returns the time
 * until the next call is needed, or UINT64_MAX. */
uint64_t lender_send_lists(struct job_runner *r, const struct cluster_status *status);
/* Handles the records of a JOB_FRAME_REPORT. */
void lender_on_report(struct job_runner *r, const char *address, struct reader *in);
void lender_reset(struct job_runner *r); /* Forgets all loans and followers. */

/* ---- The follower's side of loans (job_borrower.c) ------------------------------------------- */

/* Handles a JOB_FRAME_LOANS from the leader of `term`. */
void borrower_on_list(struct job_runner *r, uint64_t term, struct reader *in);
/* Starts the borrowed jobs that can start, and reports the new outcomes. */
void borrower_run(struct job_runner *r, const struct cluster_status *status);
/* Keeps the outcome of a borrowed attempt for the leader. JOB_INTERRUPTED gives the job back. */
void borrower_keep_outcome(struct job_attempt *a, const struct job_outcome *outcome);

#endif
