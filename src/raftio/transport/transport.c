/* Manages a node's outgoing links and incoming peer connections, and logs their state changes.
 *
 * transport_connect() creates one link per address. When a link's connection fails, the link
 * redials after a randomized delay. The delay doubles with each failure, from LINK_RETRY_MIN_MS up
 * to LINK_RETRY_MAX_MS. If either node rejects the other, the longest delay is used immediately.
 * Frames for a link that is not up are dropped.
 *
 * transport_accept() gives an incoming connection HANDSHAKE_MS to authenticate. If HANDSHAKES_MAX
 * handshakes are in progress, the oldest is closed. A second authenticated connection from the same
 * node replaces the first, because the peer only redials when it considers the first one dead.
 *
 * An authenticated peer must pass three checks. The first looks for configuration mistakes: the
 * peer is this node, shares its ID or address, or has a different address than the one dialed. The
 * second is the cluster's admit callback, and the third compares the cluster IDs. The reason for a
 * rejection is sent to the peer, so that both nodes can log it.
 *
 * A link is freed once it is marked `removed` and no dial, connection or running callback refers to
 * it.
 *
 * Invariants
 *   1 A link has at most one dial or connection. A peer has at most one UP connection in each
 *     direction.
 *   2 The callbacks in transport_options never run inside transport_connect(),
 *     transport_disconnect() or transport_accept().
 *   3 Unauthenticated peers can cause only bounded memory use and a bounded rate of log lines. */
#include "raftio/transport/transport.h"

#include <stdio.h>
#include <string.h>

#define LOG_MODULE "transport"
#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mem.h"
#include "raftio/transport/transport_conn.h"

#define TICK_MS          250
/* Log rate limits: the minimum interval between identical lines, the maximum number of lines per
 * second, and how many recent lines are remembered. */
#define REPEAT_MS        60000
#define LINES_PER_SECOND 5
#define REMEMBERED_LINES 16

struct link {
    struct transport *t;
    char *address;
    struct peer_conn *conn;
    struct env_timer *retry;
    uint64_t retry_delay_ms;
    bool dialing, up, removed;
    unsigned callbacks_running; /* Number of running callbacks that use this link. */
    /* The reason for the last failure that was reported to the transport's owner. */
    char reported_reason[ERROR_MESSAGE_BYTES];
    /* The peer's node ID in the last report to the transport's owner, or 0 if the peer was not
     * authenticated. */
    uint64_t reported_node_id;
    struct link *prev, *next;
};

struct line {
    uint64_t hash, next_ms;
};

struct transport {
    struct env *env;
    struct conn_shared shared;
    struct transport_options o;
    struct link *links;
    struct peer_conn *conns; /* Incoming and outgoing connections, newest first. */
    unsigned dials;          /* Number of connection attempts in progress. */
    struct env_timer *tick;
    struct line lines[REMEMBERED_LINES];
    unsigned line_next, lines_this_second;
    uint64_t second;
    bool closing;
    void (*close_cb)(void *arg);
    void *close_arg;
};

/* ---- Logging ---- */

/* Decides whether the line `text` may be logged. Returns false if the same line was logged recently
 * or too many lines were logged in this second. Otherwise remembers the line and returns true. */
static bool may_log(struct transport *t, const char *text)
{
    uint64_t now = t->env->ops->mono_ms(t->env);
    uint64_t hash = hash64(text, strlen(text));
    for (unsigned i = 0; i < REMEMBERED_LINES; i++) {
        if (t->lines[i].hash == hash && now < t->lines[i].next_ms) {
            return false;
        }
    }
    if (now / 1000 != t->second) {
        t->second = now / 1000;
        t->lines_this_second = 0;
    }
    if (++t->lines_this_second > LINES_PER_SECOND) {
        return false;
    }
    t->lines[t->line_next++ % REMEMBERED_LINES] =
        (struct line){ .hash = hash, .next_ms = now + REPEAT_MS };
    return true;
}

static void describe_peer(const struct peer_conn *c, char *out, size_t cap)
{
    const struct link *l = c->link;
    if (l != NULL || c->authenticated) {
        (void)snprintf(out, cap, "%s", l != NULL ? l->address : c->peer.address);
    } else if (c->peer.address[0] != 0) {
        (void)snprintf(out, cap, "an unauthenticated peer claiming to be %s", c->peer.address);
    } else {
        (void)snprintf(out, cap, "an unidentified peer");
    }
}

/* Logs why a peer connection ended, with rate limiting. `from_peer` is true if the peer rejected
 * this node. */
static void log_reason(struct transport *t, enum log_level level, const struct peer_conn *c,
                       bool from_peer, const struct error *why)
{
    char text[1000], who[300];
    describe_peer(c, who, sizeof who);
    (void)snprintf(text, sizeof text, "%s%s: %s%s%s", who, from_peer ? " rejected this node" : "",
                   why->message, why->hint[0] != 0 ? "; " : "", why->hint);
    if (may_log(t, text)) {
        log_write(level, LOG_MODULE, "%s", text);
    }
}

/* ---- Admission ---- */

/* Decides whether to accept an authenticated peer. Returns 0, or an error with the reason for
 * rejecting it. */
static int admit_peer(void *arg, struct peer_conn *c, struct error *e)
{
    struct transport *t = arg;
    const struct link *l = c->link;
    const struct transport_peer *p = &c->peer;
    /* First check for configuration mistakes: duplicate node IDs and wrong or duplicate
     * addresses. */
    bool same_address = strcmp(p->address, t->shared.address) == 0;
    if (p->node_id == t->shared.node_id) {
        if (same_address) {
            return error_set(e, ERR_CONFLICT, "%s is this node's own address", p->address);
        }
        (void)error_set(e, ERR_CONFLICT, "%s and %s have the same node id", t->shared.address,
                        p->address);
        error_hint(e, "was a data directory copied? each node needs its own");
        return ERR_CONFLICT;
    }
    if (same_address) {
        return error_set(e, ERR_CONFLICT, "two nodes use the address %s", p->address);
    }
    if (c->dialer && l != NULL && strcmp(l->address, p->address) != 0) {
        (void)error_set(e, ERR_CONFLICT, "connected to %s, but that node's address is %s",
                        l->address, p->address);
        error_hint(e, "every node must use the same list of addresses");
        return ERR_CONFLICT;
    }
    int rv = t->o.admit(t->o.arg, p, e);
    if (rv != 0) {
        if (e->message[0] == 0) {
            (void)error_set(e, rv, "%s", error_text(rv));
        }
        return rv;
    }
    /* A cluster ID of 0 means that the node has not joined a cluster yet. */
    uint64_t own_cluster_id = t->o.cluster_id(t->o.arg);
    if (own_cluster_id != 0 && p->cluster_id != 0 && own_cluster_id != p->cluster_id) {
        return error_set(e, ERR_CONFLICT, "%s belongs to cluster %016llx and %s to cluster %016llx",
                         t->shared.address, (unsigned long long)own_cluster_id, p->address,
                         (unsigned long long)p->cluster_id);
    }
    return 0;
}

/* ---- Links ---- */

/* Returns the link to `address`, or NULL if there is none. Links marked `removed` are skipped. */
static struct link *link_find(const struct transport *t, const char *address)
{
    struct link *l = t->links;
    while (l != NULL && (l->removed || strcmp(l->address, address) != 0)) {
        l = l->next;
    }
    return l;
}

/* If the transport is closing and has no links, connections or connection attempts left, starts the
 * timer whose callback frees it. */
static void finish_closing(struct transport *t)
{
    if (t->closing && t->links == NULL && t->conns == NULL && t->dials == 0) {
        t->env->ops->timer_start(t->tick, 0);
    }
}

/* Frees the link if link_remove() has been called for it and it has no connection, connection
 * attempt or running callback left. */
static void link_free_if_unused(struct link *l)
{
    struct transport *t = l->t;
    if (!l->removed || l->dialing || l->conn != NULL || l->callbacks_running > 0) {
        return;
    }
    LIST_UNLINK(&t->links, l);
    t->env->ops->timer_free(l->retry);
    mem_free(l->address);
    mem_free(l);
    finish_closing(t);
}

/* Reports a link's state through the `link` callback in transport_options, and remembers what was
 * reported. Does nothing if the link has been removed or the transport is closing. */
static void link_notify(struct link *l, bool up, const struct transport_peer *peer,
                        const struct error *why)
{
    struct transport *t = l->t;
    if (l->removed || t->closing) {
        return;
    }
    (void)snprintf(l->reported_reason, sizeof l->reported_reason, "%s", up ? "" : why->message);
    l->reported_node_id = peer != NULL ? peer->node_id : 0;
    l->callbacks_running++;
    t->o.link(t->o.arg, l->address, up, peer, why);
    l->callbacks_running--;
}

/* Schedules the next connection attempt after a random delay between retry_delay_ms / 2 and
 * retry_delay_ms, and doubles retry_delay_ms up to its limit. Does nothing if the link has been
 * removed or the transport is closing. */
static void link_retry(struct link *l)
{
    struct transport *t = l->t;
    if (l->removed || t->closing) {
        return;
    }
    uint16_t random = 0;
    t->env->ops->random(t->env, &random, sizeof random);
    uint64_t half = l->retry_delay_ms / 2;
    t->env->ops->timer_start(l->retry, half + half * random / UINT16_MAX);
    l->retry_delay_ms =
        l->retry_delay_ms * 2 > LINK_RETRY_MAX_MS ? LINK_RETRY_MAX_MS : l->retry_delay_ms * 2;
}

/* Marks the link as down and reports that with link_notify(). The report is skipped if the link was
 * already down and the last report had the same node ID and error message. */
static void link_down(struct link *l, const struct transport_peer *peer, const struct error *why)
{
    bool was_up = l->up;
    l->up = false;
    uint64_t id = peer != NULL ? peer->node_id : 0;
    if (was_up || id != l->reported_node_id ||
        strncmp(l->reported_reason, why->message, sizeof l->reported_reason - 1) != 0) {
        link_notify(l, /*up=*/false, peer, why);
    }
}

static const struct conn_hooks hooks;

/* Starts the handshake on a link's new TCP connection, or schedules a retry if connecting failed.
 * If the link has been removed in the meantime, the new connection is closed instead. */
static void on_connected(void *arg, int status, struct env_stream *stream)
{
    struct link *l = arg;
    struct transport *t = l->t;
    l->dialing = false;
    t->dials--;
    if (l->removed) {
        if (stream != NULL) {
            t->env->ops->stream_close(stream);
        }
        link_free_if_unused(l);
        return;
    }
    struct error e;
    error_clear(&e);
    if (status != 0) {
        (void)error_set(&e, status, status == ERR_NOTFOUND ? "no such host" : "no answer");
        log_debug("cannot reach %s: %s", l->address, e.message);
        link_down(l, NULL, &e);
        link_retry(l);
        link_free_if_unused(l);
        return;
    }
    struct peer_conn *c = conn_new(&t->shared, &hooks, t, stream, /*dialer=*/true);
    if (c == NULL) {
        link_retry(l);
        return;
    }
    c->link = l;
    l->conn = c;
    LIST_PUSH(&t->conns, c);
    conn_start(c);
}

static void link_dial(void *arg)
{
    struct link *l = arg;
    struct transport *t = l->t;
    ASSERT(!l->dialing && l->conn == NULL && !l->removed);
    l->dialing = true;
    t->dials++;
    t->env->ops->connect(t->env, l->address, on_connected, l);
}

/* ---- Connections ---- */

/* Handles a connection whose handshake has succeeded. For an outgoing connection, it marks the link
 * as up. For an incoming one, it closes any older incoming connection from the same node. */
static void on_up(void *arg, struct peer_conn *c)
{
    struct transport *t = arg;
    struct link *l = c->link;
    if (l != NULL) {
        l->up = true;
        log_info("link to %s is up", l->address);
        link_notify(l, /*up=*/true, &c->peer, NULL);
        link_free_if_unused(l); /* The callback may have removed the link. */
        return;
    }
    for (struct peer_conn *other = t->conns; other != NULL; other = other->next) {
        if (other != c && !other->dialer && other->state == CONN_UP &&
            other->peer.node_id == c->peer.node_id) {
            conn_close(other);
        }
    }
    log_debug("%s is connected", c->peer.address);
}

/* Passes a received frame to the transport's owner, unless the transport is closing. */
static void on_frame(void *arg, struct peer_conn *c, enum transport_channel ch, const uint8_t *data,
                     size_t len)
{
    struct transport *t = arg;
    if (!t->closing) {
        t->o.frame(t->o.arg, &c->peer, ch, data, len);
    }
}

/* Logs why a connection failed. Network errors are routine and get a lower log level than
 * rejections and protocol errors. For an outgoing link, also adjusts the retry delay and reports
 * the link as down. */
static void on_down(void *arg, struct peer_conn *c, enum conn_fault fault, bool from_peer,
                    const struct error *why)
{
    struct transport *t = arg;
    struct link *l = c->link;
    bool network_fault = fault == FAULT_LOST || fault == FAULT_TIMEOUT;
    if (!network_fault) {
        log_reason(t, LOG_WARN, c, from_peer, why);
    } else if (l != NULL && l->up) {
        log_reason(t, LOG_INFO, c, /*from_peer=*/false, why);
    } else {
        log_debug("%s: %s", l != NULL ? l->address : c->peer.address, why->message);
    }
    if (l != NULL) {
        /* Reset the backoff only if the link stayed up for a while, so that a link that fails
         * immediately is not redialed in a tight loop. */
        uint64_t uptime_ms = t->env->ops->mono_ms(t->env) - c->up_ms;
        if (l->up && uptime_ms >= LINK_RETRY_MAX_MS) {
            l->retry_delay_ms = LINK_RETRY_MIN_MS;
        }
        if (!network_fault) {
            /* A rejection or a protocol error is likely to repeat, so retry slowly. */
            l->retry_delay_ms = LINK_RETRY_MAX_MS;
        }
        link_down(l, c->authenticated ? &c->peer : NULL, why);
    }
}

/* Removes a connection that is about to be freed from the transport's list. If it was an outgoing
 * connection, schedules a reconnect. */
static void on_gone(void *arg, struct peer_conn *c)
{
    struct transport *t = arg;
    struct link *l = c->link;
    LIST_UNLINK(&t->conns, c);
    if (l != NULL) {
        l->conn = NULL;
        l->up = false;
        link_retry(l);
        link_free_if_unused(l);
    }
    finish_closing(t);
}

static const struct conn_hooks hooks = { admit_peer, on_up, on_frame, on_down, on_gone };

/* Runs the periodic checks of all connections. During shutdown, frees the transport instead. */
static void on_tick(void *arg)
{
    struct transport *t = arg;
    if (t->closing) {
        void (*cb)(void *) = t->close_cb;
        void *cb_arg = t->close_arg;
        struct env *env = t->env;
        env->ops->timer_free(t->tick);
        crypto_wipe(&t->shared, sizeof t->shared);
        mem_free(t);
        cb(cb_arg);
        return;
    }
    uint64_t now = t->env->ops->mono_ms(t->env);
    t->env->ops->timer_start(t->tick, TICK_MS);
    /* conn_tick() may close connections, but they are not freed until later in the event loop. */
    for (struct peer_conn *c = t->conns, *next; c != NULL; c = next) {
        next = c->next;
        conn_tick(c, now);
    }
}

/* ---- Public functions ---- */

int transport_new(struct env *env, const struct transport_options *o, struct transport **out,
                  struct error *e)
{
    *out = NULL;
    size_t len = strlen(o->address);
    if (len == 0 || len > ADDRESS_BYTES_MAX) {
        return error_set(e, ERR_BADARG, "an address must be 1 to %d bytes long", ADDRESS_BYTES_MAX);
    }
    ASSERT(o->node_id != 0);
    struct transport *t = mem_zalloc(sizeof *t);
    if (t == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory while creating the transport");
    }
    t->env = env;
    t->o = *o;
    /* The caller owns the secrets. Only the derived keys are kept. */
    t->o.secret = t->o.second_secret = SPAN_EMPTY;
    t->o.address = t->shared.address;
    t->shared.env = env;
    t->shared.node_id = o->node_id;
    t->shared.version = o->version;
    t->shared.feature_level = o->feature_level;
    t->shared.cluster_id = o->cluster_id;
    t->shared.arg = o->arg;
    memcpy(t->shared.address, o->address, len);
    int code = transport_set_secrets(t, o->secret, o->second_secret, e);
    if (code != 0) {
        mem_free(t);
        return code;
    }
    t->tick = env->ops->timer_new(env, on_tick, t);
    env->ops->timer_start(t->tick, TICK_MS);
    *out = t;
    return 0;
}

void transport_set_version(struct transport *t, uint32_t version)
{
    if (version == t->shared.version) {
        return;
    }
    t->shared.version = version;
    for (struct peer_conn *c = t->conns; c != NULL; c = c->next) {
        conn_fail(c, FAULT_LOST, ERR_CONFLICT, "this node connects again");
    }
}

int transport_set_secrets(struct transport *t, struct span first, struct span second,
                          struct error *e)
{
    uint8_t keys[SECRETS_MAX][KEY_BYTES];
    if (!crypto_base_key(first, keys[0]) ||
        !crypto_base_key(second.len > 0 ? second : first, keys[1])) {
        return error_set(e, ERR_INTERNAL, "libcrypto does not provide HMAC-SHA-256");
    }
    memcpy(t->shared.keys, keys, sizeof keys);
    crypto_wipe(keys, sizeof keys);
    for (struct peer_conn *c = t->conns; c != NULL; c = c->next) {
        handshake_renew(c);
    }
    return 0;
}

uint64_t transport_secret_id(struct span secret)
{
    uint8_t key[KEY_BYTES], id[KEY_BYTES];
    struct reader r;
    bool ok = crypto_base_key(secret, key) && crypto_derive(key, "secret's ID", NULL, 0, id);
    crypto_wipe(key, sizeof key);
    reader_init(&r, id, sizeof id);
    return ok ? reader_u64(&r) | 1 : 0; /* Setting the lowest bit makes the result nonzero. */
}

/* Stops reconnecting a link and closes its connection. The link is freed once it is unused. */
static void link_remove(struct link *l)
{
    l->removed = true;
    l->up = false;
    l->t->env->ops->timer_stop(l->retry);
    if (l->conn != NULL) {
        conn_close(l->conn);
    }
    link_free_if_unused(l);
}

void transport_close(struct transport *t, void (*cb)(void *arg), void *arg)
{
    ASSERT(!t->closing);
    t->closing = true;
    t->close_cb = cb;
    t->close_arg = arg;
    t->env->ops->timer_stop(t->tick);
    for (struct link *l = t->links, *next; l != NULL; l = next) {
        next = l->next;
        link_remove(l);
    }
    for (struct peer_conn *c = t->conns; c != NULL; c = c->next) {
        conn_close(c);
    }
    finish_closing(t);
}

void transport_connect(struct transport *t, const char *address)
{
    ASSERT(strlen(address) <= ADDRESS_BYTES_MAX);
    if (t->closing || link_find(t, address) != NULL) {
        return;
    }
    struct link *l = mem_must_alloc(sizeof *l);
    memset(l, 0, sizeof *l);
    l->t = t;
    size_t bytes = strlen(address) + 1;
    l->address = mem_must_alloc(bytes);
    memcpy(l->address, address, bytes);
    l->retry_delay_ms = LINK_RETRY_MIN_MS;
    l->retry = t->env->ops->timer_new(t->env, link_dial, l);
    LIST_PUSH(&t->links, l);
    t->env->ops->timer_start(l->retry, 0);
}

void transport_disconnect(struct transport *t, const char *address)
{
    struct link *l = link_find(t, address);
    if (l != NULL) {
        link_remove(l);
    }
}

bool transport_is_up(const struct transport *t, const char *address)
{
    const struct link *l = link_find(t, address);
    return l != NULL && l->up;
}

size_t transport_queued(const struct transport *t, const char *address)
{
    const struct link *l = link_find(t, address);
    return l != NULL && l->conn != NULL ? t->env->ops->stream_queued(l->conn->stream) : 0;
}

bool transport_send(struct transport *t, const char *address, enum transport_channel ch,
                    struct buf *b)
{
    const struct link *l = link_find(t, address);
    if (l == NULL || !l->up || b->len > FRAME_BYTES_MAX ||
        t->env->ops->stream_queued(l->conn->stream) > LINK_QUEUE_BYTES_MAX) {
        buf_free(b);
        return false;
    }
    return conn_send(l->conn, ch, b);
}

void transport_push(struct transport *t, const char *address)
{
    const struct link *l = link_find(t, address);
    if (l != NULL && l->up) {
        t->env->ops->stream_push(l->conn->stream);
    }
}

uint64_t transport_receiving_ms(const struct transport *t, const char *address)
{
    for (const struct peer_conn *c = t->conns; c != NULL; c = c->next) {
        if (!c->dialer && c->state == CONN_UP && c->in.len > 0 &&
            strcmp(c->peer.address, address) == 0) {
            return c->last_received_ms;
        }
    }
    return 0;
}

void transport_accept(struct transport *t, struct env_stream *stream)
{
    if (t->closing) {
        t->env->ops->stream_close(stream);
        return;
    }
    unsigned handshakes = 0;
    struct peer_conn *oldest = NULL;
    for (struct peer_conn *c = t->conns; c != NULL; c = c->next) {
        if (!c->dialer && c->state != CONN_UP && c->state != CONN_CLOSED) {
            handshakes++;
            oldest = c; /* The list is ordered newest first, so the last match is the oldest. */
        }
    }
    if (handshakes >= HANDSHAKES_MAX) {
        conn_close(oldest);
    }
    struct peer_conn *c = conn_new(&t->shared, &hooks, t, stream, /*dialer=*/false);
    if (c != NULL) {
        LIST_PUSH(&t->conns, c);
        conn_start(c);
    }
}
