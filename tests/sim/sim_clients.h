/* Simulated clients, which record every request with its start and response times.
 *
 * sim_history.c checks each response against the log immediately, and the whole history at the end.
 * No seat may be sold twice, and no acknowledged write may be lost or applied twice. The log must
 * justify every rejection and read, and the history must be linearizable. */
#ifndef USHER_TESTS_SIM_SIM_CLIENTS_H
#define USHER_TESTS_SIM_SIM_CLIENTS_H

#include "sim_world.h"

struct sim_clients;

struct sim_clients *clients_new(struct sim_world *w, unsigned clients, uint64_t think_ms);
void clients_free(struct sim_clients *c);
/* Lets each client send, retry or finish a request. Call this between simulation steps. */
void clients_step(struct sim_clients *c);
/* Stops the clients from starting new requests. Returns true once all requests have an outcome. */
bool clients_finish(struct sim_clients *c);
/* Lets the clients start new requests again after clients_finish(). */
void clients_resume(struct sim_clients *c);
/* Returns true if a request that started at time `ms` or later has been granted or rejected. */
bool clients_served_since(const struct sim_clients *c, uint64_t ms);
/* Returns when a request that started at `ms` or later first reached a node that was not paused, or
 * UINT64_MAX if none has. */
uint64_t clients_first_delivery_ms(const struct sim_clients *c, uint64_t ms);
/* Returns true if the clients have used up their request numbers. */
bool clients_full(const struct sim_clients *c);
/* Checks that all nodes have the state that the clients expect. Call this after the cluster has
 * settled. */
void clients_check(struct sim_clients *c);

struct clients_numbers {
    uint64_t granted, rejected, expired, reads, local_reads, sends, duplicates, orders_live,
        entries, seats_searched, seats_undecided;
};
struct clients_numbers clients_numbers(const struct sim_clients *c);

#endif
