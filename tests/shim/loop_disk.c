/* A Lua module that provides an ext4 file system whose power can be cut (spec/support/power.lua).
 *
 * A cut is the ioctl EXT4_IOC_SHUTDOWN without a journal flush. The kernel then discards all data
 * and metadata that have not been written to the device. The same call on another file system would
 * disable that file system, so the module accepts neither a device nor a descriptor from its
 * caller.
 *
 * On failure, the functions return nil, a message and errno.
 *
 * Invariants
 *   1 A disk is a loop device whose image this module has created. The disk holds the device open,
 *     so the kernel cannot give the device to another process.
 *   2 A file system is shut down or unmounted only after checking that it is on that device.
 *   3 Nothing remains when the process and its children have exited, even after SIGKILL: the image
 *     has no name, the mount is in a private namespace, and the device detaches automatically. */
#include <errno.h>
#include <fcntl.h>
#include <lauxlib.h>
#include <linux/loop.h>
#include <linux/magic.h>
#include <lua.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

/* Debian 12 has no header with these two definitions. */
#define EXT4_IOC_SHUTDOWN           _IOR('X', 125, uint32_t)
#define EXT4_GOING_FLAGS_NOLOGFLUSH 2

/* These options turn off the periodic journal commit and the flush on rename, which would hide a
 * missing sync. */
#define MOUNT_OPTIONS "commit=600,noauto_da_alloc,noinit_itable"
/* Another process can take a free loop device before this one has configured it. */
#define ATTACH_TRIES  20
#define DISK          "loop_disk"

struct disk {
    int loop_fd; /* -1 after detach(). */
    bool mounted;
    char device[32];
    char dir[256];
};

int luaopen_loop_disk(lua_State *L);

/* Pushes nil, "WHAT: REASON" and errno, and closes `fd` unless it is -1. */
static int fail(lua_State *L, const char *what, int fd)
{
    int results = luaL_fileresult(L, 0, what);
    if (fd >= 0) {
        (void)close(fd);
    }
    return results;
}

/* Moves the process into its own mount namespace. Otherwise another test that creates a namespace
 * would get a copy of the mount, and the copy would keep the file system mounted after a cut. */
static bool make_mounts_private(void)
{
    static bool done;
    done =
        done || (unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0);
    return done;
}

/* Attaches the image to a free loop device. Returns NULL, or the name of the step that failed. */
static const char *attach(struct disk *d, int image_fd)
{
    struct loop_config config = { .fd = (uint32_t)image_fd, .info.lo_flags = LO_FLAGS_AUTOCLEAR };
    for (int i = 0; i < ATTACH_TRIES; i++) {
        int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
        if (control < 0) {
            return "/dev/loop-control";
        }
        int number = ioctl(control, LOOP_CTL_GET_FREE);
        (void)close(control);
        if (number < 0) {
            return "find a free loop device";
        }
        (void)snprintf(d->device, sizeof d->device, "/dev/loop%d", number);
        int fd = open(d->device, O_RDWR | O_CLOEXEC);
        if (fd < 0) {
            return d->device;
        }
        if (ioctl(fd, LOOP_CONFIGURE, &config) == 0) {
            d->loop_fd = fd;
            return NULL;
        }
        (void)close(fd);
        if (errno != EBUSY) {
            break;
        }
    }
    return "attach a loop device";
}

/* create(dir, bytes): returns an unformatted disk and the path of its device. `dir` must be an
 * existing directory. It holds the image, and mount() mounts the disk there. */
static int disk_create(lua_State *L)
{
    size_t len;
    const char *dir = luaL_checklstring(L, 1, &len);
    lua_Integer bytes = luaL_checkinteger(L, 2);
    struct disk *d = lua_newuserdatauv(L, sizeof *d, 0);
    *d = (struct disk){ .loop_fd = -1 };
    luaL_setmetatable(L, DISK);
    luaL_argcheck(L, len < sizeof d->dir, 1, "the path is too long");
    (void)snprintf(d->dir, sizeof d->dir, "%s", dir);
    const char *image = lua_pushfstring(L, "%s/image", dir);
    if (!make_mounts_private()) {
        return fail(L, "create a mount namespace", -1);
    }
    int fd = open(image, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || unlink(image) != 0 || ftruncate(fd, (off_t)bytes) != 0) {
        return fail(L, image, fd);
    }
    const char *failed = attach(d, fd);
    if (failed != NULL) {
        return fail(L, failed, fd);
    }
    (void)close(fd);
    lua_pop(L, 1);
    lua_pushstring(L, d->device);
    return 2;
}

/* disk:mount(): mounts the file system. After a cut, this replays its journal. */
static int disk_mount(lua_State *L)
{
    struct disk *d = luaL_checkudata(L, 1, DISK);
    luaL_argcheck(L, d->loop_fd >= 0 && !d->mounted, 1, "the disk is detached or already mounted");
    d->mounted = mount(d->device, d->dir, "ext4", MS_NOSUID | MS_NODEV, MOUNT_OPTIONS) == 0;
    return luaL_fileresult(L, d->mounted, "mount ext4");
}

/* Returns true if `st` describes a file on the disk's own loop device. Sets errno otherwise. */
static bool is_on_disk(const struct disk *d, const struct stat *st)
{
    struct stat loop;
    if (d->mounted && fstat(d->loop_fd, &loop) == 0 && S_ISBLK(loop.st_mode) &&
        st->st_dev == loop.st_rdev) {
        return true;
    }
    errno = EXDEV;
    return false;
}

/* disk:cut(): cuts the power. All writes and syncs fail until the disk is mounted again. */
static int disk_cut(lua_State *L)
{
    struct disk *d = luaL_checkudata(L, 1, DISK);
    struct stat st;
    struct statfs fs;
    int fd = open(d->dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) != 0 || fstatfs(fd, &fs) != 0) {
        return fail(L, d->dir, fd);
    }
    if (!is_on_disk(d, &st) || fs.f_type != EXT4_SUPER_MAGIC) {
        return fail(L, "the directory is not on this disk", fd);
    }
    uint32_t flags = EXT4_GOING_FLAGS_NOLOGFLUSH;
    if (ioctl(fd, EXT4_IOC_SHUTDOWN, &flags) != 0) {
        return fail(L, "shut down ext4", fd);
    }
    (void)close(fd);
    lua_pushboolean(L, true);
    return 1;
}

/* disk:unmount(lazy): unmounts the file system if it is mounted. While a file is open, this fails
 * with EBUSY, unless `lazy` is true. The kernel then finishes when the last file is closed. */
static int disk_unmount(lua_State *L)
{
    struct disk *d = luaL_checkudata(L, 1, DISK);
    int flags = UMOUNT_NOFOLLOW | (lua_toboolean(L, 2) ? MNT_DETACH : 0);
    struct stat st;
    if (d->mounted && lstat(d->dir, &st) == 0 && is_on_disk(d, &st)) {
        d->mounted = umount2(d->dir, flags) != 0;
    }
    return luaL_fileresult(L, !d->mounted, "unmount");
}

/* disk:detach(): releases the loop device and the image, as soon as they are no longer mounted. */
static int disk_detach(lua_State *L)
{
    struct disk *d = luaL_checkudata(L, 1, DISK);
    if (d->loop_fd >= 0) {
        (void)close(d->loop_fd);
        d->loop_fd = -1;
    }
    return 0;
}

/* Returns the function create(). */
int luaopen_loop_disk(lua_State *L)
{
    static const luaL_Reg methods[] = {
        { "mount", disk_mount },   { "cut", disk_cut }, { "unmount", disk_unmount },
        { "detach", disk_detach }, { NULL, NULL },
    };
    luaL_newmetatable(L, DISK);
    luaL_newlib(L, methods);
    lua_setfield(L, -2, "__index");
    lua_pushcfunction(L, disk_create);
    return 1;
}
