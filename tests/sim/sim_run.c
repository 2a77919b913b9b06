/* Runs the phases of one seed:
 *
 * 1. The nodes bootstrap a cluster, and clients send requests for several hundred steps, all under
 *    faults.
 * 2. For half of the seeds, only a majority is repaired. It must serve requests and keep its leader
 *    while the other nodes go on misbehaving.
 * 3. All nodes are repaired. Every request must get an outcome, every job must succeed, and all
 *    nodes must reach the same state.
 * 4. Some seeds run drills, after which step 3 is repeated.
 * 5. The history is checked.
 *
 * Steps 2 and 3 check liveness, so exceeding their limits in simulated time is a violation. The
 * limits grow with the election timeout. */
#include "sim_run.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "sim_faults.h"

/* A majority must serve requests this soon after the faults end. The limit allows for three failed
 * elections, a reconnect with backoff and the comparison of clocks. */
#define SERVE_MS_MAX         30000
/* Time limits for all open requests to finish, and for the nodes to reach the same state. */
#define FINISH_MS_MAX        120000
#define AGREE_MS_MAX         60000
/* Time limit for the remaining membership changes, each of which may take a minute. */
#define MEMBERS_MS_MAX       300000
/* The smallest snapshot threshold in log bytes. With it, a follower needs a snapshot after missing
 * a few requests. */
#define SNAPSHOT_BYTES_LEAST 8000

struct run {
    struct sim_world w;
    struct plan plan;
    struct faults faults;
    struct sim_clients *clients;
    struct totals *t;
};

#define ELECTION_MS 500

static uint64_t bound_ms(const struct run *r, uint64_t ms)
{
    const uint64_t election_ms = r->w.settings.election_timeout_ms;
    return election_ms > ELECTION_MS ? ms * election_ms / ELECTION_MS : ms;
}

static void run_faults(struct run *r)
{
    for (uint64_t i = 0; i < r->plan.steps; i++) {
        (void)sim_run_until(r->w.sim, 1 + sim_rand(r->w.sim, r->plan.step_ms), sim_raft_has_moment,
                            r->w.raft);
        clients_step(r->clients);
        faults_step(&r->faults);
    }
}

/* Cleans up nodes that failed from a fault just before the repair, and restarts them. */
static void restart_failed(struct run *r)
{
    world_reap_failed(&r->w);
    for (unsigned i = 0; i < r->w.count; i++) {
        if (!r->w.nodes[i].running && r->w.nodes[i].env != NULL) {
            world_start(&r->w.nodes[i]);
        }
    }
}

/* Runs until a new request is served. Reports a violation and returns false if that takes too
 * long. */
static bool run_until_served(struct run *r)
{
    uint64_t since = sim_now(r->w.sim), most = bound_ms(r, SERVE_MS_MAX);
    clients_resume(r->clients);
    while (!clients_served_since(r->clients, since)) {
        uint64_t now = sim_now(r->w.sim), waited = now - since;
        /* Allow more time if no request has reached a running node. About once in 30,000 seeds, the
         * clients happen to contact only a paused node. */
        if (waited > most * 4 ||
            (waited > most && clients_first_delivery_ms(r->clients, since) < now - most)) {
            world_violation(&r->w, "the cluster has been healthy for %u s but serves no requests",
                            (unsigned)(most / 1000));
            return false;
        }
        restart_failed(r);
        sim_run(r->w.sim, 20);
        clients_step(r->clients);
    }
    uint64_t took = sim_now(r->w.sim) - since;
    r->t->heals++;
    r->t->heal_ms_sum += took;
    r->t->heal_ms_max = took > r->t->heal_ms_max ? took : r->t->heal_ms_max;
    return true;
}

static bool heal_and_settle(struct run *r)
{
    faults_heal(&r->faults);
    if (!clients_full(r->clients) && !run_until_served(r)) {
        return false;
    }
    uint64_t since = sim_now(r->w.sim);
    while (!clients_finish(r->clients)) {
        if (sim_now(r->w.sim) - since > bound_ms(r, FINISH_MS_MAX)) {
            world_violation(&r->w,
                            "requests are still open minutes after all faults were repaired");
            return false;
        }
        restart_failed(r);
        sim_run(r->w.sim, 20);
    }
    while (!members_finished(&r->faults.members)) {
        if (sim_now(r->w.sim) - since > bound_ms(r, MEMBERS_MS_MAX)) {
            world_violation(
                &r->w, "a membership change is still running long after all faults were repaired");
            return false;
        }
        restart_failed(r);
        sim_run(r->w.sim, 50);
    }
    sim_run(r->w.sim, 5000); /* Let the short holds expire. */
    if (!sim_run_until(r->w.sim, bound_ms(r, FINISH_MS_MAX), sim_jobs_done, r->w.jobs)) {
        world_violation(&r->w, "jobs are still waiting minutes after all faults were repaired");
        return false;
    }
    if (!sim_run_until(r->w.sim, bound_ms(r, AGREE_MS_MAX), world_settled, &r->w)) {
        world_violation(&r->w, "the nodes do not reach the same state");
        return false;
    }
    return true;
}

/* Runs the drills that suit this seed. Returns false if the cluster does not recover from one. */
static bool run_drills(struct run *r)
{
    bool healthy = true, several = r->w.count > 2 && !r->plan.members;
    if (several && r->w.settings.snapshot_bytes == SNAPSHOT_BYTES_LEAST) {
        drill_slow_snapshot(&r->w, r->clients);
        healthy = heal_and_settle(r);
    }
    if (healthy && r->w.founders <= 2 && r->plan.members) {
        drill_sole_voter(&r->w, r->clients, &r->faults.members);
        healthy = heal_and_settle(r);
    }
    if (healthy && several && r->plan.bad_disks) {
        drill_flaky_reads(&r->w, r->clients);
        healthy = heal_and_settle(r);
    }
    if (healthy && several && r->plan.messages.replay_percent >= 20) {
        drill_late_rejection(&r->w, r->clients);
        healthy = heal_and_settle(r);
    }
    if (healthy && r->plan.images) {
        drill_put_back(&r->w, &r->faults.members, r->plan.members);
        healthy = heal_and_settle(r);
    }
    if (healthy && r->plan.images && r->plan.members) {
        drill_led_alone(&r->w, r->clients, &r->faults.members);
        healthy = heal_and_settle(r);
    }
    if (healthy && r->plan.chores && r->plan.disk_us != 0) {
        drill_handovers(&r->w);
        healthy = heal_and_settle(r);
    }
    if (healthy && several && r->plan.slow_disks) {
        drill_slow_election(&r->w);
        healthy = heal_and_settle(r);
    }
    if (healthy && several && r->plan.chores && r->plan.one_wrong_clock) {
        drill_wrong_clock(&r->w, r->clients);
        healthy = heal_and_settle(r);
    }
    return healthy;
}

/* Shortens the idle period for larger clusters. Its CPU cost grows with the number of node pairs,
 * and would otherwise dominate. */
static uint64_t quiet_ms_of(uint64_t ms, unsigned nodes)
{
    return nodes > 3 ? ms * 6 / (nodes * (nodes - 1)) : ms;
}

/* Runs the idle period, which exercises keepalives, durable marks and expiries, with occasional
 * requests and crashes. */
static void run_quiet(struct run *r)
{
    uint64_t end = sim_now(r->w.sim) + r->plan.quiet_ms;
    r->t->quiet_ms += r->plan.quiet_ms;
    while (sim_now(r->w.sim) < end) {
        sim_run(r->w.sim, 60000 + sim_rand(r->w.sim, 600000));
        clients_step(r->clients);
        sim_run(r->w.sim, 1000);
        clients_step(r->clients);
        if (sim_rand(r->w.sim, 4) == 0) {
            struct sim_node *n = world_random(&r->w);
            world_crash(n, sim_rand(r->w.sim, 2) == 0 ? SIM_KILL : SIM_POWER_LOSS);
        }
        restart_failed(r);
    }
}

static void collect(struct run *r)
{
    struct totals t = { 0 };
    t.seeds = 1;
    t.failed = r->w.violations > 0;
    t.by_nodes[r->w.founders] = 1;
    t.simulated_ms = t.ms_by_nodes[r->w.founders] = sim_now(r->w.sim);
    t.commits = r->w.commits;
    t.clients = clients_numbers(r->clients);
    t.money = sim_money_numbers(r->w.money);
    t.seasons = sim_seasons_numbers(r->w.seasons);
    t.jobs = sim_jobs_numbers(r->w.jobs);
    for (unsigned i = 0; i < SIM_COUNTS; i++) {
        t.counts[i] = sim_counted(r->w.sim, (enum sim_count)i);
    }
    for (unsigned i = 0; i < RARE_STATES; i++) {
        t.rare[i] = sim_raft_counted(r->w.raft, (enum rare_state)i);
    }
    for (unsigned i = 0; i < SIM_POINTS; i++) {
        t.passed[i] = sim_point_passed(r->w.sim, i);
        t.crashed[i] = sim_point_crashed(r->w.sim, i);
    }
    totals_add(r->t, &t);
}

uint64_t run_seed(uint64_t seed, const struct run_options *o, struct totals *t,
                  unsigned *violations)
{
    struct run r = { .plan = plan_of(seed), .t = t };
    int64_t live = mem_test_live();
    if (o->calm) { /* Disable all faults and membership changes. */
        r.plan = (struct plan){ .nodes = r.plan.nodes,
                                .clients = r.plan.clients,
                                .steps = r.plan.steps,
                                .step_ms = r.plan.step_ms,
                                .think_ms = r.plan.think_ms };
    }
    r.plan.nodes = o->nodes != 0 ? o->nodes : r.plan.nodes;
    r.plan.steps = o->steps != 0 ? o->steps : r.plan.steps;
    r.plan.quiet_ms = o->quiet_ms != 0 ? quiet_ms_of(o->quiet_ms, r.plan.nodes) : r.plan.quiet_ms;
    world_init(&r.w, seed, r.plan.nodes, r.plan.members ? 2 : 0, o->verbose);
    r.w.quiet = o->silent;
    r.w.settings.election_timeout_ms = o->election_ms;
    r.w.settings.snapshot_bytes = seed % 3 == 0   ? SNAPSHOT_BYTES_LEAST
                                  : seed % 3 == 1 ? 40000
                                                  : 400000;
    r.w.segment_bytes = seed % 2 == 0 ? 16384 : 256u << 10;
    r.clients = clients_new(&r.w, r.plan.clients, r.plan.think_ms);
    faults_begin(&r.faults, &r.w, &r.plan);
    run_faults(&r);
    /* A majority is enough only after bootstrapping, which needs all nodes. */
    bool majority_first =
        seed % 2 == 0 && r.w.commits > 0 && !r.plan.members && !clients_full(r.clients);
    bool healthy = !majority_first || minority_misbehaves(&r.faults, r.clients, bound_ms(&r, 1));
    if (healthy && heal_and_settle(&r)) {
        healthy = run_drills(&r);
        if (healthy && r.plan.quiet_ms > 0) {
            clients_resume(r.clients);
            run_quiet(&r);
            healthy = heal_and_settle(&r);
        }
        if (healthy) {
            clients_check(r.clients);
        }
    }
    if (r.w.violations > 0 && o->verbose) {
        world_describe(&r.w);
    }
    collect(&r);
    uint64_t hash = sim_trace_hash(r.w.sim);
    bool passed = r.w.violations == 0;
    world_free(&r.w);
    clients_free(r.clients);
    *violations = r.w.violations;
    if (passed && mem_test_live() != live) {
        (void)fprintf(stderr, "seed %llu: %lld blocks of memory leaked\n", (unsigned long long)seed,
                      (long long)(mem_test_live() - live));
        t->failed++;
        (*violations)++;
    }
    return hash;
}
