/* Follows one event from a log index on, through whichever node and after a restart: it misses
 * nothing and is told nothing twice.
 *
 * A reader takes what there is when it has room for it: one that is slow finds the newest state
 * instead of a backlog. Texts are encoded once for all readers. */
#ifndef USHER_SERVICE_EVENT_READER_H
#define USHER_SERVICE_EVENT_READER_H

#include "service/service.h"

struct event_reader;

enum event_news {
    NEWS_NONE,    /* woken when there is some */
    NEWS_LATER,   /* the same, and the state has been asked for */
    NEWS_CHANGE,  /* what one entry changed */
    NEWS_STATE,   /* the answer of `seats`: it stands for all changes up to its index */
    NEWS_REMOVED, /* the event's last change */
    NEWS_FAILED   /* the state cannot be had, and asking again would not help */
};

/* Valid until the next call for the same reader, and during this turn of the loop only. */
struct event_news_item {
    uint64_t index;
    struct span json;
    const struct error *error; /* of NEWS_FAILED */
};

/* The index of who has seen nothing yet: the state comes first. */
#define EVENT_READER_NEW UINT64_MAX

/* There may be something to take. Also from inside a commit; the reader may be closed in it.
 * Of further changes it is told only once it has taken again. */
typedef void (*event_reader_cb)(void *arg);

/* after   the newest index that was seen, or EVENT_READER_NEW
 * access  of who reads: below that of `seats` the state is refused with NOPERM
 * NULL: out of memory, or the event's id is too long. Take first, then wait for cb. */
struct event_reader *event_reader_open(struct service *s, struct span event, uint64_t after,
                                       int access, event_reader_cb cb, void *arg);
/* Call it until it gives NEWS_NONE or NEWS_LATER; once a second besides: what failed for now is
 * tried again. */
enum event_news event_reader_take(struct event_reader *r, struct event_news_item *out);
void event_reader_close(struct event_reader *r);

#endif
