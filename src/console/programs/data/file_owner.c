/* Changes the IDs with which Linux creates files, instead of changing the files' owner afterward.
 * An interrupted command therefore leaves nothing of root's behind either. */
#include "console/programs/data/file_owner.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool stat_nearest(const char *dir, struct stat *out)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", dir);
    for (char *path = copy; stat(path, out) != 0; path = dirname(path)) {
        if (errno != ENOENT || strcmp(path, ".") == 0) {
            return false;
        }
    }
    return true;
}

int file_owner_adopt(const char *dir, struct error *e)
{
    struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
    struct __user_cap_data_struct rights[_LINUX_CAPABILITY_U32S_3] = { 0 };
    struct stat owner;
    if (geteuid() != 0 || !stat_nearest(dir, &owner) || owner.st_uid == 0) {
        return 0;
    }
    bool saved = syscall(SYS_capget, &header, rights) == 0;
    (void)setfsgid(owner.st_gid);
    (void)setfsuid(owner.st_uid);
    /* setfsuid() returns the previous ID and reports no error. It also suspends root's rights to
     * files, which the process needs to read a backup or key that only root may read. */
    if (!saved || (uid_t)setfsuid(owner.st_uid) != owner.st_uid ||
        syscall(SYS_capset, &header, rights) != 0) {
        error_set(e, ERR_NOPERM, "%s belongs to user %u, who could not read the files of root", dir,
                  (unsigned)owner.st_uid);
        error_hint(e, "run the command as that user");
        return ERR_NOPERM;
    }
    return 0;
}
