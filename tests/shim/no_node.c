/* usher_house.so has the script host, but no cluster, HTTP server or profile to load. These are the
 * names of those that its code refers to. It never calls them, because a spec's scripts
 * have a store and a configuration of their own, and are never dry runs. */
#include <stdlib.h>

#include "cluster/cluster.h"
#include "cluster/recovery/replay.h"
#include "cluster/time_leap.h"
#include "net/http/http_routes.h"
#include "script/config.h"
#include "shop/shop.h"

const struct http_additions shop_http = { 0 };

void config_free(struct config *c)
{
    (void)c;
    abort();
}

int config_overlay(const struct config *running, struct span stored, struct config *out,
                   struct error *e)
{
    (void)running, (void)stored, (void)out, (void)e;
    abort();
}

struct store *cluster_store(struct cluster *c)
{
    (void)c;
    abort();
}

void cluster_status(struct cluster *c, struct cluster_status *out)
{
    (void)c, (void)out;
    abort();
}

bool cluster_entry(const struct cluster *c, uint64_t index, struct cluster_entry *out)
{
    (void)c, (void)index, (void)out;
    abort();
}

void cluster_still_busy(struct cluster *c)
{
    (void)c;
    abort();
}

/* This one is called, by the leader's timers. A spec's time is never in doubt. */
struct time_leap cluster_time_leap(const struct cluster *c)
{
    (void)c;
    return (struct time_leap){ 0 };
}

void cluster_replay_begin(const struct cluster *c, uint64_t index, struct cluster_replay *out)
{
    (void)c, (void)index, (void)out;
    abort();
}

int cluster_replay_copy(const struct cluster *c, const struct cluster_replay *r, uint64_t *at,
                        size_t bytes, struct buf *out)
{
    (void)c, (void)r, (void)at, (void)bytes, (void)out;
    abort();
}

bool cluster_copy_live(struct cluster *c, cluster_replay_cb cb, void *arg)
{
    (void)c, (void)cb, (void)arg;
    abort();
}

void cluster_replay_state(struct cluster *c, const struct cluster_replay *r, cluster_replay_cb cb,
                          void *arg)
{
    (void)c, (void)r, (void)cb, (void)arg;
    abort();
}
