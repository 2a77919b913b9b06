/* Chooses the newest requests of a rehearsal. The commands can share the number equally, so that
 * many requests of one kind, such as an import, do not displace the sales. */
#ifndef USHER_POLICY_REHEARSE_SELECTION_H
#define USHER_POLICY_REHEARSE_SELECTION_H

#include "base/buf.h"

/* Of any further groups together, only the newest request is chosen. */
#define SELECTION_GROUPS_MAX 256

/* Zero it, count every request, call selection_limit(), and then visit the requests again in the
 * same sequence. A group is any number that requests of one kind have in common. */
struct selection {
    struct selection_group {
        uint64_t id, count, skipped;
    } groups[SELECTION_GROUPS_MAX];
    size_t groups_count;
};

void selection_count(struct selection *s, uint64_t group);
/* Chooses about `most` requests: the same number of each group, unless it has fewer. */
void selection_limit(struct selection *s, uint64_t most);
/* Returns whether the next request of this group is chosen. */
bool selection_takes(struct selection *s, uint64_t group);

#endif
