/* Detects a connection's protocol from its first bytes. Anything unrecognized is treated as RESP,
 * so a client with an unknown protocol gets a RESP error. */
#include "net/sniff.h"

#include <string.h>

#include "raftio/transport/transport.h"

/* An HTTP request begins with one of these prefixes. `GET KEY` is also an Usher command, but keys
 * never begin with a slash. */
static const char *const http[] = { "GET /",   "POST /",   "PUT /",   "HEAD /",
                                    "PATCH /", "OPTIONS ", "DELETE /" };

enum sniff sniff(const void *bytes, size_t len, size_t *need)
{
    const char *p = bytes;
    if (len == 0) {
        *need = 1;
        return SNIFF_MORE;
    }
    /* A connection from another node starts with TRANSPORT_MAGIC. Compare as many bytes as have
     * arrived. After a partial match, more bytes are needed. */
    size_t compared = len < TRANSPORT_MAGIC_BYTES ? len : TRANSPORT_MAGIC_BYTES;
    if (memcmp(p, TRANSPORT_MAGIC, compared) == 0) {
        *need = TRANSPORT_MAGIC_BYTES;
        return compared == TRANSPORT_MAGIC_BYTES ? SNIFF_PEER : SNIFF_MORE;
    }
    if (p[0] == 0x16) { /* This byte starts a TLS handshake record. */
        return SNIFF_TLS;
    }
    for (size_t i = 0; i < sizeof http / sizeof http[0]; i++) {
        size_t prefix_len = strlen(http[i]);
        compared = len < prefix_len ? len : prefix_len;
        if (memcmp(p, http[i], compared) == 0) {
            *need = prefix_len;
            return compared == prefix_len ? SNIFF_HTTP : SNIFF_MORE;
        }
    }
    return SNIFF_RESP;
}
