/* Tests the membership changes and leadership transfers that cannot succeed. Each must say why, and
 * leave the cluster as it was. */
#include "unit/cluster/member_fixture.h"

static void assert_fails(struct change_attempt a, int code, const char *text)
{
    assert_int_equal(finish_change(&a), code);
    if (strstr(a.st.text, text) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", text, a.st.text);
    }
}

static void test_unknown_and_known_addresses(void **state)
{
    (void)state;
    struct world *w = start_members(600, 3, 4);
    struct node *by = follower(w);
    const char *outsider = w->nodes[3].address, *member = w->nodes[0].address;
    assert_fails(change_attempt_new(by, CHANGE_REMOVE, outsider, ""), ERR_NOTFOUND, member);
    assert_fails(change_attempt_new(by, CHANGE_TRANSFER, outsider, ""), ERR_NOTFOUND, member);
    assert_fails(change_attempt_new(by, CHANGE_REPLACE, outsider, member), ERR_NOTFOUND, member);
    assert_fails(change_attempt_new(by, CHANGE_ADD, member, ""), ERR_CONFLICT, "already a member");
    assert_fails(change_attempt_new(by, CHANGE_REPLACE, by->address, by->address), ERR_CONFLICT,
                 "nothing to replace");
    struct change_attempt add = change_attempt_new(by, CHANGE_ADD, outsider, "");
    add.change.timeout_ms = 3000;
    assert_fails(add, ERR_NOTFOUND, "not reached in time");
    assert_int_equal(voters(w), 3);
    world_check(w);
    world_free(w);
}

static void test_transfer_needs_a_willing_voter(void **state)
{
    (void)state;
    struct world *w = start_members(601, 3, 3);
    struct node *leader = world_leader(w), *target = follower(w);
    const uint64_t term = node_status(leader).term;
    sim_set_wall_offset(target->env, 3600 * 1000);
    sim_run(w->sim, 3000);
    assert_fails(change_attempt_new(leader, CHANGE_TRANSFER, target->address, ""), ERR_CONFLICT,
                 "has a wrong clock");
    assert_int_equal(node_status(leader).term, term);
    sim_set_wall_offset(target->env, 0);
    cluster_drain(target->c, true);
    sim_run(w->sim, 2000);
    assert_fails(change_attempt_new(leader, CHANGE_TRANSFER, target->address, ""), ERR_CONFLICT,
                 "is draining");
    node_crash(target, SIM_KILL);
    sim_run(w->sim, 2000);
    assert_fails(change_attempt_new(leader, CHANGE_TRANSFER, target->address, ""), ERR_NOTREADY,
                 "cannot be reached");
    assert_ptr_equal(world_leader(w), leader);
    world_free(w);

    w = start_members(602, 1, 1);
    assert_fails(change_attempt_new(&w->nodes[0], CHANGE_TRANSFER, "", ""), ERR_CONFLICT,
                 "no other voter");
    world_free(w);
}

static void test_learner_that_falls_silent_is_dropped(void **state)
{
    (void)state;
    struct world *w = start_members(603, 3, 4);
    struct node *leader = world_leader(w), *learner = &w->nodes[3];
    node_start(learner);
    sim_run(w->sim, 1500);
    struct change_attempt add = change_attempt_new(leader, CHANGE_ADD, learner->address, "");
    add.change.timeout_ms = 5000;
    assert_false(poll_done(&add));
    sim_isolate(w->sim, learner->address);
    sim_run(w->sim, 500);
    assert_int_equal(node_status(leader).members_count, 4);
    assert_fails(change_attempt_new(leader, CHANGE_TRANSFER, learner->address, ""), ERR_BADARG,
                 "is a learner");
    assert_fails(add, ERR_LIMIT, "did not catch up in time");
    assert_int_equal(voters(w), 3);
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

static void test_lost_majority_leaves_a_started_change_open(void **state)
{
    (void)state;
    struct world *w = start_members(604, 3, 4);
    struct node *leader = world_leader(w), *learner = &w->nodes[3];
    node_start(learner);
    sim_run(w->sim, 1500);
    struct change_attempt add = change_attempt_new(leader, CHANGE_ADD, learner->address, "");
    add.change.timeout_ms = 5000;
    assert_false(poll_done(&add));
    sim_isolate(w->sim, leader->address);
    assert_fails(add, ERR_NOQUORUM, "the change has started");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unknown_and_known_addresses),
        cmocka_unit_test(test_transfer_needs_a_willing_voter),
        cmocka_unit_test(test_learner_that_falls_silent_is_dropped),
        cmocka_unit_test(test_lost_majority_leaves_a_started_change_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
