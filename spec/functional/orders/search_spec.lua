--- The command `search`, and the retention of ended orders.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shared = require "spec.functional.orders.search_setup"

local order, book, customers, found = shared.order, shared.book, shared.customers, shared.found

describe("search", function()
    local c, web, leader

    setup(function() c, web, leader = shared.open() end)
    teardown(shared.close)

    it("ignores case, accents, apostrophes and word order, in all events and ended orders", function()
        for text, expected in pairs {
            ["ines munoz"] = "c1", ["MUÑOZ, Inés"] = "c1", ["weiss jorg"] = "c2", ["o'brien"] = "c3", obrien = "c3",
            brien = "c3", ["nora near"] = "c4", ["nora munoz"] = "", ["ora"] = "",
        } do
            assert.equal(expected, found(text), text)
        end
        assert.equal("c1", found("munoz", "ines"))
    end)

    it("is not needed for `forget-email` to find the other form of a domain name", function()
        assert.equal(0, c:must(leader, "forget-email", "--email", ("a"):rep(256) .. "@müller.example").orders)
    end)

    it("finds an international domain name in either form", function()
        assert.equal("c3", found "sean@bücher.example")
        assert.equal("c3", found "sean@xn--bcher-kva.example")
        assert.equal("c4", found "nora@xn--mller-kva.example")
    end)

    it("finds a phone number however it is written", function()
        for _, text in ipairs { "+49301234567", "030 1234567", "0049 30 123 45 67", "4567", "ines 123-4567" } do
            assert.equal("c1", found(text), text)
        end
        assert.equal("c2", found "+44 20 7946 0958")
        assert.equal("", found "030 1234568")
    end)

    it("finds whole seats, customers, order IDs and promotion codes", function()
        assert.equal("c3 c1", found "a1")
        assert.equal("c1", found("a1", "--event", "e1"))
        assert.equal("c2", found "C2")
        assert.equal("c3", found(order.c3:lower()))
        assert.equal("c3", found(order.c3:sub(1, 8)))
        assert.equal("c4", found "AUTUMN")
    end)

    it("returns the contact details, also over HTTP and on a follower", function()
        c:catch_up()
        local status, rows = web:post(c:follower(), "/v1/search", { text = { "munoz" } })
        assert.equal(200, status)
        assert.same({ order.c1, "booked", "Inés Muñoz", "+49 (0)30 / 123-4567", "A1" },
            { rows[1].order, rows[1].status, rows[1].name, rows[1].phone, rows[1].seats[1].seat })
    end)

    it("lists the newest orders first, in pages", function()
        for i = 1, 5 do book("e3", "p" .. i, "A" .. 10 + i, { name = "Paula Page" }) end
        local page = c:must(leader, "search", "paula", "--limit", "3")
        assert.equal("p5 p4 p3 more", customers(page))
        assert.equal(("search 'paula' --limit 3 --after %s"):format(order.p3), page[4].next)
        assert.equal("p2 p1", found("paula", "--limit", "3", "--after", order.p3))
    end)

    it("follows changes, and forgets erased data at once", function()
        book("e4", "gone", "A15", { name = "Erika Erased" })
        assert.equal("gone", found "erika")
        c:must(leader, "set-order", order.gone, "--metadata", '{"name":"Renate Renamed"}')
        assert.same({ "", "gone" }, { found "erika", found "renate" })
        c:must(leader, "forget", "gone")
        assert.same({ "", "" }, { found "renate", found "gone" })
    end)

    it("finds the orders of a removed event", function()
        book("e5", "late", "A17", { name = "Lars Late" })
        c:must(leader, "remove-event", "e5", "--cancel-orders")
        assert.equal("late", found "lars a17")
    end)

    it("finds contact details that a policy stores, and yields its name to the policy's own command", function()
        c:must(leader, "deploy-policy", [[return policy { commands = { command { name = "search",
            args = { { "order", "order" } },
            run = function(tx, req) return tx:set_contact(req.order, { phone = "+48 555 777 999" }) end } } }]])
        finally(function() c:must(leader, "deploy-policy", "return policy {}") end)
        c:must(leader, "search", order.c4)
        assert.equal("c4", customers(c:must(leader, "usher:search", "555777999")))
    end)

    it("finds a seat or a table by the name that tickets print", function()
        c:must(leader, "add-chart", "club", "section,table,seats\nMain floor,1,1-2\nMain floor,4,1-2\nLoft,1,1-2\n")
        c:must(leader, "add-chart", "hall", "section,row,seats\nStalls,K,1-9\nCircle,L,1-9\n")
        for _, id in ipairs { "club", "hall" } do c:must(leader, "add-event", id, id) end
        for customer, seat in pairs { ta = "Main_floor-1-1", tb = "Main_floor-4-1", tc = "Loft-1-1" } do
            c:must(leader, "book", "club", customer, seat)
        end
        c:must(leader, "book", "club", "td", "Main_floor-4-2")
        c:must(leader, "book", "hall", "te", "K7")
        -- These orders have the numbers of those seats only in a customer ID, a name and a phone number.
        book("e1", "guest-4c9e", "A18", { name = "K7 Records" })
        book("e1", "tf", "A19", { name = "4 Seasons", phone = "+49 40 1041" })
        for text, expected in pairs {
            ["Main floor, Table 4, seat 1"] = "tb", ["Main floor-4-1"] = "tb", ["Loft, Tisch 1, Platz 1"] = "tc",
            ["Main floor, Table 1"] = "ta", ["Table 4"] = "td tb", ["Loft, Table 4, seat 1"] = "",
            ["Stalls, Row K, seat 7"] = "te", ["Rang K, place 7"] = "te", ["Circle, Row K, seat 7"] = "", Stalls = "",
            ["Table 1041"] = "", ["4 seasons"] = "tf",
        } do
            assert.equal(expected, found(text), text)
        end
        assert.equal("td more", found("Table 4", "--limit", "1"))
        assert.equal("tb", found("Table 4", "--after", c:must(leader, "search", "td")[1].order))
    end)

    it("rejects invalid requests", function()
        for _, case in ipairs {
            { "BADARG", " ?! " }, { "BADARG", ("a"):rep(257) }, { "BADARG", ("a "):rep(13) },
            { "BADARG", "a", "--limit", "0" }, { "NOTFOUND", "a", "--event", "none" },
            { "NOTFOUND", "a", "--after", "none" },
        } do
            local _, message = c:call(leader, "search", table.unpack(case, 2))
            assert.equal(case[1], message:match "%u+", case[2])
        end
    end)

    it("keeps the text out of the logs and the monitor", function()
        local monitor = process.start({ cluster.usher, "--at", c.nodes[leader].address, "monitor" },
            { out = c.dir .. "/monitor" })
        finally(function() monitor:kill(); monitor:wait(10) end)
        process.wait_for("the monitor shows a search", 20, function()
            c:must(leader, "search", "Quixote", "--request", "r1")
            return monitor:output():find "lookup%-orders"
        end)
        assert.truthy(monitor:output():find "search")
        assert.falsy(monitor:output():find "Quixote")
        assert.equal(1, (process.run { "grep", "-rqi", "quixote", c.dir }))
    end)
end)

describe("keep_ended", function()
    it("sets when ended orders are deleted", function()
        local c = cluster.new { n = 1, profile = 'keep_ended = "1s"' }
        finally(function() c:close() end)
        c:must(1, "add-event", "1", '[{"row":"A","seats":2}]')
        local kept, ended = c:must(1, "book", "1", "ann", "A1").order, c:must(1, "book", "1", "bob", "A2").order
        c:must(1, "cancel", ended)
        process.wait_for("the cancelled order is deleted", 20, function()
            c:must(1, "set", "tick", "1") -- An idle node looks for old orders only once a minute.
            return not c:call(1, "order", ended)
        end)
        assert.equal("booked", c:must(1, "order", kept).status)
        assert.same({}, c:must(1, "search", "bob"))
    end)
end)
