/* Brings the commits of a node to each `commit` handler, at that handler's pace. */
#ifndef USHER_SCRIPT_COMMIT_FEED_H
#define USHER_SCRIPT_COMMIT_FEED_H

#include "script/hooks/hooks_impl.h"

/* Called when an idle handler has come to the log entries `after` + 1 to `index`, which this node
 * cannot deliver. Returns true if the script is told with `restore`. Otherwise the handler's next
 * payload has `missed`. */
typedef bool commit_gap_cb(void *arg, const struct handler *h, uint64_t after, uint64_t index);

/* It starts zeroed. The functions abort if memory runs out. */
struct commit_feed {
    struct scripts *scripts; /* NULL before commit_feed_open(). */
    commit_gap_cb *on_gap;
    void *arg;
    struct commit_reader *readers;
    struct backlog *backlog; /* NULL on a node that has never needed one. */
    struct backlog_purge *purge;
    uint64_t applied; /* The newest entry that the feed was given. */
    uint64_t newest;  /* The same, but without the entries that fire no hook. */
};

/* Opens the files of an earlier run. It blocks, so call it only at startup. */
void commit_feed_open(struct commit_feed *f, struct scripts *s, uint64_t applied,
                      commit_gap_cb *on_gap, void *arg);
void commit_feed_free(struct commit_feed *f); /* No handler may be left. */
/* From now on, keeps the payloads on the disk. Call it before the first commit that needs that. */
void commit_feed_keep(struct commit_feed *f);

/* Passes on the next applied entry. `p` is NULL if it is empty, or if no handler can want it.
 * `mine` says that this node has proposed it. */
void commit_feed_put(struct commit_feed *f, uint64_t index, struct hook_payload *p, bool mine);
/* Notes that the entries up to `index` have no payload, as after a snapshot has replaced them. */
void commit_feed_skip(struct commit_feed *f, uint64_t index);
/* Starts again after the entry `index`, because what the handlers got belongs to another history.
 * Each of them comes to a gap that ends there. */
void commit_feed_restart(struct commit_feed *f, uint64_t index);
/* Syncs the files, and deletes those that no handler needs and that end by `finished`. Call it once
 * a second. */
void commit_feed_tick(struct commit_feed *f, uint64_t finished);
/* Does one step of removing the payloads up to `index` from the disk. Returns true when done. */
bool commit_feed_purge(struct commit_feed *f, uint64_t index);

/* Gives a handler the commits after the log index `after`. Those up to `gap_end`, which may be 0,
 * are a gap. */
void commit_reader_start(struct commit_feed *f, struct handler *h, uint64_t after,
                         uint64_t gap_end);
/* Refills the handler's queue if necessary. Call it when the handler has finished an event. */
void commit_reader_continue(struct handler *h);
/* Returns the index up to which the handler has finished every entry, or been told of its loss. */
uint64_t commit_reader_finished(const struct handler *h);
/* Like that, but the entry that the handler is working on counts as finished. */
uint64_t commit_reader_begun(const struct handler *h);
/* Returns how many log entries the handler is behind. */
uint64_t commit_reader_lag(const struct handler *h);
/* Returns whether a full queue of entries waits for the handler, or one has waited HOOK_LATE_MS. */
bool commit_reader_is_late(const struct handler *h);
void commit_reader_stop(struct handler *h); /* The handler need not have a reader. */

#endif
