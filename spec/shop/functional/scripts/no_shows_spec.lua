--- lua/scripts/release-no-shows.lua must never cancel a guest who has arrived.
local cluster = require "spec.support.cluster"

local HEADER = '\u{feff}"name","email","customer","seats","places","status","admitted","price","currency","order"\r\n'

describe("release-no-shows.lua", function()
    local c, event, orders
    local serial = 0
    setup(function() c = cluster.new { n = 1 } end)
    teardown(function() c:close() end)
    before_each(function()
        serial = serial + 1
        event = "show" .. serial
        c:must(1, "add-event", event, '[{"row":"A","seats":6}]')
        orders = { ann = c:must(1, "book", event, "ann", "A1").order, bob = c:must(1, "book", event, "bob", "A2").order,
            cy = c:must(1, "book", event, "cy", "A3", "A4").order }
    end)

    --- Runs the script with --yes. In the list, $ann stands for ann's order. Returns the status and who is booked.
    local function release(list, ...)
        local words = { "run", "lua/scripts/release-no-shows.lua", event, "--yes", ... }
        if list then
            cluster.write(c.dir .. "/list.csv", (list:gsub("%$(%l+)", orders)))
            table.insert(words, 4, "@" .. c.dir .. "/list.csv")
        end
        local status = c:run(table.unpack(words))
        local names = {}
        for i, order in ipairs(c:must(1, "orders", "--event", event, "--status", "booked", "--linearizable")) do
            names[i] = order.customer .. #order.seats
        end
        return { status, table.concat(names, " ") }
    end

    local function staff_row(name, admitted)
        return ('"Smith, ""%s""\nJr.","","%s","A1",1,"booked",%s,0,"EUR","$%s"\r\n'):format(name, name, admitted, name)
    end

    it("keeps an order that was checked in but is not on the list", function()
        c:must(1, "admit", orders.bob)
        assert.same({ 0, "ann1 bob1" }, release "$ann\n")
    end)

    it("keeps all seats of a party that is partly checked in, and needs no list", function()
        c:must(1, "admit", orders.cy, "A3")
        assert.same({ 0, "cy2" }, release())
    end)

    it("ignores a check-in that was undone", function()
        c:must(1, "admit", orders.bob)
        c:must(1, "admit", orders.bob, "--undo")
        assert.same({ 0, "ann1" }, release "$ann\n")
    end)

    it("reads the staff page's CSV, and keeps guests who arrived after the export", function()
        c:must(1, "admit", orders.cy, "A4")
        assert.same({ 0, "ann1 cy2" },
            release(HEADER .. staff_row("ann", 1) .. staff_row("bob", 0) .. staff_row("cy", 0)))
    end)

    it("reads that file after a spreadsheet has changed it", function()
        assert.same({ 0, "ann1 cy2" },
            release 'sep=;\nDoor list;;\n\n Order ;Name;ADMITTED\n$ann;A, B;1,00\n;;\n$bob;5" tall;\n$cy;C;x\n')
    end)

    it("reads lines that end in a carriage return", function()
        assert.same({ 0, "ann1 bob1" }, release "$ann 19:55\r$bob 19:56\r")
    end)

    it("treats every row as an arrival if there is no `admitted` column", function()
        assert.same({ 0, "bob1" }, release "name\torder\nBob\t$bob\n")
    end)

    it("cancels nothing if the list is doubtful", function()
        c:must(1, "add-event", "other", '[{"row":"A","seats":1}]')
        orders.other = c:must(1, "book", "other", "dan", "A1").order
        for _, list in ipairs { "order,admitted\n$ann,1\n$bob,maybe\n", "name,order\nAnn,$ann\nBob\n",
            HEADER .. staff_row("ann", 0), "$other\n", 'name,order\nAnn,$ann\n"Bob,$bob\n"Cy",$cy\n', false } do
            assert.same({ 1, "ann1 bob1 cy2" }, release(list), list or "no list")
        end
        assert.same({ 0, "" }, release("$other\n", "--sure"))
    end)

    it("reports beforehand what the terms reject, and refunds nothing if they keep the price", function()
        local terms = "return policy { price = function() return 900 end, return_fee = function() %s end }"
        c:must(1, "deploy-policy", terms:format 'deny "too late"')
        finally(function() c:must(1, "deploy-policy", "return policy {}") end)
        local order = c:must(1, "book", event, "dan", "A5", "--method", "cash").order
        local status, out = c:run("run", "--dry-run", "lua/scripts/release-no-shows.lua", event, "--sure")
        assert.equal(1, status)
        assert.matches(order .. ": DENIED too late.* 0 were released", out)
        c:must(1, "deploy-policy", terms:format "return 900")
        assert.same({ 0, "ann1" }, release "$ann\n")
        assert.equal(900, c:must(1, "order", order).paid)
    end)
end)
