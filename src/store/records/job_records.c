/* Encodes jobs as key-value entries, and reads them back.
 *
 * A job's key ends with the job's ID, and the ID starts with the time at which the job is first
 * due. The keys of a queue's waiting jobs are therefore sorted by due time without an index, and a
 * new job usually sorts last. Only a job that waits for a retry (the state "failing") needs a
 * second entry, which sorts it by the time of its next attempt.
 *
 * A policy can write any key, so a malformed entry is skipped and does not fail an assertion. */
#include "store/records/job_records.h"

#include "base/assert.h"
#include "base/json.h"
#include "store/records/records.h"

#define OWNER_PREFIX "\1jobs/"
#define JOB_PREFIX   "\1job/"
#define PAUSE_PREFIX "\1job-pause/"
#define TIME_DIGITS  10

/* A queue's keys are divided into five ranges, each marked by a letter in the key. The job states
 * have w (waiting), f (failing) and d (dead). Retry times have t, and deduplication keys have k. */
enum { RANGE_SCHEDULE = JOB_STATES, RANGE_DEDUPLICATION };
static const char range_letters[] = "wfdtk";

/* ---- Names and IDs ---- */

static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"; /* Crockford's base 32. */

/* Maps a character to its value as a base-32 digit, plus 1. Invalid characters map to 0. */
static const uint8_t digit_values[256] = {
    ['0'] = 1,  2,  3,  4,  5,  6,          7,  8,          9,  10,         ['A'] = 11,
    12,         13, 14, 15, 16, 17,         18, ['J'] = 19, 20, ['M'] = 21, 22,
    ['P'] = 23, 24, 25, 26, 27, ['V'] = 28, 29, 30,         31, 32,
};

/* Writes `value` in base 32, most significant digit first. `count` is the number of digits. */
static void put_digits(char *out, size_t count, uint64_t value)
{
    for (; count > 0; value >>= 5) {
        out[--count] = digits[value & 31];
    }
}

/* Returns the value of a base-32 number. `count` is its number of digits, and all digits must be
 * valid. */
static uint64_t read_digits(const char *text, size_t count)
{
    uint64_t value = 0;
    for (size_t i = 0; i < count; i++) {
        /* `digit_values` holds each digit's value plus 1. */
        value = value << 5 | (uint64_t)(digit_values[(uint8_t)text[i]] - 1);
    }
    return value;
}

void job_id_make(uint64_t due_ms, uint64_t index, uint32_t sequence, char out[JOB_ID_BYTES])
{
    /* The ID has 10 base-32 digits for the time, 10 for the log index and 6 for `sequence`. Six
     * digits hold only the low 30 bits of `sequence`. Its top 2 bits are therefore appended to the
     * 48-bit log index, which fills the 50 bits of the middle 10 digits. */
    put_digits(out, TIME_DIGITS, due_ms);
    put_digits(out + TIME_DIGITS, 10, index << 2 | sequence >> 30);
    put_digits(out + TIME_DIGITS + 10, 6, sequence);
}

bool job_id_valid(struct span id)
{
    bool valid = id.len == JOB_ID_BYTES;
    for (size_t i = 0; valid && i < id.len; i++) {
        valid = digit_values[(uint8_t)id.data[i]] != 0;
    }
    return valid;
}

uint64_t job_id_index(struct span id) { return read_digits(id.data + TIME_DIGITS, 10) >> 2; }

bool job_name_valid(struct span text)
{
    bool valid = text.len > 0 && text.len <= JOB_NAME_BYTES_MAX;
    for (size_t i = 0; valid && i < text.len; i++) {
        char c = text.data[i];
        valid = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                c == '_' || c == '-' || c == '.';
    }
    return valid;
}

const char *job_state_name(enum job_state state)
{
    static const char *const names[] = { "waiting", "failing", "dead" };
    return names[state];
}

/* ---- Keys ---- */

/* Appends text to a key, and returns the whole key. */
static inline struct span append(struct job_key *k, struct span text)
{
    ASSERT(k->len + text.len <= sizeof k->text);
    if (text.len > 0) {
        memcpy(k->text + k->len, text.data, text.len);
        k->len += text.len;
    }
    return (struct span){ k->text, k->len };
}

/* Starts the key `k` with `prefix`, "OWNER/" and "NAME/". An empty `owner` or `name` is left out
 * together with its slash. */
static inline struct span begin_key(struct job_key *k, const char *prefix, struct span owner,
                                    struct span name)
{
    k->len = 0;
    (void)append(k, (struct span){ prefix, strlen(prefix) });
    (void)append(k, owner);
    /* Each slash is always written, but k->len includes it only after a non-empty part. */
    k->text[k->len] = '/';
    k->len += owner.len > 0;
    (void)append(k, name);
    k->text[k->len] = '/';
    k->len += name.len > 0;
    return (struct span){ k->text, k->len };
}

/* Sets `k` to the prefix of one group of a queue's keys, and returns it. `range` selects the group:
 * a job state, RANGE_SCHEDULE or RANGE_DEDUPLICATION. */
static struct span begin_range(struct job_key *k, struct span owner, struct span name, int range)
{
    (void)begin_key(k, JOB_PREFIX, owner, name);
    return append(k, (struct span){ &range_letters[range], 1 });
}

struct span job_record_key(struct job_key *k, const struct job *job)
{
    (void)begin_range(k, job->owner, job->name, (int)job->state);
    return append(k, job->id);
}

struct span job_schedule_key(struct job_key *k, const struct job *job)
{
    char time[TIME_DIGITS];
    put_digits(time, sizeof time, job->due_ms);
    (void)begin_range(k, job->owner, job->name, RANGE_SCHEDULE);
    (void)append(k, span_make(time, sizeof time));
    return append(k, job->id);
}

struct span job_deduplication_key(struct job_key *k, const struct job *job)
{
    (void)begin_range(k, job->owner, job->name, RANGE_DEDUPLICATION);
    return append(k, job->key);
}

struct span job_owner_key(struct job_key *k, struct span owner)
{
    return begin_key(k, OWNER_PREFIX, owner, SPAN_EMPTY);
}

struct span job_pause_key(struct job_key *k, struct span owner, struct span name)
{
    return begin_key(k, PAUSE_PREFIX, owner, name);
}

/* ---- Values ---- */

void job_record_put(struct buf *out, const struct job *job)
{
    buf_put_varint(out, job->failures);
    buf_put_varint(out, job->attempts_max);
    /* Write 0 for a waiting job, because the job's ID already contains the due time. */
    buf_put_varint(out, job->state == JOB_WAITING ? 0 : job->due_ms);
    buf_put_span(out, job->key);
    buf_put_span(out, job->error);
    buf_put_span(out, job->data);
}

/* Decodes the key-value entry of a job that is in queue `q` and in `state`. The job's ID is the end
 * of the entry's key. Returns false if the entry is malformed. */
static bool read_job(const struct job_queue *q, enum job_state state, const struct kv *entry,
                     struct job *out)
{
    struct reader r;
    reader_init(&r, entry->value.data, entry->value.len);
    *out = (struct job){ .owner = q->owner, .name = q->name, .state = state };
    out->id = span_make(entry->key.data + entry->key.len - JOB_ID_BYTES, JOB_ID_BYTES);
    out->failures = (uint32_t)reader_varint(&r);
    out->attempts_max = (uint32_t)reader_varint(&r);
    out->due_ms = reader_varint(&r);
    out->key = reader_bytes(&r);
    out->error = reader_bytes(&r);
    out->data = reader_bytes(&r);
    if (r.failed || !job_id_valid(out->id)) {
        return false;
    }
    if (state == JOB_WAITING) {
        /* A waiting job's due time is the first part of its ID. */
        out->due_ms = read_digits(out->id.data, TIME_DIGITS);
    }
    return out->key.len <= JOB_KEY_BYTES_MAX && out->error.len <= JOB_ERROR_BYTES_MAX &&
           out->data.len <= JOB_DATA_BYTES_MAX;
}

/* The record has the queue's name, its number of jobs in each state, and the total size in bytes of
 * its jobs' data and deduplication keys. */
void job_queue_put(struct buf *out, const struct job_queue *q)
{
    buf_put_span(out, q->name);
    for (int state = 0; state < JOB_STATES; state++) {
        buf_put_varint(out, q->counts[state]);
    }
    buf_put_varint(out, q->bytes);
}

bool job_queue_read(struct reader *r, struct job_queue *q)
{
    if (reader_left(r) == 0) {
        return false;
    }
    q->name = reader_bytes(r);
    for (int state = 0; state < JOB_STATES; state++) {
        q->counts[state] = reader_varint(r);
    }
    q->bytes = reader_varint(r);
    return !r->failed && job_name_valid(q->name);
}

/* ---- Reading ---- */

/* Reads the first key-value entry whose key is greater than `after`. Returns false if there is none
 * or its key does not start with `prefix`. */
static bool entry_after(const struct store *s, struct span prefix, struct span after,
                        struct kv *out)
{
    const struct kv_node *n = kv_of(tree_after(s->kv, after, /* equal= */ false));
    if (n == NULL || n->node.key_len < prefix.len ||
        memcmp(n->text, prefix.data, prefix.len) != 0) {
        return false;
    }
    *out = (struct kv){ tree_key(&n->node), { n->text + n->node.key_len, n->value_len } };
    return true;
}

/* Calls cb for each job queue that is encoded in `value`, which is the stored record of one owner's
 * queues and their job counts. Stops and returns false if cb returns false. */
static bool each_queue_of(struct span owner, struct span value,
                          bool (*cb)(void *arg, const struct job_queue *q), void *arg)
{
    struct job_queue q = { .owner = owner };
    struct reader r;
    bool more = true;
    reader_init(&r, value.data, value.len);
    while (more && job_queue_read(&r, &q)) {
        more = cb(arg, &q);
    }
    return more;
}

void jobs_each_queue(const struct store *s, struct span owner,
                     bool (*cb)(void *arg, const struct job_queue *q), void *arg)
{
    const struct span prefix = span_of(OWNER_PREFIX);
    struct kv entry = { .key = prefix };
    if (owner.len > 0) {
        struct job_key k;
        if (store_kv(s, job_owner_key(&k, owner), &entry.value)) {
            (void)each_queue_of(owner, entry.value, cb, arg);
        }
        return;
    }
    while (entry_after(s, prefix, entry.key, &entry)) {
        /* The key is the prefix, the owner and a slash. */
        struct span key_owner =
            span_make(entry.key.data + prefix.len, entry.key.len - prefix.len - 1);
        if (job_name_valid(key_owner) && !each_queue_of(key_owner, entry.value, cb, arg)) {
            return;
        }
    }
}

bool jobs_exist(const struct store *s)
{
    struct kv entry;
    return entry_after(s, span_of(OWNER_PREFIX), span_of(OWNER_PREFIX), &entry);
}

bool jobs_paused(const struct store *s, const struct job_queue *q)
{
    struct job_key k;
    struct span value;
    return store_kv(s, job_pause_key(&k, SPAN_EMPTY, SPAN_EMPTY), &value) ||
           store_kv(s, job_pause_key(&k, q->owner, SPAN_EMPTY), &value) ||
           store_kv(s, job_pause_key(&k, q->owner, q->name), &value);
}

static bool find_in_state(const struct store *s, const struct job_queue *q, enum job_state state,
                          struct span id, struct job *out)
{
    /* The job's key is a prefix for the queue and the state, followed by the job's ID. */
    struct job_key k;
    (void)begin_range(&k, q->owner, q->name, (int)state);
    const struct kv_node *n = kv_find(s, append(&k, id));
    if (n == NULL) {
        return false;
    }
    /* n->text holds the key, followed by the value. */
    const struct kv entry = { tree_key(&n->node), { n->text + n->node.key_len, n->value_len } };
    return read_job(q, state, &entry, out);
}

bool jobs_find(const struct store *s, const struct job_queue *q, struct span id, struct job *out)
{
    return job_id_valid(id) &&
           (find_in_state(s, q, JOB_WAITING, id, out) ||
            find_in_state(s, q, JOB_FAILING, id, out) || find_in_state(s, q, JOB_DEAD, id, out));
}

struct span jobs_key_holder(const struct store *s, const struct job_queue *q, struct span key)
{
    const struct job job = { .owner = q->owner, .name = q->name, .key = key };
    struct job_key k;
    struct span id;
    return store_kv(s, job_deduplication_key(&k, &job), &id) ? id : SPAN_EMPTY;
}

bool jobs_next(const struct store *s, const struct job_queue *q, enum job_state state,
               struct span after, struct job *out)
{
    struct job_key k;
    const struct span prefix = begin_range(&k, q->owner, q->name, (int)state);
    struct kv entry = { .key = append(&k, after) };
    while (entry_after(s, prefix, entry.key, &entry)) {
        if (entry.key.len == prefix.len + JOB_ID_BYTES && read_job(q, state, &entry, out)) {
            return true;
        }
    }
    return false;
}

/* The IDs of waiting jobs already sort by due time. Failing jobs are found through extra keys that
 * contain their retry times. */
bool jobs_next_due(const struct store *s, const struct job_queue *q, enum job_state state,
                   const struct job *after, struct job *out)
{
    if (state == JOB_WAITING) {
        return jobs_next(s, q, state, after != NULL ? after->id : SPAN_EMPTY, out);
    }
    struct job_key range, previous;
    const struct span prefix = begin_range(&range, q->owner, q->name, RANGE_SCHEDULE);
    struct kv entry = { .key = after != NULL ? job_schedule_key(&previous, after) : prefix };
    /* Each key in this range consists of the prefix, a due time and a job ID. Skip a key if it is
     * malformed, if its job does not exist, or if the job has a different due time. */
    const size_t id_at = prefix.len + TIME_DIGITS;
    while (entry_after(s, prefix, entry.key, &entry)) {
        if (entry.key.len == id_at + JOB_ID_BYTES &&
            find_in_state(s, q, state, span_make(entry.key.data + id_at, JOB_ID_BYTES), out) &&
            out->due_ms == read_digits(entry.key.data + prefix.len, TIME_DIGITS)) {
            return true;
        }
    }
    return false;
}

uint64_t jobs_first_due_ms(const struct store *s, const struct job_queue *q)
{
    struct job job;
    uint64_t first = jobs_next_due(s, q, JOB_WAITING, NULL, &job) ? job.due_ms : 0;
    if (jobs_next_due(s, q, JOB_FAILING, NULL, &job) && (first == 0 || job.due_ms < first)) {
        first = job.due_ms;
    }
    return first;
}

/* ---- JSON ---- */

/* Starts a JSON object whose first member is "queue":"OWNER/NAME". The caller closes the object.
 * Valid owner and queue names need no JSON escaping. */
static void begin_object(struct buf *out, struct span owner, struct span name)
{
    json_put_comma(out);
    buf_printf(out, "{\"queue\":\"%.*s/%.*s\"", SPAN_ARG(owner), SPAN_ARG(name));
}

void job_put_json(const struct job *job, bool with_data, struct buf *out)
{
    bool dead = job->state == JOB_DEAD;
    begin_object(out, job->owner, job->name);
    json_field_string(out, "id", job->id);
    json_field_string(out, "name", job->name);
    json_field_string(out, "state", span_of(job_state_name(job->state)));
    json_field_int(out, dead ? "failed_at" : "due_at", (int64_t)job->due_ms);
    json_field_int(out, "failures", job->failures);
    json_field_int(out, "attempts", job->attempts_max != 0 ? job->attempts_max : JOB_ATTEMPTS);
    if (job->error.len > 0) {
        json_field_string(out, "error", job->error);
    }
    if (with_data && job->key.len > 0) {
        json_field_string(out, "key", job->key);
    }
    if (with_data && job->data.len > 0) {
        json_put_key(out, "data");
        buf_put(out, job->data.data, job->data.len);
    }
    buf_put_u8(out, '}');
}

struct queue_listing {
    const struct store *store;
    uint64_t now_ms;
    struct buf *out;
};

/* Returns a queue's status for operators: "paused", "late", "failing" or "ok". `due_ms` is when its
 * earliest job is due, or 0 if the queue has no waiting or failing job. */
static const char *queue_state(const struct queue_listing *l, const struct job_queue *q,
                               uint64_t due_ms)
{
    if (jobs_paused(l->store, q)) {
        return "paused";
    }
    if (due_ms != 0 && due_ms + JOB_LATE_MS < l->now_ms) {
        return "late";
    }
    return q->counts[JOB_FAILING] + q->counts[JOB_DEAD] > 0 ? "failing" : "ok";
}

/* Appends a JSON object with a job queue's status and counts. If jobs have failed, the object also
 * has the error of one of them. Returns true to continue the listing. */
static bool put_queue_json(void *arg, const struct job_queue *q)
{
    const struct queue_listing *l = arg;
    uint64_t due_ms = jobs_first_due_ms(l->store, q);
    struct job failed;
    begin_object(l->out, q->owner, q->name);
    json_field_string(l->out, "state", span_of(queue_state(l, q, due_ms)));
    for (int state = 0; state < JOB_STATES; state++) {
        json_field_int(l->out, job_state_name((enum job_state)state), (int64_t)q->counts[state]);
    }
    json_field_int(l->out, "bytes", (int64_t)q->bytes);
    if (due_ms != 0) {
        json_field_int(l->out, "due_at", (int64_t)due_ms);
    }
    if (jobs_next_due(l->store, q, JOB_FAILING, NULL, &failed) ||
        jobs_next(l->store, q, JOB_DEAD, SPAN_EMPTY, &failed)) {
        json_field_string(l->out, "error", failed.error);
    }
    buf_put_u8(l->out, '}');
    return true;
}

void jobs_put_queues_json(const struct store *s, uint64_t now_ms, struct buf *out)
{
    struct queue_listing l = { s, now_ms, out };
    buf_put_u8(out, '[');
    jobs_each_queue(s, SPAN_EMPTY, put_queue_json, &l);
    buf_put_u8(out, ']');
}
