/* Base64 encoding and decoding (RFC 4648, with padding). */
#ifndef USHER_BASE_BASE64_H
#define USHER_BASE_BASE64_H

#include <stdbool.h>

#include "base/buf.h"

void base64_put(struct buf *out, struct span bytes);
/* Decodes `text` and appends the bytes to `out`. Returns false if the text is not valid base64 or
 * memory runs out. */
bool base64_read(struct buf *out, struct span text);

#endif
