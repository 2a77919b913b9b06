/* A test fixture with a node's TLS layer in the simulated network, an echo server and OpenSSL
 * clients. Time is simulated, so a test can make certificates expire. */
#ifndef USHER_TESTS_TLS_WORLD_H
#define USHER_TESTS_TLS_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/mem.h"
#include "net/tls/authority.h"
#include "net/tls/tls.h"
#include "sim/env_sim.h"

#define WORLD_SECRET "a secret of more than 24 characters"

/* The server's state for one stream. */
struct tls_served {
    struct tls_world *w;
    struct env_stream *stream;
    struct tls_served *next;
    struct buf got;
    bool echoes, ended, closed;
    int status;
};

struct tls_world {
    struct sim *sim;
    struct env *server, *net;
    struct tls *tls;
    X509 *authority;
    struct tls_served *served; /* Newest first. */
    size_t detection_calls, served_count;
    size_t first_bytes; /* Number of bytes that protocol detection waits for. */
    bool silent;        /* If true, new streams do not echo. */
    bool closed;
};

void tls_world_start(struct tls_world *w);
void tls_world_stop(struct tls_world *w);
/* Starts serving a stream. */
void tls_world_serve(struct tls_world *w, struct env_stream *stream);

struct tls_client {
    struct tls_world *w;
    struct env_stream *stream;
    SSL_CTX *context;
    SSL *ssl;
    BIO *in, *out;
    struct buf got;
    SSL_SESSION *session; /* The newest session ticket. */
    bool mute;            /* If true, the client never starts a handshake. */
    bool stays_open;      /* If true, the client stays connected after the server has closed. */
    bool handshake_done, ended, closed;
    int failed; /* An X509_V_ERR_ code, -1 for another failure, or 0. */
};

/* Connects and performs as much of the handshake as the server allows. `before` is a client whose
 * session to resume, or NULL. `version` is the only TLS version to offer, or 0 for any. */
void tls_client_open(struct tls_world *w, struct tls_client *c, struct tls_client *before,
                     int version);
void tls_client_send(struct tls_client *c, const void *data, size_t len);
/* Sends OpenSSL's pending output. */
void tls_client_flush(struct tls_client *c);
void tls_client_close(struct tls_client *c);
/* Waits until `len` bytes have arrived in total. */
bool tls_client_wait_for(struct tls_client *c, size_t len);

#endif
