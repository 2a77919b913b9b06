--- Plays a *scene* on a cluster of a released version, or gets its outcome from a recording if that release is not
--- live. A scene is a function that takes the cluster, and returns plain data about what it has seen.
---
--- A recording, spec/data/released/VERSION/NAME.tar.xz, has that data and the nodes' files. After you add or change a
--- scene, write it with `USHER_RECORD=1 USHER_RELEASES=VERSION ./dev t spec/released/FILE`.
local assert = require "luassert"
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local releases = require "spec.support.released"
local shim = require "spec.support.shim"
local uv = require "luv"

local M = {}

-- Holds expire and old orders are dropped. So every scene begins at this time, 2026-01-14 12:00 UTC, and the nodes
-- that open its recording continue at the time at which it ended.
local BEGINS_AT = 1768392000
local BYTES_MAX = 1000000

-- The nodes' files contain their addresses. These ports are above those of cluster.free_port().
local FIRST_PORT, BLOCK, BLOCKS = 30000, 4, 500

local function path_of(release, name) return ("spec/data/released/%s/%s.tar.xz"):format(release.version, name) end

local function run(...)
    local status, out, err = process.run({ ... }, { seconds = 120 })
    assert(status == 0, err)
    return out
end

local function advice(release) return "run the spec with USHER_RECORD=1 USHER_RELEASES=" .. release.version end

local function read(release, path)
    assert(uv.fs_stat(path), path .. " is missing: " .. advice(release))
    return json.decode(run("tar", "-xOf", path, "./scene.json"))
end

local guards = {}

--- Returns the ports of a recording's nodes, once no other process has them, and a function that gives them up.
local function ports_of(path)
    local block = 0
    for _, byte in utf8.codes(path) do block = (block * 31 + byte) % BLOCKS end
    local first = FIRST_PORT + block * BLOCK
    guards[first] = guards[first] or process.wait_for("port " .. first .. " is free", 900, function()
        local guard = uv.new_tcp() -- Child processes do not inherit this socket.
        guard:unref()
        if guard:bind("127.0.0.1", first) and guard:listen(1, function() end) then return guard end
        guard:close()
    end)
    return { first + 1, first + 2, first + 3 }, function()
        if guards[first] then guards[first]:close() end
        guards[first] = nil
        uv.run "nowait" -- A handle that is still closing when Lua exits crashes it.
    end
end

--- Creates a cluster that is not started, and whose clocks show `time`. With a `path`, it has that recording's ports.
--- `c.now()` is the nodes' time in seconds, and `c.pass(seconds)` moves it ahead.
local function new_cluster(options, path, time)
    local ports, give_up_ports
    if path then ports, give_up_ports = ports_of(path) end
    local c = cluster.new { n = options.n or 1, profile = options.profile, ports = ports, start = false }
    local close = c.close
    function c.close()
        close(c)
        if give_up_ports then give_up_ports() end
    end
    local ahead, passed, clock = time - os.time(), 0, uv.fs_realpath(c.dir) .. "/clock"
    function c.now() return uv.gettimeofday() + ahead + passed end
    function c.env() return shim.env(clock) end
    function c.pass(seconds)
        passed = passed + seconds
        files.write(clock .. ".new", ("clock %d step\nclock %d wall\n"):format(ahead, passed))
        assert(os.rename(clock .. ".new", clock)) -- A node must never read a partial line.
    end
    c.pass(0)
    return c
end

local function start(c, program)
    for i, node in ipairs(c.nodes) do
        node.program = program
        c:start(i)
    end
    c:ready(60)
end

--- Plays the scene and stops the nodes. The outcome also has the seats that are taken, which show whether the nodes'
--- files are still those that the scene leaves.
local function play(c, release, scene)
    start(c, release.program)
    M.wait_for_level(c, release.feature_level)
    local outcome = { seen = scene(c), counts = {} }
    for i, event in ipairs(c:must(1, "events", "--linearizable")) do
        outcome.counts[i] = c:must(1, "seats", event.event, "--linearizable").counts
    end
    for i = c.n, 1, -1 do
        if c:running(i) then assert.equal(0, c:stop(i)) end
    end
    outcome.ended_at = c.now()
    return json.decode(json.encode(outcome))
end

local function write(path, c, outcome, has_data)
    files.write(c.dir .. "/scene.json", json.encode(outcome))
    local copy = cluster.directory()
    -- Most of a log segment is zeros, which become a hole.
    run("cp", "-a", "--sparse=always", has_data and c.dir .. "/." or c.dir .. "/scene.json", copy)
    run("mkdir", "-p", (path:match "^(.*)/"))
    run("tar", "-C", copy, "-cJf", path, "--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner",
        "--anchored", "--exclude=./*.log", "--exclude=./config.lua", "--exclude=./clock", ".")
    run("rm", "-r", copy)
    assert(uv.fs_stat(path).size <= BYTES_MAX, path .. " is too large")
end

--- Returns a copy without what differs in each run: IDs, tokens, times and log indices.
local function constant_part(value)
    if type(value) == "number" then return value > 1e12 and "TIME" or value end
    if type(value) == "string" then
        return (value:gsub("%d%d%d%d%-%d%d%-%d%d[T%d:.Z]*", "TIME"):gsub("%w+", function(word)
            return #word >= 13 and (word:find "%d" or not word:find "%l") and "ID" or nil
        end))
    end
    if type(value) ~= "table" then return value end
    local out = {}
    for key, member in pairs(value) do out[key] = tostring(key):find "index$" and "INDEX" or constant_part(member) end
    return out
end

local function unpack_recording(path, options, recorded)
    local c = new_cluster(options, path, math.tointeger(recorded.ended_at) + 2)
    run("tar", "-C", c.dir, "--no-same-owner", "-xf", path)
    return c
end

--- Returns a stopped cluster with the files that the scene leaves, and the scene's result.
local function outcome_of(release, name, options, scene, has_data)
    assert(name or release.is_live, "a scene without a recording needs a live release")
    local path = name and path_of(release, name)
    local is_recording = path and release.is_live and releases.is_recording
    local recorded = path and not is_recording and read(release, path)
    if not release.is_live and not has_data then return nil, recorded.seen end
    if not release.is_live then return unpack_recording(path, options, recorded), recorded.seen end
    local c = new_cluster(options, is_recording and path or nil, BEGINS_AT)
    local outcome = play(c, release, scene)
    if is_recording then write(path, c, outcome, has_data) end
    if recorded then
        assert.same(constant_part { recorded.seen, recorded.counts }, constant_part { outcome.seen, outcome.counts },
            path .. " is outdated: " .. advice(release))
    end
    return c, outcome.seen
end

---@alias Scene fun(c: table): any
---@alias SceneOptions { n?: integer, profile?: string, start?: boolean } As for cluster.new, with one node by default.

--- Returns the result of a scene on a release.
---@param release Release
---@param name? string The name of the recording. A scene that depends on this version has none.
---@param scene Scene
function M.seen(release, name, scene)
    return cluster.set_up(function()
        local c, seen = outcome_of(release, name, {}, scene, false)
        if c then c:close() end
        return seen
    end)
end

--- Returns a cluster of this version with the data that a scene has left on a release, and the scene's result. The
--- cluster has reached the current feature level and migrated its orders, unless `options.start` is false.
---@param release Release
---@param name? string The name of the recording. A scene that depends on this version has none.
---@param options SceneOptions
---@param scene Scene
function M.upgraded(release, name, options, scene)
    return cluster.set_up(function()
        local c, seen = outcome_of(release, name, options, scene, true)
        for _, node in ipairs(c.nodes) do node.program = nil end
        if options.start ~= false then
            start(c)
            M.wait_for_level(c, releases.current_level)
        end
        return c, seen
    end)
end

--- Returns the release's recordings that have data, each with the number of its nodes.
---@param release Release
---@return { name: string, n: integer }[]
function M.with_data(release)
    local list = {}
    for _, file in ipairs(releases.names_in({ tree = "spec/data/released" }, release.version)) do
        local name = file:match "^(.*)%.tar%.xz$"
        local _, n = run("tar", "-tf", path_of(release, name)):gsub("%./default/[^/\n]+/identity\n", "")
        list[#list + 1] = n > 0 and { name = name, n = n } or nil
    end
    return list
end

--- Returns the result of a scene that another spec has recorded.
---@param release Release
---@param name string
function M.recorded(release, name) return read(release, path_of(release, name)).seen end

--- Returns a stopped cluster with a recording's data, even if the release is live. Also returns the seat counts of
--- each event, as the release has shown them.
---@param release Release
---@param name string
---@param options SceneOptions
---@return table cluster, table<string, integer>[] counts
function M.open(release, name, options)
    local path = path_of(release, name)
    local recorded = read(release, path)
    return unpack_recording(path, options, recorded), recorded.counts
end

--- Asserts that `new` has every field of `old`, and that lists have the same length. Log indices may differ.
---@param path string Names the value in a failure.
function M.assert_kept(old, new, path)
    if type(old) ~= "table" then return assert.equal(old, new, path) end
    assert.is_table(new, path)
    assert.equal(#old, #new, path)
    for key, value in pairs(old) do
        if key ~= "index" then M.assert_kept(value, new[key], path .. "." .. key) end
    end
end

--- Returns what node 1 shows of an order: the order itself, its ledger, its bill and its tickets.
---@param id string
---@return { order: table, ledger: table[], bill?: table, tickets?: table }
function M.show_order(c, id)
    return { order = c:must(1, "order", id), ledger = c:must(1, "ledger", id), bill = c:json(1, "bill", id),
        tickets = c:json(1, "tickets", id) }
end

--- Waits until the running nodes have this feature level, and have committed the migration of their orders.
function M.wait_for_level(c, level)
    for i = 1, c.n do
        process.wait_for("feature level " .. level, 60, function()
            local status = c:json(i, "status")
            -- `orders_to_migrate` already reflects uncommitted entries, which reads do not see.
            return not c:running(i) or status and (status.feature_level or 1) == level
                and not status.orders_to_migrate and status.commit == status.last, c:logs()
        end)
    end
end

return M
