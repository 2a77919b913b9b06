/* Labels: slow */
/* Tests jobs that any node may run, on three simulated nodes. A handler runs until the test ends
 * it. */
#include "script/jobs/job_runner.h"
#include "service_world.h"

#define STARTS_MAX 200

struct runner {
    struct node *node;
    struct job_runner *jobs;
    bool lacks_handler;
};

/* One call of a handler. */
struct start {
    const struct node *node;
    struct job_attempt *attempt; /* NULL once it has ended. */
};

static struct fixture {
    struct world *world;
    struct node *leader;
    struct runner runners[3];
    struct ask ask;
    struct start starts[STARTS_MAX];
    size_t count;
} f;

/* The handler of the queue `anywhere` is the fixture, and that of any other the runner. */
static void *find_handler(void *arg, const struct job_queue *q)
{
    const struct runner *r = arg;
    return r->lacks_handler ? NULL : span_is(q->name, "anywhere") ? &f : arg;
}

static bool runs_anywhere(const void *handler) { return handler == &f; }

static void *start_job(void *arg, void *handler, const struct job *job, struct job_attempt *attempt)
{
    (void)handler, (void)job;
    assert_true(f.count < STARTS_MAX);
    f.starts[f.count] = (struct start){ ((struct runner *)arg)->node, attempt };
    return &f.starts[f.count++];
}

static void cancel_job(void *arg, void *handle)
{
    (void)arg;
    ((struct start *)handle)->attempt = NULL;
}

static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    const struct runner *r = arg;
    (void)leader, (void)term;
    if (r->jobs != NULL) {
        job_runner_role(r->jobs, role);
    }
}

static void on_committed(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine)
{
    const struct runner *r = arg;
    (void)index, (void)term, (void)entry, (void)mine;
    if (r->jobs != NULL) {
        job_runner_committed(r->jobs);
    }
}

static void on_frame(void *arg, const char *address, struct span body)
{
    const struct runner *r = arg;
    if (r->jobs != NULL) {
        job_runner_frame(r->jobs, address, body);
    }
}

static int set_up(void **state)
{
    static const struct job_executor executor = { find_handler, runs_anywhere, start_job,
                                                  cancel_job };
    static const struct service_events events = { .role = on_role,
                                                  .committed = on_committed,
                                                  .job_frame = on_frame };
    (void)state;
    memset(&f, 0, sizeof f);
    f.world = start_three_nodes(1);
    sim_run(f.world->sim, 3000); /* The leader raises the feature level. */
    f.leader = world_wait_leader(f.world);
    for (size_t i = 0; i < 3; i++) {
        struct runner *r = &f.runners[i];
        r->node = &f.world->nodes[i];
        struct job_runner_options o = { .env = r->node->env,
                                        .cluster = r->node->cluster,
                                        .executor = &executor,
                                        .arg = r,
                                        .timeout_ms = JOB_TIMEOUT_MS };
        service_sink(r->node->service, &o.sink);
        service_listen(r->node->service, &events, r);
        r->jobs = job_runner_new(&o);
        job_runner_role(r->jobs, r->node == f.leader ? ROLE_LEADER : ROLE_FOLLOWER);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (struct runner *r = f.runners; r < f.runners + 3; r++) {
        job_runner_free(r->jobs);
        r->jobs = NULL;
    }
    end_test(f.world, &f.ask, 1);
    return 0;
}

static void run(const char *command, int times)
{
    for (int i = 0; i < times; i++) {
        ask_free(&f.ask);
        expect_ok(&f.ask, world_wait_leader(f.world), "%s", command);
    }
    sim_run(f.world->sim, 20);
}

static size_t running_on(const struct node *n)
{
    size_t count = 0;
    for (const struct start *s = f.starts; s < f.starts + f.count; s++) {
        count += s->attempt != NULL && s->node == n;
    }
    return count;
}

static void finish_running(enum job_result result)
{
    for (struct start *s = f.starts; s < f.starts + f.count; s++) {
        if (s->attempt != NULL) {
            job_attempt_finish(s->attempt, &(struct job_outcome){ result, span_of("no"), 0 });
            s->attempt = NULL;
        }
    }
    sim_run(f.world->sim, 50);
}

static bool jobs_are_left(void)
{
    return jobs_exist(cluster_store(world_wait_leader(f.world)->cluster));
}

static void test_followers_run_only_declared_jobs(void **state)
{
    (void)state;
    run("enqueue anywhere", 6);
    run("enqueue other", 2);
    for (struct node *n = f.world->nodes; n < f.world->nodes + 3; n++) {
        assert_int_equal(running_on(n), n == f.leader ? 2 : 3);
    }
    sim_run(f.world->sim, 20000); /* A follower that answers keeps its jobs. */
    finish_running(JOB_SUCCEEDED);
    assert_false(jobs_are_left());
    assert_int_equal(f.count, 8);
}

static void test_leader_helps_with_a_backlog(void **state)
{
    (void)state;
    run("enqueue anywhere", 100);
    for (struct node *n = f.world->nodes; n < f.world->nodes + 3; n++) {
        assert_int_equal(running_on(n), JOBS_RUNNING_PER_QUEUE_MAX);
    }
    for (int round = 0; round < 10; round++) {
        finish_running(JOB_SUCCEEDED);
    }
    assert_false(jobs_are_left());
    assert_int_equal(f.count, 100);
}

static void test_leader_makes_the_retry(void **state)
{
    (void)state;
    run("enqueue anywhere", 1);
    finish_running(JOB_FAILED);
    assert_int_equal(f.count, 1);
    sim_run(f.world->sim, 3000);
    assert_int_equal(f.count, 2);
    assert_int_equal(running_on(f.leader), 1);
}

static void test_follower_without_handler_gives_job_back(void **state)
{
    (void)state;
    for (struct runner *r = f.runners; r < f.runners + 3; r++) {
        r->lacks_handler = r->node != f.leader;
    }
    run("enqueue anywhere", 1);
    sim_run(f.world->sim, 50);
    assert_int_equal(running_on(f.leader), 1);
}

static void test_pause_stops_jobs_that_wait_on_followers(void **state)
{
    (void)state;
    run("enqueue anywhere", 30);
    run("jobs pause", 1);
    finish_running(JOB_SUCCEEDED);
    assert_int_equal(f.count, 2 * JOBS_RUNNING_PER_QUEUE_MAX);
    run("jobs resume", 1);
    finish_running(JOB_SUCCEEDED);
    finish_running(JOB_SUCCEEDED);
    assert_false(jobs_are_left());
    assert_int_equal(f.count, 30);
}

static void test_lost_report_repeats_no_job(void **state)
{
    (void)state;
    run("enqueue anywhere", 1);
    sim_cut(f.world->sim, f.starts[0].node->address, f.leader->address);
    finish_running(JOB_SUCCEEDED);
    assert_true(jobs_are_left());
    sim_heal(f.world->sim);
    sim_run(f.world->sim, 3000);
    assert_false(jobs_are_left());
    assert_int_equal(f.count, 1);
}

static void test_silent_follower_loses_its_job(void **state)
{
    (void)state;
    run("enqueue anywhere", 1);
    sim_pause(f.starts[0].node->env);
    sim_run(f.world->sim, 4000);
    assert_int_equal(f.count, 1);
    sim_run(f.world->sim, 2000);
    assert_int_equal(f.count, 2);
    sim_resume(f.starts[0].node->env);
    sim_run(f.world->sim, 1000);
    assert_null(f.starts[0].attempt);
    finish_running(JOB_SUCCEEDED);
    assert_false(jobs_are_left());
}

static void test_loans_outlast_a_failed_transfer(void **state)
{
    (void)state;
    run("enqueue anywhere", 1);
    /* Raft names no leader during a transfer, so the leader is told its role again. */
    job_runner_role(f.runners[f.leader - f.world->nodes].jobs, ROLE_LEADER);
    sim_run(f.world->sim, 1000);
    assert_int_equal(f.count, 1);
    finish_running(JOB_SUCCEEDED);
    assert_false(jobs_are_left());
}

/* The follower loses sight of its leader for a moment, and cannot tell what it has reported. */
static void test_forgotten_loan_is_given_back(void **state)
{
    (void)state;
    run("enqueue anywhere", 1);
    const struct node *first = f.starts[0].node;
    job_runner_role(f.runners[first - f.world->nodes].jobs, ROLE_FOLLOWER);
    sim_run(f.world->sim, 1000);
    assert_int_equal(f.count, 2);
    assert_int_equal(running_on(first), 0);
}

static void test_loans_end_with_the_term(void **state)
{
    (void)state;
    run("enqueue anywhere", 1);
    sim_isolate(f.world->sim, f.leader->address);
    sim_run(f.world->sim, 3000);
    assert_null(f.starts[0].attempt);
    assert_int_equal(f.count, 2);
    sim_heal(f.world->sim);
    finish_running(JOB_SUCCEEDED);
    assert_false(jobs_are_left());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_followers_run_only_declared_jobs),
        TEST(test_leader_helps_with_a_backlog),
        TEST(test_leader_makes_the_retry),
        TEST(test_follower_without_handler_gives_job_back),
        TEST(test_pause_stops_jobs_that_wait_on_followers),
        TEST(test_lost_report_repeats_no_job),
        TEST(test_silent_follower_loses_its_job),
        TEST(test_loans_outlast_a_failed_transfer),
        TEST(test_forgotten_loan_is_given_back),
        TEST(test_loans_end_with_the_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
