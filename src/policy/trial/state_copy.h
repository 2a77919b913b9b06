/* A private copy of the state, with its own policy VM, on which commands run as they would on the
 * leader. It does no I/O. Any thread may use it, but only one at a time. */
#ifndef USHER_POLICY_STATE_COPY_H
#define USHER_POLICY_STATE_COPY_H

#include "policy/policy.h"

/* A private copy of the state. To create one, zero it, set `store` and call state_copy_open(). */
struct state_copy {
    struct store *store; /* Owned by the copy. */
    struct registry *registry;
    struct policy *policy;
    struct call call;
    struct policy_response response; /* The response to the latest command. */
    /* The seats that the latest command changed, as in "1:A1 1:A2 booked -> free". */
    struct buf changes;
    bool wrote; /* The latest command changed the state. */
};

/* Creates the policy VM of the state copy. Returns 0, or an error code with details in `e`. */
int state_copy_open(struct state_copy *c, const struct policy_options *o, struct error *e);
/* Loads the newest policy and plugins from the copied state, unless they are already loaded.
 * Returns 0, or an error code with details in `e`. */
int state_copy_load_policy(struct state_copy *c, struct error *e);
/* Expires the holds that are due, runs a transaction command, and stores its outcome in
 * c->response. */
void state_copy_run(struct state_copy *c, const struct span *argv, size_t argc,
                    const struct policy_user *user, uint64_t now_ms);
/* Frees everything that the copy of the state owns. `c` may also be all zero, or only partly
 * opened. */
void state_copy_close(struct state_copy *c);

#endif
