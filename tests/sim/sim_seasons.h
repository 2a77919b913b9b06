/* Simulates an admin who sells an event, removes and restores it, retires it and requests a purge,
 * several times over. The nodes purge their logs and snapshots as src/node/purge.c makes them.
 *
 * Invariants:
 * SS1: No step is rejected, and a restored event has all its bookings again.
 * SS2: Each payment is either in the ledger or in the retired totals, exactly once.
 * SS3: A retired event is gone, with all its ledger entries. */
#ifndef USHER_TESTS_SIM_SIM_SEASONS_H
#define USHER_TESTS_SIM_SIM_SEASONS_H

#include "sim_world.h"

#define SEASON_PREFIX 's' /* The first letter of the admin's request IDs and events. */

struct sim_seasons_numbers {
    uint64_t restored, retired, purged;
};

struct sim_seasons *sim_seasons_new(struct sim_world *w);
void sim_seasons_free(struct sim_seasons *a); /* Free the nodes first. */
/* Continues the current season, and begins another if `start` is true. Returns true if idle. */
bool sim_seasons_step(struct sim_seasons *a, bool start);
void sim_seasons_check(struct sim_seasons *a, struct sim_node *n);
struct sim_seasons_numbers sim_seasons_numbers(const struct sim_seasons *a);

#endif
