/* An intrusive first-in, first-out queue: items are linked through one of their own members. Adding
 * an item never allocates, so it cannot fail. A zeroed queue is empty.
 *
 *     struct job { struct job *next; ... };
 *     QUEUE(struct job) jobs = { NULL, NULL };
 *
 *     QUEUE_PUSH(&jobs, job, next);              appends an item
 *     job = jobs.first; QUEUE_POP(&jobs, next);  removes the first item, which must exist
 *     QUEUE_REMOVE(&jobs, job, next);            removes any item, in linear time
 *     for (job = jobs.first; job != NULL; job = job->next) ...
 *
 * An item can be in several queues if it has a link member for each. */
#ifndef USHER_BASE_QUEUE_H
#define USHER_BASE_QUEUE_H

#include <stddef.h>

#define QUEUE(type)                                                                                \
    struct {                                                                                       \
        type *first, *last;                                                                        \
    }

#define QUEUE_PUSH(queue, item, link)                                                              \
    do {                                                                                           \
        (item)->link = NULL;                                                                       \
        if ((queue)->first == NULL) {                                                              \
            (queue)->first = (item);                                                               \
        } else {                                                                                   \
            (queue)->last->link = (item);                                                          \
        }                                                                                          \
        (queue)->last = (item);                                                                    \
    } while (0)

#define QUEUE_POP(queue, link)                                                                     \
    do {                                                                                           \
        (queue)->first = (queue)->first->link;                                                     \
        if ((queue)->first == NULL) {                                                              \
            (queue)->last = NULL;                                                                  \
        }                                                                                          \
    } while (0)

#define QUEUE_REMOVE(queue, item, link)                                                            \
    do {                                                                                           \
        __typeof__((queue)->first) before_ = NULL;                                                 \
        for (__typeof__(before_) at_ = (queue)->first; at_ != (item); at_ = at_->link) {           \
            before_ = at_;                                                                         \
        }                                                                                          \
        if (before_ == NULL) {                                                                     \
            (queue)->first = (item)->link;                                                         \
        } else {                                                                                   \
            before_->link = (item)->link;                                                          \
        }                                                                                          \
        if ((queue)->last == (item)) {                                                             \
            (queue)->last = before_;                                                               \
        }                                                                                          \
    } while (0)

#endif
