/* Connections on a socket of their own, for wire.c and conn.c. */
#ifndef USHER_NET_WIRE_SOCKET_H
#define USHER_NET_WIRE_SOCKET_H

#include "net/resp/conn.h"

/* What the sockets of a server share. NULL: out of memory. */
struct resp_sockets *sockets_new(uv_loop_t *loop, struct env *env);
void sockets_close(struct resp_sockets *all); /* after each of them; the loop frees it */

/* As wire_write(), wire_read() and wire_close(). socket_watch() goes by c->reading. */
void socket_write(struct resp_conn *c);
bool socket_watch(struct resp_conn *c);
void socket_close(struct resp_conn *c);

#endif
