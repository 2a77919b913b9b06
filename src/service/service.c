/* The service's entry points: creating and freeing it, and submitting and cancelling requests.
 *
 * service_submit() only parses and queues a request. The work is done once per event loop iteration
 * (requests/service_turn.c).
 *
 * The number of pending requests is limited. Requests beyond the limit get BUSY. */
#include "service/service.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "service/requests/pending.h"
#include "service/requests/requests.h"
#include "service/requests/response_group.h"
#include "service/requests/transaction.h"
#include "service/service_impl.h"
#include "service/upkeep/upkeep.h"
#include "service/watching/seat_watch.h"

/* ---- Requests ----------------------------------------------------------------- */

/* Passes a response to the callback of a local client's request. Also tracks the highest log index
 * that has been returned to this client, to any local client, and by any admin command. */
static void respond_to_client(struct pending *p, const struct answer *a)
{
    struct request *r = p->r;
    if (r == NULL) {
        return; /* The request was cancelled. */
    }
    p->r = NULL;
    r->impl = NULL;
    if (r->seen_index != NULL && *r->seen_index < a->index) {
        *r->seen_index = a->index;
    }
    if (p->service->responded_index < a->index) {
        p->service->responded_index = a->index;
    }
    if (p->is_admin && p->service->admin_index < a->index) {
        p->service->admin_index = a->index;
    }
    r->cb(r, a);
}

static const struct pending_origin from_client = { .respond = respond_to_client };

static void error_closing(struct error *e)
{
    (void)error_set(e, ERR_NOTREADY, "this node is stopping; nothing was done");
    error_hint(e, "use another node");
}

/* Rejects a request without queueing it, because the queue is full or the node is stopping. */
static void reject_unqueued(struct service *s, struct request *r)
{
    struct error e;
    if (s->closing) {
        error_closing(&e);
    } else {
        (void)error_set(&e, ERR_BUSY, "%zu requests are pending on this node; nothing was done",
                        pending_count(s));
        error_hint(&e, "slow down and try again");
    }
    s->counters.refused++;
    r->impl = NULL;
    r->cb(r, &(struct answer){ .code = e.code, .error = &e });
}

/* Returns an error if this node cannot accept a request: it is outside a cluster, or it is draining
 * before a restart and is not the leader. `local_read` is true for a read of this node's own state,
 * which is allowed outside a cluster. */
static int check_role(struct service *s, bool local_read, struct error *e)
{
    if (is_outside_cluster(s) && !local_read) {
        error_no_leader(s, e);
        return e->code;
    }
    if (s->cluster != NULL && cluster_draining(s->cluster) && !service_leads(s)) {
        (void)error_set(e, ERR_NOTREADY,
                        "this node is draining before a restart; nothing was done");
        error_hint(e, "use another node, or stop draining with `drain off`");
        return e->code;
    }
    return 0;
}

/* Replaces an unknown-command error with NOTREADY if the command may belong to a policy that this
 * node has not loaded yet. That is possible while the node is catching up with the Raft log, or
 * while a stored policy or plugin is waiting to be loaded. */
static void retry_if_policy_pending(const struct pending *p, struct error *e)
{
    struct service *s = p->service;
    if (!is_outside_cluster(s) && e->reason == REASON_UNKNOWN_COMMAND &&
        (cluster_local_ready(s->cluster, NULL) != 0 || active_policy_is_pending(s))) {
        (void)error_set(e, ERR_NOTREADY,
                        "this node does not know '%.*s' and may not have the newest policy yet",
                        SPAN_ARG(text_beginning(p->argv[0], 60 /* bytes */)));
        error_hint(e, "try again in a moment, or use another node");
    }
}

/* Looks up a request's command. A node command (one that a script executes on this node) runs
 * immediately, and any other command is queued. */
static int accept_request(struct pending *p, struct error *e)
{
    const struct command_def *def = pending_find_command(p, e);
    if (def == NULL) {
        /* The error becomes NOTREADY if the command's policy might not be loaded yet. */
        retry_if_policy_pending(p, e);
        return e->code;
    }
    if (def->kind == COMMAND_NODE) {
        return node_command_run(p, e);
    }
    int rc = check_role(p->service, /*local_read=*/def->read == READ_LOCAL, e);
    if (rc == 0) {
        p->is_read = def->read != READ_NONE;
        p->is_admin = def->access == ACCESS_ADMIN;
        pending_route(p);
    }
    return rc;
}

/* Gives a multi-command transaction a request ID and queues it. Returns an error if this node is
 * outside a cluster or is draining. */
static int accept_transaction(struct pending *p, struct error *e)
{
    int rc = check_role(p->service, /* local_read= */ false, e);
    if (rc == 0) {
        pending_make_id(p);
        pending_route(p);
    }
    return rc;
}

/* Creates and routes the pending request for `r`, or rejects it. `transaction` is true if `r` is an
 * encoded WATCH or EXEC (requests/transaction.h). */
static void submit(struct service *s, struct request *r, bool transaction)
{
    struct error e;
    struct pending *p = NULL;
    s->counters.requests++;
    if (!s->closing && pending_count(s) < QUEUE_REQUESTS_MAX) {
        p = pending_new(s, &from_client);
    }
    if (p == NULL) {
        reject_unqueued(s, r);
        return;
    }
    p->r = r;
    p->session = r->seen_index;
    /* The arrival time is used for the latency statistics and for the default deadline. */
    p->begun_ns = s->env->ops->mono_ns(s->env);
    p->argv = r->argv;
    p->argc = r->argc;
    p->user = r->user;
    const uint64_t ns_per_ms = 1000000;
    p->deadline_ms =
        r->deadline_ms != 0 ? r->deadline_ms : p->begun_ns / ns_per_ms + REQUEST_DEADLINE_MS;
    r->impl = p;
    error_clear(&e);
    if ((transaction ? accept_transaction(p, &e) : accept_request(p, &e)) != 0) {
        pending_reject(p, &e);
        pending_free(p);
    }
}

void service_submit(struct service *s, struct request *r)
{
    service_report_request(s, r);
    submit(s, r, /* transaction= */ false);
}

void service_submit_transaction(struct service *s, struct request *r) { submit(s, r, true); }

void service_cancel(struct service *s, struct request *r)
{
    struct pending *p = r->impl;
    (void)s;
    if (p != NULL) {
        r->impl = NULL;
        p->r = NULL;
        /* Mark the request as responded, so that it is not evaluated. The queue that holds the
         * request frees it later. */
        p->responded = true;
        node_command_cancel(p);
    }
}

/* ---- Lifecycle ------------------------------------------------------------------- */

static void on_resume(void *arg) { service_wake(arg); }

/* Allocates the service's timers and submodules. Returns false if memory runs out. */
static bool create_submodules(struct service *s, const struct service_options *o)
{
    const struct env_ops *ops = s->env->ops;
    s->recorder = recorder_new(s, o->env, o->dir);
    s->tick = ops->timer_new(s->env, service_tick, s);
    s->housekeeping = housekeeping_new(s, o->keep_ended_ms);
    s->resume = ops->timer_new(s->env, on_resume, s);
    s->pool = pending_pool_new(s->env);
    s->forwarding = forwarding_new(s->env);
    s->batches = batches_new();
    s->computations = computations_new(s);
    s->windows = read_windows_new();
    s->listeners = listeners_new();
    s->active = active_policy_new(o->first_policy, o->first_policy_path);
    s->sales = mem_zalloc(sizeof *s->sales);
    s->watching = watching_new();
    s->commands = node_commands_new(o);
    /* s->recorder is not checked here, because the service can run without it. */
    return s->tick != NULL && s->housekeeping != NULL && s->resume != NULL && s->pool != NULL &&
           s->forwarding != NULL && s->batches != NULL && s->windows != NULL &&
           s->listeners != NULL && s->active != NULL && s->sales != NULL && s->watching != NULL &&
           s->commands != NULL && s->computations != NULL;
}

int service_new(const struct service_options *o, struct service **out, struct error *e)
{
    struct service *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        return error_set(e, ERR_NOMEM, "service: out of memory");
    }
    s->env = o->env;
    s->policy = o->policy;
    s->registry = o->registry;
    s->role = ROLE_FOUNDING;
    s->turn.cb = service_turn;
    s->turn.arg = s;
    if (!create_submodules(s, o)) {
        service_free(s);
        return error_set(e, ERR_NOMEM, "service: out of memory");
    }
    if (o->cluster != NULL) {
        service_attach(s, o->cluster);
    }
    *out = s;
    return 0;
}

void service_attach(struct service *s, struct cluster *c)
{
    struct cluster_status st;
    s->cluster = c;
    cluster_status(c, &st);
    s->role = st.role;
    (void)snprintf(s->leader, sizeof s->leader, "%s", st.leader);
    bool leader_unknown = s->leader[0] == 0;
    s->leaderless_ms = leader_unknown ? service_now(s) : 0;
    active_policy_mark_stale(s);
    service_wake(s);
}

void service_detach(struct service *s)
{
    s->cluster = NULL;
    s->env->ops->undefer(s->env, &s->turn);
    s->env->ops->timer_stop(s->tick);
    s->env->ops->timer_stop(s->resume);
    housekeeping_stop(s);
    computations_stop(s->computations);
    recorder_stop(s->recorder);
}

/* Fails a pending request because the node is stopping, and releases the request's node command and
 * arguments. If the request may already be in the Raft log, its outcome is reported as unknown. */
static void fail_at_shutdown(struct pending *p)
{
    struct error e;
    if (p->state == PENDING_FLIGHT || p->state == PENDING_FORWARDED || p->may_be_in_log) {
        pending_respond_unknown(p, "this node is stopping");
    } else {
        error_closing(&e);
        pending_reject(p, &e);
    }
    node_command_drop(p);
    if (p->args != NULL) {
        shared_args_unref(p->args);
    }
}

/* Fails all pending requests at shutdown. The scripts have already stopped, so no callback can free
 * a request during the loop. */
static void fail_all_at_shutdown(struct service *s)
{
    /* Copy the pointers to an array first, so that the list is not traversed while callbacks
     * run. */
    struct buf all = BUF_INIT;
    for (struct pending *p = pending_newest(s); p != NULL; p = p->older) {
        buf_put(&all, &p, sizeof p);
    }
    for (size_t at = 0; at < all.len; at += sizeof(struct pending *)) {
        struct pending *p;
        memcpy(&p, all.data + at, sizeof p);
        fail_at_shutdown(p);
    }
    buf_free(&all);
}

void service_free(struct service *s)
{
    if (s == NULL) {
        return;
    }
    s->closing = true;
    if (s->pool != NULL) {
        fail_all_at_shutdown(s);
    }
    s->env->ops->undefer(s->env, &s->turn);
    if (s->tick != NULL) {
        s->env->ops->timer_free(s->tick);
    }
    if (s->resume != NULL) {
        s->env->ops->timer_free(s->resume);
    }
    housekeeping_free(s->housekeeping);
    batches_free(s->batches);
    computations_free(s->computations);
    read_windows_free(s->windows);
    response_groups_free(&s->ready);
    response_groups_free_spare(s);
    pending_pool_free(s->pool);
    forwarding_free(s->forwarding);
    forwarded_free(s);
    watching_free(s->watching);
    active_policy_free(s->active);
    mem_free(s->sales);
    recorder_free(s->recorder);
    mem_free(s->listeners);
    mem_free(s->commands);
    mem_free(s);
}

/* ---- Accessors --------------------------------------------------------------------- */

/* Returns a number that grows with each request and each applied log entry. */
static uint64_t count_activity(struct service *s)
{
    return s->counters.requests + (s->cluster != NULL ? store_index(cluster_store(s->cluster)) : 0);
}

void service_sink(struct service *s, struct request_sink *out)
{
    *out = (struct request_sink){ .service = s,
                                  .submit = service_submit,
                                  .cancel = service_cancel,
                                  .answer = service_answer,
                                  .output = node_command_output,
                                  .listens = node_command_has_reader,
                                  .feed = feed_open,
                                  .unfeed = service_unwatch,    /* Closes a feed. */
                                  .refusals = recorder_collect, /* Collects rejected requests. */
                                  .hold_writes = write_hold_set,
                                  .stop_sales = batch_stop_sales,
                                  .activity = count_activity };
}

void service_counters(const struct service *s, struct service_counters *out)
{
    *out = s->counters;
    out->queue = pending_count(s);
}

int service_check_current(struct service *s, struct error *e)
{
    if (is_outside_cluster(s)) {
        error_no_leader(s, e);
        return e->code;
    }
    return cluster_check_current(s->cluster, e);
}

uint64_t service_admin_index(const struct service *s) { return s->admin_index; }

struct cluster *service_cluster(struct service *s) { return s->cluster; }

struct policy *service_policy(struct service *s) { return s->policy; }

struct registry *service_registry(struct service *s) { return s->registry; }
