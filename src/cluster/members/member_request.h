/* ---- Requesting a membership change from any node (member_request.c) ------------------------- */
#ifndef USHER_CLUSTER_MEMBER_REQUEST_H
#define USHER_CLUSTER_MEMBER_REQUEST_H

#include "cluster/core/peers.h"

int members_room_open(struct cluster *c);
void members_room_close(struct cluster *c);

void member_on_ask(struct cluster *c, struct cluster_peer *p, const struct wire_change *a);
void member_on_state(struct cluster *c, struct cluster_peer *p, const struct wire_change_state *s);
void member_tick(struct cluster *c);

#endif
