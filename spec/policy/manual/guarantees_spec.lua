--- Tries to break sentences of the manual that say "never" or "always". Each case names its page.
local test = require "usher.test"

describe("the manual's guarantee", function()
    it("holds that an empty category cell never gets the value above it (charts)", function()
        local h = test.house { rows = { "A: ." } }
        h:grants { "add-chart", "hall", "section,row,seats,category\nStalls,A,3,gold\n,B,3,\n,C,3,silver\n,D,3,\n" }
        h:grants "add-event 2 hall"
        local categories = {}
        for i, row in ipairs(h:grants "seats 2 --full".rows) do categories[i] = row.seats[1].category end
        assert.same({ "gold", "default", "silver", "default" }, categories)
    end)

    it("holds that a discount per ticket never exceeds its ticket (prices)", function()
        local h = test.house { rows = { "A: .." }, policy = [[return policy {
            price = require("usher.rules").price_zones { default = { 3000, child = 400 } },
            charges = { { text = "Offer", per = "ticket", price = -1000 } } }]] }
        h:grants("book 1 ann A1 A2=child", { price = 2000 })
    end)

    it("holds that an event without a start time never counts as over (privacy)", function()
        local h = test.house { rows = { "A: ." }, now = "2026-05-01T00:00:00Z",
            events = { undated = {}, dated = { attributes = { start = "2026-05-01T20:00Z" } } },
            policy = [[return policy { commands = { command { name = "sweep", run = function(tx)
                require("features.privacy.retention").tick(tx, 1000)
                return {}
            end } } }]] }
        local function book(event) return h:grants { "book", event, "ann", "A1", "--metadata", '{"name":"Ann"}' } end
        local undated, dated = book "undated", book "dated"
        h:advance "30d"
        h:grants "sweep"
        assert.is_not_table(h:grants { "order", dated.order }.metadata)
        assert.same({ name = "Ann" }, h:grants { "order", undated.order }.metadata)
    end)

    it("holds that `ask.leaves` never has another event's seats (upgrade)", function()
        local h = test.house { rows = { "A: ......" }, events = { ["1"] = {}, ["2"] = {} }, policy = [[
            return policy { rules = { rule { name = "own", on = "reseat", check = function(tx, ask)
                for _, place in ipairs(ask.leaves) do assert(place.event.id == ask.event.id) end
                return #ask.leaves < 3, "too many"
            end } } }]] }
        h:play "o = book 1 ann A1 2:A1"
        h:grants "move $o 1:A1 1:A2 2:A1 2:A2"
        h:grants "move $o 2:A2 1:A3"
        h:play "p = book 2 bob A1 A2 A3"
        h:refuses("move $p A1 A4 A2 A5 A3 A6", { message = "too many" })
    end)

    it("holds that a plugin's line always has the plugin as its source (lua-api)", function()
        local h = test.house { rows = { "A: ." }, policy = "return policy { price = function() return 1000 end }" }
        h:install [[return plugin { name = "p", usher = "0.7", needs = { tx = { "add_line" } }, commands = {
            command { name = "fee", args = { { "order", "order" } }, run = function(tx, req)
                tx:add_line(req.order, { text = "Fee", amount = 100, source = "policy" })
                return {}
            end } } }]]
        h:play "o = book 1 ann A1"
        h:grants "fee $o"
        assert.equal("plugin:p", table.remove(h:grants "bill $o".lines).source)
    end)

    it("holds that `plugin-keys` lists keys in order, also beyond a page (commands)", function()
        local h = test.house { rows = { "A: ." } }
        h:install [[return plugin { name = "p", usher = "0.7", commands = { command { name = "fill",
            args = { { "from", "int" } }, run = function(tx, req)
                for n = req.from, 1200, 4 do tx:set(("%04d"):format(1201 - n), 1) end
                return {}
            end } } }]]
        for from = 1, 4 do h:grants("fill " .. from) end
        local keys = h:grants "plugin-keys p".keys
        assert.equal(1000, #keys)
        table.move(h:grants("plugin-keys p --after " .. keys[1000]).keys, 1, 200, 1001, keys)
        for n = 1, 1200 do assert.equal(("%04d"):format(n), keys[n]) end
    end)

    it("holds that `outdated-plugins` never lists your own plugin (commands)", function()
        local h = test.house { rows = { "A: ." } }
        h:install 'return plugin { name = "mail", usher = "0.7" }'
        assert.equal(0, #h:grants "outdated-plugins")
    end)
end)
