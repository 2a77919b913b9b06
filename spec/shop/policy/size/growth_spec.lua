-- Labels: slow
--- Runs every command, plugin's route and piece of timed work with ten times the events, and with ten times the orders
--- at one event, and compares the counted work (docs/internals/testing.md).
require "usher.test"
local declared = require "spec.shop.policy.size.declared"
local kinds = require "base.argument_kinds"
local process = require "spec.support.process"
local stepping = require "node.api.stepping"
local unmeasured = require "spec.shop.policy.size.unmeasured"
local Venue = require "spec.shop.policy.size.venue"

local SMALL, LARGE = 100, 1000
local NOISE = 5000 -- Lua's instructions are counted in thousands. Passing the 900 further records in C counts 9,000.

-- The test must find these, although the first has a cursor, and the second's loop is in C.
local PLANTED = [[
command { name = "planted-events", options = { { "after", "string", means = "cursor" } }, run = function(tx)
    for _, event in ipairs(tx:events()) do local _ = event.attributes end
    return {}
end },
command { name = "planted-orders", args = { { "event", "event" } }, run = function(tx, req)
    return tx:orders { event = req.event, checked_in = true }
end },
command { name = "planted-rejection", run = function() deny "never" end },]]

local function is_paged(command)
    for _, argument in ipairs(command and command.args or {}) do
        if kinds.of(argument) == "cursor" or argument.name == "after" then return true end
    end
end

local function is_declared(reasons, request)
    for option in request.line:gmatch " %-%-[%w-]+" do
        if reasons[request.name .. option] then return true end
    end
    return reasons[request.name] or stepping.of(request.command)
end

--- A page may cost more as far as it is longer.
local function has_grown(request, small, large)
    local longer = is_paged(request.command) and math.max(1, #large.text / #small.text) or 1
    return large.work > small.work * longer * 1.25 + NOISE
end

--- Judges the result from the large venue. It runs the request in the small one only if that can change the verdict.
local function fault_of(small_venue, request, large, reasons)
    local has_failed = large.text:find "^INTERNAL" or large.text:find "^LIMIT"
    local may_have_grown = large.work > NOISE and not is_declared(reasons, request)
    if not (has_failed or may_have_grown) then return nil end
    local small = small_venue:measure(request)
    if has_failed and small.ok then return ("%s: %s"):format(request.line, large.text) end
    return may_have_grown and has_grown(request, small, large)
        and ("%s: from %d to %d"):format(request.line, small.work, large.work)
end

describe("the work of a request", function()
    local venue, requests
    setup(function()
        venue = Venue.new(PLANTED)
        requests = venue:requests()
    end)

    it("is measured for an accepted request of each command, route, job and timer", function()
        local all, rejected = {}, {}
        for _, request in ipairs(requests) do
            all[request.name] = true
            if request.is_rejected and not venue.is_sent_by_others[request.name] then
                rejected[request.name] = ("%s: %s"):format(request.line, venue:measure(request).text)
            end
        end
        assert.truthy(rejected["planted-rejection"])
        rejected["planted-rejection"] = nil
        for _, names in pairs(unmeasured) do
            for _, name in ipairs(names) do
                assert(all[name], "there is no " .. name)
                rejected[name] = nil
            end
        end
        assert.same({}, rejected, "add a request that succeeds to prepared.lua")
        for _, reasons in pairs(declared) do
            for name in pairs(reasons) do assert(all[name:gsub(" %-%-.*", "")], "there is no " .. name) end
        end
    end)

    for _, things in ipairs { "events", "orders" } do
        it("grows with the " .. things .. " only where that is declared", function()
            local results, found = {}, {}
            venue:trying(function()
                Venue.GROW[things](venue, 1, SMALL)
                venue:trying(function()
                    Venue.GROW[things](venue, SMALL + 1, LARGE)
                    for i, request in ipairs(requests) do results[i] = venue:measure(request) end
                end)
                for i, request in ipairs(requests) do
                    found[request.name] = fault_of(venue, request, results[i], declared[things]) or found[request.name]
                end
            end)
            assert.truthy(found["planted-" .. things])
            found["planted-" .. things] = nil
            assert.same({}, found)
        end)
    end

    it("is divided by the shares of engine/budget.lua in features and plugins", function()
        local status, out = process.run { "/bin/grep", "-rn", ":used()", "lua/features", "lua/shop/features",
            "lua/plugins" }
        assert.same({ 1, "" }, { status, out })
    end)
end)
