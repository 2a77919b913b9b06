/* The transport carries authenticated, ordered frames between nodes.
 *
 * Each node dials every peer that it sends to. A link therefore carries frames in one direction,
 * and responses arrive on the peer's own link. In the handshake, both sides prove that they know
 * the cluster secret with an HMAC-SHA-256 over fresh nonces, the protocol version, the cluster IDs,
 * the node IDs and the addresses. Each frame is then encrypted and authenticated with a
 * per-connection key and its sequence number, so a replayed, reordered or modified frame closes the
 * connection. Without a secret, the same protocol runs with an empty one (on loopback only).
 *
 * While the cluster secret is being changed, a node has two secrets. It authenticates itself with
 * the first, and accepts peers that use either. When its first secret changes, it authenticates
 * again on its open connections, so that they stay open after the old secret is dropped.
 *
 * No frame is delivered before the handshake is complete. A node that is still bootstrapping or
 * joining uses cluster ID 0. The `admit` callback decides which peers are accepted.
 *
 * Both sides reject frames larger than FRAME_BYTES_MAX. A frame that is sent while its link is down
 * is dropped. The senders (Raft and the request service) do their own retries. Links reconnect with
 * exponential backoff and jitter (20 ms to 1 s). */
#ifndef USHER_RAFTIO_TRANSPORT_H
#define USHER_RAFTIO_TRANSPORT_H

#include "base/buf.h"
#include "base/env.h"
#include "base/error.h"

struct transport;

/* The first bytes of every peer connection. The listener uses them to detect the protocol. */
#define TRANSPORT_MAGIC       "\0USHER1\n"
#define TRANSPORT_MAGIC_BYTES 8

struct transport_peer {
    uint64_t node_id, cluster_id;
    char address[256]; /* The peer's advertised address, authenticated by the handshake. */
    uint32_t version;  /* The peer's Usher version, for rolling upgrades. */
    uint32_t feature_level;
};

/* Each frame is tagged with a channel, so that several modules can share one link between two
 * nodes. The transport does not interpret the contents of a frame. */
enum transport_channel {
    CHANNEL_RAFT = 1,    /* Raft messages. */
    CHANNEL_CLUSTER = 2, /* Bootstrap, leadership checks, clocks, digests and snapshot chunks. */
    CHANNEL_SERVICE = 3, /* Forwarded requests and their responses. */
};

struct transport_options {
    struct span secret;        /* The cluster secret, which may be empty. */
    struct span second_secret; /* A second secret that is accepted from peers, or empty. */
    uint64_t node_id;
    const char *address; /* This node's advertised address. */
    uint32_t version, feature_level;
    /* Returns this node's current cluster ID, or 0 if it is not in a cluster. */
    uint64_t (*cluster_id)(void *arg);
    /* Decides whether to accept a peer that has proved that it knows the cluster secret. Both ends
     * of a connection call this function. Returns 0 to accept the peer. Otherwise, the error text
     * is sent to the peer, which logs it once. */
    int (*admit)(void *arg, const struct transport_peer *peer, struct error *e);
    /* Delivers a complete, authenticated frame. The data is valid only during the call. */
    void (*frame)(void *arg, const struct transport_peer *peer, enum transport_channel ch,
                  const uint8_t *data, size_t len);
    /* Reports that the outgoing link to `address` came up, or went down for the reason `why`. */
    void (*link)(void *arg, const char *address, bool up, const struct transport_peer *peer,
                 const struct error *why);
    void *arg;
};

int transport_new(struct env *env, const struct transport_options *o, struct transport **out,
                  struct error *e);
/* Changes the version that the node announces, and then closes all connections, so that both ends
 * decide again whether to admit each other. The same version changes nothing. */
void transport_set_version(struct transport *t, uint32_t version);
/* Replaces the two cluster secrets, and closes the connections of peers that authenticated with
 * neither of the new ones. Returns 0, or ERR_INTERNAL without changing anything if libcrypto fails.
 * If `second` is empty, both keys come from `first`. */
int transport_set_secrets(struct transport *t, struct span first, struct span second,
                          struct error *e);
/* Returns a nonzero fingerprint of the secret, or 0 if libcrypto fails. Authenticated peers compare
 * fingerprints to check that they have the same secret. Never show a fingerprint to clients,
 * because they could use it to brute-force the secret offline. */
uint64_t transport_secret_id(struct span secret);
/* Closes all links and connections. Later, from the event loop, the transport is freed and `cb` is
 * called. */
void transport_close(struct transport *t, void (*cb)(void *arg), void *arg);

/* transport_connect() opens a link to `address`, and reconnects automatically whenever the
 * connection is lost. transport_disconnect() closes the link. Both functions are idempotent.
 * transport_connect() does nothing if the transport is closing. */
void transport_connect(struct transport *t, const char *address);
void transport_disconnect(struct transport *t, const char *address);
bool transport_is_up(const struct transport *t, const char *address);
/* Queues a frame, taking over b's memory and leaving b empty. Drops the frame and returns false if
 * the frame is too large, or if the link is down or has more than 64 MiB queued. */
bool transport_send(struct transport *t, const char *address, enum transport_channel ch,
                    struct buf *b);
/* Sends the frames queued for `address` immediately, instead of at the end of the event loop
 * iteration. */
void transport_push(struct transport *t, const char *address);
/* Returns the number of bytes waiting to be sent to `address`, or 0 if there is no connection. */
size_t transport_queued(const struct transport *t, const char *address);
/* Returns the monotonic time at which the latest bytes of an incomplete frame arrived from
 * `address`, or 0 if no frame is incomplete. */
uint64_t transport_receiving_ms(const struct transport *t, const char *address);
/* Takes over an accepted connection whose first bytes, still unread, are TRANSPORT_MAGIC. If too
 * many handshakes are in progress, the connection with the oldest one is closed. If the transport
 * is closing, `stream` is closed instead. */
void transport_accept(struct transport *t, struct env_stream *stream);

#endif
