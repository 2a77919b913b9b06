/* An intrusive doubly linked list for objects that are removed in any order, such as connections.
 * The list is a plain pointer to its first item, or NULL. Items have `next` and `prev` members. A
 * DEQUE also knows its last item, so that it can keep items in arrival order. All operations take
 * constant time and never allocate. If items are removed only from the front, use base/queue.h. The
 * macros evaluate their arguments more than once.
 *
 *     struct conn { struct conn *next, *prev; ... } *conns = NULL;
 *
 *     LIST_PUSH(&conns, conn);
 *     LIST_UNLINK(&conns, conn); */
#ifndef USHER_BASE_LIST_H
#define USHER_BASE_LIST_H

#include <stddef.h>

/* Inserts `item` at the front of the list. */
#define LIST_PUSH(list, item)                                                                      \
    do {                                                                                           \
        (item)->prev = NULL;                                                                       \
        (item)->next = *(list);                                                                    \
        if (*(list) != NULL) {                                                                     \
            (*(list))->prev = (item);                                                              \
        }                                                                                          \
        *(list) = (item);                                                                          \
    } while (0)

/* Removes `item`, which must be in the list. The item's own links are left unchanged. */
#define LIST_UNLINK(list, item)                                                                    \
    do {                                                                                           \
        if ((item)->next != NULL) {                                                                \
            (item)->next->prev = (item)->prev;                                                     \
        }                                                                                          \
        if ((item)->prev != NULL) {                                                                \
            (item)->prev->next = (item)->next;                                                     \
        } else {                                                                                   \
            *(list) = (item)->next;                                                                \
        }                                                                                          \
    } while (0)

/* Declares a doubly linked list with pointers to its first and last items. Items are linked through
 * their members `older` and `newer`, so they can also be in a plain list, which uses `next` and
 * `prev`. A zeroed deque is empty. */
#define DEQUE(type)                                                                                \
    struct {                                                                                       \
        type *first, *last;                                                                        \
    }

/* Inserts `item` at the end of the deque. */
#define DEQUE_APPEND(deque, item)                                                                  \
    do {                                                                                           \
        (item)->newer = NULL;                                                                      \
        (item)->older = (deque)->last;                                                             \
        *((deque)->last != NULL ? &(deque)->last->newer : &(deque)->first) = (item);               \
        (deque)->last = (item);                                                                    \
    } while (0)

/* Removes `item`, which must be in the deque. The item's own links are left unchanged. */
#define DEQUE_UNLINK(deque, item)                                                                  \
    do {                                                                                           \
        *((item)->older != NULL ? &(item)->older->newer : &(deque)->first) = (item)->newer;        \
        *((item)->newer != NULL ? &(item)->newer->older : &(deque)->last) = (item)->older;         \
    } while (0)

#endif
