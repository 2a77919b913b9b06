/* Notes which requests of a rehearsal run code of the policy or a plugin, and which lines. */
#ifndef USHER_POLICY_REHEARSE_LINES_H
#define USHER_POLICY_REHEARSE_LINES_H

#include "policy/past/number_map.h"
#include "policy/policy.h"

/* Zero it, set `lists`, and free it with lines_run_free(). */
struct lines_run {
    bool lists;   /* If false, only `has_run` is of interest. */
    bool has_run; /* Since lines_run_begin(). */
    unsigned steps;
    struct number_map known;
    struct buf json; /* The strings "FILE:LINE", separated by commas. */
};
void lines_run_free(struct lines_run *l);

/* Watches what `p` evaluates until lines_run_end(). */
void lines_run_begin(struct lines_run *l, struct policy *p);
void lines_run_end(struct policy *p);
/* Appends the JSON member `lines_run`. If memory has run out, json->failed is set. */
void lines_run_put(const struct lines_run *l, struct buf *json);

#endif
