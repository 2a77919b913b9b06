--- The code that a release has stored either sells as it did, or the upgrade check names the lines to change.
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local stored = require "spec.released.stored_code"

local release = releases[9]

local GROUP_PRICE = [[return policy { usher = "0.8",
    price = function(_, ask) return ask.size >= 3 and 3500 or 4000 end,
}]]
local REQUIRES_INTERNAL = [[local calendar = require "engine.calendar"
return policy { usher = "0.8", price = function() return calendar and 4000 end }]]
local CHARGING_WRAPPER = [[local function with_fee(tx, req, proceed)
    local order = req.order
    for _, place in ipairs(order.status == "booked" and order.seats or {}) do
        local goes = not req.seats[1]
        for _, named in ipairs(req.seats) do goes = goes or named.seat == place.seat end
        if goes then
            tx:add_line(order, { text = "Cancellation fee", amount = 600, refundable = false, seats = { place } })
        end
    end
    return proceed(req)
end
return policy { usher = "0.8", price = function() return 4000 end, wrappers = { cancel = with_fee } }]]

local SETTINGS = { transfer = { "holder=The Playhouse", "iban=DE02120300000000202051" }, blocklist = { "message=no" } }

local function add_events(c)
    for _, id in ipairs { "1", "2" } do
        c:must(1, "add-event", id, "A 1-20", "--currency", "EUR", "--attributes", '{"start":"2099-03-05T19:30Z"}')
    end
end

local function sell(c, customer, ...) return c:must(1, "book", "1", customer, "--method", "card", ...).order end

--- Returns the IDs of the orders by their customers, and all that the release shows of them.
local function outcome(c, ids)
    local shown = {}
    for customer, id in pairs(ids) do shown[customer] = recordings.show_order(c, id) end
    return { ids = ids, shown = shown }
end

local SCENES = {}

SCENES["harmless-policy"] = function(c)
    add_events(c)
    stored.deploy(c, GROUP_PRICE)
    local ids = { ann = sell(c, "ann", "A1", "A2", "A3"), bob = c:must(1, "hold", "1", "bob", "A4").order }
    stored.deploy(c, stored.HARMLESS)
    for _, name in ipairs(releases.names_in(release, "lua/plugins")) do
        local words = { "install-plugin", name, "--yes" }
        for _, setting in ipairs(SETTINGS[name] or {}) do words[#words + 1] = "--set=" .. setting end
        process.wait_for(name .. " is installed", 30, function() return c:call(1, table.unpack(words)) end)
    end
    ids.cid = sell(c, "cid", "A5", "A6", "2:A1", "2:A2")
    return outcome(c, ids)
end

SCENES["price-by-size"] = function(c)
    add_events(c)
    stored.deploy(c, stored.READS_SIZE)
    return outcome(c, { ann = sell(c, "ann", "A1", "A2", "2:A1", "2:A2") })
end

SCENES["deleted-forms"] = function(c)
    add_events(c)
    stored.deploy(c, stored.CALLS_TAKE)
    stored.install(c, stored.CALLS_FINISH)
    local ids = { ann = sell(c, "ann", "A1", "A2"), door = c:must(1, "walk-in", "1", "A3").order,
        bob = sell(c, "bob", "A4") }
    c:must(1, "no-show", ids.bob)
    return outcome(c, ids)
end

SCENES["earlier-policy"] = function(c)
    add_events(c)
    stored.deploy(c, REQUIRES_INTERNAL)
    local ids = { ann = sell(c, "ann", "A1", "A2"), bob = sell(c, "bob", "A3", "A4") }
    stored.deploy(c, 'return policy { usher = "0.9", price = function() return 3000 end }')
    ids.cid = sell(c, "cid", "A5", "A6")
    return outcome(c, ids)
end

--- Returns a stopped cluster with the data of a scene, and the scene's result.
local function left_by(name)
    local c, seen = recordings.upgraded(release, name, { start = false }, SCENES[name])
    finally(function() c:close() end)
    return c, seen
end

local function check_folder(c) return stored.check("--from", ("%s/default/%s"):format(c.dir, c.nodes[1].address)) end

--- Starts the node, and asserts that it shows the orders as the release did.
local function start(c, seen)
    c:start(1)
    c:ready(60)
    recordings.wait_for_level(c, releases.current_level)
    for customer, id in pairs(seen.ids) do
        recordings.assert_kept(seen.shown[customer], recordings.show_order(c, id), customer)
    end
end

--- Asserts that the node names these findings, refuses a sale with this line, and exports its orders.
local function assert_blocked(c, findings, line)
    assert.same(findings, (stored.check("--at", c:addresses())))
    local sale, why = c:call(1, "book", "1", "zoe", "A20")
    assert.is_nil(sale)
    assert.matches(line, why, 1, true)

    local export = c.dir .. "/sales.db"
    os.remove(export)
    local status, out, err = c:run("export", export)
    assert.equal(0, status, out .. err)
    local _, count = process.run { "sqlite3", export, "SELECT count(*) FROM orders" }
    assert.equal(#c:must(1, "orders"), tonumber(count))
end

it("a harmless policy without a version sells at once, and an earlier one still prices its orders", function()
    local c, seen = left_by "harmless-policy"
    assert.same({}, (check_folder(c)))
    start(c, seen)
    assert.equal(seen.shown.cid.order.price, c:must(1, "book", "1", "dan", "A7", "A8", "2:A3", "2:A4").price)
    assert.equal(2 * 4000, c:must(1, "cancel", seen.ids.ann, "A3").price)
    assert.equal(4000, c:must(1, "confirm", seen.ids.bob).price)
end)

it("a price that reads `ask.size` sells nothing until its line is changed", function()
    local c, seen = left_by "price-by-size"
    local findings = { "policy 1 policy.lua:3" }
    assert.same(findings, (check_folder(c)))
    start(c, seen)
    assert_blocked(c, findings, "policy.lua:3")
    stored.deploy(c, stored.COUNTS_ALL)
    assert.equal(seen.shown.ann.order.price, c:must(1, "book", "1", "bob", "A3", "A4", "2:A3", "2:A4").price)
    assert.same({}, (stored.check("--at", c:addresses())))
end)

it("deleted forms in a policy and in a plugin sell nothing until both are changed", function()
    local c, seen = left_by "deleted-forms"
    assert.same(stored.DELETED_FORMS, (check_folder(c)))
    start(c, seen)
    assert_blocked(c, stored.DELETED_FORMS, ".lua:6")
    stored.deploy(c, stored.CALLS_BOOK)
    assert_blocked(c, { table.unpack(stored.DELETED_FORMS, 1, 2) }, "plugin.lua:")
    stored.install(c, stored.CALLS_CANCEL)
    local order = c:must(1, "walk-in", "1", "A5")
    assert.same({ "booked", 3000 }, { order.status, order.price })
    assert.equal("cancelled", c:must(1, "no-show", order.order).status)
end)

it("an earlier policy that no longer loads is a notice, and today's policy does not price its orders", function()
    local c, seen = left_by "earlier-policy"
    local findings, notices = check_folder(c)
    assert.same({ {}, 1, "policy 1" }, { findings, #notices, notices[1].code })
    assert.matches("2 open orders", notices[1].text)
    start(c, seen)
    assert.equal(3000, c:must(1, "book", "1", "dan", "A7").price)
    assert.equal(3000, c:must(1, "cancel", seen.ids.cid, "A5").price)

    assert.matches("^CONFLICT ", select(2, c:call(1, "cancel", seen.ids.ann, "A1")))
    assert.equal(8000, c:must(1, "order", seen.ids.ann).price)
    c:must(1, "cancel", seen.ids.bob)
    assert.equal(8000, c:must(1, "order", seen.ids.bob).refund_owed)
end)

it("copies of the commands of version 0.2.0 sell nothing until the policy drops them", function()
    local PRICES = [[return policy {
    price = function(_, _, place) return place.data and place.data.pay or 1000 end,
    charges = { { text = "Handling", price = 300 }, { text = "Fee", per = "ticket", price = 50, refundable = false } },
]]
    local COPIES = [[commands = { (require "admission"), (require "book"), (require "move"), (require "release") } }]]
    local c, order = recordings.upgraded(releases[2], "copied-commands", {}, function(old)
        local shipped, files = old:must(1, "policies", "0").files, { ["policy.lua"] = PRICES .. COPIES }
        for name in COPIES:gmatch 'require "(%a+)"' do files[name .. ".lua"] = assert(shipped[name .. ".lua"]) end
        old:must(1, "add-event", "1", '[{"row":"A","seats":30}]')
        old:must(1, "deploy-policy", json.encode(files))
        local id = old:must(1, "book", "1", "ann", "A1..A4").order
        old:must(1, "admit", id, "A1")
        return id
    end)
    finally(function() c:close() end)
    local findings = stored.check("--at", c:addresses())
    assert.matches("^policy 1 %a+%.lua:%d+$", findings[1])
    assert_blocked(c, findings, ".lua:")
    assert.equal(1, c:must(1, "admissions", "1", "--order", order)[1].admitted)
    stored.deploy(c, PRICES .. "}")
    assert.equal(c:must(1, "order", order).price, c:must(1, "book", "1", "bob", "A11..A14").price)
end)

it("a wrapper of version 0.8.0 that charges for cancelling keeps its fee", function()
    --- Cancels one seat of an order and then the other. Returns the refund that is owed after each step.
    local function cancel_in_steps(c, order, seat)
        c:must(1, "cancel", order, seat)
        local first = c:must(1, "order", order).refund_owed
        c:must(1, "cancel", order)
        return { first, c:must(1, "order", order).refund_owed }
    end
    local c, seen = recordings.upgraded(releases[8], "charging-wrapper", {}, function(old)
        stored.deploy(old, CHARGING_WRAPPER)
        old:must(1, "add-event", "1", "A 1-9", "--currency", "EUR")
        return { amounts = cancel_in_steps(old, sell(old, "ann", "A1", "A2"), "A1"),
            order = sell(old, "ann", "A3", "A4") }
    end)
    finally(function() c:close() end)
    assert.same({ 3400, 6800 }, seen.amounts)
    assert.same(seen.amounts, cancel_in_steps(c, seen.order, "A3"))
end)
