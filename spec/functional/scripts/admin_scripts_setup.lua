--- The set-up that admin_scripts_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local cluster = require "spec.support.cluster"
local json = require "cjson"

local c

local function open()
    c = cluster.new { n = 1, profile = 'mail = { relay = "smtp://localhost:' .. cluster.free_port()
        .. '", from = "desk@venue.example" }' }
    c:must(1, "add-chart", "hall", '[{"row":"A","seats":500},{"row":"B","seats":500}]')
    return c
end

local function close() c:close() end

local function file(name, text)
    cluster.write(c.dir .. "/" .. name, text)
    return c.dir .. "/" .. name
end

local function succeeds(...)
    local status, out, err = c:run("run", "--yes", ...)
    assert.equal(0, status, out .. err)
    return out, err
end

local function dry_run(...)
    local rows = {}
    for line in succeeds("-w", "json", "--dry-run", ...):gmatch "[^\n]+" do rows[#rows + 1] = json.decode(line) end
    return rows
end

return { open = open, close = close, file = file, succeeds = succeeds, dry_run = dry_run }
