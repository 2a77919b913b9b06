/* Builds and submits Raft configurations (lists of members), and reports the members that a new
 * configuration adds, promotes or removes.
 *
 * A configuration is submitted as a RAFT_CHANGE entry and takes effect as soon as it is in the log.
 * This file submits no configuration while another one is uncommitted or while leadership is being
 * transferred, because libraft would reject it.
 *
 * Invariants:
 * MC1: Every submitted configuration has a voter. libraft would accept one without, and the cluster
 *      could then never write again.
 * MC2: Each configuration adds, removes or changes the role of only one server. */
#define LOG_MODULE "member"

#include "cluster/members/members.h"

#include <string.h>

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/log/cluster_log.h"
#include "cluster/raft/driver.h"

/* Encodes into *out a copy of the newest Raft configuration in which the node `node_id` has the
 * role `role`. The node is added with `address` if it is not a member yet. It is left out if `role`
 * is CONF_ROLE_REMOVED, which is negative. Returns 0 or a libraft error code. */
static int build_conf(const struct cluster *c, uint64_t node_id, const char *address, int role,
                      struct raft_buffer *out)
{
    const struct raft_configuration *current = &c->raft.configuration;
    struct raft_configuration next;
    bool found = false;
    unsigned voters = 0;
    int rv = 0;
    raft_configuration_init(&next);
    for (unsigned i = 0; i < current->n && rv == 0; i++) {
        const struct raft_server *s = &current->servers[i];
        bool is_target = s->id == node_id;
        int new_role = is_target ? role : s->role;
        found = found || is_target;
        if (new_role >= 0) {
            rv = raft_configuration_add(&next, s->id, s->address, new_role);
            voters += new_role == RAFT_VOTER;
        }
    }
    if (rv == 0 && !found && role >= 0) {
        rv = raft_configuration_add(&next, node_id, address, role);
        voters += role == RAFT_VOTER;
    }
    if (rv == 0 && voters == 0) {
        rv = RAFT_INVALID; /* A configuration needs at least one voter (invariant MC1). */
    }
    if (rv == 0) {
        rv = raft_configuration_encode(&next, out);
    }
    raft_configuration_close(&next);
    return rv;
}

bool conf_submit(struct cluster *c, uint64_t node_id, const char *address, int role)
{
    struct raft_buffer bytes = { NULL, 0 };
    /* No entry may be appended while a batch of writes is being built. libraft also rejects a
     * configuration during a leadership transfer, or while the previous one is uncommitted.
     * It does not check that the leader has committed an entry of its term, without which two
     * changes of different terms could have disjoint majorities. */
    if (!cluster_is_leader(c) || !c->ready || batch_is_open(c) || raft_transferee(&c->raft) != 0 ||
        c->raft.configuration_uncommitted_index != 0) {
        return false;
    }
    int rv = build_conf(c, node_id, address, role, &bytes);
    if (rv != 0) {
        log_error("cannot build a configuration for %s: %s", address, raft_strerror(rv));
        return false;
    }
    struct log_payload *payload = payload_of_raft(bytes.base);
    rv = driver_submit(c, RAFT_CHANGE, payload, bytes.base, bytes.len);
    if (rv != 0) {
        payload_unref(payload);
        /* These two errors are temporary. Any other error is fatal. */
        if (rv != RAFT_NOTLEADER && rv != RAFT_CANTCHANGE) {
            driver_check(c, rv, "configuration change");
        }
    }
    return rv == 0;
}

/* ---- Reporting changes ----------------------------------------------------------------------- */

/* Decodes a Raft configuration. Returns false if the bytes are empty or invalid. The caller may
 * pass `conf` to raft_configuration_close() in either case. */
static bool decode_conf(struct span bytes, struct raft_configuration *conf)
{
    struct raft_buffer b = { (void *)(uintptr_t)bytes.data, bytes.len };
    raft_configuration_init(conf);
    return bytes.len > 0 && raft_configuration_decode(&b, conf) == 0;
}

static const struct raft_server *server_in(const struct raft_configuration *conf, uint64_t id)
{
    for (unsigned i = 0; i < conf->n; i++) {
        if (conf->servers[i].id == id) {
            return &conf->servers[i];
        }
    }
    return NULL;
}

/* Logs that the log entry at `index` gave the server `s` a new role or removed it, and calls the
 * `on.member` callback. `change` is "voter", "learner" or "removed". `voters` is the new number of
 * voters. */
static void report_change(struct cluster *c, uint64_t index, const struct raft_server *s,
                          const char *change, unsigned voters)
{
    struct cluster_member_change m = {
        .address = s->address, .change = change, .node_id = s->id, .index = index, .voters = voters
    };
    if (driver_had_entry_at_start(c, index)) {
        /* The log entry is being replayed after a restart. Do not report the same membership change
         * twice. */
        return;
    }
    if (strcmp(change, "removed") == 0) {
        log_info("%s is no longer a member; voters: %u", s->address, voters);
    } else {
        log_info("%s is a %s; voters: %u", s->address, change, voters);
    }
    if (c->o.on.member != NULL && !is_stopping(c)) {
        c->o.on.member(c->o.arg, &m);
    }
}

void conf_report_changes(struct cluster *c, uint64_t index, struct span before, struct span after)
{
    struct raft_configuration old, new;
    unsigned voters = 0;
    if (!decode_conf(after, &new)) {
        return;
    }
    if (decode_conf(before, &old)) {
        for (unsigned i = 0; i < new.n; i++) {
            voters += new.servers[i].role == RAFT_VOTER;
        }
        for (unsigned i = 0; i < new.n; i++) {
            const struct raft_server *s = &new.servers[i], *was = server_in(&old, s->id);
            if (was == NULL || was->role != s->role) {
                report_change(c, index, s, s->role == RAFT_VOTER ? "voter" : "learner", voters);
            }
        }
        for (unsigned i = 0; i < old.n; i++) {
            if (server_in(&new, old.servers[i].id) == NULL) {
                report_change(c, index, &old.servers[i], "removed", voters);
                struct cluster_peer *p = peer_find(c, old.servers[i].address);
                if (p != NULL) {
                    removed_notify(c, p, old.servers[i].id);
                }
            }
        }
    }
    raft_configuration_close(&old);
    raft_configuration_close(&new);
}
