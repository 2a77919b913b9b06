/* Tests when followers write and apply entries, and how far paced followers lag. */
#include "cluster/log/log_state.h"
#include "cluster/raft/driver.h"
#include "unit/cluster/world.h"

#define COMMITS 200

/* Starts a cluster with a network and disks that are fast enough to commit in about 0.3 ms. */
static struct world *quick_world(uint64_t seed, unsigned count)
{
    struct world *w = world_new(seed, count);
    world_start(w);
    world_propose(w, 2);
    sim_set_network(w->sim, &(struct sim_network){ 40, 60, 0, 0 });
    sim_set_job_latency(w->sim, 90, 110);
    sim_run(w->sim, 2000);
    return w;
}

/* Commits `count` entries one after another, and returns the elapsed simulated time in ms. */
static uint64_t commit_many(struct node *l, unsigned count)
{
    uint64_t before = sim_now(l->w->sim);
    for (unsigned i = 0; i < count; i++) {
        struct error e = { 0 };
        assert_int_equal(node_propose(l, &e), 0);
        while (node_status(l).applied < node_status(l).last) {
            assert_true(sim_step(l->w->sim));
        }
    }
    return sim_now(l->w->sim) - before;
}

static uint64_t syncs_of_all(struct world *w)
{
    uint64_t syncs = 0;
    for (unsigned i = 0; i < w->count; i++) {
        syncs += sim_op_count(w->nodes[i].env, SIM_SYNC);
    }
    return syncs;
}

/* Commits entries until a follower is two entries behind, and returns that follower. */
static struct node *find_paced(struct node *l)
{
    for (unsigned i = 0; i < COMMITS; i++) {
        struct node *n = &l->w->nodes[i % l->w->count];
        (void)commit_many(l, 1);
        if (node_status(n).last + 2 <= node_status(l).last) {
            return n;
        }
    }
    fail_msg("no follower is paced");
    return l;
}

/* Only a majority syncs every entry. The other nodes sync rarely, and no commit waits for them. */
static void test_only_majority_syncs_each_entry(void **state)
{
    (void)state;
    for (unsigned count = 2; count <= NODES_MAX; count++) {
        struct world *w = quick_world(count, count);
        uint64_t before = syncs_of_all(w), needed = (uint64_t)(count / 2 + 1) * COMMITS;
        assert_in_range(commit_many(world_wait_leader(w), COMMITS), 1, COMMITS / 2);
        assert_in_range(syncs_of_all(w) - before, needed, needed + COMMITS / 2);
        world_check(w);
        world_free(w);
    }
}

/* After the last write of a burst, held-back entries are sent without waiting for a heartbeat. */
static void test_held_entries_are_sent_after_burst(void **state)
{
    (void)state;
    struct world *w = quick_world(7, 3);
    struct node *l = world_wait_leader(w);
    for (unsigned burst = 1; burst <= 200; burst++) {
        sim_set_job_latency(w->sim, 100, 100 + 4 * burst);
        (void)commit_many(l, 1 + burst % 7);
        sim_run(w->sim, PACE_LULL_MS + 4);
        for (unsigned i = 0; i < w->count; i++) {
            assert_int_equal(node_status(&w->nodes[i]).applied, node_status(l).last);
        }
    }
    world_free(w);
}

static struct node *pause_fastest_follower(struct node *l)
{
    struct node *paced = find_paced(l), *quick = l->w->nodes;
    while (quick == l || quick == paced) {
        quick++;
    }
    sim_pause(quick->env);
    return quick;
}

/* Under continuous load, a silent follower delays a commit by at most PACE_MS. */
static void test_silent_follower_under_load(void **state)
{
    (void)state;
    struct world *w = quick_world(11, 3);
    struct node *l = world_wait_leader(w), *quick = pause_fastest_follower(l);
    uint64_t before = node_status(l).applied;
    for (unsigned ms = 0; ms <= PACE_MS; ms += PACE_LULL_MS - 1) {
        struct error e = { 0 };
        int rc = node_propose(l, &e);
        assert_true(rc == 0 || rc == ERR_BUSY); /* The pipeline eventually fills up. */
        sim_run(w->sim, PACE_LULL_MS - 1);
    }
    assert_true(node_status(l).applied > before);
    sim_resume(quick->env);
    world_free(w);
}

/* If the fastest follower stops responding, only one commit is delayed. */
static void test_silent_follower_delays_one_commit(void **state)
{
    (void)state;
    struct world *w = quick_world(8, 3);
    struct node *l = world_wait_leader(w), *quick = pause_fastest_follower(l);
    assert_in_range(commit_many(l, 1), 0, PACE_LULL_MS + 1);
    assert_in_range(commit_many(l, COMMITS), 1, COMMITS / 2);
    sim_resume(quick->env);
    world_check(w);
    world_free(w);
}

/* A follower that forwards requests is not paced, because its clients wait for it to apply
 * entries. */
static void test_follower_with_clients_is_not_paced(void **state)
{
    (void)state;
    struct world *w = quick_world(9, 3);
    struct node *l = world_wait_leader(w), *paced = find_paced(l);
    struct buf frame = BUF_INIT;
    buf_put_str(&frame, "a request");
    assert_true(cluster_send(paced->c, l->address, &frame));
    for (unsigned i = 0; i < COMMITS; i++) {
        (void)commit_many(l, 1);
        assert_int_equal(node_status(paced).last, node_status(l).last);
    }
    world_free(w);
}

/* Entries that only the leader and the fastest follower have survive the loss of the leader. */
static void test_leader_dies_with_held_entries(void **state)
{
    (void)state;
    struct world *w = quick_world(10, 3);
    struct node *l = world_wait_leader(w);
    (void)find_paced(l);
    node_crash(l, SIM_POWER_LOSS);
    world_propose(w, 1);
    world_check(w);
    world_free(w);
}

/* Runs a cluster of two until a new entry tells the follower that the previous one has committed,
 * and returns the follower. */
static struct node *run_until_entry_carries_commit(struct world *w, uint64_t write_us)
{
    struct error e = { 0 };
    struct node *l = world_wait_leader(w), *f = &w->nodes[l == &w->nodes[0]];
    (void)commit_many(l, 1);
    sim_set_job_latency(w->sim, write_us, write_us);
    assert_int_equal(node_propose(l, &e), 0);
    while (node_status(f).last < node_status(l).last) {
        assert_true(sim_step(w->sim));
    }
    assert_int_equal(node_status(f).commit, node_status(f).last - 1);
    return f;
}

/* A follower finishes its write before it applies entries, so applying does not delay the next
 * commit. */
static void test_follower_writes_before_it_applies(void **state)
{
    (void)state;
    struct world *w = quick_world(12, 2);
    struct node *f = run_until_entry_carries_commit(w, 100);
    uint64_t commit = node_status(f).commit, began = sim_now(w->sim);
    while (node_status(f).applied < commit) {
        assert_true(sim_step(w->sim));
    }
    assert_int_equal(appends_oldest(f->c), 0);
    assert_in_range(sim_now(w->sim) - began, 0, 1);
    world_free(w);
}

/* A slow write delays applying by at most APPLY_WAIT_MS. */
static void test_slow_write_does_not_hold_up_applying(void **state)
{
    (void)state;
    struct world *w = quick_world(13, 2);
    struct node *f = run_until_entry_carries_commit(w, 100000);
    sim_run(w->sim, APPLY_WAIT_MS + 1);
    assert_int_equal(node_status(f).applied, node_status(f).commit);
    assert_int_not_equal(appends_oldest(f->c), 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_majority_syncs_each_entry),
        cmocka_unit_test(test_held_entries_are_sent_after_burst),
        cmocka_unit_test(test_silent_follower_under_load),
        cmocka_unit_test(test_silent_follower_delays_one_commit),
        cmocka_unit_test(test_follower_with_clients_is_not_paced),
        cmocka_unit_test(test_leader_dies_with_held_entries),
        cmocka_unit_test(test_follower_writes_before_it_applies),
        cmocka_unit_test(test_slow_write_does_not_hold_up_applying),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
