-- Labels: whole
--- Tests how Lua values become the arguments of commands, and that every list is read to its end.
local cjson = require "cjson"
local cluster = require "spec.support.cluster"

describe("a script", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        for _, event in ipairs { "1", "2" } do c:must(1, "add-event", event, "A 1-250", "--currency", "EUR") end
    end)
    teardown(function() c:close() end)

    local function run(code)
        cluster.write(c.dir .. "/script.lua", code)
        local status, _, err = c:run("run", "--yes", c.dir .. "/script.lua")
        assert.equal(0, status, err)
    end

    it("does not take a missing seat for all seats", function()
        run [[assert(usher.add_event("pair", '[{"row":"A","seats":2}]'))
            local order = assert(usher.book("pair", "ann", "A1", "A2", nil))
            assert(select(2, pcall(usher.cancel, order.id, arg[1])):find "is nil")
            assert(usher.order(order.id).status == "booked")
            assert(usher.remove_event { "pair", cancel_orders = true })]]
    end)

    it("cannot lose a filter to a nil", function()
        cluster.write(c.dir .. "/lists.lua", "return function(event) return usher.orders { event = event } end")
        run [[#!/usr/bin/env usher
            assert(usher.add_event("wide", '[{"row":"A","seats":2}]'))
            local none = arg[1]
            local id = assert(usher.hold { "wide", "ann", "A1", "A2", ttl = none }).id
            assert(usher.confirm(id))
            local filter = { status = "booked"; event = none --[=[ } ]=] }
            for i, slip in ipairs {
                function() return usher.each("orders", { event = arg[1], status = "booked" }) end,
                function() return usher.call("orders", filter) end,
                function() return usher.orders { status = none } end,
                function() return require "lists"(none) end,
                function() return usher.cancel { id, none } end,
                function() return usher.cancel { id, seats = none } end,
                function() return usher.cancel { order = id, seats = { none } } end,
                function() return require("usher.script").batch { { "cancel", id, none } } end,
            } do
                local ok, why = pcall(slip)
                assert(not ok and tostring(why):find "is nil", i .. tostring(why))
            end
            filter.event = "wide"
            assert(#usher.orders(filter) == 1)
            local page = { event = none or false, customer = none or nil, after = none, limit = none }
            (assert)(usher.orders(page))
            assert(usher.cancel { id, seats = none or false }.status == "cancelled")
            assert(usher.remove_event { "wide", cancel_orders = true })]]
    end)

    it("never sends nil as text", function()
        run [[local none = arg[1]
            for _, slip in ipairs {
                function() return usher.book("1", none, "A1") end,
                function() return usher.call("book", "1", none or false, "A1") end,
                function() return usher.book { "1", none, "A1" } end,
                function() return usher.book { "1", "ann", seats = { "A1", none, "A3" } } end,
                function()
                    return require("usher.script").batch { { "block", "1", "A9" }, { "book", "1", none, "A1" } }
                end,
            } do
                assert(not pcall(slip))
            end
            assert(usher.set("k", 1) and usher.set("k", nil) and not usher.get "k")]]
        assert.same({}, c:must(1, "seats", "1").taken)
    end)

    it("passes the result of a division as a quantity", function()
        run [[assert(usher.hold { "1", "ann", "A1", ttl = 600 / 2 })
            assert(usher.hold("1", "ann", "A2", "--ttl", 601 / 2))
            assert(usher.book { "1", "ann", "A3", set_price = 19.99 * 100 }.price == 1999)
            assert(not usher.book { "1", "ann", "A4", set_price = tonumber "2.5" })
            assert(usher.orders { since = now() / 1 })
            assert(not require("usher.script").batch { { "hold", "1", "ann", "A5", "--ttl", 600 / 2 } }[1])]]
        assert.equal(0, (c:run("console", "-c", "hold 1 ann A6 --ttl $(600 / 2)")))
    end)

    it("stores a value with its type", function()
        run [[
            for _, value in ipairs { "4711", "null", "[x", "--dry-run", "", 5, 0.5, false, { "ann" }, json.list {} } do
                assert(usher.set("a", value))
                assert(usher.set { "b", value })
                assert(usher.set { key = "c", value = value })
                for key in ("abc"):gmatch "." do assert(json.encode(usher.get(key).value) == json.encode(value)) end
            end]]
    end)

    it("may join events with commas", function()
        assert.same({ "1", "2", "1" }, c:must(1, "free-seats", "1,2", "1").events)
        assert.matches("^BADARG", select(2, c:call(1, "free-seats", "1,")))
        assert.matches("^BADARG", select(2, c:call(1, "free-seats", ("1,"):rep(20000) .. "1")))
    end)

    it("reads all pages of a list inside an object, as the command line does", function()
        run [[local all = {}
            for i = 1, 250 do all[i] = { "book", "2", "c" .. i, "A" .. i } end
            assert(not require("usher.script").batch(all)[1])]]
        c:must(1, "deploy-policy", [[return policy {
            rules = { rule { name = "none", on = "always", check = function() return false end } },
            commands = { command { name = "digits", read = "local", options = { { "after", "int", default = "0" } },
                run = function(_, req)
                    return { digits = { req.after + 1 }, after = req.after < 2 and req.after + 1 or nil }
                end },
                command { name = "serials", read = "local", options = { { "after", "int" } },
                    run = function(_, req) return { req.after and { n = 2 } or { n = 1, more_after = 1 } } end } } }]])
        assert.equal("n\n1\n2\n", (select(2, c:run("-w", "csv", "serials")):gsub("\r", "")))
        assert.truthy(c:must(1, "broken-rules", "--event", "2").next)
        local whole = cjson.decode((select(2, c:run("-w", "json", "broken-rules", "--event", "2"))))
        assert.same({ 250, { "none" } }, { #whole.bookings, whole.rules, whole.next })
        assert.same({ 1, 2, 3 }, cjson.decode((select(2, c:run("-w", "json", "digits")))).digits)
        run [[local function count(...)
                local rows = 0
                for _ in usher.each(...) do rows = rows + 1 end
                return rows
            end
            assert(count("broken-rules", { event = "2" }) == 250 and count("broken-rules", { limit = 210 }) == 210)
            assert(count "digits" == 3 and count "serials" == 2)]]
    end)

    it("can page every read that has the option --after", function()
        local file <close> = assert(io.open "docs/reference/commands.md") -- It leaves out the internal steps.
        local types, checked, reference = {}, 0, file:read "a"
        for _, declared in ipairs(require "node.api.types") do types[declared.name] = declared end
        for _, command in ipairs(c:must(1, "commands")) do
            local is_read = (command.read or command.read_only)
                and reference:find("### " .. command.name .. "\n", 1, true)
            if is_read and command.response and command.usage:find "%[%-%-after " then
                local declared, fields = types[command.response] or { is = command.response }, {}
                for _, field in ipairs(declared.fields or {}) do fields[field[1]] = field[2] end
                local paging = (fields["after?"] or fields["next?"]) and declared.paging or {}
                local expression = (declared.is or ""):gsub("%w+", function(name) return (types[name] or {}).is end)
                assert.truthy(expression:find "More" or paging.sums or (fields[paging.rows] or ""):find "%[%]$",
                    command.name)
                checked = checked + 1
            end
        end
        assert.is_true(checked > 10)
    end)
end)
