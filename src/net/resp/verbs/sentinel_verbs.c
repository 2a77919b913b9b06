/* Emulates Redis Sentinel, so that client libraries automatically find a node that is up. Configure
 * the client with the nodes as sentinels and `usher` as the master name.
 *
 * Every node accepts writes, so a node reports itself as the master while it can serve requests. It
 * reports the other reachable nodes as sentinels. It reports no replicas, because libraries refuse
 * a replica whose ROLE is "master". A node that cannot serve requests reports the leader as the
 * master. If it cannot reach a leader, it reports no master, and the library tries the next node.
 *
 *   https://redis.io/docs/latest/develop/reference/sentinel-clients/ */
#include <stdio.h>

#include "base/address.h"
#include "base/text.h"
#include "net/resp/verbs.h"

struct endpoint {
    char host[ADDRESS_BYTES_MAX + 1], port[ADDRESS_PORT_BYTES];
};

/* Splits `address` into its host and port. Returns false if the address is invalid. */
static bool endpoint_of(const char *address, struct endpoint *out)
{
    return address_split(address, out->host, sizeof out->host, out->port) != 0;
}

static bool can_serve(struct cluster *cluster, const struct cluster_status *st)
{
    struct error e;
    return st->leader[0] != 0 && cluster_check_current(cluster, &e) == 0 &&
           !cluster_draining(cluster);
}

/* Returns the address that clients should use, or "" if no node is known to serve requests. */
static const char *master_address(struct cluster *cluster, const struct cluster_status *st)
{
    if (can_serve(cluster, st)) {
        return st->address;
    }
    for (size_t i = 0; i < st->members_count; i++) {
        if (st->members[i].leader && st->members[i].reachable && !st->members[i].self) {
            return st->members[i].address;
        }
    }
    return "";
}

static bool is_reachable_except(const struct cluster_member *m, const char *excluded)
{
    return (m->reachable || m->self) && strcmp(m->address, excluded) != 0;
}

static size_t count_others(const struct cluster_status *st, const char *excluded)
{
    size_t n = 0;
    for (size_t i = 0; i < st->members_count; i++) {
        n += is_reachable_except(&st->members[i], excluded);
    }
    return n;
}

/* Appends a node's description in Redis Sentinel's format. `others` is the number of other nodes.
 */
static void put_node(struct resp_conn *c, struct buf *b, struct span name, const char *address,
                     const char *flags, size_t others)
{
    struct endpoint at;
    char number[24];
    if (!endpoint_of(address, &at)) {
        at = (struct endpoint){ "", "" };
    }
    (void)snprintf(number, sizeof number, "%zu", others);
    put_map(b, c->resp3, 7);
    put_text(b, "name");
    put_bulk(b, name);
    put_text(b, "ip");
    put_text(b, at.host);
    put_text(b, "port");
    put_text(b, at.port);
    put_text(b, "flags");
    put_text(b, flags);
    put_text(b, "num-slaves");
    put_text(b, "0");
    put_text(b, "num-other-sentinels");
    put_text(b, number);
    put_text(b, "quorum");
    put_text(b, "1");
}

/* Appends an array that describes the other reachable cluster members as sentinels. */
static void put_sentinels(struct resp_conn *c, struct buf *b, const struct cluster_status *st)
{
    size_t others = count_others(st, st->address);
    put_array(b, others);
    for (size_t i = 0; i < st->members_count; i++) {
        const char *address = st->members[i].address;
        if (is_reachable_except(&st->members[i], st->address)) {
            put_node(c, b, /*name=*/span_of(address), address, "sentinel", others);
        }
    }
}

/* Returns true if the request names this SENTINEL subcommand and has `expected_argc` arguments. The
 * count includes SENTINEL and the subcommand. */
static bool is_subcommand(struct resp_request *req, const char *subcommand, size_t expected_argc)
{
    return req->argc == expected_argc && text_ieq(req->argv[1], span_of(subcommand));
}

/* Responds to a SENTINEL subcommand. `master` is the address of the node to report as the master,
 * or "" if there is none. */
static void run_subcommand(struct resp_conn *c, struct resp_request *req,
                           const struct cluster_status *st, const char *master)
{
    struct buf *b = resp_output(req);
    struct span name = req->argc > 2 ? req->argv[2] : span_of("usher");
    struct endpoint at;
    /* The last argument of is_subcommand() is the required number of words in the request,
     * including SENTINEL and the subcommand. */
    if (is_subcommand(req, "GET-MASTER-ADDR-BY-NAME", 3)) {
        if (master[0] != 0 && endpoint_of(master, &at)) {
            put_array(b, 2);
            put_text(b, at.host);
            put_text(b, at.port);
        } else {
            buf_put_str(b, c->resp3 ? "_\r\n" : "*-1\r\n"); /* A null array. */
        }
    } else if (is_subcommand(req, "MASTERS", 2)) {
        put_array(b, master[0] != 0 ? 1 : 0);
        if (master[0] != 0) {
            put_node(c, b, name, master, "master", count_others(st, master));
        }
    } else if (is_subcommand(req, "MASTER", 3) && master[0] != 0) {
        put_node(c, b, name, master, "master", count_others(st, master));
    } else if (is_subcommand(req, "REPLICAS", 3) || is_subcommand(req, "SLAVES", 3)) {
        put_array(b, 0);
    } else if (is_subcommand(req, "SENTINELS", 3)) {
        put_sentinels(c, b, st);
    } else {
        verb_fail(req, ERR_BADARG,
                  "SENTINEL GET-MASTER-ADDR-BY-NAME NAME | MASTERS | MASTER NAME | REPLICAS NAME | "
                  "SENTINELS NAME",
                  "unknown SENTINEL subcommand, or no node is available");
        return;
    }
    resp_complete(req);
}

void sentinel_verb(struct resp_conn *c, struct resp_request *req)
{
    struct cluster *cluster = service_cluster(c->server->o.service);
    struct cluster_status st = { .address = "", .leader = "" };
    const char *address = "";
    if (cluster != NULL) {
        cluster_status(cluster, &st);
        address = master_address(cluster, &st);
        /* Record the number of reachable nodes. sentinel_sweep() detects a failure when this number
         * drops, and a node could fail before sentinel_sweep() first runs. */
        size_t up = count_others(&st, st.address);
        c->server->others_up = up > c->server->others_up ? up : c->server->others_up;
    }
    run_subcommand(c, req, &st, address);
}

/* The Java client Jedis looks up the master once, and keeps using it until the message
 * +switch-master arrives. The nodes do not know which clients used the failed node, so every
 * remaining node announces itself as the new master. */
void sentinel_sweep(struct resp *r)
{
    struct cluster *cluster = service_cluster(r->o.service);
    struct cluster_status st;
    struct endpoint from, to;
    if (cluster == NULL) {
        return;
    }
    cluster_status(cluster, &st);
    size_t reachable = count_others(&st, st.address);
    bool node_failed = reachable < r->others_up; /* others_up is from the previous call. */
    /* This node announces itself as the new master only once it can serve requests. */
    if (node_failed && !can_serve(cluster, &st)) {
        return; /* Wait until a leader has been elected. */
    }
    /* Find an unreachable member to report as the old master. There is none if the failed node has
     * been removed from the cluster. This node's own address is then used. */
    const char *old_master = st.address;
    for (size_t i = 0; i < st.members_count; i++) {
        if (!is_reachable_except(&st.members[i], /*excluded=*/"")) {
            old_master = st.members[i].address;
        }
    }
    if (node_failed && endpoint_of(old_master, &from) && endpoint_of(st.address, &to)) {
        char text[2 * sizeof from + 16];
        (void)snprintf(text, sizeof text, "usher %s %s %s %s", from.host, from.port, to.host,
                       to.port);
        push_publish(r, "+switch-master", span_of(text));
    }
    r->others_up = reachable;
}

void sentinel_role(struct resp_conn *c, struct resp_request *req)
{
    struct cluster *cluster = service_cluster(c->server->o.service);
    struct cluster_status st = { .commit = 0 };
    struct buf *b = resp_output(req);
    if (cluster != NULL) {
        cluster_status(cluster, &st);
    }
    put_array(b, 3); /* The role, the offset and the replicas. */
    put_text(b, "master");
    put_int(b, (int64_t)st.commit);
    put_array(b, 0); /* The list of replicas. */
    resp_complete(req);
}
