/* Counts requests and their durations for each command. The table of commands is filled on first
 * use. Its size is limited, because a policy can define any number of commands and each adds about
 * twenty time series. */
#include "net/http/endpoints/metrics.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"

/* The upper bounds of the histogram buckets. A booking takes a few milliseconds, and reading a seat
 * map takes less than a millisecond. */
static const struct {
    uint64_t ns;
    const char *le;
} bounds[] = {
    { 250000, "0.00025" }, { 500000, "0.0005" },  { 1000000, "0.001" },  { 2500000, "0.0025" },
    { 5000000, "0.005" },  { 10000000, "0.01" },  { 25000000, "0.025" }, { 50000000, "0.05" },
    { 100000000, "0.1" },  { 250000000, "0.25" }, { 500000000, "0.5" },  { 1000000000, "1" },
    { 2500000000, "2.5" }, { 10000000000, "10" },
};
#define BOUNDS_COUNT (sizeof bounds / sizeof bounds[0])

struct histogram_ns {
    uint64_t buckets[BOUNDS_COUNT + 1], sum_ns, count;
};

struct command_metric {
    char name[METRICS_NAME_BYTES]; /* Empty if the slot is free. */
    uint64_t outcomes[ERR_COUNT_]; /* Indexed by error code. */
    struct histogram_ns took;
};

struct metrics {
    void (*more)(void *arg, struct buf *out); /* Writes further metrics. May be NULL. */
    void *more_arg;
    uint64_t term, term_changes;
    struct histogram_ns commits;
    size_t count;
    struct command_metric *last; /* Caches the most recently counted command. */
    /* A hash table with linear probing, keyed by command name. It is never more than half full. */
    struct command_metric commands[METRICS_COMMANDS_MAX * 2];
};

struct metrics *metrics_new(void) { return mem_zalloc(sizeof(struct metrics)); }
void metrics_free(struct metrics *m) { mem_free(m); }

/* Returns the hash table entry for a command, and adds the entry if needed. Returns the shared
 * entry "other" if the name is empty (an unknown command) or too long, or if the name is new and
 * the table is full. */
static struct command_metric *find(struct metrics *m, const char *name)
{
    size_t mask = METRICS_COMMANDS_MAX * 2 - 1, len = strlen(name);
    if (len == 0 || len >= METRICS_NAME_BYTES) {
        name = "other";
        len = strlen(name);
    }
    size_t i = hash64(name, len) & mask;
    while (m->commands[i].name[0] != 0 && strcmp(m->commands[i].name, name) != 0) {
        i = (i + 1) & mask;
    }
    if (m->commands[i].name[0] == 0) {
        /* If the table is full, use the entry "other", for which one position is reserved. find()
         * treats an empty name as "other". */
        if (m->count >= METRICS_COMMANDS_MAX - 1 && strcmp(name, "other") != 0) {
            return find(m, "");
        }
        memcpy(m->commands[i].name, name, len + 1);
        m->count++;
    }
    return &m->commands[i];
}

static void observe(struct histogram_ns *h, uint64_t took_ns)
{
    size_t bucket = 0;
    while (bucket < BOUNDS_COUNT && took_ns > bounds[bucket].ns) {
        bucket++;
    }
    h->buckets[bucket]++;
    h->sum_ns += took_ns;
    h->count++;
}

static void on_request_completed(void *arg, const char *command, int code, uint64_t took_ns)
{
    struct metrics *m = arg;
    struct command_metric *c = m->last;
    if (c == NULL || strcmp(c->name, command) != 0) {
        c = m->last = find(m, command);
    }
    /* Element 0 counts the successful requests, and also any code that is out of range. */
    c->outcomes[code > 0 && code < ERR_COUNT_ ? code : 0]++;
    observe(&c->took, took_ns);
}

static void on_entry_committed(void *arg, uint64_t took_ns)
{
    observe(&((struct metrics *)arg)->commits, took_ns);
}

static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    struct metrics *m = arg;
    (void)role;
    (void)leader;
    /* The first term that this node sees is not a change. */
    m->term_changes += m->term != 0 && term != m->term;
    m->term = term;
}

static const struct service_events events = { .role = on_role,
                                              .answered = on_request_completed,
                                              .entry_committed = on_entry_committed };

void metrics_listen(struct metrics *m, struct service *s) { service_listen(s, &events, m); }

/* Writes the request counters of one command. Internal error codes that have the same public name
 * share one counter. */
static void write_outcomes(const struct command_metric *c, struct buf *out)
{
    for (int code = 0; code < ERR_COUNT_; code++) {
        const char *name = code == 0 ? "OK" : error_wire(code);
        uint64_t count = c->outcomes[code];
        bool first_with_name = true;
        /* Add the counts of all other error codes that have the same public name. To print the
         * total only once, print it for the lowest of these codes. Code 0 (OK) skips the loop. */
        for (int other = 1; code > 0 && other < ERR_COUNT_; other++) {
            if (other != code && strcmp(error_wire(other), name) == 0) {
                count += c->outcomes[other];
                first_with_name = first_with_name && code < other;
            }
        }
        if (first_with_name && count > 0) {
            buf_printf(out, "usher_requests_total{command=\"%s\",outcome=\"%s\"} %llu\n", c->name,
                       name, (unsigned long long)count);
        }
    }
}

/* Writes one histogram. `label` is a label such as `command="hold"`, or empty. */
static void write_histogram(const struct histogram_ns *h, const char *name, const char *label,
                            struct buf *out)
{
    const char *comma = label[0] != 0 ? "," : "", *open = label[0] != 0 ? "{" : "";
    const char *close = label[0] != 0 ? "}" : "";
    uint64_t cumulative = 0;
    for (size_t i = 0; i < BOUNDS_COUNT; i++) {
        cumulative += h->buckets[i];
        buf_printf(out, "%s_bucket{%s%sle=\"%s\"} %llu\n", name, label, comma, bounds[i].le,
                   (unsigned long long)cumulative);
    }
    buf_printf(out, "%s_bucket{%s%sle=\"+Inf\"} %llu\n", name, label, comma,
               (unsigned long long)h->count);
    buf_printf(out, "%s_sum%s%s%s %.9f\n", name, open, label, close, (double)h->sum_ns / 1e9);
    buf_printf(out, "%s_count%s%s%s %llu\n", name, open, label, close,
               (unsigned long long)h->count);
}

void metrics_add(struct metrics *m, void (*write)(void *arg, struct buf *out), void *arg)
{
    m->more = write;
    m->more_arg = arg;
}

void metrics_write(const struct metrics *m, struct buf *out)
{
    if (m->more != NULL) {
        m->more(m->more_arg, out);
    }
    buf_put_str(out, "# HELP usher_requests_total Completed requests, by command and outcome.\n"
                     "# TYPE usher_requests_total counter\n");
    /* Visit every slot of the hash table. write_outcomes() writes nothing for an unused slot. */
    for (size_t i = 0; i < METRICS_COMMANDS_MAX * 2; i++) {
        write_outcomes(&m->commands[i], out);
    }
    buf_put_str(
        out,
        "# HELP usher_request_duration_seconds Time from a request's arrival to its response.\n"
        "# TYPE usher_request_duration_seconds histogram\n");
    for (size_t i = 0; i < METRICS_COMMANDS_MAX * 2; i++) {
        char label[METRICS_NAME_BYTES + 16];
        (void)snprintf(label, sizeof label, "command=\"%s\"", m->commands[i].name);
        if (m->commands[i].took.count > 0) {
            write_histogram(&m->commands[i].took, "usher_request_duration_seconds", label, out);
        }
    }
    buf_put_str(out,
                "# HELP usher_commit_duration_seconds Time from the leader's proposal of a log "
                "entry to its commit by a majority.\n"
                "# TYPE usher_commit_duration_seconds histogram\n");
    write_histogram(&m->commits, "usher_commit_duration_seconds", "", out);
    buf_printf(out,
               "# HELP usher_term_changes_total Raft term changes since the node started.\n"
               "# TYPE usher_term_changes_total counter\nusher_term_changes_total %llu\n",
               (unsigned long long)m->term_changes);
}
