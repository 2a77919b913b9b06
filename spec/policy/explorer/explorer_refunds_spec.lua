-- Labels: slow whole first
--- The explorer compares the money that comes back, and copes with what a set-up and a command declare.
local explorer = require "usher.house.explorer"
local test = require "usher.test"

local function explore(fields, options)
    options = options or {}
    options.policy = ('local rules = require "usher.rules" return policy { %s }'):format(fields)
    options.depth, options.walks = 1, options.walks or 1
    local report, findings = explorer.run(options)
    local names = {}
    for i, finding in ipairs(findings) do names[i] = finding.name end
    return names, report, findings[1], options
end

--- Plays a finding in the house of its report.
local function replay(report, finding, options)
    local house_options = load("return " .. report:match "House: test.house (%b{})")()
    house_options.policy = options.policy
    local house = test.house(house_options)
    for _, line in ipairs(options.setup or {}) do house:grants(line) end
    return house:play(finding.script)
end

local PRICE = "price = function() return 3000 end, "
local IS_LATE = "tx.now > place.event.starts_at - 48 * 3600000"
local DEADLINE = ([[cancel = function(tx, _, places)
    for _, place in ipairs(places) do if %s then deny "too late" end end
end]]):format(IS_LATE)

describe("the explorer", function()
    it("finds a deadline that a move to a later date evades", function()
        local names, report, finding, options = explore(PRICE .. ("hooks = { %s }"):format(DEADLINE))
        assert.same({ "refund" }, names)
        assert.matches("giving the tickets back costs 0, but 6000 if it is done directly", report)
        local order = replay(report, finding, options):grants "order $1"
        assert.same({ "cancelled", 0 }, { order.status, order.paid })
    end)

    it("finds nothing if the deadline stops that move too", function()
        local hooks = ("hooks = { %s, %s }"):format(DEADLINE, (DEADLINE:gsub("cancel", "reseat")))
        assert.same({}, (explore(PRICE .. hooks)))
    end)

    it("finds a wrapper's fee that a sibling lacks", function()
        local names, report = explore(PRICE .. [[wrappers = { cancel = function(tx, req, proceed)
            if req.order.status == "booked" then
                tx:add_line(req.order, { text = "Fee", amount = 500, refundable = false })
            end
            return proceed(req)
        end }]])
        assert.same({ "refund" }, names)
        assert.matches("cancel%-seat", report)
    end)

    it("tries the options that a wrapper adds", function()
        local source = PRICE .. ([[hooks = { %s, %s }, wrappers = { move = { options = { kindly = "bool" },
            run = function(tx, req, proceed)
                tx:set("kindly", req.kindly)
                local order = proceed(req)
                tx:set("kindly", nil)
                return order
            end } }]]):format(DEADLINE, (DEADLINE:gsub("cancel", "reseat"):gsub("if ", "if not tx:get 'kindly' and ")))
        assert.matches("--kindly", select(2, explore(source)), 1, true)
    end)

    it("finds a fee for cancelling that another command lacks", function()
        local names, report = explore(PRICE .. [[commands = { command { name = "cancel",
            args = { { "order", "order" } },
            run = function(tx, req) return tx:cancel(req.order, nil, { keep = 500 }) end } }]])
        assert.same({ "refund" }, names)
        assert.matches("cancel%-seat", report)
    end)

    local function refusing(condition)
        return ([[hooks = { cancel = function(tx, order, places)
            for _, place in ipairs(places) do if %s then deny "no refund" end end
        end }]]):format(condition)
    end
    for _, case in ipairs {
        { "a deadline weeks ahead", "move", refusing "tx.now > place.event.starts_at - 30 * 86400000" },
        { "a date's attribute", "move", refusing "place.event.attributes.refundable == false" },
        { "the customer", "give", refusing 'not order.customer:find "^member"' },
        { "earlier refunds", "give", refusing "tx:get(order.customer) or tx:set(order.customer, true) and false" },
        { "the order", "split", refusing 'tx:get "first" == order.id'
            :gsub("hooks = {", '%0 take = function(tx, order) tx:set("first", order.id) end,') },
    } do
        it("finds a way around terms that depend on " .. case[1], function()
            local names, report = explore(PRICE .. case[3])
            assert.same({ "refund" }, names)
            assert.matches("\n    " .. case[2], report)
        end)
    end

    it("finds points that are spent before their purchase is cancelled, and no fault in spending them", function()
        local points = PRICE .. [[hooks = { %s pay = function(tx, order) tx:set(order.customer, true) end },
            commands = { command { name = "redeem", args = { { "order", "order" } }, run = function(tx, req)
                if req.order.status ~= "held" or not tx:get(req.order.customer) then deny "no points" end
                tx:set(req.order.customer, nil)
                return tx:add_line(req.order, { text = "Points", amount = -300 })
            end } }]]
        assert.same({ "price:cancel+reprice" }, (explore(points:format "", { walks = 2 })))
        assert.same({}, (explore(points:format 'cancel = function() deny "final" end,', { walks = 2 })))
    end)

    local SPENDING = {
        ["a hook"] = { "booked = spend", "" },
        ["a command"] = { "", [[command { name = "spend", args = { { "order", "order" } }, run = function(tx, req)
            return req.order.status == "held" and spend(tx, req.order) or deny "only for a hold"
        end }]] },
    }
    --- A policy whose command `back` returns a booking for credit of `worth`, which only the policy knows about.
    local function with_credit(worth, hooks, commands)
        return ([[local function spend(tx, order)
            local used = math.min(tx:get(order.customer) or 0, order.price)
            if used == 0 then return order end
            tx:set(order.customer, tx:get(order.customer) - used)
            return tx:add_line(order, { text = "Credit", amount = -used })
        end
        return policy { price = function() return 4000 end, hooks = { %s },
            charges = function(_, ask) return { ask.codes.SPRING and { text = "Spring", percent = -25 } } end,
            commands = { command { name = "back", args = { { "order", "order" } }, run = function(tx, req)
                local order = req.order
                if order.status ~= "booked" then deny "not booked" end
                tx:set(order.customer, (tx:get(order.customer) or 0) + %s)
                return tx:cancel(order, nil, { keep = order.paid })
            end }, %s } }]]):format(hooks, worth, commands)
    end
    for name, parts in pairs(SPENDING) do
        local function report(worth)
            return (explorer.run { policy = with_credit(worth, parts[1], parts[2]), depth = 1, walks = 1 })
        end
        it("takes credit that " .. name .. " spends for money that has come back", function()
            assert.matches("No loophole found", report "order.paid")
        end)

        it("finds more such credit than was paid, if " .. name .. " spends it", function()
            assert.matches("SPRING.*back %$1.*credit of 4000, which is 1000 more",
                report "(order.paid > 0 and 4000 * #order.seats or 0)")
            assert.matches("back %$1.*credit of 4000.*\n1 finding", report "order.price")
        end)
    end

    it("finds money that comes back where the terms give only credit", function()
        local cancel = ([[command { name = "cancel", args = { { "order", "order" } }, run = function(tx, req)
            local order, place = req.order, req.order.seats[1]
            if order.status ~= "booked" or not (%s) then return tx:cancel(order) end
            tx:set(order.customer, (tx:get(order.customer) or 0) + order.paid)
            return tx:cancel(order, nil, { keep = order.paid })
        end }]]):format(IS_LATE)
        local report = explorer.run { policy = with_credit("order.paid", "booked = spend", cancel), depth = 1,
            walks = 1, accept = { ["cancel-seat"] = "it is for staff" } }
        assert.matches("refund\n.*move %$1[^\n]* 2:.*cancel %$1.*costs 0, but", report)
    end)

    it("finds no way around a schedule in `return_fee`", function()
        assert.same({}, (explore(PRICE .. [[return_fee = rules.fee_schedule {
            cancel = { { to = "-48h", price = 600 }, { to = "-4h", percent = 50 } } }]])))
    end)

    it("takes a fee that is never refunded for no loophole", function()
        assert.same({}, (explore [[price = function(_, _, place) return place.event.id == "1" and 9000 or 1000 end,
            charges = { { text = "Fee", percent = 10, refundable = false } }]]))
    end)

    it("mentions a second order, unless the limit is for each customer", function()
        local names, report = explore(PRICE .. "rules = { rules.party { max = 3 } }", { walks = 0 })
        assert.same({}, names)
        assert.matches("Hint: the rule party allows 3 in one order", report)
        report = select(2, explore(PRICE .. "rules = { rules.max_per_customer(3) }", { walks = 0 }))
        assert.not_matches("Hint", report)
    end)

    it("leaves the orders of the set-up alone, and counts them in a script", function()
        local setup = { "book 2 ann A1 --method cash" }
        local hook = 'hooks = { refund = function(tx) tx:set("n", 1) end, take = function(tx) tx:set("n", 2) end'
        assert.same({}, (explore(PRICE .. hook .. " }", { setup = setup })))
        local names, report, finding, options = explore(PRICE .. hook .. ", " .. DEADLINE .. " }", { setup = setup })
        assert.same({ "refund" }, names)
        assert.equal("booked", replay(report, finding, options):grants "order $1".status)
    end)

    it("passes numbers within a command's bounds", function()
        local _, report = explore(PRICE .. [[commands = { command { name = "bid",
            args = { { "order", "order" }, { "euros", "int" } },
            guest = { args = { "order", "euros" }, order = "order", bounds = { euros = { min = 5, max = 200 } } },
            run = function(tx, req) tx:set("bid", req.euros) return {} end } }]], { walks = 0 })
        assert.matches("Explored: [^\n]*bid", report)
    end)
end)
