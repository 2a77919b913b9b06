/* Hashes what Linux says about the machine. A file that cannot be read is left out. */
#include "base/machine_id.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"

#define ID_MASK ((UINT64_C(1) << 52) - 1)

static uint64_t hash_file(const char *path)
{
    char text[256];
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        return 0;
    }
    size_t len = fread(text, 1, sizeof text, in);
    (void)fclose(in);
    return hash64(text, len);
}

/* A cloned virtual machine often keeps /etc/machine-id, but gets other network cards. Bridges and
 * tunnels, which come and go, have no `device`. */
static uint64_t hash_network_cards(void)
{
    uint64_t hash = 0;
    glob_t cards = { 0 };
    if (glob("/sys/class/net/*/device/net/*/address", 0, NULL, &cards) == 0) {
        for (size_t i = 0; i < cards.gl_pathc; i++) {
            hash = hash_mix(hash, hash_file(cards.gl_pathv[i]));
        }
    }
    globfree(&cards);
    return hash;
}

uint64_t machine_id(const char *dir)
{
    char parent[PATH_MAX], real[PATH_MAX];
    (void)snprintf(parent, sizeof parent, "%s/..", dir);
    const char *path = realpath(parent, real) != NULL ? real : dir;
    uint64_t hash = hash_mix(hash_file("/etc/machine-id"), hash_network_cards());
    return hash_mix(hash, hash64(path, strlen(path))) & ID_MASK;
}

uint64_t machine_boot_id(void)
{
    return hash_mix(hash_file("/proc/sys/kernel/random/boot_id"),
                    hash_file("/proc/sys/kernel/hostname")) &
           ID_MASK;
}
