/* The drills for an operator's chores: handing over, failing over on slow disks, stopping beside a
 * wrong clock, and putting a node back from an image. Nothing else goes wrong meanwhile, so a
 * failure has no other cause. */
#include <inttypes.h>

#include "cluster/core/peers.h"
#include "sim_batches.h"
#include "sim_faults.h"
#include "sim_raft.h"

#define HANDOVERS        3
#define HANDOVER_DISK_US 5000
#define SETTLE_MS_MAX    60000
/* Longer than a clock's sample stays fresh. */
#define TWO_CLOCKS_MS    15000
#define GIVE_WAY_MS      5000

/* Three elections and a first commit, with writes of two seconds. */
#define SLOW_ELECTION_MS_MAX 40000
#define SLOW_LEADER_MS       10000

static void on_nothing(void *arg, int status) { (void)arg, (void)status; }

static struct sim_node *random_follower(struct sim_world *w, const struct sim_node *leader)
{
    struct sim_node *n;
    do {
        n = world_random(w);
    } while (n == leader || !world_is_member(w, n));
    return n;
}

static struct sim_node *settled_leader(struct sim_world *w, unsigned voters)
{
    if (!sim_run_until(w->sim, SETTLE_MS_MAX, world_settled, w)) {
        return NULL; /* The final checks report it. */
    }
    struct sim_node *leader = world_leader(w);
    return voters_count(leader->cluster) >= voters ? leader : NULL;
}

/* ---- Handing over ---------------------------------------------------------------------------- */

struct handover {
    struct sim_world *w;
    uint64_t term;
    bool is_done;
    uint64_t end_ms; /* When a successor was first ready, which may be long before a node exits. */
};

static bool has_successor(void *arg)
{
    struct handover *h = arg;
    if (!h->is_done) {
        const struct sim_node *leader = world_leader(h->w);
        h->is_done = leader != NULL && leader->cluster->raft.current_term > h->term;
        h->end_ms = sim_now(h->w->sim);
    }
    return h->is_done;
}

static void hand_over(struct sim_world *w, struct sim_node *leader)
{
    struct sim_node *sender = sim_rand(w->sim, 2) == 0 ? leader : random_follower(w, leader);
    for (unsigned ms = 0; ms < 20; ms++) {
        sim_batches_send(w->batches, sender, 2);
        sim_run(w->sim, 1);
    }
    struct handover h = { .w = w, .term = leader->cluster->raft.current_term };
    const uint64_t start_ms = sim_now(w->sim), limit_ms = leader->cluster->election_ms;
    switch (sim_rand(w->sim, 3)) {
    case 0: cluster_transfer(leader->cluster, "", on_nothing, NULL); break;
    case 1: cluster_drain(leader->cluster, true); break;
    default:
        if (voters_count(leader->cluster) > 2) {
            world_stop_watching(leader, has_successor, &h);
        } else {
            cluster_transfer(leader->cluster, "", on_nothing, NULL);
        }
    }
    if (sender->running) {
        sim_batches_send(w->batches, sender, 2);
    }
    (void)sim_run_until(w->sim, SETTLE_MS_MAX, has_successor, &h);
    if (!h.is_done || h.end_ms - start_ms >= limit_ms) {
        world_violation(w, "%s takes %" PRIu64 " ms to hand over in a healthy cluster",
                        leader->address, h.end_ms - start_ms);
    }
    if (leader->running) {
        cluster_drain(leader->cluster, false);
    } else {
        world_start(leader);
    }
}

void drill_handovers(struct sim_world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        sim_set_disk_latency(w->sim, w->nodes[i].address, HANDOVER_DISK_US);
    }
    for (unsigned i = 0; i < HANDOVERS; i++) {
        sim_run(w->sim, 3000); /* For the connections and the status reports of a restarted node. */
        struct sim_node *leader = settled_leader(w, 2);
        if (leader != NULL) {
            hand_over(w, leader);
        }
    }
}

/* ---- An election on slow disks --------------------------------------------------------------- */

void drill_slow_election(struct sim_world *w)
{
    struct sim_node *leader = settled_leader(w, w->count);
    if (leader == NULL) {
        return;
    }
    struct handover h = { .w = w, .term = leader->cluster->raft.current_term };
    const uint64_t limit_ms = SLOW_ELECTION_MS_MAX + 10 * (uint64_t)leader->cluster->election_ms;
    world_crash(leader, SIM_KILL);
    while (world_running(w) > w->count / 2 + 1) {
        struct sim_node *n = world_random(w);
        if (n->running) {
            world_crash(n, SIM_KILL);
        }
    }
    for (unsigned i = 0; i < w->count; i++) {
        const uint64_t latency_us = VERY_SLOW_DISK_US >> sim_rand(w->sim, 3);
        sim_set_disk_latency(w->sim, w->nodes[i].address,
                             sim_rand(w->sim, 3) == 0 ? 0 : latency_us);
    }
    if (!sim_run_until(w->sim, limit_ms, has_successor, &h)) {
        world_violation(w, "a majority with slow disks elects no leader");
        return;
    }
    leader = world_leader(w);
    h.term = leader->cluster->raft.current_term;
    sim_run(w->sim, SLOW_LEADER_MS);
    if (world_leader(w) != leader || leader->cluster->raft.current_term != h.term) {
        world_violation(w, "a majority with slow disks loses its leader");
    }
}

/* ---- A wrong clock --------------------------------------------------------------------------- */

/* The stopped node's clock is no longer heard, so the other nodes must remember which is wrong. */
static void offer_lead(struct sim_world *w, const struct sim_node *wrong)
{
    const struct sim_node *leader = world_leader(w);
    if (leader == NULL || leader == wrong) {
        return;
    }
    cluster_transfer(leader->cluster, wrong->address, on_nothing, NULL);
    sim_run(w->sim, GIVE_WAY_MS);
    if (world_leader(w) == wrong) {
        world_violation(w, "%s goes on leading with a wrong clock", wrong->address);
    }
}

void drill_wrong_clock(struct sim_world *w, struct sim_clients *clients)
{
    struct sim_node *leader = settled_leader(w, 3), *wrong = NULL;
    if (leader == NULL || clients_full(clients)) {
        return;
    }
    for (unsigned i = 0; i < w->count; i++) {
        wrong = w->nodes[i].had_wrong_clock ? &w->nodes[i] : wrong;
    }
    wrong = wrong != NULL ? wrong : random_follower(w, leader);
    sim_run(w->sim, 3000); /* Every node has heard every clock. */
    world_set_clock(wrong, sim_rand(w->sim, 2) == 0 ? CLOCK_WRONG_MS : -CLOCK_WRONG_MS);
    sim_run(w->sim, 3000);
    if ((leader = settled_leader(w, 3)) == NULL) {
        return;
    }
    const uint64_t term = sim_raft_term(w->raft), start_ms = sim_now(w->sim);
    const uint64_t chore = sim_rand(w->sim, 3);
    if (chore < 2 && voters_count(leader->cluster) == 3) {
        sim_raft_count(w->raft, RARE_TWO_CLOCKS);
    }
    if (chore == 0) {
        world_stop(leader);
    } else if (chore == 1) {
        world_crash(leader, SIM_POWER_LOSS);
    }
    for (unsigned i = 0; chore == 2 && i < w->count; i++) {
        if (&w->nodes[i] != wrong && &w->nodes[i] != leader && w->nodes[i].running) {
            cluster_drain(w->nodes[i].cluster, true);
        }
    }
    if (chore == 2) {
        sim_run(w->sim, 1000); /* Until the leader has the others' reports. */
        cluster_drain(leader->cluster, true);
    }
    clients_resume(clients);
    while (sim_now(w->sim) - start_ms < TWO_CLOCKS_MS) {
        clients_step(clients);
        sim_run(w->sim, 50);
    }
    /* After a crash, votes may split, and the wrong clock may win before it gives way. */
    const uint64_t terms = sim_raft_term(w->raft) - term, allowed[] = { 1, 6, 0 };
    if (terms > allowed[chore] ||
        (w->settings.election_timeout_ms == 0 && world_leader(w) == wrong)) {
        world_violation(w, "with a wrong clock at %s, a chore has caused %" PRIu64 " elections",
                        wrong->address, terms);
    }
    if (w->settings.election_timeout_ms == 0 && chore < 2) {
        offer_lead(w, wrong);
    }
}

/* ---- Putting back ---------------------------------------------------------------------------- */

static void put_back(struct sim_world *w, struct sim_node *n)
{
    world_crash(n, SIM_KILL);
    /* The others may go on meanwhile, and compact their logs. */
    for (uint64_t rounds = sim_rand(w->sim, 2) * sim_rand(w->sim, 30); rounds > 0; rounds--) {
        struct sim_node *leader = world_leader(w);
        if (leader != NULL) {
            sim_batches_send(w->batches, leader, 10);
        }
        sim_run(w->sim, 100);
    }
    sim_put_back(w->sim, n->address);
    for (unsigned i = 0; i < w->count; i++) { /* The profile is the current one. */
        n->list[i] = w->nodes[i].address;
    }
    world_start(n);
    const struct sim_node *leader = world_leader(w);
    if (n->running && voters_count(n->cluster) == 1 && is_voter(n->cluster, n->cluster->raft.id)) {
        sim_raft_count(w->raft, RARE_PUT_BACK_ALONE);
    }
    if (n->running && leader != NULL &&
        log_cache_last(&n->cluster->log) + 1 < leader->cluster->log.first) {
        sim_raft_count(w->raft, RARE_PUT_BACK_COMPACTED);
    }
}

void drill_put_back(struct sim_world *w, struct members *m, bool members_change)
{
    if (members_change) {
        members_grow(m);
    }
    const struct sim_node *leader = settled_leader(w, 3);
    if (leader == NULL || m->running_change) {
        return;
    }
    /* Two nodes can be the majority of a membership that they both remember, also if one of them
     * has since been removed. */
    unsigned left = members_change ? 1 : (voters_count(leader->cluster) - 1) / 2;
    if (members_change) {
        members_wipe_outsiders(w);
    }
    for (unsigned i = 0; i < w->count && left > 0; i++) {
        struct sim_node *n = &w->nodes[i];
        if (sim_has_image(w->sim, n->address) && world_is_member(w, n)) {
            left--;
            put_back(w, n);
        }
    }
}
