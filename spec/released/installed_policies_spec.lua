--- The previous release's templates and example policies pass their specs, and a cluster that runs one of those
--- policies sells the same after the upgrade. If that release is live, its shipped plugins pass their specs too.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local releases = require "spec.support.released"

local release = releases.previous

--- The released cases that use what the changelog has removed: a module's former name, the method `comp`, or a
--- `refund_owed` of nil. It is the spec that uses these, and not the plugin.
local BROKEN_CASES = {
    ["lua/plugins/invoices"] = { 132 }, ["lua/plugins/mail"] = { 73 }, ["lua/plugins/members"] = { 97, 252, 293 },
    ["lua/plugins/self-service"] = { 95, 184, 293 },
}

local function assert_passes(kind, folder)
    local status, out, err = process.run({ cluster.usher, kind, "test", release.tree .. "/" .. folder },
        { seconds = 300 })
    local failed = {}
    for line in out:gmatch " %-> %S+ @ (%d+)" do failed[#failed + 1] = tonumber(line) end
    table.sort(failed)
    assert.same(BROKEN_CASES[folder] or {}, failed, out .. err)
    assert.equal(failed[1] and 1 or 0, status, out .. err)
    assert.matches("[1-9]%d* successes", out)
end

--- Returns the names of the folders in `parent` that have a spec.
local function with_specs(parent)
    local names = {}
    for _, name in ipairs(releases.names_in(release, parent)) do
        local has_spec = table.concat(releases.names_in(release, parent .. "/" .. name), " "):find "_spec%.lua"
        names[#names + 1] = has_spec and name or nil
    end
    assert(#names >= 9)
    return names
end

for _, kind in ipairs { "plugin", "policy", "script" } do
    it(("the template for a %s of version %s passes its specs"):format(kind, release.version), function()
        assert_passes("policy", "lua/templates/" .. kind)
    end)
end

for _, name in ipairs(with_specs "lua/policy") do
    it(("the policy %s of version %s passes its specs"):format(name, release.version), function()
        assert_passes("policy", "lua/policy/" .. name)
    end)
end

if not release.is_live then return end

for _, name in ipairs(with_specs "lua/plugins") do
    it(("the plugin %s of version %s passes its specs"):format(name, release.version), function()
        assert_passes("plugin", "lua/plugins/" .. name)
    end)
end

local CHART = json.encode { rows = { { row = "A", seats = 8, category = "stalls" } },
    areas = { { name = "HALL", capacity = 99, category = "field" },
        { name = "ECONOMY", capacity = 9, category = "economy" } } }
-- The arguments of `hold` after the customer, for the policies that do not sell two seats.
local TICKETS = { school = { "HALL*14=student", "HALL*1=teacher" }, festival = { "HALL*2" },
    airline = { "ECONOMY*2" }, desks = { "A1" } }

for _, name in ipairs(releases.names_in(release, "lua/policy")) do
    it(("the policy %s of version %s keeps selling"):format(name, release.version), function()
        local c = cluster.new { n = 1, program = release.program }
        finally(function() c:close() end)
        local status, out, err = process.run { release.program, "--at", c:addresses(), "policy", "deploy",
            release.tree .. "/lua/policy/" .. name, "--no-test" }
        assert.equal(0, status, out .. err)
        local attributes = json.encode { start = os.date("!%Y-%m-%d %H:%M", os.time() + 10 * 86400) }
        local function hold(event)
            c:must(1, "add-event", event, CHART, "--attributes", attributes)
            if name == "stadium" then
                process.wait_for("the buyer's turn", 30, function()
                    return c:must(1, "join", event, "buyer-" .. event).status == "admitted"
                end)
            end
            return c:must(1, "hold", event, "buyer-" .. event, table.unpack(TICKETS[name] or { "A1", "A2" })).order
        end
        local function confirm(order)
            local booked = c:must(1, "confirm", order)
            for _, place in ipairs(booked.seats) do place.event = nil end
            return { booked.status, booked.price, booked.seats }
        end

        local expected, begun = confirm(hold "1"), hold "2"
        assert.equal(0, c:stop(1))
        c.nodes[1].program = nil
        c:start(1)
        process.wait_for("the level rises", 30, function()
            return (c:json(1, "status") or {}).feature_level == releases.current_level
        end)
        assert.same(expected, confirm(begun))
        assert.same(expected, confirm(hold "3"))
    end)
end
