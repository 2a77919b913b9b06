/* Labels: slow */
/* White-box tests of disk writes that complete late or never.
 *
 * A truncated append must not confirm the entries that replaced it. A leader with a stalled disk
 * must use a bounded amount of memory. A node that is waiting for disk space must still be able to
 * stop. A large entry is not sent again while a follower writes it. */

#include "base/limits.h"
#include "cluster/raft/raft_state.h"
#include "store/charts/chart.h"
#include "unit/cluster/world.h"

/* Asserts that no node counts an entry as durable while its append is pending. */
static void check_pending_appends_not_counted(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        const struct node *n = &w->nodes[i];
        for (const struct append *a = n->running ? n->c->driver_state->appends.first : NULL;
             a != NULL; a = a->next) {
            assert_true(a->n == 0 || n->c->raft.last_stored < a->index);
        }
    }
}

/* An isolated leader has a write that takes 20 seconds. When it reconnects, its entries are
 * truncated and replaced while that write is still pending. */
static void test_truncated_write_confirms_nothing(void **state)
{
    (void)state;
    struct world *w = world_new(31, 3);
    struct error e = { 0 };
    world_start(w);
    world_propose(w, 2);
    sim_run(w->sim, 1000);
    struct node *old = world_wait_leader(w);
    sim_set_job_latency(w->sim, 20000000, 20000000);
    sim_isolate(w->sim, old->address);
    assert_int_equal(node_propose(old, &e), 0);
    assert_int_equal(node_propose(old, &e), 0);
    sim_run(w->sim, 1); /* Let the write start. */
    sim_set_job_latency(w->sim, 1000, 1000);
    old->paused = true; /* Make world_propose() ignore the old leader. */
    sim_run(w->sim, 3000);
    struct node *next = world_wait_leader(w);
    assert_ptr_not_equal(next, old);
    world_propose(w, 3);
    old->paused = false;
    assert_non_null(old->c->driver_state->appends.first); /* The slow write is still pending. */
    sim_heal(w->sim);
    uint64_t until = sim_now(w->sim) + 60000;
    while (sim_now(w->sim) < until && sim_step(w->sim)) {
        check_pending_appends_not_counted(w);
    }
    world_check(w);
    world_free(w);
}

static bool may_propose(void *arg)
{
    return node_status(arg).entries_in_flight < PIPELINE_ENTRIES_MAX;
}

/* While the leader's own write takes 20 seconds and the others commit, it accepts only a limited
 * number of bytes. It resumes when the write completes. The long election timeout prevents a
 * leadership transfer, which test_cluster_disk.c covers. */
static void test_leader_with_a_hanging_disk(void **state)
{
    (void)state;
    struct world *w = world_new(32, 3);
    struct error e = { 0 };
    w->value_bytes = 60000;
    w->settings.election_timeout_ms = 8000;
    world_start(w);
    world_propose(w, 2);
    struct node *l = world_wait_leader(w);
    sim_set_job_latency(w->sim, 20000000, 20000000);
    assert_int_equal(node_propose(l, &e), 0);
    sim_step(w->sim); /* Only the leader's write has started at this point. */
    sim_set_job_latency(w->sim, 1000, 1000);
    uint64_t most = UNSTORED_BYTES_MAX / w->value_bytes + 2;
    for (uint64_t i = 0; node_propose(l, &e) == 0; i++) {
        assert_in_range(i, 0, most);
        assert_true(sim_run_until(w->sim, 2000, may_propose, l));
    }
    assert_int_equal(e.code, ERR_BUSY);
    assert_non_null(strstr(e.message, "written to the leader's disk"));
    assert_in_range(l->c->driver_state->unstored_bytes, UNSTORED_BYTES_MAX,
                    UNSTORED_BYTES_MAX + 2 * w->value_bytes);
    unsigned before = l->ready_events;
    sim_run(w->sim, 30000);
    assert_true(l->ready_events > before);
    w->value_bytes = 8;
    world_propose(w, 3);
    world_check(w);
    world_free(w);
}

/* A follower whose append is waiting for disk space stops cleanly, even during an election. */
static void test_stop_without_space(void **state)
{
    (void)state;
    for (unsigned votes = 0; votes < 2; votes++) {
        struct world *w = world_new(33 + votes, 3);
        struct error e = { 0 };
        w->segment_bytes = UINT64_C(1) << 20;
        world_start(w);
        world_propose(w, 3);
        struct node *l = world_wait_leader(w), *full = &w->nodes[l == &w->nodes[0]];
        w->value_bytes = 60000;
        sim_set_disk_bytes(full->env, 1);
        /* This is more data than the follower's allocated segments hold. */
        for (unsigned i = 0; i < 60; i++) {
            assert_int_equal(node_propose(l, &e), 0);
            assert_true(sim_run_until(w->sim, 2000, may_propose, l));
        }
        sim_run(w->sim, 1000);
        assert_non_null(full->c->driver_state->appends.first);
        if (votes) {
            uint64_t asked = full->c->driver_state->votes_started;
            node_crash(l, SIM_KILL);
            while (full->c->driver_state->votes_started == asked) {
                assert_true(sim_step(w->sim));
            }
        }
        uint64_t before = sim_now(w->sim);
        node_stop(full);
        /* node/stop.c allows 4.5 seconds for the whole shutdown. */
        assert_in_range(sim_now(w->sim) - before, 0, 3000);
        sim_set_disk_bytes(full->env, UINT64_C(1) << 40);
        node_start(full);
        if (votes) {
            node_start(l);
        }
        world_check(w);
        world_free(w);
    }
}

#define LARGE_BYTES ((size_t)1024 * 1024)

/* Proposes a chart of more than LARGE_BYTES. */
static void propose_large_entry(struct node *leader)
{
    struct error e = { 0 };
    struct buf encoded = BUF_INIT;
    struct chart_builder *b = chart_builder_new();
    assert_int_equal(chart_add_section(b, span_of("main"), &e), 0);
    assert_int_equal(chart_add_category(b, span_of("default"), &e), 0);
    assert_int_equal(chart_add_row(b, span_of("A"), 0, &e), 0);
    for (unsigned i = 0; i < 20000; i++) {
        char label[61];
        snprintf(label, sizeof label, "%060u", i);
        const struct chart_seat seat = { .label = span_of(label), .table = -1 };
        assert_int_equal(chart_add_seat(b, &seat, &e), i);
    }
    assert_int_equal(chart_builder_encode(b, &encoded, &e), 0);
    struct effect f = { .kind = EFFECT_CHART_PUT,
                        .id = span_of("big"),
                        .text = buf_span(&encoded) };
    assert_int_equal(node_propose_effect(leader, &f, /*serial=*/1, &e), 0);
    chart_builder_free(b);
    buf_free(&encoded);
}

/* Runs for `ms`, and returns how many large messages the leader has sent to the follower. */
static unsigned count_large_messages(struct node *leader, const struct node *follower, uint64_t ms)
{
    struct sim *sim = leader->w->sim;
    unsigned count = 0;
    size_t before = 0;
    for (uint64_t until = sim_now(sim) + ms; sim_now(sim) < until && sim_step(sim);) {
        size_t queued = transport_queued(leader->c->transport, follower->address);
        count += queued >= before + LARGE_BYTES;
        before = queued;
    }
    return count;
}

/* Writing the entry takes longer than an election timeout, and the heartbeats go on meanwhile. */
static void test_large_entry_is_sent_once(void **state)
{
    (void)state;
    struct world *w = world_new(35, 3);
    world_start(w);
    world_propose(w, 2);
    struct node *l = world_wait_leader(w), *follower = &w->nodes[l == &w->nodes[0]];
    uint64_t term = node_status(l).term;
    sim_set_job_latency(w->sim, 400000, 400000);
    propose_large_entry(l);
    assert_int_equal(count_large_messages(l, follower, 1000), 1);
    sim_set_job_latency(w->sim, 1000, 1000);
    world_check(w);
    assert_int_equal(node_status(l).term, term);
    world_free(w);
}

/* The follower's rejection of a heartbeat reveals the loss. */
static void test_lost_large_entry_is_sent_again(void **state)
{
    (void)state;
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        struct world *w = world_new(36 + restarts, 3);
        world_start(w);
        world_propose(w, 2);
        struct node *l = world_wait_leader(w), *follower = &w->nodes[l == &w->nodes[0]];
        uint64_t term = node_status(l).term;
        sim_block(w->sim, l->address, follower->address, true);
        propose_large_entry(l);
        assert_int_equal(count_large_messages(l, follower, 200), 1);
        if (restarts) {
            node_crash(follower, SIM_KILL);
            node_start(follower);
        } else {
            sim_reset(w->sim, l->address, follower->address);
        }
        sim_heal(w->sim);
        /* After a reset, the timing decides whether a second copy follows. */
        assert_in_range(count_large_messages(l, follower, 2000), 1, restarts ? 1 : 2);
        world_check(w);
        assert_int_equal(node_status(l).term, term);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_truncated_write_confirms_nothing),
        cmocka_unit_test(test_leader_with_a_hanging_disk),
        cmocka_unit_test(test_stop_without_space),
        cmocka_unit_test(test_large_entry_is_sent_once),
        cmocka_unit_test(test_lost_large_entry_is_sent_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
