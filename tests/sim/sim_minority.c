/* Demands progress of a healthy majority while the other nodes go on misbehaving. */
#include "cluster/core/core.h"
#include "sim_faults.h"
#include "sim_raft.h"

#define MISBEHAVE_MS 20000
#define STEP_MS      20
/* The longest time without a commit. It allows for three failed elections, a reconnect with backoff
 * and the comparison of clocks. */
#define STALL_MS_MAX 30000

struct minority {
    struct faults *f;
    struct sim_node *nodes[WORLD_NODES_MAX];
    unsigned count;
    bool has[WORLD_NODES_MAX];
};

static void on_nothing(void *arg, int status) { (void)arg, (void)status; }

static bool is_healthy(const struct minority *m, const struct sim_node *n)
{
    return !m->has[n - m->f->w->nodes];
}

static struct sim_node *random_healthy(const struct minority *m)
{
    struct sim_node *n;
    do {
        n = world_random(m->f->w);
    } while (!is_healthy(m, n));
    return n;
}

static void misbehave(const struct minority *m, struct sim_node *n)
{
    struct sim *sim = m->f->w->sim;
    const char *other = random_healthy(m)->address;
    switch (sim_rand(sim, 12)) {
    case 0: world_crash(n, sim_rand(sim, 2) == 0 ? SIM_KILL : SIM_POWER_LOSS); break;
    case 1: world_pause(n); break;
    case 2: faults_slow_disk(n); break;
    case 3: sim_block(sim, other, n->address, true); break;
    case 4: sim_block(sim, n->address, other, true); break;
    case 5: sim_isolate(sim, n->address); break;
    case 6: sim_reset(sim, n->address, other); break;
    case 7:
    case 8: sim_heal(sim); break;
    default:
        world_resume(n);
        if (!n->running) {
            world_start(n);
        }
    }
}

/* Hands leadership to a node whose disk cannot store a vote before the election times out. */
static void make_slow_candidate(struct minority *m)
{
    struct sim_world *w = m->f->w;
    struct sim_node *n = m->nodes[0];
    faults_repair(m->f, n);
    if (sim_run_until(w->sim, STALL_MS_MAX, world_settled, w)) {
        sim_set_disk_latency(w->sim, n->address, 5000 * (uint64_t)n->cluster->election_ms);
        cluster_transfer(world_leader(w)->cluster, n->address, on_nothing, NULL);
    }
}

static void choose(struct minority *m)
{
    struct sim_world *w = m->f->w;
    const unsigned first = (unsigned)sim_rand(w->sim, w->count), majority = w->count / 2 + 1;
    faults_calm_network(m->f);
    world_reap_failed(w);
    for (unsigned i = 0; i < w->count; i++) {
        struct sim_node *n = &w->nodes[(first + i) % w->count];
        if (i < majority) {
            faults_repair(m->f, n);
        } else {
            m->has[n - w->nodes] = true;
            m->nodes[m->count++] = n;
        }
    }
}

bool minority_misbehaves(struct faults *f, struct sim_clients *clients, uint64_t slowness)
{
    struct sim_world *w = f->w;
    struct minority m = { .f = f };
    choose(&m);
    const bool is_restless = m.count > 0 && sim_rand(w->sim, 3) != 0;
    if (m.count > 0 && !is_restless) {
        make_slow_candidate(&m);
    }
    const uint64_t start_ms = sim_now(w->sim);
    uint64_t commits = w->commits, commit_ms = start_ms, term = 0;
    unsigned depositions = 0;
    clients_resume(clients);
    while (!clients_full(clients) && (sim_now(w->sim) - start_ms < MISBEHAVE_MS * slowness ||
                                      !clients_served_since(clients, start_ms) || term == 0)) {
        sim_run(w->sim, STEP_MS * slowness);
        clients_step(clients);
        world_reap_failed(w);
        for (unsigned i = 0; i < w->count; i++) { /* A fault may have hit just before the repair. */
            if (is_healthy(&m, &w->nodes[i]) && !w->nodes[i].running) {
                world_start(&w->nodes[i]);
            }
        }
        if (is_restless && sim_rand(w->sim, 20) == 0) {
            misbehave(&m, m.nodes[sim_rand(w->sim, m.count)]);
        }
        struct sim_node *leader = world_leader(w);
        if (leader != NULL && !is_healthy(&m, leader)) {
            cluster_transfer(leader->cluster, random_healthy(&m)->address, on_nothing, NULL);
        } else if (leader != NULL && leader->cluster->raft.current_term != term &&
                   clients_served_since(clients, start_ms)) {
            /* A leader that has not served yet may have lost its majority before the repair. */
            depositions += term != 0;
            term = leader->cluster->raft.current_term;
        }
        if (w->commits != commits) {
            commits = w->commits;
            commit_ms = sim_now(w->sim);
        }
        const uint64_t limit_ms = STALL_MS_MAX * slowness;
        if (sim_now(w->sim) - commit_ms > limit_ms || sim_now(w->sim) - start_ms > 4 * limit_ms) {
            world_violation(w, "a majority is healthy, but has no leader of its own that commits");
            return false;
        }
    }
    /* Each node of the minority may bring a higher term along, and may use one earlier pre-vote. */
    if (depositions > 2 * m.count) {
        world_violation(w, "a misbehaving minority has deposed a healthy leader %u times",
                        depositions);
    }
    if (m.count > 0) {
        sim_raft_count(w->raft, RARE_STEADY_LEADER);
    }
    return true;
}
