#include "console/programs/data/other_clusters.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "base/json.h"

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
