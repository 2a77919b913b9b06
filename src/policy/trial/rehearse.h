/* A rehearsal replays recorded requests under a candidate policy or plugin, each against the state
 * that it originally saw. It uses its own store and does no I/O, so it can run on a background
 * thread. */
#ifndef USHER_POLICY_REHEARSE_H
#define USHER_POLICY_REHEARSE_H

#include <stdatomic.h>

#include "policy/policy.h"

#define REHEARSE_EXAMPLES 20 /* Changed decisions that are listed, besides those of new kinds. */
#define REHEARSE_RULES    64 /* Maximum number of rules counted separately. */

/* A user's permissions, as they are configured now. A replay needs them because the log stores only
 * the user's name. */
struct rehearse_user {
    struct span name;
    int access;
    int staff_role; /* An enum staff_role. If it is STAFF_UNSET, `access` applies instead. */
    const char *const *roles;
};

struct rehearse_options {
    /* The names of the candidate plugins, separated by spaces, and the words of the commands that
     * install them, separated by empty words. A plugin whose name follows a "!" is not enabled. The
     * commands may deploy a policy too. The report then has the member `migration`. Without
     * commands, the candidate is `bundle`. */
    struct span plugin;
    const struct span *installation;
    size_t installation_count;
    struct span bundle; /* The candidate policy. */
    struct span active; /* The active policy, if the candidate has a policy. */
    bool is_active;     /* The candidate already runs, so it cannot cause a difference. */
    /* Commands that are tried in the final state at the time `now_ms`, separated by empty words.
     * Each starts with its sender: an access level, or a guest's customer ID. The word "$order"
     * stands for the previous command's order, without which the command is skipped. The report's
     * member `sample` has the first internal error. Failing that, it has the first rejection of the
     * admin, unless a replayed request took seats. `sample_sold` says whether a guest or a client
     * got a booking, and no client's confirmation was rejected. */
    const struct span *sample;
    size_t sample_count;
    uint64_t now_ms;
    /* If not 0, the requests after this many new failures are left out, because each may be an
     * endless loop. The report then has the member `stopped`. */
    uint64_t failures_max;
    uint64_t last;     /* Replay only this many of the newest requests, or all if 0. */
    bool shares_last;  /* Each command gets an equal share of `last`. */
    bool lists_lines;  /* Add the member `lines_run` to the report. */
    uint64_t since_ms; /* Replay only requests from this time on. */
    bool profile;      /* Add the member `lines` to the report (see line_profile_put()). */
    const struct rehearse_user *users;
    size_t users_count;
    int other_access;       /* Access level of users who are not in `users`. */
    struct span refusals;   /* Recorded rejections, in any order. */
    const char *venue_zone; /* See policy_options. */
    const atomic_bool *stop;
    void (*pace)(void *arg); /* Optional. Runs before each request, and may sleep. */
    void *arg;
};

/* Runs a rehearsal and appends its report (see docs/program/test-policy.md) to `json`. `entries`
 * holds log entries, each encoded as its index (a varint) followed by its length-prefixed bytes.
 * `s` must be the state before the first entry, and the entries are applied to it.
 *
 * Returns ERR_BADARG, with file and line, if the candidate does not load, ERR_CORRUPT if the
 * entries do not match the state, and ERR_CANCELED if `stop` was set. */
int rehearse(struct store *s, struct span entries, const struct rehearse_options *o,
             struct buf *json, struct error *e);

#endif
