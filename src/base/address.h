/* Parses addresses of the form "host:port" and "[IPv6]:port".
 *
 * `localhost` always means this machine (RFC 6761, section 6.3), but a minimal container or chroot
 * has no /etc/hosts to resolve it. Callers therefore look up the name as it is, and try
 * address_fallback() if that fails. */
#ifndef USHER_BASE_ADDRESS_H
#define USHER_BASE_ADDRESS_H

#include <stddef.h>

#define ADDRESS_PORT_BYTES 6 /* Includes the terminating NUL. */

/* Splits `address` into NUL-terminated host and port strings, without the brackets of an IPv6 host.
 * Returns the port (1 to 65535), or 0 if the address is invalid or the host does not fit in `cap`
 * bytes. `address` is "host:port" or "[IPv6]:port". */
unsigned address_split(const char *address, char *host, size_t cap, char port[ADDRESS_PORT_BYTES]);
/* Returns a numeric address to try if the lookup of `host` failed, or NULL if there is none. */
const char *address_fallback(const char *host);

#endif
