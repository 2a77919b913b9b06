/* Tests what a node of a simulated cluster knows about its links to the other members. */
#include "unit/cluster/member_fixture.h"

static struct cluster_member seen_by(struct node *watcher, const struct node *other)
{
    struct cluster_status s = node_status(watcher);
    size_t i = 0;
    while (strcmp(s.members[i].address, other->address) != 0) {
        assert_true(++i < s.members_count);
    }
    return s.members[i];
}

static bool responds(struct cluster_member m) { return m.reachable && !m.deaf; }

/* Each break that the status has shown counts, even if the link works again before the next tick.
 */
static void test_short_breaks_are_counted(void **state)
{
    (void)state;
    struct world *w = start_members(540, 3, 3);
    struct node *leader = world_leader(w), *other = &w->nodes[leader == &w->nodes[0]];
    sim_run(w->sim, 2000);
    for (unsigned breaks = 1; breaks <= 5; breaks++) {
        sim_block(w->sim, other->address, leader->address, true);
        while (responds(seen_by(leader, other))) {
            assert_true(sim_step(w->sim));
        }
        sim_heal(w->sim);
        while (!responds(seen_by(leader, other))) {
            assert_true(sim_step(w->sim));
        }
        assert_int_equal(seen_by(leader, other).flaps, breaks);
    }
    world_check(w);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_short_breaks_are_counted) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
