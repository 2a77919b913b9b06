/* Tests that an election ends on slow disks, and that it costs healthy ones no time. */
#include "unit/cluster/member_fixture.h"

/* The simulator delays a whole job by half to all of this, and a vote is one job of two writes. */
#define SLOW_US 4000000

static struct world *start_without_leader(uint64_t seed, unsigned nodes, unsigned slow)
{
    struct world *w = start_members(seed, nodes, nodes);
    node_crash(world_leader(w), SIM_KILL);
    for (unsigned dead = 1; dead < nodes / 2; dead++) {
        struct node *n = w->nodes;
        while (!n->running) {
            n++;
        }
        node_crash(n, SIM_KILL);
    }
    for (unsigned i = 0; i < nodes && slow > 0; i++) {
        if (w->nodes[i].running) {
            sim_set_disk_latency(w->sim, w->nodes[i].address, SLOW_US);
            slow--;
        }
    }
    return w;
}

/* Only a bare majority runs, so every slow disk is needed. */
static void test_bare_majority_elects_and_keeps_a_leader(void **state)
{
    (void)state;
    for (unsigned nodes = 3; nodes <= 5; nodes += 2) {
        for (unsigned slow = 1; slow <= nodes / 2 + 1; slow++) {
            for (uint64_t seed = 1; seed <= 5; seed++) {
                struct world *w = start_without_leader(seed, nodes, slow);
                if (!sim_run_until(w->sim, 30000, world_has_leader, w)) {
                    fail_msg("no leader with %u nodes, %u slow, seed %u", nodes, slow,
                             (unsigned)seed);
                }
                struct node *leader = world_leader(w);
                const uint64_t term = node_status(leader).term;
                struct error e = { 0 };
                assert_true(sim_run_until(w->sim, 5000, world_may_propose, w));
                assert_int_equal(node_propose(leader, &e), 0);
                const unsigned acks = w->acks;
                sim_run(w->sim, 10000);
                assert_int_equal(w->acks, acks + 1);
                assert_int_equal(node_status(leader).term, term);
                world_free(w);
            }
        }
    }
}

static bool asks_for_votes(void *arg)
{
    const struct raft *raft = &((struct node *)arg)->c->raft;
    return raft->state == RAFT_CANDIDATE && !raft->candidate_state.in_pre_vote;
}

static bool has_given_up(void *arg) { return !asks_for_votes(arg); }

/* Makes `n` a candidate that nobody hears, and checks that it waits only for the usual timeout. */
static void assert_waits_as_usual(struct world *w, struct node *n)
{
    cluster_transfer(world_wait_leader(w)->c, n->address, on_nothing, NULL);
    assert_true(sim_run_until(w->sim, 500, asks_for_votes, n));
    sim_isolate(w->sim, n->address);
    assert_true(sim_run_until(w->sim, 2 * n->c->election_ms + 10, has_given_up, n));
}

static void test_partition_lengthens_no_wait(void **state)
{
    (void)state;
    struct world *w = start_members(20, 3, 3);
    struct node *n = follower(w);
    assert_waits_as_usual(w, n);
    sim_run(w->sim, 120000);
    sim_heal(w->sim);
    sim_run(w->sim, 10000);
    if (world_wait_leader(w) == n) {
        n = follower(w);
    }
    assert_waits_as_usual(w, n);
    world_free(w);
}

/* Both the winner and the loser of a slow election forget the delay. */
static void test_leader_resets_the_wait(void **state)
{
    (void)state;
    struct world *w = start_without_leader(21, 3, 2);
    assert_true(sim_run_until(w->sim, 30000, world_has_leader, w));
    for (unsigned i = 0; i < w->count; i++) {
        sim_set_disk_latency(w->sim, w->nodes[i].address, 0);
    }
    sim_run(w->sim, 10000);
    struct node *winner = world_leader(w), *loser = follower(w);
    assert_waits_as_usual(w, loser);
    sim_heal(w->sim);
    sim_run(w->sim, 10000);
    cluster_transfer(world_wait_leader(w)->c, loser->address, on_nothing, NULL);
    sim_run(w->sim, 1000);
    assert_waits_as_usual(w, winner);
    world_free(w);
}

static void test_requested_transfer_waits_for_the_election(void **state)
{
    (void)state;
    struct world *w = start_members(22, 3, 3);
    struct node *leader = world_leader(w), *successor = follower(w);
    for (unsigned i = 0; i < w->count; i++) {
        sim_set_disk_latency(w->sim, w->nodes[i].address, SLOW_US);
    }
    assert_int_equal(change_member(leader, CHANGE_TRANSFER, successor->address, ""), 0);
    assert_ptr_equal(world_wait_leader(w), successor);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bare_majority_elects_and_keeps_a_leader),
        cmocka_unit_test(test_partition_lengthens_no_wait),
        cmocka_unit_test(test_leader_resets_the_wait),
        cmocka_unit_test(test_requested_transfer_waits_for_the_election),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
