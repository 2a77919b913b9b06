/* Manages the policy that this node runs (active_policy.c). */
#ifndef USHER_SERVICE_ACTIVE_POLICY_H
#define USHER_SERVICE_ACTIVE_POLICY_H

#include "base/hash.h"
#include "service/service_impl.h"

/* Creates the policy state. `first` is the bundle for a new cluster and may be empty. `first_path`
 * is its path, for messages, and may be NULL. Both are copied. Returns NULL if memory runs out. */
struct active_policy *active_policy_new(struct span first, const char *first_path);
void active_policy_free(struct active_policy *a);

/* Makes the next active_policy_update() check whether the committed policy has changed. */
void active_policy_mark_stale(struct service *s);
/* Call after each commit to detect a new policy. */
void active_policy_note_commit(struct service *s);
/* Loads the committed policy if it has changed or the active one has run out of memory. Do not call
 * it while a batch is open. Returns whether the active version changed since the last call. */
bool active_policy_update(struct service *s);
/* Returns whether a new policy has been proposed but is not loaded yet. The leader evaluates
 * nothing in that time, so that a policy applies to every request after the log entry that deploys
 * it. */
bool active_policy_waits(const struct service *s);

/* Returns the committed version that failed to load on this node, or 0. */
uint32_t active_policy_refused(const struct service *s);
/* Returns whether the cluster has a policy but this node has none loaded, for example because it no
 * longer loads after an upgrade. The built-in commands would then run without the venue's rules, so
 * the leader accepts only `policy` commands. */
bool active_policy_missing(const struct service *s);
/* Records a runtime error of the policy and logs its location, at a limited rate. */
void active_policy_complain(struct service *s, const struct error *e);

/* Returns whether the cluster is new and has no policy, and this node's profile provides one. */
bool first_policy_is_due(const struct service *s, const struct store *store);
/* Builds the effect that deploys the first policy. Its spans point into the service and into `sha`.
 * Returns false if the policy does not compile, which is logged once. */
bool first_policy_effect(struct service *s, struct effect *f, char sha[SHA256_HEX_BYTES]);

#endif
