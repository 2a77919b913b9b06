--- Runs a single node with an archive, and restores it to a point in time.
local files = require "spec.support.files"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local json = require "cjson"
local uv = require "luv"

local M = {}

--- Waits until the node accepts what needs the current feature level.
function M.wait_ready(c)
    c:ready()
    process.wait_for("feature level 4", 30, function() return (c:json(1, "status") or {}).feature_level >= 4 end)
end

--- Starts a node with a shop and an archive, which is in `c.archive`.
---@param options? { profile?: string, web?: string }
function M.start(options)
    options = options or {}
    local c = plugin_cluster.new { n = 1, web = options.web,
        profile = 'archive = ARCHIVE, ' .. (options.profile or ""), start = false }
    c.archive = assert(uv.fs_realpath(c.dir)) .. "/archive"
    files.write(c.config, (files.read(c.config):gsub("ARCHIVE", ("%q"):format(c.archive))))
    c.data = ("%s/default/%s"):format(c.dir, c.nodes[1].address)
    c:start(1)
    M.wait_ready(c)
    -- An archive cannot be restored to a point before its first full backup.
    process.wait_for("the archive starts", 30, function() return c:must(1, "status").archive.index >= 1 end)
    return c
end

--- Returns the index of the newest log entry.
---@return integer
function M.last_index(c)
    local rows = c:must(1, "log", "--limit", "1")
    return math.tointeger(rows[#rows].index) --[[@as integer]]
end

--- Stops the node, deletes its data, and runs `usher restore` up to any `index`. Returns the report.
function M.restore(c, index, ...)
    local arguments = index and { "--until", tostring(index), ... } or { ... }
    if c:running(1) then c:stop(1) end
    os.execute(("rm -r '%s'"):format(c.data))
    local status, out, err = c:run("restore", "--file", c.config, "-w", "json", table.unpack(arguments))
    assert(status == 0, err)
    c:start(1)
    M.wait_ready(c)
    return json.decode(out)
end

--- Returns the texts of the warnings of `doctor` about the restore.
---@return string[]
function M.warnings(c)
    local texts = {}
    for _, row in ipairs(c:must(1, "doctor")) do
        if row.check == "restore" and row.status == "warn" then texts[#texts + 1] = row.text end
    end
    return texts
end

return M
