/* Tests how nodes handle configuration entries. These white-box tests submit the entries directly
 * to the leader's libraft instance. */

#include "cluster/core/core.h"
#include "cluster/members/members_state.h"
#include "cluster/raft/driver.h"
#include "cluster/raft/raft_state.h"
#include "unit/cluster/world.h"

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
 * CHANGE (workaround 1 in docs/internals/raft.md). */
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

/* A follower that becomes the only voter leads in a new term with a vote for itself (workaround 2
 * in docs/internals/raft.md). The removed leader reports its removal. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_change_after_commands),
        cmocka_unit_test(test_roles_survive_snapshots),
        cmocka_unit_test(test_new_sole_voter_starts_new_term),
        cmocka_unit_test(test_rollback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
