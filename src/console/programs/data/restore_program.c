/* Implements `usher restore`, which creates the first node of a new cluster from a backup or from a
 * point in the log archive.
 *
 * It prints what the backup contained, the new cluster's ID and the next steps. The exit status is
 * 0 on success, 1 if it failed without changing anything, and 2 for a usage error. */
#include <inttypes.h>
#include <stdio.h>

#include "base/json.h"
#include "base/text.h"
#include "base/text_time.h"
#include "cluster/recovery/archive_restore.h"
#include "console/console.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/data/restore_later.h"
#include "console/programs/offline.h"
#include "console/programs/program.h"
#include "console/terminal/render.h"

/* Appends the JSON member `key` with the value `v`, written as a string of 16 hex digits. */
static void put_hex(struct buf *b, const char *key, uint64_t v)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%016" PRIx64, v);
    json_field_string(b, key, span_of(text));
}

/* Appends the summary of a restore as JSON members, without the enclosing braces. They describe the
 * new node and cluster (except in a dry run), the backup's origin, and the numbers of charts,
 * events, orders and so on. */
static void put_result(struct buf *b, const struct restore_options *o,
                       const struct restore_result *r)
{
    if (!o->dry_run) {
        json_field_string(b, "data", span_of(o->dir));
        json_field_string(b, "address", span_of(o->address));
        put_hex(b, "cluster", r->cluster_id);
        put_hex(b, "node", r->node_id);
        json_field_int(b, "first_index", (int64_t)r->first_index);
        json_field_bool(b, "jobs_paused", r->jobs_paused);
    }
    put_hex(b, "from_cluster", r->head.cluster_id);
    json_field_string(b, "from_node", span_of(r->head.address));
    json_field_int(b, "index", (int64_t)r->head.index);
    json_field_int(b, "time", (int64_t)r->head.time_ms);
    put_hex(b, "digest", r->head.digest);
    json_field_int(b, "charts", (int64_t)r->stats.charts);
    json_field_int(b, "events", (int64_t)r->stats.events);
    json_field_int(b, "seats", (int64_t)r->stats.seats);
    json_field_int(b, "orders_live", (int64_t)r->stats.orders_live);
    json_field_int(b, "orders_ended", (int64_t)r->stats.orders_ended);
    json_field_int(b, "kv", (int64_t)r->stats.kv);
    json_field_int(b, "results", (int64_t)r->stats.results);
}

/* Parses the value of --until, which is a log index, a time or "end". A time must include its UTC
 * offset, because reading a local time as UTC would silently restore the wrong moment. */
static bool parse_point(struct span text, struct restore_point *out)
{
    struct written_date date;
    int64_t n;
    *out = (struct restore_point){ UINT64_MAX, UINT64_MAX }; /* No limit on the index or time. */
    if (text_int64(text, &n)) {
        out->index = (uint64_t)n;
        return n > 0;
    }
    if (text_date_parse(text, &date) && date.has_offset && text_date_ms(text, &n)) {
        out->time_ms = (uint64_t)n;
        return true;
    }
    return span_is(text, "end");
}

/* Appends to `json` the archived changes that happened after the restore point. Also raises
 * result->last_index to the archive's last index. If reading the archive fails, the restore
 * continues, and the JSON field `incomplete` holds the error message. */
static void put_later(struct buf *json, struct archive *archive, const char *file,
                      struct restore_result *result, const struct store *restored)
{
    struct restore_result archive_end;
    struct store *newest = NULL;
    struct error e = { 0 };
    if (archive_load_newest(archive, file, &result->head, &archive_end, &newest, &e) != 0) {
        json_field_string(json, "incomplete", span_of(e.message));
    }
    /* Compare the restored state with the archive's newest state. Skip this if the archive could
     * not be read as far as the restore point. */
    if (newest != NULL && archive_end.head.index >= result->head.index) {
        json_field_int(json, "archive_index", (int64_t)archive_end.head.index);
        restore_put_later(json, restored, result->head.index, newest);
        /* Record the highest archived index, because the new cluster must use higher ones. */
        result->last_index = archive_end.head.index > result->last_index ? archive_end.head.index
                                                                         : result->last_index;
    }
    store_free(newest);
}

/* Loads the state to restore. With --until, it also appends to `json` what changed after the
 * restore point and is therefore left out. */
static int load_state(struct env *env, const struct restore_options *o, struct restore_point until,
                      struct restore_result *result, struct store **store, struct buf *json,
                      struct error *e)
{
    struct archive *archive = NULL;
    if (o->until == NULL) {
        return restore_load(env, o->file, o->keys, result, store, e);
    }
    int rc = archive_open(env, o->archive, o->keys, &archive, e);
    rc = rc != 0 ? rc : archive_load(archive, o->file, until, result, store, e);
    if (rc == 0) {
        put_later(json, archive, o->file, result, *store);
    }
    archive_free(archive);
    return rc;
}

/* Creates the data directory from `store`, and waits until that has finished. */
static int write_directory(struct offline *loop, const struct restore_options *o,
                           struct store *store, struct restore_result *result, struct error *e)
{
    struct restore *restore = NULL;
    int rc = restore_write(loop->env, store, o->dir, o->address, result, &restore, offline_done,
                           loop, e);
    /* `restore` is set once writing has begun. The event loop must then run until the files are
     * closed, even after an error. On success, restore_finish() gives the new directory its final
     * name. On failure, restore_abandon() removes the directory. */
    if (restore != NULL) {
        offline_run(loop);
        if (rc == 0) {
            rc = restore_finish(restore, e);
        } else {
            restore_abandon(restore);
        }
    }
    return rc;
}

/* Performs the restore, and appends its result to `json` as an object. */
static int run_restore(const struct restore_options *o, struct restore_point until,
                       struct restore_result *result, struct buf *json, struct error *e)
{
    struct offline loop;
    struct store *store = NULL;
    int rc = offline_open(&loop, e);
    if (rc != 0) {
        return rc;
    }
    buf_put_str(json, "{");
    /* A dry run only loads the state. It neither checks nor writes the data directory. */
    rc = o->dry_run ? 0 : restore_check_directory(loop.env, o->dir, e);
    if (rc == 0) {
        rc = load_state(loop.env, o, until, result, &store, json, e);
    }
    if (rc == 0 && !o->dry_run) {
        rc = write_directory(&loop, o, store, result, e);
    }
    if (rc == 0) {
        put_result(json, o, result);
        buf_put_str(json, "}");
    }
    store_free(store);
    offline_close(&loop);
    return rc;
}

/* Tells the operator on stderr what to do after a successful restore or dry run. */
static void print_next_steps(const struct restore_options *o, const struct restore_result *result)
{
    if (o->dry_run) {
        (void)fputs("This state can be restored. Nothing was written.\n", stderr);
        return;
    }
    (void)fprintf(stderr,
                  "This is a new cluster of one node. Start %s, then add the others with "
                  "`usher add-node ADDR --at %s`, each with an empty data directory.\n",
                  o->address, o->address);
    if (result->jobs_paused) {
        (void)fputs("Jobs are paused, so no mail or refund is sent. Review them with `usher jobs`, "
                    "then run `usher jobs resume`.\n"
                    "If people were erased or keys were revoked after the restored point, first "
                    "run `usher apply-erasures @FILE`.\n",
                    stderr);
    }
}

/* Runs a restore, prints its summary and the next steps, and returns the exit status. */
int restore_main(const struct restore_options *o)
{
    struct restore_point until = { 0 };
    struct restore_result result;
    struct render *render;
    struct buf json = BUF_INIT;
    struct error e = { 0 };
    if (o->until != NULL && !parse_point(span_of(o->until), &until)) {
        return usage_error("restore",
                           "--until takes a log index, `end`, or a time with an offset such as "
                           "2026-05-04T14:30+02:00, not ",
                           o->until);
    }
    if (render_new(o->format, stdout, &render, &e) != 0) {
        render_error(&e, SPAN_EMPTY);
        return EXIT_USAGE;
    }
    int rc = run_restore(o, until, &result, &json, &e);
    if (rc != 0) {
        render_error(&e, SPAN_EMPTY);
    } else {
        render_print(render, buf_span(&json), SPAN_EMPTY);
        (void)fflush(stdout);
        print_next_steps(o, &result);
    }
    buf_free(&json);
    render_free(render);
    return rc != 0 ? EXIT_FAILED : EXIT_DONE;
}
