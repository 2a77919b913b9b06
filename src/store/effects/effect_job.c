/* Implements EFFECT_JOB, which adds, removes, reschedules and pauses jobs (store/jobs.h).
 *
 * The effect checks only what the format requires. The leader decides how many jobs an owner may
 * have, whether a job is a duplicate and when it is retried, so later versions of Usher can change
 * these rules.
 *
 * Invariants
 *   J1 A job is stored in exactly one state, and its queue's counts include it.
 *   J2 A job has a schedule entry if and only if it waits for a retry (the state "failing").
 *   J3 A deduplication key refers to a job that is waiting or failing. */
#include "base/text.h"
#include "store/effects/effects_impl.h"
#include "store/records/job_records.h"

/* Values are encoded on the stack. These sizes exceed the largest valid value, so the buffers never
 * need to grow. */
#define RECORD_BUFFER_BYTES (JOB_DATA_BYTES_MAX + JOB_KEY_BYTES_MAX + JOB_ERROR_BYTES_MAX + 128)
#define OWNER_BUFFER_BYTES  ((JOB_QUEUES_MAX + 1) * (JOB_NAME_BYTES_MAX + 64))

/* Sets a key, or deletes it if the value is empty. The old value stays in memory until the commit,
 * so spans that point into it remain valid during the effect. */
static int set_entry(struct store *s, struct span key, struct span value, struct error *e)
{
    return change_kv(s, kv_find(s, key), key, value, e);
}

/* Adds a job to the counts of its queue if `sign` is 1, or subtracts it if `sign` is -1. */
static void count_job(struct job_queue *q, const struct job *job, int sign)
{
    q->counts[job->state] += (uint64_t)sign;
    q->bytes += (uint64_t)sign * (job->data.len + job->key.len);
}

/* Stores `value`, the encoded job counts of an owner's queues, under `key`. `old` is the key's
 * current node, or NULL. Most updates alter only two nearby bytes, so the stored value is patched
 * in place if possible. That saves an allocation and a tree search per job. */
static int set_counts(struct store *s, struct kv_node *old, struct span key, struct span value,
                      struct error *e)
{
    uint64_t before, after;
    if (old == NULL || old->value_len != value.len || value.len < sizeof before) {
        return change_kv(s, old, key, value, e);
    }
    const char *stored = old->text + key.len;
    /* A patch covers 8 bytes, from the first byte that differs. If the values also differ after
     * those bytes, replace the whole value. */
    size_t start = 0;
    while (start + sizeof before < value.len && stored[start] == value.data[start]) {
        start++;
    }
    size_t end = start + sizeof before;
    if (end < value.len && memcmp(stored + end, value.data + end, value.len - end) != 0) {
        return change_kv(s, old, key, value, e);
    }
    if (!undo_reserve(s, 1)) {
        return no_memory(e);
    }
    memcpy(&before, stored + start, sizeof before);
    memcpy(&after, value.data + start, sizeof after);
    apply_change(s, (struct undo){ .kind = UNDO_KV_PATCH,
                                   .word = (uint32_t)start,
                                   .old.p = old,
                                   .new.u = before ^ after });
    return 0;
}

/* Updates the stored job counts of one queue, and removes the queue if it has no jobs left. The
 * argument `change` holds the queue's name and the amounts to add. The counts of all queues of one
 * owner are stored together under `key`. `old` is the current key-value node of that key, or
 * NULL. */
static int change_counts(struct store *s, struct span key, struct kv_node *old,
                         const struct job_queue *change, struct error *e)
{
    uint8_t bytes[OWNER_BUFFER_BYTES];
    struct buf value = { .data = bytes, .cap = sizeof bytes };
    struct job_queue q, sum = *change;
    struct reader r;
    size_t others = 0;
    /* Read the stored queues from the node's value, which follows its key. Copy the other queues
     * unchanged, and add the named queue's counts to `sum`. */
    reader_init(&r, old != NULL ? old->text + key.len : "", old != NULL ? old->value_len : 0);
    while (job_queue_read(&r, &q)) {
        if (span_eq(q.name, change->name)) {
            for (int state = 0; state < JOB_STATES; state++) {
                sum.counts[state] += q.counts[state];
            }
            sum.bytes += q.bytes;
        } else if (++others < JOB_QUEUES_MAX) {
            job_queue_put(&value, &q);
        } else {
            return error_set(e, ERR_LIMIT, "'%.*s' cannot have jobs with more than %d names",
                             SPAN_ARG(change->owner), JOB_QUEUES_MAX);
        }
    }
    if ((sum.counts[JOB_WAITING] | sum.counts[JOB_FAILING] | sum.counts[JOB_DEAD]) != 0) {
        job_queue_put(&value, &sum);
    }
    return set_counts(s, old, key, buf_span(&value), e);
}

/* Stores a job in the key-value data, together with its retry schedule and deduplication key, if
 * any. It also adds the job to the counts in `change`. */
static int link_job(struct store *s, const struct job *job, struct job_queue *change,
                    struct error *e)
{
    uint8_t bytes[RECORD_BUFFER_BYTES];
    struct buf value = { .data = bytes, .cap = sizeof bytes };
    struct job_key k;
    struct span key = job_record_key(&k, job);
    if (kv_find(s, key) != NULL) {
        return error_set(e, ERR_CONFLICT, "the job's ID is already in use");
    }
    job_record_put(&value, job);
    count_job(change, job, 1);
    int rc = change_kv(s, NULL, key, buf_span(&value), e);
    if (rc == 0 && job->state == JOB_FAILING) {
        /* Only the key matters. The value is "1" because an empty value would delete the key. */
        rc = set_entry(s, job_schedule_key(&k, job), span_of("1"), e);
    }
    if (rc == 0 && job->key.len > 0) {
        rc = set_entry(s, job_deduplication_key(&k, job), job->id, e);
    }
    return rc;
}

/* Deletes a job from the key-value data, with its retry schedule and deduplication key, and
 * subtracts it from the counts in `change`. */
static int unlink_job(struct store *s, const struct job *job, struct job_queue *change,
                      struct error *e)
{
    struct job_key k;
    count_job(change, job, -1);
    int rc = set_entry(s, job_record_key(&k, job), SPAN_EMPTY, e);
    if (rc == 0 && job->state == JOB_FAILING) {
        rc = set_entry(s, job_schedule_key(&k, job), SPAN_EMPTY, e);
    }
    if (rc == 0 && job->key.len > 0) {
        rc = set_entry(s, job_deduplication_key(&k, job), SPAN_EMPTY, e);
    }
    return rc;
}

/* Adds the job that the effect describes, and adds it to the job counts in `change`. Returns
 * ERR_CONFLICT if its ID or its deduplication key is in use. */
static int add_job(struct store *s, const struct effect *f, struct job_queue *change,
                   struct error *e)
{
    const struct job job = { .owner = f->id2,
                             .name = f->id3,
                             .id = f->id,
                             .attempts_max = f->number,
                             .key = f->request,
                             .data = f->text };
    if (job.data.len > JOB_DATA_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "the job's data has %zu bytes as JSON, but the limit is %d",
                         job.data.len, JOB_DATA_BYTES_MAX);
    }
    if (!job_id_valid(job.id) || job.key.len > JOB_KEY_BYTES_MAX || !text_is_utf8(job.key)) {
        return error_set(e, ERR_BADARG, "the job's ID or key is invalid");
    }
    /* A job ID must contain the index of the current log entry. It can then collide only with a job
     * from the same entry, which link_job() detects. */
    if (job_id_index(job.id) != s->index ||
        (job.key.len > 0 && jobs_key_holder(s, change, job.key).len > 0)) {
        return error_set(e, ERR_CONFLICT, "the job's ID or key is already in use");
    }
    return link_job(s, &job, change, e);
}

/* Returns a copy of the job, updated to record a failed attempt. If the effect schedules no further
 * attempt, the job becomes dead and loses its deduplication key. */
static struct job after_failure(const struct store *s, const struct effect *f, struct job job)
{
    bool dead = f->until_ms == 0;
    job.state = dead ? JOB_DEAD : JOB_FAILING;
    job.due_ms = dead ? s->time_ms : f->until_ms;
    job.key = dead ? SPAN_EMPTY : job.key;
    job.error = f->text;
    job.failures++;
    return job;
}

/* Returns a copy of the job in the waiting state, after an operator has asked to retry it. If the
 * job was dead (it had no attempts left), its failure count is reset. */
static struct job after_retry(struct job job)
{
    job.failures = job.state == JOB_DEAD ? 0 : job.failures;
    job.state = JOB_WAITING; /* The job is due at once, because the time in its ID has passed. */
    job.error = SPAN_EMPTY;
    return job;
}

/* Applies JOB_REMOVE, JOB_RETRY or JOB_FAIL to one job. The resulting differences in the queue's
 * job counts are added to `change`. */
static int change_job(struct store *s, const struct effect *f, const struct job *job,
                      struct job_queue *change, struct error *e)
{
    if ((f->code == JOB_RETRY && job->state == JOB_WAITING) ||
        (f->code == JOB_FAIL && job->state == JOB_DEAD)) {
        return error_set(e, ERR_CONFLICT, "job %.*s is %s", SPAN_ARG(job->id),
                         job_state_name(job->state));
    }
    int rc = unlink_job(s, job, change, e);
    if (rc != 0 || f->code == JOB_REMOVE) {
        return rc;
    }
    const struct job next = f->code == JOB_FAIL ? after_failure(s, f, *job) : after_retry(*job);
    return link_job(s, &next, change, e);
}

/* Applies JOB_REMOVE, JOB_RETRY or JOB_FAIL to the job or jobs that the effect selects. */
static int change_jobs(struct store *s, const struct effect *f, struct job_queue *change,
                       struct error *e)
{
    struct job job;
    if (f->text.len > JOB_ERROR_BYTES_MAX || f->until_ms > JOB_TIME_MS_MAX ||
        f->set >= JOB_STATES) {
        return error_set(e, ERR_BADARG, "the job's error, time or state is invalid");
    }
    if (f->id.len > 0) {
        return jobs_find(s, change, f->id, &job)
                   ? change_job(s, f, &job, change, e)
                   : error_set(e, ERR_NOTFOUND, "there is no such job");
    }
    /* Without a job ID, the effect applies to the first f->number jobs in the state f->set. */
    int rc = 0;
    job.id = SPAN_EMPTY;
    for (uint32_t n = 0;
         rc == 0 && n < f->number && jobs_next(s, change, (enum job_state)f->set, job.id, &job);
         n++) {
        rc = change_job(s, f, &job, change, e);
    }
    return rc;
}

/* Scan callback that stops at the first entry, and stores that entry's key in the span that `arg`
 * points to. */
static bool take_first_key(void *arg, const struct kv *entry)
{
    *(struct span *)arg = entry->key;
    return false;
}

/* Deletes every key that starts with `prefix`. */
static int delete_prefix(struct store *s, struct span prefix, struct error *e)
{
    for (;;) {
        struct span key = SPAN_EMPTY;
        store_keys(s, prefix, SPAN_EMPTY, take_first_key, &key);
        int rc = key.len > 0 ? set_entry(s, key, SPAN_EMPTY, e) : 0;
        if (rc != 0 || key.len == 0) {
            return rc;
        }
    }
}

/* Applies EFFECT_JOB, which adds, removes, retries or fails jobs, or pauses or resumes queues. */
int do_job(struct store *s, const struct effect *f, struct error *e)
{
    struct job_queue change = { .owner = f->id2, .name = f->id3 };
    bool all_names = (f->code == JOB_PAUSE || f->code == JOB_RESUME) && change.name.len == 0;
    /* To pause or resume, an empty name means all of the owner's queues. If the owner is empty
     * too, it means every queue. */
    bool all_owners = all_names && change.owner.len == 0;
    if (!(all_names || job_name_valid(change.name)) ||
        !(all_owners || job_name_valid(change.owner))) {
        return error_set(e, ERR_BADARG, "the name of the job or of its owner is invalid");
    }
    /* Look up the owner's job counts before any other key. They are probably the most recently
     * written key, so kv_find() still has them cached. */
    struct job_key k;
    struct span owner_key = job_owner_key(&k, change.owner);
    struct kv_node *counts = kv_find(s, owner_key);
    int rc;
    switch (f->code) {
    case JOB_ADD: rc = add_job(s, f, &change, e); break;
    case JOB_REMOVE:
    case JOB_RETRY:
    case JOB_FAIL: rc = change_jobs(s, f, &change, e); break;
    case JOB_PAUSE: return set_entry(s, job_pause_key(&k, f->id2, f->id3), span_of("1"), e);
    case JOB_RESUME: return delete_prefix(s, job_pause_key(&k, f->id2, f->id3), e);
    default: return error_set(e, ERR_BADARG, "unknown action %d for a job", f->code);
    }
    return rc != 0 ? rc : change_counts(s, owner_key, counts, &change, e);
}
