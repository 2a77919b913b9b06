-- Labels: slow
--- Runs every command, plugin's route and piece of timed work with ten times the events, and with ten times the orders
--- at one event, and compares the counted work (docs/internals/testing.md).
require "usher.test"
local collections = require "base.collections"
local declared = require "spec.shop.policy.size.declared"
local kinds = require "base.argument_kinds"
local process = require "spec.support.process"
local stepping = require "node.api.stepping"
local Venue = require "spec.shop.policy.size.venue"

local SMALL, LARGE = 100, 1000
local NOISE = 5000 -- Lua's instructions are counted in thousands. Passing the 900 further records in C counts 9,000.

-- The test must find these two, although one has a cursor, and the other's loop is in C.
local PLANTED = [[
command { name = "planted-events", options = { { "after", "string", means = "cursor" } }, run = function(tx)
    for _, event in ipairs(tx:events()) do local _ = event.attributes end
    return {}
end },
command { name = "planted-orders", args = { { "event", "event" } }, run = function(tx, req)
    return tx:orders { event = req.event, since = tx.now + 1 }
end },]]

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

describe("the work of a request", function()
    local venue, requests
    setup(function()
        venue = Venue.new(PLANTED)
        requests = venue:requests()
    end)

    it("is measured for accepted requests of most commands and routes", function()
        local all, accepted = {}, {}
        for _, request in ipairs(requests) do
            all[request.name], accepted[request.name] = true, not request.is_rejected or nil
        end
        local count, total = #collections.sorted_keys(accepted), #collections.sorted_keys(all)
        assert(count >= 0.75 * total, ("only %d of %d"):format(count, total))
        for _, reasons in pairs(declared) do
            for name in pairs(reasons) do assert(all[name:gsub(" %-%-.*", "")], "there is no " .. name) end
        end
    end)

    for _, things in ipairs { "events", "orders" } do
        it("grows with the " .. things .. " only where that is declared", function()
            local small, found = {}, {}
            venue:trying(function()
                Venue.GROW[things](venue, 1, SMALL)
                for i, request in ipairs(requests) do small[i] = venue:measure(request) end
                Venue.GROW[things](venue, SMALL + 1, LARGE)
                for i, request in ipairs(requests) do
                    local large, name = venue:measure(request), request.name
                    local may_grow = is_declared(declared[things], request)
                    if small[i].ok and (large.text:find "^INTERNAL" or large.text:find "^LIMIT") then
                        found[name] = ("%s: %s"):format(request.line, large.text)
                    elseif not may_grow and has_grown(request, small[i], large) then
                        found[name] = ("%s: from %d to %d"):format(request.line, small[i].work, large.work)
                    end
                end
            end)
            assert.truthy(found["planted-" .. things])
            found["planted-" .. things] = nil
            assert.same({}, found)
        end)
    end

    it("is divided by the shares of engine/budget.lua in every feature", function()
        local status, out = process.run { "/bin/grep", "-rn", ":used()", "lua/features", "lua/shop/features" }
        assert.same({ 1, "" }, { status, out })
    end)
end)
