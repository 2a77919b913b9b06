/* Tests a node whose state does not fit a committed entry, until a majority has settled that. */
#include "cluster/log/log_state.h"
#include "unit/cluster/member_fixture.h"

/* Changes the state in memory only, so a restart repairs it. */
static void damage(struct node *n)
{
    struct store *s = cluster_store(n->c);
    const struct effect f = { .kind = EFFECT_KV_SET, .id = span_of("bad"), .text = span_of("1") };
    store_group_begin(s, store_time_ms(s), n->c->applied);
    store_tx_begin(s);
    assert_int_equal(store_do(s, &f, NULL), 0);
    store_tx_end(s);
    store_group_seal(s);
    store_group_commit(s);
    n->outside = true;
}

static bool campaigns(void *n) { return ((struct node *)n)->c->raft.state != RAFT_FOLLOWER; }

static bool is_out(void *n) { return ((struct node *)n)->role == ROLE_QUARANTINED; }

/* Of two nodes, neither has a majority. */
static void test_open_mismatch_keeps_node_out(void **state)
{
    (void)state;
    struct world *w = start_members(70, 2, 2);
    struct error e = { 0 };
    world_propose(w, 2);
    struct node *leader = world_leader(w), *bad = follower(w);
    damage(bad);
    world_propose(w, 2);
    sim_run(w->sim, 500);
    assert_int_equal(cluster_local_ready(bad->c, &e), ERR_NOTREADY);
    assert_non_null(strstr(e.message, "does not match entry"));
    assert_string_equal(node_status(bad).leader, ""); /* So it forwards nothing. */

    cluster_transfer(leader->c, bad->address, on_nothing, NULL);
    assert_false(sim_run_until(w->sim, 3000, campaigns, bad));
    node_stop(leader);
    assert_false(sim_run_until(w->sim, 5000, campaigns, bad));
    node_start(leader);
    assert_ptr_equal(world_wait_leader(w), leader);
    world_propose(w, 2);
    world_free(w);
}

static void test_mismatch_far_behind_is_settled(void **state)
{
    (void)state;
    struct world *w = start_members(71, 3, 3);
    world_propose(w, 2);
    struct node *bad = follower(w);
    sim_isolate(w->sim, bad->address);
    damage(bad);
    world_propose(w, 2 * DIGEST_RING);
    sim_heal(w->sim);
    assert_true(sim_run_until(w->sim, 20000, is_out, bad));

    node_crash(bad, SIM_KILL); /* Its log is sound, so the next start judges it again. */
    node_start(bad);
    bad->outside = false;
    world_propose(w, 2);
    world_check(w);
    assert_false(bad->fatal);
    world_free(w);
}

/* The others remember what they have salvaged, or they would tell a sound node that it is wrong. */
static void test_sound_node_far_behind_salvages_too(void **state)
{
    (void)state;
    struct world *w = start_members(72, 5, 5);
    struct error e = { 0 };
    world_propose(w, 2);
    struct node *bad = world_leader(w), *away = follower(w);
    sim_isolate(w->sim, away->address);
    away->outside = true;
    damage(bad);
    assert_int_equal(node_propose(bad, &e), 0);
    assert_true(sim_run_until(w->sim, 5000, is_out, bad));
    world_propose(w, 2 * DIGEST_RING);
    sim_heal(w->sim);
    away->outside = false;
    world_check(w);
    assert_false(away->fatal);
    world_free(w);
}

static bool leads(void *n) { return cluster_is_leader(((struct node *)n)->c); }

static bool serves(void *n) { return cluster_local_ready(((struct node *)n)->c, NULL) == 0; }

/* It has stored an entry without learning that it is committed, and its longer log wins the
 * election. With the old leader down, no majority settles the mismatch. */
static void test_leader_that_finds_a_mismatch_hands_over(void **state)
{
    (void)state;
    struct world *w = start_members(73, 3, 3);
    struct error e = { 0 };
    struct node *old = world_leader(w), *bad = follower(w);
    damage(bad);
    struct node *sound = follower(w);
    sim_isolate(w->sim, sound->address);
    const uint64_t index = node_status(old).last + 1;
    assert_int_equal(node_propose(old, &e), 0);
    while (node_status(bad).last < index) {
        assert_true(sim_step(w->sim));
    }
    node_crash(old, SIM_KILL);
    sim_heal(w->sim);
    assert_true(sim_run_until(w->sim, 10000, leads, bad));
    while (leads(bad)) {
        assert_int_not_equal(node_propose(bad, &e), 0);
        assert_true(bad->c->mismatch_index == 0 || !serves(bad));
        assert_true(sim_now(w->sim) < 60000);
        sim_run(w->sim, 1);
    }
    assert_int_equal(bad->c->mismatch_index, index);
    assert_ptr_equal(world_wait_leader(w), sound);
    world_propose(w, 2);

    node_start(old);
    assert_true(sim_run_until(w->sim, 20000, is_out, bad));
    world_check(w);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_open_mismatch_keeps_node_out),
        cmocka_unit_test(test_leader_that_finds_a_mismatch_hands_over),
        cmocka_unit_test(test_mismatch_far_behind_is_settled),
        cmocka_unit_test(test_sound_node_far_behind_salvages_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
