-- What holds for every policy, without a declaration.
local test = require "usher.test"

local function open(settings, more)
    return test.house { policy = ("return policy { price = function() return 4000 end, %s }"):format(settings),
        rows = { "A: ...." }, feature_level = more and more.feature_level }
end

local function with_command(body)
    return open(('commands = { command { name = "try", run = function(tx) %s end } }'):format(body))
end

it("reading a field that an order lacks is an error", function()
    with_command('return { tx:book { customer = "ann", event = "1", seats = { "A1" } }.label }')
        :refuses("try", { code = "INTERNAL", message = "order has no field 'label'" })
end)

describe("a number as a duration", function()
    it("stops a policy from loading, with what to write", function()
        for _, key in ipairs { "hold_ttl", "hold_max", "wait_ttl" } do
            assert.error_matches(function() open(key .. " = 900") end, key .. ' = 900 needs a unit: write "900s"')
        end
    end)

    it("is an error in a method of tx", function()
        for name, call in pairs { delay = 'tx:enqueue("mail", {}, { delay = 500 })',
            hold = 'tx:best { event = tx:event "1", customer = "ann", count = 1, hold = 500 }' } do
            with_command(call):refuses("try", { code = "INTERNAL", message = name .. " needs a unit" })
        end
    end)

    it("still means seconds as the stored value of a setting", function()
        local house = test.house { rows = { "A: ." }, settings = { time = 90 }, policy = [[
            local settings = require("usher.settings").declare { time = { "duration", default = "10m" } }
            return policy { hold_ttl = settings.time }]] }
        house:grants("hold 1 ann A1", { expires_at = house.now + 90000 })
    end)
end)

it("a house has no feature level below 9", function()
    open("", { feature_level = 9 }):grants "book 1 ann A1"
    assert.error_matches(function() open("", { feature_level = 8 }) end, "feature_level must be 9 or more")
end)
