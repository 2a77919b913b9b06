/* Counts how often this node has started without having stopped in order. A supervisor hides that
 * from everyone else. The count is only advice, so errors of its file are ignored. */
#ifndef USHER_NODE_CRASHES_H
#define USHER_NODE_CRASHES_H

#include "base/env.h"

#define CRASHES_KEPT 32

struct crashes {
    uint64_t wall_ms[CRASHES_KEPT]; /* The times of the starts after them, newest first, or 0. */
};

/* Both calls block. `dir` is the data directory. */
void crashes_note_start(struct crashes *c, struct env *env, const char *dir);
void crashes_note_stop(const struct crashes *c, struct env *env, const char *dir);
unsigned crashes_in_last_hour(const struct crashes *c, struct env *env);

#endif
