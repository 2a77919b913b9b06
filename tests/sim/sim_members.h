/* ---- A simulated operator who adds, removes and replaces nodes (sim_members.c) --------------- */
#ifndef USHER_TESTS_SIM_SIM_MEMBERS_H
#define USHER_TESTS_SIM_SIM_MEMBERS_H

#include "sim_world.h"

struct members {
    struct sim_world *w;
    struct cluster_change change;
    struct cluster_change_state state;
    bool asking;
    uint64_t hello_requested_ms, polled_ms, next_id;
    unsigned asked_again;
};

/* Polls the running membership change. If there is none and `begin` is true, it may start a random
 * one. Call this between simulation steps. */
void members_turn(struct members *m, bool begin);
/* Erases the disks of all non-members and starts adding one of them. Returns false if that is not
 * possible now. */
bool members_ask_add(struct members *m);
/* Starts removing a member other than the leader. Returns false if that is not possible now. */
bool members_ask_remove(struct members *m);
/* Advances any remaining change. Returns true once none is running and no member has an erased
 * disk. */
bool members_finished(struct members *m);

#endif
