-- Labels: slow whole
--- The explorer compares a change with its detours, holds several orders at once, and lets staff prepare the sale.
local explorer = require "usher.house.explorer"
local test = require "usher.test"

--- Returns the names of the findings and the report. Each finding must play in the house of the report.
local function explore(fields, walks)
    local policy = ('local rules = require "usher.rules" return policy { price = function() return 3000 end, %s }')
        :format(fields)
    local report, findings = explorer.run { policy = policy, depth = 1, walks = walks or 1, events = { "1" },
        rows = { "A: ....." } }
    local names = {}
    for i, finding in ipairs(findings) do
        local options = load("return " .. report:match "House: test.house (%b{})")()
        options.policy, names[i] = policy, finding.name
        local house = test.house(options)
        for line in (report:match "Set%-up: ([^\n]*)" or ""):gmatch "[^;]+" do house:grants(line) end
        house:play(finding.script)
    end
    return names, report
end

describe("the explorer", function()
    it("finds a hold that is extended for days after its price has risen", function()
        local function report(limits)
            return (explorer.run { depth = 1, walks = 1, rows = { "A: .." },
                events = { ["1"] = { attributes = { start = "2026-04-01 20:00" } } },
                policy = ([[return policy { %s, price = function(tx, _, place)
                    return place.event.starts_at - tx.now >= 30 * 86400000 and 3000 or 5000
                end }]]):format(limits) })
        end
        assert.matches("price:extend.*extend %$1.*cost 3000, but 5000", report 'hold_max = "7d"')
        assert.matches("Explored: [^\n]*extend.*No loophole", report 'hold_max = "2h"')
        assert.matches("No loophole", report 'hold_ttl = "7d", hold_max = "7d"')
    end)

    it("shows each way around a rule in its one finding", function()
        local names, report = explore([[rules = { rule { name = "two", check = function(tx, ask)
            return ask.verb ~= "take" or select(2, tx:count(ask.event, ask.customer)) + ask.size <= 2
        end } }]], 6)
        assert.same({ "two" }, names)
        local ways = {}
        for script in report:gmatch "%[%[(.-)%]%]" do ways[#ways + 1] = script:match "(%S+)[^\n]*%s*$" end
        table.sort(ways)
        assert.matches("confirm.*give", table.concat(ways, " "))
    end)

    it("blames a command that skips the rules, and not the rule", function()
        local _, report = explore [[rules = { rule { name = "fifth", on = "always",
            seat = function(_, _, seat) return seat.label ~= "A5" end } },
            commands = { command { name = "pick", args = { { "order", "order" } },
                run = function(tx, req) return tx:move(req.order, { "A5" }, { rules = false }) end } }]]
        assert.matches("The command pick does not run this rule", report)
    end)

    it("counts the lines that the set-up has run", function()
        local _, report = explore [[rules = { function(tx, ask) return not tx:get(ask.customer) end },
            commands = { command { name = "ban", access = "operator", args = { { "customer", "customer" } },
                run = function(tx, req)
                    tx:set(req.customer, true)
                    return {}
                end } }]]
        assert.matches("Set%-up: ban bob", report)
        assert.not_matches("Never ran", report)
    end)

    it("finds a fee for a move that a swap lacks, unless that is meant", function()
        local fee = 'tx:add_line(%s, { text = "Fee", amount = 300 })'
        local wrapper = "wrappers = { %s move = function(tx, req, proceed) %s return proceed(req) end }"
        local names, report = explore(wrapper:format('["set-seats"] = false,', fee:format "req.order"))
        assert.same({ "change:move" }, names)
        assert.matches("swap %$1.*cost 3000, but 3300", report)
        assert.same({}, (explore(wrapper:format('["set-seats"] = false, swap = false,', fee:format "req.order"))))
        assert.same({}, (explore(("hooks = { reseat = function(tx, order) %s end }"):format(fee:format "order"))))
    end)

    it("finds a limit on changes that a split resets", function()
        local twice = [[hooks = { %s = function(tx, order)
            local count = tx:get(order.id) or 0
            if count == 2 then deny "only twice" end
            tx:set(order.id, count + 1)
        end, %s }]]
        local names, report = explore(twice:format("give", ""))
        assert.same({ "change:give" }, names)
        assert.matches("split %$1.*`give` is rejected: only twice", report)
        assert.same({ "change:move" }, (explore(twice:format("reseat", ""))))
        assert.same({}, (explore(twice:format("give", 'split = function() deny "no" end'))))
    end)

    it("takes a risen price for no fee, and the rest of an order for no limit on changes", function()
        assert.same({}, (explore "price = function(_, _, place) return 3000 + 500 * place.event.counts.booked end"))
        assert.same({}, (explore 'rules = { rules.adjacent { on = "always" } }'))
    end)

    it("finds a ban after an expired hold that a release avoids", function()
        local ban = [[rules = { function(tx, ask) return ask.after ~= "held" or not tx:get(ask.customer) end },
            hooks = { expire = BAN, %s }]]
        local function with(more)
            return (ban:format(more):gsub("BAN", "function(tx, order) tx:set(order.customer, true) end"))
        end
        assert.same({ "change:expire" }, (explore(with "")))
        assert.same({}, (explore(with "release = BAN")))
    end)

    it("holds several orders before it pays for any", function()
        local _, report = explore([[hooks = { take = function(tx, order)
            if not tx:get(order.customer) then tx:add_line(order, { text = "New", amount = -500 }) end
        end, booked = function(tx, order) tx:set(order.customer, true) end,
        give = function() deny "no" end, cancel = function() deny "no" end }]], 2)
        assert.matches("price:hold\n.*hold 1 ann.*hold 1 ann.*hold 1 ann.*cost 7500, but 8000", report)
    end)

    it("lets staff favour the first customer or ban the second", function()
        local list = [[commands = { command { name = "list", access = "operator", example = "list gold zoe",
            args = { { "level", "string" }, { "customer", "customer" } },
            run = function(tx, req) tx:set(req.customer, req.level) return {} end } },
            rules = { rule { name = "listed", on = %s, check = function(tx, ask)
                return tx:get(ask.customer) %s "gold" end } }]]
        local names, report = explore(list:format('"take"', "=="), 2)
        assert.same({ "listed" }, names)
        assert.matches("give %$1 bob.*Set%-up: list gold ann\n", report)
        assert.matches("give %$1 bob.*Set%-up: list gold bob\n", (select(2, explore(list:format('"take"', "~="), 2))))
        assert.same({}, (explore(list:format('"always"', "=="), 2)))
    end)
end)
