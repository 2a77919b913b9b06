/* Tests that no membership change stops a cluster that can commit, and that one which cannot may
 * still be repaired. */
#include "cluster/quorum.h"
#include "unit/cluster/member_fixture.h"

#define HANG_MS 80000 /* A write takes half to all of this. */

static void assert_fails(struct change_attempt a, int code, const char *text)
{
    assert_int_equal(finish_change(&a), code);
    if (strstr(a.st.text, text) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", text, a.st.text);
    }
}

static struct node *third_of(struct world *w, const struct node *a, const struct node *b)
{
    struct node *n = w->nodes;
    while (n == a || n == b) {
        n++;
    }
    return n;
}

static void propose_at(struct world *w, struct node *leader)
{
    struct error e = { 0 };
    const unsigned acks = w->acks;
    assert_int_equal(node_propose(leader, &e), 0);
    sim_run(w->sim, 4000);
    assert_int_equal(w->acks, acks + 1);
}

static void fill_disk(struct world *w, struct node *n)
{
    (void)w;
    sim_set_disk_bytes(n->env, sim_disk_used(n->env) + (1u << 20)); /* Less than the reserve. */
}

static void hang_disk(struct world *w, struct node *n)
{
    sim_set_disk_latency(w->sim, n->address, HANG_MS * 1000);
}

/* A node cannot stop while a write hangs. */
static void end_world(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        sim_set_disk_latency(w->sim, w->nodes[i].address, 0);
    }
    sim_run(w->sim, HANG_MS);
    world_free(w);
}

static void deafen(struct world *w, struct node *n)
{
    sim_block(w->sim, world_leader(w)->address, n->address, true);
}

static void quarantine(struct world *w, struct node *n)
{
    (void)w;
    n->c->announce->contradicted(n->c, "the test says so");
}

static void test_sound_voter_stays_beside_a_faulty_one(void **state)
{
    (void)state;
    void (*const faults[])(struct world *, struct node *) = { fill_disk, hang_disk, deafen,
                                                              quarantine };
    for (unsigned i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        struct world *w = start_members(700 + i, 3, 3);
        struct node *leader = world_leader(w), *faulty = follower(w);
        struct node *sound = third_of(w, leader, faulty);
        faults[i](w, faulty);
        propose_at(w, leader);
        assert_fails(change_attempt_new(sound, CHANGE_REMOVE, sound->address, ""), ERR_CONFLICT,
                     faulty->address);
        assert_fails(change_attempt_new(sound, CHANGE_REMOVE, leader->address, ""), ERR_CONFLICT,
                     faulty->address);
        assert_int_equal(change_member(sound, CHANGE_REMOVE, faulty->address, ""), 0);
        assert_int_equal(change_member(leader, CHANGE_REMOVE, sound->address, ""), 0);
        propose_at(w, leader);
        end_world(w);
    }
}

static void test_only_link_stays(void **state)
{
    (void)state;
    struct world *w = start_members(710, 3, 3);
    struct node *leader = world_leader(w), *a = follower(w), *b = third_of(w, leader, a);
    sim_cut(w->sim, a->address, b->address);
    sim_run(w->sim, 5000);
    assert_fails(change_attempt_new(a, CHANGE_REMOVE, leader->address, ""), ERR_CONFLICT,
                 "the link between");
    struct quorum_answer answer;
    quorum_ask(leader->c, &(struct quorum_question){ 0 }, &answer);
    assert_true(answer.can_commit);
    assert_int_equal(answer.failures_left, 0);
    end_world(w);
}

static bool sees_deaf_member(void *arg)
{
    const struct cluster_status status = node_status(arg);
    bool found = false;
    for (size_t i = 0; i < status.members_count; i++) {
        found = found || status.members[i].deaf;
    }
    return found;
}

/* What `doctor` shows on one node must already count for `health` on another. */
static void test_broken_link_is_reported_when_it_is_noticed(void **state)
{
    (void)state;
    for (unsigned seed = 720; seed < 730; seed++) {
        struct world *w = start_members(seed, 3, 3);
        struct node *leader = world_leader(w), *a = follower(w), *b = third_of(w, leader, a);
        sim_block(w->sim, a->address, b->address, true);
        assert_true(sim_run_until(w->sim, 10000, sees_deaf_member, a));
        sim_run(w->sim, 10); /* Enough for a message, but not for the next tick. */
        struct quorum_answer answer;
        quorum_ask(leader->c, &(struct quorum_question){ 0 }, &answer);
        assert_int_equal(answer.failures_left, 0);
        end_world(w);
    }
}

/* The hang shows only after the request has passed, when its record is written. */
static void test_removal_waits_for_a_disk_that_hung_unnoticed(void **state)
{
    (void)state;
    struct world *w = start_members(711, 3, 3);
    struct node *leader = world_leader(w), *hung = follower(w), *sound = third_of(w, leader, hung);
    hang_disk(w, hung);
    struct change_attempt a = change_attempt_new(leader, CHANGE_REMOVE, sound->address, "");
    assert_fails(a, ERR_LIMIT, "its disk is not responding");
    propose_at(w, leader);
    a = change_attempt_new(leader, CHANGE_REMOVE, sound->address, "");
    a.change.force = true;
    a.change.timeout_ms = 1000;
    assert_int_not_equal(finish_change(&a), ERR_CONFLICT);
    assert_int_equal(node_status(leader).members_count, 2);
    end_world(w);
}

static void test_full_learner_is_not_promoted_beside_the_only_voter(void **state)
{
    (void)state;
    struct world *w = start_members(712, 1, 2);
    node_start(&w->nodes[1]);
    fill_disk(w, &w->nodes[1]);
    sim_run(w->sim, 2000);
    struct change_attempt a = change_attempt_new(w->nodes, CHANGE_ADD, w->nodes[1].address, "");
    a.change.timeout_ms = 5000;
    assert_fails(a, ERR_LIMIT, "its disk is full");
    assert_int_equal(voters(w), 1);
    propose_at(w, w->nodes);
    end_world(w);
}

static void test_full_cluster_moves_to_larger_disks(void **state)
{
    (void)state;
    struct world *w = start_members(713, 3, 5);
    struct error e = { 0 };
    for (unsigned i = 0; i < 3; i++) {
        fill_disk(w, &w->nodes[i]);
    }
    sim_run(w->sim, 3000);
    assert_int_equal(node_propose(world_leader(w), &e), ERR_NOSPACE);
    for (unsigned i = 0; i < 2; i++) {
        struct node *old = &w->nodes[i], *new = &w->nodes[3 + i];
        node_start(new);
        assert_int_equal(change_member(&w->nodes[2], CHANGE_REPLACE, old->address, new->address),
                         0);
    }
    sim_run(w->sim, 10000);
    propose_at(w, world_wait_leader(w));
    end_world(w);
}

/* Starts to add a node that then falls silent. Returns the change, which `by` has requested. */
static struct change_attempt add_silent_node(struct world *w, struct node *by)
{
    struct node *learner = &w->nodes[3];
    node_start(learner);
    sim_run(w->sim, 1500);
    hang_disk(w, learner);
    struct change_attempt add = change_attempt_new(by, CHANGE_ADD, learner->address, "");
    add.change.timeout_ms = 600000;
    assert_false(sim_run_until(w->sim, 1500, poll_done, &add));
    assert_int_equal(node_status(world_leader(w)).members_count, 4);
    sim_isolate(w->sim, learner->address);
    return add;
}

static void test_removing_the_learner_cancels_its_change(void **state)
{
    (void)state;
    struct world *w = start_members(714, 3, 4);
    struct change_attempt add = add_silent_node(w, follower(w));
    assert_int_equal(change_member(world_leader(w), CHANGE_REMOVE, w->nodes[3].address, ""), 0);
    assert_fails(add, ERR_CANCELED, "remove-node");
    assert_int_equal(voters(w), 3);
    end_world(w);
}

static bool poll_both(void *arg)
{
    struct change_attempt *both = arg;
    (void)poll_done(&both[0]);
    return poll_done(&both[1]);
}

static void test_only_an_abandoned_change_gives_way(void **state)
{
    (void)state;
    struct world *w = start_members(715, 3, 5);
    struct node *leader = world_leader(w), *requester = follower(w);
    node_start(&w->nodes[4]);
    struct change_attempt both[] = {
        add_silent_node(w, requester),
        change_attempt_new(leader, CHANGE_REPLACE, requester->address, w->nodes[4].address),
    };
    assert_false(sim_run_until(w->sim, 20000, poll_both, both));
    assert_int_equal(both[0].st.stage, STAGE_LEARNING);
    node_crash(requester, SIM_KILL);
    assert_int_equal(finish_change(&both[1]), 0);
    assert_int_equal(voters(w), 3);
    end_world(w);
}

static void test_failures_name_the_node_at_fault(void **state)
{
    (void)state;
    struct world *w = start_members(716, 3, 4);
    struct node *leader = world_leader(w), *old = follower(w), *new = &w->nodes[3];
    quarantine(w, old);
    node_start(new);
    fill_disk(w, new);
    sim_run(w->sim, 2000);
    assert_fails(change_attempt_new(leader, CHANGE_TRANSFER, old->address, ""), ERR_CONFLICT,
                 "quarantined");
    struct change_attempt a =
        change_attempt_new(leader, CHANGE_REPLACE, old->address, new->address);
    a.change.timeout_ms = 5000;
    assert_fails(a, ERR_LIMIT, "d:1: its disk is full");

    assert_int_equal(change_member(leader, CHANGE_REMOVE, old->address, ""), 0);
    a = change_attempt_new(leader, CHANGE_ADD, old->address, "");
    a.change.timeout_ms = 5000;
    assert_fails(a, ERR_LIMIT, "it is quarantined");
    end_world(w);
}

/* The node's report from its time as a member says that its disk has space. */
static void test_former_members_report_is_forgotten(void **state)
{
    (void)state;
    struct world *w = start_members(717, 2, 2);
    struct node *leader = world_leader(w), *n = follower(w);
    sim_run(w->sim, 2000);
    assert_int_equal(change_member(leader, CHANGE_REMOVE, n->address, ""), 0);
    fill_disk(w, n);
    sim_run(w->sim, 2000);
    struct change_attempt a = change_attempt_new(leader, CHANGE_ADD, n->address, "");
    a.change.timeout_ms = 5000;
    assert_fails(a, ERR_LIMIT, "its disk is full");
    propose_at(w, leader);
    end_world(w);
}

/* For a moment, the disks have stopped all writes, which would allow a change as a repair. */
static void test_second_stall_does_not_excuse_a_hung_disk(void **state)
{
    (void)state;
    struct world *w = start_members(718, 3, 3);
    struct node *leader = world_leader(w), *hung = follower(w), *sound = third_of(w, leader, hung);
    struct error e = { 0 };
    hang_disk(w, hung);
    sim_set_disk_latency(w->sim, sound->address, 8000000);
    assert_int_equal(node_propose(leader, &e), 0);
    sim_run(w->sim, 3000);
    sim_set_disk_latency(w->sim, sound->address, 0);
    assert_fails(change_attempt_new(leader, CHANGE_REMOVE, sound->address, ""), ERR_LIMIT,
                 hung->address);
    propose_at(w, leader);
    end_world(w);
}

static unsigned failures_left(struct node *n)
{
    struct quorum_answer answer;
    quorum_ask(n->c, &(struct quorum_question){ 0 }, &answer);
    assert_true(answer.can_commit);
    return answer.failures_left;
}

/* The follower needs a snapshot, which the leader cannot read. */
static void test_follower_that_cannot_catch_up_does_not_count(void **state)
{
    (void)state;
    struct world *w = world_new(719, 3);
    w->settings.snapshot_bytes = 32 * 1024;
    w->value_bytes = 2000;
    world_start(w);
    world_propose(w, 3);
    struct node *leader = world_leader(w), *stuck = follower(w);
    node_crash(stuck, SIM_KILL);
    world_propose(w, 200);
    sim_set_disk_rates(leader->env, &(struct sim_disk_rates){ .read_ppm = 1000000 });
    node_start(stuck);
    sim_run(w->sim, 15000);
    for (unsigned i = 0; i < w->count; i++) {
        assert_int_equal(failures_left(&w->nodes[i]), 0);
    }
    sim_set_disk_rates(leader->env, &(struct sim_disk_rates){ 0 });
    world_check(w);
    sim_run(w->sim, 15000);
    assert_int_equal(failures_left(leader), 1);
    world_free(w);
}

static void test_failed_probe_names_the_cause(void **state)
{
    (void)state;
    struct world *w = start_members(720, 2, 2);
    struct node *leader = world_leader(w);
    hang_disk(w, follower(w));
    struct change_attempt a = change_attempt_new(leader, CHANGE_PROBE, "", "");
    a.change.timeout_ms = 5000;
    assert_fails(a, ERR_NOQUORUM, "its disk is not responding");
    end_world(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sound_voter_stays_beside_a_faulty_one),
        cmocka_unit_test(test_only_link_stays),
        cmocka_unit_test(test_broken_link_is_reported_when_it_is_noticed),
        cmocka_unit_test(test_removal_waits_for_a_disk_that_hung_unnoticed),
        cmocka_unit_test(test_second_stall_does_not_excuse_a_hung_disk),
        cmocka_unit_test(test_full_learner_is_not_promoted_beside_the_only_voter),
        cmocka_unit_test(test_former_members_report_is_forgotten),
        cmocka_unit_test(test_failures_name_the_node_at_fault),
        cmocka_unit_test(test_full_cluster_moves_to_larger_disks),
        cmocka_unit_test(test_removing_the_learner_cancels_its_change),
        cmocka_unit_test(test_only_an_abandoned_change_gives_way),
        cmocka_unit_test(test_follower_that_cannot_catch_up_does_not_count),
        cmocka_unit_test(test_failed_probe_names_the_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
