/* Starts, crashes and inspects the simulator's nodes, and passes their commits to the oracle. */
#include "sim_world.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/mem.h"
#include "script/jobs/job_runner.h"
#include "sim_batches.h"
#include "sim_frames.h"
#include "sim_jobs.h"
#include "sim_money.h"
#include "sim_oracle.h"
#include "sim_raft.h"
#include "sim_seasons.h"

/* Further violations of the same seed are counted but not printed. */
#define VIOLATIONS_SHOWN 10

void world_violation(struct sim_world *w, const char *fmt, ...)
{
    if (++w->violations > VIOLATIONS_SHOWN || w->quiet) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    (void)fprintf(stderr, "seed %llu, %llu ms: ", (unsigned long long)w->seed,
                  (unsigned long long)sim_now(w->sim));
    (void)vfprintf(stderr, fmt, args);
    (void)fputc('\n', stderr);
    va_end(args);
}

static void on_log(void *arg, enum log_level level, const char *module, const char *text)
{
    struct sim_world *w = arg;
    (void)level;
    if (w->verbose) {
        (void)fprintf(stderr, "%8llu %s: %s\n", (unsigned long long)sim_now(w->sim), module, text);
    }
}

/* Returns true if the node has had a disk problem since it started, which makes a failure
 * acceptable. */
static bool had_disk_fault(const struct sim_node *n)
{
    return n->full || n->corrupted || sim_disk_faults(n->env) != n->faults_before;
}

static void on_fatal(void *arg, const struct error *e, bool stop_process)
{
    struct sim_node *n = arg;
    if (sim_is_ghost(n->env) || (n->is_old_image && !stop_process)) {
        return;
    }
    if (!had_disk_fault(n) && !(n->in_member_change && e->code == ERR_NOTREADY)) {
        world_violation(n->w, "%s had a fatal error%s: %s", n->address,
                        stop_process ? "" : " and stopped serving", e->message);
    }
    n->fatal = true;
    n->why = *e;
}

static void on_committed(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine)
{
    struct sim_node *n = arg;
    (void)mine;
    if (sim_is_ghost(n->env) || n->is_old_image) {
        return;
    }
    n->w->commits++;
    if (n->job_runner != NULL) {
        job_runner_committed(n->job_runner);
    }
    /* The digest is comparable only if the store has no later speculative batches. */
    struct store *s = cluster_store(n->cluster);
    unsigned ahead = entry.len > 0 ? 1 : 0;
    uint64_t digest = store_groups_in_flight(s) == ahead ? store_digest(s) : 0;
    oracle_committed(n->w->oracle, n->address, index, term, entry, digest);
}

static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    struct sim_node *n = arg;
    (void)leader, (void)term;
    if (n->job_runner != NULL) {
        sim_jobs_role(n, role);
    }
}

static void on_job_frame(void *arg, const char *address, struct span body)
{
    struct sim_node *n = arg;
    if (n->job_runner != NULL) {
        job_runner_frame(n->job_runner, address, body);
    }
}

static void on_restored(void *arg, struct store *store)
{
    struct sim_node *n = arg;
    struct cluster_status s;
    (void)store;
    cluster_status(n->cluster, &s);
    sim_count(n->w->sim, SIM_N_INSTALL);
    if (s.snapshot_index <= n->installed) {
        world_violation(n->w, "%s installs the snapshot of entry %llu again", n->address,
                        (unsigned long long)s.snapshot_index);
    }
    n->installed = s.snapshot_index;
}

static void on_accept(void *arg, struct env_stream *stream)
{
    struct sim_node *n = arg;
    if (n->running || n->is_old_image) {
        cluster_accept(n->cluster, stream);
    } else {
        n->env->ops->stream_close(stream);
    }
}

/* The voucher and the ruleset are for the cashiers (sim_money.h). */
static const char policy_text[] =
    "local rules = require 'usher.rules'\n"
    "return policy { name = 'simulator', hold_ttl = '10m', hold_max = '2h',\n"
    "    rules = { rules.max_per_customer(6) },\n"
    "    codes = { ONCE = { kind = 'voucher', amount = 700 } },\n"
    "    rulesets = { paid = {\n"
    "        price = function(_, _, place) return place.label < 'C' and 1001 or 1500 end,\n"
    "        charges = { { text = 'Order fee', price = 199, per = 'order' },\n"
    "            { text = 'Ticket fee', price = 55, per = 'ticket', refundable = false } } } },\n"
    "    hooks = { take = function(tx, order)\n"
    "        if order.customer == 'mseason' then return end\n"
    "        local options = { delay = tx:random(0, 1) * tx:random(2000) .. 'ms' }\n"
    "        tx:attempt(tx.enqueue, tx, 'notify', order.id, options)\n"
    "    end } }\n";

void world_init(struct sim_world *w, uint64_t seed, unsigned founders, unsigned spares,
                bool verbose)
{
    static const char *const names[WORLD_NODES_MAX] = { "a:1", "b:1", "c:1", "d:1", "e:1",
                                                        "f:1", "g:1", "h:1", "i:1" };
    memset(w, 0, sizeof *w);
    w->sim = sim_new(seed);
    w->raft = sim_raft_new(w);
    w->batches = sim_batches_new(w);
    w->jobs = sim_jobs_new(w);
    w->money = sim_money_new(w);
    w->seasons = sim_seasons_new(w);
    w->seed = seed;
    w->founders = founders;
    w->count = founders + spares;
    w->verbose = verbose;
    w->segment_bytes = 256u << 10;
    buf_init(&w->policy);
    policy_bundle_begin(&w->policy);
    policy_bundle_add(&w->policy, span_of("policy.lua"), span_of(policy_text));
    log_set_sink(on_log, w);
    ASSERT(w->count <= WORLD_NODES_MAX);
    for (unsigned i = 0; i < w->count; i++) {
        w->nodes[i].w = w;
        w->nodes[i].address = names[i];
        for (unsigned k = 0; k < founders; k++) {
            w->nodes[i].list[k] = names[k];
        }
        if (i >= founders) {
            w->nodes[i].list[founders] = names[i];
        }
    }
}

static int start_cluster(struct sim_node *n, struct error *e)
{
    char dir[32];
    (void)snprintf(dir, sizeof dir, "/data/%c", n->address[0]);
    struct cluster_options co = { .dir = dir,
                                  .address = n->address,
                                  .nodes = n->list,
                                  .secret = span_of("the simulator's secret"),
                                  .version = 1,
                                  .settings = n->w->settings,
                                  .segment_bytes = n->w->segment_bytes,
                                  .reserve_bytes = 64u << 10,
                                  .arg = n->service };
    service_cluster_events(&co.on);
    return cluster_start(n->env, &co, &n->cluster, e);
}

static void free_service(struct sim_node *n)
{
    service_free(n->service);
    policy_free(n->policy);
    registry_free(n->registry);
}

void world_start(struct sim_node *n)
{
    struct error e = { 0 };
    n->env = sim_env(n->w->sim, n->address);
    sim_crash_at(n->env, n->arm_point, n->arm_nth, n->arm_how);
    n->arm_nth = n->installed = 0;
    n->stopped = n->paused = n->fatal = n->start_failed = false;
    n->faults_before = sim_disk_faults(n->env);
    n->registry = registry_new();
    struct policy_options po = { .seed = { sim_rand(n->w->sim, UINT32_MAX),
                                           sim_rand(n->w->sim, UINT32_MAX) } };
    int rv = policy_new(&po, n->registry, &n->policy, &e);
    ASSERT(rv == 0);
    struct service_options so = {
        .env = n->env,
        .policy = n->policy,
        .registry = n->registry,
        .first_policy = span_make((const char *)n->w->policy.data, n->w->policy.len),
    };
    rv = service_new(&so, &n->service, &e);
    ASSERT(rv == 0);
    n->events = (struct service_events){ .role = on_role,
                                         .committed = on_committed,
                                         .restored = on_restored,
                                         .fatal = on_fatal,
                                         .job_frame = on_job_frame };
    service_listen(n->service, &n->events, n);
    if (start_cluster(n, &e) != 0) {
        /* A disk fault or a crash point may interrupt the startup. */
        if (!had_disk_fault(n) && !sim_is_ghost(n->env)) {
            world_violation(n->w, "%s does not start: %s", n->address, e.message);
        }
        n->start_failed = true;
        n->why = e;
        free_service(n);
        sim_crash(n->env, SIM_KILL);
        return;
    }
    service_attach(n->service, n->cluster);
    if (!n->is_old_image) {
        sim_jobs_start(n);
        sim_raft_started(n->w->raft, n);
        n->running = true;
    }
    sim_listen(n->env, on_accept, n);
}

void world_pause(struct sim_node *n)
{
    if (n->running && !n->paused) {
        sim_count(n->w->sim, SIM_N_PAUSE);
        sim_pause(n->env);
        n->paused = true;
    }
}

void world_resume(struct sim_node *n)
{
    if (n->paused) {
        sim_resume(n->env);
        n->paused = false;
    }
}

static void on_stopped(void *arg) { ((struct sim_node *)arg)->stopped = true; }

struct stop_wait {
    struct sim_node *node;
    bool (*watch)(void *arg); /* May be NULL. */
    void *arg;
};

static bool is_stopped(void *arg)
{
    const struct stop_wait *wait = arg;
    if (wait->watch != NULL) {
        (void)wait->watch(wait->arg);
    }
    return wait->node->stopped;
}

/* Returns false if the cluster does not shut down, and its memory is then leaked. */
static bool stop_cluster(struct sim_node *n, bool (*watch)(void *arg), void *arg)
{
    struct stop_wait wait = { n, watch, arg };
    n->running = false;
    job_runner_free(n->job_runner);
    n->job_runner = NULL;
    cluster_stop(n->cluster, on_stopped, n);
    if (!sim_run_until(n->w->sim, 30000, is_stopped, &wait)) {
        world_violation(n->w, "%s does not shut down", n->address);
    }
    return n->stopped;
}

void world_crash(struct sim_node *n, enum sim_crash how)
{
    if (n->is_old_image ? n->start_failed : !n->running) {
        return;
    }
    world_resume(n);
    sim_crash(n->env, how);
    if (stop_cluster(n, NULL, NULL)) {
        free_service(n);
    }
}

void world_stop(struct sim_node *n) { world_stop_watching(n, NULL, NULL); }

void world_stop_watching(struct sim_node *n, bool (*watch)(void *arg), void *arg)
{
    if (!world_is_up(n)) {
        return;
    }
    sim_count(n->w->sim, SIM_N_STOP);
    const bool has_stopped = stop_cluster(n, watch, arg);
    /* After a failed sync, the page cache holds data that the disk does not. */
    sim_crash(n->env, n->fatal ? SIM_POWER_LOSS : SIM_KILL);
    if (has_stopped) {
        free_service(n);
    }
}

void world_set_clock(struct sim_node *n, int64_t offset_ms)
{
    n->had_wrong_clock |= offset_ms < -CLOCK_NEAR_MS || offset_ms > CLOCK_NEAR_MS;
    sim_set_wall_offset(n->env, offset_ms);
}

bool world_is_up(const struct sim_node *n)
{
    return n->running && !n->paused && !n->fatal && !sim_is_ghost(n->env);
}

void world_reap_failed(struct sim_world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        struct sim_node *n = &w->nodes[i];
        if (n->running && (n->fatal || sim_is_ghost(n->env))) {
            /* Simulate a power loss, because after a failed sync the page cache holds data that the
             * disk does not. */
            world_crash(n, SIM_POWER_LOSS);
        }
    }
}

void world_free(struct sim_world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        world_crash(&w->nodes[i], SIM_KILL);
    }
    sim_raft_free(w->raft);
    sim_batches_free(w->batches);
    sim_jobs_free(w->jobs);
    sim_money_free(w->money);
    sim_seasons_free(w->seasons);
    frames_free();
    sim_free(w->sim);
    buf_free(&w->policy);
    log_set_sink(NULL, NULL);
}

struct sim_node *world_random(struct sim_world *w) { return &w->nodes[sim_rand(w->sim, w->count)]; }

/* A leader that sees another history closes the sales, which no simulated fault justifies. */
static void check_histories(struct sim_world *w, const struct cluster_status *s)
{
    for (size_t i = 0; i < s->members_count; i++) {
        if (s->members[i].other_history) {
            world_violation(w, "%s sees another history at %s", s->address, s->members[i].address);
        }
    }
}

struct sim_node *world_leader(struct sim_world *w)
{
    struct sim_node *best = NULL;
    uint64_t term = 0;
    for (unsigned i = 0; i < w->count; i++) {
        struct sim_node *n = &w->nodes[i];
        struct cluster_status s;
        if (!n->running || n->paused) {
            continue;
        }
        cluster_status(n->cluster, &s);
        check_histories(w, &s);
        if (s.role == ROLE_LEADER && s.ready && s.term > term) {
            best = n;
            term = s.term;
        }
    }
    return best;
}

unsigned world_running(const struct sim_world *w)
{
    unsigned n = 0;
    for (unsigned i = 0; i < w->count; i++) {
        n += w->nodes[i].running && !w->nodes[i].paused;
    }
    return n;
}

void world_describe(struct sim_world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        const struct sim_node *n = &w->nodes[i];
        struct cluster_status s;
        if (!n->running) {
            (void)fprintf(stderr, "    %s: not running %s\n", n->address, n->why.message);
            continue;
        }
        cluster_status(n->cluster, &s);
        (void)fprintf(stderr,
                      "    %s: %s%s of term %llu, leader '%s', commit %llu applied %llu last %llu "
                      "members %zu%s%s%s\n",
                      n->address, cluster_role_name(s.role), s.ready ? " (ready)" : "",
                      (unsigned long long)s.term, s.leader, (unsigned long long)s.commit,
                      (unsigned long long)s.applied, (unsigned long long)s.last, s.members_count,
                      n->paused ? " paused" : "", n->erased ? " emptied" : "", s.waiting);
        for (size_t k = 0; k < s.members_count; k++) {
            (void)fprintf(stderr, "%s%s%s", k == 0 ? "        members " : " ", s.members[k].address,
                          s.members[k].voter ? "" : "(learner)");
        }
        (void)fputs(s.members_count > 0 ? "\n" : "", stderr);
    }
}

bool world_is_member(struct sim_world *w, const struct sim_node *n)
{
    const struct sim_node *l = world_leader(w);
    struct cluster_status s;
    if (l == NULL) {
        return true;
    }
    cluster_status(l->cluster, &s);
    for (size_t i = 0; i < s.members_count; i++) {
        if (strcmp(s.members[i].address, n->address) == 0) {
            return true;
        }
    }
    return false;
}

bool world_settled(void *arg)
{
    struct sim_world *w = arg;
    struct sim_node *l = world_leader(w);
    struct cluster_status s, other;
    if (l == NULL) {
        return false;
    }
    cluster_status(l->cluster, &s);
    if (s.applied != s.last || s.entries_in_flight != 0) {
        return false;
    }
    for (unsigned i = 0; i < w->count; i++) {
        struct sim_node *n = &w->nodes[i];
        if (!world_is_member(w, n)) {
            continue;
        }
        if (!n->running || n->paused) {
            return false;
        }
        cluster_status(n->cluster, &other);
        if (other.applied != s.applied) {
            return false;
        }
    }
    return true;
}
