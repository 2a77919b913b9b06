/* The gate keeps a cluster that is not live from acting for the venue. It holds back jobs,
 * webhooks, mails, and the HTTP requests of scripts and plugins. The built-in commands' own
 * requests pass, because they read the off-site store. lua/features/backups/node/mandate.lua sets
 * the gate. */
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
    GATE_STOPPED, /* So do sales and payments. The built-in commands' mails pass, for the alarms. */
};

/* Returns whether prompts and pages must say that this node is a copy. `s` may be NULL. */
bool scripts_is_copy(const struct scripts *s);

/* Flags of cluster_vitals.policy_state. A live node has none. */
#define MANDATE_WAITS     (1ull << 40) /* Payments or writes wait for a verdict. */
#define MANDATE_UNSURE    (1ull << 41) /* Jobs do. */
#define MANDATE_CONTESTED (1ull << 42)
#define MANDATE_REPLACED  (1ull << 43)
#define MANDATE_NO_ARCHIVE                                                                         \
    (1ull << 44) /* It is stopped, and its archive keeps the later history. */
/* `s` may be NULL. */
uint64_t scripts_mandate_flags(const struct scripts *s);
/* Returns whether one of the profile's scripts has failed to load. `s` may be NULL. */
bool scripts_lack_one(const struct scripts *s);
/* Tells a cluster that has just started what the built-in commands have read from its files. */
void scripts_pass_mandate(const struct scripts *s, struct cluster *c);
/* Tells the service, once it is attached, whether the gate stops sales. */
void scripts_pass_gate(const struct scripts *s);

#endif
