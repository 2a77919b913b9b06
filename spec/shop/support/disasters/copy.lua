--- A copy of a disaster's venue on a further machine. It has the venue's keys, store, relay and provider.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local operators = require "spec.shop.support.disasters.operator"
local process = require "spec.support.process"
local uv = require "luv"
local venues = require "spec.shop.support.disasters.venue"

local M = {}

local ADVICE_MAX = 8

local function must(copy, ...)
    local status, out, err = copy:usher(1, ...)
    assert(status == 0, out .. err)
end

local function edit_profile(copy, from, to)
    files.write(copy:path(1, "config.lua"), (files.read(copy:path(1, "config.lua")):gsub(from, to, 1)))
end

local function copy_disk(copy, v)
    v.c:pause(1)
    venues.shell("cp", "-aT", v:path(1, "disk"), copy:path(1, "disk"))
    v.c:resume(1)
end

--- The ways to make a copy. The last two need a venue with one machine.
M.WAYS = {
    staging = function(copy, v)
        edit_profile(copy, "nodes =", "trial = true, %0")
        must(copy, "restore", "--yes", "--offsite", v.store.url)
    end,
    restored = function(copy, v) must(copy, "restore", "--yes", "--offsite", v.store.url) end,
    readdressed = function(copy, v)
        copy_disk(copy, v)
        must(copy, "recover", copy:path(1, "disk/default/" .. v.c.nodes[1].address), "--address", copy.c:addresses())
    end,
    cloned = function(copy, v) -- It keeps the address, as a machine in another network does.
        copy_disk(copy, v)
        edit_profile(copy, "nodes = %b{}", ("nodes = { %q }, listen = %q"):format(v.c:addresses(), copy.c:addresses()))
    end,
}

local function new_machine(v, way)
    local c = cluster.set_up(function() return cluster.new { n = 1, start = false } end)
    local copy = setmetatable({ c = c, n = 1, all = { 1 }, dir = uv.fs_realpath(c.dir), mislaid = {}, store = v.store,
        master_key = v.master_key, way = way }, getmetatable(v))
    copy.web_port = cluster.free_port()
    copy.profile = v.profile:gsub("nodes = %b{}", ("nodes = { %q }"):format(c:addresses()))
        :gsub("localhost:" .. v.web_port, "localhost:" .. copy.web_port)
    return copy
end

local function start(copy)
    copy:start(1)
    assert(copy.c:running(1), copy:log(1))
    copy:must "events"
    return copy
end

--- Makes a copy and starts it. The result has the methods of a venue.
---@param way string
function M.open(v, way)
    local copy = new_machine(v, way)
    copy.profile = copy.profile:gsub("tickets@", "copy@")
    copy:install(1)
    M.WAYS[way](copy, v)
    return start(copy)
end

--- Freezes the venue's only node, as a snapshot with memory does, and goes on in a twin that seems to be its restart.
function M.freeze(v)
    local twin = new_machine(v)
    twin:install(1)
    v.c:pause(1)
    venues.shell("cp", "-aT", v:path(1, "disk"), twin:path(1, "disk"))
    os.remove(twin:path(1, ("disk/default/%s/machine"):format(v.c:addresses())))
    edit_profile(twin, "nodes = %b{}", ("nodes = { %q }, listen = %q"):format(v.c:addresses(), twin.c:addresses()))
    twin.guests, twin.sales, twin.invoices, twin.control_port = v.guests + 1000, v.sales, v.invoices, v.control_port
    return start(twin)
end

--- Does what a tester does, and follows all advice, also that for a real recovery.
---@param order string A paid order of the venue.
function M.use(copy, order, note)
    local operator = operators.new(copy, function(format, ...) note("copy: " .. format, ...) end)
    operator:learn({}, {})
    operator.is_on_copy = true
    for _, command in ipairs { "jobs resume", "book 1 tester A200", "cancel " .. order, "backup-offsite",
        "reconcile stripe --refund" } do
        operator:run(1, command)
    end
    for _ = 1, ADVICE_MAX do
        if operator:act() ~= "new" then break end
    end
    process.wait_for("the copy", 60, function() return copy:ready_node() end)
end

function M.close(copy, keeps_files)
    copy:halt "sigkill"
    if not keeps_files then copy.c:close() end
end

return M
