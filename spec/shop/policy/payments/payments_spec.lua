--- Tests the ledger of a guest's booking.
local test = require "usher.test"

local PRICES = [[price = function(_, ask, place)
    return (place.category == "gold" and 3000 or 1000) + (ask.codes.GROUP and ask.size < 3 and 1500 or 0)
end]]

local function house(fields, options)
    local given = { rows = { "A: ......", "B gold: ...." }, events = { ["1"] = { currency = "EUR" },
        ["2"] = { currency = "USD" } }, user = { name = "desk", access = "operator" },
        policy = ("return policy { %s, %s }"):format(PRICES, fields or "") }
    for key, value in pairs(options or {}) do given[key] = value end
    return test.house(given)
end

describe("a booking", function()
    it("is unpaid and has no user if a guest makes it", function()
        local h = house()
        local o = h:as { guest = "ann" }:grants("book 1 ann A1", { paid = 0, balance = 1000 })
        assert.is_nil(h:grants("ledger " .. o.order)[1].user)
        assert.same({}, h:grants("cancel " .. o.order, { balance = 0 }).refunds)
    end)
end)
