/* Limits one slice of a long computation, so that the event loop can run between slices. */
#ifndef USHER_SCRIPT_WORK_SLICE_H
#define USHER_SCRIPT_WORK_SLICE_H

#include <stdbool.h>

/* A slice always makes some progress, and ends soon after `over` has returned true. */
struct work_slice {
    bool (*over)(void *arg);
    void *arg;
};

#endif
