/* ---- libraft's timer (raft_timer.c) ---------------------------------------------------------- */
#ifndef USHER_CLUSTER_RAFT_TIMER_H
#define USHER_CLUSTER_RAFT_TIMER_H

#include "cluster/raft/raft_room.h"

/* Arms the timer for libraft's next deadline. A running timer is only moved to an earlier time, and
 * it re-arms itself if it fires too early. Otherwise, incoming messages would restart it hundreds
 * of times a second. */
void timer_arm(struct cluster *c);

int timer_open(struct cluster *c);
void timer_close(struct cluster *c);

#endif
