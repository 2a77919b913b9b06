/* Tests that the clients of a node are sent elsewhere as soon as it has been removed. */
#include "unit/service/service_world.h"

enum { ASKS = 120 };

/* Removes a node while a client sends it a write every millisecond. */
static void remove_under_load(struct world *w, struct node *leader, struct node *removed)
{
    static struct ask asks[ASKS];
    const struct cluster_change change = {
        .id = 1, .kind = CHANGE_REMOVE, .address = removed->address, .other = "", .timeout_ms = 5000
    };
    struct cluster_change_state state = { 0 };
    memset(asks, 0, sizeof asks);
    for (int i = 0; i < ASKS; i++) {
        ask(&asks[i], removed, "set a %d", i);
        if (i >= 10 && state.stage != STAGE_DONE) {
            cluster_change_poll(leader->cluster, &change, &state);
        }
        sim_run(w->sim, 1);
    }
    for (int i = 0; i < 500 && state.stage != STAGE_DONE; i++) {
        sim_run(w->sim, 1);
        cluster_change_poll(leader->cluster, &change, &state);
    }
    assert_int_equal(state.stage, STAGE_DONE);
    assert_int_equal(state.code, 0);
    sim_run(w->sim, 2 * LEADERLESS_MS);
    for (int i = 0; i < ASKS; i++) {
        assert_int_equal(asks[i].answers, 1);
    }
    end_test(w, asks, ASKS);
}

static void test_follower(void **state)
{
    (void)state;
    struct world *w = start_three_nodes(1);
    struct node *leader = world_wait_leader(w);
    remove_under_load(w, leader, world_follower(w));
}

static void test_leader(void **state)
{
    (void)state;
    struct world *w = start_three_nodes(2);
    struct node *leader = world_wait_leader(w);
    remove_under_load(w, leader, leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_follower),
        cmocka_unit_test(test_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
