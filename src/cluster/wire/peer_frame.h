/* Encodes and decodes the frames of CHANNEL_CLUSTER, which carries the cluster's own messages as
 * opposed to libraft's. A frame starts with a kind byte, followed by little-endian fields. See
 * docs/internals/peer-protocol.md. */
#ifndef USHER_CLUSTER_PEER_FRAME_H
#define USHER_CLUSTER_PEER_FRAME_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"
#include "base/limits.h"

enum wire_kind {
    WIRE_HELLO = 1, /* The sender's identity and state, for bootstrapping and joining. */
    /* The sender is creating a cluster, and asks the receiver to agree to join that cluster. */
    WIRE_PROMISE_REQUEST = 2,
    /* The sender has agreed to join the receiver's new cluster, and has stored that durably. */
    WIRE_PROMISE = 3,
    WIRE_CONFIG = 4, /* The initial configuration, which is identical for all nodes. */
    WIRE_CLOCK = 5,  /* The sender's wall clock time. */
    /* Before a read, the leader asks a follower to confirm that the sender is still the leader. */
    WIRE_ROUND = 6,
    WIRE_ECHO = 7, /* The follower's confirmation of a WIRE_ROUND. */
    /* Carries the hash (digest) that the sender's state had just before a given log entry, and asks
     * for the receiver's digest at the same point. */
    WIRE_DIGEST_REQUEST = 8,
    WIRE_DIGEST = 9,      /* The hash of the sender's state, in response to WIRE_DIGEST_REQUEST. */
    WIRE_SNAP_BEGIN = 10, /* Announces a snapshot, which follows in chunks. */
    WIRE_SNAP_CHUNK = 11,
    WIRE_SNAP_ACK = 12,
    WIRE_COMMIT = 13, /* The leader's commit index. */
    /* Asks the leader to start a membership change, or to report the progress of that change. */
    WIRE_CHANGE_REQUEST = 14,
    WIRE_CHANGE_STATE = 15, /* The response to WIRE_CHANGE_REQUEST. */
    WIRE_VITALS = 17,       /* The sender's status report. */
    WIRE_PING = 18,         /* Carries a timestamp of the sender. */
    WIRE_PONG = 19,         /* The response to WIRE_PING. It repeats the timestamp. */
    WIRE_LEADING = 20,      /* The sender's event loop is busy. It still leads or follows. */
    /* The receiver is no longer a member. Carries the log index of the sender's Raft configuration,
     * and the sender's term. */
    WIRE_REMOVED = 16,
    /* Asks the leader for a log index that is at or after every write acknowledged so far. */
    WIRE_INDEX_REQUEST = 32,
    WIRE_INDEX = 33,        /* The response to WIRE_INDEX_REQUEST. */
    WIRE_READ_REQUEST = 34, /* A serial number and the sender's term (reads/follower_read.c). */
    WIRE_READ = 35,         /* That serial number, and the leader's commit index and time. */
    /* The log index of the sender's applied membership, and 1 if it asks for the receiver's. */
    WIRE_MEMBERSHIP = 36,
};

enum hello_state { HELLO_EMPTY, HELLO_PROMISED, HELLO_MEMBER };
enum hello_known {
    HELLO_STRANGER, /* The receiver is not a member of the sender's cluster. */
    /* The receiver is listed as a member of the sender's cluster, and should join. */
    HELLO_KNOWN,
    /* The receiver is a member, and the cluster's initial Raft configuration follows in the next
     * frame. */
    HELLO_CONFIG,
};

struct wire_hello {
    uint8_t state, known;
    bool want_reply; /* The receiver should reply with its own hello. */
    uint64_t cluster_id, founder_id;
    unsigned nodes_count;
    struct span nodes[CLUSTER_MEMBERS_MAX];
};

struct wire_snapshot {
    uint64_t transfer; /* A number that the sender chooses to identify this transfer. */
    uint64_t raft_term, index, term, bytes;
    struct span meta; /* Metadata in the format of snapshot_meta_put(). */
};

struct wire_change {
    uint64_t id, timeout_ms;
    uint8_t kind; /* An enum change_kind. */
    /* `force` removes a node even if no majority of the remaining voters is reachable. `cancel`
     * abandons the membership change, unless it has already finished. */
    bool force, cancel;
    struct span address, other;
};

struct wire_change_state {
    uint64_t id, match, last, sent, total;
    uint8_t stage, code; /* An enum change_stage and an enum error_code. */
    struct span text, hint;
};

enum snap_ack { SNAP_OK, SNAP_DONE, SNAP_FAILED };

/* Encodes a WIRE_HELLO message, including its type byte. */
void wire_put_hello(struct buf *b, const struct wire_hello *h);
/* Decodes a WIRE_HELLO message. The caller has already read the type byte. Returns 0 or
 * ERR_CORRUPT. */
int wire_get_hello(struct reader *r, struct wire_hello *h);
/* Encodes the message that starts a snapshot transfer, including its type byte. */
void wire_put_snapshot(struct buf *b, const struct wire_snapshot *s);
/* Decodes a WIRE_SNAP_BEGIN message. The caller has already read the type byte. Returns 0 or
 * ERR_CORRUPT. */
int wire_get_snapshot(struct reader *r, struct wire_snapshot *s);
/* Encodes a request for a membership change, including its type byte. */
void wire_put_change(struct buf *b, const struct wire_change *change);
/* Decodes a request for a membership change. The caller has already read the type byte. Returns 0
 * or ERR_CORRUPT. */
int wire_get_change(struct reader *r, struct wire_change *change);
/* Encodes a progress report on a membership change, including its type byte. */
void wire_put_change_state(struct buf *b, const struct wire_change_state *s);
/* Decodes a progress report on a membership change. The caller has already read the type byte.
 * Returns 0 or ERR_CORRUPT. */
int wire_get_change_state(struct reader *r, struct wire_change_state *s);
/* Encodes a frame that consists of its kind and `n` 64-bit words, at most three. */
void wire_put_words(struct buf *b, enum wire_kind kind, unsigned n, uint64_t w0, uint64_t w1,
                    uint64_t w2);
/* Reads `n` 64-bit words into `w`. Returns false unless they are exactly the rest of the frame. */
bool wire_get_words(struct reader *r, unsigned n, uint64_t *w);

#endif
