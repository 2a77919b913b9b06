/* Helpers for tests that change the membership of a simulated cluster. */
#ifndef USHER_TESTS_UNIT_CLUSTER_MEMBER_FIXTURE_H
#define USHER_TESTS_UNIT_CLUSTER_MEMBER_FIXTURE_H

#include "cluster/core/core.h"
#include "unit/cluster/world.h"

/* Creates `all` nodes and starts a cluster of the first `members`. Those list only each other,
 * whereas the remaining nodes list all nodes and are not started. */
struct world *start_members(uint64_t seed, unsigned members, unsigned all);

struct change_attempt {
    struct node *by;
    struct cluster_change change;
    struct cluster_change_state st;
    uint64_t polled_ms;
    int seen; /* One bit for each enum change_stage that a poll has returned. */
};

struct change_attempt change_attempt_new(struct node *by, int kind, const char *address,
                                         const char *other);
bool poll_done(void *arg);

/* Polls a change until it is done and returns its error code. Fails the test if the change
 * hangs. */
int finish_change(struct change_attempt *a);
int change_member(struct node *by, int kind, const char *address, const char *other);
unsigned voters(struct world *w);
struct node *follower(struct world *w);

#endif
