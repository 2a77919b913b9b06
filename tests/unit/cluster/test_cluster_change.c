/* Tests how nodes handle configuration entries. These white-box tests submit the entries directly
 * to the leader's libraft instance. */

#include "cluster/core/core.h"
#include "cluster/members/members_state.h"
#include "cluster/raft/driver.h"
#include "cluster/raft/raft_state.h"
#include "unit/cluster/member_fixture.h"

static uint64_t id_of(struct node *viewer, const char *address)
{
    const struct raft_configuration *conf = &viewer->c->raft.configuration;
    for (unsigned i = 0; i < conf->n; i++) {
        if (strcmp(conf->servers[i].address, address) == 0) {
            return conf->servers[i].id;
        }
    }
    fail_msg("%s is unknown", address);
    return 0;
}

/* Submits a configuration with the given role for each node, where -1 omits the node. It also stops
 * all nodes from removing stray learners. */
static int submit_change(struct world *w, struct node *leader, const int roles[NODES_MAX])
{
    struct cluster *c = leader->c;
    struct raft_configuration conf;
    struct raft_buffer b;
    raft_configuration_init(&conf);
    for (unsigned i = 0; i < w->count; i++) {
        if (w->nodes[i].running) {
            w->nodes[i].c->members_state->paused_for_test = true;
        }
        if (roles[i] >= 0) {
            uint64_t id = id_of(leader, w->nodes[i].address);
            assert_int_equal(raft_configuration_add(&conf, id, w->nodes[i].address, roles[i]), 0);
        }
    }
    assert_int_equal(raft_configuration_encode(&conf, &b), 0);
    raft_configuration_close(&conf);
    struct raft_entry entry = {
        .term = raft_current_term(&c->raft), .type = RAFT_CHANGE, .buf = b, .batch = b.base
    };
    struct raft_event event = { .type = RAFT_SUBMIT };
    event.submit.entries = &entry;
    event.submit.n = 1;
    c->driver_state->submitting = payload_of_raft(b.base);
    struct log_payload *p = c->driver_state->submitting;
    int rv = driver_step(c, &event);
    c->driver_state->submitting = NULL;
    if (rv != 0) {
        payload_unref(p);
    }
    cluster_schedule(c);
    return rv;
}

static struct node *other_node(struct world *w, const struct node *not_a, const struct node *not_b)
{
    for (unsigned i = 0; i < w->count; i++) {
        if (&w->nodes[i] != not_a && &w->nodes[i] != not_b) {
            return &w->nodes[i];
        }
    }
    return NULL;
}

static void all_voters_except(struct world *w, const struct node *n, int role, int roles[NODES_MAX])
{
    for (unsigned i = 0; i < w->count; i++) {
        roles[i] = &w->nodes[i] == n ? role : RAFT_VOTER;
    }
}

static struct cluster_member member_of(struct node *viewer, const struct node *n)
{
    struct cluster_status s = node_status(viewer);
    for (size_t i = 0; i < s.members_count; i++) {
        if (strcmp(s.members[i].address, n->address) == 0) {
            return s.members[i];
        }
    }
    fail_msg("%s is not a member", n->address);
    return (struct cluster_member){ 0 };
}

/* A follower that receives commands and a CHANGE in one message records the correct index for the
 * CHANGE (change-index.patch). */
static void test_change_after_commands(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = world_new(seed, 3);
        int roles[NODES_MAX];
        world_start(w);
        world_propose(w, 3);
        struct node *l = world_leader(w), *late = other_node(w, l, NULL);
        struct node *third = other_node(w, l, late);
        /* The follower will later receive everything that it missed in one message. */
        node_crash(late, SIM_KILL);
        world_propose(w, 5);
        all_voters_except(w, third, RAFT_STANDBY, roles);
        /* The new voters have a majority only with `late`, so the change cannot commit yet. */
        assert_int_equal(submit_change(w, l, roles), 0);
        uint64_t index = log_cache_last(&l->c->log);
        sim_run(w->sim, 300);
        assert_true(node_status(l).commit < index);
        node_start(late);
        late->c->members_state->paused_for_test = true;
        world_check(w);
        struct cluster *c = late->c;
        assert_true(c->raft.configuration_committed_index == index);
        assert_true(c->raft.configuration_uncommitted_index == 0);
        assert_true(c->conf_index == index);
        assert_false(member_of(late, third).voter);
        assert_int_equal(member_of(late, third).self, 0);
        world_free(w);
    }
}

/* Demoting a voter and promoting it again works across snapshots and restarts. */
static void test_roles_survive_snapshots(void **state)
{
    (void)state;
    struct world *w = world_new(9, 3);
    int roles[NODES_MAX];
    world_start(w);
    world_propose(w, 3);
    struct node *l = world_leader(w), *n = other_node(w, l, NULL);
    all_voters_except(w, n, RAFT_STANDBY, roles);
    assert_int_equal(submit_change(w, l, roles), 0);
    uint64_t index = log_cache_last(&l->c->log);
    world_propose(w, 3);
    for (unsigned i = 0; i < 3; i++) {
        cluster_snapshot(w->nodes[i].c, on_nothing, NULL);
    }
    sim_run(w->sim, 1000);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(node_status(&w->nodes[i]).snapshot_index > 0);
        node_crash(&w->nodes[i], SIM_POWER_LOSS);
    }
    world_start(w);
    for (unsigned i = 0; i < 3; i++) {
        w->nodes[i].c->members_state->paused_for_test = true;
    }
    world_propose(w, 3);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(member_of(&w->nodes[i], n).voter, 0);
        assert_true(w->nodes[i].c->conf_index == index);
        assert_true(w->nodes[i].c->raft.configuration_committed_index == index);
    }
    l = world_leader(w);
    assert_ptr_not_equal(l, n); /* A learner is never elected. */
    all_voters_except(w, n, RAFT_VOTER, roles);
    assert_int_equal(submit_change(w, l, roles), 0);
    world_propose(w, 3);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(member_of(&w->nodes[i], n).voter, 1);
    }
    world_check(w);
    world_free(w);
}

/* A follower that becomes the only voter leads in a new term with a vote for itself. The removed
 * leader reports its removal. */
static void test_new_sole_voter_starts_new_term(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = world_new(seed, 2);
        int roles[NODES_MAX];
        world_start(w);
        world_propose(w, 3);
        struct node *gone = world_leader(w), *left = other_node(w, gone, NULL);
        uint64_t term = node_status(gone).term;
        all_voters_except(w, gone, -1, roles);
        assert_int_equal(submit_change(w, gone, roles), 0);
        sim_run(w->sim, 200);
        gone->outside = true;
        world_wait_leader(w);
        assert_ptr_equal(world_leader(w), left);
        assert_true(node_status(left).term > term);
        assert_true(left->c->raft.voted_for == left->c->identity.node_id);
        world_propose(w, 5);
        assert_int_equal(gone->role, ROLE_REMOVED);
        assert_true(gone->fatal && !gone->fatal_stop);
        node_crash(left, SIM_POWER_LOSS);
        node_start(left);
        world_propose(w, 1);
        world_check(w);
        world_free(w);
    }
}

/* An uncommitted configuration is rolled back if the new leader does not have it. */
static void test_rollback(void **state)
{
    (void)state;
    struct world *w = world_new(11, 3);
    int roles[NODES_MAX];
    world_start(w);
    world_propose(w, 3);
    struct node *l = world_leader(w), *n = other_node(w, l, NULL);
    sim_isolate(w->sim, l->address);
    all_voters_except(w, n, RAFT_STANDBY, roles);
    assert_int_equal(submit_change(w, l, roles), 0);
    /* A configuration takes effect as soon as it is in the log. */
    assert_int_equal(member_of(l, n).voter, 0);
    sim_run(w->sim, 2000);
    l->outside = true;
    world_propose(w, 3);
    l->outside = false;
    sim_heal(w->sim);
    world_check(w);
    assert_int_equal(member_of(l, n).voter, 1);
    world_free(w);
}

/* Leaves two nodes to themselves, and loses what they have sent to the others. */
static void cut_off(struct world *w, struct node *a, struct node *b)
{
    for (struct node *n = w->nodes; n < w->nodes + w->count; n++) {
        if (n != a && n != b) {
            sim_cut(w->sim, a->address, n->address);
            sim_cut(w->sim, b->address, n->address);
            sim_reset(w->sim, a->address, n->address);
        }
    }
    a->outside = b->outside = true;
}

/* Lets the others overwrite the newest entry of the two nodes that are cut off. */
static void overwrite(struct world *w, struct node *a, struct node *b)
{
    const uint64_t index = log_cache_last(&a->c->log), term = node_status(a).term;
    sim_run(w->sim, 3000);
    assert_int_equal(log_cache_term(&b->c->log, index), term);
    world_propose(w, 3);
    a->outside = b->outside = false;
    sim_heal(w->sim);
}

/* A follower gets two configurations in one message, and returns to the first of them. */
static void test_rollback_to_unapplied_change(void **state)
{
    (void)state;
    struct world *w = world_new(12, 5);
    int roles[NODES_MAX];
    world_start(w);
    world_propose(w, 3);
    struct node *l = world_leader(w), *late = other_node(w, l, NULL);
    struct node *promoted = other_node(w, l, late);
    all_voters_except(w, promoted, RAFT_STANDBY, roles);
    assert_int_equal(submit_change(w, l, roles), 0);
    world_propose(w, 1);
    node_crash(late, SIM_KILL);
    all_voters_except(w, NULL, RAFT_VOTER, roles);
    assert_int_equal(submit_change(w, l, roles), 0);
    world_propose(w, 1);
    const uint64_t promotion = l->c->conf_index;
    cut_off(w, l, late);
    node_start(late);
    all_voters_except(w, promoted, RAFT_STANDBY, roles);
    assert_int_equal(submit_change(w, l, roles), 0);
    overwrite(w, l, late);
    world_check(w);
    assert_true(member_of(late, promoted).voter);
    assert_int_equal(newest_conf_index(late->c), promotion);
    world_free(w);
}

static bool has_appended_change(void *arg)
{
    struct change_attempt *a = arg;
    (void)poll_done(a);
    return a->by->c->raft.configuration_uncommitted_index != 0;
}

/* A joining node gets the whole log at once, and loses the entry that adds it. */
static void test_rollback_on_joining_node(void **state)
{
    (void)state;
    struct world *w = start_members(13, 3, 4);
    struct node *l = world_leader(w), *joining = &w->nodes[3];
    node_start(joining);
    struct change_attempt a = change_attempt_new(l, CHANGE_ADD, joining->address, "");
    assert_true(sim_run_until(w->sim, 5000, has_appended_change, &a));
    cut_off(w, l, joining);
    for (int i = 0; i < 3; i++) {
        w->nodes[i].c->members_state->paused_for_test = true;
    }
    overwrite(w, l, joining);
    for (int i = 0; i < 3; i++) {
        w->nodes[i].c->members_state->paused_for_test = false;
    }
    assert_int_equal(finish_change(&a), 0);
    world_check(w);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_change_after_commands),
        cmocka_unit_test(test_roles_survive_snapshots),
        cmocka_unit_test(test_new_sole_voter_starts_new_term),
        cmocka_unit_test(test_rollback),
        cmocka_unit_test(test_rollback_to_unapplied_change),
        cmocka_unit_test(test_rollback_on_joining_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
