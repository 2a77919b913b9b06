/* Runs one seed from bootstrapping to the final checks, and adds up statistics across seeds. */
#ifndef USHER_TESTS_SIM_SIM_RUN_H
#define USHER_TESTS_SIM_SIM_RUN_H

#include "sim_clients.h"
#include "sim_faults.h"
#include "sim_jobs.h"
#include "sim_money.h"
#include "sim_raft.h"
#include "sim_seasons.h"

struct run_options {
    unsigned nodes; /* If this is 0, the seed chooses the number of nodes. */
    uint64_t steps; /* If this is 0, the seed chooses the number of steps. */
    /* Length of the final idle period, which is shortened for more than three nodes. If this is 0,
     * the seed chooses it. */
    uint64_t quiet_ms;
    unsigned election_ms; /* The election timeout of all nodes, or 0 for the default. */
    bool verbose, calm, silent;
};

struct totals {
    uint64_t seeds, failed, twice, first_failed, by_nodes[WORLD_NODES_MAX + 1];
    /* Simulated time, indexed by the initial number of nodes. */
    uint64_t ms_by_nodes[WORLD_NODES_MAX + 1];
    uint64_t simulated_ms, quiet_ms, commits, heals, heal_ms_sum, heal_ms_max;
    struct clients_numbers clients;
    struct sim_jobs_numbers jobs;
    struct sim_money_numbers money;
    struct sim_seasons_numbers seasons;
    uint64_t counts[SIM_COUNTS], rare[RARE_STATES];
    uint64_t passed[SIM_POINTS], crashed[SIM_POINTS];
    uint64_t cpu_us;
};
void totals_add(struct totals *to, const struct totals *from);

/* Runs one seed, adds its statistics to `t` and returns its trace hash. Stores the number of
 * violations in *violations. */
uint64_t run_seed(uint64_t seed, const struct run_options *o, struct totals *t,
                  unsigned *violations);

/* sim_report.c */
void report(const struct totals *t, uint64_t wall_ms, unsigned jobs, bool table);
/* Prints how often each rare state was reached. Returns false if one never was. */
bool report_rare_states(const struct totals *t);

#endif
