/* A test fixture of simulated nodes, each with a service, policy, store and cluster but no sockets
 * or scripts. */
#ifndef USHER_TESTS_SERVICE_WORLD_H
#define USHER_TESTS_SERVICE_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "service/service.h"
#include "sim/env_sim.h"

#define NODES_MAX 5
#define WORDS_MAX 16

struct world;

struct node {
    struct world *w;
    const char *address;
    const char *list[NODES_MAX + 1];
    struct env *env;
    struct registry *registry;
    struct policy *policy;
    struct service *service;
    struct cluster *cluster;
    bool running, stopped, paused;
};

struct world {
    struct sim *sim;
    struct node nodes[NODES_MAX];
    unsigned count;
    struct span first_policy;
};

/* One request and its response. ask() initializes it, and ask_free() frees `json`. */
struct ask {
    struct request r;
    struct world *w;
    struct span argv[WORDS_MAX];
    char words[600];
    unsigned answers; /* Number of responses received, which must end up as 1. */
    int code;
    struct error e;
    char *json;
    uint64_t index; /* The log index of the response. */
    uint64_t answered_ms;
};

void node_stop(struct node *n);
void node_crash(struct node *n, enum sim_crash how);

/* ---- Finding nodes ------------------------------------------------------------- */

struct node *world_wait_leader(struct world *w);
struct node *world_follower(struct world *w);

/* ---- Sending requests ------------------------------------------------------------ */

void ask_answered(struct request *r, const struct answer *answer);
struct policy_user ask_admin(void);

/* Builds a request without submitting it. The formatted text is split into arguments at spaces. */
void ask_make(struct ask *a, struct node *n, struct policy_user user, const char *format,
              va_list args);
__attribute__((format(printf, 3, 4))) void ask(struct ask *a, struct node *n, const char *format,
                                               ...);
__attribute__((format(printf, 4, 5))) void ask_as(struct ask *a, struct node *n,
                                                  struct policy_user user, const char *format, ...);
void ask_wait(struct ask *a);
void ask_free(struct ask *a);

/* These two send a request as an admin, wait for the response, and assert success or the error
 * `code`. */
__attribute__((format(printf, 3, 4))) void expect_ok(struct ask *a, struct node *n,
                                                     const char *format, ...);
__attribute__((format(printf, 4, 5))) void expect_error(struct ask *a, struct node *n, int code,
                                                        const char *format, ...);

/* These two return a top-level field of the JSON response, or "" or -1 if it is absent. */
const char *json_text(const struct ask *a, const char *name, char out[200]);
long long json_number(const struct ask *a, const char *name);

/* ---- The first function starts three nodes with event 1. The second frees them and the given
 * requests, and asserts that no memory has leaked.  */

struct world *start_three_nodes(uint64_t seed);
void end_test(struct world *w, struct ask *asks, size_t n);
/* Starts three nodes whose profile has this policy, and does not wait for their cluster. */
struct world *found_with_policy(uint64_t seed, struct span bundle);

#endif
