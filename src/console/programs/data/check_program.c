/* Makes the report of `usher check DATADIR`. It locks the directory, reads every file, rebuilds the
 * state from the snapshots and the log, and checks the store's invariants. It changes nothing. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "cluster/recovery/inspect.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/offline.h"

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

static void put_report(struct buf *json, const char *dir, const struct journal_inspection *in,
                       const struct cluster_inspection *state)
{
    buf_put_u8(json, '{');
    json_field_string(json, "directory", span_of(dir));
    put_identity(json, in);
    put_log(json, in);
    put_snapshots(json, in);
    put_state(json, state);
    put_other_files(json, in);
    put_damage(json, in);
    buf_put_u8(json, '}');
}

int check_directory(const char *dir, struct buf *json, check_damage_cb *cb, void *arg,
                    struct error *e)
{
    struct offline loop;
    struct journal_inspection in;
    struct cluster_inspection state = { 0 };
    int rc = offline_open(&loop, e);
    if (rc != 0) {
        return rc;
    }
    rc = journal_inspect(loop.env, dir, &in, e);
    rc = rc != 0 ? rc : cluster_inspect(&in, &state, e);
    if (rc == 0) {
        put_report(json, dir, &in, &state);
        for (size_t i = 0; i < in.damage_count; i++) {
            cb(arg, &in.damage[i]);
        }
    }
    cluster_inspection_free(&state);
    journal_inspection_free(&in);
    offline_close(&loop);
    return rc;
}
