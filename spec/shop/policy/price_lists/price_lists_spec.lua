--- Price lists: their definition, the sales that they price, promotion codes, the preview, and warnings.
local json = require "cjson"
local test = require "usher.test"

local function evening()
    return { currency = "EUR", prices = { stalls = "35", circle = "22,50" },
        types = { { name = "Under 26", prices = { stalls = "15.00" } },
            { name = "Comp", staff_only = true, prices = { default = "0" } } },
        fees = { { text = "Booking fee", amount = "1.50", refundable = false },
            { text = "Service", amount = "2", per = "order" } },
        taxes = { { text = "VAT", percent = "7", included = true } },
        codes = { { code = "spring", percent = 10, uses = 2 } } }
end

local function set_list(id, definition) return { "set-price-list", id, json.encode(definition) } end

--- Publishes a production with the dates ID-1 and ID-2 and the price list `list`.
local function publish(h, id, list, currency)
    h:grants(("add-production %s --title %s --chart %s --zone UTC --price-list %s --currency %s")
        :format(id, id, h:grants "event 1".chart, list, currency or "EUR"))
    h:grants(("add-dates %s '2026-03-05 19:30' '2026-03-06 19:30'"):format(id))
    h:grants(("set-production %s --status published"):format(id))
end

--- Returns a house with the ordinary event 1, and the production `play` whose list `evening` has this definition.
local function house(definition, policy)
    definition = definition or evening()
    local h = test.house { rows = { "A stalls: ........", "B circle: ...." }, policy = policy or "return policy {}",
        events = { ["1"] = { currency = definition.currency } } }
    h:grants(set_list("evening", definition))
    publish(h, "play", "evening", definition.currency)
    return h
end

local function total_of(order, text)
    for _, line in ipairs(order.lines) do
        if line.text == text then return line.included or line.total end
    end
end

local NO_SUCH_TYPE = { code = "BADARG", rule = "price_list" }

describe("a price list", function()
    it("prices the dates of its productions with no deployment, and no other event", function()
        local h = house()
        local order = h:grants("book play-1 ann A1 A2=under-26 B1", { price = 3500 + 1500 + 2250 + 450 + 200 })
        assert.equal(517, total_of(order, "VAT"))
        h:refuses("book play-1 ann B2=under-26", NO_SUCH_TYPE)
        h:grants("book 1 ann A1 --code SPRING", { price = 0 })
        assert.equal(0, h:grants "codes SPRING"[1].used)
    end)

    it("reads amounts in currencies with 0 and 3 decimals", function()
        house { currency = "JPY", prices = { default = "4500" } }:grants("book play-1 ann A1", { price = 4500 })
        house { currency = "KWD", prices = { default = "4,25" } }:grants("book play-1 ann A1", { price = 4250 })
        house { currency = "KWD", prices = { default = "4.125" } }:grants("book play-1 ann A1", { price = 4125 })
    end)

    it("returns a definition that stores the same list again", function()
        local h = house()
        local shown = h:grants "price-list evening"
        assert.same({ stalls = "35.00", circle = "22.50" }, shown.definition.prices)
        assert.same({ { production = "play", title = "play" } }, shown.productions)
        assert.same(shown.definition, h:grants(set_list("evening", shown.definition)).definition)
    end)

    it("names the invalid field and changes nothing", function()
        local h = house()
        local before = h:grants "price-list evening".definition
        for field, damage in pairs {
            ["prices.stalls"] = function(d) d.prices.stalls = 3500 end,
            ["prices.circle"] = function(d) d.prices.circle = "1,200" end,
            ["types[1].prices.stalls"] = function(d) d.types[1].prices.stalls = "-1" end,
            ["types[2].name"] = function(d) d.types[2].name = "under 26" end,
            ["types[1].type"] = function(d) d.types[1].type = "a=b" end,
            ["types[1].prices"] = function(d) d.types[1].prices = {} end,
            ["fees[1].amount"] = function(d) d.fees[1].amount = "1.505" end,
            ["fees[2]"] = function(d) d.fees[2].percent = 3 end,
            ["taxes[1].percent"] = function(d) d.taxes[1].percent = "107" end,
            ["taxes[1].included"] = function(d) d.taxes[1].included = nil end,
            ["taxes[1].text"] = function(d) d.taxes[1].text = "Service" end,
            ["codes[1].uses"] = function(d) d.codes[1].uses = 0 end,
            ["codes[1].to"] = function(d) d.codes[1].from, d.codes[1].to = "2026-02-01", "2026-01-01" end,
            ["codes[1].from"] = function(d) d.codes[1].from, d.codes[1].to = "01/02/2026", "2026-03-01" end,
            currency = function(d) d.currency = "euro" end,
            fee = function(d) d.fee = {} end,
        } do
            local definition = evening()
            damage(definition)
            local _, rejection = h:run(set_list("evening", definition))
            assert.same({ "BADARG", field }, { rejection.code, rejection.field })
        end
        assert.same(before, h:grants "price-list evening".definition)
    end)

    it("accepts a currency in lower case, and counts that are written as text or with a point", function()
        local stored = house():grants { "set-price-list", "typed", [[{"currency":" eur","prices":{"default":"5"},
            "codes":[{"code":"A","percent":5,"uses":"100","per_customer":2.0}]}]] }.definition
        assert.same({ "EUR", 100, 2 }, { stored.currency, stored.codes[1].uses, stored.codes[1].per_customer })
    end)

    it("stores or rejects any combination of values without a script error", function()
        local h, random = house(), require("usher.house.random").new(7)
        local values = { json.null, true, 0, -1, 1.5, 2 ^ 60, "", " ", "1", "%s", ("9"):rep(300),
            {}, { 1 }, { a = {} } }
        local function pick(list) return random:pick(list) end
        for _ = 1, 300 do
            local definition = evening()
            local parent = pick { definition, definition.prices, definition.types, definition.types[1],
                definition.fees[1], definition.taxes[1], definition.codes[1] }
            local keys = {}
            for key in pairs(parent) do keys[#keys + 1] = key end
            table.sort(keys)
            parent[pick(keys)] = pick(values)
            local _, rejection = h:run { "preview-prices", json.encode(definition) }
            assert.equal("BADARG", rejection and rejection.code or "BADARG", rejection and rejection.message)
        end
    end)

    it("changes later sales only, and keeps its currency and existence while a production uses it", function()
        local h, definition = house(), evening()
        h:play "o = book play-1 ann A1 A2"
        definition.prices.stalls = "40"
        h:grants(set_list("evening", definition))
        h:grants("book play-1 bob A3", { price = 4350 })
        h:grants("cancel $o A2", { price = 3850 })
        definition.currency = "GBP"
        h:refuses(set_list("evening", definition), { code = "CONFLICT" })
        h:refuses("remove-price-list evening", { code = "CONFLICT" })
    end)

    it("is not changed by a policy that modifies its charges, or the attributes and data that it reads", function()
        local h = house(nil, [[local lists = require "usher.price_lists"
            return policy { productions = { charges = function(tx, ask, event)
                event.attributes.production = "other"
                tx:get("\1price-list:evening").prices.stalls = 1
                local charges = lists.charges(tx, ask, event)
                charges[1].price = charges[1].price * 2
                return charges
            end } }]])
        for i = 1, 3 do h:grants("book play-1 ann A" .. i, { price = 3500 + 300 + 200 }) end
    end)

    it("never sells a seat that it has no price for, and warns about it", function()
        local h = house()
        local definition = { currency = "EUR", prices = { stalls = "9", balcony = "5" } }
        local warnings = h:grants(set_list("evening", definition)).warnings
        assert.equal(2, #warnings)
        assert.matches("circle$", warnings[1])
        assert.matches("balcony$", warnings[2])
        h:refuses("book play-1 ann B1", { code = "DENIED", rule = "price_list" })
        h:grants "add-event stray '[{\"row\":\"A\",\"seats\":2}]' --rules usher.productions"
        h:refuses("book stray ann A1", { code = "DENIED", rule = "price_list" })
    end)

    it("charges one fee per order for its own dates, and separately for those of another list", function()
        local h = house()
        h:grants(set_list("matinee", { currency = "EUR", prices = { default = "10" },
            taxes = { { text = "Tax", percent = 10, included = false } } }))
        publish(h, "panto", "matinee")
        h:grants("book play-1 ann A1 play-2:A1", { price = 7000 + 300 + 200 })
        h:grants("book panto-1 ann A2 play-1:A2", { price = 1100 + 3850 })
        h:grants("book play-1 ann A3 panto-1:A3", { price = 1100 + 3850 })
    end)
end)

describe("a staff-only ticket type", function()
    it("carries no fees if it is free", function()
        local h = house()
        h:grants("book play-1 ann A1=comp A2=comp", { price = 0 })
        h:grants("book play-1 bob A3=comp A4", { price = 3850 })
    end)

    it("is hidden from guests, who cannot tell it from an unknown type", function()
        local h = house()
        local guest = h:as { guest = "ann" }
        assert.not_matches("omp", json.encode(guest:grants "prices play-1"))
        assert.matches("staff_only", json.encode(h:grants "prices play-1 --staff"))
        guest:refuses("prices play-1 --staff", { code = "NOPERM" })
        h:as { access = "public" }:refuses("prices play-1 --staff", { code = "NOPERM" })
        local _, staff_only = guest:run "hold play-1 ann A1=comp"
        local _, unknown = guest:run "hold play-1 ann A1=pomp"
        assert.equal("BADARG", staff_only.code)
        assert.equal(json.encode(unknown):gsub("pomp", "comp"), json.encode(staff_only))
        assert.is_nil(guest:run "best play-1 ann 0 1=comp")
        h:play "o = hold play-1 ann A1=comp A2"
        guest:refuses("set-seats $o A1=comp A2=comp", NO_SUCH_TYPE)
        guest:grants("set-seats $o A3=comp A4", { price = 3850 })
    end)

    it("is not offered from the waiting list when staff free a seat", function()
        local h = house()
        h:play "o = book play-1 bob A1..A8 B1..B4"
        h:as { guest = "ann" }:run "wait play-1 ann 0 1=comp"
        h:as { guest = "cid" }:grants "wait play-1 cid 1"
        h:grants "cancel $o"
        assert.same({ 0, 1 }, { #h:grants "orders --customer ann", #h:grants "orders --customer cid" })
    end)
end)

describe("a promotion code", function()
    it("counts its uses, and is free again when an order expires or is cancelled", function()
        local h = house()
        h:grants("hold play-1 ann A1 --code Spring", { price = 3150 + 350 })
        h:play "o = book play-2 bob A1 --code SPRING"
        h:refuses("book play-1 cid A2 --code SPRING", { code = "CONFLICT", rule = "codes" })
        h:grants(set_list("evening", evening()))
        assert.same({ SPRING = 2 }, h:grants "price-list evening".code_uses)
        h:pass "11m"
        h:grants "cancel $o"
        assert.same({ SPRING = 0 }, h:grants "price-list evening".code_uses)
    end)

    it("belongs to one list, and disappears with its entry", function()
        local h, other = house(), evening()
        local _, rejection = h:run(set_list("matinee", other))
        assert.same({ "CONFLICT", "codes[1].code" }, { rejection.code, rejection.field })
        h:refuses("price-list matinee", { code = "NOTFOUND" })
        other.codes = nil
        h:grants(set_list("matinee", other))
        publish(h, "panto", "matinee")
        h:refuses("book panto-1 ann A1 --code SPRING", { code = "DENIED", rule = "codes" })
        h:grants(set_list("evening", other))
        assert.same({ "SPRING" }, h:grants("book play-1 ann A1 --code SPRING", { price = 3850 }).codes_ignored)
    end)

    it("is counted once if the policy has codes of its own", function()
        local h = house(nil, "return policy { codes = {} }")
        h:grants("book play-1 ann A1 --code SPRING", { price = 3500 })
        assert.equal(1, h:grants "codes SPRING"[1].used)
    end)
end)

describe("a venue's policy", function()
    it("applies its rules to productions, but not its own prices", function()
        local h = house(nil, [[return policy { price = function() return 1 end, charges = { { text = "x", price = 1 } },
            rules = { require("usher.rules").max_per_customer(1) } }]])
        h:grants("book play-1 ann A1", { price = 3850 })
        h:refuses("book play-1 ann A2", { code = "LIMIT" })
    end)

    it("can adjust or replace what the list charges", function()
        house(nil, [[return policy { productions = { charges = {},
            price = function(...) return require("usher.price_lists").price(...) * 2 end } }]])
            :grants("book play-1 ann A1", { price = 7000 })
    end)

    it("gets warnings for prices that match no category when it is checked", function()
        local h = house()
        local function warnings(zones)
            local source = ('return policy { price = require("usher.rules").price_zones { %s } }'):format(zones)
            return h:grants { "deploy-policy", source, "--dry-run" }.warnings
        end
        assert.is_nil(warnings "stalls = 1, default = 2")
        assert.matches(": stals, .*default price: circle, stalls", warnings "stals = 1, default = 2"[1])
        assert.matches("cannot be sold: circle, stalls$", warnings "gold = 1"[2])
    end)
end)

describe("advertised and previewed prices", function()
    local definition = evening()
    definition.fees[3] = { text = "Levy", percent = "2,5\u{a0}%" }
    definition.taxes = { { text = "GST", percent = 5, included = false },
        { text = "PST", percent = 7, included = false } }
    definition.codes[2] = { code = "FIVE", amount = "5", per = "ticket" }

    it("include every mandatory fee and tax", function()
        local h = house(definition)
        local stalls = h:grants "prices play-1".prices[1]
        -- 35.00 + 0.88 levy + 1.50 + 2.00 is 39.38, and the taxes on that are 1.97 and 2.76.
        assert.same({ category = "stalls", price = 3500, all_in = 4411, fees = 911, per_order = 224 }, stalls)
        h:grants("book play-1 ann A1", { price = stalls.all_in })
    end)

    it("equal what the sale charges", function()
        local h = house(definition)
        for _, code in ipairs { "", "--code spring", "--code five" } do
            for tickets, seats in pairs { ["stalls*2 circle"] = "A1 A2 B1", ["circle=comp"] = "B1=comp",
                ["stalls=under-26 stalls=comp"] = "A1=under-26 A2=comp" } do
                local request = ("preview-prices '%s' %s %s"):format(json.encode(definition), tickets, code)
                local preview = h:grants(request).order
                local sale = h:grants(("hold play-1 ann %s %s --dry-run"):format(seats, code))
                assert.equal(preview.price, sale.price, tickets)
                for _, line in ipairs(preview.lines) do
                    if line.text then assert.equal(line.total, total_of(sale, line.text), line.text) end
                end
            end
        end
    end)
end)

describe("an order that was split off", function()
    it("does not get the fixed charges of the original order again when it moves", function()
        local h = test.house { rows = { "A: ........" }, events = { "1", "2" }, policy = [[return policy {
            price = function() return 1000 end, codes = { C = { kind = "voucher", amount = 100 } },
            charges = { { text = "Service", price = 200 }, { text = "Rebate", price = -50 } } }]] }
        h:play "o = book 1 ann A1 A2 A3\npart = split $o A2 A3\nlast = split $part A3"
        -- Each ticket has taken its third of the rebate along.
        h:grants("move $part A2 A4", { price = 1000 - 17 })
        h:grants("move $part A4 2:A4", { price = 1000 - 17 })
        h:grants("move $last A3 A5 --code C", { price = 900 - 16 })
        h:grants("move $o A1 A6", { price = 1200 - 17 })
    end)
end)

describe("a misspelled category of a price list", function()
    local WRONG = { currency = "EUR", prices = { stals = "40", default = "10" } }

    it("is refused when the list is in use, or goes on sale", function()
        local h = house()
        local BOTH = "no category: stals, .*default price: circle, stalls"
        assert.matches(BOTH, h:refuses(set_list("evening", WRONG), { code = "CONFLICT" }).message)
        h:grants(set_list("wrong", WRONG))
        assert.matches(BOTH, h:refuses("set-production play --price-list wrong", { code = "CONFLICT" }).message)
        h:grants { "add-chart", "other", '[{"row":"A","seats":2,"category":"stals"}]' }
        h:grants(set_list("evening", WRONG))
    end)
end)
