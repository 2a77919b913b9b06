/* Remembers, for each node script, the log index up to which it has handled the commits. */
#ifndef USHER_SCRIPT_COMMIT_CURSORS_H
#define USHER_SCRIPT_COMMIT_CURSORS_H

#include "script/hooks/commit_feed.h"
#include "script/hooks/commit_losses.h"

/* A log entry that changed the store, and the number of its leader (store/history.h). */
struct history_point {
    uint64_t leader, index;
};

/* It starts zeroed. The functions abort if memory runs out. */
struct commit_cursors {
    struct commit_cursor *first;
    struct commit_loss *losses;
    struct commit_feed feed;
    struct buf saved;      /* What the file has. */
    uint64_t saved_lowest; /* The lowest cursor in it. */
    uint64_t first_mine;   /* The first entry that this process has proposed, or 0. */
    /* The newest such entry with a payload, now and at the previous save. A handler that keeps up
     * has finished the latter. */
    uint64_t newest_mine, overdue_mine;
    /* The newest entry that the cursors have seen, which ties them to a history. While
     * `is_unchecked`, it is the one from the file, and the node has not applied it again yet. */
    struct history_point point;
    bool is_unchecked;
    bool is_restored;      /* The scripts see a restored cluster for the first time. */
    uint64_t last_at_open; /* The end of the log when the node started. */
    /* During a reload, what the handlers without a successor leave to the new scripts: the entries
     * after `left_after` unless `has_left` is false, and the sum of their `unhandled`. */
    bool has_left;
    uint64_t left_after, left_unhandled;
};

/* Notes, before commit_cursors_open(), that a script has failed to load. */
void commit_cursors_wait_for(struct commit_cursors *all, const char *path);
/* Reads the saved cursors, and starts to feed the handlers. The state is at `applied`, and a script
 * without a cursor starts after `last_index`. Returns the highest cursor, `last_index` if there is
 * none, or 0 if they are of another history. It blocks, so call it only at startup. */
uint64_t commit_cursors_open(struct commit_cursors *all, struct scripts *s, uint64_t applied,
                             uint64_t last_index);
void commit_cursors_free(struct commit_cursors *all);
/* Queues a write of the file if a cursor has changed. Call it once a second. */
void commit_cursors_save(struct commit_cursors *all);
/* Like that, for when the handlers end. What those on the leader have not finished is a gap. */
void commit_cursors_save_last(struct commit_cursors *all);
/* Lets the `commit` handlers of a reloaded script continue where those of `old` are. `new_vm` is
 * NULL if the script was removed. */
void commit_cursors_move(struct commit_cursors *all, struct vm *old, struct vm *new_vm);
/* Follows a reload. A script that loads at last continues at its cursor, and a new script starts
 * after `index`. */
void commit_cursors_reloaded(struct commit_cursors *all, uint64_t index);

/* Returns whether a script can need the payload of an entry, now or later. */
bool commit_cursors_want(const struct commit_cursors *all, bool mine);
/* Call it for each entry that changes the store, before commit_cursors_put(). Returns true if the
 * entry shows that the saved cursors belong to another history. The handlers then get a gap. */
bool commit_cursors_follow(struct commit_cursors *all, uint64_t index, bool mine);
/* Like that, for a snapshot that has replaced the entries up to `index`. */
bool commit_cursors_install(struct commit_cursors *all, uint64_t index);
/* Has the contract of commit_feed_put(). */
void commit_cursors_put(struct commit_cursors *all, uint64_t index, struct hook_payload *p,
                        bool mine);
/* Has the contract of commit_feed_skip(). */
void commit_cursors_skip(struct commit_cursors *all, uint64_t index);
/* Returns whether the script gets `restore` when its `commit` handlers come to a gap. */
bool commit_cursors_tell_gaps(const struct vm *vm);
/* Counts the event of a failed call as lost, if it is a commit or stands for some. */
void commit_cursors_note_failure(struct commit_cursors *all, struct handler *h);

#endif
