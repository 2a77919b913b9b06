/* Labels: slow */
/* Tests that a client's pipelined writes run in order, although they must be sent again. Each such
 * test cancels a booking and then books its seat, which fails in the opposite order. The last test
 * orders a write after the cluster's first policy. */
#include "unit/service/service_world.h"

enum { BOOKING, CANCEL, BOOK, ASKS };

struct scene {
    struct world *w;
    struct node *leader, *follower;
    struct ask asks[ASKS];
    char order[200];
};

static void begin(struct scene *s, uint64_t seed)
{
    *s = (struct scene){ .w = start_three_nodes(seed) };
    s->leader = world_wait_leader(s->w);
    s->follower = world_follower(s->w);
    expect_ok(&s->asks[BOOKING], s->leader, "book 1 ann A1");
    (void)json_text(&s->asks[BOOKING], "order", s->order);
    sim_run(s->w->sim, 200);
}

static void cancel(struct scene *s, struct node *n)
{
    ask(&s->asks[CANCEL], n, "cancel %s --request c", s->order);
}

static void book(struct scene *s, struct node *n)
{
    ask(&s->asks[BOOK], n, "book 1 bea A1 --request b");
}

static void end(struct scene *s)
{
    for (int i = CANCEL; i <= BOOK; i++) {
        ask_wait(&s->asks[i]);
        assert_int_equal(s->asks[i].code, 0);
    }
    end_test(s->w, s->asks, ASKS);
}

/* Brings the follower to the last slot of its table of forwarded requests. */
static void use_slots(struct scene *s)
{
    for (int i = 0; i < 1023; i++) {
        struct ask a = { 0 };
        expect_ok(&a, s->follower, "set a %d", i);
        ask_free(&a);
    }
}

static void test_new_leader(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, 1);
    use_slots(&s);
    sim_isolate(s.w->sim, s.leader->address);
    cancel(&s, s.follower);
    book(&s, s.follower);
    end(&s);
}

/* The first write is lost with its connection, and the second is the first on the next one. */
static void test_new_connection(void **state)
{
    (void)state;
    for (uint64_t wait_ms = 0; wait_ms < 400; wait_ms += 57) {
        struct scene s;
        begin(&s, 2);
        sim_block(s.w->sim, s.follower->address, s.leader->address, true);
        cancel(&s, s.follower);
        sim_run(s.w->sim, 2);
        sim_reset(s.w->sim, s.follower->address, s.leader->address);
        sim_heal(s.w->sim);
        sim_run(s.w->sim, wait_ms);
        book(&s, s.follower);
        end(&s);
    }
}

static void on_nothing(void *arg, int status) { (void)arg, (void)status; }

/* The leader has evaluated the first write, and only queued the second, when it loses its term. */
static void test_undone_before_queued(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, 3);
    sim_isolate(s.w->sim, s.leader->address);
    cancel(&s, s.leader);
    sim_run(s.w->sim, 150);
    cluster_transfer(s.leader->cluster, "", on_nothing, NULL);
    book(&s, s.leader);
    sim_run(s.w->sim, 900);
    for (unsigned i = 0; i < s.w->count; i++) {
        sim_reset(s.w->sim, s.leader->address, s.w->nodes[i].address);
    }
    sim_heal(s.w->sim);
    end(&s);
}

static void test_first_write_follows_the_first_policy(void **state)
{
    (void)state;
    struct buf bundle = BUF_INIT;
    struct ask asks[3] = { 0 };
    policy_bundle_begin(&bundle);
    policy_bundle_add(&bundle, span_of("policy.lua"),
                      span_of("return policy { rulesets = { paid = {} } }"));
    struct world *w = found_with_policy(4, buf_span(&bundle));
    for (int i = 0; i < 3; i++) { /* One of them waits at the first leader. */
        for (int tries = 0; tries < 5000;
             tries++) { /* A node rejects it until it is bootstrapped. */
            ask_free(&asks[i]);
            ask(&asks[i], &w->nodes[i], "add-event %d [{\"row\":\"A\",\"seats\":1}] --rules paid",
                i);
            sim_run(w->sim, 1);
            if (asks[i].answers == 0 || asks[i].code != ERR_NOTREADY) {
                break;
            }
        }
    }
    for (int i = 0; i < 3; i++) {
        ask_wait(&asks[i]);
        assert_int_equal(asks[i].code, 0);
    }
    end_test(w, asks, 3);
    buf_free(&bundle);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_leader),
        cmocka_unit_test(test_new_connection),
        cmocka_unit_test(test_undone_before_queued),
        cmocka_unit_test(test_first_write_follows_the_first_policy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
