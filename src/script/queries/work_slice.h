/* Limits one slice of a long computation, so that the event loop can run between slices. */
#ifndef USHER_SCRIPT_WORK_SLICE_H
#define USHER_SCRIPT_WORK_SLICE_H

#include <stdbool.h>

/* Tells a long computation when to pause. The computation calls `over` periodically and pauses soon
 * after it returns true, but always does some work first. */
struct work_slice {
    bool (*over)(void *arg);
    void *arg;
};

#endif
