/* Keeps the requests that wait for a computation (policy/computation.h), and runs one computation
 * at a time on a worker thread.
 *
 * A client's writes take effect in the order in which it sent them, so its later ones wait too.
 * When the computation ends, all waiting requests return to the front of s->queue. They stay in
 * the state PENDING_QUEUED throughout, so their deadlines apply as usual. */
#include "base/mem.h"
#include "policy/computation.h"
#include "service/requests/requests.h"

/* A sale may change the arguments of a computation while it runs. */
#define TRIES_MAX 3

struct computations {
    struct env_job job;
    struct computation *running;  /* NULL unless `job` is in progress. */
    bool is_abandoned;            /* `running` was canceled, so its outcome means nothing. */
    struct computation *finished; /* The last one, while queued requests may still need it. */
    struct pending *starter;      /* The waiting request that has started `running`, or NULL. */
    /* The requests that need a computation, at most one for each client, and the later requests of
     * those clients. */
    struct pending_list needing, behind;
    struct service *service; /* NULL once the service is gone. The job then frees this struct. */
};

struct computations *computations_new(struct service *s)
{
    struct computations *all = mem_zalloc(sizeof *all);
    if (all != NULL) {
        all->service = s;
    }
    return all;
}

void computations_stop(struct computations *all)
{
    if (all->running != NULL) {
        computation_cancel(all->running);
        all->is_abandoned = true;
    }
}

void computations_free(struct computations *all)
{
    if (all != NULL && all->running != NULL) {
        all->service = NULL;
    } else if (all != NULL) {
        computation_free(all->finished);
        mem_free(all);
    }
}

void computations_requeue(struct service *s)
{
    pending_move_to_front(&s->queue, &s->computations->behind);
    pending_move_to_front(&s->queue, &s->computations->needing);
    s->computations->starter = NULL;
}

void computations_drop_unused(struct service *s)
{
    struct computations *all = s->computations;
    if (s->queue.first != NULL) {
        return;
    }
    computation_free(all->finished);
    all->finished = NULL;
    const struct pending *p = all->needing.first;
    while (p != NULL && p->responded) {
        p = p->next;
    }
    if (p == NULL) {
        computations_stop(all);
    }
}

static void run_job(struct env_job *job)
{
    const struct computations *all = job->arg;
    computation_run(all->running);
}

static void on_job_done(struct env_job *job)
{
    struct computations *all = job->arg;
    computation_free(all->finished);
    all->finished = all->running;
    all->running = NULL;
    if (all->is_abandoned) {
        computation_free(all->finished);
        all->finished = NULL;
        all->starter = NULL;
        all->is_abandoned = false;
    }
    if (all->service == NULL) {
        computations_free(all);
    } else if (all->service->cluster != NULL) {
        if (all->starter != NULL) {
            all->starter->computations++;
        }
        computations_requeue(all->service);
        service_wake(all->service);
    }
}

bool computations_evaluate(struct service *s, const struct batch *b, struct pending *p)
{
    struct computations *all = s->computations;
    /* Nothing may run between the commands of a transaction. And a command whose arguments for
     * tx:compute differ each time would wait again and again. */
    bool may_wait = p->transaction == NULL && p->computations < TRIES_MAX;
    struct computation *needed =
        policy_evaluate_or_wait(s->policy, cluster_store(s->cluster), &p->call, &p->user,
                                b->time_ms, b->index, all->finished, may_wait, b->response);
    if (needed == NULL) {
        return true;
    }
    pending_set_state(p, PENDING_QUEUED);
    pending_push(&all->needing, p);
    if (all->running != NULL) {
        computation_free(needed);
        return false;
    }
    all->running = needed;
    all->starter = p;
    all->job = (struct env_job){ .run = run_job, .done = on_job_done, .arg = all };
    s->env->ops->job(s->env, &all->job);
    return false;
}

/* The leader cannot tell the connections of another node apart, so it goes by their users. */
static bool may_be_same_client(const struct pending *a, const struct pending *b)
{
    if (a->peer != NULL) {
        return a->peer == b->peer && span_eq(a->user.name, b->user.name);
    }
    return a->session != NULL && a->session == b->session;
}

bool computations_hold_back(struct service *s, struct pending *p)
{
    for (const struct pending *q = s->computations->needing.first; q != NULL; q = q->next) {
        if (may_be_same_client(q, p)) {
            pending_push(&s->computations->behind, p);
            return true;
        }
    }
    return false;
}
