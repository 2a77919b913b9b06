/* Serves the QR codes of tickets. */
#ifndef USHER_NET_HTTP_TICKET_H
#define USHER_NET_HTTP_TICKET_H

#include "net/http/connection/http_conn.h"

/* Responds with an SVG image of a QR code that contains the ticket's URL, /t/CODE, or with the
 * error NOTFOUND. */
void ticket_image_serve(struct http_exchange *x, struct span code);

#endif
