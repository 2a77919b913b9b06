/* Tests what a node reports when it has forwarded a membership change and the leader's responses
 * are lost. The change takes effect, so the node must not claim that nothing was changed. */
#include "cluster/members/members.h"
#include "unit/cluster/member_fixture.h"

/* Returns a follower other than `by`. */
static struct node *another_follower(struct node *by)
{
    by->outside = true;
    struct node *other = follower(by->w);
    by->outside = false;
    return other;
}

/* Asks `by` to remove `target`, and drops everything that the leader sends to `by`. */
static struct change_attempt remove_without_response(struct node *by, const struct node *target)
{
    struct change_attempt a = change_attempt_new(by, CHANGE_REMOVE, target->address, "");
    sim_block(by->w->sim, world_leader(by->w)->address, by->address, true);
    (void)poll_done(&a);
    return a;
}

static void test_own_removal_succeeds(void **state)
{
    (void)state;
    struct world *w = start_members(500, 5, 5);
    struct node *by = follower(w);
    struct change_attempt a = remove_without_response(by, by);
    assert_int_equal(finish_change(&a), 0);
    assert_int_equal(by->role, ROLE_REMOVED);
    assert_int_equal(voters(w), 4);
    world_free(w);
}

static void test_silent_leader_leaves_the_outcome_open(void **state)
{
    (void)state;
    struct world *w = start_members(501, 5, 5);
    struct node *by = follower(w);
    struct change_attempt a = remove_without_response(by, another_follower(by));
    assert_int_equal(finish_change(&a), ERR_NOQUORUM);
    assert_int_equal(voters(w), 4);
    assert_non_null(strstr(a.st.text, "may have started"));
    world_free(w);
}

/* A second operator removes the node that is waiting for the result. */
static void test_removed_requester_leaves_the_outcome_open(void **state)
{
    (void)state;
    struct world *w = start_members(502, 5, 5);
    struct node *by = follower(w);
    struct change_attempt a = remove_without_response(by, another_follower(by));
    sim_run(w->sim, 50);
    assert_int_equal(change_member(world_leader(w), CHANGE_REMOVE, by->address, ""), 0);
    assert_int_equal(finish_change(&a), ERR_UNKNOWN);
    assert_int_equal(voters(w), 3);
    assert_non_null(strstr(a.st.text, "may have started"));
    world_free(w);
}

/* The operator interrupts `add-node` before the node has heard that the change has started. */
static void test_abandoned_change_is_canceled(void **state)
{
    (void)state;
    struct world *w = start_members(504, 3, 4);
    struct node *by = follower(w), *leader = world_leader(w), *d = &w->nodes[3];
    struct change_attempt a = change_attempt_new(by, CHANGE_ADD, d->address, "");
    struct member_op op;
    node_start(d);
    sim_run(w->sim, 1500);
    sim_block(w->sim, leader->address, by->address, true);
    assert_false(poll_done(&a));
    sim_run(w->sim, 20);
    member_load(leader->c, &op);
    assert_int_equal(op.step, MEMBER_RUNNING);
    sim_isolate(w->sim, d->address); /* Keeps the change from completing before it is canceled. */
    sim_reset(w->sim, leader->address, by->address); /* Discards the leader's response. */
    sim_run(w->sim, 20);
    sim_block(w->sim, leader->address, by->address, false);
    sim_run(w->sim, 6000);
    sim_heal(w->sim);
    sim_run(w->sim, 6000);
    assert_int_equal(voters(w), 3);
    world_free(w);
}

/* A request that reached no leader has certainly changed nothing. */
static void test_unsent_request_changes_nothing(void **state)
{
    (void)state;
    struct world *w = start_members(503, 3, 3);
    struct node *by = follower(w), *other = another_follower(by);
    node_crash(world_leader(w), SIM_KILL);
    node_crash(other, SIM_KILL);
    sim_run(w->sim, 3000);
    struct change_attempt a = change_attempt_new(by, CHANGE_REMOVE, other->address, "");
    assert_int_equal(finish_change(&a), ERR_NOQUORUM);
    assert_non_null(strstr(a.st.text, "nothing was changed"));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_own_removal_succeeds),
        cmocka_unit_test(test_silent_leader_leaves_the_outcome_open),
        cmocka_unit_test(test_removed_requester_leaves_the_outcome_open),
        cmocka_unit_test(test_abandoned_change_is_canceled),
        cmocka_unit_test(test_unsent_request_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
