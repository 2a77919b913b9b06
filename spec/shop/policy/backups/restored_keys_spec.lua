--- After an event is removed and restored, or cancelled and uncancelled, the season goes on as if neither had happened.
local stored_data = require "engine.stored_data"
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end, commands = {
    command { name = "all-keys", summary = "List every key", run = function(tx)
        local all = json.list {}
        for _, prefix in ipairs { "\1", "wait" } do
            for _, key in ipairs(tx:keys(prefix)) do all[#all + 1] = { key, json.encode { tx:get(key) } } end
        end
        return { all = all }
    end } } }]]
local UNDONE = { "remove-event 1 --cancel-orders", "cancel-orders 1" }

--- The kinds of keys that an undo may change, with the reason.
local CHANGING = {
    ["access.audit"] = "It records the undo.", ["access.audit_count"] = "Likewise.",
    ["imports.restored"] = "It lets an import recognize the restored orders.",
    ["feed.removals"] = "It lists the removal, which the feed skips once the event is back.",
}

local function house()
    local h = test.house { rows = { "A: ......" }, policy = POLICY, now = "2027-01-01 10:00",
        user = { name = "desk", access = "admin" },
        events = { ["1"] = { currency = "EUR", attributes = { start = "2027-03-01 19:30" } } } }
    h:grants "book 1 ann A1 A2 --method cash"
    h:grants "import-booking 1 old 71 A3 --price 900 --booked-at 2026-12-01T10:00Z"
    h:grants "keep-house-seats 1 A4 --release 2h"
    h:grants "block 1 A5"
    local reservation = h:grants "reserve 1 bob A6 --until 2027-01-04"
    h:grants "wait 1 cy 2 --name Cy"
    h:grants "wait 1 di 1"
    return h, reservation
end

local function keys_of(h)
    local keys = {}
    for _, pair in ipairs(h:grants "all-keys".all) do
        local data = stored_data.find(pair[1])
        if not (data and CHANGING[data.feature .. "." .. data.name]) then keys[pair[1]] = pair[2] end
    end
    return keys
end

local function mentions(h, text)
    for key, value in pairs(keys_of(h)) do
        if (key .. value):find(text, 1, true) then return true end
    end
    return false
end

for _, line in ipairs(UNDONE) do
    describe("after `" .. line .. "`", function()
        it("restore-event brings back every key, and the waiting list goes on", function()
            local h, reservation = house()
            local before = keys_of(h)
            h:grants(line)
            h:advance "5m"
            assert.same({}, h:grants "restore-event 1".failed)
            assert.same(before, keys_of(h))
            local order = h:grants("order " .. reservation.order)
            assert.same({ "held", reservation.expires_at }, { order.status, order.expires_at })
            h:grants("release " .. reservation.order)
            assert.equal("held", h:orders({ customer = "di" })[1].status)
        end)

        it("a customer who is erased meanwhile does not come back", function()
            local h = house()
            h:grants(line)
            h:grants "forget cy"
            assert.is_false(mentions(h, "Cy"))
            h:grants "restore-event 1"
            local waits = h:grants "waits 1"
            assert.same({ 1, "di" }, { #waits, waits[1].customer })
        end)

        it("a waiting room keeps its visitors only while the event can be restored", function()
            local h = house()
            h:deploy((POLICY:gsub("price =", 'waiting_room = { opens = "-1d", rate = 5 }, %0')))
            h:grants "join 1 visitor"
            h:grants(line)
            h:advance "5m"
            assert.is_true(mentions(h, "visitor"))
            h:advance "8d"
            assert.is_false(mentions(h, "visitor"))
        end)

        it("nothing stays aside once the event cannot be restored", function()
            local h = house()
            h:grants(line)
            h:advance "8d"
            assert.is_false(mentions(h, "removed-key"))
        end)
    end)
end

it("a new event with the same ID inherits nothing, and takes nothing from the removed one", function()
    local h = house()
    local chart, before = h:grants "event 1".chart, keys_of(h)
    h:grants "remove-event 1 --cancel-orders"
    h:grants("add-event 1 " .. chart)
    assert.same({}, h:grants "waits 1")
    h:grants "close-event 1"
    h:grants "remove-event 1"
    h:grants "restore-event 1"
    assert.same(before, keys_of(h))
end)

it("a reservation that has run out meanwhile stays cancelled", function()
    local h, reservation = house()
    h:grants "remove-event 1 --cancel-orders"
    h:advance "4d"
    assert.same({}, h:grants "restore-event 1".failed)
    assert.equal("cancelled", h:grants("order " .. reservation.order).status)
end)

it("a guest on a restored waiting list is still mailed the offer", function()
    local h, reservation = house()
    local guest = "guest-" .. ("a"):rep(32)
    h:install "usher:mail"
    h:grants "unwait 1 di"
    h:grants(("wait 1 %s 1"):format(guest))
    h:request("POST /x/mail/wait", { user = { guest = guest }, body = { event = "1", email = "ann@example.org" } })
    h:grants "remove-event 1 --cancel-orders"
    h:advance "1d"
    h:grants "restore-event 1"
    h:grants("release " .. reservation.order)
    assert.equal("ann@example.org", h:grants("orders --customer " .. guest)[1].contact.email)
end)
