/* A group is a set of requests whose responses are sent together. Its kind determines when:
 *
 * - GROUP_ENTRY: the requests of one log entry. The responses are sent when the entry commits.
 * - GROUP_ROUND: requests that wrote nothing. The responses are sent when leadership is confirmed
 *   and the entries that they depend on have committed.
 * - GROUP_READS: linearizable reads. They are evaluated when leadership is confirmed. */
#ifndef USHER_SERVICE_ANSWER_GROUP_H
#define USHER_SERVICE_ANSWER_GROUP_H

#include "service/requests/pending.h"

enum answer_group_kind { GROUP_ENTRY, GROUP_ROUND, GROUP_READS };

struct answer_group {
    struct answer_group *next;
    struct service *service;
    struct pending_list requests;
    struct buf text; /* The bytes of all stored responses. */
    uint64_t index;  /* GROUP_ENTRY: its log index. GROUP_ROUND: the entry it depends on, or 0. */
    uint64_t proposed_ns; /* GROUP_ENTRY: the monotonic time at which the entry was proposed. */
    enum answer_group_kind kind;
    bool proving; /* True while the cluster_read() callback is outstanding. */
    bool proved;
    bool dead; /* The requests were requeued; the cluster_read() callback frees the group. */
};

struct answer_group *answer_group_new(struct service *s, enum answer_group_kind kind);
void answer_group_free(struct answer_group *g); /* The group must be empty. */
/* These functions add a request to the group, with a copy of its response or error. */
void answer_group_add(struct answer_group *g, struct pending *p, const struct policy_answer *a);
void answer_group_refuse(struct answer_group *g, struct pending *p, const struct error *e);
/* Sends the response of every request, then frees the requests and the group. */
void answer_group_send(struct answer_group *g);

void answer_groups_push(struct answer_groups *l, struct answer_group *g);
/* Returns NULL if the list is empty. */
struct answer_group *answer_groups_pop(struct answer_groups *l);
/* Removes a group, which must be in the list. */
void answer_groups_remove(struct answer_groups *l, struct answer_group *g);
/* These functions free the groups' memory at shutdown, after every request has its response. */
void answer_groups_free(struct answer_groups *l);
void answer_groups_free_spare(struct service *s);

#endif
