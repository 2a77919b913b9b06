/* Implements the fixture of simulated nodes that the service tests share (service_world.h). */
#include "unit/service/service_world.h"

static const char *const world_names[NODES_MAX] = { "a:1", "b:1", "c:1", "d:1", "e:1" };

static void node_accept(void *arg, struct env_stream *stream)
{
    struct node *n = arg;
    if (n->cluster != NULL && n->running) {
        cluster_accept(n->cluster, stream);
    } else {
        n->env->ops->stream_close(stream);
    }
}

static void node_start(struct node *n)
{
    struct error e = { 0 };
    char dir[32];
    (void)snprintf(dir, sizeof dir, "/data/%c", n->address[0]);
    n->env = sim_env(n->w->sim, n->address);
    n->stopped = n->paused = false;
    n->registry = registry_new();
    struct policy_options po = { .seed = { sim_rand(n->w->sim, UINT32_MAX),
                                           sim_rand(n->w->sim, UINT32_MAX) } };
    if (policy_new(&po, n->registry, &n->policy, &e) != 0) {
        fail_msg("policy: %s", e.message);
    }
    struct service_options so = { .env = n->env,
                                  .policy = n->policy,
                                  .registry = n->registry,
                                  .first_policy = n->w->first_policy };
    assert_int_equal(service_new(&so, &n->service, &e), 0);
    struct cluster_options co = { .dir = dir,
                                  .address = n->address,
                                  .nodes = n->list,
                                  .secret = span_of("secret"),
                                  .segment_bytes = 1u << 20, /* The default of 64 MiB is slow. */
                                  .version = 1,
                                  .arg = n->service };
    service_cluster_events(&co.on);
    if (cluster_start(n->env, &co, &n->cluster, &e) != 0) {
        fail_msg("%s does not start: %s", n->address, e.message);
    }
    service_attach(n->service, n->cluster);
    n->running = true;
    sim_listen(n->env, node_accept, n);
}

static void node_on_stopped(void *arg)
{
    struct node *n = arg;
    n->stopped = true;
    n->cluster = NULL;
}

static bool node_is_stopped(void *arg) { return ((struct node *)arg)->stopped; }

void node_stop(struct node *n)
{
    n->running = false;
    if (!sim_is_ghost(n->env)) {
        sim_listen(n->env, NULL, NULL);
    }
    cluster_stop(n->cluster, node_on_stopped, n);
    assert_true(sim_run_until(n->w->sim, 20000, node_is_stopped, n));
    service_free(n->service);
    policy_free(n->policy);
    registry_free(n->registry);
    if (!sim_is_ghost(n->env)) {
        sim_crash(n->env, SIM_KILL);
    }
}

void node_crash(struct node *n, enum sim_crash how)
{
    if (n->running) {
        if (n->paused) {
            sim_resume(n->env);
            n->paused = false;
        }
        sim_crash(n->env, how);
        node_stop(n);
    }
}

static void world_quiet(void *arg, enum log_level level, const char *module, const char *text)
{
    struct world *w = arg;
    if (getenv("WORLD_LOG") != NULL) {
        (void)fprintf(stderr, "%8llu %d %s: %s\n", (unsigned long long)sim_now(w->sim), (int)level,
                      module, text);
    }
}

static struct world *world_new(uint64_t seed, unsigned count)
{
    struct world *w = mem_zalloc(sizeof *w);
    w->sim = sim_new(seed);
    w->count = count;
    log_set_sink(world_quiet, w);
    for (unsigned i = 0; i < count; i++) {
        w->nodes[i].w = w;
        w->nodes[i].address = world_names[i];
        for (unsigned k = 0; k < count; k++) {
            w->nodes[i].list[k] = world_names[k];
        }
    }
    return w;
}

static void world_start(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        node_start(&w->nodes[i]);
    }
}

static void world_free(struct world *w)
{
    for (unsigned i = 0; i < w->count; i++) {
        if (w->nodes[i].running) {
            node_crash(&w->nodes[i], SIM_KILL);
        }
    }
    sim_free(w->sim);
    log_set_sink(NULL, NULL);
    mem_free(w);
}

static struct node *world_leader(struct world *w)
{
    struct node *best = NULL;
    uint64_t term = 0;
    for (unsigned i = 0; i < w->count; i++) {
        struct node *n = &w->nodes[i];
        if (n->running && !n->paused) {
            struct cluster_status s;
            cluster_status(n->cluster, &s);
            if (s.role == ROLE_LEADER && s.ready && s.term > term) {
                best = n;
                term = s.term;
            }
        }
    }
    return best;
}

/* Returns whether there is a leader and every running node knows it. */
static bool world_led(void *arg)
{
    struct world *w = arg;
    struct node *l = world_leader(w);
    for (unsigned i = 0; l != NULL && i < w->count; i++) {
        struct node *n = &w->nodes[i];
        struct cluster_status s;
        if (!n->running || n->paused) {
            continue;
        }
        cluster_status(n->cluster, &s);
        if (strcmp(s.leader, l->address) != 0) {
            return false;
        }
    }
    return l != NULL;
}

struct node *world_wait_leader(struct world *w)
{
    if (!sim_run_until(w->sim, 20000, world_led, w)) {
        fail_msg("no leader within 20 s");
    }
    return world_leader(w);
}

struct node *world_follower(struct world *w)
{
    struct node *l = world_wait_leader(w);
    for (unsigned i = 0; i < w->count; i++) {
        if (w->nodes[i].running && &w->nodes[i] != l) {
            return &w->nodes[i];
        }
    }
    return NULL;
}

void ask_answered(struct request *r, const struct answer *answer)
{
    struct ask *a = r->arg;
    a->answers++;
    a->code = answer->code;
    a->index = answer->index;
    a->answered_ms = sim_now(a->w->sim);
    if (a->code == 0) {
        mem_free(a->json);
        a->json = mem_strndup(answer->json.data, answer->json.len);
    } else {
        a->e = *answer->error;
    }
}

struct policy_user ask_admin(void)
{
    return (struct policy_user){ .name = { "", 0 }, .access = ACCESS_ADMIN };
}

void ask_make(struct ask *a, struct node *n, struct policy_user user, const char *format,
              va_list args)
{
    memset(a, 0, sizeof *a);
    a->w = n->w;
    (void)vsnprintf(a->words, sizeof a->words, format, args);
    for (char *p = strtok(a->words, " "); p != NULL; p = strtok(NULL, " ")) {
        assert_true(a->r.argc < WORDS_MAX);
        a->argv[a->r.argc++] = span_of(p);
    }
    a->r.argv = a->argv;
    a->r.user = user;
    a->r.cb = ask_answered;
    a->r.arg = a;
}

static void ask_send(struct ask *a, struct node *n, struct policy_user user, const char *format,
                     va_list args)
{
    ask_make(a, n, user, format, args);
    service_submit(n->service, &a->r);
}

void ask(struct ask *a, struct node *n, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    ask_send(a, n, ask_admin(), format, args);
    va_end(args);
}

void ask_as(struct ask *a, struct node *n, struct policy_user user, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    ask_send(a, n, user, format, args);
    va_end(args);
}

static bool ask_done(void *arg) { return ((struct ask *)arg)->answers > 0; }

void ask_wait(struct ask *a)
{
    if (!sim_run_until(a->w->sim, 60000, ask_done, a)) {
        fail_msg("no answer to: %s", a->words);
    }
    assert_int_equal(a->answers, 1);
}

void ask_free(struct ask *a)
{
    mem_free(a->json);
    a->json = NULL;
}

void expect_ok(struct ask *a, struct node *n, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    ask_send(a, n, ask_admin(), format, args);
    va_end(args);
    ask_wait(a);
    if (a->code != 0) {
        fail_msg("%s: %s %s; %s", format, error_wire(a->code), a->e.message, a->e.hint);
    }
}

void expect_error(struct ask *a, struct node *n, int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    ask_send(a, n, ask_admin(), format, args);
    va_end(args);
    ask_wait(a);
    if (a->code != code) {
        fail_msg("%s: expected %s, got %s %s", format, error_wire(code), error_wire(a->code),
                 a->code == 0 ? a->json : a->e.message);
    }
}

const char *json_text(const struct ask *a, const char *name, char out[200])
{
    char key[64];
    (void)snprintf(key, sizeof key, "\"%s\":\"", name);
    const char *p = a->json != NULL ? strstr(a->json, key) : NULL;
    out[0] = 0;
    if (p != NULL) {
        p += strlen(key);
        size_t n = strcspn(p, "\"");
        memcpy(out, p, n < 199 ? n : 199);
        out[n < 199 ? n : 199] = 0;
    }
    return out;
}

long long json_number(const struct ask *a, const char *name)
{
    char key[64];
    (void)snprintf(key, sizeof key, "\"%s\":", name);
    const char *p = a->json != NULL ? strstr(a->json, key) : NULL;
    return p != NULL ? atoll(p + strlen(key)) : -1;
}

/* Adds event 1, with rows A to H of 100 seats each. */
static void world_event(struct world *w)
{
    struct ask a;
    expect_ok(&a, world_wait_leader(w),
              "add-event 1 [{\"row\":\"A\",\"seats\":100},{\"row\":\"B\",\"seats\":100},"
              "{\"row\":\"C\",\"seats\":100},{\"row\":\"D\",\"seats\":100},"
              "{\"row\":\"E\",\"seats\":100},{\"row\":\"F\",\"seats\":100},"
              "{\"row\":\"G\",\"seats\":100},{\"row\":\"H\",\"seats\":100}]");
    ask_free(&a);
}

/* Returns whether all nodes have caught up since they started. Until then, they reject local
 * reads. */
static bool all_caught_up(void *arg)
{
    struct world *w = arg;
    bool all = true;
    for (unsigned i = 0; i < w->count; i++) {
        all = all && cluster_local_ready(w->nodes[i].cluster, NULL) == 0;
    }
    return all;
}

static int64_t live_before;

struct world *start_three_nodes(uint64_t seed)
{
    live_before = mem_test_live();
    struct world *w = world_new(seed, 3);
    world_start(w);
    world_event(w);
    assert_true(sim_run_until(w->sim, 5000, all_caught_up, w));
    return w;
}

struct world *found_with_policy(uint64_t seed, struct span bundle)
{
    live_before = mem_test_live();
    struct world *w = world_new(seed, 3);
    w->first_policy = bundle;
    world_start(w);
    return w;
}

void end_test(struct world *w, struct ask *asks, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        ask_free(&asks[i]);
    }
    world_free(w);
    assert_int_equal(mem_test_live(), live_before);
}
