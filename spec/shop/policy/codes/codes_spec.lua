-- Labels: slow
--- Vouchers, passes, gift cards and access codes, and how requests report and apply codes.
local test = require "usher.test"

--- Returns a house whose tickets cost 2,000, with these codes and further policy keys.
local function house(codes, more)
    return test.house { rows = { "A: ............" }, areas = { FLOOR = 20 }, events = { "1", "2" },
        policy = ("return policy { price = function() return 2000 end, codes = { %s }, %s }")
            :format(codes, more or "") }
end

local function used(h, code) return h:grants("codes " .. code)[1].used end

local VOUCHER = 'S = { kind = "voucher", amount = 1000 }'
local USED_UP = { code = "CONFLICT", rule = "codes" }

describe("a voucher", function()
    it("ignores case and surrounding spaces, and the response says which codes had an effect", function()
        local h = house '["Öko"] = { kind = "voucher", amount = 1000 }'
        local order = h:grants({ "hold", "1", "ann", "A1", "--code", " öKO ", "--code", "typo" }, { price = 1000 })
        assert.same({ { " öKO " }, { "typo" } }, { order.codes_applied, order.codes_ignored })
        assert.is_nil(h:grants "hold 1 bob A2".codes_applied)
        h:refuses("hold 1 bob A3 --code ÖKO", USED_UP)
    end)

    it("counts once through confirm, move and give, and is free again after a cancellation", function()
        local h = house(VOUCHER)
        h:play "o = hold 1 ann A1 A2 --code S"
        for _, line in ipairs { "confirm $o --code s", "move $o A1 A3", "give $o bob", "move $o A3 2:A3" } do
            h:grants(line, { price = 3000 })
            assert.equal(1, used(h, "S"), line)
        end
        h:grants("cancel $o A2", { price = 1000 })
        h:refuses("book 1 cid A5 --code S", USED_UP)
        h:grants "cancel $o"
        h:grants("book 1 cid A5 --code S", { price = 1000 })
    end)

    it("applies to the other events of an order whose first event is free", function()
        local h = test.house { rows = { "A: ." }, events = { "1", "2" }, policy = ([[return policy { codes = { %s },
            price = function(_, _, place) return place.event.id == "2" and 2000 or 0 end }]]):format(VOUCHER) }
        h:grants("book 1 ann A1 2:A1 --code S", { price = 1000 })
    end)

    for _, first in ipairs { "A1 --code S", "A1 --code HALF", "A1 2:A2 --code S", "A2 --code ALL --code S" } do
        it(("that has saved nothing on %s gives no discount later"):format(first), function()
            for _, change in ipairs { "add-seats $o 1:A3", "move $o 1:%s 1:A3", "swap $o 1:%s $p A9" } do
                local h = test.house { rows = { "A: ........." }, events = { "1", ["2"] = { ruleset = "other" } },
                    policy = ([[local function price(_, _, place) return place.label == "A1" and 0 or 2000 end
                        return policy { price = price, rulesets = { other = { price = price } }, codes = { %s,
                            HALF = { kind = "voucher", percent = 50 },
                            ALL = { kind = "voucher", amount = 2000 } } }]]):format(VOUCHER) }
                h:play(("o = book 1 ann %s\np = book 2 bob A9"):format(first))
                h:grants(change:format(first:sub(1, 2)))
                for _, line in ipairs(h:grants "order $o".lines) do
                    local code = (line.text or ""):match "^Voucher (.*)"
                    assert.equal(1, code and used(h, code) or 1, change)
                end
            end
        end)
    end

    it("stays with the hold that remains after a partial release", function()
        local h = house(VOUCHER)
        h:play "o = hold 1 ann A1 A2 FLOOR*2 --code S"
        h:grants("release $o A1 FLOOR*1", { price = 3000 })
        h:refuses("book 1 bob A3 --code S", USED_UP)
        h:grants "release $o"
        assert.equal(0, used(h, "S"))
    end)

    it("is shared by the parts of a split until all of them have ended", function()
        local h = house(VOUCHER)
        h:play "o = book 1 ann A1 A2 --code S"
        local part = h:grants("split $o A2").orders[2].order
        assert.equal(3000, h:grants("move $o A1 A3").price + h:grants("move " .. part .. " A2 A4").price)
        h:grants "cancel $o"
        h:refuses("book 1 bob A5 --code S", USED_UP)
        h:grants("cancel " .. part)
        assert.equal(0, used(h, "S"))
    end)

    it("is free again when its hold expires, even if the policy's expire hook fails", function()
        local h = house(VOUCHER, 'hooks = { expire = function() error "broken" end }')
        h:grants "hold 1 ann A1 --code S"
        pcall(h.pass, h, "11m")
        assert.equal(0, used(h, "S"))
    end)

    it("is free again after a forced cancellation that the policy's cancel hook rejects", function()
        local h = house(VOUCHER, [[hooks = { cancel = function() deny "too late" end },
            commands = { command { name = "force", args = { { "order", "order" } },
                run = function(tx, req) return tx:cancel(req.order, nil, { force = true }) end } }]])
        h:play "o = book 1 ann A1 --code S"
        h:grants "force $o"
        assert.equal(0, used(h, "S"))
    end)

    it("must be given again for a late confirmation, and only if it is still free", function()
        local h = house(VOUCHER, "late_confirm = true")
        h:play "a = hold 1 ann A1 --code S"
        h:pass "11m"
        h:play "b = book 1 bob A2 --code S"
        h:refuses("confirm $a --code S", USED_UP)
        h:grants "cancel $b"
        h:grants("confirm $a --code S", { price = 1000 })
        assert.equal(1, used(h, "S"))
    end)

    it("applies to one of several holds that are confirmed together", function()
        local h = house(VOUCHER)
        h:play "a = hold 1 ann A1\nb = hold 2 ann A1"
        h:grants("confirm $a $b --code S", { price = 3000, codes_applied = { "S" } })
    end)

    it("is limited even if a command skips the rules", function()
        local h = house(VOUCHER, [[commands = { command { name = "force",
            options = { { "code", "string", many = true } },
            args = { { "event", "event" }, { "seats", "seat", many = true } },
            run = function(tx, req) return tx:book { customer = "x", seats = req.seats, rules = false } end } }]])
        h:grants("force 1 A1 --code S", { price = 1000 })
        h:refuses("force 1 A2 --code S", USED_UP)
    end)

    it("comes before fees and taxes, whether it is given with hold or with confirm", function()
        local h = house('S = { kind = "voucher", percent = 50, unlimited = true }',
            'charges = { { text = "Fee", price = 200 }, { text = "Tax", percent = 10 } }')
        h:grants("hold 1 ann A1 --code S", { price = 1320 })
        h:play "o = hold 1 bob A2"
        h:grants("confirm $o --code S", { price = 1320 })
    end)

    it("is subtracted once from an order whose events have different rulesets", function()
        local h = test.house { rows = { "A: ...." }, events = { ["1"] = {}, ["2"] = { rules = "other" } },
            policy = ("return policy { price = function() return 2000 end, codes = { %s }, %s }"):format(VOUCHER,
                "rulesets = { other = { rules = {}, hooks = {}, charges = {} } }") }
        h:grants("book 1 ann A1 2:A1 --code S", { price = 3000 })
        h:refuses("book 2 bob A2 --code S", USED_UP)
    end)

    it("respects its events, its period and its limit for each customer", function()
        local h = house ""
        h:grants(("set-code S voucher --amount 500 --unlimited --per-customer 1 --event 1 --from %d --to %d")
            :format(h.now + 3600000, h.now + 7200000))
        h:refuses("book 1 ann A1 --code S", { code = "DENIED" })
        h:pass "61m"
        h:refuses("book 2 ann A1 --code S", { code = "DENIED" })
        h:play "a = book 1 ann A1 --code S\nb = book 1 bob A2 --code S"
        h:refuses("book 1 ann A3 --code S", { code = "LIMIT" })
        h:refuses("give $b ann", { code = "LIMIT" })
        h:grants("move $a A1 2:A1 --dry-run", { price = 2000 })
        h:pass "1h"
        h:refuses("book 1 cid A3 --code S", { code = "DENIED" })
        h:grants("move $a A1 A4", { price = 1500 })
    end)
end)

describe("a pass", function()
    it("counts tickets as a hold grows and shrinks, and through a split", function()
        local h = house 'P = { kind = "pass", uses = 4 }'
        h:play "o = hold 1 ann A1 A2 --code P"
        h:grants("set-seats $o A1 A2 FLOOR*2", { price = 0 })
        h:refuses("set-seats $o A3 --add", USED_UP)
        h:grants "release $o A1"
        assert.equal(3, used(h, "P"))
        h:grants "confirm $o"
        local part = h:grants("split $o FLOOR*2").orders[2]
        assert.same({ 0, 3 }, { part.price, used(h, "P") })
        h:grants("cancel " .. part.order .. " FLOOR*1")
        h:refuses("book 2 ann A1 A2 A3 --code P", USED_UP)
        h:grants("book 2 ann A1 A2 --code P", { price = 0 })
    end)
end)

describe("a gift card", function()
    local CARD = 'G = { kind = "gift-card", amount = 3000 }'

    it("is a payment that leaves the price unchanged", function()
        local h = house(CARD)
        h:play "o = hold 1 ann A1"
        h:grants("set-seats $o A1 --code g", { price = 2000, balance = 0, codes_applied = { "g" } })
        h:grants("set-seats $o A2 --add", { price = 4000, balance = 1000 })
        h:refuses("hold 1 bob A3 --code G", USED_UP)
        h:grants("confirm $o --method cash", { balance = 0 })
        local paid = {}
        for _, entry in ipairs(h:grants "ledger $o") do
            if entry.kind == "payment" then paid[entry.method] = (paid[entry.method] or 0) + entry.amount end
        end
        assert.same({ ["gift-card"] = 3000, cash = 1000 }, paid)
    end)

    it("gets its money back when a hold shrinks, is released or expires", function()
        local h = house(CARD)
        h:play "o = hold 1 ann A1 A2 --code G"
        h:grants "release $o A1"
        assert.equal(2000, used(h, "G"))
        h:grants "release $o"
        assert.equal(0, used(h, "G"))
        h:grants "hold 1 ann A1 --code G"
        h:pass "11m"
        assert.equal(0, used(h, "G"))
    end)

    it("receives the refunds of all parts of a split order, and nothing stays owed", function()
        local h = house(CARD)
        h:play "o = hold 1 ann A1 A2"
        h:grants "confirm $o --code G --unpaid"
        local part = h:grants("split $o A2").orders[2].order
        h:grants("give " .. part .. " bob")
        assert.equal(0, h:grants("cancel " .. part).refund_owed or 0)
        assert.equal(2000, used(h, "G"))
        h:grants "cancel $o"
        assert.equal(0, used(h, "G"))
    end)

    local UNUSABLE = {
        ["has expired"] = function(h) h:pass "2d" end,
        ["was removed"] = function(h) h:grants "remove-code G" end,
        ["was reduced below what it has paid"] = function(h) h:grants "set-code G gift-card --amount 1 --yes" end,
        ["is only for a cancelled event"] = function(h)
            h:play "set-code G gift-card --amount 3000 --event 2\ncancel-orders 2"
        end,
    }
    for name, spoil in pairs(UNUSABLE) do
        it("that " .. name .. " leaves its refund owed", function()
            local h = house ""
            h:play(("set-code G gift-card --amount 3000 --to %d\no = book 1 ann A1 --code G"):format(h.now + 3600000))
            spoil(h)
            h:grants("cancel $o", { refund_owed = 2000 })
            assert.matches("%-%-method", h:refuses("refund $o", { code = "CONFLICT" }).hint)
            h:grants("refund $o 500 --method cash", { refund_owed = 1500 })
        end)
    end

    it("for one event leaves its refund owed when that event is called off", function()
        local h = house ""
        h:play "set-code G gift-card --amount 3000 --event 1\no = book 1 ann A1 --code G\ncancel-orders 1"
        h:grants("order $o", { refund_owed = 2000 })
    end)

    it("receives an owed refund once it is valid again", function()
        local h = house ""
        h:play "set-code G gift-card --amount 3000\no = hold 1 ann A1 --code G\nremove-code G"
        h:pass "11m"
        h:grants("order $o", { status = "expired", refund_owed = 2000 })
        h:refuses("set-code G voucher --amount 5", { code = "CONFLICT" }) -- Its cents would count as uses.
        h:play "set-code G gift-card --amount 3000\nrefund $o"
        assert.same({ 0, {} }, { used(h, "G"), h:grants "ledger --owed" })
    end)

    it("pays in only one currency", function()
        local h = house(CARD)
        for event, currency in pairs { eur = "EUR", yen = "JPY" } do
            h:grants(("add-event %s house --currency %s"):format(event, currency))
        end
        h:grants "book eur ann A1 --code G"
        h:refuses("book yen ann A1 --code G", { code = "DENIED" })
    end)
end)

describe("an access code", function()
    it("opens a presale in any spelling until it is used up", function()
        local h = house('FAN = { kind = "access", uses = 1 }',
            'rules = { require("usher.rules").window { codes = { "FAN" } } }')
        h:refuses("book 1 ann A1", "window")
        h:grants("book 1 ann A1 --code fan", { price = 2000, codes_applied = { "fan" } })
        h:refuses("book 1 bob A2 --code FAN", USED_UP)
    end)
end)

describe("stored codes", function()
    it("can be changed and removed without changing the orders that use them", function()
        local h = house(VOUCHER)
        h:grants("set-code autumn voucher --percent 12.5 --uses 2", { code = "AUTUMN", left = 2 })
        h:play "o = book 1 ann A1 --code AUTUMN"
        h:grants("set-code AUTUMN voucher --amount 100 --uses 2", { left = 1 })
        h:refuses("set-code AUTUMN pass", { code = "CONFLICT" })
        local list = h:grants "codes"
        assert.same({ "AUTUMN", "S", true }, { list[1].code, list[2].code, list[2].declared })
        h:grants "remove-code autumn"
        h:grants("move $o A1 A2", { price = 1750 })
        h:grants("book 1 bob A3 --code AUTUMN", { price = 2000, codes_ignored = { "AUTUMN" } })
        h:refuses("remove-code AUTUMN", { code = "NOTFOUND" })
        assert.same({}, h:grants "keys")
    end)

    it("are listed in pages", function()
        local h = house(VOUCHER)
        for i = 1, 250 do h:grants(("set-code C%03d access"):format(i)) end
        local first = h:grants "codes"
        local second = h:grants(first[#first].next)
        assert.same({ 201, 51, "C201", "S" }, { #first, #second, second[1].code, second[51].code })
    end)

    it("are rejected if they are invalid or could have no effect", function()
        local h = house(VOUCHER)
        for _, options in ipairs { "voucher", "voucher --amount 1 --percent 1", "voucher --percent 101",
            "voucher --percent x", "gift-card", "gift-card --amount 1 --uses 2", "pass --per order", "access --uses 0",
            "voucher --amount 1 --per-event 1", "access --uses 2 --unlimited" } do
            h:refuses("set-code X " .. options, { code = "BADARG" })
        end
        h:refuses({ "set-code", " ", "access" }, { code = "BADARG" })
        h:refuses("set-code s access", { code = "CONFLICT" })
        test.house { rows = { "A: ." } }:refuses("set-code X access", { code = "CONFLICT" })
        assert.error_matches(function() house 'X = { kind = "voucher", amout = 1 }' end, "amount")
    end)
end)

describe("the uses of codes", function()
    it("equal what the live orders show after random changes, and never exceed the limits", function()
        for seed = 1, 6 do
            local h = house([[V = { kind = "voucher", amount = 900, uses = 1 }, P = { kind = "pass", uses = 4 },
                G = { kind = "gift-card", amount = 5000 }]], "late_confirm = true")
            math.randomseed(seed)
            local function seat() return math.random(3) == 1 and "FLOOR*1" or "A" .. math.random(6) end
            local function code() return " --code " .. ({ "v", "p", "g", "x" })[math.random(4)] end
            for _ = 1, 80 do
                local all = h:run "orders"
                local function any() return all[1] and all[math.random(math.max(1, #all - 5), #all)].order or "x" end
                local lines = { "hold 1 ann " .. seat() .. " FLOOR*1=child" .. code(), "confirm " .. any() .. code(),
                    "book 1 bob " .. seat() .. " FLOOR*1=child --unpaid" .. code(),
                    "release " .. any() .. " " .. seat(),
                    "cancel " .. any() .. " " .. seat(), "cancel " .. any(), "split " .. any() .. " " .. seat(),
                    "split " .. any() .. " FLOOR*1=child", "give " .. any() .. " cid",
                    "set-seats " .. any() .. " " .. seat() .. " --add" .. code(),
                    "move " .. any() .. " " .. seat() .. " " .. seat() .. code() }
                local _, problem = h:run(lines[math.random(#lines)])
                assert.not_equal("INTERNAL", problem and problem.code)
                if math.random(15) == 1 then h:pass "11m" end
                local discount, passes, card = 0, 0, 0
                for _, order in ipairs(h:run "orders --status live") do
                    for _, line in ipairs(order.lines) do
                        if line.text == "Voucher V" then discount = discount - line.total end
                        for _, place in ipairs(line.text == "Pass" and order.seats or {}) do
                            passes = passes + (place.count or 1)
                        end
                    end
                end
                for _, entry in ipairs(h:run "ledger --limit 1000") do
                    local sign = ({ payment = 1, refund = -1 })[entry.kind]
                    if sign and entry.method == "gift-card" then card = card + sign * entry.amount end
                end
                assert.is_true(discount <= 900 * used(h, "V") and used(h, "V") <= 1 and passes <= 4 and card <= 5000)
                assert.same({ passes, card }, { used(h, "P"), used(h, "G") })
            end
            for _, order in ipairs(h:run "orders --status live") do h:grants("cancel " .. order.order) end
            assert.same({ 0, 0, 0 }, { used(h, "V"), used(h, "P"), used(h, "G") })
        end
    end)
end)

describe("a policy with its own codes", function()
    local function own(text) return test.house { rows = { "A: ........" }, areas = { FLOOR = 5 }, policy = text } end

    it("sees them as typed, and the response reports those that changed the price or a decision", function()
        local h = own [[return policy { price = function(_, ask) return ask.codes.HALF and 500 or 1000 end,
            rules = { function(_, ask) return ask.codes.IN or ask.codes.ALSO or false end } }]]
        local order = h:grants("book 1 ann A1 --code half --code IN --code ALSO", { price = 1000 })
        assert.same({ { "IN" }, { "half", "ALSO" } }, { order.codes_applied, order.codes_ignored })
        h:grants("best 1 ann 1 --code HALF --code IN", { codes_applied = { "HALF", "IN" } })
    end)

    it("has a hold repriced by confirm --code, but not for a price that has risen since", function()
        local h = own [[return policy { price = function(tx, ask)
            return (tx:get "price" or 1000) - (ask.codes.OFF and 300 or 0) end }]]
        h:play "a = hold 1 ann A1\nb = hold 1 bob A2"
        h:grants "set price 5000"
        h:refuses("confirm $a --code OFF --price 1000", { code = "CONFLICT" })
        h:grants("confirm $a --code OFF", { price = 700, codes_applied = { "OFF" } })
        h:grants("confirm $b --code off", { price = 1000, codes_ignored = { "off" } })
    end)

    it("checks and counts a code given at confirm in its reseat rules and hooks", function()
        local h = own [[return policy { price = function(_, ask) return ask.codes.ONCE and 1 or 1000 end,
            rules = { function(tx, ask) return not (ask.codes.ONCE and tx:get "used") end },
            hooks = { reseat = function(tx, order) tx:set("used", tx:codes(order).ONCE) end } }]]
        h:play "a = hold 1 ann A1\nb = hold 1 bob A2"
        h:grants("confirm $a --code ONCE", { price = 1 })
        h:refuses("confirm $b --code ONCE", { code = "DENIED" })
    end)

    it("gets the remaining order in its release and cancel hooks", function()
        local h = own [[local function note(tx, _, _, rest) tx:set("rest", rest and rest.id .. #rest.seats or "-") end
            return policy { hooks = { release = note, cancel = note } }]]
        local id = h:grants("hold 1 ann A1 A2 A3 FLOOR*1").order
        for _, step in ipairs { { "release", "A1", 3 }, { "release", "FLOOR*1", 2 }, { "cancel", "A2", 1 } } do
            h:grants { step[1], id, step[2] }
            assert.equal(id .. step[3], h:grants "get rest".value)
        end
        h:grants("release " .. id)
        assert.equal("-", h:grants "get rest".value)
    end)
end)

describe("several taxes", function()
    local function lines(price, charges)
        return test.house { rows = { "A: ." },
            policy = ("return policy { price = function() return %d end, charges = { %s } }"):format(price, charges) }
            :run "book 1 ann A1"
    end

    it("that are included share one net amount", function()
        local order = lines(11800, [[{ text = "State", percent = 9, included = true },
            { text = "Federal", percent = 9, included = true }]])
        assert.same({ 900, 900 }, { order.lines[2].included, order.lines[3].included })
    end)

    it("that are added compound, unless they have same_base", function()
        local taxes = '{ text = "GST", percent = 5 }, { text = "PST", percent = 7, same_base = %s }'
        assert.equal(11235, lines(10000, taxes:format "false").price)
        assert.equal(11200, lines(10000, taxes:format "true").price)
        assert.error_matches(function() lines(1, '{ text = "PST", percent = 7, same_base = true }') end, "same_base")
    end)
end)
