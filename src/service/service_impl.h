/* What the files of the service share; nobody else includes it.
 *
 * A request on its way through this node is a `struct pending` (requests/pending.h). A surface or
 * another node hands it in, and the turn (requests/service_turn.c) moves all of them on, once per
 * turn of the loop.
 *
 * Each room keeps its state in a struct that only one file knows; the pointers to them stand at the
 * end. What more than one room works with stands in `struct service` itself. */
#ifndef USHER_SERVICE_SERVICE_IMPL_H
#define USHER_SERVICE_SERVICE_IMPL_H

#include "base/limits.h"
#include "service/service.h"

struct pending;
struct answer_group;

/* In order of arrival; a request is in one list at most. */
struct pending_list {
    struct pending *head, *tail;
};

/* In order of evaluation. */
struct answer_groups {
    struct answer_group *head, *tail;
};

struct service {
    struct env *env;
    struct cluster *cluster; /* NULL before service_attach() and after service_detach() */
    struct policy *policy;
    struct registry *registry;

    int role;                           /* enum cluster_role, as the cluster told it last */
    char leader[ADDRESS_BYTES_MAX + 1]; /* "" when unknown */
    uint64_t leaderless_ms; /* mono time since when no leader is known; 0: there is one */
    /* A proof of leadership failed: nothing is decided until the cluster tells a role or the next
     * tick, for deciding at once could fail at once, for ever. */
    bool doubted;

    struct env_defer turn;    /* moves requests on at the end of this turn of the loop */
    struct env_timer *resume; /* a turn had too much to do: the next one soon */
    struct env_timer *tick;   /* deadlines, and what has to be sent again */
    bool ticking, in_turn;
    bool closing; /* nothing is accepted any more */

    uint64_t answered_index; /* the newest that an answer of this node has named */
    uint64_t admin_index;    /* the same, for admin commands only */

    struct pending_list queue;  /* to be decided by the leader, or sent to it */
    struct pending_list reads;  /* to be read in the next window */
    struct answer_groups ready; /* to be answered in this turn */
    uint64_t answering_ns;      /* when the group began that is being answered; 0: none is */
    struct service_counters counters;

    struct pending_pool *pool;         /* requests/pending.c */
    struct answer_group *spare_groups; /* requests/answer_group.c */
    struct batches *batches;           /* requests/batch.c */
    struct read_windows *windows;      /* requests/read_window.c */
    struct forwarding *forwarding;     /* requests/forward.c */
    struct asking_node *asking_nodes;  /* requests/forwarded.c */
    struct listeners *listeners;       /* listeners.c */
    struct active_policy *active;      /* upkeep/active_policy.c */
    struct housekeeping *housekeeping; /* upkeep/housekeeping.c */
    struct recorder *recorder;         /* upkeep/refusal_recorder.c; NULL: nothing is recorded */
    struct watching *watching;         /* watching/seat_watch.c */
    struct node_commands *commands;    /* node_commands.c */
};

static inline uint64_t service_now(const struct service *s) { return s->env->ops->mono_ms(s->env); }

static inline bool service_leads(const struct service *s) { return s->role == ROLE_LEADER; }

/* A turn at the end of this turn of the loop. */
static inline void service_wake(struct service *s)
{
    if (!s->in_turn) {
        s->env->ops->defer(s->env, &s->turn);
    }
}

/* A turn after other events had their chance. */
static inline void service_resume(struct service *s) { s->env->ops->timer_start(s->resume, 1); }

#endif
