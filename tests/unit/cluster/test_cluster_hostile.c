/* Tests that a peer that knows the secret cannot stop a node or change the replicated state by
 * sending invalid frames. */

#include "cluster/core/peers.h"
#include "cluster/raft/driver.h"
#include "cluster/wire/raft_message.h"
#include "raftio/transport/transport.h"
#include "unit/cluster/member_fixture.h"

struct stranger {
    struct env *env;
    struct transport *t;
    uint64_t cluster_id;
    bool up, closed;
};

static uint64_t stranger_cluster_id(void *arg) { return ((struct stranger *)arg)->cluster_id; }

static int stranger_admit(void *arg, const struct transport_peer *peer, struct error *e)
{
    (void)arg;
    (void)peer;
    (void)e;
    return 0;
}

static void stranger_on_frame(void *arg, const struct transport_peer *peer,
                              enum transport_channel ch, const uint8_t *data, size_t len)
{
    (void)arg;
    (void)peer;
    (void)ch;
    (void)data;
    (void)len;
}

static void stranger_on_link(void *arg, const char *address, bool up,
                             const struct transport_peer *peer, const struct error *why)
{
    (void)address;
    (void)peer;
    (void)why;
    ((struct stranger *)arg)->up = up;
}

static void stranger_accept(void *arg, struct env_stream *stream)
{
    transport_accept(((struct stranger *)arg)->t, stream);
}

static bool is_up(void *arg) { return ((struct stranger *)arg)->up; }
static void on_closed(void *arg) { ((struct stranger *)arg)->closed = true; }
static bool is_closed(void *arg) { return ((struct stranger *)arg)->closed; }

static void stranger_start(struct world *w, struct stranger *s, uint64_t cluster_id)
{
    struct error e = { 0 };
    s->env = sim_env(w->sim, "z:1");
    s->cluster_id = cluster_id;
    struct transport_options o = { .secret = span_of("secret"),
                                   .node_id = 666,
                                   .address = "z:1",
                                   .version = 1,
                                   .feature_level = FEATURE_LEVEL,
                                   .cluster_id = stranger_cluster_id,
                                   .admit = stranger_admit,
                                   .frame = stranger_on_frame,
                                   .link = stranger_on_link,
                                   .arg = s };
    assert_int_equal(transport_new(s->env, &o, &s->t, &e), 0);
    sim_listen(s->env, stranger_accept, s);
    for (unsigned i = 0; i < w->count; i++) {
        transport_connect(s->t, w->nodes[i].address);
    }
    assert_true(sim_run_until(w->sim, 5000, is_up, s));
}

static void stranger_stop(struct world *w, struct stranger *s)
{
    sim_listen(s->env, NULL, NULL);
    transport_close(s->t, on_closed, s);
    assert_true(sim_run_until(w->sim, 5000, is_closed, s));
}

/* Appends a plausible random frame: a known kind followed by small, huge or random values. */
static void put_random_frame(struct world *w, struct buf *b)
{
    buf_put_u8(b, (uint8_t)sim_rand(w->sim, 16));
    uint64_t n = sim_rand(w->sim, 12);
    for (uint64_t i = 0; i < n; i++) {
        switch (sim_rand(w->sim, 5)) {
        case 0: buf_put_u64(b, sim_rand(w->sim, 10)); break;
        case 1: buf_put_u64(b, UINT64_MAX - sim_rand(w->sim, 3)); break;
        case 2: buf_put_u8(b, (uint8_t)sim_rand(w->sim, 256)); break;
        case 3: buf_put_str(b, "a:1"); break;
        default: buf_put_u64(b, sim_rand(w->sim, UINT64_MAX)); break;
        }
    }
}

/* Random frames on every channel are harmless, whether or not the sender has the cluster's ID. */
static void test_random_frames_are_harmless(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct world *w = world_new(seed, 3);
        struct stranger s = { 0 };
        world_start(w);
        world_propose(w, 5);
        stranger_start(w, &s, seed % 2 ? node_status(&w->nodes[0]).cluster_id : 0);
        for (int i = 0; i < 3000; i++) {
            struct buf b = BUF_INIT;
            put_random_frame(w, &b);
            enum transport_channel ch = (enum transport_channel)(1 + sim_rand(w->sim, 3));
            (void)transport_send(s.t, w->nodes[sim_rand(w->sim, 3)].address, ch, &b);
            if (i % 50 == 0) {
                sim_run(w->sim, 5);
            }
        }
        for (unsigned i = 0; i < 3; i++) {
            assert_false(w->nodes[i].fatal);
        }
        world_propose(w, 5);
        world_check(w);
        stranger_stop(w, &s);
        world_free(w);
    }
}

static void send_words(struct stranger *s, const char *to, enum wire_kind kind, unsigned n,
                       uint64_t a, uint64_t b, uint64_t c)
{
    struct buf f = BUF_INIT;
    wire_put_words(&f, kind, n, a, b, c);
    (void)transport_send(s->t, to, CHANNEL_CLUSTER, &f);
}

/* Well-formed frames from a non-member are ignored, including echoes, digests, clock samples,
 * snapshots and bootstrap frames. */
static void test_frames_from_non_member_are_ignored(void **state)
{
    (void)state;
    struct world *w = world_new(31, 3);
    struct stranger s = { 0 };
    world_start(w);
    world_propose(w, 5);
    uint64_t id = node_status(&w->nodes[0]).cluster_id;
    stranger_start(w, &s, id);
    sim_run(w->sim, 200);
    uint64_t term = node_status(world_leader(w)).term;
    for (unsigned i = 0; i < 3; i++) {
        const char *to = w->nodes[i].address;
        send_words(&s, to, WIRE_DIGEST_REQUEST, 2, node_status(&w->nodes[i]).applied, 1, 0);
        send_words(&s, to, WIRE_DIGEST, 2, node_status(&w->nodes[i]).applied, 1, 0);
        send_words(&s, to, WIRE_ECHO, 2, term, 1, 0);
        send_words(&s, to, WIRE_CLOCK, 1, 1, 0, 0);
        send_words(&s, to, WIRE_PROMISE_REQUEST, 1, 77, 0, 0);
        send_words(&s, to, WIRE_PROMISE, 1, id, 0, 0);
        send_words(&s, to, WIRE_SNAP_ACK, 3, 1, 0, SNAP_DONE);
        struct wire_snapshot snap = { .transfer = 1,
                                      .raft_term = UINT64_MAX,
                                      .index = 1000000,
                                      .term = 1,
                                      .bytes = 1,
                                      .meta = span_of("no header") };
        struct buf b = BUF_INIT;
        wire_put_snapshot(&b, &snap);
        (void)transport_send(s.t, to, CHANNEL_CLUSTER, &b);
    }
    sim_run(w->sim, 3000);
    for (unsigned i = 0; i < 3; i++) {
        assert_false(w->nodes[i].fatal);
        assert_true(node_status(&w->nodes[i]).cluster_id == id);
        assert_int_equal(node_status(&w->nodes[i]).members_count, 3);
    }
    assert_true(node_status(world_leader(w)).term == term);
    world_propose(w, 5);
    world_check(w);
    stranger_stop(w, &s);
    world_free(w);
}

/* A clock sample that is large enough to overflow is ignored, and the previous sample stays in
 * effect. */
static void test_impossible_clock(void **state)
{
    (void)state;
    static const uint64_t bad[] = { UINT64_MAX, UINT64_C(1) << 63, INT64_MAX, UINT64_C(1) << 62,
                                    INT64_MAX / 4 + 1 };
    struct world *w = world_new(32, 3);
    world_start(w);
    world_propose(w, 2);
    sim_run(w->sim, 3000);
    struct node *l = world_wait_leader(w);
    struct cluster_peer *p = peer_find(l->c, w->nodes[l == &w->nodes[0]].address);
    int64_t before = clock_offset(l->c, p);
    for (unsigned i = 0; i < sizeof bad / sizeof *bad; i++) {
        clock_on_sample(l->c, p, bad[i]);
        assert_true(clock_offset(l->c, p) == before);
    }
    sim_run(w->sim, 3000);
    world_propose(w, 2);
    world_check(w);
    world_free(w);
}

/* Gives `to` a Raft message as if the transport had received it from `from`. */
static void deliver(struct node *from, struct node *to, struct raft_message m)
{
    struct transport_peer peer = { .node_id = from->c->identity.node_id,
                                   .cluster_id = from->c->identity.cluster_id };
    struct buf b = BUF_INIT;
    (void)snprintf(peer.address, sizeof peer.address, "%s", from->address);
    assert_int_equal(message_encode(&m, &b), 0);
    receive_raft(to->c, &peer, b.data, b.len);
    buf_free(&b);
}

/* A second leader in one term proves that a voter has forgotten its vote. */
static void test_second_leader_of_a_term(void **state)
{
    (void)state;
    struct world *w = start_members(34, 3, 3);
    struct node *leader = world_leader(w);
    const struct raft_message m = { .type = RAFT_APPEND_ENTRIES,
                                    .append_entries = { .term = node_status(leader).term } };
    deliver(follower(w), leader, m);
    sim_run(w->sim, 100);
    assert_int_equal(leader->role, ROLE_QUARANTINED);
    leader->outside = true;
    world_propose(w, 2);
    world_free(w);
}

static bool is_candidate(void *n) { return ((struct node *)n)->c->raft.state == RAFT_CANDIDATE; }

/* A granted pre-vote counts only for the term that the candidate has asked about. */
static void test_pre_vote_for_another_term(void **state)
{
    (void)state;
    struct world *w = start_members(36, 3, 3);
    struct node *leader = world_leader(w), *f = follower(w);
    const uint64_t term = node_status(f).term;
    sim_isolate(w->sim, f->address);
    assert_true(sim_run_until(w->sim, 2000, is_candidate, f));
    struct raft_message m = { .type = RAFT_REQUEST_VOTE_RESULT,
                              .request_vote_result = { .version = 2,
                                                       .term = term + 2,
                                                       .vote_granted = true,
                                                       .pre_vote = true } };
    deliver(leader, f, m);
    m.request_vote_result.term = term;
    deliver(leader, f, m);
    assert_int_equal(node_status(f).term, term);
    world_free(w);
}

/* A late heartbeat does not make the follower forget which of its entries are committed. */
static void test_contradiction_after_late_heartbeat(void **state)
{
    (void)state;
    struct world *w = start_members(35, 3, 3);
    struct node *leader = world_leader(w), *f = follower(w);
    const uint64_t term = node_status(leader).term, last = node_status(f).applied;
    uint64_t payload = 0;
    struct raft_entry entry = { .term = term + 1,
                                .type = RAFT_BARRIER,
                                .buf = { &payload, sizeof payload } };
    struct raft_message m = { .type = RAFT_APPEND_ENTRIES,
                              .append_entries = { .term = term,
                                                  .prev_log_index = last - 1,
                                                  .prev_log_term = term,
                                                  .leader_commit = last + 1 } };
    deliver(leader, f, m);
    m.append_entries.term++;
    m.append_entries.entries = &entry;
    m.append_entries.n_entries = 1;
    deliver(leader, f, m);
    assert_true(is_quarantined(f->c));
    world_free(w);
}

/* A member's message is dropped if it claims a term that no election can have reached. */
static void test_impossible_terms(void **state)
{
    (void)state;
    struct world *w = start_members(33, 3, 3);
    struct node *leader = world_leader(w), *other = follower(w);
    uint64_t term = node_status(leader).term;
    uint64_t last = log_cache_last(&leader->c->log), payload = 0;
    struct raft_entry entry = { .term = term,
                                .type = RAFT_BARRIER,
                                .buf = { &payload, sizeof payload } };
    struct raft_message m = { .type = RAFT_APPEND_ENTRIES,
                              .append_entries = { .term = term + (UINT64_C(1) << 40),
                                                  .prev_log_index = last,
                                                  .prev_log_term = term,
                                                  .entries = &entry,
                                                  .n_entries = 1 } };
    deliver(other, leader, m);
    deliver(leader, other, m);
    world_propose(w, 2);
    world_check(w);
    assert_ptr_equal(world_leader(w), leader);
    assert_true(node_status(leader).term == term && node_status(other).term == term);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_frames_are_harmless),
        cmocka_unit_test(test_frames_from_non_member_are_ignored),
        cmocka_unit_test(test_impossible_clock),
        cmocka_unit_test(test_second_leader_of_a_term),
        cmocka_unit_test(test_contradiction_after_late_heartbeat),
        cmocka_unit_test(test_pre_vote_for_another_term),
        cmocka_unit_test(test_impossible_terms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
