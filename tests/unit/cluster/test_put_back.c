/* Tests nodes whose data is put back from an image. */
#include "cluster/core/peers.h"
#include "cluster/log/cluster_log.h"
#include "cluster/log/log_state.h"
#include "cluster/raft/raft_state.h"
#include "unit/cluster/member_fixture.h"

static void put_back(struct node *n)
{
    node_crash(n, SIM_KILL);
    sim_put_back(n->w->sim, n->address);
    node_start(n);
}

/* The follower catches up under the same leader. That one compacts its log never, while the
 * follower still runs, or while it is down. */
static void test_follower_catches_up(void **state)
{
    (void)state;
    enum { NEVER, BEFORE, WHILE_DOWN };
    for (int compacts = NEVER; compacts <= WHILE_DOWN; compacts++) {
        struct world *w = world_new(51, 3);
        w->settings.snapshot_bytes = compacts != NEVER ? 16 * 1024 : 0;
        w->value_bytes = 2000;
        world_start(w);
        world_propose(w, 3);
        struct node *l = world_leader(w), *f = follower(w);
        const uint64_t term = node_status(l).term, last = node_status(f).last;
        sim_take_image(w->sim, f->address);
        world_propose(w, 60);
        if (compacts == WHILE_DOWN) {
            node_crash(f, SIM_KILL);
            world_propose(w, 60);
        }
        sim_run(w->sim, 1000);
        assert_int_equal(l->c->log.first > last + 1, compacts != NEVER);
        put_back(f);
        world_check(w);
        assert_int_equal(node_status(l).term, term);
        world_free(w);
    }
}

static bool has_learner(void *arg)
{
    struct change_attempt *a = arg;
    (void)poll_done(a);
    return a->by->c->raft.configuration.n == 2 &&
           a->by->c->raft.configuration_uncommitted_index == 0;
}

/* Grows a single node to three. Its image is from the time before, or with the first learner. */
static struct world *grow_after_image(uint64_t seed, bool with_learner)
{
    struct world *w = start_members(seed, 1, 3);
    struct node *first = &w->nodes[0];
    sim_take_image(w->sim, first->address);
    for (unsigned i = 1; i < 3; i++) {
        node_start(&w->nodes[i]);
        w->nodes[i].outside = false;
        struct change_attempt a = change_attempt_new(first, CHANGE_ADD, w->nodes[i].address, "");
        if (with_learner && i == 1) {
            assert_true(sim_run_until(w->sim, 5000, has_learner, &a));
            sim_take_image(w->sim, first->address);
        }
        assert_int_equal(finish_change(&a), 0);
    }
    world_propose(w, 3);
    return w;
}

static void list_all(struct node *n)
{
    for (unsigned i = 0; i < n->w->count; i++) {
        n->list[i] = n->w->nodes[i].address;
    }
}

static bool leads(void *n) { return cluster_is_leader(((struct node *)n)->c); }

static bool leads_alone(void *n) { return leads(n) && voters_count(((struct node *)n)->c) == 1; }

static void test_first_node_does_not_lead_alone(void **state)
{
    (void)state;
    struct world *w = grow_after_image(52, false);
    struct node *first = &w->nodes[0];
    list_all(first);
    put_back(first);
    assert_false(sim_run_until(w->sim, 10000, leads_alone, first));
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

static bool has_answer(void *n)
{
    return ((struct node *)n)->c->driver_state->heard_conf_index != 0;
}

/* One answer is enough, although no leader comes to replace the old membership. */
static void test_first_node_waits_without_leader(void **state)
{
    (void)state;
    struct world *w = grow_after_image(53, false);
    struct node *first = &w->nodes[0];
    node_crash(&w->nodes[2], SIM_KILL);
    node_crash(first, SIM_KILL);
    sim_run(w->sim, 2000);
    list_all(first);
    put_back(first);
    assert_true(sim_run_until(w->sim, 3000, has_answer, first));
    node_crash(&w->nodes[1], SIM_KILL);
    assert_false(sim_run_until(w->sim, 10000, leads_alone, first));
    assert_false(first->fatal); /* Its election would have quarantined it at once. */
    node_start(&w->nodes[1]);
    node_start(&w->nodes[2]);
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

/* It cannot ask, so it leads alone, in any term. The first contact stops it, and only it. */
static void test_first_node_is_stopped_on_contact(void **state)
{
    (void)state;
    for (unsigned restarts = 0; restarts < 6; restarts++) {
        struct world *w = grow_after_image(54 + restarts, restarts % 2 == 1);
        struct node *first = &w->nodes[0];
        struct error e = { 0 };
        sim_isolate(w->sim, first->address);
        put_back(first);
        for (unsigned i = 0; i <= restarts / 2; i++) {
            assert_true(sim_run_until(w->sim, 5000, leads_alone, first));
            sim_run(w->sim, 100);
            if (i < restarts / 2) {
                node_crash(first, SIM_KILL);
                node_start(first);
            }
        }
        sim_run(w->sim, 3000);
        sim_heal(w->sim);
        sim_run(w->sim, 15000);
        assert_int_equal(first->role, ROLE_QUARANTINED);
        assert_non_null(strstr(first->error.message, "put back from an image"));
        assert_int_not_equal(node_propose(first, &e), 0);
        first->outside = true;
        assert_false(w->nodes[1].fatal || w->nodes[2].fatal);
        world_propose(w, 2);
        world_free(w);
    }
}

/* A snapshot would replace what it has sold alone, and no entry would contradict it. */
static void test_first_node_keeps_its_own_sales(void **state)
{
    (void)state;
    for (uint64_t seed = 61; seed < 66; seed++) {
        struct world *w = grow_after_image(seed, false);
        struct node *first = &w->nodes[0];
        node_crash(first, SIM_KILL);
        world_propose(w, 20);
        for (int i = 0; i < 3; i++) {
            cluster_transfer(world_wait_leader(w)->c, "", on_nothing, NULL);
            sim_run(w->sim, 1000);
        }
        for (unsigned i = 1; i < 3; i++) {
            while (!cluster_purge(w->nodes[i].c, node_status(&w->nodes[i]).applied - 1)) {
                sim_run(w->sim, 100);
            }
        }
        sim_isolate(w->sim, first->address);
        put_back(first);
        sim_run(w->sim, 3000);
        const uint64_t last = node_status(first).last;
        /* The leader's heartbeat arrives before an answer about the membership can. */
        sim_set_network(w->sim, &(struct sim_network){ 30000, 40000, 0, 0 });
        sim_heal(w->sim);
        sim_run(w->sim, 15000);
        assert_int_equal(first->role, ROLE_QUARANTINED);
        assert_int_equal(node_status(first).last, last);
        world_free(w);
    }
}

/* The others elect a leader without its entries. No restart makes it give them up. */
static void test_returning_node_keeps_what_was_committed(void **state)
{
    (void)state;
    struct world *w = start_members(66, 3, 3);
    struct node *away = &w->nodes[2];
    world_propose(w, 3);
    sim_take_image(w->sim, w->nodes[0].address);
    sim_take_image(w->sim, w->nodes[1].address);
    world_propose(w, 10);
    sim_run(w->sim, 1500);
    const uint64_t last = node_status(away).last;
    node_crash(away, SIM_KILL);
    away->outside = true;
    put_back(&w->nodes[0]);
    put_back(&w->nodes[1]);
    world_propose(w, 2);
    for (int starts = 0; starts < 2; starts++) {
        node_start(away);
        sim_run(w->sim, 5000);
        assert_int_equal(away->role, ROLE_QUARANTINED);
        assert_int_equal(node_status(away).last, last);
        node_crash(away, SIM_KILL);
    }
    world_propose(w, 2);
    world_free(w);
}

static bool sees_other_history(struct node *n)
{
    const struct cluster_status s = node_status(n);
    bool sees = false;
    for (size_t i = 0; i < s.members_count; i++) {
        sees |= s.members[i].other_history;
    }
    return sees;
}

/* The others use its last term again, so it stores their next entries behind its own. Those are the
 * same on all nodes, and must not hide that its own differ. */
static void test_leader_sees_other_history_of_same_term(void **state)
{
    (void)state;
    struct world *w = start_members(67, 3, 3);
    struct node *away = &w->nodes[2];
    world_propose(w, 3);
    for (unsigned i = 0; i < 3; i++) {
        node_crash(&w->nodes[i], SIM_KILL);
        sim_take_image(w->sim, w->nodes[i].address);
        node_start(&w->nodes[i]);
    }
    world_propose(w, 1);
    sim_run(w->sim, 1500);
    const uint64_t term = node_status(away).term;
    node_crash(away, SIM_KILL);
    away->outside = true;
    put_back(&w->nodes[0]);
    put_back(&w->nodes[1]);
    world_propose(w, 4);
    assert_int_equal(node_status(world_leader(w)).term, term);
    for (int starts = 0; starts < 2; starts++) {
        node_start(away);
        sim_run(w->sim, 5000);
        assert_true(sees_other_history(world_leader(w)));
        node_crash(away, SIM_KILL);
    }
    world_free(w);
}

/* Nodes that were removed, or never started, do not keep the last voter from leading. */
static void test_last_voter_leads_beside_former_members(void **state)
{
    (void)state;
    struct world *w = start_members(60, 3, 3);
    struct node *last = world_leader(w);
    for (unsigned i = 0; i < 3; i++) {
        if (&w->nodes[i] != last) {
            w->nodes[i].outside = true;
            assert_int_equal(change_member(last, CHANGE_REMOVE, w->nodes[i].address, ""), 0);
        }
    }
    node_crash(&w->nodes[last == &w->nodes[0]], SIM_KILL);
    node_crash(last, SIM_KILL);
    node_start(last);
    assert_true(sim_run_until(w->sim, 4000, leads, last));
    world_propose(w, 2);
    world_free(w);
}

/* ---- An old image that has led alone --------------------------------------------------------- */

static bool is_out(void *n) { return ((struct node *)n)->role == ROLE_QUARANTINED; }

static void restart(struct node *n)
{
    node_crash(n, SIM_KILL);
    node_start(n);
}

static void compact(struct node *n)
{
    while (!cluster_purge(n->c, node_status(n).applied - 1)) {
        sim_run(n->w->sim, 100);
    }
}

/* Returns what the leader knows of a member. */
static struct cluster_member as_member(struct node *n)
{
    const struct cluster_status s = node_status(world_wait_leader(n->w));
    for (size_t i = 0; i < s.members_count; i++) {
        if (strcmp(s.members[i].address, n->address) == 0) {
            return s.members[i];
        }
    }
    fail_msg("%s is no member", n->address);
    return s.members[0];
}

enum fork_flags {
    SAME_TERM = 1,       /* Both histories begin the same term. */
    RESTART_UNHEARD = 2, /* It is killed before its first contact. */
    FAR_BEHIND = 4,      /* The others no longer remember their digests from that time. */
    COMPACTED = 8,       /* They can only send a snapshot. */
    LONG_FORK = 16,      /* Its own entries take the place of all later memberships. */
    FORK_KINDS = 32
};

/* Grows a node to three, and lets its image sell alone. Returns with the network still cut. */
static struct world *sell_alone(uint64_t seed, unsigned flags)
{
    struct world *w = start_members(seed, 1, 3);
    struct node *first = &w->nodes[0];
    struct error e = { 0 };
    world_propose(w, 1);
    sim_take_image(w->sim, first->address);
    if (flags & SAME_TERM) {
        restart(first);
    }
    world_propose(w, 3);
    for (unsigned i = 1; i < 3; i++) {
        node_start(&w->nodes[i]);
        w->nodes[i].outside = false;
        assert_int_equal(change_member(first, CHANGE_ADD, w->nodes[i].address, ""), 0);
    }
    world_propose(w, flags & FAR_BEHIND ? DIGEST_RING + 10 : 40);
    node_crash(first, SIM_KILL);
    first->outside = true;
    world_propose(w, 2);
    for (unsigned i = 1; i < 3 && (flags & COMPACTED); i++) {
        compact(&w->nodes[i]);
    }
    const unsigned acks = w->acks;
    sim_isolate(w->sim, first->address);
    put_back(first);
    sim_run(w->sim, 1000);
    for (int i = flags & LONG_FORK ? 30 : 1; i > 0; i--) {
        assert_int_equal(node_propose(first, &e), 0);
        sim_run(w->sim, 20);
    }
    assert_true(w->acks > acks);
    w->acks = acks;
    return w;
}

static struct node *restart_with_contact(struct world *w)
{
    struct node *first = &w->nodes[0];
    node_crash(first, SIM_KILL);
    list_all(first);
    sim_heal(w->sim);
    sim_run(w->sim, 6000); /* The others' pending handshakes end, so their answers come in time. */
    node_start(first);
    return first;
}

/* However the two histories meet, the image stays out, keeps its sale, and closes nobody's. */
static void test_image_that_has_led_alone_stays_out(void **state)
{
    (void)state;
    for (unsigned flags = 0; flags < FORK_KINDS; flags++) {
        if ((flags & FAR_BEHIND) && flags != (FAR_BEHIND | SAME_TERM | RESTART_UNHEARD)) {
            continue; /* It takes long, and only this kind compares digests. */
        }
        struct world *w = sell_alone(100 + flags, flags);
        struct node *first = &w->nodes[0];
        const uint64_t sale = node_status(first).last;
        const uint64_t sold_ms = write_time_ms(first->c, sale);
        if (flags & RESTART_UNHEARD) {
            const uint64_t term = node_status(first).term;
            restart_with_contact(w);
            assert_false(sim_run_until(w->sim, 5000, leads, first));
            assert_true(log_cache_term(&first->c->log, sale) == term);
        }
        sim_heal(w->sim);
        if (!sim_run_until(w->sim, 20000, is_out, first)) {
            fail_msg("with the flags %u, the image is not quarantined", flags);
        }
        for (int starts = 0; starts < 2; starts++) {
            sim_run(w->sim, 15000);
            const struct cluster_member m = as_member(first);
            assert_true(m.vitals.role == ROLE_QUARANTINED && m.vitals.has_led_alone);
            assert_true(m.shared_commit == 0 && !m.other_history);
            assert_int_equal(write_time_ms(first->c, sale), sold_ms);
            restart(first);
            assert_int_equal(node_status(first).role, ROLE_QUARANTINED);
        }
        world_propose(w, 2);
        assert_false(w->nodes[1].fatal || w->nodes[2].fatal);
        world_free(w);
    }
}

/* With one node down, no majority settles the mismatch, and the image goes on reporting. */
static void test_report_of_lone_writes_closes_nothing(void **state)
{
    (void)state;
    struct world *w = sell_alone(140, SAME_TERM);
    node_crash(&w->nodes[2], SIM_KILL);
    struct node *first = restart_with_contact(w);
    sim_run(w->sim, 15000);
    const struct cluster_member m = as_member(first);
    assert_true(m.vitals.mismatch_index != 0 && m.vitals.role == ROLE_FOLLOWER);
    assert_true(m.shared_commit == 0 && !m.other_history);
    world_free(w);
}

/* It has stored the later memberships behind its sale, and applies nothing after its restart. */
static void test_snapshot_spares_sale_behind_later_entries(void **state)
{
    (void)state;
    struct world *w = sell_alone(142, SAME_TERM);
    const uint64_t sale = node_status(&w->nodes[0]).last;
    node_crash(&w->nodes[2], SIM_KILL);
    struct node *first = restart_with_contact(w);
    const uint64_t sold_ms = write_time_ms(first->c, sale);
    sim_run(w->sim, 15000);
    assert_true(voters_count(first->c) == 3 && first->role == ROLE_FOLLOWER);
    node_crash(first, SIM_KILL);
    node_start(&w->nodes[2]);
    world_propose(w, 5);
    compact(&w->nodes[1]);
    compact(&w->nodes[2]);
    node_start(first);
    assert_true(sim_run_until(w->sim, 20000, is_out, first));
    assert_int_equal(write_time_ms(first->c, sale), sold_ms);
    world_free(w);
}

/* Its own entries hide the later memberships, and it has yet to hear where those are. */
static void test_follower_does_not_confirm_itself(void **state)
{
    (void)state;
    struct world *w = sell_alone(141, SAME_TERM | LONG_FORK);
    struct node *first = restart_with_contact(w);
    const uint64_t last = node_status(first).last;
    first->c->driver_state->heard_conf_index = UINT64_MAX;
    sim_run(w->sim, 15000);
    assert_true(voters_count(first->c) == 1 && node_status(first).last > last);
    assert_int_equal(first->c->mismatch_index, last + 1);
    world_free(w);
}

/* Nodes that have just started have applied no membership yet. */
static void test_first_node_asks_restarted_nodes(void **state)
{
    (void)state;
    struct world *w = grow_after_image(69, false);
    struct node *first = &w->nodes[0];
    sim_run(w->sim, 1500);
    for (unsigned i = 0; i < 3; i++) {
        node_crash(&w->nodes[i], SIM_KILL);
    }
    node_start(&w->nodes[1]);
    list_all(first);
    sim_put_back(w->sim, first->address);
    node_start(first);
    assert_false(sim_run_until(w->sim, 10000, leads_alone, first));
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

/* The record of the growth must not stop an image whose entries are all the cluster's. */
static void test_unused_image_takes_a_snapshot(void **state)
{
    (void)state;
    struct world *w = grow_after_image(68, false);
    struct node *first = &w->nodes[0];
    node_crash(first, SIM_KILL);
    world_propose(w, 5);
    compact(&w->nodes[1]);
    compact(&w->nodes[2]);
    list_all(first);
    put_back(first);
    world_check(w);
    assert_int_equal(first->restored_events, 1);
    assert_false(first->fatal);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_follower_catches_up),
        cmocka_unit_test(test_first_node_does_not_lead_alone),
        cmocka_unit_test(test_first_node_waits_without_leader),
        cmocka_unit_test(test_first_node_is_stopped_on_contact),
        cmocka_unit_test(test_first_node_keeps_its_own_sales),
        cmocka_unit_test(test_returning_node_keeps_what_was_committed),
        cmocka_unit_test(test_leader_sees_other_history_of_same_term),
        cmocka_unit_test(test_image_that_has_led_alone_stays_out),
        cmocka_unit_test(test_report_of_lone_writes_closes_nothing),
        cmocka_unit_test(test_follower_does_not_confirm_itself),
        cmocka_unit_test(test_first_node_asks_restarted_nodes),
        cmocka_unit_test(test_snapshot_spares_sale_behind_later_entries),
        cmocka_unit_test(test_unused_image_takes_a_snapshot),
        cmocka_unit_test(test_last_voter_leads_beside_former_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
