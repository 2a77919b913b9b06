/* Tracks the runtime errors of the active policy (policy_errors.c). */
#ifndef USHER_SERVICE_POLICY_ERRORS_H
#define USHER_SERVICE_POLICY_ERRORS_H

#include "service/service_impl.h"

/* The most recent policy error. A zeroed struct means that there was none. */
struct policy_errors {
    uint64_t failed_ms;   /* Monotonic time of the last error, or 0 if none. */
    uint64_t complain_ms; /* Monotonic time before which no further error is logged. */
    char place[POLICY_PLACE_WORDS * 8]; /* FILE:LINE of the error, NUL-terminated. */
};

void policy_errors_note_place(struct policy_errors *all, const struct error *e);
/* Records that policy `version` failed and logs the location, at a limited rate. */
void policy_errors_tell(struct policy_errors *all, uint64_t now_ms, uint32_t version,
                        const struct error *e);
bool policy_errors_are_recent(const struct policy_errors *all, uint64_t now_ms);

#endif
