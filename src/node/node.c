/* The life of a node: it starts (start.c), runs until it stops (stop.c), and is freed, also after a
 * start that has failed halfway. */
#define LOG_MODULE "node"
#include "node/node.h"

#include <uv.h>

#include "base/log.h"
#include "base/mem.h"
#include "net/access.h"
#include "net/http/endpoints/metrics.h"
#include "net/listener.h"
#include "net/outgoing.h"
#include "node/node_impl.h"
#include "node/polled_metrics.h"
#include "node/profile.h"
#include "node/purge.h"
#include "raftio/env_uv/env_uv.h"

/* ---- Cleanup ------------------------------------------------------------------------------ */

static void close_handle(uv_handle_t *handle, void *arg)
{
    (void)arg;
    if (!uv_is_closing(handle)) {
        uv_close(handle, NULL);
    }
}

/* Clears n->listener once the listener has closed. Used for the cleanup after the node has failed
 * to start. */
static void forget_listener(void *arg)
{
    struct node *n = arg;
    n->listener = NULL;
}

static void ignore_close(void *arg) { (void)arg; }

/* Closes the components that a failed start has left open, and waits for their background work,
 * such as closing the journal. It does not wait until the event loop is empty, because any
 * component may keep a handle open until it is freed. Returns false if work is still pending after
 * STOP_MS. */
static bool close_after_failed_start(struct node *n)
{
    n->stopping = true; /* There is no cluster that a signal could stop. */
    if (n->listener != NULL) {
        listener_close(n->listener, forget_listener, n);
    } else if (n->tls != NULL) {
        /* listener_close() would also close the TLS state. Without a listener, do it here. */
        tls_close(n->tls, ignore_close, NULL);
    }
    return n->env == NULL || env_uv_finish_work(n->env, STOP_MS);
}

/* Frees the node, even if it only partly started. If `clean` is false, background work is still
 * outstanding, and nothing is freed. */
static void node_free(struct node *n, bool clean)
{
    if (!clean) {
        /* Leak the node, because background jobs may still use its memory. */
        return;
    }
    purge_free(n->purge);
    polled_metrics_free(n->polled_metrics);
    outgoing_free(n->outgoing);
    if (n->service != NULL) {
        service_free(n->service);
    }
    if (n->scripts != NULL) {
        scripts_free(n->scripts);
    }
    if (n->policy != NULL) {
        policy_free(n->policy);
    }
    if (n->registry != NULL) {
        registry_free(n->registry);
    }
    if (n->access != NULL) {
        access_free(n->access);
    }
    profile_web_free(&n->web);
    tls_free(n->tls);
    metrics_free(n->metrics);
    if (n->env != NULL) {
        env_uv_free(n->env);
    }
    if (n->loop_ready) {
        uv_walk(&n->loop, close_handle, NULL);
        (void)uv_run(&n->loop, UV_RUN_DEFAULT);
        (void)uv_loop_close(&n->loop);
    }
    reconfigure_free(n);
    next_start_free(&n->next_start);
    buf_free(&n->first_policy);
    mem_free(n);
}

/* ---- Starting and running ----------------------------------------------------------------- */

/* Logs that the node accepts only local clients, and names what the profile lacks: a secret, users,
 * or both. */
static void log_local_only(const struct config *config)
{
    bool has_users = config->users_count > 0;
    const char *missing = "users and secret";
    if (has_users) {
        missing = "secret";
    } else if (config->secrets[0] != NULL) {
        missing = "users";
    }
    log_info("the profile has no %s, so only clients on this machine are accepted%s", missing,
             has_users ? "" : ", and they all have admin access");
}

static void log_tls_mode(const struct config *config)
{
    static const char *const texts[] = {
        [PLAIN_FROM_HERE] = "clients must use TLS, except those on this machine",
        [PLAIN_FROM_ALL] = "TLS is optional for clients",
        [PLAIN_FROM_NOBODY] = "clients must use TLS",
    };
    log_info("%s", texts[config->tls.plain]);
}

int node_start(const struct node_options *o, struct node **out, struct error *e)
{
    struct node *n = mem_zalloc(sizeof *n);
    if (n == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    n->o = o;
    n->live_web = o->config->web;
    int code = node_start_components(n, e);
    if (code != 0 && n->cluster != NULL) { /* A running cluster needs an orderly shutdown. */
        n->failed = *e;
        node_stop(n);
        return node_run(n, e);
    }
    if (code != 0) {
        node_free(n, close_after_failed_start(n));
        return code;
    }
    log_info("usher %s serves on %s, profile %s, data in %s", o->version, o->address,
             o->config->profile, o->dir);
    if (n->web.address[0] != 0) {
        log_info("HTTP at http%s://%s", n->tls != NULL ? "s" : "", n->web.address);
    }
    if (n->tls != NULL) {
        log_tls_mode(o->config);
    }
    if (config_loopback_only(o->config)) {
        log_local_only(o->config);
    }
    *out = n;
    return 0;
}

int node_run(struct node *n, struct error *e)
{
    (void)uv_run(&n->loop, UV_RUN_DEFAULT);
    return node_finish(n, e);
}

struct uv_loop_s *node_loop(struct node *n) { return &n->loop; }

struct service *node_service(struct node *n) { return n->service; }

bool node_ended(const struct node *n) { return n->ended; }

int node_finish(struct node *n, struct error *e)
{
    int code = n->failed.code;
    if (code != 0 && e != NULL) {
        *e = n->failed;
    }
    if (code == 0 && n->jobs_finished) {
        crashes_note_stop(&n->crashes, n->env, n->o->dir);
    }
    node_free(n, n->jobs_finished); /* Frees nothing if background jobs are still running. */
    return code;
}
