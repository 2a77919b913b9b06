/* Opens RESP connections to a node. Calls block, so they must not be made on an event loop thread.
 */
#ifndef USHER_CONSOLE_CLIENT_H
#define USHER_CONSOLE_CLIENT_H

#include <hiredis/hiredis.h>

#include "base/error.h"

/* Opens a connection, and also logs in if `password` is not NULL. On success, the caller frees *out
 * with redisFree(). Returns ERR_BADARG for an invalid address, ERR_UNREACHABLE, or the node's error
 * for the login. An address without a scheme is tried again with TLS if the node rejects the
 * unencrypted connection. */
int client_dial(const char *address, const char *user, const char *password, redisContext **out,
                struct error *e);

/* Parses an error reply of the form "CODE message; hint" into `e`, and returns the code. The hint
 * is optional. A reply that does not start with a known code is reported as ERR_INTERNAL. */
int client_parse_error(const char *line, size_t len, struct error *e);

/* Returns true if the address accepts TCP connections, even if nothing responds on them. Each
 * connection attempt blocks for at most 2 s, and "localhost" gets a second attempt. */
bool client_is_listening(const char *address);

#endif
