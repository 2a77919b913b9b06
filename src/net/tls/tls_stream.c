/* A TLS stream. Its owner reads and writes plaintext, and the underlying stream carries TLS
 * records.
 *
 *   HANDSHAKE --> DETECTING --> OPEN       plaintext is delivered to the owner's callbacks
 *       |             |  `----> REJECTED   an error was sent, and input is discarded
 *       `-------------+-------> closed
 *
 * OpenSSL does no I/O here. A custom BIO reads from `wire`, the bytes just received, and writes to
 * `encrypted`. That buffer is sent after every OpenSSL call, because any call can produce output
 * (such as an alert or a reply to a KeyUpdate). Input that arrives while the owner has paused the
 * stream waits in `unread`. Plaintext is encrypted only as fast as the underlying stream drains, so
 * a large response is neither stored twice nor encrypted all at once. Plaintext that OpenSSL does
 * not accept yet stays in `plaintext` and is retried when more input arrives.
 *
 * A full handshake takes about 0.2 ms. Handshakes are processed from a queue for up to
 * TLS_SHAKE_NS, and then the event loop gets time for other work. A flood of handshakes therefore
 * delays other handshakes, but not bookings.
 *
 * Any TLS error sends an alert and closes the stream with ERR_IO. A connection that closes without
 * close_notify is treated as truncated, not as a normal end of stream.
 *
 * Invariants:
 *   1 The list from `oldest` to `newest` holds every stream that is not OPEN, in arrival order.
 *   2 `wire` is empty outside process_input().
 *   3 After the underlying stream is closed, only the `closed` callback is called.
 *   4 tls_stream_queued() counts all of the owner's bytes that have not been sent yet. */
#include <openssl/err.h>

#include "base/assert.h"

#define LOG_MODULE "tls"
#include "net/tls/tls_room.h"

#define SWEEP_MS      1000
#define SHAKE_REST_MS 1
#define REPEAT_MS     10000
/* Maximum number of bytes that encryption adds to a record. */
#define RECORD_EXTRA  64

enum stream_phase { STREAM_SHAKING, STREAM_SILENT, STREAM_REFUSED, STREAM_OPEN };

struct tls_stream {
    struct tls_stream *prev, *next; /* Links in tls->streams. */
    struct tls *tls;
    struct env_stream *below;
    SSL *ssl; /* NULL for an unencrypted stream, which passes all data through. */
    enum stream_phase phase;

    struct tls_stream *older, *newer, *shake_next;
    bool shakes; /* True while the stream is in tls->handshakes. */
    uint64_t since_ms;
    tls_first_cb first;
    void *first_arg;
    struct tls_origin from;

    struct env_stream_events events;
    void *arg;
    struct env_defer read_on;
    struct span wire;
    struct buf rest, sealed;
    struct buf early; /* Plaintext that was read before the stream had an owner. */
    struct buf text;  /* Output that waits for encryption, starting at plaintext_at. */
    size_t text_at;
    bool started, paused, ended, finishing, closing;
    bool broken; /* True after a fatal error. OpenSSL must not be called again. */
    int status;
};

static struct tls_stream *of(struct env_stream *s) { return (struct tls_stream *)s; }
static const struct env_ops *ops_of(const struct tls_stream *s) { return s->tls->below->ops; }

/* ---- The BIO ------------------------------------------------------------------------------- */

static int bio_read(BIO *bio, char *out, size_t len, size_t *got)
{
    struct tls_stream *s = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    *got = len < s->wire.len ? len : s->wire.len;
    if (*got == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(out, s->wire.data, *got);
    s->wire = span_make(s->wire.data + *got, s->wire.len - *got);
    return 1;
}

static int bio_write(BIO *bio, const char *data, size_t len, size_t *put)
{
    struct tls_stream *s = BIO_get_data(bio);
    buf_put(&s->sealed, data, len);
    *put = len;
    return !s->sealed.failed;
}

static long bio_ctrl(BIO *bio, int what, long number, void *pointer)
{
    (void)bio, (void)number, (void)pointer;
    return what == BIO_CTRL_FLUSH;
}

static void stream_free(struct tls_stream *s)
{
    struct tls *t = s->tls;
    SSL_free(s->ssl);
    buf_free(&s->rest);
    buf_free(&s->sealed);
    buf_free(&s->early);
    buf_free(&s->text);
    *(s->prev != NULL ? &s->prev->next : &t->streams) = s->next;
    if (s->next != NULL) {
        s->next->prev = s->prev;
    }
    mem_free(s);
    if (t->closed != NULL && t->streams == NULL) {
        void (*cb)(void *) = t->closed;
        t->closed = NULL;
        cb(t->closed_arg);
    }
}

/* ---- Closing ---- */

static void send_sealed(struct tls_stream *s)
{
    if (s->sealed.len > 0) {
        ops_of(s)->stream_write(s->below, &s->sealed);
    }
}

/* Removes the stream from the handshake queue and from the list of streams without an owner. Called
 * when the stream gets an owner or is closed. */
static void stop_waiting(struct tls_stream *s)
{
    struct tls *t = s->tls;
    if (s->shakes) {
        QUEUE_REMOVE(&t->shaking, s, shake_next);
        s->shakes = false;
    }
    if (s->phase != STREAM_OPEN) {
        *(s->older != NULL ? &s->older->newer : &t->oldest) = s->newer;
        *(s->newer != NULL ? &s->newer->older : &t->newest) = s->older;
        t->waiting--;
        s->phase = STREAM_OPEN;
    }
}

static void close_below(struct tls_stream *s, int status)
{
    if (!s->closing) {
        s->closing = true;
        s->status = status;
        ops_of(s)->undefer(s->tls->below, &s->read_on);
        stop_waiting(s);
        send_sealed(s);
        ops_of(s)->stream_close(s->below);
    }
}

static const char *ssl_reason(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    return reason != NULL ? reason : "the connection was cut";
}

/* Handles an OpenSSL call that did not succeed. Returns true if the call only needs more I/O and
 * can be retried. Otherwise closes the stream and returns false. */
static bool may_go_on(struct tls_stream *s)
{
    int why = SSL_get_error(s->ssl, 0);
    if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
        return true;
    }
    s->broken = true;
    bool shaking = s->phase == STREAM_SHAKING;
    if (shaking && log_allowed(&s->tls->failed, ops_of(s)->mono_ms(s->tls->below), REPEAT_MS)) {
        log_info("a client's handshake failed: %s", ssl_reason());
    }
    close_below(s, ERR_IO);
    return false;
}

/* ---- Writing ------------------------------------------------------------------------------- */

/* Sends close_notify and shuts down the sending side. All plaintext must already be encrypted. */
static void tell_end(struct tls_stream *s)
{
    ERR_clear_error();
    (void)SSL_shutdown(s->ssl);
    send_sealed(s);
    ops_of(s)->stream_finish(s->below);
}

static void seal_text(struct tls_stream *s)
{
    if (s->text.len == 0) {
        return;
    }
    while (s->text_at < s->text.len && ops_of(s)->stream_queued(s->below) < TLS_SEALED_BYTES) {
        size_t len = s->text.len - s->text_at, done = 0;
        len = len < TLS_SEALED_BYTES ? len : TLS_SEALED_BYTES;
        (void)buf_reserve(&s->sealed, len + (len / RECORD_BYTES + 1) * RECORD_EXTRA);
        ERR_clear_error();
        if (SSL_write_ex(s->ssl, s->text.data + s->text_at, len, &done) != 1) {
            if (may_go_on(s)) {
                send_sealed(s);
            }
            return;
        }
        s->text_at += done;
        send_sealed(s);
    }
    if (s->text_at == s->text.len) {
        s->text_at = 0;
        buf_free(&s->text);
        if (s->finishing) {
            tell_end(s);
        }
    }
}

void tls_stream_write(struct env_stream *stream, struct buf *b)
{
    struct tls_stream *s = of(stream);
    if (s->ssl == NULL) {
        ops_of(s)->stream_write(s->below, b);
        return;
    }
    if (s->closing || s->finishing || b->len == 0) {
        buf_free(b);
        return;
    }
    if (s->text.len == 0) {
        s->text = *b;
        buf_init(b);
    } else {
        buf_put(&s->text, b->data, b->len);
        buf_free(b);
        if (s->text.failed) {
            close_below(s, ERR_NOMEM);
            return;
        }
    }
    seal_text(s);
}

size_t tls_stream_queued(struct env_stream *stream)
{
    struct tls_stream *s = of(stream);
    return s->text.len - s->text_at + ops_of(s)->stream_queued(s->below);
}

void tls_stream_push(struct env_stream *stream)
{
    ops_of(of(stream))->stream_push(of(stream)->below);
}

void tls_stream_finish(struct env_stream *stream)
{
    struct tls_stream *s = of(stream);
    if (s->ssl == NULL) {
        ops_of(s)->stream_finish(s->below);
    } else if (!s->closing && !s->finishing) {
        s->finishing = true;
        if (s->text.len == 0) {
            tell_end(s);
        }
    }
}

void tls_stream_close(struct env_stream *stream)
{
    struct tls_stream *s = of(stream);
    if (s->ssl == NULL && !s->started) {
        /* A stream that was never started has no close callback, so it is freed here. */
        ops_of(s)->stream_close(s->below);
        stream_free(s);
        return;
    }
    if (s->ssl != NULL && !s->closing && !s->finishing && !s->broken) {
        ERR_clear_error();
        (void)SSL_shutdown(s->ssl);
    }
    close_below(s, 0);
}

/* ---- Reading ------------------------------------------------------------------------------- */

/* Makes the buffered input and the new bytes available to OpenSSL, then calls `use`. Input that
 * `use` does not consume is kept for the next call. */
static void take_bytes(struct tls_stream *s, const uint8_t *bytes, size_t len,
                       void (*use)(struct tls_stream *s))
{
    struct buf kept = s->rest;
    buf_init(&s->rest);
    if (kept.len > 0) {
        buf_put(&kept, bytes, len);
        bytes = kept.data;
        len = kept.len;
    }
    s->wire = span_make((const char *)bytes, len);
    use(s);
    buf_put(&s->rest, s->wire.data, s->wire.len);
    s->wire = SPAN_EMPTY;
    if (kept.failed || s->rest.failed) {
        close_below(s, ERR_NOMEM);
    }
    buf_free(&kept);
}

/* Decrypts the next plaintext into tls->record and returns its length, or 0 if none is
 * available. */
static size_t read_record(struct tls_stream *s)
{
    size_t len = 0;
    ERR_clear_error();
    if (SSL_read_ex(s->ssl, s->tls->record, sizeof s->tls->record, &len) == 1) {
        return len;
    }
    if (SSL_get_error(s->ssl, 0) != SSL_ERROR_ZERO_RETURN) {
        (void)may_go_on(s);
    } else if (s->phase != STREAM_OPEN || s->events.ended == NULL) {
        close_below(s, 0);
    } else if (!s->ended) {
        s->ended = true;
        s->events.ended(s->arg);
    }
    return 0;
}

/* Returns true if there is input to decrypt. This check avoids a useless SSL_read, which would cost
 * a buffer allocation on every request. */
static bool has_unread(const struct tls_stream *s)
{
    return s->wire.len > 0 || SSL_has_pending(s->ssl) == 1;
}

static void read_text(struct tls_stream *s)
{
    size_t len = 1;
    while (len > 0 && !s->paused && !s->closing && has_unread(s)) {
        len = read_record(s);
        if (len > 0) {
            s->events.data(s->arg, s->tls->record, len);
        }
    }
    if (!s->closing) {
        send_sealed(s);
        seal_text(s); /* A write may have been waiting for this input. */
    }
}

/* Delivers input that arrived while the stream was paused or had no owner. */
static void read_on(void *arg)
{
    struct tls_stream *s = arg;
    struct buf early = s->early;
    if (s->paused || s->closing) {
        return;
    }
    buf_init(&s->early);
    if (early.len > 0) {
        s->events.data(s->arg, early.data, early.len);
        buf_free(&early);
    }
    take_bytes(s, NULL, 0, read_text);
}

/* Decrypts the client's first bytes and passes them to the protocol detection callback. */
static void read_first(struct tls_stream *s)
{
    size_t len = 1;
    while (len > 0 && s->phase == STREAM_SILENT && !s->closing) {
        len = read_record(s);
        buf_put(&s->early, s->tls->record, len);
        if (s->early.failed) {
            close_below(s, ERR_NOMEM);
        } else if (len > 0 && s->first(s->first_arg, (struct env_stream *)s, s->from, s->early.data,
                                       s->early.len)) {
            break;
        }
    }
    if (!s->closing) {
        send_sealed(s);
    }
}

static const struct env_stream_events below_events;

void tls_stream_start(struct env_stream *stream, const struct env_stream_events *events, void *arg)
{
    struct tls_stream *s = of(stream);
    ASSERT(!s->started && !s->closing);
    s->events = *events;
    s->arg = arg;
    s->started = true;
    if (s->ssl != NULL) {
        stop_waiting(s);
        ops_of(s)->defer(s->tls->below, &s->read_on);
    } else {
        ops_of(s)->stream_start(s->below, &below_events, s);
    }
}

void tls_stream_pause(struct env_stream *stream, bool paused)
{
    struct tls_stream *s = of(stream);
    if (s->closing || s->paused == paused) {
        return;
    }
    s->paused = paused;
    ops_of(s)->stream_pause(s->below, paused);
    if (!paused && s->ssl != NULL) {
        ops_of(s)->defer(s->tls->below, &s->read_on);
    }
}

/* ---- Handshakes ---------------------------------------------------------------------------- */

static void shake(struct tls_stream *s)
{
    ERR_clear_error();
    if (SSL_do_handshake(s->ssl) == 1) {
        s->phase = STREAM_SILENT;
        s->since_ms = ops_of(s)->mono_ms(s->tls->below);
        read_first(s);
    } else if (may_go_on(s)) {
        send_sealed(s);
    }
}

/* Processes queued handshakes for up to TLS_SHAKE_NS. Runs at the end of an event loop iteration,
 * or when the backoff timer fires. */
static void shake_some(void *arg)
{
    struct tls *t = arg;
    const struct env_ops *ops = t->below->ops;
    uint64_t begun_ns = ops->mono_ns(t->below);
    t->resting = false;
    while (t->shaking.first != NULL && !t->resting) {
        struct tls_stream *s = t->shaking.first;
        QUEUE_POP(&t->shaking, shake_next);
        s->shakes = false;
        take_bytes(s, NULL, 0, shake);
        if (!s->closing && !s->paused) {
            ops->stream_pause(s->below, false);
        }
        t->resting = ops->mono_ns(t->below) - begun_ns >= TLS_SHAKE_NS;
    }
    t->resting = t->shaking.first != NULL;
    if (t->resting) {
        ops->timer_start(t->rest, SHAKE_REST_MS);
    }
}

static void wait_for_turn(struct tls_stream *s, const uint8_t *bytes, size_t len)
{
    struct tls *t = s->tls;
    buf_put(&s->rest, bytes, len);
    ops_of(s)->stream_pause(s->below, true);
    if (s->rest.failed) {
        close_below(s, ERR_NOMEM);
    } else if (!s->shakes) {
        s->shakes = true;
        QUEUE_PUSH(&t->shaking, s, shake_next);
        if (!t->resting) {
            ops_of(s)->defer(t->below, &t->shake);
        }
    }
}

/* ---- Events of the underlying stream ---- */

static void on_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct tls_stream *s = arg;
    if (s->ssl == NULL) {
        s->events.data(s->arg, bytes, len);
    } else if (s->closing || s->phase == STREAM_REFUSED) {
        return;
    } else if (s->phase == STREAM_SHAKING) {
        wait_for_turn(s, bytes, len);
    } else if (s->phase == STREAM_SILENT) {
        take_bytes(s, bytes, len, read_first);
    } else if (s->early.len > 0) {
        /* deliver_buffered() is already scheduled and will process these bytes. */
        buf_put(&s->rest, bytes, len);
    } else {
        take_bytes(s, bytes, len, read_text);
    }
}

static void on_drained(void *arg)
{
    struct tls_stream *s = arg;
    if (s->closing) {
        return;
    }
    if (s->ssl != NULL) {
        seal_text(s);
    }
    if (s->started && !s->closing && tls_stream_queued(arg) == 0 && s->events.drained != NULL) {
        s->events.drained(s->arg);
    }
}

static void on_ended(void *arg)
{
    struct tls_stream *s = arg;
    if (s->ssl == NULL && s->events.ended != NULL) {
        s->events.ended(s->arg);
    } else if (!s->ended) { /* Without close_notify, the connection counts as truncated. */
        close_below(s, s->ssl == NULL || s->phase != STREAM_OPEN ? 0 : ERR_IO);
    }
}

static void on_closed(void *arg, int status)
{
    struct tls_stream *s = arg;
    if (!s->closing) {
        s->closing = true;
        s->status = status == 0 && s->ssl != NULL && !s->ended ? ERR_IO : status;
        ops_of(s)->undefer(s->tls->below, &s->read_on);
        stop_waiting(s);
    }
    if (s->started) {
        s->events.closed(s->arg, s->status);
    }
    stream_free(s);
}

static const struct env_stream_events below_events = {
    .data = on_data,
    .drained = on_drained,
    .closed = on_closed,
    .ended = on_ended,
};

/* ---- Creating streams ---- */

static struct tls_stream *stream_new(struct tls *t, struct env_stream *below)
{
    struct tls_stream *s = mem_zalloc(sizeof *s);
    if (s == NULL) {
        t->below->ops->stream_close(below);
        return NULL;
    }
    s->next = t->streams;
    if (s->next != NULL) {
        s->next->prev = s;
    }
    t->streams = s;
    s->tls = t;
    s->below = below;
    s->phase = STREAM_OPEN;
    s->read_on = (struct env_defer){ .cb = read_on, .arg = s };
    s->wire = SPAN_EMPTY;
    return s;
}

struct env_stream *tls_plain(struct tls *t, struct env_stream *below)
{
    return (struct env_stream *)stream_new(t, below);
}

void tls_accept(struct tls *t, struct env_stream *below, struct tls_origin from, tls_first_cb first,
                void *arg)
{
    struct tls_stream *s = stream_new(t, below);
    if (s == NULL) {
        return;
    }
    BIO *bio = BIO_new(t->bio);
    s->ssl = SSL_new(t->context);
    if (s->ssl == NULL || bio == NULL) {
        BIO_free(bio);
        t->below->ops->stream_close(below);
        stream_free(s);
        return;
    }
    BIO_set_data(bio, s);
    BIO_set_init(bio, 1);
    SSL_set_bio(s->ssl, bio, bio);
    SSL_set_accept_state(s->ssl);
    s->first = first;
    s->first_arg = arg;
    s->from = from;
    s->phase = STREAM_SHAKING;
    s->since_ms = t->below->ops->mono_ms(t->below);
    if (t->waiting >= TLS_WAITING_MAX) {
        (void)tls_drop_oldest(t);
    }
    s->older = t->newest;
    *(s->older != NULL ? &s->older->newer : &t->oldest) = s;
    t->newest = s;
    t->waiting++;
    t->below->ops->stream_start(below, &below_events, s);
}

void tls_refuse(struct env_stream *stream, const char *text)
{
    struct tls_stream *s = of(stream);
    struct buf b = BUF_INIT;
    ASSERT(s->phase == STREAM_SILENT);
    s->phase = STREAM_REFUSED;
    s->since_ms = ops_of(s)->mono_ms(s->tls->below);
    buf_put_str(&b, text);
    tls_stream_write(stream, &b);
    tls_stream_finish(stream);
}

bool tls_drop_oldest(struct tls *t)
{
    if (t->oldest != NULL) {
        close_below(t->oldest, 0);
        return true;
    }
    return false;
}

void tls_close(struct tls *t, void (*cb)(void *arg), void *arg)
{
    t->below->ops->timer_stop(t->sweep);
    t->below->ops->timer_stop(t->check);
    if (t->streams == NULL) {
        cb(arg);
        return;
    }
    t->closed = cb;
    t->closed_arg = arg;
    for (struct tls_stream *s = t->streams, *next; s != NULL; s = next) {
        next = s->next; /* Closing a stream that was never started frees it immediately. */
        tls_stream_close((struct env_stream *)s);
    }
}

static uint64_t patience_ms(enum stream_phase phase)
{
    switch (phase) {
    case STREAM_SHAKING: return TLS_HANDSHAKE_MS;
    case STREAM_REFUSED: return CLIENT_LINGER_MS;
    default: return SILENT_MS;
    }
}

static void sweep(void *arg)
{
    struct tls *t = arg;
    uint64_t now = t->below->ops->mono_ms(t->below);
    for (struct tls_stream *s = t->oldest, *next; s != NULL; s = next) {
        next = s->newer;
        if (now - s->since_ms >= patience_ms(s->phase)) {
            close_below(s, 0);
        }
    }
    t->below->ops->timer_start(t->sweep, SWEEP_MS);
}

bool tls_streams_init(struct tls *t)
{
    const struct env_ops *ops = t->below->ops;
    t->bio = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "usher stream");
    t->shake = (struct env_defer){ .cb = shake_some, .arg = t };
    t->rest = ops->timer_new(t->below, shake_some, t);
    t->sweep = ops->timer_new(t->below, sweep, t);
    if (t->bio == NULL || BIO_meth_set_read_ex(t->bio, bio_read) != 1 ||
        BIO_meth_set_write_ex(t->bio, bio_write) != 1 || BIO_meth_set_ctrl(t->bio, bio_ctrl) != 1) {
        return false;
    }
    ops->timer_start(t->sweep, SWEEP_MS);
    return true;
}

void tls_streams_free(struct tls *t)
{
    ASSERT(t->streams == NULL);
    t->below->ops->undefer(t->below, &t->shake);
    t->below->ops->timer_free(t->rest);
    t->below->ops->timer_free(t->sweep);
    BIO_meth_free(t->bio);
}
