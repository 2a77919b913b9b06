/* Decodes the frames that peers send on CHANNEL_CLUSTER, and calls their handlers. Most kinds of
 * frame consist of one to three 64-bit numbers. The handlers for those kinds are listed in the
 * table number_frames. */
#define LOG_MODULE "cluster"

#include "cluster/loop/loop_state.h"

#include "base/log.h"
#include "cluster/core/core.h"
#include "cluster/core/peers.h"
#include "cluster/health/health.h"
#include "cluster/log/cluster_log.h"
#include "cluster/members/members.h"
#include "cluster/raft/driver.h"
#include "cluster/reads/reads.h"
#include "cluster/snapshot/cluster_snapshot.h"

struct number_frame {
    uint8_t kind;
    bool members_only;
    /* The handlers for frames of one, two or three integers. Exactly one of them is set. */
    void (*one)(struct cluster *c, struct cluster_peer *p, uint64_t a);
    void (*two)(struct cluster *c, struct cluster_peer *p, uint64_t a, uint64_t b);
    void (*three)(struct cluster *c, struct cluster_peer *p, uint64_t a, uint64_t b, uint64_t d);
};

static const struct number_frame number_frames[] = {
    { WIRE_PROMISE_REQUEST, false, .one = bootstrap_on_promise_request },
    { WIRE_PROMISE, false, .one = bootstrap_on_promise },
    { WIRE_CLOCK, false, .one = clock_on_sample },
    { WIRE_INDEX_REQUEST, false, .one = read_index_on_request },
    { WIRE_LEADING, true, .one = busy_leader_on_frame },
    { WIRE_PING, true, .one = vitals_on_ping },
    { WIRE_PONG, true, .one = vitals_on_pong },
    { WIRE_ROUND, true, .two = reads_on_round },
    { WIRE_ECHO, true, .two = reads_on_echo },
    { WIRE_COMMIT, true, .two = commit_on_notice },
    { WIRE_DIGEST_REQUEST, true, .two = digest_on_request },
    { WIRE_DIGEST, true, .two = digest_on_response },
    { WIRE_INDEX, true, .two = read_index_on_response },
    { WIRE_READ_REQUEST, true, .two = follower_read_on_request },
    { WIRE_READ, true, .three = follower_read_on_response },
    { WIRE_REMOVED, false, .two = removed_on_notice },
    { WIRE_MEMBERSHIP, false, .two = sole_voter_on_frame },
    { WIRE_SNAP_ACK, false, .three = snapshot_send_ack },
};

/* Decodes a frame whose fields are one to three 64-bit integers, and calls the frame's handler.
 * Returns false if the frame is malformed. Also returns false if this kind of frame is restricted
 * to cluster members and the sender `p` is not a member. */
static bool deliver_numbers(struct cluster *c, struct cluster_peer *p, const struct number_frame *f,
                            struct reader *r)
{
    uint64_t w[3];
    if (f->members_only && !p->member) {
        return false;
    }
    if (f->one != NULL && wire_get_words(r, 1, w)) {
        f->one(c, p, w[0]);
    } else if (f->two != NULL && wire_get_words(r, 2, w)) {
        f->two(c, p, w[0], w[1]);
    } else if (f->three != NULL && wire_get_words(r, 3, w)) {
        f->three(c, p, w[0], w[1], w[2]);
    } else {
        return false;
    }
    return true;
}

/* Decodes a frame whose fields are not all 64-bit numbers, and calls its handler. Returns false if
 * the frame is unknown or cannot be decoded. */
static bool deliver_structured(struct cluster *c, struct cluster_peer *p, uint8_t kind,
                               struct reader *r)
{
    struct wire_hello hello;
    struct wire_snapshot snapshot;
    struct wire_change change;
    struct wire_change_state state;
    switch (kind) {
    case WIRE_CONFIG: bootstrap_on_config(c, p, r); return true;
    case WIRE_SNAP_CHUNK: snapshot_receive_chunk(c, p, r); return true;
    case WIRE_VITALS: vitals_on_frame(c, p, r); return true;
    case WIRE_HELLO:
        if (wire_get_hello(r, &hello) != 0) {
            return false;
        }
        bootstrap_on_hello(c, p, &hello);
        return true;
    case WIRE_SNAP_BEGIN:
        if (wire_get_snapshot(r, &snapshot) != 0) {
            return false;
        }
        snapshot_receive_begin(c, p, &snapshot);
        return true;
    case WIRE_CHANGE_REQUEST:
        if (wire_get_change(r, &change) != 0) {
            return false;
        }
        member_on_request(c, p, &change);
        return true;
    case WIRE_CHANGE_STATE:
        if (wire_get_change_state(r, &state) != 0) {
            return false;
        }
        member_on_state(c, p, &state);
        return true;
    default: return false;
    }
}

void frame_deliver(struct cluster *c, struct cluster_peer *p, const uint8_t *data, size_t len)
{
    /* Look up the frame's kind in number_frames. That table lists only the frames that consist of
     * 64-bit numbers, so table_row stays NULL for any other frame. */
    const struct number_frame *table_row = NULL;
    struct reader r;
    reader_init(&r, data, len);
    uint8_t kind = reader_u8(&r);
    for (size_t i = 0; i < sizeof number_frames / sizeof *number_frames; i++) {
        table_row = number_frames[i].kind == kind ? &number_frames[i] : table_row;
    }
    bool delivered = table_row != NULL ? deliver_numbers(c, p, table_row, &r)
                                       : deliver_structured(c, p, kind, &r);
    /* Log a dropped frame, unless it is WIRE_ROUND or WIRE_ECHO. A leader uses those two to confirm
     * that it still leads. A node whose outdated configuration lacks that leader would drop many
     * such frames and flood the log. */
    if (!delivered && !is_halted(c) && kind != WIRE_ROUND && kind != WIRE_ECHO) {
        log_debug("a frame of kind %u from %s was dropped", kind, p->address);
    }
}

/* The leader may have replaced another node at the same address, while the lagging node's
 * configuration still has the old ID. Accepting the frames is safe because none of them counts
 * toward a majority. */
bool frame_is_for_lagging_node(uint8_t kind)
{
    return kind == WIRE_HELLO || kind == WIRE_ROUND || kind == WIRE_SNAP_BEGIN ||
           kind == WIRE_SNAP_CHUNK || kind == WIRE_CHANGE_STATE || kind == WIRE_REMOVED ||
           kind == WIRE_MEMBERSHIP;
}
