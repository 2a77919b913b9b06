/* See memory_room.h. A figure that cannot be read sets no limit. Swap space does not count, because
 * a node that swaps loses its followers. */
#include "base/memory_room.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#define PATH_BYTES   1024
#define UNKNOWN      UINT64_MAX
#define MEGABYTE     1000000u
/* For the requests that arrive meanwhile, and for a Lua VM. */
#define MARGIN_BYTES ((uint64_t)48 * MEGABYTE)

static _Atomic uint64_t reserved_bytes;

static FILE *open_file(const char *folder, const char *name)
{
    char path[2 * PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return fopen(path, "re");
}

/* Returns the bytes that follow `key` at the start of a line, or `absent`. */
static uint64_t read_bytes(const char *folder, const char *name, const char *key, uint64_t absent)
{
    FILE *in = open_file(folder, name);
    uint64_t bytes = absent;
    for (char line[256]; in != NULL && fgets(line, sizeof line, in) != NULL;) {
        if (strncmp(line, key, strlen(key)) == 0) {
            char *start = line + strlen(key), *end;
            uint64_t number = strtoull(start, &end, 10);
            bytes = end == start ? absent : number * (strstr(end, "kB") != NULL ? 1024 : 1);
            break;
        }
    }
    if (in != NULL) {
        (void)fclose(in);
    }
    return bytes;
}

static uint64_t least(uint64_t a, uint64_t b) { return a < b ? a : b; }
static uint64_t left_of(uint64_t limit, uint64_t used) { return limit - least(limit, used); }

static const struct cgroup_version {
    const char *mark; /* What precedes the group's path in /proc/self/cgroup. */
    const char *mount, *limit, *usage, *active_cache, *inactive_cache;
} cgroup_versions[] = {
    { "0::", "/sys/fs/cgroup", "memory.max", "memory.current", "active_file ", "inactive_file " },
    { ":memory:", "/sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes",
      "total_active_file ", "total_inactive_file " },
};

/* The limit may be that of any group above, such as a systemd slice. A group's usage includes
 * cached files, which the kernel gives up before it kills. */
static uint64_t room_in_group(const char *root, const struct cgroup_version *v, const char *group)
{
    char folder[PATH_BYTES];
    uint64_t room = UNKNOWN;
    (void)snprintf(folder, sizeof folder, "%s%s%.*s", root, v->mount, (int)strcspn(group, "\n"),
                   group);
    while (strlen(folder) >= strlen(root) + strlen(v->mount)) {
        uint64_t limit = read_bytes(folder, v->limit, "", UNKNOWN);
        if (limit != UNKNOWN) {
            uint64_t cache = read_bytes(folder, "memory.stat", v->active_cache, 0) +
                             read_bytes(folder, "memory.stat", v->inactive_cache, 0);
            room = least(room, left_of(limit, left_of(read_bytes(folder, v->usage, "", 0), cache)));
        }
        *strrchr(folder, '/') = 0;
    }
    return room;
}

static uint64_t room_in_groups(const char *root)
{
    FILE *in = open_file(root, "proc/self/cgroup");
    uint64_t room = UNKNOWN;
    for (char line[PATH_BYTES / 2]; in != NULL && fgets(line, sizeof line, in) != NULL;) {
        for (size_t i = 0; i < sizeof cgroup_versions / sizeof cgroup_versions[0]; i++) {
            const struct cgroup_version *v = &cgroup_versions[i];
            const char *mark = strstr(line, v->mark);
            room =
                mark != NULL ? least(room, room_in_group(root, v, mark + strlen(v->mark))) : room;
        }
    }
    if (in != NULL) {
        (void)fclose(in);
    }
    return room;
}

static uint64_t room_in_limit(const char *root, unsigned resource, const char *usage)
{
    struct rlimit limit;
    if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
        return UNKNOWN;
    }
    return left_of(limit.rlim_cur, read_bytes(root, "proc/self/status", usage, 0));
}

uint64_t memory_room_bytes(const char *root)
{
    uint64_t room = read_bytes(root, "proc/meminfo", "MemAvailable:", UNKNOWN);
    room = least(room, room_in_groups(root));
    room = least(room, room_in_limit(root, RLIMIT_AS, "VmSize:"));
    return least(room, room_in_limit(root, RLIMIT_DATA, "VmData:"));
}

int memory_room_reserve(uint64_t bytes, const char *what, struct error *e)
{
    uint64_t others = atomic_fetch_add(&reserved_bytes, bytes), needed = bytes + MARGIN_BYTES;
    uint64_t room = left_of(memory_room_bytes(""), others);
    if (room >= needed) {
        return 0;
    }
    memory_room_release(bytes);
    error_set(e, ERR_LIMIT, "%s needs %llu MB of memory, but this node has only %llu MB left", what,
              (unsigned long long)(needed / MEGABYTE), (unsigned long long)(room / MEGABYTE));
    error_hint(e, "add memory, retire past events, or use `scratch` on another machine");
    return ERR_LIMIT;
}

void memory_room_release(uint64_t bytes) { atomic_fetch_sub(&reserved_bytes, bytes); }
