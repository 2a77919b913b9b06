/* The keys and values under which jobs are stored (docs/internals/storage-formats.md). Private to
 * src/store. All names, IDs and deduplication keys must have been validated. */
#ifndef USHER_STORE_JOB_RECORDS_H
#define USHER_STORE_JOB_RECORDS_H

#include "base/limits.h"
#include "store/jobs.h"

struct job_key {
    size_t len;
    char text[KV_KEY_BYTES_MAX];
};

/* Jobs are kept in the key-value store. Each job_*_key() function builds a key in the buffer `k`,
 * and returns the key. */
struct span job_record_key(struct job_key *k, const struct job *job);
/* Builds the key that records when a failing job is attempted again. */
struct span job_schedule_key(struct job_key *k, const struct job *job);
/* Builds in `k` the store key by which duplicates of a job are detected, and returns that key. */
struct span job_deduplication_key(struct job_key *k, const struct job *job);
/* Builds in `k` the store key of the record that lists an owner's queues, and returns that key. */
struct span job_owner_key(struct job_key *k, struct span owner);
/* Builds the key that marks a job queue as paused. If `name` is empty, the key pauses all queues of
 * the owner. If `owner` is empty too, the key pauses all queues. A key for several queues is a
 * prefix of each queue's own key, so one deletion by prefix resumes all those queues. */
struct span job_pause_key(struct job_key *k, struct span owner, struct span name);

void job_record_put(struct buf *out, const struct job *job);
/* These functions encode and decode a record with the job counts of one queue. The value that is
 * stored under an owner's key is a sequence of such records. job_queue_read() returns false at the
 * end or if the data is malformed, and does not set q->owner. */
void job_queue_put(struct buf *out, const struct job_queue *q);
bool job_queue_read(struct reader *r, struct job_queue *q);

#endif
