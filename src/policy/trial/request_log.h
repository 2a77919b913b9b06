/* Iterates over recorded requests in their original order, and rebuilds the state that each saw.
 *
 * Accepted requests, and rejected ones with a request ID, come from the Raft log. Other rejected
 * requests come from separate files that each node writes while it is the leader
 * (rejection_record.h). The iterator does no I/O. */
#ifndef USHER_POLICY_REQUEST_LOG_H
#define USHER_POLICY_REQUEST_LOG_H

#include "base/error.h"
#include "store/store.h"

/* One recorded request. Its spans point into the data that request_log_open() received. */
struct recorded_request {
    uint64_t index, time_ms;
    /* True if the request is stored in the log entry with the number `index`. False if it is a
     * rejected request that was recorded in a separate file instead. */
    bool logged;
    /* The request's position, counted from 1, among the requests that have the same log `index` and
     * the same value of `logged`. */
    uint32_t number;
    int code; /* 0 if the request was accepted. */
    /* `argv` is encoded as in struct entry_tx. It is empty for internal work such as an expiry. */
    struct span user, argv, effects;
    struct span request; /* The caller's request ID. It may be empty. */
    struct span rule;    /* The rule that rejected it. */
    /* True if the store is now in the state in which the request originally ran.
     * store_group_begin() has then been called, so the caller can evaluate the request in a
     * transaction. */
    bool rebuilt;
};

struct request_log_options {
    /* The state to start from, to which the entries are applied. If NULL, no state is rebuilt. */
    struct store *store;
    /* The log entries, each as a varint index and length-prefixed bytes. Entries that `store` has
     * already applied are skipped. */
    struct span entries;
    struct span rejections; /* The recorded rejections, in any order. */
    /* An optional callback that runs after each log entry has been applied. Use it to load a new
     * policy or new plugins at the same point as the leader did. */
    void (*entry_applied)(void *arg);
    void *arg;
};

struct request_log;

/* Creates an iterator, or returns NULL if memory runs out. The store and the data must outlive the
 * iterator. */
struct request_log *request_log_open(const struct request_log_options *o);
/* Stores the next request in `out`, advances the store to the state that the request saw, and
 * returns true. The caller may evaluate the request, but must undo the resulting changes to the
 * store. Returns false after the last request. Also returns false, with ERR_CORRUPT in `e`, if the
 * log does not match the state. When the function returns false, the store has no open transaction
 * group. */
bool request_log_next(struct request_log *log, struct recorded_request *out, struct error *e);
/* Undoes the store's open transaction group, if there is one, and frees the iterator, which may be
 * NULL. */
void request_log_close(struct request_log *log);

#define RECORDED_ARGUMENTS_MAX 4096
/* Decodes a request's arguments and returns their number, or 0 if there are none or they are
 * malformed. */
size_t recorded_arguments(const struct recorded_request *r,
                          struct span out[RECORDED_ARGUMENTS_MAX]);

#endif
