-- Labels: slow
--- Tests a first node whose image, from the time when it was alone, sells without contact to its cluster.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

describe("a first node that has sold alone from an old image", function()
    local c, full_profile, lone_profile, lone_order

    local function shell(line) assert(os.execute(("cd '%s' && %s"):format(c.dir, line))) end

    local function own_folders() return ("default/%s archive/%s"):format(c.nodes[1].address, c.nodes[1].address) end

    local function start_first(...)
        c.config = lone_profile
        c:start(1, ...)
        c.config = full_profile
    end

    local function doctor_row(check, pattern)
        for _, row in ipairs(c:json(2, "doctor") or {}) do
            if row.check == check and row.text:find(pattern) then return row end
        end
        return nil, c:logs()
    end

    local function sell(i, seat)
        return process.wait_for("the sale of " .. seat, 60, function()
            return c:json(i, "book", "1", "ann", seat, "--request", "node" .. i .. seat)
        end)
    end

    setup(function()
        c = cluster.new { start = false, profile = "archive = ARCHIVE" }
        full_profile, lone_profile = c.config, c.dir .. "/lone.lua"
        local text = files.read(c.config):gsub("ARCHIVE", ("%q"):format(c.dir .. "/archive"))
        files.write(full_profile, text)
        files.write(lone_profile, (text:gsub('nodes = { ("[^"]*")[^}]*}', "nodes = { %1 }")))
        start_first()
        c:ready()
        c:must(1, "add-event", "1", "A 1-9")
        c:stop(1)
        shell("tar -Scf image.tar " .. own_folders())
        start_first()
        c:ready()
        for i = 2, 3 do
            c:start(i)
            process.wait_for("the new node", 60, function() return c:json(1, "add-node", c.nodes[i].address) end)
        end
        sell(2, "A1")
        for i = 1, 3 do c:stop(i) end
        shell(("rm -r %s && tar -xf image.tar"):format(own_folders()))
        start_first()
        lone_order = sell(1, "A2").order
        process.wait_for("the archive has that sale", 30, function()
            local status = c:must(1, "status")
            return status.archive.index == status.last
        end)
        c:start(2)
        c:start(3)
    end)

    teardown(function() c:close() end)

    it("stays quarantined, and the others name it and go on selling", function()
        process.wait_for("doctor names the node", 60, function() return doctor_row("reach", "sold alone is kept") end)
        c:stop(1)
        start_first()
        local status = process.wait_for("its status", 30, function() return c:json(1, "status") end)
        assert.equal("quarantined", status.role)
        assert.matches("%-%-rebuild", status.waiting)
        sell(2, "A2")
        local health = process.wait_for("health names the node", 60, function()
            local response = c:call(2, "health")
            local is_named = response and response:find(c.nodes[1].address .. ": it is quarantined", 1, true)
            return is_named and response, response
        end)
        assert.matches('"status":"degraded"', health)
    end)

    it("is named as the reason if the others cannot elect a leader without it", function()
        c:stop(3)
        local row = process.wait_for("the reason", 60, function() return doctor_row("leader", "is quarantined") end)
        assert.matches("Continue with a survivor", row.advice)
        c:start(3)
        sell(2, "A4")
    end)

    it("is rebuilt although its profile has no other node, and keeps its sale aside", function()
        local cluster_id = c:must(2, "status").cluster
        c:stop(1)
        start_first "--rebuild"
        process.wait_for("the cluster is healthy", 120, function()
            local health = c:json(1, "health")
            return health and health.status == "ok" and health.voters == 3, c:logs()
        end)
        assert.equal(cluster_id, c:must(1, "status").cluster)
        c:lead(1)
        sell(1, "A3")
        assert.is_nil((doctor_row("restore", "put back")))
        assert.matches("%.led%-alone%-%w+ has whatever this node has sold alone", (c:call(1, "doctor")))

        for i = 1, 3 do c:stop(i) end
        local aside = assert(c.nodes[1].process:output():match "sold alone is only in (%S+);")
        local archive = assert(c.nodes[1].process:output():match "old archive is in (%S+)")
        assert.matches("orders_live +1", select(2, process.run { cluster.usher, "check", aside }))
        local _, sales = c:run("restore", "--archive", archive, "--find", "book")
        assert.matches("book +" .. lone_order, sales)
        local _, restored, problem = process.run { cluster.usher, "restore", "--until", "end", "--dry-run", "--file",
            c.config, "--data", c.dir .. "/restored" }
        assert.matches("orders_live +4", restored .. problem)

        local status, _, refusal = process.run { cluster.usher, "recover", aside, "--address", c.nodes[1].address,
            "--copied" }
        assert.equal(0, status, refusal)
        start_first("--data", aside)
        c:ready()
        assert.equal("booked", c:must(1, "order", lone_order).status)
    end)
end)
