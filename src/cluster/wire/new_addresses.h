/* The addresses that `usher change-addresses` has given to the members of a stopped cluster.
 *
 * Raft knows a member by its ID, and its safety does not depend on addresses. The log and the
 * snapshots therefore stay as they are, and a file in the data directory corrects each
 * configuration that is read from them. All functions block. */
#ifndef USHER_CLUSTER_NEW_ADDRESSES_H
#define USHER_CLUSTER_NEW_ADDRESSES_H

#include <raft.h>

#include "base/buf.h"
#include "base/env.h"

/* Stores the address of each member. Returns 0, ERR_NOMEM or a file error. */
int new_addresses_save(struct env *env, const char *dir, const struct raft_configuration *members,
                       struct error *e);
/* Deletes the file, if there is one. */
int new_addresses_forget(struct env *env, const char *dir, struct error *e);
/* Corrects `conf`, a valid encoded configuration from `dir`. Returns 0, ERR_CORRUPT, ERR_NOMEM or a
 * file error. */
int new_addresses_apply(struct env *env, const char *dir, struct buf *conf, struct error *e);

#endif
