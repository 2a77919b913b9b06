/* gzip compression for responses that are sent many times. */
#ifndef USHER_NET_PAGE_GZIP_H
#define USHER_NET_PAGE_GZIP_H

#include "base/buf.h"

/* Appends `text` compressed with gzip. A megabyte takes about 20 ms, so compress large texts on a
 * background thread. Sets out->failed if out of memory. */
void gzip_put(struct buf *out, struct span text);

#endif
