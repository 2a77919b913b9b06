-- What holds for guests under every policy, without a declaration.
local policies = require "usher.house.policies"
local test = require "usher.test"

local function open(settings)
    return test.house { policy = ("return policy { %s }"):format(settings), rows = { "A: ........" } }
end

it("a guest cannot give a negative number", function()
    local guest = open([[price = function() return 4000 end,
        commands = { command { name = "tip", args = { { "order", "order" }, { "amount", "money" } },
        guest = { args = { "order", "amount" }, order = "order", held = true },
        run = function(tx, req) return tx:add_line(req.order, { text = "Tip", amount = req.amount }) end } }]])
        :as { guest = "guest-1" }
    local id = guest:grants("hold 1 guest-1 A1").order
    guest:grants("tip " .. id .. " 100")
    guest:refuses("tip " .. id .. " -3900", { code = "BADARG", message = "amount must be at least 0" })
end)

it("a guest does not learn why the policy version that sold an order no longer loads", function()
    local house = open "price = function(_, ask) return ask.size >= 2 and 3000 or 4000 end"
    -- The house sells as version 2, whose stored text does not load.
    assert(house.store:record(policies.bundle_of 'require "usher.gone" return policy {}', 2, house.now, "test",
        ("0"):rep(64)))
    house.policy_version, house.vm = 2, assert(policies.load_vm(house.bundle, 2))
    local guest = house:as { guest = "guest-1" }
    local id = guest:grants("hold 1 guest-1 A1 A2").order
    guest:deploy "return policy { price = function() return 5000 end }"
    local rejection = guest:refuses("release " .. id .. " A1", { code = "CONFLICT" })
    assert.is_nil(rejection.message:find "gone")
end)
