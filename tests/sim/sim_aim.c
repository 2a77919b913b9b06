/* Aims faults at the moments that sim_raft.h reports, which last only milliseconds. */
#include "cluster/core/core.h"
#include "sim_faults.h"
#include "sim_raft.h"

/* Long enough for the other side to elect a leader and to overwrite entries. */
#define CUT_MS_MAX 4000

/* Returns the node with the shortest log, which gets the most entries at once from a leader. */
static struct sim_node *furthest_behind(struct sim_world *w, const struct sim_node *but)
{
    struct sim_node *found = NULL;
    uint64_t shortest = UINT64_MAX;
    for (unsigned i = 0; i < w->count; i++) {
        struct sim_node *n = &w->nodes[i];
        if (n == but || n->env == NULL) {
            continue;
        }
        const uint64_t last = n->running ? log_cache_last(&n->cluster->log) : 0;
        if (last < shortest) {
            found = n;
            shortest = last;
        }
    }
    return found;
}

/* Leaves `n` with one companion. The reset loses what was on its way to the others. */
static void cut_off_pair(struct faults *f, struct sim_node *n)
{
    struct sim_world *w = f->w;
    struct sim_node *other = sim_rand(w->sim, 3) == 0 ? world_random(w) : furthest_behind(w, n);
    if (other == NULL || other->env == NULL) {
        return;
    }
    sim_heal(w->sim);
    for (unsigned i = 0; i < w->count; i++) {
        const struct sim_node *rest = &w->nodes[i];
        if (rest != n && rest != other) {
            sim_cut(w->sim, n->address, rest->address);
            sim_cut(w->sim, other->address, rest->address);
            sim_reset(w->sim, n->address, rest->address);
        }
    }
    world_resume(other);
    if (!other->running) {
        faults_start(f, other);
    }
    f->heal_ms = sim_now(w->sim) + 500 + sim_rand(w->sim, CUT_MS_MAX);
}

static void aim_at(struct faults *f, struct sim_node *n, bool is_configuration)
{
    struct sim *sim = f->w->sim;
    sim_count(sim, SIM_N_AIMED);
    switch (sim_rand(sim, is_configuration ? 9 : 6)) {
    case 0:
        sim_run(sim, sim_rand(sim, 15));
        world_crash(n, SIM_POWER_LOSS);
        break;
    case 1: world_pause(n); break;
    case 2:
        sim_isolate(sim, n->address);
        f->heal_ms = sim_now(sim) + sim_rand(sim, CUT_MS_MAX);
        break;
    case 3: faults_slow_disk(n); break;
    case 4: { /* The follower misses this change, and gets it together with the next one. */
        struct sim_node *other = world_random(f->w);
        world_crash(other, SIM_KILL);
        break;
    }
    default: cut_off_pair(f, n);
    }
}

void faults_aim(struct faults *f)
{
    struct sim_world *w = f->w;
    if (f->heal_ms != 0 && sim_now(w->sim) >= f->heal_ms) {
        f->heal_ms = 0;
        sim_heal(w->sim);
    }
    bool is_configuration;
    struct sim_node *n = sim_raft_take_moment(w->raft, &is_configuration);
    /* A fault causes further moments, such as elections. Aiming at all would allow no progress. */
    const unsigned percent = is_configuration ? f->p->aim_percent : f->p->aim_percent / 3;
    if (n != NULL && world_is_up(n) && f->heal_ms == 0 && sim_rand(w->sim, 100) < percent) {
        aim_at(f, n, is_configuration);
    }
}
