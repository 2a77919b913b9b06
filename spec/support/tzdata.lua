--- Builds private tzdata folders for nodes that run with TZDIR.
local cluster = require "spec.support.cluster"

local M = { SYSTEM = os.getenv "TZDIR" or "/usr/share/zoneinfo" }

--- Returns the bytes of a TZif file that follows a POSIX TZ string at all times.
function M.file(rule)
    local block = "TZif2" .. ("\0"):rep(15) .. (">I4I4I4I4I4I4"):pack(0, 0, 0, 0, 1, 1) .. ("\0"):rep(7)
    return block .. block .. "\n" .. rule .. "\n"
end

--- Writes a file of the folder atomically, as a package manager does.
function M.put(dir, name, bytes)
    local path = dir .. "/" .. name
    assert(os.execute(("mkdir -p '%s'"):format(path:match "^(.*)/")))
    cluster.write(path .. ".new", bytes)
    assert(os.rename(path .. ".new", path))
end

--- Creates a folder with the given version and zones (TZ strings by name), and returns its path.
function M.folder(dir, version, zones)
    local index = { "# version " .. version }
    M.put(dir, "UTC", M.file "UTC0")
    for name, rule in pairs(zones or {}) do
        M.put(dir, name, M.file(rule))
        index[#index + 1] = ("Z %s 0 - X"):format(name)
    end
    M.put(dir, "tzdata.zi", table.concat(index, "\n") .. "\n")
    return dir
end

return M
