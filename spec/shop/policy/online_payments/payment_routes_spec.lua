-- Labels: slow
--- Tests the routes with which a guest starts and follows a payment. Each step is one command.
local test = require "usher.test"

local POLICY = [[
local function builtin(module, name)
    for _, one in ipairs(require(module)) do
        if one.name == name then
            local copy = {}
            for key, value in pairs(one) do copy[key] = value end
            return copy
        end
    end
end
return policy { price = function() return 2000 end, %s }]]

describe("a provider's routes", function()
    local house, ann, commands, restore

    --- Records the commands that the plugin sends in `commands`.
    local function open(fields)
        house = test.house { rows = { "A: ...." }, events = { play = { currency = "EUR" } },
            user = { name = "boss", access = "admin" }, policy = POLICY:format(fields or "") }
        house:install("lua/plugins/test-pay", {}, { allow = "free tickets" })
        house:run_timers()
        ann, commands = house:as { guest = "ann" }, {}
        local methods = debug.getmetatable(house.store).__index
        local run = methods.run
        restore = function() methods.run = run end
        function methods.run(store, vm, words, now, user)
            if user.name == "plugin:test-pay" and words[1] ~= "usher:plugin-get" then
                commands[#commands + 1] = words[1]:gsub("^usher:", "")
            end
            return run(store, vm, words, now, user)
        end
    end
    after_each(function() restore() end)

    local function hold(customer, seat)
        local order = house:grants { "hold", "play", customer, seat }.order
        house:grants { "set-contact", order, "--name", "Ann", "--email", "ann@example.org" }
        return order
    end

    local function pay(...)
        return ann:request("POST /x/test-pay/pay", { body = { orders = { ... }, amount = 2000 * #{ ... } } })
    end

    local function attempts_of(order) return house:grants("payments " .. order) end

    local function sent()
        local line = table.concat(commands, " ")
        commands = {}
        return line
    end

    it("sell two orders, and leave no job behind", function()
        open()
        local order = hold("ann", "A1")
        local payment = pay(order, hold("ann", "A2")).json.payment
        assert.equal("start-payment set-payment", sent())
        assert.equal(1, #house:jobs())
        local status = ann:request("GET /x/test-pay/status/" .. payment).json
        assert.equal(house:order(order).expires_at, status.held_until)
        assert.equal("payment", sent())
        house:grants { "set-payment", payment, "--data", '{"outcome":"paid"}' }
        ann:request("GET /x/test-pay/return/" .. payment)
        assert.equal("payment settle", sent())
        assert.equal("booked", house:order(order).status)
        assert.same({}, house:jobs())
    end)

    it("settle by polling, and go on polling an attempt that the buyer has cancelled", function()
        open()
        local first, second = pay(hold("ann", "A1")).json.payment, pay(hold("ann", "A2")).json.payment
        assert.equal("failed", ann:request("POST /x/test-pay/cancel/" .. second).json.status)
        for _, payment in ipairs { first, second } do
            house:grants { "set-payment", payment, "--data", '{"outcome":"paid"}' }
        end
        house:advance "2m"
        house:grants("payment " .. first, { status = "paid" })
        house:grants("payment " .. second, { status = "paid" })
    end)

    it("stop polling an attempt when it is settled", function()
        open()
        local payment = pay(hold("ann", "A1")).json.payment
        assert.equal(1, #house:jobs())
        house:grants { "settle", payment, "2000", "EUR" }
        assert.equal(0, #house:jobs())
    end)

    it("keep a job named `poll` that a plugin has added for its own purpose", function()
        open()
        local payment = house:grants { "start-payment", hold("ann", "A1"), "--provider", "test-pay" }.payment
        house:grants { "enqueue", "test-pay/poll", ('{"payment":"%s"}'):format(payment), "--key", payment }
        house:grants { "settle", payment, "2000", "EUR" }
        assert.equal(1, #house:jobs())
    end)

    it("continue an open checkout, and start at most six", function()
        open()
        local order = hold("ann", "A1")
        for count = 1, 6 do
            local payment = pay(order).json.payment
            assert.equal(payment, pay(order).json.payment)
            assert.equal(count, #attempts_of(order))
            ann:request("POST /x/test-pay/cancel/" .. payment)
        end
        assert.equal("LIMIT", pay(order).json.code)
    end)

    it("do not reveal another guest's order or payment", function()
        open()
        local own, other = hold("ann", "A1"), hold("bob", "A2")
        local missing = pay "7H2K"
        assert.equal(404, missing.status)
        for _, response in ipairs { pay(other), pay(own, other), pay "not an ID", pay "--dry-run" } do
            assert.same({ 404, missing.body }, { response.status, response.body })
        end
        assert.same({}, attempts_of(other))
        local path = "/x/test-pay/status/" .. pay(own).json.payment
        assert.equal(404, house:as { guest = "bob" }:request("GET " .. path).status)
        assert.equal(404, ann:request "GET /x/test-pay/status/P1".status)
    end)

    it("ask for an email address first", function()
        open()
        assert.equal(400, pay(house:grants "hold play ann A1".order).status)
    end)

    for what, fields in pairs {
        ["a rule"] = [[rules = { rule { name = "never", on = "confirm", message = "no",
            check = function(_, ask) return ask.command ~= "confirm" end } }]],
        ["the hook `bill`"] = [[hooks = { bill = function() deny { message = "no" } end }]],
        ["a replaced `confirm`"] = [[commands = { (function(own)
            own.run = function() deny { message = "no" } end
            return own
        end)(builtin("features.orders.commands.book", "confirm")) }]],
        ["a replaced `start-payment`"] = [[commands = { (function(own)
            own.run = function() deny { message = "no" } end
            return own
        end)(builtin("features.online_payments.commands.payment_attempts", "start-payment")) }]],
    } do
        it("start no payment that is rejected by " .. what, function()
            open(fields)
            local order = hold("ann", "A1")
            assert.same({ code = "DENIED", detail = "no" }, pay(order).json)
            assert.same({}, attempts_of(order))
            assert.same({}, house:jobs())
        end)
    end

    it("keep nothing of the trial confirmation", function()
        open [[hooks = { booked = function(tx) tx:set("booked", true) end }]]
        local order = hold("ann", "A1")
        assert.equal(200, pay(order).status)
        assert.equal("held", house:order(order).status)
        assert.is_nil(house:get "booked")
    end)

    it("ask the buyer to try again if `payment` fails during an election", function()
        open()
        local payment = pay(hold("ann", "A1")).json.payment
        house:fake_command("payment", function() return nil, "there is no leader", "NOQUORUM" end)
        for _, route in ipairs { "GET status", "POST cancel", "GET return", "GET checkout" } do
            assert.equal(503, ann:request(route:gsub(" ", " /x/test-pay/") .. "/" .. payment).status, route)
        end
    end)
end)
