/* Checks whether the history of one seat is linearizable.
 *
 * It uses the search of Wing and Gong ("Testing and verifying concurrent objects", 1993) with
 * Lowe's cache ("Testing for linearizability", 2017), on a list of calls and returns as in
 * Porcupine (Athalye, 2017). Linearizability is a local property (Herlihy and Wing, 1990), so each
 * seat can be checked separately. */
#ifndef USHER_TESTS_SIM_SIM_LINEAR_H
#define USHER_TESTS_SIM_SIM_LINEAR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum linear_kind {
    LINEAR_HOLD,    /* `order` holds the free seat. */
    LINEAR_BOOK,    /* `order` books the free seat. */
    LINEAR_CONFIRM, /* `order` books the seat that it holds. */
    LINEAR_END,     /* `order` releases its held or booked seat. */
    LINEAR_REFUSED, /* A request was rejected because the seat was taken. */
    LINEAR_READ,    /* A read returned `status`, an enum seat_status. */
};

struct linear_op {
    /* Start and end times in any unit. Equal times count as overlapping. */
    uint64_t called, returned;
    enum linear_kind kind;
    unsigned order; /* Orders are numbered from 1. */
    int status;
};

enum linear_verdict { LINEAR_YES, LINEAR_NO, LINEAR_GAVE_UP };

/* Searches for a valid sequential order of `ops`. If the result is LINEAR_NO, *stuck is the index
 * of the operation that could not be placed. */
enum linear_verdict linear_check(const struct linear_op *ops, size_t n, size_t *stuck);

#endif
