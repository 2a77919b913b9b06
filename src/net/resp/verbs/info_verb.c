/* Implements INFO [SECTION...], which returns `field:value` lines in Redis's format for client
 * libraries, `redis-cli --stat` and exporters. Redis fields that have no meaning in Usher are
 * omitted.
 *
 * Two sections have a `role` field: the cluster section gives the node's Raft role, and the
 * replication section always gives `master`. The replication section must come last, so that a
 * client that merges all sections into one table sees `master` and sends its writes here. */
#include <inttypes.h>
#include <unistd.h>

#include "base/address.h"
#include "base/text.h"
#include "net/resp/verbs.h"
#include "raftio/stages.h"

typedef void (*section_fn)(struct resp_conn *c, struct buf *b);

static void put_field(struct buf *b, const char *name, uint64_t v)
{
    buf_printf(b, "%s:%" PRIu64 "\r\n", name, v);
}

/* Returns the port number of this node's address, or 0 if the address is invalid. */
static unsigned port_of(struct cluster *cluster)
{
    char host[ADDRESS_BYTES_MAX + 1], port[ADDRESS_PORT_BYTES];
    struct cluster_status st;
    cluster_status(cluster, &st);
    return address_split(st.address, host, sizeof host, port);
}

static void put_server(struct resp_conn *c, struct buf *b)
{
    const struct resp *r = c->server;
    struct cluster *cluster = service_cluster(r->o.service);
    uint64_t up_s = (uv_now(r->o.loop) - r->started_ms) / 1000;
    /* Client libraries use redis_version to decide which commands they may send. */
    buf_printf(b,
               "server:usher\r\nusher_version:%s\r\nredis_version:7.0.0\r\n"
               "redis_mode:standalone\r\nos:Linux\r\n",
               USHER_VERSION);
    put_field(b, "process_id", (uint64_t)getpid());
    if (cluster != NULL) {
        put_field(b, "tcp_port", port_of(cluster));
    }
    put_field(b, "uptime_in_seconds", up_s);
    put_field(b, "uptime_in_days", up_s / (24 * 60 * 60));
}

/* Appends the fields of INFO's clients section. Each client with pending requests counts as
 * blocked, except for the client that sent this INFO. */
static void put_clients(struct resp_conn *c, struct buf *b)
{
    size_t waiting = 0;
    for (const struct resp_conn *other = c->server->conns; other != NULL; other = other->next) {
        waiting += other != c && other->pending > 0;
    }
    put_field(b, "connected_clients", resp_connections(c->server));
    put_field(b, "blocked_clients", waiting);
}

static void put_memory(struct resp_conn *c, struct buf *b)
{
    size_t bytes = 0;
    (void)c;
    (void)uv_resident_set_memory(&bytes);
    put_field(b, "used_memory", bytes);
    put_field(b, "used_memory_rss", bytes);
}

/* Writes INFO's `loading` field. It is 1 if the cluster module has started, but this node has not
 * yet caught up enough to serve reads. Client libraries wait until the field is 0. */
static void put_persistence(struct resp_conn *c, struct buf *b)
{
    struct error e;
    const struct cluster *cluster = service_cluster(c->server->o.service);
    put_field(b, "loading", cluster != NULL && cluster_local_ready(cluster, &e) != 0);
}

static void put_stats(struct resp_conn *c, struct buf *b)
{
    const struct resp *r = c->server;
    /* Each new connection increments `next_id`. */
    put_field(b, "total_connections_received", r->next_id);
    put_field(b, "total_commands_processed", r->commands);
    put_field(b, "instantaneous_ops_per_sec", r->commands_last_s);
}

static void put_service(struct resp_conn *c, struct buf *b)
{
    struct service_counters n;
    service_counters(c->server->o.service, &n);
    put_field(b, "requests", n.requests);
    put_field(b, "granted", n.granted);
    put_field(b, "refused", n.refused);
    put_field(b, "unknown", n.unknown);
    put_field(b, "forwarded", n.forwarded);
    put_field(b, "batches", n.batches);
    put_field(b, "batched_requests", n.batched_requests);
    put_field(b, "reads_local", n.reads_local);
    put_field(b, "reads_linearizable", n.reads_linearizable);
    put_field(b, "queue", n.queue);
    put_field(b, "duplicates", n.duplicates);
    put_field(b, "expired", n.expired);
}

static void put_cluster(struct resp_conn *c, struct buf *b)
{
    struct cluster_status st;
    cluster_status(service_cluster(c->server->o.service), &st);
    buf_printf(b, "address:%s\r\nrole:%s\r\nleader:%s\r\n", st.address, cluster_role_name(st.role),
               st.leader);
    put_field(b, "term", st.term);
    put_field(b, "commit", st.commit);
    put_field(b, "applied", st.applied);
    put_field(b, "members", st.members_count);
    put_field(b, "entries_in_flight", st.entries_in_flight);
    /* This is not a Redis Cluster: nodes never redirect clients. */
    put_field(b, "cluster_enabled", 0);
}

/* Writes INFO's keyspace section, in which each order counts as one Redis key. Orders that have
 * ended also count as keys with an expiry, because they are deleted automatically after some
 * time. */
static void put_keyspace(struct resp_conn *c, struct buf *b)
{
    struct store_stats n;
    store_stats(cluster_store(service_cluster(c->server->o.service)), &n);
    buf_printf(b, "db0:keys=%" PRIu64 ",expires=%" PRIu64 ",avg_ttl=0\r\n",
               n.orders_live + n.orders_ended, n.orders_ended);
}

/* Appends INFO's replication section, in which this node is a Redis master and the other reachable
 * members are its replicas. */
static void put_replication(struct resp_conn *c, struct buf *b)
{
    struct cluster_status st;
    cluster_status(service_cluster(c->server->o.service), &st);
    size_t others = 0;
    for (size_t i = 0; i < st.members_count; i++) {
        others += st.members[i].reachable && !st.members[i].self;
    }
    buf_put_str(b, "role:master\r\n");
    put_field(b, "connected_slaves", others);
    put_field(b, "master_repl_offset", st.commit);
}

/* Appends INFO's `stages` section: the time spent in each stage of request processing since the
 * previous call. It also starts a new measurement. */
static void put_stages(struct resp_conn *c, struct buf *b)
{
    enum { MEASURED_MS = 5 * 60 * 1000 }; /* How long profiling stays on after this call. */
    /* The names of the stages and waits, in the same order as the arrays of struct stage_report. */
    static const char *const stages[] = {
#define X(name, text) text,
        STAGES(X)
#undef X
    };
    static const char *const waits[] = {
#define X(name, text) text,
        WAITS(X)
#undef X
    };
    struct stage_report r;
    (void)c;
    stages_measure(MEASURED_MS, &r);
    put_field(b, "measured_ns", r.wall_ns);
    put_field(b, "idle_ns", r.idle_ns);
    for (int i = 0; i < STAGE_COUNT; i++) {
        buf_printf(b, "%s:ns=%" PRIu64 ",cpu_ns=%" PRIu64 "\r\n", stages[i], r.stages[i].ns,
                   r.stages[i].cpu_ns);
    }
    for (int i = 0; i < WAIT_COUNT; i++) {
        buf_printf(b, "wait_%s:ns=%" PRIu64 ",count=%" PRIu64 "\r\n", waits[i], r.waits[i].ns,
                   r.waits[i].count);
    }
}

/* Appends `role:master`, which Redis clients expect from a node that accepts writes. */
static void put_role(struct resp_conn *c, struct buf *b)
{
    (void)c;
    buf_put_str(b, "role:master\r\n");
}

static const struct {
    const char *name, *title;
    int access;   /* The access level needed to see this section. */
    bool cluster; /* True if the section needs a running cluster. */
    section_fn put;
} sections[] = {
    { "server", "Server", ACCESS_PUBLIC, false, put_server },
    { "clients", "Clients", ACCESS_PUBLIC, false, put_clients },
    { "memory", "Memory", ACCESS_PUBLIC, false, put_memory },
    { "persistence", "Persistence", ACCESS_PUBLIC, false, put_persistence },
    { "stats", "Stats", ACCESS_PUBLIC, false, put_stats },
    { "cluster", "Cluster", ACCESS_OPERATOR, true, put_cluster },
    { "service", "Service", ACCESS_PUBLIC, false, put_service },
    { "keyspace", "Keyspace", ACCESS_OPERATOR, true, put_keyspace },
    { "replication", "Replication", ACCESS_OPERATOR, true, put_replication },
};

/* Returns true if an operator has sent `INFO stages`, which reports the time spent in each stage of
 * request processing. No other INFO request includes that section, because measuring costs CPU
 * time. */
static bool wants_stages(const struct resp_conn *c, const struct resp_request *req)
{
    return c->user.access >= ACCESS_OPERATOR && req->argc == 2 &&
           text_ieq(req->argv[1], span_of("stages"));
}

static bool is_requested(const struct resp_request *req, const char *name)
{
    static const char *const all[] = { "default", "all", "everything" };
    for (size_t i = 1; i < req->argc; i++) {
        if (text_ieq(req->argv[i], span_of(name))) {
            return true;
        }
        for (size_t k = 0; k < sizeof all / sizeof all[0]; k++) {
            if (text_ieq(req->argv[i], span_of(all[k]))) {
                return true;
            }
        }
    }
    return req->argc == 1;
}

void info_verb(struct resp_conn *c, struct resp_request *req)
{
    struct buf text = BUF_INIT;
    bool has_cluster = service_cluster(c->server->o.service) != NULL;
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        section_fn put = sections[i].put;
        /* Omit the section if the user lacks access, or if the section needs the cluster module and
         * that module has not started yet. The replication section is shortened to its `role` line
         * instead of being omitted. */
        if (c->user.access < sections[i].access || (sections[i].cluster && !has_cluster)) {
            bool is_replication = put == put_replication;
            put = is_replication ? put_role : NULL;
        }
        if (put != NULL && is_requested(req, sections[i].name)) {
            buf_printf(&text, "%s# %s\r\n", text.len > 0 ? "\r\n" : "", sections[i].title);
            put(c, &text);
        }
    }
    if (wants_stages(c, req)) {
        buf_put_str(&text, "# Stages\r\n");
        put_stages(c, &text);
    }
    put_bulk(resp_output(req), span_make(text.len > 0 ? (const char *)text.data : "", text.len));
    buf_free(&text);
    resp_complete(req);
}
