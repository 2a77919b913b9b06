#include "console/client/client.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/address.h"
#include "console/client/client_tls.h"

#define CONNECT_MS      2000
#define PING_TIMEOUT_MS 3000

/* Opens a TCP connection. If the host is unreachable, the result is NULL or has `err` set. */
static redisContext *open_connection(const char *host, unsigned port)
{
    struct timeval limit = { CONNECT_MS / 1000, 0 };
    /* If connecting to "localhost" fails, try "127.0.0.1". Other hosts have no fallback (NULL). */
    const char *fallback_host = address_fallback(host);
    redisContext *redis = redisConnectWithTimeout(host, (int)port, limit);
    if (redis != NULL && redis->err != 0 && fallback_host != NULL) {
        redisFree(redis);
        redis = redisConnectWithTimeout(fallback_host, (int)port, limit);
    }
    if (redis != NULL && redis->err == 0) {
        (void)fcntl(redis->fd, F_SETFD, FD_CLOEXEC); /* A pager must not inherit the login. */
    }
    return redis;
}

bool client_is_listening(const char *address)
{
    char host[256], port_text[ADDRESS_PORT_BYTES];
    bool tls;
    unsigned port = address_split(client_tls_address(address, &tls), host, sizeof host, port_text);
    redisContext *redis = port != 0 ? open_connection(host, port) : NULL;
    bool listens = redis != NULL && redis->err == 0;
    if (redis != NULL) {
        redisFree(redis);
    }
    return listens;
}

int client_parse_error(const char *line, size_t len, struct error *e)
{
    size_t code_len = 0;
    while (code_len < len && line[code_len] != ' ') {
        code_len++;
    }
    int code = error_from_wire(line, code_len);
    size_t message_at = 0;
    if (code != 0) {
        message_at = code_len < len ? code_len + 1 : len;
    }
    size_t semicolon = len;
    for (size_t i = message_at; i + 1 < len; i++) {
        if (line[i] == ';' && line[i + 1] == ' ') {
            /* The hint follows the last semicolon. Earlier ones belong to the message. */
            semicolon = i;
        }
    }
    if (code == 0) {
        code = ERR_INTERNAL;
    }
    error_set(e, code, "%.*s", (int)(semicolon - message_at), line + message_at);
    if (semicolon < len) {
        error_hint(e, "%.*s", (int)(len - semicolon - 2), line + semicolon + 2);
    }
    return code;
}

/* Sends AUTH on a new connection, unless there is no password. */
static int authenticate(redisContext *redis, const char *address, const char *user,
                        const char *password, struct error *e)
{
    if (password == NULL) {
        return 0;
    }
    redisReply *r = user != NULL ? redisCommand(redis, "AUTH %s %s", user, password)
                                 : redisCommand(redis, "AUTH %s", password);
    int code = 0;
    if (r == NULL) {
        code = error_set(e, ERR_UNREACHABLE, "%s: %s", address, redis->errstr);
    } else if (r->type == REDIS_REPLY_ERROR) {
        code = client_parse_error(r->str, r->len, e);
    }
    freeReplyObject(r);
    return code;
}

/* Sends PING to check that the node accepts commands on this connection. Returns ERR_NOPERM if the
 * reply is a NOPERM error, for example because the node requires TLS. Returns ERR_UNREACHABLE for
 * any other error reply, and if the node does not respond. */
static int check_responds(redisContext *redis, const char *address, struct error *e)
{
    struct timeval limit = { PING_TIMEOUT_MS / 1000, 0 }, no_timeout = { 0, 0 };
    int code = 0;
    (void)redisSetTimeout(redis, limit);
    redisReply *r = redisCommand(redis, "PING");
    if (r == NULL) {
        error_set(e, ERR_UNREACHABLE, "%s accepts connections but does not respond: %s", address,
                  redis->errstr);
        error_hint(e, "check its log, or use another node with --at ADDR");
        return ERR_UNREACHABLE;
    }
    /* Any client may run PING, even before it logs in. An error reply therefore means that the node
     * rejects the connection itself, for example because it requires TLS or has too many
     * clients. */
    if (r->type == REDIS_REPLY_ERROR) {
        code = client_parse_error(r->str, r->len, e) == ERR_NOPERM ? ERR_NOPERM : ERR_UNREACHABLE;
        e->code = code;
        error_prefix(e, "%s", address);
    }
    freeReplyObject(r);
    (void)redisSetTimeout(redis, no_timeout);
    return code;
}

/* Starts TLS on a connection and replaces *redis with the encrypted context. On error, *redis is
 * NULL. */
static int encrypt(redisContext **redis, const char *host, const char *address, struct error *e)
{
    int fd = redisFreeKeepFd(*redis);
    *redis = NULL;
    /* This replaces `fd` with a local socket. A background thread encrypts what is written there
     * and relays it to the node. */
    int code = client_tls_wrap(fd, host, address, &fd, e);
    if (code == 0) {
        *redis = redisConnectFd(fd);
        if (*redis == NULL) {
            (void)close(fd);
            code = error_set(e, ERR_NOMEM, "out of memory");
        }
    }
    return code;
}

/* Connects to one host, with TLS if requested, and checks that a node responds. `address` is used
 * in error messages. */
static int dial_host(const char *host, unsigned port, bool tls, const char *address,
                     redisContext **out, struct error *e)
{
    redisContext *redis = open_connection(host, port);
    int code = 0;
    if (redis == NULL || redis->err != 0) {
        code = error_set(e, ERR_UNREACHABLE, "cannot reach %s: %s", address,
                         redis != NULL ? redis->errstr : "out of memory");
        error_hint(e, "is the node running? start it with `usher node --id N`");
    } else if (tls) {
        code = encrypt(&redis, host, address, e);
    }
    code = code != 0 ? code : check_responds(redis, address, e);
    if (code != 0 && redis != NULL) {
        redisFree(redis);
    }
    *out = code == 0 ? redis : NULL;
    return code;
}

int client_dial(const char *address, const char *user, const char *password, redisContext **out,
                struct error *e)
{
    char host[256], port_text[ADDRESS_PORT_BYTES];
    bool tls;
    const char *bare = client_tls_address(address, &tls);
    unsigned port = address_split(bare, host, sizeof host, port_text);
    if (port == 0) {
        error_set(e, ERR_BADARG, "`%s` is not a valid address", address);
        error_hint(e, "use HOST:PORT, for example localhost:6000");
        return ERR_BADARG;
    }
    redisContext *redis;
    int code = dial_host(host, port, tls, address, &redis, e);
    /* `bare` equals `address` if the address has no scheme. */
    if (code == ERR_NOPERM && !tls && bare == address) {
        /* The node may require TLS, so try again with TLS. If the node does not support TLS, report
         * the error of the unencrypted attempt. */
        struct error plain = *e;
        code = dial_host(host, port, true, address, &redis, e);
        if (code == ERR_UNREACHABLE) {
            *e = plain;
            code = plain.code;
        } else if (code == 0) {
            error_clear(e);
        }
    }
    if (code != 0) {
        return code;
    }
    code = authenticate(redis, address, user, password, e);
    if (code != 0) {
        redisFree(redis);
        return code;
    }
    *out = redis;
    return 0;
}
