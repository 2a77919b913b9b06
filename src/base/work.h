/* Counts a thread's work, so that a test can compare two requests without measuring time. */
#ifndef USHER_BASE_WORK_H
#define USHER_BASE_WORK_H

#include <stdint.h>

/* What it counts to pass one record in C. The unit is one instruction of a sandbox. */
#define WORK_PER_RECORD 10

extern _Thread_local uint64_t work_done;

#endif
