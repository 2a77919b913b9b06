/* The steps of a rehearsal whose candidate is one or more plugins, perhaps with a policy. */
#ifndef USHER_POLICY_REHEARSE_PLUGIN_H
#define USHER_POLICY_REHEARSE_PLUGIN_H

#include "policy/trial/rehearse.h"
#include "policy/trial/state_copy.h"

/* Zero it, set `o` and `copy`, and free `record` at the end. */
struct plugin_candidate {
    const struct rehearse_options *o;
    struct state_copy *copy;
    uint64_t loaded_for; /* A hash of what the installation depends on, or 0 before the first. */
    struct buf record;   /* A byte and each plugin's record, or nothing if installing failed. */
    bool is_migrating;   /* After the latest step, a plugin's migration is unfinished. */
    bool changes_format; /* The latest plugin_candidate_enter() has started a migration. */
};

/* Gives the store's open transaction the state just after the candidate's installation, and loads
 * the candidate with that state's policy and plugins. With `migrates`, it also runs one step of the
 * migration. Returns false if the candidate could not have been installed in this state. It
 * overwrites the copy's call and response. */
bool plugin_candidate_enter(struct plugin_candidate *p, bool migrates);

/* Installs the candidate for good, runs its whole migration, and appends the JSON member
 * `migration`. The store must have no open group. A failed migration is part of the result. Returns
 * the installation's error, or ERR_CANCELED. */
int plugin_candidate_migrate(struct plugin_candidate *p, struct buf *json, struct error *e);

#endif
