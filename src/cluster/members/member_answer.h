/* ---- The leader's response to a change request (member_response.c) --------------------------- */
#ifndef USHER_CLUSTER_MEMBER_ANSWER_H
#define USHER_CLUSTER_MEMBER_ANSWER_H

#include "cluster/core/peers.h"

void member_answer(struct cluster *c, const struct wire_change *a, struct cluster_change_state *st);
/* Sets `st` to STAGE_DONE with the given error code, hint and message. */
void change_fail(struct cluster_change_state *st, int code, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#endif
