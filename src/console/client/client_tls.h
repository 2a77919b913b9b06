/* TLS of this program's connections to nodes, and whose certificates it believes.
 *
 * One setting for the whole process, made before its first connection: all its clients talk to
 * nodes of one cluster. Without any, `rediss://` addresses are checked against the authorities that
 * the system knows, and an address without a scheme is plain unless the node requires TLS. */
#ifndef USHER_CONSOLE_CLIENT_TLS_H
#define USHER_CONSOLE_CLIENT_TLS_H

#include <stdbool.h>

#include "base/error.h"
#include "script/config.h"

/* Believes what the authorities in this PEM file have signed, and nobody else. ERR_BADARG: there is
 * none in it. */
int client_tls_believe(const char *path, struct error *e);
/* Takes over what the profile says, if it has TLS; a file that was named before goes first.
 * `always`: its nodes are spoken to with TLS, whatever their address begins with. */
int client_tls_profile(const struct config *config, bool always, struct error *e);
/* Names the profile that says whom to trust if a node turns out to use TLS. It is loaded only then.
 * Either string may be NULL for the default; both must live as long as the process. */
void client_tls_profile_later(const char *file, const char *profile);

/* "rediss://host:port" -> "host:port", and whether TLS is spoken there. After one such address
 * those without a scheme mean TLS, too: a node that names the leader does it so. "redis://" never
 * does. */
const char *client_tls_address(const char *address, bool *tls);
/* Shakes hands on a connected socket (blocking, some seconds at most) and gives a socket on which
 * the program speaks plain text; a thread of its own passes it on. Takes fd in any case.
 * ERR_NOAUTH: the node could not prove to be `host`. ERR_UNREACHABLE: it does not speak TLS, or not
 * in time. */
int client_tls_wrap(int fd, const char *host, const char *address, int *out, struct error *e);

#endif
