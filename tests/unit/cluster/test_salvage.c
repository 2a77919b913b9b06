/* Tests what followers of the state learn if a leader's entry can be applied only in part. */
#include "store/history.h"
#include "unit/cluster/member_fixture.h"

static bool is_out(void *n) { return ((struct node *)n)->role == ROLE_QUARANTINED; }

static void test_salvage_is_a_gap_and_ends_cursors(void **state)
{
    (void)state;
    struct world *w = start_members(73, 3, 3);
    struct error e = { 0 };
    world_propose(w, 2);
    struct node *bad = world_leader(w), *sound = follower(w);
    struct store *s = cluster_store(bad->c);
    assert_true(store_feature_level(s) >= LEVEL_FEED);
    const struct effect f = { .kind = EFFECT_KV_SET, .id = span_of("bad"), .text = span_of("1") };
    store_group_begin(s, store_time_ms(s), bad->c->applied);
    store_tx_begin(s);
    assert_int_equal(store_do(s, &f, NULL), 0);
    store_tx_end(s);
    store_group_seal(s);
    store_group_commit(s);
    bad->outside = true;
    assert_int_equal(node_propose(bad, &e), 0);
    const uint64_t index = store_index(s), leader = store_history_leader(s, index);
    assert_true(store_history_has(s, leader, index));

    assert_true(sim_run_until(w->sim, 5000, is_out, bad));
    world_propose(w, 2);
    world_check(w);
    assert_true(store_index(cluster_store(sound->c)) > index);
    assert_false(store_history_has(cluster_store(sound->c), leader, index));
    assert_int_equal(sound->restored_events, 1);

    node_crash(bad, SIM_KILL); /* It salvages its own entry, with the same result. */
    node_start(bad);
    bad->outside = false;
    world_propose(w, 2);
    world_check(w);
    assert_false(bad->fatal);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_salvage_is_a_gap_and_ends_cursors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
