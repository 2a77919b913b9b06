/* An intrusive doubly linked list for objects that are removed in any order, such as connections.
 * The list is a plain pointer to its first item, or NULL. Items have `next` and `prev` members.
 * Both operations take constant time and never allocate. For first-in, first-out order, use
 * base/queue.h. The macros evaluate their arguments more than once.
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

#endif
