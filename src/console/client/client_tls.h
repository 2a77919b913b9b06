/* TLS for connections from a client to nodes, and the choice of trusted certificates.
 *
 * The settings apply to the whole process, because all its clients connect to the same cluster.
 * They must be made before the first connection. By default, `rediss://` addresses are verified
 * against the system's CAs, and an address without a scheme uses TLS only if the node requires
 * it. */
#ifndef USHER_CONSOLE_CLIENT_TLS_H
#define USHER_CONSOLE_CLIENT_TLS_H

#include <stdbool.h>

#include "base/error.h"
#include "script/config.h"

/* Trusts only the CA certificates in this PEM file. Returns ERR_BADARG if the file is unreadable or
 * contains none. */
int client_tls_trust_file(const char *path, struct error *e);
/* Applies the TLS settings of `config`, a profile loaded from config.lua. Does nothing if the
 * profile has TLS off. A CA file that was set earlier takes precedence over the profile's CA. If
 * `always` is true, an address without a URL scheme uses TLS too. */
int client_tls_profile(const struct config *config, bool always, struct error *e);
/* Sets the profile whose CA is trusted if a node turns out to use TLS. The profile is not loaded
 * before the first TLS handshake. `file` and `profile` may be NULL for the defaults, and must stay
 * valid until the process exits. */
void client_tls_defer_profile(const char *file, const char *profile);

/* Returns the address without its scheme, and sets *tls to whether it uses TLS. Once a `rediss://`
 * address has been seen, addresses without a scheme use TLS too, because nodes report the leader's
 * address without a scheme. `redis://` never uses TLS. */
const char *client_tls_address(const char *address, bool *tls);
/* Performs the TLS handshake on a connected socket, blocking for a few seconds at most. On success,
 * *out is a plain-text socket that a background thread relays to the node. This function takes
 * ownership of `fd`, even on failure. Returns ERR_NOAUTH if the certificate is not valid for
 * `host`, and ERR_UNREACHABLE if the node does not use TLS or the handshake times out. */
int client_tls_wrap(int fd, const char *host, const char *address, int *out, struct error *e);

#endif
