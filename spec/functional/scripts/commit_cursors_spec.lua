-- Labels: slow sanitized
--- Tests that each node script gets its commits, also if it has failed to load for a while.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

local SCRIPT = [[on("commit", function(event)
    if event.missed then append(%q, "missed ") end
    for _, change in ipairs(event.changes) do append(%q, change.seat .. " ") end
end) %s]]

describe("a script's commit handler", function()
    local c, dir, data
    local function write(name, rest)
        files.write(("%s/%s.lua"):format(dir, name), SCRIPT:format(name, name, rest or ""))
    end
    local function book(seat) return c:must(1, "book", "1", "ann", seat) end

    local function restart(meanwhile)
        c:stop(1)
        if meanwhile then meanwhile() end
        c:start(1)
        c:ready()
    end

    --- Waits for what a script has seen since the previous call.
    local function expect(name, wanted)
        local path = data .. "/files/" .. name
        process.wait_for(wanted, 20, function()
            local text = uv.fs_stat(path) and files.read(path)
            return text == wanted .. " ", text
        end)
        os.remove(path)
    end

    local function gap_of(name)
        for _, script in ipairs(c:must(1, "scripts")) do
            if script.script == require("luv").fs_realpath(("%s/%s.lua"):format(dir, name)) then return script.gap end
        end
    end

    local function break_feed()
        write("feed", "end")
        restart()
        write "feed"
    end

    setup(function()
        dir = cluster.directory()
        write "feed"
        write "other"
        c = cluster.new { n = 1, profile = ("scripts = { %q, %q }"):format(dir .. "/feed.lua", dir .. "/other.lua") }
        data = ("%s/default/%s"):format(c.dir, c.nodes[1].address)
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
    end)
    teardown(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    it("gets the sales of the time in which it did not load, after a reload or a restart", function()
        break_feed()
        book "A1"
        c:must(1, "scripts", "reload")
        book "A2"
        expect("feed", "A1 A2")
        break_feed()
        book "A3"
        restart()
        book "A4"
        expect("feed", "A3 A4")
        expect("other", "A1 A2 A3 A4")
    end)

    it("continues from the single cursor of version 0.6.0, which also replaces a damaged line", function()
        local index = book("A5").index
        book "A6"
        for _, name in ipairs { "feed", "other" } do expect(name, "A5 A6") end
        for _, rest in ipairs { "\n", "\n-1 \0\255\n\n9" } do
            restart(function() files.write(data .. "/hooks", ("%d"):format(index) .. rest) end)
            for _, name in ipairs { "feed", "other" } do expect(name, "A6") end
        end
    end)

    it("gets more commits of that time than its queue holds", function()
        break_feed()
        book "A7"
        local client = c:connect(1, 60)
        for i = 1, 1000 do assert(client:call("set", "k", tostring(i))) end
        client:close()
        book "A8"
        c:must(1, "scripts", "reload")
        expect("feed", "A7 A8")
    end)

    it("gets the commits that a snapshot has replaced in the log", function()
        break_feed()
        book "A9"
        c:must(1, "snapshot")
        restart()
        book "A10"
        expect("feed", "A9 A10")
        expect("other", "A7 A8 A9 A10")
    end)

    it("is told of the commits that a purge has removed, also after another restart", function()
        break_feed()
        c:must(1, "book", "1", "someone-to-forget", "A11")
        local function is_on_disk() return os.execute(("grep -rq someone-to-forget '%s/commits'"):format(data)) end
        process.wait_for("the commit is on the disk", 20, is_on_disk)
        c:must(1, "purge")
        process.wait_for("the purge", 20, function() return not is_on_disk() and uv.fs_stat(data .. "/purged") end)
        restart()
        process.wait_for("the gap", 20, function() return gap_of "feed" end)
        restart()
        book "A12"
        expect("feed", "missed A12")
        expect("other", "A11 A12")
        assert.is_nil(gap_of "other")
    end)

    it("is told of the commits in a damaged file", function()
        break_feed()
        book "A13"
        c:must(1, "snapshot")
        restart(function() assert(os.execute(("truncate -s 5 '%s'/commits/0*"):format(data))) end)
        book "A14"
        expect("feed", "missed A14")
    end)
end)

describe("a commit handler on the leader", function()
    local c, dir
    before_each(function()
        dir = cluster.directory()
        files.write(dir .. "/slow.lua", [[on("commit", function()
            while usher.call("get", "stall") do sleep "20ms" end
        end, { where = "leader" })]])
        c = cluster.new { n = 1, profile = ("scripts = { %q }"):format(dir .. "/slow.lua") }
    end)
    after_each(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    local function is_warned() return c:call(1, "doctor", "--no-ping"):find "slow.lua has missed the log entries" end
    local function start()
        c:start(1)
        c:ready()
    end

    it("makes `doctor` warn of the commits that a purge has removed, also after a restart", function()
        c:must(1, "set", "stall", "true")
        local client = c:connect(1, 60)
        for i = 1, 1010 do assert(client:call("set", "k", tostring(i))) end
        client:close()
        c:must(1, "purge")
        process.wait_for("the purge", 20, function()
            return uv.fs_stat(("%s/default/%s/purged"):format(c.dir, c.nodes[1].address))
        end)
        c:must(1, "set", "stall")
        process.wait_for("the warning", 30, is_warned)
        c:stop(1)
        start()
        assert.truthy(is_warned())
    end)

    it("makes `doctor` warn of the commits that waited when its node stopped or was killed", function()
        c:must(1, "set", "k", "1")
        c:stop(1)
        start()
        assert.falsy(is_warned())
        for _, halt in ipairs { "stop", "kill" } do
            local first = c:must(1, "set", "stall", "true").index
            local last = c:must(1, "set", "k", halt).index
            process.wait_for("the node has saved that", 20, function()
                local path = ("%s/default/%s/hooks"):format(c.dir, c.nodes[1].address)
                return halt == "stop" or files.read(path):find "waiting"
            end)
            c[halt](c, 1)
            start()
            local scripts = c:must(1, "scripts")
            local gap = assert(scripts[#scripts].gap, halt)
            assert.is_true(gap.first == first and gap.last >= last)
            assert.truthy(is_warned())
            assert.matches("slow.lua: the node stopped before", c:logs())
            c:must(1, "set", "stall")
            c:must(1, "scripts", "reload")
            assert.falsy(is_warned())
        end
    end)
end)
