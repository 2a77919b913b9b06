-- Labels: slow sanitized
--- Tests that `usher recover` lets one surviving node continue after the majority is lost, and only then.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local function directory(c, i) return ("%s/default/%s"):format(c.dir, c.nodes[i].address) end

local function copy(from, to) assert(os.execute(("cp -a '%s' '%s'"):format(from, to))) end

--- Returns the checksums and names of all files in a directory.
local function fingerprint(path)
    local pipe = assert(io.popen(("cd '%s' && find . -type f | sort | xargs sha256sum"):format(path)))
    local text = pipe:read("a")
    pipe:close()
    return text
end

describe("recover", function()
    local c
    setup(function()
        c = cluster.new()
        c:must(1, "add-event", "1", '[{"row":"A","seats":200}]')
        for k = 1, 20 do c:must(k % 3 + 1, "book", "1", "u" .. k, "A" .. k) end
    end)
    teardown(function() c:close() end)

    it("rejects the directory of a running node, and one that is not a data directory", function()
        local status, _, err = c:run("recover", directory(c, 1), "--yes")
        assert.are.equal(1, status)
        assert.truthy(err:find("^CONFLICT") and err:find("running node", 1, true), err)
        status, _, err = c:run("recover", c.dir, "--yes")
        assert.are.equal(1, status)
        assert.truthy(err:find("is not the data directory of a node", 1, true), err)
        status, _, err = c:run("recover")
        assert.are.equal(2, status)
        assert.truthy(err:find("usher recover DATADIR", 1, true), err)
    end)

    it("fails while the other nodes form a majority without this one", function()
        assert.are.equal(0, c:stop(3))
        local before = fingerprint(directory(c, 3))
        local status, out, err = c:run("recover", directory(c, 3), "--yes")
        assert.are.equal(1, status)
        assert.truthy(err:find("the majority is not lost", 1, true), err)
        assert.truthy(out:find(c.nodes[1].address .. ": is running as a member", 1, true), out)
        assert.are.equal(before, fingerprint(directory(c, 3)))
    end)

    it("fails while the other nodes run, even with a wrong password or no response", function()
        local status, out, err = process.run({ cluster.usher, "recover", directory(c, 3), "--yes" },
            { env = { USHER_PASSWORD = "x" } })
        assert.are.equal(1, status, out)
        assert.truthy(err:find("the majority is not lost", 1, true), out .. err)
        for i = 1, 2 do c:pause(i) end
        status, out, err = c:run("recover", directory(c, 3), "--yes")
        for i = 1, 2 do c:resume(i) end
        assert.are.equal(1, status, out)
        assert.truthy(out:find("accepts connections but does not respond", 1, true), out)
        assert.truthy(err:find("the majority is not lost", 1, true), out .. err)
        c:ready()
    end)

    it("fails while one other member runs, because the two form a majority", function()
        c:lead(2) -- If node 1 led, its shutdown could leave node 2 with a newer log.
        c:must(1, "book", "1", "late", "A100") -- Node 3 is stopped and misses this booking.
        assert.are.equal(0, c:stop(1))
        local status, out, err = c:run("recover", directory(c, 1), "--yes")
        assert.are.equal(1, status)
        assert.truthy(err:find("the majority is not lost", 1, true), out .. err)
        assert.truthy(err:find("usher node --id", 1, true), err)
        assert.are.equal(0, c:stop(2))
    end)

    it("rejects a directory that is not the newest of those given, and names the newest", function()
        local status, out, err = c:run("recover", directory(c, 3), directory(c, 1), "--yes")
        assert.are.equal(1, status, out)
        assert.truthy(err:find("does not have the newest log", 1, true), err)
        assert.truthy(err:find("usher recover " .. directory(c, 1), 1, true), err)
        local from, to = err:match("entries (%d+) to (%d+)")
        assert.is_true(tonumber(to) >= tonumber(from), err)
    end)

    it("rejects damaged files", function()
        local bad = c.dir .. "/damaged"
        copy(directory(c, 1), bad)
        local file = assert(io.open(bad .. "/log-0000000000000001", "r+b"))
        file:seek("set", 200)
        file:write("XXXXXXXX")
        file:close()
        local status, out, err = c:run("recover", bad, "--yes")
        assert.are.equal(1, status, out)
        assert.truthy(err:find("damaged", 1, true) and err:find("offset", 1, true), err)
    end)

    it("changes nothing without --yes when it cannot prompt", function()
        local before = fingerprint(directory(c, 1))
        local status, out, err = c:run("recover", directory(c, 1))
        assert.are.equal(1, status)
        assert.truthy(out:find("Kept: everything up to entry %d+"), out)
        assert.truthy(out:find("Lost: entries from %d+ on, if any exist on the 2 voters"), out)
        assert.truthy(out:find("add --offsite URL", 1, true), out)
        assert.matches("^DENIED .*%-%-yes", err)
        assert.are.equal(before, fingerprint(directory(c, 1)))
    end)

    it("reports that nothing is lost when it compared the directories of a majority", function()
        local status, out = c:run("recover", directory(c, 1), directory(c, 2))
        assert.are.equal(1, status)
        assert.truthy(out:find("Lost: nothing that was acknowledged; the logs of 2 of 3", 1, true), out)
    end)

    it("makes the survivor a one-node cluster with all data, which can grow again", function()
        local old = c.dir .. "/old-node-2"
        copy(directory(c, 2), old)
        for i = 2, 3 do os.execute(("rm -rf '%s'"):format(directory(c, i))) end -- Two disks are lost.
        local status, out, err = c:run("recover", directory(c, 1), "--yes")
        assert.are.equal(0, status, out .. err)
        assert.truthy(out:find("is not running", 1, true), out)
        assert.truthy(out:find("usher add-node", 1, true), out)
        c:start(1)
        process.wait_for("the survivor leads", 20, function()
            local s = c:json(1, "status")
            return s and s.role == "leader" and s.ready
        end)
        local taken = c:must(1, "seats", "1", "--linearizable").taken
        for k = 1, 20 do assert.are.equal("booked", taken["A" .. k]) end
        assert.are.equal("booked", taken.A100)
        assert.truthy(c:call(1, "book", "1", "new", "A101"))
        assert.are.equal(1, #c:must(1, "nodes"))

        -- A returning member of the old cluster is rejected: it can neither vote nor serve requests.
        os.execute(("mv '%s' '%s'"):format(old, directory(c, 2)))
        c:start(2)
        process.wait_for("the old member is rejected", 20, function()
            return c.nodes[2].process:output():find("another cluster", 1, true) or
                c.nodes[1].process:output():find("another cluster", 1, true)
        end)
        local reply, why = c:call(2, "book", "1", "split", "A102")
        assert.is_nil(reply)
        assert.truthy(why:find("^NOQUORUM") or why:find("^NOTREADY"), why)
        assert.are.equal(0, c:stop(2))
        os.execute(("rm -rf '%s'"):format(directory(c, 2)))

        c:start(2)
        status, out, err = c:run("add-node", c.nodes[2].address, "--at", c.nodes[1].address)
        assert.are.equal(0, status, out .. err .. c:logs())
        process.wait_for("the new node has all bookings", 20, function()
            local s = c:json(2, "seats", "1", "--linearizable")
            return s and s.taken.A101 == "booked" and s.taken.A20 == "booked"
        end)
        assert.are.equal(2, #c:must(2, "nodes"))
    end)

    it("can be run again on a node that was recovered and stopped", function()
        assert.are.equal(0, c:stop(2))
        assert.are.equal(0, c:stop(1))
        local status, out, err = c:run("recover", directory(c, 1), directory(c, 2), "--yes")
        if status ~= 0 then -- The last entry may have reached only node 2.
            status, out, err = c:run("recover", directory(c, 2), directory(c, 1), "--yes")
        end
        assert.are.equal(0, status, out .. err)
    end)
end)

describe("recover in a cluster of five", function()
    it("fails while another survivor runs, even though the two are not a majority", function()
        local c = cluster.new { n = 5 }
        c:must(1, "add-event", "1", '[{"row":"A","seats":10}]')
        for i = 2, 4 do c:kill(i) end
        c:kill(1)
        local before = fingerprint(directory(c, 1))
        local status, out, err = c:run("recover", directory(c, 1), "--yes")
        assert.are.equal(1, status, out)
        assert.truthy(err:find(c.nodes[5].address .. " is still running as a member", 1, true), err)
        assert.truthy(err:find("stop it first", 1, true), err)
        assert.are.equal(before, fingerprint(directory(c, 1)))
        assert.are.equal(0, c:stop(5))
        status, out, err = c:run("recover", directory(c, 1), directory(c, 5), "--yes")
        if status ~= 0 and err:find("does not have the newest log", 1, true) then
            status, out, err = c:run("recover", directory(c, 5), directory(c, 1), "--yes")
        end
        assert.are.equal(0, status, out .. err)
        assert.truthy(out:find("on the 3 voters whose data was not compared", 1, true), out)
        c:close()
    end)
end)

describe("recover with the cluster's backups", function()
    it("refuses a survivor that lacks their sales, and accepts one that has them", function()
        local store = stores.start()
        local c = cluster.new { start = false, profile = ('master_key = %q, archive = ARCHIVE'):format(("k"):rep(32)) }
        finally(function()
            c:close()
            store:close()
        end)
        local archive = c.dir .. "/archive"
        files.write(c.config, (files.read(c.config):gsub("ARCHIVE", ("{ dir = %q }"):format(archive))))
        for i = 1, 3 do c:start(i) end
        c:ready()
        c:lead(1)
        process.wait_for("the settings", 30, function() return c:json(1, "settings-set", store:settings()) end)
        c:must(1, "add-event", "1", "A 1-9")
        c:stop(3)
        c:must(1, "book", "1", "late", "A1")
        c:must(1, "backup-offsite")
        c:stop(2)
        c:stop(1)

        local function run(...)
            local status, out, err = process.run({ cluster.usher, ... }, { env = stores.ENV })
            return status, out .. err
        end
        local before = fingerprint(directory(c, 3))
        for option, place in pairs { ["--offsite"] = store.url, ["--archive"] = archive } do
            local status, text = run("recover", directory(c, 3), "--yes", "--file", c.config, option, place)
            assert.equal(1, status, text)
            assert.matches("CONFLICT .* has later changes", text)
            assert.matches("--id 2`", text, 1, true)
            local words = { "restore", "--dry-run", "--file", c.config }
            for word in text:match "`usher restore (.-)`":gmatch "%S+" do words[#words + 1] = word end
            assert.matches("orders_live +1", (select(2, run(table.unpack(words)))))
        end
        assert.equal(before, fingerprint(directory(c, 3)))
        local status, text = run("recover", directory(c, 1), "--yes", "--file", c.config, "--offsite", store.url)
        assert.equal(0, status, text)
        assert.matches("has nothing later", text)
    end)
end)

it("recover needs a survivor's newest snapshot, but none that it has replaced", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    for _, event in ipairs { "1", "2" } do
        c:must(1, "add-event", event, "A 1-9")
        c:must(1, "snapshot")
    end
    c:stop(1)
    local function recover_with_damage(which)
        local dir = c.dir .. "/" .. which
        copy(directory(c, 1), dir)
        local paths = {}
        for path in select(2, process.run { "find", dir, "-name", "snapshot-*" }):gmatch "[^\n]+" do
            paths[#paths + 1] = path
        end
        table.sort(paths)
        assert.truthy(paths[2])
        local path = paths[which == "oldest" and 1 or #paths]
        local bytes = files.read(path)
        files.write(path, bytes:sub(1, #bytes // 2) .. "XXXXXXXX" .. bytes:sub(#bytes // 2 + 9))
        local status, out, err = c:run("recover", dir, "--address", c.nodes[1].address)
        return status .. " " .. out .. err
    end
    assert.matches("^0 .*Done", recover_with_damage "oldest")
    assert.matches("^1 .*its files are damaged.*Restore the cluster", recover_with_damage "newest")
end)

it("recover gives effect to no request that was reported as failed", function()
    local c = cluster.new { n = 2 }
    finally(function() c:close() end)
    c:must(1, "add-event", "1", "A 1-3")
    local leader = c:leader()
    c:pause(3 - leader)
    -- The first request usually reaches the log before the leader notices that it is alone.
    local client, errors = c:connect(leader, 60), {}
    for _, seat in ipairs { "A1", "A2" } do errors[seat] = select(2, client:call("book", "1", "ann", seat)) end
    client:close()
    for i = 1, 2 do c:kill(i) end
    local status, out, err = c:run("recover", directory(c, leader), "--yes")
    assert.equal(0, status, out .. err)
    c:start(leader)
    local map = process.wait_for("the survivor leads", 30, function()
        return c:json(leader, "seats", "1", "--linearizable")
    end)
    for seat in pairs(map.taken) do assert.matches("^UNKNOWN", errors[seat]) end
end)
