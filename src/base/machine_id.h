/* Fingerprints that tell a data directory from its copies. Both functions block, and return a
 * number below 2^52, which JSON keeps exact. */
#ifndef USHER_BASE_MACHINE_ID_H
#define USHER_BASE_MACHINE_ID_H

#include <stdint.h>

/* Identifies this machine and the folder that contains `dir`, across reboots. */
uint64_t machine_id(const char *dir);
/* Identifies the running system or container, until its next boot. */
uint64_t machine_boot_id(void);

#endif
