/* Labels: slow */
/* Tests bootstrapping: which node starts the cluster, which nodes wait, and which are rejected. */

#include "cluster/members/members.h"
#include "unit/cluster/world.h"

static bool all_still_bootstrapping(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        if (w->nodes[i].running && node_status(&w->nodes[i]).role != ROLE_FOUNDING) {
            return false;
        }
    }
    return true;
}

static bool waits_for(struct node *n, const char *text)
{
    return strstr(node_status(n).waiting, text) != NULL;
}

/* A node whose list has only itself forms a cluster immediately, and leads in a new term. */
static void test_single_node(void **state)
{
    (void)state;
    struct world *w = world_new(1, 1);
    world_start(w);
    world_propose(w, 3);
    /* See sole-voter-new-term.patch. */
    assert_true(node_status(&w->nodes[0]).term >= 2);
    world_check(w);
    world_free(w);
}

/* Two of three listed nodes report that they are waiting for the third, and bootstrap once it
 * starts. */
static void test_late_third_node(void **state)
{
    (void)state;
    struct world *w = world_new(2, 3);
    node_start(&w->nodes[0]);
    node_start(&w->nodes[1]);
    sim_run(w->sim, 20000);
    assert_true(all_still_bootstrapping(w));
    assert_true(waits_for(&w->nodes[0], "c:1 (no answer)"));
    assert_false(waits_for(&w->nodes[0], "b:1"));
    node_start(&w->nodes[2]);
    world_wait_leader(w);
    world_check(w);
    assert_int_equal(node_status(&w->nodes[2]).members_count, 3);
    world_free(w);
}

/* Nodes with different lists do not bootstrap and show both lists. They bootstrap once the list is
 * corrected. */
static void test_lists_differ(void **state)
{
    (void)state;
    struct world *w = world_new(3, 3);
    w->nodes[2].list[1] = "x:9";
    world_start(w);
    sim_run(w->sim, 10000);
    assert_true(all_still_bootstrapping(w));
    assert_true(
        waits_for(&w->nodes[0], "differ: this node has a:1, b:1, c:1; the peer has a:1, x:9, c:1"));
    node_stop(&w->nodes[2]);
    w->nodes[2].list[1] = "b:1";
    node_start(&w->nodes[2]);
    world_wait_leader(w);
    world_check(w);
    world_free(w);
}

/* With --found, a majority can bootstrap but a minority cannot. A node that starts later shows the
 * add-node command. */
static void test_bootstrap_with_majority(void **state)
{
    (void)state;
    struct world *w = world_new(4, 3);
    w->nodes[0].found = true;
    node_start(&w->nodes[0]);
    sim_run(w->sim, 20000);
    assert_true(all_still_bootstrapping(w));
    node_start(&w->nodes[1]);
    struct node *l = world_wait_leader(w);
    assert_int_equal(node_status(l).members_count, 2);
    world_propose(w, 3);
    node_start(&w->nodes[2]);
    sim_run(w->sim, 5000);
    assert_int_equal(node_status(&w->nodes[2]).role, ROLE_FOUNDING);
    assert_true(waits_for(&w->nodes[2], "usher add-node c:1"));
    assert_int_equal(node_status(l).members_count, 2);
    world_free(w);
}

static void wipe_one(void *arg, const char *name)
{
    struct node *n = arg;
    struct error e = { 0 };
    char path[256];
    (void)snprintf(path, sizeof path, "/data/%c/%s", n->address[0], name);
    assert_int_equal(n->env->ops->remove(n->env, path, &e), 0);
}

struct names {
    char name[64][64];
    unsigned n;
};

static void collect(void *arg, const char *name)
{
    struct names *x = arg;
    assert_true(x->n < 64);
    (void)snprintf(x->name[x->n++], 64, "%s", name);
}

/* Stops the node and empties its data directory. */
static void node_wipe(struct node *n)
{
    struct names x = { .n = 0 };
    struct error e = { 0 };
    char dir[32];
    node_stop(n);
    n->env = sim_env(n->w->sim, n->address);
    (void)snprintf(dir, sizeof dir, "/data/%c", n->address[0]);
    assert_int_equal(n->env->ops->list_dir(n->env, dir, collect, &x, &e), 0);
    for (unsigned i = 0; i < x.n; i++) {
        wipe_one(n, x.name[i]);
    }
    assert_int_equal(n->env->ops->sync_dir(n->env, dir, &e), 0);
}

/* A node with an erased disk never votes under its old identity, and suggests replace-node. Even
 * the first address does not bootstrap a second cluster. */
static void test_wiped_disk(void **state)
{
    (void)state;
    for (unsigned victim = 0; victim < 3; victim++) {
        struct world *w = world_new(5 + victim, 3);
        world_start(w);
        world_propose(w, 5);
        uint64_t cluster_id = node_status(&w->nodes[1]).cluster_id;
        struct node *v = &w->nodes[victim];
        v->found = v->outside = true;
        node_wipe(v);
        node_start(v);
        sim_run(w->sim, 15000);
        assert_int_equal(node_status(v).role, ROLE_FOUNDING);
        assert_true(waits_for(v, "replace-node"));
        assert_true(node_status(v).cluster_id != cluster_id);
        world_propose(w, 5);
        /* The erased node does not count, so losing one more node loses the quorum. */
        struct node *other = &w->nodes[(victim + 1) % 3];
        node_crash(other, SIM_KILL);
        sim_run(w->sim, 5000);
        assert_null(world_leader(w));
        node_start(other);
        world_wait_leader(w);
        world_free(w);
    }
}

/* A promise binds a node to one founder (invariant F2). If the founder's disk is erased during
 * bootstrapping, a new founder at the same address is rejected, because the old one might
 * return. */
static void test_promise_is_kept(void **state)
{
    (void)state;
    unsigned reproduced = 0;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = world_new(seed, 3);
        struct node *a = &w->nodes[0], *b = &w->nodes[1];
        world_start(w);
        for (int i = 0; i < 20000 && node_status(b).cluster_id == 0; i++) {
            assert_true(sim_step(w->sim));
        }
        uint64_t promised = node_status(b).cluster_id;
        sim_isolate(w->sim, a->address);
        node_wipe(a);
        sim_heal(w->sim);
        if (all_still_bootstrapping(w)) {
            node_start(a);
            sim_run(w->sim, 10000);
            assert_true(all_still_bootstrapping(w));
            assert_true(node_status(b).cluster_id == promised);
            assert_true(waits_for(a, "agreed to join a different cluster"));
            reproduced++;
        }
        world_free(w);
    }
    assert_true(reproduced > 0);
}

/* Random power losses during bootstrapping still result in one cluster of all three nodes. */
static void test_power_losses_while_bootstrapping(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct world *w = world_new(seed, 3);
        world_start(w);
        for (int i = 0; i < 6; i++) {
            sim_run(w->sim, sim_rand(w->sim, 60));
            struct node *n = &w->nodes[sim_rand(w->sim, 3)];
            node_crash(n, sim_rand(w->sim, 2) ? SIM_POWER_LOSS : SIM_KILL);
            sim_run(w->sim, sim_rand(w->sim, 900));
            node_start(n);
        }
        world_propose(w, 3);
        world_check(w);
        uint64_t id = node_status(&w->nodes[0]).cluster_id;
        for (unsigned i = 0; i < 3; i++) {
            assert_true(node_status(&w->nodes[i]).cluster_id == id);
            assert_int_equal(node_status(&w->nodes[i]).members_count, 3);
        }
        world_free(w);
    }
}

/* A node that crashed after its promise receives the initial configuration when it returns. */
static void test_promised_node_comes_back(void **state)
{
    (void)state;
    unsigned missed = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct world *w = world_new(seed, 3);
        world_start(w);
        struct node *c = &w->nodes[2];
        for (int i = 0; i < 4000 && node_status(c).cluster_id == 0; i++) {
            sim_run(w->sim, 1);
        }
        sim_run(w->sim, sim_rand(w->sim, 4));
        missed += node_status(c).role == ROLE_FOUNDING;
        node_crash(c, SIM_POWER_LOSS);
        sim_run(w->sim, 4000);
        node_start(c);
        world_propose(w, 3);
        world_check(w);
        assert_int_equal(node_status(c).members_count, 3);
        world_free(w);
    }
    assert_true(missed > 0);
}

/* Checks a node that crashes after its promise and returns when entry 1 has been compacted
 * everywhere and the leader is down. It must form a majority with the remaining node. If `changed`
 * is true, the configuration has also changed by then. */
static void check_return_after_compaction(bool changed)
{
    unsigned missed = 0;
    for (uint64_t seed = 1; seed <= 40 && missed < 3; seed++) {
        struct world *w = world_new(seed, 3);
        w->settings.snapshot_bytes = 16 * 1024;
        w->value_bytes = 2000;
        world_start(w);
        struct node *c = &w->nodes[2];
        for (int i = 0; i < 4000 && node_status(c).cluster_id == 0; i++) {
            sim_run(w->sim, 1);
        }
        sim_run(w->sim, sim_rand(w->sim, 4));
        bool out = node_status(c).role == ROLE_FOUNDING;
        node_crash(c, SIM_POWER_LOSS);
        sim_run(w->sim, 4000);
        if (out && world_leader(w) != NULL) {
            missed++;
            world_propose(w, 1);
            if (changed) {
                assert_true(conf_submit(world_leader(w)->c, 4711, "x:1", RAFT_STANDBY));
            }
            world_propose(w, 60);
            assert_true(node_status(world_leader(w)).snapshot_index > 30);
            node_crash(world_leader(w), SIM_KILL);
            node_start(c);
            world_propose(w, 3);
            node_start(w->nodes[0].running ? &w->nodes[1] : &w->nodes[0]);
            world_check(w);
        }
        world_free(w);
    }
    assert_true(missed > 0);
}

static void test_promised_node_returns_after_compaction(void **state)
{
    (void)state;
    check_return_after_compaction(false);
}

/* After a membership change, no node has the initial configuration. The returning node must vote
 * with an empty log before it can receive anything (invariant R5). */
static void test_promised_node_returns_after_membership_change(void **state)
{
    (void)state;
    check_return_after_compaction(true);
}

/* A node does not start on a directory that is in use or that belongs to another address. */
static void test_wrong_directory(void **state)
{
    (void)state;
    struct world *w = world_new(6, 1);
    world_start(w);
    world_propose(w, 1);
    struct cluster *second = NULL;
    struct error e = { 0 };
    const char *list[] = { "z:1", NULL };
    struct cluster_options o = { .dir = "/data/a", .address = "z:1", .nodes = list };
    assert_int_equal(cluster_start(w->nodes[0].env, &o, &second, &e), ERR_CONFLICT);
    assert_null(second);
    node_stop(&w->nodes[0]);
    w->nodes[0].env = sim_env(w->sim, "a:1");
    error_clear(&e);
    assert_int_equal(cluster_start(w->nodes[0].env, &o, &second, &e), ERR_CONFLICT);
    assert_non_null(strstr(e.message, "a:1"));
    sim_run(w->sim, 1000);
    world_start(w);
    world_check(w);
    world_free(w);
}

/* A node with another cluster's data does not join this cluster, even if its list names these
 * nodes. */
static void test_two_clusters_do_not_mix(void **state)
{
    (void)state;
    /* a and b form one cluster, and c forms another. c then restarts with a list that includes
     * a. */
    struct world *w = world_new(7, 3);
    w->nodes[0].list[2] = w->nodes[1].list[2] = NULL;
    w->nodes[2].list[0] = "c:1";
    w->nodes[2].list[1] = NULL;
    world_start(w);
    sim_run(w->sim, 10000);
    uint64_t ab = node_status(&w->nodes[0]).cluster_id, c = node_status(&w->nodes[2]).cluster_id;
    assert_true(ab != 0 && c != 0 && ab != c);
    node_stop(&w->nodes[2]);
    w->nodes[2].list[0] = "a:1";
    w->nodes[2].list[1] = "c:1";
    w->nodes[2].list[2] = NULL;
    node_start(&w->nodes[2]);
    sim_run(w->sim, 5000);
    assert_true(node_status(&w->nodes[2]).cluster_id == c);
    assert_int_equal(node_status(&w->nodes[2]).members_count, 1);
    assert_int_equal(node_status(&w->nodes[0]).members_count, 2);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_single_node),
        cmocka_unit_test(test_late_third_node),
        cmocka_unit_test(test_lists_differ),
        cmocka_unit_test(test_bootstrap_with_majority),
        cmocka_unit_test(test_wiped_disk),
        cmocka_unit_test(test_promise_is_kept),
        cmocka_unit_test(test_power_losses_while_bootstrapping),
        cmocka_unit_test(test_promised_node_comes_back),
        cmocka_unit_test(test_promised_node_returns_after_compaction),
        cmocka_unit_test(test_promised_node_returns_after_membership_change),
        cmocka_unit_test(test_wrong_directory),
        cmocka_unit_test(test_two_clusters_do_not_mix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
