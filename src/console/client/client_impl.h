/* Internals of the client, shared with the console files that use RESP directly. */
#ifndef USHER_CONSOLE_CLIENT_IMPL_H
#define USHER_CONSOLE_CLIENT_IMPL_H

#include <hiredis/hiredis.h>

#include "console/client/client.h"

/* How long the client retries a request that fails with the error NOQUORUM. A normal leader
 * election finishes within this time. */
#define CLIENT_QUORUM_MS 3000
/* The pause before a request is retried. */
#define CLIENT_RETRY_MS  50
/* The size of a request ID from client_make_id(), including its NUL. */
#define CLIENT_ID_BYTES  33

/* A streaming command (watch, log --follow) considers its node dead if it receives nothing for this
 * long. A healthy node sends a `resume` frame every 5 s. */
#define CLIENT_LIVE_SILENCE_MS 15000

struct client {
    char **addresses;
    size_t at, count; /* Index of the current address, and number of addresses. */
    char *user, *password;
    unsigned timeout_ms;
    redisContext *redis; /* The connection, or NULL while disconnected. */
    bool session;        /* True if a console session is open on this connection. */
    unsigned sessions;   /* Number of sessions opened so far. */

    struct buf prompt;      /* The node's latest status as JSON, shown in the console's prompt. */
    unsigned prompts;       /* Number of status requests (USHER.PROMPT) not yet answered. */
    uint64_t prompt_ms;     /* Time when the oldest pending USHER.PROMPT was sent. */
    unsigned stale_streams; /* Number of timed-out requests whose late output must be skipped. */

    /* The arguments, one per line, that resume the running streaming command (such as `watch`) on
     * another node. Empty if no such command is running. */
    struct buf resume;
};

void client_pause_ms(unsigned ms);
/* Generates a random request ID of 32 hex digits. */
void client_make_id(char out[CLIENT_ID_BYTES]);
/* Closes the connection, if there is one, and resets the console session. The client remains usable
 * and can connect again later. */
void client_disconnect(struct client *c);
/* Selects the next node in the client's address list, wrapping around at the end. */
void client_next_address(struct client *c);
/* Opens a connection, and also logs in if `password` is not NULL. On success, the caller frees *out
 * with redisFree(). Returns ERR_BADARG for an invalid address, ERR_UNREACHABLE, or the node's error
 * for the login. An address without a scheme is tried again with TLS if the node rejects the
 * unencrypted connection. */
int client_dial(const char *address, const char *user, const char *password, redisContext **out,
                struct error *e);
/* Connects to the first reachable node. It tries each address once, starting with the current one.
 * If that node returns an error, such as a failed login, the remaining addresses are not tried. */
int client_connect_any(struct client *c, struct error *e);
/* Parses an error reply of the form "CODE message; hint" into `e`, and returns the code. The hint
 * is optional. A reply that does not start with a known code is reported as ERR_INTERNAL. */
int client_parse_error(const char *line, size_t len, struct error *e);
/* Returns true if the error means that a connection failed or was lost. A request that was already
 * sent may have taken effect. */
static inline bool client_is_connection_error(int code)
{
    return code == ERR_IO || code == ERR_UNREACHABLE;
}
/* Returns true if the error reveals nothing about the outcome of an earlier attempt, because the
 * request was not evaluated. */
static inline bool client_is_inconclusive(int code)
{
    return client_is_connection_error(code) || code == ERR_NOQUORUM || code == ERR_NOTREADY ||
           code == ERR_BUSY;
}
/* Changes the error in `e` to ERR_UNKNOWN and returns that code. Use it for a request that was sent
 * but got no response. The caller adds a hint. */
int client_outcome_unknown(struct error *e);
/* Returns true if a command that started at `started_ms` should be retried after this error.
 * ERR_NOQUORUM counts as temporary for CLIENT_QUORUM_MS. */
bool client_should_retry(int code, uint64_t started_ms);
/* Builds the arguments for hiredis and returns their count. It inserts `--request id` after the
 * command name, unless the arguments already have a request ID. The caller frees both arrays. */
size_t client_request_args(size_t argc, const struct span *argv, const char *id,
                           const char ***texts, size_t **lens);
/* Finds the request ID in a command's arguments, and sets a hint in `e` that tells the user to
 * retry with that ID. */
void client_hint_retry(struct error *e, size_t argc, const char **texts, const size_t *lens);

#endif
