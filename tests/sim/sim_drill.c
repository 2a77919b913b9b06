/* Implements the drills. The slow snapshot drill inspects the leader's internal counters, and the
 * others rely on the checks at the end of the run. */

#include "cluster/snapshot/snapshot_state.h"
#include "sim_faults.h"

/* The drill is skipped if the log is not compacted past the follower within this time. */
#define CUT_MS_MAX         60000
#define BACK_MS_MAX        60000
#define SLOW_MIN_US        100000
#define SLOW_MAX_US        200000
#define FAST_MIN_US        30
#define FAST_MAX_US        800
/* Limit on repeated snapshot requests. A late response or a timeout may cause a few, whereas
 * without the workaround there would be about twenty. */
#define EXTRA_REQUESTS_MAX 3
/* Number of power losses of the sole voter, and time limit for a membership change. */
#define POWER_LOSSES       6
#define CHANGE_MS_MAX      90000
#define MARKED_MS          3000
#define FLAKY_STARTS       4
#define GARBLE_PPM         100000
/* Maximum delay of replayed rejections. It is several times as long as a leader takes to start
 * probing a silent follower. */
#define LATE_MS_MAX        8000

static bool is_compacted_past(const struct sim_world *w, uint64_t index)
{
    const struct sim_node *l = world_leader((struct sim_world *)w);
    return l != NULL && l->cluster->log.first > index + 1;
}

static bool push_log_past(struct sim_world *w, struct sim_clients *clients, uint64_t index)
{
    uint64_t since = sim_now(w->sim);
    clients_resume(clients);
    while (!is_compacted_past(w, index) && !clients_full(clients) &&
           sim_now(w->sim) - since < CUT_MS_MAX) {
        clients_step(clients);
        sim_run(w->sim, 20);
    }
    while (!clients_finish(clients) && sim_now(w->sim) - since < 2 * CUT_MS_MAX) {
        sim_run(w->sim, 20);
    }
    return is_compacted_past(w, index);
}

void drill_slow_snapshot(struct sim_world *w, struct sim_clients *clients)
{
    struct sim_node *l = world_leader(w);
    if (l == NULL) {
        return;
    }
    struct sim_node *away = l == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
    uint64_t index = log_cache_last(&away->cluster->log);
    uint64_t offline_ms = sim_now(w->sim) + l->cluster->election_ms;
    world_crash(away, SIM_KILL);
    bool cut = push_log_past(w, clients, index);
    /* Until libraft takes a silent follower to be offline, it asks again at every heartbeat. The
     * drill counts only the requests that the follower's rejections cause. */
    if (sim_now(w->sim) < offline_ms) {
        sim_run(w->sim, offline_ms - sim_now(w->sim));
    }
    l = world_leader(w);
    uint64_t term = l != NULL ? l->cluster->raft.current_term : 0;
    uint64_t repeated = l != NULL ? l->cluster->snapshot_state->repeated_requests : 0;
    sim_set_job_latency(w->sim, SLOW_MIN_US, SLOW_MAX_US);
    world_start(away);
    /* The final checks report it if the cluster does not settle. */
    (void)sim_run_until(w->sim, BACK_MS_MAX, world_settled, w);
    sim_set_job_latency(w->sim, FAST_MIN_US, FAST_MAX_US);
    if (!cut || l == NULL || world_leader(w) != l || l->cluster->raft.current_term != term) {
        return;
    }
    repeated = l->cluster->snapshot_state->repeated_requests - repeated;
    if (repeated > EXTRA_REQUESTS_MAX) {
        world_violation(w, "libraft on %s asked %llu times for a snapshot that was being sent",
                        l->address, (unsigned long long)repeated);
    }
}

/* Returns the number of members that the leader knows, or 0 without a leader. Sets *all_vote to
 * whether all are voters. */
static size_t members_of(struct sim_world *w, bool *all_vote)
{
    struct cluster_status s;
    const struct sim_node *l = world_leader(w);
    if (l == NULL) {
        return 0;
    }
    cluster_status(l->cluster, &s);
    *all_vote = true;
    for (size_t i = 0; i < s.members_count; i++) {
        *all_vote = *all_vote && s.members[i].voter;
    }
    return s.members_count;
}

/* Removes members until one is left. Returns false if that takes too long. */
static bool shrink_to_one(struct sim_world *w, struct members *m)
{
    uint64_t since = sim_now(w->sim);
    bool vote;
    while (m->running_change || members_of(w, &vote) != 1) {
        if (sim_now(w->sim) - since > CHANGE_MS_MAX) {
            return false;
        }
        if (!m->running_change) {
            (void)members_request_remove(m);
        }
        members_step(m, false);
        sim_run(w->sim, 20);
    }
    return true;
}

/* Waits until the cluster has a second member, and returns true if it is still a learner. */
static bool wait_for_learner(struct sim_world *w, struct members *m)
{
    uint64_t since = sim_now(w->sim);
    bool vote = true;
    while (m->running_change && sim_now(w->sim) - since < CHANGE_MS_MAX) {
        if (members_of(w, &vote) == 2) {
            return !vote;
        }
        members_step(m, false);
        sim_run(w->sim, 1);
    }
    return false;
}

void drill_sole_voter(struct sim_world *w, struct sim_clients *clients, struct members *m)
{
    if (clients_full(clients) || !shrink_to_one(w, m)) {
        return;
    }
    struct sim_node *sole = world_leader(w);
    clients_resume(clients);
    bool requested = members_request_add(m);
    for (int i = 0; requested && i < POWER_LOSSES && wait_for_learner(w, m); i++) {
        sim_set_job_latency(w->sim, SLOW_MIN_US, SLOW_MAX_US);
        for (uint64_t k = 1 + sim_rand(w->sim, 40); k > 0; k--) {
            clients_step(clients);
            members_step(m, false);
            sim_run(w->sim, 10);
        }
        world_crash(sole, SIM_POWER_LOSS);
        sim_set_job_latency(w->sim, FAST_MIN_US, FAST_MAX_US);
        world_start(sole);
    }
}

static void run_clients(struct sim_world *w, struct sim_clients *clients, unsigned turns)
{
    clients_resume(clients);
    while (turns-- > 0) {
        clients_step(clients);
        sim_run(w->sim, 20);
    }
}

/* Waits until the node has been idle long enough for its durable mark to reach the end of its
 * log. */
static void wait_for_mark(struct sim_world *w, const struct sim_node *n)
{
    uint64_t last;
    do {
        last = log_cache_last(&n->cluster->log);
        sim_run(w->sim, MARKED_MS);
    } while (log_cache_last(&n->cluster->log) != last);
}

void drill_flaky_reads(struct sim_world *w, struct sim_clients *clients)
{
    struct sim_node *n = world_random(w);
    wait_for_mark(w, n);
    sim_set_disk_rates(n->env,
                       &(struct sim_disk_rates){ .garble_ppm = GARBLE_PPM, .marked = true });
    world_crash(n, SIM_KILL);
    for (int i = 0; i < FLAKY_STARTS && !n->running; i++) {
        world_start(n);
    }
    run_clients(w, clients, 50);
    world_crash(n, SIM_KILL);
}

void drill_late_rejection(struct sim_world *w, struct sim_clients *clients)
{
    struct sim_node *away = world_leader(w) == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
    world_crash(away, SIM_KILL);
    run_clients(w, clients, 5);
    world_start(away);
    sim_set_messages(w->sim,
                     &(struct sim_messages){ .replay_percent = 100, .delay_max_ms = LATE_MS_MAX });
    (void)sim_run_until(w->sim, BACK_MS_MAX, world_settled, w);
    sim_run(w->sim, 20); /* Let the follower's acknowledgement arrive. */
    sim_set_messages(w->sim, &(struct sim_messages){ 0 });
    world_crash(away, SIM_KILL);
    sim_run(w->sim, LATE_MS_MAX);
    run_clients(w, clients, 5);
}
