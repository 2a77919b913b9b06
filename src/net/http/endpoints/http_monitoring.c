/* Implements the endpoints for monitoring systems:
 *
 *   /livez    succeeds while the event loop is running
 *   /readyz   reports whether this node can serve requests, and if not, why
 *   /metrics  exports metrics in the Prometheus text format 0.0.4
 *
 * Metric names include their unit, and counters end in _total. Except for the counters in
 * metrics.h, all values are read from the current state on each request. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/work.h"
#include "cluster/recovery/archiver.h"
#include "net/http/connection/http_conn.h"
#include "net/http/endpoints/metrics.h"
#include "net/http/overload/http_overload.h"
#include "net/resp/resp.h"
#include "script/gate.h"
#include "store/indexes.h"
#include "store/ledger/ledger.h"

/* ---- Health ------------------------------------------------------------------------------- */

void monitoring_live(struct http_exchange *x)
{
    respond(x, 200, "text/plain; charset=utf-8", span_of("ok\n"));
}

void monitoring_proof(struct http_exchange *x)
{
    struct cluster *c = service_cluster(x->conn->server->o.service);
    struct cluster_status st = { 0 };
    char text[96], proof[SHA256_HEX_BYTES];
    if (c != NULL) {
        cluster_status(c, &st);
    }
    (void)snprintf(text, sizeof text, "%016llx:%.*s", (unsigned long long)st.cluster_id,
                   SPAN_ARG(buf_span(&x->path_id)));
    hash_sha256_hex(text, strlen(text), proof);
    respond(x, 200, "text/plain; charset=utf-8", span_of(proof));
}

static void put_reason(struct buf *b, const char *text)
{
    json_put_comma(b);
    json_put_string(b, span_of(text));
}

/* Returns the leader's MANDATE_ flags, or 0 without a leader. */
static uint64_t leader_mandate(const struct http *h, const struct cluster_status *st)
{
    for (size_t i = 0; i < st->members_count; i++) {
        const struct cluster_member *m = &st->members[i];
        if (m->leader) {
            return m->self ? scripts_mandate_flags(h->o.scripts) : m->vitals.policy_state;
        }
    }
    return 0;
}

void monitoring_ready(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    struct cluster *c = service_cluster(h->o.service);
    struct buf reasons = BUF_INIT, body = BUF_INIT;
    struct error e;
    error_clear(&e);
    buf_put_u8(&reasons, '[');
    if (h->draining) {
        put_reason(&reasons, "this node is stopping");
    }
    if (c == NULL) {
        put_reason(&reasons, "this node is starting");
    } else {
        struct cluster_status st;
        cluster_status(c, &st);
        if ((leader_mandate(h, &st) & MANDATE_NO_ARCHIVE) != 0) {
            put_reason(&reasons, "the leader lacks later changes, and takes no payments");
        }
        /* `waiting` and `leader` are strings, which are empty if there is nothing to report. */
        if (st.waiting[0] != 0) {
            put_reason(&reasons, st.waiting);
        } else if (cluster_local_ready(c, &e) != 0 ||
                   (st.leader[0] != 0 && cluster_check_current(c, &e) != 0)) {
            /* The node cannot serve reads yet, or it knows a leader but is not keeping up with
             * it. */
            put_reason(&reasons, e.message);
        } else if (st.leader[0] == 0) {
            put_reason(&reasons, "no leader: a majority of voters is not responding");
        }
        if (cluster_check_disks(c, &e) != 0) {
            put_reason(&reasons, e.message);
        }
        if (cluster_check_own_faults(c, &e) != 0) {
            put_reason(&reasons, e.message);
        }
        if ((scripts_mandate_flags(h->o.scripts) & MANDATE_WAITS) != 0) {
            put_reason(&reasons,
                       "payments wait until the off-site store shows that this node is live");
        }
        if ((scripts_mandate_flags(h->o.scripts) & MANDATE_REPLACED) != 0) {
            put_reason(&reasons, "another cluster has replaced this one");
        }
        if (scripts_lack_one(h->o.scripts)) {
            put_reason(&reasons, "a node script does not load; `usher doctor` names it");
        }
        if (cluster_draining(c)) {
            put_reason(&reasons, "this node is draining before a restart");
        }
    }
    buf_put_u8(&reasons, ']');
    bool ready = reasons.len == 2; /* The list is just "[]". */
    buf_printf(&body, "{\"ready\":%s,\"reasons\":", ready ? "true" : "false");
    buf_put(&body, reasons.data, reasons.len);
    buf_put_u8(&body, '}');
    respond(x, ready ? 200 : 503, "application/json", buf_span(&body));
    buf_free(&reasons);
    buf_free(&body);
}

/* ---- Metrics ------------------------------------------------------------------------------ */

static void put_head(struct buf *b, const char *name, const char *type, const char *help)
{
    buf_printf(b, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void put_one(struct buf *b, const char *name, const char *type, const char *help, double v)
{
    put_head(b, name, type, help);
    buf_printf(b, "%s %.17g\n", name, v);
}

static void put_label(struct buf *b, struct span s)
{
    for (size_t i = 0; i < s.len; i++) {
        if (s.data[i] == '\\' || s.data[i] == '"') {
            buf_put_u8(b, '\\');
        }
        buf_put_u8(b, (uint8_t)s.data[i]);
    }
}

struct seat_metrics {
    struct buf *out;
    size_t events_left;
};

static bool put_event_seats(void *arg, const struct event *ev)
{
    struct seat_metrics *m = arg;
    for (int status = 0; status < SEAT_STATUS_COUNT; status++) {
        buf_put_str(m->out, "usher_seats{event=\"");
        put_label(m->out, ev->id);
        buf_printf(m->out, "\",state=\"%s\"} %u\n", seat_status_name(status), ev->counts[status]);
    }
    return --m->events_left > 0;
}

/* Appends the seat counts by status, for the next METRICS_EVENTS_MAX events that are open and not
 * over. The newest events without a start time fill the rest. */
static void put_seats(struct buf *b, const struct store *s, uint64_t now_ms)
{
    struct seat_metrics m = { b, METRICS_EVENTS_MAX };
    struct event_query q = EVENT_QUERY_ALL;
    q.skip_closed = true;
    q.ends_after_ms = (int64_t)now_ms;
    q.latest_ms = EVENT_UNDATED - 1;
    put_head(b, "usher_seats", "gauge", "Seats of open events that are not over, by status.");
    store_events(s, &q, put_event_seats, &m);
    if (m.events_left > 0) {
        q.earliest_ms = q.latest_ms = EVENT_UNDATED;
        q.backwards = true;
        store_events(s, &q, put_event_seats, &m);
    }
}

static void put_refunds(struct buf *b, const struct store *s, uint64_t now_ms)
{
    uint64_t count = 0, oldest_ms = now_ms;
    struct ledger_entry entry;
    /* Each iteration visits the newest ledger entry of one order that is owed a refund. */
    for (uint32_t serial = 0; (serial = ledger_next_owing(s, serial)) != 0; count++) {
        if (count == 0) { /* The first entry visited is the oldest one. */
            ledger_read(s, serial, &entry);
            oldest_ms = entry.recorded_ms < now_ms ? entry.recorded_ms : now_ms;
        }
    }
    put_one(b, "usher_refunds_owed", "gauge", "Orders that are owed a refund.", (double)count);
    put_one(b, "usher_refunds_owed_age_seconds", "gauge",
            "The longest time since the last ledger entry of an order that is owed a refund, or 0.",
            (double)(now_ms - oldest_ms) / 1000);
}

static void put_store(struct buf *b, const struct store *s, uint64_t now_ms)
{
    struct store_stats stats;
    store_stats(s, &stats);
    put_one(b, "usher_holds", "gauge", "Active holds.", (double)store_holds_before(s, UINT64_MAX));
    put_one(b, "usher_holds_ending", "gauge", "Holds that expire within a minute.",
            (double)store_holds_before(s, now_ms + 60000));
    put_one(b, "usher_orders_live", "gauge", "Held and booked orders.", (double)stats.orders_live);
    put_one(b, "usher_state_bytes", "gauge", "Memory used by the replicated state.",
            (double)stats.bytes);
    put_seats(b, s, now_ms);
    put_refunds(b, s, now_ms);
}

static const struct cluster_member *own_member(const struct cluster_status *st)
{
    for (size_t i = 0; i < st->members_count; i++) {
        if (st->members[i].self) {
            return &st->members[i];
        }
    }
    return NULL;
}

static void put_members(struct buf *b, const struct cluster_status *st)
{
    put_head(b, "usher_member_up", "gauge", "1 if this node can reach the member, else 0.");
    for (size_t i = 0; i < st->members_count; i++) {
        const struct cluster_member *m = &st->members[i];
        buf_printf(b, "usher_member_up{member=\"%s\"} %d\n", m->address, m->self || m->reachable);
    }
    put_head(b, "usher_member_lag_entries", "gauge",
             "Log entries that the member is missing. Only the leader exports this.");
    for (size_t i = 0; st->role == ROLE_LEADER && i < st->members_count; i++) {
        const struct cluster_member *m = &st->members[i];
        /* `last` is the leader's last log index, and `match` the last one that the member has. */
        uint64_t lag = m->self || m->match > st->last ? 0 : st->last - m->match;
        buf_printf(b, "usher_member_lag_entries{member=\"%s\"} %llu\n", m->address,
                   (unsigned long long)lag);
    }
}

static void put_archive(struct buf *b, const struct cluster *c)
{
    struct archive_status s;
    cluster_archive_status(c, &s);
    if (s.folder != NULL) {
        put_one(b, "usher_archive_lag_seconds", "gauge",
                "How long the log archive has lacked an applied entry. Absent without an archive.",
                (double)s.lag_ms / 1000);
    }
}

static void put_cluster(struct buf *b, struct cluster *c)
{
    struct cluster_status st;
    cluster_status(c, &st);
    const struct cluster_member *self = own_member(&st);
    put_one(b, "usher_leader", "gauge", "1 if this node is the leader, else 0.",
            st.role == ROLE_LEADER);
    put_one(b, "usher_has_leader", "gauge", "1 if this node knows a leader, else 0.",
            st.leader[0] != 0);
    put_one(b, "usher_term", "gauge", "The current Raft term.", (double)st.term);
    put_one(b, "usher_commit_index", "gauge", "Index of the newest committed log entry.",
            (double)st.commit);
    put_one(b, "usher_applied_index", "gauge",
            "Index of the newest log entry applied to the state.", (double)st.applied);
    put_one(b, "usher_log_bytes", "gauge", "Size of the log since the newest snapshot.",
            (double)st.log_bytes);
    put_one(b, "usher_snapshot_bytes", "gauge", "Size of the newest snapshot.",
            (double)cluster_snapshot_bytes(c));
    if (self != NULL) {
        put_one(b, "usher_disk_write_seconds", "gauge",
                "Recent time for a durable write to this node's log.",
                (double)self->vitals.write_us / 1e6);
        put_one(b, "usher_disk_free_bytes", "gauge", "Free space on the data directory's disk.",
                (double)self->vitals.free_bytes);
        put_one(b, "usher_memory_limit_bytes", "gauge",
                "Memory of the machine or container when the node started, or 0 if unknown.",
                (double)self->vitals.memory_bytes);
        put_one(b, "process_open_fds", "gauge", "Open file descriptors.",
                (double)self->vitals.files);
        put_one(b, "process_max_fds", "gauge", "Maximum number of open file descriptors.",
                (double)self->vitals.files_max);
    }
    put_one(b, "usher_last_backup_timestamp_seconds", "gauge",
            "Time of the cluster's last backup from any node, or 0 if there was none.",
            (double)cluster_backup_ms(c) / 1000);
    put_members(b, &st);
    put_archive(b, c);
}

static void put_process(struct buf *b)
{
    unsigned long pages = 0, resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL && fscanf(file, "%lu %lu", &pages, &resident) == 2) {
        put_one(b, "process_resident_memory_bytes", "gauge", "Resident memory of the process.",
                (double)resident * (double)sysconf(_SC_PAGESIZE));
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}

static void put_clients(struct buf *b, const struct http *h)
{
    put_head(b, "usher_connections", "gauge", "Open client connections.");
    buf_printf(b, "usher_connections{protocol=\"http\"} %zu\n", h->count);
    if (h->o.resp != NULL) {
        buf_printf(b, "usher_connections{protocol=\"resp\"} %zu\n", resp_connections(h->o.resp));
    }
    if (h->o.scripts != NULL) {
        put_one(b, "usher_script_errors_total", "counter",
                "Errors raised by node scripts, including their hooks and timers.",
                (double)scripts_errors(h->o.scripts));
        plugin_metrics_write(h->o.scripts, b);
    }
}

void monitoring_metrics(struct http_exchange *x)
{
    const struct http *h = x->conn->server;
    struct cluster *c = service_cluster(h->o.service);
    struct service_counters counters;
    struct buf b = BUF_INIT;
    if (x->user.access < ACCESS_OPERATOR && !x->metrics_only) {
        /* A user without a name has not logged in. */
        respond_error(x, 0, x->user.name.len > 0 ? ERR_NOPERM : ERR_NOAUTH, "",
                      "/metrics needs access `operator` or a key with access `metrics`");
        return;
    }
    put_head(&b, "usher_build_info", "gauge", "Always 1. The label has the version.");
    buf_put_str(&b, "usher_build_info{version=\"" USHER_VERSION "\"} 1\n");
    service_counters(h->o.service, &counters);
    put_one(&b, "usher_requests_waiting", "gauge", "Requests that are waiting for a response.",
            (double)counters.queue);
    put_one(&b, "usher_holds_expired_total", "counter", "Holds that have expired.",
            (double)counters.expired);
    put_one(&b, "usher_work_total", "counter",
            "Lua instructions on the main thread, plus 10 for each record that a search passes.",
            (double)work_done);
    if (h->o.metrics != NULL) {
        metrics_write(h->o.metrics, &b);
    }
    if (c != NULL) {
        put_cluster(&b, c);
        put_store(&b, cluster_store(c), h->o.env->ops->wall_ms(h->o.env));
    }
    put_clients(&b, h);
    capacity_put_metrics(x->conn->server, &b);
    put_process(&b);
    /* If memory ran out, fail the connection instead of sending incomplete metrics. */
    x->conn->out.failed = x->conn->out.failed || b.failed;
    respond(x, 200, "text/plain; version=0.0.4; charset=utf-8", buf_span(&b));
    buf_free(&b);
}
