--- A policy that charges for cancelling in a wrapper, as releases without terms taught, charges the same after an
--- upgrade.
local json = require "cjson"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local POLICY = [[local function with_fee(tx, req, proceed)
    local order = req.order
    for _, place in ipairs(order.status == "booked" and order.seats or {}) do
        local goes = not req.seats[1]
        for _, named in ipairs(req.seats) do goes = goes or named.seat == place.seat end
        if goes then
            tx:add_line(order, { text = "Cancellation fee", amount = 600, refundable = false, seats = { place } })
        end
    end
    return proceed(req)
end
return policy { usher = "0.8", price = function() return 4000 end, wrappers = { cancel = with_fee } }]]

--- Cancels one seat of an order and then the other. Returns the refund that is owed after each step.
local function cancel_in_steps(c, order, seat)
    local amounts = {}
    for i, words in ipairs { { order, seat }, { order } } do
        c:must(1, "cancel", table.unpack(words))
        amounts[i] = c:must(1, "order", order).refund_owed
    end
    return amounts
end

local function sell(c, ...) return c:must(1, "book", "1", "ann", "--method", "card", ...).order end

for _, release in ipairs(releases.since(8)) do
    it(("a wrapper that was deployed with version %s keeps its fee"):format(release.version), function()
        local c, seen = recordings.upgraded(release, "charging-wrapper", {}, function(old)
            old:must(1, "deploy-policy", json.encode { ["policy.lua"] = POLICY })
            old:must(1, "add-event", "1", "A 1-9", "--currency", "EUR")
            return { amounts = cancel_in_steps(old, sell(old, "A1", "A2"), "A1"), order = sell(old, "A3", "A4") }
        end)
        finally(function() c:close() end)
        assert.same({ 3400, 6800 }, seen.amounts)
        assert.same(seen.amounts, cancel_in_steps(c, seen.order, "A3"))
        c:must(1, "deploy-policy", json.encode { ["policy.lua"] = POLICY .. " -- once more" })
        assert.same(seen.amounts, cancel_in_steps(c, sell(c, "A5", "A6"), "A5"))
    end)
end
