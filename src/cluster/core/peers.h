/* Tracks the other nodes that this node knows. A peer is a member, a node that is listed in the
 * configuration file (during bootstrapping), or a stranger. A stranger is any other node that knows
 * the shared secret and has contacted this node. */
#ifndef USHER_CLUSTER_PEERS_H
#define USHER_CLUSTER_PEERS_H

#include "cluster/core/core.h"

struct cluster_peer {
    struct cluster_peer *next;
    char address[ADDRESS_BYTES_MAX + 1];
    uint64_t node_id; /* The peer's node ID, or 0 until it is known. */
    bool up;          /* The outgoing connection to the peer is established. */
    uint64_t link;    /* A number for that connection, which no other one of this node has had. */
    bool listed, member;
    uint64_t heard_ms;      /* Monotonic time of the last frame received, or 0 if none. */
    uint32_t feature_level; /* The feature level that the peer announced in the handshake. */
    bool is_full_program;   /* The handshake has shown that the peer is not usher-core. */
    char rejection[ERROR_MESSAGE_BYTES]; /* Why the connection was rejected, or "" if it was not. */

    /* pacing.c */
    struct {
        /* The log entries that are held back so that they can be sent to this peer as one message.
         * There are none if n_entries is 0. */
        struct raft_append_entries held;
        size_t held_bytes;
        /* sent_ms is when entries were last sent to this peer. Until clients_until_ms, new entries
         * are sent without delay, because the peer's clients are waiting for them. Both are
         * monotonic times. */
        uint64_t sent_ms, clients_until_ms;
        /* A sequence number for the peer's last acknowledgement of new entries, taken from
         * driver_state.progress_count. A lower value means an earlier acknowledgement. */
        uint64_t progress_rank;
        uint64_t last_sent; /* The log index at which the last AppendEntries to this peer ended. */
    } pace;
    /* commit_notice.c */
    uint64_t commit_sent; /* The commit index in the last message sent to the peer. */
    /* clock.c */
    int64_t clock_base_ms; /* The peer's wall clock minus this node's monotonic clock. */
    uint64_t clock_ms;     /* Monotonic time of the peer's last clock sample, or 0 if none. */
    /* linearizable_reads.c */
    /* The number of the last leadership check (WIRE_ROUND) that the peer has confirmed.
     * Linearizable reads wait for these checks. */
    uint64_t echoed;
    /* quarantine.c */
    /* The peer has reported that its state had the checksum reported_digest just before the log
     * entry at reported_index. */
    uint64_t reported_index, reported_digest;
    /* bootstrap.c */
    bool hello, hello_same_list, promised;
    uint8_t hello_state;
    uint64_t hello_cluster, hello_founder;
    /* snapshot_send.c */
    struct snapshot_sending *send;
    /* send_retry_ms is the earliest time to retry a failed snapshot transfer to this peer, and
     * send_pause_ms is the current delay between attempts. Both are 0 unless a transfer has failed
     * (invariant SS3 in snapshot_send.c). */
    uint64_t send_retry_ms, send_pause_ms;
    struct log_limit rejected_log;
    /* sole_voter.c */
    uint64_t needed_until_ms; /* Until this monotonic time, it is kept even as a stranger. */
    bool owes_membership; /* It can tell its membership, and has not done so on this connection. */
    bool has_told_membership; /* It has done so once, which only nodes of this cluster can. */
    /* member_candidate.c */
    /* Monotonic time of the last request to add this peer to the cluster. */
    uint64_t add_requested_ms;
    bool is_redialed;  /* That request has repeated a handshake that was rejected before. */
    uint64_t hello_ms; /* Monotonic time of the last hello received from the peer. */
    /* Monotonic time at which this node last asked the peer for a hello frame, to check whether the
     * peer can be added to the cluster. */
    uint64_t hello_requested_ms;
    /* The error code for why the connection is down, or 0 if unknown. `down` holds the message. */
    int down_code;
    char down[ERROR_MESSAGE_BYTES];
    /* If the last handshake with this address was rejected, these fields hold the node ID, cluster
     * ID and address that the other node announced. Otherwise, rejected_id is 0. */
    uint64_t rejected_id, rejected_cluster;
    char rejected_address[ADDRESS_BYTES_MAX + 1];
    uint32_t version;
    uint64_t link_id; /* ID of the node that the outgoing connection reached. */
    /* member_removed.c */
    uint64_t removal_notice_ms;
    /* vitals.c */
    uint64_t rtt_us;
    /* Number of pings sent since the peer last responded to one. A new connection or a new term
     * also resets the count. */
    unsigned missed_pings;
    uint64_t vitals_ms; /* Monotonic time of the peer's last status report, or 0 if none. */
    struct cluster_vitals vitals;
    /* links.c */
    unsigned unanswered; /* Like missed_pings, but a new term does not reset it. */
    bool link_worked;
    unsigned flaps;
    uint64_t flap_ms; /* Monotonic time of the last flap. */
};

/* Returns the peer with this address, or NULL if there is none. */
struct cluster_peer *peer_find(const struct cluster *c, const char *address);
/* Returns the peer with this address, and creates it if necessary. Returns NULL for this node's own
 * address, for an address that is too long, or if memory runs out. */
struct cluster_peer *peer_get(struct cluster *c, const char *address);
/* Sends a frame on CHANNEL_CLUSTER and frees `b`. Returns false if the peer is not connected. */
bool peer_send(struct cluster *c, const struct cluster_peer *p, struct buf *b);
/* Returns true if the peer is a connected voter other than this node. */
bool peer_is_live_voter(const struct cluster *c, const struct cluster_peer *p);

/* Marks the peers that are members and connects to them. Call this after every configuration
 * change. */
void peers_sync(struct cluster *c);
/* Frees the peers that are not members and have been silent for a while. */
void peers_drop_strangers(struct cluster *c);
void peers_free(struct cluster *c);

/* Returns the server with this ID in the newest Raft configuration, which may be uncommitted, or
 * NULL if there is no such server. member_by_address() searches by address instead. The pointer is
 * valid until the configuration changes. */
const struct raft_server *member_by_id(const struct cluster *c, uint64_t node_id);
const struct raft_server *member_by_address(const struct cluster *c, const char *address);
/* Returns the log index of that configuration. */
uint64_t newest_conf_index(const struct cluster *c);
unsigned voters_count(const struct cluster *c);
bool is_voter(const struct cluster *c, uint64_t node_id);

/* ---- Comparing wall clocks (clock.c) --------------------------------------------------------- */

/* Once per report interval, decides about a jump of the machine's clock, and sends this node's wall
 * clock time to all members. */
void clock_tick(struct cluster *c);
void clock_send(struct cluster *c, struct cluster_peer *p);
/* Stores the wall clock time that a peer has reported, as an offset from the local monotonic
 * clock. */
void clock_on_sample(struct cluster *c, struct cluster_peer *p, uint64_t wall_ms);

/* Returns the peer's current wall clock minus this node's, in ms. The peer must have sent a clock
 * sample. */
int64_t clock_offset(const struct cluster *c, const struct cluster_peer *p);
/* Compares this node's wall clock with the median of the voters' clocks. Sets *median_ms to the
 * median minus this node's clock, and sets *apart to true if they differ by more than
 * CLOCK_APART_MS. Returns ERR_NOTREADY in that case, and otherwise 0. If no majority of the voters
 * has recently reported its time, returns ERR_NOTREADY with *apart false and *median_ms
 * unchanged. */
int clock_agrees(const struct cluster *c, bool *apart, int64_t *median_ms);
#define CLOCK_APART_MS 10000 /* Clocks that differ by more do not agree. */
/* Returns whether the clock of a peer, or this node's if `p` is NULL, is known to differ from the
 * median of the voters' clocks by more than that. */
bool clock_is_wrong(const struct cluster *c, const struct cluster_peer *p);

#endif
