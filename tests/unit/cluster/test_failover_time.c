/* Measures failovers with healthy disks on the simulator's clock, so the figures are the same on
 * every machine. A failover lasts until a new leader has committed an entry. */
#include "cluster/core/peers.h"
#include "unit/cluster/world.h"

#define SEEDS        100
#define ELECTION_MS  500
#define DISK_US      5000
#define PARTITION_MS 60000

static bool survivors_are_connected(void *arg)
{
    struct world *w = arg;
    unsigned links = 0;
    for (struct node *n = w->nodes; n < w->nodes + w->count; n++) {
        for (const struct cluster_peer *p = n->running ? n->c->peers : NULL; p; p = p->next) {
            links += p->up;
        }
    }
    return links == 2;
}

/* Kills the leader. With `is_after_partition`, it dies at the end of a long partition of all nodes,
 * and the time starts when the others have connected again. */
static uint64_t measure_failover_ms(uint64_t seed, bool is_after_partition)
{
    struct world *w = world_new(seed, 3);
    w->settings.election_timeout_ms = ELECTION_MS;
    world_start(w);
    world_propose(w, 3);
    struct node *leader = world_leader(w);
    for (unsigned i = 0; i < w->count; i++) {
        sim_set_disk_latency(w->sim, w->nodes[i].address, DISK_US);
        if (is_after_partition) {
            sim_isolate(w->sim, w->nodes[i].address);
        }
    }
    sim_run(w->sim, (is_after_partition ? PARTITION_MS : 0) + sim_rand(w->sim, 1000));
    uint64_t start_ms = sim_now(w->sim);
    node_crash(leader, SIM_KILL);
    if (is_after_partition) {
        sim_heal(w->sim);
        assert_true(sim_run_until(w->sim, 20000, survivors_are_connected, w));
        start_ms = sim_now(w->sim);
    }
    (void)world_wait_leader(w);
    const uint64_t duration_ms = sim_now(w->sim) - start_ms;
    world_free(w);
    return duration_ms;
}

static uint64_t measure_mean_ms(bool is_after_partition)
{
    uint64_t total_ms = 0, longest_ms = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        const uint64_t duration_ms = measure_failover_ms(seed, is_after_partition);
        total_ms += duration_ms;
        longest_ms = duration_ms > longest_ms ? duration_ms : longest_ms;
    }
    print_message("mean %u ms, longest %u ms\n", (unsigned)(total_ms / SEEDS),
                  (unsigned)longest_ms);
    return total_ms / SEEDS;
}

/* Each follower waits for one to two election timeouts, and both must have given up the leader. */
static void test_failover(void **state)
{
    (void)state;
    assert_in_range(measure_mean_ms(false), 1, 2 * ELECTION_MS);
}

static void test_failover_after_long_partition(void **state)
{
    (void)state;
    assert_in_range(measure_mean_ms(true), 1, 2 * ELECTION_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failover),
        cmocka_unit_test(test_failover_after_long_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
