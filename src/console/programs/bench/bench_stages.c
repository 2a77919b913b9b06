/* Implements `usher bench --stages`, which shows how much time each node spends in each stage of a
 * request, and where requests wait. The nodes measure this (raftio/stages.h) and are slightly
 * slower while they do.
 *
 * `INFO stages` returns lines such as `measured_ns:2000000`, `policy:ns=..,cpu_ns=..` and
 * `wait_turn:ns=..,count=..`. Each call resets the counters, so one call before the load and one
 * after it are enough. */
#include "console/programs/bench/bench_load.h"

#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/json_read.h"
#include "base/limits.h"
#include "base/mem.h"
#include "console/client/client_impl.h"

#define NODES_MAX  16
#define FIELDS_MAX 32

/* One measurement, from one line of `INFO stages`. `ns` is the elapsed time. For a processing
 * stage, `cpu_ns_or_count` is the CPU time. For a waiting time, it is the number of waits. */
struct measured_field {
    char name[24];
    double ns, cpu_ns_or_count;
};

struct measured_node {
    char address[ADDRESS_BYTES_MAX + 1];
    redisContext *redis;
    size_t count;
    struct measured_field fields[FIELDS_MAX];
};

struct bench_stages {
    size_t count;
    struct measured_node nodes[NODES_MAX];
};

/* ---- Collecting measurements ---- */

static void read_fields(struct measured_node *n, const char *text)
{
    n->count = 0;
    for (const char *at = text; at != NULL && n->count < FIELDS_MAX; at = strchr(at, '\n')) {
        struct measured_field *f = &n->fields[n->count];
        at += *at == '\n'; /* Skip the previous line's newline. */
        f->cpu_ns_or_count = 0;
        /* A line is either "NAME:ns=NUMBER,KEY=NUMBER" or "NAME:NUMBER". KEY is `cpu_ns` or
         * `count`, and `%*` skips it. In both forms, the first NUMBER is stored in f->ns. Other
         * lines are ignored. */
        if (sscanf(at, "%23[a-z_]:ns=%lf,%*[a-z_]=%lf", f->name, &f->ns, &f->cpu_ns_or_count) ==
                3 ||
            sscanf(at, "%23[a-z_]:%lf", f->name, &f->ns) == 2) {
            n->count++;
        }
    }
}

/* Requests and parses a node's stage measurements, which also resets them. */
static int fetch_stages(struct measured_node *n, struct error *e)
{
    redisReply *reply = redisCommand(n->redis, "INFO stages");
    int code = 0;
    if (reply == NULL) {
        code = error_set(e, ERR_IO, "%s: the connection was lost", n->address);
    } else if (reply->type == REDIS_REPLY_ERROR) {
        code = client_parse_error(reply->str, reply->len, e);
    } else if (reply->type != REDIS_REPLY_STRING || strstr(reply->str, "measured_ns") == NULL) {
        code = error_set(e, ERR_NOTFOUND, "%s does not measure stages", n->address);
        error_hint(e, "--stages needs `operator` access and nodes of this version or later");
    } else {
        read_fields(n, reply->str);
    }
    if (reply != NULL) {
        freeReplyObject(reply);
    }
    return code;
}

static int find_nodes(struct bench_stages *s, struct client *client, struct error *e)
{
    const struct span words[] = { span_of("nodes") };
    struct buf json = BUF_INIT;
    int code = client_call(client, 1, words, &json, e);
    if (code == 0) {
        struct json_scan scan;
        json_scan_init(&scan, buf_span(&json));
        for (enum json_token t = json_next(&scan); t != JSON_DONE && t != JSON_FAILED;
             t = json_next(&scan)) {
            if (t == JSON_KEY && span_is(scan.text, "address") && s->count < NODES_MAX &&
                json_next(&scan) == JSON_STRING) {
                struct measured_node *n = &s->nodes[s->count++];
                (void)snprintf(n->address, sizeof n->address, "%.*s", SPAN_ARG(scan.text));
            }
        }
        json_scan_free(&scan);
    }
    buf_free(&json);
    return code;
}

int bench_stages_begin(struct client *client, const struct client_options *o,
                       struct bench_stages **out, struct error *e)
{
    struct bench_stages *s = mem_must_alloc(sizeof *s);
    memset(s, 0, sizeof *s);
    int code = find_nodes(s, client, e);
    for (size_t i = 0; code == 0 && i < s->count; i++) {
        code = client_dial(s->nodes[i].address, o->user, o->password, &s->nodes[i].redis, e);
        if (code == 0) {
            code = fetch_stages(&s->nodes[i], e); /* Fetching the counters resets them. */
        }
    }
    if (code != 0) {
        bench_stages_free(s);
        s = NULL;
    }
    *out = s;
    return code;
}

int bench_stages_end(struct bench_stages *s, struct error *e)
{
    int code = 0;
    for (size_t i = 0; code == 0 && i < s->count; i++) {
        code = fetch_stages(&s->nodes[i], e);
    }
    return code;
}

void bench_stages_free(struct bench_stages *s)
{
    for (size_t i = 0; s != NULL && i < s->count; i++) {
        if (s->nodes[i].redis != NULL) {
            redisFree(s->nodes[i].redis);
        }
    }
    mem_free(s);
}

/* ---- Reporting ---- */

/* Returns the value of the measurement with this name, in nanoseconds, or 0 if there is none. */
static double field_of(const struct measured_node *n, const char *name)
{
    for (size_t i = 0; i < n->count; i++) {
        if (strcmp(n->fields[i].name, name) == 0) {
            return n->fields[i].ns;
        }
    }
    return 0;
}

static double idle_fraction(const struct measured_node *n)
{
    double total_ns = field_of(n, "measured_ns");
    return total_ns > 0 ? field_of(n, "idle_ns") / total_ns : 0;
}

/* Returns true if a measurement is a waiting time of requests, such as `wait_turn`. */
static bool is_wait(const struct measured_field *f) { return strncmp(f->name, "wait_", 5) == 0; }
/* Returns true if a measurement is a processing stage, rather than a wait or a total. Totals have
 * names such as `measured_ns` and `idle_ns`. */
static bool is_stage(const struct measured_field *f)
{
    return !is_wait(f) && strstr(f->name, "_ns") == NULL;
}

static double wait_us(const struct measured_field *f)
{
    /* Here, `ns` is the total waiting time and `cpu_ns_or_count` is the number of waits. */
    return f->cpu_ns_or_count > 0 ? f->ns / f->cpu_ns_or_count / 1e3 : 0;
}

void bench_stages_print(const struct bench_stages *s, uint64_t requests, FILE *out)
{
    /* Dividing a total in nanoseconds by this gives microseconds per request. */
    const double divisor = requests > 0 ? 1e3 * (double)requests : 1;
    (void)fprintf(out, "\nus/request: CPU, total ");
    for (size_t i = 0; i < s->count; i++) {
        (void)fprintf(out, "  %20s", s->nodes[i].address);
    }
    /* The row names come from the first node. All nodes are assumed to report the same measurements
     * in the same order. */
    for (size_t k = 0; s->count > 0 && k < s->nodes[0].count; k++) {
        const struct measured_field *first = &s->nodes[0].fields[k];
        if (!is_stage(first) && !is_wait(first)) {
            continue;
        }
        (void)fprintf(out, "\n%-23s", first->name);
        for (size_t i = 0; i < s->count; i++) {
            const struct measured_field *f = &s->nodes[i].fields[k];
            if (is_wait(f)) {
                (void)fprintf(out, "  %20.0f", wait_us(f));
            } else {
                (void)fprintf(out, "  %12.2f %7.2f", f->cpu_ns_or_count / divisor, f->ns / divisor);
            }
        }
    }
    (void)fprintf(out, "\n%-23s", "idle, % of the time");
    for (size_t i = 0; i < s->count; i++) {
        (void)fprintf(out, "  %20.0f", 100 * idle_fraction(&s->nodes[i]));
    }
    (void)fputc('\n', out);
}

void bench_stages_json(const struct bench_stages *s, uint64_t requests, struct buf *out)
{
    /* Dividing a total in nanoseconds by this gives microseconds per request. */
    const double divisor = requests > 0 ? 1e3 * (double)requests : 1;
    buf_put_u8(out, '[');
    for (size_t i = 0; i < s->count; i++) {
        const struct measured_node *n = &s->nodes[i];
        buf_printf(out, "%s{", i > 0 ? "," : "");
        json_field_string(out, "address", span_of(n->address));
        buf_printf(out, ",\"idle\":%.3f", idle_fraction(n));
        for (size_t k = 0; k < n->count; k++) {
            const struct measured_field *f = &n->fields[k];
            if (is_wait(f)) {
                buf_printf(out, ",\"%s_us\":%.1f", f->name, wait_us(f));
            } else if (is_stage(f)) {
                buf_printf(out, ",\"%s\":{\"cpu_us\":%.3f,\"us\":%.3f}", f->name,
                           f->cpu_ns_or_count / divisor, f->ns / divisor);
            }
        }
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
}
