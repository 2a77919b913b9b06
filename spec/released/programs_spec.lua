-- Labels: first
--- This version responds as each release did, and shows its data alike. The previous release's scripts and
--- sample profile work with it.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

-- ORDER is replaced by the last order that a response named.
local COMMANDS = {
    'add-chart hall [{"row":"A","seats":9},{"row":"B","seats":9}]', "add-event 1 hall", "hold 1 ann A1 A2 A3",
    "hold 1 bob A2", "release ORDER A3", "extend ORDER --ttl 20m", "confirm ORDER", "order ORDER",
    "move ORDER B1 B2",
    "cancel ORDER B2", "best 1 bob 2", "book 1 cid A9 --request r1", "book 1 cid A9 --request r1", "block 1 B9",
    "wait 1 dan 9", "seats 1", "seats 1 --full", "events", "event 1", "charts", "orders --customer ann",
    "unblock 1 B9", "set colour blue", "get colour", "book 2 ann A1",
}

--- Runs a command line and returns its response, or its error code.
local function run(c, line)
    local words = {}
    for word in line:gmatch "%S+" do words[#words + 1] = word == "ORDER" and c.order or word end
    local response, why = c:json(1, table.unpack(words))
    if type(response) == "table" and type(response.order) == "string" then c.order = response.order end
    return response or why:match "^%u+"
end

--- Asserts that every field of an old response is in the new one. IDs, indices and times only keep their type.
local function assert_kept(old, new, path)
    if type(old) == "table" then
        assert.is_table(new, path)
        assert.equal(#old, #new, path)
        for key, value in pairs(old) do assert_kept(value, new[key], path .. "." .. key) end
    elseif path:find "%.order$" or path:find "index$" or (tonumber(old) or 0) > 1e12 then
        assert.equal(type(old), type(new), path)
    else
        assert.equal(old, new, path)
    end
end

local function run_all(c, lines)
    local responses = {}
    for i, line in ipairs(lines) do responses[i] = run(c, line) end
    return responses
end

local function show_profile(program, release)
    local status, out, err = process.run { program, "config", "show", "--file", release.tree .. "/config.lua",
        "-w", "json" }
    assert.equal(0, status, err)
    return json.decode(out)
end

local READS = { "seats 1", "events", "charts", "orders --event 1", "get colour" }
local responses -- Those of this version to COMMANDS.

setup(function()
    local c = cluster.new { n = 1 }
    responses = run_all(c, COMMANDS)
    c:close()
end)

for _, release in ipairs(releases) do
    describe("compared with version " .. release.version .. ", this version", function()
        local upgraded, seen
        setup(function()
            upgraded, seen = recordings.upgraded(release, "programs", {}, function(old)
                local out = { responses = run_all(old, COMMANDS), profile = show_profile(release.program, release) }
                old:must(1, "set", "colour", "red")
                out.reads = run_all(old, READS)
                return out
            end)
        end)
        teardown(function() upgraded:close() end)

        it("returns the same response fields and error codes", function()
            for i, line in ipairs(COMMANDS) do
                assert.not_equal("BADARG", seen.responses[i], line)
                assert_kept(seen.responses[i], responses[i], line)
            end
        end)

        it("opens the released data directory with the same state", function()
            for i, line in ipairs(READS) do assert_kept(seen.reads[i], run(upgraded, line), line) end
        end)

        if release ~= releases.previous then return end

        it("shows the released sample profile in the same way", function()
            assert_kept(seen.profile, show_profile(cluster.usher, release), "config show")
        end)

        local function run_script(client)
            local own = cluster.new { n = 1 }
            finally(function() own:close() end)
            local scripts = release.tree .. "/lua/scripts/"
            local status, out, err = process.run { client, "--at", own:addresses(), "run", "--yes",
                scripts .. "import-cinema.lua", "@" .. scripts .. "cinema.json" }
            assert.equal(0, status, out .. err)
            assert.equal("booked", own:must(1, "seats", "1").taken.A1)
        end

        it("runs a released script for its own client", function() run_script(cluster.usher) end)
        if release.is_live then
            it("runs a released script for the released client", function() run_script(release.program) end)
        end
    end)
end
