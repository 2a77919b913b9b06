--- Provides disks whose power can be cut. Each is a real ext4 file system on a loop device (tests/shim/loop_disk.c).
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local uv = require "luv"

local M = {}

local MKFS, DISK_BYTES = "/sbin/mkfs.ext4", 1 << 30 -- The image is sparse.
--- The values of errno which mean that this machine does not permit or support loop mounts.
local UNAVAILABLE = { [1] = "EPERM", [2] = "ENOENT", [6] = "ENXIO", [13] = "EACCES", [19] = "ENODEV", [38] = "ENOSYS" }

---@class PowerDisk
---@field dir string The mount point.
---@field loop table The disk of loop_disk.c.
local Disk = {}
Disk.__index = Disk

--- Creates a disk and mounts it on `dir`, which is created if necessary. The caller must close the disk.
---@param dir string
---@return PowerDisk? disk, string? message, integer? errno
function M.disk(dir)
    local library = assert(uv.fs_realpath(cluster.usher)):gsub("[^/]*$", "loop_disk.so")
    local create = assert(package.loadlib(library, "luaopen_loop_disk"))()
    uv.fs_mkdir(dir, 448)
    local loop, device, errno = create(dir, DISK_BYTES)
    if not loop then return nil, device, errno end
    local ran, status, _, why = pcall(process.run,
        { MKFS, "-q", "-b", "4096", "-E", "nodiscard,lazy_itable_init=1,lazy_journal_init=1", device },
        { seconds = 120 })
    if status == 0 then
        local mounted
        mounted, why, errno = loop:mount()
        if mounted then return setmetatable({ dir = dir, loop = loop }, Disk) end
    end
    loop:detach()
    return nil, ran and why or status, errno
end

--- Returns the reason why this machine cannot provide a disk, or nil if it can. Raises an error for other failures.
---@return string?
function M.unavailable()
    if uv.getuid() ~= 0 then return "the tests do not run as root" end
    if not uv.fs_stat(MKFS) then return MKFS .. " is missing" end
    local dir = cluster.directory()
    local disk, why, errno = M.disk(dir)
    if disk then disk:close() end
    os.remove(dir)
    assert(disk or UNAVAILABLE[errno], why)
    return why
end

--- Cuts the power. Everything that has not been written to the device is lost.
function Disk:cut() assert(self.loop:cut()) end

--- Mounts the disk again after a cut. All processes that had files open on it must have exited.
function Disk:remount()
    process.wait_for("the disk is unmounted", 60, function() return self.loop:unmount() end)
    assert(self.loop:mount())
end

--- Unmounts the disk and releases its device and image, even if a process still has a file open.
function Disk:close()
    local unmounted, why = self.loop:unmount(true)
    self.loop:detach()
    assert(unmounted, why)
end
Disk.__close = Disk.close

return M
