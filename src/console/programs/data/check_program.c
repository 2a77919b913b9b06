/* Implements `usher check DATADIR`, which reports what a stopped node's files contain and whether
 * they are intact.
 *
 * It locks the directory, reads every file, rebuilds the state from the snapshots and the log, and
 * checks the store's invariants. It prints one report, and each problem on stderr with its file,
 * offset and remedy. It changes nothing.
 *
 * The exit status is 0 if the files are intact, 1 if they are damaged, in use or unreadable, and 2
 * for a usage error. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/recovery/inspect.h"
#include "console/console.h"
#include "console/terminal/render.h"
#include "raftio/env_uv/env_uv.h"

static void put_hex(struct buf *b, const char *key, uint64_t v)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%016" PRIx64, v);
    json_field_string(b, key, span_of(text));
}

/* Appends a JSON member whose value is already JSON text. */
static void put_raw(struct buf *b, const char *key, const char *json)
{
    json_put_key(b, key);
    buf_put(b, json, strlen(json));
}

static void put_identity(struct buf *b, const struct journal_inspection *in)
{
    const struct journal_identity *id = &in->found.identity;
    if (!in->has_identity) {
        put_raw(b, "node", "null");
        return;
    }
    put_hex(b, "node", id->node_id);
    json_field_string(b, "address", span_of(id->address));
    if (id->cluster_id != 0) {
        put_hex(b, "cluster", id->cluster_id);
    } else {
        put_raw(b, "cluster", "null");
    }
}

static void put_log(struct buf *b, const struct journal_inspection *in)
{
    const struct journal_recovery *rec = &in->found;
    if (in->has_votes) {
        json_field_int(b, "term", (int64_t)rec->term);
        if (rec->vote != 0) {
            put_hex(b, "vote", rec->vote);
        } else {
            put_raw(b, "vote", "null");
        }
        /* Report how many of the two vote files are intact. `vote_bad` is the index of the damaged
         * file, or -1 if there is none. */
        json_field_int(b, "vote_copies", in->vote_bad < 0 ? 2 : 1);
    }
    json_field_int(b, "segments", (int64_t)in->segments);
    json_field_int(b, "entries", (int64_t)rec->entries_count);
    if (rec->entries_count > 0) {
        json_field_int(b, "first_index", (int64_t)rec->first_index);
        json_field_int(b, "last_index", (int64_t)(rec->first_index + rec->entries_count - 1));
        json_field_int(b, "last_term", (int64_t)rec->entries[rec->entries_count - 1].term);
    }
    json_field_int(b, "log_bytes", (int64_t)in->log_bytes);
    /* The size of an incomplete write at the end of the log, as a crash can leave behind. */
    json_field_int(b, "torn_bytes", (int64_t)rec->cut_bytes);
}

static void put_snapshots(struct buf *b, const struct journal_inspection *in)
{
    json_put_key(b, "snapshots");
    buf_put(b, "[", 1);
    for (size_t i = 0; i < in->snapshots_count; i++) {
        json_put_comma(b);
        buf_put(b, "{", 1);
        json_field_int(b, "index", (int64_t)in->snapshots[i].index);
        json_field_int(b, "term", (int64_t)in->snapshots[i].term);
        json_field_int(b, "bytes", (int64_t)in->snapshots[i].bytes);
        json_field_bool(b, "whole", in->snapshots[i].whole);
        buf_put(b, "}", 1);
    }
    buf_put(b, "]", 1);
}

/* Appends a summary of the state that was rebuilt from the files to the JSON report: the cluster's
 * members, the state's checksum, and the numbers of charts, events, orders and so on. */
static void put_state(struct buf *b, const struct cluster_inspection *state)
{
    if (state->store == NULL) {
        /* The state could not be rebuilt. */
        put_raw(b, "index", "null");
        return;
    }
    struct store_stats n;
    store_stats(state->store, &n);
    json_put_key(b, "members");
    cluster_inspection_members(state, b);
    json_field_int(b, "index", (int64_t)state->index);
    put_hex(b, "digest", store_digest(state->store));
    json_field_int(b, "charts", (int64_t)n.charts);
    json_field_int(b, "events", (int64_t)n.events);
    json_field_int(b, "seats", (int64_t)n.seats);
    json_field_int(b, "orders_live", (int64_t)n.orders_live);
    json_field_int(b, "orders_ended", (int64_t)n.orders_ended);
    json_field_int(b, "kv", (int64_t)n.kv);
    json_field_int(b, "results", (int64_t)n.results);
}

/* Appends to the JSON report the number of partly written (*.part) files, and the names of any
 * files that Usher did not create. Neither kind of file counts as damage. */
static void put_other_files(struct buf *b, const struct journal_inspection *in)
{
    json_field_int(b, "unfinished", (int64_t)in->unfinished);
    if (in->others.len == 0) {
        return;
    }
    json_put_key(b, "other_files");
    buf_put(b, "[", 1);
    /* `others` holds the file names as consecutive NUL-terminated strings. */
    for (size_t at = 0; at < in->others.len;) {
        struct span name = span_of((const char *)in->others.data + at);
        json_put_comma(b);
        json_put_string(b, name);
        at += name.len + 1;
    }
    buf_put(b, "]", 1);
}

static void put_damage(struct buf *b, const struct journal_inspection *in)
{
    json_field_string(b, "result", span_of(in->damage_count == 0 ? "good" : "damaged"));
    if (in->damage_count == 0) {
        return;
    }
    json_put_key(b, "damage");
    buf_put(b, "[", 1);
    for (size_t i = 0; i < in->damage_count; i++) {
        json_put_comma(b);
        json_put_string(b, span_of(in->damage[i].message));
    }
    buf_put(b, "]", 1);
}

/* The order of the report's fields: the node and its cluster, then what the files contain, and then
 * the result of the check. */
static const char columns[] =
    "[\"directory\",\"node\",\"address\",\"cluster\",\"members\",\"term\",\"vote\","
    "\"vote_copies\",\"segments\",\"entries\",\"first_index\",\"last_index\",\"last_term\","
    "\"log_bytes\",\"torn_bytes\",\"snapshots\",\"index\",\"digest\",\"charts\",\"events\","
    "\"seats\",\"orders_live\",\"orders_ended\",\"kv\",\"results\",\"unfinished\","
    "\"other_files\",\"result\",\"damage\"]";

/* Prints the report of an inspection, and each problem on stderr. Returns the exit status. */
static int print_report(const char *dir, const char *format, const struct journal_inspection *in,
                        const struct cluster_inspection *state)
{
    struct buf json = BUF_INIT;
    struct render *render;
    struct error e = { 0 };
    buf_put(&json, "{", 1);
    json_field_string(&json, "directory", span_of(dir));
    put_identity(&json, in);
    put_log(&json, in);
    put_snapshots(&json, in);
    put_state(&json, state);
    put_other_files(&json, in);
    put_damage(&json, in);
    buf_put(&json, "}", 1);
    if (json.failed || render_new(format, stdout, &render, &e) != 0) {
        render_error(&e, SPAN_EMPTY);
        buf_free(&json);
        return EXIT_USAGE;
    }
    render_print(render, buf_span(&json), span_of(columns));
    render_free(render);
    buf_free(&json);
    (void)fflush(stdout);
    for (size_t i = 0; i < in->damage_count; i++) {
        render_error(&in->damage[i], SPAN_EMPTY);
    }
    return in->damage_count == 0 ? EXIT_DONE : EXIT_FAILED;
}

static int check_directory(struct env *env, const char *dir, const char *format)
{
    struct journal_inspection in;
    struct cluster_inspection state = { 0 };
    struct error e = { 0 };
    int rc = journal_inspect(env, dir, &in, &e);
    if (rc == 0) {
        rc = cluster_inspect(&in, &state, &e);
    }
    int status;
    if (rc != 0) {
        render_error(&e, SPAN_EMPTY);
        status = EXIT_FAILED;
    } else {
        status = print_report(dir, format, &in, &state);
    }
    cluster_inspection_free(&state);
    journal_inspection_free(&in);
    return status;
}

int check_main(const char *format, int argc, char **argv)
{
    if (argc != 1 || argv[0][0] == '-') {
        (void)fprintf(stderr, "usher: check takes one data directory\n\n"
                              "usher check DATADIR [-w table|json|lua|csv]\n");
        return EXIT_USAGE;
    }
    uv_loop_t loop;
    struct env *env;
    struct error e = { 0 };
    log_set_level(LOG_ERROR); /* The report already contains what would be logged. */
    if (uv_loop_init(&loop) != 0) {
        (void)fprintf(stderr, "usher: out of file descriptors\n");
        return EXIT_FAILED;
    }
    int status = EXIT_FAILED;
    if (env_uv_new(&loop, &env, &e) == 0) {
        status = check_directory(env, argv[0], format);
        env_uv_free(env);
        /* Let libuv finish closing its handles. */
        (void)uv_run(&loop, UV_RUN_DEFAULT);
    } else {
        render_error(&e, SPAN_EMPTY);
    }
    (void)uv_loop_close(&loop);
    return status;
}
