/* ---- Routing cluster frames (frames.c) ------------------------------------------------------- */
#ifndef USHER_CLUSTER_FRAMES_H
#define USHER_CLUSTER_FRAMES_H

#include "cluster/core/peers.h"

/* Passes a CHANNEL_CLUSTER frame to its handler. It drops malformed frames, unknown kinds, and
 * member-only frames from other peers. */
void frame_deliver(struct cluster *c, struct cluster_peer *p, const uint8_t *data, size_t len);

/* Returns true if this kind of frame is accepted from a node of this cluster whose address has a
 * different node ID in the local configuration. */
bool frame_is_for_laggards(uint8_t kind);

#endif
