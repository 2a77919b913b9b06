/* Labels: slow */
/* Tests adding a node to a simulated cluster, including the ways in which that can fail. Requests
 * often come from followers. */
#include "cluster/health/health.h"
#include "cluster/members/members.h"
#include "unit/cluster/member_fixture.h"

static bool was_removed(void *arg)
{
    const struct node *n = arg;
    return n->role == ROLE_REMOVED;
}

/* add-node can be requested on a follower before the new node starts. The node becomes a voter with
 * the whole state. */
static void test_add_then_start(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = start_members(seed, 3, 4);
        struct change_attempt a = change_attempt_new(follower(w), CHANGE_ADD, "d:1", "");
        sim_run_until(w->sim, 3000, poll_done, &a);
        assert_int_equal(a.st.stage, STAGE_REACHING);
        assert_int_equal(voters(w), 3); /* Nothing has been logged yet. */
        node_start(&w->nodes[3]);
        assert_int_equal(finish_change(&a), 0);
        w->nodes[3].outside = false;
        assert_int_equal(voters(w), 4);
        world_propose(w, 5);
        world_check(w);
        assert_true(node_status(&w->nodes[3]).digest == node_status(&w->nodes[0]).digest);
        world_free(w);
    }
}

/* A lagging member cannot convince a newly added node that it was removed, whether that node is
 * empty or has old data. */
static void test_lagging_member_does_not_evict_new_node(void **state)
{
    (void)state;
    for (uint64_t seed = 500; seed < 516; seed++) {
        struct world *w = start_members(seed, 3, 4);
        struct node *d = &w->nodes[3], *lags = follower(w), *leader = world_leader(w);
        bool old_disk = seed % 2 == 0;
        if (old_disk) {
            node_start(d);
            assert_int_equal(change_member(leader, CHANGE_ADD, "d:1", ""), 0);
            assert_int_equal(change_member(leader, CHANGE_REMOVE, "d:1", ""), 0);
            assert_true(sim_run_until(w->sim, 3000, was_removed, d));
            assert_int_equal(voters(w), 3);
        }
        d->fatal = false;
        sim_block(w->sim, leader->address, lags->address, true);
        if (!old_disk) {
            node_start(d);
        }
        assert_int_equal(change_member(leader, CHANGE_ADD, "d:1", ""), 0);
        d->outside = false;
        assert_false(d->fatal);
        sim_heal(w->sim);
        assert_int_equal(voters(w), 4);
        world_propose(w, 3);
        world_check(w);
        assert_false(d->fatal);
        world_free(w);
    }
}

/* Returns an original member other than `one` and `other`. */
static struct node *original_member_except(struct world *w, const struct node *one,
                                           const struct node *other)
{
    struct node *n = &w->nodes[0];
    while (n == one || n == other) {
        n++;
    }
    return n;
}

/* A node that was down votes for a new member that is in its profile's list but not in its outdated
 * configuration. */
static void test_vote_for_listed_unknown_member(void **state)
{
    (void)state;
    struct world *w = start_members(540, 3, 4);
    struct node *d = &w->nodes[3], *l = world_leader(w), *away = follower(w);
    node_crash(away, SIM_KILL);
    away->outside = true; /* Ignore the node until it restarts. */
    node_start(d);
    assert_int_equal(change_member(l, CHANGE_ADD, "d:1", ""), 0);
    d->outside = false;
    l = world_wait_leader(w);
    struct node *gone = original_member_except(w, away, l),
                *rest = original_member_except(w, away, gone);
    assert_int_equal(change_member(l, CHANGE_REMOVE, gone->address, ""), 0);
    gone->outside = true;
    world_propose(w, 3);
    node_crash(gone, SIM_KILL);
    node_crash(rest, SIM_KILL);
    memcpy(away->list, world_names, 4 * sizeof world_names[0]);
    away->list[4] = NULL;
    away->outside = false;
    node_start(away);
    world_propose(w, 2);
    assert_ptr_equal(world_leader(w), d);
    node_start(rest);
    world_check(w);
    world_free(w);
}

/* Pings that a node missed before it became the leader do not mark it as unresponsive, because its
 * disk may have stalled. */
static void test_new_leader_is_not_unresponsive(void **state)
{
    (void)state;
    unsigned reproduced = 0;
    for (uint64_t seed = 530; seed < 536; seed++) {
        struct world *w = start_members(seed, 3, 3);
        struct node *old = world_leader(w), *x = old == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
        uint64_t term = node_status(old).term;
        node_crash(old, SIM_KILL);
        while (world_leader(w) == NULL || strcmp(node_status(x).leader, old->address) == 0 ||
               node_status(x).leader[0] == '\0') {
            for (struct cluster_peer *p = x->c->peers; p != NULL && node_status(x).term == term;
                 p = p->next) {
                p->missed_pings = MISSED_PINGS_MAX;
            }
            assert_true(sim_step(w->sim));
        }
        assert_false(cluster_leader_deaf(x->c));
        reproduced += node_status(x).role != ROLE_LEADER;
        node_start(old);
        world_check(w);
        world_free(w);
    }
    assert_true(reproduced > 0);
}

/* A node that was connected long before it became a member got no pings. Neither it nor the leader
 * may count the other as unresponsive because of that. */
static void test_new_member_is_not_unresponsive(void **state)
{
    (void)state;
    for (uint64_t seed = 520; seed < 524; seed++) {
        struct world *w = start_members(seed, 3, 4);
        struct node *d = &w->nodes[3], *leader = world_leader(w);
        node_start(d);
        sim_run(w->sim, 6000);
        assert_int_equal(change_member(leader, CHANGE_ADD, "d:1", ""), 0);
        d->outside = false;
        struct cluster_status s = node_status(leader);
        assert_int_equal(s.members_count, 4);
        for (size_t i = 0; i < s.members_count; i++) {
            assert_false(s.members[i].deaf);
        }
        assert_false(cluster_leader_deaf(d->c));
        sim_run(w->sim, 5000);
        assert_false(cluster_leader_deaf(d->c));
        world_check(w);
        world_free(w);
    }
}

/* Adding an unreachable address times out without changing anything, and the next change
 * succeeds. */
static void test_add_unreachable_node(void **state)
{
    (void)state;
    struct world *w = start_members(7, 3, 4);
    uint64_t last = node_status(world_leader(w)).last;
    assert_int_equal(change_member(follower(w), CHANGE_ADD, "d:1", ""), ERR_NOTFOUND);
    assert_int_equal(node_status(world_leader(w)).last, last);
    assert_int_equal(change_member(follower(w), CHANGE_ADD, "nowhere:1", ""), ERR_NOTFOUND);
    node_start(&w->nodes[3]);
    assert_int_equal(change_member(follower(w), CHANGE_ADD, "d:1", ""), 0);
    w->nodes[3].outside = false;
    world_check(w);
    world_free(w);
}

/* Invalid changes are rejected immediately and add nothing to the log. */
static void test_invalid_changes_are_rejected(void **state)
{
    (void)state;
    struct world *w = start_members(8, 3, 4);
    uint64_t last = node_status(world_leader(w)).last;
    struct node *f = follower(w);
    assert_int_equal(change_member(f, CHANGE_ADD, "a:1", ""), ERR_CONFLICT);
    assert_int_equal(change_member(f, CHANGE_ADD, f->address, ""), ERR_CONFLICT);
    assert_int_equal(change_member(f, CHANGE_REMOVE, "d:1", ""), ERR_NOTFOUND);
    assert_int_equal(change_member(f, CHANGE_REPLACE, "d:1", "e:1"), ERR_NOTFOUND);
    assert_int_equal(change_member(f, CHANGE_REPLACE, "a:1", "b:1"), ERR_CONFLICT);
    /* The node still has its identity. */
    assert_int_equal(change_member(f, CHANGE_REPLACE, "a:1", "a:1"), ERR_CONFLICT);
    assert_int_equal(change_member(f, CHANGE_TRANSFER, "d:1", ""), ERR_NOTFOUND);
    assert_int_equal(node_status(world_leader(w)).last, last);
    world_free(w);
}

/* Adding a node from another cluster fails with a hint to remove its data directory. */
static void test_add_of_another_cluster(void **state)
{
    (void)state;
    struct world *w = start_members(9, 3, 4);
    w->nodes[3].list[0] = "d:1";
    w->nodes[3].list[1] = NULL;
    node_start(&w->nodes[3]);
    sim_run(w->sim, 2000);
    assert_int_equal(node_status(&w->nodes[3]).role, ROLE_LEADER);
    struct change_attempt a = change_attempt_new(&w->nodes[0], CHANGE_ADD, "d:1", "");
    /* Hide the node from world_leader(), because it leads the other cluster. */
    w->nodes[3].paused = true;
    assert_int_equal(finish_change(&a), ERR_CONFLICT);
    assert_non_null(strstr(a.st.text, "another cluster"));
    assert_non_null(strstr(a.st.hint, "remove its data directory"));
    assert_int_equal(voters(w), 3);
    w->nodes[3].paused = false;
    /* Once the operator has stopped that node, its rejection no longer counts. */
    node_crash(&w->nodes[3], SIM_KILL);
    assert_int_equal(change_member(&w->nodes[0], CHANGE_ADD, "d:1", ""), ERR_NOTFOUND);
    world_free(w);
}

/* If the new node crashes while catching up, the change times out with the voters unchanged, and
 * can be repeated. */
static void test_new_node_crashes(void **state)
{
    (void)state;
    for (uint64_t seed = 20; seed < 25; seed++) {
        struct world *w = start_members(seed, 3, 4);
        w->value_bytes = 4000;
        world_propose(w, 50);
        node_start(&w->nodes[3]);
        struct change_attempt a = change_attempt_new(follower(w), CHANGE_ADD, "d:1", "");
        for (unsigned i = 0; i < 400 && a.st.stage < STAGE_LEARNING; i++) {
            (void)poll_done(&a);
            sim_run(w->sim, 5);
        }
        node_crash(&w->nodes[3], SIM_POWER_LOSS);
        int code = finish_change(&a);
        if (code == 0) { /* The node became a voter before it crashed. */
            node_start(&w->nodes[3]);
            w->nodes[3].outside = false;
            assert_int_equal(voters(w), 4);
        } else {
            assert_int_equal(code, ERR_LIMIT);
            assert_int_equal(voters(w), 3);
            world_propose(w, 3);
            node_start(&w->nodes[3]);
            assert_int_equal(change_member(follower(w), CHANGE_ADD, "d:1", ""), 0);
            w->nodes[3].outside = false;
            assert_int_equal(voters(w), 4);
        }
        world_check(w);
        world_free(w);
    }
}

/* Returns true if d:1 is a learner in the leader's configuration. */
static bool is_learner(void *arg)
{
    struct world *w = arg;
    struct node *l = world_leader(w);
    const struct raft_server *s = l != NULL ? member_by_address(l->c, "d:1") : NULL;
    return s != NULL && s->role == RAFT_STANDBY;
}

/* Starts adding d:1, and kills that node as soon as it is a learner. */
static struct change_attempt dead_learner(struct world *w)
{
    struct node *d = &w->nodes[3];
    node_start(d);
    sim_run(w->sim, 1500);
    struct change_attempt a = change_attempt_new(follower(w), CHANGE_ADD, "d:1", "");
    for (unsigned i = 0; i < 20000 && !is_learner(w); i++) {
        (void)poll_done(&a);
        sim_step(w->sim);
    }
    assert_true(is_learner(w));
    node_crash(d, SIM_KILL);
    return a;
}

/* Asserts that the change fails at about its deadline and leaves the voters unchanged. Frees the
 * world. */
static void check_learner_removed_at_deadline(struct world *w, struct change_attempt *a)
{
    uint64_t began = sim_now(w->sim);
    assert_int_equal(finish_change(a), ERR_LIMIT);
    assert_in_range(sim_now(w->sim) - began, 50000, 65000);
    assert_int_equal(voters(w), 3);
    world_propose(w, 3);
    world_check(w);
    world_free(w);
}

/* A learner that never catches up is removed at the deadline, and not before. */
static void test_learner_never_catches_up(void **state)
{
    (void)state;
    struct world *w = start_members(25, 3, 4);
    struct change_attempt a = dead_learner(w);
    check_learner_removed_at_deadline(w, &a);
}

/* A learner is also removed in time if all clocks are set back by an hour, which stops cluster
 * time. */
static void test_learner_times_out_with_clocks_set_back(void **state)
{
    (void)state;
    struct world *w = start_members(27, 3, 4);
    struct change_attempt a = dead_learner(w);
    for (unsigned i = 0; i < 3; i++) {
        sim_set_wall_offset(w->nodes[i].env, -3600 * 1000);
    }
    check_learner_removed_at_deadline(w, &a);
}

/* If the requester stops polling, the new node is removed again and the next change succeeds. */
static void test_cancel(void **state)
{
    (void)state;
    struct world *w = start_members(26, 3, 4);
    (void)dead_learner(w);
    sim_run(w->sim, 6000); /* Let time pass without polling. */
    assert_int_equal(voters(w), 3);
    assert_int_equal(change_member(follower(w), CHANGE_REMOVE, "c:1", ""), 0);
    w->nodes[2].outside = true;
    assert_int_equal(voters(w), 2);
    world_free(w);
}

/* The leader removes a learner that is not part of any change. */
static void test_learner_without_operation(void **state)
{
    (void)state;
    struct world *w = start_members(27, 3, 4);
    struct node *l = world_leader(w);
    assert_true(conf_submit(l->c, 4711, "d:1", RAFT_STANDBY));
    assert_true(is_learner(w));
    sim_run(w->sim, 2000);
    assert_false(is_learner(w));
    assert_int_equal(voters(w), 3);
    world_check(w);
    world_free(w);
}

/* Shortly after bootstrapping, the leader's latest hello from a node may still say that the node
 * has promised to join. That prevents add-node only if the promise was to another cluster. */
static void test_promise_to_this_cluster_allows_add(void **state)
{
    (void)state;
    struct world *w = start_members(600, 3, 3);
    struct node *l = world_leader(w), *n = follower(w);
    assert_int_equal(change_member(l, CHANGE_REMOVE, n->address, ""), 0);
    struct cluster_peer *p = peer_find(l->c, n->address);
    p->hello_state = HELLO_PROMISED;
    p->hello_ms = now_ms(l->c);
    p->hello_cluster = node_status(l).cluster_id + 1;
    assert_int_equal(change_member(l, CHANGE_ADD, n->address, ""), ERR_CONFLICT);
    p->hello_cluster = node_status(l).cluster_id;
    assert_int_equal(change_member(l, CHANGE_ADD, n->address, ""), 0);
    assert_int_equal(voters(w), 3);
    world_check(w);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_add_then_start),
        cmocka_unit_test(test_lagging_member_does_not_evict_new_node),
        cmocka_unit_test(test_new_member_is_not_unresponsive),
        cmocka_unit_test(test_new_leader_is_not_unresponsive),
        cmocka_unit_test(test_vote_for_listed_unknown_member),
        cmocka_unit_test(test_add_unreachable_node),
        cmocka_unit_test(test_invalid_changes_are_rejected),
        cmocka_unit_test(test_add_of_another_cluster),
        cmocka_unit_test(test_new_node_crashes),
        cmocka_unit_test(test_learner_never_catches_up),
        cmocka_unit_test(test_learner_times_out_with_clocks_set_back),
        cmocka_unit_test(test_cancel),
        cmocka_unit_test(test_promise_to_this_cluster_allows_add),
        cmocka_unit_test(test_learner_without_operation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
