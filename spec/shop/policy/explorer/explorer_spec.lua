-- Labels: slow
--- The explorer finds loopholes without being told what to look for, and reports nothing else.
local shared = require "spec.policy.explorer.explorer_setup"

local REWARD = shared.REWARD
local explore = shared.explore

local CREDIT = [[codes = {}, commands = { command { name = "credit", args = { { "order", "order" } },
    run = function(tx, req)
        if req.order.status ~= "booked" then deny "not booked" end
        local card = { kind = "gift-card", amount = %s }
        tx:cancel(req.order, nil, { keep = req.order.paid })
        if card.amount > 0 then require "usher.codes".set(tx, "BACK-" .. req.order.id, card) end
        return {}
    end } }]]

describe("the explorer", function()
    it("finds more credit than was paid for a cheap ticket", function()
        assert.same({ "price:cancel" }, (explore([[price = rules.price_zones { default = { 3000, child = 1000 } },
            codes = {}, commands = { command { name = "credit", args = { { "order", "order" } }, run = function(tx, req)
                if req.order.paid == 0 then deny "not paid" end
                local card = { kind = "gift-card", amount = 3000 * #req.order.seats }
                tx:cancel(req.order, nil, { keep = req.order.paid })
                require "usher.codes".set(tx, "C-" .. req.order.id, card)
                return {}
            end } }]], { depth = 1, walks = 1 })))
    end)

    it("leaves out a plugin's gift card if the policy accepts no codes, but not the author's code", function()
        local fields = "price = function() return 1000 end"
        local _, _, search = explore(fields, { plugins = { "extras" }, depth = 1 })
        assert.same({ "set-extra goods Programme 400 EUR --shop tickets" }, search.moves.venue.setup)
        local ok, problem = pcall(explore, fields, { setup = { "set-code X voucher --percent 10" }, depth = 1 })
        assert.is_false(ok)
        assert.matches("no event accepts codes", tostring(problem))
    end)

    for _, case in ipairs {
        { "a customer's name", "friends", [[rules = { rule { name = "friends", seat = function(_, ask, seat)
            return seat.row.name ~= "K" or ask.customer == "alice" end } }]] },
        { "a code's spelling", "price:book", [[codes = { HALF = { kind = "voucher", percent = 50, unlimited = true } },
            rules = { rule { name = "half", on = "always",
                seat = function(_, ask, seat) return not ask.codes.HALF or seat.row.name ~= "K" end } }]] },
        { "a gift card for cancelling", "price:cancel", [[codes = {}, hooks = { cancel = function(tx, order)
            require "usher.codes".set(tx, "SORRY-" .. order.id, { kind = "gift-card", amount = 500 })
        end }]] },
        { "an unpaid booking", "price:cancel", CREDIT:format "req.order.price" },
        { "an answer", "answers", [[questions = { { "menu", { "soup", "fish" }, label = "Menu", per = "ticket" } },
            price = function(_, ask, place) return ask:ticket_answers(place)[1].menu == "fish" and 900 or 500 end]] },
    } do
        it("finds a loophole that depends on " .. case[1], function()
            local fields = case[3]:gsub("NO", 'function() deny "no" end'):gsub("OFF", '{ text = "Off", amount = -500 }')
            local names, report = explore("price = function() return 3000 end, " .. fields, { depth = 1, walks = 8 })
            assert.is_truthy((" " .. table.concat(names, " ") .. " "):find(" " .. case[2] .. " ", 1, true), report)
        end)
    end

    it("finds nothing in a fee per order, a daily limit, or a voucher that a booking has earned", function()
        assert.same({}, (explore([[codes = {}, price = function() return 3000 end,
            charges = { { text = "Fee", per = "order", price = 300 } } ]], { depth = 3, rows = { "A: .." },
            events = { "1" }, codes = {} })))
        assert.same({}, (explore([[codes = {}, price = function() return 3000 end,
            rules = { rule { name = "daily", on = "take", check = function(tx, ask)
                return not tx:get(ask.customer .. tx.now // 86400000)
            end } }, hooks = { take = function(tx, order)
                tx:set(order.customer .. tx.now // 86400000, true)
                require "usher.codes".set(tx, "NEXT-" .. order.id, { kind = "voucher", amount = 500 })
            end, cancel = function() deny "final" end, release = function() deny "final" end,
            give = function() deny "final" end, split = function() deny "final" end }]],
            { depth = 4, rows = { "A: .." }, events = { ["1"] = { attributes = { start = "2026-02-01 20:00" } } },
                accept = { hold = "a hold earns the voucher too" } })))
    end)

    it("finds nothing in credit for what was paid, a reward that stays earned, or a free answer", function()
        for _, fields in ipairs { CREDIT:format "req.order.paid",
            REWARD:format 'cancel = function() deny "final" end,',
            'questions = { { "born", "date", label = "Born" }, { "vegan", "bool", label = "Vegan" } }' } do
            local names, report = explore("price = function() return 3000 end, " .. fields,
                { depth = 3, walks = 2, rows = { "A: .." }, events = { "1" } })
            assert.same({}, names, report)
        end
    end)
end)
