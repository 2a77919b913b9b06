/* The service's internal state. Only files of the service include this header.
 *
 * Each request from a client or another node is a `struct pending` (requests/pending.h).
 * service_turn() processes all of them once per event loop iteration.
 *
 * Each submodule keeps its state in a private struct, and `struct service` ends with the pointers
 * to those structs. State that several submodules share is in `struct service` itself. */
#ifndef USHER_SERVICE_SERVICE_IMPL_H
#define USHER_SERVICE_SERVICE_IMPL_H

#include "base/limits.h"
#include "base/queue.h"
#include "service/service.h"

struct pending;
struct response_group;

/* A queue of requests in arrival order. A request is in at most one queue. */
struct pending_list {
    struct pending *first, *last;
};

/* A queue of response groups in evaluation order. */
struct response_groups {
    struct response_group *first, *last;
};

struct service {
    struct env *env;
    struct cluster *cluster; /* NULL before service_attach() and after service_detach() */
    struct policy *policy;
    struct registry *registry;

    int role;                           /* The enum cluster_role that the cluster last reported. */
    char leader[ADDRESS_BYTES_MAX + 1]; /* The leader's address, or "" if unknown. */
    /* Monotonic time since which this node has known no leader. It is 0 while a leader is known. */
    uint64_t leaderless_ms;
    /* True after a leadership check has failed. Requests are then not evaluated until the node's
     * role changes or service_tick() runs, because immediate retries could loop forever. */
    bool leadership_check_failed;

    /* Runs service_turn() at the end of the current event loop iteration. */
    struct env_defer turn;
    struct env_timer *resume; /* Continues the work after an iteration used up its time budget. */
    struct env_timer *tick;   /* Checks deadlines and resends forwarded requests. */
    bool ticking, in_turn;
    bool closing; /* New requests are rejected. */

    uint64_t responded_index; /* The highest log index in any response to a local client. */
    uint64_t admin_index;     /* The highest log index in any response to an admin command. */

    struct pending_list queue;    /* Requests to evaluate as leader, or to forward to the leader. */
    struct pending_list reads;    /* Reads to evaluate in the next pass of read_window_run(). */
    struct response_groups ready; /* Responses to send in this event loop iteration. */
    struct {
        const uint64_t *session; /* The only session that may write, or NULL if all may. */
        uint64_t until_ms;
        struct pending_list requests;
    } hold;          /* requests/write_hold.c */
    bool is_stopped; /* See request_sink.stop_sales. */
    /* When the node began to send the current group of responses, or 0. */
    uint64_t responding_ns;
    struct service_counters counters;

    struct pending_pool *pool;                /* requests/pending.c */
    struct response_group *spare_groups;      /* requests/response_group.c */
    struct batches *batches;                  /* requests/batch.c */
    struct computations *computations;        /* requests/computations.c */
    struct read_windows *windows;             /* requests/read_window.c */
    struct forwarding *forwarding;            /* requests/forward.c */
    struct forwarding_peer *forwarding_peers; /* requests/forwarded.c */
    struct listeners *listeners;              /* listeners.c */
    struct active_policy *active;             /* upkeep/active_policy.c */
    struct housekeeping *housekeeping;        /* upkeep/housekeeping.c */
    struct sale_outcomes *sales;              /* upkeep/sale_outcomes.c */
    /* Records rejected requests (upkeep/rejection_recorder.c). NULL if recording is off. */
    struct recorder *recorder;
    struct watching *watching;      /* watching/seat_watch.c */
    struct node_commands *commands; /* requests/node_commands.c */
};

static inline uint64_t service_now(const struct service *s) { return s->env->ops->mono_ms(s->env); }

static inline bool service_leads(const struct service *s) { return s->role == ROLE_LEADER; }

/* Schedules service_turn() for the end of the current event loop iteration. */
static inline void service_wake(struct service *s)
{
    if (!s->in_turn) {
        s->env->ops->defer(s->env, &s->turn);
    }
}

/* Schedules service_turn() for a later iteration, so that other events are handled first. */
static inline void service_resume(struct service *s) { s->env->ops->timer_start(s->resume, 1); }

/* ---- Notifying the listeners of service_listen() (listeners.c) ------------------------------- */

/* Returns an empty set of listeners, or NULL if memory runs out. Free it with mem_free(). */
struct listeners *listeners_new(void);

/* Each notify_*() function passes its arguments to the corresponding callback of every listener
 * that was registered with service_listen(). */
void notify_role(struct service *s, int role, const char *leader, uint64_t term);
void notify_committed(struct service *s, uint64_t index, uint64_t term, struct span entry,
                      bool mine);
void notify_restored(struct service *s, struct store *store);
void notify_member(struct service *s, const struct cluster_member_change *m);
void notify_policy(struct service *s, uint32_t version);
void notify_fatal(struct service *s, const struct error *e, bool stop_process);
/* `code` is the request's result code and `took_ns` is its duration. */
void notify_answered(struct service *s, const char *command, int code, uint64_t took_ns);
void notify_entry_committed(struct service *s, uint64_t took_ns);
void notify_job_frame(struct service *s, const char *address, struct span body);

#endif
