/* Intercepts the messages between simulated nodes, to inject message faults and crash points. */
#ifndef USHER_TESTS_SIM_SIM_FRAMES_H
#define USHER_TESTS_SIM_SIM_FRAMES_H

#include "env_sim.h"

/* Numbers the kinds of messages: 0 is a service frame, 1 to 6 are an enum raft_message_type, and
 * higher numbers are cluster frames. */
#define FRAME_OF_RAFT(type) ((unsigned)(type))
#define FRAME_OF(wire)      (6u + (unsigned)(wire))

/* Returns the name that crash points use for a kind of message, such as "raft append", or NULL if
 * there is no such kind. */
const char *frames_message_name(unsigned message);
/* Returns the name of a crash point, or NULL if the number is unused. */
const char *frames_point_name(unsigned point, char out[64]);
/* Frees all interception state. Call this before sim_free(). */
void frames_free(void);

#endif
