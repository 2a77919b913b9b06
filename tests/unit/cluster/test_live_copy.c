/* Tests copying a node's store directly, in place of loading a snapshot and applying a long log. */
#include "cluster/recovery/replay.h"
#include "world.h"

struct outcome {
    bool called;
    int status;
    struct store *store;
};

static void on_copied(void *arg, int status, struct store *store, const struct error *e)
{
    (void)e;
    *(struct outcome *)arg = (struct outcome){ true, status, store };
}

static void on_written(void *arg, int status) { on_copied(arg, status, NULL, NULL); }

static bool is_called(void *arg) { return ((const struct outcome *)arg)->called; }

static void await(struct world *w, struct outcome *o)
{
    assert_true(sim_run_until(w->sim, 60000, is_called, o));
}

static struct world *start_with_long_log(void)
{
    struct world *w = world_new(1, 3);
    w->value_bytes = 30000;
    world_start(w);
    assert_false(cluster_copy_live(world_wait_leader(w)->c, on_copied, NULL));
    world_propose(w, 100);
    return w;
}

static void test_copy_has_the_committed_state_of_its_start(void **state)
{
    (void)state;
    struct world *w = start_with_long_log();
    struct node *n = world_leader(w);
    struct outcome copy = { 0 };
    struct error e;
    const uint64_t digest = store_digest(cluster_store(n->c));
    assert_int_equal(node_propose(n, &e), 0);
    assert_true(cluster_copy_live(n->c, on_copied, &copy));
    assert_false(cluster_copy_live(n->c, on_copied, NULL));
    world_propose(w, 5);
    await(w, &copy);
    assert_int_equal(copy.status, 0);
    assert_int_equal(store_digest(copy.store), digest);
    assert_int_equal(cluster_snapshot_bytes(n->c), 0);
    store_free(copy.store);
    world_check(w);
    world_free(w);
}

static void test_snapshot_waits_for_the_copy(void **state)
{
    (void)state;
    struct world *w = start_with_long_log();
    struct cluster *c = world_leader(w)->c;
    struct outcome copy = { 0 }, snapshot = { 0 };
    assert_true(cluster_copy_live(c, on_copied, &copy));
    cluster_snapshot(c, on_written, &snapshot);
    await(w, &copy);
    await(w, &snapshot);
    assert_true(copy.status == 0 && snapshot.status == 0);
    assert_false(cluster_copy_live(c, on_copied, NULL)); /* The log is short now. */
    store_free(copy.store);
    world_free(w);
}

static void test_stopping_ends_the_copy(void **state)
{
    (void)state;
    struct world *w = start_with_long_log();
    struct node *n = &w->nodes[world_leader(w) == &w->nodes[0]];
    struct outcome copy = { 0 };
    assert_true(cluster_copy_live(n->c, on_copied, &copy));
    node_stop(n);
    assert_true(copy.called && copy.store == NULL);
    assert_int_equal(copy.status, ERR_NOTREADY);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_copy_has_the_committed_state_of_its_start),
        cmocka_unit_test(test_snapshot_waits_for_the_copy),
        cmocka_unit_test(test_stopping_ends_the_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
