/* Implements the handshake of a peer connection. transport_conn.c shows the sequence of messages,
 * and docs/internals/peer-protocol.md their format.
 *
 * All input here is unauthenticated. It is collected in a fixed buffer of HANDSHAKE_BYTES_MAX, each
 * message's length is checked before it is read, and a message that is not expected in the current
 * state closes the connection. */
#include <string.h>

#include "base/limits.h"
#include "raftio/transport/transport_conn_impl.h"

#define PROTOCOL_VERSION 1
/* Version, type and length. This header is the same in every protocol version. */
#define HEAD_BYTES       4

enum message_type { MESSAGE_HELLO = 1, MESSAGE_ANSWER, MESSAGE_PROOF, MESSAGE_REJECT };

static void put_head(struct buf *b, enum message_type type, size_t len)
{
    buf_put_u8(b, PROTOCOL_VERSION);
    buf_put_u8(b, (uint8_t)type);
    buf_put_u16(b, (uint16_t)len);
}

static void send_reject(struct peer_conn *c, enum conn_fault fault, const struct error *why)
{
    struct buf b = BUF_INIT;
    size_t len = strlen(why->message);
    len = len > 255 ? 255 : len;
    put_head(&b, MESSAGE_REJECT, 1 + len);
    buf_put_u8(&b, (uint8_t)fault);
    buf_put(&b, why->message, len);
    conn_write(c, &b);
    conn_linger(c, fault, why);
}

/* ---- Identity ---- */

/* Generates the connection's key pair and writes our nonce and identity to `out`. Returns the
 * length, or 0 on failure. */
static size_t put_identity(struct peer_conn *c, uint8_t *out)
{
    const struct conn_shared *s = c->shared;
    uint8_t nonce[NONCE_BYTES];
    s->env->ops->random(s->env, c->own_key, sizeof c->own_key);
    if (!crypto_public_key(c->own_key, nonce)) {
        return 0;
    }
    struct buf b = BUF_INIT;
    buf_put(&b, nonce, sizeof nonce);
    buf_put_u64(&b, s->cluster_id(s->arg));
    buf_put_u64(&b, s->node_id);
    buf_put_u32(&b, s->version);
    buf_put_u32(&b, s->feature_level);
    buf_put_u8(&b, (uint8_t)strlen(s->address));
    buf_put_str(&b, s->address);
    size_t len = b.failed ? 0 : b.len;
    if (len > 0) {
        memcpy(out, b.data, len);
    }
    buf_free(&b);
    return len;
}

static int peer_decode(const uint8_t *data, size_t len, struct transport_peer *peer)
{
    struct reader r;
    reader_init(&r, data, len);
    memset(peer, 0, sizeof *peer);
    (void)reader_raw(&r, NONCE_BYTES);
    peer->cluster_id = reader_u64(&r);
    peer->node_id = reader_u64(&r);
    peer->version = reader_u32(&r);
    peer->feature_level = reader_u32(&r);
    size_t address_len = reader_u8(&r);
    const uint8_t *address = reader_raw(&r, address_len);
    if (address == NULL || address_len == 0 || reader_left(&r) != 0 || peer->node_id == 0) {
        return ERR_CORRUPT;
    }
    for (size_t i = 0; i < address_len; i++) {
        if (address[i] <= 0x20 || address[i] >= 0x7f) {
            return ERR_CORRUPT;
        }
    }
    memcpy(peer->address, address, address_len);
    return 0;
}

/* Computes the HMAC of `label`, the handshake transcript and the extra data `more`. */
static bool derive(const struct peer_conn *c, const char *label, struct span more,
                   uint8_t out[PROOF_BYTES])
{
    struct span parts[3] = { span_make((const char *)c->hello, c->hello_len),
                             span_make((const char *)c->answer, c->answer_len), more };
    return crypto_derive(c->shared->key, label, parts, 3, out);
}

#define LABEL_ANSWER "acceptor's proof"
#define LABEL_PROOF  "dialer's proof"

/* Creates the cipher for the frames that the dialer or the acceptor sends. `agreed` is the X25519
 * shared secret, or NULL for an older peer, whose frames are only authenticated. Returns NULL on
 * failure. */
static struct seal *make_seal(const struct peer_conn *c, bool of_dialer, const struct span *agreed)
{
    uint8_t key[KEY_BYTES];
    static const char *const labels[2][2] = {
        { "frames of the acceptor", "frames of the dialer" },
        { "secret frames of the acceptor", "secret frames of the dialer" },
    };
    const char *label = labels[agreed != NULL][of_dialer];
    struct seal *s = NULL;
    if (derive(c, label, agreed != NULL ? *agreed : SPAN_EMPTY, key)) {
        s = seal_new(key, agreed != NULL ? SEAL_SECRET : SEAL_PLAIN);
    }
    crypto_wipe(key, sizeof key);
    return s;
}

/* Derives the frame keys for both directions once the peer is authenticated, and wipes the private
 * key. Returns false on failure. */
static bool make_seals(struct peer_conn *c)
{
    uint8_t agreed[KEY_BYTES] = { 0 };
    const struct span text = span_make((const char *)agreed, sizeof agreed);
    bool secret = c->shared->feature_level >= TRANSPORT_SECRET_LEVEL &&
                  c->peer.feature_level >= TRANSPORT_SECRET_LEVEL;
    const uint8_t *theirs = c->dialer ? c->answer : c->hello + TRANSPORT_MAGIC_BYTES + HEAD_BYTES;
    if (!secret || crypto_agree(c->own_key, theirs, agreed)) {
        c->seal_out = make_seal(c, c->dialer, secret ? &text : NULL);
        c->seal_in = make_seal(c, !c->dialer, secret ? &text : NULL);
    }
    crypto_wipe(agreed, sizeof agreed);
    crypto_wipe(c->own_key, sizeof c->own_key);
    return c->seal_out != NULL && c->seal_in != NULL;
}

static void fail_malformed(struct peer_conn *c)
{
    conn_fail(c, FAULT_BROKEN, ERR_CORRUPT, "malformed handshake (state %s)",
              conn_state_name(c->state));
}

/* ---- Handshake messages ---- */

void handshake_greet(struct peer_conn *c)
{
    uint8_t identity[GREETING_BYTES_MAX];
    size_t len = put_identity(c, identity);
    struct buf b = BUF_INIT;
    buf_put(&b, TRANSPORT_MAGIC, TRANSPORT_MAGIC_BYTES);
    put_head(&b, MESSAGE_HELLO, len);
    buf_put(&b, identity, len);
    if (len == 0) {
        buf_free(&b);
        conn_crypto_failed(c);
        return;
    }
    if (!b.failed) {
        memcpy(c->hello, b.data, b.len);
        c->hello_len = b.len;
    }
    conn_write(c, &b);
}

static void got_hello(struct peer_conn *c, const uint8_t *body, size_t len)
{
    if (peer_decode(body, len, &c->peer) != 0) {
        fail_malformed(c);
        return;
    }
    memcpy(c->hello, c->small, TRANSPORT_MAGIC_BYTES + HEAD_BYTES + len);
    c->hello_len = TRANSPORT_MAGIC_BYTES + HEAD_BYTES + len;
    c->answer_len = put_identity(c, c->answer);
    uint8_t proof[PROOF_BYTES];
    if (c->answer_len == 0 || !derive(c, LABEL_ANSWER, SPAN_EMPTY, proof)) {
        conn_crypto_failed(c);
        return;
    }
    struct buf b = BUF_INIT;
    put_head(&b, MESSAGE_ANSWER, c->answer_len + PROOF_BYTES);
    buf_put(&b, c->answer, c->answer_len);
    buf_put(&b, proof, PROOF_BYTES);
    conn_move(c, CONN_PROOF);
    conn_write(c, &b);
}

static void got_answer(struct peer_conn *c, const uint8_t *body, size_t len)
{
    if (len <= PROOF_BYTES || len - PROOF_BYTES > sizeof c->answer ||
        peer_decode(body, len - PROOF_BYTES, &c->peer) != 0) {
        fail_malformed(c);
        return;
    }
    c->answer_len = len - PROOF_BYTES;
    memcpy(c->answer, body, c->answer_len);
    uint8_t proof[PROOF_BYTES];
    if (!derive(c, LABEL_ANSWER, SPAN_EMPTY, proof)) {
        conn_crypto_failed(c);
        return;
    }
    struct error e;
    error_clear(&e);
    if (!crypto_equal(proof, body + c->answer_len, PROOF_BYTES)) {
        (void)error_set(&e, ERR_NOAUTH, "the two nodes have different secrets");
        error_hint(&e, "give both profiles the same secret");
        send_reject(c, FAULT_SECRET, &e);
        return;
    }
    if (!make_seals(c)) {
        conn_crypto_failed(c);
        return;
    }
    c->proved = true;
    int verdict = c->hooks->judge(c->arg, c, &e);
    if (conn_is_over(c)) {
        return;
    }
    struct buf more = BUF_INIT;
    buf_put_u8(&more, (uint8_t)verdict);
    buf_put(&more, e.message, verdict != 0 ? strlen(e.message) : 0);
    struct buf b = BUF_INIT;
    bool ok = !more.failed && derive(c, LABEL_PROOF, span_make((char *)more.data, more.len), proof);
    put_head(&b, MESSAGE_PROOF, PROOF_BYTES + more.len);
    buf_put(&b, proof, PROOF_BYTES);
    buf_put(&b, more.data, more.len);
    buf_free(&more);
    if (!ok) {
        buf_free(&b);
        conn_crypto_failed(c);
        return;
    }
    if (verdict == 0) {
        conn_move(c, CONN_VERDICT);
    }
    conn_write(c, &b);
    if (verdict != 0) {
        conn_linger(c, FAULT_REFUSED, &e);
    }
}

static void got_proof(struct peer_conn *c, const uint8_t *body, size_t len)
{
    uint8_t proof[PROOF_BYTES];
    if (len <= PROOF_BYTES) {
        fail_malformed(c);
        return;
    }
    struct span more = span_make((const char *)body + PROOF_BYTES, len - PROOF_BYTES);
    if (!derive(c, LABEL_PROOF, more, proof)) {
        conn_crypto_failed(c);
        return;
    }
    struct error e;
    error_clear(&e);
    if (!crypto_equal(proof, body, PROOF_BYTES)) {
        /* A real node with a different secret would have rejected our proof instead of sending a
         * wrong one. */
        conn_fail(c, FAULT_BROKEN, ERR_NOAUTH, "a wrong proof of the secret");
        return;
    }
    if (!make_seals(c)) {
        conn_crypto_failed(c);
        return;
    }
    c->proved = true;
    uint8_t verdict = body[PROOF_BYTES];
    if (verdict != 0) {
        (void)error_set(&e, verdict < ERR_COUNT_ ? verdict : ERR_INTERNAL, "%.*s",
                        (int)(more.len - 1), more.data + 1);
        conn_end(c, FAULT_REFUSED, true, &e);
        return;
    }
    if (c->hooks->judge(c->arg, c, &e) != 0) {
        conn_refuse(c, &e);
        return;
    }
    if (!conn_is_over(c)) {
        conn_control(c, CONTROL_WELCOME, NULL);
        if (!conn_is_over(c)) {
            conn_go_up(c);
        }
    }
}

static void got_reject(struct peer_conn *c, const uint8_t *body, size_t len)
{
    if (len < 1) {
        fail_malformed(c);
        return;
    }
    enum conn_fault fault = FAULT_BROKEN;
    if (body[0] == FAULT_VERSION || body[0] == FAULT_SECRET) {
        fault = (enum conn_fault)body[0];
    }
    struct error e;
    error_clear(&e);
    (void)error_set(&e, ERR_NOAUTH, "%.*s", (int)(len - 1), (const char *)body + 1);
    conn_end(c, fault, true, &e);
}

static void got_message(struct peer_conn *c, uint8_t type, const uint8_t *body, size_t len)
{
    bool ours = (type == MESSAGE_HELLO && c->state == CONN_GREETING) ||
                (type == MESSAGE_ANSWER && c->state == CONN_ANSWER) ||
                (type == MESSAGE_PROOF && c->state == CONN_PROOF) ||
                (type == MESSAGE_REJECT && c->state != CONN_GREETING);
    if (!ours) {
        fail_malformed(c);
        return;
    }
    switch ((enum message_type)type) {
    case MESSAGE_HELLO: got_hello(c, body, len); break;
    case MESSAGE_ANSWER: got_answer(c, body, len); break;
    case MESSAGE_PROOF: got_proof(c, body, len); break;
    case MESSAGE_REJECT: got_reject(c, body, len); break;
    }
}

size_t handshake_take(struct peer_conn *c, const uint8_t *bytes, size_t len)
{
    size_t magic = c->state == CONN_GREETING ? TRANSPORT_MAGIC_BYTES : 0;
    size_t head = magic + HEAD_BYTES;
    size_t used = 0;
    for (;;) {
        size_t want = head;
        if (c->small_len >= head) {
            size_t body = c->small[magic + 2] | (size_t)c->small[magic + 3] << 8;
            if (c->small[magic + 1] < MESSAGE_HELLO || c->small[magic + 1] > MESSAGE_REJECT) {
                /* The other side is not an Usher node. It may be a web server, for example. */
                fail_malformed(c);
                return len;
            }
            if (c->small[magic] != PROTOCOL_VERSION) {
                struct error e;
                error_clear(&e);
                (void)error_set(&e, ERR_CONFLICT, "peer protocol %u here, %u there",
                                PROTOCOL_VERSION, c->small[magic]);
                error_hint(&e, "run the same major version on every node");
                send_reject(c, FAULT_VERSION, &e);
                return len;
            }
            if (head + body > sizeof c->small || (magic > 0 && head + body > GREETING_BYTES_MAX)) {
                fail_malformed(c);
                return len;
            }
            want = head + body;
            if (c->small_len == want) {
                c->small_len = 0;
                got_message(c, c->small[magic + 1], c->small + head, body);
                return used;
            }
        }
        if (used == len) {
            return used;
        }
        size_t n = want - c->small_len;
        n = n < len - used ? n : len - used;
        memcpy(c->small + c->small_len, bytes + used, n);
        c->small_len += n;
        used += n;
        size_t seen = c->small_len < magic ? c->small_len : magic;
        if (memcmp(c->small, TRANSPORT_MAGIC, seen) != 0) {
            fail_malformed(c);
            return len;
        }
    }
}
