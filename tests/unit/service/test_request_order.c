/* Labels: slow */
/* Tests that a client's pipelined writes run in order, although they must be sent again. Each test
 * cancels a booking and then books its seat, which fails in the opposite order. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_leader),
        cmocka_unit_test(test_new_connection),
        cmocka_unit_test(test_undone_before_queued),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
