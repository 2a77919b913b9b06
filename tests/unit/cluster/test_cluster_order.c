/* Labels: slow */
/* White-box tests of the order of disk writes and messages. Most use a slow disk and check the
 * nodes after every simulated event. */

#include "cluster/core/core.h"
#include "cluster/raft/driver.h"
#include "cluster/raft/raft_state.h"
#include "cluster/snapshot/cluster_snapshot.h"
#include "cluster/snapshot/snapshot_state.h"
#include "cluster/wire/raft_message.h"
#include "unit/cluster/world.h"

static bool votes_on_disk(const struct cluster *c)
{
    return c->driver_state->votes_durable == c->driver_state->votes_started;
}

/* Asserts invariant C2 in both directions: a candidate's term is durable before it requests votes,
 * and votes are durable before they make it the leader. */
static void check_votes(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        struct node *x = &w->nodes[i];
        if (!x->running || !has_cluster(x->c)) {
            continue;
        }
        const struct raft *r = &x->c->raft;
        unsigned durable = votes_on_disk(x->c);
        for (unsigned k = 0; k < w->count; k++) {
            struct node *y = &w->nodes[k];
            if (k == i || !y->running || !has_cluster(y->c) ||
                y->c->raft.current_term != r->current_term || y->c->raft.voted_for != r->id) {
                continue;
            }
            /* y has voted for x in this term, so x must have sent a request. */
            assert_true(votes_on_disk(x->c));
            durable += votes_on_disk(y->c);
        }
        if (r->state == RAFT_LEADER && r->voted_for == r->id) {
            assert_true(durable > w->count / 2);
        }
    }
}

/* With disk writes of 5 to 40 ms, votes are durable before they count in an election. */
static void test_votes_before_messages(void **state)
{
    (void)state;
    unsigned elections = 0;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct world *w = world_new(seed, 3);
        world_start(w);
        world_propose(w, 2);
        sim_set_job_latency(w->sim, 2500, 20000);
        for (int round = 0; round < 4; round++) {
            struct node *l = world_wait_leader(w);
            uint64_t term = node_status(l).term, until = sim_now(w->sim) + 4000;
            sim_isolate(w->sim, l->address);
            while (sim_now(w->sim) < until && sim_step(w->sim)) {
                check_votes(w);
            }
            sim_heal(w->sim);
            sim_run(w->sim, 500);
            elections += node_status(world_wait_leader(w)).term > term;
        }
        world_check(w);
        world_free(w);
    }
    assert_true(elections > 16);
}

/* The leader writes an entry and replicates it in parallel, so a commit takes one round trip and
 * one fsync, not two. */
static void test_append_and_send_in_parallel(void **state)
{
    (void)state;
    struct world *w = world_new(21, 3);
    world_start(w);
    world_propose(w, 2);
    struct sim_network net = { 1000, 1000, 0, 0 };
    sim_set_network(w->sim, &net);
    sim_set_job_latency(w->sim, 5000, 5000); /* An fsync takes 10 ms. */
    struct node *l = world_leader(w);
    struct error e = { 0 };
    sim_run(w->sim, 2000);
    l = world_wait_leader(w);
    assert_int_equal(node_propose(l, &e), 0);
    uint64_t before = sim_now(w->sim), index = node_status(l).last;
    while (node_status(l).applied < index) {
        assert_true(sim_step(w->sim));
    }
    uint64_t took = sim_now(w->sim) - before;
    /* Parallel writes take 1 + 10 + 1 ms. Sequential ones would take 10 ms more. */
    assert_in_range(took, 11, 14);
    world_check(w);
    world_free(w);
}

/* At most PIPELINE_ENTRIES_MAX batches are in flight, and `ready` is called when one of them
 * commits. */
static void test_pipeline(void **state)
{
    (void)state;
    struct world *w = world_new(22, 3);
    world_start(w);
    world_propose(w, 2);
    struct node *l = world_leader(w);
    struct error e = { 0 };
    for (int i = 0; i < PIPELINE_ENTRIES_MAX; i++) {
        assert_int_equal(node_propose(l, &e), 0);
    }
    assert_int_equal(node_propose(l, &e), ERR_BUSY);
    assert_int_equal(node_status(l).entries_in_flight, PIPELINE_ENTRIES_MAX);
    unsigned before = l->ready_events, acks = w->acks;
    while (l->ready_events == before) {
        assert_true(w->acks == acks);
        assert_true(sim_step(w->sim));
    }
    assert_true(w->acks > acks);
    assert_int_equal(node_propose(l, &e), 0);
    world_check(w);
    assert_int_equal(w->acks, acks + PIPELINE_ENTRIES_MAX + 1);
    world_free(w);
}

/* A follower accepts a commit notice only from its leader, in the current term, and as far as their
 * logs are known to match. */
static void test_commit_notice_is_validated(void **state)
{
    (void)state;
    struct world *w = world_new(43, 3);
    world_start(w);
    world_propose(w, 2);
    sim_run(w->sim, 500);
    struct node *l = world_leader(w), *f = &w->nodes[l == &w->nodes[0]];
    struct node *third = &w->nodes[3 - (l - w->nodes) - (f - w->nodes)];
    struct error e = { 0 };
    struct cluster *c = f->c;
    uint64_t commit = c->commit, term = c->raft.current_term;
    assert_int_equal(node_propose(l, &e), 0);
    while (log_cache_last(&c->log) == commit) {
        assert_true(sim_step(w->sim));
    }
    assert_true(c->commit == commit);
    raft_index match = c->raft.follower_state.match;
    /* Pretend that the follower's last entry came from another leader. */
    c->raft.follower_state.match = commit;
    commit_on_notice(c, peer_find(c, l->address), term, commit + 1);
    assert_true(c->commit == commit);
    c->raft.follower_state.match = match;
    commit_on_notice(c, peer_find(c, l->address), term + 1, commit + 1);
    commit_on_notice(c, peer_find(c, l->address), term - 1, commit + 1);
    commit_on_notice(c, peer_find(c, third->address), term, commit + 1);
    assert_true(c->commit == commit);
    commit_on_notice(c, peer_find(c, l->address), term, commit + 100);
    assert_true(c->commit == commit + 1);
    world_check(w);
    world_free(w);
}

/* Asserts that libraft counts no entry as stored while its append is pending. */
static void check_stored(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        struct node *n = &w->nodes[i];
        for (struct append *a = n->running ? n->c->driver_state->appends.first : NULL; a != NULL;
             a = a->next) {
            assert_true(a->n == 0 || n->c->raft.last_stored < a->index);
        }
    }
}

/* A new leader replaces entries while a follower is still writing them. The old write must not
 * confirm the new entries when it completes (invariant AP2). */
static void test_truncated_appends_do_not_count(void **state)
{
    (void)state;
    struct world *w = world_new(41, 5);
    struct error e = { 0 };
    world_start(w);
    world_propose(w, 2);
    sim_run(w->sim, 500); /* Let all pending writes complete. */
    struct node *old = world_leader(w), *slow = &w->nodes[old == &w->nodes[0]];
    for (unsigned i = 0; i < 5; i++) {
        if (&w->nodes[i] != old && &w->nodes[i] != slow) {
            sim_block(w->sim, old->address, w->nodes[i].address, true);
        }
    }
    sim_set_job_latency(w->sim, 15000000, 15000000);
    assert_int_equal(node_propose(old, &e), 0);
    assert_int_equal(node_propose(old, &e), 0);
    while (slow->c->driver_state->appends.first == NULL) {
        assert_true(sim_step(w->sim));
    }
    sim_set_job_latency(w->sim, 100, 500);
    sim_isolate(w->sim, old->address);
    old->outside = slow->outside = true;
    for (int i = 0; i < 3; i++) {
        assert_true(sim_run_until(w->sim, 5000, world_may_propose, w));
        struct node *l = world_leader(w);
        if (l == old) {
            sim_run(w->sim, 1000);
            continue;
        }
        assert_int_equal(node_propose(l, &e), 0);
    }
    bool cut = false;
    uint64_t until = sim_now(w->sim) + 40000;
    while (sim_now(w->sim) < until && sim_step(w->sim)) {
        for (struct append *a = slow->c->driver_state->appends.first; a != NULL; a = a->next) {
            cut = cut || (a->n < a->total && a->next != NULL && a->next->n > 0);
        }
        check_stored(w);
    }
    assert_true(cut);
    sim_heal(w->sim);
    old->outside = slow->outside = false;
    world_check(w);
    world_free(w);
}

struct read_result {
    bool done;
    int status;
};

static void on_read(void *arg, int status)
{
    struct read_result *r = arg;
    r->done = true;
    r->status = status;
}

static bool read_done(void *arg) { return ((struct read_result *)arg)->done; }

static bool leads_now(void *arg)
{
    struct node *n = arg;
    return node_status(n).role == ROLE_LEADER && node_status(n).ready;
}

/* Echoes that were in flight when a read arrived do not confirm it (invariant RD1). Here they reach
 * a deposed leader late, while a read is waiting. */
static void test_old_echoes_prove_nothing(void **state)
{
    (void)state;
    unsigned reproduced = 0;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = world_new(seed, 3);
        struct sim_network net = { 5000, 5000, 0, 0 };
        struct read_result first = { 0 }, second = { 0 }, moved = { 0 };
        world_start(w);
        world_propose(w, 2);
        sim_run(w->sim, 1000);
        struct node *old = world_wait_leader(w);
        struct node *next = &w->nodes[old == &w->nodes[0]];
        struct node *third = &w->nodes[3 - (old - w->nodes) - (next - w->nodes)];
        sim_set_network(w->sim, &net);
        cluster_read(old->c, on_read, &first);
        /* The followers have received the round, but their echoes are still in flight. */
        sim_run(w->sim, 7);
        sim_block(w->sim, next->address, old->address, true);
        sim_block(w->sim, third->address, old->address, true);
        cluster_transfer(old->c, next->address, on_read, &moved);
        if (!sim_run_until(w->sim, 400, leads_now, next) || node_status(old).role != ROLE_LEADER) {
            /* The old leader has already stepped down, so this seed shows nothing. */
            world_free(w);
            continue;
        }
        struct error e = { 0 };
        unsigned acks = w->acks;
        assert_int_equal(node_propose(next, &e), 0);
        while (w->acks == acks && node_status(old).role == ROLE_LEADER) {
            assert_true(sim_step(w->sim));
        }
        bool stale = w->acks > acks && !node_has(old, w->serial);
        cluster_read(old->c, on_read, &second);
        sim_block(w->sim, third->address, old->address, false);
        assert_true(sim_run_until(w->sim, 10000, read_done, &second));
        assert_true(!stale || second.status != 0);
        reproduced += stale && first.done && first.status == 0;
        sim_heal(w->sim);
        world_check(w);
        world_free(w);
    }
    assert_true(reproduced > 0);
}

/* Followers apply the last write of a burst without waiting for a heartbeat. */
static void test_followers_apply_without_heartbeat(void **state)
{
    (void)state;
    struct world *w = world_new(25, 3);
    world_start(w);
    world_propose(w, 2);
    for (int i = 0; i < 20; i++) {
        struct node *l = world_wait_leader(w);
        struct error e = { 0 };
        sim_run(w->sim, sim_rand(w->sim, 60));
        assert_int_equal(node_propose(l, &e), 0);
        uint64_t before = sim_now(w->sim);
        assert_true(sim_run_until(w->sim, 1000, world_settled, w));
        assert_in_range(sim_now(w->sim) - before, 0, 10);
    }
    world_check(w);
    world_free(w);
}

/* Starts the cluster, kills a follower and commits `groups` entries without it. Returns that
 * follower. */
static struct node *start_with_lagging_follower(struct world *w, unsigned groups,
                                                struct node **leader)
{
    world_start(w);
    world_propose(w, 2);
    struct node *l = world_leader(w), *away = &w->nodes[l == &w->nodes[0]];
    node_crash(away, SIM_KILL);
    world_propose(w, groups);
    assert_true(world_leader(w) == l);
    *leader = l;
    return away;
}

/* A snapshot that takes many heartbeats to transfer is sent only once (workaround 1 in
 * docs/internals/raft.md). */
static void test_slow_snapshot_is_sent_once(void **state)
{
    (void)state;
    struct world *w = world_new(42, 3);
    struct sim_network net = { 40000, 40000, 0, 0 };
    w->settings.snapshot_bytes = 512 * 1024;
    w->value_bytes = 60000;
    struct node *l, *away = start_with_lagging_follower(w, 200, &l);
    assert_true(node_status(l).snapshot_index > 10);
    sim_set_network(w->sim, &net);
    node_start(away);
    while (away->restored_events == 0) {
        assert_true(sim_step(w->sim));
    }
    /* A late response may cause a repeated request, but not every heartbeat may. */
    assert_in_range(l->c->snapshot_state->repeated_requests, 0, 3);
    world_check(w);
    assert_int_equal(l->c->snapshot_state->transfers, 1);
    assert_int_equal(away->restored_events, 1);
    world_free(w);
}

static bool is_restored(void *arg) { return ((struct node *)arg)->restored_events > 0; }

/* One late response does not cost the follower its heartbeats (workaround 1). */
static void test_heartbeats_go_on_during_a_transfer(void **state)
{
    (void)state;
    struct world *w = world_new(44, 3);
    w->settings.snapshot_bytes = 16 * 1024;
    w->value_bytes = 2000;
    struct node *l, *away = start_with_lagging_follower(w, 60, &l);
    sim_run(w->sim, 2000);
    sim_set_job_latency(w->sim, 500000, 500000);
    node_start(away);
    while (away->c->snapshot_state->receiving == NULL) {
        assert_true(sim_step(w->sim));
    }
    sim_block(w->sim, away->address, l->address, true);
    while (l->c->snapshot_state->repeated_requests == 0) {
        assert_true(sim_step(w->sim));
    }
    const uint64_t heard = away->c->raft.election_timer_start;
    sim_run(w->sim, 3 * (uint64_t)l->c->heartbeat_ms);
    assert_true(away->c->raft.election_timer_start > heard);
    sim_heal(w->sim);
    assert_true(sim_run_until(w->sim, 20000, is_restored, away));
    world_free(w);
}

/* A follower recovers from a failed transfer even if the leader has taken a newer snapshot in the
 * meantime (failed-snapshot.patch). */
static void test_newer_snapshot_while_one_is_sent(void **state)
{
    (void)state;
    struct world *w = world_new(43, 3);
    struct error e = { 0 };
    w->settings.snapshot_bytes = 16 * 1024;
    w->value_bytes = 2000;
    struct node *l, *away = start_with_lagging_follower(w, 60, &l);
    node_start(away);
    while (away->c->snapshot_state->receiving == NULL) {
        assert_true(sim_step(w->sim));
    }
    snapshot_receive_abort(away->c); /* Abort silently, as if the first frame had been lost. */
    uint64_t first = node_status(l).snapshot_index;
    assert_int_equal(node_propose(l, &e), 0);
    sim_run(w->sim, 100);
    cluster_snapshot(l->c, on_nothing, NULL);
    sim_run(w->sim, 1000);
    assert_true(node_status(l).snapshot_index > first);
    assert_non_null(peer_find(l->c, away->address)->send);
    /* The sender times out after 15 seconds. */
    assert_true(sim_run_until(w->sim, 20000, is_restored, away));
    world_check(w);
    world_free(w);
}

/* A follower that needs 20 seconds each to verify and sync a snapshot keeps the sender from timing
 * out, so one transfer is enough. */
static void test_snapshot_on_a_slow_disk(void **state)
{
    (void)state;
    struct world *w = world_new(46, 3);
    uint64_t sent = 0, total = 0;
    w->settings.snapshot_bytes = 64 * 1024;
    w->value_bytes = 2000;
    struct node *l, *away = start_with_lagging_follower(w, 200, &l);
    node_start(away);
    while (total == 0 || sent < total) { /* Wait until all data chunks are acknowledged. */
        assert_true(sim_step(w->sim));
        snapshot_send_progress(peer_find(l->c, away->address), &sent, &total);
    }
    uint64_t before = sim_now(w->sim);
    sim_set_job_latency(w->sim, 20000000, 20000000);
    assert_true(sim_run_until(w->sim, 130000, is_restored, away));
    /* Up to three jobs of 40 seconds each remain. */
    assert_in_range(sim_now(w->sim) - before, 40000, 130000);
    assert_int_equal(l->c->snapshot_state->transfers, 1);
    sim_set_job_latency(w->sim, 1000, 1000);
    world_check(w);
    world_free(w);
}

static unsigned error_lines;

static void count_errors(void *arg, enum log_level level, const char *module, const char *text)
{
    world_quiet(arg, level, module, text);
    error_lines += level >= LOG_ERROR;
}

/* If the leader's newest snapshot file is damaged, it logs one error and writes a new snapshot for
 * the follower, even without newer entries. */
static void test_damaged_snapshot_is_rewritten(void **state)
{
    (void)state;
    for (unsigned newer = 0; newer < 2; newer++) {
        struct world *w = world_new(44 + newer, 3);
        char path[128];
        w->settings.snapshot_bytes = 64 * 1024;
        w->value_bytes = 2000;
        struct node *l, *away = start_with_lagging_follower(w, 200, &l);
        cluster_snapshot(l->c, on_nothing, NULL);
        sim_run(w->sim, 1000);
        assert_true(node_status(l).snapshot_index == node_status(l).applied);
        (void)snprintf(path, sizeof path, "/data/%c/snapshot-%016llx-%016llx", l->address[0],
                       (unsigned long long)l->c->log.snapshot_index,
                       (unsigned long long)l->c->log.snapshot_term);
        assert_true(sim_flip_bit(l->env, path, 100000, 3));
        if (newer == 1) {
            world_propose(w, 1);
        }
        error_lines = 0;
        log_set_sink(count_errors, w);
        node_start(away);
        assert_true(sim_run_until(w->sim, 5000, is_restored, away));
        assert_in_range(error_lines, 1, 2); /* The follower may log one error too. */
        world_check(w);
        world_free(w);
    }
}

static unsigned snapshot_lines;

static void count_snapshot_lines(void *arg, enum log_level level, const char *module,
                                 const char *text)
{
    world_quiet(arg, level, module, text);
    snapshot_lines += strstr(text, "rejected it") != NULL || strstr(text, "was dropped") != NULL ||
                      strstr(text, "was not written") != NULL;
}

/* A snapshot that a follower rejects because of a full disk is resent with backoff. It arrives soon
 * after there is space, or immediately if the follower restarts. */
static void test_rejected_snapshot_is_resent_with_backoff(void **state)
{
    (void)state;
    for (unsigned restart = 0; restart < 2; restart++) {
        struct world *w = world_new(47 + restart, 3);
        w->settings.snapshot_bytes = 64 * 1024;
        w->value_bytes = 2000;
        struct node *l, *away = start_with_lagging_follower(w, 200, &l);
        snapshot_lines = 0;
        log_set_sink(count_snapshot_lines, w);
        node_start(away);
        sim_set_disk_bytes(away->env, 1);
        sim_run(w->sim, 10000);
        assert_int_equal(away->restored_events, 0);
        assert_in_range(l->c->snapshot_state->transfers, 3, 6);
        assert_in_range(snapshot_lines, 2, 6);
        sim_set_disk_bytes(away->env, UINT64_C(1) << 40);
        if (restart == 1) {
            node_crash(away, SIM_KILL);
            node_start(away);
        }
        assert_true(sim_run_until(w->sim, restart == 1 ? 2000 : 10000, is_restored, away));
        world_check(w);
        world_free(w);
    }
}

static bool writes_snapshot(void *arg)
{
    return ((struct node *)arg)->c->snapshot_state->taking != NULL;
}
static bool writes_none(void *arg) { return !writes_snapshot(arg); }
static bool has_snapshot(void *arg) { return node_status(arg).snapshot_index > 0; }

/* A snapshot that failed on a full disk is retried after a delay, even if no new entries arrive. */
static void test_failed_snapshot_is_tried_again(void **state)
{
    (void)state;
    struct world *w = world_new(49, 1);
    struct error e = { 0 };
    w->settings.snapshot_bytes = 64 * 1024;
    w->value_bytes = 2000;
    world_start(w);
    world_propose(w, 2);
    struct node *n = world_leader(w);
    while (!writes_snapshot(n)) {
        if (world_may_propose(w)) {
            assert_int_equal(node_propose(n, &e), 0);
        }
        assert_true(sim_step(w->sim));
    }
    sim_set_disk_bytes(n->env, 1);
    assert_true(sim_run_until(w->sim, 1000, writes_none, n));
    assert_false(has_snapshot(n));
    sim_set_disk_bytes(n->env, UINT64_C(1) << 40);
    assert_false(sim_run_until(w->sim, 9000, writes_snapshot, n));
    assert_true(sim_run_until(w->sim, 2000, has_snapshot, n));
    world_check(w);
    world_free(w);
}

/* A purge shortens the log even if the newest snapshot already has the newest entry. */
static void test_purge_repeats_snapshot(void **state)
{
    (void)state;
    struct world *w = world_new(45, 3);
    world_start(w);
    world_propose(w, 10);
    struct node *l = world_leader(w);
    cluster_snapshot(l->c, on_nothing, NULL);
    sim_run(w->sim, 1000);
    const uint64_t index = l->c->log.snapshot_index;
    assert_true(index == node_status(l).last && l->c->log.first < index - 1);
    for (int i = 0; i < 100 && !cluster_purge(l->c, index - 1); i++) {
        sim_run(w->sim, 100);
    }
    assert_int_equal(l->c->log.snapshot_index, index);
    assert_int_equal(l->c->log.first, index);
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

/* Delivers a Raft message from `from` to `to` immediately, bypassing the simulated network. */
static void inject_message(struct node *from, struct node *to, const struct raft_message *m)
{
    struct transport_peer peer = { .node_id = from->c->raft.id,
                                   .cluster_id = node_status(from).cluster_id };
    struct buf frame = BUF_INIT;
    (void)snprintf(peer.address, sizeof peer.address, "%s", from->address);
    assert_int_equal(message_encode(m, &frame), 0);
    receive_raft(to->c, &peer, frame.data, frame.len);
    buf_free(&frame);
}

static void inject_rejection(struct node *from, struct node *to, uint64_t rejected)
{
    struct raft_message m = { .type = RAFT_APPEND_ENTRIES_RESULT };
    m.append_entries_result.version = 1;
    m.append_entries_result.term = node_status(to).term;
    m.append_entries_result.rejected = rejected;
    m.append_entries_result.last_log_index = rejected - 1;
    inject_message(from, to, &m);
}

/* A late rejection of an entry that the follower has since acknowledged does not stop replication
 * (lower-match-index.patch). */
static void test_late_rejection(void **state)
{
    (void)state;
    struct world *w = world_new(43, 3);
    world_start(w);
    world_propose(w, 5);
    world_check(w);
    struct node *l = world_wait_leader(w), *away = &w->nodes[l == &w->nodes[0]];
    raft_index match = 0;
    assert_int_equal(raft_match_index(&l->c->raft, away->c->raft.id, &match), 0);
    assert_int_equal(match, node_status(l).last);
    sim_isolate(w->sim, away->address);
    away->outside = true;
    /* The leader starts probing the follower, and drops the connection with its queued frames. */
    sim_run(w->sim, 12000);
    inject_rejection(away, l, match);
    world_propose(w, 2);
    sim_heal(w->sim);
    away->outside = false;
    world_check(w);
    world_free(w);
}

/* Delivers a heartbeat whose previous log index is `prev`. */
static void inject_heartbeat(struct node *from, struct node *to, uint64_t prev)
{
    struct raft_message m = { .type = RAFT_APPEND_ENTRIES };
    m.append_entries.version = 1;
    m.append_entries.term = node_status(from).term;
    m.append_entries.prev_log_index = prev;
    m.append_entries.prev_log_term = log_cache_term(&from->c->log, prev);
    m.append_entries.leader_commit = node_status(from).commit;
    inject_message(from, to, &m);
}

/* A follower accepts an AppendEntries that starts before its compacted log (invariant R3). This
 * includes the entry just before its log, whose term it no longer knows. */
static void test_append_from_before_the_log(void **state)
{
    (void)state;
    struct world *w = world_new(44, 3);
    w->settings.snapshot_bytes = 64 * 1024;
    w->value_bytes = 2000;
    world_start(w);
    world_propose(w, 10);
    struct node *l = world_leader(w), *f = &w->nodes[l == &w->nodes[0]];
    cluster_snapshot(f->c, on_nothing, NULL);
    sim_run(w->sim, 1000);
    uint64_t first = f->c->log.first;
    /* The log was compacted, but some entries before the snapshot were kept. */
    assert_in_range(first, 5, f->c->log.snapshot_index - 1);
    for (uint64_t back = 0; back < 4; back++) {
        f->c->raft.follower_state.match = 0; /* Only an accepted message raises it. */
        inject_heartbeat(l, f, first - back);
        assert_true(f->c->raft.follower_state.match > 0);
    }
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

static bool is_installing(void *n) { return ((struct node *)n)->c->installing; }

/* The leader may still be probing older entries when the follower begins to install a snapshot. */
static void test_old_heartbeat_during_install(void **state)
{
    (void)state;
    struct world *w = world_new(46, 3);
    w->settings.snapshot_bytes = 16 * 1024;
    w->value_bytes = 2000;
    world_start(w);
    world_propose(w, 3);
    struct node *l = world_leader(w), *f = &w->nodes[l == &w->nodes[0]];
    node_crash(f, SIM_KILL);
    world_propose(w, 60);
    node_start(f);
    assert_true(sim_run_until(w->sim, 10000, is_installing, f));
    const uint64_t term = node_status(l).term;
    const struct raft_message m = { .type = RAFT_APPEND_ENTRIES,
                                    .append_entries = { .term = term,
                                                        .prev_log_index = f->c->commit + 9,
                                                        .prev_log_term = term } };
    inject_message(l, f, &m);
    world_check(w);
    world_free(w);
}

/* An entry that was not built for the open batch never reaches the log. */
static void test_entry_for_another_batch_is_rejected(void **state)
{
    (void)state;
    struct world *w = world_new(23, 3);
    world_start(w);
    world_propose(w, 2);
    struct node *l = world_leader(w);
    struct error e = { 0 };
    uint64_t index, time_ms, last = node_status(l).last, digest = node_status(l).digest;
    struct buf entry = BUF_INIT;
    assert_int_equal(cluster_batch_open(l->c, &index, &time_ms, &e), 0);
    entry_begin(&entry, time_ms, 12345, 1);
    entry_end(&entry, 0);
    assert_int_equal(cluster_batch_propose(l->c, &entry, &e), ERR_INTERNAL);
    assert_int_equal(cluster_batch_open(l->c, &index, &time_ms, &e), 0);
    buf_put_str(&entry, "nonsense");
    assert_int_equal(cluster_batch_propose(l->c, &entry, &e), ERR_INTERNAL);
    assert_int_equal(cluster_batch_open(l->c, &index, &time_ms, &e), 0);
    cluster_batch_abandon(l->c);
    assert_true(node_status(l).last == last);
    assert_true(node_status(l).digest == digest);
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

static void on_vote(void *arg, int status)
{
    assert_int_equal(status, 0);
    *(bool *)arg = true;
}

static bool is_set(void *arg) { return *(bool *)arg; }

/* Two of three nodes elect a leader even if one has the newer log and the other has a much higher
 * term (pre-vote-term.patch). */
static void test_older_log_with_higher_term(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = world_new(seed, 3);
        world_start(w);
        world_propose(w, 3);
        struct node *l = world_wait_leader(w);
        struct node *old = l == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
        struct node *gone = l == &w->nodes[2] ? &w->nodes[1] : &w->nodes[2];
        gone = gone == old ? &w->nodes[2] : gone;
        uint64_t term = node_status(l).term;
        bool done = false;
        journal_set_vote(old->c->journal, term + 6, 0, on_vote, &done);
        assert_true(sim_run_until(w->sim, 1000, is_set, &done));
        node_crash(old, SIM_KILL);
        world_propose(w, 5);
        node_crash(gone, SIM_KILL);
        node_crash(l, SIM_KILL);
        node_start(l);
        node_start(old);
        world_propose(w, 3);
        assert_true(node_status(l).term > term + 6);
        assert_int_equal(node_status(l).role, ROLE_LEADER);
        node_start(gone);
        world_check(w);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_votes_before_messages),
        cmocka_unit_test(test_append_and_send_in_parallel),
        cmocka_unit_test(test_pipeline),
        cmocka_unit_test(test_old_echoes_prove_nothing),
        cmocka_unit_test(test_followers_apply_without_heartbeat),
        cmocka_unit_test(test_commit_notice_is_validated),
        cmocka_unit_test(test_truncated_appends_do_not_count),
        cmocka_unit_test(test_slow_snapshot_is_sent_once),
        cmocka_unit_test(test_heartbeats_go_on_during_a_transfer),
        cmocka_unit_test(test_newer_snapshot_while_one_is_sent),
        cmocka_unit_test(test_damaged_snapshot_is_rewritten),
        cmocka_unit_test(test_snapshot_on_a_slow_disk),
        cmocka_unit_test(test_rejected_snapshot_is_resent_with_backoff),
        cmocka_unit_test(test_failed_snapshot_is_tried_again),
        cmocka_unit_test(test_purge_repeats_snapshot),
        cmocka_unit_test(test_late_rejection),
        cmocka_unit_test(test_old_heartbeat_during_install),
        cmocka_unit_test(test_append_from_before_the_log),
        cmocka_unit_test(test_entry_for_another_batch_is_rejected),
        cmocka_unit_test(test_older_log_with_higher_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
