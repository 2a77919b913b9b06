/* Plays the counterexamples that tests/model finds for exceptions of docs/concepts/safety.md. Each
 * loses an acknowledged write. If one no longer does, remove the exception from both. */
#include "cluster/recovery/recover.h"
#include "unit/cluster/member_fixture.h"

struct cast {
    struct world *w;
    struct node *leader, *near, *far;
};

/* Takes an image of `near`, and cuts `far` off. */
static struct cast begin(uint64_t seed)
{
    struct cast c = { .w = start_members(seed, 3, 3) };
    world_propose(c.w, 2);
    c.leader = world_leader(c.w);
    const size_t at = (size_t)(c.leader - c.w->nodes);
    c.near = &c.w->nodes[(at + 1) % 3];
    c.far = &c.w->nodes[(at + 2) % 3];
    sim_take_image(c.w->sim, c.near->address);
    sim_isolate(c.w->sim, c.far->address);
    c.far->outside = true;
    return c;
}

static void sell_and_crash(const struct cast *c)
{
    world_propose(c->w, 1);
    assert_int_equal(c->w->acked[c->w->acks - 1], c->w->serial);
    node_crash(c->leader, SIM_KILL);
    node_crash(c->near, SIM_KILL);
}

static void put_back_near(const struct cast *c)
{
    sim_put_back(c->w->sim, c->near->address);
    node_start(c->near);
    sim_heal(c->w->sim);
}

static void assert_sale_is_lost(const struct cast *c)
{
    assert_false(node_has(world_wait_leader(c->w), c->w->serial));
    world_free(c->w);
}

static void on_done(void *is_done) { *(bool *)is_done = true; }

static bool is_true(void *flag) { return *(bool *)flag; }

static void test_exception_lost_disks(void **state)
{
    (void)state;
    const struct cast c = begin(80);
    struct recover_facts facts;
    struct recover_result result;
    struct error e = { 0 };
    bool is_done = false, is_pending = false;
    char dir[32];
    sell_and_crash(&c);
    node_crash(c.far, SIM_KILL);
    (void)snprintf(dir, sizeof dir, "/data/%c", c.far->address[0]);
    struct env *env = sim_env(c.w->sim, c.far->address);
    assert_int_equal(recover_inspect(env, dir, &facts, &e), 0);
    assert_int_equal(recover_write(env, dir, &facts, &result, on_done, &is_done, &is_pending, &e),
                     0);
    assert_true(sim_run_until(c.w->sim, 10000, is_true, &is_done));
    sim_crash(env, SIM_KILL);
    node_start(c.far);
    assert_sale_is_lost(&c);
}

static void test_exception_forgotten_votes(void **state)
{
    (void)state;
    const struct cast c = begin(81);
    sell_and_crash(&c);
    put_back_near(&c);
    assert_sale_is_lost(&c);
}

static void test_exception_removed_voter(void **state)
{
    (void)state;
    const struct cast c = begin(82);
    assert_int_equal(change_member(c.leader, CHANGE_REMOVE, c.far->address, ""), 0);
    sell_and_crash(&c);
    put_back_near(&c);
    assert_sale_is_lost(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_exception_lost_disks),
        cmocka_unit_test(test_exception_forgotten_votes),
        cmocka_unit_test(test_exception_removed_voter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
