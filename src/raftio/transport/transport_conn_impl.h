/* Private declarations shared by transport_conn.c and transport_handshake.c. */
#ifndef USHER_RAFTIO_TRANSPORT_CONN_IMPL_H
#define USHER_RAFTIO_TRANSPORT_CONN_IMPL_H

#include "raftio/transport/transport_conn.h"

enum control_type { CONTROL_KEEP = 1, CONTROL_WELCOME, CONTROL_REFUSE };

/* transport_conn.c */
uint64_t conn_now_ms(const struct peer_conn *c);
void conn_set_state(struct peer_conn *c, enum conn_state to);
bool conn_is_closing(const struct peer_conn *c);
void conn_end(struct peer_conn *c, enum conn_fault fault, bool from_peer, const struct error *why);
void conn_fail(struct peer_conn *c, enum conn_fault fault, int code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
void conn_out_of_memory(struct peer_conn *c);
void conn_crypto_failed(struct peer_conn *c);
/* Calls the `down` hook after a rejection has been sent, and waits for the peer to close the
 * connection. Closing it ourselves could send a TCP reset that discards the rejection. */
void conn_linger(struct peer_conn *c, enum conn_fault fault, const struct error *why);
void conn_write(struct peer_conn *c, struct buf *b);
void conn_send_control(struct peer_conn *c, enum control_type type, const struct error *why);
void conn_set_up(struct peer_conn *c);

/* transport_handshake.c */
void handshake_greet(struct peer_conn *c);
/* Buffers input until one handshake message is complete, and then handles that message. Returns the
 * number of bytes consumed. */
size_t handshake_feed(struct peer_conn *c, const uint8_t *bytes, size_t len);

#endif
