/* Starts and connects the components of a node.
 *
 * The startup order is env, registry, policy, scripts, service, listener and cluster, so the port
 * is bound before the data directory is touched. The components are then connected to each other.
 * A step that reads a file or can reject the profile also belongs in next_start.c. */
#define LOG_MODULE "node"
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

#include "base/log.h"
#include "base/program.h"
#include "net/http/endpoints/metrics.h"
#include "net/listener.h"
#include "net/outgoing.h"
#include "node/heap_pad.h"
#include "node/machine.h"
#include "node/node_impl.h"
#include "node/polled_metrics.h"
#include "node/profile.h"
#include "node/purge.h"
#include "node/script_events.h"
#include "policy/engine/bundles/bundle_files.h"
#include "raftio/env_uv/env_uv.h"
#include "script/gate.h"

#define FIRST_HOLD_MS 5000

/* ---- The service's events -------------------------------------------------------------------- */

/* Handles a fatal error, which the cluster has already logged. If `stop_process` is true, the
 * process must exit, so this records the error and starts the shutdown. Only the first such error
 * is recorded. */
static void on_fatal(void *arg, const struct error *e, bool stop_process)
{
    struct node *n = arg;
    if (stop_process && n->failed.code == 0) {
        n->failed = *e;
        node_stop(n);
    }
}

static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    (void)arg;
    log_info("%s%s%s in term %llu", cluster_role_name(role), leader[0] != 0 ? ", leader is " : "",
             leader, (unsigned long long)term);
}

/* A snapshot is loaded on another thread, and so into another of malloc()'s arenas. The memory of
 * the store that it has replaced would stay unused. */
static void on_restored(void *arg, struct store *store)
{
    const struct node *n = arg;
    (void)store;
    if (!n->o->embedded) {
        heap_pad_trim();
    }
}

static const struct service_events node_events = {
    .role = on_role,
    .fatal = on_fatal,
    .restored = on_restored,
};

/* ---- Starting --------------------------------------------------------------------------- */

/* Raises the soft limit on open files to the hard limit or to 65536, whichever is lower, because
 * each connection needs a descriptor. It never lowers the limit. */
static void raise_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < 65536) {
        limit.rlim_cur = limit.rlim_max < 65536 ? limit.rlim_max : 65536;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* Creates the event loop, the shutdown timers and the I/O environment. Signals are handled unless
 * the node is embedded. */
static int start_loop(struct node *n, struct error *e)
{
    static const int signal_numbers[] = { SIGINT, SIGTERM, SIGHUP };
    if (uv_loop_init(&n->loop) != 0) {
        return error_set(e, ERR_INTERNAL, "cannot create the event loop");
    }
    n->loop_ready = true;
    n->had_terminal = isatty(STDIN_FILENO) == 1;
    size_t signal_count = sizeof signal_numbers / sizeof signal_numbers[0];
    for (size_t i = 0; i < signal_count && !n->o->embedded; i++) {
        (void)uv_signal_init(&n->loop, &n->signals[i]);
        n->signals[i].data = n;
        (void)uv_signal_start(&n->signals[i], node_on_signal, signal_numbers[i]);
    }
    (void)uv_timer_init(&n->loop, &n->deadline);
    n->deadline.data = n;
    (void)uv_timer_init(&n->loop, &n->drain);
    n->drain.data = n;
    return env_uv_new(&n->loop, &n->env, e);
}

static int start_lua(struct node *n, struct error *e)
{
    const struct config *config = n->o->config;
    struct policy_options po = { .lua_dir = config->lua,
                                 .venue_zone = config->web.shop.time_zone,
                                 .keep_contacts_ms = config->keep_contacts_ms };
    n->env->ops->random(n->env, po.seed, sizeof po.seed);
    n->registry = registry_new();
    if (n->registry == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int code = policy_new(&po, n->registry, &n->policy, e);
    if (code == 0 && config->policy != NULL) {
        code = policy_files_read(config->policy, &n->first_policy, e);
    }
    struct scripts_options so = {
        .env = n->env,
        .registry = n->registry,
        .policy = n->policy,
        .files = (const char *const *)config->scripts,
        .config_json = span_make((const char *)config->json.data, config->json.len),
        .config = config,
        .profile = config->profile,
        .version = n->o->version,
        .dir = n->o->dir,
        .file_bytes_max = config->script_file_bytes,
        .memory_max = (size_t)config->script_memory_bytes,
        .instructions_max = config->script_instructions,
    };
    reconfigure_set_callbacks(n, &so);
    code = code != 0 ? code : scripts_new(&so, &n->scripts, e);
    if (code == 0 && n->o->tap != NULL) {
        scripts_tap(n->scripts, n->o->tap);
    }
    return code;
}

/* Creates the request service, and subscribes the node, the metrics and the scripts to its
 * events. */
static int start_service(struct node *n, struct error *e)
{
    const struct service_options so = {
        .env = n->env,
        .policy = n->policy,
        .registry = n->registry,
        .node_command = scripts_node_command,
        .node_cancel = scripts_node_cancel,
        .arg = n->scripts,
        .first_policy = span_make((const char *)n->first_policy.data, n->first_policy.len),
        .first_policy_path = n->o->config->policy,
        .keep_ended_ms = n->o->config->keep_ended_ms,
        .dir = n->o->dir,
    };
    int code = service_new(&so, &n->service, e);
    if (code == 0) {
        service_listen(n->service, &node_events, n);
        n->metrics = metrics_new();
        if (n->metrics != NULL) { /* If the allocation failed, the node runs without metrics. */
            metrics_listen(n->metrics, n->service);
        }
        service_listen(n->service, &script_events, n->scripts);
    }
    return code;
}

static int start_listener(struct node *n, struct error *e)
{
    const struct listener_options lo = {
        .loop = &n->loop,
        .env = n->env,
        .address = n->o->config->listen != NULL ? n->o->config->listen : n->o->address,
        .web_address = n->web.address[0] != 0 ? n->web.address : NULL,
        .redirect_address = n->web.redirect[0] != 0 ? n->web.redirect : NULL,
        .web_names = (const char *const *)n->web.names,
        .web_origins = (const char *const *)n->o->config->web.origins,
        .peer_web_addresses = (const char *const *)n->web.others,
        .web = &n->live_web,
        .tls = n->tls,
        .plain = n->o->config->tls.plain,
        .loopback_only = config_loopback_only(n->o->config),
        .service = n->service,
        .scripts = n->scripts,
        .access = n->access,
        .metrics = n->metrics,
    };
    return listener_start(&lo, &n->listener, e);
}

static int start_outgoing(struct node *n, struct error *e)
{
    const struct outgoing_options oo = {
        .loop = &n->loop,
        .env = n->env,
        .config = &n->o->config->outgoing,
        .service = n->service,
        .scripts = n->scripts,
        .dir = n->o->dir,
    };
    int code = outgoing_new(&oo, &n->outgoing, e);
    if (code == 0 && n->metrics != NULL) {
        n->polled_metrics = polled_metrics_new(n->env, n->service);
        metrics_add(n->metrics, node_write_metrics, n);
    }
    return code;
}

/* Converts "MAJOR.MINOR.PATCH" to one number, with three decimal digits each for the minor and
 * patch versions. */
static uint32_t version_number(const char *text)
{
    unsigned major = 0, minor = 0, patch = 0;
    (void)sscanf(text, "%u.%u.%u", &major, &minor, &patch);
    return major * 1000000 + minor * 1000 + patch;
}

/* Tells the followers that this leader is still alive while a slow policy blocks the event loop, so
 * that they do not start an election. */
static void on_policy_busy(void *arg)
{
    const struct node *n = arg;
    if (n->cluster != NULL) {
        cluster_still_busy(n->cluster);
    }
}

/* Starts the component that removes erased personal data from this node's files on request. */
static int start_purge(struct node *n, struct error *e)
{
    const struct purge_options po = {
        .env = n->env,
        .config = n->o->config,
        .dir = n->o->dir,
        .address = n->o->address,
        .cluster = n->cluster,
        .service = n->service,
        .outgoing = n->outgoing,
        .scripts = n->scripts,
    };
    n->purge = purge_new(&po);
    return n->purge != NULL ? 0 : error_set(e, ERR_NOMEM, "out of memory");
}

/* Starts the Raft node, and connects the service, the scripts, the listener and the webhooks to
 * it. */
static int start_cluster(struct node *n, struct error *e)
{
    const struct config *config = n->o->config;
    struct cluster_options co = {
        .dir = n->o->dir,
        .address = n->o->address,
        .nodes = (const char *const *)config->nodes,
        .secret = config_secret(config, 0),
        .second_secret = config_secret(config, 1),
        .settings = config->cluster,
        .found = n->o->found,
        .shares_folder =
            config->changes.demo || (config->changes.port_shift != 0 && config->nodes_count > 1),
        .raises_level = n->o->raises_level,
        .version = version_number(n->o->version),
        .is_core_alone = this_program.is_core_alone,
        .verifies_files = true,
        .archive_dir = config->archive.dir,
        .archive_keep_ms = config->archive.keep_ms,
        .backup_keys = (const char *const *)config->backup_keys,
        .arg = n->service,
    };
    service_cluster_events(&co.on);
    machine_init(&n->machine);
    co.machine = node_fill_vitals;
    co.machine_arg = n;
    int code = cluster_start(n->env, &co, &n->cluster, e);
    if (code != 0) {
        return code;
    }
    scripts_pass_mandate(n->scripts, n->cluster);
    crashes_note_start(&n->crashes, n->env, n->o->dir);
    struct request_sink sink;
    policy_when_busy(n->policy, on_policy_busy, n);
    service_attach(n->service, n->cluster);
    service_sink(n->service, &sink);
    if (config->archive.dir != NULL) {
        /* lua/features/backups/node/rollback.lua takes this hold over, but its first turn may come
         * after the first write. */
        static const uint64_t no_session;
        sink.hold_writes(sink.service, &no_session, FIRST_HOLD_MS);
    }
    scripts_attach(n->scripts, &sink, n->cluster);
    scripts_begin(n->scripts);
    scripts_update_plugins(n->scripts);
    listener_set_cluster(n->listener, n->cluster);
    code = outgoing_attach(n->outgoing, n->cluster, e);
    return code != 0 ? code : start_purge(n, e);
}

int node_start_components(struct node *n, struct error *e)
{
    const struct node_options *o = n->o;
    if (!o->embedded) {
        raise_file_limit();
    }
    int code = start_loop(n, e);
    code = code != 0 ? code : profile_access(o->config, NULL, &n->access, e);
    code = code != 0 ? code : profile_web(o->config, o->address, &n->web, e);
    code = code != 0 ? code : profile_tls(o->config, n->env, &n->tls, e);
    code = code != 0 ? code : start_lua(n, e);
    code = code != 0 ? code : start_service(n, e);
    code = code != 0 ? code : start_outgoing(n, e);
    code = code != 0 ? code : start_listener(n, e);
    return code != 0 ? code : start_cluster(n, e);
}
