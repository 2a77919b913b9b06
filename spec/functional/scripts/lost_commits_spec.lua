-- Labels: slow sanitized
--- Tests that a script and `doctor` are told of every commit that the script has not handled.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

local SCRIPT = [[
local is_broken = false
local function wait_while(key) while usher.call("get", key) do sleep "20ms" end end
on("commit", function(entry)
    for _, change in ipairs(entry.changes) do
        wait_while "stall"
        assert(not is_broken, "a bug")
    end
    if entry.missed then append("seen", ("missed:%d "):format(entry.missed)) end
    for _, change in ipairs(entry.changes) do append("seen", change.seat .. " ") end
end)
on("restore", function()
    append("seen", "restore ")
    wait_while "reading"
    append("seen", "done ")
end)]]

describe("a script", function()
    local c, dir
    after_each(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    local function start(n, text)
        dir = cluster.directory()
        files.write(dir .. "/old.lua", text or SCRIPT)
        c = cluster.new { n = n, profile = ("scripts = { %q }, snapshot_bytes = 65536"):format(dir .. "/old.lua") }
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
    end
    local function data(i) return ("%s/default/%s"):format(c.dir, c.nodes[i].address) end
    local function book(seat) return c:must(c:leader(), "book", "1", "ann", seat) end
    local function shell(command, ...) assert(os.execute(command:format(...))) end

    local function restart(meanwhile)
        c:stop(1)
        if meanwhile then meanwhile() end
        c:start(1)
        c:ready()
    end

    --- Waits for what the script on a node has seen since the previous call.
    local function expect(i, pattern)
        local path = data(i) .. "/files/seen"
        process.wait_for(pattern, 20, function()
            local text = uv.fs_stat(path) and files.read(path) or ""
            return text:find("^" .. pattern .. " $"), text
        end)
        os.remove(path)
    end

    --- Waits until the warnings about scripts on a node match the pattern.
    local function expect_doctor(i, pattern)
        process.wait_for(pattern, 20, function()
            local texts = {}
            for _, row in ipairs(c:must(i, "doctor", "--no-ping")) do
                if row.check == "scripts" and row.status ~= "ok" then texts[#texts + 1] = row.text end
            end
            return table.concat(texts, "; "):find(pattern), table.concat(texts, "; ")
        end)
    end

    local function deploy(i, text)
        files.write(dir .. "/old.lua", text)
        c:must(i, "scripts", "reload")
    end

    it("counts failed calls in `missed` through a reload and a restart, and all nodes warn until cleared", function()
        start(3)
        deploy(1, SCRIPT:gsub("is_broken = false", "is_broken = true"))
        local first = book("A1").index
        local last = book("A2").index
        local failure = ("old.lua has failed to handle log entries from %d to %d"):format(first, last)
        expect_doctor(1, failure)
        expect_doctor(2, "a script has failed")
        deploy(1, SCRIPT)
        restart()
        book "A3"
        expect(1, "missed:2 A3")
        book "A4"
        expect(1, "A4")
        expect_doctor(1, failure)
        expect_doctor(2, "a script has missed log entries")
        c:must(2, "scripts", "clear")
        for i = 1, 2 do expect_doctor(i, "^$") end
    end)

    it("under a new path gets a gap for the commits that waited for the old one", function()
        start(1)
        c:must(1, "set", "stall", "true")
        book "A1"
        files.write(dir .. "/new.lua", SCRIPT)
        files.write(c.config, (files.read(c.config):gsub("old%.lua", "new.lua")))
        c:must(1, "scripts", "reload")
        c:must(1, "set", "stall")
        book "A2"
        expect(1, "restore done A2")
        c:must(1, "scripts", "reload")
        restart()
        expect_doctor(1, "old.lua was moved or removed")
        c:must(1, "scripts", "clear")
        expect_doctor(1, "^$")
    end)

    it("gets later commits only after `restore` has finished", function()
        start(3)
        c:lead(2)
        c:stop(1)
        book "A1"
        c:must(2, "set", "reading", "true")
        for i = 1, 60 do c:must(2, "set", "fill" .. i % 5, ('"%s"'):format(("x"):rep(4000))) end
        for i = 2, 3 do c:must(i, "snapshot") end
        c:start(1)
        c:ready()
        expect(1, "restore")
        local index = book("A2").index
        c:must(1, "seats", "1", "--min-index", ("%d"):format(index))
        c:must(2, "set", "reading")
        expect(1, "done A2")
    end)

    it("gets `restore` once after a backup is restored", function()
        start(1)
        assert.equal(0, (c:run("backup", dir .. "/backup.usher")))
        book "A1"
        restart(function()
            shell("rm -r '%s'", data(1))
            assert.equal(0, (c:run("restore", dir .. "/backup.usher", "--id", "0", "--file", c.config)))
        end)
        book "A2"
        expect(1, "restore done A2")
        restart()
        book "A3"
        expect(1, "A3")
    end)

    it("gets a gap if its saved cursor belongs to a history that was taken back", function()
        start(1)
        restart(function() shell("cp -a '%s' '%s/image'", data(1), dir) end)
        for seat = 1, 6 do book("A" .. seat) end
        expect(1, "A1 A2 A3 A4 A5 A6")
        restart(function()
            shell("cp -a '%s/hooks' '%s/commits' '%s/image'", data(1), data(1), dir)
            shell("rm -r '%s' && mv '%s/image' '%s'", data(1), dir, data(1))
        end)
        book "A7"
        expect(1, "restore done A7")
        restart()
        book "A8"
        expect(1, "A8")
    end)

    it("is named by `doctor` while its handlers trigger themselves", function()
        start(1, [[on("commit", function(entry) assert(usher.set("cursor", entry.index)) end)]])
        expect_doctor(1, "old.lua:1 has triggered itself")
        deploy(1, [[on_job("again", function() assert(usher.enqueue "again") end)]])
        c:must(1, "enqueue", "again")
        expect_doctor(1, "the job again of .*old.lua has enqueued itself")
        deploy(1, [[on_job("again", function() end)]])
        c:must(1, "scripts", "clear")
        expect_doctor(1, "^$")
    end)
end)
