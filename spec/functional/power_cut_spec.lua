--- Cuts the power of all nodes at once while they sell seats, and checks that everything they acknowledged survives.
--- Each node has its own ext4 file system, so a sync on one node cannot make up for a missing sync on another. The
--- archive is on a fourth.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local power = require "spec.support.power"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local sales = require "spec.support.sales"
local json = require "cjson"
local uv = require "luv"

local unavailable = power.unavailable()
if unavailable then
    pending("power cuts on a real file system, for which root and loop devices are needed (" .. unavailable .. ")")
    return
end

local POLICY = [[
local rules = require "usher.rules"
return policy {
    name = "power",
    price = rules.price_zones { default = 1000 },
    hooks = {
        booked = function(tx, order)
            tx:enqueue("notify", { order = order.id })
            -- The journal writes an entry of this size through the page cache. It writes small entries directly.
            for i = 1, order.customer:find "^large" and 4 or 0 do
                tx:set("padding" .. i, order.id .. ("x"):rep(60000))
            end
        end,
    },
}
]]
local SCRIPT = [[
on_job("notify", function(job)
    assert(assert(http { url = %q, body = { id = job.id, order = job.data.order } }).status == 204)
end)
]]
local PROFILE = "policy = %q, scripts = { %q }, outgoing = { %q }, archive = %q, snapshot_bytes = 8 << 20"
local SMALL, LARGE = { window = 8 }, { window = 1, customer = "large" }

describe("a disk of the power-cut test", function()
    local dir
    before_each(function() dir = cluster.directory() end)
    after_each(function() os.remove(dir) end)

    it("keeps what was synced and loses the rest", function()
        local disk <close> = assert(power.disk(dir))
        files.write(dir .. "/file", "synced")
        local fd = assert(uv.fs_open(dir .. "/file", "r", 0))
        assert(uv.fs_fsync(fd) and uv.fs_close(fd))
        local file = assert(io.open(dir .. "/file", "r+"))
        file:write "cached"
        file:close()
        assert(os.rename(dir .. "/file", dir .. "/renamed"))
        disk:cut()
        disk:remount()
        assert.equal("synced", files.read(dir .. "/file"))
    end)

    it("does not cut another disk that is mounted in its place", function()
        local hidden <close> = assert(power.disk(dir))
        local _ <close> = assert(power.disk(dir))
        assert.error_matches(function() hidden:cut() end, "not on this disk")
        files.write(dir .. "/file", "still writable")
    end)
end)

describe("a power cut of all nodes", function()
    local c, load, server, dir, archive
    local disks = {}
    local function accept() return 204 end
    local function data(i) return disks[i].dir .. "/data" end

    local function start()
        for i = 1, c.n do c:start(i, "--data", data(i)) end
        c:ready(120)
    end

    setup(function()
        server, dir = receiver.start(accept), cluster.directory()
        files.write(dir .. "/policy.lua", POLICY)
        files.write(dir .. "/jobs.lua", SCRIPT:format(server.url .. "/"))
        archive = dir .. "/disk-4/archive"
        c = cluster.new { start = false, profile = PROFILE:format(dir .. "/policy.lua", dir .. "/jobs.lua", server.url,
            archive) }
        load = sales.new(c)
        for i = 1, c.n + 1 do disks[i] = assert(power.disk(("%s/disk-%d"):format(dir, i))) end
        start()
        load:call(1, "jobs", "resume") -- This fails until the new cluster has reached its feature level.
        load:call(1, "add-event", "1", json.encode { { row = "A", seats = sales.SEATS } }, "--request", "event")
    end)
    before_each(function() server.answer = accept end)
    teardown(function()
        -- Every step runs, even if an earlier one fails.
        local steps, problems = { server.close, function() load:close() c:close() end }, {}
        for _, disk in ipairs(disks) do steps[#steps + 1] = function() disk:close() end end
        for _, step in ipairs(steps) do problems[#problems + 1] = select(2, pcall(step)) end
        os.execute(("rm -r '%s'"):format(dir))
        assert.same({}, problems)
    end)

    --- Cuts the power and mounts the disks again. Returns the report of `usher check` for each node.
    local function cut()
        for _, disk in ipairs(disks) do disk:cut() end
        for i = 1, c.n do c:kill(i) end
        local reports = {}
        for _, disk in ipairs(disks) do disk:remount() end
        for i = 1, c.n do
            local status, out, err = process.run({ cluster.usher, "check", data(i), "-w", "json" }, { seconds = 120 })
            assert(status == 0, "a node's files are damaged: " .. err .. out)
            reports[i] = json.decode(out)
        end
        return reports
    end

    --- Starts the nodes, and checks that they have all acknowledged sales and the same state.
    local function recover()
        start()
        load:verify()
        load:retry()
        process.wait_for("all nodes have the same state", 60, function()
            local states = {}
            for i = 1, c.n do
                local status = load:call(i, "status")
                states[i] = status.applied .. " " .. status.digest
            end
            return states[1] == states[2] and states[2] == states[3], table.concat(states, ", ")
        end)
    end

    local function after(count) return function(acknowledged) return acknowledged >= count end end

    it("loses no booking, ledger entry or term", function()
        local terms = {}
        for i = 1, c.n do terms[i] = load:call(i, "status").term end
        load:run(SMALL, after(300))
        for i, report in ipairs(cut()) do assert(report.term >= terms[i], "a node has forgotten its term") end
        recover()
    end)

    it("loses nothing while snapshots are being written", function()
        local operators = {}
        for i = 1, c.n do operators[i] = assert(c:connect(i)) end
        load:run(SMALL, function(acknowledged)
            for _, operator in ipairs(operators) do
                if acknowledged % 20 == 0 then operator:send "snapshot" end
            end
            return acknowledged > 110
        end)
        cut()
        for _, operator in ipairs(operators) do operator:close() end
        recover()
    end)

    it("loses no large log entry", function()
        -- A finished job adds a small entry, whose sync would also cover the large entries before it.
        server.answer = function() end
        load:run(LARGE, after(10))
        cut()
        recover()
    end)

    --- Sends a command to node i while sales are in flight, and returns its response.
    local function under_load(i, ...)
        load:run(SMALL, after(50))
        return load:call(i, ...)
    end

    it("keeps a snapshot that was reported as written", function()
        local written, kept = under_load(1, "snapshot").snapshot, false
        for _, snapshot in ipairs(cut()[1].snapshots) do
            assert(snapshot.whole, "a snapshot is incomplete")
            kept = kept or snapshot.index >= written
        end
        assert(kept, "the snapshot is lost")
        recover()
    end)

    --- Returns the report of `usher restore --dry-run` with these arguments.
    local function preview_restore(...)
        local status, out, err = process.run(
            { cluster.usher, "restore", "--dry-run", "--file", c.config, "-w", "json", ... }, { seconds = 120 })
        assert(status == 0, "the restore fails: " .. err .. out)
        return json.decode(out)
    end

    it("keeps a backup that was reported as written", function()
        local backup = under_load(2, "backup", "nightly.usher")
        cut()
        assert.equal(backup.index, preview_restore(backup.file).index)
        recover()
    end)

    it("keeps the entries that were reported as archived, and continues the archive", function()
        --- Waits until node i reports that it has archived the entry `index`, and returns its newest archived entry.
        local function archived(i, index)
            return process.wait_for("the archive has entry " .. index, 120, function()
                local newest = math.tointeger(load:call(i, "status").archive.index)
                return newest >= index and newest
            end)
        end
        local function restore(i, index)
            return preview_restore("--archive", archive .. "/" .. c.nodes[i].address, "--until", tostring(index))
        end
        local before, reported = load:call(1, "status").applied, {}
        load:run(SMALL, after(100))
        for i = 1, c.n do reported[i] = archived(i, before + 1) end
        load:run(SMALL, after(50))
        cut()
        for i = 1, c.n do assert.equal(reported[i], restore(i, reported[i]).index) end

        recover()
        local status = load:call(1, "status")
        for i = 1, c.n do restore(i, archived(i, status.applied)) end
        assert.equal(status.digest, preview_restore("--until", ("%d"):format(status.applied)).digest)
    end)

    it("runs the job of every booking, and repeats an interrupted job with the same ID", function()
        local interrupted
        server.answer = function(request) interrupted = request end
        load:run(SMALL, after(100))
        process.wait_for("a job is running", 60, function() return interrupted end)
        cut()
        server.answer = accept
        recover()
        load:verify()
        process.wait_for("all jobs are done", 240, function()
            local queues = load:call(1, "jobs")
            return #queues == 0, json.encode(queues)
        end)
        local id_of, runs = {}, {}
        for _, request in ipairs(server.requests) do
            local job = json.decode(request.body)
            assert((id_of[job.order] or job.id) == job.id, "a repeated job has another ID")
            id_of[job.order], runs[job.id] = job.id, (runs[job.id] or 0) + 1
        end
        for n, order in pairs(load.orders) do assert(id_of[order], ("the job of booking %d is lost"):format(n)) end
        assert(runs[json.decode(interrupted.body).id] > 1, "the interrupted job did not run again")
    end)

    -- This case is the last, because a long log makes every later start slower.
    it("loses nothing when the log has just moved to a new segment", function()
        --- Returns true once node 1 has written the header of its second segment.
        local function has_moved()
            local file <close> = io.open(data(1) .. "/log-0000000000000002", "rb")
            return file and file:read(7) == "USHRLOG"
        end
        load:run(LARGE, has_moved)
        cut()
        recover()
    end)
end)
