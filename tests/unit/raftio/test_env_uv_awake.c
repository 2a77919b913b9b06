/* Tests when the event loop busy-polls instead of sleeping. */
#include "env_fixture.h"

#include "raftio/env_uv/env_uv_impl.h"

#define MS     UINT64_C(1000000)
#define MINUTE (60000 * MS)

static void on_timer(void *arg) { (void)arg; }

/* Runs one loop iteration with a distant timer, and returns true if the loop would then sleep. */
static bool would_sleep(struct fixture *f)
{
    struct env_timer *t = ops->timer_new(f->env, on_timer, NULL);
    ops->timer_start(t, 60000);
    (void)uv_run(&f->loop, UV_RUN_NOWAIT);
    bool sleeps = uv_backend_timeout(&f->loop) != 0;
    ops->timer_free(t);
    return sleeps;
}

static struct env_uv_awake *awake_of(struct fixture *f)
{
    return &((struct env_uv *)f->env)->awake;
}

static void test_polls_until_deadline(void **state)
{
    struct fixture *f = *state;
    awake_of(f)->not_before_ns = 0; /* Enable polling even on a single core. */
    assert_true(would_sleep(f));
    ops->stay_awake(f->env, ops->mono_ns(f->env));
    assert_true(would_sleep(f));
    ops->stay_awake(f->env, ops->mono_ns(f->env) + MINUTE);
    ops->stay_awake(f->env, ops->mono_ns(f->env));
    assert_false(would_sleep(f));
    awake_of(f)->until_ns = ops->mono_ns(f->env); /* Simulate the end of the minute. */
    assert_true(would_sleep(f));
}

/* If another thread keeps the core for a whole time slice, polling is suspended for up to a
 * second. */
static void test_contention_suspends_polling(void **state)
{
    struct fixture *f = *state;
    struct env_uv_awake *a = awake_of(f);
    a->not_before_ns = 0;
    ops->stay_awake(f->env, MINUTE);
    env_uv_awake_record_yield(a, 0, MS / 2);
    assert_int_equal(a->until_ns, MINUTE);
    env_uv_awake_record_yield(a, 0, 2 * MS);
    assert_int_equal(a->until_ns, 0);
    ops->stay_awake(f->env, 400 * MS);
    assert_int_equal(a->until_ns, 0);
    env_uv_awake_record_yield(a, 0, MINUTE);
    ops->stay_awake(f->env, MINUTE + 1001 * MS);
    assert_int_equal(a->until_ns, MINUTE + 1001 * MS);
}

static void free_env(void *fixture)
{
    struct fixture *f = fixture;
    env_uv_free(f->env);
    f->env = NULL;
}

/* The env can be freed while it is polling, as happens when a node exits right after its last
 * write. */
static void test_env_freed_while_polling(void **state)
{
    struct fixture *f = *state;
    awake_of(f)->not_before_ns = 0;
    ops->stay_awake(f->env, ops->mono_ns(f->env) + MINUTE);
    env_uv_when_idle(f->env, free_env, f);
    (void)uv_run(&f->loop, UV_RUN_NOWAIT);
    struct env *next = NULL;
    struct error e = { 0 };
    assert_int_equal(env_uv_new(&f->loop, &next, &e), 0);
    f->env = next;
    assert_true(would_sleep(f));
}

static void test_polling_can_be_disabled(void **state)
{
    struct fixture *f = *state;
    ops->stay_awake(f->env, ops->mono_ns(f->env) + MINUTE);
    assert_true(would_sleep(f));
}

static int setup_polling_disabled(void **state)
{
    assert_int_equal(setenv("USHER_POLL", "0", 1), 0);
    int rc = loop_setup(state);
    assert_int_equal(unsetenv("USHER_POLL"), 0);
    return rc;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_polls_until_deadline, loop_setup, loop_teardown),
        cmocka_unit_test_setup_teardown(test_contention_suspends_polling, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_env_freed_while_polling, loop_setup, loop_teardown),
        cmocka_unit_test_setup_teardown(test_polling_can_be_disabled, setup_polling_disabled,
                                        loop_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
