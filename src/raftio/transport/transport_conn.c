/* Implements one peer connection: its state machine and its frames. The states are listed in
 * transport_conn.h.
 *
 *   dialer                                    acceptor
 *   HELLO  nonce, identity            ->
 *                                     <-      ANSWER  nonce, identity, proof
 *   PROOF  proof, admit or reject     ->
 *                                     <-      frame: WELCOME, or REFUSE with the reason
 *   frames                            ->
 *                                     <-      frames: KEEP
 *
 * The dialer is the side that opened the connection. The acceptor sends its proof first, so a
 * dialer never sends a proof to an unauthenticated peer. A proof is an HMAC, with the cluster's
 * key, over the contents of HELLO and ANSWER: nonces, versions, cluster IDs, node IDs, addresses
 * and feature levels. Each side also includes a label for its role, so a proof cannot be sent back
 * to its author as a reply. Fresh nonces prevent replay. One frame key per direction is derived
 * from the same data.
 *
 * Each nonce is also an X25519 public key, and frames are encrypted with the shared secret.
 *
 * A problem before authentication is reported with a short REJECT message, which is unauthenticated
 * and only used for logging. After authentication, it is reported with an authenticated REFUSE
 * frame. A bad length, a bad MAC or a timeout closes the connection immediately.
 *
 * Invariants
 *   1 No frame reaches the `frame` hook before both sides have proved that they know the secret.
 *   2 Until then, a connection uses at most sizeof(struct peer_conn) bytes of memory.
 *   3 A frame is delivered only if its MAC is valid for its position in the sequence.
 *   4 The memory for a frame grows with the bytes received, not with its length field.
 *   5 The state changes only as the `allowed` table permits. */
#include "raftio/transport/transport_conn.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "raftio/stages.h"
#include "raftio/transport/transport_conn.h"

/* Size of a frame's header, which holds the length, the channel and the cluster ID. */
#define FRAME_HEAD_BYTES  13
#define LINGER_MS         1000
/* Frames up to this size are copied into one buffer with their header. Larger frames are sent from
 * the caller's buffer. */
#define SMALL_FRAME_BYTES 4096
/* The receive buffer is freed after a frame that has grown it beyond this size. */
#define KEEP_BUFFER_BYTES (1024 * 1024)

#define CHANNEL_CONTROL 0

#define BIT(s) (1u << CONN_##s)
/* For each state, the states that may follow it, as a bit mask. */
static const unsigned allowed[] = {
    [CONN_ANSWER] = BIT(VERDICT) | BIT(LINGER) | BIT(CLOSED),
    [CONN_VERDICT] = BIT(UP) | BIT(LINGER) | BIT(CLOSED),
    [CONN_GREETING] = BIT(PROOF) | BIT(LINGER) | BIT(CLOSED),
    [CONN_PROOF] = BIT(UP) | BIT(LINGER) | BIT(CLOSED),
    [CONN_UP] = BIT(LINGER) | BIT(CLOSED),
    [CONN_LINGER] = BIT(CLOSED),
    [CONN_CLOSED] = 0,
};

const char *conn_state_name(enum conn_state s)
{
    static const char *const names[] = {
#define X(name) #name,
        CONN_STATES(X)
#undef X
    };
    return names[s];
}

uint64_t conn_now_ms(const struct peer_conn *c)
{
    return c->shared->env->ops->mono_ms(c->shared->env);
}

void conn_set_state(struct peer_conn *c, enum conn_state to)
{
    /* allowed[state] has one bit for each state that may follow. */
    ASSERT((allowed[c->state] & (1u << to)) != 0);
    c->state = to;
    c->state_since_ms = conn_now_ms(c);
}

bool conn_is_closing(const struct peer_conn *c)
{
    return c->state == CONN_LINGER || c->state == CONN_CLOSED;
}

/* ---- Closing ---- */

void conn_close(struct peer_conn *c)
{
    if (c->state != CONN_CLOSED) {
        conn_set_state(c, CONN_CLOSED);
        c->shared->env->ops->stream_close(c->stream);
    }
}

void conn_end(struct peer_conn *c, enum conn_fault fault, bool from_peer, const struct error *why)
{
    if (!conn_is_closing(c)) {
        conn_close(c);
        c->hooks->down(c->arg, c, fault, from_peer, why);
    }
}

/* Closes the connection, and reports an error with this code and message through the `down`
 * hook. */
__attribute__((format(printf, 4, 5))) void conn_fail(struct peer_conn *c, enum conn_fault fault,
                                                     int code, const char *fmt, ...)
{
    struct error e;
    va_list args;
    va_start(args, fmt);
    error_clear(&e);
    (void)error_vset(&e, code, fmt, args);
    va_end(args);
    conn_end(c, fault, /*from_peer=*/false, &e);
}

void conn_out_of_memory(struct peer_conn *c)
{
    conn_fail(c, FAULT_LOST, ERR_NOMEM, "out of memory for the connection");
}

void conn_linger(struct peer_conn *c, enum conn_fault fault, const struct error *why)
{
    if (!conn_is_closing(c)) {
        conn_set_state(c, CONN_LINGER);
        buf_free(&c->in);
        c->hooks->down(c->arg, c, fault, /*from_peer=*/false, why);
    }
}

/* ---- Sending ---- */

void conn_write(struct peer_conn *c, struct buf *b)
{
    if (b->failed) {
        buf_free(b);
        conn_out_of_memory(c);
        return;
    }
    c->last_sent_ms = conn_now_ms(c);
    c->shared->env->ops->stream_write(c->stream, b);
}

void conn_crypto_failed(struct peer_conn *c)
{
    conn_fail(c, FAULT_LOST, ERR_INTERNAL, "libcrypto failed (out of memory?)");
}

/* Adds a header and a MAC to the payload in `b`, encrypts it if the connection uses encryption, and
 * queues the frame. It takes ownership of b's memory. Running out of memory closes the
 * connection. */
static void send_frame(struct peer_conn *c, uint8_t channel, struct buf *b)
{
    struct buf head = BUF_INIT;
    /* frame_cipher_seal() writes the (possibly encrypted) payload and its MAC to `out`. For a small
     * payload, `out` follows the header in `head`, so the frame is one buffer. A large payload is
     * processed in place in `b`, which is then sent as a second buffer. */
    bool small = b->len <= SMALL_FRAME_BYTES;
    size_t payload_and_mac_len = b->len + MAC_BYTES;
    (void)buf_reserve(&head, FRAME_HEAD_BYTES + (small ? payload_and_mac_len : 0));
    (void)buf_reserve(b, small ? 0 : MAC_BYTES);
    buf_put_u32(&head, (uint32_t)b->len);
    buf_put_u8(&head, channel);
    buf_put_u64(&head, c->shared->cluster_id(c->shared->arg));
    uint8_t *out = small ? head.data + head.len : b->data;
    if (head.failed || b->failed ||
        !frame_cipher_seal(c->cipher_out, buf_span(&head), b->data, b->len, out)) {
        buf_free(&head);
        buf_free(b);
        conn_out_of_memory(c);
        return;
    }
    if (small) { /* `head` holds the whole frame. */
        head.len = FRAME_HEAD_BYTES + payload_and_mac_len;
        buf_free(b);
        conn_write(c, &head);
    } else { /* `head` holds the header, and `b` holds the payload and the MAC. */
        b->len = payload_and_mac_len;
        conn_write(c, &head);
        conn_write(c, b);
    }
}

bool conn_send(struct peer_conn *c, enum transport_channel ch, struct buf *b)
{
    if (c->state != CONN_UP || b->failed || b->len > FRAME_BYTES_MAX) {
        buf_free(b);
        return false;
    }
    enum stage before = stage_enter(STAGE_SEND);
    send_frame(c, (uint8_t)ch, b);
    stage_leave(before);
    return c->state == CONN_UP; /* A failed send closes the connection. */
}

void conn_send_control(struct peer_conn *c, enum control_type type, const struct error *why)
{
    struct buf b = BUF_INIT;
    buf_put_u8(&b, (uint8_t)type);
    if (why != NULL) {
        buf_put_u8(&b, (uint8_t)why->code);
        buf_put_span(&b, span_of(why->message));
        buf_put_span(&b, span_of(why->hint));
    }
    send_frame(c, CHANNEL_CONTROL, &b);
}

void conn_send_proof(struct peer_conn *c, const uint8_t proof[PROOF_BYTES])
{
    struct buf b = BUF_INIT;
    buf_put_u8(&b, CONTROL_PROOF);
    buf_put(&b, proof, PROOF_BYTES);
    send_frame(c, CHANNEL_CONTROL, &b);
}

void conn_reject(struct peer_conn *c, const struct error *why)
{
    if (!conn_is_closing(c)) {
        conn_send_control(c, CONTROL_REFUSE, why);
        conn_linger(c, FAULT_REJECTED, why);
    }
}

void conn_set_up(struct peer_conn *c)
{
    conn_set_state(c, CONN_UP);
    c->up_ms = c->state_since_ms;
    c->hooks->up(c->arg, c);
}

/* ---- Receiving frames ---- */

/* Handles a control frame. CONTROL_KEEP is a keep-alive. CONTROL_WELCOME and CONTROL_REFUSE mean
 * that the peer has accepted or rejected this node. CONTROL_PROOF shows that the peer knows a new
 * cluster secret. A malformed or unexpected frame closes the connection. */
static void handle_control(struct peer_conn *c, const uint8_t *data, size_t len)
{
    struct reader r;
    reader_init(&r, data, len);
    uint8_t type = reader_u8(&r); /* The type is the first of the `len` bytes. */
    struct error e;
    error_clear(&e);
    if (type == CONTROL_KEEP && c->state == CONN_UP && len == 1) {
        return;
    }
    if (type == CONTROL_WELCOME && c->state == CONN_VERDICT && len == 1) {
        conn_set_up(c);
        return;
    }
    if (type == CONTROL_PROOF && c->state == CONN_UP && len == 1 + PROOF_BYTES) {
        handshake_on_new_proof(c, data + 1);
        return;
    }
    if (type == CONTROL_REFUSE) {
        uint8_t code = reader_u8(&r);
        struct span message = reader_bytes(&r);
        struct span hint = reader_bytes(&r);
        if (!r.failed && reader_left(&r) == 0) {
            /* An error code that this node does not know becomes ERR_INTERNAL. */
            (void)error_set(&e, code != 0 && code < ERR_COUNT_ ? code : ERR_INTERNAL, "%.*s",
                            SPAN_ARG(message));
            error_hint(&e, "%.*s", SPAN_ARG(hint));
            conn_end(c, FAULT_REJECTED, /*from_peer=*/true, &e);
            return;
        }
    }
    conn_fail(c, FAULT_PROTOCOL, ERR_CORRUPT, "unexpected control frame %u in state %s", type,
              conn_state_name(c->state));
}

/* Handles a frame whose cluster ID differs from the one recorded for the peer. If the recorded ID
 * is 0, the peer has just joined a cluster, and the `admit` hook decides again whether to accept
 * it. Otherwise the peer has switched clusters and is rejected. Returns true if the connection is
 * still open. */
static bool handle_cluster_change(struct peer_conn *c, uint64_t cluster_id)
{
    struct error e;
    error_clear(&e);
    int rv = 0;
    if (c->peer.cluster_id != 0) {
        rv = error_set(&e, ERR_CONFLICT, "%s changed from one cluster to another", c->peer.address);
    } else {
        c->peer.cluster_id = cluster_id;
        rv = c->hooks->admit(c->arg, c, &e);
    }
    if (rv != 0) {
        conn_reject(c, &e);
    }
    return !conn_is_closing(c);
}

/* Verifies and dispatches a complete frame. An encrypted body is decrypted into the buffer
 * `plaintext`, which may point into the frame itself. */
static void handle_frame(struct peer_conn *c, const uint8_t *frame, size_t body_len,
                         uint8_t *plaintext)
{
    const uint8_t *body =
        frame_cipher_open(c->cipher_in, span_make((const char *)frame, FRAME_HEAD_BYTES),
                          frame + FRAME_HEAD_BYTES, body_len, plaintext);
    if (body == NULL) {
        conn_fail(c, FAULT_PROTOCOL, ERR_CORRUPT,
                  "a frame failed authentication (modified or replayed)");
        return;
    }
    struct reader r;
    reader_init(&r, frame + 4, FRAME_HEAD_BYTES - 4); /* Skips the 4-byte length. */
    uint8_t channel = reader_u8(&r);
    uint64_t cluster_id = reader_u64(&r);
    /* Handle a rejection before checking the cluster ID, so that the peer's reason is reported. */
    if (channel == CHANNEL_CONTROL && body_len > 0 && body[0] == CONTROL_REFUSE) {
        handle_control(c, body, body_len);
        return;
    }
    if (cluster_id != c->peer.cluster_id && !handle_cluster_change(c, cluster_id)) {
        return;
    }
    if (channel == CHANNEL_CONTROL) {
        handle_control(c, body, body_len);
    } else if (channel > CHANNEL_SERVICE || c->dialer || c->state != CONN_UP) {
        /* Data frames need a known channel (CHANNEL_SERVICE is the highest) and an established
         * connection. Only the side that opened the connection may send them. */
        conn_fail(c, FAULT_PROTOCOL, ERR_CORRUPT, "unexpected frame on channel %u in state %s",
                  channel, conn_state_name(c->state));
    } else {
        c->hooks->frame(c->arg, c, (enum transport_channel)channel, body, body_len);
    }
}

/* Reads the body length from a frame header. If it exceeds the limit, closes the connection and
 * returns false. */
static bool frame_length(struct peer_conn *c, const uint8_t *head, size_t *len)
{
    struct reader r;
    reader_init(&r, head, 4);
    *len = reader_u32(&r);
    /* Large frames are allowed only on an established connection that the peer opened. Any other
     * connection receives only short control frames. */
    size_t max = c->state == CONN_UP && !c->dialer ? FRAME_BYTES_MAX : HANDSHAKE_BYTES_MAX;
    if (*len > max) {
        conn_fail(c, FAULT_PROTOCOL, ERR_TOOBIG, "a frame of %zu bytes exceeds the limit of %zu",
                  *len, max);
        return false;
    }
    return true;
}

/* Consumes input up to the end of one frame and returns the number of bytes used. A complete frame
 * is handled directly, and a partial one is collected in c->in. After an error, which closes the
 * connection, all input counts as used. */
static size_t feed_frame(struct peer_conn *c, const uint8_t *bytes, size_t len)
{
    size_t body_len;
    /* Fast path: nothing is buffered, and the input may hold a whole frame. */
    if (c->in.len == 0 && len >= FRAME_HEAD_BYTES) {
        if (!frame_length(c, bytes, &body_len)) {
            return len;
        }
        size_t frame_len = FRAME_HEAD_BYTES + body_len + MAC_BYTES;
        if (len >= frame_len) {
            buf_clear(&c->text);
            if (!buf_reserve(&c->text, body_len)) {
                conn_out_of_memory(c);
                return len;
            }
            handle_frame(c, bytes, body_len, c->text.data);
            return frame_len;
        }
    }
    /* Slow path: collect `want` bytes in c->in, first for the header and then for the frame. */
    size_t want = FRAME_HEAD_BYTES;
    if (c->in.len >= FRAME_HEAD_BYTES) {
        if (!frame_length(c, c->in.data, &body_len)) {
            return len;
        }
        want = FRAME_HEAD_BYTES + body_len + MAC_BYTES;
    }
    size_t used = want - c->in.len < len ? want - c->in.len : len;
    if (c->in.len == 0) {
        c->in_since_ms = c->last_received_ms;
    }
    buf_put(&c->in, bytes, used);
    if (c->in.failed) {
        conn_out_of_memory(c);
        return len;
    }
    /* Handle the frame if all of it has arrived, rather than just its header. */
    if (c->in.len == want && want > FRAME_HEAD_BYTES) {
        /* Detach the buffer, because the frame's handler may close the connection and free
         * c->in. */
        struct buf frame = c->in;
        buf_init(&c->in);
        handle_frame(c, frame.data, want - FRAME_HEAD_BYTES - MAC_BYTES,
                     frame.data + FRAME_HEAD_BYTES);
        /* Reuse a small buffer for the next frame. */
        if (frame.cap <= KEEP_BUFFER_BYTES && c->in.data == NULL && !conn_is_closing(c)) {
            c->in = frame;
            buf_clear(&c->in);
        } else {
            buf_free(&frame);
        }
    }
    return used;
}

/* ---- Stream callbacks and timeouts ---- */

/* Passes received bytes to the handshake or to the frame parser, according to the connection's
 * state. */
static void on_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct peer_conn *c = arg;
    enum stage before = stage_enter(STAGE_PARSE);
    c->last_received_ms = conn_now_ms(c);
    while (len > 0 && !conn_is_closing(c)) {
        /* CONN_VERDICT is not listed. In that last state of the handshake, the peer's acceptance or
         * rejection arrives as a normal frame. */
        bool in_handshake =
            c->state == CONN_ANSWER || c->state == CONN_GREETING || c->state == CONN_PROOF;
        size_t used = in_handshake ? handshake_feed(c, bytes, len) : feed_frame(c, bytes, len);
        bytes += used;
        len -= used;
    }
    stage_leave(before);
}

/* Frees a connection after its stream has closed, and reports the loss if it was unexpected. */
static void on_closed(void *arg, int status)
{
    struct peer_conn *c = arg;
    struct error e;
    error_clear(&e);
    if (!conn_is_closing(c)) {
        bool in_handshake = c->state != CONN_UP;
        conn_set_state(c, CONN_CLOSED);
        const char *closed_message =
            in_handshake ? "the other side closed the connection during the handshake"
                         : "the other side closed the connection";
        (void)error_set(&e, ERR_IO, "%s", status != 0 ? "the connection was lost" : closed_message);
        c->hooks->down(c->arg, c, FAULT_LOST, /*from_peer=*/false, &e);
    }
    c->hooks->gone(c->arg, c);
    frame_cipher_free(c->cipher_out);
    frame_cipher_free(c->cipher_in);
    crypto_wipe(c->private_key, sizeof c->private_key);
    buf_free(&c->in);
    buf_free(&c->text);
    mem_free(c);
}

/* Returns true if the incomplete incoming frame has taken too long or is arriving below the minimum
 * rate. */
static bool frame_is_overdue(const struct peer_conn *c, uint64_t now)
{
    /* Time since the first byte of the frame arrived. */
    uint64_t ms = now - c->in_since_ms;
    /* A frame is never overdue in its first LINK_PACE_MS. After that, it is overdue if
     * LINK_FRAME_MS has passed, or if its average transfer rate is below LINK_PACE_BYTES_PER_S. */
    return c->in.len > 0 && ms >= LINK_PACE_MS &&
           (ms >= LINK_FRAME_MS || c->in.len < ms * LINK_PACE_BYTES_PER_S / 1000);
}

void conn_tick(struct peer_conn *c, uint64_t now)
{
    switch (c->state) {
    case CONN_CLOSED: break;
    case CONN_LINGER:
        if (now - c->state_since_ms >= LINGER_MS) {
            conn_close(c);
        }
        break;
    case CONN_UP:
        if (now - c->last_received_ms >= LINK_SILENT_MS) {
            conn_fail(c, FAULT_TIMEOUT, ERR_IO, "nothing received for %d s", LINK_SILENT_MS / 1000);
        } else if (frame_is_overdue(c, now)) {
            conn_fail(c, FAULT_PROTOCOL, ERR_IO, "received only %zu bytes of a frame in %llu ms",
                      c->in.len, (unsigned long long)(now - c->in_since_ms));
        } else if (now - c->last_sent_ms >= LINK_KEEP_MS) {
            conn_send_control(c, CONTROL_KEEP, NULL);
        }
        /* Apply any change of the cluster secrets that happened while this connection was still in
         * its handshake. */
        handshake_renew(c);
        break;
    case CONN_ANSWER:
    case CONN_VERDICT:
    case CONN_GREETING:
    case CONN_PROOF:
        if (now - c->opened_ms >= HANDSHAKE_MS) {
            conn_fail(c, FAULT_TIMEOUT, ERR_IO, "no answer in the handshake for %d s",
                      HANDSHAKE_MS / 1000);
        }
        break;
    }
}

static const struct env_stream_events stream_events = { .data = on_data, .closed = on_closed };

struct peer_conn *conn_new(const struct conn_shared *shared, const struct conn_hooks *hooks,
                           void *arg, struct env_stream *stream, bool dialer)
{
    struct peer_conn *c = mem_zalloc(sizeof *c);
    if (c == NULL) {
        shared->env->ops->stream_close(stream);
        return NULL;
    }
    c->shared = shared;
    c->hooks = hooks;
    c->arg = arg;
    c->stream = stream;
    c->dialer = dialer;
    /* Each state is named after the message that the connection waits for. */
    c->state = dialer ? CONN_ANSWER : CONN_GREETING;
    c->opened_ms = c->state_since_ms = c->last_received_ms = c->last_sent_ms = conn_now_ms(c);
    return c;
}

void conn_start(struct peer_conn *c)
{
    c->shared->env->ops->stream_start(c->stream, &stream_events, c);
    if (c->dialer) {
        handshake_greet(c);
    }
}
