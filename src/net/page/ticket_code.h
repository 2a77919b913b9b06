/* Renders QR codes as images. */
#ifndef USHER_NET_TICKET_CODE_H
#define USHER_NET_TICKET_CODE_H

#include <stdbool.h>

#include "base/buf.h"

/* Appends a scalable SVG image of the QR code for `text`, black on white and with its quiet zone.
 * Returns false if the text is too long or memory runs out. */
bool ticket_code_put(struct buf *out, const char *text);

#endif
