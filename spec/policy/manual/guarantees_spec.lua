--- Tries to break sentences of the manual that say "never" or "always". Each case names its page.
local files = require "spec.support.files"
local json = require "cjson"
local test = require "usher.test"

local function output_of(h, source)
    local path = os.tmpname()
    files.write(path, 'local script = require "usher.script" ' .. source)
    local run = h:run_script(path, { input = "text" })
    os.remove(path)
    assert.equal(0, run.status, run.message)
    return run.output
end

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
        h:install [[return plugin { name = "p", needs = { tx = { "add_line" } }, commands = {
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
        h:install [[return plugin { name = "p", commands = { command { name = "fill",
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
        h:install 'return plugin { name = "mail" }'
        assert.equal(0, #h:grants "outdated-plugins")
    end)

    it("holds that an import never changes a seat number (charts)", function()
        local h = test.house { rows = { "A: ." } }
        h:grants { "add-chart", "hall", "row,seat\nA,14\nA,12\nA,12a\nA,0\nA,101\nB,7\nB,3\n" }
        h:grants "add-event 2 hall"
        local labels = {}
        for i, seat in ipairs(h:event "2".seats) do labels[i] = seat.label end
        table.sort(labels)
        assert.same({ "A0", "A101", "A12", "A12a", "A14", "B3", "B7" }, labels)
    end)

    it("holds that an error never identifies another customer (errors)", function()
        local h = test.house { rows = { "A: ......" }, areas = { FLOOR = 1 } }
        local booked, held = h:grants "book 1 private-person A1 FLOOR*1", h:grants "hold 1 private-person A2"
        h:play "b = book 1 ann A3\nh = hold 1 ann A4"
        for _, line in ipairs { "book 1 ann A1", "hold 1 ann A2", "book 1 ann FLOOR*1", "move $b A3 A1",
            "move $b A1 A5", "set-seats $h A2", "cancel $b A1", "split $b A1", "block 1 A1", "block 1 A2",
            "best 1 ann 6", "remove-event 1" } do
            local text = json.encode(h:refuses(line))
            assert.matches('"message"', text)
            for _, private in ipairs { "private%-person", booked.order, held.order } do
                assert.not_matches(private, text)
            end
        end
    end)

    it("holds that bill lines and ledger entries never change, and name no customer (money, responses)", function()
        local h = test.house { rows = { "A: ......" }, events = { ["1"] = {}, ["2"] = {} }, policy = [[return policy {
            price = function() return 1000 end, charges = { { text = "Fee", per = "ticket", price = 100 } } }]] }
        h:play [[o = book 1 private-person A1 A2 A3 --method cash --metadata '{"name":"private-name"}']]
        local function read() return { h:grants "bill $o".lines, h:grants "ledger" } end
        for _, line in ipairs { "move $o A1 A4", "cancel $o A2", "split $o A3", "move $o 1:A4 2:A1",
            "give $o private-friend", "cancel $o", "forget private-friend" } do
            local before = read()
            h:advance "1m"
            h:grants(line)
            for i, list in ipairs(read()) do
                assert.is_table(before[i][1])
                assert.same(before[i], { table.unpack(list, 1, #before[i]) }, line)
                assert.not_matches("private", json.encode(list))
            end
        end
    end)

    it("holds that `extend` shortens a hold only with `--until` (commands)", function()
        local h = test.house { rows = { "A: ." }, now = "2026-05-01T00:00:00Z" }
        h:play "o = hold 1 ann A1"
        local before = h:grants "order $o".expires_at
        h:grants("extend $o --ttl 1m", { expires_at = before })
        h:grants("extend $o --until 2026-05-01T00:05:00Z", { expires_at = before - 5 * 60000 })
    end)

    it("holds that a rule's `seat` is never called for an area (lua-api)", function()
        for _, on in ipairs { '{ "take", "reseat", "confirm" }', '"always"' } do
            local h = test.house { rows = { "A: ." }, areas = { FLOOR = 9, BAR = 9 }, policy = ([[return policy {
                rules = { rule { name = "none", on = %s, seat = function() return false end } } }]]):format(on) }
            h:play "o = hold 1 ann FLOOR*3\nconfirm $o\nmove $o FLOOR*1 BAR*1\ncancel $o FLOOR*1"
            h:refuses("move $o BAR*1 A1", "none")
        end
    end)

    it('holds that `tx:near` with `singles = "never"` leaves no isolated seat (lua-api)', function()
        local h = test.house { rows = { "A: ...x...x..|...x...." }, policy = [[return policy { commands = {
            command { name = "pairs", args = { { "singles", "string" } }, run = function(tx, req)
                local first = {}
                for i, block in ipairs(tx:near(tx:event "1":seat "A4", 2, { singles = req.singles, most = 16 })) do
                    first[i] = block[1].label
                end
                table.sort(first)
                return { first = first }
            end } } }]] }
        assert.same({ "A15", "A17", "A9" }, h:grants "pairs never".first)
        assert.same({ "A12", "A15", "A17", "A2", "A9" }, h:grants "pairs ends".first)
    end)

    it("holds that `house:refuses` never changes the state, and `house:event` always shows it (lua-api)", function()
        local h = test.house { rows = { "A: ." } }
        local seat = h:event().by_label.A1
        assert.has_error(function() h:refuses "book 1 ann A1" end)
        assert.equal("free", seat.status)
        local order = h:grants "hold 1 ann A1".order
        assert.same({ "held", order, "ann" }, { seat.status, seat.order, seat.customer })
        h:advance "1h"
        assert.same({ "free" }, { seat.status, seat.order, seat.customer })
    end)

    it("holds that orders never change their place in a list (limits)", function()
        local h = test.house { rows = { "A: ......" }, events = { ["1"] = {}, ["2"] = {} } }
        h:play "a = hold 1 ann A1\nb = hold 1 ann A2\nc = hold 1 ann A3"
        local function lists(status)
            local ids = {}
            for _, filter in ipairs { "", "--event 1", "--customer ann", "--status " .. status } do
                for _, order in ipairs(h:grants("orders " .. filter)) do ids[#ids + 1] = order.order end
            end
            return ids
        end
        local before = lists "held"
        assert.equal(12, #before)
        h:advance "1m"
        h:play "extend $a --ttl 20m"
        assert.same(before, lists "held")
        h:play "confirm $c\nconfirm $a\nconfirm $b\nmove $a 1:A1 2:A1\nmove $a 2:A1 1:A6\ngive $b bob\ngive $b ann"
        assert.same(before, lists "booked")
    end)

    it("holds that preferred-site tries at most once in 15 minutes, even if it fails (node-scripts)", function()
        local h = test.house { rows = { "A: ." }, plugins = { { "lua/hooks/preferred-site", { nodes = "a:1" } } } }
        local tries = {}
        h:fake_command("nodes", function() return { { address = "a:1", role = "voter", reachable = true } } end)
        h:fake_command("transfer-leader", function()
            tries[#tries + 1] = h.now
            return nil, "the site is down", "NOTREADY"
        end)
        for _ = 1, 2 do
            assert.error_matches(function() h:advance "16m" end, "the site is down")
            h:grants "change-plugin preferred-site disable" -- It loses its variables, as with a new leader.
            h:advance "1s"
            h:grants "change-plugin preferred-site enable"
            h:fire("leader", { node = "b:1" })
        end
        assert.same({ tries[1], tries[1] + 15 * 60000 }, tries)
    end)

    it('holds that `file:read "a"` never returns nil (script-api)', function()
        assert.equal("text\t\tnil\t\n", output_of(test.house { rows = { "A: ." } },
            'local input = script.stdin print(input:read "a", input:read "a", input:read(), (input:read "a"))'))
    end)

    it("holds that a long `script.batch` runs and reports its commands in order (script-api)", function()
        assert.equal("1100\n", output_of(test.house { rows = { "A: ." } }, [[
            local commands, last = {}, 0
            for n = 1, 1100 do commands[n] = n % 2 == 1 and { "book", "1", "c" .. n, "A1" }
                or { "cancel-seat", "1", "A1" } end
            script.batch(commands, function(position, response, message)
                assert(position == last + 1 and response, message)
                assert(position % 2 == 0 or response.customer == "c" .. position)
                last = position
            end)
            print(last)]]))
    end)
end)
