-- Labels: slow
--- The explorer finds loopholes without being told what to look for, and reports nothing else.
local explorer = require "usher.house.explorer"
local test = require "usher.test"
local shared = require "spec.policy.explorer.explorer_setup"

local REWARD = shared.REWARD
local policy, explore = shared.policy, shared.explore

local WITH_ADULT = [[rules = { rule { name = "with-adult", %s check = function(_, ask)
    for _, place in ipairs(ask.seats) do
        if place.type ~= "child" then return true end
    end
    return false
end } }]]
local DROP_FIRST = [[return plugin { name = "trim", needs = { tx = { "cancel" } }, commands = {
    command { name = "drop-first", args = { { "order", "order" } },
        run = function(tx, req) return tx:cancel(req.order, { req.order.seats[1] }) end },
    command { name = "unlock", args = { { "word", "string" } }, run = function() deny "wrong" end } } }]]

describe("the explorer", function()
    it("finds a way around a rule once, as a script that shows it", function()
        local names, report = explore(WITH_ADULT:format "")
        assert.same({ "with-adult" }, names)
        local options = load("return " .. report:match "House: test.house (%b{})")()
        options.policy = policy(WITH_ADULT:format "")
        local seats = test.house(options):play(report:match "%[%[(.-)%]%]"):order "ann".seats
        assert.same({ 1, "child" }, { #seats, seats[1].type })
    end)

    it("finds a ticket type that only a later category has, and only beside another ticket", function()
        assert.same({ "adult" }, (explore [[rules = { rule { name = "adult", check = function(_, ask)
            for _, place in ipairs(ask.seats) do
                if not place.type then return true end
            end
            return false
        end } }, price = rules.price_zones { car = 4900, foot = { 1800, child = 900 } }]]))
    end)

    it("does not advise a rule to hold always if it does", function()
        local names, report = explore([[rules = { rule { name = "history", on = "always", check = function(tx, ask)
            return ask.event.id == "1" or tx:orders { event = tx:event "1", customer = ask.customer,
                status = "booked" }[1] ~= nil
        end } }]], { depth = 1, walks = 2, events = { "1", "2" }, rows = { "A: ..." } })
        assert.same({ "history" }, names)
        assert.matches("book 2 ann.*cancel", report)
        assert.not_matches('add on = "always"', report)
    end)

    it("says in its last lines what it has left out", function()
        local _, report = explore([[price = function(_, ask)
            if ask.size > 1000 then
                return 1
            end
            return 2
        end]], { depth = 1 })
        assert.matches("\nNo loophole found%. Not tried: %d+ of %d+ purchases, and lines that never ran%.\n"
            .. "The search cannot see [^\n]*\n$", report)
    end)

    it("names the rulesets, types, rules, commands and arguments that it has not tried", function()
        local _, report = explore([[rules = { rule { name = "lottery", check = function(tx) return tx.now > 0 end } },
            price = rules.price_zones { default = { 9, t1 = 1, t2 = 2, t3 = 3, t4 = 4, t5 = 5, t6 = 6 } },
            rulesets = { gala = {} }, commands = {
                command { name = "audit-me", access = "operator", run = function() return {} end },
                command { name = "note", options = { { "text", "string" } }, run = function() return {} end } }]],
            { depth = 1, events = { "1" }, rows = { "A: .." } })
        for _, line in ipairs { "records money: [^\n]*pay", "for staff: audit%-me%.", "Never given: note %-%-text%.",
            "venue: ticket type t6, ruleset gala%.", "Never rejected a request: lottery%.",
            "No loophole found%. Not tried: [^\n]*1 argument, 1 rule, ticket type t6, [^\n]*ruleset gala" } do
            assert.matches(line, report)
        end
    end)

    it("finds a way around a rule that only a ruleset has, with a type that only it knows", function()
        assert.same({ "ratio" }, (explore [[rulesets = { trip = { rules = { rule { name = "ratio",
            check = function(_, ask)
                local has = {}
                for _, place in ipairs(ask.seats) do has[place.type or ""] = true end
                return has["guide"] or not has["pupil"]
            end } } } }]]))
    end)

    it("tries a command that takes an amount", function()
        local names, report = explore [[price = function() return 4000 end, commands = { command { name = "resell",
            args = { { "order", "order" }, { "price", "money" } }, run = function(tx, req)
                if req.price > req.order.price then deny "above the cap" end
                return tx:amend(req.order, { price = req.price })
            end } }]]
        assert.same({ "price:reprice" }, names)
        assert.matches("resell %$1 1\n", report)
    end)

    it("finds nothing if the rule holds always, and uses a new command without a list", function()
        local names, report = explore(WITH_ADULT:format 'on = "always",', { plugins = { DROP_FIRST }, walks = 10 })
        assert.same({}, names)
        assert.matches("Explored: [^\n]*drop%-first", report)
        assert.matches("Not explored[^\n]*unlock", report)
        assert.is_nil(report:find "House:")
    end)

    it("finds a price that depends on a ticket which is gone", function()
        local kept = [[price = function() return 3000 end, hooks = { take = function(tx, order)
            if #order.seats >= 2 then tx:amend(order, { price = order.price - 2000 }) end
        end }]]
        local names, report = explore(kept)
        assert.same({ "price:cancel" }, names)
        assert.matches("cost 1000, but 3000", report)
        names, report = explore(kept, { accept = { ["price:cancel"] = "a gift" } })
        assert.same({}, names)
        assert.matches("Accepted: price:cancel %(a gift%)", report)
    end)

    it("finds codes and categories, and reports an error and the lines that never ran", function()
        local names, report = explore [[price = rules.price_zones { stalls = 900, box = 2000 },
            rules = { function(_, ask)
            if ask.codes.VIP and ask.seats[1].category == "box" then return ask.oops end
            if ask.size > 500 then
                return false
            end
            return true
        end }]]
        assert.same({ "policy.lua:4" }, names)
        assert.matches("%-%-code VIP", report)
        assert.matches("Never ran: policy.lua:6\n", report)
    end)

    it("gives an argument the values of its kind, whatever its name", function()
        local _, _, search = explore([[price = function() return 1000 end, commands = { command { name = "dine",
            args = { { "to", "string", means = "email" }, { "on", "string", means = "event" },
                { "name", "string", means = "table", complete = function() return { "window" } end } },
            run = function() return {} end } }]], { depth = 1 })
        local lines, moves = {}, require("usher.house.explorer.moves").new(search.moves.world, search.moves.venue)
        for _, move in ipairs(moves:list { parties = { {} }, only = { dine = true } }) do
            lines[table.concat(move.words, " ")] = true
        end
        assert.is_true(lines["dine bob@example.org " .. moves.venue.events[1] .. " window"])
    end)

    it("finds a longer sequence at random, and shortens it", function()
        local names, report = explore('rules = { rule { name = "one", check = function(tx, ask)\n'
            .. "return ask.verb ~= 'take' or select(2, tx:count(ask.event, ask.customer)) == 0 end } }",
            { depth = 1, walks = 10 })
        assert.same({ "one" }, names)
        local _, commands = report:match "%[%[(.-)%]%]":gsub("\n    [^a]", "")
        assert.is_true(commands <= 5, report) -- Two purchases with their confirmations, and one change.
    end)

    it("does not call a policy clean if it could buy nothing", function()
        assert.error_matches(function() explore 'rules = { function() deny "closed" end }' end,
            "nothing can be bought in the explorer's venue %(closed%)")
    end)

    for _, case in ipairs {
        { "a date's attribute", "gala", [[rules = { rule { name = "gala", on = "take", check = function(_, ask)
            return ask.event.attributes.kind ~= "gala" or ask.size > 1 end } }, hooks = { cancel = NO, split = NO,
            release = NO }]] },
        { "a day of the week", "price:move", [[hooks = { take = function(tx, order)
            if order.seats[1].event.start // 86400000 % 7 == 5 then tx:add_line(order, OFF) end
        end, cancel = NO, split = NO, release = NO }]] },
        { "a section", "box", [[rules = { rule { name = "box", on = "take",
            seat = function(_, _, seat) return seat.section ~= "Upper box" end } }]] },
        { "a question that guests must answer", "party",
            'questions = { { "meal", "string", required = true } }, rules = { rules.party { min = 2 } }' },
        { "a table", "whole_tables", "rules = { rules.whole_tables() }" },
        { "a fifth booking", "price:cancel", [[hooks = { booked = function(tx, order)
            tx:set(order.customer, (tx:get(order.customer) or 0) + 1)
            if tx:get(order.customer) == 5 then tx:add_line(order, OFF) end
        end }]] },
        { "the last hours", "late", [[rules = { rule { name = "late", check = function(tx, ask)
            local had = ask.order and ask.order.seats[1].type == "rush"
            for _, place in ipairs(had and {} or ask.seats) do
                if place.type == "rush" and place.event.start - tx.now > 7200000 then return false end
            end
            return true
        end } }]] },
        { "the waiting list", "club", [[rules = { rule { name = "club", on = { "take", "reseat" },
            check = function(_, ask) return ask.waiting ~= nil or ask.codes.CLUB == true end } },
            hooks = { give = NO }]] },
        { "a reward for a booking that is cancelled", "price:cancel", REWARD:format "" },
        { "a command that skips the rules", "max_per_customer", [[
            rules = { rules.max_per_customer(1, { on = "always" }) }, commands = { command { name = "rush",
            args = { { "event", "event" }, { "customer", "customer" }, { "seat", "seat" } }, run = function(tx, req)
                return tx:book { event = req.event, customer = req.customer, seats = { req.seat }, rules = false }
            end } }]] },
    } do
        it("finds a loophole that depends on " .. case[1], function()
            local fields = case[3]:gsub("NO", 'function() deny "no" end'):gsub("OFF", '{ text = "Off", amount = -500 }')
            local names, report = explore("price = function() return 3000 end, " .. fields, { depth = 1, walks = 8 })
            assert.is_truthy((" " .. table.concat(names, " ") .. " "):find(" " .. case[2] .. " ", 1, true), report)
        end)
    end

    it("finds what a chargeback leaves, and no fault in paying first", function()
        local names, report = explore([[price = function() return 3000 end,
            rules = { rule { name = "paid", on = "always", seat = function(tx, ask, seat)
                for order in tx:each_order { customer = ask.customer, event = ask.event, status = "booked" } do
                    if order.balance == 0 and order.seats[1].seat.row.name ~= "K" then return true end
                end
                return seat.row.name ~= "K"
            end } }]], { depth = 1, walks = 21, rows = { "A: ..", "K: ." }, events = { "1" } })
        assert.same({ "paid" }, names)
        assert.matches("refund %$1 3000", report)
    end)

    it("tries every purchase, however many moves each has", function()
        local _, report = explore(WITH_ADULT:format 'on = "always",', { depth = 1, walks = 24 })
        assert.matches("Tried every change of (%d+) of %1 purchases", report)
    end)

    it("finds a limit in a wrapper of book that a hold lacks, unless that is meant", function()
        local limit = [[wrappers = { %s book = function(_, req, proceed)
            return #req.seats > 2 and deny "at most two" or proceed(req)
        end }]]
        local options = { depth = 1, walks = 1, events = { "1" } }
        assert.same({ "wrapper:book" }, (explore(limit:format "", options)))
        assert.not_matches("wrapper:book", (select(2, explore(limit:format "hold = false, best = false,", options))))
    end)

    it("checks the author's property", function()
        assert.same({ "holds" }, (explore("", { depth = 1,
            holds = function(house) return house:count "held" < 2 end })))
    end)

    it("describes a step to that property as test.property does", function()
        local seen = {}
        explore("", { rows = { "A: .." }, events = { "1" }, holds = function(house, step)
            seen[step.line[1]] = #step.judged
            assert.equal("client", step.user.access)
            for _, id in ipairs(step.judged) do assert.equal(id, house:order(id).order) end
        end })
        assert.same({ 1, 1, 0, 0 }, { seen.book, seen.confirm, seen.cancel, seen.pass })
    end)

    it("says where that property has raised an error", function()
        local names, report = explore("", { depth = 1, holds = function(_, step)
            for _, id in ipairs(step.nothing) do assert(id) end
        end })
        assert.same({ "holds" }, names)
        assert.matches("explorer_spec%.lua:%d+: ", report)
    end)

    it("takes a rising price, a closing sale and a single seat for no loophole", function()
        assert.same({}, (explore([[rules = { rules.no_orphans(), rules.window { to = "-1d" },
            rules.occupancy { seats = 5 } },
            price = function(tx) return tx.now > 1767300000000 and 4000 or 3000 end]], { walks = 10 })))
    end)

    it("ends a default run in time, and says what it has left out", function()
        local clock, now = os.clock, 0
        finally(function() rawset(os, "clock", clock) end)
        rawset(os, "clock", function()
            now = now + 0.1
            return now
        end)
        local report = explorer.run { policy = policy "" }
        assert.matches("up to [12] moves.*Stopped early", report)
        assert.is_true(now < 15) -- Each look at the clock takes time here.
    end)

    it("prints scripts whose references work for any user, and after a dry run", function()
        local house = test.house { rows = { "A: ..." } }
        local client = house:as { access = "client" }
        local order = client:grants "book 1 ann A1 A2".order
        client:grants "book 1 ann A3 --dry-run"
        client:grants("cancel $ann A1", { order = order })
        client:grants("cancel $1", { order = order })
    end)

    it("reaches the same states and findings when it skips none", function()
        local function search(skip)
            local names, _, result = explore(WITH_ADULT:format "", { skip = skip, depth = 3, rows = { "A: ..." },
                events = { "1" } })
            return { names, result.states }, result.tried
        end
        local skipping, fewer = search(true)
        local all, more = search(false)
        assert.same(all, skipping)
        assert.is_true(fewer < more)
    end)
end)
