--- The explorer finds loopholes without being told what to look for, and reports nothing else.
local explorer = require "usher.test.explorer"
local test = require "usher.test"

local function policy(fields) return ('local rules = require "usher.rules"\nreturn policy { %s }'):format(fields) end

--- Returns the sorted names of the findings, and the report.
local function explore(fields, options)
    options = options or {}
    options.policy, options.depth, options.walks = policy(fields), options.depth or 2, options.walks or 0
    local report, findings, search = explorer.run(options)
    local names = {}
    for i, finding in ipairs(findings) do names[i] = finding.name end
    table.sort(names)
    return names, report, search
end

local WITH_ADULT = [[rules = { rule { name = "with-adult", %s check = function(_, ask)
    for _, place in ipairs(ask.seats) do
        if place.type ~= "child" then return true end
    end
    return false
end } }]]
local DROP_FIRST = [[return plugin { name = "trim", usher = "0.4", needs = { tx = { "cancel" } }, commands = {
    command { name = "drop-first", args = { { "order", "order" } },
        run = function(tx, req) return tx:cancel(req.order, { req.order.seats[1] }) end },
    command { name = "unlock", args = { { "word", "string" } }, run = function() deny "wrong" end } } }]]

describe("the explorer", function()
    it("finds a way around a rule once, as a script that shows it", function()
        local names, report = explore(WITH_ADULT:format "")
        assert.same({ "with-adult" }, names)
        local options = load("return " .. report:match "House: test.house ([^\n]*)")()
        options.policy = policy(WITH_ADULT:format "")
        local seats = test.house(options):play(report:match "%[%[(.-)%]%]"):order "ann".seats
        assert.same({ 1, "child" }, { #seats, seats[1].type })
    end)

    it("finds nothing if the rule holds always, and uses a new command without a list", function()
        local names, report = explore(WITH_ADULT:format 'on = "always",', { plugins = { DROP_FIRST }, walks = 10 })
        assert.same({}, names)
        assert.matches("Explored: [^\n]*drop%-first", report)
        assert.matches("Not explored[^\n]*unlock", report)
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

    it("checks the author's property", function()
        assert.same({ "holds" }, (explore("", { depth = 1,
            holds = function(house) return house:count "held" < 2 end })))
    end)

    it("takes a rising price, a closing sale and a single seat for no loophole", function()
        assert.same({}, (explore([[rules = { rules.no_orphans(), rules.window { to = "-1d" },
            rules.occupancy { seats = 5 } },
            price = function(tx) return tx.now > 1767300000000 and 4000 or 3000 end]], { walks = 25 })))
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
