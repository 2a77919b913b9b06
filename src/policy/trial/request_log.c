/* Rebuilds the state that each past request saw. It merges the log's transactions with the records
 * of rejected requests, and applies the logged state changes.
 *
 * Each log entry and each record of a rejected request contains a digest (a hash) of the state at
 * that time. The rebuilt state is accepted only if it has the same digest. */
#include "policy/trial/request_log.h"

#include <stdlib.h>

#include "base/mem.h"
#include "policy/trial/rejection_record.h"
#include "store/effects/effect.h"

/* The store applies the transactions of one log entry as a group, which sets its index and time. A
 * rejected request has no entry, so it gets an empty group that only sets the index and time. */
enum open_group { NO_GROUP, REJECTION_GROUP, ENTRY_GROUP };

struct request_log {
    struct request_log_options o;
    struct reader entries, transactions;
    enum open_group group;
    /* The index of the log entry that is being replayed or comes next, or UINT64_MAX after the last
     * entry. */
    uint64_t index;
    struct entry_head head;
    uint32_t position; /* How many of the current entry's transactions the iterator has returned. */
    struct span effects; /* The last request's state changes, if they are not applied yet. */
    /* The recorded rejections, as an array of struct rejection_record in log order. */
    struct buf rejections;
    size_t next_rejection; /* The position in `rejections` of the next one to return. */
    /* The log index of the last rejected request that the iterator has returned. */
    uint64_t rejection_index;
    /* How many of the rejections returned so far have the log index `rejection_index`. */
    uint32_t rejections_at_index;
    const struct rejection_record *logged_rejection; /* The latest record without arguments. */
    struct buf scratch;
};

size_t recorded_arguments(const struct recorded_request *r, struct span out[RECORDED_ARGUMENTS_MAX])
{
    struct reader in;
    reader_init(&in, r->argv.data, r->argv.len);
    uint64_t n = reader_varint(&in);
    if (in.failed || n > RECORDED_ARGUMENTS_MAX) {
        return 0;
    }
    for (uint64_t i = 0; i < n; i++) {
        out[i] = reader_bytes(&in);
    }
    return in.failed ? 0 : (size_t)n;
}

/* ---- Rejections ---- */

static int compare_rejections(const void *a, const void *b)
{
    const struct rejection_record *x = a, *y = b;
    if (x->index != y->index) {
        return x->index < y->index ? -1 : 1;
    }
    if (x->position != y->position) {
        return x->position < y->position ? -1 : 1;
    }
    if (x->time_ms != y->time_ms) {
        return x->time_ms < y->time_ms ? -1 : 1;
    }
    /* The records point into one buffer, so their addresses give the recording order. */
    return x->argv.data < y->argv.data ? -1 : x->argv.data > y->argv.data;
}

static bool read_rejections(struct request_log *log)
{
    struct reader r;
    struct rejection_record one;
    reader_init(&r, log->o.rejections.data, log->o.rejections.len);
    while (rejection_record_next(&r, &one)) {
        buf_put(&log->rejections, &one, sizeof one);
    }
    if (log->rejections.len > 0) {
        qsort(log->rejections.data, log->rejections.len / sizeof one, sizeof one,
              compare_rejections);
    }
    return !log->rejections.failed;
}

/* Returns the next recorded rejection if it happened before the log's next transaction, and
 * otherwise NULL. */
static const struct rejection_record *due_rejection(const struct request_log *log)
{
    const struct rejection_record *r = (const void *)log->rejections.data;
    if (log->next_rejection == log->rejections.len / sizeof *r) {
        return NULL;
    }
    r += log->next_rejection;
    /* The rejection happened just before transaction `r->position` of log entry `r->index`. The
     * rejection is due once `log` has reached that transaction. */
    bool due = r->index < log->index || (r->index == log->index && r->position <= log->position);
    return due ? r : NULL;
}

/* Fills `out` with the recorded rejection `r`, and advances the iterator past it. */
static void yield_rejection(struct request_log *log, const struct rejection_record *r,
                            struct recorded_request *out)
{
    struct store *s = log->o.store;
    log->next_rejection++;
    /* Number the rejections that have the same log index, starting from 1. */
    log->rejections_at_index = r->index == log->rejection_index ? log->rejections_at_index + 1 : 1;
    log->rejection_index = r->index;
    /* The store can evaluate a request only inside a group, which holds the transactions of one log
     * entry. If no group is open, open a temporary group. This is possible only if the store's log
     * index and time have not yet moved past the rejection. */
    if (s != NULL && log->group == NO_GROUP && r->index > store_index(s) &&
        r->time_ms >= store_time_ms(s)) {
        store_group_begin(s, r->time_ms, r->index);
        log->group = REJECTION_GROUP;
    }
    *out = (struct recorded_request){
        .index = r->index,
        .time_ms = r->time_ms,
        .number = log->rejections_at_index,
        .code = r->code,
        .user = r->user,
        .argv = r->argv,
        .rule = r->rule,
        /* Whether the store now has the state that the request originally saw. */
        .rebuilt = s != NULL && log->group != NO_GROUP && store_digest(s) == r->digest,
    };
}

/* ---- Entries ---- */

/* Reads the header of the next log entry that has not been applied to the store yet. At the end of
 * the log, sets `log->index` to UINT64_MAX. */
static int read_entry(struct request_log *log, struct error *e)
{
    log->position = 0;
    while (reader_left(&log->entries) > 0) {
        log->index = reader_varint(&log->entries);
        struct span bytes = reader_bytes(&log->entries);
        if (log->entries.failed) {
            return error_set(e, ERR_CORRUPT, "the copied log is truncated");
        }
        if (log->o.store == NULL || log->index > store_index(log->o.store)) {
            return entry_open(&log->transactions, bytes.data, bytes.len, &log->head, e);
        }
    }
    log->index = UINT64_MAX;
    return 0;
}

/* Begins the next log entry. If `log` has a store, checks that the store is in the state that the
 * entry expects, and prepares the store for the entry's transactions. Returns 0 or ERR_CORRUPT. */
static int begin_entry(struct request_log *log, struct error *e)
{
    if (log->o.store != NULL) {
        if (log->head.digest_before != store_digest(log->o.store)) {
            return error_set(e, ERR_CORRUPT, "entry %llu does not match the preceding state",
                             (unsigned long long)log->index);
        }
        store_group_begin(log->o.store, log->head.time_ms, log->index);
    }
    log->group = ENTRY_GROUP;
    return 0;
}

/* Commits the current log entry's changes to the store, and calls the optional callback
 * `entry_applied`. Then reads the header of the next entry. */
static int end_entry(struct request_log *log, struct error *e)
{
    log->group = NO_GROUP;
    if (log->o.store != NULL) {
        store_group_seal(log->o.store);
        store_group_commit(log->o.store);
    }
    if (log->o.entry_applied != NULL) {
        log->o.entry_applied(log->o.arg);
    }
    return read_entry(log, e);
}

/* The record may be about a transaction of another leader that never committed. */
static struct span rule_of(const struct request_log *log, const struct entry_tx *tx)
{
    const struct rejection_record *r = log->logged_rejection;
    bool matches = r != NULL && r->index == log->index && r->position == log->position &&
                   r->time_ms == log->head.time_ms && r->code == tx->code;
    return matches ? r->rule : SPAN_EMPTY;
}

/* Reads the next transaction of the current log entry into `out`. */
static int yield_transaction(struct request_log *log, struct recorded_request *out, struct error *e)
{
    struct entry_tx tx;
    int rc = entry_next(&log->transactions, &tx, e);
    if (rc == 0) {
        const struct span rule = rule_of(log, &tx);
        log->effects = tx.effects;
        /* `logged` means that the request comes from the Raft log. `rebuilt` means that a store
         * holds the state in which the request originally ran. */
        *out = (struct recorded_request){ .index = log->index,
                                          .time_ms = log->head.time_ms,
                                          .logged = true,
                                          .number = ++log->position,
                                          .code = tx.code,
                                          .user = tx.user,
                                          .argv = tx.args,
                                          .effects = tx.effects,
                                          .request = tx.request,
                                          .rule = rule,
                                          .rebuilt = log->o.store != NULL };
    }
    return rc;
}

/* Applies the recorded effects of the last request to the store, if it had any. */
static int apply_effects(struct request_log *log, struct error *e)
{
    struct store *s = log->o.store;
    struct reader r;
    struct effect f;
    int rc = 0;
    if (s == NULL || log->effects.len == 0) {
        return 0;
    }
    reader_init(&r, log->effects.data, log->effects.len);
    log->effects.len = 0;
    store_tx_begin(s);
    while (rc == 0 && reader_left(&r) > 0) {
        rc = effect_decode(&r, &f, &log->scratch, e);
        rc = rc != 0 ? rc : store_do(s, &f, e);
    }
    if (rc == 0) {
        store_tx_end(s);
    } else {
        store_tx_undo(s);
    }
    return rc;
}

static void cancel_group(struct request_log *log)
{
    if (log->group != NO_GROUP && log->o.store != NULL) {
        store_group_cancel(log->o.store);
    }
    log->group = NO_GROUP;
}

/* ---- The iterator ---- */

struct request_log *request_log_open(const struct request_log_options *o)
{
    struct request_log *log = mem_zalloc(sizeof *log);
    if (log == NULL) {
        return NULL;
    }
    log->o = *o;
    reader_init(&log->entries, o->entries.data, o->entries.len);
    if (!read_rejections(log)) {
        request_log_close(log);
        return NULL;
    }
    return log;
}

bool request_log_next(struct request_log *log, struct recorded_request *out, struct error *e)
{
    /* A rejected request has no log entry, so the store's index and time may have been advanced
     * just for it (REJECTION_GROUP). Undo that. */
    if (log->group == REJECTION_GROUP) {
        cancel_group(log);
    }
    /* On the first call, read the first log entry. Later, apply the previous request's effects. */
    int rc = log->index == 0 ? read_entry(log, e) : apply_effects(log, e);
    while (rc == 0) {
        const struct rejection_record *r = due_rejection(log);
        if (r != NULL && r->argv.len == 0) {
            log->logged_rejection = r;
            log->next_rejection++;
            continue;
        }
        if (r != NULL) {
            yield_rejection(log, r, out);
            return true;
        }
        if (log->index == UINT64_MAX) { /* The end of the log. */
            return false;
        }
        /* Each log entry goes through three steps: begin the entry, return its transactions (one
         * per call), and end the entry. `position` counts the transactions read so far. */
        if (log->group == NO_GROUP) { /* The entry has not begun yet. */
            rc = begin_entry(log, e);
        } else if (log->position == log->head.transactions) {
            rc = end_entry(log, e);
        } else if ((rc = yield_transaction(log, out, e)) == 0) {
            return true;
        }
    }
    cancel_group(log);
    return false;
}

void request_log_close(struct request_log *log)
{
    if (log != NULL) {
        cancel_group(log);
        buf_free(&log->rejections);
        buf_free(&log->scratch);
        mem_free(log);
    }
}
