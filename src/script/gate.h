/* The gate keeps a copy of a cluster from acting for its original. It holds back jobs, webhooks,
 * mails, and the HTTP requests of scripts and plugins. The built-in commands' own requests pass,
 * because they read the off-site store. lua/features/backups/node/mandate.lua sets the gate. */
#ifndef USHER_SCRIPT_GATE_H
#define USHER_SCRIPT_GATE_H

#include <stdbool.h>
#include <stdint.h>

struct cluster;
struct scripts;

enum gate {
    GATE_OPEN,
    GATE_NO_JOBS, /* Jobs and webhooks wait. */
    GATE_WAITING, /* Requests and mails wait too. */
    GATE_SHUT,    /* Requests and mails fail. */
};

/* Returns whether prompts and pages must say that this node is a copy. `s` may be NULL. */
bool scripts_is_copy(const struct scripts *s);

/* Flags of cluster_vitals.policy_state. A live node, or one before version 0.8.0, has none. */
#define MANDATE_WAITS     (1ull << 40) /* Payments or writes wait for a verdict. */
#define MANDATE_UNSURE    (1ull << 41) /* Jobs do. */
#define MANDATE_CONTESTED (1ull << 42)
#define MANDATE_REPLACED  (1ull << 43)
#define MANDATE_NO_LEDGER (1ull << 44) /* While it leads, nothing enters the ledger. */
/* `s` may be NULL. */
uint64_t scripts_mandate_flags(const struct scripts *s);
/* Tells a cluster that has just started what the built-in commands have read from its files. */
void scripts_pass_mandate(const struct scripts *s, struct cluster *c);

#endif
