/* Implements the server and client sides of the TLS test fixture. */
#include "tls_world.h"

/* ---- The server's side --------------------------------------------------------------------- */

static void served_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct tls_served *s = arg;
    struct env *env = tls_env(s->w->tls);
    buf_put(&s->got, bytes, len);
    if (s->echoes) {
        struct buf b = BUF_INIT;
        buf_put(&b, bytes, len);
        env->ops->stream_write(s->stream, &b);
    }
}

static void served_ended(void *arg)
{
    struct tls_served *s = arg;
    s->ended = true;
    tls_env(s->w->tls)->ops->stream_finish(s->stream);
}

/* Closes the stream once all output is sent and the client has ended its side. */
static void served_drained(void *arg)
{
    struct tls_served *s = arg;
    assert_int_equal(tls_env(s->w->tls)->ops->stream_queued(s->stream), 0);
    if (s->ended) {
        tls_env(s->w->tls)->ops->stream_close(s->stream);
    }
}

static void served_closed(void *arg, int status)
{
    struct tls_served *s = arg;
    s->closed = true;
    s->status = status;
}

static const struct env_stream_events served_events = { served_data, served_drained, served_closed,
                                                        served_ended };

void tls_world_serve(struct tls_world *w, struct env_stream *stream)
{
    struct tls_served *s = mem_zalloc(sizeof *s);
    assert_non_null(s);
    s->w = w;
    s->stream = stream;
    s->echoes = !w->silent;
    s->next = w->served;
    w->served = s;
    w->served_count++;
    tls_env(w->tls)->ops->stream_start(stream, &served_events, s);
}

static bool on_first(void *arg, struct env_stream *s, struct tls_origin from, const uint8_t *bytes,
                     size_t len)
{
    struct tls_world *w = arg;
    assert_true(from.web && !from.local);
    assert_true(len > 0);
    w->detection_calls++;
    if (len < w->first_bytes) {
        return false;
    }
    if (bytes[0] == '!') {
        tls_reject(s, "-NO\r\n");
    } else {
        tls_world_serve(w, s);
    }
    return true;
}

static void on_accept(void *arg, struct env_stream *s)
{
    struct tls_world *w = arg;
    tls_accept(w->tls, s, (struct tls_origin){ .web = true }, on_first, w);
}

void tls_world_start(struct tls_world *w)
{
    static const char *const names[] = { "box.example", "10.1.2.3", NULL };
    struct authority *a;
    struct error e = { 0 };
    memset(w, 0, sizeof *w);
    w->sim = sim_new(1);
    w->server = sim_env(w->sim, "s:1");
    w->net = sim_env(w->sim, "c:1");
    const struct tls_options o = { .env = w->server,
                                   .secret = span_of(WORLD_SECRET),
                                   .names = names };
    assert_int_equal(tls_new(&o, &w->tls, &e), 0);
    assert_int_equal(authority_new(o.secret, &a, &e), 0);
    w->authority = a->certificate;
    (void)X509_up_ref(w->authority);
    authority_free(a);
    sim_listen(w->server, on_accept, w);
}

static void on_closed(void *arg) { ((struct tls_world *)arg)->closed = true; }

void tls_world_stop(struct tls_world *w)
{
    sim_listen(w->server, NULL, NULL);
    tls_close(w->tls, on_closed, w);
    for (struct tls_served *s = w->served; s != NULL; s = s->next) {
        if (!s->closed) {
            tls_env(w->tls)->ops->stream_close(s->stream);
        }
    }
    sim_run(w->sim, 1000);
    assert_true(w->closed);
    while (w->served != NULL) {
        struct tls_served *s = w->served;
        assert_true(s->closed);
        w->served = s->next;
        buf_free(&s->got);
        mem_free(s);
    }
    tls_free(w->tls);
    X509_free(w->authority);
    sim_free(w->sim);
    assert_int_equal(mem_test_live(), 0);
}

/* ---- The client's side --------------------------------------------------------------------- */

void tls_client_flush(struct tls_client *c)
{
    char *bytes;
    long len = BIO_get_mem_data(c->out, &bytes);
    struct buf b = BUF_INIT;
    if (len > 0 && !c->closed) {
        buf_put(&b, bytes, (size_t)len);
        c->w->net->ops->stream_write(c->stream, &b);
    }
    (void)BIO_reset(c->out);
}

static void continue_handshake(struct tls_client *c)
{
    ERR_clear_error();
    int rc = SSL_do_handshake(c->ssl);
    int why = SSL_get_error(c->ssl, rc);
    if (rc == 1) {
        c->handshake_done = true;
    } else if (why != SSL_ERROR_WANT_READ) {
        long verdict = SSL_get_verify_result(c->ssl);
        c->failed = verdict != X509_V_OK ? (int)verdict : -1;
    }
    tls_client_flush(c);
}

static void client_data(void *arg, const uint8_t *bytes, size_t len)
{
    struct tls_client *c = arg;
    char text[4096];
    size_t n;
    if (c->mute || c->failed != 0) {
        return;
    }
    assert_int_equal(BIO_write(c->in, bytes, (int)len), (int)len);
    if (!c->handshake_done) {
        continue_handshake(c);
    }
    while (c->handshake_done && SSL_read_ex(c->ssl, text, sizeof text, &n) == 1) {
        buf_put(&c->got, text, n);
    }
    c->ended = (SSL_get_shutdown(c->ssl) & SSL_RECEIVED_SHUTDOWN) != 0;
    tls_client_flush(c);
}

static void client_closed(void *arg, int status)
{
    (void)status;
    ((struct tls_client *)arg)->closed = true;
}

/* Ignores the end of the stream, so that the client stays connected. */
static void ignore_end(void *arg) { (void)arg; }

static const struct env_stream_events client_events = { client_data, NULL, client_closed, NULL };
static const struct env_stream_events stay_open_events = { client_data, NULL, client_closed,
                                                           ignore_end };

static void on_connected(void *arg, int status, struct env_stream *stream)
{
    struct tls_client *c = arg;
    assert_int_equal(status, 0);
    c->stream = stream;
    c->w->net->ops->stream_start(stream, c->stays_open ? &stay_open_events : &client_events, c);
    if (!c->mute) {
        continue_handshake(c);
    }
}

static int keep_session(SSL *ssl, SSL_SESSION *session)
{
    struct tls_client *c = SSL_get_app_data(ssl);
    SSL_SESSION_free(c->session);
    c->session = session;
    return 1;
}

void tls_client_open(struct tls_world *w, struct tls_client *c, struct tls_client *before,
                     int version)
{
    bool mute = c->mute, stays_open = c->stays_open;
    memset(c, 0, sizeof *c);
    c->w = w;
    c->mute = mute;
    c->stays_open = stays_open;
    c->context = SSL_CTX_new(TLS_client_method());
    (void)SSL_CTX_set_session_cache_mode(c->context, SSL_SESS_CACHE_CLIENT);
    SSL_CTX_sess_set_new_cb(c->context, keep_session);
    (void)SSL_CTX_set_min_proto_version(c->context, version);
    (void)SSL_CTX_set_max_proto_version(c->context, version);
    SSL_CTX_set_verify(c->context, SSL_VERIFY_PEER, NULL);
    assert_int_equal(X509_STORE_add_cert(SSL_CTX_get_cert_store(c->context), w->authority), 1);
    X509_VERIFY_PARAM_set_time(SSL_CTX_get0_param(c->context),
                               (time_t)(w->net->ops->wall_ms(w->net) / 1000));
    c->ssl = SSL_new(c->context);
    c->in = BIO_new(BIO_s_mem());
    c->out = BIO_new(BIO_s_mem());
    SSL_set_bio(c->ssl, c->in, c->out);
    SSL_set_app_data(c->ssl, c);
    SSL_set_connect_state(c->ssl);
    (void)SSL_set1_host(c->ssl, "box.example");
    if (before != NULL) {
        assert_int_equal(SSL_set_session(c->ssl, before->session), 1);
    }
    w->net->ops->connect(w->net, "s:1", on_connected, c);
    sim_run(w->sim, 100);
}

void tls_client_send(struct tls_client *c, const void *data, size_t len)
{
    size_t done;
    assert_int_equal(SSL_write_ex(c->ssl, data, len, &done), 1);
    assert_int_equal(done, len);
    tls_client_flush(c);
}

bool tls_client_wait_for(struct tls_client *c, size_t len)
{
    for (int i = 0; i < 1000 && c->got.len < len && !c->closed; i++) {
        sim_run(c->w->sim, 10);
    }
    return c->got.len == len;
}

void tls_client_close(struct tls_client *c)
{
    if (!c->closed) {
        c->w->net->ops->stream_close(c->stream);
        sim_run(c->w->sim, 100);
    }
    assert_true(c->closed);
    SSL_SESSION_free(c->session);
    SSL_free(c->ssl);
    SSL_CTX_free(c->context);
    buf_free(&c->got);
}
