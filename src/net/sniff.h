/* Detects a connection's protocol from its first bytes, which the caller has peeked at but not
 * consumed. */
#ifndef USHER_NET_SNIFF_H
#define USHER_NET_SNIFF_H

#include <stddef.h>

enum sniff { SNIFF_PEER, SNIFF_RESP, SNIFF_HTTP, SNIFF_TLS, SNIFF_MORE };

/* Returns the detected protocol. If more bytes are required, returns SNIFF_MORE and sets *need to
 * the total number to wait for, which is greater than `len`. */
enum sniff sniff(const void *bytes, size_t len, size_t *need);
#define SNIFF_BYTES_MAX 10

#endif
