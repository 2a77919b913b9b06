/* Tests that the leader's background work leaves the event loop to requests, however slow the hooks
 * are. The leader's clock advances with the instructions that it runs, so no real time matters. */
#include "base/work.h"
#include "unit/service/service_world.h"

/* An endless loop then takes a quarter of a second. */
#define INSTRUCTION_NS 25
#define LOOP           "function()while(true)do;end;end"

static const struct env_ops *sim_ops;
static struct env_ops working_ops;
static uint64_t work_before, most_work;

static uint64_t working_mono_ns(struct env *env)
{
    return sim_ops->mono_ns(env) + work_done * INSTRUCTION_NS;
}

static void note_work(void *arg)
{
    (void)arg;
    most_work = work_done - work_before > most_work ? work_done - work_before : most_work;
    work_before = work_done;
}

static void count_work(struct node *n)
{
    sim_ops = n->env->ops;
    working_ops = *sim_ops;
    working_ops.mono_ns = working_mono_ns;
    n->env->ops = &working_ops;
    work_before = work_done;
    most_work = 0;
    sim_after_event(n->w->sim, note_work, NULL);
}

static bool has_looped(void *arg)
{
    (void)arg;
    return most_work >= POLICY_INSTRUCTIONS;
}

static void must(struct node *n, const char *request)
{
    struct ask a = { 0 };
    expect_ok(&a, n, "%s", request);
    ask_free(&a);
}

static void test_requests_pass_slow_expiries(void **state)
{
    (void)state;
    struct world *w = start_three_nodes(1);
    struct node *l = world_wait_leader(w);
    must(l, "deploy-policy return(policy{hooks={expire=" LOOP "}})");
    must(l, "hold 1 ann A1 --ttl 2");
    must(l, "hold 1 ann A2 --ttl 2");
    must(l, "hold 1 ann A3 --ttl 2");
    must(l, "hold 1 ann A4 --ttl 2");
    count_work(l);
    sim_run(w->sim, 1000);
    sim_set_wall_offset(l->env, 1500);
    assert_true(sim_run_until(w->sim, 5000, has_looped, NULL));
    const uint64_t before = work_done;
    must(l, "book 1 bob A5");
    must(l, "book 1 bob A6");
    assert_in_range(work_done - before, 0, POLICY_INSTRUCTIONS / 2);
    sim_run(w->sim, 2000);
    must(l, "book 1 bob A1 A2 A3 A4");
    end_test(w, NULL, 0);
}

/* The hooks of a minute write nothing, and a hold expires at the same time. */
static void test_one_slow_hook_ends_a_turn(void **state)
{
    (void)state;
    struct world *w = start_three_nodes(2);
    struct node *l = world_wait_leader(w);
    struct ask a = { 0 };
    must(l, "install-plugin {\"plugin.lua\":\"return(plugin{name='a',hooks={tick=" LOOP "}})\"} "
            "--yes");
    must(l, "deploy-policy return(policy{hooks={expire=" LOOP ",tick=" LOOP "}})");
    sim_run(w->sim, 100);
    const uint64_t now_ms = l->env->ops->wall_ms(l->env);
    expect_ok(&a, l, "hold 1 ann A1 --ttl %llums",
              (unsigned long long)(POLICY_TICK_MS - now_ms % POLICY_TICK_MS));
    count_work(l);
    const uint64_t before = work_done;
    sim_run(w->sim, POLICY_TICK_MS - now_ms % POLICY_TICK_MS + 5000);
    assert_int_equal((work_done - before) / POLICY_INSTRUCTIONS, 3);
    assert_int_equal(most_work / POLICY_INSTRUCTIONS, 1);
    end_test(w, &a, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_pass_slow_expiries),
        cmocka_unit_test(test_one_slow_hook_ends_a_turn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
