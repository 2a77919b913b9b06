/* Worlds whose members change: who asks, how long, and what the voters are afterwards. */
#ifndef USHER_TESTS_UNIT_CLUSTER_MEMBER_FIXTURE_H
#define USHER_TESTS_UNIT_CLUSTER_MEMBER_FIXTURE_H

#include "cluster/core/core.h"
#include "unit/cluster/world.h"

/* The first `members` nodes know of each other only; the rest know all of them. */
struct world *house(uint64_t seed, unsigned members, unsigned all);

struct asking {
    struct node *by;
    struct cluster_change change;
    struct cluster_change_state st;
    uint64_t polled_ms;
    int seen; /* bits of the stages seen */
};

struct asking want(struct node *by, int kind, const char *address, const char *other);
bool poll_done(void *arg);

/* Asks until it is over; no answer within its time is a failure. */
int finish(struct asking *a);
int change_member(struct node *by, int kind, const char *address, const char *other);
unsigned voters(struct world *w);
struct node *follower(struct world *w);

#endif
