-- Labels: slow
--- Tests that an old image of the first node, which has sold alone, leaves its cluster's off-site store alone.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local stores = require "spec.support.store"

describe("a first node that has sold alone while the off-site store was down", function()
    local c, store, full_profile, lone_profile

    local function shell(line)
        local folders = ("default/%s archive/%s"):format(c.nodes[1].address, c.nodes[1].address)
        assert(os.execute(("cd '%s' && %s"):format(c.dir, (line:gsub("FOLDERS", folders)))))
    end

    local function start_first()
        c.config = lone_profile
        c:start(1)
        c.config = full_profile
    end

    local function eventually(i, ...)
        local words = { ... }
        return process.wait_for(words[1], 60, function() return c:json(i, table.unpack(words)) end)
    end

    before_each(function()
        store = stores.start()
        local settings = 'master_key = %q, archive = { dir = ARCHIVE, offsite_wait = "1s" }'
        c = cluster.new { start = false, profile = settings:format(("5a"):rep(32)) }
        full_profile, lone_profile = c.config, c.dir .. "/lone.lua"
        local text = files.read(c.config):gsub("ARCHIVE", ("%q"):format(c.dir .. "/archive"))
        files.write(full_profile, text)
        files.write(lone_profile, (text:gsub('nodes = { ("[^"]*")[^}]*}', "nodes = { %1 }")))
    end)

    after_each(function()
        for i = 1, c.n do
            if c:running(i) then c:kill(i) end
        end
        c:close()
        store:close()
    end)

    --- The cluster sells nothing after the image, so only its growth tells the two histories apart.
    local function sell_alone()
        start_first()
        eventually(1, "settings-set", store:settings())
        c:must(1, "add-event", "1", "A 1-9")
        eventually(1, "backup-offsite")
        c:stop(1)
        shell "tar -Scf image.tar FOLDERS"
        start_first()
        for i = 2, 3 do
            c:start(i)
            eventually(1, "add-node", c.nodes[i].address)
        end
        for i = 1, 3 do eventually(i, "backup-offsite") end
        for i = 1, 3 do c:kill(i) end

        shell "rm -r FOLDERS && tar -xf image.tar"
        store:switch("denied", true)
        start_first()
        for seat = 1, 9 do eventually(1, "book", "1", "lone" .. seat, "A" .. seat, "--request", "lone" .. seat) end
        for i = 1, 30 do c:must(1, "set", "key", tostring(i)) end -- Its log is the longer one.
    end

    local function meet_cluster()
        c:start(2)
        c:start(3)
        process.wait_for("the quarantine", 60, function() return c:must(1, "status").role == "quarantined" end)
    end

    local function assert_cluster_sells(before)
        for i = 1, 3 do c:kill(i) end
        for i = 2, 3 do c:start(i) end
        for i = 2, 3 do eventually(i, "backup-offsite") end
        eventually(2, "book", "1", "ann", "A1", "--request", "ann")
        assert.is_nil(store:lost_since(before))
    end

    it("changes nothing there once it is quarantined", function()
        sell_alone()
        meet_cluster()
        c:stop(1)
        local before = store:contents()
        store:switch("denied", false)
        start_first()
        process.wait_for("its first round", 60, function()
            return c.nodes[1].process:output():find "stays out of the store"
        end)
        assert_cluster_sells(before)
    end)

    it("closes its own sales if it reaches the store before the other nodes", function()
        sell_alone()
        local before = store:contents()
        store:switch("denied", false)
        process.wait_for("the comparison", 60, function()
            return (select(2, c:call(1, "backup-offsite")) or ""):find "lacks changes"
        end)
        meet_cluster()
        assert_cluster_sells(before)
    end)
end)
