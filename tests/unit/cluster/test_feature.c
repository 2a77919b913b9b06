/* Tests feature levels with nodes that pretend to be older or newer versions. */
#include <stdio.h>

#include "cluster/core/feature.h"
#include "world.h"

enum { LEVEL_A = FEATURE_LEVEL_MIN, LEVEL_B, LEVEL_C, LEVEL_D };

struct wanted {
    struct world *w;
    uint32_t level;
};

static bool all_have_level(void *arg)
{
    struct wanted *x = arg;
    for (unsigned i = 0; i < x->w->count; i++) {
        struct node *n = &x->w->nodes[i];
        if (n->running && cluster_feature_level(n->c) != x->level) {
            return false;
        }
    }
    return true;
}

static void wait_level(struct world *w, uint32_t level)
{
    struct wanted x = { w, level };
    if (!sim_run_until(w->sim, 30000, all_have_level, &x)) {
        fail_msg("level %u is not reached", level);
    }
}

static struct world *start(uint64_t seed, uint32_t a, uint32_t b, uint32_t c)
{
    struct world *w = world_new(seed, 3);
    const uint32_t levels[] = { a, b, c };
    for (unsigned i = 0; i < 3; i++) {
        w->nodes[i].feature_level = levels[i];
    }
    world_start(w);
    world_wait_leader(w);
    return w;
}

static void restart(struct world *w, unsigned i, uint32_t level)
{
    node_stop(&w->nodes[i]);
    w->nodes[i].feature_level = level;
    node_start(&w->nodes[i]);
}

static void check_entries(struct world *w, uint32_t level)
{
    world_propose(w, 2);
    for (unsigned i = 0; i < w->count; i++) {
        if (w->nodes[i].running) {
            assert_int_equal(w->nodes[i].entry_level, level);
        }
    }
    world_check(w);
}

static void assert_level(const char *text, const char *words, int level)
{
    char wanted[64];
    (void)snprintf(wanted, sizeof wanted, "%s %d", words, level);
    assert_non_null(strstr(text, wanted));
}

/* Once all members support a higher level, every node switches to it. */
static void test_level_is_raised(void **state)
{
    (void)state;
    struct world *w = start(1, LEVEL_C, LEVEL_C, LEVEL_C);
    wait_level(w, LEVEL_C);
    check_entries(w, LEVEL_C);
    world_free(w);
}

/* The cluster's level never exceeds that of its oldest member, and rises as that member is
 * upgraded. */
static void test_oldest_member_decides(void **state)
{
    (void)state;
    struct world *w = start(2, LEVEL_D, LEVEL_D, LEVEL_A);
    sim_run(w->sim, 5000);
    check_entries(w, LEVEL_A);
    wait_level(w, LEVEL_A);
    for (unsigned i = 0; i < 3; i++) { /* Perform a rolling upgrade. */
        restart(w, i, i == 2 ? LEVEL_B : LEVEL_D);
        world_settle(w);
        check_entries(w, i == 2 ? cluster_feature_level(w->nodes[0].c) : LEVEL_A);
    }
    wait_level(w, LEVEL_B);
    check_entries(w, LEVEL_B);
    restart(w, 2, LEVEL_D);
    wait_level(w, LEVEL_D);
    check_entries(w, LEVEL_D);
    world_free(w);
}

/* The level is not raised while a member is down, because its version is unknown. */
static void test_absent_member_blocks_raise(void **state)
{
    (void)state;
    struct world *w = start(3, LEVEL_A, LEVEL_A, LEVEL_A);
    node_stop(&w->nodes[2]);
    restart(w, 0, LEVEL_B);
    world_settle(w);
    restart(w, 1, LEVEL_B);
    world_settle(w);
    sim_run(w->sim, 10000);
    check_entries(w, LEVEL_A);
    w->nodes[2].feature_level = LEVEL_B;
    node_start(&w->nodes[2]);
    wait_level(w, LEVEL_B);
    check_entries(w, LEVEL_B);
    world_free(w);
}

/* The level that a member announced before it went down does not count, because it may return as an
 * older version. */
static void test_earlier_announcement_does_not_count(void **state)
{
    (void)state;
    struct world *w = start(7, LEVEL_C, LEVEL_A, LEVEL_C);
    world_propose(w, 2); /* Make sure that all three nodes are connected. */
    node_stop(&w->nodes[2]);
    restart(w, 1, LEVEL_C);
    world_settle(w);
    sim_run(w->sim, 10000);
    check_entries(w, LEVEL_A);
    w->nodes[2].feature_level = LEVEL_B;
    node_start(&w->nodes[2]);
    wait_level(w, LEVEL_B);
    check_entries(w, LEVEL_B);
    world_free(w);
}

/* Checks that the level survives restarts and snapshots. An older version must fail to start on
 * such data, suggest an upgrade and leave the data intact. */
static void check_older_version_rejected(uint64_t seed, uint64_t snapshot_bytes)
{
    struct world *w = world_new(seed, 3);
    w->settings.snapshot_bytes = snapshot_bytes;
    for (unsigned i = 0; i < 3; i++) {
        w->nodes[i].feature_level = LEVEL_C;
    }
    world_start(w);
    world_wait_leader(w);
    wait_level(w, LEVEL_C);
    check_entries(w, LEVEL_C);
    world_propose(w, 60);
    if (snapshot_bytes != 0) {
        assert_true(node_status(&w->nodes[2]).snapshot_index > 5);
    }
    /* Leave the node with a received snapshot and no commands after it. */
    if (snapshot_bytes == 1) {
        node_stop(&w->nodes[2]);
        world_propose(w, 10);
        restart(w, 0, LEVEL_C);
        restart(w, 1, LEVEL_C);
        world_settle(w);
        sim_run(w->sim, 2000);
        node_start(&w->nodes[2]);
        world_settle(w);
        assert_true(w->nodes[2].restored_events > 0);
    }
    node_stop(&w->nodes[2]);
    struct error e = { 0 };
    w->nodes[2].feature_level = LEVEL_B;
    assert_int_equal(node_try_start(&w->nodes[2], &e), ERR_CONFLICT);
    assert_level(e.message, "feature level", LEVEL_C);
    assert_non_null(strstr(e.hint, "upgrade this node"));
    sim_run(w->sim, 1000);
    w->nodes[2].feature_level = LEVEL_C;
    node_start(&w->nodes[2]);
    world_check(w);
    assert_int_equal(cluster_feature_level(w->nodes[2].c), LEVEL_C);
    world_free(w);
}

static void test_older_version_does_not_start(void **state)
{
    (void)state;
    check_older_version_rejected(4, 0);
    check_older_version_rejected(5, 1000);
    check_older_version_rejected(8, 1);
}

/* The handshake rejects a node whose level is too low and tells it why. After an upgrade, the node
 * learns how to join. */
static void test_handshake_rejects_older_version(void **state)
{
    (void)state;
    struct world *w = start(6, LEVEL_B, LEVEL_B, LEVEL_B);
    wait_level(w, LEVEL_B);
    struct node *d = &w->nodes[3];
    d->w = w;
    d->address = world_names[3];
    for (unsigned i = 0; i < 4; i++) {
        d->list[i] = world_names[i];
    }
    d->feature_level = FEATURE_LEVEL_MIN - 1;
    node_start(d);
    sim_run(w->sim, 10000);
    assert_non_null(strstr(node_status(d).waiting, "runs a version before " OLDEST_PEER));
    node_stop(d);
    d->feature_level = LEVEL_A;
    node_start(d);
    sim_run(w->sim, 10000);
    const char *waiting = node_status(d).waiting;
    assert_level(waiting, "d:1 supports only feature level", LEVEL_A);
    assert_level(waiting, "this cluster uses level", LEVEL_B);
    node_stop(d);
    d->feature_level = LEVEL_B;
    node_start(d);
    sim_run(w->sim, 10000);
    assert_non_null(strstr(node_status(d).waiting, "usher add-node d:1"));
    check_entries(w, LEVEL_B);
    node_stop(d);
    world_free(w);
}

/* A write that waits for a new cluster is invited only once the level has risen. node_on_ready()
 * checks the level. */
static void test_first_write_waits_for_level(void **state)
{
    (void)state;
    struct world *w = world_new(9, 1);
    struct error e = { 0 };
    world_start(w);
    assert_int_not_equal(node_propose(&w->nodes[0], &e), 0);
    world_wait_leader(w);
    check_entries(w, FEATURE_LEVEL);
    assert_true(w->nodes[0].ready_events > 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_level_is_raised),
        cmocka_unit_test(test_first_write_waits_for_level),
        cmocka_unit_test(test_oldest_member_decides),
        cmocka_unit_test(test_absent_member_blocks_raise),
        cmocka_unit_test(test_earlier_announcement_does_not_count),
        cmocka_unit_test(test_older_version_does_not_start),
        cmocka_unit_test(test_handshake_rejects_older_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
