--- The scripts, hooks and piped console files of each release work with this version.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local PLAN = json.encode { categories = { { name = "gold" } }, zones = { { name = "Stalls", rows = {
    { row_number = "A", seats = { { seat_number = "1", category = "gold", position = { x = 0, y = 0 } } } } } } } }

--- How each script is used. `run` takes its arguments, and returns its output. Event `e` has the booking `order`.
local USES = {
    ["correct-tax"] = function(c, run)
        c:must(1, "set-price-list", "plain", '{"currency":"EUR","prices":{"default":"10"}}')
        c:must(1, "add-production", "play", "--title", "Play", "--chart", "hall", "--price-list", "plain",
            "--zone", "UTC")
        c:must(1, "add-dates", "play", "2099-03-05 19:30")
        c:must(1, "set-production", "play", "--status", "published")
        local order = c:must(1, "book", "play-1", "eve", "A1").order
        assert.matches("^1 of 1 orders", run("play", "VAT", "0", "25", "--reason", "forgotten"))
        local lines = c:must(1, "bill", order).lines
        assert.same({ 1000, 800 }, { lines[#lines].gross, lines[#lines].net })
    end,
    ["create-season"] = function(c, run)
        run("event,start\nlate,2087-05-01 19:30\n", "--chart=hall", "--currency=EUR")
        assert.equal(18, c:must(1, "event", "late").counts.free)
    end,
    ["import-bookings"] = function(c, run)
        run "event,seats,customer,price,booked_at\ne,A9,dan,12.50,2024-03-01T10:00:00Z\n"
        assert.equal("booked", c:must(1, "seats", "e").taken.A9)
    end,
    ["import-pretix"] = function(c, run)
        run("small", PLAN, "concert")
        assert.equal(1, c:must(1, "event", "concert").counts.free)
    end,
    ["load-test"] = function(c, run)
        run("e", "2")
        assert.equal(2, #c:must(1, "orders", "--event", "e", "--status", "cancelled"))
    end,
    ["move-party"] = function(c, run, order)
        run(order, "B1")
        assert.equal("booked", c:must(1, "seats", "e").taken.B1)
    end,
    ["release-no-shows"] = function(c, run, order)
        local absent = c:must(1, "book", "e", "bob", "B9").order
        run("e", order .. "\n", "--yes")
        assert.same({ "booked", "cancelled" }, { c:must(1, "order", order).status, c:must(1, "order", absent).status })
    end,
    ["seat-map"] = function(_, run) assert.matches("X", run "e") end,
}
-- programs_spec.lua runs the first, and every node has the commands of the second.
local ELSEWHERE = { ["import-cinema"] = true, ["classic-console"] = true }

-- It has the habits that are errors from `usher "0.7"` on, and goes on after a rejection and an error.
local PIPED = [[
add-event piped hall
book piped ann A1
book piped bob A1
count = (count or 0) + 2
usher.book { "piped", "cid", "A" .. count }
error("goes on")
set colour blue
set colour
usher.set { "size", "3" }
book piped dan A3
]]

local function add_hall(c) c:must(1, "add-chart", "hall", '[{"row":"A","seats":9},{"row":"B","seats":9}]') end

for _, release in ipairs(releases) do
    describe("a node with the hooks of version " .. release.version, function()
        if not release.runs_source then return end
        local c, order
        local hooks = releases.find_lua(release, "^hooks/[^/]*%.lua$")
        setup(function()
            local paths = {}
            for i, hook in ipairs(hooks) do paths[i] = ("%q"):format(release.tree .. "/" .. hook.path) end
            c = cluster.new { n = 1, profile = ("scripts = { %s }"):format(table.concat(paths, ", ")) }
            add_hall(c)
            c:must(1, "add-event", "e", "hall", "--currency", "EUR")
            order = c:must(1, "book", "e", "ann", "A1").order
        end)
        teardown(function() c:close() end)

        it("runs and reloads them", function()
            process.wait_for("the booking is mirrored", 30, function()
                return process.run { "grep", "-rq", "--include=changes.jsonl", order, c.dir } == 0
            end)
            assert.equal(0, (c:run("config", "check", "--file", c.config)))
            assert.equal(0, (c:run("scripts", "reload")))
            c:must(1, "report")
            local running = 0
            for _, script in ipairs(c:must(1, "scripts")) do
                if script.script:find "hooks/" and script.errors == 0 then running = running + 1 end
            end
            assert.equal(#hooks, running)
        end)

        for _, plugin in ipairs(releases.find_lua(release, "^hooks/preferred%-site$")) do
            it("installs that version's plugin preferred-site", function()
                local status, out, err = c:run("plugin", "install", release.tree .. "/" .. plugin.path, "--yes",
                    "--set", "nodes=" .. c:addresses())
                assert.equal(0, status, out .. err)
            end)
        end

        for _, script in ipairs(releases.find_lua(release, "^scripts/.*%.lua$")) do
            local name = script.name:match "([^/]*)%.lua$"
            if not ELSEWHERE[name] then
                it("runs that version's script " .. name, function()
                    local copy = ("%s/%s.lua"):format(cluster.directory(), name)
                    files.write(copy, files.read(release.tree .. "/" .. script.path))
                    USES[name](c, function(...)
                        local status, out, err = c:run("run", copy, ...)
                        assert.equal(0, status, out .. err)
                        return out
                    end, order)
                end)
            end
        end
    end)
end

local function pipe(c, client)
    add_hall(c)
    local status = process.run({ client, "--at", c:addresses(), "console" }, { input = PIPED })
    return { status = status, taken = c:must(1, "seats", "piped").taken, size = c:must(1, "get", "size").value,
        colour = (c:json(1, "get", "colour") or {}).value }
end

local function outcome_of_pipe(client, node)
    local c = cluster.new { n = 1, program = node }
    local outcome = pipe(c, client)
    c:close()
    return outcome
end

for _, release in ipairs(releases.since(6)) do
    it("a piped console file does what the recording of version " .. release.version .. " shows", function()
        local expected = recordings.seen(release, "piped", function(old) return pipe(old, release.program) end)
        assert.same(expected, outcome_of_pipe(cluster.usher))
    end)
end

for _, release in ipairs(releases) do
    if release.is_live then
        it("a piped console file does what it did in version " .. release.version, function()
            local expected = outcome_of_pipe(release.program, release.program)
            assert.same({ A1 = "booked", A2 = "booked", A3 = "booked" }, expected.taken)
            assert.same(expected, outcome_of_pipe(cluster.usher))
            assert.same(expected, outcome_of_pipe(release.program))
            if release == releases.previous then
                assert.same(expected, outcome_of_pipe(cluster.usher, release.program))
            end
        end)
    end
end
