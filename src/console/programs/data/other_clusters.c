#include "console/programs/data/other_clusters.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "base/json.h"
#include "cluster/recovery/archive_files.h"
#include "console/programs/offline.h"
#include "raftio/journal/journal_format.h"

/* ---- Before a single node founds a cluster ---- */

enum directory_state { DIRECTORY_EMPTY, DIRECTORY_MEMBER, DIRECTORY_UNREADABLE };

static enum directory_state read_identity(struct env *env, const char *dir,
                                          struct journal_identity *id)
{
    char path[ARCHIVE_PATH_BYTES];
    struct buf bytes = BUF_INIT;
    struct error e = { 0 };
    enum directory_state state = DIRECTORY_UNREADABLE;
    (void)snprintf(path, sizeof path, "%s/identity", dir);
    int rc = read_whole_file(env, path, IDENTITY_BYTES, &bytes, &e);
    if (rc == ERR_NOTFOUND) {
        state = DIRECTORY_EMPTY;
    } else if (rc == 0 && identity_decode(bytes.data, bytes.len, id) == FORMAT_OK) {
        state = id->cluster_id != 0 ? DIRECTORY_MEMBER : DIRECTORY_EMPTY;
    }
    buf_free(&bytes);
    return state;
}

struct folder_search {
    struct env *env;
    const char *folder;
    struct error *error;
};

static void check_neighbor(void *arg, const char *name)
{
    const struct folder_search *s = arg;
    char dir[ARCHIVE_PATH_BYTES];
    struct journal_identity id;
    (void)snprintf(dir, sizeof dir, "%s/%s", s->folder, name);
    if (s->error->code == 0 && read_identity(s->env, dir, &id) == DIRECTORY_MEMBER) {
        error_set(s->error, ERR_CONFLICT,
                  "this node has no data, but %s holds the data of node %s of cluster %016" PRIx64,
                  dir, id.address, id.cluster_id);
        error_hint(s->error, "put that address or directory back, or run `usher restore`; "
                             "--found starts a new, empty cluster");
    }
}

static void check_archive(struct env *env, const char *dir, struct error *e)
{
    struct archive *a = NULL;
    struct archived_cluster cluster = { 0 };
    struct error unreadable = { 0 }; /* The archiver reports that, and the node keeps selling. */
    (void)archive_open(env, dir, NULL, &a, &unreadable);
    if (archive_next_cluster(a, &cluster)) {
        error_set(e, ERR_CONFLICT,
                  "this node has no data, but the archive %s holds cluster %016" PRIx64, dir,
                  cluster.id);
        error_hint(e, "mount the data disk, or run `usher restore --until end`; --found starts a "
                      "new, empty cluster");
    }
    archive_free(a);
}

int other_clusters_check(const char *dir, const char *folder, const char *archive, struct error *e)
{
    struct offline loop;
    struct journal_identity id;
    int rc = offline_open(&loop, e);
    if (rc != 0) {
        return rc;
    }
    error_clear(e);
    /* The node itself reports an unreadable directory. */
    if (read_identity(loop.env, dir, &id) == DIRECTORY_EMPTY) {
        struct folder_search search = { loop.env, folder, e };
        if (folder != NULL) {
            (void)loop.env->ops->list_dir(loop.env, folder, check_neighbor, &search, NULL);
        }
        if (e->code == 0 && archive != NULL) {
            check_archive(loop.env, archive, e);
        }
    }
    offline_close(&loop);
    return e->code;
}

/* ---- For `restore` ---- */

void other_clusters_put_json(struct buf *json, const struct archive *a)
{
    json_put_key(json, "clusters");
    buf_put_u8(json, '[');
    for (struct archived_cluster c = { 0 }; archive_next_cluster(a, &c);) {
        json_put_comma(json);
        buf_printf(json, "{\"cluster\":\"%016" PRIx64 "\"", c.id);
        json_field_int(json, "first_index", (int64_t)c.first_index);
        json_field_int(json, "time", (int64_t)c.first_ms);
        buf_put_u8(json, '}');
    }
    buf_put_u8(json, ']');
}

static void print_time(uint64_t ms)
{
    char text[32] = "";
    const time_t seconds = (time_t)(ms / 1000);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) != NULL) {
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
    }
    (void)fprintf(stderr, "  %-20s", text);
}

void other_clusters_print(struct archive *a)
{
    (void)fprintf(stderr, "%-16s  %-20s  %-20s  events  orders\n", "cluster", "from", "to");
    for (struct archived_cluster c = { 0 }; archive_next_cluster(a, &c);) {
        const struct backup_head head = { .cluster_id = c.id };
        struct restore_result newest;
        struct store *store = NULL;
        struct error e = { 0 };
        (void)archive_load_newest(a, NULL, &head, &newest, &store, &e);
        (void)fprintf(stderr, "%016" PRIx64, c.id);
        print_time(c.first_ms);
        if (store != NULL) {
            print_time(newest.head.time_ms > c.first_ms ? newest.head.time_ms : c.first_ms);
            (void)fprintf(stderr, "  %6" PRIu64 "  %6" PRIu64 "\n", newest.stats.events,
                          newest.stats.orders_live);
        } else {
            (void)fprintf(stderr, "  %s\n", e.message);
        }
        store_free(store);
    }
}
