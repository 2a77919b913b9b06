/* Simulates a client that sends many writes to one node without waiting, as RESP's MULTI does.
 *
 * Invariant:
 * B1: Those writes of a batch that commit do so in the order in which they were sent.
 *
 * A connection delivers its frames in order, and the forwarding relies on that. A batch is
 * therefore not judged if it begins while frames are lost, replayed or delayed. */
#ifndef USHER_TESTS_SIM_SIM_BATCHES_H
#define USHER_TESTS_SIM_SIM_BATCHES_H

#include "sim_world.h"

#define BATCH_PREFIX 'b' /* The first letter of the writes' request IDs. */

struct sim_batches *sim_batches_new(struct sim_world *w);
void sim_batches_free(struct sim_batches *b); /* Free the nodes first. */
/* Sends `count` further writes to a running node, or fewer once the seed's share is used up. They
 * continue the node's batch if some of its writes are still open. */
void sim_batches_send(struct sim_batches *b, struct sim_node *n, unsigned count);
/* Checks a committed write, which was in an entry of `term`. */
void sim_batches_committed(struct sim_batches *b, struct span request, uint64_t term);

#endif
