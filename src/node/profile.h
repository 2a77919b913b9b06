/* Loads and validates what a profile in config.lua refers to: password hashes, the initial policy,
 * scripts and the Lua directory. A start, `doctor` and `usher config check` share this code. The
 * checks block, so do not call them on the event loop. Their errors name the configuration key. */
#ifndef USHER_NODE_PROFILE_H
#define USHER_NODE_PROFILE_H

#include "base/limits.h"
#include "net/access.h"
#include "net/tls/tls.h"
#include "script/config.h"

/* Builds the table of user accounts from the profile. During a reload, `running` is the table that
 * will be replaced; otherwise it is NULL. On success, the caller frees *out. An error names the
 * invalid user. */
int profile_access(const struct config *config, const struct access *running, struct access **out,
                   struct error *e);
/* Reads what a start reads and fails on: the users, TLS, the outgoing settings, the files of the
 * initial policy, and those in the Lua directory. */
int profile_check_start(const struct config *config, struct error *e);
/* Checks what a start would go on without: `mail.ca`, the Lua directory, and each script, which
 * must compile. */
int profile_check_extras(const struct config *config, struct error *e);
/* Does both, and also rejects an expired certificate and an initial policy that does not load. */
int profile_check(const struct config *config, struct error *e);

/* The addresses at which a node and its peers serve HTTP. */
struct profile_web {
    char address[ADDRESS_BYTES_MAX + 8];  /* This node's address, or "" if HTTP is off. */
    char redirect[ADDRESS_BYTES_MAX + 8]; /* The address that redirects to it, or "". */
    /* Names accepted in the HTTP Host header; NULL-terminated. */
    char **names;
    char **others; /* The peers' "host:port"; NULL-terminated. */
};
/* Computes the HTTP addresses for the node at `address`. Nodes on the same machine share the
 * profile's `web.listen`, so they use consecutive ports, starting at the port in that setting. Call
 * profile_web_free() even after an error. `out` also gets the names that this node accepts in a
 * Host header. If HTTP is off, `out` stays empty. */
int profile_web(const struct config *config, const char *address, struct profile_web *out,
                struct error *e);
void profile_web_free(struct profile_web *web);

/* Returns ERR_BADARG if the cluster issues its own TLS certificates and a cluster secret is too
 * short. The certificate authority is derived from the secret. Otherwise returns 0. */
int profile_check_secrets(const struct config *config, struct error *e);
/* Creates the TLS context for clients, or sets *out to NULL if the profile does not enable TLS. A
 * generated certificate covers the hosts of all nodes and the host names in the settings
 * `web.names` and `web.listen`. An error names the configuration key. */
int profile_tls(const struct config *config, struct env *env, struct tls **out, struct error *e);

/* Returns ERR_BADARG with the first of the problems for which no node may start with this profile
 * (lua/node/config/profiles.lua). */
int profile_check_problems(const struct config *config, struct error *e);

#endif
