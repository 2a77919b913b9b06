-- The policy version that sold an order prices a partial cancellation. If it cannot, the change is refused.
local json = require "cjson"
local policies = require "usher.house.policies"
local test = require "usher.test"

local GROUP = "price = function(_, ask) return ask.size >= 2 and 3000 or 4000 end"
local TODAY = [[return policy { price = function(_, ask) return ask.size >= 2 and 5000 or 5500 end,
    rulesets = { gala = {}, late = {} }, commands = {
        command { name = "kept", run = function(tx) return { parts = #tx:keys "\1policy-kept/" } end },
        command { name = "lose", run = function(tx) tx:set("\1policy-kept/1/0", nil) return {} end },
        command { name = "evict", args = { { "order", "order" } },
            run = function(tx, req) return tx:cancel(req.order, { "A1" }, { force = true }) end } } }]]

local function open(settings)
    return test.house { policy = ("return policy { %s }"):format(settings), rows = { "A: ........" },
        events = { "1", "2" } }
end

local function sell(house)
    house:grants "book 1 ann A1 A2 --method cash"
    house:grants "hold 1 bob A3 A4"
    return house
end

local function deploy_today(house, times)
    for _ = 1, times or 1 do house:deploy(TODAY) end
    return house
end

--- Returns a house that sells as `open` does, but under a version 2 whose stored text does not load.
local function open_unloadable(settings)
    local house = open(settings)
    local text = 'require "usher.gone" return policy {}'
    assert(house.store:record(policies.bundle_of(text), 2, house.now, "test", ("0"):rep(64)))
    house.policy_version, house.vm = 2, assert(policies.load_vm(house.bundle, 2))
    house.vm:seed(2)
    return house
end

describe("an order whose policy version no longer loads", function()
    local house
    before_each(function() house = deploy_today(sell(open_unloadable(GROUP))) end)

    it("refuses a change that needs its prices, and names the version, the cause and the way out", function()
        for _, line in ipairs { "cancel $ann A1", "cancel-seat 1 A1", "release $bob A3", "split $bob A3" } do
            local rejection = house:refuses(line, { code = "CONFLICT", hint = "--override" })
            assert.matches("policy version 2, which no longer loads: .*usher.gone", rejection.message)
        end
        house:grants("order $ann", { price = 6000, seats = "A1 A2" })
    end)

    it("follows the active policy after a manager's override, which the audit trail records", function()
        house:as { staff_role = "cashier" }:refuses("cancel $ann A1 --override ill", { code = "NOPERM" })
        house:as { staff_role = "manager" }:grants("cancel $ann A1 --override ill", { price = 3500 })
        assert.equal("prices of policy version 2", house:grants "audit --kind override"[1].details.rules)
        house:refuses("release $bob A3", { code = "CONFLICT" })
    end)

    it("allows the changes that do not need its prices", function()
        for _, line in ipairs { "cancel $ann", "cancel $ann A1 A2", "release $bob", "confirm $bob", "give $ann cy",
            "split $ann A1", "move $ann A1 A5", "refund $ann 100 --method card --reference r1" } do
            deploy_today(sell(open_unloadable(GROUP))):grants(line)
        end
    end)

    it("stops neither the venue nor expiry", function()
        house:grants("evict $ann", { price = 3000 })
        assert.equal(1, house:pass "11m")
        house = open_unloadable(GROUP)
        local price = house:grants("book 1 ann A1 2:A1 --method cash").price
        deploy_today(house):grants "cancel-orders 2"
        house:grants("order $ann", { price = price // 2, seats = "A1" })
    end)

    it("refuses to cancel one part of a split booking, because the other part may lose its discount", function()
        local part = house:as { access = "client" }:grants("split $ann A1").orders[2].order
        house:refuses("cancel " .. part, { code = "CONFLICT", message = "policy version 2" })
    end)

    it("loses tickets freely if it was sold without prices, or was given away", function()
        deploy_today(sell(open_unloadable "")):grants("cancel $ann A1", { price = 0 })
        house = open_unloadable(GROUP)
        house:grants "book 1 ann A1 A2 --unpaid"
        house:grants("waive-price $ann --reason press", { price = 0 })
        deploy_today(house):grants("cancel $ann A1", { price = 0 })
    end)
end)

it("refuses a change if the price function of the order's policy version fails", function()
    local house = sell(open 'price = function(_, ask) return ask.size >= 2 and 3000 or require "usher.gone" end')
    deploy_today(house):refuses("cancel $ann A1", { code = "CONFLICT", message = "version 1, which fails to price" })
    house:grants("cancel $ann A1 --override ill", { price = 3500 })
end)

describe("an order whose event has got a ruleset that its policy version lacks", function()
    local function with_new_ruleset(rulesets)
        local house = deploy_today(sell(open(("%s, rulesets = { %s }"):format(GROUP, rulesets))))
        house:grants "set-event 1 --rules late"
        return house
    end

    it("is priced by that version if all its rulesets have the same prices", function()
        with_new_ruleset(""):grants("cancel $ann A1", { price = 4000 })
        with_new_ruleset('gala = { hold_ttl = "5m" }'):grants("cancel $ann A1", { price = 4000 })
    end)

    it("is refused otherwise", function()
        for _, gala in ipairs { "price = function() return 1 end", 'charges = { { text = "Fee", price = 1 } }' } do
            with_new_ruleset("gala = { " .. gala .. " }")
                :refuses("cancel $ann A1", { code = "CONFLICT", message = "lacks the event's ruleset 'late'" })
        end
    end)
end)

describe("a policy version that is not among the newest 16", function()
    it("still prices its orders, even if it is large", function()
        local house = deploy_today(sell(open(GROUP .. " --[[" .. ("ä"):rep(60000) .. "]]")), 40)
        house:grants("kept", { parts = 3 })
        house:grants("cancel $ann A1", { price = 4000 })
    end)

    it("is kept by deploy-policy too", function()
        local house = sell(open(GROUP))
        for i = 1, 16 do house:grants { "deploy-policy", json.encode { ["policy.lua"] = TODAY .. " -- " .. i } } end
        house.policy_version, house.vm = 17, assert(policies.load_vm(policies.bundle_of(TODAY), 17))
        house:grants("cancel $ann A1", { price = 4000 })
    end)

    it("is deleted once no order has it", function()
        deploy_today(open(GROUP), 17):grants("kept", { parts = 0 })
        local house = deploy_today(sell(open(GROUP)), 16)
        house:play "move $ann A1 A5\nrelease $bob"
        house:grants("kept", { parts = 1 })
        deploy_today(house):grants("kept", { parts = 0 })
    end)

    it("refuses a change if an earlier release has dropped it", function()
        local house = deploy_today(sell(open(GROUP)), 16)
        house:grants "lose"
        house:refuses("cancel $ann A1", { code = "CONFLICT", message = "version 1, which is no longer stored" })
        house:grants("cancel $ann A1 --override ill", { price = 3500 })
    end)
end)
