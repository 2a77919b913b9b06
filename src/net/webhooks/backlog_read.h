/* Reading a backlog from a place on. */
#ifndef USHER_NET_BACKLOG_READ_H
#define USHER_NET_BACKLOG_READ_H

#include "net/webhooks/backlog.h"

struct backlog_place {
    uint64_t index;  /* all before this entry was read, */
    uint32_t number; /* and of its own messages those before this one */
    uint64_t file, at;
    uint64_t time_ms; /* of the messages that follow, from the last REACH record */
    size_t wanted;    /* the next record is so long */
    bool begun, jumped;
    uint64_t totals[MESSAGE_KINDS]; /* messages of each kind before it */
};
/* Everything up to this entry was taken. */
void backlog_place_init(struct backlog_place *p, uint64_t index);
/* The newest entry of which everything was read. */
uint64_t backlog_place_taken(const struct backlog_place *p);
/* How many messages of `kinds` (bits) are behind it. */
uint64_t backlog_count(const struct backlog *b, const struct backlog_place *p, unsigned kinds);

struct backlog_found {
    /* In order. `missed`: messages between the place, which has not moved on yet, and the entry
     * m->index are in no file; m has nothing else. */
    void (*message)(void *arg, const struct change_message *m, bool missed);
    void (*done)(void *arg); /* last, once: the place has moved on, there may be more */
};

/* Reads some BACKLOG_READ_BYTES on a worker; the caller keeps `place` until done. NULL: there is
 * nothing now. */
struct backlog_reading *backlog_read(struct backlog *b, struct backlog_place *place,
                                     const struct backlog_found *on, void *arg);
/* Nothing is called back any more, and the place may go. */
void backlog_forget(struct backlog_reading *r);

#endif
