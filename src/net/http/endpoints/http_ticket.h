/* Serves the QR codes of tickets. */
#ifndef USHER_NET_HTTP_TICKET_H
#define USHER_NET_HTTP_TICKET_H

#include "net/http/connection/http_conn.h"

/* Completes the exchange with the QR code for a ticket's code, or with NOTFOUND. */
void ticket_image_serve(struct http_exchange *x, struct span code);

#endif
