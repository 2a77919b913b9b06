/* Tests who takes over from a leader, and how soon. */
#include "unit/cluster/member_fixture.h"

#define HOUR_MS 3600000

static bool leads(void *n) { return cluster_is_leader(((struct node *)n)->c); }

static struct node *third_of(struct world *w, const struct node *a, const struct node *b)
{
    struct node *n = w->nodes;
    while (n == a || n == b) {
        n++;
    }
    return n;
}

/* The successor is still writing several entries when it acknowledges the first. */
static void test_transfer_under_load(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = start_members(seed, 3, 3);
        struct node *l = world_leader(w), *f = follower(w);
        struct error e = { 0 };
        sim_set_disk_latency(w->sim, f->address, 20000);
        for (int i = 0; i < 20; i++) {
            assert_true(sim_run_until(w->sim, 1000, world_may_propose, w));
            assert_int_equal(node_propose(l, &e), 0);
            sim_run(w->sim, 1);
        }
        cluster_transfer(l->c, f->address, on_nothing, NULL);
        assert_true(sim_run_until(w->sim, 300, leads, f));
        world_check(w);
        world_free(w);
    }
}

/* A candidate that cannot store its vote in time disturbs the others only once. */
static void test_slow_candidate(void **state)
{
    (void)state;
    struct world *w = start_members(6, 3, 3);
    struct node *l = world_leader(w), *slow = follower(w);
    const uint64_t term = node_status(l).term;
    sim_set_disk_latency(w->sim, slow->address, 2500000);
    cluster_transfer(l->c, slow->address, on_nothing, NULL);
    sim_run(w->sim, 25000);
    assert_in_range(node_status(world_wait_leader(w)).term, term + 1, term + 4);
    sim_set_disk_latency(w->sim, slow->address, 0);
    world_check(w);
    world_free(w);
}

/* Makes a follower's clock wrong. The leader's is slightly off in the same direction. */
static struct node *make_clock_wrong(struct world *w)
{
    struct node *wrong = follower(w);
    sim_set_wall_offset(world_leader(w)->env, 1000);
    sim_set_wall_offset(wrong->env, HOUR_MS);
    sim_run(w->sim, 3000);
    return wrong;
}

static void test_stop_avoids_wrong_clock(void **state)
{
    (void)state;
    for (uint64_t seed = 7; seed <= 12; seed++) {
        struct world *w = start_members(seed, 3, 3);
        struct node *l = world_leader(w), *wrong = make_clock_wrong(w);
        const uint64_t term = node_status(l).term;
        node_stop(l);
        assert_ptr_equal(world_wait_leader(w), third_of(w, l, wrong));
        assert_int_equal(node_status(world_leader(w)).term, term + 1);
        world_free(w);
    }
}

/* Long after the third clock's last sample, the wrong one still dates no entry. */
static void test_verdict_stands_with_two_clocks(void **state)
{
    (void)state;
    struct world *w = start_members(13, 3, 3);
    struct node *l = world_leader(w), *wrong = make_clock_wrong(w), *right = third_of(w, l, wrong);
    node_stop(l);
    sim_run(w->sim, 20000);
    const uint64_t term = node_status(right).term;
    cluster_transfer(right->c, wrong->address, on_nothing, NULL);
    sim_run(w->sim, 2000);
    assert_int_equal(node_status(right).term, term + 2);
    world_propose(w, 2);
    assert_true(store_time_ms(cluster_store(right->c)) <= sim_true_wall_ms(w->sim) + 1000);
    world_free(w);
}

/* A drained leader stays if the other nodes could lead even less. */
static void test_drained_leader_stays_beside_wrong_clock(void **state)
{
    (void)state;
    struct world *w = start_members(14, 3, 3);
    struct node *l = world_leader(w), *wrong = make_clock_wrong(w);
    const uint64_t term = node_status(l).term;
    node_stop(third_of(w, l, wrong));
    cluster_drain(l->c, true);
    sim_run(w->sim, 20000);
    assert_int_equal(node_status(l).term, term);
    world_propose(w, 2);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_transfer_under_load),
        cmocka_unit_test(test_slow_candidate),
        cmocka_unit_test(test_stop_avoids_wrong_clock),
        cmocka_unit_test(test_verdict_stands_with_two_clocks),
        cmocka_unit_test(test_drained_leader_stays_beside_wrong_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
