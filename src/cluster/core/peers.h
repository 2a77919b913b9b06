/* The other nodes: members, addresses of the profile's list while a cluster is founded, and
 * strangers, who have the secret and ask. */
#ifndef USHER_CLUSTER_PEERS_H
#define USHER_CLUSTER_PEERS_H

#include "cluster/core/state.h"

struct cluster_peer {
    struct cluster_peer *next;
    char address[ADDRESS_BYTES_MAX + 1];
    uint64_t node_id; /* 0 until known */
    bool up;          /* our link to it */
    bool listed, member;
    uint64_t heard_ms;                 /* mono: last frame of it; 0 never */
    uint32_t feature_level;            /* shown by our link to it */
    char refusal[ERROR_MESSAGE_BYTES]; /* why its link is down, "" when not refused */

    /* pacing.c */
    struct {
        struct raft_append_entries held; /* a range of the log; without entries: nothing */
        size_t held_bytes;
        uint64_t sent_ms, clients_until_ms; /* mono */
        uint64_t stored_turn;               /* `stored_turns` when it last made progress */
    } pace;
    /* commit_notice.c */
    uint64_t commit_told; /* the commit index that the last message to it has carried */
    /* clock.c */
    int64_t clock_base_ms; /* its wall clock minus our monotonic one */
    uint64_t clock_ms;     /* mono time of the sample; 0 none */
    /* linearizable_reads.c */
    uint64_t echoed; /* highest round echoed in the current term */
    /* quarantine.c */
    uint64_t claim_index, claim_digest; /* what it says its digest was before claim_index */
    /* founding.c */
    bool hello, hello_same, promised;
    uint8_t hello_state;
    uint64_t hello_cluster, hello_founder;
    /* snapshot_send.c */
    struct snapshot_sending *send;
    uint64_t install_index; /* of the snapshot libraft waits for it to have; 0 none (R7) */
    uint64_t send_again_ms, send_pause_ms; /* after a failure; 0 none (SS3) */
    struct log_limit refused_log;
    /* member_candidate.c */
    uint64_t wanted_ms; /* somebody wants to add it: mono time of the last asking */
    uint64_t hello_ms;  /* mono time of its last hello */
    uint64_t asked_ms;  /* of our last hello to it as a candidate */
    int down_code;      /* why its link is down, with the text; 0 while it is not known */
    char down[ERROR_MESSAGE_BYTES];
    uint64_t other_id, other_cluster; /* the node there that was refused; id 0: none */
    char other_address[ADDRESS_BYTES_MAX + 1];
    uint32_t version;
    uint64_t link_id; /* the node that our link has reached */
    /* member_removed.c */
    uint64_t told_ms;
    /* vitals.c */
    uint64_t rtt_us;
    unsigned unheard;   /* pings since the last answer, the link is up, the term began */
    uint64_t vitals_ms; /* mono time; 0 none */
    struct cluster_vitals vitals;
};

struct cluster_peer *peer_find(const struct cluster *c, const char *address); /* NULL: not known */
/* Finds it or makes a new one. NULL for this node's own address, for one that is too long, and
 * when memory is short. */
struct cluster_peer *peer_get(struct cluster *c, const char *address);
/* Sends a frame of CHANNEL_CLUSTER and takes its bytes. False: the link is down. */
bool peer_send(struct cluster *c, const struct cluster_peer *p, struct buf *b);
/* A voter other than this node, with a link to it. */
bool peer_is_live_voter(const struct cluster *c, const struct cluster_peer *p);

/* Marks and connects the members; after every change of the configuration. */
void peers_sync(struct cluster *c);
/* Drops those that only asked and are silent now. */
void peers_forget_strangers(struct cluster *c);
void peers_free(struct cluster *c);

/* In the newest configuration, committed or not. NULL: no member. Valid until it changes. */
const struct raft_server *member_by_id(const struct cluster *c, uint64_t node_id);
const struct raft_server *member_by_address(const struct cluster *c, const char *address);
unsigned voters_count(const struct cluster *c);
bool is_voter(const struct cluster *c, uint64_t node_id);

#endif
