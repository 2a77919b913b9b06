/* One connection to a peer, on the dialing or the accepting side.
 *
 * A connection authenticates the peer and carries frames. transport.c owns the connections and
 * decides which peers are admitted. The wire format is in docs/internals/peer-protocol.md. */
#ifndef USHER_RAFTIO_TRANSPORT_CONN_H
#define USHER_RAFTIO_TRANSPORT_CONN_H

#include "base/limits.h"
#include "raftio/transport/transport.h"
#include "raftio/transport/transport_crypto.h"

/* The states of a connection. The dialer opened the connection, and the acceptor accepted it.
 *
 *   State     Side      Waits for                Meaning
 *   ANSWER    dialer    the acceptor's greeting  Our greeting is sent; the peer is unknown.
 *   VERDICT   dialer    a welcome or rejection   The acceptor knows the secret.
 *   GREETING  acceptor  the dialer's greeting    Nothing is sent; the peer is unknown.
 *   PROOF     acceptor  the dialer's proof       Our proof is sent; the peer is unverified.
 *   UP        both      frames                   Both sides are authenticated and admitted.
 *   LINGER    both      the peer to close        A rejection is sent; input is ignored.
 *   CLOSED    both      the stream to close      Only the `gone` hook is still to come. */
#define CONN_STATES(X)                                                                             \
    X(ANSWER)                                                                                      \
    X(VERDICT)                                                                                     \
    X(GREETING)                                                                                    \
    X(PROOF)                                                                                       \
    X(UP)                                                                                          \
    X(LINGER)                                                                                      \
    X(CLOSED)
enum conn_state {
#define X(name) CONN_##name,
    CONN_STATES(X)
#undef X
};

/* The reason why a connection closed. It determines the log level and the reconnect delay. */
enum conn_fault {
    FAULT_LOST,     /* The network failed or the peer closed the connection. */
    FAULT_TIMEOUT,  /* A timeout expired. */
    FAULT_PROTOCOL, /* The peer violated the protocol, for example with a bad length or MAC. */
    FAULT_VERSION,  /* The peer uses a different protocol version. */
    FAULT_SECRET,   /* The peer has a different secret. */
    FAULT_REJECTED, /* Authentication succeeded, but one node then rejected the other. */
};

struct peer_conn;

struct conn_hooks {
    /* Decides whether to accept a peer that has proved that it knows the cluster secret. If the
     * peer was not in a cluster (cluster ID 0), this hook is called again when the peer joins a
     * cluster. Returns 0, or an error that is sent to the peer. */
    int (*admit)(void *arg, struct peer_conn *c, struct error *e);
    void (*up)(void *arg, struct peer_conn *c);
    void (*frame)(void *arg, struct peer_conn *c, enum transport_channel ch, const uint8_t *data,
                  size_t len);
    /* Reports that the connection is down. It is called exactly once, unless conn_close() was
     * called first. If `from_peer` is true, the peer sent the reason, which can be trusted only if
     * c->authenticated. */
    void (*down)(void *arg, struct peer_conn *c, enum conn_fault fault, bool from_peer,
                 const struct error *why);
    /* Called last of all hooks, when the stream has closed. The connection is freed when this hook
     * returns. */
    void (*gone)(void *arg, struct peer_conn *c);
};

/* State shared by all connections of one transport. */
struct conn_shared {
    struct env *env;
    /* The keys derived from the two cluster secrets. A node authenticates itself with keys[0], and
     * accepts either key from peers. If there is only one secret, the two keys are equal. */
    uint8_t keys[SECRETS_MAX][KEY_BYTES];
    uint64_t node_id;
    uint32_t version, feature_level;
    char address[256];
    uint64_t (*cluster_id)(void *arg);
    void *arg;
};

/* Maximum size of a greeting, the handshake message in which a node identifies itself. The sum
 * lists its parts in order: magic bytes plus header, nonce, cluster ID, node ID, version, feature
 * level, address length and address. */
#define GREETING_BYTES_MAX  (12 + NONCE_BYTES + 8 + 8 + 4 + 4 + 1 + 255)
/* Maximum size of a handshake message. This limit must be large enough for the two longest
 * messages: MESSAGE_ANSWER, and a MESSAGE_PROOF that includes the reason for rejecting the peer. */
#define HANDSHAKE_BYTES_MAX 1024

struct peer_conn {
    const struct conn_shared *shared;
    const struct conn_hooks *hooks;
    void *arg; /* Argument for the hooks. */
    /* The outgoing link that this connection serves, or NULL. Only transport.c uses this field. */
    void *link;
    struct env_stream *stream;
    enum conn_state state;
    /* `dialer` is true if this node opened the connection. `authenticated` is set once the peer has
     * proved that it knows the cluster secret. */
    bool dialer, authenticated;
    struct transport_peer peer;
    /* When the connection was opened, and when it entered its current state. */
    uint64_t opened_ms, state_since_ms;
    uint64_t up_ms, last_received_ms, last_sent_ms;
    /* The greetings in which the two nodes identified themselves, exactly as they were sent.
     * `hello` is from the node that opened the connection, and `answer` is from the other node. */
    uint8_t hello[GREETING_BYTES_MAX], answer[GREETING_BYTES_MAX];
    size_t hello_len, answer_len;
    uint8_t private_key[KEY_BYTES]; /* Ephemeral X25519 private key. Its public key is our nonce. */
    /* This node last authenticated itself with `own_key`, and the peer with `peer_key`. Each key is
     * derived from a cluster secret. The handshake sets both to the key used by the node that
     * accepted the connection. They can differ later, while the secret is being changed. */
    uint8_t own_key[KEY_BYTES], peer_key[KEY_BYTES];
    /* The part of the next handshake message that has been received so far. */
    uint8_t handshake_in[HANDSHAKE_BYTES_MAX];
    size_t handshake_in_len;
    /* State for sending and receiving frames. */
    struct frame_cipher *cipher_out, *cipher_in;
    struct buf in; /* The incomplete incoming frame. */
    /* Scratch buffer for decrypting a frame that arrived in one read. */
    struct buf text;
    uint64_t in_since_ms;          /* When the incomplete frame in `in` began to arrive. */
    struct peer_conn *prev, *next; /* Links in the transport's list of connections. */
};

/* Creates a connection that owns `stream`. `dialer` is true if this node opened the stream. If
 * memory runs out, it closes the stream and returns NULL. */
struct peer_conn *conn_new(const struct conn_shared *shared, const struct conn_hooks *hooks,
                           void *arg, struct env_stream *stream, bool dialer);
/* Starts reading the stream. If this node opened the connection, it also sends the first handshake
 * message. Call this function once, right after conn_new(). */
void conn_start(struct peer_conn *c);
/* Queues a frame, taking over b's memory. Returns false if the connection is not UP, the frame is
 * too large, or memory runs out. */
bool conn_send(struct peer_conn *c, enum transport_channel ch, struct buf *b);
/* Closes the connection without reporting a failure through the `down` callback. The `gone`
 * callback is still called later, when the stream has closed. */
void conn_close(struct peer_conn *c);
/* Sends the peer the reason for rejecting it and calls the `down` hook. The peer must already be
 * authenticated. */
void conn_reject(struct peer_conn *c, const struct error *why);
/* Checks timeouts and sends keep-alives. The owner calls it periodically. */
void conn_tick(struct peer_conn *c, uint64_t now_ms);

const char *conn_state_name(enum conn_state s);

/* ---- Shared by transport_conn.c and transport_handshake.c ---- */

enum control_type { CONTROL_KEEP = 1, CONTROL_WELCOME, CONTROL_REFUSE, CONTROL_PROOF };

uint64_t conn_now_ms(const struct peer_conn *c);
/* Changes the connection's state and records the time. Asserts that the transition is allowed. */
void conn_set_state(struct peer_conn *c, enum conn_state to);
/* Returns true if the connection is closed or is about to be closed. */
bool conn_is_closing(const struct peer_conn *c);
/* Closes the connection and reports why through the `down` hook, unless it is already closing.
 * `from_peer` is true if the peer sent the reason. */
void conn_end(struct peer_conn *c, enum conn_fault fault, bool from_peer, const struct error *why);
void conn_fail(struct peer_conn *c, enum conn_fault fault, int code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
void conn_out_of_memory(struct peer_conn *c); /* Fails the connection with ERR_NOMEM. */
void conn_crypto_failed(struct peer_conn *c);
/* Calls the `down` hook after a rejection has been sent, and waits for the peer to close the
 * connection, for at most LINGER_MS. Closing it ourselves could send a TCP reset that discards the
 * rejection. */
void conn_linger(struct peer_conn *c, enum conn_fault fault, const struct error *why);
/* Sends the bytes of `b` unchanged and takes over its memory. If b->failed is set, the buffer is
 * incomplete, and the connection is closed with an error instead. */
void conn_write(struct peer_conn *c, struct buf *b);
/* Sends a control frame. If `why` is not NULL, the frame includes that error. */
void conn_send_control(struct peer_conn *c, enum control_type type, const struct error *why);
/* Sends a control frame after this node's cluster secret has changed. `proof` shows the peer that
 * this node knows the new secret. */
void conn_send_proof(struct peer_conn *c, const uint8_t proof[PROOF_BYTES]);
/* Marks the connection as established after the handshake, and calls the `up` hook. */
void conn_set_up(struct peer_conn *c);

/* ---- The handshake (transport_handshake.c) ---- */

/* Starts the handshake on an outgoing connection by sending the HELLO message. A copy is kept in
 * c->hello, because the message is an input to the HMACs with which both nodes prove that they know
 * the cluster secret. */
void handshake_greet(struct peer_conn *c);
/* Updates an established connection after this node's two cluster secrets have changed. Closes the
 * connection if the peer uses neither of them. Otherwise, if this node now authenticates itself
 * with a different secret and the peer supports switching, sends the peer a proof of that secret. A
 * node accepts up to two secrets, and authenticates itself with the first. */
void handshake_renew(struct peer_conn *c);
/* Handles the proof that a peer sends on an established connection when it switches to a new
 * cluster secret. */
void handshake_on_new_proof(struct peer_conn *c, const uint8_t proof[PROOF_BYTES]);
/* Buffers input until one handshake message is complete, and then handles that message. Returns the
 * number of bytes consumed. Invalid input ends the connection. */
size_t handshake_feed(struct peer_conn *c, const uint8_t *bytes, size_t len);

#endif
