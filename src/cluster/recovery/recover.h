/* Turns a surviving node's data directory into a cluster of one, after a majority has been lost.
 * This works offline.
 *
 * recover_inspect() only reads the directory. recover_write() replaces the log with a snapshot
 * that has this node as its only member, in a new term. It also assigns a new cluster ID, so that
 * old members that come back belong to a different cluster and cannot affect this node. */
#ifndef USHER_CLUSTER_RECOVER_H
#define USHER_CLUSTER_RECOVER_H

#include "base/env.h"
#include "base/limits.h"
#include "store/store.h"

struct recover_member {
    uint64_t node_id;
    char address[ADDRESS_BYTES_MAX + 1];
    bool voter, self;
};

struct recover_facts {
    uint64_t node_id, cluster_id;
    char address[ADDRESS_BYTES_MAX + 1];
    uint64_t last_index, last_term; /* Position of the last entry in the node's log. */
    uint64_t conf_index;            /* Log index of the newest configuration. */
    uint64_t time_ms, digest;       /* Time and digest of the state after the last entry. */
    struct store_stats stats;
    bool permits_core;                                  /* See core/core_mark.h. */
    struct recover_member members[CLUSTER_MEMBERS_MAX]; /* Members of the newest configuration. */
    unsigned members_count, voters, quorum;
};

/* Reads a data directory and describes it in *out. Returns ERR_CONFLICT if a node is using it,
 * ERR_NOTFOUND if it is not a data directory, ERR_CORRUPT if it is damaged, or ERR_NOTREADY if its
 * node never was a member or has been removed. The directory is not changed. */
int recover_inspect(struct env *env, const char *dir, struct recover_facts *out, struct error *e);
/* Compares how up to date two logs are, by last term and then by last index, as Raft does. Returns
 * a negative number if `a` is older, a positive one if it is newer, and 0 if they are equal. */
int recover_compare(const struct recover_facts *a, const struct recover_facts *b);

struct recover_result {
    /* The new cluster's ID and Raft term, and the log index of its first snapshot. */
    uint64_t cluster_id, term, index;
    int status; /* 0, or the code of `error`. */
    struct error error;
};
/* Rewrites the data directory that `facts` describes into a new one-node cluster. Sets *pending to
 * true if the work continues after this function returns, which is always the case if it returns 0.
 * If *pending is true, even after an error, the caller must run the event loop until `done` is
 * called. `result` must stay valid until then, and receives the outcome. */
int recover_write(struct env *env, const char *dir, const struct recover_facts *facts,
                  struct recover_result *result, void (*done)(void *arg), void *arg, bool *pending,
                  struct error *e);

/* Gives the members the addresses in facts->members (wire/new_addresses.h). The cluster's ID, term
 * and log stay. After an error or a crash, the call can be repeated. */
int recover_readdress(struct env *env, const char *dir, const struct recover_facts *facts,
                      struct error *e);

#endif
